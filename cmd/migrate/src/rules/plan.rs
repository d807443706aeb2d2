//! [`Plan`]: how each stream moves, what is lost, and what forbids the migration.

use std::borrow::Cow;
use std::collections::BTreeMap;

use client::switches;
use cmd_base::quantity::{bytes, count};
use jetstream_api::switches::{ACTIVE_KEY, Switches};
use jetstream_api::{
    AccountLimits, ConsumerInfo, DeliverPolicy, RetentionPolicy, ServerLimits, StorageType, StreamConfig,
    StreamContext, StreamInfo, check_stream, check_stream_update, consumer_features, first_release, stream_features,
    unsupported_level,
};
use serde::Serialize;
use subject::overlap::filters_overlap;

use super::mapping::Mappings;
use super::state::{SavedStream, created_ns, opening_waves};
use super::stream::{self, Method};
use super::{Facts, consumer};

// What the estimate of the pause assumes.
const CUTOVER_MS: u64 = 100;
const STREAM_MS: u64 = 20;
const CONSUMER_MS: u64 = 5;
const COPY_MS: u64 = 300;
/// In bytes.
const COPIED_PER_MS: u64 = 20_000;

/// What both sides have.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Survey<'a> {
    pub(crate) source: &'a Facts,
    pub(crate) target: &'a Facts,
    pub(crate) streams: &'a [StreamInfo],
    /// The consumers of all these streams.
    pub(crate) consumers: &'a [ConsumerInfo],
    /// The streams of the target that the migration must leave alone.
    pub(crate) foreign: &'a [StreamInfo],
    /// In a rollback, what the target had before.
    pub(crate) earlier: Option<&'a BTreeMap<String, SavedStream>>,
}

/// What a migration would do.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Plan {
    /// What forbids the migration.
    pub(crate) objections: Vec<String>,
    pub(crate) losses: Vec<Loss>,
    pub(crate) streams: Vec<PlannedStream>,
    pub(crate) estimated_pause_ms: u64,
}

/// Something that does not arrive as it was.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Loss {
    pub(crate) text: &'static str,
    /// Streams or consumers; empty if it concerns all.
    pub(crate) affected: Vec<String>,
}

/// One row of a plan.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct PlannedStream {
    pub(crate) name: String,
    pub(crate) method: Method,
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
    pub(crate) consumers: u64,
}

const GENERAL_LOSSES: [&str; 6] = [
    "Publishes without a reply subject are lost for a moment at the fence, and while no command forwards them.",
    "Consumers count deliveries from the start. With unacknowledged messages, they repeat all after their ack floor.",
    "Creation times change. Streams of other accounts or domains that source from these read them again, unless both the target and \
     their own servers run nats-rs.",
    "Exports and imports do not cross between the sides. While only one of two accounts has moved, a stream misses what \
     the clients of the other publish; stop them until both have moved.",
    "Followed streams lose the headers Nats-Expected-* and Nats-Batch-* of stored messages.",
    "The IDs of deleted messages no longer detect duplicates.",
];

