//! Completion of the command line: shells run the program for it, so it knows contexts, streams, consumers and buckets.

use std::ffi::{OsStr, OsString};
use std::time::Duration;

use clap::builder::Resettable;
use clap::{Arg, Command};
use clap_complete::Shell;
use clap_complete::engine::{
    ArgValueCandidates, ArgValueCompleter, CompletionCandidate, PathCompleter, ValueCompleter,
};
use clap_complete::env::{CompleteEnv, Shells};

use crate::names::{Line, Named};
use crate::{cli, runtime};

/// The variable by which scripts of shells ask for completions.
const VARIABLE: &str = "NATS_RS_COMPLETE";

/// The longest time that a server may take to list names: the user waits.
const PATIENCE: Duration = Duration::from_secs(1);

/// Answers a shell that asks for completions; returns whether one has.
pub(crate) fn answer(arguments: &[OsString]) -> bool {
    if std::env::var_os(VARIABLE).is_none() {
        return false;
    }
    let words: Vec<OsString> = arguments.iter().skip_while(|word| *word != "--").skip(1).cloned().collect();
    let command = || of_server(&words).unwrap_or_else(|| with_names(cli::command(), &mut Vec::new(), &words));
    let here = std::env::current_dir().ok();
    // A shell can't do anything about an error.
    CompleteEnv::with_factory(command).var(VARIABLE).try_complete(arguments, here.as_deref()).unwrap_or(true)
}

/// The script that lets a shell ask.
pub(crate) fn script(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    let shells = Shells::builtins();
    let found = shells.completer(&shell.to_string()).expect("all shells that scripts are made for");
    found
        .write_registration(VARIABLE, "nats-rs", "nats-rs", "nats-rs", &mut script)
        .expect("writing to memory cannot fail");
    if shell == Shell::Zsh {
        // zsh runs the file itself when it needs it for the first time.
        script.extend(b"[ \"$funcstack[1]\" = \"_nats-rs\" ] && _clap_dynamic_completer_nats_rs \"$@\"\n");
    }
    script
}

/// Returns the command for the words after `serve`. Its flags follow the rules of Go, which clap cannot describe, so they are all
/// values of one argument.
fn of_server(words: &[OsString]) -> Option<Command> {
    // Some shells pass the whole line and the place of the cursor, others the line up to the cursor.
    let cursor = std::env::var("_CLAP_COMPLETE_INDEX").ok().and_then(|index| index.parse().ok());
    let before = words.get(1..cursor.unwrap_or(words.len().saturating_sub(1)))?;
    before.first().filter(|word| *word == "serve")?;
    // Bash makes three words of `--config=FILE`.
    let previous = before.iter().rfind(|word| *word != "=")?.to_string_lossy().into_owned();
    let completer = ArgValueCompleter::new(move |current: &OsStr| server_candidates(&previous, current));
    let words = Arg::new("words").num_args(0..).allow_hyphen_values(true).add(completer);
    Some(Command::new("nats-rs").disable_help_flag(true).arg(words))
}

fn server_candidates(previous: &str, current: &OsStr) -> Vec<CompletionCandidate> {
    let flags = cmd_serve::flags();
    let is_previous =
        |flag: &str| previous.starts_with('-') && flag.trim_start_matches('-') == previous.trim_start_matches('-');
    match flags.iter().find(|(flag, _)| is_previous(flag)).and_then(|(_, value)| *value) {
        Some("FILE") => PathCompleter::file().complete(current),
        Some("DIRECTORY") => PathCompleter::dir().complete(current),
        Some(_) => Vec::new(),
        None => {
            let names = flags.into_iter().map(|(flag, _)| flag);
            names.filter(|flag| flag.starts_with(&*current.to_string_lossy())).map(CompletionCandidate::new).collect()
        }
    }
}

/// Lets all arguments that name something offer what exists.
fn with_names(command: Command, path: &mut Vec<String>, words: &[OsString]) -> Command {
    let names: Vec<&str> = path.iter().map(String::as_str).collect();
    // Other names are accepted, but only one of each command is offered.
    let others: Vec<String> = command.get_all_aliases().map(str::to_owned).collect();
    let command = command.visible_alias(Resettable::Reset).aliases(others);
    let command = command.mut_args(|argument| match Named::of(&names, argument.get_id().as_str()) {
        None => argument,
        Some(named) => {
            let words = words.to_vec();
            argument.add(ArgValueCandidates::new(move || candidates(named, &words)))
        }
    });
    command.mut_subcommands(|below| {
        path.push(below.get_name().to_owned());
        let below = with_names(below, path, words);
        path.pop();
        below
    })
}

fn candidates(named: Named, words: &[OsString]) -> Vec<CompletionCandidate> {
    let listed = Line::read(words).and_then(|line| {
        let global = line.global()?.hurried(PATIENCE);
        runtime::run(global, false, async |invocation| named.list(&line, invocation).await).ok()
    });
    // Another user may have given a stream the name of a flag.
    let is_plain = |name: &String| !name.starts_with('-') && !name.contains(human_input::is_unprintable);
    listed.unwrap_or_default().into_iter().filter(is_plain).map(CompletionCandidate::new).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn offered(line: &str) -> Vec<String> {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let mut command = of_server(&words).expect(line);
        let cursor = words.len() - 1;
        let found = clap_complete::engine::complete(&mut command, words, cursor, None).expect(line);
        found.iter().map(|candidate| candidate.get_value().to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn serve_offers_its_own_flags_and_files() {
        assert_eq!(offered("x serve -j"), ["-js"]);
        assert_eq!(offered("x serve -js --store"), ["--store_dir"]);
        assert_eq!(offered("x serve -js -c Cargo.t"), ["Cargo.toml"]);
        assert_eq!(offered("x serve -sd sr"), ["src/"]);
        assert_eq!(offered("x serve -p "), [""; 0]);
        assert!(of_server(&["x".into(), "serve".into()]).is_none(), "the word itself is completed as a command");
    }

    #[test]
    fn the_server_takes_each_flag_as_it_is_offered() {
        for (flag, value) in cmd_serve::flags() {
            let error =
                options::parse_arguments(&[flag.to_owned()]).err().map(|error| error.to_string()).unwrap_or_default();
            assert!(!error.contains("not defined"), "{error}");
            assert_eq!(error.contains("needs an argument"), value.is_some(), "{flag}: {error}");
        }
    }
}
