//! The server as a process: pid file, ports file, profiling.

use crate::address::Port;
use crate::field::Field;
use crate::options::Options;

/// The server as a process.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProcessOptions {
    /// `pid_file`.
    pub pid_file: Option<String>,
    /// `ports_file_dir`.
    pub ports_file_dir: Option<String>,
    /// `prof_port`: the HTTP listener for profiles.
    pub profile_port: Option<Port>,
    /// `prof_block_rate`.
    pub profile_block_rate: i64,
}

pub(crate) const FIELDS: &[Field<Options>] = &[
    Field::optional_text(&["pid_file", "pidfile"], "File for the process ID.", |o| &mut o.process.pid_file),
    Field::optional_text(&["ports_file_dir"], "Directory for a file that lists all open ports.", |o| {
        &mut o.process.ports_file_dir
    }),
    Field::port(&["prof_port"], "Profiling port of nats-server; has no effect.", |o| &mut o.process.profile_port),
    Field::from_integer(
        &["prof_block_rate"],
        "Sampling rate of the blocking profile of nats-server; has no effect.",
        |o, rate| {
            o.process.profile_block_rate = rate;
        },
    ),
];
