//! Checks the claims of an account and converts them to the form of a configured account.

use std::time::Duration;

use jwt::claims::{self, Account, ExportType, SigningKey};
use jwt::{Claims, KeyKind, is_valid_public_key};
use subject::overlap::is_subset;
use subject::subject::{is_literal, is_valid_subject};

use super::{ClaimsError, invalid, limit_of, require, rights};
use crate::account::{AccountConfig, AccountName, MessageTraceConfig};
use crate::import_export::{
    Export, ExportKind, LatencyConfig, LatencySampling, ResponseKind, ServiceExport, StreamExport,
};
use crate::limits::AccountLimits;
use crate::mapping::{Mapping, MappingDestination, Mappings};
use crate::user_limits::Rates;

/// Bytes of a description or its URL.
const INFO_BYTES_MAX: usize = 8 * 1024;

/// The account without its imports, which depend on other accounts and on the time. Its mappings are not checked.
pub(super) fn account_config(claims: &Claims<Account>) -> Result<AccountConfig, ClaimsError> {
    let account = &claims.nats;
    let limits = &claims.nats.limits;
    check_keys(account)?;
    check_info(&account.description, &account.info_url)?;
    let traffic = account.cluster_traffic.as_str();
    require(matches!(traffic, "" | "system" | "owner"), "unknown cluster_traffic", traffic)?;
    require(!limits.tiered_limits.contains_key(""), "a JetStream tier has no name", &claims.name)?;
    let fits = |count: usize, max: i64| max == -1 || usize::try_from(max).is_ok_and(|max| count <= max);
    require(fits(account.imports.len(), limits.imports), "more imports than the limit allows", &claims.name)?;
    require(fits(account.exports.len(), limits.exports), "more exports than the limit allows", &claims.name)?;
    for (index, one) in account.exports.iter().enumerate() {
        let is_allowed = limits.exports < 0 || limits.wildcards || is_literal(one.subject.as_bytes());
        require(is_allowed, "the limits do not allow exports with wildcards", &one.subject)?;
        let is_nested = account.exports[..index].iter().filter(|other| other.kind == one.kind).any(|other| {
            let one = one.subject.as_bytes();
            let other = other.subject.as_bytes();
            is_subset(one, other) || is_subset(other, one)
        });
        require(!is_nested, "one export contains another", &one.subject)?;
    }
    let trace = |trace: &claims::Trace| {
        require(is_publishable(&trace.dest) && trace.sampling <= 100, "invalid message tracing", &trace.dest)
            .map(|()| MessageTraceConfig { destination: trace.dest.clone(), sampling: percentage(trace.sampling) })
    };
    Ok(AccountConfig {
        default_permissions: rights::permissions(&account.default_permissions)?,
        exports: account.exports.iter().map(export).collect::<Result<_, _>>()?,
        mappings: account.mappings.iter().map(|(source, to)| mapping(source, to)).collect(),
        limits: AccountLimits {
            connections_max: limit_of(limits.conn),
            subscriptions_max: limit_of(limits.subs),
            payload_max: limit_of(limits.payload),
            leafnodes_max: limit_of(limits.leaf),
            rates: Rates::from_tags(&account.tags).map_err(|tag| invalid("a tag has an invalid rate", tag.0))?,
        },
        message_trace: account.trace.as_ref().map(trace).transpose()?,
        ..AccountConfig::empty(AccountName::new(&claims.subject))
    })
}

/// Removes the mappings that cannot be applied, and returns why.
pub(super) fn remove_unusable_mappings(config: &mut AccountConfig) -> Vec<ClaimsError> {
    let mut errors = Vec::new();
    config.mappings.retain(|mapping| {
        let Err((_, error)) = Mappings::compile(std::slice::from_ref(mapping)) else { return true };
        errors.push(invalid("invalid mapping", &format!("{}: {error}", mapping.source)));
        false
    });
    errors
}

