//! One saved context: how to reach servers and with whose credentials.
//!
//! The JSON is the official tool's: all its fields are written, also the empty ones, in its order; fields that this program does
//! not know survive a rewrite. Nothing here reads a file; [`crate::ContextFiles`] does.
//!
//! Source: NATS documentation, "NATS CLI: configuration contexts".

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::address::ServerAddress;
use crate::error::Error;
use crate::secret::Lookup;

/// The address used when a context names none.
const DEFAULT_URL: &str = "nats://127.0.0.1:4222";

/// A saved context, exactly as its file holds it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Context {
    pub description: String,
    /// Server addresses, separated by commas; may hold user names and passwords.
    pub url: String,
    /// SOCKS5 proxy.
    pub socks_proxy: String,
    /// Token, user and credentials.
    #[serde(flatten)]
    pub login: ContextLogin,
    #[serde(flatten)]
    pub tls: ContextTls,
    /// Legacy lookup through `nsc`; replaced by an `nsc://` value of `creds` on save.
    pub nsc: String,
    /// Where JetStream is reached.
    #[serde(flatten)]
    pub jetstream: ContextJetStream,
    pub inbox_prefix: String,
    /// User JWT, or a reference to one.
    pub user_jwt: String,
    /// Seed belonging to `user_jwt`, or a reference to one.
    pub user_seed: String,
    /// Border colours of tables.
    pub color_scheme: String,
    /// Whether TLS starts before the server's INFO.
    pub tls_first: bool,
    #[serde(flatten)]
    pub windows: ContextWindows,
    /// Fields that another program wrote.
    #[serde(flatten)]
    pub unknown: BTreeMap<String, Value>,
}

/// Who logs in. Values of `creds` and `nkey` are paths or secret URIs, `token` and `password` literals or secret URIs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContextLogin {
    /// Token, sent in addition to the others.
    pub token: String,
    pub user: String,
    /// Password of `user`.
    pub password: String,
    pub creds: String,
    /// File with an nkey seed.
    pub nkey: String,
}

/// Files of TLS.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContextTls {
    /// Client certificate.
    pub cert: String,
    /// Its private key.
    pub key: String,
    /// Authorities to trust.
    pub ca: String,
}

/// How the JetStream API is addressed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContextJetStream {
    #[serde(rename = "jetstream_domain")]
    pub domain: String,
    #[serde(rename = "jetstream_api_prefix")]
    pub api_prefix: String,
    #[serde(rename = "jetstream_event_prefix")]
    pub event_prefix: String,
}

/// Settings that only Windows uses; kept on rewrite.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContextWindows {
    #[serde(rename = "windows_cert_store")]
    pub store: String,
    /// Subject or issuer.
    #[serde(rename = "windows_cert_match_by")]
    pub match_by: String,
    /// What to match.
    #[serde(rename = "windows_cert_match")]
    pub matches: String,
    /// Authorities to trust; `null` in the file when there are none.
    #[serde(rename = "windows_ca_certs_match")]
    pub ca_matches: Option<Vec<String>>,
}

impl Context {
    /// Reads a context from the bytes of its file; as in the official tool, the case of keys does not matter, and `null` counts as absent.
    ///
    /// # Errors
    /// The JSON error when the bytes are not an object with fields of the right types.
    pub fn from_json(bytes: &[u8]) -> Result<Self, serde_json::Error> {
        let text = human_input::text(bytes).map_err(serde::de::Error::custom)?;
        let fields: BTreeMap<String, Value> = serde_json::from_str(text)?;
        let known = serde_json::to_value(Self::default())?;
        let mut present = serde_json::Map::new();
        for (key, value) in fields {
            let small = key.to_ascii_lowercase();
            if value.is_null() || small == "name" {
                continue;
            }
            match known.get(&small) {
                // A password of digits is often written without quotes.
                Some(Value::String(_)) if value.is_u64() => present.insert(small, Value::String(value.to_string())),
                Some(_) => present.insert(small, value),
                None => present.insert(key, value),
            };
        }
        serde_json::from_value(Value::Object(present))
    }

    /// The bytes of its file: indented by two blanks, without a final line break, without a name.
    pub fn to_json(&self) -> Vec<u8> {
        serde_json::to_vec_pretty(self).expect("a context holds only strings, flags and JSON values")
    }

    /// The addresses to connect to.
    pub fn servers(&self) -> &str {
        if self.url.is_empty() { DEFAULT_URL } else { &self.url }
    }

    /// The addresses with user names and passwords hidden.
    pub fn servers_redacted(&self) -> String {
        redact_servers(self.servers())
    }

    /// Whether it tells a server who connects. A client certificate can do that too.
    pub fn has_login(&self) -> bool {
        self.has_credentials() || !self.tls.cert.is_empty()
    }

