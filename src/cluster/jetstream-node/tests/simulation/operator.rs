//! Requests to the meta group: streams are created, changed, scaled, moved and deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jetstream_api::request::{ServerRemoveRequest, StreamConfigRequest, StreamMoveRequest};
use jetstream_api::{Placement, RetentionPolicy, StreamConfig};
use jetstream_meta::{ClusterMetadata, Phase, Request, StreamRecord, StreamRequest};
use raft_group::{ServerId, StreamId};

use crate::api::Command;
use crate::backups::Backup;
use crate::consumers::IDLE;
use crate::leafnodes::{EDGE, HUB};
use crate::manager::NAMES;
use crate::world::{Event, MS, World};

pub(crate) const ACCOUNT: &str = "A";

/// The kinds of streams.
pub(crate) const KINDS: [(&str, &str); 8] = [
    ("LOG", r#""allow_atomic":true"#),
    ("KV", r#""max_msgs_per_subject":2,"deny_delete":true"#),
    ("WORK", r#""retention":"workqueue""#),
    ("RING", r#""max_msgs":20,"compression":"s2""#),
    ("MEMORY", r#""storage":"memory","allow_atomic":true"#),
    ("AGED", r#""max_age":900000000,"duplicate_window":900000000"#),
    ("INTEREST", r#""retention":"interest""#),
    ("SHORT", r#""max_msgs":30"#),
];

#[derive(Default)]
pub(crate) struct Operator {
    pub(crate) last_request: u64,
    /// Each request that changes something holds a clone while it is under way.
    pub(crate) under_way: Arc<()>,
    /// The streams whose creation was confirmed.
    pub(crate) created: BTreeSet<StreamId>,
    /// The server whose removal was requested.
    pub(crate) leaving: Option<(usize, ServerId)>,
    /// The deletions of each name that were requested, and have not taken effect.
    deletions: BTreeMap<&'static str, u64>,
    /// The names under which a stream may have only one replica. Damage would take its only copy.
    pub(crate) single_copies: BTreeSet<String>,
    /// When each stream was last asked to scale.
    pub(crate) scaled_at: BTreeMap<StreamId, u64>,
    /// The stream that a rescue of the meta group may not know.
    pub(crate) may_forget: Option<&'static str>,
}

impl Operator {
    /// Returns whether a stream may leave the metadata. One that never ran is dropped when its creation or restore fails.
    pub(crate) fn account_for_deletion(&mut self, record: &StreamRecord) -> bool {
        let is_unconfirmed = record.phase != Phase::Running || record.is_standalone;
        self.may_forget == Some(record.name())
            || (is_unconfirmed && record.phase != Phase::Closing && !self.created.contains(&record.id))
            || self.take_deletion(record.name())
    }

    /// Returns whether a deletion was requested that has not taken effect yet.
    pub(crate) fn take_deletion(&mut self, name: &str) -> bool {
        self.deletions.get_mut(name).filter(|count| **count > 0).map(|count| *count -= 1).is_some()
    }
}

impl World {
    /// Takes the confirmation of a creation.
    pub(crate) fn record_creation(&mut self, record: &StreamRecord, is_new: bool) {
        self.operator.created.insert(record.id);
        let is_known = |it: &Arc<ClusterMetadata>| it.stream(record.id).is_some() || it.dropped(record.id).is_some();
        assert!(self.metadata.as_ref().is_some_and(is_known), "a creation is confirmed before it is committed");
        if is_new && self.profile.manages && record.config.retention == RetentionPolicy::Limits {
            self.request(record, Command::AddConsumer(IDLE));
        }
    }

    pub(crate) fn ask_meta(&mut self, name: &str, request: Request) {
        self.submit(name, Command::Meta(request));
    }

    /// Puts a new server in the place of one that was removed. The cluster must no longer need its disk.
    pub(crate) fn replace_removed(&mut self, slot: usize) {
        assert!(self.operator.leaving.is_some_and(|it| it.0 == slot), "a server is removed without a request");
        self.count("servers removed");
        self.kill(slot);
        self.empty_disk(slot);
        self.schedule(100 * MS, Event::Start(slot));
    }

    pub(crate) fn create_stream(&mut self, (name, fields): (&str, &str), replicas: usize) {
        let window = if fields.contains("duplicate_window") { "" } else { r#","duplicate_window":86400000000000"# };
        let json = format!(
            r#"{{"name":"{name}","subjects":["{name}.*"],"num_replicas":{replicas},"allow_direct":true,{fields}{window}}}"#
        );
        let request = self.stream_request(serde_json::from_str(&json).expect("a configuration"));
        self.ask_meta(name, Request::Create(request));
    }

    pub(crate) fn restore(&mut self, backup: Arc<Backup>, replicas: usize) {
        let request = self.stream_request(StreamConfig { num_replicas: replicas as i64, ..(*backup.config).clone() });
        self.submit(&request.name.clone(), Command::Restore(Request::Restore(request), backup));
    }

    pub(crate) fn delete_stream(&mut self, name: &'static str) {
        *self.operator.deletions.entry(name).or_default() += 1;
        self.ask_meta(name, Request::Delete { account: ACCOUNT.to_owned(), stream: name.to_owned(), attempt: None });
    }

    pub(crate) fn scale(&mut self, record: &StreamRecord, replicas: usize) {
        self.operator.scaled_at.insert(record.id, self.now);
        let request = self.stream_request(StreamConfig { num_replicas: replicas as i64, ..(*record.config).clone() });
        self.request(record, Command::Meta(Request::Update(request)));
    }

    pub(crate) fn place_stream(&mut self, record: &StreamRecord, cluster: Option<&str>) {
        let placement = cluster.map(|cluster| Placement { cluster: cluster.to_owned(), ..Placement::default() });
        let request = self.stream_request(StreamConfig { placement, ..(*record.config).clone() });
        self.request(record, Command::Meta(Request::Update(request)));
    }

    pub(crate) fn move_stream(&mut self, record: &StreamRecord) {
        let member = self.pick(record.assignment.voters.clone()).and_then(|id| self.slot_of(id));
        let request = StreamMoveRequest { server: format!("s{}", member.unwrap_or(0)), ..StreamMoveRequest::default() };
        let (account, stream) = (ACCOUNT.to_owned(), record.name().to_owned());
        self.ask_meta(record.name(), Request::Move { account, stream, request });
    }

    pub(crate) fn stream_request(&mut self, config: StreamConfig) -> Box<StreamRequest> {
        self.operator.single_copies.extend((config.num_replicas == 1).then(|| config.name.clone()));
        let cluster = if self.profile.leafnodes > 0 && self.one_in(2) { EDGE } else { HUB };
        let (account, name, client_cluster) = (ACCOUNT.to_owned(), config.name.clone(), cluster.to_owned());
        let body = StreamConfigRequest { config, pedantic: false };
        Box::new(StreamRequest { account, name, body, client_cluster, ..StreamRequest::default() })
    }

    /// Changes the description of a stream, its limit if it has one, and sometimes the limit for its consumers.
    pub(crate) fn update(&mut self, record: &StreamRecord) {
        let mut config = (*record.config).clone();
        config.description = self.now.to_string();
        if config.max_msgs > 0 {
            config.max_msgs = self.between(8, 30) as i64;
        }
        if self.one_in(2) {
            config.consumer_limits.max_ack_pending = self.between(40, 100) as i64;
        }
        let request = self.stream_request(config);
        self.request(record, Command::Meta(Request::Update(request)));
    }

    /// Does something that an operator does, and returns what.
    pub(crate) fn operate(&mut self) -> Option<&'static str> {
        let record = self.pick(self.records()).filter(|record| record.phase != Phase::Restoring)?;
        let (account, stream) = (ACCOUNT.to_owned(), record.name().to_owned());
        let member = self.pick(record.assignment.voters.clone()).and_then(|id| self.slot_of(id));
        let peer = format!("s{}", member.unwrap_or(0));
        let (name, request) = match self.below(if self.profile.moves { 19 } else { 8 }) {
            0..=2 => {
                // While clients write.
                self.request(&record, Command::StepDown);
                for _ in 0..3 {
                    let message = self.publish(&record);
                    self.send_to_leaders(record.id, vec![message]);
                }
                return Some("step-down");
            }
            3 => ("step-down of the meta leader", Request::StepDown(None)),
            4 => {
                self.update(&record);
                return Some("update");
            }
            5 | 6 if self.records().iter().any(|it| it.name() == NAMES[0]) => {
                self.delete_stream(NAMES[0]);
                return Some("delete");
            }
            5..=7 => {
                // Two are identical, and the third may conflict with them.
                for kind in [0, 0, self.below(4)] {
                    self.create_stream((NAMES[0], KINDS[kind].1), 3);
                }
                return Some("concurrent creates");
            }
            8..=11 => {
                // Short runs have few chances to end a group.
                let choices = if self.profile.is_short { [1, 2, 1, 3, 4, 5] } else { [1, 2, 3, 3, 4, 5] };
                let replicas = choices[self.below(6)].min(self.slots_in(&record.cluster).len());
                self.scale(&record, replicas);
                return Some("scale");
            }
            12 => ("removal of a peer", Request::RemovePeer { account, stream, peer }),
            13 => ("evacuation of a peer", Request::EvacuatePeer { account, stream, peer }),
            14 => {
                self.move_stream(&record);
                return Some("move");
            }
            15 => ("cancelled move", Request::CancelMove { account, stream }),
            16 => {
                ("evacuation of a server", Request::EvacuateServer(ServerRemoveRequest { peer, ..Default::default() }))
            }
            17 if member.is_some_and(|slot| self.may_remove(slot)) => {
                self.operator.leaving = member.map(|slot| (slot, self.servers[slot].id));
                ("removal of a server", Request::RemoveServer(ServerRemoveRequest { peer, ..Default::default() }))
            }
            _ => return None,
        };
        self.ask_meta(record.name(), request);
        Some(name)
    }
}
