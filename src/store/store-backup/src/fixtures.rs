//! Backups written by nats-server, with what it reported about them.

use std::path::{Path, PathBuf};

use disk::{Disk, RealDisk};
use flate2::read::GzDecoder;
use serde_json::Value;

/// The directory of a fixture with backups, and what the server reported about them.
pub(crate) fn backup_fixture(name: &str) -> (PathBuf, Value) {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/fixtures").join(name);
    let packed = RealDisk.read(&dir.join("truth.json.gz"), 1 << 30).expect("the fixture exists");
    (dir, serde_json::from_reader(GzDecoder::new(packed.as_slice())).expect("compressed JSON"))
}
