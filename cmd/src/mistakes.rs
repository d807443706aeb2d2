//! Command lines that cannot be read: what their authors probably meant.

use std::ffi::OsString;

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use cmd_base::error::CommandError;
use cmd_base::shell;
use options::ArgumentError;

use crate::early_flags;

/// Verbs that mean the same. A command with one of these names also takes the others, unless its group uses them.
const SYNONYMS: [&[&str]; 3] = [&["info", "show"], &["rm", "del", "delete", "remove"], &["ls", "list"]];

/// Verbs whose meanings are close but differ between groups, so they are only suggested.
const RELATED: [&[&str]; 4] = [
    &["get", "cat", "view", "next", "read"],
    &["add", "create", "new"],
    &["info", "describe", "status"],
    &["put", "set"],
];

/// Words that other tools have, with their group and what to use instead. A similar spelling would lead elsewhere.
const ELSEWHERE: [(&str, &str, &str); 4] = [
    ("nats-rs", "status", "'nats-rs doctor' checks the servers, streams and consumers"),
    ("nats-rs", "cluster", "'nats-rs server ls' lists the servers of a cluster"),
    ("cluster", "status", "'nats-rs doctor' checks the servers, streams and consumers"),
    ("stream", "tail", "'nats-rs sub --stream STREAM --last' follows a stream"),
];

/// Gives all commands below this one their synonyms, as aliases that help does not list.
pub(crate) fn with_synonyms(group: Command) -> Command {
    if !group.has_subcommands() {
        return group;
    }
    let is_free = |word: &&str| group.find_subcommand(word).is_none();
    let mut aliases = Vec::new();
    for words in SYNONYMS {
        if let Some(verb) = group.get_subcommands().find(|verb| words.contains(&verb.get_name())) {
            aliases.extend(words.iter().copied().filter(is_free).map(|word| (verb.get_name().to_owned(), word)));
        }
    }
    group.mut_subcommands(|verb| {
        let own: Vec<&str> =
            aliases.iter().filter(|(name, _)| name == verb.get_name()).map(|(_, word)| *word).collect();
        with_synonyms(verb.aliases(own))
    })
}

/// Returns the error for flags of nats-server that were given without `serve`. It applies if the tools cannot read them either.
pub(crate) fn server_flags(arguments: &[OsString], root: &Command) -> Option<CommandError> {
    let words = arguments.iter().skip(1).map(|word| word.to_string_lossy().into_owned());
    let words: Vec<String> = words.filter(|word| word != "serve").collect();
    let flags = || words.iter().filter(|word| word.starts_with('-'));
    // Called as nats-top, the program has that tool's flags.
    if std::path::Path::new(arguments.first()?).ends_with("nats-top") {
        return None;
    }
    // The two programs share flags such as `-s` and `--user`.
    flags().find(|word| !root.get_arguments().any(|flag| early_flags::is(flag, word)))?;
    if let Err(
        ArgumentError::BadSyntax { .. } | ArgumentError::UnknownFlag { .. } | ArgumentError::UnknownCommand { .. },
    ) = options::parse_arguments(&words)
    {
        return None;
    }
    let is_login =
        |flag: &String| ["user", "pass", "auth"].iter().any(|it| flag.trim_start_matches('-').starts_with(it));
    let has_secret = flags().any(is_login) || words.iter().any(|word| word.contains('@'));
    let shown = if has_secret { "FLAGS".to_owned() } else { shell::words(&words) };
    let error = CommandError::usage("the flags of the server must follow the command 'serve'");
    Some(error.hint(format!("start the server with: nats-rs serve {shown}")))
}

