//! Requests to the meta group: streams are created, changed, scaled, moved and deleted.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::request::{ServerRemoveRequest, StreamConfigRequest, StreamMoveRequest};
use jetstream_api::{ApiError, StreamConfig};
use jetstream_meta::{Done, Phase, Request, RequestId, StreamRecord, StreamRequest};
use raft_group::StreamId;

use crate::clients::ClientRequest;
use crate::server::Input;
use crate::world::{Event, MS, World};

pub(crate) const ACCOUNT: &str = "A";

/// The stream that is deleted and created again.
const TRANSIENT: &str = "T";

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
    last_request: u64,
    /// Requests without a response: the server with its run, and whether it is a create.
    open: BTreeMap<RequestId, (usize, u64, bool)>,
    /// The streams whose creation was confirmed.
    pub(crate) created: BTreeSet<StreamId>,
    /// The server whose removal was requested.
    leaving: Option<usize>,
    deletes: bool,
    /// Whether a stream was scaled to one replica. Later damage would take its only copy.
    pub(crate) has_shrunk: bool,
    /// Whether servers were given up that may return.
    pub(crate) has_rescued: bool,
    /// The stream that a rescue of the meta group may not know.
    pub(crate) may_forget: Option<&'static str>,
}

impl Operator {
    /// Whether a stream may leave the metadata. One that never ran is dropped when its creation times out.
    pub(crate) fn may_be_deleted(&self, record: &StreamRecord) -> bool {
        (self.deletes && record.name() == TRANSIENT)
            || self.may_forget == Some(record.name())
            || (matches!(record.phase, Phase::Bootstrapping { .. }) && !self.created.contains(&record.id))
    }
}

fn stream_request(config: StreamConfig) -> Box<StreamRequest> {
    let (account, name, client_cluster) = (ACCOUNT.to_owned(), config.name.clone(), "C".to_owned());
    let body = StreamConfigRequest { config, pedantic: false };
    Box::new(StreamRequest { account, name, body, client_cluster, ..StreamRequest::default() })
}

impl World {
    /// Sends a request to all servers that take themselves for the meta leader.
    pub(crate) fn submit(&mut self, request: &Request) {
        for slot in self.slots() {
            if self.servers[slot].process.as_ref().is_some_and(|process| process.is_meta_leader) {
                self.submit_to(slot, request);
            }
        }
    }

    pub(crate) fn submit_to(&mut self, slot: usize, request: &Request) {
        self.operator.last_request += 1;
        let (id, delay) = (RequestId(self.operator.last_request), self.between(100, 3 * MS));
        self.operator.open.insert(id, (slot, self.servers[slot].run, matches!(request, Request::Create(_))));
        self.schedule_input(slot, delay, Input::Submit(id, request.clone()));
    }

    pub(crate) fn take_response(&mut self, id: RequestId, response: Result<Done, ApiError>) {
        let (.., is_create) = self.operator.open.remove(&id).expect("a request gets two responses");
        self.count(if response.is_ok() {
            "requests to the meta group done"
        } else {
            "requests to the meta group rejected"
        });
        for record in response.iter().flat_map(|done| &done.streams).filter(|_| is_create) {
            self.operator.created.insert(record.id);
            let is_known = self
                .metadata
                .as_ref()
                .is_some_and(|it| it.stream(record.id).is_some() || it.dropped(record.id).is_some());
            assert!(is_known, "a creation is confirmed before it is committed");
        }
    }

    /// Puts a new server in the place of one that was removed. The cluster must no longer need its disk.
    pub(crate) fn replace_removed(&mut self, slot: usize) {
        assert!(self.operator.leaving == Some(slot), "a server is removed without a request");
        self.count("servers removed");
        self.kill(slot);
        self.empty_disk(slot);
        self.schedule(100 * MS, Event::Start(slot));
    }

