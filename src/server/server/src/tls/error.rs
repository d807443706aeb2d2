//! [`TlsError`]: why a `tls` block or its files cannot be used.

/// A `tls` block that can't be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file can't be read.
    #[error("can't read {file}: {source}")]
    Read { file: String, source: std::io::Error },
    /// A file holds no certificate that can be used.
    #[error("error parsing certificate {file}: {reason}")]
    Certificate {
        file: String,
        /// What is wrong with it.
        reason: String,
    },
    /// A file holds no private key that can be used.
    #[error("error parsing private key {file}: {reason}")]
    Key {
        file: String,
        /// What is wrong with it.
        reason: String,
    },
    /// A key that belongs to another certificate.
    #[error("the private key {key_file} does not belong to the certificate {cert_file}")]
    KeyMismatch { cert_file: String, key_file: String },
    /// A renewed certificate that peers would reject.
    #[error("the certificate {file} has expired or is not valid yet")]
    Validity {
        /// The certificate.
        file: String,
    },
    /// A listener without certificates.
    #[error("the tls block names no certificate (cert_file and key_file, or certs)")]
    NoCertificate,
    /// No curve is left.
    #[error("none of the curve_preferences is supported here: {named}")]
    NoCurve {
        /// The names in the configuration.
        named: String,
    },
    /// The authorities that sign clients.
    #[error("failed to parse root ca certificate{}: {reason}", .file.as_ref().map(|file| format!(" {file}")).unwrap_or_default())]
    Authorities {
        /// The file; `None` for those of the system.
        file: Option<String>,
        /// What is wrong with them.
        reason: String,
    },
    /// There is no good answer to send along with a certificate.
    #[error("bad OCSP status update for certificate at '{file}': {reason}")]
    Staple {
        /// The certificate.
        file: String,
        reason: String,
    },
    /// Clients are to be checked that need no certificate.
    #[error("OCSP peer verification for client connections requires TLS verify (mTLS) to be enabled")]
    OcspWithoutVerify,
    /// What the library refuses.
    #[error("TLS can't be set up: {0}")]
    Setup(#[from] rustls::Error),
}
