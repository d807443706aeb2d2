//! Creating a consumer, or changing one.

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Rng;
use jetstream::{Consumer, Counted, Stream, StreamContext};
use jetstream_api::advisory::Action;
use jetstream_api::api_subjects::ConsumerCreateSubject;
use jetstream_api::owner::keep_owner;
use jetstream_api::request::{ConsumerAction, CreateConsumerRequest};
use jetstream_api::response::ConsumerCreated;
use jetstream_api::switches;
use jetstream_api::time::WrittenTime;
use jetstream_api::{
    AccountLimits, AckPolicy, ApiError, ConsumerConfig, ConsumerContext, ConsumerInfo, ErrorCode, Nanos,
    RetentionPolicy, ServerLimits, StreamConfig, check_consumer, check_consumer_request, check_consumer_update,
    check_work_queue, check_work_queue_update, complete_changed_consumer, complete_new_consumer, copy_level, headers,
    is_valid_name, reader, set_consumer_level,
};
use jetstream_node::{ChangeKind, no_consumer_store};

use super::answer::{Done, Outcome, header_line};
use super::call::Call;
use super::changes::record_consumer;
use super::consumer::{described_fully, finish_deletions_if, hold, is_limitable, locate};
use super::stream::find;
use crate::account::JsAccount;
use crate::assets::consumer_meta;
use crate::consumer_infos::count_ahead;
use crate::consumer_replicas::is_replicated;
use crate::stream_owner::{Changing, StreamOwner};

/// Letters and digits of the name that the server gives to a consumer.
const NAME_LENGTH: usize = 8;

/// `CONSUMER.CREATE` in its three forms and `CONSUMER.DURABLE.CREATE`.
pub(super) fn create(call: &mut Call<'_>, subject: ConsumerCreateSubject<'_>) -> Outcome<ConsumerCreated> {
    let request: CreateConsumerRequest = call.decode()?;
    let account = call.admit()?;
    let mut request = check_consumer_request(&request, subject, call.api.cluster().is_none())?;
    let owner = find(call.api.cluster(), account, &request.stream_name)?;
    owner.query(call.batch, |runner, _| runner.check_consumer_name(&request.config.name)).transpose()?;
    let stream = owner.config();
    adapt_to_sourcing(call, &mut request, &stream);
    let is_of_reader = call.is_of_reader();
    if is_of_reader {
        reader::check_requested_consumer(&request.config, &stream)?;
        if !request.config.is_pull() && account.has_stream_on(&request.config.deliver_subject) {
            request.config.metadata.insert(jetstream::unstored::CONSUMER_KEY.to_owned(), "true".to_owned());
        }
    }
    let tier = account.consumers_by_tier(&stream, std::iter::once(&request.config)).into_keys().next();
    let (account_limits, _) = account.policy().select(tier.unwrap_or(stream.num_replicas))?;
    let headers = check_identity(call, &owner, &request.config)?;
    let limits = (account.context().settings().limits, account_limits);
    let adding = Adding { account, stream: &stream, limits, is_of_reader };
    let changing = owner.lock_changes();
    let mut rng = Rng::seeded(call.batch.rng.next_u64());
    let (mut planned, old, others) = call.read_stream(&owner, |core| {
        let old = core.consumer(name_of(&request.config)).map(|old| old.config().clone());
        (adding.plan(&request, core, &mut rng), old, core.consumer_counts().all)
    })?;
    if planned.is_err() {
        // Consumers that are being deleted still count for limits, and hold their subjects of a work queue.
        finish_deletions_if(call, &owner, |core| core.consumers().any(jetstream::is_discarded));
        planned = call.read_stream(&owner, |core| adding.plan(&request, core, &mut rng))?;
    }
    let planned = planned?;
    let (Planned::New(config) | Planned::Change(config)) = &planned;
    count_ahead(&owner, Counted::Configured(config), call.batch);
    let added = match planned {
        Planned::New(config) => Added::New(config),
        // It is looked at again: it may vanish for lack of use meanwhile.
        Planned::Change(config) => {
            let changed = owner.command(call.batch, |runner, shell| {
                runner
                    .declare_consumer(name_of(&config), shell, |core, turn| adding.change_or_plan(&request, core, turn))
            });
            let (added, receipt) = changed.flatten().ok_or_else(|| call.ended())?;
            call.record_change(&owner, receipt, ChangeKind::Consumer);
            added?
        }
    };
    let old = old.filter(|_| !matches!(added, Added::New(_)));
    let described = match added {
        Added::Changed(described) => *described,
        Added::New(config) => make(call, &owner, &changing, *config)?,
    };
    drop(changing);
    if let Some(new) = &described.info.config {
        record_consumer(call.api, call.message, (account.name(), owner.name()), old.as_ref(), new);
    }
    if old.is_none() {
        owner.usage().set_consumers(others + 1);
    }
    let DescribedConsumer { mut info, is_held } = described;
    locate(call, &owner, [&mut info]);
    let holds = is_held.then(|| (Arc::clone(&owner), info.name.clone()));
    Ok(Done { headers, holds, ..ConsumerCreated { info: Some(info) }.into() })
}

