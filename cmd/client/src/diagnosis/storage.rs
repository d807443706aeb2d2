//! What servers, accounts and streams store, how fast that grows, and when a server will be full.

use std::collections::BTreeMap;
use std::time::Duration;

use monitor_api::{Jsz, OrderedJson, SizeKind, StoreDisk, StreamDetail};
use serde::Serialize;

use super::growth::{SPAN_MIN, growing};
use super::{Finding, Observation, Problem, Severity};
use crate::health::{is_near_limit, percent};
use crate::quantity::{bytes, count, span};
use crate::shell::Command;
use crate::survey::{Survey, account_name, number, place};

const MIB: u64 = 1 << 20;
/// A server that is full within this time is reported. A few minutes of growth say little about more.
const SOON: Duration = Duration::from_secs(600);
/// The same for a server that is half full already.
const SOON_IF_HALF_FULL: Duration = Duration::from_secs(6 * 3600);
/// More free inodes are enough, however many the disk has.
const INODES_ENOUGH: u64 = 100_000;
/// With fewer, the next stream or block may fail.
const INODES_MIN: u64 = 20;
/// Streams that a finding names.
const EXAMPLES_MAX: usize = 3;

/// What is stored, and where. Growth is unknown without an earlier survey.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Storage {
    /// The servers, by name.
    pub servers: Vec<ServerStorage>,
    /// The accounts, largest first.
    pub accounts: Vec<AccountStorage>,
    /// The streams, largest first.
    pub streams: Vec<StreamStorage>,
}

/// What a server stores.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ServerStorage {
    pub server: String,
    /// The bytes of streams in files.
    pub file_bytes: u64,
    /// The bytes of deleted streams, which it removes when it needs the space.
    pub deleted_bytes: u64,
    /// Its `max_file_store`; negative without one.
    pub file_bytes_max: i64,
    /// The bytes of streams in memory.
    pub memory_bytes: u64,
    /// Its `max_memory_store`; negative without one.
    pub memory_bytes_max: i64,
    /// Its disk, which nats-server does not report.
    pub disk: Option<StoreDisk>,
    /// By how much its streams in files grow.
    pub bytes_per_second: Option<f64>,
    /// When it reaches its limit or the end of its disk at that rate; never if its streams reach their own limits before.
    pub full_in_seconds: Option<f64>,
}

/// What an account stores on all servers.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct AccountStorage {
    /// Its readable name.
    pub account: String,
    /// The number of its streams.
    pub streams: u64,
    /// The bytes of all replicas in files.
    pub file_bytes: u64,
    /// The bytes of all replicas in memory.
    pub memory_bytes: u64,
    /// By how much all replicas grow.
    pub bytes_per_second: Option<f64>,
}

/// What a stream stores.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct StreamStorage {
    /// The readable name of its account.
    pub account: String,
    pub stream: String,
    pub is_in_memory: bool,
    /// The bytes of its largest replica.
    pub bytes: u64,
    /// Its `max_bytes`, if it has one.
    pub bytes_max: Option<u64>,
    /// By how much that replica grows.
    pub bytes_per_second: Option<f64>,
    /// The servers that reported a replica.
    pub servers: Vec<String>,
}

/// The bytes per second of replicas that keep growing, by server, account and stream.
type SampledRates<'a> = BTreeMap<[&'a str; 3], f64>;

/// One replica on one server.
struct Replica<'a> {
    account_id: &'a str,
    account: &'a str,
    detail: &'a StreamDetail,
    is_in_memory: bool,
    bytes: u64,
    rate: Option<f64>,
}

impl Storage {
    /// Sums up a survey that lists streams with their configurations.
    pub fn new(now: &Survey, earlier: Option<&Survey>) -> Self {
        Self::with_rates(now, earlier, &SampledRates::new())
    }

