//! Random work with delayed commits, failovers, snapshots and crashes, on all kinds of streams.
//!
//! [`Cluster`] compares the replicas after every entry. The checks here use only the log and what clients have seen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jetstream::Purged;
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_api::{DiscardPolicy, RetentionPolicy, StreamConfig};
use store::{Position, StoredMessage, header_value};

use crate::clients::Clients;
use crate::cluster::{Cluster, config, text};
use crate::picture::Picture;
use crate::seeds;

const SUBJECTS: [&str; 4] = ["s.a", "s.b", "s.c", "s.d"];
const STEPS: usize = 260;
const EXPLICIT: &str = r#""ack_policy":"explicit""#;

fn header(message: &StoredMessage, name: &str) -> Option<String> {
    header_value(&message.headers, name).map(text)
}

struct Run {
    cluster: Cluster,
    clients: Clients,
    config: StreamConfig,
    /// Sequences that a request may have removed.
    asked_away: BTreeSet<u64>,
    /// Deletions and purges that wait for their response, with the term in which they were made.
    deletions: Vec<(u64, Position, u64)>,
    purges: Vec<(u64, Purged)>,
    /// Sequences whose deletion was confirmed.
    deleted: BTreeSet<u64>,
    has_requests: bool,
}

impl Run {
    fn new(config: StreamConfig, has_requests: bool, seed: u64) -> Self {
        let (mut cluster, mut clients) = (Cluster::new(&config, seed), Clients::default());
        if config.retention == RetentionPolicy::Limits {
            clients.add_reader(&mut cluster, "one", r#""ack_policy":"explicit","deliver_policy":"new""#);
            clients.add_reader(&mut cluster, "two", r#""ack_policy":"all","filter_subject":"s.a""#);
        } else {
            let filters =
                if config.retention == RetentionPolicy::Interest { r#""s.a","s.b""# } else { r#""s.b","s.c","s.d""# };
            clients.add_reader(&mut cluster, "one", &format!(r#"{EXPLICIT},"filter_subjects":[{filters}]"#));
            clients.add_reader(&mut cluster, "two", &format!(r#"{EXPLICIT},"filter_subject":"s.a""#));
        }
        cluster.settle();
        cluster.splits_entries = true;
        let (asked_away, deleted) = (BTreeSet::new(), BTreeSet::new());
        Self { cluster, clients, config, asked_away, deletions: Vec::new(), purges: Vec::new(), deleted, has_requests }
    }

    fn step(&mut self) {
        let (cluster, clients) = (&mut self.cluster, &mut self.clients);
        let (name, server) = (["one", "two"][cluster.below(2)], cluster.below(3));
        match cluster.below(20) {
            0..3 => cluster.snapshot(server),
            3 => cluster.crash(server),
            _ => {}
        }
        match cluster.below(100) {
            0..24 => self.publish(),
            24..30 => clients.retry(cluster),
            30..45 => _ = cluster.propose(),
            45..61 => _ = cluster.commit(),
            // An entry that the log has for itself, such as a change of members.
            61 => cluster.push(Vec::new()),
            62..68 => {
                let (server, index) = (cluster.below(3), cluster.below(cluster.pictures.len() + 1));
                cluster.follow(server, index);
            }
            68..71 => {
                let (kept, server) = (cluster.below(4), cluster.below(3));
                cluster.fail_over(kept, server);
            }
            71..77 => Clients::pull(cluster, name, 3),
            77..88 => {
                let reader = &clients.readers[name];
                let open: Vec<u64> =
                    reader.delivered.keys().copied().filter(|seq| !reader.confirmed.contains(seq)).collect();
                if let Some(seq) = open.get(cluster.below(open.len().max(1))) {
                    let is_confirmed = cluster.below(4) > 0;
                    clients.acknowledge(cluster, name, *seq, is_confirmed);
                }
            }
            88..96 => {
                let span = Duration::from_millis(cluster.rng.below(1200));
                cluster.pass(span);
            }
            _ if self.has_requests => self.request(),
            _ => {}
        }
        self.receive();
    }

    fn publish(&mut self) {
        let (cluster, config) = (&mut self.cluster, &self.config);
        let (subject, len) = (SUBJECTS[cluster.below(4)], 1 + cluster.below(60));
        let later = cluster.now().wall + Duration::from_secs(2);
        let headers = match cluster.below(20) {
            _ if config.allow_msg_counter => return self.clients.publish(cluster, &[(subject, "Nats-Incr: 1", 0)]),
            0..8 if config.allow_atomic => {
                return self.clients.publish(cluster, &[(subject, "", len), ("s.b", "", 5), ("s.a", "", 9)]);
            }
            0..4 if config.allow_msg_schedules => {
                let headers = format!("Nats-Schedule: @at {later}\r\nNats-Schedule-Target: s.fired");
                let subject = format!("s.once.{}", cluster.rng.next_u64());
                return self.clients.publish(cluster, &[(&subject, &headers, len)]);
            }
            4 if config.allow_msg_schedules => {
                let headers = "Nats-Schedule: @every 3s\r\nNats-Schedule-Target: s.fired\r\nNats-Schedule-Rollup: sub";
                return self.clients.publish(cluster, &[("s.often", headers, len)]);
            }
            0..7 if config.allow_msg_ttl => "Nats-TTL: 2s",
            7 if config.allow_msg_ttl => "Nats-TTL: never",
            8..12 if config.allow_rollup_hdrs => "Nats-Rollup: sub",
            12 if config.allow_rollup_hdrs && self.has_requests => "Nats-Rollup: all",
            _ => "",
        };
        self.clients.publish(cluster, &[(subject, headers, len)]);
    }

    /// Deletes, purges, or changes the stream or its consumers.
    fn request(&mut self) {
        let cluster = &mut self.cluster;
        let last = cluster.stream().last_seq();
        let seq = last.saturating_sub(cluster.rng.below(12)).max(1);
        match cluster.below(10) {
            0..4 => {
                let request = MsgDeleteRequest { seq, no_erase: seq.is_multiple_of(2) };
                if let Ok(position) = cluster.lead(|leader, context| leader.stream().delete_message(request, context)) {
                    self.asked_away.insert(seq);
                    self.deletions.push((cluster.term, position, seq));
                }
            }
            4..7 => {
                let filter = ["", "s.a", "s.*"][cluster.below(3)].to_owned();
                let (seq, keep) = [(0, 0), (seq.min(last), 0), (0, 3)][cluster.below(3)];
                let request = PurgeRequest { seq, keep, filter };
                let purged = cluster.lead(|leader, context| leader.stream().purge(&request, context)).expect("allowed");
                self.asked_away.extend(1..if seq == 0 { last + 1 } else { seq });
                self.purges.push((cluster.term, purged));
            }
            7 => {
                let mut config = cluster.stream().config().clone();
                config.compression = serde_json::from_str([r#""s2""#, r#""none""#][cluster.below(2)]).expect("valid");
                cluster.lead(|leader, context| leader.stream().update(config, context)).expect("allowed");
            }
            8 if self.config.retention == RetentionPolicy::Limits => {
                let (config, now) = (crate::cluster::consumer("other", EXPLICIT), cluster.now().wall);
                cluster.lead(|leader, context| leader.add_consumer(config, now, context)).expect("the disk works");
            }
            _ => {
                _ = cluster
                    .lead(|leader, context| leader.stream().delete_consumer("other", context))
                    .expect("the disk works")
            }
        }
    }

    fn receive(&mut self) {
        self.clients.receive(&mut self.cluster);
        let term = self.cluster.term;
        let stream = self.cluster.stream();
        let done = self.deletions.extract_if(.., |(of, position, _)| *of == term && stream.is_durable(*position));
        self.deleted.extend(done.map(|(_, _, seq)| seq));
        self.purges.retain(|(of, purged)| *of == term && !stream.is_durable(purged.position));
        let picture = self.cluster.picture();
        assert_eq!(self.deleted.iter().find(|seq| picture.has(**seq)), None, "a deleted message exists");
    }

    /// Lets everything end, on a leader that has taken over.
    fn finish(&mut self) {
        self.cluster.fail_over(1, usize::try_from(self.cluster.term % 3).expect("small"));
        self.clients.finish_publishing(&mut self.cluster);
        self.check_history();
        for _ in 0..3 {
            self.cluster.pass(Duration::from_secs(4));
            self.cluster.settle();
            for name in ["one", "two"] {
                self.check_pending(name);
                Clients::pull(&mut self.cluster, name, 10_000);
                self.receive();
                let reader = &self.clients.readers[name];
                let open: Vec<u64> =
                    reader.delivered.keys().copied().filter(|seq| !reader.confirmed.contains(seq)).collect();
                open.into_iter().for_each(|seq| self.clients.acknowledge(&mut self.cluster, name, seq, true));
                self.cluster.settle();
                self.receive();
            }
        }
        let picture = self.cluster.picture().clone();
        for message in picture.messages.iter().filter(|message| self.is_wanted("one", message)) {
            assert!(self.clients.readers["one"].acked.contains(&message.seq), "{} was never delivered", message.seq);
        }
        if self.config.retention != RetentionPolicy::Limits {
            assert_eq!(picture.messages, [], "acknowledged messages stay");
        }
        self.check_history();
        self.check_schedules();
        self.cluster.pictures.windows(2).for_each(|pair| self.check_step(&pair[0], &pair[1]));
    }

    fn is_wanted(&self, name: &str, message: &StoredMessage) -> bool {
        let subject = text(&message.subject);
        match (name, self.config.retention) {
            ("two", _) => subject == "s.a",
            (_, RetentionPolicy::Limits) => true,
            (_, RetentionPolicy::Interest) => subject == "s.a" || subject == "s.b",
            (_, RetentionPolicy::WorkQueue) => subject != "s.a",
        }
    }

    /// Compares what the leader reports of a consumer with what is committed.
    fn check_pending(&mut self, name: &str) {
        let info = self.cluster.lead(|leader, context| {
            leader.stream().with_consumer(name, context, |consumer, upstream, context| consumer.info(upstream, context))
        });
        let (info, picture) = (info.expect("it exists"), self.cluster.picture());
        let state = &picture.consumers.iter().find(|consumer| consumer.1 == name).expect("it exists").4;
        let is_ahead =
            |message: &&StoredMessage| message.seq > state.delivered.stream_seq && self.is_wanted(name, message);
        assert_eq!(
            (info.delivered.stream_seq, info.ack_floor.stream_seq, info.num_ack_pending, info.num_pending),
            (
                state.delivered.stream_seq,
                state.ack_floor.stream_seq,
                state.pending.len() as u64,
                picture.messages.iter().filter(is_ahead).count() as u64
            )
        );
    }

    /// No ID is stored twice, every acknowledged message was stored, batches are whole, and counters count.
    fn check_history(&self) {
        let (history, mut stored, mut counters) = (&self.cluster.history, BTreeMap::new(), BTreeMap::new());
        for message in history.values() {
            if let Some(id) = header(message, "Nats-Msg-Id") {
                assert_eq!(stored.insert(id, message.seq), None, "{} repeats an ID", message.seq);
            }
            if let Some(batch) = header(message, "Nats-Batch-Id")
                && header(message, "Nats-Batch-Commit").is_none()
            {
                assert_eq!(history.get(&(message.seq + 1)).and_then(|next| header(next, "Nats-Batch-Id")), Some(batch));
            }
            if self.config.allow_msg_counter {
                let count = counters.entry(&message.subject).or_insert(0);
                *count += 1;
                assert_eq!(text(&message.payload), format!(r#"{{"val":"{count}"}}"#));
            }
        }
        for (id, seq) in &self.clients.acknowledged {
            let is_skipped = self.config.retention == RetentionPolicy::Interest && !history.contains_key(seq);
            assert_eq!(stored.get(id), (!is_skipped).then_some(seq), "{id}");
        }
    }

    /// Each schedule fires once for each of its times.
    fn check_schedules(&self) {
        let (history, mut fired) = (&self.cluster.history, BTreeSet::new());
        let mut often = 0;
        for message in history.values() {
            often = if message.subject == b"s.often" { message.seq } else { often };
            if let Some(scheduler) = header(message, "Nats-Scheduler") {
                let of = if scheduler == "s.often" { often } else { 0 };
                assert!(
                    fired.insert((scheduler, of, header(message, "Nats-Schedule-Next"))),
                    "{} fires again",
                    message.seq
                );
            }
        }
        for schedule in history.values().filter(|message| message.subject.starts_with(b"s.once")) {
            assert!(
                fired.contains(&(text(&schedule.subject), 0, Some("purge".to_owned()))),
                "{} never fires",
                schedule.seq
            );
            assert!(!self.cluster.picture().has(schedule.seq));
        }
    }

    /// An entry keeps the limits, and removes no message without a reason.
    fn check_step(&self, before: &Picture, after: &Picture) {
        let (config, history) = (&self.config, &self.cluster.history);
        let per_subject = after.subjects.iter().map(|(_, msgs)| *msgs).max().unwrap_or(0);
        assert!(config.msgs_max().is_none_or(|max| after.state.msgs <= max), "{:?}", after.state);
        assert!(config.bytes_max().is_none_or(|max| after.state.bytes <= max), "{:?}", after.state);
        assert!(config.msgs_per_subject_max().is_none_or(|max| per_subject <= max));
        let known = history.range(..=after.state.last_seq).map(|(_, message)| message);
        let new = known.clone().filter(|message| message.seq > before.state.last_seq);
        for absent in before.messages.iter().chain(new).filter(|message| !after.has(message.seq)) {
            let later: Vec<&StoredMessage> = known.clone().filter(|message| message.seq > absent.seq).collect();
            let on_subject = later.iter().filter(|message| message.subject == absent.subject).count() as u64;
            let bytes: usize = later
                .iter()
                .chain([&absent])
                .map(|message| 34 + message.subject.len() + message.headers.len() + message.payload.len())
                .sum();
            let is_pushed_out = config.discard == DiscardPolicy::Old
                && (config.msgs_max().is_some_and(|max| later.len() as u64 >= max)
                    || config.bytes_max().is_some_and(|max| bytes as u64 > max));
            let is_replaced = |by: &&StoredMessage| match header(by, "Nats-Rollup").as_deref() {
                Some("all") => true,
                Some(_) if by.subject == absent.subject => true,
                _ => header(by, "Nats-Scheduler") == Some(text(&absent.subject)) && absent.subject != b"s.often",
            };
            let lifetime = match header(absent, "Nats-TTL").as_deref() {
                Some("never") => None,
                Some(_) => Some(Duration::from_secs(2)),
                None => config.max_age.positive(),
            };
            let is_acked =
                |name: &&str| !self.is_wanted(name, absent) || self.clients.readers[*name].acked.contains(&absent.seq);
            let is_expired = lifetime.is_some_and(|lifetime| absent.timestamp + lifetime <= after.time);
            assert!(
                self.asked_away.contains(&absent.seq)
                    || is_pushed_out
                    || (!config.discard_new_per_subject
                        && config.msgs_per_subject_max().is_some_and(|max| on_subject >= max))
                    || later.iter().any(is_replaced)
                    || is_expired
                    || (config.retention != RetentionPolicy::Limits && ["one", "two"].iter().all(is_acked)),
                "{} is lost",
                absent.seq
            );
            if !config.subject_delete_marker_ttl.is_zero()
                && on_subject == 0
                && !after.subjects.iter().any(|(subject, _)| *subject == absent.subject)
            {
                assert!(header(absent, "Nats-Marker-Reason").is_some(), "{} leaves no marker", absent.seq);
            }
        }
    }
}

/// Runs seeds on a kind of stream.
fn run(fields: &str, has_requests: bool) {
    let (mut acknowledged, mut duplicates, mut confirmed, mut changes, mut cut_rounds) = (0, 0, 0, 0, 0);
    for seed in 0..seeds(10) {
        let result = std::panic::catch_unwind(|| {
            let mut run = Run::new(config(fields), has_requests, seed);
            (0..STEPS).for_each(|_| run.step());
            run.finish();
            (run.clients, run.cluster.cut_rounds)
        });
        let (clients, cut) = result.unwrap_or_else(|_| panic!("seed {seed}"));
        acknowledged += clients.acknowledged.len();
        duplicates += clients.duplicates;
        confirmed += clients.readers["one"].confirmed.len();
        changes += clients.leadership_changes;
        cut_rounds += cut;
    }
    assert!(
        acknowledged > 100 && duplicates > 10 && confirmed > 50 && changes > 3,
        "{acknowledged} {duplicates} {confirmed} {changes}"
    );
    assert!(cut_rounds > 0);
}

#[test]
fn without_limits() {
    run("", true);
}

#[test]
fn limits_that_discard_old_messages() {
    run(r#""max_msgs":14,"max_bytes":1300,"max_msgs_per_subject":4"#, true);
}

#[test]
fn limits_that_discard_new_messages() {
    run(r#""discard":"new","max_msgs":14,"max_bytes":1400,"max_age":5000000000"#, true);
    run(r#""discard":"new","discard_new_per_subject":true,"max_msgs_per_subject":3,"max_age":5000000000"#, true);
}

#[test]
fn work_queues() {
    run(r#""retention":"workqueue""#, true);
    run(r#""retention":"workqueue","discard":"new","max_msgs":9"#, false);
}

#[test]
fn interest() {
    run(r#""retention":"interest""#, true);
}

#[test]
fn rollups() {
    run(r#""allow_rollup_hdrs":true,"max_msgs_per_subject":5"#, true);
}

#[test]
fn atomic_batches() {
    run(r#""allow_atomic":true,"max_msgs":30"#, true);
}

#[test]
fn counters() {
    run(r#""allow_msg_counter":true,"max_msgs_per_subject":2"#, false);
}

#[test]
fn schedules() {
    run(r#""allow_msg_schedules":true,"allow_rollup_hdrs":true"#, false);
}

#[test]
fn times_to_live() {
    run(r#""allow_msg_ttl":true,"max_age":6000000000"#, true);
}

#[test]
fn delete_markers() {
    run(r#""allow_rollup_hdrs":true,"max_age":2000000000,"subject_delete_marker_ttl":2000000000"#, false);
}
