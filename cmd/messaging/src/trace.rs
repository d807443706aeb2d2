//! `nats-rs trace`: the path of a message through servers, accounts and streams, to their consumers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use bytes::Bytes;
use client::message_trace::TraceCollector;
use client::{Connection, HeaderMap};
use clock::Timestamp;
use cmd_base::argument::{self, Header};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use futures_util::StreamExt;
use monitor_api::message_trace::{
    MessageTraceEvent, TRACE_DESTINATION, TRACE_ONLY, TraceEgress, TraceEvent, TraceIngress, TraceJetStream,
    TraceServiceImport, TraceStreamExport, TraceSubjectMapping,
};
use serde::Serialize;

use crate::trace_consumers::{Storing, follow};

/// How long the reports about the first, undelivered message may take before the message is traced again.
const PROBE_WAIT: Duration = Duration::from_millis(500);

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject of the message
    subject: String,
    /// Body of the message
    #[arg(default_value = "")]
    payload: String,
    /// Also deliver the message, instead of only tracing it
    #[arg(long)]
    deliver: bool,
    /// Show the time of each step, relative to the first
    #[arg(short = 'T', long)]
    timestamp: bool,
    /// Header to add; can be repeated
    #[arg(short = 'H', long = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
}

/// The trace for programs and people.
#[derive(Debug, Serialize)]
struct Trace {
    subject: String,
    /// Whether it was delivered to somebody, too; unknown where the trace ends at an import.
    delivered: Option<bool>,
    /// Whether every server reported that should have.
    complete: bool,
    /// Deliveries by kind of connection.
    egress: BTreeMap<&'static str, u64>,
    /// What the first server reported, the others' reports in `link`.
    report: MessageTraceEvent,
    /// The streams that store it, with their consumers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    streams: Vec<Storing>,
    /// The other accounts in which it would have a subscriber, if it has none and the user is in the system account.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    other_accounts: BTreeSet<String>,
    #[serde(skip)]
    has_times: bool,
    #[serde(skip)]
    is_to_be_delivered: bool,
}

/// Sends one message and shows the reports about it.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    if !connection.server_info().is_at_least(2, 11) {
        return Err(CommandError::message(
            CommandErrorKind::Failed,
            "tracing messages needs nats-server 2.11 or newer",
        ));
    }
    let headers = argument::header_map(&args.headers).map_err(CommandError::usage)?.unwrap_or_default();
    let payload = Bytes::from(args.payload.clone());
    let collector = collect(&connection, &args.subject, headers, payload, args.deliver).await?;
    let complete = collector.is_complete();
    let report = collector.into_tree().ok_or_else(|| client::Error::RequestTimeout {
        subject: args.subject.clone(),
        timeout: connection.timeout(),
    })?;
    let mut egress = BTreeMap::new();
    count_egress(&report, &mut egress);
    let mut other_accounts = BTreeSet::new();
    if egress.is_empty() && connection.server_info().is_of_system {
        let own = report.ingress().map_or("", |ingress| &ingress.account);
        match crate::trace_accounts::with_subscribers(&connection, &args.subject, own).await {
            Ok(accounts) => other_accounts = accounts,
            Err(error) => invocation.remark(&format!("Other accounts were not searched for subscribers: {error}")),
        }
    }
    let trace = Trace {
        other_accounts,
        subject: args.subject.clone(),
        delivered: if ends_at_import(&report) { None } else { Some(args.deliver && !egress.is_empty()) },
        complete,
        egress,
        streams: follow(&connection, &args.subject, &report).await,
        report,
        has_times: args.timestamp,
        is_to_be_delivered: args.deliver,
    };
    invocation.output.show(&trace)?;
    if !complete {
        return Err(CommandError::message(CommandErrorKind::Timeout, "not all servers reported in time"));
    }
    Ok(())
}

/// Whether a message goes into another account and nothing is told of it there: traces end at accounts without
/// `allow_trace`, whoever listens in them.
pub(crate) fn ends_at_import(report: &MessageTraceEvent) -> bool {
    let is_import = |step: &TraceEvent| matches!(step, TraceEvent::ServiceImport(_) | TraceEvent::StreamExport(_));
    let is_arrival = |step: &TraceEvent| matches!(step, TraceEvent::Egress(_) | TraceEvent::JetStream(_));
    report.events.iter().any(is_import) && !report.events.iter().any(is_arrival)
}

