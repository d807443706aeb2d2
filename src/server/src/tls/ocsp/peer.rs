//! Whether the authorities still stand by a client's certificates.

use std::sync::Arc;
use std::time::Duration;

use clock::Clock;
use monitor_api::CertificateInfo;
use options::OcspPeerOptions;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, UnixTime};
use x509_parser::certificate::X509Certificate;

use super::answer::{self, Answer, Status};
use super::cache::{AnswerCache, fingerprint};
use super::responder::{self, AskError};
use crate::tls::peer::certificate_info;

/// Certificates between a client's own and its authority.
const CHAIN_MAX: usize = 8;

/// Checks the certificates of clients with those who have issued them.
#[derive(Debug)]
pub(crate) struct PeerCheck {
    pub(super) options: OcspPeerOptions,
    pub(super) roots: Vec<CertificateDer<'static>>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
    pub(super) cache: Arc<AnswerCache>,
    pub(super) clock: Clock,
}

/// A peer whose certificates are not good.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PeerRejected {
    /// Its own certificate.
    pub(crate) peer: CertificateInfo,
    /// The certificate of its chain that has failed, if the chain is complete.
    pub(crate) link: Option<CertificateInfo>,
    pub(crate) reason: String,
}

/// Why no answer says whether a certificate is good.
#[derive(Debug, thiserror::Error)]
enum Unanswered {
    /// `was_revoked`: by the last answer that was received.
    #[error("Failed OCSP response fetch: {why}")]
    Unreachable { why: String, was_revoked: bool },
    /// `allow_when_ca_unreachable` covers neither this nor the following: the responder is not known to be down.
    #[error("Failed OCSP response fetch: {0}")]
    Unusable(AskError),
    #[error("Failed OCSP response parse: {0}")]
    Invalid(answer::AnswerError),
    #[error("OCSP response not in effectivity window")]
    Outdated,
}

impl PeerCheck {
    /// Asks about every certificate of a verified chain that names a responder. Blocks while it asks.
    ///
    /// # Errors
    /// The first certificate that is not good.
    pub(crate) fn check(&self, shown: &[CertificateDer<'_>]) -> Result<(), Box<PeerRejected>> {
        let parse = |der| x509_parser::parse_x509_certificate(der).ok().map(|(_, parsed)| parsed);
        let own = shown.first().and_then(|own| parse(&own[..]));
        let reject = |link: Option<&X509Certificate<'_>>, reason: String| {
            let peer = own.as_ref().map(certificate_info).unwrap_or_default();
            Err(Box::new(PeerRejected { peer, link: link.map(certificate_info), reason }))
        };
        let intermediates = self.verified_intermediates(shown).unwrap_or_default();
        let others: Vec<_> = self.roots.iter().chain(&intermediates).filter_map(|one| parse(&one[..])).collect();
        let Some(mut current) = own.as_ref() else { return reject(None, "it has no readable certificate".to_owned()) };
        for _ in 0..CHAIN_MAX {
            if self.roots.iter().any(|root| root[..] == *current.as_raw()) {
                return Ok(());
            }
            let issuer = others.iter().find(|issuer| certificates::is_signed_by(current, issuer, &self.algorithms));
            let Some(issuer) = issuer else {
                return reject(None, format!("the issuer of {} is not known", current.subject()));
            };
            if let Err(reason) = self.check_link(current, issuer) {
                return reject(Some(current), reason);
            }
            current = issuer;
        }
        reject(None, "its chain of certificates is too long".to_owned())
    }

