//! [`Authorities`]: which certificates are accepted, from clients and from servers.
//!
//! A certificate is accepted in three cases. In each, its chain must also pass [`check_chain`].
//!
//! 1. It is itself one of the trusted certificates.
//! 2. WebPKI finds a path of valid signatures from it to a trusted certificate.
//! 3. WebPKI rejects it for its form alone, and a trusted authority has signed it directly. `openssl x509 -req` makes
//!    certificates of version 1 by default, and `openssl req -x509` makes ones that call themselves an authority. Go's programs
//!    accept both, so they are in use.

use std::cell::RefCell;

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, TrustAnchor, UnixTime};
use rustls::{CertificateError, Error};
use webpki::{EndEntityCert, VerifiedPath};
use x509_parser::certificate::X509Certificate;

use crate::chain_rules::{Usage, check_chain, has_name_constraints};
use crate::refusal::Refusal;
use crate::signature::is_signed_by;

/// A peer's own certificate, the intermediate authorities, and the trusted certificate, in this order.
pub type Chain = Vec<CertificateDer<'static>>;

/// Trusted certificates.
#[derive(Clone, Debug)]
pub struct Authorities {
    pub roots: Vec<CertificateDer<'static>>,
    /// The signatures that are understood.
    pub algorithms: WebPkiSupportedAlgorithms,
    /// Those of the roots that WebPKI can read.
    anchors: Vec<TrustAnchor<'static>>,
    /// For each anchor, its place in `roots`.
    root_of_anchor: Vec<usize>,
}

/// How many of the valid chains a search must find.
#[derive(Clone, Copy)]
enum Wanted {
    First,
    All,
}

impl Authorities {
    pub fn new(roots: Vec<CertificateDer<'static>>, algorithms: WebPkiSupportedAlgorithms) -> Self {
        let mut anchors = Vec::new();
        let mut root_of_anchor = Vec::new();
        for (place, root) in roots.iter().enumerate() {
            if let Ok(anchor) = webpki::anchor_from_trusted_cert(root) {
                anchors.push(anchor.to_owned());
                root_of_anchor.push(place);
            }
        }
        Self { roots, algorithms, anchors, root_of_anchor }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.anchors.is_empty()
    }

    /// Verifies a certificate with the rest of its chain. The names in it are not checked.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn verify(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        usage: Usage,
        now: UnixTime,
    ) -> Result<(), Refusal> {
        match self.search(own, others, usage, now, Wanted::First) {
            Ok(_) => Ok(()),
            Err(cause) => Err(Refusal::new(own, cause)),
        }
    }

    /// Returns each valid chain of the first certificate of `shown`.
    ///
    /// The peer chooses what it shows, so none of its other certificates means anything unless it is part of such a chain.
    ///
    /// Source: Go's documentation of `crypto/tls.ConnectionState.VerifiedChains`.
    pub fn chains(&self, shown: &[CertificateDer<'_>], usage: Usage, now: UnixTime) -> Vec<Chain> {
        let Some((own, others)) = shown.split_first() else { return Vec::new() };
        self.search(own, others, usage, now, Wanted::All).unwrap_or_default()
    }

    /// Returns at least one valid chain, or the reason why there is none.
    fn search(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        usage: Usage,
        now: UnixTime,
        wanted: Wanted,
    ) -> Result<Vec<Chain>, webpki::Error> {
        let end_entity = EndEntityCert::try_from(own);
        // A certificate of version 1 cannot have the name of a server.
        if let (Err(cause), Usage::Server) = (&end_entity, usage) {
            return Err(cause.clone());
        }
        if self.roots.iter().any(|root| root == own) {
            let chain = vec![own.clone().into_owned()];
            check(&chain, usage, now)?;
            return Ok(vec![chain]);
        }
        match end_entity.and_then(|own| self.paths(&own, others, usage, now, wanted)) {
            Err(cause) if is_form(&cause) => self.direct_chains(own, usage, now, cause),
            verdict => verdict,
        }
    }

    /// Lets WebPKI build paths. It checks signatures and name constraints, but takes only the name and the key of a root. So
    /// without our own check, any listed certificate could sign others, even a device's own or an expired one.
    fn paths(
        &self,
        own: &EndEntityCert<'_>,
        others: &[CertificateDer<'_>],
        usage: Usage,
        now: UnixTime,
        wanted: Wanted,
    ) -> Result<Vec<Chain>, webpki::Error> {
        let found = RefCell::new(Vec::new());
        let consider = |path: &VerifiedPath<'_>| {
            let chain = self.chain_of(path).ok_or(webpki::Error::UnknownIssuer)?;
            check(&chain, usage, now)?;
            let mut found = found.borrow_mut();
            if !found.contains(&chain) {
                found.push(chain);
            }
            match wanted {
                Wanted::First => Ok(()),
                // WebPKI then continues its search, within its limit on signatures.
                Wanted::All => Err(webpki::Error::UnknownIssuer),
            }
        };
        let verdict =
            own.verify_for_usage(self.algorithms.all, &self.anchors, others, now, usage, None, Some(&consider));
        let found = found.take();
        match verdict {
            Err(cause) if found.is_empty() => Err(cause),
            Err(_) | Ok(_) => Ok(found),
        }
    }

    /// Returns the certificates of a path, unless it has its root twice.
    ///
    /// Many peers also send their root, which WebPKI then takes for an intermediate authority that has signed itself.
    fn chain_of(&self, path: &VerifiedPath<'_>) -> Option<Chain> {
        let anchor = path.anchor();
        let mut chain = vec![path.end_entity().der().into_owned()];
        for intermediate in path.intermediate_certificates() {
            let is_root = intermediate.subject() == &anchor.subject[..]
                && intermediate.subject_public_key_info() == webpki::spki_for_anchor(anchor);
            if is_root {
                return None;
            }
            chain.push(intermediate.der().into_owned());
        }
        // Two roots can have the same name and key, such as an expired one and its renewal. Only the address tells them apart.
        let place = self.anchors.iter().position(|known| std::ptr::eq(known, anchor))?;
        chain.push(self.roots[self.root_of_anchor[place]].clone());
        Some(chain)
    }

    /// Returns the chains to the roots that have signed `own` themselves. `cause` is why WebPKI has rejected it.
    fn direct_chains(
        &self,
        own: &CertificateDer<'_>,
        usage: Usage,
        now: UnixTime,
        mut cause: webpki::Error,
    ) -> Result<Vec<Chain>, webpki::Error> {
        let Some(parsed) = parse(own) else { return Err(cause) };
        let mut found = Vec::new();
        for root in &self.roots {
            let Some(issuer) = parse(root) else { continue };
            // Only WebPKI compares names with constraints.
            if has_name_constraints(&issuer) || !is_signed_by(&parsed, &issuer, &self.algorithms) {
                continue;
            }
            let chain = vec![own.clone().into_owned(), root.clone()];
            match check(&chain, usage, now) {
                Ok(()) => found.push(chain),
                Err(broken_rule) => cause = broken_rule,
            }
        }
        if found.is_empty() { Err(cause) } else { Ok(found) }
    }
}

