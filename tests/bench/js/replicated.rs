//! cl.r3: streams with a replica on each of three servers. CPU time and memory are those of all servers.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use support::{Cluster, Implementation, Server};

use super::incidents::{self, Incident, Scene, Silence};
use super::load::{burst, under_load};
use super::setup::Client;
use super::writer::Writer;
use super::{ApiTask, JsWork, Publish, SlowDisk, Storage, Subjects, Sync, Task};
use crate::error::BenchError;
use crate::measure::{Figures, Memory, Span};
use crate::round::{Round, scaled};
use crate::scenario::{Goal, Scenario, Work};
use crate::summary::median;

const MEDIAN_FAILOVER: &str = "median seconds from a kill to an acknowledgement";
const WORST_FAILOVER: &str = "most seconds from a kill to an acknowledgement";
const IDLE_CORES: &str = "cores while idle";
const ALL_LED: &str = "seconds from a kill until all streams have a leader";
const ALL_ACKNOWLEDGED: &str = "seconds from a kill until all streams have acknowledged";
pub(super) const LONGEST_WAIT: &str = "most seconds without an acknowledgement";
const CATCH_UP: &str = "seconds to catch up";
const P99_BEFORE: &str = "p99 before the catch-up, in µs";
const P99_GROWTH: &str = "p99 during the catch-up / before";
const DISTURBED_P99_GROWTH: &str = "p99 during the catch-up / before, in rounds that the host has disturbed";
const STOLEN_BEFORE: &str = "stolen cores before the catch-up";
const STOLEN_DURING: &str = "stolen cores during the catch-up";

/// How long replicas may take to be current.
const CURRENT_PATIENCE: Duration = Duration::from_secs(300);

/// What is done with three servers.
#[derive(Clone, Copy, Debug)]
pub enum ReplicatedTask {
    /// What is also done with one server. The client's server is the leader.
    Plain(Sync, Task),
    /// A scenario with streams of its own.
    Incident(Incident),
    /// The leader is killed and restarted.
    Failover {
        /// How often. nats-server, which takes seconds for each, gets a tenth.
        kills: u64,
    },
    /// Streams without traffic; then one server is killed.
    Idle { streams: u64 },
    /// The servers are stopped and started in turn, under load.
    RollingRestart {
        /// How many restarts in all.
        steps: u64,
    },
    /// A server returns, under load.
    CatchUp {
        /// How many messages of 64 KiB it has missed.
        messages: u64,
    },
}

/// Returns the rows.
pub fn scenarios() -> Vec<Scenario> {
    use ReplicatedTask::{CatchUp, Failover, Idle, Plain, RollingRestart};
    use Sync::{Always, Defaults, Lazy};
    let publish = |subjects, window, messages| {
        Task::Publish(Publish { window, payload_bytes: 128, subjects, messages, bound: Duration::from_secs(10) })
    };
    let one = |window, messages| publish(Subjects::One, window, messages);
    let cpu = |ratio| Goal { cpu_ratio: Some(ratio), ..Goal::default() };
    let limits = |limits| Goal { limits, ..Goal::default() };
    let creating = Goal { time_ratio: Some(1.0 / 3.0), item_ratio: Some(1.0 / 3.0), ..Goal::default() };
    let idle = Goal { item_bytes: Some(16.0 * 1024.0), ..limits(&[(IDLE_CORES, 0.05), (ALL_ACKNOWLEDGED, 3.0)]) };
    [
        ("cl.r3.async256", Plain(Defaults, one(256, 300_000)), cpu(0.28)),
        ("cl.r3.async1000", Plain(Defaults, one(1000, 300_000)), cpu(0.35)),
        ("cl.r3.sync", Plain(Lazy, one(1, 10_000)), cpu(0.4)),
        ("cl.r3.async256.always", Plain(Always, one(256, 100_000)), cpu(0.2)),
        ("cl.r3.async1000.always", Plain(Always, one(1000, 100_000)), cpu(0.2)),
        ("cl.r3.sync.always", Plain(Always, one(1, 3_000)), cpu(0.5)),
        ("cl.r3.pull100.ack", Plain(Defaults, Task::Pull { batch: 100, has_acks: true, messages: 150_000 }), cpu(0.4)),
        ("cl.r3.ordered", Plain(Defaults, Task::Push { is_ordered: true, messages: 500_000 }), cpu(0.4)),
        ("cl.r3.kv.put100", Plain(Defaults, publish(Subjects::Keys, 100, 100_000)), cpu(0.4)),
        ("cl.r3.kv.get1", Plain(Defaults, Task::Get { window: 1, messages: 20_000 }), cpu(0.4)),
        ("cl.r3.kv.get64", Plain(Defaults, Task::Get { window: 64, messages: 200_000 }), cpu(0.4)),
        ("cl.r3.streams1000", Plain(Defaults, Task::Api(ApiTask::Streams { count: 1_000 })), creating),
        ("cl.failover", Failover { kills: 100 }, limits(&[(MEDIAN_FAILOVER, 0.5), (WORST_FAILOVER, 1.5)])),
        ("cl.idle5000", Idle { streams: 5_000 }, idle),
        ("cl.idle50000", Idle { streams: 50_000 }, limits(&[(IDLE_CORES, 0.05), (ALL_LED, 5.0)])),
        ("cl.rolling", RollingRestart { steps: 9 }, limits(&[(LONGEST_WAIT, 1.0)])),
        ("cl.catchup2G", CatchUp { messages: 32_768 }, limits(&[(P99_GROWTH, 2.0)])),
    ]
    .into_iter()
    .chain(incidents::rows().map(|(name, incident, goal)| (name, ReplicatedTask::Incident(incident), goal)))
    .map(|(name, task, goal)| Scenario { name, work: Work::Replicated(task), is_tls: false, goal })
    .collect()
}

