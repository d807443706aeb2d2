//! [`StoredStream`]: a stream's files on one server, and the rule that decides what happens to them.
//!
//! Files belong to a record if account, name and creation time are equal. They are deleted only on evidence in the
//! metadata, never because the metadata lacks something.
//!
//! Metadata can lack a stream because it was rescued from an outdated server, or belongs to a new cluster. Deleting
//! unknown streams would then destroy their only copies, so they are kept as orphans.
//!
//! Rescued metadata may also be from before a move, and the stream then continues without its newest messages. So each
//! assignment names the groups whose history may be lost. Their files, and files without a snapshot, stay as orphans or
//! are set aside. The price is that the operator compares and removes them, also if they were only outdated.
//!
//! The files of an orphan get no entries from its Raft log. So after a power cut, its last messages may be only in that log.

use clock::Timestamp;
use jetstream_api::{StreamConfig, read_stored_stream};
use raft_group::ServerId;
use store::{Label, StoreDirectory};

use crate::{ClusterMetadata, Offer};

/// What a server has on disk under the name of a stream.
#[derive(Clone, Debug)]
pub struct StoredStream {
    pub account: String,
    pub name: String,
    /// Its configuration and creation time, or why they cannot be read.
    pub meta: Result<(StreamConfig, Timestamp), String>,
    /// Why this version cannot run it, if a newer one has written its configuration.
    pub unsupported: Option<String>,
    /// Whether it has a snapshot, so that its blocks alone are not its state.
    pub has_snapshot: bool,
    /// Whether it has no snapshot, no message and no consumer.
    pub is_empty: bool,
    /// The servers that have a replica, if an operator wants the cluster to take it over.
    pub adoption: Option<Vec<String>>,
    /// Why it was last found to be an orphan.
    pub orphaned: Option<String>,
}

/// What happens to the files of a stream that does not run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileAction {
    /// They are this server's store of the stream that the metadata has under their name.
    Follow,
    /// They are deleted: the metadata has dropped the stream, or placed it on other servers.
    Delete,
    /// They are moved out of the way, because this server needs their name for another stream or a new replica.
    SetAside,
    /// They are offered to the cluster, see [`StoredStream::offer`].
    Offer,
    /// They stay where they are, offline, for this reason.
    Orphan(String),
    /// They may be the only copy of a stream, or a newer version has written them. They cannot be used, for this reason.
    Offline(String),
}

impl StoredStream {
    /// Reads what is on disk; `None` if there is no such stream.
    pub fn read(directory: &StoreDirectory, account: &str, name: &str) -> Result<Option<Self>, store::Error> {
        let Some(found) = directory.stream(account, name)? else { return Ok(None) };
        let mut unsupported = None;
        let meta = found.meta.map_err(|problem| problem.to_string()).and_then(|json| {
            let stored = read_stored_stream(&json).map_err(|problem| problem.to_string())?;
            unsupported = stored.unsupported;
            Ok((stored.config, stored.created))
        });
        let adoption = directory.label(account, name, Label::Adopt)?;
        let has_snapshot = directory.disk().exists(&directory.snapshot_path(account, name))?;
        Ok(Some(Self {
            account: account.to_owned(),
            name: name.to_owned(),
            meta,
            unsupported,
            has_snapshot,
            is_empty: !has_snapshot && directory.has_contents(account, name).is_ok_and(|has_contents| !has_contents),
            adoption: adoption.map(|text| text.lines().map(str::to_owned).collect()),
            orphaned: directory.label(account, name, Label::Orphan)?,
        }))
    }

    /// Whether these are the files of a replica. One that is younger than its first snapshot has only its configuration to show it.
    pub fn is_replica(&self) -> bool {
        self.has_snapshot || self.meta.as_ref().is_ok_and(|(config, _)| config.num_replicas > 1)
    }

    /// Decides what `server` does with the files.
    ///
    /// `has_taken_part` says that the server has, or had in this incarnation, a log of the stream under its present ID.
    /// Without one, a placement that does not list the server proves nothing: the server may have lost its ID with its
    /// log. The log must also satisfy [`Assignment::supersedes_log`](raft_group::Assignment::supersedes_log).
    pub fn decide(&self, metadata: &ClusterMetadata, server: ServerId, has_taken_part: bool) -> FileAction {
        let record = metadata.find(&self.account, &self.name);
        let is_needed = record
            .is_some_and(|record| record.assignment.servers_with_data.contains(&server) && !record.releases(server));
        let created = match &self.meta {
            Ok((_, created)) => *created,
            // The log shows whose files these are, and the replica writes its metadata again. After a power failure, all replicas may be so.
            Err(_) if is_needed && has_taken_part => return FileAction::Follow,
            // The other replicas have what these files had. A stream with one replica has nothing else.
            Err(_) if is_needed && record.is_some_and(|record| !record.is_standalone) => return FileAction::SetAside,
            // An empty directory is what a power failure leaves of a new stream, and holds nothing that could be repaired.
            Err(_) if is_needed && (self.orphaned.is_some() || self.is_empty) => return FileAction::SetAside,
            Err(problem) if is_needed => return FileAction::Offline(problem.clone()),
            Err(problem) => return FileAction::Orphan(problem.clone()),
        };
        let orphan = |reason: &str| FileAction::Orphan(reason.to_owned());
        // A replica would rewrite its metadata, and an offer would register the stream, without the unknown settings.
        let if_supported = |action| self.unsupported.clone().map_or(action, FileAction::Offline);
        match record {
            // A server that crashed while it joined has a directory, and no log yet. Nothing is lost with an empty one.
            Some(record)
                if record.created == created && record.releases(server) && (has_taken_part || self.is_empty) =>
            {
                FileAction::Delete
            }
            Some(record) if record.created == created && is_needed => if_supported(FileAction::Follow),
            Some(record) if record.created == created => orphan("the cluster has placed it on other servers"),
            _ if metadata.find_dropped(&self.account, &self.name, created).is_some_and(|it| it.releases(server)) => {
                FileAction::Delete
            }
            Some(_) if is_needed => FileAction::SetAside,
            Some(_) => orphan("the cluster has another stream of this name"),
            None if self.adoption.is_some() => if_supported(FileAction::Offer),
            None => match &self.orphaned {
                Some(reason) => orphan(reason),
                None if self.is_replica() => orphan("it is a replica of a stream that the cluster does not know"),
                None => if_supported(FileAction::Offer),
            },
        }
    }

    /// Returns the request to adopt the stream; `None` if its `meta.inf` cannot be read.
    pub fn offer(&self, last_sequence: u64) -> Option<Offer> {
        let (config, created) = self.meta.clone().ok()?;
        let servers = self.adoption.clone().unwrap_or_default();
        Some(Offer { account: self.account.clone(), config, created, servers, last_sequence, is_chosen: false })
    }
}
