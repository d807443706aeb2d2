//! Which certificates of servers are accepted, by the tools and by a server that connects to another.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, Error, RootCertStore};

use crate::direct::{Authorities, Usage, is_about_form};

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

    /// Verifies the certificate of the server `name`.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn verify(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let refusal = match self.chains.verify_server_cert(own, others, name, ocsp, now) {
            Err(refusal) if is_about_form(&refusal) || self.authorities.roots.iter().any(|root| root == own) => refusal,
            verdict => return verdict,
        };
        // Certificates that can't have the name of a server, as those of version 1, are never accepted.
        let Ok(parsed) = webpki::EndEntityCert::try_from(own) else { return Err(refusal) };
        if !self.authorities.vouch_for(own, Usage::Server, now) {
            return Err(refusal);
        }
        match parsed.verify_is_valid_for_subject_name(name) {
            Ok(()) => Ok(ServerCertVerified::assertion()),
            Err(_) => Err(Error::InvalidCertificate(CertificateError::NotValidForName)),
        }
    }
}
