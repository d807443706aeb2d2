//! Rejects blank values in commands that delete or replace something.
//!
//! In a script, `--subject "$PREFIX"` is blank if the variable is not set. To the API, a blank filter is no filter, so the command
//! would affect everything. The rule covers all arguments of these commands, unless they are listed here.

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use crate::cli;
use crate::effects::{self, Effects};

/// Flags that select nothing, by the start of their commands.
const MAY_BE_BLANK: &[(&str, &str)] = &[
    ("audit analyze", "load"),
    ("audit analyze", "save"),
    ("audit analyze", "skip"),
    ("consumer cluster step-down", "preferred"),
    ("stream cluster step-down", "preferred"),
    ("meta step-down", "cluster"),
    ("meta step-down", "host"),
    ("meta step-down", "tags"),
    ("object put", "description"),
    ("backup restore", "tag"),
    ("stream restore", "tag"),
    ("account restore", "tag"),
    ("backup restore", "cluster"),
    ("stream restore", "cluster"),
    ("account restore", "cluster"),
    ("backup to-store", "key"),
    ("store", "key"),
];

/// The other flags of `add` and `edit` are settings, which a blank value removes.
const SELECTORS_OF_EDITS: &[&str] = &["operator", "source"];

/// Checks the command that was called, and returns whether it deletes or disrupts something.
///
/// The flags that all commands share are left to [`Invocation::context`](cmd_base::invocation::Invocation::context), which knows
/// what would apply instead.
pub(crate) fn check(root: &Command, matches: &ArgMatches) -> Result<bool, clap::Error> {
    let (path, command, matches) = effects::called(root, matches);
    if !Effects::of(&path).is_destructive() {
        return Ok(false);
    }
    let is_blank = |argument: &&Arg| {
        let id = argument.get_id().as_str();
        let mut values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
        values.any(|value| value.to_string_lossy().trim().is_empty())
            && matches.value_source(id) == Some(ValueSource::CommandLine)
    };
    let Some(blank) = command.get_arguments().filter(is_blank).find(|argument| is_selector(&path, argument)) else {
        return Ok(!is_declaration(&path, matches));
    };
    let text = format!(
        "the value of '{blank}' is empty, so nothing was changed\n\n  tip: if it comes from a variable, check that the variable is set\n"
    );
    Err(clap::Error::raw(ErrorKind::ValueValidation, text))
}

/// Scripts run these at each start, with optional flags such as `--js-domain "$DOMAIN"`.
fn is_declaration(path: &str, matches: &ArgMatches) -> bool {
    match path {
        "apply" => !matches.get_flag("prune") && !matches.get_flag("exact"),
        "object get" | "object put" => true,
        _ => path.ends_with(" add") || path.ends_with(" edit"),
    }
}

fn is_selector(path: &str, argument: &Arg) -> bool {
    let Some(flag) = argument.get_long() else { return true };
    if cli::shared_flags().iter().any(|id| argument.get_id() == id.as_str()) {
        return false;
    }
    if path.ends_with(" add") || path.ends_with(" edit") {
        return SELECTORS_OF_EDITS.contains(&flag) || path.contains("revocations");
    }
    !MAY_BE_BLANK.iter().any(|(start, listed)| path.starts_with(start) && flag == *listed)
}

#[cfg(test)]
mod tests {
    use std::any::TypeId;
    use std::ffi::OsString;

    use super::*;
    use crate::effects::tests::commands;

    /// Numbers for which 0 means what it says, names nothing that exists, or is documented.
    const ZERO_IS_MEANT: &[&str] = &[
        "account restore replicas",
        "audit analyze max_examples",
        "auth user credential expire",
        "backup restore replicas",
        "consumer cluster balance ack_pending",
        "consumer cluster balance api_level",
        "consumer cluster balance pending",
        "consumer cluster balance replicas",
        "consumer cluster balance waiting",
        "consumer reset sequence",
        "kv revert revision",
        "server request kick client",
        "stream cluster balance api_level",
        "stream cluster balance consumers",
        "stream cluster balance replicas",
        "stream import from",
        "stream purge keep",
        "stream redrive seq",
        "stream restore replicas",
        "stream rmm seq",
    ];

    #[test]
    fn no_selector_of_a_destructive_command_can_be_blank() {
        let (mut root, mut rejected) = (cli::definition().ignore_errors(true), 0);
        for (path, command) in commands().iter().filter(|(path, _)| Effects::of(path).is_destructive()) {
            let positionals: Vec<&Arg> = command.get_positionals().collect();
            let takes_value = |argument: &&Arg| argument.get_action().takes_values() && is_selector(path, argument);
            for argument in command.get_arguments().filter(takes_value) {
                for blank in ["", " \t"] {
                    let mut words: Vec<String> = format!("nats-rs {path}").split(' ').map(str::to_owned).collect();
                    let before = positionals.iter().take_while(|other| other.get_id() != argument.get_id());
                    match argument.get_long() {
                        Some(flag) => words.push(format!("--{flag}={blank}")),
                        None => words.extend(before.map(|it| sample(it).to_owned()).chain([blank.to_owned()])),
                    }
                    if accepts(argument, blank) {
                        let matches = root.try_get_matches_from_mut(&words).expect("errors are ignored");
                        assert!(check(&root, &matches).is_err(), "{words:?}");
                        rejected += 1;
                    }
                }
            }
        }
        assert!(rejected > 300, "{rejected}");
    }

    /// To the API, 0 often means that no number is given.
    #[test]
    fn no_number_of_a_destructive_command_can_be_zero_by_accident() {
        let numbers =
            [TypeId::of::<u64>(), TypeId::of::<i64>(), TypeId::of::<u32>(), TypeId::of::<u8>(), TypeId::of::<usize>()];
        let mut found = Vec::new();
        for (path, command) in commands().iter().filter(|(path, _)| Effects::of(path).is_destructive()) {
            for argument in command.get_arguments().filter(|argument| argument.get_action().takes_values()) {
                let is_number = numbers.iter().any(|number| argument.get_value_parser().type_id() == *number);
                if is_number && is_selector(path, argument) && accepts(argument, "0") {
                    found.push(format!("{path} {}", argument.get_id()));
                }
            }
        }
        found.retain(|number| !ZERO_IS_MEANT.contains(&number.as_str()));
        assert_eq!(found, Vec::<String>::new());
    }

    #[test]
    fn blank_values_stay_possible_where_they_select_nothing_or_nothing_is_changed() {
        let parse = |line: &str| cli::parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        assert!(parse("x stream purge S --subject=").is_err_and(|error| error.to_string().contains("--subject")));
        for line in [
            "x stream purge S",
            "x stream ls --subject=",
            "x stream edit S --tag= --description=",
            "x kv put B k ",
            "x stream cluster step-down S --preferred=",
        ] {
            assert!(parse(line).is_ok(), "{line}");
        }
    }

    fn accepts(argument: &Arg, value: &str) -> bool {
        let alone = Command::new("x").arg(Arg::new("value").value_parser(argument.get_value_parser().clone()));
        alone.try_get_matches_from(["x", value]).is_ok()
    }

    fn sample(argument: &Arg) -> &'static str {
        ["1", "1s", "reload"].into_iter().find(|value| accepts(argument, value)).expect("one of these is valid")
    }
}
