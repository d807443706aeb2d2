//! `nats-rs man [COMMAND…]` and `nats-rs man --install DIR`.

use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output;

use crate::generate;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Command whose page to show, for example 'context ls'; default: the main page
    command: Vec<String>,
    /// Write all pages to this directory, for example ~/.local/share/man/man1
    #[arg(long, value_name = "DIR", conflicts_with = "command")]
    install: Option<PathBuf>,
}

/// Shows a page on a terminal, prints its source elsewhere, or installs all pages.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    if let Some(folder) = &args.install {
        std::fs::create_dir_all(folder)?;
        for (name, content) in generate::manual_pages()? {
            local_file::write(folder.join(name), content)?;
        }
        return Ok(());
    }
    let Some(page) = generate::manual_page(&args.command)? else {
        let message = format!("unknown command {:?}", args.command.join(" "));
        return Err(
            CommandError::message(CommandErrorKind::NotFound, message).hint("list the commands with 'nats-rs --help'")
        );
    };
    if output::is_screen(&std::io::stdout()) {
        let words: Vec<&str> = ["nats-rs"].into_iter().chain(args.command.iter().map(String::as_str)).collect();
        if invocation.show_page(&format!("{}.1", words.join("-")), &page).await? {
            return Ok(());
        }
        // Small systems have no 'man'.
        return Ok(invocation.output.text(&generate::help(&args.command))?);
    }
    Ok(invocation.output.bytes(&page)?)
}
