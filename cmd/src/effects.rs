//! What each command can do, as `effects.txt` declares it.

use std::sync::LazyLock;

use clap::{ArgMatches, Command};

/// The effects of a command. `effects.txt` explains them.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Effects(&'static str);

/// The words of each command with its effects, sorted.
static DECLARED: LazyLock<Vec<(&str, Effects)>> = LazyLock::new(|| {
    let lines = include_str!("effects.txt").lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_once(':')).map(|(path, words)| (path, Effects(words))).collect()
});

impl Effects {
    /// Looks up a command such as `stream purge`.
    pub(crate) fn of(path: &str) -> Self {
        below(path).next().unwrap_or_default()
    }

    pub(crate) fn changes_server(self) -> bool {
        self.has("changes")
    }

    /// Whether it changes a server or local files.
    pub(crate) fn changes_anything(self) -> bool {
        self.has("changes") || self.has("writes")
    }

    pub(crate) fn is_destructive(self) -> bool {
        self.has("deletes") || self.has("disrupts")
    }

    fn has(self, effect: &str) -> bool {
        self.0.split_ascii_whitespace().any(|word| word == effect)
    }
}

/// Whether a command, or one of those below it, connects to a server.
pub(crate) fn connects(path: &str) -> bool {
    below(path).any(|effects| effects.has("connects"))
}

fn below(path: &str) -> impl Iterator<Item = Effects> {
    let is_below =
        move |other: &str| other.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '));
    let first = DECLARED.partition_point(|(other, _)| *other < path);
    DECLARED.iter().skip(first).take_while(move |(other, _)| is_below(other)).map(|(_, effects)| *effects)
}

/// Returns the words, the definition and the arguments of the command that was called.
pub(crate) fn called<'a>(
    mut command: &'a Command,
    mut matches: &'a ArgMatches,
) -> (String, &'a Command, &'a ArgMatches) {
    let mut words = Vec::new();
    while let Some((name, inner)) = matches.subcommand()
        && let Some(subcommand) = command.find_subcommand(name)
    {
        words.push(name);
        command = subcommand;
        matches = inner;
    }
    (words.join(" "), command, matches)
}

#[cfg(test)]
pub(crate) mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::cli;

    pub(crate) fn commands() -> Vec<(String, Command)> {
        fn walk(path: &str, command: &Command, found: &mut Vec<(String, Command)>) {
            for subcommand in command.get_subcommands() {
                let path = format!("{path} {}", subcommand.get_name());
                if subcommand.has_subcommands() {
                    walk(&path, subcommand, found);
                } else {
                    found.push((path.trim().to_owned(), subcommand.clone()));
                }
            }
        }
        let mut found = Vec::new();
        walk("", &cli::definition(), &mut found);
        found
    }

    #[test]
    fn each_command_declares_its_effects() {
        let all = commands();
        let existing: BTreeSet<&str> = all.iter().map(|(path, _)| path.as_str()).collect();
        let declared: BTreeSet<&str> = DECLARED.iter().map(|(path, _)| *path).collect();
        assert_eq!(&existing ^ &declared, BTreeSet::new(), "add them to effects.txt, or remove them");
        assert!(DECLARED.is_sorted_by(|a, b| a.0 < b.0), "effects.txt must be sorted");
        let known = ["connects", "reads-many", "changes", "deletes", "disrupts", "writes"];
        for (path, effects) in DECLARED.iter() {
            assert!(effects.0.split_ascii_whitespace().all(|word| known.contains(&word)), "{path}");
            assert!(effects.has("connects") || !(effects.has("changes") || effects.has("reads-many")), "{path}");
        }
    }

    #[test]
    fn the_flags_of_a_command_agree_with_its_effects() {
        for (path, command) in commands() {
            // A hidden `--force` is only accepted for scripts of the official tool.
            for flag in command.get_arguments().filter(|flag| !flag.is_hide_set()).filter_map(clap::Arg::get_long) {
                let effects = Effects::of(&path);
                match flag {
                    "force" | "dry-run" => assert!(effects.is_destructive(), "{path} --{flag}"),
                    "output-file" | "plan-file" | "save" | "csv" => assert!(effects.has("writes"), "{path} --{flag}"),
                    _ => {}
                }
            }
        }
    }
}
