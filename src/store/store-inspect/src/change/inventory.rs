//! Completes the replicas of a stopped nats-server from their Raft logs, and makes its [`Inventory`].
//!
//! After a kill, a log can have messages and acknowledgements that nats-server had not confirmed yet. They take effect, and an
//! interest stream may keep its last messages although no consumer wants them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use store_format::inventory::{Assigned, ConsumerFiles, Inventory, ListedConsumer, ListedStream, LogEnd, StreamFiles};

use super::detach::is_same_position;
use super::plan::{Action, AssetRef, Plan};
use crate::consumer::{ConsumerReader, StateFile};
use crate::contents::StreamContents;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::raft::{AssignedStream, GroupReader, META_GROUP, Unapplied, complete_consumer, peers};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

/// The Raft groups of a nats-server.
pub(super) struct Groups<'a> {
    root: &'a StoreRoot,
    keys: &'a KeyRing,
    pub(super) system_account: String,
    names: BTreeSet<String>,
}

/// How far a stream and its consumers are on this server, with all that their logs have.
pub(super) struct Stored {
    pub(super) files: StreamFiles,
    consumers: BTreeMap<String, ConsumerFiles>,
    /// The messages that its log may have, and that cannot be taken from there.
    pub(super) loss: Option<String>,
}

impl<'a> Groups<'a> {
    pub(super) fn list(root: &'a StoreRoot, keys: &'a KeyRing) -> Result<Self> {
        let groups = root.groups()?;
        let meta = groups.iter().find(|(_, group)| group == META_GROUP);
        let system_account = meta.map(|(account, _)| account.clone()).unwrap_or_default();
        let names =
            groups.into_iter().filter(|(account, _)| *account == system_account).map(|(_, name)| name).collect();
        Ok(Self { root, keys, system_account, names })
    }

    /// Lists the assigned streams. `stored` has the files of those that are on this server.
    pub(super) fn inventory(
        &self,
        assigned: &BTreeMap<(String, String), AssignedStream>,
        stored: &BTreeMap<(String, String), Stored>,
    ) -> Result<Inventory> {
        let meta = GroupReader::open_listed(self.root, &self.system_account, META_GROUP, self.keys)?;
        // Without the list, the servers only wait a little longer for each other.
        let servers = meta.peers().ok().flatten().unwrap_or_default().peers;
        let mut inventory = Inventory { end: meta.walk(|_, _| ())?, servers, streams: Vec::new() };
        for (key, stream) in assigned {
            let assigned = listed(&stream.assignment, "stream", stream.is_in_memory());
            let stored = stored.get(key);
            let mut consumers = Vec::new();
            for (name, assignment) in &stream.consumers {
                let config = &assignment["consumer"];
                let is_ephemeral = config["durable_name"].as_str().is_none_or(str::is_empty)
                    && config["inactive_threshold"].as_i64().is_some_and(|nanos| nanos > 0);
                let assigned = listed(assignment, "consumer", is_ephemeral || config["mem_storage"] == true);
                let files = stored.and_then(|stored| stored.consumers.get(name).cloned());
                consumers.push(ListedConsumer { name: name.clone(), assigned, files });
            }
            let (account, name) = key.clone();
            let files = stored.map(|stored| stored.files);
            inventory.streams.push(ListedStream { account, name, assigned, files, consumers });
        }
        Ok(inventory)
    }

    /// Adds the steps that write what only the logs of a stream and its consumers have.
    pub(super) fn plan_completion(
        &self,
        plan: &mut Plan,
        entry: &StreamEntry,
        reader: &StreamReader,
        stream: &AssignedStream,
    ) -> Result<Stored> {
        let contents = StreamContents::load(reader)?;
        let name = &entry.name;
        let files =
            StreamFiles { end: LogEnd::default(), last_seq: contents.totals.last_seq, messages: contents.totals.msgs };
        let mut stored = Stored { files, consumers: BTreeMap::new(), loss: None };
        if let Some(group) = self.open(&stream.assignment)? {
            let Unapplied { records, files, doubt } =
                Unapplied::read(&group, reader, &contents, &stream.assignment["stream"])?;
            stored.files = files;
            stored.loss = doubt.map(|doubt| {
                format!("any messages of {name} after {} that no other server has: {doubt}", files.last_seq)
            });
            // Before the consumers: a position beyond the blocks would count as proof that messages are lost.
            if !records.is_empty() {
                let does = format!("adds the last messages and deletions of {name} from its Raft log");
                plan.push(Action::AppendRecords { asset: AssetRef::stream(&entry.account, name), records }, does, "");
            }
        }
        for (name, assignment) in
            stream.consumers.iter().filter(|(name, _)| entry.consumers.binary_search(name).is_ok())
        {
            let files = self.plan_consumer(plan, entry, name, assignment)?;
            stored.consumers.extend(files.map(|files| (name.clone(), files)));
        }
        Ok(stored)
    }

    /// Returns how far a consumer is; `None` if its files cannot be read.
    fn plan_consumer(
        &self,
        plan: &mut Plan,
        entry: &StreamEntry,
        name: &str,
        assignment: &Value,
    ) -> Result<Option<ConsumerFiles>> {
        let reader = ConsumerReader::open(self.root, entry, name, self.keys)?;
        let file = reader.state()?;
        let mut state = match &file {
            StateFile::Locked | StateFile::Damaged(_) => return Ok(None),
            StateFile::Missing => None,
            StateFile::Decoded(state) => Some(state.clone()),
        };
        // A log that is missing or damaged counts as empty.
        let end = match self.open(assignment)?.map(|it| complete_consumer(&it, &assignment["consumer"], &mut state)) {
            Some(Err(error @ InspectError::Disk(_))) => return Err(error),
            end => end.and_then(Result::ok).unwrap_or_default(),
        };
        let bytes = state.as_ref().map(|state| {
            let mut bytes = Vec::new();
            state.encode_exact(&mut bytes);
            bytes
        });
        if let Some(config) = reader.meta().json().cloned()
            && !is_same_position(&file, &state.map_or(StateFile::Missing, StateFile::Decoded))
        {
            let asset = AssetRef::consumer(&entry.account, &entry.name, name);
            let does = format!("writes consumer {name} of {} as its Raft log has it", entry.name);
            plan.push(Action::PutConsumer { asset, config, state: bytes.clone() }, does, "");
        }
        Ok(Some(ConsumerFiles { end, state: bytes }))
    }

    /// Opens the group of an assignment, if this server has it.
    fn open(&self, assignment: &Value) -> Result<Option<GroupReader>> {
        let name = assignment["group"]["name"].as_str().filter(|name| self.names.contains(*name));
        name.map(|name| GroupReader::open_listed(self.root, &self.system_account, name, self.keys)).transpose()
    }
}

/// Converts an assignment whose configuration is in the field `config`.
fn listed(assignment: &Value, config: &str, is_volatile: bool) -> Assigned {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    Assigned {
        created: text(&assignment["created"]),
        group: text(&assignment["group"]["name"]),
        peers: peers(assignment),
        config: assignment[config].to_string(),
        is_volatile,
    }
}
