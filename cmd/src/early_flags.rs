//! Flags before the verb that they belong to, as in `bench js --msgs 5 fetch` and `server report -R cpu`.
//!
//! The official tool takes them there, since it gives many flags to a noun and all of its verbs.

use std::ffi::OsString;

use clap::{Arg, Command};

/// Moves such flags behind the verb.
pub(crate) fn settle(arguments: Vec<OsString>, root: &Command) -> Vec<OsString> {
    let words: Vec<String> = arguments.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let mut command = root;
    // Places of the words that wait for the verb, and of all words in their new order.
    let mut early = Vec::new();
    let mut order = vec![0];
    let mut place = 1;
    while let Some(word) = words.get(place) {
        if word.starts_with('-') && word.len() > 1 && word != "--" {
            let own =
                [command, root].into_iter().find_map(|command| command.get_arguments().find(|flag| is(flag, word)));
            let later = || find_below(command, word);
            let (flag, is_early) = own.map_or_else(|| (later(), true), |flag| (Some(flag), false));
            let end = place + 1 + usize::from(flag.is_some_and(|flag| takes_next(flag, word)));
            let list = if flag.is_some() && is_early { &mut early } else { &mut order };
            list.extend(place..end.min(words.len()));
            place = end;
        } else if let Some(next) = command.find_subcommand(word) {
            command = next;
            order.push(place);
            place += 1;
        } else {
            break;
        }
    }
    if early.is_empty() {
        return arguments;
    }
    order.append(&mut early);
    order.extend(place..words.len());
    order.into_iter().filter_map(|place| arguments.get(place).cloned()).collect()
}

/// The flag of a verb below a noun.
fn find_below<'a>(command: &'a Command, word: &str) -> Option<&'a Arg> {
    command.get_subcommands().find_map(|verb| {
        let flag = verb.get_arguments().find(|flag| is(flag, word));
        flag.or_else(|| find_below(verb, word))
    })
}

/// Whether a word is this flag, in any of its spellings, with or without a value.
pub(crate) fn is(flag: &Arg, word: &str) -> bool {
    let name = word.split_once('=').map_or(word, |(name, _)| name);
    match name.strip_prefix("--") {
        Some(long) => {
            let aliases = flag.get_all_aliases().unwrap_or_default();
            flag.get_long() == Some(long) || aliases.contains(&long)
        }
        None => flag.get_short().is_some_and(|short| name == format!("-{short}")),
    }
}

/// Whether the next word is the flag's value.
pub(crate) fn takes_next(flag: &Arg, word: &str) -> bool {
    flag.get_action().takes_values() && !flag.is_require_equals_set() && !word.contains('=')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_reach_the_verb_that_knows_them() {
        let root = crate::cli::definition();
        let settled = |line: &str| {
            let words = settle(line.split(' ').map(OsString::from).collect(), &root);
            words.iter().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
        };
        for (line, expected) in [
            ("x bench js --msgs 5 --no-progress fetch S", "x bench js fetch --msgs 5 --no-progress S"),
            ("x -s u server report -R --host=a cpu", "x -s u server report cpu -R --host=a"),
            ("x server report --json cpu", "x server report --json cpu"),
            ("x pub a --count 5 b", "x pub a --count 5 b"),
            ("x stream --nonsense ls", "x stream --nonsense ls"),
            ("x stream --subject", "x stream --subject"),
        ] {
            assert_eq!(settled(line), expected);
        }
    }
}
