//! Redis streams with `appendfsync always`, as a second yardstick for one synced append at a time.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};
use std::time::Duration;

use support::{Process, free_port, wait_until};

use super::{JsWork, Publish, Storage, Subjects, Sync, Task};
use crate::error::BenchError;
use crate::measure::whole;
use crate::round::Round;
use crate::scenario::{Goal, Scenario, Work};

/// The name of the figure.
pub const CPU_RATIO: &str = "CPU per message / that of Redis";

/// Returns the row.
pub fn scenario() -> Scenario {
    let bound = Duration::from_secs(8);
    let task =
        Task::BesideRedis(Publish { window: 1, payload_bytes: 128, subjects: Subjects::One, messages: 5_000, bound });
    let work = Work::JetStream(JsWork { storage: Storage::File, sync: Sync::Always, task });
    Scenario {
        name: "js.sync.redis",
        work,
        is_tls: false,
        goal: Goal { limits: &[(CPU_RATIO, 1.0)], ..Goal::default() },
    }
}

/// Starts `redis-server` beside the server's store, and returns its CPU time for each append of 128 bytes, in µs.
///
/// # Errors
/// It is not installed, or fails.
pub fn cpu_micros(round: &Round<'_>, appends: u64) -> Result<f64, BenchError> {
    let port = free_port()?;
    let mut redis = Command::new("redis-server")
        .args(["--bind", "127.0.0.1", "--port", &port.to_string()])
        .args(["--save", "", "--appendonly", "yes", "--appendfsync", "always"])
        .current_dir(round.server.folder())
        .stdout(Stdio::null())
        .spawn()
        .map_err(BenchError::io("starting redis-server"))?;
    let spent = append(Process::new(redis.id()), port, appends);
    redis.kill().and_then(|()| redis.wait()).map_err(BenchError::io("stopping redis-server"))?;
    Ok(spent?.as_secs_f64() * 1e6 / whole(appends))
}

fn append(redis: Process, port: u16, appends: u64) -> Result<Duration, BenchError> {
    wait_until("redis-server", Duration::from_secs(10), || Ok(redis.listens_on(port).then_some(())))?;
    let mut socket = BufReader::new(TcpStream::connect(("127.0.0.1", port)).map_err(BenchError::io("connecting"))?);
    let request = format!("*5\r\n$4\r\nXADD\r\n$1\r\ns\r\n$1\r\n*\r\n$1\r\nv\r\n$128\r\n{}\r\n", "x".repeat(128));
    let (before, mut response) = (redis.cpu_time()?, String::new());
    for _ in 0..appends {
        response.clear();
        socket.get_mut().write_all(request.as_bytes()).map_err(BenchError::io("appending"))?;
        // The length of the new ID, then the ID.
        for _ in 0..2 {
            socket.read_line(&mut response).map_err(BenchError::io("reading an ID"))?;
            if !response.starts_with('$') {
                return Err(BenchError::protocol("an append that failed", response.as_bytes()));
            }
        }
    }
    Ok(redis.cpu_time()?.saturating_sub(before))
}
