//! A configuration as a list of settings: path and value, with secrets hidden.
//!
//! The walk through the configuration has two names for each place. Its *path* is for the reader. Its *block* finds the keys that the
//! server knows there, and is spelled as [`KeyHelp::block`]:
//!
//! | Written | Path | Block |
//! |---|---|---|
//! | `Accounts {` | `accounts` | `accounts` |
//! | `APP {` | `accounts.APP` | `accounts.*` |
//! | `users: [ {` | `accounts.APP.users[0]` | `accounts.*.users[]` |
//! | `username: a` | `accounts.APP.users[0].user` | `accounts.*.users[].user` |
//!
//! People pass the redacted text on, so a doubtful value counts as a secret, and so does everything below a secret key.

use std::collections::BTreeMap;

use conf::{ConfEntry, Map, Position, Value, ValueKind};

use crate::keys::{KeyHelp, known_keys};

/// Stands for a secret.
const HIDDEN: &str = "[hidden]";

/// One setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Setting {
    /// Its value as text. A secret is in the clear here, so that a comparison notices its change; see [`Setting::redacted`].
    pub value: String,
    pub position: Position,
    /// Whether the value must not be shown.
    is_secret: bool,
}

impl Setting {
    /// Returns the value without secrets, which include the login and the query of a URL.
    pub fn redacted(&self) -> String {
        if self.is_secret {
            return HIDDEN.to_owned();
        }
        let Some((scheme, rest)) = self.value.split_once("://") else {
            return self.value.clone();
        };
        if rest.contains('?') {
            // A query can have a token under any name.
            return HIDDEN.to_owned();
        }
        // The last `@` ends the login, because a password can contain others.
        match rest.rsplit_once('@') {
            Some((_login, host)) => format!("{scheme}://xxxxx@{host}"),
            None => self.value.clone(),
        }
    }
}

/// Returns one line for each setting, without secrets.
pub(crate) fn redacted_text(map: &Map) -> String {
    flatten(map).iter().map(|(path, setting)| format!("{}: {}\n", path.escape_debug(), setting.redacted())).collect()
}

/// All settings by path: `cluster.port`, `authorization.users[0].user`.
///
/// A key that the server knows gets its documented name, whichever alias or case was written. Names of the user's choice, such as
/// those of accounts, stay as they are.
pub fn flatten(map: &Map) -> BTreeMap<String, Setting> {
    let mut flattening = Flattening { known: BTreeMap::new(), settings: BTreeMap::new() };
    for key in known_keys() {
        flattening.known.entry(key.block.clone()).or_default().push(key);
    }
    flattening.add_map(&Place::default(), map);
    flattening.settings
}

struct Flattening {
    /// By block.
    known: BTreeMap<String, Vec<KeyHelp>>,
    settings: BTreeMap<String, Setting>,
}

/// Where a value is in the configuration. The default is the top level.
#[derive(Default)]
struct Place {
    path: String,
    block: String,
    /// Whether the key of this value, or one above it, is that of a secret.
    is_secret: bool,
}

/// What a key is in its block.
enum Key {
    /// A setting, by its documented name. If the server does not know it, it is in lower case.
    Setting(String),
    /// A name of the user's choice, as it was written.
    Chosen(String),
}

impl Flattening {
    fn add_map(&mut self, place: &Place, map: &Map) {
        for entry in map.entries() {
            let key = self.key(&place.block, &entry.key);
            let (name, name_in_block) = match &key {
                Key::Setting(name) => (name.as_str(), name.as_str()),
                Key::Chosen(name) => (name.as_str(), "*"),
            };
            let inner = Place {
                path: below(&place.path, name),
                block: below(&place.block, name_in_block),
                is_secret: place.is_secret || holds_secret(&place.block, name, entry),
            };
            self.add_value(&inner, &entry.value);
        }
    }

    fn key(&self, block: &str, written: &str) -> Key {
        let Some(known_keys) = self.known.get(block) else {
            // A block without known keys, such as `accounts`, is a map of names.
            return Key::Chosen(written.to_owned());
        };
        for known in known_keys {
            if known.names.iter().any(|alias| alias.eq_ignore_ascii_case(written)) {
                return Key::Setting(known.names[0].to_owned());
            }
        }
        Key::Setting(written.to_lowercase())
    }

    /// Adds a single value as one setting, and an array or a map as one for each value in it.
    fn add_value(&mut self, place: &Place, value: &Value) {
        let text = match &value.kind {
            ValueKind::Text(text) | ValueKind::Time(text) => format!("{text:?}"),
            ValueKind::Integer { number, source: _ } => number.to_string(),
            ValueKind::Float(number) => number.to_string(),
            ValueKind::Bool(is_on) => is_on.to_string(),
            ValueKind::Array(items) if items.is_empty() => "[]".to_owned(),
            ValueKind::Map(map) if map.is_empty() => "{}".to_owned(),
            ValueKind::Array(items) => return self.add_array(place, items),
            ValueKind::Map(map) => return self.add_map(place, map),
        };
        let is_secret = place.is_secret || has_login_without_scheme(&place.block, &text);
        let setting = Setting { value: text, position: value.position.clone(), is_secret };
        self.settings.insert(place.path.clone(), setting);
    }

