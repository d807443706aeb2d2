//! The server's own certificates: read from files, chosen by what a client asks for.

use std::fs;
use std::ops::RangeInclusive;
use std::sync::Arc;

use arc_swap::ArcSwap;
use clock::Timestamp;
use options::CertificatePair;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::TlsError;

/// What is said of a key of another kind.
const KEYS_SUPPORTED: &str =
    "only RSA keys of 2048 bits and more, ECDSA keys on P-256 and P-384, and Ed25519 keys can be used";

/// A certificate with its key; the OCSP answer that goes with it may be replaced at any time.
#[derive(Debug)]
pub(crate) struct Served {
    /// The file it is read from.
    pub(super) cert_file: String,
    key: ArcSwap<CertifiedKey>,
}

impl Served {
    fn load(pair: &CertificatePair, provider: &CryptoProvider) -> Result<Self, TlsError> {
        let chain = read_certificates(&pair.cert_file)?;
        let key = read_key(&pair.key_file)?;
        let unusable = |_| TlsError::Key { file: pair.key_file.clone(), reason: KEYS_SUPPORTED.to_owned() };
        let key = provider.key_provider.load_private_key(key).map_err(unusable)?;
        let certified = CertifiedKey::new(chain, key);
        let shown = certified.cert.first().and_then(::certificates::key_of);
        let Some(shown) = shown else {
            let reason = "it holds something else than a certificate".to_owned();
            return Err(TlsError::Certificate { file: pair.cert_file.clone(), reason });
        };
        // Keys that can't tell their public half can't be checked.
        if certified.key.public_key().is_some_and(|own| own != shown) {
            return Err(TlsError::KeyMismatch { cert_file: pair.cert_file.clone(), key_file: pair.key_file.clone() });
        }
        Ok(Self { cert_file: pair.cert_file.clone(), key: ArcSwap::from_pointee(certified) })
    }

    /// The certificate and those it is signed by.
    pub(super) fn chain(&self) -> Vec<CertificateDer<'static>> {
        self.key.load().cert.clone()
    }

    /// The time in which the certificate is valid.
    pub(super) fn validity(&self) -> Option<RangeInclusive<Timestamp>> {
        validity(self.key.load().cert.first()?)
    }

    /// Sends `answer` along with the certificate from now on.
    pub(super) fn staple(&self, answer: Option<Vec<u8>>) {
        let mut key = CertifiedKey::clone(&self.key.load());
        key.ocsp = answer;
        self.key.store(Arc::new(key));
    }

    /// Whether an answer goes with the certificate.
    #[cfg(test)]
    pub(super) fn stapled(&self) -> bool {
        self.key.load().ocsp.is_some()
    }

    fn signs_for(&self, hello: &ClientHello<'_>) -> bool {
        self.key.load().key.choose_scheme(hello.signature_schemes()).is_some()
    }

    fn is_for(&self, name: &ServerName<'_>) -> bool {
        let key = self.key.load();
        let parsed = key.cert.first().and_then(|leaf| webpki::EndEntityCert::try_from(leaf).ok());
        parsed.is_some_and(|leaf| leaf.verify_is_valid_for_subject_name(name).is_ok())
    }
}

/// All certificates of a listener.
#[derive(Debug)]
pub(super) struct Certificates(Vec<Arc<Served>>);

impl Certificates {
    /// Reads every pair.
    ///
    /// # Errors
    /// Files that can't be read or don't hold what they should, keys that don't go with their certificate.
    pub(super) fn load(pairs: &[CertificatePair], provider: &CryptoProvider) -> Result<Self, TlsError> {
        let served = pairs.iter().map(|pair| Served::load(pair, provider).map(Arc::new)).collect::<Result<_, _>>()?;
        Ok(Self(served))
    }

    /// Checks that all certificates are valid at `now`.
    pub(super) fn check_validity(&self, now: Timestamp) -> Result<(), TlsError> {
        let invalid = self.0.iter().find(|served| served.validity().is_some_and(|validity| !validity.contains(&now)));
        invalid.map_or(Ok(()), |served| Err(TlsError::Validity { file: served.cert_file.clone() }))
    }

    /// Each certificate, in the order of the configuration.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<Served>> {
        self.0.iter()
    }
}

impl ResolvesServerCert for Certificates {
    /// The first certificate that has the name the client asks for and a key it accepts; else the first it accepts.
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let name = hello.server_name().and_then(|name| ServerName::try_from(name.to_owned()).ok());
        let accepted = || self.0.iter().filter(|served| served.signs_for(&hello));
        let named = name.filter(|_| self.0.len() > 1).and_then(|name| accepted().find(|served| served.is_for(&name)));
        let chosen = named.or_else(|| accepted().next())?;
        Some(chosen.key.load_full())
    }
}

/// The time in which a certificate is valid, at most until the last instant that a [`Timestamp`] reaches (in 2262).
pub(crate) fn validity(certificate: &CertificateDer<'_>) -> Option<RangeInclusive<Timestamp>> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let [start, end] = [parsed.validity().not_before, parsed.validity().not_after]
        .map(|time| Timestamp::from_nanos(time.timestamp().saturating_mul(1_000_000_000)));
    Some(start..=end)
}

fn read(file: &str) -> Result<Vec<u8>, TlsError> {
    let fail = |source| TlsError::Read { file: file.to_owned(), source };
    let bytes = fs::read(file).map_err(fail)?;
    let pem =
        human_input::pem(&bytes).map_err(|error| fail(std::io::Error::new(std::io::ErrorKind::InvalidData, error)))?;
    Ok(pem.to_vec())
}

/// Reads all certificates of a PEM file.
///
/// # Errors
/// A file that can't be read, holds none, or holds damaged ones.
pub(super) fn read_certificates(file: &str) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let damaged = |reason: String| TlsError::Certificate { file: file.to_owned(), reason };
    let pem = read(file)?;
    let chain: Vec<_> =
        CertificateDer::pem_slice_iter(&pem).collect::<Result<_, _>>().map_err(|error| damaged(error.to_string()))?;
    if chain.is_empty() { Err(damaged("it contains no certificate".to_owned())) } else { Ok(chain) }
}

fn read_key(file: &str) -> Result<PrivateKeyDer<'static>, TlsError> {
    let pem = read(file)?;
    PrivateKeyDer::from_pem_slice(&pem).map_err(|error| {
        let is_encrypted = memchr::memmem::find(&pem, b"ENCRYPTED").is_some();
        let reason = if is_encrypted {
            "it is encrypted; a key without a passphrase is needed".to_owned()
        } else {
            error.to_string()
        };
        TlsError::Key { file: file.to_owned(), reason }
    })
}

impl rustls::client::ResolvesClientCert for Certificates {
    /// The first certificate with a key that the other server accepts.
    fn resolve(&self, _: &[&[u8]], schemes: &[rustls::SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.0.iter().map(|served| served.key.load_full()).find(|own| own.key.choose_scheme(schemes).is_some())
    }

    fn has_certs(&self) -> bool {
        !self.0.is_empty()
    }
}
