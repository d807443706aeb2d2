//! Changing the configuration of what is there: by flags, by a file, in an editor; shown or asked about before.

use std::path::Path;

use jetstream_api::time::WrittenTime;
use jetstream_api::{ConsumerConfig, StreamConfig};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::audience;
use crate::document;
use crate::error::{CommandError, CommandErrorKind};
use crate::invocation::Invocation;
use crate::local_file;
use crate::output::{Block, Columns, View};
use crate::personality::Personality;
use crate::settings;

/// The exit status of a dry run that found a difference.
pub const DIFFERENT: u8 = 4;

/// Flags of all commands that change a configuration.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct EditFlags {
    /// Edit the configuration with $EDITOR
    #[arg(short, long)]
    interactive: bool,
    /// Only print the differences; exit status 4 if there are any
    #[arg(long)]
    dry_run: bool,
}

/// A configuration on its way from what it is to what is wanted.
pub struct Edit<C, V> {
    /// What it belongs to, as in "the stream ORDERS".
    pub name: String,
    /// The configuration as it is.
    pub old: C,
    /// The configuration that flags and files ask for.
    pub wanted: C,
    /// What is shown when nothing changes.
    pub unchanged: V,
    /// Whether the user is asked before.
    pub is_asked: bool,
}

/// A configuration that people write as JSON.
pub trait Configuration: Serialize + DeserializeOwned + Default {
    /// What it is called in errors of the reader.
    const SHAPE: &'static str;
    /// What it belongs to, for people.
    const OWNER: &'static str;
}

impl Configuration for StreamConfig {
    const SHAPE: &'static str = "StreamConfig";
    const OWNER: &'static str = "a stream";
}

impl Configuration for ConsumerConfig {
    const SHAPE: &'static str = "ConsumerConfig";
    const OWNER: &'static str = "a consumer";
}

/// Reads a configuration from a file in JSON or YAML: the configuration itself, or what `info` prints.
///
/// # Errors
/// The file cannot be read, is empty, or names a setting that does not exist. For the official tool, that is a warning.
pub fn read_config<C: Configuration>(path: &Path, personality: Personality) -> Result<C, CommandError> {
    decode_config(&document::read_text(path)?, &path.display().to_string(), personality)
}

/// Writes a configuration into a file that [`read_config`] takes, - for standard output.
pub fn save_config<C: Configuration>(config: &C, path: &Path, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut text = serde_json::to_vec_pretty(config).map_err(unwritable)?;
    text.push(b'\n');
    if path.as_os_str() == "-" {
        return Ok(invocation.output.bytes(&text)?);
    }
    local_file::write(path, text).map_err(|error| {
        CommandError::from(std::io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display())))
    })?;
    invocation.remark(&format!("Wrote the configuration to {}", path.display()));
    Ok(())
}

fn decode_config<C: Configuration>(text: &str, source: &str, personality: Personality) -> Result<C, CommandError> {
    let decoded = document::parse(text).map(settings::configuration_of).and_then(|value| {
        if value.as_object().is_some_and(serde_json::Map::is_empty) {
            return Err("it has no settings".to_owned());
        }
        match personality {
            Personality::Own => settings::decode(value, C::SHAPE),
            Personality::Official => settings::decode_leniently(value, C::SHAPE, &mut |problem| {
                document::warn(&format!("{source}: {problem}; it is ignored"));
            }),
        }
    });
    decoded
        .map_err(|problem| CommandError::usage(format!("{source} is not a configuration of {}: {problem}", C::OWNER)))
}

impl EditFlags {
    /// Whether nothing may be changed.
    pub fn is_dry(self) -> bool {
        self.dry_run
    }

    /// Settles what is wanted, shows the differences, and lets `change` make them unless the user says no. In a dry run, `check`
    /// finds out whether the server would accept them, and returns its warnings and what it could not check. `removals` describes
    /// the messages that a change from one configuration to the other removes.
    ///
    /// # Errors
    /// The status [`DIFFERENT`] of a dry run; `Refused` when the user does not agree; what `check` or `change` fails with.
    pub async fn run<C: Configuration, V: View>(
        self,
        mut edit: Edit<C, V>,
        invocation: &mut Invocation,
        removals: impl AsyncFnOnce(&C, &C) -> Option<String>,
        check: impl AsyncFnOnce(&C) -> Result<Option<String>, client::Error>,
        change: impl AsyncFnOnce(C) -> Result<V, CommandError>,
    ) -> Result<(), CommandError> {
        if self.interactive {
            let text = serde_json::to_vec_pretty(&edit.wanted).map_err(unwritable)?;
            let edited = invocation.edit_text(&std::env::temp_dir(), "json", &text).await?;
            let text = human_input::text(&edited).map_err(|error| CommandError::usage(error.to_string()))?;
            edit.wanted = decode_config(text, "the edited text", Personality::Own)?;
        }
        let changes = changes(&edit.old, &edit.wanted)?;
        if let Some(text) = removals(&edit.old, &edit.wanted).await {
            invocation.remark(&format!("warning: this change of {} {text}", edit.name));
        }
        if self.dry_run {
            invocation.output.show_list(&changes, change_blocks)?;
            if changes.is_empty() {
                return Ok(());
            }
            if let Some(unchecked) = check(&edit.wanted).await? {
                invocation.remark_lines(&unchecked);
            }
            return Err(CommandError::status(DIFFERENT));
        }
        if changes.is_empty() {
            invocation.remark(&format!("No changes: {} already matches", edit.name));
            return Ok(invocation.output.show_or_say(&edit.unchanged, None)?);
        }
        if edit.is_asked {
            let list: Vec<&str> = changes.iter().map(|change| change.setting.as_str()).collect();
            let question = format!("Change {} of {}?", list.join(", "), edit.name);
            invocation.confirm_changes(&change_blocks(&changes), &question).await?;
        }
        let changed = change(edit.wanted).await?;
        let list: Vec<String> = changes.iter().map(Change::to_text).collect();
        Ok(invocation.output.show_or_say(&changed, Some(format!("Changed {}: {}", edit.name, list.join("; "))))?)
    }
}

