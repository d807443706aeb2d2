//! `nats-rs doctor`.

use std::path::PathBuf;
use std::time::Duration;

use client::diagnosis::{
    Address, Diagnosis, Examiner, Ignored, Severity, Unreachable, diagnose, events_options, observe_account,
};
use client::{Connection, Events, TlsFiles};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::findings::{self, wrapped};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity::{counted, listed};
use cmd_base::system_account::{is_outside, no_answer, system_error};
use monitor_api::Varz;
use monitor_api::server_subject::ServerRequest;
use serde::Serialize;
use tui::{HttpSource, observe_port};

/// The text of `--help`.
pub const LONG_ABOUT: &str = "Find what is wrong with servers, streams and consumers

Queries all servers twice through the system account, and lists the problems, worst first, each with its evidence and the next command. It changes nothing. For any other user, it checks only the streams and consumers of that user's account, and says so.

With --http, it checks one server through its monitoring port, which needs no login. It does that by itself for a single server on this host that has the default ports and no users.

Exit status 4 means that there is a critical finding or a warning, or that something could not be read.";

/// The ports of the packaged configuration.
const DEFAULT_CLIENT_PORT: u16 = 4222;
const DEFAULT_MONITORING_URL: &str = "http://127.0.0.1:8222";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    examination: Examination,
    /// List all findings, also if many are of one kind
    #[arg(short, long)]
    all: bool,
}

/// Flags of all commands that make a diagnosis.
#[derive(Debug, clap::Args)]
pub(crate) struct Examination {
    /// Number of servers that must respond
    #[arg(long, value_name = "SERVERS")]
    expect: Option<usize>,
    /// Omit the findings of a rule, or those about a server, account, stream, consumer or cause; can be repeated
    #[arg(long, value_name = "RULE[:NAME]")]
    ignore: Vec<Ignored>,
    /// Time between the two queries; a longer one gives better rates; 0: one query, which also reports passing states
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "500ms")]
    interval: Duration,
    /// Check only one server, through the monitoring port at this URL
    #[arg(long, value_name = "URL")]
    http: Option<String>,
    /// Trusted authorities for the monitoring port
    #[arg(long, value_name = "FILE", requires = "http")]
    cacert: Option<PathBuf>,
}

impl Examination {
    /// Diagnoses all that the user can see.
    pub(crate) async fn diagnose(&self, invocation: &Invocation) -> Result<Diagnosis, CommandError> {
        let mut diagnosis = self.find_all(invocation).await?;
        diagnosis.ignored =
            diagnosis.findings.extract_if(.., |finding| self.ignore.iter().any(|it| it.covers(finding))).count();
        Ok(diagnosis)
    }

    async fn find_all(&self, invocation: &Invocation) -> Result<Diagnosis, CommandError> {
        if let Some(url) = &self.http {
            let files = TlsFiles { authorities: self.cacert.clone(), ..TlsFiles::default() };
            let port = HttpSource::new(url, &files, invocation.timeout()).map_err(CommandError::usage_of)?;
            return self.diagnose_port(&port, None).await;
        }
        let jetstream = invocation.jetstream().await?;
        let context = invocation.connection_settings()?.context;
        let (diagnosis, unreachable) = tokio::join!(
            Box::pin(self.diagnose_login(&jetstream, context.servers())),
            Unreachable::find(jetstream.connection())
        );
        let mut diagnosis = diagnosis?;
        diagnosis.expect_reachable(&unreachable);
        Ok(diagnosis)
    }

    /// `servers` are the addresses that the user has named.
    async fn diagnose_login(&self, jetstream: &client::JetStream, servers: &str) -> Result<Diagnosis, CommandError> {
        let mut examined = Examiner::new(jetstream.connection().clone()).examine(self.interval).await;
        // A subscriber on `>` receives the requests for the servers, so they time out. The system account has no JetStream.
        if matches!(examined, Ok(None)) && jetstream.account_info().await.is_ok() {
            examined = Err(client::Error::NoResponders { subject: ServerRequest::Statsz.ping_subject() });
        }
        let (mut diagnosis, reached) = match examined {
            Ok(diagnosis) => {
                let diagnosis = diagnosis.ok_or_else(no_answer)?;
                let reached = diagnosis.servers.clone();
                (diagnosis, Some(reached))
            }
            Err(error) if is_outside(&error) => {
                if let Some(port) = port_of_open_server(jetstream.connection()).await {
                    return self.diagnose_port(&port, Some(jetstream)).await;
                }
                self.diagnose_account(jetstream, error).await?
            }
            Err(error) => return Err(error.into()),
        };
        diagnosis.expect_servers(self.expect.unwrap_or(0));
        if let Some(reached) = reached {
            diagnosis.expect_addresses(&Address::visit_all(jetstream.connection(), servers, &reached).await, &reached);
        }
        Ok(diagnosis)
    }