fn check(chain: &[CertificateDer<'_>], usage: Usage, now: UnixTime) -> Result<(), webpki::Error> {
    let parsed: Option<Vec<_>> = chain.iter().map(parse).collect();
    check_chain(&parsed.ok_or(webpki::Error::BadDer)?, usage, now)
}

/// Whether WebPKI rejects a certificate for its version, or since it calls itself an authority.
pub fn is_about_form(refusal: &Error) -> bool {
    let Error::InvalidCertificate(CertificateError::Other(other)) = refusal else { return false };
    other.0.downcast_ref().is_some_and(is_form)
}

fn is_form(cause: &webpki::Error) -> bool {
    matches!(cause, webpki::Error::UnsupportedCertVersion | webpki::Error::CaUsedAsEndEntity)
}

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    x509_parser::parse_x509_certificate(certificate).ok().filter(|(rest, _)| rest.is_empty()).map(|(_, parsed)| parsed)
}

/// The public key of a certificate of any version.
pub fn key_of(certificate: &CertificateDer<'_>) -> Option<SubjectPublicKeyInfoDer<'static>> {
    parse(certificate).map(|parsed| SubjectPublicKeyInfoDer::from(parsed.public_key().raw.to_vec()))
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
    use rustls::pki_types::pem::PemObject;

    use super::*;

    #[test]
    fn chains_of_openssl_are_accepted_or_refused_with_a_plain_reason() {
        let all: Vec<_> =
            CertificateDer::pem_slice_iter(include_bytes!("../testdata/chains.pem")).map(Result::unwrap).collect();
        let named =
            |name: &str| all.iter().find(|it| crate::summary(it).unwrap().subject == format!("CN={name}")).unwrap();
        let authorities =
            Authorities::new(vec![named("root").clone()], crate::provider().signature_verification_algorithms);
        let intermediates = ["mid", "large", "domain"].map(|name| named(name).clone());
        let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(2_000_000_000));
        let verify = |name, usage| authorities.verify(named(name), &intermediates, usage, now);
        for name in ["sha512", "p521-sha256", "p521-sha384", "p521-sha512", "any-purpose"] {
            for usage in [Usage::Client, Usage::Server] {
                assert_eq!(verify(name, usage), Ok(()), "{name}");
                let shown = [std::slice::from_ref(named(name)), &intermediates].concat();
                assert_eq!(authorities.chains(&shown, usage, now).len(), 1);
            }
        }
        assert_eq!(verify("server-only", Usage::Server), Ok(()));
        for (name, reason) in [
            ("server-only", "extended key usage"),
            ("version1", "version 1"),
            ("spiffe", "name constraints"),
            ("policy", "critical extension"),
            ("sha1", "SHA-1"),
        ] {
            let text = crate::error_text(&verify(name, Usage::Client).unwrap_err().into());
            assert!(
                text.starts_with(&format!("invalid peer certificate \"CN={name}\": ")) && text.contains(reason),
                "{text}"
            );
        }
        let alone = authorities.verify(named("p521-sha512"), &[], Usage::Client, now).unwrap_err();
        assert_eq!(Error::from(alone), CertificateError::UnknownIssuer.into());
    }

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
            let chains = Authorities::new(owned(roots), algorithms).chains(&owned(shown), Usage::Client, now);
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
