//! Verifies the OCSP response that another server staples to its certificate.

use certificates::Presented;
use clock::Clock;
use options::OcspPeerOptions;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::CertificateDer;

use super::answer::{self, Status};

/// Requires a current staple from the issuer with the status "good". It sends no requests.
#[derive(Debug)]
pub(crate) struct StapleCheck {
    pub(crate) roots: Vec<CertificateDer<'static>>,
    pub(crate) algorithms: WebPkiSupportedAlgorithms,
    pub(crate) clock: Clock,
}

impl StapleCheck {
    /// Checks the staple of a certificate that has been verified.
    ///
    /// # Errors
    /// The cause, for the log.
    pub(crate) fn check(&self, presented: Presented<'_>) -> Result<(), String> {
        if presented.staple.is_empty() {
            return Err("the other server sends no OCSP staple; give both servers the same ocsp setting".to_owned());
        }
        let parse = |der| x509_parser::parse_x509_certificate(der).ok().map(|(_, parsed)| parsed);
        let own = parse(&presented.own[..]).ok_or("the certificate is damaged")?;
        let issuer = (self.roots.iter().map(|root| &root[..]))
            .chain(presented.others.iter().map(|other| &other[..]))
            .filter_map(parse)
            .find(|issuer| certificates::is_signed_by(&own, issuer, &self.algorithms))
            .ok_or("the issuer of the certificate is not known")?;
        let now = self.clock.wall();
        let defaults = OcspPeerOptions::default();
        let answer = answer::read(presented.staple, &own, &issuer, &self.algorithms, Some(now))
            .map_err(|error| format!("invalid OCSP staple: {error}"))?;
        if !answer.is_current(now, defaults.clock_skew, defaults.ttl_without_next_update) {
            return Err("the OCSP staple of the other server is not current".to_owned());
        }
        match answer.status {
            Status::Good => Ok(()),
            status @ (Status::Revoked | Status::Unknown) => {
                Err(format!("the OCSP status of the other server's certificate is {status}"))
            }
        }
    }
}
