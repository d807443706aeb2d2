//! Where a value comes from: the argument, or standard input.

use std::io::IsTerminal;

use bytes::Bytes;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::personality::Personality;
use tokio::io::AsyncReadExt;

/// The most that is read from standard input: no server takes more in one message.
const VALUE_LEN_MAX: u64 = 64 * 1024 * 1024;

/// The value as bytes; without an argument standard input is read, unless it is a terminal.
///
/// An empty argument is an empty value: in a script's loop, standard input has the rest of the loop's data. The official tool reads
/// it all the same.
pub(super) async fn value(argument: Option<&str>, personality: Personality) -> Result<Bytes, CommandError> {
    if let Some(text) = argument.filter(|text| !text.is_empty() || !personality.is_official()) {
        return Ok(Bytes::copy_from_slice(text.as_bytes()));
    }
    if std::io::stdin().is_terminal() {
        return Ok(Bytes::new());
    }
    let mut read = Vec::new();
    tokio::io::stdin().take(VALUE_LEN_MAX + 1).read_to_end(&mut read).await?;
    if read.len() as u64 > VALUE_LEN_MAX {
        return Err(CommandError::message(
            CommandErrorKind::Failed,
            "the value is larger than the maximum message size",
        ));
    }
    Ok(Bytes::from(read))
}
