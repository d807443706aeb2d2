//! The files with which a Raft group of nats-servers begins from a given state.
//!
//! The state is a snapshot at term 1 and index 1, and there is no log. A member without these files then loses every election against
//! one that has them, and the leader sends it the state. nats-server never encrypts them.

use std::path::Path;

use disk::Disk;
use serde_json::Value;
use store_format::checksum::Hasher;
use store_format::cursor::put_uvarint;

use crate::{InspectError, Result};

/// The tag of an S2 literal whose length, less one, follows in four bytes.
const LITERAL: u8 = 63 << 2;

/// Writes the files of a group into `dir`, whose name is the group's. `peers` are the IDs of its servers. Nothing is synced.
pub fn write_group(disk: &dyn Disk, dir: &Path, peers: &[String], state: &[u8]) -> Result<()> {
    let count = len_of(peers.len())?;
    let first = 1_u64.to_le_bytes();
    // The last field leaves open whether the domain extends another one, as at a first start.
    let members = [&count[..], &count, peers.concat().as_bytes(), &[0, 0]].concat();
    let mut snapshot = [&first[..], &first, &len_of(members.len())?, &members, state].concat();
    let checksum = Hasher::named(&dir.file_name().unwrap_or_default().to_string_lossy()).checksum(&[&snapshot]);
    snapshot.extend(checksum);
    disk.create_dir_all(&dir.join("snapshots"))?;
    for (name, bytes) in [("peers.idx", &members[..]), ("tav.idx", &first[..]), ("snapshots/snap.1.1", &snapshot[..])] {
        disk.put(&dir.join(name), bytes, false)?;
    }
    Ok(())
}

/// Returns the state of the meta group with these assignments, which [`assignments`](super::assignments) reads.
///
/// # Errors
/// They are too long for the format.
pub fn meta_state(assignments: Vec<Value>) -> Result<Vec<u8>> {
    let json = Value::Array(assignments).to_string();
    let mut block = Vec::new();
    put_uvarint(&mut block, json.len() as u64);
    Ok([&block[..], &[LITERAL], &len_of(json.len() - 1)?, json.as_bytes()].concat())
}

fn len_of(len: usize) -> Result<[u8; 4]> {
    let len = u32::try_from(len).map_err(|_| InspectError::refused("the cluster is too large for nats-server"))?;
    Ok(len.to_le_bytes())
}
