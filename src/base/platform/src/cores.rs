//! How many threads of this process can run at once.

use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::OnceLock;

use crate::memory::lowest_in_cgroups;

/// A higher `GOMAXPROCS` counts as this, because each core gets several threads.
pub const CORES_MAX: usize = 256;

/// Returns the number that threads follow: `GOMAXPROCS` if that is positive, as in Go, and otherwise [`allowed_cores`].
pub fn cores() -> usize {
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| {
        let wanted = std::env::var("GOMAXPROCS").ok().and_then(|text| text.trim().parse::<NonZeroUsize>().ok());
        wanted.map_or_else(allowed_cores, usize::from).min(CORES_MAX)
    })
}

/// Returns the cores that the process may run on, or its CPU limit if that is lower. The limit is rounded up: with 1.9 cores,
/// one thread would leave half of them unused.
pub fn allowed_cores() -> usize {
    own_cpu_limit().and_then(|cores| usize::try_from(cores).ok()).unwrap_or(usize::MAX).min(machine_cores()).max(1)
}

/// Whether threads may spend CPU time on waiting for work. Under a CPU limit, that time would be missing for the work.
pub fn may_poll() -> bool {
    static MAY_POLL: OnceLock<bool> = OnceLock::new();
    *MAY_POLL.get_or_init(|| {
        let is_off = std::env::var_os("NATS_RS_NO_POLLING").is_some_and(|value| !value.is_empty() && value != "0");
        !is_off && cores() > 1 && own_cpu_limit().is_none()
    })
}

fn own_cpu_limit() -> Option<u64> {
    let read = |path: &Path| std::fs::read_to_string(path).ok();
    cpu_limit(&read(Path::new("/proc/self/cgroup"))?, read)
}

/// Returns the cores that the process may run on, whatever its CPU limit.
fn machine_cores() -> usize {
    #[cfg(target_os = "linux")]
    if let Ok(cores) = rustix::thread::sched_getaffinity(None) {
        return cores.count() as usize;
    }
    std::thread::available_parallelism().map_or(2, usize::from)
}

fn cpu_limit(cgroups: &str, read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    lowest_in_cgroups(cgroups, "cpu", |dir| {
        let of_version_1 = || Some(read(&dir.join("cpu.cfs_quota_us"))? + " " + &read(&dir.join("cpu.cfs_period_us"))?);
        let text = read(&dir.join("cpu.max")).or_else(of_version_1)?;
        // Without a limit, the quota is `max` or -1.
        let mut numbers = text.split_whitespace().map(|number| number.parse::<u64>().ok());
        Some(numbers.next()??.div_ceil(numbers.next()??.max(1)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_cpu_limit_is_rounded_up() {
        let files = [
            ("pod/cpu.max", "190000 100000\n"),
            ("pod/server/cpu.max", "max 100000\n"),
            ("cpu/pod/cpu.cfs_quota_us", "50000\n"),
            ("cpu/pod/cpu.cfs_period_us", "100000\n"),
        ];
        let read = |path: &Path| {
            files
                .iter()
                .find(|(name, _)| path == Path::new("/sys/fs/cgroup").join(name))
                .map(|(_, text)| text.to_string())
        };
        let limits = ["0::/pod/server", "3:cpu,cpuacct:/pod", "0::/other"].map(|cgroups| cpu_limit(cgroups, read));
        assert_eq!(limits, [Some(2), Some(1), None]);
    }
}
