//! Runs asynchronous code of a command until it is done or a signal comes.

use cmd_base::error::CommandError;
use cmd_base::global::GlobalArgs;
use cmd_base::interrupt::Signals;
use cmd_base::invocation::Invocation;

/// Runs `command` to its end, and prints what is left of its output.
///
/// # Errors
/// What the command fails with, the signal that came, or that its result is incomplete.
pub(crate) fn run<T>(
    global: GlobalArgs,
    needs_threads: bool,
    command: impl AsyncFnOnce(&mut Invocation) -> Result<T, CommandError>,
) -> Result<T, CommandError> {
    // On one thread, output that blocks also stops the reading, so messages wait in the socket instead of being dropped.
    let mut builder = if needs_threads {
        tokio::runtime::Builder::new_multi_thread()
    } else {
        tokio::runtime::Builder::new_current_thread()
    };
    let runtime = builder.enable_all().build()?;
    let outcome = runtime.block_on(async {
        let signals = Signals::listen()?;
        let mut invocation = Invocation::new(global, signals.clone());
        let outcome = tokio::select! {
            outcome = command(&mut invocation) => outcome,
            signal = signals.unattended() => Err(CommandError::interrupted(signal)),
        };
        invocation.bid_farewell().await;
        // What a failed command had printed before is still worth reading.
        let finished = invocation.output.finish();
        let outcome = outcome?;
        finished?;
        if let Some(signal) = signals.received() {
            return Err(CommandError::interrupted(signal));
        }
        cmd_base::incomplete::outcome()?;
        Ok(outcome)
    });
    // A thread that still waits for standard input must not keep the process alive.
    runtime.shutdown_background();
    outcome
}