/// Sends a traced message and gathers reports until all have come or the timeout has passed.
///
/// A gateway carries subscriptions and messages on different connections. The message can therefore overtake the subscription
/// to its reports, and the other cluster drops them. So an undelivered probe goes first, while a second subscription spreads.
pub(crate) async fn collect(
    connection: &Connection,
    subject: &str,
    headers: HeaderMap,
    payload: Bytes,
    deliver: bool,
) -> Result<TraceCollector, CommandError> {
    let inbox = subscribe(connection).await?;
    let probe_inbox = subscribe(connection).await?;
    let mut undelivered = headers.clone();
    undelivered.insert(TRACE_ONLY, "true");
    let probe = send(connection, subject, undelivered.clone(), payload.clone(), probe_inbox, PROBE_WAIT).await?;
    if probe.is_complete() && !deliver {
        return Ok(probe);
    }
    send(connection, subject, if deliver { headers } else { undelivered }, payload, inbox, connection.timeout()).await
}

/// Where the reports about one message arrive.
struct Inbox {
    subject: String,
    reports: client::Subscriber,
}

async fn subscribe(connection: &Connection) -> Result<Inbox, client::Error> {
    let subject = connection.new_inbox();
    let reports = connection.subscribe(&subject, None).await?;
    Ok(Inbox { subject, reports })
}

async fn send(
    connection: &Connection,
    subject: &str,
    mut headers: HeaderMap,
    payload: Bytes,
    mut inbox: Inbox,
    patience: Duration,
) -> Result<TraceCollector, CommandError> {
    headers.insert(TRACE_DESTINATION, inbox.subject.as_str());
    connection.publish(subject, None, Some(headers), payload).await?;
    let deadline = Instant::now() + patience;
    let mut collector = TraceCollector::default();
    while !collector.is_complete() {
        let left = deadline.saturating_duration_since(Instant::now());
        let reporting = tokio::time::timeout(left, inbox.reports.next());
        let Ok(Some(report)) = connection.unless_denied(subject, reporting).await? else { break };
        collector
            .add(&report.payload)
            .map_err(|source| client::Error::Answer { subject: inbox.subject.clone(), source })?;
    }
    connection.denied(subject)?;
    if !collector.is_complete() {
        // Reports can't come where the user may not hear them.
        connection.denied(&inbox.subject)?;
    }
    Ok(collector)
}

fn count_egress(report: &MessageTraceEvent, counts: &mut BTreeMap<&'static str, u64>) {
    for step in &report.events {
        match step {
            TraceEvent::JetStream(_) => *counts.entry(kind_name(5)).or_default() += 1,
            TraceEvent::Egress(egress) => {
                *counts.entry(kind_name(egress.kind)).or_default() += 1;
                if let Some(next) = &egress.link {
                    count_egress(next, counts);
                }
            }
            TraceEvent::Ingress(_)
            | TraceEvent::SubjectMapping(_)
            | TraceEvent::StreamExport(_)
            | TraceEvent::ServiceImport(_)
            | TraceEvent::Unknown => {}
        }
    }
}

fn kind_name(kind: u8) -> &'static str {
    match kind {
        0 => "Client",
        1 => "Router",
        2 => "Gateway",
        3 => "System",
        4 => "Leafnode",
        5 => "JetStream",
        6 => "Account",
        _ => "Unknown",
    }
}

fn arrow(kind: u8) -> &'static str {
    match kind {
        0 => "--C",
        1 => "-->",
        2 => "==>",
        4 => "~~>",
        5 => "--J",
        _ => "---",
    }
}

fn connection_id(kind: u8, cid: u64) -> String {
    let prefix = match kind {
        0 => "cid",
        1 => "rid",
        2 => "gid",
        4 => "lid",
        _ => "id",
    };
    format!("{prefix}:{cid}")
}

impl View for Trace {
    fn view(&self) -> Vec<Block> {
        let how = if self.is_to_be_delivered { " with delivery to the final destination" } else { "" };
        let mut tree = TreeText { text: String::new(), start: None, has_times: self.has_times, streams: &self.streams };
        tree.report(&self.report, 0);
        let legend = "Legend: Client: --C Router: --> Gateway: ==> Leafnode: ~~> JetStream: --J Error: --X";
        let mut blocks = vec![
            Block::sentence(format!("Tracing message route to subject {}{how}", self.subject)),
            Block::lines(tree.text),
            Block::sentence(legend),
        ];
        if !self.egress.is_empty() {
            let counts: Vec<String> = self.egress.iter().map(|(kind, count)| format!("{kind}: {count}")).collect();
            blocks.push(Block::sentence(format!("Egress Count: {}", counts.join(", "))));
        }
        if !self.other_accounts.is_empty() {
            let names = cmd_base::quantity::listed(&self.other_accounts);
            blocks.push(Block::sentence(format!("The subject has subscribers in other accounts: {names}")));
        }
        if self.egress.get("JetStream").is_some_and(|count| *count > 1) {
            blocks.push(Block::sentence("WARNING: the message was received by more than one stream"));
        }
        blocks
    }
}

/// The reports as indented lines.
struct TreeText<'a> {
    streams: &'a [Storing],
    text: String,
    start: Option<Timestamp>,
    has_times: bool,
}

