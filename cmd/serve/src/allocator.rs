//! The allocator of the program and its settings. They are set here and not for a build, so that every build has them.
//!
//! jemalloc returns freed memory in a thread of its own, so an idle server does not keep the memory of its last peak.
//! mimalloc builds faster and needs the same CPU time, but a server then starts with more memory, and keeps the buffers
//! of large messages and of clients that have left. The allocator of the system needs about twice the CPU time when one
//! thread frees what another has allocated.
#![allow(unsafe_code, reason = "the interfaces of allocators are unsafe")]

use std::alloc::{GlobalAlloc, Layout};
use std::ffi::{CStr, c_char};
use std::ptr::null_mut;

use tikv_jemallocator::Jemalloc;

#[global_allocator]
static ALLOCATOR: WithinBudget = WithinBudget;

/// Smaller allocations reuse memory well, and are too many to be counted.
const COUNTED_BYTES_MIN: usize = 32 << 10;

/// jemalloc, which returns freed memory at once while the server is short of it. In a burst, each of its arenas would otherwise keep
/// the most that it has held for 10 s: together several times what the server uses.
struct WithinBudget;

#[inline(always)]
fn make_room(bytes: usize) {
    if bytes >= COUNTED_BYTES_MIN {
        purge_if_short(bytes);
    }
}

#[cold]
fn purge_if_short(bytes: usize) {
    if platform::is_memory_short_after(bytes) {
        // SAFETY: the name ends in a zero byte, and this control neither reads nor writes a value. 4096 is `MALLCTL_ARENAS_ALL`.
        unsafe { tikv_jemalloc_sys::mallctl(c"arena.4096.purge".as_ptr(), null_mut(), null_mut(), null_mut(), 0) };
    }
}

// SAFETY: jemalloc gets each call unchanged, and `make_room` neither allocates nor panics.
unsafe impl GlobalAlloc for WithinBudget {
    #[inline(always)]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        make_room(layout.size());
        // SAFETY: the caller keeps the same contract.
        unsafe { Jemalloc.alloc(layout) }
    }

    #[inline(always)]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        make_room(layout.size());
        // SAFETY: the caller keeps the same contract.
        unsafe { Jemalloc.alloc_zeroed(layout) }
    }

    #[inline(always)]
    unsafe fn realloc(&self, old: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        make_room(new_size);
        // SAFETY: the caller keeps the same contract.
        unsafe { Jemalloc.realloc(old, layout, new_size) }
    }

    #[inline(always)]
    unsafe fn dealloc(&self, old: *mut u8, layout: Layout) {
        // SAFETY: the caller keeps the same contract.
        unsafe { Jemalloc.dealloc(old, layout) }
    }
}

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
