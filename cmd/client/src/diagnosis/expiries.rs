//! Rules about certificates and JWTs that expire.

use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;
use monitor_api::{AccountInfo, OrderedJson, UserJwt, Varz};

use super::{Finding, Observation, Problem, Severity};
use crate::check::{CheckStatus, Limits};
use crate::health::{EXPIRY_CRITICAL, EXPIRY_WARNING, judge_expiry};
use crate::quantity::{date, listed, one_line, span};

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let reports = || now.servers.iter().filter_map(|it| Some((it.info.name.as_str(), it.varz.as_ref()?)));
    let Some(time) = reports().map(|(_, varz)| varz.process.now).max() else { return };
    for (name, varz) in reports() {
        certificates(name, varz, found);
    }
    chains(reports(), time, found);
    jwts(now, time, found);
    user_jwts(now, time, found);
    for account in &now.accounts {
        activations(account, time, found);
    }
}

/// Automatic renewal usually starts when a third or half of a certificate's lifetime is left. So it is late with a quarter, and has
/// failed with a tenth. For 90 days that is 22 and 9 days, and for 24 hours 6 and 2.4 hours.
const WARNING_SHARE: u32 = 4;
const CRITICAL_SHARE: u32 = 10;

/// Returns how bad an expiry is, and the words for it.
fn expiry(end: Timestamp, now: Timestamp) -> Option<(Severity, String)> {
    expiry_of_span(Timestamp::EPOCH, end, now)
}

/// The same for what is valid from `start`. A short lifetime shortens the limits, since it could never meet them.
fn expiry_of_span(start: Timestamp, end: Timestamp, now: Timestamp) -> Option<(Severity, String)> {
    let left = end.since(now);
    let lifetime = end.since(start);
    let limits =
        Limits::seconds(EXPIRY_WARNING.min(lifetime / WARNING_SHARE), EXPIRY_CRITICAL.min(lifetime / CRITICAL_SHARE));
    let severity = match judge_expiry(left, limits) {
        CheckStatus::Ok => return None,
        CheckStatus::Warning => Severity::Warning,
        CheckStatus::Critical => Severity::Critical,
    };
    let what = if left.is_zero() { "has expired".to_owned() } else { format!("expires in {}", span(left)) };
    Some((severity, format!("{what} ({})", date(Some(end)))))
}

fn certificates(name: &str, varz: &Varz, found: &mut Vec<Finding>) {
    for (listener, end) in varz.certificate_ends() {
        // nats-server reports only the end.
        let listed = varz.statistics.expiring_certificates.iter().filter(|it| it.not_after == end);
        let start = listed.map(|it| it.not_before).min().unwrap_or_default();
        if let Some((severity, what)) = expiry_of_span(start, end, varz.process.now) {
            let port = if listener == "server" { "client" } else { listener };
            let finding =
                Finding::new(severity, Problem::CERTIFICATE, format!("the {port} certificate of {name} {what}"))
                    .on_server(name);
            if varz.implementation.implementation.is_empty() {
                found.push(finding.run(["server", "config", "reload", "--all"]));
            } else {
                found.push(finding.run(["server", "check", "certs"]));
            }
        }
    }
}

/// Covers authorities, further certificates of a listener, and those of remotes. Servers share most of them.
fn chains<'a>(reports: impl Iterator<Item = (&'a str, &'a Varz)>, time: Timestamp, found: &mut Vec<Finding>) {
    let mut ends: BTreeMap<_, BTreeMap<&str, Vec<&str>>> = BTreeMap::new();
    for (server, varz) in reports {
        let of_listeners = varz.certificate_ends();
        for it in &varz.statistics.expiring_certificates {
            if of_listeners.iter().all(|(_, end)| *end != it.not_after) {
                // Renewing the server's certificates would come too late to replace such an authority, however young it is.
                let first_end = of_listeners.iter().map(|(_, end)| *end).min();
                let ends_first = it.is_authority && first_end.is_some_and(|first| it.not_after < first);
                let start = if ends_first { Timestamp::EPOCH } else { it.not_before };
                let files = ends.entry((it.not_after, start, &it.subject, it.is_authority)).or_default();
                files.entry(&it.file).or_default().push(server);
            }
        }
    }
    for ((end, start, subject, is_authority), files) in ends {
        let Some((severity, what)) = expiry_of_span(start, end, time) else { continue };
        let kind = if is_authority { "certificate of the authority" } else { "certificate" };
        let finding =
            Finding::new(severity, Problem::OTHER_CERTIFICATE, format!("the {kind} {} {what}", one_line(subject)))
                .because(files.iter().map(|(file, servers)| format!("{file} on {}", listed(servers))));
        found.push(finding);
    }
}

