//! `nats-rs cheat`: examples to copy, by topic.

use std::path::PathBuf;

use cmd_base::change_report::ChangeReport;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::nearest::nearest;
use cmd_base::output::{Block, Table, View};
use serde::Serialize;

/// The topics with what they are about and their examples.
const SHEETS: [Sheet; 19] = [
    Sheet::new("account", "Usage and connections of the account", include_str!("sheets/account.txt")),
    Sheet::new("audit", "Archives of monitoring data", include_str!("sheets/audit.txt")),
    Sheet::new("auth", "Keys for logins", include_str!("sheets/auth.txt")),
    Sheet::new("backup", "Backups of streams", include_str!("sheets/backup.txt")),
    Sheet::new("bench", "Measuring throughput", include_str!("sheets/bench.txt")),
    Sheet::new("consumer", "Consumers of streams", include_str!("sheets/consumer.txt")),
    Sheet::new("context", "Saved connections", include_str!("sheets/context.txt")),
    Sheet::new("errors", "What errors mean", include_str!("sheets/errors.txt")),
    Sheet::new("events", "Advisories of servers", include_str!("sheets/events.txt")),
    Sheet::new("kv", "Key-value buckets", include_str!("sheets/kv.txt")),
    Sheet::new("latency", "Time between servers", include_str!("sheets/latency.txt")),
    Sheet::new("object", "Object stores", include_str!("sheets/object.txt")),
    Sheet::new("publish", "Publishing messages", include_str!("sheets/publish.txt")),
    Sheet::new("reply", "Answering requests", include_str!("sheets/reply.txt")),
    Sheet::new("schemas", "Schemas of JetStream's JSON", include_str!("sheets/schemas.txt")),
    Sheet::new("server", "Servers and their health", include_str!("sheets/server.txt")),
    Sheet::new("store", "Stores on disk, without a server", include_str!("sheets/store.txt")),
    Sheet::new("stream", "Streams and their messages", include_str!("sheets/stream.txt")),
    Sheet::new("subscribe", "Receiving messages", include_str!("sheets/subscribe.txt")),
];

/// Topics by the names that they had in earlier versions of the official tool.
const OTHER_NAMES: [(&str, &str); 4] =
    [("contexts", "context"), ("obj", "object"), ("pub", "publish"), ("sub", "subscribe")];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Topic; default: list all topics
    topic: Option<String>,
    /// List the topics
    #[arg(long, conflicts_with = "topic")]
    list: bool,
    /// Save all examples in this directory, a file for each topic, for the program 'cheat'
    #[arg(long, value_name = "DIRECTORY", conflicts_with_all = ["topic", "list"])]
    save: Option<PathBuf>,
}

/// The examples of a topic.
#[derive(Clone, Copy, Debug, Serialize)]
struct Sheet {
    topic: &'static str,
    about: &'static str,
    examples: &'static str,
}

impl Sheet {
    const fn new(topic: &'static str, about: &'static str, examples: &'static str) -> Self {
        Self { topic, about, examples }
    }
}

/// Examples as they are called here.
#[derive(Debug, Serialize)]
struct Examples {
    topic: &'static str,
    examples: String,
}

impl View for Examples {
    fn view(&self) -> Vec<Block> {
        vec![Block::lines(self.examples.trim_end())]
    }
}

/// Prints or saves examples, or lists the topics that have some.
pub(crate) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let program = if invocation.personality().is_official() { "nats" } else { "nats-rs" };
    let examples = |sheet: &Sheet| sheet.examples.replace("nats-rs ", &format!("{program} "));
    if let Some(folder) = &args.save {
        for sheet in &SHEETS {
            let path = folder.join(sheet.topic);
            let text = format!("---\ntags: [{program}]\n---\n\n{}", examples(sheet));
            std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, text)).map_err(|error| {
                CommandError::message(CommandErrorKind::Failed, format!("cannot write {}: {error}", path.display()))
            })?;
        }
        let sentence = format!("saved examples of {} topics in {}", SHEETS.len(), folder.display());
        let report = ChangeReport::new("save", false, sentence).with("directory", folder.display().to_string());
        return Ok(invocation.output.show(&report)?);
    }
    let Some(topic) = &args.topic else { return Ok(invocation.output.show_list(&SHEETS, view)?) };
    let other_name = OTHER_NAMES.iter().find(|(name, _)| name == topic).map(|(_, topic)| *topic);
    let Some(sheet) = SHEETS.iter().find(|sheet| sheet.topic == other_name.unwrap_or(topic)) else {
        let error = CommandError::message(CommandErrorKind::NotFound, format!("no examples are about {topic:?}"));
        return Err(match nearest(SHEETS.iter().map(|sheet| sheet.topic), topic) {
            Some(near) => error.hint(format!("did you mean {near}?")),
            None => error.hint("'nats-rs cheat' lists the topics"),
        });
    };
    Ok(invocation.output.show(&Examples { topic: sheet.topic, examples: examples(sheet) })?)
}

fn view(sheets: &[Sheet]) -> Vec<Block> {
    let mut table = Table::new().text("Topic").text("Examples of");
    for sheet in sheets {
        table.push([sheet.topic, sheet.about].map(str::to_owned));
    }
    vec![Block::Table(table)]
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;

    /// Splits a line as a shell does, up to the first redirection.
    fn words(line: &str) -> Vec<OsString> {
        let line = line.split(" < ").next().unwrap_or(line);
        cmd_base::translate::split_words(line).expect("quotes that match").into_iter().map(OsString::from).collect()
    }

    #[test]
    fn every_example_can_be_called() {
        for sheet in SHEETS {
            let commands = sheet.examples.lines().filter(|line| !line.starts_with('#') && !line.is_empty());
            for line in commands {
                let (_, command) = line.split_once("nats-rs ").unwrap_or_else(|| panic!("{line} calls nothing"));
                let arguments =
                    crate::spelling::translate(words(&format!("nats-rs {command}")), &crate::cli::definition());
                if let Err(error) = crate::cli::parse(&arguments) {
                    panic!("{line}: {error}");
                }
            }
        }
    }
}