    /// Returns the certificates of a valid path from the peer's own to a root, without these two.
    ///
    /// The peer chooses what it shows. Any other certificate could lead around a revoked authority, or name any address as its
    /// responder.
    fn verified_intermediates(&self, shown: &[CertificateDer<'_>]) -> Option<Vec<CertificateDer<'static>>> {
        let (own, others) = shown.split_first()?;
        let own = webpki::EndEntityCert::try_from(own).ok()?;
        let roots: Vec<_> = self.roots.iter().filter_map(|root| webpki::anchor_from_trusted_cert(root).ok()).collect();
        let now = UnixTime::since_unix_epoch(Duration::from_nanos(self.clock.wall().nanos().try_into().ok()?));
        [webpki::KeyUsage::client_auth(), webpki::KeyUsage::server_auth()].into_iter().find_map(|usage| {
            let path = own.verify_for_usage(self.algorithms.all, &roots, others, now, usage, None, None).ok()?;
            Some(path.intermediate_certificates().map(|one| one.der().into_owned()).collect())
        })
    }

    fn check_link(&self, certificate: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> Result<(), String> {
        let responders = answer::responders(certificate);
        let web: Vec<_> = responders.iter().filter(|url| responder::split_scheme(url).is_some()).collect();
        if web.is_empty() {
            return Ok(());
        }
        let subject = || certificate_info(certificate).subject;
        let (reason, is_excused) = match self.status(certificate, issuer, &web) {
            Ok(Status::Good) => return Ok(()),
            Ok(Status::Unknown) if self.options.unknown_is_good => return Ok(()),
            Ok(status) => {
                tracing::warn!("OCSP verify fail for [{}] with CA status [{status}]", subject());
                (format!("Invalid OCSP response status: {status}"), false)
            }
            Err(error) => {
                tracing::warn!("Attempt to obtain OCSP response from CA responder for [{}] failed: {error}", subject());
                (error.to_string(), matches!(error, Unanswered::Unreachable { was_revoked: false, .. }))
            }
        };
        if self.options.warns_only || (is_excused && self.options.allows_unreachable) { Ok(()) } else { Err(reason) }
    }

    fn status(
        &self,
        certificate: &X509Certificate<'_>,
        issuer: &X509Certificate<'_>,
        responders: &[&String],
    ) -> Result<Status, Unanswered> {
        // The name leaves the signature out: anybody can make a second valid one from an ECDSA signature. Older caches include it.
        let [name, old_name] =
            [certificate.tbs_certificate.as_ref(), certificate.as_raw()].map(|bytes| fingerprint(&bytes.into()));
        let read = |bytes: &[u8], received| answer::read(bytes, certificate, issuer, &self.algorithms, received);
        let (skew, ttl) = (self.options.clock_skew, self.options.ttl_without_next_update);
        let is_current = |answer: &Answer| answer.is_current(self.clock.wall(), skew, ttl);
        let remembered = self.cache.get(&name).or_else(|| self.cache.get(&old_name));
        let remembered = remembered.and_then(|bytes| Some((read(&bytes, None).ok()?, bytes)));
        let was_revoked = remembered.as_ref().is_some_and(|(answer, _)| answer.status == Status::Revoked);
        let is_final = was_revoked && self.cache.preserves_revoked;
        if let Some((answer, bytes)) = remembered.filter(|(answer, _)| is_final || is_current(answer)) {
            self.cache.record_hit(&name, bytes, answer.status, self.clock.wall());
            return Ok(answer.status);
        }
        self.cache.record_miss();
        let request = answer::request(certificate, issuer);
        let (mut why, mut invalid) = (String::new(), None);
        for url in responders {
            match responder::ask(url, &request, &self.roots, self.options.responder_timeout, &self.clock) {
                Err(AskError::Unreachable(error)) => why = error.to_string(),
                Err(error @ AskError::Unusable { .. }) => invalid = Some(Unanswered::Unusable(error)),
                Ok(bytes) => match read(&bytes, Some(self.clock.wall())) {
                    Err(error) => invalid = Some(Unanswered::Invalid(error)),
                    Ok(answer) if !is_current(&answer) => invalid = Some(Unanswered::Outdated),
                    Ok(answer) => {
                        self.cache.put(&name, bytes, answer.status, self.clock.wall());
                        return Ok(answer.status);
                    }
                },
            }
        }
        Err(invalid.unwrap_or(Unanswered::Unreachable { why, was_revoked }))
    }
}
