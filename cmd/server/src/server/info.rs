//! `nats-rs server info`: one server.

use client::{ServerAnswer, ServerSelection, ServerSource};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Fields, View};
use cmd_base::quantity;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{NoOptions, OrderedJson, Varz};
use serde::{Serialize, Serializer};

use super::source::SourceArgs;
use super::system_error;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name or ID of the server; default: the connected one
    #[arg(value_name = "SERVER")]
    name: Option<String>,
    #[command(flatten)]
    source: SourceArgs,
}

/// What a server says: unchanged for programs, read for people.
struct Information {
    raw: OrderedJson,
    varz: Varz,
}

impl Serialize for Information {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.raw.serialize(to)
    }
}

/// Shows one server.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let source = args.source.open(invocation).await?;
    let name = match (&args.name, &source) {
        (Some(name), _) => name.clone(),
        (None, ServerSource::Connection(connection)) => connection.server_info().server_id,
        (None, ServerSource::Archive(_)) => {
            return Err(CommandError::usage("an archive may have several servers: name one")
                .hint("list them with 'nats-rs server ls --archive FILE'"));
        }
    };
    let servers = ServerSelection::One(name.clone());
    let answers = source.ask(ServerRequest::Varz, &NoOptions {}, &servers, Some(1)).await;
    let Some(answer): Option<ServerAnswer<OrderedJson>> = answers.map_err(system_error)?.into_iter().next() else {
        let message = format!("no server named {name:?} responded");
        return Err(CommandError::message(CommandErrorKind::NotFound, message)
            .look_up(Lookup::Server(name))
            .hint("list the servers with 'nats-rs server ls'"));
    };
    let raw = answer.report.map_err(|error| CommandError::message(CommandErrorKind::Failed, error.description))?;
    let unreadable = |error| CommandError::new(CommandErrorKind::Failed, anyhow::Error::from(error));
    let text = serde_json::to_string(&raw).map_err(unreadable)?;
    let varz = serde_json::from_str(&text).map_err(unreadable)?;
    invocation.find_account(&source, None).await?;
    Ok(invocation.output.show(&Information { raw, varz })?)
}

impl View for Information {
    fn view(&self) -> Vec<Block> {
        let varz = &self.varz;
        let mut blocks = vec![Block::Fields(process(varz)), Block::Fields(listener(varz))];
        if varz.jetstream.config.is_some() {
            blocks.push(Block::Fields(jetstream(varz)));
        }
        blocks.push(Block::Fields(limits(varz)));
        blocks.push(Block::Fields(statistics(varz)));
        blocks.extend([cluster(varz), gateways(varz), leafnodes(varz)].into_iter().flatten().map(Block::Fields));
        blocks
    }
}

fn process(varz: &Varz) -> Fields {
    let identity = &varz.identity;
    let title = if identity.server_id == identity.server_name {
        format!("Server information for {}", identity.server_id)
    } else {
        format!("Server information for {} ({})", identity.server_name, identity.server_id)
    };
    Fields::titled(title)
        .row("Version", &identity.version)
        .row_if("Implementation", &varz.implementation.implementation)
        .row_if("Implementation Version", &varz.implementation.implementation_version)
        .row_if("Git Commit", &identity.git_commit)
        .row_if("Go Version", &identity.toolchain)
        .row("Start Time", varz.process.start)
        .row("Configuration Load Time", varz.configuration.config_load_time)
        .row_if("Configuration Digest", &varz.configuration.config_digest)
        .row("Uptime", cmd_base::quantity::uptime(&varz.process.uptime))
        .row_if("Tags", varz.configuration.tags.join(", "))
}

fn listener(varz: &Varz) -> Fields {
    let listener = &varz.listener;
    let address = format!("{}:{}", listener.host, listener.port);
    let host = if listener.ip.is_empty() { address } else { format!("{address} ({})", listener.ip) };
    Fields::titled("Connection Details")
        .row("Auth Required", listener.auth_required)
        .row("TLS Required", listener.tls_required)
        .row("Host", host)
        .row_if("Client URLs", listener.connect_urls.join(", "))
        .row_if("WebSocket URLs", listener.ws_connect_urls.join(", "))
        .row_if("System Account", &varz.configuration.system_account)
}

