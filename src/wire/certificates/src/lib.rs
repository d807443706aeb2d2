//! What TLS needs beyond rustls: nats-server's rules for chains of certificates, signatures, and a hybrid key exchange.
//!
//! Server and tools accept the same ones: the server from clients, the tools from servers. Owns no connection and reads no file.
//!
//! **Invariant:** TLS never accepts the older signatures that are allowed in OCSP responses.

mod authorities;
mod chain_rules;
pub mod der;
mod key_exchange;
mod ocsp_signature;
mod policies;
mod provider;
mod refusal;
mod server_trust;
mod server_verifier;
mod signature;
mod summary;

pub use authorities::{Authorities, Chain, is_about_form, key_of};
pub use chain_rules::Usage;
pub use key_exchange::X25519_MLKEM768;
pub use ocsp_signature::verify_ocsp_signature;
pub use provider::provider;
pub use refusal::{Refusal, error_text};
pub use server_trust::ServerTrust;
pub use server_verifier::{Presented, ServerVerifier};
pub use signature::is_signed_by;
pub use summary::{Summary, summary};
