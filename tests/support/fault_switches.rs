//! [`FaultSwitches`]: faults of system calls, which a test switches on and off in running servers.

use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

use crate::{ClusterLaunch, Launch};

/// A library that the servers preload. A fault lasts while its file exists in the directory `FAULTS`.
const FAULTS: &str = r#"
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int is_on(const char *fault) {
    char path[4096];
    int before = errno;
    snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), fault);
    int exists = access(path, F_OK) == 0;
    errno = before;
    return exists;
}

int fdatasync(int file) {
    char link[64], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".raftlog")) {
        while (is_on("slow")) usleep(20000);
        if (is_on("fail")) {
            errno = EIO;
            return -1;
        }
    }
    return (int)syscall(SYS_fdatasync, file);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME && is_on("clock")) time->tv_sec -= 3600;
    if (clock == CLOCK_REALTIME && is_on("ahead")) time->tv_sec += 1800;
    if ((clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC) && is_on("stopped")) {
        /* The next full second, so that the clock does not go back for a thread that has just read it. */
        static _Atomic time_t stopped_at[2];
        time_t unset = 0;
        atomic_compare_exchange_strong(&stopped_at[clock], &unset, time->tv_sec + 1);
        /* Each reading adds a nanosecond, up to less than a tick of the timers. Otherwise, in a server that starts with
           stopped clocks, a timer for the present moment would fire, which it does not if they stop later. */
        static _Atomic long readings;
        long nanos = clock == CLOCK_MONOTONIC ? readings++ : 0;
        *time = (struct timespec){stopped_at[clock], nanos < 500000 ? nanos : 500000};
    }
    return result;
}

int setsockopt(int socket, int level, int name, const void *value, socklen_t length) {
    /* The kernel measures these timeouts with its own clock. */
    if (level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO) && is_on("stopped")) return 0;
    return (int)syscall(SYS_setsockopt, socket, level, name, value, length);
}
"#;

/// The switches of one server, or of all servers of a cluster.
pub struct FaultSwitches(TempDir);

impl FaultSwitches {
    /// Builds the library, and has the servers load it.
    ///
    /// # Panics
    /// The C compiler fails, or the temporary folder cannot be written.
    pub fn install(launch: ClusterLaunch) -> (Self, ClusterLaunch) {
        let switches = Self::build();
        let root = switches.0.path().to_owned();
        (switches, launch.adjust(move |index, launch| preload(&root, index, launch)))
    }

    /// Does the same for a single server, whose index is 0.
    ///
    /// # Panics
    /// As [`FaultSwitches::install`].
    pub fn install_in(launch: Launch) -> (Self, Launch) {
        let switches = Self::build();
        let launch = preload(switches.0.path(), 0, launch);
        (switches, launch)
    }

    fn build() -> Self {
        let folder = TempDir::new().expect("a temporary folder");
        let (source, library) = (folder.path().join("f.c"), folder.path().join("f.so"));
        fs::write(&source, FAULTS).expect("the folder can be written");
        let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source]).status();
        assert!(built.is_ok_and(|status| status.success()), "cc builds the library");
        Self(folder)
    }

    /// Switches a fault of a server. `fail` and `slow` affect the syncs of the Raft log. With `clock`, its time is an hour behind,
    /// and with `ahead` half an hour ahead. With `stopped`, its clocks stand still, so none of its timers fires.
    ///
    /// # Panics
    /// A fault is switched off that is not on.
    pub fn set(&self, index: usize, fault: &str, is_on: bool) {
        let path = self.0.path().join(index.to_string()).join(fault);
        if is_on { fs::write(path, "") } else { fs::remove_file(path) }.expect("the fault can be switched");
    }
}

fn preload(root: &Path, index: usize, launch: Launch) -> Launch {
    let faults = root.join(index.to_string());
    fs::create_dir_all(&faults).expect("the folder can be written");
    launch.environment("LD_PRELOAD", root.join("f.so")).environment("FAULTS", faults)
}
