//! TLS of connections that this server opens to other servers.

use std::sync::Arc;

use ::certificates::{Presented, ServerTrust, ServerVerifier};
use clock::Clock;
use options::{OcspOptions, TlsOptions};
use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, Error};
use server_links::{Dial, PortKind};

use super::certificates::Certificates;
use super::ends::certificate_ends;
use super::ocsp::{AnswerCache, Staple, StapleCheck};
use super::provider::{self, Offer};
use super::watch::LoadedFiles;
use super::{PeerChecks, TlsError, TlsStream, verifier};

/// The files of one `tls` block, as they were when they were last read.
#[derive(Debug)]
pub(crate) struct SolicitingTls {
    pub(super) block: TlsOptions,
    offer: Offer,
    pub(super) certificates: Arc<Certificates>,
    pub(super) files: LoadedFiles,
    pub(crate) ends: Vec<monitor_api::CertificateEnd>,
    /// `None` with `insecure`.
    trust: Option<Arc<ServerTrust>>,
    /// Set if routes and gateways must present an OCSP staple.
    staples: Option<Arc<StapleCheck>>,
    pub(crate) checks: PeerChecks,
}

impl SolicitingTls {
    pub(crate) fn build(block: &TlsOptions, cache: &Arc<AnswerCache>, clock: &Clock) -> Result<Self, TlsError> {
        let files = LoadedFiles::before_reading(block);
        let offer = provider::offer(&block.protocol)?;
        let is_verifying = !block.verification.is_insecure;
        let roots = is_verifying.then(|| verifier::read_roots(block.verification.ca_file.as_deref())).transpose()?;
        let certificates = Arc::new(Certificates::load(&block.certificates, &offer.provider)?);
        let ends = certificate_ends(block, &certificates, roots.as_deref().unwrap_or_default(), clock.wall());
        let trust = roots.map(|roots| ServerTrust::new(roots, &offer.provider)).transpose()?.map(Arc::new);
        Ok(Self {
            block: block.clone(),
            checks: PeerChecks::build(block, cache, &offer, clock)?,
            offer,
            certificates,
            files,
            ends,
            trust,
            staples: None,
        })
    }

    /// Requires a staple from routes and gateways if this server staples its own certificate, as nats-server does.
    pub(super) fn requiring_staples(mut self, ocsp: Option<&OcspOptions>, clock: &Clock) -> Result<Self, TlsError> {
        if self.certificates.iter().any(|served| Staple::is_wanted(served, ocsp)) {
            self.staples = Some(Arc::new(StapleCheck {
                roots: verifier::read_roots(self.block.verification.ca_file.as_deref())?,
                algorithms: self.offer.provider.signature_verification_algorithms,
                clock: clock.clone(),
            }));
        }
        Ok(self)
    }

    /// Begins a handshake with the server that was dialled.
    pub(crate) fn connect(&self, dial: &Dial) -> Result<TlsStream, Error> {
        let name = |host: &String| {
            ServerName::try_from(host.clone()).map_err(|_| Error::General(format!("{host:?} is not a valid host name")))
        };
        let staples = self.staples.clone().filter(|_| dial.kind() != PortKind::Leafnode);
        TlsStream::connect(
            self.config(Some(name(&dial.url.host)?), staples)?,
            name(dial.tls_name.as_ref().unwrap_or(&dial.url.host))?,
        )
    }

    /// The settings of connections to web servers.
    pub(crate) fn client_config(&self) -> Result<Arc<ClientConfig>, Error> {
        self.config(None, None)
    }

    /// Accepts a certificate for the name of the handshake, or for the `host` that was dialled instead.
    fn config(
        &self,
        host: Option<ServerName<'static>>,
        staples: Option<Arc<StapleCheck>>,
    ) -> Result<Arc<ClientConfig>, Error> {
        let trust = self.trust.clone();
        let verifier = ServerVerifier::new(&self.offer.provider, move |presented| {
            let Some(trust) = &trust else { return Ok(()) };
            trust.verify(presented).or_else(|error| match &host {
                Some(name) => trust.verify(Presented { name, ..presented }),
                None => Err(error),
            })?;
            staples.as_ref().map_or(Ok(()), |staples| staples.check(presented).map_err(Error::General))
        });
        let mut config = ClientConfig::builder_with_provider(Arc::clone(&self.offer.provider))
            .with_protocol_versions(&self.offer.versions)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_cert_resolver(Arc::<Certificates>::clone(&self.certificates));
        config.resumption = Resumption::disabled();
        Ok(Arc::new(config))
    }
}
