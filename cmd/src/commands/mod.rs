//! The list of all commands, and those that are about the program, its server or its settings. The other crates under `cmd/`
//! have the rest: one file each, one directory per noun. A command is its arguments and a function.

mod auth;
mod cheat;
mod completions;
mod config;
mod context;
mod generate;
mod health;
mod man;
mod signal;
pub(crate) mod top;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_jetstream::{account, apply, backup, consumer, counter, errors, kv, object, schema, stream};
use cmd_messaging::{
    bench, events, flows, latency, publish, reply, request, rtt, service, subscribe, trace, traffic, wait,
};
use cmd_server::{audit, doctor, meta, raft, server};
use cmd_store::store;

use crate::cli::ServeArgs;
use crate::on_demand::OnDemand;

/// All commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run the server, with the flags and configuration files of nats-server
    #[command(disable_help_flag = true)]
    Serve(ServeArgs),
    /// Send a signal to a running server: reload, stop, lame duck mode, reopen the log
    Signal(signal::Args),
    /// Check a server's health at its monitoring port, for containers and scripts
    #[command(long_about = health::LONG_ABOUT)]
    Health(health::Args),
    /// Publish messages
    #[command(name = "pub", visible_alias = "publish")]
    Publish(publish::Args),
    /// Subscribe and print messages
    ///
    /// With --stream, it continues after a broken connection, and fails if the stream is deleted and created again.
    #[command(name = "sub", visible_alias = "subscribe")]
    Subscribe(Box<subscribe::Args>),
    /// Send requests and print the replies
    #[command(name = "req", visible_alias = "request")]
    Request(Box<request::Args>),
    /// Reply to requests
    Reply(reply::Args),
    /// Measure the round-trip time to each server
    Rtt(rtt::Args),
    /// Measure message latency between two servers
    #[command(visible_alias = "lat")]
    Latency(latency::Args),
    /// Benchmark publishing, subscribing, JetStream, KV and object stores
    #[command(subcommand)]
    Bench(OnDemand<bench::Command>),
    /// Trace the path of a message through servers and accounts
    Trace(trace::Args),
    /// Show what has happened, or live advisories
    #[command(visible_aliases = ["event", "e"])]
    Events(Box<events::Args>),
    /// Show who publishes to which subjects, and who receives them
    Flows(flows::Args),
    /// Show message rates by type
    Traffic(traffic::Args),
    /// Wait until a server, a responder or a message is available
    #[command(subcommand)]
    Wait(OnDemand<wait::Command>),
    /// Explain server and JetStream errors
    #[command(subcommand, visible_aliases = ["error", "err"])]
    Errors(OnDemand<errors::Command>),
    /// Show JetStream's JSON schemas and validate documents
    #[command(subcommand)]
    Schema(OnDemand<schema::Command>),
    /// Inspect, report on and monitor servers
    #[command(subcommand, visible_aliases = ["srv", "sys", "system"])]
    Server(OnDemand<server::Command>),
    /// Find and call services
    #[command(subcommand, visible_alias = "micro")]
    Service(OnDemand<service::Command>),
    /// Manage streams and view their messages
    #[command(visible_aliases = ["str", "st", "ms", "s"])]
    Stream(Assets<stream::Command>),
    /// Manage consumers and receive messages
    #[command(visible_aliases = ["con", "obs", "c"])]
    Consumer(Assets<consumer::Command>),
    /// Manage key-value buckets
    #[command(subcommand)]
    Kv(OnDemand<kv::Command>),
    /// Manage object stores
    ///
    /// Give object stores different names on the two sides of a leafnode connection. Their subjects cross it whatever
    /// the domain or API prefix, so a second store of the same name would get your changes too.
    ///
    /// A command that finds such a store exits with 8. It can only find one if you may publish on '_INBOX.>', and all
    /// servers are nats-rs, or nats-server 2.11 or later. Without that permission, the server logs one violation.
    #[command(subcommand, visible_alias = "obj")]
    Object(OnDemand<object::Command>),
    /// Read and change distributed counters
    #[command(subcommand, visible_alias = "ctr")]
    Counter(OnDemand<counter::Command>),
    /// Create or update streams and consumers from a file
    Apply(apply::Args),
    /// Compare streams and consumers with a file
    Diff(apply::DiffArgs),
    /// Export streams and consumers as a file for 'apply'
    ExportConfig(apply::ExportArgs),
    /// Show the usage, limits and connections of the account
    #[command(subcommand, visible_alias = "a")]
    Account(OnDemand<account::Command>),
    /// Find what is wrong with servers, streams and consumers
    #[command(long_about = doctor::LONG_ABOUT)]
    Doctor(doctor::Args),
    /// Monitor servers in the terminal, like nats-top
    #[command(long_about = top::LONG_ABOUT)]
    Top(Box<top::Args>),
    /// Manage saved connection settings
    #[command(subcommand, visible_alias = "ctx")]
    Context(OnDemand<context::Command>),
    /// Check, compare, format and explain server configuration files
    #[command(subcommand)]
    Config(OnDemand<config::Command>),
    /// Inspect, verify and repair JetStream stores offline
    #[command(subcommand)]
    Store(OnDemand<Box<store::Command>>),
    /// Back up and restore streams; inspect and convert backups
    #[command(subcommand)]
    Backup(OnDemand<backup::Command>),
    /// Move an account's streams to other servers while they are in use
    #[command(subcommand)]
    Migrate(OnDemand<cmd_migrate::Command>),
    /// Show and steer the meta group of a JetStream cluster (system account)
    #[command(subcommand)]
    Meta(OnDemand<meta::Command>),
    /// Inspect the Raft groups of running servers, or of a store
    #[command(subcommand)]
    Raft(OnDemand<raft::Command>),
    /// Manage operators, accounts, users and nkeys
    #[command(subcommand)]
    Auth(OnDemand<auth::Command>),
    /// Collect monitoring data of servers in an archive, and check it
    #[command(subcommand)]
    Audit(OnDemand<audit::Command>),
    /// Print command examples by topic
    Cheat(cheat::Args),
    /// Print shell completions
    #[command(visible_alias = "completion")]
    Completions(completions::Args),
    /// Print or install manual pages
    Man(man::Args),
    /// Write the generated completions and manual pages
    #[command(hide = true)]
    Generate(generate::Args),
}