/// One setting that changes.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Change {
    setting: String,
    old: Value,
    new: Value,
}

impl Change {
    pub fn setting(&self) -> &str {
        &self.setting
    }

    /// Name, old and new value, for people: `max_age: 7d → 12h`.
    pub fn to_text(&self) -> String {
        format!("{}: {} → {}", self.setting, self.text_of(&self.old), self.text_of(&self.new))
    }

    fn text_of(&self, value: &Value) -> String {
        let mut value = value.clone();
        if let (Value::Object(pairs), "metadata") = (&mut value, self.setting.as_str()) {
            pairs.retain(|key, _| audience::shows_metadata(key));
            if pairs.is_empty() {
                value = Value::Null;
            }
        }
        let text = settings::to_text(&self.setting, &value);
        if text.is_empty() { "not set".to_owned() } else { text }
    }
}

/// The settings in which two configurations differ, by name.
pub fn changes(old: &impl Serialize, new: &impl Serialize) -> Result<Vec<Change>, CommandError> {
    let fields = |config: Value| match config {
        Value::Object(fields) => fields,
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_) => serde_json::Map::new(),
    };
    let mut old = fields(serde_json::to_value(old).map_err(unwritable)?);
    let new = fields(serde_json::to_value(new).map_err(unwritable)?);
    let mut changes = Vec::new();
    for (setting, new) in new {
        let old = old.remove(&setting).unwrap_or_default();
        if in_utc(&setting, &old) != in_utc(&setting, &new) {
            changes.push(Change { setting, old, new });
        }
    }
    changes.extend(old.into_iter().map(|(setting, old)| Change { setting, old, new: Value::Null }));
    changes.sort_by(|a, b| a.setting.cmp(&b.setting));
    Ok(changes)
}

/// Returns a value with all its times in UTC. Another zone is no change, and older servers do not keep it.
fn in_utc(setting: &str, value: &Value) -> Value {
    match value {
        Value::String(text) if settings::TIMES.contains(&setting) => {
            WrittenTime::parse(text).map_or_else(|| value.clone(), |time| time.in_utc().to_string().into())
        }
        Value::Array(items) => items.iter().map(|item| in_utc(setting, item)).collect(),
        Value::Object(fields) if setting != "metadata" => {
            Value::Object(fields.iter().map(|(name, field)| (name.clone(), in_utc(name, field))).collect())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Object(_) => value.clone(),
    }
}

fn unwritable(error: serde_json::Error) -> CommandError {
    CommandError::new(CommandErrorKind::Failed, error)
}

fn change_blocks(changes: &[Change]) -> Vec<Block> {
    if changes.is_empty() {
        return vec![Block::sentence("No changes")];
    }
    let table = Columns::of(changes)
        .text("Setting", |change| &change.setting)
        .text("Now", |change| change.text_of(&change.old))
        .text("Then", |change| change.text_of(&change.new))
        .titled("Changes");
    vec![table]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_differences_are_changes() {
        let old = StreamConfig { name: "S".to_owned(), max_msgs: 1, ..StreamConfig::default() };
        let new = StreamConfig { max_msgs: 2, description: "d".to_owned(), ..old.clone() };
        let names: Vec<String> =
            changes(&old, &new).expect("objects").into_iter().map(|change| change.setting).collect();
        assert_eq!(names, ["description", "max_msgs"]);
        assert!(changes(&old, &old).expect("objects").is_empty());
        let [paris, utc, later] = ["01:00:00+01:00", "00:00:00Z", "01:00:00Z"]
            .map(|time| serde_json::json!({ "sources": [{ "opt_start_time": format!("2026-01-01T{time}") }] }));
        assert_eq!([utc, later].map(|other| changes(&paris, &other).expect("objects").len()), [0, 1]);
    }

    #[test]
    fn a_mistake_in_a_configuration_is_named() {
        let error = decode_config::<StreamConfig>("{\"max_mgs\": 1}", "the edited text", Personality::Own)
            .expect_err("a wrong name");
        assert!(error.to_text().contains("the edited text is not a configuration of a stream"), "{}", error.to_text());
    }
}
