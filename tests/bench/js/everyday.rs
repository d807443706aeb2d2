//! daily: the loads of most applications, with the defaults of both servers. Only ours syncs before it acknowledges.
//! slow: some of them on a network volume.

use std::time::Duration;

use super::slow_disk::MEAN_WAIT;
use super::{JsWork, Publish, ReplicatedTask, Storage, Subjects, Sync, Task};
use crate::scenario::{Goal, Scenario, Work};

const NETWORK_VOLUME: Sync = Sync::Slow(Duration::from_millis(2));

/// Returns the rows.
pub fn scenarios() -> Vec<Scenario> {
    let alone = |task| Work::JetStream(JsWork { storage: Storage::File, sync: Sync::Defaults, task });
    let replicated = |task| Work::Replicated(ReplicatedTask::Plain(Sync::Defaults, task));
    let slow = |task| Work::JetStream(JsWork { storage: Storage::File, sync: NETWORK_VOLUME, task });
    let slow_replicated = |task| Work::Replicated(ReplicatedTask::Plain(NETWORK_VOLUME, task));
    let publish = |subjects, window, messages| {
        Task::Publish(Publish { window, payload_bytes: 128, subjects, messages, bound: Duration::from_secs(10) })
    };
    let fifty = |has_own_stream, messages| Task::Publishers { count: 50, has_own_stream, messages };
    // The times of nats-server's rate, and the share of its CPU time.
    let goal = |rate: f64, cpu| Goal { time_ratio: Some(1.0 / rate), cpu_ratio: Some(cpu), ..Goal::default() };
    // A sync of 90 µs and nats-server's round trip of 60 µs, and 15 % more.
    let one_sync = Goal { time_ratio: Some((90.0 + 60.0) * 1.15 / 60.0), ..Goal::default() };
    // A sync takes 2.2 ms with the disk's own time. A message may wait for 1.3 of them, or 1.5 with replicas.
    let slow_sync = Goal { limits: &[(MEAN_WAIT, 2.2 * 1.3)], ..Goal::default() };
    let slow_quorum = Goal { limits: &[(MEAN_WAIT, 2.2 * 1.5)], ..Goal::default() };
    [
        ("daily.pub50.streams50", alone(fifty(true, 100_000)), goal(1.1, 0.7)),
        ("daily.pub50", alone(fifty(false, 150_000)), goal(1.3, 0.5)),
        ("daily.pub1", alone(publish(Subjects::One, 1, 10_000)), one_sync),
        ("daily.r3.pub50.streams50", replicated(fifty(true, 40_000)), goal(2.0, 0.4)),
        ("daily.r3.pub50", replicated(fifty(false, 80_000)), goal(1.0, 1.0)),
        ("daily.r3.pub1", replicated(publish(Subjects::One, 1, 5_000)), goal(0.8, 0.6)),
        ("daily.workers16", alone(Task::Workers { count: 16, messages: 100_000 }), goal(1.6, 0.45)),
        ("daily.kv.put100", alone(publish(Subjects::Keys, 100, 200_000)), goal(1.4, 0.4)),
        ("daily.kv.get1", alone(Task::Get { window: 1, messages: 40_000 }), goal(1.5, 0.4)),
        ("daily.pull100", alone(Task::Pull { batch: 100, has_acks: true, messages: 300_000 }), goal(2.5, 0.25)),
        ("daily.ordered", alone(Task::Push { is_ordered: true, messages: 1_000_000 }), goal(2.5, 0.25)),
        ("slow.pub1", slow(publish(Subjects::One, 1, 2_000)), slow_sync),
        ("slow.pub50", slow(fifty(false, 60_000)), slow_sync),
        ("slow.pub50.streams50", slow(fifty(true, 60_000)), slow_sync),
        ("slow.async256", slow(publish(Subjects::One, 256, 300_000)), slow_sync),
        ("slow.r3.pub1", slow_replicated(publish(Subjects::One, 1, 2_000)), slow_quorum),
        ("slow.r3.pub50", slow_replicated(fifty(false, 40_000)), slow_quorum),
        ("slow.r3.pub50.streams50", slow_replicated(fifty(true, 40_000)), slow_quorum),
    ]
    .map(|(name, work, goal)| Scenario { name, work, is_tls: false, goal })
    .into()
}
