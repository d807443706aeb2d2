//! [`Authorities`]: certificates that an authority has signed itself, whatever their form.
//!
//! `openssl x509 -req` makes certificates of version 1 unless told otherwise, and `openssl req -x509` makes ones that call
//! themselves an authority. Go's programs accept both, so they are in use. They are accepted here, too, where one of the trusted
//! authorities has signed them itself, or where they are one of those; chains are left to WebPKI.

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, UnixTime};
use rustls::{CertificateError, Error};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{ExtendedKeyUsage, ParsedExtension};
use x509_parser::x509::X509Version;

use crate::signature::is_signed_by;

/// Who shows a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// The client of a connection.
    Client,
    Server,
}

/// Trusted certificates.
#[derive(Clone, Debug)]
pub struct Authorities {
    pub roots: Vec<CertificateDer<'static>>,
    /// The signatures that are understood.
    pub algorithms: WebPkiSupportedAlgorithms,
}

impl Authorities {
    /// Whether a certificate is valid now, may be used like this, and is signed by an authority itself or is one of them. The
    /// names in it are not checked.
    pub fn vouch_for(&self, own: &CertificateDer<'_>, usage: Usage, now: UnixTime) -> bool {
        let seconds = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        parse(own)
            .is_some_and(|own| is_for(&own, usage) && is_valid_at(&own, seconds) && self.issued(&own, usage, seconds))
    }

    fn issued(&self, own: &X509Certificate<'_>, usage: Usage, seconds: i64) -> bool {
        self.roots.iter().any(|root| {
            root[..] == *own.as_raw()
                || parse(root).is_some_and(|root| {
                    may_sign(&root, usage) && is_valid_at(&root, seconds) && is_signed_by(own, &root, &self.algorithms)
                })
        })
    }
}

/// Whether WebPKI rejects a certificate for its version, or since it calls itself an authority.
pub fn is_about_form(refusal: &Error) -> bool {
    let Error::InvalidCertificate(CertificateError::Other(other)) = refusal else { return false };
    matches!(
        other.0.downcast_ref::<webpki::Error>(),
        Some(webpki::Error::UnsupportedCertVersion | webpki::Error::CaUsedAsEndEntity)
    )
}

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    x509_parser::parse_x509_certificate(certificate).ok().filter(|(rest, _)| rest.is_empty()).map(|(_, parsed)| parsed)
}

/// The public key of a certificate of any version.
pub fn key_of(certificate: &CertificateDer<'_>) -> Option<SubjectPublicKeyInfoDer<'static>> {
    parse(certificate).map(|parsed| SubjectPublicKeyInfoDer::from(parsed.public_key().raw.to_vec()))
}

fn is_valid_at(certificate: &X509Certificate<'_>, seconds: i64) -> bool {
    let validity = certificate.validity();
    (validity.not_before.timestamp()..=validity.not_after.timestamp()).contains(&seconds)
}

impl Usage {
    fn is_among(self, allowed: &ExtendedKeyUsage<'_>) -> bool {
        allowed.any
            || match self {
                Self::Client => allowed.client_auth,
                Self::Server => allowed.server_auth,
            }
    }
}

/// Whether nothing in a certificate forbids its use. Conditions that aren't understood do.
fn is_for(certificate: &X509Certificate<'_>, usage: Usage) -> bool {
    certificate.extensions().iter().all(|extension| {
        let parsed = extension.parsed_extension();
        if let ParsedExtension::ExtendedKeyUsage(allowed) = parsed {
            return usage.is_among(allowed);
        }
        let is_understood = matches!(
            parsed,
            ParsedExtension::KeyUsage(_)
                | ParsedExtension::BasicConstraints(_)
                | ParsedExtension::SubjectAlternativeName(_)
        );
        is_understood || !extension.critical
    })
}

/// Whether an authority may sign others, whatever their names; version 1 knows no conditions.
fn may_sign(root: &X509Certificate<'_>, usage: Usage) -> bool {
    let is_authority = root.version() != X509Version::V3 || root.is_ca();
    is_authority
        && root.extensions().iter().all(|extension| {
            let parsed = extension.parsed_extension();
            if let ParsedExtension::KeyUsage(allowed) = parsed {
                return allowed.key_cert_sign();
            }
            if let ParsedExtension::ExtendedKeyUsage(allowed) = parsed {
                return usage.is_among(allowed);
            }
            let is_limited = matches!(parsed, ParsedExtension::NameConstraints(_));
            matches!(parsed, ParsedExtension::BasicConstraints(_)) || !(is_limited || extension.critical)
        })
}