    fn with_rates(now: &Survey, earlier: Option<&Survey>, sampled: &SampledRates<'_>) -> Self {
        let mut servers = Vec::new();
        let mut accounts = BTreeMap::new();
        let mut streams = BTreeMap::new();
        for (server, jsz) in now.servers() {
            let before = earlier.and_then(|earlier| earlier.servers().iter().find(|(it, _)| it.name == server.name));
            let mut replicas = replicas(jsz, before.map(|(_, jsz)| jsz));
            for replica in &mut replicas {
                let key = [server.name.as_str(), replica.account_id, &replica.detail.name];
                replica.rate = sampled.get(&key).copied().or(replica.rate);
            }
            servers.push(ServerStorage::new(&server.name, jsz, &replicas, before.is_some()));
            let place = place(server, jsz);
            for replica in replicas {
                let account: &mut AccountStorage = accounts.entry(replica.account_id).or_default();
                let key = (place, replica.account_id, &replica.detail.name);
                let stream: &mut StreamStorage = streams.entry(key).or_default();
                replica.account.clone_into(&mut account.account);
                account.streams += u64::from(stream.servers.is_empty());
                let sum = if replica.is_in_memory { &mut account.memory_bytes } else { &mut account.file_bytes };
                *sum = sum.saturating_add(replica.bytes);
                account.bytes_per_second =
                    account.bytes_per_second.into_iter().chain(replica.rate).reduce(|a, b| a + b);
                if replica.bytes >= stream.bytes {
                    *stream = StreamStorage {
                        account: replica.account.to_owned(),
                        stream: replica.detail.name.clone(),
                        is_in_memory: replica.is_in_memory,
                        bytes: replica.bytes,
                        bytes_max: replica.limit("max_bytes"),
                        bytes_per_second: replica.rate,
                        servers: std::mem::take(&mut stream.servers),
                    };
                }
                stream.servers.push(server.name.clone());
            }
        }
        let mut accounts: Vec<AccountStorage> = accounts.into_values().collect();
        let mut streams: Vec<StreamStorage> = streams.into_values().collect();
        accounts.sort_by_key(|it| std::cmp::Reverse(it.file_bytes.saturating_add(it.memory_bytes)));
        streams.sort_by_key(|it| std::cmp::Reverse(it.bytes));
        Self { servers, accounts, streams }
    }
}

#[expect(clippy::cast_precision_loss, reason = "rates and forecasts are estimates")]
const fn float(number: u64) -> f64 {
    number as f64
}

fn replicas<'a>(jsz: &'a Jsz, before: Option<&Jsz>) -> Vec<Replica<'a>> {
    let seconds = before.map(|before| jsz.now.since(before.now).as_secs_f64()).filter(|seconds| *seconds > 0.0);
    let mut sizes = BTreeMap::new();
    for account in before.iter().flat_map(|before| &before.account_details) {
        sizes.extend(account.streams.iter().map(|it| ((&account.id, &it.name), number(&it.state, "bytes"))));
    }
    let mut replicas = Vec::new();
    for account in &jsz.account_details {
        for detail in &account.streams {
            let bytes = number(&detail.state, "bytes");
            let earlier = sizes.get(&(&account.id, &detail.name));
            let storage = detail.config.as_ref().and_then(|config| config.get("storage")).and_then(OrderedJson::as_str);
            replicas.push(Replica {
                account_id: &account.id,
                account: account_name(account),
                detail,
                is_in_memory: storage == Some("memory"),
                bytes,
                rate: seconds.zip(earlier).map(|(seconds, earlier)| (float(bytes) - float(*earlier)) / seconds),
            });
        }
    }
    replicas
}

