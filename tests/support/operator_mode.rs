//! The switch `OPERATOR_MODE`, with which a suite runs on JWTs instead of configured accounts.
//!
//! [`operator_config`] turns the accounts and users of a configuration into JWTs, which servers load at their first use. Each
//! account is then named by its public key. Tests keep using names such as `APP`: [`with_keys`] replaces them in what is sent to
//! a server, and [`with_names`] replaces the keys in what it reports. Without the variable, nothing is changed.
//!
//! A test whose configuration has no such form panics with [`NOT_APPLICABLE`], and `tests/suites/repeated/in_operator_mode.py` lists it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::{env, fs};

use nkeys::KeyPair;
use serde_json::{Map, Value, json};

use crate::sign_jwt;

/// How the panic of a test starts that cannot run in operator mode.
const NOT_APPLICABLE: &str = "NOT APPLICABLE";

/// The accounts of a configuration that names none.
const GLOBAL: &str = "$G";
const SYSTEM: &str = "$SYS";

/// The names that mean nothing else in the tests which have these accounts.
const USUAL_ACCOUNTS: [&str; 5] = [GLOBAL, "APP", "ONE", "TWO", "SYS"];

const KEY_LENGTH: usize = 56;

/// Keys that define logins outside of `accounts`, or belong to the global account.
const OWN_LOGINS: [&str; 6] = ["users", "nkey", "mappings", "operator", "verify_and_map", "no_auth_user"];

/// All that the tests of this process have named.
#[derive(Default)]
struct Names {
    accounts: BTreeMap<String, KeyPair>,
    /// The account and the credentials file of each user.
    users: BTreeMap<String, (String, String)>,
    /// Accounts and users.
    by_key: BTreeMap<String, String>,
    /// By their claims, so that a reload finds the JWTs unchanged.
    jwts: BTreeMap<String, String>,
}

static OPERATOR: LazyLock<KeyPair> = LazyLock::new(KeyPair::new_operator);

fn names() -> MutexGuard<'static, Names> {
    static NAMES: LazyLock<Mutex<Names>> = LazyLock::new(Mutex::default);
    NAMES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns whether the variable `OPERATOR_MODE` is set.
pub fn is_operator_mode() -> bool {
    static IS_SET: LazyLock<bool> = LazyLock::new(|| env::var_os("OPERATOR_MODE").is_some_and(|it| !it.is_empty()));
    *IS_SET
}

/// Ends the calling test in operator mode, where `reason` keeps it from running.
///
/// # Panics
/// In operator mode.
#[track_caller]
pub fn needs_configured_accounts(reason: &str) {
    assert!(!is_operator_mode(), "{NOT_APPLICABLE}: {reason}");
}

/// Replaces each word that is the name of one of the suites' usual accounts with its key.
pub fn with_keys(text: &str) -> String {
    replace_accounts(text, |name| USUAL_ACCOUNTS.contains(&name))
}

fn replace_accounts(text: &str, is_meant: impl Fn(&str) -> bool) -> String {
    replace_words(text, |word| is_meant(word).then(|| names().accounts.get(word).map(KeyPair::public_key))?)
}

/// Replaces the keys of accounts and users with their names.
pub fn with_names(text: &str) -> String {
    replace_words(text, |word| (word.len() == KEY_LENGTH).then(|| names().by_key.get(word).cloned())?)
}

fn replace_words(text: &str, replacement: impl Fn(&str) -> Option<String>) -> String {
    if !is_operator_mode() {
        return text.into();
    }
    let is_separator = |it: char| !it.is_alphanumeric() && !"$_".contains(it);
    let replace = |part: &str| {
        let word = part.trim_end_matches(is_separator);
        replacement(word).unwrap_or_else(|| word.into()) + &part[word.len()..]
    };
    text.split_inclusive(is_separator).map(replace).collect()
}

/// The same for bytes, which stay as they are unless they are text.
pub fn bytes_with_names(bytes: Vec<u8>) -> Vec<u8> {
    if !is_operator_mode() {
        return bytes;
    }
    String::from_utf8(bytes).map_or_else(|error| error.into_bytes(), |text| with_names(&text).into_bytes())
}

/// Returns the fields of CONNECT for a configured user.
pub fn login(user: &str, password: &str) -> Value {
    if !is_operator_mode() {
        return json!({"user": user, "pass": password});
    }
    json!({"jwt": names().users.get(user).and_then(|(_, file)| file.lines().nth(1)).unwrap_or("unknown")})
}

/// Returns the flags of a command for a configured user. It may write a file into `folder`.
pub fn login_flags(user: &str, password: &str, folder: &Path) -> Vec<String> {
    if !is_operator_mode() {
        return ["--user", user, "--password", password].map(Into::into).into();
    }
    vec!["--creds".into(), credentials(user, folder).display().to_string()]
}

