//! What the store notes about itself beside `jetstream`, to notice what is missing: how far it had come, and what the
//! blocks looked like when the state was written.
//!
//! None of it is needed to open a store, and damage to it is no error: it can only add a warning. But a store is not opened
//! if a newer version has written these files, because they would be overwritten.

use std::path::{Path, PathBuf};

use disk::{Disk, OpenMode};
use store_format::block_stamps::{self, BlockStamp};
use store_format::checksum::{Checksum, Hasher};
use store_format::high_water::{self, HighWater, SLOT_LEN};
use store_scan::files::{BLOCK_STAMPS_LEN_MAX, StreamFiles};
use store_scan::paths::{BLOCK_STAMPS, HIGH_WATER};
use store_scan::store_paths::Layout;

use crate::error::Error;
use crate::sync_request::{Unsynced, sync_side_by_side};

/// The files, for one stream.
#[derive(Debug)]
pub struct Evidence {
    dir: PathBuf,
    layout: Layout,
    /// Where they are; `None` if there is no such place.
    place: Option<PathBuf>,
    stream: String,
    /// How many high-water marks were written.
    count: u64,
}

impl Evidence {
    /// The files of the stream in `dir`.
    pub fn new(layout: &Layout, dir: &Path, stream: &str) -> Self {
        Self {
            dir: dir.to_owned(),
            layout: layout.clone(),
            place: layout.own_place(dir),
            stream: stream.to_owned(),
            count: 0,
        }
    }

    /// Checks that no newer version has written the files, and that no passing error keeps them from being read. A start would take
    /// them for missing: it would not finish a purge, and report blocks as lost that were emptied.
    pub(super) fn check_versions(&self, disk: &dyn Disk) -> Result<(), Error> {
        let Some(place) = &self.place else { return Ok(()) };
        let read = |name: &str| match disk.read(&place.join(name), BLOCK_STAMPS_LEN_MAX) {
            Err(error) if !is_lasting(&error) => Err(error),
            read => Ok(read.unwrap_or_default()),
        };
        let newer = |name: &'static str| move |source| Error::Format { file: name.to_owned(), source };
        HighWater::check_version(&read(HIGH_WATER)?, &Hasher::named(&self.stream)).map_err(newer(HIGH_WATER))?;
        block_stamps::check_version(&read(BLOCK_STAMPS)?, &Hasher::named(&self.stream)).map_err(newer(BLOCK_STAMPS))
    }

    /// The last sequence that the store had reached, if that is recorded and the store is still the same.
    pub fn read_high_water(&mut self, disk: &dyn Disk) -> Option<HighWater> {
        let mark = self.read_mark(disk)?;
        self.files(disk).is_same_store(&mark).then_some(mark)
    }

    fn files<'a>(&'a self, disk: &'a dyn Disk) -> StreamFiles<'a> {
        StreamFiles { disk, dir: &self.dir, layout: &self.layout, name: &self.stream }
    }

    fn read_mark(&mut self, disk: &dyn Disk) -> Option<HighWater> {
        let mark = self.files(disk).any_high_water()?;
        self.count = mark.count.wrapping_add(1);
        Some(mark)
    }

    /// Lets the mark count for a `meta.inf` that was restored from its second copy, which lies beside the mark and has shown that
    /// this is the same stream.
    pub fn follow_restored_meta(&mut self, disk: &dyn Disk) -> Result<(), disk::Error> {
        self.read_mark(disk).map_or(Ok(()), |mark| self.write_high_water(disk, mark, true))
    }

    /// Where the mark is.
    pub(super) fn high_water_path(&self) -> Option<PathBuf> {
        Some(self.place.as_ref()?.join(HIGH_WATER))
    }

