//! Whose login a command uses: that of the command line, else that of the variables, else that of the context.
//!
//! Logins of different origins are never mixed. A server that received two would choose between them, and a command could then
//! change another account than the one that the user has named.

use client::Context;

use crate::global::GlobalArgs;

/// Where a value comes from. A later one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Context,
    Variable,
    Typed,
}

/// Leaves one login in a context whose addresses are already in place, and come from `addresses`.
///
/// A password or a seed names no login. It completes the chosen one, so that `--user` works with `NATS_PASSWORD`.
pub(crate) fn apply(global: &GlobalArgs, addresses: Origin, context: &mut Context) {
    let flags = &global.login;
    let naming = naming_flags(global);
    let origins = naming.map(|(flag, value)| origin(global, flag, value));
    let of_address = if context.has_address_login() { addresses } else { Origin::Context };
    let chosen = origins.into_iter().fold(of_address, Origin::max);

    if chosen != Origin::Context {
        context.clear_login_fields();
    }
    if chosen != of_address {
        context.clear_address_logins();
    }
    let login = &mut context.login;
    let fields = [&mut login.user, &mut login.token, &mut login.creds, &mut login.nkey, &mut context.user_jwt];
    for ((field, (_, value)), origin) in fields.into_iter().zip(naming).zip(origins) {
        if origin == chosen {
            set(field, value);
        }
    }
    if !login.user.is_empty() {
        set(&mut login.password, flags.password.as_deref());
    }
    if !context.user_jwt.is_empty() {
        set(&mut context.user_seed, flags.seed.as_deref());
    }

    // Source: `connectProto` of nats.go, which sends a JWT beside the login of an address, but none of these.
    if of_address == Origin::Typed {
        login.user.clear();
        login.password.clear();
        login.nkey.clear();
    }
}

/// Removes the saved login that would win over a typed one, from a context that already has the typed values.
///
/// An edit changes single fields, so the rest of the login stays.
pub(crate) fn apply_to_edited(global: &GlobalArgs, context: &mut Context) {
    if origin(global, "server", global.server.server.as_deref()) == Origin::Typed {
        if context.has_address_login() {
            apply(global, Origin::Typed, context);
        }
    } else if naming_flags(global).into_iter().any(|(flag, value)| origin(global, flag, value) == Origin::Typed) {
        context.clear_address_logins();
    }
}

