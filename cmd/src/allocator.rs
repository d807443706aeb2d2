//! The allocator of the program and its settings. They are set here and not for a build, so that every build has them.
//!
//! jemalloc returns freed memory in a thread of its own, so an idle server does not keep the memory of its last peak.
//! mimalloc builds faster and needs the same CPU time, but a server then starts with more memory, and keeps the buffers
//! of large messages and of clients that have left. The price of jemalloc is the time to compile its C code, so
//! `cargo serve` uses the allocator of the system.
#![allow(unsafe_code, reason = "jemalloc reads its settings from a symbol")]

use std::ffi::{CStr, c_char};

use tikv_jemallocator::Jemalloc;

#[global_allocator]
static ALLOCATOR: Jemalloc = Jemalloc;

/// Blocks of streams are as large as what jemalloc would otherwise return to the system at once, and fault in again each
/// time.
const LARGE_BLOCKS: &CStr = c"oversize_threshold:0";

/// One thread of jemalloc's own returns what was freed, 10 s later. Otherwise the threads that allocate do so, and an idle
/// server keeps its memory.
const LARGE_BLOCKS_AND_THREAD: &CStr = c"oversize_threshold:0,background_thread:true,max_background_threads:1";

/// Where jemalloc finds its settings. Where it has no thread of its own, it does not start when it is asked for one.
// SAFETY: jemalloc declares this name as a `const char *`, which may be null, and no other library uses it.
#[unsafe(export_name = "_rjem_malloc_conf")]
pub(crate) static SETTINGS: Text =
    Text(if platform::IS_LINUX_WITH_GLIBC { LARGE_BLOCKS_AND_THREAD.as_ptr() } else { LARGE_BLOCKS.as_ptr() });

/// A pointer to constant text that ends in a zero byte.
#[repr(transparent)]
pub(crate) struct Text(*const c_char);

// SAFETY: the text is constant.
unsafe impl Sync for Text {}