    fn add_array(&mut self, place: &Place, items: &[Value]) {
        for (index, item) in items.iter().enumerate() {
            let inner = Place {
                path: format!("{}[{index}]", place.path),
                block: format!("{}[]", place.block),
                is_secret: place.is_secret,
            };
            self.add_value(&inner, item);
        }
    }
}

/// Whether the value of an entry in `block` is a secret. `name` is that of its [`Key`].
fn holds_secret(block: &str, name: &str, entry: &ConfEntry) -> bool {
    if entry.is_used_as_variable {
        // A variable can be used as a password. Where it is used for something else, its value is shown.
        return true;
    }
    if block.starts_with("leafnodes.remotes") && name.eq_ignore_ascii_case("nkey") {
        // The nkey of a remote is a seed; all others are public.
        return true;
    }
    // The list has some aliases but not all, and a chosen name keeps its case. So both spellings count.
    is_secret(name) || is_secret(&entry.key.to_lowercase())
}

/// Whether a value is a URL such as `user:password@host`. [`Setting::redacted`] finds a login only after a scheme.
fn has_login_without_scheme(block: &str, text: &str) -> bool {
    let block = block.trim_end_matches("[]");
    let takes_urls = ["url", "urls", "routes"].iter().any(|key| block.ends_with(key));
    if !takes_urls {
        // An `@` is common elsewhere, for example in the name of a user.
        return false;
    }
    let before_scheme_end = text.split_once("://").map_or(text, |(before, _)| before);
    before_scheme_end.contains('@')
}

/// The path of a name in a block.
fn below(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

/// Keys whose values are secrets.
fn is_secret(key: &str) -> bool {
    let names = [
        "pass",
        "token",
        "secret",
        "seed",
        "key",
        "ek",
        "encryption_key",
        "prev_key",
        "prev_ek",
        "prev_encryption_key",
        "xkey",
        "nkey_seed",
        "default_sentinel",
        "resolver_preload",
        "headers",
    ];
    names.contains(&key) || key.contains("password")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(text: &str) -> BTreeMap<String, Setting> {
        let inputs =
            conf::ConfigInputs { read_file: &|_| Err(std::io::ErrorKind::NotFound.into()), environment: &|_| None };
        flatten(&conf::parse_text("t", text.as_bytes(), inputs).expect("valid"))
    }

    #[test]
    fn nested_values_have_paths() {
        let found = settings("Port: 1k\ncluster { routes: [a, {b: true}] }");
        let paths: Vec<(&str, &str)> =
            found.iter().map(|(path, setting)| (path.as_str(), setting.value.as_str())).collect();
        assert_eq!(paths, [("cluster.routes[0]", "\"a\""), ("cluster.routes[1].b", "true"), ("port", "1000")]);
    }

    #[test]
    fn names_of_the_users_choice_are_kept_and_keys_have_one_name() {
        let found = settings("Accounts { A { MAPS { X: y } }, a { users: [{username: B, pub: S}] } }\nMonitor_Port: 1");
        let paths: Vec<&str> = found.keys().map(String::as_str).collect();
        let expected = ["accounts.A.mappings.X", "accounts.a.users[0].pub", "accounts.a.users[0].user", "http_port"];
        assert_eq!(paths, expected);
    }

    #[test]
    fn secrets_are_marked_under_every_name() {
        let found = settings("jetstream { ek: x, prev_ek: y, tpm { srk_password: z } }\nroot: plain");
        let shown: Vec<&String> =
            found.iter().filter(|(_, setting)| !setting.is_secret).map(|(path, _)| path).collect();
        assert_eq!((shown, found.len()), (vec![&"operator".to_owned()], 4));
    }

    #[test]
    fn seeds_bearer_tokens_and_the_logins_of_urls_are_redacted() {
        let found = settings(
            r#"PW: SECRET, default_sentinel: SECRET, resolver: "URL(https://h/jwt?key=SECRET)"
            cluster { routes: ["nats://u:SECRET,SECRET@SECRET@h:1"], authorization { user: u, password: $PW } }
            leaf { remotes: [{NKEY: SECRET, urls: ["u:SECRET@h:1"]}] }, websocket { headers { X-Key: SECRET } }
            authorization { users: [{nkey: UPUBLIC}, {user: "a@b"}] }"#,
        );
        let shown: Vec<String> = found.values().map(Setting::redacted).filter(|value| value != HIDDEN).collect();
        assert_eq!(shown.join(" "), r#""UPUBLIC" "a@b" "u" "nats://xxxxx@h:1""#);
    }

    #[test]
    fn secrets_are_marked() {
        let found = settings("authorization { users: [{user: a, password: b}] }\njetstream { key: x }");
        let secret: Vec<&str> =
            found.iter().filter(|(_, setting)| setting.is_secret).map(|(path, _)| path.as_str()).collect();
        assert_eq!(secret, ["authorization.users[0].password", "jetstream.key"]);
    }
}
