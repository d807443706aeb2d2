//! Rules about consumers and subscriptions that an application creates and never deletes. Each leak is one finding.

use std::collections::BTreeMap;

use monitor_api::{ConnectionInfo, Connz, ConnzOptions, SizeKind};

use super::growth::{Growth, growing};
use super::{Finding, Observation, Problem, Rule, Scope, Severity, limits};
use crate::quantity::{count, counted, listed, one_line, span};
use crate::shell::Command;
use crate::survey::LedStream;

/// So many unused consumers of a stream are a finding, even if they have nothing to deliver.
const UNUSED_MIN: usize = 100;
/// So many findings about them become one.
const FINDINGS_MIN: usize = 20;
/// A client with fewer subscriptions is not examined.
const SUBSCRIPTIONS_MIN: u64 = 1000;
/// So many are worth knowing, also if their number is steady.
const SUBSCRIPTIONS_MANY: u64 = 5000;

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
        let next = consumer_report(now, stream);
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
        let summary = format!("stream {} has {unused} without a client", stream.title());
        let finding = Finding::new(severity, Problem::UNUSED_CONSUMERS, summary)
            .because([listed(&self.names)])
            .because(at_limit.map(|finding| finding.summary))
            .because(worst.map(|finding| format!("for example, {}", finding.summary)));
        vec![finding.run(next)]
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

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    let mut clients = BTreeMap::new();
    for server in &now.servers {
        let Some(client) = &server.largest_subscriber else { continue };
        let (cid, subscriptions) = (client.identity.cid, client.activity.subscriptions);
        let growth = earlier.and_then(|earlier| {
            let before = earlier.server(&server.info.name)?;
            let span = server.varz.as_ref()?.process.now.since(before.varz.as_ref()?.process.now);
            let before = before.largest_subscriber.as_ref().filter(|it| it.identity.cid == cid)?;
            Growth::between(before.activity.subscriptions, subscriptions, span)
        });
        if growth.is_some() || subscriptions >= SUBSCRIPTIONS_MANY {
            clients.insert((server.info.name.as_str(), cid), (client.access.account.as_str(), subscriptions, growth));
        }
    }
    for (server, samples, growth) in growing(now, SizeKind::Subscriptions).filter(|it| it.2.to >= SUBSCRIPTIONS_MIN) {
        clients.insert((server, samples.cid), (samples.account.as_str(), growth.to, Some(growth)));
    }
    for ((server, cid), (account, subscriptions, growth)) in clients {
        let verdict = if growth.is_some() { ", and may leak them" } else { "" };
        let summary = format!("client {cid} of {server} has {}{verdict}", counted(subscriptions, "subscription"));
        let client =
            now.server(server).and_then(|it| it.largest_subscriber.as_ref()).filter(|it| it.identity.cid == cid);
        let finding = Finding::new(Severity::Notice, Problem::SUBSCRIPTION_LEAK, summary)
            .on_server(server)
            .in_account(now.account_name(account))
            .because(client.map(describe))
            .because(growth.map(evidence));
        let noun = if now.scope == Scope::OneAccount { "account" } else { "server" };
        found.push(finding.run([noun, "report", "connections", "--sort", "subs"]));
    }
    for (_, samples, growth) in growing(now, SizeKind::Consumers) {
        let is_sampled = |it: &&LedStream| {
            it.info.config.name == samples.stream && (now.scope == Scope::OneAccount || it.account == samples.account)
        };
        let stream = now.streams.iter().filter(is_sampled).find(|it| it.info.state.consumer_count >= UNUSED_MIN as u64);
        let Some(stream) = stream.filter(|_| !samples.stream.starts_with("$MQTT_")) else { continue };
        let start = format!("stream {} has ", stream.title());
        if let Some(known) = found.iter_mut().find(|it| it.rule == Rule::Leak && it.summary.starts_with(&start)) {
            known.evidence.push(evidence(growth));
            continue;
        }
        let summary =
            format!("{start}{}, and keeps getting more", counted(stream.info.state.consumer_count, "consumer"));
        let finding = Finding::new(Severity::Notice, Problem::CONSUMER_LEAK, summary).of_stream(stream);
        let finding = finding.because([evidence(growth)]).run(consumer_report(now, stream));
        found.push(finding.in_domain(now, now.domain_of(stream)));
    }
}

fn consumer_report(now: &Observation, stream: &LedStream) -> Command {
    Command::new(["consumer", "report"]).name(&stream.info.config.name).option("--account", now.account_to_name(stream))
}

fn evidence(growth: Growth) -> String {
    format!(
        "their number has grown steadily from {} to {} within {}",
        count(growth.from),
        count(growth.to),
        span(growth.span)
    )
}

fn describe(client: &ConnectionInfo) -> String {
    let mut who = format!("it connects from {}:{}", client.identity.ip, client.identity.port);
    for (what, value) in [("account", &client.access.account), ("name", &client.client.name)] {
        if !value.is_empty() {
            who += &format!(", {what} {}", one_line(value));
        }
    }
    who
}