/// Commands in front of which `--all` may stand, as in the official tool; it matters to those that list.
#[derive(Debug, clap::Args)]
pub(crate) struct Assets<C: Subcommand> {
    #[arg(short, long, global = true, hide = true)]
    all: bool,
    #[command(subcommand)]
    command: OnDemand<C>,
}

impl Command {
    /// Whether clients of the command shall run on several threads, because it measures them.
    pub(crate) fn needs_threads(&self) -> bool {
        matches!(self, Self::Bench(_) | Self::Latency(_))
    }
}

/// Runs a command.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        // `main` starts the server if nothing precedes `serve`.
        Command::Serve(_) => Err(CommandError::usage("'serve' takes no global flags")
            .hint("put the server's own flags after it: nats-rs serve -p 4222")),
        Command::Signal(args) => signal::run(&args),
        Command::Health(args) => health::run(&args, invocation).await,
        Command::Publish(args) => publish::run(&args, invocation).await,
        Command::Subscribe(args) => subscribe::run(&args, invocation).await,
        Command::Request(args) => request::run(&args, invocation).await,
        Command::Reply(args) => reply::run(&args, invocation).await,
        Command::Rtt(args) => rtt::run(&args, invocation).await,
        Command::Latency(args) => latency::run(&args, invocation).await,
        Command::Bench(OnDemand(command)) => bench::run(command, invocation).await,
        Command::Trace(args) => trace::run(&args, invocation).await,
        Command::Events(args) => events::run(&args, invocation).await,
        Command::Flows(args) => flows::run(&args, invocation).await,
        Command::Traffic(args) => traffic::run(&args, invocation).await,
        Command::Wait(OnDemand(command)) => wait::run(command, invocation).await,
        Command::Errors(OnDemand(command)) => errors::run(command, invocation),
        Command::Schema(OnDemand(command)) => schema::run(command, invocation).await,
        Command::Server(OnDemand(command)) => server::run(command, invocation).await,
        Command::Service(OnDemand(command)) => service::run(command, invocation).await,
        Command::Stream(assets) => stream::run(assets.command.0, invocation).await,
        Command::Consumer(assets) => consumer::run(assets.command.0, invocation).await,
        Command::Kv(OnDemand(command)) => kv::run(command, invocation).await,
        Command::Object(OnDemand(command)) => object::run(command, invocation).await,
        Command::Counter(OnDemand(command)) => counter::run(command, invocation).await,
        Command::Apply(args) => apply::run(&args, invocation).await,
        Command::Diff(args) => apply::diff(&args, invocation).await,
        Command::ExportConfig(args) => apply::export(&args, invocation).await,
        Command::Account(OnDemand(command)) => account::run(command, invocation).await,
        Command::Doctor(args) => Box::pin(doctor::run(&args, invocation)).await,
        Command::Top(args) => top::run(&args, invocation).await,
        Command::Context(OnDemand(command)) => context::run(command, invocation).await,
        Command::Config(OnDemand(command)) => config::run(command, invocation).await,
        Command::Store(OnDemand(command)) => store::run(*command, invocation).await,
        Command::Backup(OnDemand(command)) => backup::run(command, invocation).await,
        Command::Migrate(OnDemand(command)) => cmd_migrate::run(&command, invocation).await,
        Command::Meta(OnDemand(command)) => meta::run(&command, invocation).await,
        Command::Raft(OnDemand(command)) => raft::run(command, invocation).await,
        Command::Auth(OnDemand(command)) => auth::run(&command, invocation).await,
        Command::Audit(OnDemand(command)) => audit::run(&command, invocation).await,
        Command::Cheat(args) => cheat::run(&args, invocation),
        Command::Completions(args) => completions::run(&args, invocation),
        Command::Man(args) => man::run(&args, invocation).await,
        Command::Generate(args) => generate::run(&args),
    }
}
