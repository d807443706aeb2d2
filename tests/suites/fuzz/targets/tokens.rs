//! JWTs as text, and the claims inside a correctly signed one.

use std::sync::LazyLock;

use account::{TrustedOperators, check_rights, check_template};
use jwt::claims::{User, UserRights};
use jwt::{Claims, KeyKind, KeyPair, decode_token, encode_token};
use serde_json::{Value, json};

pub const WORDS: &[&str] =
    &["eyJ", ".", "e30", "null", "-1", "9223372036854775807", "*", ">", "[]", "{}", "$1", "/129", "$ROLE.read.", "{{"];

static SIGNER: LazyLock<(KeyPair, TrustedOperators)> = LazyLock::new(|| {
    let key = KeyPair::from_random(KeyKind::Operator, [1; 32]).expect("a key");
    let token = encode_token(&json!({ "sub": key.public_key(), "nats": { "type": "operator" } }), &key, 1);
    (key, TrustedOperators::new(&[token]).expect("an operator"))
});

pub fn run(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    if let Ok(user) = Claims::<User>::decode(&text) {
        assert!(decode_token(&text).is_ok_and(|claims| claims["iss"] == user.issuer));
    }
    if let Ok(rights) = serde_json::from_slice::<UserRights>(input) {
        let _ = (check_rights(&rights), check_template(&rights));
    }
    // Mutation cannot keep a signature valid.
    if let Some(claims) = serde_json::from_slice::<Value>(input).ok().filter(|claims| claims["sub"].is_string())
        && let Ok(account) = SIGNER.1.verify(&encode_token(&claims, &SIGNER.0, 1))
    {
        let account = std::sync::Arc::new(account);
        let config =
            account.resolve(&[(account.key().clone(), account.clone())].into_iter().collect(), clock::Timestamp::EPOCH);
        let _ = account::AccountGraph::build_usable(&[config], None);
    }
}
