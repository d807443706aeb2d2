//! The paths from a peer's certificate to the trusted ones.

use std::cell::RefCell;

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, VerifiedPath};

use crate::direct::{Authorities, Usage};

/// Returns each valid chain from the first certificate of `shown` to one of `roots`, both included.
///
/// The peer chooses what it shows, so none of its other certificates means anything unless it is part of such a chain.
///
/// Source: Go's documentation of `crypto/tls.ConnectionState.VerifiedChains`.
pub fn verified_chains(
    shown: &[CertificateDer<'_>],
    roots: &[CertificateDer<'static>],
    algorithms: WebPkiSupportedAlgorithms,
    usage: Usage,
    now: UnixTime,
) -> Vec<Vec<CertificateDer<'static>>> {
    let Some((own, others)) = shown.split_first() else { return Vec::new() };
    let own = own.clone().into_owned();
    if roots.contains(&own) {
        return vec![vec![own]];
    }
    let (anchors, usable): (Vec<_>, Vec<_>) =
        roots.iter().filter_map(|root| Some((webpki::anchor_from_trusted_cert(root).ok()?, root))).unzip();
    let chains = RefCell::new(Vec::new());
    let record = |path: &VerifiedPath<'_>| {
        let root = anchors.iter().zip(&usable).find(|(anchor, _)| std::ptr::eq(*anchor, path.anchor()));
        let mut chain = vec![own.clone()];
        chain.extend(path.intermediate_certificates().map(|one| one.der().into_owned()));
        chain.extend(root.map(|(_, root)| CertificateDer::clone(root)));
        // Many peers also send their root, which WebPKI then takes for an intermediate that has signed itself.
        let repeats_root = path.intermediate_certificates().any(|one| {
            webpki::anchor_from_trusted_cert(&one.der()).is_ok_and(|one| {
                one.subject[..] == path.anchor().subject[..]
                    && one.subject_public_key_info[..] == path.anchor().subject_public_key_info[..]
            })
        });
        let mut chains = chains.borrow_mut();
        if !repeats_root && !chains.contains(&chain) {
            chains.push(chain);
        }
        // WebPKI then searches on, within its limit on signatures.
        Err(webpki::Error::UnknownIssuer)
    };
    if let Ok(parsed) = EndEntityCert::try_from(&own) {
        parsed.verify_for_usage(algorithms.all, &anchors, others, now, usage, None, Some(&record)).ok();
    }
    let chains = chains.take();
    if !chains.is_empty() {
        return chains;
    }
    let has_issued = |root: &&CertificateDer<'static>| {
        Authorities::new(vec![CertificateDer::clone(root)], algorithms).vouch_for(&own, usage, now)
    };
    roots.iter().filter(has_issued).map(|root| vec![own.clone(), root.clone()]).collect()
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

    use super::*;

    fn issue<'a>(
        name: &str,
        key: &'a KeyPair,
        by: Option<&CertifiedIssuer<'_, &KeyPair>>,
    ) -> CertifiedIssuer<'static, &'a KeyPair> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        if name != "client" {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        }
        match by {
            Some(by) => CertifiedIssuer::signed_by(params, key, by).unwrap(),
            None => CertifiedIssuer::self_signed(params, key).unwrap(),
        }
    }

    #[test]
    fn chains_have_only_what_leads_to_a_trusted_certificate() {
        let keys = [(); 4].map(|()| KeyPair::generate().unwrap());
        let (root, other) = (issue("root", &keys[0], None), issue("other", &keys[1], None));
        let (middle, crossed) = (issue("middle", &keys[2], Some(&root)), issue("middle", &keys[2], Some(&other)));
        let client = issue("client", &keys[3], Some(&middle));
        let [root, other, middle, crossed, client] =
            [root, other, middle, crossed, client].map(|one| one.der().clone());
        let algorithms = crate::provider().signature_verification_algorithms;
        let check = |shown: &[&CertificateDer<'static>],
                     roots: &[&CertificateDer<'static>],
                     expected: &[&[&CertificateDer<'static>]]| {
            let owned = |list: &[&CertificateDer<'static>]| list.iter().copied().cloned().collect::<Vec<_>>();
            let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(1_800_000_000));
            let chains = verified_chains(&owned(shown), &owned(roots), algorithms, Usage::Client, now);
            assert_eq!(chains, expected.iter().copied().map(owned).collect::<Vec<_>>());
        };
        let all = [&client, &other, &middle, &crossed, &middle, &root];
        check(&all, &[&root], &[&[&client, &middle, &root]]);
        check(&all, &[&root, &other], &[&[&client, &middle, &root], &[&client, &crossed, &other]]);
        check(&[&client], &[&root, &middle], &[&[&client, &middle]]);
        check(&[&client], &[&client], &[&[&client]]);
        check(&[&client, &crossed, &other], &[&root], &[]);
        // WebPKI rejects a client that calls itself an authority.
        check(&[&middle], &[&other, &root], &[&[&middle, &root]]);
    }
}