impl ReplicatedTask {
    /// Starts the servers and runs the task.
    ///
    /// # Errors
    /// Any error of a socket or a server; a stream that lacks acknowledged messages.
    pub fn run(self, implementation: Implementation, number: u64, scale: f64) -> Result<Figures, BenchError> {
        let sync = if let Self::Plain(sync, _) = self { sync } else { Sync::Defaults };
        let disk = SlowDisk::of(sync)?;
        let preload = disk.preload();
        let mut launch = Cluster::launch(implementation, 3).jetstream(sync.option(implementation));
        if matches!(self, Self::Incident(Incident::Silence(Silence::Outage))) {
            launch = launch.behind_proxies();
        }
        let cluster = &mut launch.adjust(move |_, launch| preload(launch)).start()?;
        let servers = cluster.servers();
        let round = &Round { server: &servers[0], peers: &servers[1..], tls: None, websocket: None, number, scale };
        if let Self::Plain(sync, task) = self {
            return JsWork { storage: Storage::File, sync, task }.run(round);
        }
        let mut client = Client::open(round)?;
        client.create_stream("S", "s.>", Storage::File)?;
        let mut writer = Writer::new(servers.iter().map(Server::address).collect());
        let figures = match self {
            Self::Plain(..) => unreachable!("it has returned"),
            Self::Incident(incident) => return Scene { cluster, client, writer, scale }.run(incident),
            Self::Failover { kills } if implementation == Implementation::NatsServer => {
                fail_over(cluster, &mut writer, scaled(kills, scale / 10.0))?
            }
            Self::Failover { kills } => fail_over(cluster, &mut writer, scaled(kills, scale))?,
            Self::Idle { streams } => return idle(cluster, client, writer, scaled(streams, scale)),
            Self::RollingRestart { steps } => restart_in_turn(cluster, &mut writer, scaled(steps, scale))?,
            Self::CatchUp { messages } => catch_up(cluster, &mut writer, scaled(messages, scale))?,
        };
        let (stored, expected) = (cluster.wait_current("S")?["state"]["messages"].take(), writer.written);
        if stored != expected {
            let text = format!("{stored} messages where {expected} were acknowledged");
            return Err(BenchError::protocol("a stream with", text.as_bytes()));
        }
        Ok(figures)
    }
}

/// Starts a server again, and waits until it reports itself healthy and the leader reports it as current.
pub(super) fn restart(cluster: &mut Cluster, index: usize) -> Result<(), BenchError> {
    cluster.restart(index)?;
    let start = Instant::now();
    while !cluster.server(index).monitor("/healthz").is_ok_and(|response| response.status == 200) {
        if start.elapsed() > CURRENT_PATIENCE {
            return Err(BenchError::TooSlow { what: "a healthy server", bound: CURRENT_PATIENCE });
        }
        thread::sleep(Duration::from_millis(50));
    }
    Ok(cluster.wait_current("S").map(drop)?)
}

