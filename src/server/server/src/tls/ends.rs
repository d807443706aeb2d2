//! When the certificates of a `tls` block expire: those that it presents, their chains, and the authorities that it trusts.

use ::certificates::{Summary, summary};
use clock::Timestamp;
use monitor_api::CertificateEnd;
use options::TlsOptions;
use rustls::pki_types::CertificateDer;

use super::certificates::Certificates;

/// A larger file is a bundle of public authorities, some of which are always about to expire.
const OWN_AUTHORITIES_MAX: usize = 10;

/// Returns the ends of the certificates on which the connections of a block depend. `roots` are the authorities in use.
pub(super) fn certificate_ends(
    block: &TlsOptions,
    certificates: &Certificates,
    roots: &[CertificateDer<'_>],
    now: Timestamp,
) -> Vec<CertificateEnd> {
    let end = |it: &Summary, file: &str| CertificateEnd {
        not_after: it.end,
        not_before: it.start,
        subject: it.subject.clone(),
        is_authority: it.is_authority,
        file: file.to_owned(),
    };
    let mut ends = Vec::new();
    let mut issuers = Vec::new();
    for served in certificates.iter() {
        for certificate in served.chain().iter().filter_map(summary) {
            ends.push(end(&certificate, &served.cert_file));
            issuers.push(certificate.issuer);
        }
    }
    if let Some(file) = &block.verification.ca_file {
        let roots: Vec<Summary> = roots.iter().filter_map(summary).collect();
        ends.extend(roots.iter().filter(|root| is_needed(root, &roots, &issuers, now)).map(|root| end(root, file)));
    }
    ends
}

/// Files keep an old authority beside its successor for a while. One that has signed no certificate of this server may still
/// have signed those of its peers, unless it has expired and others remain.
fn is_needed(root: &Summary, roots: &[Summary], issuers: &[String], now: Timestamp) -> bool {
    let is_renewed = roots.iter().any(|other| other.subject == root.subject && other.end > root.end);
    let is_retired = root.end < now && roots.iter().any(|other| other.end > now);
    !is_renewed && (issuers.contains(&root.subject) || (roots.len() <= OWN_AUTHORITIES_MAX && !is_retired))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_and_public_authorities_are_not_needed() {
        let root = |subject: &str, end: i64| Summary {
            subject: subject.to_owned(),
            issuer: subject.to_owned(),
            names: Vec::new(),
            serial: String::new(),
            start: Timestamp::EPOCH,
            end: Timestamp::from_nanos(end),
            is_authority: true,
        };
        let is_first_needed =
            |roots: &[Summary]| is_needed(&roots[0], roots, &["own".to_owned()], Timestamp::from_nanos(5));
        assert!(is_first_needed(&[root("clients", 6), root("own", 9)]));
        assert!(is_first_needed(&[root("clients", 4)]));
        assert!(is_first_needed(&[root("own", 4), root("clients", 9)]));
        assert!(is_first_needed(&vec![root("own", 6); 50]));
        assert!(!is_first_needed(&[root("own", 6), root("own", 9)]));
        assert!(!is_first_needed(&[root("clients", 4), root("own", 9)]));
        assert!(!is_first_needed(&vec![root("public", 6); 50]));
    }
}
