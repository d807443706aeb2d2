//! Flags of the official tools that are spelled like others of ours, and are therefore translated before anything is read.
//!
//! `--output` is a form of output here; there it names a file to write, and `stream report -o` is an order. `wait --timeout` is meant for
//! all of the waiting. `help` and `version` are words there. Called as the official tool, these words mean what they mean there.
//! `backup stream` and `backup restore stream` have a word where ours have a directory.

use std::ffi::OsString;

use clap::ValueEnum;
use cmd_base::output::OutputFormat;

use crate::commands::top;
use crate::early_flags;

/// Commands whose `--output` names a file, by their names and other names, and the flag that does here.
const FILES: [(&[&str], &[&str], &str); 5] = [
    (&["stream", "str", "st", "ms", "s"], &["add", "create", "new"], "--save"),
    (&["consumer", "con", "obs", "c"], &["add", "create", "new"], "--save"),
    (&["object", "obj"], &["get"], "--output-file"),
    (&["audit"], &["gather", "capture", "cap"], "--output-file"),
    (&["nkey", "nk"], &["gen", "seal", "encrypt", "enc", "unseal", "open", "decrypt", "dec"], "--output-file"),
];

/// Rewrites the arguments of the program. `root` is [`cli::definition`](crate::cli::definition).
pub(crate) fn translate(arguments: Vec<OsString>, root: &clap::Command) -> Vec<OsString> {
    let mut arguments = backup_verbs(previous_context(arguments), root);
    let names = arguments.split_off(flags_end(&arguments));
    [translate_flags(arguments, root), names].concat()
}

/// The place of `--`, after which no word is a flag, or else the number of words.
pub(crate) fn flags_end(arguments: &[OsString]) -> usize {
    arguments.iter().position(|word| word == "--").unwrap_or(arguments.len())
}

fn translate_flags(arguments: Vec<OsString>, root: &clap::Command) -> Vec<OsString> {
    let arguments = early_flags::settle(wait_in_all(top::translate_arguments(arguments), root), root);
    // There `--output` never names a form.
    let is_official = crate::cli::personality(&arguments).is_official();
    let is_form = |text: &str| !is_official && is_form(text);
    let words: Vec<&str> = arguments.iter().map(|word| word.to_str().unwrap_or_default()).collect();
    let is_called = |nouns: &[&str], verbs: &[&str]| {
        words.windows(2).position(|pair| matches!(pair, [noun, verb] if nouns.contains(noun) && verbs.contains(verb)))
    };
    if let Some(at) = is_called(FILES[0].0, &["report"]) {
        return arguments
            .iter()
            .enumerate()
            .map(|(place, word)| {
                let has_form = arguments.get(place + 1).is_some_and(|next| is_form(&next.to_string_lossy()));
                if place > at && word == "-o" && !has_form { "--consumers".into() } else { word.clone() }
            })
            .collect();
    }
    let found = FILES.iter().find_map(|(nouns, verbs, flag)| is_called(nouns, verbs).map(|at| (at, *flag)));
    let Some((at, flag)) = found else { return arguments };
    let mut translated = arguments.clone();
    let is_audit = words.get(at) == Some(&"audit");
    for (place, word) in translated.iter_mut().enumerate().skip(at) {
        let mut text = word.to_string_lossy().into_owned();
        if is_audit && text == "-o" {
            text = "--output".to_owned();
        }
        let next = arguments.get(place + 1).map(|next| next.to_string_lossy());
        match text.strip_prefix("--output") {
            Some("") if next.as_ref().is_some_and(|next| !is_form(next)) => *word = flag.into(),
            Some(rest) if rest.strip_prefix('=').is_some_and(|file| !is_form(file)) => {
                *word = format!("{flag}{rest}").into();
            }
            Some(_) | None => {}
        }
    }
    translated
}

/// `help pub` is `pub --help`, `version` is `--version`.
pub(crate) fn named_flag(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let flag = match arguments.get(1).and_then(|word| word.to_str()) {
        Some("help") => "--help",
        Some("version") => "--version",
        Some(_) | None => return arguments,
    };
    arguments.remove(1);
    arguments.push(flag.into());
    arguments
}

/// `context -- -` is `context -`, for shells and parsers that take a single dash for a flag.
fn previous_context(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let place = arguments
        .windows(3)
        .position(|words| (words[0] == "context" || words[0] == "ctx") && words[1] == "--" && words[2] == "-");
    if let Some(place) = place {
        arguments.remove(place + 1);
    }
    arguments
}

