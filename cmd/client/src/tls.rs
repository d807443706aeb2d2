//! TLS of connections: which certificates of servers are accepted, and the client's own.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use certificates::{Presented, ServerTrust, ServerVerifier, key_of};

use rustls::client::{ResolvesClientCert, Resumption};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, Error as TlsError, SignatureScheme};

use crate::context::ContextTls;
use crate::error::Error;
use crate::renewed::Renewed;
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

    /// The configuration for a connection to any server. The files are read now and for each handshake, the system's
    /// authorities when a server first shows a certificate.
    ///
    /// # Errors
    /// [`Error::File`] for files that can't be read, [`Error::Setting`] for what they hold.
    pub fn client_config(&self) -> Result<ClientConfig, Error> {
        let provider = Arc::new(certificates::provider());
        let own = match (&self.certificate, &self.key) {
            (None, None) => None,
            (Some(certificate), Some(key)) => {
                let files = vec![certificate.clone(), key.clone()];
                let (certificate, key, provider) = (certificate.clone(), key.clone(), Arc::clone(&provider));
                Some(Renewed::of(files, move || own_certificate(&certificate, &key, &provider).map(Arc::new))?)
            }
            (None, _) | (_, None) => {
                return Err(Error::setting(
                    "cert",
                    "a client certificate needs both a certificate file and a key file",
                ));
            }
        };
        let follow = |path: PathBuf| Renewed::of(vec![path.clone()], move || read_certificates("ca", &path));
        let named = self.authorities.clone().map(follow).transpose()?;
        let verifier = Verifier {
            named,
            is_unverified: self.is_unverified,
            provider: Arc::clone(&provider),
            of_system: OnceLock::new(),
        };
        let verifier = ServerVerifier::new(&provider, move |presented| verifier.verify(presented));
        let versions = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let builder = versions
            .expect("the provider supports TLS 1.2 and 1.3")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        let Some(own) = own else { return Ok(builder.with_no_client_auth()) };
        let mut config = builder.with_client_cert_resolver(Arc::new(own));
        // A resumed session would continue with the certificate that it began with.
        config.resumption = Resumption::disabled();
        Ok(config)
    }
}

impl ResolvesClientCert for Renewed<Arc<CertifiedKey>> {
    fn resolve(&self, _issuers: &[&[u8]], _schemes: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.current())
    }

    fn has_certs(&self) -> bool {
        true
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
    named: Option<Renewed<Vec<CertificateDer<'static>>>>,
    /// The user wants no check.
    is_unverified: bool,
    provider: Arc<CryptoProvider>,
    of_system: OnceLock<Result<ServerTrust, TlsError>>,
}

impl Verifier {
    fn verify(&self, presented: Presented<'_>) -> Result<(), TlsError> {
        if self.is_unverified {
            return Ok(());
        }
        if let Some(named) = &self.named {
            return ServerTrust::new(named.current(), &self.provider)?.verify(presented);
        }
        let load = || ServerTrust::new(rustls_native_certs::load_native_certs().certs, &self.provider);
        self.of_system.get_or_init(load).as_ref().map_err(TlsError::clone)?.verify(presented)
    }
}
