//! What JetStream tells of itself: `/jsz`, its part of `/varz` and of the heartbeat, and whether it is well.

mod batches;
mod clients;
mod cluster;
mod health;
mod latency;
mod replica;

use std::sync::atomic::Ordering;

use clock::Timestamp;
use jetstream_api::{API_LEVEL, AccountLimits, ClusterInfo, ConsumerInfo, StorageType, StreamInfo, json};
use monitor_api::{
    AccountDetail, JetStreamApiStats, JetStreamAssets, JetStreamConfig, JetStreamLimits, JetStreamStats, JetStreamVarz,
    Jsz, JszOptions, OrderedJson, RaftGroupDetail, StoreDisk, StreamDetail,
};
use options::{JetStreamOptions, Options};
use serde::Serialize;
use server_core::Batch;

use self::replica::{condition, follower_consumers, follower_state};
use super::JetStream;
use super::account::{JsAccount, JsAccounts};
use super::api::{cluster_info, of_consumer};
use super::cluster::Cluster;
use super::stream_owner::StreamOwner;

pub(crate) use batches::ReportBatches;

/// A part of a report whose shape belongs to JetStream.
fn passed_on(value: &impl Serialize) -> OrderedJson {
    serde_json::from_slice(&json::encode(value)).unwrap_or_default()
}

fn signed(limit: Option<u64>) -> i64 {
    limit.map_or(0, |limit| i64::try_from(limit).unwrap_or(i64::MAX))
}

/// The configured limits; zero is left out.
fn limits(options: &JetStreamOptions) -> JetStreamLimits {
    let limits = &options.limits;
    let batch = &options.limits.batch;
    JetStreamLimits {
        max_request_batch: signed(limits.request_batch_max),
        max_ack_pending: signed(limits.ack_pending_max),
        max_ha_assets: signed(limits.ha_assets_max),
        max_duplicate_window: limits.duplicate_window_max.unwrap_or_default(),
        max_batch_inflight_per_stream: signed(batch.inflight_per_stream_max),
        max_batch_inflight_total: signed(batch.inflight_total_max),
        max_batch_size: signed(batch.messages_max),
        max_batch_timeout: batch.timeout.unwrap_or_default(),
        default_max_consumers: limits.consumers_default_max,
    }
}

/// Looks at accounts for one report.
struct Looking<'a> {
    options: &'a JszOptions,
    server_name: String,
    cluster: Option<&'a Cluster>,
    now: Timestamp,
    batch: &'a mut Batch,
}

