//! What TLS needs beyond rustls: certificates that WebPKI rejects for their form alone, signatures, and a hybrid key exchange.
//!
//! Server and tools accept the same ones: the server from clients, the tools from servers. Owns no connection and reads no file.
//!
//! **Invariant:** TLS never accepts the older signatures that are allowed in OCSP responses.

mod chains;
pub mod der;
mod direct;
mod key_exchange;
mod ocsp_signature;
mod provider;
mod refusal;
mod server_trust;
mod server_verifier;
mod signature;
mod summary;

pub use chains::verified_chains;
pub use direct::{Authorities, Usage, is_about_form, key_of};
pub use key_exchange::X25519_MLKEM768;
pub use ocsp_signature::verify_ocsp_signature;
pub use provider::provider;
pub use refusal::{Refusal, error_text};
pub use server_trust::ServerTrust;
pub use server_verifier::{Presented, ServerVerifier};
pub use signature::is_signed_by;
pub use summary::{Summary, summary};
