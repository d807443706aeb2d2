//! TLS of a listener: from options to what a handshake needs, and what it found out.
//!
//! [`ListenerTls`] is immutable and published as a whole; a reload or a change of its files publishes a new
//! one, which new handshakes get.

mod certificates;
mod direct;
mod ends;
mod error;
mod ocsp;
mod optional;
mod own_chains;
mod peer;
mod pins;
mod provider;
mod published;
mod rate;
mod refusal;
mod renewal;
mod soliciting;
mod stream;
mod verifier;
mod watch;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ::certificates::{Authorities, Usage};
use account::PeerIdentity;
use clock::{Clock, Timestamp};
use options::{ClientTlsOptions, HandshakeFirst, TlsOptions};
use rustls::ServerConfig;
use rustls::pki_types::CertificateDer;
use server_core::PeerCertificate;
use server_links::PortKind;

use self::certificates::Certificates;
pub(crate) use self::certificates::validity;
pub use error::TlsError;
pub(crate) use ocsp::PeerRejected;
use ocsp::{AnswerCache, PeerCheck, Staple, StapleContext, StapleError};
pub(crate) use peer::verified_chains;
pub(crate) use pins::{is_pinned, unpinned};
use provider::Offer;
use rate::HandshakeRate;
pub(crate) use renewal::renew_certificates;
pub(crate) use soliciting::SolicitingTls;
use watch::LoadedFiles;

pub(crate) use published::{PreparedTls, PublishedTls};
pub(crate) use stream::{Agreement, INCOMING_MAX, Progress, TlsStream};

/// What a handshake must satisfy beside a valid certificate.
#[derive(Debug)]
pub(crate) struct PeerChecks {
    /// How long it may take.
    pub(crate) timeout: Duration,
    /// The check of certificates with their authorities, if it is configured.
    pub(crate) ocsp: Option<Arc<PeerCheck>>,
}

impl PeerChecks {
    fn build(block: &TlsOptions, cache: &Arc<AnswerCache>, offer: &Offer, clock: &Clock) -> Result<Self, TlsError> {
        let mut checks = Self { timeout: block.timeout_or_default(), ocsp: None };
        if let Some(peer) = block.verification.ocsp.as_ref().filter(|peer| peer.verify) {
            let roots = verifier::read_roots(block.verification.ca_file.as_deref())?;
            checks.ocsp = Some(Arc::new(ocsp::peer_check(
                peer,
                cache,
                roots,
                offer.provider.signature_verification_algorithms,
                clock,
            )));
        }
        Ok(checks)
    }
}

/// TLS of a listener.
#[derive(Debug)]
pub(crate) struct ListenerTls {
    config: Arc<ServerConfig>,
    certificates: Arc<Certificates>,
    offer: Offer,
    pub(crate) checks: PeerChecks,
    /// Those that sign clients; `None` if clients show no certificates.
    pub(crate) authorities: Option<Arc<Authorities>>,
    /// Clients may do without.
    pub(crate) allows_plain: bool,
    /// Who speaks first.
    pub(crate) handshake_first: HandshakeFirst,
    rate: Option<HandshakeRate>,
    staples: Vec<Arc<Staple>>,
    files: LoadedFiles,
    ends: Vec<monitor_api::CertificateEnd>,
}