fn jetstream(varz: &Varz) -> Fields {
    let config = varz.jetstream.config.clone().unwrap_or_default();
    let stats = varz.jetstream.stats.unwrap_or_default();
    let size = |value: i64| u64::try_from(value).map_or_else(|_| "unlimited".to_owned(), quantity::bytes);
    Fields::titled("JetStream")
        .row_if("Domain", &config.domain)
        .row_if("Storage Directory", &config.store_dir)
        .row("Active Accounts", stats.accounts)
        .row("Memory In Use", quantity::bytes(stats.memory_bytes))
        .row("File In Use", quantity::bytes(stats.storage_bytes))
        .row("Maximum Memory Storage", size(config.memory_bytes_max))
        .row("Maximum File Storage", size(config.storage_bytes_max))
        .row("API Requests", quantity::count(stats.api.total))
        .row("API Errors", quantity::count(stats.api.errors))
}

fn limits(varz: &Varz) -> Fields {
    let size = |value: i64| u64::try_from(value).map_or_else(|_| "unlimited".to_owned(), quantity::bytes);
    let number = |value: i64| if value <= 0 { "unlimited".to_owned() } else { value.to_string() };
    Fields::titled("Limits")
        .row("Maximum Connections", number(varz.limits.max_connections))
        .row("Maximum Subscriptions", number(varz.limits.max_subscriptions))
        .row("Maximum Payload", size(varz.limits.payload_bytes_max))
        .row("Maximum Pending", size(varz.limits.pending_bytes_max))
        .row("TLS Timeout", format!("{}s", varz.process.tls_timeout_seconds))
        .row("Write Deadline", clock::plain_duration(varz.process.write_deadline))
}

fn statistics(varz: &Varz) -> Fields {
    let process = &varz.process;
    let traffic = &varz.traffic;
    let messages = &traffic.messages;
    let both = |sent: String, received: String| format!("{received} in {sent} out");
    Fields::titled("Statistics")
        .row("CPU Cores", format!("{} {:.2}%", process.cores, process.cpu_percent))
        .row("Memory", quantity::bytes(process.memory_bytes))
        .row("Connections", quantity::count(traffic.connections.connections))
        .row("Subscriptions", quantity::count(traffic.subscriptions))
        .row("Messages", both(quantity::count(messages.out_msgs), quantity::count(messages.in_msgs)))
        .row("Bytes", both(quantity::bytes(messages.out_bytes), quantity::bytes(messages.in_bytes)))
        .row("Slow Consumers", quantity::count(traffic.slow_consumers))
}

fn cluster(varz: &Varz) -> Option<Fields> {
    let cluster = &varz.cluster;
    let connections = &varz.traffic.connections;
    let fields = Fields::titled("Cluster")
        .row("Name", &cluster.name)
        .row_if("Host", listen_address(&cluster.host, cluster.port))
        .row_if("Configured Routes", cluster.urls.join(", "))
        .row("Connected Servers", connections.remotes)
        .row("Route Connections", connections.routes);
    (!cluster.name.is_empty()).then_some(fields)
}

fn gateways(varz: &Varz) -> Option<Fields> {
    let gateway = &varz.gateway;
    let mut fields = Fields::titled("Super Cluster")
        .row("Name", &gateway.name)
        .row_if("Host", listen_address(&gateway.port.host, gateway.port.port));
    for remote in gateway.gateways.iter().filter(|remote| remote.name != gateway.name) {
        fields = fields.row(&format!("Gateway {}", remote.name), remote.urls.join(", "));
    }
    (!gateway.name.is_empty()).then_some(fields)
}

fn leafnodes(varz: &Varz) -> Option<Fields> {
    let leaf = &varz.leaf;
    let mut fields = Fields::titled("Leafnodes")
        .row_if("Host", listen_address(&leaf.port.host, leaf.port.port))
        .row("Leafnode Connections", varz.traffic.connections.leafnodes);
    for remote in &leaf.remotes {
        let account = if remote.local_account.is_empty() { "$G" } else { &remote.local_account };
        fields = fields.row(&format!("Remote of {account}"), remote.urls.join(", "));
    }
    (leaf.port.port != 0 || !leaf.remotes.is_empty()).then_some(fields)
}

/// Empty if the server does not listen.
fn listen_address(host: &str, port: i32) -> String {
    if port == 0 { String::new() } else { format!("{host}:{port}") }
}