/// Replaces the suggestions of clap, which lists every name and alias that is slightly similar, by the likeliest one.
pub(crate) fn with_tips(mut error: clap::Error, arguments: &[OsString], root: &Command) -> clap::Error {
    let words: Vec<String> = arguments.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let named = |words: &[String]| words.iter().fold(root, |group, word| group.find_subcommand(word).unwrap_or(group));
    let mut tip = None;
    if let Some(ContextValue::String(wrong)) = error.get(ContextKind::InvalidSubcommand).cloned()
        && error.kind() == ErrorKind::InvalidSubcommand
    {
        let (before, from_wrong) = words.split_at(words.iter().position(|word| *word == wrong).unwrap_or(0));
        let group = named(before);
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::Suggested);
        let noun = from_wrong.get(1).and_then(|word| group.find_subcommand(word));
        let elsewhere = ELSEWHERE.iter().find(|(name, word, _)| *name == group.get_name() && *word == wrong);
        if let Some(noun) = noun.filter(|noun| noun.find_subcommand(&wrong).is_some()) {
            tip = Some(format!("the verb comes last: '{} {wrong}'", noun.get_name()));
        } else if let Some((.., text)) = elsewhere {
            tip = Some((*text).to_owned());
        } else if let Some(name) = meant_command(group, &wrong) {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::String(name.to_owned()));
        }
    } else if named(&words).get_name() == "apply"
        && (words.iter().any(|word| word == "--force") || words.last().is_some_and(|word| word == "-f"))
    {
        tip = Some("here -f is --file; --yes applies the changes without a question".to_owned());
    }
    if let Some(tip) = tip {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

fn meant_command<'a>(group: &'a Command, wrong: &str) -> Option<&'a str> {
    let visible = || group.get_subcommands().filter(|command| !command.is_hide_set());
    // Names come before aliases, so that they win a tie.
    let known: Vec<&str> =
        visible().map(Command::get_name).chain(visible().flat_map(Command::get_all_aliases)).collect();
    let mut related = RELATED.iter().filter(|words| words.contains(&wrong)).flat_map(|words| words.iter().copied());
    let word = related.find(|word| visible().any(|command| command.get_name() == *word));
    Some(group.find_subcommand(word.or_else(|| cmd_base::lookup::meant(wrong, &known))?)?.get_name())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli;

    fn words(line: &str) -> Vec<OsString> {
        ["nats-rs"].into_iter().chain(line.split(' ')).map(OsString::from).collect()
    }

    #[test]
    fn flags_of_the_server_lead_to_serve() {
        let root = cli::definition();
        let text = |line| server_flags(&words(line), &root).map(|error| error.to_text());
        for (line, shown) in [
            ("-js", "-js"),
            ("-c a.conf", "-c a.conf"),
            ("-sd store -DV", "-sd store -DV"),
            ("--jetstream --port=1", "--jetstream --port=1"),
            ("-js serve", "-js"),
            ("-p x", "-p x"),
            ("--user a --pass SECRET", "FLAGS"),
            ("--routes nats://a:SECRET@b", "FLAGS"),
        ] {
            assert!(text(line).expect(line).ends_with(&format!("nats-rs serve {shown}\n")), "{line}");
        }
        for line in ["-s", "--user a", "-s url stream", "-c prod stream ls", "--nonsense", "strem -js"] {
            assert_eq!(text(line), None, "{line}");
        }
    }

    #[test]
    fn a_wrong_command_gets_one_suggestion() {
        let root = cli::definition();
        for (line, tip) in [
            ("strem ls", "a similar subcommand exists: 'stream'"),
            ("--context prod consumr", "exists: 'consumer'"),
            ("stream inf", "exists: 'info'"),
            ("object cat A B", "exists: 'get'"),
            ("consumer get A B", "exists: 'next'"),
            ("status", "'nats-rs doctor'"),
            ("cluster status", "'nats-rs server ls'"),
            ("kv set B k v", "exists: 'put'"),
            ("stream tail S", "'nats-rs sub --stream"),
            ("ls stream", "the verb comes last: 'stream ls'"),
            ("apply a.yaml -f", "--yes applies"),
            ("apply a.yaml --force", "--yes applies"),
        ] {
            let error = cli::parse_with(root.clone(), &words(line)).expect_err(line);
            let text = with_tips(error, &words(line), &root).to_string();
            assert!(text.contains(tip), "{line}: {text}");
            // For an unknown flag, clap also names a similar one.
            assert!(line.ends_with("--force") || text.matches("tip:").count() == 1, "{line}: {text}");
        }
    }

    #[test]
    fn other_spellings_mean_the_same() {
        let root = cli::definition();
        let read = |line| format!("{:?}", cli::parse_with(root.clone(), &words(line)).expect(line).command);
        for (line, same) in [
            ("stream show S", "stream info S"),
            ("store block info d S 1", "store block show d S 1"),
            ("kv delete B k", "kv del B k"),
            ("context del c", "context rm c"),
            ("consumer add S C --ack-wait 1s", "consumer add S C --wait 1s"),
        ] {
            assert_eq!(read(line), read(same));
        }
    }
}