fn credentials(user: &str, folder: &Path) -> PathBuf {
    // The path must not contain the name of an account.
    let path = folder.join(format!("{}.creds", user.replace(GLOBAL, "global")));
    let file = names().users.get(user).map(|(_, file)| file.clone());
    if file.is_none() {
        needs_configured_accounts(&format!("no account has the user {user}"));
    }
    if !path.exists() {
        fs::write(&path, file.unwrap_or_default()).expect("the server's folder is writable");
    }
    path
}

/// Returns a configuration in operator mode, for the server in `folder`.
///
/// # Panics
/// As [`needs_configured_accounts`], if JWTs cannot say the same.
pub fn operator_config(config: &str, folder: &Path) -> String {
    if !is_operator_mode() {
        return config.into();
    }
    let mut config = config.to_owned();
    let accounts = config.find("accounts {").map(|start| {
        let mut rest = &config[start + "accounts".len()..];
        let accounts = parse(&mut rest);
        config = format!("{}{rest}", &config[..start]);
        accounts
    });
    let system = take_setting(&mut config, "system_account:").unwrap_or_else(|| SYSTEM.into());
    let default_user = take_setting(&mut config, "no_auth_user:");
    let words: Vec<&str> = config.split(|it: char| !it.is_alphanumeric() && it != '_').collect();
    if let Some(key) = OWN_LOGINS.iter().find(|key| words.contains(key)) {
        needs_configured_accounts(&format!("its configuration has `{key}`"));
    }
    let mut of_leafnodes = config.split("leafnodes {").skip(1).filter_map(parse_authorization);
    if of_leafnodes.any(|authorization| !authorization["user"].is_null()) {
        needs_configured_accounts("its configuration has a user for leafnodes");
    }

    let global = json!({"jetstream": "enabled", "users": [{"user": GLOBAL}]});
    let default_user = default_user.or_else(|| accounts.is_none().then(|| GLOBAL.into()));
    let mut accounts = accounts.map_or_else(Map::new, |it| it.as_object().cloned().unwrap_or_default());
    accounts.entry(GLOBAL).or_insert(global);
    accounts.entry(&system).or_insert(json!({}));
    let preload: String = accounts.iter().map(|(name, account)| names().add_account(name, account)).collect();
    let sentinel = default_user.map(|user| format!("default_sentinel: {}\n", login(&user, "")["jwt"]));
    let is_account = |name: &str| name != SYSTEM && accounts.contains_key(name);
    let mut config = replace_accounts(&with_credentials(&config, folder), is_account);
    let mut names = names();
    config += &format!(
        "\noperator: {:?}\nsystem_account: {}\n{}resolver: MEMORY\nresolver_preload {{\n{preload}}}\n",
        names.sign(&OPERATOR, "operator", &OPERATOR.public_key(), json!({})),
        names.key(&system),
        sentinel.unwrap_or_default()
    );
    config
}

/// Returns the `authorization` directly in a block, whose opening brace is not part of `block`.
fn parse_authorization(block: &str) -> Option<Value> {
    parse(&mut format!("{{{block}").as_str()).get("authorization").cloned()
}

/// Removes a line that starts with `key`, and returns its value.
fn take_setting(config: &mut String, key: &str) -> Option<String> {
    let line = config.lines().find(|line| line.trim_start().starts_with(key))?.to_owned();
    *config = config.replacen(&line, "", 1);
    Some(line.trim_start()[key.len()..].trim().into())
}

/// Gives each leafnode remote an account, and credentials in place of the user in its URL.
fn with_credentials(config: &str, folder: &Path) -> String {
    let Some((before, mut rest)) = config.split_once("remotes: [") else { return config.into() };
    let mut text = format!("{before}remotes: [");
    while let Some(start) = rest.find(['{', ']']).filter(|start| rest[*start..].starts_with('{')) {
        let mut after = &rest[start..];
        let remote = parse(&mut after);
        let mut fields = rest[start + 1..rest.len() - after.len()].to_owned();
        let url = remote["url"].as_str().or(remote["urls"][0].as_str()).unwrap_or_default();
        let login = url.split_once("://").and_then(|(_, rest)| rest.split_once('@')).map(|(login, _)| login);
        if let Some(login) = login {
            fields = fields.replace(&format!("{login}@"), "");
        }
        let user = login.and_then(|login| login.split(':').next()).unwrap_or(GLOBAL);
        let account = if remote["account"].is_null() { "account: \"$G\"\n" } else { "" };
        text += &format!("{}{{\n{account}credentials: {:?}\n{fields}", &rest[..start], credentials(user, folder));
        rest = after;
    }
    text + rest
}

/// Reads one value of a configuration; all but maps and lists become strings.
fn parse(text: &mut &str) -> Value {
    let skip = |text: &mut &str| *text = text.trim_start_matches(|it: char| it.is_whitespace() || ",:=".contains(it));
    skip(text);
    let Some(end) = [('{', '}'), ('[', ']')].into_iter().find(|(start, _)| text.starts_with(*start)).map(|it| it.1)
    else {
        let (word, rest) = match text.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"').expect("the string ends"),
            None => {
                text.split_at(text.find(|it: char| it.is_whitespace() || ",:{}]".contains(it)).unwrap_or(text.len()))
            }
        };
        assert!(rest.len() < text.len(), "a value is expected: {text}");
        *text = rest;
        return word.into();
    };
    *text = &text[1..];
    let mut items = Vec::new();
    loop {
        skip(text);
        if text.starts_with('#') {
            *text = text.split_once('\n').map_or("", |(_, rest)| rest);
        } else if let Some(rest) = text.strip_prefix(end) {
            *text = rest;
            break;
        } else {
            items.push(parse(text));
        }
    }
    if end == ']' {
        return items.into();
    }
    items.as_chunks().0.iter().map(|[key, value]| (key.as_str().unwrap_or_default(), value.clone())).collect()
}

