//! The pages of the program's own code that count as its memory.
#![allow(unsafe_code, reason = "advice about memory is only safe for certain pages")]

/// Unmaps the code that has run so far. It stays in the page cache, and what runs again is mapped again without a read.
///
/// Linux maps the surroundings of each page that is used, so a start leaves much of the program mapped although that code never runs
/// again. On other systems, this does nothing.
pub fn release_code_pages() {
    #[cfg(target_os = "linux")]
    if let Ok(mappings) = std::fs::read_to_string("/proc/self/smaps")
        && let Some(code) = unchanged_code(&mappings, (release_code_pages as *const ()).addr())
    {
        let start = std::ptr::without_provenance_mut(code.start);
        // SAFETY: all these pages are those of the program's file and cannot be written, so they come back with the same bytes.
        let _ = unsafe { rustix::mm::madvise(start, code.len(), rustix::mm::Advice::LinuxDontNeed) };
    }
}

/// Returns the mapping of code that contains `address`, unless it differs from its file, as with the breakpoints of a debugger.
///
/// Source: proc_pid_smaps(5).
#[cfg(target_os = "linux")]
fn unchanged_code(mappings: &str, address: usize) -> Option<std::ops::Range<usize>> {
    let mut lines = mappings.lines();
    let code = lines.find_map(|line| {
        let (start, end) = line.split_once(" r-xp ")?.0.split_once('-')?;
        let code = usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?;
        code.contains(&address).then_some(code)
    })?;
    (lines.find_map(|line| line.strip_prefix("Anonymous:"))?.trim() == "0 kB").then_some(code)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn only_code_that_equals_its_file_is_released() {
        let mappings = "1000-2000 r--p 00000000 fe:00 7 /bin/a\nAnonymous: 0 kB\n\
                        2000-5000 r-xp 00001000 fe:00 7 /bin/a\nRss: 8 kB\nAnonymous:    0 kB\n\
                        6000-7000 r-xp 00000000 fe:00 9 /lib/b\nAnonymous:    4 kB\n";
        let found = [0x1800, 0x2800, 0x6800].map(|address| unchanged_code(mappings, address));
        assert_eq!(found, [None, Some(0x2000..0x5000), None]);
    }
}
