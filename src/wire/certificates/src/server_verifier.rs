//! The part of a TLS handshake in which the connecting side verifies the server.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, Error, SignatureScheme};

/// What a server presents in a handshake.
#[derive(Clone, Copy, Debug)]
pub struct Presented<'a> {
    pub own: &'a CertificateDer<'a>,
    /// The rest of its chain.
    pub others: &'a [CertificateDer<'a>],
    /// The name that the certificate must have.
    pub name: &'a ServerName<'a>,
    /// The stapled OCSP response; empty for none.
    pub staple: &'a [u8],
    /// The time of the handshake.
    pub now: UnixTime,
}

type Check = dyn Fn(Presented<'_>) -> Result<(), Error> + Send + Sync;

/// Verifies the signatures of a handshake, and leaves the certificate to a function.
pub struct ServerVerifier {
    algorithms: WebPkiSupportedAlgorithms,
    check: Box<Check>,
}

impl ServerVerifier {
    /// Accepts the servers for which `check` succeeds, if they have the key of their certificate.
    pub fn new(
        provider: &CryptoProvider,
        check: impl Fn(Presented<'_>) -> Result<(), Error> + Send + Sync + 'static,
    ) -> Self {
        Self { algorithms: provider.signature_verification_algorithms, check: Box::new(check) }
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        staple: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        (self.check)(Presented { own, others, name, staple, now }).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, own, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, own, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

impl std::fmt::Debug for ServerVerifier {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("ServerVerifier").finish_non_exhaustive()
    }
}
