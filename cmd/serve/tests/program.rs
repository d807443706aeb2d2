//! The program that `cargo serve` runs.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

#[test]
fn it_serves_jetstream_until_a_signal_which_it_logs() {
    let store = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_nats-server"));
    command.args(["-a", "127.0.0.1", "-p", "-1", "-js", "-sd"]).arg(store.path());
    let mut server = command.stderr(Stdio::piped()).spawn().unwrap();
    let mut log = BufReader::new(server.stderr.take().unwrap()).lines().map_while(Result::ok);
    assert!(log.any(|line| line.contains("Starting JetStream")));
    assert!(log.any(|line| line.contains("Server is ready")));
    kill_process(Pid::from_child(&server), Signal::TERM).unwrap();
    let rest: Vec<String> = log.collect();
    assert!(server.wait().unwrap().success());
    assert!(rest.iter().any(|line| line.contains("Trapped \"terminated\" signal")), "{rest:#?}");
}

#[test]
fn an_error_shows_no_control_characters() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_nats-server"));
    let output = command.args(["--signal", "reload=/nonexistent/\x1b[2J"]).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(text.starts_with("nats-server: error: can't read the pid file /nonexistent/\\u001b[2J"), "{text}");
    assert!(text.contains("hint: give a process ID"), "{text}");
}
