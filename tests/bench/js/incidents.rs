//! What large streams, many streams, and the stops and pauses of servers cost the clients of a cluster.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Cluster, Error, Passage, Server};

use super::Storage;
use super::load::{beside, burst, under_load};
use super::publish::preload;
use super::replicated::{LONGEST_WAIT, restart, timed};
use super::setup::Client;
use super::steady::Steady;
use super::writer::Writer;
use crate::error::BenchError;
use crate::measure::{Figures, Latency, Memory, Span, whole};
use crate::round::scaled;
use crate::scenario::Goal;

const WORKER_WAIT: &str = "most seconds from a kill until the worker has the next message";
const LEADER_CHANGE: &str = "seconds from a step-down to an acknowledgement";
const LONGEST_WAIT_BEFORE: &str = "the same in the 20 s before";
const LONGEST_PING: &str = "most seconds for a PING";
const READ_RATIO: &str = "bytes read at a start / bytes on disk";
const FAILED: &str = "publishes that failed";
const LOST: &str = "messages that are missing or stored twice";
const PAUSE: &str = "most seconds without an acknowledgement";
const STOP: &str = "seconds for a clean stop";

/// The Go client's `Consume` asks again when it has missed two heartbeats of 15 s.
const WORKER_SILENCE_MAX: Duration = Duration::from_secs(30);
const WORKER_PULL: &[u8] = br#"{"batch":500,"expires":30000000000,"idle_heartbeat":15000000000}"#;

/// A scenario. The stream `S` exists, and the first server leads it.
#[derive(Clone, Copy, Debug)]
pub enum Incident {
    /// The leader is killed three times while a worker waits.
    WorkerFailover,
    /// A stream with a million subjects and 10,000 filtered consumers changes its leader.
    LeaderChange,
    /// A message is erased beside 200 streams with 1 GB.
    Erasure,
    /// A server with 200 streams and 100 MB starts after a kill.
    Start,
    /// Each server restarts twice under 5,000 publishes a second, half of them without a reply subject.
    Restarts,
    /// A server stops with 10,000 consumers that have just delivered a message.
    Stop {
        /// Those of their stream.
        replicas: u8,
    },
    /// All servers restart with a bucket of a million keys.
    Keys,
    /// 1,000 streams get 20 messages a second each.
    BusyStreams,
    /// Servers fall silent under 1,000 publishes a second, half of them without a reply subject.
    Silence(Silence),
}

/// Which servers are silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Silence {
    /// The leader pauses for 2.5 s.
    Leader,
    /// All servers do.
    All,
    /// Proxies between the servers hold all bytes for 3.25 s, to which TCP's backoff stretches an outage of 2.5 s.
    Outage,
    /// The leader pauses for 12 s, so it is replaced.
    LostLeader,
}

/// Returns the rows.
pub fn rows() -> [(&'static str, Incident, Goal); 13] {
    let limits = |limits| Goal { limits, ..Goal::default() };
    let change = limits(&[(LEADER_CHANGE, 0.5), (LONGEST_WAIT, 0.05), (LONGEST_PING, 0.05)]);
    let harmless = limits(&[(FAILED, 0.0), (LOST, 0.0)]);
    [
        ("cl.pause.leader", Incident::Silence(Silence::Leader), harmless),
        ("cl.pause.all", Incident::Silence(Silence::All), harmless),
        ("cl.pause.outage", Incident::Silence(Silence::Outage), harmless),
        ("cl.failover.silent", Incident::Silence(Silence::LostLeader), limits(&[(PAUSE, 4.5)])),
        ("cl.failover.worker", Incident::WorkerFailover, limits(&[(WORKER_WAIT, 1.0)])),
        ("cl.stepdown.consumers10000", Incident::LeaderChange, change),
        ("cl.erase1G", Incident::Erasure, limits(&[(LONGEST_WAIT, 0.05)])),
        ("cl.start.reads", Incident::Start, limits(&[(READ_RATIO, 2.0)])),
        ("cl.rolling5k", Incident::Restarts, limits(&[(FAILED, 0.0), (LOST, 0.0)])),
        ("cl.stop.consumers10000.r1", Incident::Stop { replicas: 1 }, limits(&[(STOP, 3.0)])),
        ("cl.stop.consumers10000.r3", Incident::Stop { replicas: 3 }, limits(&[(STOP, 3.0)])),
        ("cl.mem.keys1M", Incident::Keys, Goal { item_ratio: Some(0.6), ..Goal::default() }),
        ("cl.busy1000", Incident::BusyStreams, Goal { cpu_ratio: Some(0.3), p50_ratio: Some(1.0), ..Goal::default() }),
    ]
}

/// What a scenario works with.
pub struct Scene<'a> {
    /// Three servers.
    pub cluster: &'a mut Cluster,
    /// A client of the first one.
    pub client: Client,
    /// A publisher.
    pub writer: Writer,
    /// Fraction of the defined sizes.
    pub scale: f64,
}