fn name_of(config: &ConsumerConfig) -> &str {
    if config.is_durable() { &config.durable_name } else { &config.name }
}

/// A mirror or source asks by a fixed name. If consumers decide what stays, it gets a durable consumer whose flow control
/// acknowledges; else a name of its own, so that an earlier one can't be in the way.
fn adapt_to_sourcing(call: &mut Call<'_>, request: &mut CreateConsumerRequest, stream: &StreamConfig) {
    let config = &mut request.config;
    if !(config.direct && config.sourcing) || config.name.is_empty() {
        return;
    }
    if stream.retention == RetentionPolicy::Limits {
        config.name = format!("{}-{}", config.name, call.batch.rng.alphanumeric(NAME_LENGTH));
        return;
    }
    config.direct = false;
    config.durable_name.clone_from(&config.name);
    config.ack_policy = AckPolicy::FlowControl;
    config.ack_wait = Nanos::ZERO;
    config.inactive_threshold = Nanos::ZERO;
    config.max_deliver = 0;
}

/// A mirror or source may insist on the stream that it knows, and is told which one it got: the headers of the answer.
fn check_identity(call: &mut Call<'_>, owner: &StreamOwner, config: &ConsumerConfig) -> Result<Vec<u8>, ApiError> {
    if !config.direct && !config.sourcing {
        return Ok(Vec::new());
    }
    let wanted = call.header(headers::STREAM_IDENTITY).unwrap_or_default().to_vec();
    let (identity, inherited) = call.run(owner, |core, _| (core.identity(), core.inherited_from(&wanted)))?;
    let block = header_line(headers::STREAM_IDENTITY, &identity);
    if wanted.is_empty() || wanted == identity.as_bytes() {
        return Ok(block);
    }
    // Only a source that asks by time knows the second header. Another one that is beyond that sequence must start over, or it would
    // skip new messages.
    match inherited.filter(|last_seq| config.opt_start_seq <= last_seq.saturating_add(1)) {
        Some(last_seq) => Ok(protocol::set_header(&block, headers::STREAM_INHERITED, last_seq.to_string().as_bytes())),
        None => Err(ErrorCode::ConsumerStreamIdentityMismatch.error_with(&[("msg", &identity)])),
    }
}

/// What a request comes to.
enum Planned {
    /// The consumer is there, and shall be so.
    Change(Box<ConsumerConfig>),
    /// It is to be made.
    New(Box<ConsumerConfig>),
}

/// A consumer as the answer shows it, and whether it is held until that is sent.
struct DescribedConsumer {
    info: ConsumerInfo,
    is_held: bool,
}

/// What became of a request.
enum Added {
    /// The consumer was there, and is as it was asked for now.
    Changed(Box<DescribedConsumer>),
    /// It is to be made.
    New(Box<ConsumerConfig>),
}

