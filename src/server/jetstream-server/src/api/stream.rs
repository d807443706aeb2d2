//! Requests about one stream: create, show, delete, purge.

use std::sync::Arc;
use std::time::Duration;

use jetstream::{Outputs, PurgeSteps, Stream, StreamContext};
use jetstream_api::advisory::Action;
use jetstream_api::request::{PurgeRequest, StreamConfigRequest, StreamInfoRequest};
use jetstream_api::response::{Page, ResponseBody, SUBJECTS_MAX, StreamCreated, StreamInfoGiven, StreamPurged};
use jetstream_api::{ApiError, ClusterInfo, ErrorCode, StorageType, StreamInfo, add_answer_metadata, headers};
use jetstream_meta::admission::Admitted;
use jetstream_node::{ChangeKind, ClusterView, Receipt, no_stream_store, visible};
use monitor_api::Change;

use super::answer::{Answer, Done, Outcome};
use super::call::Call;
use super::changes::{self, Changed};
use super::cluster::info::{alternates, cluster_info};
use super::long_requests::LongRequest;
use crate::account::JsAccount;
use crate::cluster::Cluster;
use crate::stream_owner::StreamOwner;
use protocol::EMULATED_VERSION;

/// The value of the header with which a client asks for an answer in the form of one to a creation.
const CREATE_RESPONSE: &[u8] = b"create";

/// The directories and the metadata of a stream take about eight pages.
const EMPTY_STREAM_BYTES: u64 = 32 << 10;

/// A stream that runs; in a cluster, this server's replica of it.
///
/// # Errors
/// 10059 if there is none of this name, 10194 if it is kept offline, 10008 if it is on other servers.
pub(super) fn find(cluster: Option<&Cluster>, account: &JsAccount, name: &str) -> Result<Arc<StreamOwner>, ApiError> {
    if let Some(cluster) = cluster {
        let metadata = cluster.metadata();
        let record = visible(&metadata, account.name(), name).ok_or_else(not_found)?;
        return cluster.owner(record.id).ok_or_else(|| cluster.why_absent(record));
    }
    match (account.stream(name), account.offline_stream(name)) {
        (Some(owner), _) => Ok(owner),
        (None, Some(offline)) => Err(ErrorCode::StreamOfflineReason.because(offline.reason)),
        (None, None) => Err(absent(account.context())),
    }
}

/// There is no such stream, or it has ended meanwhile.
pub(super) fn not_found() -> ApiError {
    ErrorCode::StreamNotFound.error()
}

/// The error for a stream that a single server does not run. While it stops, its streams still exist.
fn absent(context: &crate::context::JetStreamContext) -> ApiError {
    if context.is_stopping() { ErrorCode::ClusterNotAvail.error() } else { not_found() }
}