impl Survey<'_> {
    /// In a rollback, what was meant to become of a copy that the first migration could not activate.
    fn inactive(&self, info: &StreamInfo) -> Option<&SavedStream> {
        self.earlier?.get(&info.config.name).filter(|_| stream::is_marked(&info.config))
    }

    /// Whether a stream of the target is one that an MQTT device has created there, and that the migration replaces. Only the old side
    /// of a rollback is known to have no other MQTT clients.
    fn is_of_early_device(&self, other: &StreamInfo) -> bool {
        let is_replaced = self.streams.iter().any(|it| it.config.name == other.config.name);
        stream::is_mqtt(&other.config) && self.earlier.is_some() && is_replaced
    }

    /// A stream with the configuration that its users gave it. An inactive copy has the messages, but not that.
    fn intended<'i>(&self, info: &'i StreamInfo) -> Cow<'i, StreamInfo> {
        let Some(earlier) = self.inactive(info) else { return Cow::Borrowed(info) };
        let config = StreamConfig { sources: earlier.wanted.sources.clone(), ..earlier.config.clone() };
        Cow::Owned(StreamInfo { config, ..info.clone() })
    }

    /// What the state file keeps of a stream.
    pub(crate) fn saved(&self, info: &StreamInfo) -> SavedStream {
        let earlier = self.earlier.and_then(|earlier| earlier.get(&info.config.name)).map(|it| &it.config);
        let configs = self.consumers_of(info).filter_map(|it| Some((it.name.clone(), it.config.clone()?)));
        let configs = configs.map(|(name, mut config)| {
            config.metadata.remove(ACTIVE_KEY);
            (name, config)
        });
        let intended = self.intended(info);
        SavedStream {
            config: stream::portable(&info.config),
            wanted: stream::wanted(&intended.config, earlier, self.source, self.target),
            created_ns: created_ns(info),
            reported_ns: info.ts.map_or(0, clock::Timestamp::nanos),
            method: Method::of(&intended, self.streams, self.target),
            consumers: configs.filter(|(_, config)| consumer::is_moved(config)).collect(),
            final_seq: 0,
            is_returning: earlier.is_some(),
        }
    }

    fn consumers_of(&self, info: &StreamInfo) -> impl Iterator<Item = &ConsumerInfo> {
        self.consumers.iter().filter(|consumer| consumer.stream_name == info.config.name)
    }

    pub(crate) fn plan(&self) -> Plan {
        let mut plan = Plan { estimated_pause_ms: CUTOVER_MS, ..Plan::default() };
        if self.target.max_payload < self.source.max_payload {
            let source = self.source.max_payload;
            let target = self.target.max_payload;
            plan.objections.push(format!("max_payload is {target} on the target; raise it to the source's {source}"));
        }
        let mut all = BTreeMap::new();
        for info in self.streams {
            let saved = self.saved(info);
            let name = &info.config.name;
            plan.objections.extend(self.objections(info, &saved).iter().map(|text| format!("stream {name}: {text}")));
            self.add_losses(&mut plan, &self.intended(info), &saved);
            let method = saved.method;
            let consumers = saved.consumers.len() as u64;
            let copying = if method == Method::Copy { COPY_MS + info.state.bytes / COPIED_PER_MS } else { 0 };
            plan.estimated_pause_ms += STREAM_MS + CONSUMER_MS * consumers + copying;
            let messages = info.state.messages;
            let bytes = info.state.bytes;
            plan.streams.push(PlannedStream { name: name.clone(), method, messages, bytes, consumers });
            all.insert(name.clone(), saved);
        }
        for other in self.foreign.iter().filter(|other| self.is_of_early_device(other)) {
            let text = "MQTT devices have connected to the target early. What they have stored there is replaced.";
            plan.add_loss(text, format!("{} ({})", other.config.name, count(other.state.messages)));
        }
        plan.objections.extend(self.refused_activations(&all));
        plan.losses.extend(GENERAL_LOSSES.map(|text| Loss { text, affected: Vec::new() }));
        plan
    }

    /// Rehearses the activation, to find the streams that the target would refuse beside the others. Only the target knows
    /// whether it accepts each configuration by itself.
    fn refused_activations(&self, streams: &BTreeMap<String, SavedStream>) -> Vec<String> {
        let before = |saved: &SavedStream| {
            let mut config = match saved.method {
                Method::Follow => stream::mirror(&saved.wanted, 0, "id", self.target),
                Method::Copy | Method::CopyLater => stream::staged(&saved.wanted, "id"),
            };
            // A sealed stream is not fenced. Its limit would keep the source from lifting the fence of the others.
            if saved.wanted.sealed {
                config.max_msg_size = saved.wanted.max_msg_size;
            }
            config
        };
        let mut configs: BTreeMap<&str, _> =
            streams.iter().map(|(name, saved)| (name.as_str(), before(saved))).collect();
        let mut found = Vec::new();
        for name in opening_waves(streams).concat() {
            let (Some(saved), Some(old)) = (streams.get(name), configs.get(name)) else { continue };
            let find = |name: &str| configs.get(name);
            let server = ServerLimits::default();
            let account = AccountLimits::UNLIMITED;
            let context = StreamContext { server, account, find: &find, is_pedantic: false };
            if check_stream(&saved.wanted, StreamContext { find: &|_| None, ..context }).is_ok()
                && let Err(error) = check_stream_update(old, &saved.wanted, false, context)
            {
                found.push(format!("stream {name}: the target would refuse it: {error}; change it or its origin"));
            }
            configs.insert(name, saved.wanted.clone());
        }
        found
    }

    /// Why a stream cannot move.
    pub(crate) fn objections(&self, info: &StreamInfo, saved: &SavedStream) -> Vec<String> {
        let intended = self.intended(info);
        let mut found = Vec::new();
        let config = &intended.config;
        for other in self.foreign.iter().filter(|other| !self.is_of_early_device(other)).map(|other| &other.config) {
            if other.name == config.name {
                found.push("the target already has a stream of this name".to_owned());
            } else if stream::overlap(config, other) {
                found.push(format!("its subjects overlap with those of {} on the target", other.name));
            }
        }
        if let Some(earlier) = self.inactive(info) {
            let rivals = self.streams.iter().map(|it| &it.config).filter(|other| stream::overlap(config, other));
            found.extend(rivals.map(|other| format!("its subjects overlap with those of {}; change that", other.name)));
            if info.state.last_seq < earlier.final_seq {
                found.push("its copy lacks messages; delete the copy, so that the old stream serves again".to_owned());
            }
        }
        if stream::is_parked(config) {
            found.push("another migration has fenced it".to_owned());
        } else if config.subjects.iter().any(|subject| filters_overlap(subject, stream::OWN_SUBJECTS)) {
            found.push(format!("its subjects overlap with {}, which the migration uses", stream::OWN_SUBJECTS));
        }
        if config.mirror.as_ref().and_then(|it| it.external.as_ref()).is_some_and(|it| it.api.starts_with("$MIGRATE."))
        {
            found.push("another migration is copying it".to_owned());
        }
        found.extend(self.exceeded_limits(saved));
        found.extend(unsupported_level(&config.metadata));
        let features = stream_features(&saved.wanted).chain(saved.consumers.values().flat_map(consumer_features));
        for feature in features.filter(|feature| feature.level > self.target.account.api.level) {
            found.push(format!("{} needs nats-server {} on the target", feature.name, first_release(feature.level)));
        }
        for (name, config) in &saved.consumers {
            // nats-server stores any value, and nats-rs would reject it during the pause.
            let refusal = switches::check_supported(&self.target.account, &config.metadata).err();
            let refusal = refusal.map(|error| error.to_string()).or_else(|| Switches::of(config).err());
            found.extend(refusal.map(|text| format!("its consumer {name} cannot move to the target: {text}")));
        }
        if saved.method != Method::Follow && config.storage == StorageType::Memory && !self.target.restores_memory() {
            found.push("it must be copied, and the target cannot restore streams in memory".to_owned());
        }
        // The origin would drop messages on the target before this stream has a consumer on it.
        let keeps_by_interest =
            |origin: &&str| stream::retention_of(origin, self.streams) == Some(RetentionPolicy::Interest);
        if let Some(origin) = stream::origins(config).find(keeps_by_interest) {
            found.push(format!(
                "its origin {origin} has interest retention; give that limits retention until the cutover"
            ));
        }
        found.dedup();
        found
    }

    /// Which limits for a single stream or consumer it would exceed in the target's account.
    fn exceeded_limits(&self, saved: &SavedStream) -> Vec<String> {
        let account = &self.target.account;
        let wanted = &saved.wanted;
        let limits = account.tiers.get(&format!("R{}", wanted.num_replicas)).map_or(account.limits, |tier| tier.limits);
        let bytes_max = match wanted.storage {
            StorageType::Memory => limits.memory_max_stream_bytes,
            StorageType::File => limits.storage_max_stream_bytes,
        };
        let consumers = i64::try_from(saved.consumers.len()).unwrap_or(i64::MAX).max(wanted.max_consumers);
        let pending = saved.consumers.values().map(|it| it.max_ack_pending).max().unwrap_or(0);
        let mut found = Vec::new();
        for (name, need, limit) in [
            ("max_bytes", wanted.max_bytes, bytes_max),
            ("max_consumers", consumers, limits.max_consumers),
            ("max_ack_pending", pending, limits.max_ack_pending),
        ] {
            if (1..need).contains(&limit) {
                found.push(format!("it needs {name} {need}; the target's account allows {limit}"));
            }
        }
        if limits.max_bytes_required && wanted.bytes_max().is_none() {
            found.push("the target's account requires max_bytes".to_owned());
        }
        found
    }

    fn add_losses(&self, plan: &mut Plan, info: &StreamInfo, saved: &SavedStream) {
        let config = &info.config;
        let is_followed = saved.method == Method::Follow;
        let drops_messages = config.retention != RetentionPolicy::Limits || info.state.messages < info.state.last_seq;
        let of_stream = [
            (saved.wanted.num_replicas < config.num_replicas, "The target is a single server, so one replica remains."),
            (saved.wanted.placement != config.placement, "The placement is adapted to the target."),
            (
                !config.sources.is_empty() && drops_messages,
                "Sources get an opt_start_seq if the server reports their positions. \
                 Messages that the stream has already removed may be sourced again.",
            ),
            (
                stream::upstreams(config).any(|upstream| upstream.external.is_some()),
                "Origins in other accounts or domains must be reachable from the target.",
            ),
            (
                config.republish.is_some(),
                "These streams republish only on the target from the cutover on. Subscribers that have not moved, and \
                 streams of accounts that import these messages and have not moved, miss them for good.",
            ),
            (
                stream::origins(config)
                    .any(|it| stream::retention_of(it, self.streams) == Some(RetentionPolicy::WorkQueue)),
                "Jobs that these streams have taken from a work queue, but not acknowledged yet, stay in that queue.",
            ),
            (
                config.retention == RetentionPolicy::WorkQueue && saved.consumers.values().any(|it| it.max_deliver > 0),
                "Jobs that have reached max_deliver and are still in these work queues may be delivered again.",
            ),
            (
                saved.method == Method::CopyLater,
                "These mirrors arrive after the pause, and skip messages that their origin removes until then.",
            ),
            (
                is_followed && !self.target.mirrors_keep_ids(),
                "The target detects duplicates of earlier messages only after its next restart.",
            ),
            (
                stream::is_mqtt(config),
                "MQTT clients get no acknowledgements from the fence until they connect to the target.",
            ),
            (
                config.allow_msg_ttl && !saved.wanted.allow_msg_ttl,
                "Stored messages of MQTT 5 no longer expire, because the target lacks allow_msg_ttl.",
            ),
            (
                !saved.consumers.is_empty() && !self.source.pauses(),
                "The source cannot pause consumers. Stop their clients before the cutover, or messages are processed twice.",
            ),
        ];
        for (_, text) in of_stream.into_iter().filter(|(applies, _)| *applies) {
            plan.add_loss(text, config.name.clone());
        }
        for info in self.consumers_of(info).filter(|it| !it.name.starts_with(consumer::READER_PREFIX)) {
            let Some(own) = info.config.as_ref().filter(|own| !own.direct && !own.sourcing) else { continue };
            let name = format!("{} > {}", config.name, info.name);
            if consumer::is_moved(own) && consumer::repeats(config, info) {
                let span = info.delivered.stream_seq.saturating_sub(info.ack_floor.stream_seq);
                let text = "These consumers would now repeat acknowledged messages, because an earlier one is pending.";
                plan.add_loss(text, format!("{name} (up to {})", count(span)));
            }
            if consumer::is_moved(own) && switches::dying(info) > 0 {
                let text =
                    "Dead letters that wait in these consumers are delivered again, and copied if they fail again.";
                plan.add_loss(text, format!("{name} ({})", count(switches::dying(info))));
            }
            let is_rewound = consumer::is_rewound(own, self.target);
            let text = if !consumer::is_moved(own) {
                "Ephemeral consumers do not move."
            } else if !is_followed || is_rewound || consumer::keeps_config(config, own, self.target) {
                continue;
            } else if own.deliver_policy == DeliverPolicy::New {
                "If messages wait for them, these consumers change from the deliver policy 'new' to a fixed start."
            } else {
                "The deliver policy of these consumers becomes by_start_sequence."
            };
            plan.add_loss(text, name);
        }
    }

    /// Which limits of the target's account the streams would exceed. An account cannot see the limits of the servers.
    pub(crate) fn lack_of_space(&self) -> Vec<String> {
        let account = &self.target.account;
        let mut needs: BTreeMap<String, [u64; 3]> = BTreeMap::new();
        for info in self.streams {
            let StreamConfig { num_replicas, storage, max_bytes, .. } = self.saved(info).wanted;
            let size = info.state.bytes.max(u64::try_from(max_bytes).unwrap_or(0));
            // The limit of a tier counts one replica, that of a whole account all of them.
            let (tier, replicas) = if account.tiers.is_empty() {
                (String::new(), num_replicas.max(1))
            } else {
                (format!("R{num_replicas}"), 1)
            };
            let need = needs.entry(tier).or_default();
            let place = usize::from(storage == StorageType::Memory);
            need[place] = need[place].saturating_add(size.saturating_mul(replicas.unsigned_abs()));
            need[2] += 1;
        }
        let mut found = Vec::new();
        for (tier, need) in needs {
            let (limits, used) = match account.tiers.get(&tier) {
                Some(tier) => (tier.limits, [tier.storage, tier.memory, tier.streams]),
                None if tier.is_empty() => (account.limits, [account.storage, account.memory, account.streams]),
                None => {
                    found.push(format!("the target's account has no tier {tier}"));
                    continue;
                }
            };
            let free = |limit: i64, place: usize| {
                u64::try_from(limit)
                    .ok()
                    .map(|limit| limit.saturating_sub(used[place]))
                    .filter(|free| *free < need[place])
            };
            for (place, (limit, what)) in
                [(limits.max_storage, "disk"), (limits.max_memory, "memory")].into_iter().enumerate()
            {
                let text = |free| {
                    format!(
                        "the streams need {} of {what}; the target's account has {} free",
                        bytes(need[place]),
                        bytes(free)
                    )
                };
                found.extend(free(limit, place).map(text));
            }
            let room = free(limits.max_streams, 2).filter(|_| limits.max_streams > 0);
            found
                .extend(room.map(|room| format!("{} streams move; the target's account has room for {room}", need[2])));
        }
        found
    }
}

impl Plan {
    /// Names the streams whose subjects the target maps.
    pub(crate) fn add_mappings(&mut self, streams: &BTreeMap<String, SavedStream>, target: &Mappings) {
        let text = "The target has mappings for subjects of these streams. Forwarded publishes keep their subjects. Those \
                    that cannot, as with weights, get 'no responders' until their client has moved.";
        for (name, saved) in streams {
            if stream::forwarded_subjects(&saved.wanted).iter().any(|subject| target.concern(subject)) {
                self.add_loss(text, name.clone());
            }
        }
    }

    fn add_loss(&mut self, text: &'static str, name: String) {
        match self.losses.iter_mut().find(|loss| loss.text == text) {
            Some(loss) => loss.affected.push(name),
            None => self.losses.push(Loss { text, affected: vec![name] }),
        }
    }
}