/// The flags that name a login, with their values.
fn naming_flags(global: &GlobalArgs) -> [(&'static str, Option<&str>); 5] {
    let flags = &global.login;
    [
        ("user", flags.user.as_deref()),
        ("token", flags.token.as_deref()),
        ("creds", flags.creds.as_deref()),
        ("nkey", flags.nkey.as_deref()),
        ("jwt", flags.jwt.as_deref()),
    ]
}

/// Returns where the value of a flag comes from. An empty one leaves that of the context.
pub(crate) fn origin(global: &GlobalArgs, flag: &str, value: Option<&str>) -> Origin {
    if value.is_none_or(str::is_empty) {
        Origin::Context
    } else if global.typed.iter().any(|typed| typed == flag) {
        Origin::Typed
    } else {
        Origin::Variable
    }
}

fn set(field: &mut String, value: Option<&str>) {
    if let Some(value) = value.filter(|value| !value.is_empty()) {
        value.clone_into(field);
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};
    use serde_json::{Value, json};

    use super::*;

    /// `variables` are written as flags.
    fn parsed(variables: &str, typed: &str) -> GlobalArgs {
        let parse = |line: &str| {
            let command = GlobalArgs::augment_args(Command::new("x")).mut_args(|flag| flag.env(None));
            command.no_binary_name(true).args_override_self(true).get_matches_from(line.split_whitespace())
        };
        let mut global = GlobalArgs::from_arg_matches(&parse(&format!("{variables} {typed}"))).unwrap();
        global.record_typed(&parse(typed));
        global
    }

    /// Returns the fields that a saved context has afterwards.
    fn chosen(saved: &Value, variables: &str, typed: &str) -> Value {
        let global = parsed(variables, typed);
        let mut context = Context::from_json(saved.to_string().as_bytes()).unwrap();
        let server = global.server.server.as_deref();
        set(&mut context.url, server);
        apply(&global, origin(&global, "server", server), &mut context);
        let mut fields = serde_json::to_value(context).unwrap();
        fields.as_object_mut().unwrap().retain(|_, value| value.as_str().is_some_and(|text| !text.is_empty()));
        fields
    }

    #[test]
    fn a_named_login_replaces_all_of_the_saved_one() {
        for saved in [
            json!({"url": "h", "user": "prod", "password": "prod", "token": "prod"}),
            json!({"url": "h", "creds": "prod"}),
            json!({"url": "h", "nkey": "prod"}),
            json!({"url": "h", "user_jwt": "prod", "user_seed": "prod"}),
            json!({"url": "prod:prod@h"}),
        ] {
            for (flags, expected) in [
                ("-s nats://t:t@h", json!({"url": "nats://t:t@h"})),
                ("-s other,t@h", json!({"url": "other,t@h"})),
                ("--user t --password t", json!({"url": "h", "user": "t", "password": "t"})),
                ("--user t", json!({"url": "h", "user": "t"})),
                ("--token t", json!({"url": "h", "token": "t"})),
                ("--creds t", json!({"url": "h", "creds": "t"})),
                ("--nkey t", json!({"url": "h", "nkey": "t"})),
                ("--jwt t", json!({"url": "h", "user_jwt": "t"})),
                ("--user=", saved.clone()),
                ("", saved.clone()),
            ] {
                assert_eq!(chosen(&saved, "", flags), expected, "typed {flags} over {saved}");
                assert_eq!(chosen(&saved, flags, ""), expected, "variables {flags} over {saved}");
            }
        }
    }

    #[test]
    fn a_typed_login_replaces_that_of_the_variables() {
        let saved = json!({"url": "h", "user": "prod", "password": "prod"});
        for (variables, typed, expected) in [
            ("--user v --password v --token v --creds v", "-s t:t@h", json!({"url": "t:t@h"})),
            ("--user v", "--creds t", json!({"url": "h", "creds": "t"})),
            ("-s tls://v:v@a,v@b", "--token t", json!({"url": "tls://a,b", "token": "t"})),
            ("--user v", "-s t:t@h --creds t", json!({"url": "t:t@h", "creds": "t"})),
            ("", "-s t:t@h --user u --password u --nkey u", json!({"url": "t:t@h"})),
        ] {
            assert_eq!(chosen(&saved, variables, typed), expected, "{typed} over {variables}");
        }
    }

    #[test]
    fn an_edit_with_a_typed_login_removes_those_of_the_saved_addresses() {
        for (variables, typed, expected) in [
            ("", "--token new", "nats://h"),
            ("", "--creds new", "nats://h"),
            ("-s other", "--user new", "nats://h"),
            ("--token new", "", "nats://old@h"),
            ("", "--password new", "nats://old@h"),
            ("", "-s nats://old@h --token new", "nats://old@h"),
        ] {
            let mut context = Context { url: "nats://old@h".to_owned(), ..Context::default() };
            apply_to_edited(&parsed(variables, typed), &mut context);
            assert_eq!(context.url, expected, "{typed} over {variables}");
        }
    }

    #[test]
    fn a_password_or_an_address_alone_names_no_login() {
        let saved = json!({"url": "h", "user": "prod", "password": "prod"});
        for (variables, typed, expected) in [
            ("--password v", "--user t", json!({"url": "h", "user": "t", "password": "v"})),
            ("", "--password t", json!({"url": "h", "user": "prod", "password": "t"})),
            ("", "-s other", json!({"url": "other", "user": "prod", "password": "prod"})),
        ] {
            assert_eq!(chosen(&saved, variables, typed), expected, "{typed} over {variables}");
        }
    }
}
