//! `nats-rs config explain`.

use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields};
use human_input::nearest;
use options::KeyHelp;
use serde::Serialize;

use super::inputs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Setting, by its path ('max_payload', 'cluster.port'), its name in any block, or a part of its name; default:
    /// all settings
    key: Option<String>,
    /// Also show where this file sets it
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,
}

/// A setting.
#[derive(Debug, Serialize)]
struct Explained {
    key: String,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    aliases: &'static [&'static str],
    takes: &'static str,
    about: &'static str,
    /// Where the file has it, as `FILE:LINE:COLUMN`.
    #[serde(skip_serializing_if = "Option::is_none")]
    set_at: Option<String>,
}

/// Explains the settings that fit best.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let keys = options::known_keys();
    let found = select(&keys, args.key.as_deref());
    if found.is_empty() {
        let name = args.key.as_deref().unwrap_or_default();
        let made = CommandError::message(CommandErrorKind::NotFound, format!("unknown setting {name:?}"));
        let near = nearest(key_names(&keys), name).map(|near| format!("did you mean {near:?}?"));
        return Err(made.hint(near.unwrap_or_else(|| "list all settings with 'nats-rs config explain'".to_owned())));
    }
    let mut explained: Vec<Explained> = found.into_iter().filter_map(Explained::of).collect();
    if let Some(file) = &args.file {
        let loaded = options::load_file(file, inputs());
        let loaded = loaded.map_err(|errors| CommandError::new(CommandErrorKind::Failed, errors))?;
        for setting in &mut explained {
            setting.set_at = loaded.origins.get(&setting.key).map(ToString::to_string);
        }
    }
    Ok(invocation.output.show_list(&explained, view)?)
}

impl Explained {
    fn of(help: &KeyHelp) -> Option<Self> {
        let (_, aliases) = help.names.split_first()?;
        Some(Self { key: help.path(), aliases, takes: help.kind.describe(), about: help.about, set_at: None })
    }
}

fn select<'a>(keys: &'a [KeyHelp], name: Option<&str>) -> Vec<&'a KeyHelp> {
    let Some(name) = name.map(str::to_lowercase) else { return keys.iter().collect() };
    let steps: [&dyn Fn(&KeyHelp) -> bool; 4] = [
        &|key| is_at(key, &name),
        &|key| key.block.is_empty() && key.names.contains(&name.as_str()),
        &|key| key.names.contains(&name.as_str()),
        &|key| key.path().contains(&name),
    ];
    // The first kind of match that finds anything counts.
    let matches = |step: &dyn Fn(&KeyHelp) -> bool| keys.iter().filter(|key| step(key)).collect::<Vec<_>>();
    steps.into_iter().map(matches).find(|found| !found.is_empty()).unwrap_or_default()
}

/// Whether a path as the tools print it leads to a setting: with one of its names, a name for `*`, and a number in brackets.
fn is_at(key: &KeyHelp, path: &str) -> bool {
    let (block, name) = path.rsplit_once('.').unwrap_or(("", path));
    let is_same = |known: &str, said: &str| {
        let list = said.split_once('[').filter(|(_, rest)| rest.ends_with(']')).map(|(list, _)| format!("{list}[]"));
        known == "*" || known == said || list.is_some_and(|list| list == known)
    };
    let known = key.block.split('.');
    let said = block.split('.');
    key.names.contains(&name)
        && known.clone().count() == said.clone().count()
        && known.zip(said).all(|(a, b)| is_same(a, b))
}

fn key_names(keys: &[KeyHelp]) -> impl Iterator<Item = &'static str> {
    keys.iter().flat_map(|key| key.names.iter().copied())
}

fn view(settings: &[Explained]) -> Vec<Block> {
    if let [setting] = settings {
        let fields = Fields::titled(setting.key.as_str())
            .row_if("Also written", setting.aliases.join(", "))
            .row("Takes", setting.takes)
            .row("About", setting.about)
            .row_if("Set at", setting.set_at.clone().unwrap_or_default());
        return vec![Block::Fields(fields)];
    }
    let table = Columns::of(settings)
        .text("Setting", |setting| &setting.key)
        .text("Takes", |setting| setting.takes)
        .text("About", |setting| setting.about)
        .untitled();
    vec![table]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn misspelt_names_are_recognised() {
        let keys = options::known_keys();
        assert_eq!(nearest(key_names(&keys), "max_paylod"), Some("max_payload"));
        assert_eq!(nearest(key_names(&keys), "something_else_entirely"), None);
        assert_eq!(select(&keys, Some("port")).len(), 1);
        let paths: Vec<String> = select(&keys, Some("cluster.port")).into_iter().map(KeyHelp::path).collect();
        assert_eq!(paths, ["cluster.port"]);
        assert!(select(&keys, Some("max_")).len() > 3);
        for (said, path) in [
            ("accounts.APP.exports[0].service", "accounts.*.exports[].service"),
            ("accounts.app.limits", "accounts.*.limits"),
            ("jetstream.max_memory_store", "jetstream.max_mem"),
        ] {
            let paths: Vec<String> = select(&keys, Some(said)).into_iter().map(KeyHelp::path).collect();
            assert_eq!(paths, [path], "{said}");
        }
    }
}
