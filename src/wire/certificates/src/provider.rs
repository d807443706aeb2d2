//! The cryptography of every port and tool: that of ring, with the signatures and the key exchange that it lacks.

use std::sync::LazyLock;

use p256::ecdsa::signature::hazmat::PrehashVerifier;
use ring::digest::{self, SHA256, SHA384, SHA512};
use rustls::SignatureScheme;
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms};
use rustls::pki_types::{AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id};
use webpki::ring::{ECDSA_P256_SHA256, ECDSA_P256_SHA384, ECDSA_P384_SHA256, ECDSA_P384_SHA384};

use crate::key_exchange::X25519_MLKEM768;

/// Returns the defaults of rustls with ring, [`X25519_MLKEM768`] as the first choice, and ECDSA on P-521 and with SHA-512.
pub fn provider() -> CryptoProvider {
    let mut provider = ring_provider();
    provider.kx_groups.insert(0, X25519_MLKEM768);
    provider.signature_verification_algorithms = WebPkiSupportedAlgorithms { all: &ALL, mapping: &SCHEMES };
    provider
}

#[expect(deprecated, reason = "it lacks a post-quantum key exchange, which `provider` adds")]
fn ring_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

type Algorithm = &'static dyn SignatureVerificationAlgorithm;

static ALL: LazyLock<Vec<Algorithm>> = LazyLock::new(|| {
    let of_ring = ring_provider().signature_verification_algorithms.all;
    [of_ring, &WITH_SHA512, &[&P521_SHA256, &P521_SHA384]].concat()
});

/// The added scheme comes last, so that a peer that has the choice uses the faster code of ring.
static SCHEMES: LazyLock<Vec<(SignatureScheme, &[Algorithm])>> = LazyLock::new(|| {
    let mut schemes = ring_provider().signature_verification_algorithms.mapping.to_vec();
    // In TLS 1.2, a scheme does not fix the curve, so a key on P-521 may sign with any hash. TLS 1.3 uses only the first entry.
    for (scheme, algorithms) in &mut schemes {
        if *scheme == SignatureScheme::ECDSA_NISTP256_SHA256 {
            *algorithms = &WITH_SHA256;
        } else if *scheme == SignatureScheme::ECDSA_NISTP384_SHA384 {
            *algorithms = &WITH_SHA384;
        }
    }
    schemes.push((SignatureScheme::ECDSA_NISTP521_SHA512, &WITH_SHA512));
    schemes
});

static WITH_SHA256: [Algorithm; 3] = [ECDSA_P256_SHA256, ECDSA_P384_SHA256, &P521_SHA256];
static WITH_SHA384: [Algorithm; 3] = [ECDSA_P384_SHA384, ECDSA_P256_SHA384, &P521_SHA384];
static WITH_SHA512: [Algorithm; 3] = [&P521_SHA512, &P384_SHA512, &P256_SHA512];

static P256_SHA512: Ecdsa = Ecdsa { curve: alg_id::ECDSA_P256, id: alg_id::ECDSA_SHA512, hash: &SHA512 };
static P384_SHA512: Ecdsa = Ecdsa { curve: alg_id::ECDSA_P384, id: alg_id::ECDSA_SHA512, hash: &SHA512 };
static P521_SHA256: Ecdsa = Ecdsa { curve: alg_id::ECDSA_P521, id: alg_id::ECDSA_SHA256, hash: &SHA256 };
static P521_SHA384: Ecdsa = Ecdsa { curve: alg_id::ECDSA_P521, id: alg_id::ECDSA_SHA384, hash: &SHA384 };
static P521_SHA512: Ecdsa = Ecdsa { curve: alg_id::ECDSA_P521, id: alg_id::ECDSA_SHA512, hash: &SHA512 };

#[derive(Debug)]
struct Ecdsa {
    curve: AlgorithmIdentifier,
    id: AlgorithmIdentifier,
    hash: &'static digest::Algorithm,
}

impl SignatureVerificationAlgorithm for Ecdsa {
    fn verify_signature(&self, point: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        verify_ecdsa(&self.curve, point, digest::digest(self.hash, message).as_ref(), signature).ok_or(InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.curve
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.id
    }
}

/// Returns `None` unless the signature is valid. `curve` is the algorithm of the key, without tag and length.
pub(crate) fn verify_ecdsa(curve: &[u8], point: &[u8], hash: &[u8], signature: &[u8]) -> Option<()> {
    macro_rules! verify_on {
        ($curve:ident) => {{
            let signature = $curve::ecdsa::Signature::from_der(signature).ok()?;
            $curve::ecdsa::VerifyingKey::from_sec1_bytes(point).ok()?.verify_prehash(hash, &signature).ok()
        }};
    }
    if *curve == *alg_id::ECDSA_P256 {
        verify_on!(p256)
    } else if *curve == *alg_id::ECDSA_P384 {
        verify_on!(p384)
    } else if *curve == *alg_id::ECDSA_P521 {
        verify_on!(p521)
    } else {
        None
    }
}