/// Checks the files of all `tls` blocks that a server would use, without starting anything. Returns a warning for each of its
/// certificates that a server or tool like this one would reject, and for each port on which `verify: optional` admits anyone.
///
/// # Errors
/// Files, keys and names that can't be used.
pub fn check_tls(options: &options::Options) -> Result<Vec<String>, TlsError> {
    let clock = Clock::real();
    let mut warnings = Vec::new();
    let mut judge = |block: &TlsOptions, certificates: &Certificates, usage| {
        let is_of_routes = PortKind::Route.listen(options).port.and(PortKind::Route.tls(options)) == Some(block);
        let found = own_chains::warnings(block, certificates, usage, is_of_routes, clock.wall());
        warnings.extend(found);
    };
    for listener in published::client_listeners(options).into_iter().chain(published::peer_listeners(options)) {
        let Some(block) = &listener.block else { continue };
        let offer = provider::offer(&block.protocol)?;
        let certificates = Arc::new(load_certificates(&listener, block, &offer)?);
        client_config(block, &offer, &certificates)?;
        judge(block, &certificates, Usage::Server);
    }
    for tls in published::read_soliciting(options, &Arc::default(), &clock)? {
        judge(&tls.block, &tls.certificates, Usage::Client);
    }
    warnings.extend(optional::warnings(options));
    warnings.sort();
    warnings.dedup();
    Ok(warnings)
}

/// What a handshake found out about the client.
#[derive(Debug)]
pub(crate) struct Peer {
    /// The certificates for monitoring.
    pub(crate) certificates: Vec<PeerCertificate>,
    /// Whom the client's certificate names.
    pub(crate) identity: Option<PeerIdentity>,
}

impl ListenerTls {
    /// Reads the certificates that `options` name; `None` without a `tls` block.
    ///
    /// # Errors
    /// Files, keys and names that can't be used.
    pub(crate) fn build(
        options: &ClientTlsOptions,
        store_dir: Option<&str>,
        cache: &Arc<AnswerCache>,
        clock: &Clock,
    ) -> Result<Option<Self>, TlsError> {
        let Some(block) = &options.block else { return Ok(None) };
        let files = LoadedFiles::before_reading(block);
        let offer = provider::offer(&block.protocol)?;
        let certificates = Arc::new(load_certificates(options, block, &offer)?);
        let (config, authorities) = client_config(block, &offer, &certificates)?;
        let staples = staples(options, block, &certificates, &offer, store_dir, clock)?;
        if block.verification.ocsp.as_ref().is_some_and(|peer| peer.verify)
            && !block.verification.requests_certificate()
        {
            return Err(TlsError::OcspWithoutVerify);
        }
        let checks = PeerChecks::build(block, cache, &offer, clock)?;
        let roots = authorities.as_ref().map_or(&[][..], |authorities| &authorities.roots);
        Ok(Some(Self {
            ends: ends::certificate_ends(block, &certificates, roots, clock.wall()),
            config: Arc::new(config),
            certificates,
            offer,
            checks,
            authorities,
            allows_plain: options.allows_plain,
            handshake_first: block.handshake_first,
            rate: block.connection_rate_max.filter(|max| *max > 0).map(HandshakeRate::new),
            staples,
            files,
        }))
    }

    /// Says which names of the configuration are not honoured.
    pub(crate) fn warn(&self) {
        for name in &self.offer.left_out {
            tracing::warn!("TLS: {name} is not supported here and is left out");
        }
    }

    /// A connection that waits for the client's first message.
    ///
    /// # Errors
    /// What the library refuses.
    pub(crate) fn accept(&self) -> Result<TlsStream, rustls::Error> {
        TlsStream::new(Arc::clone(&self.config))
    }

    /// The settings for the monitoring port: the same certificates, no certificates of clients.
    ///
    /// # Errors
    /// What the library refuses.
    pub(crate) fn monitoring_config(&self) -> Result<Arc<ServerConfig>, TlsError> {
        let resolver = Arc::clone(&self.certificates);
        let config = builder(&self.offer)?.with_no_client_auth().with_cert_resolver(resolver);
        Ok(Arc::new(finish(config)))
    }

    /// When the first certificate expires.
    pub(crate) fn expiry(&self) -> Option<Timestamp> {
        self.certificates.iter().next()?.validity().map(|validity| *validity.end())
    }

    /// Answers about the own certificates that are kept fresh.
    pub(crate) fn staples(&self) -> &[Arc<Staple>] {
        &self.staples
    }

    /// Whether one more handshake may begin in this second.
    pub(crate) fn allows_handshake(&self, now: clock::Moment) -> bool {
        self.rate.as_ref().is_none_or(|rate| rate.allow(now))
    }

