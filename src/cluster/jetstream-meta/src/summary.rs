//! [`ChangeSummary`]: the entries of the meta log, as the offline commands print them.

use jetstream_api::json;
use level::Level;
use raft_group::{Assignment, ServerId, StreamId};

use crate::change::{Change, decode_entry};
use crate::error::Error;
use crate::metadata::ClusterMetadata;

/// One change of the metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeSummary {
    /// Its kind, such as `put-stream`.
    pub operation: &'static str,
    /// The names of its fields, with their values as JSON.
    pub fields: Vec<(&'static str, Vec<u8>)>,
}

impl ClusterMetadata {
    /// Decodes an entry of the meta log. Servers and streams get the names that they have in this metadata.
    ///
    /// # Errors
    /// The entry is from a newer version.
    pub fn summarize(&self, entry: &[u8]) -> Result<Vec<ChangeSummary>, Error> {
        Ok(decode_entry(entry, Level::SUPPORTED)?.iter().map(|change| self.summarize_change(change)).collect())
    }

    /// Returns the account and the name of a stream that exists or was deleted.
    pub fn names_of(&self, id: StreamId) -> Option<(&str, &str)> {
        let existing = self.stream(id).map(|record| (&*record.account, record.name()));
        existing.or_else(|| self.dropped(id).map(|dropped| (&*dropped.account, &*dropped.name)))
    }

    fn summarize_change(&self, change: &Change) -> ChangeSummary {
        let names = |servers: &[ServerId]| servers.iter().map(|id| self.name_of(*id)).collect::<Vec<_>>();
        let placed = |assignment: &Assignment| {
            vec![("group", json::encode(&assignment.group.0)), ("servers", json::encode(&names(&assignment.voters)))]
        };
        let mut stream = change.stream().and_then(|id| self.names_of(id));
        let (operation, mut fields) = match change {
            Change::Head(head) => (
                "cluster",
                vec![("id", json::encode(&head.cluster.to_string())), ("level", json::encode(&head.level.0))],
            ),
            Change::Counters { revision, .. } => ("counters", vec![("revision", json::encode(revision))]),
            Change::PutServer(server) => (
                "put-server",
                vec![("server", json::encode(&server.info.name)), ("voter", json::encode(&server.is_voter))],
            ),
            Change::DropServer { server, is_removed } => (
                "remove-server",
                vec![("server", json::encode(&self.name_of(*server))), ("by_operator", json::encode(is_removed))],
            ),
            Change::PutStream(record) => {
                stream = Some((&record.account, record.name()));
                ("put-stream", [placed(&record.assignment), vec![("config", json::encode(&*record.config))]].concat())
            }
            Change::MembershipChange(change) => ("assign-stream", placed(&change.assignment)),
            Change::DropStream(dropped) => {
                stream = Some((&dropped.account, &dropped.name));
                ("remove-stream", vec![("time", json::encode(&dropped.time.to_string()))])
            }
            Change::Consumer { stream: id, name, definition } => {
                stream = self.names_of(*id);
                let fields = vec![("consumer", json::encode(name)), ("stream_id", json::encode(&id.0))];
                (if definition.is_some() { "keep-consumer" } else { "forget-consumer" }, fields)
            }
            Change::Leafnode { server, is_leafnode } => (
                "mark-leafnode",
                vec![("server", json::encode(&self.name_of(*server))), ("leafnode", json::encode(is_leafnode))],
            ),
            Change::Forget(_) => ("forget-stream", Vec::new()),
        };
        fields.extend(change.stream().map(|id| ("stream_id", json::encode(&id.0))));
        if let Some((account, name)) = stream {
            fields.extend([("account", json::encode(&account)), ("stream", json::encode(&name))]);
        }
        ChangeSummary { operation, fields }
    }
}
