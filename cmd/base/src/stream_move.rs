//! Cancelling the move of a stream, which `stream cluster` and `meta` both do.

use jetstream_api::ErrorCode;

use crate::error::CommandError;
use crate::plan::Plan;
use crate::shell;

/// Returns the plan for cancelling a move to some servers.
pub fn cancelling<'a>(stream: &str, desired: impl Iterator<Item = &'a str>) -> Plan {
    let mut plan = Plan::default();
    plan.step(format!("{stream} no longer moves to {}", desired.collect::<Vec<_>>().join(", ")));
    plan.step("it returns to the servers and the configuration that it had before");
    plan
}

/// Returns the error of servers for a stream that does not move.
pub fn not_moving() -> CommandError {
    client::Error::Api { error: ErrorCode::StreamReconfigureNotInProgress.error() }.into()
}

/// Returns the error for a stream whose replica is being evacuated or removed, which has no origin to return to.
pub fn not_cancellable(stream: &str) -> CommandError {
    let advice = "an evacuation or removal cannot be cancelled; to give up the new replica, evacuate its server";
    not_moving()
        .hint_command(advice, shell::Command::new(["stream", "cluster", "evacuate"]).name(stream).name("SERVER"))
}
