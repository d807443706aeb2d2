//! Secrets among the arguments, out of sight of `ps`.
//!
//! Everybody on a machine may read the arguments of every process. So on Linux the program restarts itself with [`MARK`] in
//! the place of secrets.

use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// What stands where a secret was.
const MARK: &[u8] = b"****";

/// Flags with a secret as their value, of the server and of the tools, without dashes. A user may be a token, and
/// credentials may be given as they are.
pub const SECRET_FLAGS: [&str; 12] =
    ["auth", "creds", "jwt", "key", "key-of-environment", "nkey", "pass", "password", "seed", "token", "user", "xkey"];

/// The command of which every argument is taken for a secret: it has short flags, which mean something else in others.
const SECRET_COMMAND: &[u8] = b"passwd";

/// The arguments of this process, as they were given.
pub fn arguments() -> Vec<OsString> {
    let given: Vec<OsString> = std::env::args_os().collect();
    let is_marked = given.iter().any(|word| word.as_bytes().windows(MARK.len()).any(|part| part == MARK));
    if is_marked && let Ok(Some(handed_over)) = platform::take_hidden_arguments() {
        return handed_over;
    }
    let shown = hide(&given);
    if shown != given {
        // Where this fails, the command can still be done; most likely there is no `/proc` to read arguments from.
        let _error = platform::restart_with_arguments(&given, &shown);
    }
    given
}

/// The arguments with marks in the place of secrets. What is marked already stays as it is.
fn hide(given: &[OsString]) -> Vec<OsString> {
    let mut hides_next = false;
    let mut hides_rest = false;
    let hide_word = |word: &OsString| {
        let bytes = word.as_bytes();
        let (flag, value) = split_flag(bytes);
        let is_secret_flag = flag.is_some_and(|flag| SECRET_FLAGS.iter().any(|secret| secret.as_bytes() == flag));
        let shown = match value {
            _ if (hides_next || hides_rest) && !bytes.is_empty() => MARK.to_vec(),
            Some(value) if is_secret_flag && !value.is_empty() => [&bytes[..bytes.len() - value.len()], MARK].concat(),
            _ => hide_login(bytes),
        };
        hides_next = is_secret_flag && value.is_none();
        hides_rest |= bytes == SECRET_COMMAND;
        OsString::from_vec(shown)
    };
    // The program is no argument.
    let (program, words) = given.split_at(given.len().min(1));
    program.iter().cloned().chain(words.iter().map(hide_word)).collect()
}

/// The name of a flag, which has one dash or two, and the value that stands behind its `=`.
fn split_flag(word: &[u8]) -> (Option<&[u8]>, Option<&[u8]>) {
    let Some(flag) = word.strip_prefix(b"--").or_else(|| word.strip_prefix(b"-")) else { return (None, None) };
    match flag.iter().position(|byte| *byte == b'=') {
        Some(at) => (Some(&flag[..at]), Some(&flag[at + 1..])),
        None => (Some(flag), None),
    }
}

/// Hides who logs in by `scheme://user:password@host`. In a list of such addresses everything between the first and the
/// last login goes, since a password may hold what divides them.
fn hide_login(word: &[u8]) -> Vec<u8> {
    const SCHEME_END: &[u8] = b"://";
    let scheme = word.windows(SCHEME_END.len()).position(|part| part == SCHEME_END);
    let start = match (scheme, split_flag(word)) {
        (Some(at), _) => at + SCHEME_END.len(),
        // Addresses need no scheme.
        (None, (Some(_), Some(value))) => word.len() - value.len(),
        (None, _) => 0,
    };
    let login = word.iter().rposition(|byte| *byte == b'@').filter(|end| *end > start).map(|end| (start, end));
    let login = login.filter(|(start, end)| scheme.is_some() || is_login(&word[*start..*end]));
    match login {
        Some((start, end)) => [&word[..start], MARK, &word[end..]].concat(),
        None => word.to_vec(),
    }
}

/// Whether this is a name and a password, and no sentence.
fn is_login(text: &[u8]) -> bool {
    text.contains(&b':') && !text.iter().any(u8::is_ascii_whitespace)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(line: &str) -> String {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let shown = hide(&words);
        assert_eq!(hide(&shown), shown, "what is hidden once is not hidden again");
        shown.iter().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn secrets_are_hidden_in_every_form() {
        for (given, expected) in [
            ("nats-rs serve --pass a -p 4222", "nats-rs serve --pass **** -p 4222"),
            ("nats-server -auth=a=b -js", "nats-server -auth=**** -js"),
            ("nats-server --pass --auth b", "nats-server --pass **** ****"),
            ("nats-rs --user u rtt --token=t", "nats-rs --user **** rtt --token=****"),
            ("nats-rs rtt -s nats://u:p@a:4222", "nats-rs rtt -s nats://****@a:4222"),
            ("nats-rs -s u:p@a:4222 rtt", "nats-rs -s ****@a:4222 rtt"),
            ("nats-rs --server=u:p@a rtt", "nats-rs --server=****@a rtt"),
            ("nats-rs rtt --server=u://t@a,u://b", "nats-rs rtt --server=u://****@a,u://b"),
            ("nats-rs rtt -s u://a:x,y@a,u://b:z@b", "nats-rs rtt -s u://****@b"),
            ("nats-rs server passwd -p topsecret", "nats-rs server passwd **** ****"),
        ] {
            assert_eq!(shown(given), expected);
        }
    }

    #[test]
    fn everything_else_stays() {
        for line in
            ["nats-server", "nats-rs pub a@b token", "nats-rs serve --passive x", "nats-rs rtt --pass= -s a", "--auth"]
        {
            assert_eq!(shown(line), line);
        }
        assert_eq!(hide(&[]), Vec::<OsString>::new());
    }
}
