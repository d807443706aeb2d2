//! Questions to the user, on standard error, never in a script.

use std::io::{self, IsTerminal};
use std::time::Duration;

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};

use crate::error::{CommandError, CommandErrorKind};
use crate::output;

/// Time that a signal has to end the program before an answer counts, long on a busy machine and short for people.
const SIGNAL_TIME: Duration = Duration::from_millis(100);

/// Whether someone can be asked: standard input and standard error are a terminal.
pub fn is_answerable() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks for a yes; refuses when nobody can be asked.
///
/// # Errors
/// `Refused` when the answer is no, or standard input or standard error is not a terminal.
pub async fn confirm(question: &str, may_ask: bool) -> Result<(), CommandError> {
    if !may_ask || !is_answerable() {
        return Err(CommandError::message(CommandErrorKind::Refused, format!("not confirmed: {question}"))
            .hint("confirm without a prompt with --yes"));
    }
    let answer = ask(&format!("{question} [y/N]")).await?;
    match answer.to_ascii_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        // The official tool does not count "no" as a failure.
        _ => Err(CommandError::message(CommandErrorKind::Refused, "not confirmed").of_ours()),
    }
}

/// Asks for a line of text at a terminal; see [`is_answerable`].
///
/// # Errors
/// `Refused` at the end of the input.
pub async fn ask(question: &str) -> Result<String, CommandError> {
    output::tell(&format!("{} ", output::escaped_line(question)));
    // On a thread of its own, so that a signal ends the program while it waits.
    let read = tokio::task::spawn_blocking(|| {
        let mut answer = String::new();
        io::stdin().read_line(&mut answer).map(|_| answer)
    });
    let answer = read.await.map_err(io::Error::other)??;
    // An answer that was typed right behind Ctrl-C can be here before the signal is.
    tokio::time::sleep(SIGNAL_TIME).await;
    if answer.is_empty() {
        return Err(CommandError::message(CommandErrorKind::Refused, "there was no answer"));
    }
    Ok(answer.trim().to_owned())
}

/// Asks for a secret, which the terminal does not show.
pub async fn ask_secret(question: &str) -> Result<String, CommandError> {
    let _hidden = Hidden::new()?;
    let answer = ask(question).await;
    output::tell("\n");
    answer
}

/// A terminal that does not show what is typed, until this is dropped.
struct Hidden(Termios);

impl Hidden {
    fn new() -> io::Result<Self> {
        let before = tcgetattr(io::stdin())?;
        let mut hidden = before.clone();
        hidden.local_modes.remove(LocalModes::ECHO);
        tcsetattr(io::stdin(), OptionalActions::Now, &hidden)?;
        Ok(Self(before))
    }
}

impl Drop for Hidden {
    fn drop(&mut self) {
        // The terminal may be gone.
        tcsetattr(io::stdin(), OptionalActions::Now, &self.0).ok();
    }
}
