//! A process decides only once whether it may poll, so each environment gets a process of its own.

use std::process::Command;

const TEST: &str = "one_core_or_the_variable_turns_polling_off";
const IS_CHILD: &str = "POLLING_TEST_IS_CHILD";

fn may_poll(cores: &str, no_polling: Option<&str>) -> bool {
    let output = Command::new(std::env::current_exe().expect("the test has a path"))
        .args([TEST, "--exact", "--nocapture"])
        .envs([(IS_CHILD, "1"), ("GOMAXPROCS", cores)])
        .env_remove("NATS_RS_NO_POLLING")
        .envs(no_polling.map(|value| ("NATS_RS_NO_POLLING", value)))
        .output()
        .expect("the test can start itself");
    String::from_utf8_lossy(&output.stderr).trim().parse().expect("the child prints its decision")
}

#[test]
fn one_core_or_the_variable_turns_polling_off() {
    if std::env::var_os(IS_CHILD).is_some() {
        eprintln!("{}", platform::may_poll());
        return;
    }
    assert!(!may_poll("1", None));
    assert!(!may_poll("2", Some("1")));
    // This is false if the test itself runs under a CPU limit.
    let by_default = may_poll("2", None);
    assert_eq!([may_poll("2", Some("0")), may_poll("2", Some(""))], [by_default; 2]);
}