    /// Lets a mark count, too, for the files that have taken the place of others since it was read. The first block may be gone on
    /// purpose.
    pub fn renew_mark(&mut self, disk: &dyn Disk, mark: &HighWater) -> Result<(), disk::Error> {
        let now = mark
            .anchors
            .iter()
            .filter_map(|(number, _)| Some((*number, self.files(disk).block_stamp(*number).ok()?.inode)));
        let new = now.filter(|anchor| !mark.anchors.contains(anchor)).take(high_water::ANCHORS_MAX / 2);
        // The old ones come back if the change is undone.
        let anchors = new.chain(mark.anchors.iter().copied()).take(high_water::ANCHORS_MAX).collect();
        self.write_high_water(disk, HighWater { anchors, first: None, ..mark.clone() }, true)
    }

    /// Notes how far the store has come. Without `is_synced` the operating system decides when it reaches the device.
    pub(super) fn write_high_water(
        &mut self,
        disk: &dyn Disk,
        mark: HighWater,
        is_synced: bool,
    ) -> Result<(), disk::Error> {
        let Some(place) = &self.place else { return Ok(()) };
        let path = place.join(HIGH_WATER);
        let mark = HighWater { count: self.count, meta: self.files(disk).meta_stamp(), ..mark };
        let slot = mark.encode(&Hasher::named(&self.stream));
        let file = match disk.open(&path, OpenMode::Write) {
            Err(error) if error.is_not_found() => {
                create_place(disk, place)?;
                let file = disk.open(&path, OpenMode::WriteOrCreate)?;
                // Both slots take their room now, so that a full disk is in the way of neither.
                let slots = if mark.offset() == 0 { [slot, vec![0; SLOT_LEN]] } else { [vec![0; SLOT_LEN], slot] };
                file.write_all_at(&slots.concat(), 0)?;
                file
            }
            opened => {
                let file = opened?;
                file.write_all_at(&slot, mark.offset())?;
                file
            }
        };
        self.count = self.count.wrapping_add(1);
        if is_synced {
            sync_side_by_side(disk, [Unsynced::Open(&*file), Unsynced::Dir(place)])?;
        }
        Ok(())
    }

    /// Forgets how far the store had come, durably: it is about to go back.
    pub(super) fn forget_high_water(&mut self, disk: &dyn Disk) -> Result<(), disk::Error> {
        let Some(place) = &self.place else { return Ok(()) };
        match disk.remove_file(&place.join(HIGH_WATER)) {
            Ok(()) => disk.sync_dir(place),
            Err(error) if error.is_not_found() => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Notes what the blocks look like. Not synced: a torn file has a wrong checksum and counts for nothing.
    pub(super) fn write_stamps(
        &self,
        disk: &dyn Disk,
        state_checksum: Checksum,
        stamps: &[BlockStamp],
    ) -> Result<(), disk::Error> {
        let Some(place) = &self.place else { return Ok(()) };
        let open = || disk.open(&place.join(BLOCK_STAMPS), OpenMode::CreateOrEmpty);
        let file = match open() {
            Err(error) if error.is_not_found() => {
                create_place(disk, place)?;
                open()?
            }
            opened => opened?,
        };
        file.write_all_at(&block_stamps::encode(state_checksum, stamps, &Hasher::named(&self.stream)), 0)
    }
}

/// Whether another attempt would not read the file either. The stream then runs without it.
pub(super) fn is_lasting(error: &disk::Error) -> bool {
    use std::io::ErrorKind::{FileTooLarge, IsADirectory, NotADirectory, NotFound, PermissionDenied};
    error.is_device_fault()
        || matches!(error.source.kind(), NotFound | FileTooLarge | IsADirectory | NotADirectory | PermissionDenied)
}

/// Makes our directory of a stream that another server has created.
///
/// The high-water mark and the logs of consumers take it for durable once it exists. So files that need no sync create it here too.
pub(super) fn create_place(disk: &dyn Disk, place: &Path) -> Result<(), disk::Error> {
    if disk.exists(place)? {
        return Ok(());
    }
    disk.create_dir_all(place)?;
    disk::sync_path(disk, place)
}
