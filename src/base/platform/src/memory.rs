//! How much memory there is, how much this process may use, and how much it uses.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

static LIMIT_BYTES: AtomicU64 = AtomicU64::new(u64::MAX);
static UNCHECKED_BYTES: AtomicU64 = AtomicU64::new(0);

/// Notes the limit for [`is_memory_short_after`].
pub fn set_memory_limit(bytes: u64) {
    LIMIT_BYTES.store(bytes, Relaxed);
}

/// Counts an allocation, and after each 32nd of the limit returns whether the heap has more than half of that. An allocator may
/// call it, because it allocates nothing.
pub fn is_memory_short_after(allocated_bytes: usize) -> bool {
    let limit = LIMIT_BYTES.load(Relaxed);
    if UNCHECKED_BYTES.fetch_add(allocated_bytes as u64, Relaxed) + (allocated_bytes as u64) < limit / 32 {
        return false;
    }
    UNCHECKED_BYTES.store(0, Relaxed);
    anonymous_bytes().is_some_and(|bytes| bytes > limit / 2)
}

/// Returns the resident memory of this process that no file backs; `None` on other systems than Linux.
pub fn anonymous_bytes() -> Option<u64> {
    let (resident, shared) = resident_and_shared_bytes()?;
    Some(resident.saturating_sub(shared))
}

/// It allocates nothing, and takes the kernel far less time than `/proc/self/status`.
///
/// Source: `proc_pid_statm(5)`; the second and the third number are the resident pages, and those of them that are shared.
fn resident_and_shared_bytes() -> Option<(u64, u64)> {
    use rustix::fs::{Mode, OFlags};
    let file = rustix::fs::open(c"/proc/self/statm", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty()).ok()?;
    let mut text = [0; 128];
    let len = rustix::io::read(file, &mut text).ok()?;
    let mut pages = std::str::from_utf8(text.get(..len)?).ok()?.split(' ').skip(1).map(|it| it.parse::<u64>().ok());
    let page_bytes = rustix::param::page_size() as u64;
    Some((pages.next()?? * page_bytes, pages.next()?? * page_bytes))
}

/// Switches transparent huge pages off for this process; nothing on other systems than Linux.
///
/// Where they are `always` on, as in Debian, the first bytes that a thread touches in its stack and in its arena of the allocator
/// take 2 MiB each.
///
/// # Errors
/// The kernel or a filter of system calls does not allow it.
pub fn disable_huge_pages() -> std::io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::thread::disable_transparent_huge_pages(true)?;
    Ok(())
}

/// Returns the memory of the machine; `None` if the system does not report it.
pub fn machine_memory_bytes() -> Option<u64> {
    // systemd's `ProcSubset=pid` hides `/proc/meminfo`.
    #[cfg(target_os = "linux")]
    let bytes = {
        let info = rustix::system::sysinfo();
        u64::try_from(u128::from(info.totalram) * u128::from(info.mem_unit.max(1))).ok()
    };
    #[cfg(not(target_os = "linux"))]
    let bytes = number_from("/usr/sbin/sysctl", &["-n", "hw.memsize"]);
    bytes.filter(|bytes| *bytes > 0)
}

/// Returns the lowest memory limit of the process's cgroup and those above it; `None` without one, and on other systems.
pub fn cgroup_memory_bytes_max() -> Option<u64> {
    let read = |path: &Path| std::fs::read_to_string(path).ok();
    lowest_limit(&read(Path::new("/proc/self/cgroup"))?, read)
}

/// Returns the resident memory of this process; 0 if the system does not report it.
pub fn resident_bytes() -> u64 {
    let bytes = if cfg!(target_os = "linux") {
        resident_and_shared_bytes().map(|(resident, _)| resident)
    } else {
        let kilobytes = number_from("ps", &["-o", "rss=", "-p", &std::process::id().to_string()]);
        kilobytes.map(|kilobytes| kilobytes.saturating_mul(1024))
    };
    bytes.unwrap_or(0)
}

/// `cgroups` has lines of the form `ID:CONTROLLERS:PATH`; that of version 2 names no controllers.
///
/// A container may see the path that its cgroup has on the host, while that cgroup is mounted as the root. The root is above
/// every path, so its limit is found too.
pub(crate) fn lowest_in_cgroups(
    cgroups: &str,
    controller: &str,
    limit_in: impl Fn(&Path) -> Option<u64>,
) -> Option<u64> {
    let limit_of = |line: &str| {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        let mount = controllers.split(',').find(|name| name.is_empty() || *name == controller)?;
        let groups = Path::new(path.trim_start_matches('/')).ancestors();
        groups.filter_map(|group| limit_in(&Path::new("/sys/fs/cgroup").join(mount).join(group))).min()
    };
    cgroups.lines().filter_map(limit_of).min()
}

fn lowest_limit(cgroups: &str, read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    lowest_in_cgroups(cgroups, "memory", |dir| {
        // Above `memory.high`, the kernel slows the process down until it is of no use.
        let limits = ["memory.max", "memory.high", "memory.limit_in_bytes"].map(|name| read(&dir.join(name)));
        // In version 1, this includes the groups above, which a container does not see. Version 2 has no such figure.
        let statistics = read(&dir.join("memory.stat")).unwrap_or_default();
        let inherited = statistics.lines().find_map(|line| line.strip_prefix("hierarchical_memory_limit "));
        limits.iter().flatten().map(String::as_str).chain(inherited).filter_map(|text| text.trim().parse().ok()).min()
    })
}

pub(crate) fn number_from(program: &str, arguments: &[&str]) -> Option<u64> {
    let output = std::process::Command::new(program).args(arguments).output().ok()?;
    String::from_utf8_lossy(&output.stdout).trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_of_a_cgroup_and_those_above_it_applies() {
        let files = [
            ("/sys/fs/cgroup/pod/memory.max", "500\n"),
            ("/sys/fs/cgroup/pod/free/memory.max", "max\n"),
            ("/sys/fs/cgroup/pod/small/memory.max", "100\n"),
            ("/sys/fs/cgroup/pod/high/memory.max", "400\n"),
            ("/sys/fs/cgroup/pod/high/memory.high", "300\n"),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "700\n"),
            ("/sys/fs/cgroup/memory/task/memory.limit_in_bytes", "9223372036854771712\n"),
            (
                "/sys/fs/cgroup/memory/task/memory.stat",
                "rss 5\nhierarchical_memory_limit 600\nhierarchical_memsw_limit 9\n",
            ),
        ];
        let read =
            |path: &Path| files.iter().find(|(name, _)| Path::new(name) == path).map(|(_, text)| (*text).to_owned());
        for (cgroups, limit) in [
            ("0::/pod/free\n", Some(500)),
            ("0::/pod/small\n", Some(100)),
            ("0::/pod/high\n", Some(300)),
            ("4:memory:/task\n", Some(600)),
            ("0::/\n", None),
            ("5:cpu:/pod\n4:memory:/docker/of-the-host\n0::/\n", Some(700)),
            ("", None),
        ] {
            assert_eq!(lowest_limit(cgroups, read), limit, "{cgroups}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn memory_is_checked_after_a_part_of_the_limit() {
        set_memory_limit(1 << 40);
        assert!(!is_memory_short_after(1 << 36));
        set_memory_limit(3200);
        assert_eq!([60, 60, 60].map(is_memory_short_after), [false, true, false]);
    }
}
