//! `nats-rs stream`: streams of any server with JetStream, and the messages in them.

mod add;
pub(super) mod cat;
mod check;
mod clone;
mod cluster;
pub mod config_flags;
mod copy;
mod dead_letters;
mod destination;
mod edit;
mod export;
mod export_file;
mod find;
mod gaps;
mod get;
mod graph;
mod import;
pub(super) mod info;
mod ls;
mod purge;
mod reading;
mod redrive;
mod replica_hashes;
mod replicas;
pub(super) mod report;
mod rescue;
mod rm;
mod rmm;
mod seal;
mod search;
mod state;
mod subjects;
mod undelete;
mod view;
mod wait;

use clap::Subcommand;
use cmd_base::invocation::Invocation;
use cmd_base::{Running, run_chosen};

pub(super) use self::add::{refused, unlimited};

use super::backup;

/// Stream subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a stream
    #[command(visible_aliases = ["create", "new"])]
    Add(Box<add::Args>),
    /// Edit a stream
    #[command(visible_alias = "update")]
    Edit(Box<edit::Args>),
    /// Create a stream with the configuration of another one, without messages
    #[command(visible_alias = "cp")]
    Copy(Box<copy::Args>),
    /// List the streams
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
    /// Compare streams: messages, bytes, consumers, replication
    Report(report::Args),
    /// Find streams by configuration and state
    #[command(visible_alias = "query")]
    Find(Box<find::Args>),
    /// Show a stream
    #[command(visible_aliases = ["nfo", "i"])]
    Info(info::Args),
    /// Show the state of a stream
    State(state::Args),
    /// List the subjects of a stream's messages
    #[command(visible_alias = "subj")]
    Subjects(subjects::Args),
    /// Delete a stream with its messages and consumers
    #[command(visible_aliases = ["delete", "del"])]
    Rm(rm::Args),
    /// Bring a deleted stream back with its consumers, or list those that are kept
    ///
    /// Servers keep the files of deleted streams if their configuration has 'jetstream { keep_deleted: 24h }'.
    Undelete(undelete::Args),
    /// Purge messages from a stream
    Purge(purge::Args),
    /// Delete one message and overwrite it on disk
    #[command(visible_alias = "delete-msg")]
    Rmm(rmm::Args),
    /// Make a stream read-only (cannot be undone)
    Seal(seal::Args),
    /// Show messages page by page
    View(view::Args),
    /// Show one message
    Get(get::Args),
    /// List deleted sequences between the first and the last message
    Gaps(gaps::Args),
    /// Graph message rates and counts
    Graph(graph::Args),
    /// Export messages as JSON lines
    ///
    /// It ends at the message that was the last one when it started. In a bucket, it reads further until it has a
    /// message for every subject, so its last lines may be out of order.
    ///
    /// --file writes a new file directly, so that --resume can continue after its last line, or after the sequence in
    /// that line's field resume_after. A resumed export exits with 8 if the stream was deleted and created again, and
    /// with 9 if the stream no longer has the next messages.
    Export(export::Args),
    /// Import exported messages
    ///
    /// Use --dedup from the first run on, so that a second run stores no message twice. If the import fails, it names
    /// the line after which to resume, and the lines whose outcome is unknown.
    Import(import::Args),
    /// Search message bodies and headers
    ///
    /// It ends at the message that was the last one when it started. In a bucket, it reads further until it has a
    /// message for every subject, so its last lines may be out of order.
    #[command(visible_alias = "grep")]
    Search(Box<search::Args>),
    /// Create a stream with the configuration and messages of another one
    ///
    /// The copy keeps sequences and times, and is removed if the command cannot finish. The command refuses a copy that
    /// does not fit into the account's limits.
    ///
    /// With --to-context, and for a work queue, it publishes the messages again. They get new sequences and times, and
    /// lose a Nats-Msg-Id that an earlier message has. No subscriber receives them. This needs the permission to
    /// publish on '_INBOX.>', and does not work through an imported API; use a backup then.
    ///
    /// A work queue keeps its jobs, and the copy has them too. It cannot be cloned with --follow, which would take them
    /// away.
    ///
    /// A stream with interest retention that has messages gets a copy with limits retention. Add the consumers, and
    /// then run 'nats-rs stream edit --retention interest'.
    ///
    /// The copy of a mirror does not follow its origin. Sources in the same account and domain continue in the copy,
    /// unless they read a work queue or have a named consumer, or the messages are published again. A copy republishes
    /// only later messages, and none with --follow or with sources.
    ///
    /// Counters cannot be cloned. To get their totals, create a stream with --source and --allow-counter.
    Clone(Box<clone::Args>),
    /// Republish dead letters, or messages that exceeded a consumer's delivery limit
    ///
    /// If a stream stores the consumer's dead letters, the command publishes each to its original subject and then deletes
    /// it there. Otherwise, it republishes the messages that stored advisories name.
    ///
    /// Each message has an ID (Nats-Msg-Id) made of its stream, sequence and time, so the command can be repeated
    /// safely: within the duplicate window, the stream stores nothing twice.
    ///
    /// It reads all its input before it writes, and keeps what exceeds 16 MiB in $TMPDIR.
    Redrive(redrive::Args),
    /// Check replicas, sources and mirror of a stream, and optionally hash its messages
    Check(check::Args),
    /// Manage a stream's replicas and leader
    #[command(subcommand, visible_alias = "c")]
    Cluster(cluster::Command),
    /// Wait until a stream meets a condition
    Wait(wait::Args),
    /// Back up a stream
    #[command(visible_alias = "snapshot")]
    Backup(Box<backup::StreamBackupArgs>),
    /// Restore a stream from a backup
    Restore(Box<backup::RestoreArgs>),
    /// Print messages; select them by subject, sequence or time
    ///
    /// It ends at the message that was the last one when it started. In a bucket, it reads further until it has a
    /// message for every subject, so its last lines may be out of order.
    Cat(cat::Args),
}

/// Runs one of them.
pub fn run(command: Command, invocation: &mut Invocation) -> Running<'_> {
    Box::pin(async move {
        run_chosen!(command, invocation, {
            Add => add::run, Edit => edit::run, Copy => copy::run, Ls => ls::run, Report => report::run,
            Find => find::run, Info => info::run, State => state::run, Subjects => subjects::run, Rm => rm::run,
            Purge => purge::run, Rmm => rmm::run, Seal => seal::run, View => view::run, Get => get::run,
            Gaps => gaps::run, Graph => graph::run, Export => export::run, Import => import::run, Search => search::run,
            Clone => clone::run, Redrive => redrive::run, Check => check::run, Cluster => cluster::run,
            Wait => wait::run, Backup => backup::backup_stream, Restore => backup::restore, Cat => cat::run,
            Undelete => undelete::run,
        })
    })
}

/// Whether a stream belongs to a bucket or to the server itself, and is not listed unless asked for.
fn is_internal(name: &str) -> bool {
    ["KV_", "OBJ_", "MQTT_", "$MQTT_"].iter().any(|prefix| name.starts_with(prefix))
}
