//! The text form of a JWT: header, claims and signature, each in base64url, separated by dots.
//!
//! Version 2 signs header and claims. Version 1 signs the claims only, and is converted when it is read.
//!
//! Source: NATS documentation, "In Depth JWT Guide"; RFC 7519.

use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha512_256};

use crate::error::TokenError;
use crate::nkey::{KeyKind, KeyPair, PublicKey, is_valid_public_key};

/// Bytes of a JWT.
pub const TOKEN_BYTES_MAX: usize = 1024 * 1024;

/// The first characters of every JWT: `{"` in base64.
pub const TOKEN_PREFIX: &str = "eyJ";

/// The part of the claims under `nats`, which depends on the type of the JWT.
pub trait ClaimsBody: DeserializeOwned + Default {
    /// The value of `type`.
    const TYPE: &'static str;
    /// The kind of key that signs.
    const ISSUER: KeyKind;
    /// The kind of key that the claims are about.
    const SUBJECT: KeyKind;
}

/// The claims of a JWT. Times are Unix seconds; 0 means none.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Claims<T> {
    #[serde(rename = "iss")]
    pub issuer: String,
    /// The key that the claims are about.
    #[serde(rename = "sub")]
    pub subject: String,
    #[serde(rename = "aud")]
    pub audience: String,
    /// A readable name.
    pub name: String,
    /// When the JWT was signed.
    #[serde(rename = "iat")]
    pub issued_at: i64,
    #[serde(rename = "exp")]
    pub expires: i64,
    #[serde(rename = "nbf")]
    pub not_before: i64,
    /// What depends on the type.
    pub nats: T,
}

impl<T: ClaimsBody> Claims<T> {
    /// Reads a JWT and verifies its signature. The caller checks the times, and whether it trusts the issuer.
    ///
    /// # Errors
    /// As [`decode_token`], and for a JWT of another type or with keys of the wrong kind.
    pub fn decode(token: &str) -> Result<Self, TokenError> {
        let json = decode_token(token)?;
        let kind = json["nats"]["type"].as_str().unwrap_or("generic");
        if kind != T::TYPE {
            return Err(TokenError::WrongType { expected: T::TYPE });
        }
        if kind != "generic" && !matches!(json["nats"]["version"].as_i64(), Some(1 | 2)) {
            return Err(TokenError::Unsupported);
        }
        let claims: Self = serde_json::from_value(json).map_err(|_| TokenError::InvalidClaims)?;
        let has_keys =
            is_valid_public_key(&claims.issuer, T::ISSUER) && is_valid_public_key(&claims.subject, T::SUBJECT);
        if has_keys { Ok(claims) } else { Err(TokenError::WrongKey) }
    }

    /// Whether the JWT has become valid and has not expired.
    pub fn is_valid_at(&self, seconds: i64) -> bool {
        self.not_before <= seconds && (self.expires == 0 || seconds < self.expires)
    }
}

/// Reads a JWT of any type and verifies its signature. Returns a JSON object in the form of version 2.
///
/// # Errors
/// Text that is not a JWT, or that its issuer has not signed.
pub fn decode_token(token: &str) -> Result<Value, TokenError> {
    if token.len() > TOKEN_BYTES_MAX {
        return Err(TokenError::TooLarge);
    }
    let (signed, signature) = token.rsplit_once('.').ok_or(TokenError::Malformed)?;
    let (header, payload) = signed.split_once('.').ok_or(TokenError::Malformed)?;
    let header = read_object(header)?;
    let has =
        |field: &str, expected: &str| header[field].as_str().is_some_and(|got| got.eq_ignore_ascii_case(expected));
    if !has("typ", "JWT") || !(has("alg", "ed25519-nkey") || has("alg", "ed25519")) {
        return Err(TokenError::Unsupported);
    }
    let mut claims = read_object(payload)?;
    let is_old = claims["type"].as_str().is_some_and(|kind| !kind.is_empty());
    let signature = BASE64URL_NOPAD.decode(signature.as_bytes()).map_err(|_| TokenError::Malformed)?;
    let issuer = PublicKey::parse(claims["iss"].as_str().unwrap_or_default()).map_err(|_| TokenError::WrongKey)?;
    issuer.verify(if is_old { payload } else { signed }.as_bytes(), &signature).map_err(|_| TokenError::Signature)?;
    if is_old {
        claims.as_object_mut().and_then(convert_version_1).ok_or(TokenError::InvalidClaims)?;
    }
    Ok(claims)
}

/// Signs claims, after removing nulls and setting their issuer, time, ID and version.
pub fn encode_token(claims: &Value, key: &KeyPair, issued_at: i64) -> String {
    let mut claims = Value::Object(claims.as_object().cloned().unwrap_or_default());
    normalize(&mut claims, true);
    claims["iss"] = json!(key.public_key());
    claims["iat"] = json!(issued_at);
    if let Some(Value::Object(body)) = claims.get_mut("nats") {
        body.insert("version".to_owned(), json!(2));
    }
    claims["jti"] = json!(BASE32_NOPAD.encode(&Sha512_256::digest(claims.to_string())));
    let header = BASE64URL_NOPAD.encode(br#"{"typ":"JWT","alg":"ed25519-nkey"}"#);
    let signed = format!("{header}.{}", BASE64URL_NOPAD.encode(claims.to_string().as_bytes()));
    format!("{signed}.{}", BASE64URL_NOPAD.encode(&key.sign(signed.as_bytes())))
}

/// Finds the JWT in a file, which may have other lines around it.
pub fn find_token(file: &str) -> Option<&str> {
    file.trim_start_matches('\u{feff}').lines().map(str::trim).find(|line| line.starts_with(TOKEN_PREFIX))
}

fn read_object(part: &str) -> Result<Value, TokenError> {
    let bytes = BASE64URL_NOPAD.decode(part.as_bytes()).map_err(|_| TokenError::Malformed)?;
    let mut object = Value::Object(serde_json::from_slice(&bytes).map_err(|_| TokenError::Malformed)?);
    normalize(&mut object, true);
    Ok(object)
}

/// Removes nulls and converts field names to lower case. nats-server ignores their case, so `Deny` must restrict here too.
/// The JSON parser limits the depth.
fn normalize(value: &mut Value, has_field_names: bool) {
    if let Value::Array(items) = value {
        for item in items {
            normalize(item, true);
        }
    } else if let Value::Object(fields) = value {
        for (mut name, mut inner) in std::mem::take(fields).into_iter().filter(|(_, inner)| !inner.is_null()) {
            if has_field_names {
                name.make_ascii_lowercase();
            }
            normalize(&mut inner, !matches!(name.as_str(), "revocations" | "mappings" | "tiered_limits"));
            fields.insert(name, inner);
        }
    }
}

fn convert_version_1(claims: &mut Map<String, Value>) -> Option<()> {
    let moved = ["type", "tags", "issuer_account"].map(|name| claims.remove_entry(name));
    let body = claims.entry("nats").or_insert_with(|| json!({})).as_object_mut()?;
    if let Some(kind) = body.remove("type") {
        body.insert("kind".to_owned(), kind);
    }
    body.extend(moved.into_iter().flatten());
    body.insert("version".to_owned(), json!(1));
    if body.get("type")? == "user" {
        for limit in ["subs", "data", "payload"] {
            body.entry(limit).or_insert(json!(-1));
        }
    }
    Some(())
}
