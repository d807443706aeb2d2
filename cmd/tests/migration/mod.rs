//! `nats-rs migrate` between real servers under load. The script has the clients and the checks.

use std::process::Command;

fn migrate_and_return(arguments: &[&str]) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/migration/there_and_back.py");
    let mut command = Command::new(crate::run::python());
    let output = command.args([script, env!("CARGO_BIN_EXE_nats-rs")]).args(arguments).output().expect("Python");
    let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{arguments:?}\n{printed}\n{errors}");
    eprintln!("{arguments:?}: {}", printed.lines().last().unwrap_or_default());
}

#[test]
fn an_account_moves_from_the_reference_server_and_back() {
    migrate_and_return(&["go", "ours", "commit"]);
}

#[test]
fn an_account_moves_between_all_kinds_of_servers() {
    if std::env::var_os("MIGRATION_RUNS").is_none() {
        return;
    }
    for (source, target) in [("go", "ours"), ("ours", "go"), ("ours", "ours"), ("go", "go")] {
        migrate_and_return(&[source, target, "kills", "mqtt"]);
        migrate_and_return(&[&format!("{source}*3"), &format!("{target}*3"), "kills", "leaders", "mqtt"]);
    }
    for (source, target) in [("2.12.8", "ours"), ("2.10.26", "ours"), ("go*3", "ours"), ("go", "ours*3")] {
        migrate_and_return(&[source, target, "commit"]);
    }
}