/// Translates `backup stream|account` and `backup restore stream|account`, as the official tool calls them since 0.5.
fn backup_verbs(mut arguments: Vec<OsString>, root: &clap::Command) -> Vec<OsString> {
    let Some(noun) = command_place(&arguments, root).filter(|place| arguments[*place] == "backup") else {
        return arguments;
    };
    let Some(restore) = root.find_subcommand("backup").and_then(|backup| backup.find_subcommand("restore")) else {
        return arguments;
    };
    // The words after the noun that are neither flags nor their values.
    let mut operands = Vec::new();
    let mut words = arguments.iter().map(|word| word.to_str().unwrap_or_default()).enumerate().skip(noun + 1);
    while let Some((place, word)) = words.next() {
        if word == "--" {
            operands.extend(words.by_ref());
        } else if !word.starts_with('-') || word == "-" {
            operands.push((place, word));
        } else {
            let flag = root.get_arguments().chain(restore.get_arguments()).find(|flag| early_flags::is(flag, word));
            if flag.is_some_and(|flag| early_flags::takes_next(flag, word)) {
                words.next();
            }
        }
    }
    // Without a further word, `stream` or `account` is the directory of the backup.
    match operands[..] {
        [(place, "stream" | "account"), ..] => arguments.swap(noun, place),
        [(_, "restore"), (place, "stream"), _, ..] => drop(arguments.remove(place)),
        [(_, "restore"), (place, "account"), _, ..] => arguments[place] = "--all".into(),
        _ => {}
    }
    arguments
}

/// Behind `wait`, `--timeout` is `--deadline`, unless that is there, too.
fn wait_in_all(mut arguments: Vec<OsString>, root: &clap::Command) -> Vec<OsString> {
    let is = |at: usize, names: &[&str]| {
        arguments.get(at).and_then(|word| word.to_str()).is_some_and(|word| names.contains(&word))
    };
    let waits = |at: &usize| is(*at, &["wait"]) || (is(*at, FILES[0].0) && is(at + 1, &["wait"]));
    let Some(at) = command_place(&arguments, root).filter(waits) else { return arguments };
    let named = |word: &OsString, flag: &str| {
        let rest = word.to_str()?.strip_prefix(flag)?;
        (rest.is_empty() || rest.starts_with('=')).then(|| format!("--deadline{rest}"))
    };
    if arguments.iter().any(|word| named(word, "--deadline").is_some()) {
        return arguments;
    }
    for word in arguments.iter_mut().skip(at) {
        if let Some(translated) = named(word, "--timeout") {
            *word = translated.into();
        }
    }
    arguments
}

/// Where the name of the command stands, behind global flags and their values.
fn command_place(arguments: &[OsString], root: &clap::Command) -> Option<usize> {
    let mut place = 1;
    loop {
        let word = arguments.get(place)?.to_string_lossy();
        if !word.starts_with('-') {
            return Some(place);
        }
        let has_value =
            root.get_arguments().any(|flag| flag.get_action().takes_values() && early_flags::is(flag, &word));
        place += 1 + usize::from(has_value);
    }
}

