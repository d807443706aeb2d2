//! The public keys of an issuer, and the document that says where they are.
//!
//! Only the key set says what a key is. The header of a token merely chooses among its keys, so a public key never
//! becomes the secret of an HMAC, and the keys and URLs that a header may contain are ignored.
//!
//! Source: RFC 7517, "JSON Web Key"; RFC 7518, sections 3 and 6; RFC 8037; OpenID Connect Discovery 1.0, section 4.

use std::net::Ipv4Addr;

use data_encoding::BASE64URL_NOPAD;
use ring::signature::{self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm};
use serde_json::Value;

use super::OidcProblem;
use super::token::{OidcToken, shortened};

/// The keys that are tried for one token. Several fit only if the token or the keys have no ID.
const TRIES_MAX: usize = 4;

/// Why a document of an issuer cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error("it is not a JSON Web Key Set")]
    NotKeySet,
    #[error("{0}")]
    NotText(String),
    #[error("it is not JSON with an issuer and a jwks_uri")]
    NotDiscovery,
    #[error("it is that of the issuer {got:?}")]
    OtherIssuer { got: String },
}

/// The URL of an issuer's discovery document.
pub fn discovery_url(issuer: &str) -> String {
    format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'))
}

/// Reads the URL of the key set from a discovery document.
///
/// # Errors
/// The document is malformed, or is that of another issuer.
pub fn discovered_keys_url(document: &[u8], issuer: &str) -> Result<String, KeyError> {
    let document: Value = serde_json::from_slice(document).map_err(|_| KeyError::NotDiscovery)?;
    match (document["issuer"].as_str(), document["jwks_uri"].as_str()) {
        (Some(got), Some(url)) if got == issuer => Ok(url.to_owned()),
        (Some(got), Some(_)) => Err(KeyError::OtherIssuer { got: shortened(got) }),
        (None, _) | (_, None) => Err(KeyError::NotDiscovery),
    }
}

/// Whether keys may come from a URL: it has HTTPS, or HTTP on this machine. Anyone who can replace the keys can log in.
pub fn is_protected_url(url: &str) -> bool {
    let Some(rest) = url.strip_prefix("http://") else { return url.starts_with("https://") };
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let with_port = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = with_port.map_or(authority, |(host, _)| host);
    matches!(host, "localhost" | "[::1]") || host.parse::<Ipv4Addr>().is_ok_and(|address| address.is_loopback())
}

