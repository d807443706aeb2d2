//! `nats-rs audit gather`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use client::{
    ArchiveTags, ArchiveWriter, Connection, ReportPaging, ServerAnswer, ServerSelection, artifact, ask_about_account,
    ask_servers,
};
use cmd_base::change_report::ChangeReport;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use data_encoding::BASE64;
use monitor_api::server_subject::{AccountRequest, ServerRequest};
use monitor_api::{
    Accountz, Expvarz, ExpvarzOptions, NoOptions, OrderedJson, Profilez, ProfilezOptions, ServerApiResponse, ServerInfo,
};
use serde_json::{Value, json};

use crate::audit::analysis::Metadata;

/// The name of the file that says where an archive comes from.
pub(crate) const METADATA: &str = "audit_gather_metadata";
/// The name of the file with the messages of the collection.
const LOG: &str = "audit_gather_log";

/// Rows asked for at once.
const PAGE_ROWS: usize = 1024;
/// Pages of one report that an archive can hold.
const PAGES_MAX: usize = 9999;

/// Profiles with their level of detail.
const PROFILES: [(&str, i64); 8] = [
    ("goroutine", 1),
    ("goroutine", 2),
    ("heap", 0),
    ("allocs", 0),
    ("mutex", 0),
    ("threadcreate", 0),
    ("block", 0),
    ("cpu", 0),
];

/// What each server says about an account.
const ACCOUNT_REPORTS: [(AccountRequest, &str); 5] = [
    (AccountRequest::Connz, artifact::ACCOUNT_CONNECTIONS),
    (AccountRequest::Leafz, artifact::ACCOUNT_LEAFNODES),
    (AccountRequest::Subsz, artifact::ACCOUNT_SUBSCRIPTIONS),
    (AccountRequest::Info, artifact::ACCOUNT_INFO),
    (AccountRequest::Jsz, artifact::ACCOUNT_JETSTREAM),
];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the archive [default: audit-archive-TIME.zip in the temporary directory]
    #[arg(long, value_name = "FILE")]
    output_file: Option<PathBuf>,
    /// Only servers of this cluster
    #[arg(long, value_name = "CLUSTER")]
    cluster: Option<String>,
    /// Omit the monitoring data of servers
    #[arg(long)]
    no_server_endpoints: bool,
    /// Omit the Go profiles of nats-server
    #[arg(long)]
    no_server_profiles: bool,
    /// Omit the configuration of nats-rs servers, which never includes their secrets
    #[arg(long)]
    no_server_config: bool,
    /// Omit the monitoring data of accounts
    #[arg(long)]
    no_account_endpoints: bool,
    /// Omit streams
    #[arg(long)]
    no_streams: bool,
    /// Omit the consumers of streams
    #[arg(long)]
    no_consumers: bool,
    /// Omit details such as subscriptions
    #[arg(long)]
    no_details: bool,
    /// Do not print progress
    #[arg(long)]
    no_progress: bool,
    #[command(flatten)]
    defaults: Defaults,
}

/// What is on by default, as the official tool names it.
#[derive(Debug, clap::Args)]
struct Defaults {
    #[arg(long, hide = true)]
    server_endpoints: bool,
    #[arg(long, hide = true)]
    server_profiles: bool,
    #[arg(long, hide = true)]
    account_endpoints: bool,
    #[arg(long, hide = true)]
    streams: bool,
    #[arg(long, hide = true)]
    consumers: bool,
    #[arg(long, hide = true)]
    details: bool,
    #[arg(long, hide = true)]
    progress: bool,
}

/// A report of a server, how it is asked for and what it becomes.
struct ServerReport {
    request: ServerRequest,
    artifact: &'static str,
    details: Value,
    /// The list that comes in pages; empty if there is none.
    rows: &'static str,
}

/// A collection under way. What fails is logged and left out: half an archive of an ailing deployment is worth more than none.
struct Gathering<'a> {
    args: &'a Args,
    connection: Connection,
    archive: ArchiveWriter,
    log: String,
    artifacts: u64,
    /// The IDs of the servers that are nats-rs.
    ours: BTreeSet<String>,
    invocation: &'a Invocation,
}

pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let now = clock::Clock::real().wall();
    let unix_seconds = now.nanos() / 1_000_000_000;
    let in_temporary = || std::env::temp_dir().join(format!("audit-archive-{unix_seconds}.zip"));
    let path = args.output_file.clone().unwrap_or_else(in_temporary);
    let connection = invocation.connect().await?;
    let archive = ArchiveWriter::create(&path, now)?;
    let mut gathering = Gathering {
        args,
        connection,
        archive,
        log: String::new(),
        artifacts: 0,
        ours: BTreeSet::new(),
        invocation: &*invocation,
    };
    let servers = gathering.servers().await?;
    gathering.gather(&servers).await?;
    let metadata = metadata(&gathering.connection, now.to_string(), invocation)?;
    let Gathering { mut archive, log, artifacts, .. } = gathering;
    archive.add(ArchiveTags::special(METADATA), &metadata)?;
    archive.add_bytes(ArchiveTags::special(LOG), "log", log.as_bytes())?;
    archive.finish()?;
    let sentence = format!("Archive created at: {}", path.display());
    let report = ChangeReport::new("gather", false, sentence).with("file", path.display().to_string());
    let report = report.with("servers", servers.len() as u64).with("artifacts", artifacts);
    Ok(invocation.output.show(&report)?)
}

fn metadata(connection: &Connection, time: String, invocation: &Invocation) -> Result<Metadata, CommandError> {
    let server = connection.server_info();
    Ok(Metadata {
        capture_timestamp: time,
        connected_server_name: server.server_name,
        connected_server_version: server.version,
        connect_url: invocation.context()?.servers_redacted(),
        user_name: std::env::var("USER").unwrap_or_else(|_| "unknown".to_owned()),
        version: format!("nats-rs {}", env!("CARGO_PKG_VERSION")),
    })
}