    /// Returns a request that a server which still runs has not responded to.
    pub(crate) fn unanswered(&self) -> Option<String> {
        let mut open = self.operator.open.iter().filter(|(_, (slot, run, _))| self.servers[*slot].run == *run);
        open.next().map(|(id, (slot, ..))| format!("s{slot} has not responded to {id:?}"))
    }

    pub(crate) fn create_stream(&mut self, (name, fields): (&str, &str), replicas: usize) {
        let window = if fields.contains("duplicate_window") { "" } else { r#","duplicate_window":86400000000000"# };
        let json = format!(
            r#"{{"name":"{name}","subjects":["{name}.*"],"num_replicas":{replicas},"allow_direct":true,{fields}{window}}}"#
        );
        self.submit(&Request::Create(stream_request(serde_json::from_str(&json).expect("a configuration"))));
    }

    pub(crate) fn scale(&mut self, record: &StreamRecord, replicas: usize) {
        self.submit(&Request::Update(stream_request(StreamConfig {
            num_replicas: replicas as i64,
            ..(*record.config).clone()
        })));
    }

    /// Changes the description of a stream, and its limit if it has one.
    pub(crate) fn update(&mut self, record: &StreamRecord) {
        let mut config = (*record.config).clone();
        config.description = self.now.to_string();
        if config.max_msgs > 0 {
            config.max_msgs = self.between(8, 30) as i64;
        }
        self.submit(&Request::Update(stream_request(config)));
    }

    /// Does something that an operator does, and returns what.
    pub(crate) fn operate(&mut self) -> Option<&'static str> {
        let record = self.pick(self.records())?;
        let (account, stream) = (ACCOUNT.to_owned(), record.name().to_owned());
        let member = self.pick(record.assignment.voters.clone()).and_then(|id| self.slot_of(id));
        let peer = format!("s{}", member.unwrap_or(0));
        let (name, request) = match self.below(if self.profile.moves { 19 } else { 8 }) {
            0..=2 => {
                // While clients write.
                for place in 0..4 {
                    let request = if place == 1 { ClientRequest::StepDown } else { self.publish(&record) };
                    self.send_to_leaders(record.id, vec![request]);
                }
                return Some("step-down");
            }
            3 => ("step-down of the meta leader", Request::StepDown(None)),
            4 => {
                self.update(&record);
                return Some("update");
            }
            5 | 6 if self.records().iter().any(|it| it.name() == TRANSIENT) => {
                self.operator.deletes = true;
                ("delete", Request::Delete { account, stream: TRANSIENT.to_owned() })
            }
            5..=7 => {
                // Two are identical, and the third may conflict with them.
                for kind in [0, 0, self.below(4)] {
                    self.create_stream((TRANSIENT, KINDS[kind].1), 3);
                }
                return Some("concurrent creates");
            }
            8..=11 => {
                // Short runs have few chances to end a group.
                let choices = if self.profile.is_short { [1, 2, 1, 3, 4, 5] } else { [1, 2, 3, 3, 4, 5] };
                let replicas = choices[self.below(6)].min(self.servers.len());
                self.operator.has_shrunk |= replicas == 1;
                self.scale(&record, replicas);
                return Some("scale");
            }
            12 => ("removal of a peer", Request::RemovePeer { account, stream, peer }),
            13 => ("evacuation of a peer", Request::EvacuatePeer { account, stream, peer }),
            14 => {
                let request = StreamMoveRequest { server: peer, ..StreamMoveRequest::default() };
                ("move", Request::Move { account, stream, request })
            }
            15 => ("cancelled move", Request::CancelMove { account, stream }),
            16 => {
                ("evacuation of a server", Request::EvacuateServer(ServerRemoveRequest { peer, ..Default::default() }))
            }
            17 if self.servers.len() > 3 && self.is_meta_group_complete() && self.operator.leaving.is_none() => {
                self.operator.leaving = Some(member.unwrap_or(0));
                ("removal of a server", Request::RemoveServer(ServerRemoveRequest { peer, ..Default::default() }))
            }
            _ => return None,
        };
        self.submit(&request);
        Some(name)
    }
}
