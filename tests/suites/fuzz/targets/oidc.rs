//! What OIDC issuers and their clients send: tokens, key sets and discovery documents.

use std::sync::LazyLock;

use account::{AuthContext, Authenticator, ConnectionType, Decision, Evidence, KeySet, OidcToken};
use data_encoding::BASE64URL_NOPAD;
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::json;

pub const WORDS: &[&str] = &[
    "eyJ", ".", "e30", "null", "[]", "{}", "1e308", "-1", "*", ">", " ", "$ROLE", "{{", "=", "RS256", "P-256",
    "http://",
];

const CONFIG: &str = r#"authorization { oidc: [{ issuer: "https://i", audience: a, rules: [
    { claims { scope: admin } }
    { permissions { publish: ["t.{{claim(k.io.team)}}.{{subject()}}", "$ROLE.kv-read.{{claim(k.io.team)}}"] } }
] }] }"#;

static SERVER: LazyLock<(Authenticator, Ed25519KeyPair, KeySet)> = LazyLock::new(|| {
    let inputs =
        conf::ConfigInputs { read_file: &|_| Err(std::io::ErrorKind::NotFound.into()), environment: &|_| None };
    let config = options::load_text("fuzz", CONFIG.as_bytes(), inputs).expect("valid").options.auth.config;
    let pair = Ed25519KeyPair::from_seed_unchecked(&[1; 32]).expect("a key");
    let key = json!({"kty": "OKP", "crv": "Ed25519", "x": BASE64URL_NOPAD.encode(pair.public_key().as_ref())});
    let keys = KeySet::decode(json!({"keys": [key]}).to_string().as_bytes()).expect("a key set");
    (Authenticator::compile(&config, &[], &AuthContext::default()).expect("valid"), pair, keys)
});

fn unsigned(algorithm: &str, claims: &[u8]) -> String {
    let header = json!({"alg": algorithm}).to_string();
    format!("{}.{}", BASE64URL_NOPAD.encode(header.as_bytes()), BASE64URL_NOPAD.encode(claims))
}

fn log_in(token: &str) -> Decision {
    let (authenticator, _, keys) = &*SERVER;
    let mut decision = authenticator.authenticate(&Evidence { token, ..Evidence::nothing(ConnectionType::Standard) });
    if let Decision::NeedsKeys(login) = &decision {
        decision = authenticator.resume_token(login, keys, clock::Timestamp::EPOCH);
    }
    if let Decision::Denied(reason) = decision {
        assert!(!authenticator.describe_refused_token(token, "", reason).contains(['\r', '\n']));
    }
    decision
}

/// The input is a token, or the claims of a correctly signed one.
pub fn run_token(input: &[u8]) {
    assert!(!matches!(log_in(&String::from_utf8_lossy(input)), Decision::Allowed(_)));
    let signed = unsigned("EdDSA", input);
    if OidcToken::decode(&signed).is_none() {
        return;
    }
    let signature = BASE64URL_NOPAD.encode(SERVER.1.sign(signed.as_bytes()).as_ref());
    if let Decision::Allowed(grant) = log_in(&format!("{signed}.{signature}")) {
        let allowed = grant.permissions.config().publish.iter().flat_map(|it| it.allow.iter().flatten());
        for rule in allowed.filter(|rule| !rule.subject.starts_with('$')) {
            assert!(rule.subject.split('.').count() == 3 && !rule.subject.contains(['*', '>']) && rule.queue.is_none());
        }
    }
}

pub fn run_keys(input: &[u8]) {
    let Ok(keys) = KeySet::decode(input) else { return };
    for (algorithm, signature_bytes) in [("RS256", 256), ("PS512", 256), ("ES256", 64), ("ES384", 96), ("EdDSA", 64)] {
        let signature = BASE64URL_NOPAD.encode(&vec![7; signature_bytes]);
        let token = OidcToken::decode(&format!("{}.{signature}", unsigned(algorithm, br#"{"iss":"i"}"#)));
        assert!(keys.verify(&token.expect("a token")).is_err());
    }
}

pub fn run_discovery(input: &[u8]) {
    let url = account::discovered_keys_url(input, "https://i").unwrap_or_default();
    if let Some(rest) = url.strip_prefix("http://").filter(|_| account::is_protected_url(&url)) {
        assert!(["localhost", "127.", "[::1]"].iter().any(|host| rest.starts_with(host)), "{url}");
    }
}
