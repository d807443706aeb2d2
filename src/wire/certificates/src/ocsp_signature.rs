//! The signatures of OCSP responses, which include older and rarer ones than TLS allows.
//!
//! Responders still sign with SHA-1 or with short keys, and nats-server accepts that.
//!
//! Source: RFC 3279, section 2.2; RFC 4055, section 5; RFC 5758, section 3.2.

use ring::{digest, signature};
use rustls::crypto::WebPkiSupportedAlgorithms;
use x509_parser::x509::SubjectPublicKeyInfo;

use crate::der::{OBJECT_ID, Reader, SEQUENCE};
use crate::provider::verify_ecdsa;
use crate::signature::verify_signature;

/// Whether the owner of `key` has signed an OCSP response, or the certificate of a responder. `algorithm` is what the signature
/// names, without tag and length.
pub fn verify_ocsp_signature(
    algorithms: &WebPkiSupportedAlgorithms,
    key: &SubjectPublicKeyInfo<'_>,
    algorithm: &[u8],
    message: &[u8],
    signature: &[u8],
) -> bool {
    verify_signature(algorithms, key, algorithm, message, signature)
        || older_rsa(algorithm).is_some_and(|parameters| {
            let key: &[u8] = &key.subject_public_key.data;
            signature::UnparsedPublicKey::new(parameters, key).verify(message, signature).is_ok()
        })
        || verify_ecdsa_with_sha1(key, algorithm, message, signature).is_some()
}

/// Returns `None` unless the signature is of this kind, and valid.
fn verify_ecdsa_with_sha1(
    key: &SubjectPublicKeyInfo<'_>,
    algorithm: &[u8],
    message: &[u8],
    signature: &[u8],
) -> Option<()> {
    if Reader(algorithm).take(OBJECT_ID)?.contents != [0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 1] {
        return None;
    }
    let curve = Reader(key.raw).enter(SEQUENCE)?.take(SEQUENCE)?.contents;
    let hash = digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, message);
    verify_ecdsa(curve, &key.subject_public_key.data, hash.as_ref(), signature)
}

fn older_rsa(algorithm: &[u8]) -> Option<&'static signature::RsaParameters> {
    match Reader(algorithm).take(OBJECT_ID)?.contents.strip_prefix(&[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 1])? {
        [5] => Some(&signature::RSA_PKCS1_1024_8192_SHA1_FOR_LEGACY_USE_ONLY),
        [11] => Some(&signature::RSA_PKCS1_1024_8192_SHA256_FOR_LEGACY_USE_ONLY),
        [13] => Some(&signature::RSA_PKCS1_1024_8192_SHA512_FOR_LEGACY_USE_ONLY),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use x509_parser::prelude::FromDer;

    use super::*;

    fn from_hex(text: &str) -> Vec<u8> {
        (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
    }

    #[test]
    fn signatures_of_openssl_are_verified() {
        let algorithms = crate::provider().signature_verification_algorithms;
        for line in include_str!("../testdata/signatures.txt").lines().filter(|line| !line.starts_with('#')) {
            let (name, values) = line.split_once(": ").unwrap();
            let values: Vec<_> = values.split(' ').map(from_hex).collect();
            let (key, algorithm, signature) =
                (SubjectPublicKeyInfo::from_der(&values[0]).unwrap().1, &values[1], &values[2]);
            let verify = |message: &[u8]| verify_ocsp_signature(&algorithms, &key, algorithm, message, signature);
            assert_eq!(verify(b"message"), !name.contains("md5"), "{name}");
            assert!(!verify(b"massage"), "{name}");
            let is_for_tls = name.starts_with("P-") && !name.contains("sha1");
            assert_eq!(verify_signature(&algorithms, &key, algorithm, b"message", signature), is_for_tls, "{name}");
        }
    }
}
