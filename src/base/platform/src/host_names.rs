//! How the statically linked program resolves host names.
#![allow(unsafe_code, reason = "only the C library has this setting")]

/// Restricts the program to `/etc/hosts` and DNS, which are part of glibc since 2.34. Other C libraries need nothing.
///
/// For any other service in `/etc/nsswitch.conf`, a statically linked glibc would load a library of the system. That was built
/// for another glibc, and can crash the process.
pub fn resolve_host_names_without_libraries() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    {
        use std::ffi::{c_char, c_int};

        unsafe extern "C" {
            fn __nss_configure_lookup(database: *const c_char, services: *const c_char) -> c_int;
        }
        // SAFETY: the declaration is that of `nss.h`, and both texts are constant and end in a zero byte.
        unsafe { __nss_configure_lookup(c"hosts".as_ptr(), c"files dns".as_ptr()) };
    }
}
