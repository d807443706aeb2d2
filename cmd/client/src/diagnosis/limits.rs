//! Rules about the limits of accounts, other than those on all their storage and streams that every server reports.

use std::collections::BTreeMap;

use jetstream_api::{AccountInfo, TierUsage};
use monitor_api::LimitUse;

use super::storage::nearly_full;
use super::{Finding, Observation, Problem, Scope, Severity};
use crate::health::{is_near_limit, jwt_limit};
use crate::quantity::count;
use crate::shell::Command;
use crate::survey::LedStream;

/// A smaller limit on leafnodes or on the consumers of a stream is usually meant to be reached.
const PLANNED_MAX: u64 = 10;

/// The JetStream limits of an account in one cluster, or on one server outside any.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountUsage {
    /// The readable name; empty for the user's own account.
    pub(super) name: String,
    pub(super) domain: String,
    pub(super) info: AccountInfo,
}

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    connections(now, found);
    for usage in now.usage.values() {
        let AccountInfo { memory, storage, reserved_memory, reserved_storage, streams, consumers, limits, .. } =
            usage.info;
        let whole = TierUsage { memory, storage, reserved_memory, reserved_storage, streams, consumers, limits };
        let tiers = usage.info.tiers.iter().map(|(name, tier)| (name.as_str(), tier));
        for (name, tier) in tiers.chain(usage.info.tiers.is_empty().then_some(("", &whole))) {
            let next = Command::new(["stream", "report"]).option("--account", now.account_flag(&usage.name));
            let findings = of_tier(now, &usage.name, name, tier).into_iter();
            found.extend(
                findings.map(|finding| finding.in_account(&usage.name).run(next.clone()).in_domain(now, &usage.domain)),
            );
        }
    }
    for (server, jsz) in now.survey.servers() {
        let used = jsz.stats.ha_assets;
        let limit = jsz.limits.as_ref().map_or(0, |limits| limits.max_ha_assets);
        if is_near_limit(used, limit) {
            let summary = format!("server {} has {used} of {limit} allowed replicated assets", server.name);
            let finding = Finding::new(Severity::Warning, Problem::REPLICATED_ASSETS, summary).on_server(&server.name);
            found.push(finding.run(["server", "report", "jetstream"]));
        }
    }
}

fn of_tier(now: &Observation, account: &str, name: &str, tier: &TierUsage) -> Vec<Finding> {
    let account = if account.is_empty() { "the account".to_owned() } else { format!("account {account}") };
    let place = if name.is_empty() { String::new() } else { format!(" in tier {name}") };
    // The limit of a tier applies to each replica.
    let replicas = name.strip_prefix('R').and_then(|count| count.parse().ok()).unwrap_or(1_u64).max(1);
    let is_judged_elsewhere = name.is_empty() && now.scope != Scope::OneAccount;
    let mut found = Vec::new();
    for (what, used, reserved, limit) in [
        ("file storage", tier.storage, tier.reserved_storage, tier.limits.max_storage),
        ("memory", tier.memory, tier.reserved_memory, tier.limits.max_memory),
    ] {
        match (nearly_full(used / replicas, limit), nearly_full(reserved, limit)) {
            (Some((severity, share)), _) if !is_judged_elsewhere => {
                let summary = format!("{account} uses {share} of its {what}{place}");
                found.push(Finding::new(severity, Problem::ACCOUNT_STORAGE, summary));
            }
            (None, Some((_, share))) => {
                let summary = format!("the streams of {account} reserve {share} of its {what}{place}");
                found.push(Finding::new(Severity::Notice, Problem::ACCOUNT_RESERVATIONS, summary));
            }
            _ => {}
        }
    }
    if !is_judged_elsewhere && is_near_limit(tier.streams, tier.limits.max_streams) {
        let summary = format!("{account} has {} of {} allowed streams{place}", tier.streams, tier.limits.max_streams);
        found.push(Finding::new(Severity::Warning, Problem::ACCOUNT_STREAMS, summary));
    }
    found
}

/// Finds a stream that can have few more consumers.
pub(super) fn consumers(now: &Observation, stream: &LedStream) -> Option<Finding> {
    let config = &stream.info.config;
    let used = stream.info.state.consumer_count;
    if used == 0 {
        return None;
    }
    let of_account = now.usage.get(&(stream.place.clone(), stream.account.clone())).map_or(0, |usage| {
        let tier = usage.info.tiers.get(&format!("R{}", config.num_replicas));
        tier.map_or(usage.info.limits, |tier| tier.limits).max_consumers
    });
    let server = now.jsz(if stream.is_clustered { &stream.leader } else { &stream.place });
    let by_default = server.and_then(|jsz| jsz.limits.as_ref()).map_or(0, |limits| limits.default_max_consumers);
    let limits = [
        ("max_consumers of the account", of_account),
        ("max_consumers of the stream", if used < PLANNED_MAX { 0 } else { config.max_consumers }),
        (
            "default_max_consumers of the servers",
            if of_account > 0 || config.max_consumers > 0 { 0 } else { by_default },
        ),
    ];
    let (setting, limit) = limits.into_iter().find(|(_, limit)| is_near_limit(used, *limit))?;
    let summary = format!("stream {} has {used} of {limit} allowed consumers", stream.title());
    Some(
        Finding::new(Severity::Warning, Problem::STREAM_CONSUMERS, summary)
            .advise(format!("Delete unused ones, or raise {setting}.")),
    )
}

fn connections(now: &Observation, found: &mut Vec<Finding>) {
    // Each server counts the connections of the others, too. nats-server reports its limits only in JWTs.
    let reported = now.servers.iter().flat_map(|server| &server.inventory).flat_map(|it| it.limits.iter().cloned());
    let in_jwts = now.accounts.iter().map(|account| LimitUse {
        account: account.status.account_name.clone(),
        account_name: account.claims.name_tag.clone(),
        setting: "max_connections".to_owned(),
        used: account.status.client_connections,
        limit: jwt_limit(account, "conn"),
    });
    let mut fullest: BTreeMap<(String, String), LimitUse> = BTreeMap::new();
    for limit in reported.chain(in_jwts).filter(|it| is_near_limit(it.used, it.limit.cast_signed())) {
        let known = fullest.entry((limit.account.clone(), limit.setting.clone())).or_default();
        if limit.used > known.used {
            *known = limit;
        }
    }
    for LimitUse { account, account_name, setting, used, limit } in fullest.into_values() {
        let name = if account_name.is_empty() { &account } else { &account_name };
        let share = count(used);
        let share = format!("{share} of {} allowed {}", count(limit), setting.trim_start_matches("max_"));
        let mut next = Command::new(["server", "report", "connections"]).option("--account", &account);
        let mut summary = format!("account {name} has {share}");
        if setting == "max_subscriptions" {
            summary = format!("a client of {summary}");
            next = next.option("--sort", "subs");
        }
        let is_planned = setting == "max_leafnodes" && limit < PLANNED_MAX;
        let severity = if is_planned { Severity::Notice } else { Severity::Warning };
        let finding = Finding::new(severity, Problem::ACCOUNT_CONNECTIONS, summary).in_account(name);
        found.push(finding.advise(format!("Close those that are not needed, or raise {setting}.")).run(next));
    }
}
