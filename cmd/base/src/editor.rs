//! A text that the user changes in an editor.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use crate::error::{CommandError, CommandErrorKind};
use crate::local_file::private_directory;

/// Lets the user change a text, which lies in `folder` meanwhile, under a new name with this ending, readable for him alone.
///
/// # Errors
/// `Failed` when no editor is set or it ends with an error.
pub(crate) async fn edit_text(folder: &Path, ending: &str, content: &[u8]) -> Result<Vec<u8>, CommandError> {
    let directory = private_directory(folder)?;
    edit_file(&directory.path().join(format!("nats-rs.{ending}")), content).await
}

async fn edit_file(draft: &Path, content: &[u8]) -> Result<Vec<u8>, CommandError> {
    let editor = std::env::var("EDITOR").ok().filter(|editor| !editor.is_empty());
    let Some(editor) = editor else {
        return Err(CommandError::message(CommandErrorKind::Failed, "EDITOR is not set")
            .hint("set it for this command, for example EDITOR=vi"));
    };
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(draft)?;
    file.write_all(content)?;
    drop(file);
    // The shell splits the editor's own arguments, as in EDITOR="code --wait"; the path is passed as one word.
    let script = format!("{editor} \"$@\"");
    let status = tokio::process::Command::new("sh").arg("-c").arg(script).arg("editor").arg(draft).status().await?;
    if !status.success() {
        return Err(CommandError::message(CommandErrorKind::Failed, format!("the editor failed ({status})")));
    }
    Ok(std::fs::read(draft)?)
}
