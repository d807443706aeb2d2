//! [`Authorities`]: which certificates are accepted, from clients and from servers.
//!
//! `openssl x509 -req` makes certificates of version 1 unless told otherwise, and `openssl req -x509` makes ones that call
//! themselves an authority. Go's programs accept both, so they are in use. They are accepted here, too, where one of the trusted
//! authorities has signed them itself, or where they are one of those; chains are left to WebPKI.

use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, TrustAnchor, UnixTime};
use rustls::{CertificateError, Error};
use webpki::{EndEntityCert, ExtendedKeyUsageValidator, KeyPurposeIdIter, KeyUsage};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{ExtendedKeyUsage, ParsedExtension};
use x509_parser::x509::X509Version;

use crate::refusal::Refusal;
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
    /// Those of the roots that WebPKI can read.
    anchors: Vec<TrustAnchor<'static>>,
}

impl Authorities {
    pub fn new(roots: Vec<CertificateDer<'static>>, algorithms: WebPkiSupportedAlgorithms) -> Self {
        let anchors =
            roots.iter().filter_map(|root| Some(webpki::anchor_from_trusted_cert(root).ok()?.to_owned())).collect();
        Self { roots, algorithms, anchors }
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
        let verdict = match EndEntityCert::try_from(own) {
            Ok(parsed) => {
                parsed.verify_for_usage(self.algorithms.all, &self.anchors, others, now, usage, None, None).map(drop)
            }
            // A certificate of version 1 cannot have the name of a server.
            Err(cause) if usage == Usage::Server => return Err(Refusal::new(own, cause)),
            Err(cause) => Err(cause),
        };
        let Err(cause) = verdict else { return Ok(()) };
        let is_exception = is_form(&cause) || (usage == Usage::Server && self.roots.iter().any(|root| root == own));
        if is_exception && self.vouch_for(own, usage, now) { Ok(()) } else { Err(Refusal::new(own, cause)) }
    }

    /// Whether a certificate is valid now, may be used like this, and is signed by an authority itself or is one of them. The
    /// names in it are not checked.
    pub(crate) fn vouch_for(&self, own: &CertificateDer<'_>, usage: Usage, now: UnixTime) -> bool {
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

/// WebPKI's own check does not know `anyExtendedKeyUsage`.
///
/// Source: RFC 5280, section 4.2.1.12.
impl ExtendedKeyUsageValidator for Usage {
    fn validate(&self, purposes: KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        const ANY: &[usize] = &[2, 5, 29, 37, 0];
        let usage = match self {
            Self::Client => KeyUsage::client_auth(),
            Self::Server => KeyUsage::server_auth(),
        };
        match usage.validate(purposes) {
            Err(webpki::Error::RequiredEkuNotFoundContext(found)) if found.present.iter().any(|it| it == ANY) => Ok(()),
            verdict => verdict,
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

#[cfg(test)]
mod tests {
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
                assert_eq!(
                    crate::verified_chains(&shown, &authorities.roots, authorities.algorithms, usage, now).len(),
                    1
                );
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
}
