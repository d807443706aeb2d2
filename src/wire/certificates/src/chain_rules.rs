//! What each certificate of a chain must allow, the trusted one included. Signatures are checked elsewhere.
//!
//! **Invariant:** these rules accept no issuer that nats-server rejects.
//!
//! Source: Go's documentation of `crypto/x509.Certificate.Verify` and `CheckSignatureFrom`; RFC 5280, section 6.1.

use std::net::IpAddr;
use std::time::Duration;

use rustls::pki_types::UnixTime;
use url::Url;
use webpki::{Error, ExtendedKeyUsageValidator, KeyPurposeIdIter, KeyUsage, RequiredEkuNotFoundContext};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{GeneralName, NameConstraints, ParsedExtension};
use x509_parser::time::ASN1Time;
use x509_parser::x509::X509Version;

use crate::policies::has_required_policy;

/// Who shows a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// The client of a connection.
    Client,
    Server,
}

impl Usage {
    fn purpose(self) -> KeyUsage {
        match self {
            Self::Client => KeyUsage::client_auth(),
            Self::Server => KeyUsage::server_auth(),
        }
    }
}

/// WebPKI's own check does not know `anyExtendedKeyUsage`.
///
/// Source: RFC 5280, section 4.2.1.12.
impl ExtendedKeyUsageValidator for Usage {
    fn validate(&self, purposes: KeyPurposeIdIter<'_, '_>) -> Result<(), Error> {
        const ANY: &[usize] = &[2, 5, 29, 37, 0];
        match self.purpose().validate(purposes) {
            Err(Error::RequiredEkuNotFoundContext(found)) if found.present.iter().any(|it| it == ANY) => Ok(()),
            verdict => verdict,
        }
    }
}

/// Checks a chain that begins with the peer's own certificate, and ends with the trusted one. These two may be the same.
pub(crate) fn check_chain(chain: &[X509Certificate<'_>], usage: Usage, now: UnixTime) -> Result<(), Error> {
    for certificate in chain {
        check_dates(certificate, now)?;
        check_purposes(certificate, usage)?;
        check_critical_extensions(certificate)?;
    }
    for (place, issuer) in chain.iter().enumerate().skip(1) {
        let below = &chain[..place];
        check_may_sign(issuer, below.len() - 1)?;
        if has_name_constraints(issuer) && below.iter().any(has_uri_without_domain) {
            return Err(Error::NameConstraintViolation);
        }
    }
    if !has_required_policy(chain) {
        return Err(Error::ExtensionValueInvalid);
    }
    Ok(())
}

pub(crate) fn has_name_constraints(certificate: &X509Certificate<'_>) -> bool {
    !matches!(certificate.name_constraints(), Ok(None))
}

fn check_dates(certificate: &X509Certificate<'_>, time: UnixTime) -> Result<(), Error> {
    let not_before = unix_time(certificate.validity().not_before);
    let not_after = unix_time(certificate.validity().not_after);
    if time < not_before {
        return Err(Error::CertNotValidYet { time, not_before });
    }
    if time > not_after {
        return Err(Error::CertExpired { time, not_after });
    }
    Ok(())
}

fn unix_time(time: ASN1Time) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_secs(u64::try_from(time.timestamp()).unwrap_or(0)))
}

/// The purposes of an authority limit those of all certificates below it.
fn check_purposes(certificate: &X509Certificate<'_>, usage: Usage) -> Result<(), Error> {
    let Some(allowed) = certificate.extended_key_usage().map_err(|_| Error::BadDer)? else { return Ok(()) };
    let is_named = match usage {
        Usage::Client => allowed.value.client_auth,
        Usage::Server => allowed.value.server_auth,
    };
    if is_named || allowed.value.any {
        return Ok(());
    }
    let context = RequiredEkuNotFoundContext { required: usage.purpose(), present: Vec::new() };
    Err(Error::RequiredEkuNotFoundContext(context))
}

/// A condition that is not understood forbids the use of a certificate.
fn check_critical_extensions(certificate: &X509Certificate<'_>) -> Result<(), Error> {
    for extension in certificate.extensions().iter().filter(|extension| extension.critical) {
        let parsed = extension.parsed_extension();
        let is_understood = if let ParsedExtension::NameConstraints(constraints) = parsed {
            has_only_known_names(constraints)
        } else {
            matches!(
                parsed,
                ParsedExtension::BasicConstraints(_)
                    | ParsedExtension::KeyUsage(_)
                    | ParsedExtension::ExtendedKeyUsage(_)
                    | ParsedExtension::SubjectAlternativeName(_)
                    | ParsedExtension::CRLDistributionPoints(_)
                    | ParsedExtension::CertificatePolicies(_)
                    | ParsedExtension::PolicyConstraints(_)
                    | ParsedExtension::PolicyMappings(_)
                    | ParsedExtension::InhibitAnyPolicy(_)
            )
        };
        if !is_understood {
            return Err(Error::UnsupportedCriticalExtension);
        }
    }
    Ok(())
}

fn has_only_known_names(constraints: &NameConstraints<'_>) -> bool {
    let mut subtrees = constraints.permitted_subtrees.iter().chain(&constraints.excluded_subtrees).flatten();
    subtrees.all(|subtree| {
        matches!(
            subtree.base,
            GeneralName::DNSName(_) | GeneralName::IPAddress(_) | GeneralName::RFC822Name(_) | GeneralName::URI(_)
        )
    })
}

/// `authorities_below` counts the certificates between the issuer and the peer's own.
fn check_may_sign(issuer: &X509Certificate<'_>, authorities_below: usize) -> Result<(), Error> {
    // Earlier versions have no extensions, and so no mark of an authority. WebPKI allows them only as roots.
    if issuer.version() != X509Version::V3 {
        return Ok(());
    }
    let constraints = issuer.basic_constraints().map_err(|_| Error::BadDer)?;
    let Some(constraints) = constraints.filter(|it| it.value.ca) else { return Err(Error::EndEntityUsedAsCa) };
    let key_usage = issuer.key_usage().map_err(|_| Error::BadDer)?;
    if key_usage.is_some_and(|it| !it.value.key_cert_sign()) {
        return Err(Error::EndEntityUsedAsCa);
    }
    if constraints.value.path_len_constraint.is_some_and(|max| authorities_below > max as usize) {
        return Err(Error::PathLenConstraintViolated);
    }
    Ok(())
}

/// Below an authority with name constraints of any kind, nats-server rejects a URI such as `urn:x` or `spiffe://10.0.0.1`.
fn has_uri_without_domain(certificate: &X509Certificate<'_>) -> bool {
    let Ok(Some(names)) = certificate.subject_alternative_name() else { return false };
    names.value.general_names.iter().any(|name| matches!(name, GeneralName::URI(uri) if !has_domain(uri)))
}

fn has_domain(uri: &str) -> bool {
    let Ok(uri) = Url::parse(uri) else { return false };
    // With a scheme that it does not know, the library takes an IPv4 address for a domain.
    uri.domain().is_some_and(|domain| domain.parse::<IpAddr>().is_err())
}