impl Call<'_> {
    /// Runs `act` on a stream.
    ///
    /// # Errors
    /// 10059 if it has ended meanwhile; 10008 in a cluster, where another server may lead it now.
    pub(super) fn run<T>(
        &mut self,
        owner: &StreamOwner,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<T, ApiError> {
        owner.with_stream(self.batch, act).ok_or_else(|| self.ended())
    }

    /// The same for a caller that waits until the change is durable.
    pub(super) fn run_with_receipt<T>(
        &mut self,
        owner: &StreamOwner,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<(T, Receipt), ApiError> {
        owner.change(self.batch, act).ok_or_else(|| self.ended())
    }

    /// The same for a change of consumers. The response waits for it as far as it must.
    pub(super) fn change<T>(
        &mut self,
        owner: &Arc<StreamOwner>,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<T, ApiError> {
        let (acted, receipt) = self.run_with_receipt(owner, act)?;
        self.record_change(owner, receipt, ChangeKind::Consumer);
        Ok(acted)
    }

    /// Lets the response wait for a change, if [`Receipt::is_awaited`] says so.
    pub(super) fn record_change(&mut self, owner: &Arc<StreamOwner>, receipt: Receipt, kind: ChangeKind) {
        self.changed = receipt.is_awaited(kind).then(|| (Arc::clone(owner), receipt));
    }

    /// Lets `act` look at a stream, which changes nothing.
    pub(super) fn read_stream<T>(
        &mut self,
        owner: &StreamOwner,
        act: impl FnOnce(&Stream) -> T,
    ) -> Result<T, ApiError> {
        owner.read_stream(self.batch, act).ok_or_else(|| self.ended())
    }

    /// The leader and the replicas of a stream; `None` on a single server.
    pub(super) fn cluster_info(&mut self, owner: &StreamOwner) -> Option<ClusterInfo> {
        let cluster = self.api.cluster()?;
        let metadata = cluster.metadata();
        let record = metadata.find(owner.account().name(), owner.name())?;
        Some(cluster_info(cluster, record, owner.replica_status(self.batch).as_ref()))
    }

    /// The error for a stream that does not serve here any more.
    pub(super) fn ended(&self) -> ApiError {
        if self.api.cluster().is_some() { ErrorCode::ClusterNotAvail.error() } else { absent(&self.api.context()) }
    }
}

/// `STREAM.CREATE`. A stream that exists with the same configuration is fine.
pub(super) fn create(call: &mut Call<'_>, name: &str) -> Outcome<StreamCreated> {
    let account = call.admit()?;
    let request = StreamConfigRequest::decode(call.body(), call.strictness())?;
    let _creating = account.lock_changes()?;
    let Admitted::New(config) = account.admit(name, |admission| admission.create(&request, name))? else {
        return Ok(created(call, &find(call.api.cluster(), account, name)?)?.into());
    };
    if config.storage == StorageType::File {
        // An empty stream may use the reserve, since applications create theirs when they start.
        account.context().admit_to_disk(EMPTY_STREAM_BYTES, store::DiskFill::LastQuarter)?;
    }
    let owner = account
        .create_stream((config, call.api.clock().wall()), jetstream_node::Past::Known, call.batch)
        .map_err(|error| {
            tracing::warn!("Stream create failed for '{} > {name}': {error}", account.name());
            no_stream_store()
        })?;
    announce_created(call, name);
    Ok(created(call, &owner)?.into())
}

pub(super) fn announce_created(call: &mut Call<'_>, name: &str) {
    call.record(call.state().name.as_str(), Changed::stream(Change::StreamCreated, "created", name));
    call.api.announce_stream(call.batch, call.state(), name, Action::Create);
}

pub(super) fn created(call: &mut Call<'_>, owner: &Arc<StreamOwner>) -> Result<StreamCreated, ApiError> {
    let mut info = described(call, owner)?;
    info.domain = String::new();
    Ok(StreamCreated { info: Some(info), did_create: true })
}

/// A stream as answers show it.
pub(super) fn described(call: &mut Call<'_>, owner: &Arc<StreamOwner>) -> Result<StreamInfo, ApiError> {
    let now = call.batch.now;
    let mut info = call.read_stream(owner, |stream| stream.info(false, now))?;
    add_answer_metadata(&mut info.config.metadata, EMULATED_VERSION);
    info.cluster = call.cluster_info(owner);
    Ok(info)
}

/// `STREAM.INFO`.
pub(super) fn info(call: &mut Call<'_>, name: &str) -> Answer {
    let outcome = show(call, name);
    let wants_created = call.header(headers::RESPONSE_TYPE) == Some(CREATE_RESPONSE);
    let r#type = if wants_created { StreamCreated::TYPE } else { StreamInfoGiven::TYPE };
    Answer::typed(r#type, outcome)
}

fn show(call: &mut Call<'_>, name: &str) -> Outcome<StreamInfoGiven> {
    let account = call.admit()?;
    let request: StreamInfoRequest = call.decode_optional()?;
    if !request.subjects_filter.is_empty() && !call.may_see_subjects() {
        return Err(jetstream_api::for_account::ForAccount::refusal());
    }
    let owner = find(call.api.cluster(), account, name)?;
    let single = ClusterInfo { leader: call.api.server_name(), ..ClusterInfo::default() };
    let cluster = call.cluster_info(&owner).unwrap_or(single);
    let alternates = call.api.cluster().map(|cluster| {
        alternates(&cluster.metadata(), account.name(), name, &call.api.domain_name(), &call.envelope.cluster)
    });
    let now = call.batch.now;
    let body = call.read_stream(&owner, |stream| {
        let mut info = stream.info(request.deleted_details, now);
        add_answer_metadata(&mut info.config.metadata, EMULATED_VERSION);
        info.cluster = Some(cluster);
        info.alternates = alternates.unwrap_or_default();
        let page = list_subjects(stream, &request, &mut info);
        StreamInfoGiven { page, info: Some(info) }
    })?;
    Ok(body.into())
}

/// Puts the page of subjects that a request asks for into an info.
fn list_subjects(stream: &Stream, request: &StreamInfoRequest, info: &mut StreamInfo) -> Page {
    if request.subjects_filter.is_empty() {
        return Page::default();
    }
    let asked = request.offset.max(0);
    let offset = usize::try_from(asked).unwrap_or(usize::MAX);
    let (subjects, total) = stream.subjects(&request.subjects_filter, offset, SUBJECTS_MAX);
    if total == 0 {
        return Page::default();
    }
    info.state.subjects = subjects;
    Page { total, offset: asked.unsigned_abs(), limit: SUBJECTS_MAX as u64 }
}

/// Removes a stream with all that belongs to it; its creation lock is held.
pub(super) fn remove(call: &mut Call<'_>, account: &Arc<JsAccount>, name: &str) -> Result<(), ApiError> {
    if account.offline_stream(name).is_some() {
        account.delete_offline_stream(name)?;
    } else if !account.delete_stream(name, call.batch)? {
        return Err(absent(&call.api.context()));
    }
    announce_deleted(call, account, name);
    Ok(())
}

pub(super) fn announce_deleted(call: &mut Call<'_>, account: &JsAccount, name: &str) {
    call.record(account.name(), Changed::stream(Change::StreamDeleted, "deleted", name));
    call.api.announce_stream(call.batch, account.state(), name, Action::Delete);
}

/// Blocks that a purge has left mostly dead are rewritten soon, since space may be what it is about. The delay lets a series of purges,
/// such as one for each key of a bucket, share one round of maintenance.
const MAINTENANCE_AFTER_PURGE: Duration = Duration::from_millis(10);

/// `STREAM.PURGE`.
pub(super) fn purge(call: &mut Call<'_>, name: &str) -> Option<Answer> {
    let (owner, mut steps, end) = match begin_purge(call, name) {
        Ok(begun) => begun,
        Err(error) => return Some(Answer::of::<StreamPurged>(Err(error))),
    };
    if let Some(end) = end {
        return finish_purge(call, &owner, end);
    }
    let deferred = call.defer();
    let step = move |batch: &mut server_core::Batch| {
        let mut has_more = false;
        deferred.resume(batch, |call| match take_purge_step(call, &owner, &mut steps) {
            Ok(end) => {
                has_more = end.is_none();
                finish_purge(call, &owner, end?)
            }
            // It is not repeated: the next leader would count only the messages that are left.
            Err(error) => Some(Answer { error: None, ..Answer::of::<StreamPurged>(Err(error)) }),
        });
        has_more
    };
    let stream = (call.state().name.clone(), name.to_owned());
    call.api.requests().continue_in_steps(LongRequest { stream, step: Box::new(step) });
    None
}

fn finish_purge(
    call: &mut Call<'_>,
    owner: &Arc<StreamOwner>,
    (purged, receipt): (jetstream::Purged, Receipt),
) -> Option<Answer> {
    owner.ask_maintenance(call.batch.now.wall + MAINTENANCE_AFTER_PURGE);
    let body = |purged| Done::from(StreamPurged { success: true, purged });
    if let Some(count) = receipt.purged_msgs(purged) {
        call.record_change(owner, receipt, ChangeKind::Stream);
        return Some(Answer::of(Ok(body(count))));
    }
    let deferred = call.defer();
    let stream = Arc::clone(owner);
    let context = call.api.context();
    let finish = move |result: Result<(), ApiError>, _: &mut Outputs| {
        context.requests.complete(move |_, batch| {
            let count = stream.follow_up(batch, |stream, _| stream.purged_msgs(purged)).unwrap_or(purged.msgs);
            // See `Receipt::is_awaited`: it is not repeated.
            deferred.send(batch, Answer { error: None, ..Answer::of(result.map(|()| body(count))) });
        });
    };
    owner.when_durable(call.batch, receipt, Box::new(finish));
    None
}

/// The result of a purge, once its last step is taken.
type PurgeEnd = Option<(jetstream::Purged, Receipt)>;

fn take_purge_step(call: &mut Call<'_>, owner: &StreamOwner, steps: &mut PurgeSteps) -> Result<PurgeEnd, ApiError> {
    let (purged, receipt) = call.run_with_receipt(owner, |stream, turn| steps.step(stream, turn))?;
    Ok(purged?.map(|purged| (purged, receipt)))
}

/// Takes the first step, and logs the purge: messages are gone from then on, also if it is interrupted.
fn begin_purge(call: &mut Call<'_>, name: &str) -> Result<(Arc<StreamOwner>, PurgeSteps, PurgeEnd), ApiError> {
    let account = call.admit()?;
    let request: PurgeRequest = call.decode_optional()?;
    if request.seq > 0 && request.keep > 0 {
        return Err(ErrorCode::BadRequest.error());
    }
    let owner = find(call.api.cluster(), account, name)?;
    let mut steps = PurgeSteps::new(request.clone());
    let end = take_purge_step(call, &owner, &mut steps)?;
    let detail = match (request.seq, request.keep) {
        (0, 0) => String::new(),
        (0, keep) => format!("except the last {keep}"),
        (seq, _) => format!("before sequence {seq}"),
    };
    let subject = request.filter.as_str();
    let purged = Changed { subject, detail: &detail, ..Changed::stream(Change::StreamPurged, "purged", name) };
    // Buckets and object stores purge a single subject for each key or object that they remove.
    if request.filter.is_empty() || request.filter.contains(['*', '>']) {
        call.record(account.name(), purged);
    } else if !["KV_", "OBJ_", "$MQTT_"].iter().any(|prefix| name.starts_with(prefix)) {
        call.record(account.name(), Changed { action: &format!("purged of the subject {subject:?}"), ..purged });
    } else {
        changes::count(call.api, account.name(), Change::KeyPurged, name, "");
        tracing::debug!(
            "Subject {:?} of stream '{} > {name}' was purged by {}",
            request.filter,
            account.name(),
            call.requester()
        );
    }
    Ok((owner, steps, end))
}
