//! Keys and JWTs, written without the code under test.

use std::time::SystemTime;

use data_encoding::BASE64URL_NOPAD;
use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{Result, Server};
pub use support::{base64url as base64, sign_jwt as sign};

use crate::operator::client::Client;

pub fn now() -> i64 {
    SystemTime::UNIX_EPOCH.elapsed().expect("a later time").as_secs() as i64
}

pub fn claims_of(token: &str) -> Value {
    serde_json::from_slice(&BASE64URL_NOPAD.decode(token.split('.').nth(1).expect("a JWT").as_bytes()).expect("base64"))
        .expect("JSON")
}

pub fn merged(mut base: Value, changes: &Value) -> Value {
    let Some(fields) = changes.as_object() else { return changes.clone() };
    for (name, value) in fields {
        base[name] = merged(base[name].take(), value);
    }
    base
}

pub struct User {
    pub key: KeyPair,
    pub jwt: String,
}

pub fn user(issuer: &KeyPair, claims: Value) -> User {
    let key = KeyPair::new_user();
    User { jwt: sign(issuer, "user", &key.public_key(), merged(json!({"subs": -1, "payload": -1}), &claims)), key }
}

pub fn account_keys<const N: usize>() -> [KeyPair; N] {
    std::array::from_fn(|_| KeyPair::new_account())
}

pub struct Operator {
    pub key: KeyPair,
    pub system: KeyPair,
    pub jwt: String,
}

impl Operator {
    pub fn new() -> Self {
        let (key, system) = (KeyPair::new_operator(), KeyPair::new_account());
        Self {
            jwt: sign(&key, "operator", &key.public_key(), json!({"system_account": system.public_key()})),
            key,
            system,
        }
    }

    pub fn account(&self, key: &KeyPair, claims: Value) -> String {
        let limits = json!({"subs": -1, "payload": -1, "imports": -1, "exports": -1, "conn": -1, "leaf": -1});
        sign(&self.key, "account", &key.public_key(), merged(json!({"name": "acme", "limits": limits}), &claims))
    }

    pub fn config(&self, rest: &str, accounts: &[String]) -> String {
        let system = self.account(&self.system, json!({"iat": 1}));
        let preload: String =
            accounts.iter().chain([&system]).map(|jwt| format!("{}: {jwt:?}\n", claims_of(jwt)["sub"])).collect();
        format!("operator: {:?}\nresolver_preload {{\n{preload}}}\n{rest}\n", self.jwt)
    }

    pub fn admin(&self, server: &Server) -> Result<Client> {
        Client::of(server, &self.system)
    }
}