type Named = Vec<(&'static str, f64)>;

impl Scene<'_> {
    /// Runs a scenario.
    pub fn run(mut self, incident: Incident) -> Result<Figures, BenchError> {
        let start = Instant::now();
        let named = match incident {
            Incident::WorkerFailover => self.fail_worker_over()?,
            Incident::LeaderChange => self.change_leader()?,
            Incident::Erasure => self.erase()?,
            Incident::Start => self.start()?,
            Incident::Restarts => self.restart_in_turn()?,
            Incident::Stop { replicas } => self.stop(replicas)?,
            Incident::Silence(silence) => self.fall_silent(silence)?,
            Incident::Keys => return self.restart_with_keys(),
            Incident::BusyStreams => return self.publish_to_all(),
        };
        timed(1, start.elapsed().as_secs_f64(), self.cluster, &named)
    }

    fn fail_worker_over(&mut self) -> Result<Named, BenchError> {
        let consumer = json!({"stream_name": "S", "config": {"durable_name": "W", "ack_policy": "explicit"}});
        self.cluster.api("CONSUMER.CREATE.S.W", &consumer)?;
        let mut longest = Duration::ZERO;
        for _ in 0..scaled(3, self.scale) {
            let info = self.cluster.api("CONSUMER.INFO.S.W", &Value::Null)?;
            let leader = info["cluster"]["leader"].as_str().and_then(Cluster::index).unwrap_or_default();
            self.writer.avoid(self.cluster.server(leader).address());
            let mut worker = self.cluster.client(self.cluster.other_than(leader))?;
            worker.set_patience(WORKER_SILENCE_MAX);
            let pull = |worker: &mut support::Client| {
                worker.send_request("$JS.API.CONSUMER.MSG.NEXT.S.W", &[], WORKER_PULL).map(drop)
            };
            pull(&mut worker)?;
            let mut pass_message = || {
                self.writer.write(burst().take(1))?;
                loop {
                    match worker.wait_for("a message", |message| message.status() != Some(100)) {
                        Ok(it) if it.status().is_none() => return Ok(worker.request(&it.reply, &[], b"+ACK")?),
                        Ok(_) | Err(Error::Deadline { .. }) => pull(&mut worker)?,
                        Err(error) => return Err(BenchError::from(error)),
                    }
                }
            };
            pass_message()?;
            let killed = Instant::now();
            self.cluster.kill(leader)?;
            pass_message()?;
            longest = longest.max(killed.elapsed());
            restart(self.cluster, leader)?;
        }
        Ok(vec![(WORKER_WAIT, longest.as_secs_f64())])
    }

    /// Creates the stream `O` with 10,000 consumers, which share its subjects evenly. Returns their number.
    fn create_orders(&mut self, replicas: u8, subjects: u64) -> Result<u64, BenchError> {
        let consumers = scaled(10_000, self.scale);
        let config = json!({"name": "O", "subjects": ["o.>"], "num_replicas": replicas, "max_consumers": consumers});
        self.cluster.create_stream(&config)?;
        self.client.request_all(consumers, |number| {
            let (name, filter) = (format!("C{number}"), format!("o.*.{number}"));
            let config = json!({"durable_name": name, "filter_subject": filter, "ack_policy": "explicit"});
            (format!("CONSUMER.CREATE.O.{name}"), json!({"stream_name": "O", "config": config}))
        })?;
        self.fill(scaled(subjects, self.scale), 128, |number| format!("o.{number}.{}", number % consumers))?;
        Ok(consumers)
    }

    fn fill(&mut self, count: u64, bytes: usize, subject: impl Fn(u64) -> String) -> Result<(), BenchError> {
        self.client.connection.send(b"SUB _INBOX.bench1234.* 1\r\n")?;
        preload(&mut self.client.connection, count, 1000, subject, &"x".repeat(bytes))
    }

    fn change_leader(&mut self) -> Result<Named, BenchError> {
        self.create_orders(3, 1_000_000)?;
        let (cluster, mut seconds, mut longest_ping) = (&*self.cluster, 0.0, Duration::ZERO);
        cluster.wait_current("O")?;
        let mut clients = (0..3).map(|index| cluster.client(index)).collect::<Result<Vec<_>, _>>()?;
        let ping = |is_done: &AtomicBool| {
            while !is_done.load(Ordering::Relaxed) {
                for client in &mut clients {
                    let sent = Instant::now();
                    client.flush()?;
                    longest_ping = longest_ping.max(sent.elapsed());
                }
                thread::sleep(Duration::from_millis(2));
            }
            Ok(())
        };
        let old = cluster.stream_leader("O")?;
        let step_down = || {
            let start = Instant::now();
            cluster.api("STREAM.LEADER.STEPDOWN.O", &Value::Null)?;
            let has_moved = || Ok((cluster.stream_leader("O")? != old).then_some(()));
            support::wait_until("another leader", Duration::from_secs(120), has_moved)?;
            Writer::new(vec![cluster.server(0).address()]).write(["o.last.0".to_owned()])?;
            seconds = start.elapsed().as_secs_f64();
            // What the new leader has put off counts for the other clients, too.
            thread::sleep(Duration::from_secs(3));
            Ok(())
        };
        let load = under_load(&mut self.writer, || beside(ping, step_down))?;
        Ok(vec![
            (LEADER_CHANGE, seconds),
            (LONGEST_WAIT, load.longest_seconds()),
            (LONGEST_PING, longest_ping.as_secs_f64()),
        ])
    }

    fn fill_streams(&mut self, messages: u64, bytes: usize) -> Result<(), BenchError> {
        self.client.create_numbered_streams(200)?;
        self.fill(scaled(messages, self.scale), bytes, |number| format!("i.{}", number % 200))
    }

    fn erase(&mut self) -> Result<Named, BenchError> {
        self.fill_streams(125_000, 8000)?;
        // The system still writes those messages to the disk, which would count as an effect of the erasure.
        rustix::fs::sync();
        let mut write_for = |seconds| {
            under_load(&mut self.writer, || {
                thread::sleep(Duration::from_secs(seconds));
                Ok(())
            })
        };
        // So does the host of a virtual machine.
        write_for(scaled(30, self.scale))?;
        let before = write_for(scaled(20, self.scale))?;
        // Our servers have erased the message when they have dropped these files.
        let logs = self.cluster.servers().iter().map(|server| server.folder().join("store/nats-rs/raft/log"));
        let files = logs.flat_map(std::fs::read_dir).flatten().flatten().map(|entry| entry.path());
        let files: Vec<_> = files.filter(|path| path.extension().is_some_and(|it| it == "raftlog")).collect();
        let load = under_load(&mut self.writer, || {
            self.cluster.api("STREAM.MSG.DELETE.I0", &json!({"seq": 1}))?;
            let are_dropped = || Ok(files.iter().all(|file| !file.exists()).then_some(()));
            support::wait_until("the erasure", Duration::from_secs(120), are_dropped)?;
            thread::sleep(Duration::from_secs(2));
            Ok(())
        })?;
        Ok(vec![(LONGEST_WAIT, load.longest_seconds()), (LONGEST_WAIT_BEFORE, before.longest_seconds())])
    }

    fn start(&mut self) -> Result<Named, BenchError> {
        self.fill_streams(100_000, 1000)?;
        self.cluster.kill(2)?;
        let stored = bytes_below(&self.cluster.server(2).folder().join("store"));
        restart(self.cluster, 2)?;
        Ok(vec![(READ_RATIO, whole(bytes_read(self.cluster.server(2))?) / whole(stored))])
    }

    fn restart_in_turn(&mut self) -> Result<Named, BenchError> {
        // Several, so that each server leads one.
        let steady = Steady { per_second: 5000, subjects: 3, reply_period: 2 };
        self.client.create_numbered_streams(steady.subjects)?;
        let (mut sent, mut failed, mut stored) = (0, 0, 0);
        for (_, index) in (0..scaled(6, self.scale)).zip((0..3).cycle()) {
            // A client whose own server stops loses what it has in flight, whatever the cluster does.
            let address = self.cluster.server((index + 1) % 3).address();
            let publish = |is_done: &AtomicBool| steady.run(address, || is_done.load(Ordering::Relaxed));
            let outcome = beside(publish, || {
                thread::sleep(Duration::from_millis(500));
                self.cluster.stop(index)?;
                restart(self.cluster, index)?;
                Ok(self.cluster.wait_ready()?)
            })?;
            (sent, failed) = (sent + outcome.sent, failed + outcome.failed);
        }
        for number in 0..steady.subjects {
            stored += self.cluster.wait_current(&format!("I{number}"))?["state"]["messages"].as_u64().unwrap_or(0);
        }
        Ok(vec![(FAILED, whole(failed)), (LOST, whole(sent.abs_diff(stored)))])
    }

    fn fall_silent(&mut self, silence: Silence) -> Result<Named, BenchError> {
        let steady = Steady { per_second: 1000, subjects: 1, reply_period: 2 };
        self.client.create_numbered_streams(steady.subjects)?;
        self.cluster.wait_current("I0")?;
        let leader = self.cluster.stream_leader("I0")?;
        let address = self.cluster.server(self.cluster.other_than(leader)).address();
        // It waits until that server has the interest of the stream.
        Writer::new(vec![address]).write(["i.0".to_owned()])?;
        let (paused, millis) = match silence {
            Silence::Leader => (vec![leader], 2500),
            Silence::All => (vec![0, 1, 2], 2500),
            Silence::Outage => (Vec::new(), 3250),
            Silence::LostLeader => (vec![leader], 12_000),
        };
        let publish = |is_done: &AtomicBool| steady.run(address, || is_done.load(Ordering::Relaxed));
        let outcome = beside(publish, || {
            thread::sleep(Duration::from_secs(1).mul_f64(self.scale.min(1.0)));
            paused.iter().try_for_each(|index| self.cluster.pause(*index))?;
            if silence == Silence::Outage {
                for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
                    self.cluster.set_passage(from, to, Passage::Held);
                }
            }
            thread::sleep(Duration::from_millis(scaled(millis, self.scale)));
            self.cluster.heal();
            paused.iter().try_for_each(|index| self.cluster.resume(*index))?;
            thread::sleep(Duration::from_secs(3).mul_f64(self.scale.min(1.0)));
            Ok(())
        })?;
        let stored = self.cluster.wait_current("I0")?["state"]["messages"].as_u64().unwrap_or(0);
        Ok(vec![
            (FAILED, whole(outcome.failed)),
            (LOST, whole((outcome.sent + 1).abs_diff(stored))),
            (PAUSE, whole(outcome.longest_gap_nanos) / 1e9),
        ])
    }

    fn stop(&mut self, replicas: u8) -> Result<Named, BenchError> {
        let consumers = self.create_orders(replicas, 10_000)?;
        self.client.request_all(consumers, |number| (format!("CONSUMER.MSG.NEXT.O.C{number}"), json!({"batch": 1})))?;
        let leader = self.cluster.stream_leader("O")?;
        let (server, start) = (self.cluster.server_mut(leader), Instant::now());
        server.signal(rustix::process::Signal::TERM)?;
        server.wait_exit(Duration::from_secs(300))?;
        let seconds = start.elapsed().as_secs_f64();
        self.cluster.restart(leader)?;
        Ok(vec![(STOP, seconds)])
    }

    fn restart_with_keys(&mut self) -> Result<Figures, BenchError> {
        let keys = scaled(1_000_000, self.scale);
        self.client.create_stream_with("KV_b", "$KV.b.>", Storage::File, "\"max_msgs_per_subject\":1")?;
        self.fill(keys, 128, |number| format!("$KV.b.k{number:07}"))?;
        self.cluster.wait_current("KV_b")?;
        (0..3).try_for_each(|index| self.cluster.stop(index))?;
        (0..2).try_for_each(|index| self.cluster.restart(index))?;
        restart(self.cluster, 2)?;
        self.writer.write(["$KV.b.k0000000".to_owned()])?;
        self.cluster.wait_current("KV_b")?;
        let span = Span::begin_all(self.cluster.servers())?;
        thread::sleep(Duration::from_secs(12));
        let resident = self.cluster.servers().iter().map(|server| server.process().resident_bytes());
        let memory = Memory { before_bytes: 0, after_bytes: resident.sum::<Result<_, _>>()?, items: 3 * keys };
        Ok(Figures { memory: Some(memory), ..span.end(keys)? })
    }

    fn publish_to_all(&mut self) -> Result<Figures, BenchError> {
        let streams = scaled(1000, self.scale);
        self.client.create_numbered_streams(streams)?;
        self.writer.write((0..streams).map(|number| format!("i.{number}")))?;
        let steady = Steady { per_second: 20 * streams, subjects: streams, reply_period: 1 };
        let (span, end) = (Span::begin_all(self.cluster.servers())?, Instant::now() + Duration::from_secs(10));
        let outcome = steady.run(self.cluster.server(0).address(), || Instant::now() >= end)?;
        let figures = span.end(outcome.nanos.len() as u64)?;
        Ok(Figures { latency: Latency::of(outcome.nanos), named: vec![(FAILED, whole(outcome.failed))], ..figures })
    }
}

fn bytes_below(directory: &Path) -> u64 {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.map(|path| if path.is_dir() { bytes_below(&path) } else { path.metadata().map_or(0, |it| it.len()) }).sum()
}

/// Returns what the process has read, also from the page cache.
fn bytes_read(server: &Server) -> Result<u64, BenchError> {
    let text = std::fs::read(format!("/proc/{}/io", server.process().id())).map_err(BenchError::io("reading /proc"))?;
    super::setup::number_behind(&text, b"rchar: ").ok_or_else(|| BenchError::protocol("no count of reads", &text))
}