    /// Handshakes that were refused since this was last asked.
    pub(crate) fn take_refused(&self) -> u64 {
        self.rate.as_ref().map_or(0, HandshakeRate::take_refused)
    }
}

/// Reads the certificates. Where clients may do without TLS, as behind a proxy that has the certificate, there may be none:
/// handshakes fail then.
fn load_certificates(options: &ClientTlsOptions, block: &TlsOptions, offer: &Offer) -> Result<Certificates, TlsError> {
    if block.certificates.is_empty() && !options.allows_plain {
        return Err(TlsError::NoCertificate);
    }
    Certificates::load(&block.certificates, &offer.provider)
}

/// Gets the answers that are sent along with certificates.
fn staples(
    options: &ClientTlsOptions,
    block: &TlsOptions,
    certificates: &Certificates,
    offer: &Offer,
    store_dir: Option<&str>,
    clock: &Clock,
) -> Result<Vec<Arc<Staple>>, TlsError> {
    let context = StapleContext {
        algorithms: offer.provider.signature_verification_algorithms,
        clock: clock.clone(),
        folder: store_dir.map(|folder| Path::new(folder).join("ocsp")),
    };
    let roots = match &block.verification.ca_file {
        Some(file) => certificates::read_certificates(file)?,
        None => Vec::new(),
    };
    let begin = |served| {
        let failed =
            |file: &str, error: &StapleError| TlsError::Staple { file: file.to_owned(), reason: error.to_string() };
        let staple = Staple::begin(served, options.ocsp.as_ref(), &roots, &context);
        staple.map_err(|error| failed(&served.cert_file, &error)).map(|staple| staple.map(Arc::new)).transpose()
    };
    certificates.iter().filter_map(begin).collect()
}

/// Looks at the certificates a client has shown.
pub(crate) fn describe_peer(chain: &[CertificateDer<'_>]) -> Peer {
    Peer { certificates: peer::describe(chain), identity: chain.first().and_then(peer::identity) }
}

fn builder(offer: &Offer) -> Result<rustls::ConfigBuilder<ServerConfig, rustls::WantsVerifier>, TlsError> {
    Ok(ServerConfig::builder_with_provider(Arc::clone(&offer.provider)).with_protocol_versions(&offer.versions)?)
}

/// Returns the settings for clients, and the authorities that must have signed them.
fn client_config(
    block: &TlsOptions,
    offer: &Offer,
    certificates: &Arc<Certificates>,
) -> Result<(ServerConfig, Option<Arc<Authorities>>), TlsError> {
    let resolver = Arc::clone(certificates);
    if block.verification.requests_certificate() {
        let verifier = verifier::build(&block.verification, &offer.provider)?;
        let authorities = Arc::clone(&verifier.authorities);
        let mut config = builder(offer)?.with_client_cert_verifier(Arc::new(verifier)).with_cert_resolver(resolver);
        // A ticket would let a client in again whose certificate is no longer good.
        config.session_storage = Arc::new(rustls::server::NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        config.enable_secret_extraction = block.verification.ocsp.as_ref().is_some_and(|peer| peer.verify);
        config.ignore_client_order = true;
        return Ok((config, Some(authorities)));
    }
    let config = builder(offer)?.with_no_client_auth().with_cert_resolver(resolver);
    Ok((finish(config), None))
}

fn finish(mut config: ServerConfig) -> ServerConfig {
    config.ignore_client_order = true;
    // Clients seldom come back within the life of a ticket, and each costs them and us.
    config.send_tls13_tickets = 1;
    config.session_storage = Arc::new(rustls::server::NoServerSessionStorage {});
    match rustls::crypto::ring::Ticketer::new() {
        Ok(ticketer) => config.ticketer = ticketer,
        Err(_) => config.send_tls13_tickets = 0,
    }
    config
}

#[cfg(test)]
mod tests;
