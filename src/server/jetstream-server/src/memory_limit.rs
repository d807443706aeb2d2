//! [`MemoryLimit`]: how much memory the server may use.

/// The memory of a machine that does not report it. Streams then get 256 MiB.
const MACHINE_DEFAULT: u64 = (256 << 20) / 3 * 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MemoryLimit {
    pub bytes: u64,
    pub source: &'static str,
}

impl MemoryLimit {
    /// The configured limit, or else the lowest that the process has.
    pub fn find(configured: Option<u64>) -> Self {
        if let Some(bytes) = configured {
            return Self { bytes, source: "memory_budget" };
        }
        let variable = std::env::var("GOMEMLIMIT").ok().filter(|text| !["", "off"].contains(&text.as_str()));
        let of_variable = variable.as_deref().and_then(go_memory_limit);
        if let (Some(text), None) = (&variable, of_variable) {
            tracing::warn!("GOMEMLIMIT is ignored, because {text:?} is not a size such as 512MiB or 2GiB");
        }
        let limits = [(of_variable, "GOMEMLIMIT"), (platform::cgroup_memory_bytes_max(), "cgroup")];
        let machine = Self::of_machine();
        let found = limits.into_iter().filter_map(|(bytes, source)| Some(Self { bytes: bytes?, source }));
        let lowest = found.fold(machine, Self::min);
        // With cgroups of version 2, the limit of a task is in a group above that of its container, which cannot see it.
        let is_ecs_task = ["ECS_CONTAINER_METADATA_URI_V4", "ECS_CONTAINER_METADATA_URI"]
            .iter()
            .any(|name| std::env::var_os(name).is_some());
        if is_ecs_task && lowest == machine {
            tracing::warn!(
                "The memory limit of this ECS task is not known, so the memory budget is that of the machine: {} MiB. Set \"memory\" in the container definition, or set GOMEMLIMIT",
                machine.bytes >> 20
            );
        }
        lowest
    }

    pub(crate) fn of_machine() -> Self {
        Self { bytes: platform::machine_memory_bytes().unwrap_or(MACHINE_DEFAULT), source: "machine" }
    }

    /// The default of `max_memory_store`.
    pub(crate) fn store_bytes(self) -> u64 {
        self.bytes / 4 * 3
    }
}

/// Reads the value of `GOMEMLIMIT`: bytes, with one of these units or without any.
fn go_memory_limit(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()));
    let power =
        if unit.is_empty() { 0 } else { ["B", "KiB", "MiB", "GiB", "TiB"].iter().position(|it| *it == unit)? };
    number.parse::<u64>().ok()?.checked_mul(1 << (10 * power))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_memory_limit_has_the_units_of_go() {
        assert_eq!(["7", "7B", "256MiB", "2TiB"].map(go_memory_limit), [7, 7, 256 << 20, 2 << 40].map(Some));
        assert_eq!(["1GB", "1.5GiB", "MiB", "-1", "99999999999TiB"].map(go_memory_limit), [None; 5]);
    }
}
