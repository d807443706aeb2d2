//! The connection flags of a run, for the commands that it suggests. Without them, a pasted command would go to the servers of
//! the selected context.

use std::path::Path;

use crate::global::GlobalArgs;
use crate::shell;

const PROGRAM: &str = "nats-rs ";

/// The commands that use the connection flags, by their first words.
const CONNECTING: [&str; 35] = [
    "account",
    "apply",
    "audit gather",
    "auth account pull",
    "auth account push",
    "auth account query",
    "backup create",
    "backup restore",
    "bench",
    "consumer",
    "context info",
    "counter",
    "diff",
    "doctor",
    "events",
    "export-config",
    "kv",
    "latency",
    "meta",
    "object",
    "pub",
    "raft info",
    "raft ls",
    "raft peers",
    "reply",
    "req",
    "rtt",
    "server",
    "service",
    "stream",
    "sub",
    "top",
    "trace",
    "traffic",
    "wait",
];

/// Flags with their values, none of which is a secret.
#[derive(Debug, Default)]
pub struct ConnectionFlags(Vec<(&'static str, Option<String>)>);

impl ConnectionFlags {
    /// Takes the context that was asked for, and the flags that were typed. A pasted command finds the variables by itself.
    pub(crate) fn of(global: &GlobalArgs) -> Self {
        let GlobalArgs { server, login, tls, jetstream, .. } = global;
        let mut flags = Vec::new();
        if server.no_context {
            flags.push(("--no-context", None));
        } else if let Some(name) = server.context.clone().filter(|name| !name.is_empty()) {
            flags.push(("--context", Some(name)));
        }
        let has_password = login.password.as_ref().is_some_and(|password| !password.is_empty());
        let location = |value: &Option<String>| value.clone().filter(|value| is_location(value));
        for (flag, value) in [
            ("--server", server.server.as_deref().map(without_logins)),
            // A user without a password is a token.
            ("--user", login.user.clone().filter(|_| has_password)),
            ("--creds", location(&login.creds)),
            ("--nkey", location(&login.nkey)),
            ("--jwt", location(&login.jwt)),
            ("--seed", location(&login.seed)),
            ("--tlscert", location(&tls.tlscert)),
            ("--tlskey", location(&tls.tlskey)),
            ("--tlsca", location(&tls.tlsca)),
            ("--inbox-prefix", server.inbox_prefix.clone()),
            ("--js-domain", jetstream.js_domain.clone()),
            ("--js-api-prefix", jetstream.js_api_prefix.clone()),
            ("--js-event-prefix", jetstream.js_event_prefix.clone()),
        ] {
            let id = flag.trim_start_matches('-').replace('-', "_");
            if global.typed.contains(&id) && value.as_ref().is_some_and(|value| !value.is_empty()) {
                flags.push((flag, value));
            }
        }
        if tls.tlsfirst {
            flags.push(("--tlsfirst", None));
        }
        Self(flags)
    }

    /// Adds the flags to each command that a text suggests.
    ///
    /// A command stands in quotes within a sentence. Or it follows a colon, or nothing, and runs to the end of the text. Only the
    /// latter can have names with spaces, so the search ends there, and no name is taken for a command.
    pub fn added_to(&self, text: &str) -> String {
        let mut result = String::new();
        let mut rest = text;
        while let Some(start) = rest.find(PROGRAM) {
            let (before, from_command) = rest.split_at(start);
            result += before;
            let end = match result.chars().next_back() {
                Some(quote @ ('\'' | '`')) => closing_quote(from_command, quote),
                _ if result.is_empty() || result.ends_with(": ") => Some(from_command.len()),
                _ => None,
            };
            let (command, after) = from_command.split_at(end.unwrap_or(PROGRAM.len()));
            result += &self.added_to_command(command);
            rest = after;
        }
        result + rest
    }

    fn added_to_command(&self, command: &str) -> String {
        let words = command.strip_prefix(PROGRAM).unwrap_or(command);
        // A finding in another JetStream domain starts with that flag if it has names after `--`.
        let verbs = words.strip_prefix("--js-domain ").and_then(|rest| Some(rest.split_once(' ')?.1)).unwrap_or(words);
        if !CONNECTING.iter().any(|known| format!("{verbs} ").starts_with(&format!("{known} "))) {
            return command.to_owned();
        }
        let own: Vec<&str> = words.split(' ').take_while(|word| *word != "--").collect();
        let mut added = Vec::new();
        for (flag, value) in self.0.iter().filter(|(flag, _)| !own.contains(flag)) {
            match value {
                Some(value) => added.extend(shell::option_words(flag, value)),
                None => added.push((*flag).to_owned()),
            }
        }
        // At the end, they would be names after `--`, or the value that the reader is to give to the last flag.
        let is_end_taken = words.contains(" -- ") || own.last().is_some_and(|word| word.starts_with("--"));
        match shell::words(added) {
            added if added.is_empty() => command.to_owned(),
            added if is_end_taken => format!("{PROGRAM}{added} {words}"),
            added => format!("{command} {added}"),
        }
    }
}

/// Finds the quote that ends a command in a sentence. A quoted name within the command has quotes of its own.
fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let mut is_in_name = false;
    for (at, _) in text.match_indices(quote) {
        if !is_in_name && !text.split_at(at).0.ends_with([' ', '\\', '$']) {
            return Some(at);
        }
        is_in_name = !is_in_name;
    }
    None
}

/// Whether a value says where credentials are. The flags also take the credentials themselves.
fn is_location(value: &str) -> bool {
    ["env://", "op://", "nsc://", "file://", "~/"].iter().any(|start| value.starts_with(start))
        || Path::new(value).is_file()
}

/// Returns the servers after the last login. A password can have a comma, so nothing before that is surely an address.
fn without_logins(servers: &str) -> String {
    let Some((login, addresses)) = servers.rsplit_once('@') else { return servers.to_owned() };
    let scheme = ["nats://", "tls://", "ws://", "wss://"].into_iter().find(|scheme| login.starts_with(scheme));
    format!("{}{addresses}", scheme.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};

    use super::*;

    fn flags(line: &str) -> ConnectionFlags {
        let command = GlobalArgs::augment_args(Command::new("x")).mut_args(|flag| flag.env(None));
        let matches = command.no_binary_name(true).get_matches_from(line.split_whitespace());
        let mut global = GlobalArgs::from_arg_matches(&matches).expect("valid flags");
        global.record_typed(&matches);
        ConnectionFlags::of(&global)
    }

    #[test]
    fn no_secret_is_kept() {
        for (given, kept) in [
            ("--user ann --password SECRET", " --user ann"),
            ("--user SECRET", ""),
            ("--token SECRET --no-context", " --no-context"),
            ("-s tls://ann:SECRET,SECRET@a:1,tls://SECRET@b:1,c", " --server tls://b:1,c"),
            ("-s SECRET://x:SECRET@a", " --server a"),
            ("--creds data:SECRET --seed SECRET --jwt SECRET --nkey SECRET --tlskey SECRET", ""),
            ("--creds env://CREDS --tlsca Cargo.toml --tlsfirst", " --creds env://CREDS --tlsca Cargo.toml --tlsfirst"),
            ("--context=-$x --domain hub --timeout 1s -o json", " '--context=-$x' --js-domain hub"),
        ] {
            assert_eq!(flags(given).added_to("nats-rs doctor"), format!("nats-rs doctor{kept}"));
        }
    }

    #[test]
    fn each_command_that_connects_gets_the_flags() {
        let flags = flags("--context c --js-domain d");
        for expected in [
            "list them: nats-rs kv ls B{}",
            "see 'nats-rs kv ls{}', or `nats-rs server ls{}`",
            "correct it with 'nats-rs{} consumer edit --filter'.",
            "'nats-rs stream info S --account '$G'{}' shows it",
            "nats-rs{} kv ls -- --context",
            "earlier values: nats-rs kv history B 'a: nats-rs kv ls'{}",
            "'nats-rs context ls' and 'nats-rs store verify' need none, nor do nats-rs servers: nats-rs serve",
        ] {
            let text = expected.replace("{}", "");
            assert_eq!(flags.added_to(&text), expected.replace("{}", " --context c --js-domain d"));
        }
        assert_eq!(flags.added_to("nats-rs meta info --js-domain e"), "nats-rs meta info --js-domain e --context c");
        assert_eq!(
            flags.added_to("nats-rs --js-domain e kv ls -- -B"),
            "nats-rs --context c --js-domain e kv ls -- -B"
        );
    }
}
