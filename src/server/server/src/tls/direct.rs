//! [`DirectlyIssued`]: clients whose certificates WebPKI rejects for their form alone, see [`certificates::Authorities`].

use std::sync::Arc;

use certificates::{Authorities, Usage, is_about_form, key_of};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

/// Leaves the certificate to the authorities, and the signatures of the handshake to rustls as far as it can read the certificate.
#[derive(Debug)]
pub(super) struct DirectlyIssued {
    pub(super) strict: Arc<dyn ClientCertVerifier>,
    pub(super) authorities: Arc<Authorities>,
    /// Whether a client may present no certificate.
    pub(super) is_optional: bool,
}

impl ClientCertVerifier for DirectlyIssued {
    fn client_auth_mandatory(&self) -> bool {
        !self.is_optional
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.strict.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.authorities.verify(own, others, Usage::Client, now)?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let verdict = self.strict.verify_tls12_signature(message, own, signed);
        if !verdict.as_ref().is_err_and(is_about_form) {
            return verdict;
        }
        let Some(key) = key_of(own) else { return verdict };
        let Ok(key) = webpki::RawPublicKeyEntity::try_from(&key) else { return verdict };
        let fitting = self.authorities.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
        let mut algorithms = fitting.flat_map(|(_, algorithms)| algorithms.iter());
        if algorithms.any(|algorithm| key.verify_signature(*algorithm, message, signed.signature()).is_ok()) {
            return Ok(HandshakeSignatureValid::assertion());
        }
        Err(Error::InvalidCertificate(CertificateError::BadSignature))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let verdict = self.strict.verify_tls13_signature(message, own, signed);
        if !verdict.as_ref().is_err_and(is_about_form) {
            return verdict;
        }
        let Some(key) = key_of(own) else { return verdict };
        rustls::crypto::verify_tls13_signature_with_raw_key(message, &key, signed, &self.authorities.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.strict.supported_verify_schemes()
    }
}