impl Gathering<'_> {
    fn note(&mut self, text: &str) {
        if !self.args.no_progress {
            self.invocation.remark(text);
        }
        // Writing to a String cannot fail.
        let _ = writeln!(self.log, "{} {text}", clock::Clock::real().wall());
    }

    async fn servers(&mut self) -> Result<Vec<ServerInfo>, CommandError> {
        let all = ServerSelection::All;
        let asked = ask_servers(&self.connection, ServerRequest::Statsz, &NoOptions {}, &all, None).await;
        let answers: Vec<ServerAnswer<OrderedJson>> = asked.map_err(|error| {
            let is_unheard = matches!(error, client::Error::NoResponders { .. });
            let made = CommandError::from(error);
            if is_unheard { made.hint("this needs a system account user (--user, --creds or --context)") } else { made }
        })?;
        let ours =
            answers.iter().filter(|it| it.report.as_ref().is_ok_and(|stats| stats.get("implementation").is_some()));
        self.ours = ours.map(|answer| answer.server.id.clone()).collect();
        let mut servers: Vec<ServerInfo> = answers.into_iter().map(|answer| answer.server).collect();
        servers.retain(|server| self.args.cluster.as_ref().is_none_or(|cluster| server.cluster == *cluster));
        if servers.is_empty() {
            return Err(CommandError::message(CommandErrorKind::NotFound, "no server responded"));
        }
        self.note(&format!("Found {}", counted(servers.len() as u64, "server")));
        Ok(servers)
    }

    async fn gather(&mut self, servers: &[ServerInfo]) -> Result<(), CommandError> {
        for server in servers {
            if !self.args.no_server_endpoints {
                self.note(&format!("Collecting monitoring data of {}", server.name));
                for report in server_reports(!self.args.no_details) {
                    if report.request != ServerRequest::Jsz || server.jetstream {
                        self.server_report(server, &report).await?;
                    }
                }
            }
            if self.ours.contains(&server.id) {
                self.metrics_and_config(server).await?;
            } else if !self.args.no_server_profiles {
                self.profiles(server).await?;
            }
            if !self.args.no_streams && server.jetstream {
                self.streams(server).await?;
            }
        }
        if !self.args.no_account_endpoints {
            self.accounts(servers).await?;
        }
        Ok(())
    }

    fn add(&mut self, tags: ArchiveTags, value: &impl serde::Serialize) -> Result<(), CommandError> {
        let added = self.archive.add(tags, value);
        self.count(added)
    }

    fn count(&mut self, added: Result<(), client::Error>) -> Result<(), CommandError> {
        match added {
            Ok(()) => self.artifacts += 1,
            // A name that no file can have; the rest is still worth having.
            Err(error @ client::Error::Setting { .. }) => self.note(&format!("Left out: {error}")),
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// Asks one server for a report; `None`, and a line in the log, if there is none.
    async fn ask<T: serde::de::DeserializeOwned>(
        &mut self,
        server: &ServerInfo,
        request: ServerRequest,
        options: &impl serde::Serialize,
    ) -> Option<(ServerInfo, T)> {
        let one = ServerSelection::One(server.id.clone());
        let answers: Result<Vec<ServerAnswer<T>>, _> =
            ask_servers(&self.connection, request, options, &one, Some(1)).await;
        let problem = match answers.map(|answers| answers.into_iter().next()) {
            Ok(Some(ServerAnswer { server, report: Ok(report), .. })) => return Some((server, report)),
            Ok(Some(ServerAnswer { report: Err(error), .. })) => error.description,
            Ok(None) => "no response".to_owned(),
            Err(error) => error.to_string(),
        };
        self.note(&format!("{} has no {}: {problem}", server.name, request.token()));
        None
    }

    async fn server_report(&mut self, server: &ServerInfo, report: &ServerReport) -> Result<(), CommandError> {
        let mut options = report.details.clone();
        let mut paging = ReportPaging::default();
        // Subscriptions have no order, so their pages cannot be joined.
        let is_ordered = report.request != ServerRequest::Subsz;
        for page in 0..PAGES_MAX {
            if !report.rows.is_empty() {
                options["offset"] = if is_ordered { paging.offset().into() } else { (page * PAGE_ROWS).into() };
                options["limit"] = PAGE_ROWS.into();
            }
            let answer: Option<(ServerInfo, OrderedJson)> = self.ask(server, report.request, &options).await;
            let Some((from, mut data)) = answer else { break };
            let mut none = Vec::new();
            let rows = rows_of(&mut data, report.rows).unwrap_or(&mut none);
            let has_more = if is_ordered { paging.add(rows, PAGE_ROWS, row_key)? } else { rows.len() >= PAGE_ROWS };
            self.add(ArchiveTags::of_server(server, report.artifact), &ServerApiResponse::report(from, data))?;
            if !has_more {
                break;
            }
        }
        Ok(())
    }

    async fn metrics_and_config(&mut self, server: &ServerInfo) -> Result<(), CommandError> {
        let options = ExpvarzOptions {
            metrics: !self.args.no_server_endpoints,
            config: !self.args.no_server_config,
            ..ExpvarzOptions::default()
        };
        let Some((_, report)) = self.ask::<Expvarz>(server, ServerRequest::Expvarz, &options).await else {
            return Ok(());
        };
        for (kind, text) in [(artifact::METRICS, report.metrics), (artifact::CONFIGURATION, report.config)] {
            if let Some(text) = text {
                let added = self.archive.add_bytes(ArchiveTags::of_server(server, kind), "txt", text.as_bytes());
                self.count(added)?;
            }
        }
        Ok(())
    }

    async fn profiles(&mut self, server: &ServerInfo) -> Result<(), CommandError> {
        // A profile of the processor takes its time; the answer must still come before the request times out.
        let duration = self.connection.timeout() * 4 / 5;
        let mut missing = Vec::new();
        for (name, debug) in PROFILES {
            let duration = if name == "cpu" { duration } else { Duration::ZERO };
            let options = ProfilezOptions { name: name.to_owned(), debug, duration };
            let answer: Option<(ServerInfo, Profilez)> = self.ask(server, ServerRequest::Profilez, &options).await;
            let Some((_, Profilez { profile, error })) = answer else { break };
            let Some(bytes) = profile.and_then(|text| BASE64.decode(text.as_bytes()).ok()) else {
                missing.push(if error.is_empty() { name.to_owned() } else { error });
                continue;
            };
            let name = if debug == 0 { name.to_owned() } else { format!("{name}_{debug}") };
            let tags = ArchiveTags::of_server(server, artifact::PROFILE).profile(&name);
            self.archive.add_bytes(tags, "prof", &bytes)?;
            self.artifacts += 1;
        }
        missing.dedup();
        if !missing.is_empty() {
            self.note(&format!("{} did not send all profiles: {}", server.name, missing.join(", ")));
        }
        Ok(())
    }

    async fn streams(&mut self, server: &ServerInfo) -> Result<(), CommandError> {
        let mut paging = ReportPaging::default();
        loop {
            let options = json!({
                "accounts": true, "streams": true, "config": true, "raft": true,
                "consumer": !self.args.no_consumers,
                "offset": paging.offset(), "limit": PAGE_ROWS,
            });
            let answer: Option<(ServerInfo, monitor_api::Jsz)> = self.ask(server, ServerRequest::Jsz, &options).await;
            let Some((_, mut report)) = answer else { break };
            let has_more = paging.add(&mut report.account_details, PAGE_ROWS, |account| account.id.clone())?;
            for account in &report.account_details {
                for stream in &account.streams {
                    let tags = ArchiveTags::of_server(server, artifact::STREAM);
                    self.add(tags.account(&account.id).stream(&stream.name), stream)?;
                }
            }
            if !has_more {
                break;
            }
        }
        Ok(())
    }

    async fn accounts(&mut self, servers: &[ServerInfo]) -> Result<(), CommandError> {
        // How many servers know each account.
        let mut accounts: BTreeMap<String, usize> = BTreeMap::new();
        for server in servers {
            let answer: Option<(ServerInfo, Accountz)> = self.ask(server, ServerRequest::Accountz, &NoOptions {}).await;
            let names = answer.into_iter().flat_map(|(_, accountz)| accountz.accounts);
            for name in names {
                *accounts.entry(name).or_default() += 1;
            }
        }
        self.note(&format!("Collecting monitoring data of {}", counted(accounts.len() as u64, "account")));
        for (account, count) in accounts {
            if account.contains(['.', '*', '>']) || account.contains(char::is_whitespace) {
                self.note(&format!("Left out the account {account:?}: its name cannot be part of a subject"));
                continue;
            }
            for (request, kind) in ACCOUNT_REPORTS {
                let answers = ask_about_account(&self.connection, &request.subject(&account), count).await;
                self.account_reports(&account, kind, request.token(), servers, answers)?;
            }
            for (request, kind, options) in [
                (ServerRequest::Raftz, artifact::ACCOUNT_RAFT, json!({"account": account})),
                (ServerRequest::Ipqueuesz, artifact::ACCOUNT_QUEUES, json!({"filter": account})),
            ] {
                let all = ServerSelection::All;
                let answers = ask_servers(&self.connection, request, &options, &all, Some(servers.len())).await;
                self.account_reports(&account, kind, request.token(), servers, answers)?;
            }
        }
        Ok(())
    }

    fn account_reports(
        &mut self,
        account: &str,
        kind: &str,
        token: &str,
        servers: &[ServerInfo],
        answers: Result<Vec<ServerAnswer<OrderedJson>>, client::Error>,
    ) -> Result<(), CommandError> {
        let answers = answers.unwrap_or_else(|error| {
            self.note(&format!("The account {account} has no {token}: {error}"));
            Vec::new()
        });
        for ServerAnswer { server, report, .. } in answers {
            // Other clusters answer, too.
            if let (Ok(report), true) = (report, servers.iter().any(|known| known.id == server.id)) {
                let tags = ArchiveTags::of_server(&server, kind).account(account);
                self.add(tags, &ServerApiResponse::report(server, report))?;
            }
        }
        Ok(())
    }
}

fn rows_of<'a>(report: &'a mut OrderedJson, name: &str) -> Option<&'a mut Vec<OrderedJson>> {
    let OrderedJson::Object(members) = report else { return None };
    let (_, OrderedJson::Array(rows)) = members.iter_mut().find(|(member, _)| member == name)? else { return None };
    Some(rows)
}