fn jwts(now: &Observation, time: Timestamp, found: &mut Vec<Finding>) {
    let reports = || now.servers.iter().filter_map(|server| server.varz.as_ref());
    let operators = reports().flat_map(|varz| &varz.configuration.trusted_operators_claim).map(|it| ("operator", it));
    let accounts = now.accounts.iter().filter_map(|account| Some(("account", account.claims.decoded_jwt.as_ref()?)));
    let mut ends = BTreeSet::new();
    for (kind, claims) in operators.chain(accounts) {
        let name = ["name", "sub"].into_iter().find_map(|key| claims.get(key).and_then(OrderedJson::as_str));
        let seconds = i64::try_from(crate::survey::number(claims, "exp")).unwrap_or(i64::MAX);
        if seconds > 0 {
            ends.insert((Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000)), kind, name.unwrap_or_default()));
        }
    }
    for (end, kind, name) in ends {
        if let Some((severity, what)) = expiry(end, time) {
            let finding = Finding::new(severity, Problem::JWT, format!("the JWT of the {kind} {name} {what}"))
                .in_account(if kind == "account" { name } else { "" });
            found.push(finding.run(["auth", kind, "edit", "--help"]));
        }
    }
}

fn user_jwts(now: &Observation, time: Timestamp, found: &mut Vec<Finding>) {
    let mut ends: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for server in &now.servers {
        for UserJwt { user, account, file, expires } in server.inventory.iter().flat_map(|it| &it.user_jwts) {
            ends.entry((*expires, user, account, file)).or_default().push(&server.info.name);
        }
    }
    for ((end, user, account, file), servers) in ends {
        let Some((severity, what)) = expiry(end, time) else { continue };
        let fact = if file.is_empty() {
            format!("it is connected to {} in account {account}, where other users may follow", listed(servers))
        } else {
            format!("a leafnode connection of {} logs in with it, from {file}", listed(servers))
        };
        let finding =
            Finding::new(severity, Problem::USER_JWT, format!("the JWT of the user {} {what}", one_line(user)))
                .in_account(account);
        found.push(finding.because([fact]).run(["auth", "user", "edit", "--help"]));
    }
}

/// An import of a private export ends with its activation token.
fn activations(account: &AccountInfo, time: Timestamp, found: &mut Vec<Finding>) {
    let imports = account.claims.decoded_jwt.as_ref().and_then(|claims| claims.get("nats")?.get("imports"));
    let Some(OrderedJson::Array(imports)) = imports else { return };
    for import in imports {
        let text = |key| import.get(key).and_then(OrderedJson::as_str).unwrap_or_default();
        let seconds = jwt::decode_token(text("token")).ok().and_then(|claims| claims["exp"].as_i64());
        let end = seconds.filter(|it| *it > 0).map(|it| Timestamp::from_nanos(it.saturating_mul(1_000_000_000)));
        if let Some((severity, what)) = end.and_then(|end| expiry(end, time)) {
            let name = &account.claims.name_tag;
            let subject = text("subject");
            let summary = one_line(&format!("the activation of the import {subject} in account {name} {what}"));
            found.push(
                Finding::new(severity, Problem::ACTIVATION, summary)
                    .in_account(name)
                    .run(["auth", "account", "imports", "--help"]),
            );
        }
    }
}
