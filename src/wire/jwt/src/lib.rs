//! Identity: keys, signatures and, with operator mode, claims.
//!
//! The crate knows no connections and no accounts; it says whether a key is one and whether a signature is its own.
//! It has no random source: whoever makes a key brings the bytes.
//!
//! The crate `account` decides what a JWT allows, and `resolver/` in `server` loads those of accounts.

pub mod claims;
mod error;
mod nkey;
mod token;

pub use error::{NkeyError, TokenError};
pub use nkey::{CurveKeyPair, KeyKind, KeyPair, PublicKey, decode_signature, is_valid_public_key};
pub use token::{Claims, ClaimsBody, TOKEN_BYTES_MAX, TOKEN_PREFIX, decode_token, encode_token, find_token};
