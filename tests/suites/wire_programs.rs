//! Runs the programs in `wire/`: the differential test and the permission test.

use std::process::Command;

use crate::scripts::succeed;

#[test]
fn our_server_answers_every_script_as_go_does() {
    let step = test_size::size("11", "3", "1");
    succeed(Command::new(env!("CARGO_BIN_EXE_wire")).args(["--sides", "ours,go", "--step", step]));
}

#[test]
fn our_server_delivers_exactly_what_the_permissions_allow() {
    let rounds = test_size::size("2", "30", "1000");
    succeed(Command::new(env!("CARGO_BIN_EXE_permissions")).args(["--side", "ours", "--rounds", rounds]));
}
