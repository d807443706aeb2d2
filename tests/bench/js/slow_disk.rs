//! Slow syncs, by a library that our servers preload. nats-server uses no C library, and by default waits for no sync.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use support::Launch;
use tempfile::TempDir;

use super::Sync;
use crate::error::BenchError;
use crate::measure::Figures;

pub(super) const MEAN_WAIT: &str = "mean wait, ms";

/// The library and the delay of one round. It must outlive the starts of the servers.
pub struct SlowDisk(Option<(TempDir, Duration)>);

impl SlowDisk {
    /// Builds the library, if `sync` has a delay.
    pub fn of(sync: Sync) -> Result<Self, BenchError> {
        let Sync::Slow(delay) = sync else { return Ok(Self(None)) };
        let directory = TempDir::new().map_err(BenchError::io("creating a directory"))?;
        let source = directory.path().join("slow_sync.c");
        std::fs::write(&source, include_str!("../../support/slow_sync.c")).map_err(BenchError::io("writing a file"))?;
        let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([library(&directory), source]).output();
        let built = built.map_err(BenchError::io("running cc"))?;
        if !built.status.success() {
            return Err(BenchError::protocol("an error of cc", &built.stderr));
        }
        Ok(Self(Some((directory, delay))))
    }

    /// Returns a function that has a server load the library.
    pub fn preload(&self) -> impl Fn(Launch) -> Launch + use<> {
        let variables = self.0.as_ref().map(|(directory, delay)| (library(directory), delay.as_micros().to_string()));
        move |launch| match &variables {
            Some((library, micros)) => launch.environment("LD_PRELOAD", library).environment("SYNC_DELAY_US", micros),
            None => launch,
        }
    }
}

/// Adds how long a message waits on a slow disk. The rate of nats-server is no measure for that.
pub(super) fn with_mean_wait(mut figures: Figures, sync: Sync, in_flight: f64) -> Figures {
    if let Sync::Slow(_) = sync {
        figures.named.push((MEAN_WAIT, 1e3 * figures.wall_seconds * in_flight / figures.messages as f64));
    }
    figures
}

fn library(directory: &TempDir) -> PathBuf {
    directory.path().join("slow_sync.so")
}
