//! The token of an OIDC issuer: a JWT in the compact form, whose claims may be anything.
//!
//! Source: RFC 7515, "JSON Web Signature"; RFC 7519, "JSON Web Token".

use std::fmt;
use std::sync::Arc;

use clock::Timestamp;
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Map, Value};

/// Claims that are lists with spaces between their items.
///
/// Source: RFC 8693, section 4.2; Microsoft, "Access token claims reference".
const SPACE_SEPARATED: [&str; 2] = ["scope", "scp"];

const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// The characters of a claim that a line of the log shows.
const SHOWN_CHARS_MAX: usize = 200;

/// Whether a text may be a token, so that logs and reports must not show it. A token in a URL is also sent as the user, and
/// one from an HTTP header begins with `Bearer`.
pub fn looks_like_token(text: &str) -> bool {
    text.split_ascii_whitespace().any(|word| word.starts_with(jwt::TOKEN_PREFIX) && word.contains('.'))
}

/// A token whose signature has not been verified.
#[derive(Clone)]
pub struct OidcToken {
    header: Map<String, Value>,
    pub(super) claims: TokenClaims,
    /// The header and the claims, as they were sent.
    pub(super) signed: Box<str>,
    /// Empty if it is missing or cannot be read.
    pub(super) signature: Vec<u8>,
}

impl OidcToken {
    /// Reads a token; `None` unless it has a header, claims and an issuer. A token from a file may end with a line break.
    pub fn decode(text: &str) -> Option<Self> {
        if text.len() > jwt::TOKEN_BYTES_MAX {
            return None;
        }
        let mut parts = text.trim_ascii().splitn(3, '.');
        let header = parts.next()?;
        let claims = parts.next()?;
        let object = |part: &str| serde_json::from_slice(&BASE64URL_NOPAD.decode(part.as_bytes()).ok()?).ok();
        let token = Self {
            header: object(header)?,
            claims: TokenClaims(Arc::new(object(claims)?)),
            signed: format!("{header}.{claims}").into(),
            signature: BASE64URL_NOPAD.decode(parts.next().unwrap_or_default().as_bytes()).unwrap_or_default(),
        };
        (!token.claims.issuer().is_empty()).then_some(token)
    }

    pub(super) fn algorithm(&self) -> &str {
        self.header.get("alg").and_then(Value::as_str).unwrap_or_default()
    }

    pub(super) fn key_id(&self) -> Option<&str> {
        self.header.get("kid")?.as_str()
    }

    /// Whether it reports an event. An issuer signs those with the same key and audience as the tokens for logins.
    ///
    /// Source: OpenID Connect Back-Channel Logout 1.0, section 2.4, where the type is optional; RFC 8417, section 2.3.
    pub(super) fn is_event(&self) -> bool {
        let kind = self.header.get("typ").and_then(Value::as_str).unwrap_or_default().to_ascii_lowercase();
        matches!(kind.trim_start_matches("application/"), "logout+jwt" | "secevent+jwt")
            || self.claims.0.get("events").is_some_and(|events| events.get(LOGOUT_EVENT).is_some())
    }

    /// Whether the header names extensions that a verifier must understand.
    pub(super) fn has_critical_extensions(&self) -> bool {
        self.header.contains_key("crit")
    }
}

/// Shows what the checks look at, for the log. It omits the signature, so it is no credential.
impl fmt::Debug for OidcToken {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let audience = self.claims.texts("aud").join(", ");
        write!(
            out,
            "issuer {:?}, subject {:?}, audience {:?}, algorithm {:?}, key {:?}",
            shortened(self.claims.issuer()),
            shortened(self.claims.subject()),
            shortened(&audience),
            shortened(self.algorithm()),
            shortened(self.key_id().unwrap_or_default()),
        )
    }
}

pub(super) fn shortened(text: &str) -> String {
    text.chars().take(SHOWN_CHARS_MAX).collect()
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TokenClaims(Arc<Map<String, Value>>);

impl TokenClaims {
    pub(super) fn issuer(&self) -> &str {
        self.0.get("iss").and_then(Value::as_str).unwrap_or_default()
    }

    pub(super) fn subject(&self) -> &str {
        self.0.get("sub").and_then(Value::as_str).unwrap_or_default()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// A claim in Unix seconds, which may have a fraction.
    pub(super) fn time(&self, name: &str) -> Option<Timestamp> {
        let seconds = self.0.get(name)?.as_f64()?;
        #[expect(clippy::cast_possible_truncation, reason = "the conversion saturates")]
        let whole = seconds as i64;
        Some(Timestamp::from_nanos(whole.saturating_mul(1_000_000_000)))
    }

    /// The [texts](Self::texts) of a claim, and the roles in it. Zitadel lists roles as `{"staff": {ORGANISATION: DOMAIN}}`.
    /// Other members are no roles, or `{"admin": false}` would grant one.
    pub(super) fn values(&self, path: &str) -> Vec<String> {
        let mut values = self.texts(path);
        let Some(claim) = find(&self.0, path) else { return values };
        let items = claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice);
        for (role, grants) in items.iter().filter_map(Value::as_object).flatten() {
            if grants.as_object().is_some_and(|grants| !grants.is_empty() && grants.values().all(Value::is_string)) {
                values.push(role.clone());
            }
        }
        values
    }

    /// The text, number or flag of a claim, or those in its array, as texts. Dots in `path` lead into objects.
    pub(super) fn texts(&self, path: &str) -> Vec<String> {
        let text = |value: &Value| match value {
            Value::String(text) => Some(text.clone()),
            Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
            Value::Null | Value::Array(_) | Value::Object(_) => None,
        };
        match find(&self.0, path) {
            None => Vec::new(),
            Some(Value::Array(items)) => items.iter().filter_map(text).collect(),
            Some(Value::String(list)) if SPACE_SEPARATED.contains(&path) => {
                list.split_ascii_whitespace().map(str::to_owned).collect()
            }
            Some(value) => Vec::from_iter(text(value)),
        }
    }
}

/// Names have dots too, as in `kubernetes.io.namespace`. The longest name that exists is taken.
fn find<'a>(object: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    object.get(path).or_else(|| {
        let (inner, dot) = path.rmatch_indices('.').find_map(|(dot, _)| Some((object.get(&path[..dot])?, dot)))?;
        find(inner.as_object()?, &path[dot + 1..])
    })
}
