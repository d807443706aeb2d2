//! What the program needs of the operating system and only Linux offers in this form.
//!
//! Each function also compiles on other Unix systems, and documents what it returns there.

mod arguments;
mod cores;
mod file;
mod host_names;
mod machine;
mod memory;
mod process;
mod socket;
mod thread;

pub use arguments::{restart_with_arguments, take_hidden_arguments};
pub use cores::{CORES_MAX, allowed_cores, cores, may_poll};
pub use file::{Advice, advise, is_damaged_file_system, mount_of, raise_open_file_limit, reserve_space};
pub use host_names::resolve_host_names_without_libraries;
pub use machine::{boot_id, interface_addresses};
pub use memory::{
    anonymous_bytes, cgroup_memory_bytes_max, disable_huge_pages, is_memory_short_after, machine_memory_bytes,
    resident_bytes, set_memory_limit,
};
pub use process::{Process, is_same_file, other_command_lines};
pub use socket::{fix_receive_buffer, limit_retransmission_pause, limit_unsent_bytes, round_trip};
pub use thread::{describe_threads, has_low_priority, lower_thread_priority};

/// Whether the program is built for Linux with the GNU C library.
pub const IS_LINUX_WITH_GLIBC: bool = cfg!(all(target_os = "linux", target_env = "gnu"));
