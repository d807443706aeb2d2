//! Certificates that WebPKI rejects for their form alone, and the signatures of certificates.
//!
//! Server and tools accept the same ones: the server from clients, the tools from servers. Owns no connection and reads no file.

pub mod der;
mod direct;
mod server_trust;
mod server_verifier;
mod signature;
mod summary;

pub use direct::{Authorities, Usage, is_about_form, key_of};
pub use server_trust::ServerTrust;
pub use server_verifier::{Presented, ServerVerifier};
pub use signature::{is_signed_by, verify_signature};
pub use summary::{Summary, summary};