    /// Also returns the servers that the connection leads to, if the user can learn them. `refusal` is that of the system account.
    async fn diagnose_account(
        &self,
        jetstream: &client::JetStream,
        refusal: client::Error,
    ) -> Result<(Diagnosis, Option<Vec<String>>), CommandError> {
        let earlier = observe_account(jetstream).await.map_err(|failure| {
            // Without a quorum, the account's own error is the more useful one.
            if failure.is_leaderless() { failure.into() } else { system_error(refusal) }
        })?;
        tokio::time::sleep(self.interval).await;
        let mut now = observe_account(jetstream).await?;
        now.read_buckets(jetstream).await;
        // Many users may not ask, and the findings are right without it.
        let asked = Events::ask(jetstream.connection(), &events_options(), Events::ASIDE).await;
        let Some(events) = asked.ok().flatten().filter(|_| !client::is_imported(jetstream)) else {
            return Ok((diagnose(&now, Some(&earlier)), None));
        };
        now.add_events(&events);
        let mut diagnosis = diagnose(&now, Some(&earlier));
        diagnosis.add_changes(&now, &events);
        diagnosis.add_clients(&now, jetstream.connection()).await;
        // A nats-server is silent, although it is connected.
        let silent = events.silent.into_iter().filter(|name| !diagnosis.has_offline(name));
        let reached = events.servers.into_iter().map(|server| server.name).chain(silent).collect();
        Ok((diagnosis, Some(reached)))
    }

    /// `account` is that of the clients of a server without users.
    async fn diagnose_port(
        &self,
        port: &HttpSource,
        account: Option<&client::JetStream>,
    ) -> Result<Diagnosis, CommandError> {
        let mut earlier = None;
        if !self.interval.is_zero() {
            earlier = Some(observe_port(port).await.map_err(port_error)?);
            tokio::time::sleep(self.interval).await;
        }
        let mut now = observe_port(port).await.map_err(port_error)?;
        if let Some(jetstream) = account {
            now.read_own_account(jetstream).await;
            now.read_buckets(jetstream).await;
        }
        let mut diagnosis = diagnose(&now, earlier.as_ref());
        if account.is_none() {
            diagnosis.client_url = now.client_port().map(|number| format!("nats://{}:{number}", port.host()));
        }
        diagnosis.expect_servers(self.expect.unwrap_or(0));
        Ok(diagnosis)
    }
}

/// Returns the monitoring port of a single server on this host that has no users, and so none in its system account.
///
/// A user who had to log in gets only that account's findings. In a cluster, the account's view has all streams, and the port
/// only those of one server.
async fn port_of_open_server(connection: &Connection) -> Option<HttpSource> {
    let info = connection.server_info();
    let is_local = info.client_ip.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback());
    if !is_local || info.auth_required || info.port != DEFAULT_CLIENT_PORT {
        return None;
    }
    let port = HttpSource::new(DEFAULT_MONITORING_URL, &TlsFiles::default(), connection.timeout()).ok()?;
    // Without that port, the caller reports the server as not checked.
    let varz: Varz = port.get("/varz").await.ok()?;
    (varz.identity.server_id == info.server_id && varz.cluster.port == 0).then_some(port)
}

fn port_error(error: tui::Error) -> CommandError {
    crate::monitoring_error(error)
        .hint("--http takes the monitoring port, which `http: 8222` in the configuration opens")
}

/// Returns what a diagnosis covers, such as `3 servers, 1 stream and 2 consumers`.
pub(crate) fn coverage(diagnosis: &Diagnosis) -> String {
    let servers = counted(diagnosis.servers.len() as u64, "server");
    let streams = counted(diagnosis.streams as u64, "stream");
    let consumers = diagnosis.consumers as u64;
    let assets = format!("{streams} and {}", counted(consumers, "consumer"));
    if diagnosis.servers.is_empty() { assets } else { format!("{servers}, {assets}") }
}

#[derive(Serialize)]
struct Report {
    healthy: bool,
    #[serde(flatten)]
    diagnosis: Diagnosis,
    #[serde(skip)]
    is_complete: bool,
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let diagnosis = &self.diagnosis;
        let mut text = wrapped("", &format!("Checked {}.", coverage(diagnosis)));
        for (label, names) in [("Servers: ", &diagnosis.servers), ("Meta leader: ", &diagnosis.meta_leaders)] {
            if !names.is_empty() {
                text += &wrapped(label, &listed(names));
            }
        }
        if !diagnosis.not_checked.is_empty() {
            text += &wrapped("", &format!("Only the system account can check {}.", diagnosis.not_checked));
        }
        if diagnosis.ignored > 0 {
            text += &format!("Ignored {}.\n", counted(diagnosis.ignored as u64, "finding"));
        }
        if self.healthy {
            text += "No problems found.\n";
        }
        let mut blocks = findings::blocks(&diagnosis.findings, self.is_complete);
        blocks.push(Block::Text(text));
        blocks
    }
}

/// Prints the diagnosis.
///
/// # Errors
/// No server can be queried; there are problems.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut diagnosis = args.examination.diagnose(invocation).await?;
    let mut flags = invocation.connection_flags();
    // Otherwise the commands for the server of `--http` would go to this host.
    if invocation.server().is_none() && invocation.context_name()?.is_none() {
        flags.0.extend(diagnosis.client_url.take().map(|url| ("--server", Some(url))));
    }
    flags.add_to_findings(&mut diagnosis);
    let lacks_secret = invocation.is_secret_typed() && diagnosis.findings.iter().any(|it| !it.command.is_empty());
    let critical = diagnosis.count(Severity::Critical);
    let warnings = diagnosis.count(Severity::Warning);
    let healthy = critical + warnings == 0;
    invocation.output.show(&Report { healthy, diagnosis, is_complete: args.all })?;
    if lacks_secret && invocation.output.is_table() && !cmd_base::audience::is_person() {
        invocation.output.flush()?;
        invocation.remark_lines("Add your password or token to the commands, or save the login: nats-rs context add");
    }
    if healthy {
        return Ok(());
    }
    let text = format!("{} found, {critical} critical", counted((critical + warnings) as u64, "problem"));
    Err(CommandError::message(CommandErrorKind::Findings, text).of_ours())
}
