//! [`Refusal`]: why a certificate is not accepted, in words for an operator.

use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, Error, OtherError};

use crate::summary::summary;

/// A peer chooses the subject, which is logged before it has logged in.
const SUBJECT_CHARS_MAX: usize = 200;

/// A certificate that is not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    subject: String,
    cause: webpki::Error,
}

impl Refusal {
    pub(crate) fn new(own: &CertificateDer<'_>, cause: webpki::Error) -> Self {
        let subject = summary(own).map(|it| it.subject.chars().take(SUBJECT_CHARS_MAX).collect());
        Self { subject: subject.unwrap_or_default(), cause }
    }

    /// Whether a peer that trusts other authorities may accept the certificate.
    pub fn depends_on_authorities(&self) -> bool {
        matches!(self.cause, webpki::Error::UnknownIssuer | webpki::Error::CaUsedAsEndEntity)
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are about damaged certificates and revocation lists"
    )]
    fn reason(&self) -> &'static str {
        use webpki::Error as Cause;
        match self.cause {
            Cause::UnknownIssuer => UNKNOWN_ISSUER,
            Cause::CertExpired { .. } => "it or one of its authorities has expired",
            Cause::CertNotValidYet { .. } => "it or one of its authorities is not valid yet",
            Cause::CertDistrusted => "its authority is no longer trusted",
            Cause::UnsupportedCertVersion => {
                "it or an intermediate authority has version 1; issue it again with an extension such as subjectAltName"
            }
            Cause::CaUsedAsEndEntity => {
                "it is marked as an authority (CA:TRUE), and no trusted authority has signed it directly"
            }
            Cause::EndEntityUsedAsCa => {
                "its issuer may not sign certificates: it needs CA:TRUE, and keyCertSign if it has a key usage"
            }
            Cause::ExtensionValueInvalid => {
                "its chain demands a certificate policy, and none is common to all its certificates"
            }
            Cause::PathLenConstraintViolated | Cause::MaximumPathDepthExceeded => "its chain is longer than allowed",
            Cause::RequiredEkuNotFoundContext(_) | Cause::EmptyEkuExtension => {
                "its extended key usage, or that of an authority, does not allow this use (serverAuth or clientAuth)"
            }
            Cause::UnsupportedCriticalExtension => {
                "it or an authority has a critical extension that is not supported, such as a policy; issue it without \"critical\""
            }
            Cause::NameConstraintViolation | Cause::UnsupportedNameType => {
                "an authority's name constraints exclude one of its names, or are not about DNS names and IP addresses"
            }
            Cause::UnsupportedSignatureAlgorithmContext(_)
            | Cause::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => {
                "its chain has a kind of signature that is not supported, such as SHA-1"
            }
            Cause::InvalidSignatureForPublicKey => {
                "a signature in its chain is from another key than that of the authority, or from an RSA key below 2048 bits"
            }
            Cause::MaximumSignatureChecksExceeded
            | Cause::MaximumPathBuildCallsExceeded
            | Cause::MaximumNameConstraintComparisonsExceeded => "its chain takes too much work to verify",
            _ => "it or a certificate of its chain is malformed",
        }
    }
}

const UNKNOWN_ISSUER: &str = "no trusted authority has signed it, or an intermediate certificate is missing";

impl std::fmt::Display for Refusal {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "certificate {:?}: {}", self.subject, self.reason())
    }
}

impl std::error::Error for Refusal {}

impl From<Refusal> for Error {
    /// rustls chooses its alert by the variant. Those with an alert of their own have no room for the subject.
    fn from(refusal: Refusal) -> Self {
        if let webpki::Error::CertExpired { time, not_after } = refusal.cause {
            return CertificateError::ExpiredContext { time, not_after }.into();
        }
        if let webpki::Error::CertNotValidYet { time, not_before } = refusal.cause {
            return CertificateError::NotValidYetContext { time, not_before }.into();
        }
        if refusal.cause == webpki::Error::UnknownIssuer {
            return CertificateError::UnknownIssuer.into();
        }
        CertificateError::Other(OtherError(Arc::new(refusal))).into()
    }
}

/// Returns the text of an error of TLS. rustls itself prints most causes of a rejected certificate as the names of its types.
pub fn error_text(error: &Error) -> String {
    if let Error::InvalidCertificate(CertificateError::Other(other)) | Error::Other(other) = error
        && let Some(refusal) = other.0.downcast_ref::<Refusal>()
    {
        return format!("invalid peer {refusal}");
    }
    if *error == Error::InvalidCertificate(CertificateError::UnknownIssuer) {
        return format!("invalid peer certificate: {UNKNOWN_ISSUER}");
    }
    error.to_string()
}
