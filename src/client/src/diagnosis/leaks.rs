//! Rules about consumers and subscriptions that an application creates and never deletes. Each leak is one finding.

use std::collections::BTreeSet;

use monitor_api::{ConnectionInfo, Connz, ConnzOptions};

use super::{Finding, Observation, Rule, Severity, limits};
use crate::quantity::{count, counted, listed, one_line};
use crate::shell::Command;
use crate::survey::LedStream;

/// So many unused consumers of a stream are a finding, even if they have nothing to deliver.
const UNUSED_MIN: usize = 100;
/// So many findings about them become one.
const FINDINGS_MIN: usize = 20;
/// A client with fewer subscriptions is not examined.
const SUBSCRIPTIONS_MIN: u64 = 1000;
/// So many are worth knowing, whatever their subjects.
const SUBSCRIPTIONS_MANY: u64 = 5000;
/// The subjects of more are not requested.
const SUBSCRIPTIONS_LISTED_MAX: u64 = 100_000;

/// The consumers of one stream that no client uses.
#[derive(Default)]
pub(super) struct UnusedConsumers<'a> {
    names: Vec<&'a str>,
    findings: Vec<Finding>,
}

impl<'a> UnusedConsumers<'a> {
    pub(super) fn add(&mut self, name: &'a str, findings: impl Iterator<Item = Finding>) {
        self.names.push(name);
        self.findings.extend(findings);
    }

    /// Returns one finding for many consumers, and otherwise their own, with that about the stream's limit of consumers.
    pub(super) fn findings(mut self, now: &Observation, stream: &LedStream) -> Vec<Finding> {
        let next = Command::new(["consumer", "report"]).name(&stream.info.config.name);
        let next = next.option("--account", now.account_to_name(stream));
        let at_limit = limits::consumers(now, stream).map(|finding| finding.run(next.clone()));
        if self.names.len() < UNUSED_MIN && self.findings.len() < FINDINGS_MIN {
            self.findings.extend(at_limit);
            return self.findings;
        }
        let worst = self.findings.iter().min_by_key(|finding| finding.severity);
        let severity = if at_limit.is_some() || self.findings.len() >= UNUSED_MIN {
            Severity::Warning
        } else {
            worst.map_or(Severity::Notice, |finding| finding.severity)
        };
        let unused = counted(self.names.len() as u64, "consumer");
        let finding =
            Finding::new(severity, Rule::Leak, format!("stream {} has {unused} without a client", stream.title()))
                .because([listed(&self.names)])
                .because(at_limit.map(|finding| finding.summary))
                .because(worst.map(|finding| format!("for example, {}", finding.summary)));
        let advice = "If an application leaks them, let it reuse a name or set an inactive_threshold, and delete them with \
                      'nats-rs consumer rm'. Otherwise, start their clients.";
        vec![finding.advise(advice).run(next)]
    }
}

/// Returns the options that list the connections with the most subscriptions.
pub fn subscribers_options() -> ConnzOptions {
    ConnzOptions { sort: "subs".to_owned(), auth: true, limit: 8, ..ConnzOptions::default() }
}

/// Returns the client with the most subscriptions, if those are many. Leafnodes subscribe for others, and MQTT has a limit.
pub fn largest_subscriber(connz: Connz) -> Option<ConnectionInfo> {
    let is_client = |it: &ConnectionInfo| it.identity.kind == "Client" && it.identity.client_type != "mqtt";
    connz.connections?.into_iter().find(is_client).filter(|it| it.activity.subscriptions >= SUBSCRIPTIONS_MIN)
}

/// Returns the options that list the subjects of a client, unless those are too many.
pub fn subjects_options(client: &ConnectionInfo) -> Option<ConnzOptions> {
    let options = ConnzOptions { cid: client.identity.cid, auth: true, subscriptions: true, ..ConnzOptions::default() };
    (client.activity.subscriptions <= SUBSCRIPTIONS_LISTED_MAX).then_some(options)
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for server in &now.servers {
        let Some(client) = &server.largest_subscriber else { continue };
        let name = &server.info.name;
        let cid = client.identity.cid;
        let subscriptions = client.activity.subscriptions;
        let before =
            earlier.and_then(|it| it.server(name)?.largest_subscriber.as_ref()).filter(|it| it.identity.cid == cid);
        let added = before.map_or(0, |before| subscriptions.saturating_sub(before.activity.subscriptions));
        let subjects = &client.access.subscriptions_list;
        let inboxes = subjects.iter().filter(|subject| subject.starts_with("_INBOX")).count();
        let distinct = subjects.iter().collect::<BTreeSet<_>>().len();
        let sign = if inboxes > subjects.len() / 2 {
            Some(format!("{} of them are inboxes for responses", count(inboxes as u64)))
        } else if distinct < subjects.len() / 2 {
            Some(format!("they repeat {}", counted(distinct as u64, "subject")))
        } else {
            None
        };
        let is_many = subscriptions >= SUBSCRIPTIONS_MANY;
        let severity = match sign {
            Some(_) => Severity::Warning,
            None if is_many && added > 0 => Severity::Warning,
            None if is_many || added > 0 => Severity::Notice,
            None => continue,
        };
        let account = &client.access.account;
        let identity = &client.identity;
        let summary =
            format!("client {cid} of {name} has {}, and may leak them", counted(subscriptions, "subscription"));
        let mut who = format!("it connects from {}:{}", identity.ip, identity.port);
        for (what, value) in [("account", account), ("name", &client.client.name)] {
            if !value.is_empty() {
                who += &format!(", {what} {}", one_line(value));
            }
        }
        let finding = Finding::new(severity, Rule::Leak, summary)
            .on_server(name)
            .in_account(now.account_name(account))
            .because([who])
            .because(sign)
            .because((added > 0).then(|| format!("it has added {} during this check", count(added))));
        let advice =
            "Let the application unsubscribe when it is done, or use a wildcard. max_subscriptions sets a limit.";
        found.push(finding.advise(advice).run(["server", "report", "connections", "--sort", "subs"]));
    }
}
