//! `nats-rs server drain` and `undrain`: move the leaders and clients of a running server away, and back.

use std::time::Duration;

use client::survey::{PeerState, Survey};
use client::{Connection, ConnectionRow, ServerSelection, ServerSource, connection_rows, order_server};
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity::counted;
use cmd_base::system_account::{Cluster, no_answer, system_error};
use cmd_base::wait::{ELECTION_MAX, Progress, until};
use monitor_api::server_subject::{ServerRequest, drain_request};
use monitor_api::{ConnzOptions, NoOptions, ServerInfo, ServerStats};
use serde_json::Value;

use super::balance::{close, is_drained, plan_shares};

/// Few clients need not take the whole `--spread`.
const PAUSE_MAX: Duration = Duration::from_millis(50);
const META_GROUP: &str = "the meta group";

/// Arguments of both commands.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the server
    #[arg(value_name = "SERVER")]
    name: String,
    /// Close no connection
    #[arg(long)]
    keep_clients: bool,
    /// Spread the disconnections over at most this time
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "10s")]
    spread: Duration,
    #[command(flatten)]
    guard: Guard,
}

/// The named server among the others.
struct Target {
    connection: Connection,
    info: ServerInfo,
    is_nats_rs: bool,
    /// The other servers of its cluster that accept clients.
    others: Vec<ServerInfo>,
    /// The names of all drained servers.
    drained: Vec<String>,
}

/// The groups that a server leads.
#[derive(Default)]
struct Led {
    movable: Vec<String>,
    stuck: Vec<String>,
    /// Streams with one replica.
    single: Vec<String>,
    /// Groups of any server that have no leader.
    leaderless: Vec<String>,
}

pub(super) async fn drain(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let target = Target::find(&args.name, invocation).await?;
    let name = &args.name;
    if target.others.is_empty() {
        let message = format!("no other server in the cluster of {name} accepts clients");
        return Err(
            CommandError::message(CommandErrorKind::Refused, message).hint("start or undrain another server first")
        );
    }
    let mut cluster = match target.info.jetstream {
        true => Some(Cluster::survey(invocation, Survey::stream_options()).await?),
        false => None,
    };
    let own = ServerSelection::One(target.info.id.clone());
    let mut led = cluster.as_ref().map(|cluster| target.led(cluster)).unwrap_or_default();
    let mut closed = target.clients(args, &own).await?.len() as u64;
    let plan = target.plan_drain(&led, closed);
    let mut moved = std::mem::take(&mut led.movable);
    if plan.is_approved(args.guard, &format!("Drain {name}?"), invocation).await? {
        target.set_drained(true).await?;
        if let Some(cluster) = &mut cluster {
            if !target.is_nats_rs && !moved.is_empty() {
                cluster.jetstream.step_down_meta(None).await?;
            }
            led = until(ELECTION_MAX, invocation, async || {
                cluster.refresh().await?;
                let now = target.led(cluster);
                let electing = now.leaderless.iter().filter(|group| moved.contains(group));
                let open: Vec<_> = now.movable.iter().chain(electing).cloned().collect();
                Ok(match open.is_empty() {
                    true => Progress::Done(now),
                    false => Progress::Waiting(format!("no other server leads {} yet", listed(&open))),
                })
            })
            .await?;
            moved.retain(|group| !led.stuck.contains(group));
        }
        // More may have connected since the plan.
        closed = target.close(args, &target.clients(args, &own).await?.iter().collect::<Vec<_>>()).await?;
    }
    let leaders = counted(moved.len() as u64, "leader");
    let clients = counted(closed, "client");
    let change = ChangeReport::new("drain", args.guard.is_dry(), format!("moved {leaders} and {clients} off {name}"));
    let change = change.with("server", name.as_str()).with("moved_leaders", moved.len()).with("closed", closed);
    plan.report(change.with("still_leads", led.stuck.clone()).with("single_replicas", led.single), invocation)?;
    if led.stuck.is_empty() || args.guard.is_dry() {
        return Ok(());
    }
    let error = CommandError::message(CommandErrorKind::Partial, format!("{name} still leads {}", listed(&led.stuck)));
    Err(error.hint(match target.is_nats_rs {
        true => "they move when another replica can lead; see 'nats-rs doctor'",
        false => "run 'nats-rs stream cluster step-down' in their accounts",
    }))
}

pub(super) async fn undrain(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let target = Target::find(&args.name, invocation).await?;
    let name = &args.name;
    let mut plan = Plan::default();
    let was_drained = target.drained.contains(name);
    if was_drained {
        plan.step(format!("{name} accepts clients again"));
    }
    if target.info.jetstream && was_drained {
        plan.step(format!("{name} can lead again, and the cluster spreads the leaders of streams"));
    } else if target.info.jetstream && !target.is_nats_rs {
        plan.warn("nats-server moves no leaders back; use 'stream cluster balance'");
    }
    let rows = target.clients(args, &ServerSelection::All).await?;
    let servers = target.others.iter().chain([&target.info]);
    let closing = plan_shares(servers, &rows, |row| row.at.server_id != target.info.id, &mut plan);
    let mut closed = closing.len() as u64;
    if closed > 0 {
        plan.warn("these clients choose their next server, and may lose messages");
    }
    if (was_drained || closed > 0) && plan.is_approved(args.guard, &format!("Undrain {name}?"), invocation).await? {
        target.set_drained(false).await?;
        closed = target.close(args, &closing).await?;
    }
    let clients = counted(closed, "client");
    let sentence = match was_drained {
        true => format!("undrained {name}, and moved {clients} off the other servers"),
        false => format!("moved {clients} off the other servers; {name} was not drained"),
    };
    let change = ChangeReport::new("undrain", args.guard.is_dry(), sentence).with("server", name.as_str());
    plan.report(change.with("was_drained", was_drained).with("closed", closed), invocation)
}