fn is_form(text: &str) -> bool {
    OutputFormat::from_str(text, true).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(line: &str) -> String {
        let words = translate(line.split(' ').map(OsString::from).collect(), &crate::cli::definition());
        words.iter().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn files_are_told_from_forms_of_output() {
        assert_eq!(translated("x str add A --output a.json"), "x str add A --save a.json");
        assert_eq!(translated("x -s u c new A B --output=a.json"), "x -s u c new A B --save=a.json");
        assert_eq!(translated("x obj get A B --output f"), "x obj get A B --output-file f");
        assert_eq!(translated("x audit gather -o a.zip"), "x audit gather --output-file a.zip");
        assert_eq!(translated("x auth nkey gen user --output k"), "x auth nkey gen user --output-file k");
        assert_eq!(translated("x stream report -o -r"), "x stream report --consumers -r");
        assert_eq!(translated("x stream report -o"), "x stream report --consumers");
        assert_eq!(translated("x -s pub wait server --timeout 1s"), "x -s pub wait server --deadline 1s");
        assert_eq!(translated("x wait message a --timeout=1s"), "x wait message a --deadline=1s");
        assert_eq!(translated("x str wait S --timeout 1s"), "x str wait S --deadline 1s");
        let flagged = |line: &str| named_flag(line.split(' ').map(OsString::from).collect()).join(" ".as_ref());
        assert_eq!(flagged("x help stream ls"), "x stream ls --help");
        assert_eq!((flagged("x version"), flagged("x pub help")), ("x --version".into(), "x pub help".into()));
        assert_eq!(translated("x ctx -- -"), "x ctx -");
        assert_eq!(translated("/bin/nats stream report -o json"), "/bin/nats stream report --consumers json");
        assert_eq!(translated("nats str add A --output json"), "nats str add A --save json");
        for line in ["x pub wait a --timeout 1s", "x wait server --timeout 1s --deadline 9s", "x str add -- --output=f"]
        {
            assert_eq!(translated(line), line);
        }
        for line in
            ["x stream add A --output json", "x stream report -o json", "x pub a --output", "x kv get --output f"]
        {
            assert_eq!(translated(line), line);
        }
    }

    #[test]
    fn the_backup_commands_of_the_official_tool_become_ours() {
        for (official, ours) in [
            ("x -s u backup stream S d --check", "x -s u stream backup S d --check"),
            ("x backup account d -f", "x account backup d -f"),
            ("x backup restore stream --replicas 3 d", "x backup restore --replicas 3 d"),
            ("x backup restore stream -- -d", "x backup restore -- -d"),
            ("x backup -s u restore account stream", "x backup -s u restore --all stream"),
        ] {
            assert_eq!(translated(official), ours);
        }
        for line in
            ["x backup restore stream --replicas 3", "x backup restore --rename account d", "x pub backup stream"]
        {
            assert_eq!(translated(line), line);
        }
    }

    /// The command that words lead to, by its name or another one.
    fn find<'a>(root: &'a clap::Command, words: &str) -> Option<&'a clap::Command> {
        let line = backup_verbs(format!("x {words} OPERAND").split(' ').map(OsString::from).collect(), root);
        let mut names = line[1..line.len() - 1].iter().filter(|word| *word != "--all");
        names.try_fold(root, |command, word| command.find_subcommand(word))
    }

    fn has_flag(command: &clap::Command, flag: &str) -> bool {
        command.get_arguments().any(|argument| early_flags::is(argument, flag))
    }

    /// What the official tool knows stands in the list, one command a line; what is meant to be absent here, too.
    #[test]
    fn the_flags_and_names_of_the_official_tool_are_known() {
        let mut root = crate::on_demand::defined(<crate::cli::Cli as clap::CommandFactory>::command(), |_| true);
        root.build();
        let list = include_str!("../testdata/official-flags.txt");
        let lines = || list.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        let absent: Vec<&str> = lines().filter_map(|line| line.strip_prefix("absent: ")).collect();
        let is_absent =
            |what: &str| absent.iter().any(|absent| what == *absent || what.starts_with(&format!("{absent} ")));
        let mut missing = Vec::new();
        for line in lines().filter(|line| !line.starts_with("absent: ")) {
            let (name, command) = match line.split_once(" = ") {
                Some((name, same)) => (name, find(&root, name).filter(|_| find(&root, same).is_some())),
                None => {
                    let (name, flags) = line.split_once(':').expect("a command and its flags");
                    let command = find(&root, name);
                    let unknown = |flag: &&str| command.is_some_and(|command| !has_flag(command, flag));
                    missing.extend(flags.split_whitespace().filter(unknown).map(|flag| format!("{name} {flag}")));
                    (name, command)
                }
            };
            if command.is_none() {
                missing.push(name.to_owned());
            }
        }
        let unexpected: Vec<&String> = missing.iter().filter(|missing| !is_absent(missing)).collect();
        assert!(unexpected.is_empty(), "unknown here:\n{unexpected:#?}");
        for name in absent {
            assert!(missing.iter().any(|missing| missing.starts_with(name)), "{name} is not absent any more");
        }
    }

    #[test]
    fn all_may_stand_in_front_of_the_verb() {
        for line in ["x stream -a ls", "x stream ls -a", "x stream --all ls"] {
            let cli = crate::cli::parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>()).expect(line);
            let told = format!("{:?}", cli.command);
            assert_eq!(told.matches("all: true").count(), 2, "{told}");
        }
    }
}
