//! What the server needs of the operating system and only Linux offers in this form.
//!
//! Each function also compiles on other Unix systems, and documents what it returns there.

mod file;
mod machine;
mod memory;
mod thread;

pub use file::reserve_space;
pub use machine::{boot_id, interface_addresses};
pub use memory::{cgroup_memory_bytes_max, machine_memory_bytes, resident_bytes};
pub use thread::{describe_threads, lower_thread_priority};
