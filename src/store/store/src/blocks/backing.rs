//! [`Backing`]: where the bytes of blocks are kept.

use clock::Timestamp;
use store_format::block_file::BlockFile;
use store_format::high_water::HighWater;
use store_format::index::Index;
use store_format::message_ids::{KeptMessageIds, MessageId};
use store_format::schedule::Schedules;
use store_format::snapshot::StoreSnapshot;
use store_format::sources::Sources;
use store_format::ttl::Expiries;

use crate::error::Result;
use crate::file::MapFiles;
use crate::location::StoreLocation;
use crate::snapshot_write::SnapshotWrite;
use crate::sync_request::SyncRequest;

/// What is written beside the state; `None` leaves a file as it is.
#[derive(Clone, Debug, Default)]
pub struct SideFiles {
    /// `thw.db`.
    pub expiries: Option<Expiries>,
    /// `sched.db`.
    pub schedules: Option<Schedules>,
    /// `sources.db`; one without entries is removed.
    pub sources: Option<Sources>,
}

/// When appended IDs become durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdSync {
    Now,
    /// With the next sync of the store.
    Next,
    /// Before a start could no longer find their records.
    BeforeRecordsLeave,
    /// When the operating system writes them.
    Never,
}

/// Where the bytes of blocks are kept: in files, or nowhere but in the contents that the store holds in memory.
pub trait Backing: std::fmt::Debug + Send + 'static {
    /// Whether nothing is kept, so that contents must stay in memory and every change is durable at once.
    const IS_VOLATILE: bool;

    /// Makes an empty block and turns to it: later bytes go there. The one before is full and written. Files that wait for a sync
    /// are closed when there are several if the store `is_lazy`, so that this call does not wait for the device.
    ///
    /// # Errors
    /// The disk fails or is full; then nothing has changed.
    fn create_block(&mut self, number: u64, is_lazy: bool) -> Result<()>;

    /// Whether there are any files, or whatever else it is that keeps the bytes.
    fn is_begun(&self) -> bool {
        true
    }

    /// How many bytes of the current block have been written.
    fn written_len(&self) -> usize;

    /// Writes bytes at the end of the current block. `is_lazy`: no publisher waits for the sync.
    ///
    /// # Errors
    /// The disk fails or is full; then nothing counts as written.
    fn write(&mut self, bytes: &[u8], is_lazy: bool) -> Result<()>;

    /// Cuts the current block to what was written whole.
    ///
    /// # Errors
    /// The disk fails; the block must not be appended to any more.
    fn cut_to_written(&mut self) -> Result<()>;

    /// The plain bytes of a block, as much as can be had; what was written if it is the current one. They may be read into
    /// `buffer`.
    ///
    /// # Errors
    /// The disk fails, or the block is not there.
    fn read_block(&mut self, number: u64, buffer: Option<Vec<u8>>) -> Result<BlockFile>;

    /// The means to read parts of blocks; `None` if there are no files.
    fn maps(&mut self) -> Option<MapFiles<'_>> {
        None
    }

    /// Puts other bytes in the place of a block, durable on return, so that a crash leaves the old or the new ones.
    ///
    /// # Errors
    /// The disk fails or is full; then the old bytes are there.
    fn replace_block(&mut self, number: u64, bytes: &[u8]) -> Result<()>;

    /// Puts bytes over others within a block, durable on return; whether that can be done. A crash may leave any part of them.
    ///
    /// The offsets must ascend: the message journal decides by the first write whether it has to drop its copies.
    ///
    /// # Errors
    /// The disk fails; any part of them may be there.
    fn overwrite(&mut self, number: u64, parts: &[(usize, &[u8])]) -> Result<bool>;

    /// Makes sure that `len` more bytes could be written now, as far as that can be known: other programs may use the space.
    fn check_room(&self, _len: u64) -> Result<()> {
        Ok(())
    }

    /// How much room a block takes.
    ///
    /// # Errors
    /// The disk fails, or the block is not there.
    fn stored_len(&self, _number: u64) -> Result<u64> {
        Ok(0)
    }

    /// The length of a block after decompression, according to the start of its file.
    ///
    /// # Errors
    /// The disk fails, or the block is not there.
    fn plain_len(&self, number: u64) -> Result<u64> {
        self.stored_len(number)
    }

    /// Notes durably that a block has no messages any more, if the written state lists it. Its tombstones go soon after it, and a
    /// start with that state could not tell it from a lost block. `blocks` are those of the store, ascending.
    ///
    /// # Errors
    /// The disk fails or is full.
    fn record_emptied(&mut self, _number: u64, _blocks: &mut dyn Iterator<Item = u64>) -> Result<()> {
        Ok(())
    }

    /// Removes a block. Durable with the next sync.
    fn remove_block(&mut self, number: u64) -> Result<()>;

    /// Closes files that are not needed until the next change.
    fn close_idle(&mut self);

    /// Lets others close the current block's file until it is written to again, if everything in it is synced.
    fn rest(&mut self);

    /// Closes what is open if too many files are, of all stores together. What is not synced is synced first, or later where the store
    /// `is_lazy` and promises no sync.
    ///
    /// # Errors
    /// A sync fails.
    fn yield_files(&mut self, is_lazy: bool) -> Result<()>;

    /// Takes what has to be synced for everything written so far to be durable; `None` if nothing has.
    fn take_unsynced(&mut self) -> Option<SyncRequest>;

    /// Puts one block with these bytes in the place of all blocks and turns to it. Durable on return; a crash leaves
    /// either all of the old or only the new.
    ///
    /// # Errors
    /// The disk fails or is full. The old blocks may be there or not; the store must be reopened.
    fn replace_all(&mut self, number: u64, bytes: &[u8]) -> Result<()>;

    /// Writes the state of the store and what belongs to it; durable on return.
    ///
    /// # Errors
    /// The disk fails or is full; the state before stays.
    fn write_state(&mut self, index: &Index, side: &SideFiles) -> Result<()>;

    /// As [`Backing::write_state`], but lets a sync write it aside, after what the sync makes durable; `None` if there is nothing
    /// to be written. [`Backing::put_staged_state`] makes it the state.
    ///
    /// # Errors
    /// The state can't be put into its form.
    fn stage_state(
        &mut self,
        index: &Index,
        side: &SideFiles,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>>;

    /// Makes what was written aside the state, without waiting for the device; whether there is any. What removes or writes the
    /// state meanwhile, or replaces all blocks, has dropped it.
    ///
    /// # Errors
    /// The disk fails; the state before may be there.
    fn put_staged_state(&mut self) -> Result<bool>;

    /// Takes what has to be synced for a snapshot, and returns the request that writes it; `None` if nothing is kept.
    ///
    /// # Errors
    /// There is no place for it; nothing was taken then.
    fn request_snapshot(&mut self, _snapshot: StoreSnapshot, _is_first: bool) -> Result<Option<SnapshotWrite>> {
        Ok(None)
    }

    /// Where the files are; `None` if there are none.
    fn location(&self) -> Option<&StoreLocation> {
        None
    }

    /// Forgets what is written aside.
    fn drop_staged_state(&mut self);

    /// Keeps more ids of messages that have left the stream.
    fn append_message_ids(&mut self, _ids: &[MessageId], _now: Timestamp, _sync: IdSync) -> Result<()> {
        Ok(())
    }

    /// Forgets the ids that were kept before the previous call.
    fn age_message_ids(&mut self) -> Result<()> {
        Ok(())
    }

    /// The ids that are kept.
    fn message_ids(&mut self, _from: Timestamp) -> Result<KeptMessageIds> {
        Ok(KeptMessageIds::default())
    }

    /// Removes what [`Backing::write_state`] writes beside the state, durably.
    fn remove_side_files(&mut self) -> Result<()>;

    /// Says that a block will be read soon. A hint, which nothing waits for.
    fn read_ahead(&self, _number: u64) {}

    /// Keeps a second copy of the lengths in the written part of the current block, which the checksums of its records do not
    /// cover. It does not wait for the device, and does nothing if the block has not changed.
    ///
    /// `plain` begins at byte `offset` of the block. `is_final`: later calls will not have these bytes.
    fn keep_tail_lengths(&mut self, _offset: usize, _plain: &[u8], _is_final: bool) {}

    /// The same for any block, unless its copy is up to date.
    fn renew_lengths(&self, _number: u64, _plain: &[u8]) {}

    /// Whether a block is not encrypted as configured.
    ///
    /// # Errors
    /// The disk fails, or the block's key does not fit.
    fn needs_encryption(&self, number: u64) -> Result<bool>;

    /// Encrypts a block that is not the current one as configured; durable on return, and a crash leaves the old or the
    /// new block.
    ///
    /// # Errors
    /// The disk fails or is full; the block is as before or as wanted.
    fn encrypt_block(&mut self, number: u64) -> Result<()>;

    /// Whether a block is compressed.
    ///
    /// # Errors
    /// The disk fails, or the block is not there.
    fn is_compressed(&self, number: u64) -> Result<bool>;

    /// Notes beside the store how far it has come: the last durable sequence, and some of the blocks that are there.
    /// With `is_synced` durable on return.
    ///
    /// # Errors
    /// The disk fails or is full; nothing depends on it.
    fn record_high_water(&mut self, mark: HighWater, blocks: &[u64], is_synced: bool) -> Result<()>;

    /// Has the next sync cover what [`Backing::record_high_water`] has noted.
    fn sync_high_water(&mut self) {}

    /// Forgets what [`Backing::record_high_water`] has noted, durably, because the last sequence is to go back.
    fn forget_high_water(&mut self) -> Result<()>;

    /// Turns to a block that the first write makes.
    fn begin_unmade(&mut self, number: u64);

    /// Removes the written state, durably.
    fn remove_state(&mut self) -> Result<()>;

    /// Turns to an existing block of which `written_len` bytes are good: later bytes go there.
    ///
    /// # Errors
    /// The disk fails, or the block's key does not fit.
    fn turn_to(&mut self, number: u64, written_len: usize) -> Result<()>;

    /// Copies a block as it is on disk to where damaged blocks are kept, with a note about it; durable on return.
    /// Returns whether there is such a place.
    fn quarantine(&mut self, number: u64, note: &str) -> Result<bool>;

    /// Overwrites what the message journal has of a block, durably. Removing or replacing the file does not do that.
    fn wipe_copies(&mut self, _number: u64) -> Result<()> {
        Ok(())
    }

    /// Removes all copies in the quarantine, durably.
    fn clear_quarantine(&mut self) -> Result<()> {
        Ok(())
    }

    /// As [`Backing::seal_block`] or [`Backing::replace_block`], but lets a sync write it aside, after what the sync makes durable;
    /// `None` if there is nothing to be written. [`Backing::put_staged_block`] puts it in its place.
    ///
    /// # Errors
    /// The block's key does not fit.
    fn stage_block(
        &mut self,
        number: u64,
        plain: &[u8],
        is_compressed: bool,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>>;

    /// Puts a block in its place that was written aside, without waiting for the device: a crash leaves the old or the new bytes.
    ///
    /// # Errors
    /// The disk fails; then the old bytes are there.
    fn put_staged_block(&mut self, number: u64) -> Result<()>;

    /// Brings a block that is full into its final form, compressed if the stream is.
    ///
    /// # Errors
    /// The disk fails or is full; the block stays as it was.
    fn seal_block(&mut self, number: u64, plain: &[u8]) -> Result<()>;
}

/// No backing: contents in memory are all there is.
#[derive(Debug, Default)]
pub struct NoBacking;

impl Backing for NoBacking {
    const IS_VOLATILE: bool = true;

    fn create_block(&mut self, _number: u64, _is_lazy: bool) -> Result<()> {
        Ok(())
    }

    fn written_len(&self) -> usize {
        0
    }

    fn write(&mut self, _bytes: &[u8], _is_lazy: bool) -> Result<()> {
        Ok(())
    }

    fn cut_to_written(&mut self) -> Result<()> {
        Ok(())
    }

    fn read_block(&mut self, _number: u64, _buffer: Option<Vec<u8>>) -> Result<BlockFile> {
        Ok(BlockFile::default())
    }

    fn replace_block(&mut self, _number: u64, _bytes: &[u8]) -> Result<()> {
        Ok(())
    }

    fn overwrite(&mut self, _number: u64, _parts: &[(usize, &[u8])]) -> Result<bool> {
        Ok(true)
    }

    fn remove_block(&mut self, _number: u64) -> Result<()> {
        Ok(())
    }

    fn close_idle(&mut self) {}

    fn rest(&mut self) {}

    fn yield_files(&mut self, _is_lazy: bool) -> Result<()> {
        Ok(())
    }

    fn take_unsynced(&mut self) -> Option<SyncRequest> {
        None
    }

    fn replace_all(&mut self, _number: u64, _bytes: &[u8]) -> Result<()> {
        Ok(())
    }

    fn write_state(&mut self, _index: &Index, _side: &SideFiles) -> Result<()> {
        Ok(())
    }

    fn stage_state(
        &mut self,
        _index: &Index,
        _side: &SideFiles,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>> {
        Ok(sync)
    }

    fn put_staged_state(&mut self) -> Result<bool> {
        Ok(false)
    }

    fn drop_staged_state(&mut self) {}

    fn remove_side_files(&mut self) -> Result<()> {
        Ok(())
    }

    fn needs_encryption(&self, _number: u64) -> Result<bool> {
        Ok(false)
    }

    fn encrypt_block(&mut self, _number: u64) -> Result<()> {
        Ok(())
    }

    fn is_compressed(&self, _number: u64) -> Result<bool> {
        Ok(false)
    }

    fn record_high_water(&mut self, _high_water: HighWater, _blocks: &[u64], _is_synced: bool) -> Result<()> {
        Ok(())
    }

    fn forget_high_water(&mut self) -> Result<()> {
        Ok(())
    }

    fn begin_unmade(&mut self, _number: u64) {}

    fn remove_state(&mut self) -> Result<()> {
        Ok(())
    }

    fn turn_to(&mut self, _number: u64, _written_len: usize) -> Result<()> {
        Ok(())
    }

    fn quarantine(&mut self, _number: u64, _note: &str) -> Result<bool> {
        Ok(false)
    }

    fn seal_block(&mut self, _number: u64, _plain: &[u8]) -> Result<()> {
        Ok(())
    }

    fn stage_block(
        &mut self,
        _number: u64,
        _plain: &[u8],
        _is_compressed: bool,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>> {
        Ok(sync)
    }

    fn put_staged_block(&mut self, _number: u64) -> Result<()> {
        Ok(())
    }
}
