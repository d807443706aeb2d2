//! Reading past sectors that the device cannot return.
//!
//! A bad sector fails every read that touches it, and btrfs and ZFS report a flipped bit in the same way. The rest of the file is
//! good. So a file whose content is checked is read page by page, with [`FILLER`] in place of the pages that fail. Its reader then
//! finds damage where the fault is, and treats it like any other.

use std::sync::atomic::Ordering;

use crate::access::File;
use crate::error::Result;
use crate::thread_group::ThreadGroup;

/// Stands for a byte that cannot be read. Zeros would pass for space that was never written.
pub const FILLER: u8 = 0xff;

/// The operating system reads this much at once, or nothing.
pub(crate) const PAGE_LEN: usize = 4096;

/// The result of [`read_past_damage`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Salvaged {
    /// How much of the buffer is filled.
    pub len: usize,
    /// How much of that is [`FILLER`].
    pub unreadable_len: usize,
}

/// As [`File::read_up_to`], with [`FILLER`] for the pages that the device fails to return twice. Logs those.
///
/// # Errors
/// The read fails for another reason.
pub fn read_past_damage(file: &dyn File, buffer: &mut [u8], offset: u64) -> Result<Salvaged> {
    ThreadGroup::current().read_bytes.fetch_add(buffer.len() as u64, Ordering::Relaxed);
    let error = match file.read_up_to(buffer, offset) {
        Err(error) if error.is_device_fault() => error,
        read => return read.map(|len| Salvaged { len, unreadable_len: 0 }),
    };
    let in_file = usize::try_from(file.len()?.saturating_sub(offset)).unwrap_or(usize::MAX);
    let end = in_file.min(buffer.len());
    let mut salvaged = Salvaged::default();
    let mut first_unreadable = None;
    while salvaged.len < end {
        let at = offset + salvaged.len as u64;
        let len = (PAGE_LEN - (at % PAGE_LEN as u64) as usize).min(end - salvaged.len);
        let Some(page) = buffer.get_mut(salvaged.len..salvaged.len + len) else { break };
        match file.read_exact_at(page, at) {
            Err(error) if error.is_device_fault() => {
                page.fill(FILLER);
                salvaged.unreadable_len += len;
                first_unreadable.get_or_insert(at);
            }
            read => read?,
        }
        salvaged.len += len;
    }
    if let Some(at) = first_unreadable {
        ThreadGroup::current().unreadable_reads.fetch_add(1, Ordering::Relaxed);
        tracing::warn!("Disk damage: {error}; {} bytes are unreadable, the first at {at}", salvaged.unreadable_len);
    }
    Ok(salvaged)
}

/// How many reads of the caller's [`ThreadGroup`] have met pages that the device cannot return.
pub fn unreadable_reads() -> u64 {
    ThreadGroup::current().unreadable_reads.load(Ordering::Relaxed)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{Disk, Fault, FaultKind, OpenMode, Operation, SimDisk};

    fn disk_with_file() -> (SimDisk, &'static Path) {
        let (disk, path) = (SimDisk::new(1), Path::new("/dir/file"));
        disk.insert(path, &[1; 2 * PAGE_LEN + 10]);
        (disk, path)
    }

    #[test]
    fn only_the_unreadable_pages_are_replaced() {
        let (disk, path) = disk_with_file();
        assert!(disk.make_unreadable(path, PAGE_LEN + 7));
        assert!(disk.read(path, u64::MAX).is_err_and(|error| error.is_device_fault()));
        let expected = [&[1; PAGE_LEN][..], &[FILLER; PAGE_LEN], &[1; 10]].concat();
        assert_eq!(disk.read_past_damage(path, u64::MAX).expect("it opens"), expected);
        assert_eq!(disk.read_in_pieces(path, u64::MAX, 1000).expect("it opens"), expected);
        let (file, mut buffer) = (disk.open(path, OpenMode::Read).expect("it opens"), vec![0; 3 * PAGE_LEN]);
        let salvaged = read_past_damage(&*file, &mut buffer, 100).expect("it is damage");
        assert_eq!(salvaged, Salvaged { len: expected.len() - 100, unreadable_len: PAGE_LEN });
        assert_eq!(buffer[..salvaged.len], expected[100..]);
        assert!(unreadable_reads() > 0);
    }

    #[test]
    fn a_fault_that_passes_and_other_errors_are_no_damage() {
        let (disk, path) = disk_with_file();
        let fault = |kind| Fault { operation: Operation::Read, path_part: String::new(), skip: 0, times: 1, kind };
        disk.add_fault(fault(FaultKind::Device));
        assert_eq!(disk.read_past_damage(path, u64::MAX).ok(), disk.contents(path));
        disk.add_fault(fault(FaultKind::TooManyFiles));
        assert!(disk.read_past_damage(path, u64::MAX).is_err());
    }

    #[test]
    fn a_new_end_replaces_an_unreadable_one() {
        let (disk, path) = disk_with_file();
        assert!(disk.make_unreadable(path, 0));
        let file = disk.open(path, OpenMode::Write).expect("it opens");
        assert!(file.write_all_at(b"new", 0).is_err(), "the rest of the page would have to be read");
        file.write_end_at(b"new", 0).expect("the page is dropped");
        assert_eq!(disk.read(path, u64::MAX).expect("it is readable"), b"new");
    }
}