impl Looking<'_> {
    fn account(&mut self, account: &JsAccount) -> AccountDetail {
        let usage = account.info(0);
        let counters = account.api_counters();
        let limits = account.limits();
        let streams = if self.options.streams { account.streams() } else { Vec::new() };
        let is_limited = !usage.tiers.is_empty() || usage.limits != AccountLimits::UNLIMITED;
        AccountDetail {
            name: account.context().published.view().name_tag(account.name()).to_owned(),
            id: account.name().to_owned(),
            stats: JetStreamStats {
                memory_bytes: usage.memory,
                storage_bytes: usage.storage,
                reserved_memory_bytes: limits.max_memory.cast_unsigned(),
                reserved_storage_bytes: limits.max_storage.cast_unsigned(),
                api: JetStreamApiStats {
                    total: counters.total.load(Ordering::Relaxed),
                    errors: counters.errors.load(Ordering::Relaxed),
                    ..JetStreamApiStats::default()
                },
                ..JetStreamStats::default()
            },
            max_streams: Some(limits.max_streams).filter(|max| self.options.disk && *max > 0 && usage.tiers.is_empty()),
            streams: streams.iter().filter_map(|owner| self.stream(owner)).collect(),
            usage: (self.options.disk && is_limited).then(|| passed_on(&usage)),
        }
    }

    fn stream(&mut self, owner: &StreamOwner) -> Option<StreamDetail> {
        let options = self.options;
        if options.stream_leader_only && !owner.availability().leads() {
            return None;
        }
        let (info, consumers) = self.contents(owner);
        let reported =
            self.cluster.and_then(|it| Some((it, it.metadata().find(owner.account().name(), owner.name())?.clone())));
        let mut detail = StreamDetail { name: owner.name().to_owned(), ..StreamDetail::default() };
        let (info, cluster) = match &reported {
            None => (info?, ClusterInfo { leader: self.server_name.clone(), ..ClusterInfo::default() }),
            Some((cluster, record)) => {
                let status = owner.replica_status(self.batch);
                detail.condition = status.as_ref().and_then(condition).unwrap_or_default();
                if options.latency {
                    detail.replication = status.as_ref().and_then(|it| latency::of_stream(it, &cluster.metadata()));
                }
                if options.raft_groups {
                    detail.stream_raft_group = record.group_name.to_string();
                }
                // A replica without a store is listed, too.
                let info = info.unwrap_or_else(|| StreamInfo::of(&record.config, record.created));
                (info, cluster_info(cluster, record, status.as_ref()))
            }
        };
        for mut consumer in consumers {
            let Some(config) = consumer.config.take() else { continue };
            crate::consumer_infos::hide_subjects(&mut consumer);
            consumer.cluster = reported.as_ref().map(|_| of_consumer(&cluster, &config, &info.config));
            // Every consumer is part of its stream's group, also one that reports a single replica.
            if !detail.stream_raft_group.is_empty() && !config.direct {
                let raft_group = detail.stream_raft_group.clone();
                detail.consumer_raft_groups.push(RaftGroupDetail { name: consumer.name.clone(), raft_group });
            }
            let list = if config.direct { &mut detail.direct_consumer_detail } else { &mut detail.consumer_detail };
            if !config.direct || options.direct_consumer {
                consumer.config = options.config.then_some(config);
                list.push(passed_on(&consumer));
            }
        }
        Some(StreamDetail {
            created: info.created.unwrap_or_default(),
            cluster: Some(passed_on(&cluster)),
            config: options.config.then(|| passed_on(&info.config)),
            state: passed_on(&info.state),
            mirror: info.mirror.as_ref().map(passed_on),
            sources: info.sources.iter().map(passed_on).collect(),
            ..detail
        })
    }

    /// Returns the stream, unless its files are closed, and its consumers if they were requested.
    fn contents(&mut self, owner: &StreamOwner) -> (Option<StreamInfo>, Vec<ConsumerInfo>) {
        let options = self.options;
        let now = self.now;
        let served = owner.with_stream(self.batch, |stream, turn| {
            let wanted =
                stream.consumers().filter(|it| options.consumer && (options.direct_consumer || !it.config().direct));
            let names: Vec<String> = wanted.map(|consumer| consumer.name().to_owned()).collect();
            (stream.info(false, turn.now), names)
        });
        let served = served.and_then(|(info, names)| {
            let lookup = if options.is_scrape { jetstream::Lookup::InMemory } else { jetstream::Lookup::InFiles };
            let history = options.history.then_some(lookup);
            let consumers = crate::consumer_infos::describe_each(owner, &names, history, self.batch);
            Some((Some(info), consumers?))
        });
        let followed = || {
            owner.with_applied(self.batch, |applied| {
                let info =
                    StreamInfo { state: follower_state(applied), ..StreamInfo::of(applied.config(), owner.created()) };
                (Some(info), if options.consumer { follower_consumers(applied, now) } else { Vec::new() })
            })
        };
        served.or_else(followed).unwrap_or_default()
    }

    fn assets(&mut self, accounts: &JsAccounts) -> JetStreamAssets {
        let mut assets = JetStreamAssets::default();
        for owner in accounts.values().flat_map(|account| account.streams()) {
            let served = owner.read_stream(self.batch, |stream| stream.state(false));
            assets.streams += 1;
            if let Some(state) = served.as_ref().filter(|_| self.options.raft_groups) {
                assets.streams_leader += 1;
                assets.consumers_leader += state.consumer_count;
            }
            let state = served.or_else(|| owner.with_applied(self.batch, |applied| follower_state(applied)));
            let Some(state) = state else { continue };
            assets.messages += state.messages;
            assets.bytes += state.bytes;
            assets.consumers += state.consumer_count;
        }
        assets
    }
}

impl JetStream {
    fn config(&self, options: &Options) -> JetStreamConfig {
        let settings = self.context().settings();
        let bytes = |bytes: u64| i64::try_from(bytes).unwrap_or(i64::MAX);
        JetStreamConfig {
            memory_bytes_max: bytes(settings.room.memory_bytes),
            storage_bytes_max: bytes(settings.room.store_bytes),
            store_dir: settings.store_dir.join("jetstream").display().to_string(),
            sync_interval: options.jetstream.sync.interval,
            sync_always: options.jetstream.sync.precedes_acknowledgements(),
            domain: settings.domain.clone().unwrap_or_default(),
            compress_ok: true,
            unique_tag: options.jetstream.unique_tag.clone().unwrap_or_default(),
            strict: options.jetstream.is_strict,
        }
    }

