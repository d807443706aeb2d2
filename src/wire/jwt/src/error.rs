//! Why a text is not a key, or a signature is not accepted.

use crate::nkey::KeyKind;

/// Why an nkey could not be read or used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NkeyError {
    /// The text has the wrong length, a foreign character or a wrong checksum.
    #[error("not a valid nkey")]
    Malformed,
    /// The text is a key of a kind that NATS does not use.
    #[error("unknown kind of nkey")]
    UnknownKind,
    /// The text is a key of another kind than the one asked for.
    #[error("expected an nkey of kind {expected}, got {got}")]
    WrongKind {
        /// The kind asked for.
        expected: KeyKind,
        got: KeyKind,
    },
    /// Curve keys encrypt; they neither sign nor verify.
    #[error("a curve key does not sign")]
    DoesNotSign,
    /// The signature is not 64 bytes, or is not this key's signature of this message.
    #[error("signature not verified")]
    SignatureRejected,
}

/// Why a JWT is not accepted. The text never repeats a part of the JWT.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// It has more than [`crate::TOKEN_BYTES_MAX`] bytes.
    #[error("the JWT is larger than 1 MiB")]
    TooLarge,
    /// It does not consist of two JSON objects and a signature.
    #[error("not a JWT")]
    Malformed,
    /// Its algorithm or version is unknown.
    #[error("the algorithm or version of the JWT is not supported")]
    Unsupported,
    /// Its issuer has not signed it.
    #[error("the signature of the JWT is wrong")]
    Signature,
    /// It has another type.
    #[error("expected a JWT of type {expected}")]
    WrongType {
        /// The type that is needed.
        expected: &'static str,
    },
    /// Its issuer or subject does not fit its type.
    #[error("the issuer or subject of the JWT is not a key of the right kind")]
    WrongKey,
    /// A claim has a value of the wrong type.
    #[error("the JWT has a claim with an invalid value")]
    InvalidClaims,
}
