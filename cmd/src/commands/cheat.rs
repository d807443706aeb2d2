//! `nats-rs cheat`: examples to copy, by topic.

use std::path::PathBuf;

use cmd_base::change_report::ChangeReport;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{Block, Columns, View};
use human_input::nearest;
use serde::Serialize;

use crate::examples::{SHEETS, Sheet};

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
            std::fs::create_dir_all(folder).and_then(|()| local_file::write(&path, text)).map_err(|error| {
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
    vec![Columns::of(sheets).text("Topic", |sheet| sheet.topic).text("Examples of", |sheet| sheet.about).untitled()]
}
