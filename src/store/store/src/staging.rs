//! [`Staging`]: the blocks that a replica fetches, beside its store until they replace it.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use store_format::checksum::Hasher;
use store_format::snapshot::StoreSnapshot;

use crate::blocks::{Content, Parsed, verify_block};
use crate::config::StoreConfig;
use crate::error::Result;
use crate::file::{FileStore, StagedFiles};
use crate::location::StoreLocation;
use crate::memory::MemoryStore;
use crate::permit::{Permit, Permits};
use crate::replica_store::ReplicaStore;

/// Where a replica collects blocks. They outlast a transfer, and in files also the process, so the next transfer resumes.
#[derive(Debug)]
pub struct Staging {
    access: StagingAccess,
    permits: Permits,
}

/// Lets another thread work on a [`Staging`], until that is dropped or grants another access.
#[derive(Clone, Debug)]
pub struct StagingAccess {
    stream: String,
    place: Place,
    permit: Permit,
}

#[derive(Clone, Debug)]
enum Place {
    Files(StagedFiles),
    Memory(Arc<Mutex<BTreeMap<u64, Content>>>),
}

/// The fetching of one snapshot's blocks. Its methods wait for the disk, and any thread may call them.
#[derive(Debug)]
pub struct Fetch {
    access: StagingAccess,
    snapshot: StoreSnapshot,
    is_compressed: bool,
}

/// What a replica already has of a block.
#[derive(Debug, Default)]
pub struct Base {
    /// The records up to the first damage.
    pub bytes: Vec<u8>,
    /// The file that consists of exactly these records and is as the snapshot describes it, so that it can stay.
    pub(crate) whole: Option<Origin>,
}

/// Where a block was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Store,
    Staging,
}

impl Staging {
    /// The staging of a stream in files, or in memory if it has no location.
    pub fn new(stream: &str, location: Option<StoreLocation>) -> Self {
        let place =
            location.map_or_else(|| Place::Memory(Arc::default()), |it| Place::Files(StagedFiles::new(it, stream)));
        let permits = Permits::default();
        Self { access: StagingAccess { stream: stream.to_owned(), place, permit: permits.grant() }, permits }
    }

    /// Whether an earlier run has left files.
    pub fn has_files(&self) -> bool {
        matches!(&self.access.place, Place::Files(files) if files.exist())
    }

    /// Grants a new access. It waits for work that has begun under the one before, which then ends.
    pub fn grant(&mut self) -> StagingAccess {
        self.permits = Permits::default();
        StagingAccess { permit: self.permits.grant(), ..self.access.clone() }
    }

    /// Replaces the store by what was fetched, after [`Fetch::finish`]. The old store must be dropped. It is durable on return, and
    /// a crash leaves the old store or the new one.
    pub fn install(&mut self, fetch: &Fetch, config: StoreConfig) -> Result<Box<dyn ReplicaStore>> {
        self.permits = Permits::default();
        let snapshot = fetch.snapshot.clone();
        Ok(match &self.access.place {
            Place::Files(files) => Box::new(FileStore::open_at_snapshot(files.install()?, config, snapshot)?),
            Place::Memory(blocks) => {
                Box::new(MemoryStore::at_snapshot(config, snapshot, std::mem::take(&mut blocks.lock()))?)
            }
        })
    }
}

impl StagingAccess {
    /// Begins to fetch the blocks of a snapshot. `make_dir` creates the stream's directory and its metadata if they are missing.
    ///
    /// # Errors
    /// The disk fails, or the access has ended.
    pub fn begin(
        self,
        snapshot: StoreSnapshot,
        is_compressed: bool,
        make_dir: impl FnOnce() -> Result<()>,
    ) -> Result<Fetch> {
        if let Place::Files(files) = &self.place {
            self.permit.run(|| make_dir().and_then(|()| files.prepare()))?;
        }
        Ok(Fetch { access: self, snapshot, is_compressed })
    }

    /// Removes all blocks.
    ///
    /// # Errors
    /// The disk fails, or the access has ended.
    pub fn discard(&self) -> Result<()> {
        self.permit.run(|| match &self.place {
            Place::Files(files) => files.discard(),
            Place::Memory(blocks) => {
                blocks.lock().clear();
                Ok(())
            }
        })
    }
}

impl Fetch {
    pub fn snapshot(&self) -> &StoreSnapshot {
        &self.snapshot
    }

    /// Finds what an earlier transfer has left of a block, or else what the store has. `copy` is from
    /// [`ReplicaStore::copy_block`]. What cannot be read counts as absent.
    pub fn find_base(&self, number: u64, copy: Option<Vec<u8>>) -> Base {
        let hasher = Hasher::for_block(&self.access.stream, number);
        match &self.access.place {
            Place::Files(files) => {
                self.access.permit.run(|| Ok(files.find_base(number, &self.snapshot))).unwrap_or_default()
            }
            Place::Memory(blocks) => {
                let staged = blocks.lock().get(&number).map(|content| content.bytes().to_vec());
                Base { bytes: Content::summed(&staged.or(copy).unwrap_or_default(), &hasher), whole: None }
            }
        }
    }

    /// Stores a block that consists of the first `kept` bytes of `base`, and `rest`.
    ///
    /// # Errors
    /// [`crate::Error::Format`] if it is not as the snapshot describes it; the disk fails or is full; the access has ended.
    pub fn put_block(&self, number: u64, base: Base, kept: usize, mut rest: Vec<u8>) -> Result<()> {
        let Base { mut bytes, whole } = base;
        if let (Place::Files(files), Some(origin)) = (&self.access.place, whole)
            && kept == bytes.len()
            && rest.is_empty()
        {
            return self.access.permit.run(|| if origin == Origin::Store { files.keep_stored(number) } else { Ok(()) });
        }
        bytes.truncate(kept);
        if bytes.is_empty() {
            bytes = rest;
        } else {
            bytes.append(&mut rest);
        }
        let parsed = Parsed::from_bytes(bytes, &Hasher::for_block(&self.access.stream, number));
        verify_block(&self.snapshot, number, &parsed, matches!(self.access.place, Place::Files(_)))?;
        let is_compressed = self.is_compressed && number != self.snapshot.index.last_block;
        self.access.permit.run(|| match &self.access.place {
            Place::Files(files) => files.put_block(number, parsed.content.into_bytes(), is_compressed),
            Place::Memory(blocks) => {
                blocks.lock().insert(number, Content::unsummed(parsed.content.bytes()));
                Ok(())
            }
        })
    }

    /// Makes the blocks and the snapshot durable, after every block was put.
    ///
    /// # Errors
    /// The disk fails or is full, or the access has ended.
    pub fn finish(&self) -> Result<()> {
        let Place::Files(files) = &self.access.place else { return Ok(()) };
        self.access.permit.run(|| files.put_snapshot(&self.snapshot))
    }
}