/// Makes a consumer that was checked. Mirrors and sources begin where they have acknowledged.
fn make(
    call: &mut Call<'_>,
    owner: &Arc<StreamOwner>,
    changing: &Changing<'_>,
    config: ConsumerConfig,
) -> Result<DescribedConsumer, ApiError> {
    let name = config.name.clone();
    let is_sourcing = config.sourcing;
    let has_election = is_replicated(&config, &owner.config());
    let made = owner.create_consumer(changing, config, call.batch, |core, turn| {
        if is_sourcing {
            // A policy that doesn't allow it starts where it says.
            let _ = core.reset_consumer(&name, 0, turn);
        }
        let info = describe_and_hold(core, &name, turn);
        core.with_consumer(&name, turn, |consumer, upstream, turn| {
            consumer.announce(Action::Create, upstream, turn);
            consumer.announce_pause(upstream, turn);
        });
        info
    });
    let (described, receipt) = made.map_err(|error| {
        if error.is(ErrorCode::ClusterNotAvail) {
            return error;
        }
        tracing::warn!("Consumer create failed for '{} > {name}': {error}", owner.name());
        if error.is(ErrorCode::ConsumerStoreFailed) { no_consumer_store() } else { error }
    })?;
    call.record_change(owner, receipt, ChangeKind::Consumer);
    if has_election {
        call.api.announce_election(owner, Some(&name), call.batch);
    }
    described
}

/// What a consumer is added to.
struct Adding<'a> {
    account: &'a JsAccount,
    stream: &'a StreamConfig,
    limits: (ServerLimits, AccountLimits),
    is_of_reader: bool,
}