/// How a signature is verified.
#[derive(Clone, Copy)]
pub(super) enum Algorithm {
    Rsa(&'static RsaParameters),
    Curve { name: &'static str, verifier: &'static dyn VerificationAlgorithm },
}

impl Algorithm {
    /// `None` for all others, such as `none` and `HS256`.
    pub(super) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Curve { name: "P-256", verifier: &signature::ECDSA_P256_SHA256_FIXED },
            "ES384" => Self::Curve { name: "P-384", verifier: &signature::ECDSA_P384_SHA384_FIXED },
            "EdDSA" | "Ed25519" => Self::Curve { name: "Ed25519", verifier: &signature::ED25519 },
            _ => return None,
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Material {
    Rsa { modulus: Vec<u8>, exponent: Vec<u8> },
    Point { curve: String, bytes: Vec<u8> },
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Key {
    id: Option<String>,
    /// The only algorithm that the key is for.
    algorithm: Option<String>,
    material: Material,
}

impl Key {
    /// `None` for a key that is malformed, is of another type, or is not for signatures.
    fn read(key: &Value) -> Option<Self> {
        let may_verify = key["key_ops"].as_array().is_none_or(|operations| operations.iter().any(|it| it == "verify"));
        // A SPIFFE bundle marks its keys for tokens as `jwt-svid`, and those for certificates as `x509-svid`.
        if !may_verify || key["use"].as_str().is_some_and(|purpose| !matches!(purpose, "sig" | "jwt-svid")) {
            return None;
        }
        // Some issuers pad base64, use its standard alphabet, or begin a number with a zero byte.
        let bytes = |name: &str| {
            let text = key[name].as_str()?.trim_end_matches('=').replace('+', "-").replace('/', "_");
            BASE64URL_NOPAD.decode(text.as_bytes()).ok()
        };
        let number = |name: &str| Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect::<Vec<u8>>());
        let material = match (key["kty"].as_str()?, key["crv"].as_str()) {
            ("RSA", _) => {
                let modulus = number("n").filter(|modulus| (2048..=8192).contains(&(modulus.len() * 8)))?;
                Material::Rsa { modulus, exponent: number("e")? }
            }
            // The uncompressed form of SEC 1.
            ("EC", Some(curve @ ("P-256" | "P-384"))) => {
                Material::Point { curve: curve.to_owned(), bytes: [vec![4], bytes("x")?, bytes("y")?].concat() }
            }
            ("OKP", Some(curve @ "Ed25519")) => Material::Point { curve: curve.to_owned(), bytes: bytes("x")? },
            (_, _) => return None,
        };
        let text = |name: &str| key[name].as_str().map(str::to_owned);
        let is_supported = text("alg").is_none_or(|name| Algorithm::named(&name).is_some());
        is_supported.then(|| Self { id: text("kid"), algorithm: text("alg"), material })
    }

    /// Whether the key has signed a token; `None` if it is not for the token's algorithm.
    fn has_signed(&self, token: &OidcToken) -> Option<bool> {
        if self.algorithm.as_deref().is_some_and(|own| own != token.algorithm()) {
            return None;
        }
        let message = token.signed.as_bytes();
        let signature = &token.signature;
        match (&self.material, Algorithm::named(token.algorithm())?) {
            (Material::Rsa { modulus, exponent }, Algorithm::Rsa(parameters)) => {
                Some(RsaPublicKeyComponents { n: modulus, e: exponent }.verify(parameters, message, signature).is_ok())
            }
            (Material::Point { curve, bytes }, Algorithm::Curve { name, verifier }) if curve == name => {
                Some(UnparsedPublicKey::new(verifier, bytes).verify(message, signature).is_ok())
            }
            (Material::Rsa { .. } | Material::Point { .. }, _) => None,
        }
    }
}

/// The keys of an issuer that can verify signatures.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeySet(Vec<Key>);

impl KeySet {
    /// What is wrong with an empty one.
    pub const NO_KEY: &str =
        "the key set has no key for signatures with RSA (2048 bits or more), P-256, P-384 or Ed25519";

    /// Reads a JSON Web Key Set. Keys that cannot be used are left out, because issuers also list those for encryption.
    ///
    /// # Errors
    /// [`KeyError::NotText`], [`KeyError::NotKeySet`].
    pub fn decode(document: &[u8]) -> Result<Self, KeyError> {
        let text = human_input::text_bytes(document).map_err(|error| KeyError::NotText(error.to_string()))?;
        let document: Value = serde_json::from_slice(text).map_err(|_| KeyError::NotKeySet)?;
        let keys = document["keys"].as_array().ok_or(KeyError::NotKeySet)?;
        Ok(Self(keys.iter().filter_map(Key::read).collect()))
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Verifies the signature of a token.
    ///
    /// # Errors
    /// There are no keys, none has the token's key ID, or none has signed it.
    pub fn verify(&self, token: &OidcToken) -> Result<(), OidcProblem> {
        let is_named = |key: &&Key| key.id.as_deref().zip(token.key_id()).is_none_or(|(own, wanted)| own == wanted);
        let named = || self.0.iter().filter(is_named);
        if named().filter_map(|key| key.has_signed(token)).take(TRIES_MAX).any(|has_signed| has_signed) {
            Ok(())
        } else if self.is_empty() {
            Err(OidcProblem::KeysUnavailable)
        } else if named().next().is_none() {
            Err(OidcProblem::KeyUnknown)
        } else {
            Err(OidcProblem::Signature)
        }
    }
}
