//! [`Action`]: what a [`Reconciliation`](super::Reconciliation) asks its server to do, and [`LocalState`]: what it asks about it.

use std::ops::DerefMut;
use std::sync::Arc;

use clock::{Moment, Timestamp};
use jetstream_api::StreamConfig;
use jetstream_meta::take_over::Inventories;
use jetstream_meta::{Offer, StoredStream, StreamRecord, StreamReport};
use jetstream_replica::StreamSpec;
use raft_group::{Assignment, Incarnation, ServerId, StreamId};
use store::Label;

use super::take_over::{ChosenConsumers, TakeOver};
use crate::EndKind;

/// One step for the name that is being reconciled.
#[derive(Debug)]
pub enum Action {
    /// Run [`StreamRunner::open_replica`](crate::StreamRunner::open_replica), and start the runner.
    OpenReplica(Arc<StreamRecord>, StreamSpec),
    /// Run [`Storage::admit_found`](crate::Storage::admit_found) and
    /// [`StreamRunner::open_standalone`](crate::StreamRunner::open_standalone). The runner starts with the `Update` that follows:
    /// the deletion of a stream must find it before it takes any message.
    Open(Arc<StreamRecord>),
    /// Run [`Storage::create_stream`](crate::Storage::create_stream), and start the stream. After the commit of the journal, send
    /// its [`creation_report`].
    Create(Arc<StreamRecord>, crate::Past),
    /// Move the restored stream into place, and open it. It starts with an `Update` of a later round.
    PlaceRestored(Arc<StreamRecord>),
    /// Pass this to [`StreamRunner::follow`](crate::StreamRunner::follow) of the running stream, until that is done.
    Update(Arc<StreamRecord>, StreamSpec),
    /// End the running stream with [`EndKind::Stop`], and let its logs be found again. It has this ID, if the
    /// metadata knows it.
    Stop(Option<StreamId>),
    /// The same, and delete it.
    Delete(Option<StreamId>, EndKind),
    /// Run [`Storage::end_files`](crate::Storage::end_files). No stream runs on the files. If they are kept, first run
    /// [`Storage::apply_logs`](crate::Storage::apply_logs) with the logs of this dropped stream, and leave those in place.
    DeleteFiles(Option<StreamId>, EndKind),
    /// Move the files out of the way, and log where they are.
    SetAside,
    /// Write a label of the files, or remove it.
    Label(Label, Option<String>),
    /// Remove the Raft logs of this stream that no runner has taken.
    RemoveLogs(StreamId),
    /// Have the account loaded. Do not wait for it.
    LoadAccount,
    /// Run [`ChosenConsumers::write`].
    WriteConsumers(ChosenConsumers),
    /// Submit [`Request::Adopt`](jetstream_meta::Request::Adopt), and pass its response to
    /// [`Reconciler::handle_offer_response`](super::Reconciler::handle_offer_response).
    Offer(Box<Offer>),
    /// Send a report to the meta leader.
    Report(StreamId, StreamReport),
}

/// A stream that runs on this server.
#[derive(Clone, Copy, Debug)]
pub struct RunningStream {
    pub created: Timestamp,
    /// See [`StreamRunner::logged_as`](crate::StreamRunner::logged_as).
    pub logged_as: Option<StreamId>,
    /// Whether it turns clients away for good, because some metadata did not have it.
    pub is_retired: bool,
    /// Whether it shows [`Availability::Ended`](crate::Availability::Ended).
    pub has_ended: bool,
}

/// What a server has under the name that is being reconciled. Each answer holds at the time of the call.
pub trait LocalState {
    /// Returns this server.
    fn id(&self) -> ServerId;

    /// Returns its present run.
    fn incarnation(&self) -> Incarnation;

    /// Returns the time.
    fn now(&self) -> Moment;

    /// Whether the account has JetStream here.
    fn has_account(&self) -> bool;

    /// Whether the account has no JetStream here, and no resolver can load it.
    fn is_account_unknown(&self) -> bool {
        false
    }

    /// False on a leafnode while the account has not logged in to the hub, which may then mean another tenant by its name.
    fn has_hub_login(&self) -> bool {
        true
    }

    /// Returns the stream that runs under the name.
    fn running(&mut self) -> Option<RunningStream>;

    /// Reads the files, as [`StoredStream::read`].
    fn files(&self) -> Result<Option<StoredStream>, store::Error>;

    /// Reads the last sequence in the files, as [`Storage::last_sequence`](crate::Storage::last_sequence).
    fn last_sequence(&self, config: &StreamConfig) -> Result<u64, store::Error>;

    /// Whether a stream has Raft logs that no runner has taken.
    fn has_logs(&self, stream: StreamId) -> bool;

    /// Returns all streams with such logs.
    fn logged_streams(&self) -> Vec<StreamId>;

    /// Whether those logs show that this server [has taken part](raft_group::LogTrust::has_taken_part) in the stream.
    fn has_own_logs(&self, assignment: &Assignment) -> bool;

    /// See [`LogTrust::has_other_history`](raft_group::LogTrust::has_other_history).
    fn has_other_history(&self) -> bool;

    /// Whether the Raft log of this server can no longer be written.
    fn has_log_failed(&self) -> bool;

    /// Returns the take-over of this server, which all names share.
    fn take_over(&self) -> impl DerefMut<Target = TakeOver>;

    /// Reads the inventory that this server has from its time as a nats-server; `None` without a readable one.
    fn read_inventory(&self) -> Option<Inventories>;
}

/// Returns the report that follows [`Action::Create`].
///
/// The report lets the meta leader confirm the creation. Before the commit, a power failure could still take the files away.
pub fn creation_report(record: &StreamRecord, is_committed: bool) -> StreamReport {
    if is_committed {
        StreamReport::Serving { config_version: record.config_version }
    } else {
        StreamReport::Failed(crate::no_stream_store())
    }
}
