//! Completion of the command line: shells run the program for it, so it knows contexts, streams, consumers and buckets.

use std::ffi::OsString;
use std::time::Duration;

use clap::Command;
use clap::builder::Resettable;
use clap_complete::Shell;
use clap_complete::engine::{ArgValueCandidates, CompletionCandidate};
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
    let command = || with_names(cli::command(), &mut Vec::new(), &words);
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
