//! The programs of the released commits, for the tests that run them beside this build.
//!
//! Only a long run uses them. `./tests/run long upgrade` builds them into `DIR/COMMIT/nats-rs`, and names `DIR` in
//! `NATS_RS_RELEASES`. It finds the tests that need them by `earlier_releases` in their names. `TEST_ONLY` chooses one commit.

use std::env;
use std::path::{Path, PathBuf};

const RELEASES: [Release; 5] = [
    Release { commit: "7e798bbd", level: 1 },
    Release { commit: "bfa9840d", level: 2 },
    Release { commit: "c8804cb2", level: 3 },
    Release { commit: "ab25beb0", level: 4 },
    Release { commit: "d51dd0f1", level: 4 },
];

#[derive(Clone, Copy, Debug)]
pub(crate) struct Release {
    pub(crate) commit: &'static str,
    /// The highest format level that it supports. Order by key and dead letters begin with level 2.
    pub(crate) level: u8,
}

impl Release {
    pub(crate) fn program(self) -> PathBuf {
        let hint = "run `./tests/run long upgrade`, which builds the released commits";
        let directory = env::var_os("NATS_RS_RELEASES").filter(|it| !it.is_empty());
        let directory = directory.unwrap_or_else(|| panic!("NATS_RS_RELEASES is not set; {hint}"));
        let program = Path::new(&directory).join(self.commit).join("nats-rs");
        assert!(program.is_file(), "{} is missing; {hint}", program.display());
        program
    }
}

/// Returns the releases that this run tries, the oldest first. A sample has none.
pub(crate) fn earlier_releases() -> impl Iterator<Item = Release> {
    assert!(RELEASES.iter().any(|release| test_size::is_chosen(release.commit)), "TEST_ONLY names no release");
    RELEASES.into_iter().filter(|release| test_size::is_long() && test_size::is_chosen(release.commit))
}