impl Adding<'_> {
    fn plan(&self, request: &CreateConsumerRequest, core: &Stream, rng: &mut Rng) -> Result<Planned, ApiError> {
        let mut config = request.config.clone();
        if let Some(existing) = core.consumer(&config.name) {
            let there = existing.config();
            if self.is_of_reader {
                reader::check_consumer(there)?;
            }
            config.pause_until = there.pause_until;
            if config.sourcing && config.is_durable() {
                config.deliver_policy = there.deliver_policy;
                config.opt_start_seq = there.opt_start_seq;
                config.opt_start_time = there.opt_start_time;
            }
        }
        if let Some(existing) = core.consumer(name_of(&config)) {
            keep_owner(&mut config.metadata, &existing.config().metadata);
        }
        set_consumer_level(&mut config);
        let (server, account) = self.limits;
        let context = ConsumerContext { server, account, stream: self.stream, is_pedantic: request.pedantic };
        let mut config = check_consumer(&config, context)?;
        let existing = core.consumer(name_of(&config)).map(Consumer::config);
        let kept = existing.map(|existing| &existing.metadata);
        switches::resolve(&mut config.metadata, kept.unwrap_or(&BTreeMap::new()));
        if existing.is_some() {
            return Ok(Planned::Change(Box::new(config)));
        }
        if request.action == ConsumerAction::Update {
            return Err(ErrorCode::ConsumerDoesNotExist.error());
        }
        self.complete(config, core, rng).map(|config| Planned::New(Box::new(config)))
    }

    fn change_or_plan(
        &self,
        request: &CreateConsumerRequest,
        core: &mut Stream,
        turn: &mut StreamContext<'_>,
    ) -> Result<Added, ApiError> {
        // A consumer whose deletion has begun is about to vanish, so it cannot stand for the new one.
        let name = name_of(&request.config);
        if core.consumer(name).is_some_and(|old| old.is_leaving() || jetstream::is_discarded(old)) {
            core.delete_consumer(name, turn).map_err(|error| ErrorCode::StreamGeneral.because(error))?;
        }
        match self.plan(request, core, turn.rng)? {
            Planned::New(config) => Ok(Added::New(config)),
            Planned::Change(config) => {
                // A source with other filters is a new one, which must not begin after what the old one has acknowledged.
                let is_other = |old: &Consumer| old.config().filters() != config.filters();
                if config.sourcing
                    && request.config.opt_start_time.is_none()
                    && core.consumer(name).is_some_and(is_other)
                {
                    // A policy that doesn't allow it continues there all the same.
                    let _ = core.reset_consumer(name, request.config.opt_start_seq.max(1), turn);
                }
                self.change(*config, request.action, core, turn).map(|info| Added::Changed(Box::new(info)))
            }
        }
    }

    fn change(
        &self,
        mut config: ConsumerConfig,
        action: ConsumerAction,
        core: &mut Stream,
        turn: &mut StreamContext<'_>,
    ) -> Result<DescribedConsumer, ApiError> {
        let name = name_of(&config).to_owned();
        config.name.clone_from(&name);
        let existing = core.consumer(&name).ok_or_else(|| ErrorCode::ConsumerDoesNotExist.error())?;
        let old = existing.config().clone();
        let created = existing.created();
        if action == ConsumerAction::Create {
            copy_level(&mut config.metadata, &old.metadata);
            // Observed: only in a cluster does nats-server 2.15.1 disregard the defaults that the existing consumer has got.
            let mut completed = config.clone();
            if self.account.context().is_clustered() {
                complete_new_consumer(&mut completed)?;
            }
            if config != old && completed != old {
                return Err(ErrorCode::ConsumerAlreadyExists.error());
            }
        }
        complete_changed_consumer(&mut config, &old);
        // Observed: nats-server 2.15.1 keeps the zone of a pause only until the first update.
        if config != old {
            config.pause_until = config.pause_until.map(WrittenTime::in_utc);
        }
        let others = core.consumers_overlapping(config.filters());
        let others = others.filter(|consumer| consumer.name() != name && is_limitable(consumer.config()));
        check_work_queue_update(self.stream, &config, others.map(|consumer| consumer.config().filters()))?;
        let has_receiver = !old.is_pull() && turn.environment.has_interest(old.deliver_subject.as_bytes());
        check_consumer_update(&old, &config, has_receiver)?;
        let is_sourcing = config.sourcing;
        let meta = consumer_meta(&config, created);
        let updated = core.update_consumer(config, &meta, turn);
        let updated = updated.ok_or_else(|| ErrorCode::ConsumerDoesNotExist.error())?;
        updated.map_err(|error| ErrorCode::ConsumerCreate.because(error))?;
        if is_sourcing {
            let _ = core.reset_consumer(&name, 0, turn);
        }
        core.with_consumer(&name, turn, |consumer, upstream, turn| consumer.announce_pause(upstream, turn));
        describe_and_hold(core, &name, turn)
    }

    fn complete(&self, mut config: ConsumerConfig, core: &Stream, rng: &mut Rng) -> Result<ConsumerConfig, ApiError> {
        let present = (core.consumer_counts(), core.consumers().map(Consumer::config));
        self.account.admit_consumers(self.stream, present, std::slice::from_ref(&config))?;
        let others = core.consumers_overlapping(config.filters()).filter(|other| is_limitable(other.config()));
        check_work_queue(self.stream, &config, others.map(|consumer| consumer.config().filters()))?;
        complete_new_consumer(&mut config)?;
        if config.is_durable() {
            config.name.clone_from(&config.durable_name);
        }
        while config.name.is_empty() || core.consumer(&config.name).is_some() {
            config.name = rng.alphanumeric(NAME_LENGTH);
        }
        if !is_valid_name(&config.name) {
            return Err(ErrorCode::ConsumerBadDurableName.error());
        }
        Ok(config)
    }
}

/// Shows a consumer that was made or changed, and holds it until that is sent.
fn describe_and_hold(
    core: &mut Stream,
    name: &str,
    turn: &mut StreamContext<'_>,
) -> Result<DescribedConsumer, ApiError> {
    let info = described_fully(core, name, turn).ok_or_else(|| ErrorCode::ConsumerNotFound.error())?;
    Ok(DescribedConsumer { info, is_held: hold(core, name, turn) })
}
