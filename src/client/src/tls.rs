//! TLS of connections: which certificates of servers are accepted, and the client's own.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use certificates::{Presented, ServerTrust, ServerVerifier, key_of};

use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, Error as TlsError};

use crate::context::ContextTls;
use crate::dialer::Dialer;
use crate::error::Error;
use crate::secret;

/// The files that a TLS connection uses; all may be absent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsFiles {
    /// Authorities to trust instead of those of the system.
    pub authorities: Option<PathBuf>,
    /// The client's own certificate, with its chain.
    pub certificate: Option<PathBuf>,
    /// The key of that certificate.
    pub key: Option<PathBuf>,
    /// Accepts any certificate of the server. Others can then read and change what is sent.
    pub is_unverified: bool,
}

impl TlsFiles {
    /// The files of a context.
    ///
    /// # Errors
    /// [`Error::Setting`] for references to something else than a file.
    pub(crate) fn of(tls: &ContextTls) -> Result<Self, Error> {
        let path = |field, reference: &str| match (reference, secret::scheme(reference).as_deref()) {
            ("", _) => Ok(None),
            (_, None | Some("file")) => Ok(Some(PathBuf::from(secret::after_scheme(reference)))),
            (_, Some(scheme)) => Err(Error::setting(field, format!("must be a file, not {scheme}://"))),
        };
        Ok(Self {
            authorities: path("ca", &tls.ca)?,
            certificate: path("cert", &tls.cert)?,
            key: path("key", &tls.key)?,
            is_unverified: false,
        })
    }

    /// The configuration for a connection to any server. The files are read now, the system's authorities when a server shows a
    /// certificate.
    ///
    /// # Errors
    /// [`Error::File`] for files that can't be read, [`Error::Setting`] for what they hold.
    pub fn client_config(&self) -> Result<ClientConfig, Error> {
        self.config_for(None)
    }

    /// As [`TlsFiles::client_config`], for connections of `dialer`, which knows the names that servers have.
    pub(crate) fn config_for(&self, dialer: Option<&Arc<Dialer>>) -> Result<ClientConfig, Error> {
        let provider = Arc::new(certificates::provider());
        let own = match (&self.certificate, &self.key) {
            (None, None) => None,
            (Some(certificate), Some(key)) => Some(own_certificate(certificate, key, &provider)?),
            (None, _) | (_, None) => {
                return Err(Error::setting(
                    "cert",
                    "a client certificate needs both a certificate file and a key file",
                ));
            }
        };
        let named = self.authorities.as_deref().map(|path| read_certificates("ca", path)).transpose()?;
        let verifier = Verifier {
            named,
            is_unverified: self.is_unverified,
            provider: Arc::clone(&provider),
            dialer: dialer.map(Arc::clone),
            trusted: OnceLock::new(),
        };
        let verifier = ServerVerifier::new(&provider, move |presented| verifier.verify(presented));
        let versions = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let builder = versions
            .expect("the provider supports TLS 1.2 and 1.3")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        Ok(match own {
            Some(own) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own))),
            None => builder.with_no_client_auth(),
        })
    }
}

/// Certificate and key of the client. The certificate may be of any version; whether it is good is up to the server.
fn own_certificate(cert: &Path, path: &Path, provider: &CryptoProvider) -> Result<CertifiedKey, Error> {
    let chain = read_certificates("cert", cert)?;
    let pem = read_pem(path)?;
    let unusable = |reason: &str| Error::setting("key", format!("{}: {reason}", path.display()));
    let key = PrivateKeyDer::from_pem_slice(&pem).map_err(|_| {
        let is_encrypted = String::from_utf8_lossy(&pem).contains("ENCRYPTED");
        unusable(if is_encrypted {
            "the key is encrypted; use one without a passphrase"
        } else {
            "no private key found"
        })
    })?;
    let key = provider.key_provider.load_private_key(key).map_err(|_| {
        unusable("only RSA keys of at least 2048 bits, ECDSA keys on P-256 and P-384, and Ed25519 keys are supported")
    })?;
    let shown = chain.first().and_then(key_of);
    if key.public_key().is_some_and(|own| shown.is_some_and(|shown| own != shown)) {
        return Err(unusable("the key does not match the certificate"));
    }
    Ok(CertifiedKey::new(chain, key))
}

fn read_certificates(field: &'static str, path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let pem = read_pem(path)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    match found {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(Error::setting(field, format!("{}: no certificate found (expected PEM)", path.display()))),
        Err(error) => Err(Error::setting(field, format!("{}: {error}", path.display()))),
    }
}

fn read_pem(path: &Path) -> Result<Vec<u8>, Error> {
    let fail = |error| Error::file("cannot read", path, error);
    let bytes = std::fs::read(path).map_err(fail)?;
    let pem = human_input::pem(&bytes).map_err(|error| fail(io::Error::new(io::ErrorKind::InvalidData, error)))?;
    Ok(pem.to_vec())
}

/// Accepts what Go's clients accept: certificates that lead to a trusted one, and trusted ones themselves.
#[derive(Debug)]
struct Verifier {
    /// The authorities that the user named; without them, those of the system are trusted.
    named: Option<Vec<CertificateDer<'static>>>,
    /// The user wants no check.
    is_unverified: bool,
    provider: Arc<CryptoProvider>,
    /// Knows which name a server has that was dialled by another.
    dialer: Option<Arc<Dialer>>,
    trusted: OnceLock<Result<ServerTrust, TlsError>>,
}

impl Verifier {
    fn trusted(&self) -> Result<&ServerTrust, TlsError> {
        self.trusted.get_or_init(|| self.load()).as_ref().map_err(TlsError::clone)
    }

    fn load(&self) -> Result<ServerTrust, TlsError> {
        let roots = match &self.named {
            Some(named) => named.clone(),
            None => rustls_native_certs::load_native_certs().certs,
        };
        ServerTrust::new(roots, &self.provider)
    }

    fn verify(&self, presented: Presented<'_>) -> Result<(), TlsError> {
        if !self.is_unverified {
            let dialled = self.dialer.as_ref().and_then(|dialer| ServerName::try_from(dialer.certificate_name()?).ok());
            self.trusted()?.verify(Presented { name: dialled.as_ref().unwrap_or(presented.name), ..presented })?;
        }
        if let Some(dialer) = &self.dialer {
            dialer.remember_certificates(presented.own, presented.others);
        }
        Ok(())
    }
}