impl Target {
    async fn find(name: &str, invocation: &Invocation) -> Result<Self, CommandError> {
        let connection = invocation.connect().await?;
        let source = ServerSource::Connection(connection.clone());
        let servers: Vec<client::ServerAnswer<ServerStats>> = source
            .ask(ServerRequest::Statsz, &NoOptions {}, &ServerSelection::All, None)
            .await
            .map_err(system_error)?;
        let Some(found) = servers.iter().find(|it| it.server.name == name) else {
            let error =
                CommandError::message(CommandErrorKind::NotFound, format!("no server named {name:?} responded"));
            return Err(if servers.is_empty() {
                no_answer()
            } else {
                error
                    .hint_command("list the servers", ["server", "ls"])
                    .did_you_mean(name, servers.iter().map(|it| &it.server.name))
            });
        };
        let info = found.server.clone();
        let is_near =
            |other: &ServerInfo| other.id != info.id && !other.cluster.is_empty() && other.cluster == info.cluster;
        Ok(Self {
            connection,
            is_nats_rs: found.report.as_ref().is_ok_and(|stats| !stats.topology.implementation.is_empty()),
            others: servers
                .iter()
                .filter(|it| is_near(&it.server) && !is_drained(it))
                .map(|it| it.server.clone())
                .collect(),
            drained: servers.iter().filter(|it| is_drained(it)).map(|it| it.server.name.clone()).collect(),
            info,
        })
    }

    /// On nats-server, the system account can only move the meta leader of its own domain.
    fn led(&self, cluster: &Cluster) -> Led {
        let name = &self.info.name;
        let mut led = Led::default();
        let can_lead = |server: &String, state| {
            matches!(state, PeerState::Current | PeerState::Lagging) && !self.drained.contains(server)
        };
        let mut add = |title: String, leader: &String, members: usize, can_move: bool| match leader == name {
            true if members <= 1 => led.single.push(title),
            true if can_move => led.movable.push(title),
            true => led.stuck.push(title),
            false => led.leaderless.extend(leader.is_empty().then_some(title)),
        };
        for meta in cluster.survey.meta_groups().iter().filter(|meta| meta.peer(name).is_some()) {
            let obeys = self.is_nats_rs || cluster.meta().is_ok_and(|own| own.domain == meta.domain);
            let can_move = obeys && meta.peers.iter().any(|peer| can_lead(&peer.name, peer.state));
            add(META_GROUP.to_owned(), &meta.leader, meta.peers.len(), can_move);
        }
        for stream in cluster.survey.streams() {
            let can_move = self.is_nats_rs && stream.replicas.iter().any(|it| can_lead(&it.server, it.state));
            add(format!("{} > {}", stream.account, stream.name), &stream.leader, stream.replicas.len(), can_move);
        }
        led
    }

    fn plan_drain(&self, led: &Led, clients: u64) -> Plan {
        let name = &self.info.name;
        let mut plan = Plan::default();
        if self.is_nats_rs {
            plan.step(format!("{name} rejects new clients and fails /readyz, until undrain or a restart"));
        } else {
            plan.warn("nats-server keeps its consumer leaders, and accepts clients again");
        }
        if !led.movable.is_empty() {
            plan.step(format!("other servers take over {}", listed(&led.movable)));
        }
        if clients > 0 {
            plan.step(format!("{name} closes {}", counted(clients, "client connection")));
            plan.warn("messages on their way to or from these clients may be lost");
        }
        if !led.stuck.is_empty() {
            plan.warn(format!("{name} continues to lead {}", listed(&led.stuck)));
        }
        if !led.single.is_empty() {
            plan.warn(format!("{name} keeps the only replica of {}", listed(&led.single)));
        }
        plan
    }

    /// Returns the clients that may be moved. Those of the system account stay, as this command does.
    async fn clients(&self, args: &Args, servers: &ServerSelection) -> Result<Vec<ConnectionRow>, CommandError> {
        if args.keep_clients {
            return Ok(Vec::new());
        }
        let varz = order_server(&self.connection, &ServerRequest::Varz.subject(&self.info.id), &NoOptions {}).await;
        let varz: Value = varz.map_err(system_error)?.report.ok().flatten().ok_or_else(no_answer)?;
        let source = ServerSource::Connection(self.connection.clone());
        let options = ConnzOptions { auth: true, ..ConnzOptions::default() };
        let mut rows = connection_rows(&source, &options, servers).await.map_err(system_error)?;
        rows.retain(|row| {
            row.connection.identity.kind == "Client" && varz["system_account"] != row.connection.access.account
        });
        Ok(rows)
    }

    async fn close(&self, args: &Args, rows: &[&ConnectionRow]) -> Result<u64, CommandError> {
        let span = args.spread.min(PAUSE_MAX * u32::try_from(rows.len()).unwrap_or(u32::MAX));
        close(&self.connection, rows, span).await
    }

    async fn set_drained(&self, is_drained: bool) -> Result<(), CommandError> {
        if !self.is_nats_rs {
            return Ok(());
        }
        let failed = |message: String| CommandError::message(CommandErrorKind::Failed, message);
        match order_server(&self.connection, &drain_request(&self.info.id, is_drained), &NoOptions {}).await {
            Ok(answer) => answer.report.map(drop).map_err(|error| failed(error.description)),
            Err(client::Error::NoResponders { .. }) => {
                let error = failed(format!("{} has stopped, or its build cannot be drained", self.info.name));
                Err(error.hint("a clean stop also moves its leaders"))
            }
            Err(error) => Err(system_error(error)),
        }
    }
}
