//! Makes the [`Inventory`] of a stopped nats-server.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use store_format::inventory::{Assigned, ConsumerFiles, Inventory, ListedConsumer, ListedStream, LogEnd, StreamFiles};

use crate::consumer::{ConsumerReader, StateFile};
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::picture::Totals;
use crate::raft::{AssignedStream, GroupReader, META_GROUP, peers};
use crate::{InspectError, Result};

/// The Raft groups of a nats-server.
pub(super) struct Groups<'a> {
    root: &'a StoreRoot,
    keys: &'a KeyRing,
    /// The account that has them.
    pub(super) system_account: String,
    names: BTreeSet<String>,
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
        stored: &BTreeMap<(String, String), (StreamEntry, Totals)>,
    ) -> Result<Inventory> {
        let meta = GroupReader::open_listed(self.root, &self.system_account, META_GROUP, self.keys)?;
        // Without the list, the servers only wait a little longer for each other.
        let servers = meta.peers().ok().flatten().unwrap_or_default().peers;
        let mut inventory = Inventory { end: meta.end()?, servers, streams: Vec::new() };
        for (key, stream) in assigned {
            let (assigned, stored) = (listed(&stream.assignment, "stream", stream.is_in_memory()), stored.get(key));
            let files = match stored {
                Some((_, totals)) => {
                    Some(StreamFiles { end: self.end(&assigned)?, last_seq: totals.last_seq, messages: totals.msgs })
                }
                None => None,
            };
            let mut consumers = Vec::new();
            for (name, assignment) in &stream.consumers {
                let config = &assignment["consumer"];
                let is_ephemeral = config["durable_name"].as_str().is_none_or(str::is_empty)
                    && config["inactive_threshold"].as_i64().is_some_and(|nanos| nanos > 0);
                let assigned = listed(assignment, "consumer", is_ephemeral || config["mem_storage"] == true);
                let files = match stored.filter(|(entry, _)| entry.consumers.binary_search(name).is_ok()) {
                    Some((entry, _)) => self.consumer_files(entry, name, &assigned)?,
                    None => None,
                };
                consumers.push(ListedConsumer { name: name.clone(), assigned, files });
            }
            let (account, name) = key.clone();
            inventory.streams.push(ListedStream { account, name, assigned, files, consumers });
        }
        Ok(inventory)
    }

    fn consumer_files(&self, entry: &StreamEntry, name: &str, assigned: &Assigned) -> Result<Option<ConsumerFiles>> {
        let state = match ConsumerReader::open(self.root, entry, name, self.keys)?.state()? {
            StateFile::Locked | StateFile::Damaged(_) => return Ok(None),
            StateFile::Missing => None,
            StateFile::Decoded(state) => {
                let mut bytes = Vec::new();
                state.encode_exact(&mut bytes);
                Some(bytes)
            }
        };
        Ok(Some(ConsumerFiles { end: self.end(assigned)?, state }))
    }

    /// Returns where the log of a group ends. One that is missing or damaged counts as empty.
    fn end(&self, assigned: &Assigned) -> Result<LogEnd> {
        if !self.names.contains(&assigned.group) {
            return Ok(LogEnd::default());
        }
        let reader = GroupReader::open_listed(self.root, &self.system_account, &assigned.group, self.keys);
        match reader.and_then(|reader| reader.end()) {
            Err(error @ InspectError::Disk(_)) => Err(error),
            end => Ok(end.unwrap_or_default()),
        }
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
