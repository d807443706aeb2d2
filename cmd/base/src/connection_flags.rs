//! Which flags of a run its suggested commands repeat: those that say how to connect, without secrets.

use std::path::Path;

pub use client::ConnectionFlags;

use crate::global::{ASK, GlobalArgs};

/// Takes the context that was asked for, and the flags that were typed. A pasted command finds the variables by itself. For a person,
/// it asks for a secret that was typed.
pub(crate) fn of(global: &GlobalArgs, is_person: bool) -> ConnectionFlags {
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
        ("--user", login.user.clone().filter(|_| has_password && address_login(global).is_none())),
        ("--creds", location(&login.creds)),
        ("--nkey", location(&login.nkey).filter(|_| address_login(global).is_none())),
        ("--jwt", location(&login.jwt)),
        ("--seed", location(&login.seed)),
        ("--tlscert", location(&tls.tlscert)),
        ("--tlskey", location(&tls.tlskey)),
        ("--tlsca", location(&tls.tlsca)),
        ("--inbox-prefix", server.inbox_prefix.clone()),
        ("--socks-proxy", server.socks_proxy.as_deref().map(without_logins)),
        ("--js-domain", jetstream.js_domain.clone()),
        ("--js-api-prefix", jetstream.js_api_prefix.clone()),
        ("--js-event-prefix", jetstream.js_event_prefix.clone()),
    ] {
        let id = flag.trim_start_matches('-').replace('-', "_");
        if global.typed.contains(&id) && value.as_ref().is_some_and(|value| !value.is_empty()) {
            flags.push((flag, value));
        }
    }
    if is_person {
        flags.extend(questions(global));
    }
    if tls.tlsfirst {
        flags.push(("--tlsfirst", None));
    }
    ConnectionFlags(flags)
}

/// Returns the flags that make a command ask for the typed secrets.
fn questions(global: &GlobalArgs) -> Vec<(&'static str, Option<String>)> {
    let GlobalArgs { login, typed, .. } = global;
    let is_given = |value: &Option<String>| value.as_ref().is_some_and(|value| !value.is_empty());
    let is_typed = |id: &str, value: &Option<String>| is_given(value) && typed.iter().any(|typed| typed == id);
    let ask = |flag| (flag, Some(ASK.to_owned()));
    if let Some(of_address) = address_login(global) {
        return match of_address.split_once(':') {
            // With a comma, it is a list that begins with other servers.
            _ if of_address.contains(',') => Vec::new(),
            Some((user, _)) => vec![("--user", Some(user.to_owned())), ask("--password")],
            None => vec![ask("--token")],
        };
    }
    let mut flags = Vec::new();
    if is_typed("password", &login.password) {
        flags.push(ask("--password"));
    }
    if is_typed("token", &login.token) || (is_typed("user", &login.user) && !is_given(&login.password)) {
        flags.push(ask("--token"));
    }
    flags
}

/// Returns what precedes the first host with a login in a typed `--server`. That login wins over `--user` and `--nkey`.
fn address_login(global: &GlobalArgs) -> Option<&str> {
    if !global.typed.iter().any(|typed| typed == "server") {
        return None;
    }
    let (start, _) = global.server.server.as_deref()?.split_once('@')?;
    Some(start.split_once("://").map_or(start, |(_, login)| login))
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
        of(&parsed(line), false)
    }

    fn parsed(line: &str) -> GlobalArgs {
        let command = GlobalArgs::augment_args(Command::new("x")).mut_args(|flag| flag.env(None));
        let matches = command.no_binary_name(true).get_matches_from(line.split_whitespace());
        let mut global = GlobalArgs::from_arg_matches(&matches).expect("valid flags");
        global.record_typed(&matches);
        global
    }

    #[test]
    fn a_person_is_asked_for_the_secret_that_was_typed() {
        for (given, kept) in [
            ("--user ann --password SECRET", " --user ann --password ask://"),
            ("--user SECRET", " --token ask://"),
            ("--token SECRET", " --token ask://"),
            ("-s nats://ann:SECRET@a:1", " --server nats://a:1 --user ann --password ask://"),
            ("-s SECRET@a:1", " --server a:1 --token ask://"),
            ("-s ann:SECRET@a:1 --user bob --password SECRET", " --server a:1 --user ann --password ask://"),
            ("--context c", " --context c"),
        ] {
            assert_eq!(of(&parsed(given), true).added_to("nats-rs doctor"), format!("nats-rs doctor{kept}"));
        }
    }

    #[test]
    fn no_secret_is_kept() {
        for (given, kept) in [
            ("--user ann --password SECRET", " --user ann"),
            ("--user SECRET", ""),
            ("--token SECRET --no-context", " --no-context"),
            ("-s tls://ann:SECRET,SECRET@a:1,tls://SECRET@b:1,c", " --server tls://b:1,c"),
            ("--socks-proxy socks5://ann:SECRET@p:1", " --socks-proxy p:1"),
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
            "did you mean \"a: nats-rs kv ls B\"?",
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
