//! [`Seal`]: encryption of the entries on disk. On links they are plain, so each server has its own key.

use std::fmt;

use bytes::Bytes;
use raft::eraftpb;

use crate::log::{Entry, Payload};

/// The context of an entry whose data is encrypted. A log has both kinds after a key was configured.
const SEALED: &[u8] = &[1];

/// Encrypts and decrypts the data of entries.
pub trait Seal: fmt::Debug + Send + Sync {
    /// Encrypts; `None` if the cipher fails.
    fn seal(&self, plain: &[u8]) -> Option<Vec<u8>>;

    /// Decrypts; `None` if the bytes are damaged or of another key.
    fn unseal(&self, sealed: &[u8]) -> Option<Vec<u8>>;
}

pub(super) fn to_stored(entry: &Entry, seal: Option<&dyn Seal>) -> raft_engine::Result<eraftpb::Entry> {
    let mut stored = entry.to_raft();
    if let (Payload::Data(data), Some(seal)) = (&entry.payload, seal) {
        let sealed = seal
            .seal(data)
            .ok_or_else(|| raft_engine::Error::InvalidArgument("an entry cannot be encrypted".into()))?;
        stored.data = sealed.into();
        stored.context = Bytes::from_static(SEALED);
    }
    Ok(stored)
}

pub(super) fn from_stored(mut stored: eraftpb::Entry, seal: Option<&dyn Seal>) -> Option<Entry> {
    if stored.context == SEALED {
        stored.data = seal?.unseal(&stored.data)?.into();
    }
    Entry::from_raft(stored).ok()
}
