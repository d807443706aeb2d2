//! The program of the last release, for the tests that run it beside this build.
//!
//! Only a long run uses it. `./tests/run long upgrade` builds it into `DIR/COMMIT/nats-rs`, and names `DIR` in
//! `NATS_RS_RELEASES`. It finds the tests that need it by `earlier_release` in their names.

use std::env;
use std::path::{Path, PathBuf};

/// Release 0.8.0.
const COMMIT: &str = "c25d4fcd";

/// Returns the program; `None` in a sample.
pub(crate) fn earlier_release() -> Option<PathBuf> {
    if !test_size::is_long() {
        return None;
    }
    let hint = "run `./tests/run long upgrade`, which builds the last release";
    let directory = env::var_os("NATS_RS_RELEASES").filter(|it| !it.is_empty());
    let directory = directory.unwrap_or_else(|| panic!("NATS_RS_RELEASES is not set; {hint}"));
    let program = Path::new(&directory).join(COMMIT).join("nats-rs");
    assert!(program.is_file(), "{} is missing; {hint}", program.display());
    Some(program)
}