impl TreeText<'_> {
    fn report(&mut self, report: &MessageTraceEvent, depth: usize) {
        for step in &report.events {
            match step {
                TraceEvent::Ingress(ingress) => self.ingress(ingress, report, depth),
                TraceEvent::SubjectMapping(TraceSubjectMapping { timestamp, to }) => {
                    self.line(depth, Some(*timestamp), &format!("    Mapping subject:{to:?}"));
                }
                TraceEvent::StreamExport(TraceStreamExport { timestamp, account, to }) => {
                    let line = format!("    Stream Export subject:{to:?} account:{account:?}");
                    self.line(depth, Some(*timestamp), &line);
                }
                TraceEvent::ServiceImport(TraceServiceImport { timestamp, account, from, to }) => {
                    let line = format!("    Service Import from:{from:?} to:{to:?} account:{account:?}");
                    self.line(depth, Some(*timestamp), &line);
                }
                TraceEvent::JetStream(stored) => self.jetstream(stored, &report.server.name, depth),
                TraceEvent::Egress(egress) => self.egress(egress, depth),
                TraceEvent::Unknown => self.line(depth, None, "    (a step that this version does not know)"),
            }
        }
        let is_lost = |ingress: &TraceIngress| ingress.kind == 0 && ingress.error.is_empty();
        let reaches_nobody = report.egresses().next().is_none()
            && !report.events.iter().any(|step| matches!(step, TraceEvent::JetStream(_)));
        if reaches_nobody && report.ingress().is_some_and(is_lost) {
            let line = if ends_at_import(report) {
                "--? No subscriber is visible after the import; accounts without 'allow_trace' show none"
            } else {
                "--X No active interest"
            };
            self.line(depth, None, line);
        }
    }

    fn ingress(&mut self, ingress: &TraceIngress, report: &MessageTraceEvent, depth: usize) {
        let mut line = format!(
            "{}{} {}",
            kind_name(ingress.kind),
            quoted(&ingress.name),
            connection_id(ingress.kind, ingress.cid)
        );
        if !report.server.cluster.is_empty() && matches!(ingress.kind, 0 | 2) {
            line.push_str(&format!(" cluster:{:?}", report.server.cluster));
        }
        line.push_str(&format!(" server:{:?} version:{:?}", report.server.name, report.server.version));
        self.line(depth, Some(ingress.timestamp), &line);
        if !ingress.error.is_empty() {
            self.line(depth, Some(ingress.timestamp), &format!("--X Error: {}", ingress.error));
        }
    }

    fn jetstream(&mut self, stored: &TraceJetStream, server: &str, depth: usize) {
        let action = if stored.no_interest { "no interest" } else { "stored" };
        let line =
            format!("{} JetStream action:{action:?} stream:{:?} subject:{:?}", arrow(5), stored.stream, stored.subject);
        self.line(depth, Some(stored.timestamp), &line);
        if !stored.error.is_empty() {
            self.line(depth, Some(stored.timestamp), &format!("--X Error: {}", stored.error));
        }
        let storing = self.streams.iter().find(|it| it.stream == stored.stream && it.server == server);
        for line in storing.map(Storing::lines).unwrap_or_default() {
            self.line(depth + 1, None, &line);
        }
    }

    fn egress(&mut self, egress: &TraceEgress, depth: usize) {
        let kind = egress.kind;
        let mut line =
            format!("{} {}{} {}", arrow(kind), kind_name(kind), quoted(&egress.name), connection_id(kind, egress.cid));
        for (name, value) in [("account", &egress.account), ("subject", &egress.subscription), ("queue", &egress.queue)]
        {
            if !value.is_empty() {
                line.push_str(&format!(" {name}:{value:?}"));
            }
        }
        self.line(depth, Some(egress.timestamp), &line);
        if !egress.error.is_empty() {
            self.line(depth, Some(egress.timestamp), &format!("  --X Error: {}", egress.error));
        }
        if let Some(next) = &egress.link {
            self.report(next, depth + 1);
        }
    }

    fn line(&mut self, depth: usize, time: Option<Timestamp>, line: &str) {
        self.text.push_str(&" ".repeat(depth * 4));
        if self.has_times {
            let since = self.since_start(time);
            self.text.push_str(&since);
        }
        self.text.push_str(&cmd_base::output::escaped_line(line));
        self.text.push('\n');
    }

    /// Clocks of servers differ: a time before the first one is shown as skew.
    fn since_start(&mut self, time: Option<Timestamp>) -> String {
        let Some(time) = time else { return String::new() };
        let start = *self.start.get_or_insert(time);
        if time < start { "[Skew] ".to_owned() } else { format!("[{}] ", clock::format_duration(time.since(start))) }
    }
}

fn quoted(name: &str) -> String {
    if name.is_empty() { String::new() } else { format!(" {name:?}") }
}