    fn stats(&self, accounts: &JsAccounts) -> JetStreamStats {
        let usage = &self.context().usage;
        let sum = |of: fn(&JsAccount) -> u64| accounts.values().map(|account| of(account)).sum();
        JetStreamStats {
            memory_bytes: usage.bytes(StorageType::Memory),
            storage_bytes: usage.bytes(StorageType::File) + self.context().deleted.bytes(),
            reserved_memory_bytes: usage.reserved(StorageType::Memory),
            reserved_storage_bytes: usage.reserved(StorageType::File),
            accounts: accounts.len() as u64,
            ha_assets: self.cluster().map_or(0, |it| 1 + it.metadata().load(it.node().id()).groups),
            api: JetStreamApiStats {
                level: API_LEVEL,
                total: sum(|account| account.api_counters().total.load(Ordering::Relaxed)),
                errors: sum(|account| account.api_counters().errors.load(Ordering::Relaxed)),
                inflight: self.requests_pending(),
            },
        }
    }

    /// The block of `/varz` and of the heartbeat.
    pub fn varz(&self, options: &Options) -> JetStreamVarz {
        JetStreamVarz {
            config: Some(self.config(options)),
            stats: Some(self.stats(&self.accounts())),
            meta: self.meta_cluster(),
            limits: Some(limits(&options.jetstream)),
            memory_budget: Some(crate::memory::report(&self.context().published.memory, self.context().clock.mono())),
        }
    }

    /// The answer to who asks for JetStream as a whole.
    ///
    /// # Errors
    /// [`monitor_api::Error::NotLeader`] if only the meta leader should respond, and that is another server.
    pub fn jsz(
        &self,
        asked: &JszOptions,
        options: &Options,
        server_id: String,
        now: Timestamp,
    ) -> Result<Jsz, monitor_api::Error> {
        let cluster = self.cluster();
        if asked.leader_only && cluster.is_some_and(|cluster| !cluster.is_meta_leader()) {
            return Err(monitor_api::Error::NotLeader);
        }
        let asked = asked.clone().normalised();
        let accounts = self.accounts();
        let mut batch = self.report_batch.lock();
        batch.begin(self.context().clock.now());
        let mut looking = self.looking(&asked, &mut batch);
        let assets = looking.assets(&accounts);
        let selected = asked.select_accounts(accounts.keys().map(String::as_str));
        let selected = selected.into_iter().filter_map(|name| accounts.get(name));
        let account_details = selected.map(|account| looking.account(account)).collect();
        batch.flush();
        drop(batch);
        Ok(Jsz {
            stats: self.stats(&accounts),
            server_id,
            now,
            disabled: false,
            config: self.config(options),
            limits: Some(limits(&options.jetstream)),
            assets,
            meta_cluster: self.meta_cluster(),
            account_details,
            total: accounts.len() as u64,
            recently_deleted: self.context().deleted.recent(now, |account, name| match cluster {
                Some(cluster) => cluster.metadata().find(account, name).is_none(),
                None => accounts.get(account).is_some_and(|account| account.stream(name).is_none()),
            }),
            deleted_bytes: Some(self.context().deleted.bytes()).filter(|bytes| *bytes > 0),
            orphans: cluster.map(|cluster| cluster::orphans(cluster)).unwrap_or_default(),
            assignments: cluster.filter(|_| asked.assignments).map(|cluster| cluster::assignments(&cluster.metadata())),
            disk: asked.disk.then(|| self.disk()).flatten(),
            latency: asked.latency.then(|| latency::of_server(self.context())),
        })
    }

    /// Returns `None` if the file system does not report its size.
    fn disk(&self) -> Option<StoreDisk> {
        let stat = disk::wait_for(|| rustix::fs::statvfs(self.context().directory.paths().own_dir()));
        let stat = stat.ok().filter(|stat| stat.f_blocks > 0)?;
        let log = self.cluster().map(|cluster| cluster.node().log_status()).unwrap_or_default();
        let free_inodes = raft_node::free_inodes(&self.context().directory.paths().own_dir());
        Some(StoreDisk {
            total_inodes: free_inodes.map_or(0, |_| stat.f_files),
            free_inodes: free_inodes.unwrap_or(0),
            total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
            free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
            raft_log_bytes: log.used_bytes,
            raft_log_sync: log.sync_latency,
        })
    }

    /// The answer to who asks for JetStream of one account; `None` if it has none.
    pub fn account_detail(&self, asked: &JszOptions) -> Option<AccountDetail> {
        let account = self.accounts().get(&asked.account).cloned()?;
        let mut batch = self.report_batch.lock();
        batch.begin(self.context().clock.now());
        let mut looking = self.looking(asked, &mut batch);
        let detail = looking.account(&account);
        batch.flush();
        Some(detail)
    }

    fn looking<'a>(&'a self, options: &'a JszOptions, batch: &'a mut Batch) -> Looking<'a> {
        let server_name = self.context().published.view().info.server_name.clone();
        let cluster = self.cluster().map(|cluster| &**cluster);
        let now = self.context().clock.wall();
        Looking { options, server_name, cluster, now, batch }
    }
}
