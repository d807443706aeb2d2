//! Which certificates of servers are accepted, by the tools and by a server that connects to another.

use rustls::client::verify_server_name;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error};

use crate::authorities::Authorities;
use crate::chain_rules::Usage;
use crate::server_verifier::Presented;

/// Accepts what Go accepts: certificates that lead to a trusted one, and trusted ones themselves.
#[derive(Debug)]
pub struct ServerTrust {
    authorities: Authorities,
}

impl ServerTrust {
    /// Trusts `roots`.
    ///
    /// # Errors
    /// None of them can be used.
    pub fn new(roots: Vec<CertificateDer<'static>>, provider: &CryptoProvider) -> Result<Self, Error> {
        let authorities = Authorities::new(roots, provider.signature_verification_algorithms);
        if authorities.is_empty() {
            return Err(Error::General("no trusted certificate was found".to_owned()));
        }
        Ok(Self { authorities })
    }

    /// Verifies the certificate of a server.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn verify(&self, Presented { own, others, name, now, .. }: Presented<'_>) -> Result<(), Error> {
        if let Err(refusal) = self.authorities.verify(own, others, Usage::Server, now) {
            let error = Error::from(refusal);
            // The client libraries print the error themselves, and rustls prints only this variant as a sentence.
            let Error::InvalidCertificate(CertificateError::Other(refusal)) = error else { return Err(error) };
            return Err(Error::Other(refusal));
        }
        verify_server_name(&ParsedCertificate::try_from(own)?, name)
    }
}