fn check_keys(account: &Account) -> Result<(), ClaimsError> {
    // The value is not repeated, because it may be a seed.
    let check = |key: &str, kind, claim| require(is_valid_public_key(key, kind), "invalid public key", claim);
    for key in &account.signing_keys {
        check(key.key(), KeyKind::Account, "signing_keys")?;
        if let SigningKey::Scoped(scope) = key {
            require(scope.kind == "user_scope", "unknown kind of scope", &scope.kind)?;
        }
    }
    let callout = &account.authorization;
    callout.auth_users.iter().try_for_each(|key| check(key, KeyKind::User, "auth_users"))?;
    if callout.allowed_accounts != ["*"] {
        callout.allowed_accounts.iter().try_for_each(|key| check(key, KeyKind::Account, "allowed_accounts"))?;
    }
    if !callout.xkey.is_empty() {
        check(&callout.xkey, KeyKind::Curve, "xkey")?;
    }
    require(callout.allowed_accounts.is_empty() || !callout.auth_users.is_empty(), "missing claim", "auth_users")
}

fn percentage(claimed: u8) -> u8 {
    if claimed == 0 { 100 } else { claimed }
}

fn is_publishable(subject: &str) -> bool {
    is_valid_subject(subject.as_bytes()) && is_literal(subject.as_bytes())
}

fn mapping(source: &str, destinations: &[claims::Destination]) -> Mapping {
    let destinations = destinations.iter().map(|to| MappingDestination {
        subject: to.subject.clone(),
        weight: percentage(to.weight),
        cluster: Some(to.cluster.clone()).filter(|cluster| !cluster.is_empty()),
    });
    Mapping { source: source.to_owned(), destinations: destinations.collect() }
}

fn check_info(description: &str, url: &str) -> Result<(), ClaimsError> {
    require(description.len().max(url.len()) <= INFO_BYTES_MAX, "a claim is longer than 8 KiB", "description")?;
    let has_host = |(scheme, rest): (&str, &str)| !scheme.is_empty() && !rest.is_empty() && !rest.starts_with('/');
    require(url.is_empty() || url.split_once("://").is_some_and(has_host), "invalid URL", url)
}

/// Private exports are public in the result: imports without a valid activation never reach the graph.
fn export(claimed: &claims::Export) -> Result<Export, ClaimsError> {
    let subject = claimed.subject.clone();
    let account_token_position = claimed.account_token_position;
    require(is_valid_subject(subject.as_bytes()), "invalid subject of an export", &subject)?;
    check_info(&claimed.description, &claimed.info_url)?;
    let has_star =
        account_token_position.checked_sub(1).is_none_or(|at| subject.split('.').nth(at as usize) == Some("*"));
    require(has_star, "account_token_position is not the position of a *", &subject)?;
    let service = ServiceExport {
        response: match claimed.response_type.as_str() {
            "" | "Singleton" => ResponseKind::Singleton,
            "Stream" => ResponseKind::Stream,
            "Chunked" => ResponseKind::Chunked,
            other => return Err(invalid("unknown response type", other)),
        },
        threshold: (claimed.response_threshold > 0)
            .then(|| Duration::from_nanos(claimed.response_threshold).min(rights::DURATION_MAX)),
        latency: claimed.service_latency.as_ref().map(latency).transpose()?,
        allow_trace: claimed.allow_trace,
    };
    let kind = match claimed.kind.ok_or_else(|| invalid("an export has no type", &subject))? {
        ExportType::Service => ExportKind::Service(service),
        ExportType::Stream if service == ServiceExport::default() => ExportKind::Stream(StreamExport),
        ExportType::Stream => return Err(invalid("a stream export has settings of a service", &subject)),
    };
    Ok(Export { subject, kind, accounts: None, account_token_position })
}

fn latency(claimed: &claims::Latency) -> Result<LatencyConfig, ClaimsError> {
    require(is_publishable(&claimed.results), "invalid subject for latency results", &claimed.results)?;
    let sampling = match claimed.sampling.to_string().to_ascii_lowercase().as_str() {
        "\"headers\"" | "0" | "null" => LatencySampling::Headers,
        other => LatencySampling::Percent(
            other.parse().ok().filter(|percent| *percent <= 100).ok_or_else(|| invalid("invalid sampling", other))?,
        ),
    };
    Ok(LatencyConfig { sampling, subject: claimed.results.clone() })
}
