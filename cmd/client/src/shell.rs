//! Commands in hints and results, which users paste into a shell.

use std::fmt;

use human_input::is_unprintable;

const PROGRAM: &str = "nats-rs";

/// A command line of this program. A shell splits it into exactly its words, and the program takes no name in it for a flag.
///
/// Users choose the names of streams, consumers and keys, and an operator pastes the command. So verbs and flags must be
/// constants, and all other text enters through [`Command::name`] or [`Command::option`].
#[derive(Clone, Debug)]
#[must_use]
pub struct Command {
    /// Each word, and whether it is a positional argument.
    words: Vec<(String, bool)>,
}

impl Command {
    /// Begins with verbs, which flags may follow.
    pub fn new<const N: usize>(words: [&'static str; N]) -> Self {
        Self { words: words.iter().map(|word| ((*word).to_owned(), false)).collect() }
    }

    /// Adds a positional argument.
    pub fn name(mut self, name: &str) -> Self {
        self.words.push((name.to_owned(), true));
        self
    }

    /// Adds a flag without a value.
    pub fn flag(mut self, flag: &'static str) -> Self {
        self.words.push((flag.to_owned(), false));
        self
    }

    /// Adds a flag with a value, unless that is empty.
    pub fn option(mut self, flag: &'static str, value: &str) -> Self {
        self.words.extend(option_words(flag, value).into_iter().map(|word| (word, false)));
        self
    }
}

impl<const N: usize> From<[&'static str; N]> for Command {
    fn from(words: [&'static str; N]) -> Self {
        Self::new(words)
    }
}

impl fmt::Display for Command {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let needs_separator = self.words.iter().any(|(word, is_name)| *is_name && word.starts_with('-'));
        let (after, before): (Vec<_>, Vec<_>) = self.words.iter().partition(|(_, is_name)| *is_name && needs_separator);
        write!(out, "{PROGRAM} {}", words(before.iter().map(|(word, _)| word)))?;
        if needs_separator {
            write!(out, " -- {}", words(after.iter().map(|(word, _)| word)))?;
        }
        Ok(())
    }
}

/// Adds a flag that all commands have to the text of a [`Command`], unless its value is empty.
pub fn with_global_option(line: &str, flag: &'static str, value: &str) -> String {
    let option = words(option_words(flag, value));
    match line.strip_prefix(PROGRAM) {
        _ if option.is_empty() => line.to_owned(),
        Some(rest) if rest.contains(" -- ") => format!("{PROGRAM} {option}{rest}"),
        Some(_) | None => format!("{line} {option}"),
    }
}

/// Returns a flag with its value, which is not taken for another flag; nothing if the value is empty.
pub(crate) fn option_words(flag: &str, value: &str) -> Vec<String> {
    match value {
        "" => Vec::new(),
        _ if value.starts_with('-') => vec![format!("{flag}={value}")],
        _ => vec![flag.to_owned(), value.to_owned()],
    }
}

/// Words that a POSIX shell splits again in the same way.
pub fn words<T: AsRef<str>>(words: impl IntoIterator<Item = T>) -> String {
    words.into_iter().map(|word| quoted(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// A word as a POSIX shell reads it: as it is, or in quotes if the shell would change it.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "_@%+:,./-".contains(c);
    // zsh replaces `=name` by the path of a program.
    let is_safe = |(at, c): (usize, char)| is_plain(c) || (at > 0 && c == '=');
    if !word.is_empty() && word.char_indices().all(is_safe) {
        return word.to_owned();
    }
    if !word.contains(is_unprintable) {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    // A shell from before POSIX.1-2024 reads this as a dollar and plain quotes. They contain no quote, so it stays one word there.
    let shown = |byte: u8| match byte {
        b' '..=b'~' if !b"'\\".contains(&byte) => char::from(byte).to_string(),
        _ => format!("\\{byte:03o}"),
    };
    format!("$'{}'", word.bytes().map(shown).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_the_words_that_were_given() {
        let plain = ["stream", "add", "$JS.EVENT.>", "it's", "a b", "", "*", "=cat", "a=b", "~x", "Ä", "\"`\\"];
        let unprintable = ["a\nb", "it's\u{1b}7\\n", "Ä\u{202e}$HOME"];
        for (shell, given) in [("sh", &plain[..]), ("bash", &unprintable[..])] {
            let line = format!("printf '%s\\n' {}", words(given));
            let output = std::process::Command::new(shell).arg("-c").arg(&line).output().expect("a shell");
            assert_eq!(String::from_utf8_lossy(&output.stdout), given.join("\n") + "\n", "{line}");
            assert!(!line.contains(is_unprintable), "{line}");
        }
        assert_eq!(quoted("--subjects=a.b"), "--subjects=a.b");
    }

    #[test]
    fn no_name_becomes_a_flag() {
        let line = |stream, account| {
            let command = Command::new(["consumer", "why"]).name(stream).name("C").option("--account", account);
            with_global_option(&command.to_string(), "--js-domain", "hub")
        };
        assert_eq!(line("S", "A"), "nats-rs consumer why S C --account A --js-domain hub");
        assert_eq!(line("S", "-A"), "nats-rs consumer why S C --account=-A --js-domain hub");
        assert_eq!(line("--account", "A"), "nats-rs --js-domain hub consumer why --account A -- --account C");
        assert_eq!(line("--", ""), "nats-rs --js-domain hub consumer why -- -- C");
    }
}
