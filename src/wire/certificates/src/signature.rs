//! Who has signed what.

use rustls::crypto::WebPkiSupportedAlgorithms;
use x509_parser::certificate::X509Certificate;
use x509_parser::x509::SubjectPublicKeyInfo;

use crate::der::{Reader, SEQUENCE};

/// Whether `issuer` has signed `certificate`.
pub fn is_signed_by(
    certificate: &X509Certificate<'_>,
    issuer: &X509Certificate<'_>,
    algorithms: &WebPkiSupportedAlgorithms,
) -> bool {
    let mut parts = Reader(certificate.as_raw()).enter(SEQUENCE).unwrap_or(Reader(&[]));
    let (Some(data), Some(algorithm)) = (parts.take(SEQUENCE), parts.take(SEQUENCE)) else { return false };
    certificate.issuer().as_raw() == issuer.subject().as_raw()
        && verify_signature(
            algorithms,
            issuer.public_key(),
            algorithm.contents,
            data.whole,
            &certificate.signature_value.data,
        )
}

/// Whether the owner of `key` has signed `message`; `algorithm` is what the signature names, without tag and length.
pub(crate) fn verify_signature(
    algorithms: &WebPkiSupportedAlgorithms,
    key: &SubjectPublicKeyInfo<'_>,
    algorithm: &[u8],
    message: &[u8],
    signature: &[u8],
) -> bool {
    let mut parts = Reader(key.raw).enter(SEQUENCE).unwrap_or(Reader(&[]));
    let Some(key_algorithm) = parts.take(SEQUENCE) else { return false };
    let mut fitting = algorithms.all.iter().filter(|known| {
        known.signature_alg_id().as_ref() == algorithm && known.public_key_alg_id().as_ref() == key_algorithm.contents
    });
    fitting.any(|known| known.verify_signature(&key.subject_public_key.data, message, signature).is_ok())
}