/// Returns the figures of a task that restarts servers, and so has no CPU time.
pub(super) fn timed(
    count: u64,
    seconds: f64,
    cluster: &Cluster,
    named: &[(&'static str, f64)],
) -> Result<Figures, BenchError> {
    let ended = Span::begin_all(cluster.servers())?.end(count)?;
    Ok(Figures { wall_seconds: seconds, cpu_seconds: 0.0, other_load_cores: 0.0, named: named.to_vec(), ..ended })
}

fn fail_over(cluster: &mut Cluster, writer: &mut Writer, kills: u64) -> Result<Figures, BenchError> {
    let mut seconds = Vec::new();
    for _ in 0..kills {
        let leader = cluster.stream_leader("S")?;
        writer.avoid(cluster.server(leader).address());
        (0..20).try_for_each(|_| writer.write(burst()).map(drop))?;
        let killed = Instant::now();
        cluster.kill(leader)?;
        writer.write(burst().take(1))?;
        seconds.push(killed.elapsed().as_secs_f64());
        restart(cluster, leader)?;
    }
    let (sum, worst) = (seconds.iter().sum(), seconds.iter().copied().fold(0.0, f64::max));
    timed(kills, sum, cluster, &[(MEDIAN_FAILOVER, median(seconds).unwrap_or_default()), (WORST_FAILOVER, worst)])
}

fn idle(cluster: &mut Cluster, mut client: Client, mut writer: Writer, streams: u64) -> Result<Figures, BenchError> {
    let servers = cluster.servers();
    let resident = || servers.iter().map(|server| server.process().resident_bytes()).sum::<support::Result<u64>>();
    let before_bytes = resident()?;
    client.create_numbered_streams(streams)?;
    let span_time = Duration::from_millis(2 * streams.clamp(500, 5000));
    // At full size 45 s: new replicas compare their digests after 20 s, free their buffers 10 s later, and the allocator
    // returns that memory after 10 s more.
    thread::sleep(span_time * 9 / 2);
    let span = Span::begin_all(servers)?;
    thread::sleep(span_time);
    let figures = span.end(streams)?;
    let memory = Some(Memory { before_bytes, after_bytes: resident()?, items: 3 * streams });
    let report = cluster.monitor(2, "/jsz?streams=true&stream-leader-only=true")?;
    let accounts = report["account_details"].as_array().into_iter().flatten();
    let led = accounts.filter_map(|account| account["stream_detail"].as_array()).flatten();
    let mut leaderless: BTreeSet<_> = led.filter_map(|stream| stream["name"].as_str()).collect();
    let mut observer = cluster.client(0)?;
    let elections = observer.subscribe("$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.*")?;
    observer.set_patience(CURRENT_PATIENCE);
    // The subscription has to reach the other server.
    thread::sleep(Duration::from_secs(1));
    let killed = Instant::now();
    cluster.kill(2)?;
    while !leaderless.is_empty() {
        leaderless.remove(observer.next(&elections)?.subject.rsplit('.').next().unwrap_or_default());
    }
    let all_led = killed.elapsed().as_secs_f64();
    writer.write((0..streams).map(|number| format!("i.{number}")))?;
    let cores = figures.cpu_seconds / figures.wall_seconds;
    let named = vec![(IDLE_CORES, cores), (ALL_LED, all_led), (ALL_ACKNOWLEDGED, killed.elapsed().as_secs_f64())];
    Ok(Figures { memory, named, ..figures })
}

fn restart_in_turn(cluster: &mut Cluster, writer: &mut Writer, steps: u64) -> Result<Figures, BenchError> {
    let start = Instant::now();
    let load = under_load(writer, || {
        for (_, index) in (0..steps).zip((0..3).cycle()) {
            thread::sleep(Duration::from_millis(500));
            cluster.stop(index)?;
            restart(cluster, index)?;
        }
        Ok(())
    })?;
    let figures = timed(steps, start.elapsed().as_secs_f64(), cluster, &[(LONGEST_WAIT, load.longest_seconds())])?;
    Ok(Figures { latency: load.latency(), ..figures })
}

fn catch_up(cluster: &mut Cluster, writer: &mut Writer, messages: u64) -> Result<Figures, BenchError> {
    // At full size 20 s, about as long as the catch-up: a short sample misses the rare delays that the disk has anyway.
    let usual_time = Duration::from_micros(600 * messages).max(Duration::from_secs(1));
    let write_undisturbed = |writer: &mut Writer, span: Duration, attempts: usize| {
        let mut write = || {
            under_load(writer, || {
                thread::sleep(span);
                Ok(())
            })
        };
        (1..attempts).try_fold(write()?, |load, _| if load.is_disturbed() { write() } else { Ok(load) })
    };
    let before = write_undisturbed(writer, usual_time, 4)?;
    cluster.kill(2)?;
    writer.write_large("s.large", messages)?;
    // The system still writes those messages to the disk, which would count as an effect of the catch-up.
    rustix::fs::sync();
    write_undisturbed(writer, usual_time / 4, 8)?;
    let start = Instant::now();
    let during = under_load(writer, || restart(cluster, 2))?;
    let seconds = start.elapsed().as_secs_f64();
    let [p99_before, p99_during] = [&before, &during].map(|load| load.latency().map_or(f64::NAN, |it| it.p99));
    let is_disturbed = before.is_disturbed() || during.is_disturbed();
    let named = [
        (CATCH_UP, seconds),
        (LONGEST_WAIT, during.longest_seconds()),
        (P99_BEFORE, p99_before),
        (STOLEN_BEFORE, before.stolen_cores),
        (STOLEN_DURING, during.stolen_cores),
        (if is_disturbed { DISTURBED_P99_GROWTH } else { P99_GROWTH }, p99_during / p99_before),
    ];
    Ok(Figures { latency: during.latency(), ..timed(messages, seconds, cluster, &named)? })
}