impl Replica<'_> {
    fn limit(&self, name: &str) -> Option<u64> {
        Some(number(self.detail.config.as_ref()?, name)).filter(|limit| *limit > 0)
    }

    /// Returns the bytes by which it can grow at `rate` until one of its limits is reached.
    fn headroom(&self, rate: f64) -> f64 {
        let average = float(self.bytes) / float(number(&self.detail.state, "messages").max(1));
        let sizes = [
            self.limit("max_bytes").map(float),
            self.limit("max_msgs").map(|messages| float(messages) * average),
            self.limit("max_age").map(|nanos| Duration::from_nanos(nanos).as_secs_f64() * rate),
        ];
        (sizes.into_iter().flatten().fold(f64::INFINITY, f64::min) - float(self.bytes)).max(0.0)
    }
}

impl ServerStorage {
    fn new(name: &str, jsz: &Jsz, replicas: &[Replica<'_>], has_rates: bool) -> Self {
        let in_files = || replicas.iter().filter(|replica| !replica.is_in_memory);
        let mut storage = Self {
            server: name.to_owned(),
            file_bytes: jsz.stats.storage_bytes.saturating_sub(jsz.deleted_bytes.unwrap_or(0)),
            deleted_bytes: jsz.deleted_bytes.unwrap_or(0),
            file_bytes_max: jsz.config.storage_bytes_max,
            memory_bytes: jsz.stats.memory_bytes,
            memory_bytes_max: jsz.config.memory_bytes_max,
            disk: jsz.disk,
            bytes_per_second: has_rates.then(|| in_files().filter_map(|it| it.rate).fold(0.0, |a, b| a + b)),
            full_in_seconds: None,
        };
        // Each growing replica with its rate, by the time at which it stops growing.
        // One that catches up grows only until it is current.
        let rates = in_files()
            .filter(|replica| replica.detail.condition.is_empty())
            .filter_map(|replica| Some((replica, replica.rate.filter(|rate| *rate > 0.0)?)));
        let mut growing: Vec<(f64, f64)> = rates.map(|(replica, rate)| (replica.headroom(rate) / rate, rate)).collect();
        growing.sort_by(|a, b| a.0.total_cmp(&b.0));
        let Some(mut room) = storage.room().map(float) else { return storage };
        let mut total: f64 = growing.iter().map(|(_, rate)| rate).sum();
        for (end, rate) in growing {
            if total * end >= room && end > 0.0 {
                storage.full_in_seconds = Some(room / total);
                break;
            }
            room -= rate * end;
            total -= rate;
        }
        storage
    }

    /// Returns the bytes that it can still store in files, if it has a limit or reports its disk.
    fn room(&self) -> Option<u64> {
        let limit = u64::try_from(self.file_bytes_max).ok().filter(|limit| *limit > 0);
        let on_disk =
            self.disk.map(|disk| disk.free_bytes.saturating_add(self.deleted_bytes).saturating_sub(reserve(disk)));
        limit.map(|limit| limit.saturating_sub(self.file_bytes)).into_iter().chain(on_disk).min()
    }
}

/// Returns the free space below which a server of a cluster accepts no messages.
fn reserve(disk: StoreDisk) -> u64 {
    (disk.total_bytes / 20).clamp(4 * MIB, 1024 * MIB)
}

/// Returns bytes per second with their sign, such as `+1.5 MiB/s`.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the conversion saturates")]
pub fn growth_text(rate: f64) -> String {
    match rate.abs() as u64 {
        0 => "0".to_owned(),
        size => format!("{}{}/s", if rate < 0.0 { '-' } else { '+' }, bytes(size)),
    }
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let sampled = growing(now, SizeKind::Bytes)
        .map(|(server, samples, growth)| ([server, &samples.account, &samples.stream], growth.per_second()));
    let time = |survey: &Survey| survey.servers().iter().map(|(_, jsz)| jsz.now).max().unwrap_or_default();
    let earlier = earlier.map(|earlier| &earlier.survey).filter(|it| time(&now.survey).since(time(it)) >= SPAN_MIN);
    let storage = Storage::with_rates(&now.survey, earlier, &sampled.collect());
    for server in &storage.servers {
        let name = &server.server;
        let examples = |is_in_memory: bool| -> Vec<String> {
            let streams =
                storage.streams.iter().filter(|it| it.is_in_memory == is_in_memory && it.servers.contains(name));
            let mut streams: Vec<&StreamStorage> = streams.filter(|stream| stream.bytes > 0).collect();
            let rate = |stream: &StreamStorage| stream.bytes_per_second.filter(|rate| *rate >= 1.0);
            // What will be largest soon comes first.
            let size = |it: &StreamStorage| float(it.bytes) + rate(it).unwrap_or(0.0) * SOON.as_secs_f64();
            streams.sort_by(|a, b| size(b).total_cmp(&size(a)));
            let fact = |it: &StreamStorage| {
                let growth = rate(it).map(|rate| format!(", {}", growth_text(rate))).unwrap_or_default();
                format!("stream {} > {}: {}{growth}", it.account, it.stream, bytes(it.bytes))
            };
            streams.into_iter().take(EXAMPLES_MAX).map(fact).collect()
        };
        let mut add = |severity, problem, summary: String, is_in_memory: bool| {
            let finding = Finding::new(severity, problem, summary).on_server(name).because(examples(is_in_memory));
            found.push(finding.run(["server", "report", "storage"]));
        };
        let full_in = server.full_in_seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
        let is_half_full = server.room().is_some_and(|room| room <= server.file_bytes);
        let horizon = if is_half_full { SOON_IF_HALF_FULL } else { SOON };
        if let Some(left) = full_in.filter(|left| !left.is_zero() && *left < horizon) {
            let summary = format!("the storage of {name} will be full in {} at the current rate", span(left));
            add(Severity::Warning, Problem::FILLING_STORAGE, summary, false);
        }
        if let Some(disk) = server.disk.filter(|it| it.free_bytes < (it.total_bytes / 10).min(4 * reserve(*it))) {
            let is_full = disk.free_bytes < reserve(disk);
            let (severity, what) =
                if is_full { (Severity::Critical, "full") } else { (Severity::Warning, "nearly full") };
            let free = bytes(disk.free_bytes);
            let total = bytes(disk.total_bytes);
            let summary = format!("the disk of {name} is {what}: {free} of {total} are free");
            add(severity, Problem::FULL_DISK, summary, false);
        }
        for (setting, used, limit, is_in_memory) in [
            ("max_file_store", server.file_bytes, server.file_bytes_max, false),
            ("max_memory_store", server.memory_bytes, server.memory_bytes_max, true),
        ] {
            if let Some((severity, share)) = nearly_full(used, limit) {
                let summary = format!("server {name} uses {share} of its {setting}");
                add(severity, Problem::STORAGE_LIMIT, summary, is_in_memory);
            }
        }
    }
    found.extend(storage.servers.iter().filter_map(inodes));
    reservations(now, &storage, found);
    account_limits(now, found);
    stream_counts(now, found);
}

/// Finds servers that take no further stream with a `max_bytes`, although they store little.
fn reservations(now: &Observation, storage: &Storage, found: &mut Vec<Finding>) {
    for (server, Jsz { stats, config, .. }) in now.survey.servers() {
        let name = &server.name;
        for (setting, used, reserved, limit, is_in_memory) in [
            ("max_file_store", stats.storage_bytes, stats.reserved_storage_bytes, config.storage_bytes_max, false),
            ("max_memory_store", stats.memory_bytes, stats.reserved_memory_bytes, config.memory_bytes_max, true),
        ] {
            let (None, Some((_, share))) = (nearly_full(used, limit), nearly_full(reserved, limit)) else { continue };
            let streams =
                storage.streams.iter().filter(|it| it.is_in_memory == is_in_memory && it.servers.contains(name));
            let mut streams: Vec<_> = streams.filter_map(|it| Some((it.bytes_max?, it))).collect();
            streams.sort_by_key(|(max, it)| std::cmp::Reverse(max.saturating_sub(it.bytes)));
            let facts = streams.iter().take(EXAMPLES_MAX).map(|(max, it)| {
                format!("stream {} > {} reserves {}, and uses {}", it.account, it.stream, bytes(*max), bytes(it.bytes))
            });
            let summary = format!(
                "the max_bytes of streams reserve {share} of the {setting} of {name}, which stores {}",
                bytes(used)
            );
            let finding = Finding::new(Severity::Notice, Problem::RESERVED_STORAGE, summary).on_server(name);
            found.push(finding.because(facts).run(["server", "report", "storage"]));
        }
    }
}

fn inodes(server: &ServerStorage) -> Option<Finding> {
    let disk = server.disk.filter(|disk| disk.free_inodes < (disk.total_inodes / 10).min(INODES_ENOUGH))?;
    let (severity, what) =
        if disk.free_inodes < INODES_MIN { (Severity::Critical, "has run") } else { (Severity::Warning, "is running") };
    let free = count(disk.free_inodes);
    let total = count(disk.total_inodes);
    let summary = format!("the disk of {} {what} out of inodes: {free} of {total} are free", server.server);
    Some(
        Finding::new(severity, Problem::INODES, summary).on_server(&server.server).run(["server", "report", "storage"]),
    )
}

/// Returns how bad the use of a limit is, and the words for it. The last message that fits leaves a little room.
pub(super) fn nearly_full(used: u64, limit: i64) -> Option<(Severity, String)> {
    let percent = percent(used, limit).filter(|_| is_near_limit(used, limit))?;
    let severity = if percent >= 99 { Severity::Critical } else { Severity::Warning };
    Some((severity, format!("{percent}% ({} of {})", bytes(used), bytes(limit.unsigned_abs()))))
}

fn account_limits(now: &Observation, found: &mut Vec<Finding>) {
    // Each server reports the use of the whole account, and its limits as what it has reserved.
    let mut fullest: BTreeMap<(&str, &str), (u64, i64)> = BTreeMap::new();
    for account in now.survey.servers().iter().flat_map(|(_, jsz)| &jsz.account_details) {
        let name = account_name(account);
        let stats = &account.stats;
        for (what, used, limit) in [
            ("file storage", stats.storage_bytes, stats.reserved_storage_bytes.cast_signed()),
            ("memory", stats.memory_bytes, stats.reserved_memory_bytes.cast_signed()),
        ] {
            let known = fullest.entry((name, what)).or_default();
            if percent(used, limit) > percent(known.0, known.1) {
                *known = (used, limit);
            }
        }
    }
    for ((account, what), (used, limit)) in fullest {
        if let Some((severity, share)) = nearly_full(used, limit) {
            let summary = format!("account {account} uses {share} of its {what}");
            let finding = Finding::new(severity, Problem::ACCOUNT_STORAGE, summary).in_account(account);
            found.push(finding.run(["server", "report", "storage"]));
        }
    }
}

/// `max_streams` applies to each cluster, and to each server outside one.
fn stream_counts(now: &Observation, found: &mut Vec<Finding>) {
    let mut limits = BTreeMap::new();
    for (server, jsz) in now.survey.servers() {
        let place = place(server, jsz);
        limits.extend(jsz.account_details.iter().filter_map(|it| Some(((place, &it.id), it.max_streams?))));
    }
    for streams in now.streams.chunk_by(|a, b| a.place == b.place && a.account == b.account) {
        let first = &streams[0];
        let used = streams.len() as u64;
        let Some(&limit) = limits.get(&(&first.place, &first.account)) else { continue };
        if is_near_limit(used, limit) {
            let summary = format!("account {} has {used} of {limit} allowed streams", first.account_name);
            let finding = Finding::new(Severity::Warning, Problem::ACCOUNT_STREAMS, summary)
                .in_account(&first.account_name)
                .run(Command::new(["stream", "ls", "--all"]).option("--account", now.account_to_name(first)));
            found.push(finding.in_domain(now, now.domain_of(first)));
        }
    }
}
