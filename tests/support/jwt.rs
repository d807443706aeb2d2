//! JWTs, written without the code under test.

use std::sync::atomic::{AtomicI64, Ordering};

use data_encoding::BASE64URL_NOPAD;
use nkeys::KeyPair;
use serde_json::{Value, json};

/// Encodes bytes as the parts of a JWT and signatures are encoded.
pub fn base64url(bytes: impl AsRef<[u8]>) -> String {
    BASE64URL_NOPAD.encode(bytes.as_ref())
}

/// Signs claims; all but the standard ones go under `nats`. Each JWT is newer than those before.
pub fn sign_jwt(issuer: &KeyPair, kind: &str, subject: &str, body: Value) -> String {
    static ISSUED: AtomicI64 = AtomicI64::new(1000);
    let time = ISSUED.fetch_add(1, Ordering::Relaxed);
    let mut claims = json!({"iss": issuer.public_key(), "sub": subject, "iat": time, "jti": time.to_string()});
    claims["nats"] = json!({"type": kind, "version": 2});
    for (name, value) in body.as_object().expect("an object") {
        let is_standard = ["iss", "iat", "exp", "nbf", "aud", "name"].contains(&name.as_str());
        (if is_standard { &mut claims } else { &mut claims["nats"] })[name] = value.clone();
    }
    let signed = format!("{}.{}", base64url(r#"{"typ":"JWT","alg":"ed25519-nkey"}"#), base64url(claims.to_string()));
    format!("{signed}.{}", base64url(issuer.sign(signed.as_bytes()).expect("a seed")))
}
