//! The server without the tools.

use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments = cmd_serve::hidden_arguments::arguments();
    // The examples call `nats-rs`, which this program lacks.
    cmd_serve::run(arguments.get(1..).unwrap_or_default(), "")
}
