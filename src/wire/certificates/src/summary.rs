//! What a certificate says, for people.

use std::net::{Ipv4Addr, Ipv6Addr};

use clock::Timestamp;
use rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;
use x509_parser::time::ASN1Time;

/// The parts of a certificate that people look at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    /// Whom it is about.
    pub subject: String,
    pub issuer: String,
    /// Host names, addresses and others that it is valid for.
    pub names: Vec<String>,
    /// Its number, in hexadecimal.
    pub serial: String,
    pub start: Timestamp,
    pub end: Timestamp,
    /// Whether it may sign others.
    pub is_authority: bool,
}

/// Reads a certificate; `None` if it is none.
pub fn summary(certificate: &CertificateDer<'_>) -> Option<Summary> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let names = parsed.subject_alternative_name().ok().flatten();
    let names = names.iter().flat_map(|names| &names.value.general_names).filter_map(|name| name_text(name)).collect();
    let time = |time: ASN1Time| Timestamp::from_nanos(time.timestamp().saturating_mul(1_000_000_000));
    Some(Summary {
        subject: parsed.subject().to_string(),
        issuer: parsed.issuer().to_string(),
        names,
        serial: parsed.raw_serial_as_string(),
        start: time(parsed.validity().not_before),
        end: time(parsed.validity().not_after),
        is_authority: parsed.is_ca(),
    })
}

fn name_text(name: &GeneralName<'_>) -> Option<String> {
    if let GeneralName::DNSName(text) | GeneralName::RFC822Name(text) | GeneralName::URI(text) = name {
        return Some((*text).to_owned());
    }
    let GeneralName::IPAddress(bytes) = name else { return None };
    let v4 = <[u8; 4]>::try_from(*bytes).map(|bytes| Ipv4Addr::from(bytes).to_string());
    v4.or_else(|_| <[u8; 16]>::try_from(*bytes).map(|bytes| Ipv6Addr::from(bytes).to_string())).ok()
}
