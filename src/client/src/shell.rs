//! Commands in hints and results, which users paste into a shell.

/// A command line of this program that a POSIX shell splits into exactly these words.
#[must_use]
pub fn command<T: AsRef<str>>(words: impl IntoIterator<Item = T>) -> String {
    format!("nats-rs {}", self::words(words))
}

/// Words that a POSIX shell splits again in the same way.
#[must_use]
pub fn words<T: AsRef<str>>(words: impl IntoIterator<Item = T>) -> String {
    words.into_iter().map(|word| quoted(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// A word as a POSIX shell reads it: as it is, or in quotes if the shell would change it.
#[must_use]
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "_@%+:,./-".contains(c);
    // zsh replaces `=name` by the path of a program.
    let is_safe = |(at, c): (usize, char)| is_plain(c) || (at > 0 && c == '=');
    if !word.is_empty() && word.char_indices().all(is_safe) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_the_words_that_were_given() {
        let words = ["stream", "add", "$JS.EVENT.>", "it's", "a b", "", "*", "=cat", "a=b", "~x", "Ä", "\"`\\"];
        let line = command(words).replacen("nats-rs", "printf '%s\\n'", 1);
        let output = std::process::Command::new("sh").arg("-c").arg(&line).output().expect("a shell");
        assert_eq!(String::from_utf8_lossy(&output.stdout), words.join("\n") + "\n", "{line}");
        assert_eq!(quoted("--subjects=a.b"), "--subjects=a.b");
    }
}