/// Returns the fields of a map, which may only have these keys.
fn fields<'a, const N: usize>(map: &'a Value, keys: [&str; N]) -> [&'a Value; N] {
    if let Some(other) = map.as_object().into_iter().flat_map(Map::keys).find(|key| !keys.contains(&key.as_str())) {
        needs_configured_accounts(&format!("its accounts have `{other}`"));
    }
    keys.map(|key| &map[key])
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns a limit; -1 if it is not set.
fn limit(value: &Value) -> i64 {
    text(value).parse().unwrap_or(-1)
}

impl Names {
    fn key(&mut self, account: &str) -> String {
        let key = self.accounts.entry(account.into()).or_insert_with(KeyPair::new_account).public_key();
        self.by_key.insert(key.clone(), account.into());
        key
    }

    fn sign(&mut self, issuer: &KeyPair, kind: &str, subject: &str, claims: Value) -> String {
        let known = self.jwts.entry(format!("{subject} {claims}"));
        known.or_insert_with(|| sign_jwt(issuer, kind, subject, claims)).clone()
    }

    /// Adds a configured account with its users, and returns its line for `resolver_preload`.
    fn add_account(&mut self, name: &str, account: &Value) -> String {
        let [jetstream, users, limits, exports, imports] =
            fields(account, ["jetstream", "users", "limits", "exports", "imports"]);
        let key = self.key(name);
        for user in items(users) {
            self.add_user(text(fields(user, ["user", "password"])[0]), name);
        }
        let [connections, leafnodes] = fields(limits, ["max_connections", "max_leafnodes"]).map(limit);
        let mut limits = json!({
            "subs": -1, "data": -1, "payload": -1, "imports": -1, "exports": -1, "wildcards": true,
            "conn": connections, "leaf": leafnodes,
        });
        if !jetstream.is_null() {
            let values = fields(jetstream, ["max_mem", "max_file", "max_streams", "max_consumers"]);
            for (claim, value) in ["mem_storage", "disk_storage", "streams", "consumer"].into_iter().zip(values) {
                limits[claim] = limit(value).into();
            }
        }
        let exports: Vec<Value> = items(exports).iter().map(export).collect();
        let imports: Vec<Value> = items(imports).iter().map(|import| self.import(import)).collect();
        // All have one time, because a reload may return to the claims of an earlier JWT, and would refuse an older one.
        let claims = json!({"iat": 1, "name": name, "limits": limits, "exports": exports, "imports": imports});
        format!("{key}: {:?}\n", self.sign(&OPERATOR, "account", &key, claims))
    }

    fn add_user(&mut self, name: &str, account: &str) {
        if let Some((known, _)) = self.users.get(name) {
            assert_eq!(known, account, "all tests must have the user {name} in the same account");
            return;
        }
        let key = KeyPair::new_user();
        let claims = json!({"name": name, "subs": -1, "data": -1, "payload": -1, "bearer_token": true});
        let jwt = sign_jwt(&self.accounts[account], "user", &key.public_key(), claims);
        let block = |name: &str, text: &str| format!("-----BEGIN {name}-----\n{text}\n------END {name}------\n");
        let file = block("NATS USER JWT", &jwt) + &block("USER NKEY SEED", &key.seed().expect("it has a seed"));
        self.users.insert(name.into(), (account.into(), file));
        self.by_key.insert(key.public_key(), name.into());
    }

    fn import(&mut self, import: &Value) -> Value {
        let [stream, service, to, prefix] = fields(import, ["stream", "service", "to", "prefix"]);
        let (kind, source) = if stream.is_null() { ("service", service) } else { ("stream", stream) };
        let subject = text(&source["subject"]);
        let local = if prefix.is_null() { text(to).into() } else { format!("{}.{subject}", text(prefix)) };
        json!({"type": kind, "account": self.key(text(&source["account"])), "subject": subject, "local_subject": local})
    }
}

fn export(export: &Value) -> Value {
    let [stream, service, response, latency] = fields(export, ["stream", "service", "response_type", "latency"]);
    if !stream.is_null() {
        return json!({"type": "stream", "subject": stream});
    }
    let response = if response == "stream" { "Stream" } else { "Singleton" };
    let mut claims = json!({"type": "service", "subject": service, "response_type": response});
    if !latency.is_null() {
        claims["service_latency"] = json!({"sampling": limit(&latency["sampling"]), "results": latency["subject"]});
    }
    claims
}
