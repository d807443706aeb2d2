//! What a client's certificate says: for monitoring, for pinning, and as an identity.

use std::time::Duration;

use account::{CertificateAttribute, PeerIdentity};
use certificates::{Authorities, Usage};
use clock::Timestamp;
use data_encoding::{BASE64, HEXLOWER};
use monitor_api::CertificateInfo;
use rustls::pki_types::{CertificateDer, UnixTime};
use server_core::PeerCertificate;
use sha2::{Digest, Sha256};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;
use x509_parser::x509::X509Name;

/// Certificates of a chain that monitoring shows.
const SHOWN_MAX: usize = 16;

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    x509_parser::parse_x509_certificate(certificate).ok().map(|(_, certificate)| certificate)
}

fn sha256(bytes: &[u8]) -> String {
    HEXLOWER.encode(&Sha256::digest(bytes))
}

/// The certificates as monitoring shows them, the client's own first.
pub(super) fn describe(chain: &[CertificateDer<'_>]) -> Vec<PeerCertificate> {
    let describe = |certificate: &CertificateDer<'_>| {
        let parsed = parse(certificate)?;
        Some(PeerCertificate {
            subject: identity_of(&parsed).subject().to_owned(),
            spki_sha256: sha256(parsed.public_key().raw),
            certificate_sha256: sha256(certificate),
        })
    };
    chain.iter().take(SHOWN_MAX).filter_map(describe).collect()
}

/// Returns the chains from a client's certificate to the authorities of its port, with each certificate as PEM.
pub(crate) fn verified_chains(
    shown: &[CertificateDer<'_>],
    authorities: &Authorities,
    now: Timestamp,
) -> Vec<Vec<String>> {
    let pem = |certificate: &CertificateDer<'_>| {
        let lines: String = certificate.chunks(48).map(|line| BASE64.encode(line) + "\n").collect();
        format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n")
    };
    let chains = authorities.chains(shown, Usage::Client, unix_time(now));
    chains.iter().map(|chain| chain.iter().map(pem).collect()).collect()
}

pub(super) fn unix_time(time: Timestamp) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_nanos(time.nanos().try_into().unwrap_or_default()))
}

/// A certificate as events about OCSP show it.
pub(super) fn certificate_info(certificate: &X509Certificate<'_>) -> CertificateInfo {
    let text = |name| PeerIdentity::new(Vec::new(), Vec::new(), Vec::new(), &attributes(name)).subject().to_owned();
    CertificateInfo {
        subject: text(certificate.subject()),
        issuer: text(certificate.issuer()),
        fingerprint: BASE64.encode(&Sha256::digest(certificate.as_raw())),
        raw: BASE64.encode(certificate.as_raw()),
    }
}

/// Whom a certificate names.
pub(super) fn identity(certificate: &CertificateDer<'_>) -> Option<PeerIdentity> {
    parse(certificate).map(|parsed| identity_of(&parsed))
}

fn identity_of(certificate: &X509Certificate<'_>) -> PeerIdentity {
    let mut emails = Vec::new();
    let mut dns_names = Vec::new();
    let mut uris = Vec::new();
    if let Ok(Some(names)) = certificate.subject_alternative_name() {
        for name in &names.value.general_names {
            match name {
                GeneralName::RFC822Name(email) => emails.push((*email).to_owned()),
                GeneralName::DNSName(name) => dns_names.push((*name).to_owned()),
                GeneralName::URI(uri) => uris.push((*uri).to_owned()),
                GeneralName::OtherName(..)
                | GeneralName::X400Address(_)
                | GeneralName::DirectoryName(_)
                | GeneralName::EDIPartyName(_)
                | GeneralName::IPAddress(_)
                | GeneralName::RegisteredID(_)
                | GeneralName::Invalid(..) => {}
            }
        }
    }
    PeerIdentity::new(emails, dns_names, uris, &attributes(certificate.subject()))
}

fn attributes(name: &X509Name<'_>) -> Vec<Vec<CertificateAttribute>> {
    let attribute = |attribute: &x509_parser::x509::AttributeTypeAndValue<'_>| CertificateAttribute {
        oid: attribute.attr_type().to_id_string(),
        value: attribute.as_str().ok().map(str::to_owned),
    };
    name.iter_rdn().map(|relative| relative.iter().map(attribute).collect()).collect()
}
