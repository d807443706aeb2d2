//! Whether the authorities still stand by a client's certificates.

use std::sync::Arc;

use certificates::Usage;
use clock::Clock;
use monitor_api::CertificateInfo;
use options::OcspPeerOptions;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::CertificateDer;
use x509_parser::certificate::X509Certificate;

use super::answer::{self, Answer, Status};
use super::cache::{AnswerCache, fingerprint};
use super::responder::{self, AskError, Asking, Method};
use crate::tls::peer::{certificate_info, unix_time};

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
    Unusable(String),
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
        self.check_chain(shown, |certificate, issuer| self.check_link(certificate, issuer))
    }

    /// Whether the cache alone shows that [`Self::check`] would succeed. It may read files, but contacts no responder.
    pub(crate) fn is_known_good(&self, shown: &[CertificateDer<'_>]) -> bool {
        let mut hits = Vec::new();
        let checked = self.check_chain(shown, |certificate, issuer| {
            if answer::responders(certificate).iter().any(|url| responder::is_web_address(url)) {
                let remembered = self.remembered(certificate, issuer);
                let good = remembered.filter(|(answer, _)| answer.status == Status::Good && self.is_current(answer));
                let Some((_, bytes)) = good else { return Err("it is not cached as good".to_owned()) };
                hits.push((cache_name(certificate), bytes));
            }
            Ok(())
        });
        // The whole check follows then, and counts its own hits.
        if checked.is_err() {
            return false;
        }
        for (name, bytes) in hits {
            self.cache.record_hit(&name, bytes, Status::Good, self.clock.wall());
        }
        true
    }

    /// Calls `check_link` with each certificate below the root and its issuer.
    fn check_chain(
        &self,
        shown: &[CertificateDer<'_>],
        mut check_link: impl FnMut(&X509Certificate<'_>, &X509Certificate<'_>) -> Result<(), String>,
    ) -> Result<(), Box<PeerRejected>> {
        let parse = |der| x509_parser::parse_x509_certificate(der).ok().map(|(_, parsed)| parsed);
        let own = shown.first().and_then(|own| parse(&own[..]));
        let reject = |link: Option<&X509Certificate<'_>>, reason: String| {
            let peer = own.as_ref().map(certificate_info).unwrap_or_default();
            Err(Box::new(PeerRejected { peer, link: link.map(certificate_info), reason }))
        };
        let chain = self.verified_chain(shown).unwrap_or_default();
        let others: Vec<_> = self.roots.iter().chain(chain.iter().skip(1)).filter_map(|one| parse(&one[..])).collect();
        let Some(mut current) = own.as_ref() else { return reject(None, "it has no readable certificate".to_owned()) };
        for _ in 0..CHAIN_MAX {
            if self.roots.iter().any(|root| root[..] == *current.as_raw()) {
                return Ok(());
            }
            let issuer = others.iter().find(|issuer| certificates::is_signed_by(current, issuer, &self.algorithms));
            let Some(issuer) = issuer else {
                return reject(None, format!("the issuer of {} is not known", current.subject()));
            };
            if let Err(reason) = check_link(current, issuer) {
                return reject(Some(current), reason);
            }
            current = issuer;
        }
        reject(None, "its chain of certificates is too long".to_owned())
    }

    /// Returns a valid path from the peer's own certificate to a root.
    ///
    /// The peer chooses what it shows. Any other certificate could lead around a revoked authority, or name any address as its
    /// responder.
    fn verified_chain(&self, shown: &[CertificateDer<'_>]) -> Option<Vec<CertificateDer<'static>>> {
        let now = unix_time(self.clock.wall());
        let authorities = certificates::Authorities::new(self.roots.clone(), self.algorithms);
        [Usage::Client, Usage::Server]
            .into_iter()
            .find_map(|usage| authorities.chains(shown, usage, now).into_iter().next())
    }

    fn check_link(&self, certificate: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> Result<(), String> {
        let responders = answer::responders(certificate);
        let web: Vec<_> = responders.iter().filter(|url| responder::is_web_address(url)).collect();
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

    /// Returns the cached answer with its bytes, if its signature is valid. It may be outdated.
    fn remembered(&self, certificate: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> Option<(Answer, Vec<u8>)> {
        let of_older_cache = || self.cache.get(&fingerprint(&certificate.as_raw().into()));
        let bytes = self.cache.get(&cache_name(certificate)).or_else(of_older_cache)?;
        Some((answer::read(&bytes, certificate, issuer, &self.algorithms, None).ok()?, bytes))
    }

    fn is_current(&self, answer: &Answer) -> bool {
        answer.is_current(self.clock.wall(), self.options.clock_skew, self.options.ttl_without_next_update)
    }

    fn status(
        &self,
        certificate: &X509Certificate<'_>,
        issuer: &X509Certificate<'_>,
        responders: &[&String],
    ) -> Result<Status, Unanswered> {
        let name = cache_name(certificate);
        let remembered = self.remembered(certificate, issuer);
        let was_revoked = remembered.as_ref().is_some_and(|(answer, _)| answer.status == Status::Revoked);
        let is_final = was_revoked && self.cache.preserves_revoked;
        if let Some((answer, bytes)) = remembered.filter(|(answer, _)| is_final || self.is_current(answer)) {
            self.cache.record_hit(&name, bytes, answer.status, self.clock.wall());
            return Ok(answer.status);
        }
        self.cache.record_miss();
        let request = answer::request(certificate, issuer);
        let mut why = String::new();
        let mut invalid = None;
        let methods = [Method::Get, Method::Post];
        let asking =
            Asking { methods, roots: &self.roots, timeout: self.options.responder_timeout, clock: &self.clock };
        let read_current = |bytes: &[u8]| {
            let answer = answer::read(bytes, certificate, issuer, &self.algorithms, Some(self.clock.wall()))
                .map_err(Unanswered::Invalid)?;
            if self.is_current(&answer) { Ok(answer) } else { Err(Unanswered::Outdated) }
        };
        for url in responders {
            match asking.ask(url, &request, read_current) {
                Err(AskError::Unreachable(error)) => why = error.to_string(),
                Err(AskError::Unusable(error)) => invalid = Some(Unanswered::Unusable(format!("{url}: {error}"))),
                Err(AskError::Invalid(error)) => invalid = Some(error),
                Ok((bytes, answer)) => {
                    self.cache.put(&name, bytes, answer.status, self.clock.wall());
                    return Ok(answer.status);
                }
            }
        }
        Err(invalid.unwrap_or(Unanswered::Unreachable { why, was_revoked }))
    }
}

/// The name leaves the signature out: anybody can make a second valid one from an ECDSA signature. Older caches include it.
fn cache_name(certificate: &X509Certificate<'_>) -> String {
    let signed: &[u8] = certificate.tbs_certificate.as_ref();
    fingerprint(&signed.into())
}