    /// The same without client certificates.
    pub fn has_credentials(&self) -> bool {
        let ContextLogin { token, user, creds, nkey, password: _ } = &self.login;
        self.has_address_login() || [token, user, creds, nkey, &self.user_jwt].iter().any(|login| !login.is_empty())
    }

    /// Whether any of its addresses has a user or a token.
    pub fn has_address_login(&self) -> bool {
        ServerAddress::list(&self.url).is_ok_and(|all| all.iter().any(|address| address.login().is_some()))
    }

    /// Removes all credentials outside the addresses. The client certificate stays, since TLS may need it for any login.
    pub fn clear_login_fields(&mut self) {
        self.login = ContextLogin::default();
        self.nsc.clear();
        self.user_jwt.clear();
        self.user_seed.clear();
    }

    /// Removes the users, passwords and tokens from the addresses.
    pub fn clear_address_logins(&mut self) {
        // In an invalid list, a part of a password could remain as an address.
        if self.has_address_login() {
            self.url = replace_logins(&self.url, "");
        }
    }

    /// Whether a TLS file, `tls_first` or the scheme of any address asks for TLS. Then no connection of this context sends anything
    /// of its own without TLS, whichever address it dials and whatever the server allows.
    ///
    /// Source: the options `RootCAs`, `ClientCert` and `TLSHandshakeFirst` of nats.go, and its handling of `tls://`.
    pub fn requires_tls(&self) -> bool {
        if self.tls != ContextTls::default() || self.tls_first {
            return true;
        }
        let mut schemes = self.url.split(',').filter_map(|server| Some(server.trim().split_once("://")?.0));
        schemes.any(|scheme| scheme.eq_ignore_ascii_case("tls") || scheme.eq_ignore_ascii_case("wss"))
    }

    /// Names other servers. They receive the same login, so they require TLS if the former ones did.
    pub fn replace_servers(&mut self, servers: &str) {
        if !self.requires_tls() {
            servers.clone_into(&mut self.url);
            return;
        }
        let secured = servers.split(',').map(str::trim).map(|server| match server.split_once("://") {
            None => format!("tls://{server}"),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("nats") => format!("tls://{rest}"),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("ws") => format!("wss://{rest}"),
            Some(_) => server.to_owned(),
        });
        self.url = secured.collect::<Vec<_>>().join(",");
    }

    /// Checks what the official tool checks before it saves.
    ///
    /// # Errors
    /// [`Error::ContextCredentials`] with more than one kind of credentials, [`Error::Setting`] for a Windows store without a matcher.
    pub fn validate(&self, name: &str) -> Result<(), Error> {
        let kinds = [&self.login.user, &self.login.creds, &self.login.nkey, &self.nsc, &self.user_jwt];
        if kinds.into_iter().filter(|value| !value.is_empty()).count() > 1 {
            return Err(Error::ContextCredentials { name: name.to_owned() });
        }
        if !self.windows.store.is_empty() && self.windows.matches.is_empty() {
            return Err(Error::Setting {
                setting: "windows_cert_match",
                reason: "a certificate store needs a matcher".to_owned(),
            });
        }
        Ok(())
    }

    /// Replaces `$VAR`, `${VAR}` and a leading `~` in the fields that name files.
    pub fn expand(&mut self, lookup: &dyn Lookup) {
        let ContextTls { cert, key, ca } = &mut self.tls;
        for field in [&mut self.login.creds, &mut self.login.nkey, cert, key, ca] {
            *field = expand_path(field, lookup);
        }
    }
}

/// Hides the user information of each address in a comma list.
pub fn redact_servers(servers: &str) -> String {
    replace_logins(servers, "xxxxx@")
}

fn replace_logins(servers: &str, replacement: &str) -> String {
    let replaced = servers.split(',').map(|server| {
        let (scheme, rest) = server.split_once("://").map_or(("", server), |(scheme, rest)| (scheme, rest));
        match rest.rsplit_once('@') {
            Some((_, host)) if scheme.is_empty() => format!("{replacement}{host}"),
            Some((_, host)) => format!("{scheme}://{replacement}{host}"),
            None => server.to_owned(),
        }
    });
    replaced.collect::<Vec<_>>().join(",")
}

