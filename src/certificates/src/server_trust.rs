//! Which certificates of servers are accepted, by the tools and by a server that connects to another.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, Error, RootCertStore};

use crate::direct::{Authorities, Usage, is_about_form};
use crate::server_verifier::Presented;

/// Accepts what Go accepts: certificates that lead to a trusted one, and trusted ones themselves.
#[derive(Debug)]
pub struct ServerTrust {
    chains: Arc<WebPkiServerVerifier>,
    authorities: Authorities,
}

impl ServerTrust {
    /// Trusts `roots`.
    ///
    /// # Errors
    /// None of them can be used.
    pub fn new(roots: Vec<CertificateDer<'static>>, provider: &Arc<CryptoProvider>) -> Result<Self, Error> {
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(roots.iter().cloned());
        let builder = WebPkiServerVerifier::builder_with_provider(Arc::new(store), Arc::clone(provider));
        let chains = builder.build().map_err(|error| Error::General(format!("no trusted certificate: {error}")))?;
        Ok(Self { chains, authorities: Authorities { roots, algorithms: provider.signature_verification_algorithms } })
    }

    /// Verifies the certificate of a server.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn verify(&self, Presented { own, others, name, staple, now }: Presented<'_>) -> Result<(), Error> {
        let refusal = match self.chains.verify_server_cert(own, others, name, staple, now) {
            Err(refusal) if is_about_form(&refusal) || self.authorities.roots.iter().any(|root| root == own) => refusal,
            verdict => return verdict.map(drop),
        };
        // Certificates that can't have the name of a server, as those of version 1, are never accepted.
        let Ok(parsed) = webpki::EndEntityCert::try_from(own) else { return Err(refusal) };
        if !self.authorities.vouch_for(own, Usage::Server, now) {
            return Err(refusal);
        }
        parsed
            .verify_is_valid_for_subject_name(name)
            .map_err(|_| Error::InvalidCertificate(CertificateError::NotValidForName))
    }
}
