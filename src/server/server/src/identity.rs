//! Who this server is: its key, its name and the versions it speaks of.

use std::sync::Arc;

use clock::{Rng, Timestamp};
use jwt::{CurveKeyPair, KeyKind, KeyPair};

pub use protocol::EMULATED_VERSION;

/// The JetStream API level of that version.
pub(crate) const API_LEVEL: u32 = 5;

/// The name of this implementation.
pub const IMPLEMENTATION: &str = "nats-rs";

/// The version of this implementation.
pub const IMPLEMENTATION_VERSION: &str = env!("CARGO_PKG_VERSION");

/// What stands where the Go server names its compiler.
pub(crate) const COMPILER: &str = "rust";

/// Who a run of the server is.
#[derive(Debug, Clone)]
pub(crate) struct Identity {
    /// Its public nkey, new with every start.
    pub(crate) id: String,
    /// Its public curve key, new with every start, for those who encrypt what they send to the server.
    pub(crate) curve_key: String,
    /// The secret of `id`.
    pub(crate) key: Arc<KeyPair>,
    /// The secret of `curve_key`.
    pub(crate) curve_pair: Arc<CurveKeyPair>,
    /// Its configured name, or the id.
    pub(crate) name: String,
    pub(crate) start: Timestamp,
    /// The commit of the program; empty if it is not known.
    pub(crate) git_commit: &'static str,
}

impl Identity {
    pub(crate) fn new(name: Option<&str>, start: Timestamp, git_commit: &'static str) -> Self {
        let mut secret = [0; 32];
        Rng::secret_bytes(&mut secret);
        let key = KeyPair::from_random(KeyKind::Server, secret).expect("a server key can be made of any 32 bytes");
        let id = key.public_key();
        let name = name.map_or_else(|| id.clone(), str::to_owned);
        Rng::secret_bytes(&mut secret);
        let curve_pair = Arc::new(CurveKeyPair::from_random(secret));
        Self { id, curve_key: curve_pair.public_key(), key: Arc::new(key), curve_pair, name, start, git_commit }
    }
}
