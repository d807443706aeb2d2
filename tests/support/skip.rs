//! Tests that this machine cannot run.

use std::io::Write;

/// Reports that the calling test ends without having run. `./tests/run` lists it as skipped.
///
/// # Panics
/// In continuous integration (the variable `CI` is set), where every test has to run.
pub fn skip(reason: &str) {
    assert!(std::env::var_os("CI").is_none_or(|value| value.is_empty()), "the test cannot run in CI: {reason}");
    let line = format!("\nSKIPPED {}: {reason}\n", std::thread::current().name().unwrap_or_default());
    // The test harness would hide the output of `eprintln!`.
    let _ = std::io::stderr().write_all(line.as_bytes());
}