/// Expands variables as Go's `os.ExpandEnv` does (unset is empty), then a leading tilde.
fn expand_path(path: &str, lookup: &dyn Lookup) -> String {
    let mut out = String::with_capacity(path.len());
    let mut rest = path;
    while let Some(at) = rest.find('$') {
        out.push_str(&rest[..at]);
        let after = &rest[at + 1..];
        let (name, consumed) = match after.strip_prefix('{').and_then(|inner| inner.split_once('}')) {
            Some((name, _)) => (name, name.len() + 2),
            None => {
                let end = after.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(after.len());
                (&after[..end], end)
            }
        };
        if consumed == 0 {
            out.push('$');
        } else {
            out.push_str(&lookup.variable(name).unwrap_or_default());
        }
        rest = &after[consumed..];
    }
    out.push_str(rest);
    match (out.strip_prefix('~'), lookup.variable("HOME")) {
        (Some(below), Some(home)) => format!("{home}{below}"),
        (Some(_) | None, _) => out,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Vars;
    impl Lookup for Vars {
        fn variable(&self, name: &str) -> Option<String> {
            match name {
                "HOME" => Some("/home/ann".to_owned()),
                "DIR" => Some("keys".to_owned()),
                _ => None,
            }
        }
    }

    #[test]
    fn files_are_read_as_people_save_them() {
        let text = "\u{feff}{\"URL\": \"nats://h\",\r\n \"Password\": 1234, \"TLS_First\": true, \"Colour\": 1, \"Name\": \"x\"}";
        let context = Context::from_json(text.as_bytes()).expect("valid");
        assert_eq!(
            (context.url.as_str(), context.login.password.as_str(), context.tls_first),
            ("nats://h", "1234", true)
        );
        assert_eq!(context.unknown.keys().collect::<Vec<_>>(), ["Colour"]);
        let utf16: Vec<u8> = "{\"url\": \"h\"}".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert!(Context::from_json(&utf16).expect_err("UTF-16").to_string().contains("save it as UTF-8"));
    }

    #[test]
    fn a_file_of_the_official_tool_is_written_back_byte_for_byte() {
        let text = r#"{
  "description": "test",
  "url": "nats://demo.nats.io:4222",
  "socks_proxy": "",
  "token": "",
  "user": "",
  "password": "",
  "creds": "~/a.creds",
  "nkey": "",
  "cert": "",
  "key": "",
  "ca": "",
  "nsc": "",
  "jetstream_domain": "",
  "jetstream_api_prefix": "",
  "jetstream_event_prefix": "",
  "inbox_prefix": "",
  "user_jwt": "",
  "user_seed": "",
  "color_scheme": "",
  "tls_first": false,
  "windows_cert_store": "",
  "windows_cert_match_by": "",
  "windows_cert_match": "",
  "windows_ca_certs_match": null
}"#;
        let context = Context::from_json(text.as_bytes()).expect("the text is a context");
        assert_eq!(context.login.creds, "~/a.creds");
        assert_eq!(String::from_utf8(context.to_json()).expect("JSON is UTF-8"), text);
    }

    #[test]
    fn fields_of_others_survive_and_null_is_absent() {
        let context = Context::from_json(br#"{"url":null,"future":{"a":1},"name":"x"}"#).expect("valid");
        assert_eq!(context.servers(), DEFAULT_URL);
        let written: Value = serde_json::from_slice(&context.to_json()).expect("valid");
        assert_eq!(written["future"]["a"], 1);
        assert!(written.get("name").is_none());
    }

    #[test]
    fn two_kinds_of_credentials_are_refused() {
        let mut context = Context { user_jwt: "x".to_owned(), ..Context::default() };
        assert!(context.validate("a").is_ok());
        context.login.user = "bob".to_owned();
        assert!(matches!(context.validate("a"), Err(Error::ContextCredentials { .. })));
    }

    #[test]
    fn any_sign_of_tls_requires_it_also_of_other_servers() {
        for (json, expected) in [
            (r#"{"url": "nats://a, ws://b"}"#, false),
            (r#"{"url": "nats://a, TLS://b"}"#, true),
            (r#"{"url": "wss://a"}"#, true),
            (r#"{"ca": "file"}"#, true),
            (r#"{"cert": "file", "key": "file"}"#, true),
            (r#"{"tls_first": true}"#, true),
        ] {
            let mut context = Context::from_json(json.as_bytes()).expect("valid");
            assert_eq!(context.requires_tls(), expected, "{json}");
            context.replace_servers("c,nats://d");
            assert_eq!(context.requires_tls(), expected, "{json}");
        }
    }

    #[test]
    fn passwords_in_addresses_are_hidden() {
        assert_eq!(redact_servers("nats://a:b@h:1,tok@x,nats://y"), "nats://xxxxx@h:1,xxxxx@x,nats://y");
    }

    #[test]
    fn paths_expand_variables_then_the_tilde() {
        assert_eq!(expand_path("~/$DIR/${DIR}x/$NOPE/a", &Vars), "/home/ann/keys/keysx//a");
        assert_eq!(expand_path("a~$", &Vars), "a~$");
    }
}
