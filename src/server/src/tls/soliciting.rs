//! TLS of connections that this server opens to other servers.

use std::sync::Arc;

use ::certificates::ServerTrust;
use clock::Clock;
use options::{OcspCacheOptions, TlsOptions};
use peering::Dial;
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};

use super::certificates::Certificates;
use super::provider::{self, Offer};
use super::{PeerChecks, TlsError, TlsStream, verifier};

/// The files of one `tls` block, as they were at the last reload.
#[derive(Debug)]
pub(crate) struct SolicitingTls {
    pub(super) block: TlsOptions,
    offer: Offer,
    certificates: Arc<Certificates>,
    /// `None` with `insecure`.
    trust: Option<Arc<ServerTrust>>,
    pub(crate) checks: PeerChecks,
}

impl SolicitingTls {
    pub(crate) fn build(block: &TlsOptions, cache: Option<&OcspCacheOptions>, clock: &Clock) -> Result<Self, TlsError> {
        let offer = provider::offer(&block.protocol)?;
        let trust = if block.verification.is_insecure {
            None
        } else {
            Some(Arc::new(ServerTrust::new(
                verifier::read_roots(block.verification.ca_file.as_deref())?,
                &offer.provider,
            )?))
        };
        let certificates = Arc::new(Certificates::load(&block.certificates, &offer.provider)?);
        Ok(Self {
            block: block.clone(),
            checks: PeerChecks::build(block, cache, &offer, clock)?,
            offer,
            certificates,
            trust,
        })
    }

    /// Begins a handshake with the server that was dialled.
    pub(crate) fn connect(&self, dial: &Dial) -> Result<TlsStream, Error> {
        let name = |host: &String| {
            ServerName::try_from(host.clone()).map_err(|_| Error::General(format!("{host:?} is not a valid host name")))
        };
        TlsStream::connect(
            self.client_config(name(&dial.url.host)?)?,
            name(dial.tls_name.as_ref().unwrap_or(&dial.url.host))?,
        )
    }

    /// The settings of a connection to `host`.
    pub(crate) fn client_config(&self, host: ServerName<'static>) -> Result<Arc<ClientConfig>, Error> {
        let verifier = Verifier {
            trust: self.trust.clone(),
            host,
            algorithms: self.offer.provider.signature_verification_algorithms,
        };
        let mut config = ClientConfig::builder_with_provider(Arc::clone(&self.offer.provider))
            .with_protocol_versions(&self.offer.versions)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_cert_resolver(Arc::<Certificates>::clone(&self.certificates));
        config.resumption = Resumption::disabled();
        Ok(Arc::new(config))
    }
}

/// Accepts a certificate for the configured host name, or for the address that was dialled instead.
#[derive(Debug)]
struct Verifier {
    trust: Option<Arc<ServerTrust>>,
    host: ServerName<'static>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(trust) = &self.trust else { return Ok(ServerCertVerified::assertion()) };
        trust.verify(own, others, name, ocsp, now).or_else(|_| trust.verify(own, others, &self.host, ocsp, now))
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