/// What servers sort by: the number of a connection, or the ID of an account.
fn row_key(row: &OrderedJson) -> (Option<u64>, Option<String>) {
    let cid = if let Some(OrderedJson::Number(cid)) = row.get("cid") { cid.as_u64() } else { None };
    (cid, row.get("id").and_then(OrderedJson::as_str).map(str::to_owned))
}

/// Every report of a server, with details or without.
fn server_reports(is_detailed: bool) -> Vec<ServerReport> {
    let report = |request, artifact, rows, details: Value| {
        let details = if is_detailed { details } else { json!({}) };
        ServerReport { request, artifact, details, rows }
    };
    vec![
        report(ServerRequest::Varz, artifact::VARIABLES, "", json!({})),
        report(ServerRequest::Expvarz, artifact::PROCESS_VARIABLES, "", json!({})),
        report(
            ServerRequest::Connz,
            artifact::CONNECTIONS,
            "connections",
            json!({"auth": true, "subscriptions": true, "subscriptions_detail": true}),
        ),
        report(
            ServerRequest::Routez,
            artifact::ROUTES,
            "",
            json!({"subscriptions": true, "subscriptions_detail": true}),
        ),
        report(ServerRequest::Gatewayz, artifact::GATEWAYS, "", json!({"accounts": true, "subscriptions": true})),
        report(ServerRequest::Leafz, artifact::LEAFNODES, "", json!({"subscriptions": true})),
        report(ServerRequest::Subsz, artifact::SUBSCRIPTIONS, "subscriptions_list", json!({"subscriptions": true})),
        report(
            ServerRequest::Jsz,
            artifact::JETSTREAM,
            "account_details",
            json!({"accounts": true, "streams": true, "consumer": true, "config": true, "raft": true, "latency": true}),
        ),
        report(ServerRequest::Accountz, artifact::ACCOUNTS, "", json!({})),
        report(ServerRequest::Healthz, artifact::HEALTH, "", json!({"details": true})),
    ]
}
