//! Rejects a second value for a flag that names one input, or selects what is changed.
//!
//! For other flags the last value wins, so that a script can override what an alias or a wrapper has set. But a user who types
//! `stream purge --subject a --subject b` means both, and the command must not succeed with one. Flags that take a list count
//! each time.

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Command};

use crate::cli;
use crate::effects::{self, Effects};

/// Flags that name an input, in all commands.
const INPUTS: &[&str] =
    &["activation", "archive", "config", "entropy", "key-file", "load", "mirror", "schema", "snapshot", "store"];

/// Flags that select what a command changes or copies.
const SELECTORS: &[&str] = &[
    "account",
    "durable",
    "export",
    "from",
    "operator",
    "seq",
    "since",
    "source",
    "state",
    "stream",
    "subject",
    "to",
    "to-context",
    "until",
];

/// The flags of destructive commands that only say how they work. All their other flags select something.
const OPTIONS: &[&str] = &[
    "chunk-size",
    "cipher",
    "description",
    "expire",
    "forward-for",
    "go-version",
    "idle-timeout",
    "max-examples",
    "max-pause",
    "preferred",
    "spread",
    "wait",
];

/// The flags that take one value only, each as the words of its command and its id.
pub(crate) struct SingleFlags(Vec<(String, clap::Id)>);

impl SingleFlags {
    /// Lets clap keep all values of these flags, in the commands that `is_typed` chooses.
    pub(crate) fn prepare(root: Command, is_typed: &impl Fn(&Command) -> bool) -> (Command, Self) {
        let mut flags = Self(Vec::new());
        let root = flags.prepare_below("", root, &cli::shared_flags(), is_typed);
        (root, flags)
    }

    /// Fails if one of them has different values.
    pub(crate) fn check(&self, root: &Command, matches: &ArgMatches) -> Result<(), clap::Error> {
        let (path, command, matches) = effects::called(root, matches);
        for flag in command.get_arguments() {
            // A flag of a noun applies to its verbs too.
            if !self.0.iter().any(|(of, id)| path.starts_with(of) && id == flag.get_id()) {
                continue;
            }
            let occurrences = matches.get_raw_occurrences(flag.get_id().as_str()).into_iter().flatten();
            let mut values: Vec<Vec<_>> = occurrences.map(Iterator::collect).collect();
            values.dedup();
            if values.len() > 1 {
                let text = format!(
                    "'{flag}' takes one value, but was given several; nothing was changed\n\n  tip: run the command once for each value\n"
                );
                return Err(clap::Error::raw(ErrorKind::ArgumentConflict, text));
            }
        }
        Ok(())
    }

    fn prepare_below(
        &mut self,
        path: &str,
        parent: Command,
        shared: &[String],
        is_typed: &impl Fn(&Command) -> bool,
    ) -> Command {
        parent.mut_subcommands(|command| {
            if !is_typed(&command) {
                return command;
            }
            let path = format!("{path} {}", command.get_name());
            let path = path.trim_start();
            let command = command.mut_args(|flag| {
                if shared.iter().any(|id| flag.get_id() == id.as_str()) || !is_single(path, &flag) {
                    return flag;
                }
                self.0.push((path.to_owned(), flag.get_id().clone()));
                flag.action(ArgAction::Append)
            });
            self.prepare_below(path, command, shared, is_typed)
        })
    }
}

fn is_single(path: &str, flag: &Arg) -> bool {
    let Some(name) = flag.get_long() else { return false };
    // Switches such as `--consumers=false` take their value only after `=`.
    if !matches!(flag.get_action(), ArgAction::Set) || flag.is_require_equals_set() {
        return false;
    }
    if INPUTS.contains(&name) {
        return true;
    }
    // These only report, although they can write files.
    if path == "top" || path.starts_with("server check") {
        return false;
    }
    let effects = Effects::of(path);
    let takes_settings = path.ends_with(" add") || path.ends_with(" edit");
    if effects.is_destructive() && !takes_settings {
        let is_placement = path.ends_with(" restore") && ["cluster", "replicas"].contains(&name);
        return !is_placement && !OPTIONS.contains(&name);
    }
    effects.changes_anything() && SELECTORS.contains(&name)
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;

    fn error_of(line: &str) -> Option<ErrorKind> {
        cli::parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>()).err().map(|error| error.kind())
    }

    #[test]
    fn a_second_input_or_selector_is_an_error() {
        for line in [
            "x stream purge S --subject a --subject b",
            "x s purge S --keep 1 --keep=2",
            "x consumer pause S C 1h --account A --account B",
            "x stream add S --config a.json --config b.json",
            "x stream export S --since 1h --since 2h",
            "x backup restore b --rename A --rename B",
            "x server report cpu --archive a --archive b",
            "x migrate finish --state a --state b",
        ] {
            assert_eq!(error_of(line), Some(ErrorKind::ArgumentConflict), "{line}");
        }
    }

    #[test]
    fn lists_settings_and_equal_values_may_be_repeated() {
        for line in [
            "x apply -f a -f b",
            "x stream purge S --subject a --subject a --force --force",
            "x stream purge S -s one -s two --timeout 1s --timeout 2s",
            "x stream edit S --max-age 1h --max-age 2h",
            "x consumer edit S C --filter a --filter b",
            "x backup restore b --replicas 1 --replicas 3",
            "x stream ls --subject a --subject b",
        ] {
            assert_eq!(error_of(line), None, "{line}");
        }
    }
}
