//! The alert `bad_certificate`, for a client whose handshake has succeeded.
//!
//! OCSP responders are asked after the handshake, because rustls cannot wait for them within it, and a network thread must not.
//! Clients tell a rejected certificate from a broken connection by this alert. rustls only sends alerts for faults that it has found
//! itself, so this one is encrypted with the keys that it hands over.

use rustls::crypto::cipher::{OutboundChunks, OutboundPlainMessage};
use rustls::server::UnbufferedServerConnection;
use rustls::{AlertDescription, ConnectionTrafficSecrets, ContentType, ProtocolVersion, SupportedCipherSuite};

const FATAL: u8 = 2;

/// Returns the record with the alert; `None` unless the connection is open and has `enable_secret_extraction`.
pub(super) fn bad_certificate(connection: UnbufferedServerConnection) -> Option<Vec<u8>> {
    let suite = connection.negotiated_cipher_suite()?;
    let (seq, secrets) = connection.dangerous_into_kernel_connection().ok()?.0.tx;
    let (ConnectionTrafficSecrets::Aes128Gcm { key, iv }
    | ConnectionTrafficSecrets::Aes256Gcm { key, iv }
    | ConnectionTrafficSecrets::Chacha20Poly1305 { key, iv }) = secrets
    else {
        return None;
    };
    let mut encrypter = match suite {
        SupportedCipherSuite::Tls13(suite) => suite.aead_alg.encrypter(key, iv),
        SupportedCipherSuite::Tls12(suite) => {
            let (fixed, explicit) = iv.as_ref().split_at_checked(suite.aead_alg.key_block_shape().fixed_iv_len)?;
            suite.aead_alg.encrypter(key, fixed, explicit)
        }
    };
    let alert = [FATAL, AlertDescription::BadCertificate.into()];
    let payload = OutboundChunks::Single(&alert);
    let message = OutboundPlainMessage { typ: ContentType::Alert, version: ProtocolVersion::TLSv1_2, payload };
    Some(encrypter.encrypt(message, seq).ok()?.encode())
}
