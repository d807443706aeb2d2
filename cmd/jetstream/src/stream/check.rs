//! `nats-rs stream check`.

use client::health::is_leaderless;
use client::survey::PeerState;
use cmd_base::edit::DIFFERENT;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use jetstream_api::StreamInfo;
use serde::Serialize;
use store_inspect::digest::RangeDigest;

use super::replica_hashes::{self, ReplicaHash};
use crate::message_hash::MessageHash;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Also read and hash all messages, like 'store hash', and compare the messages of all replicas
    #[arg(long)]
    hash: bool,
    /// With --hash: one hash per this many sequences
    #[arg(long, value_name = "COUNT", default_value_t = 0, requires = "hash", hide_default_value = true)]
    ranges: u64,
}

/// What was found of a stream.
#[derive(Debug, Serialize)]
struct Checked {
    stream: String,
    is_sound: bool,
    problems: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    hashes: Vec<HashRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    replicas: Vec<ReplicaHash>,
}

#[derive(Debug, Serialize)]
struct HashRow {
    first_seq: u64,
    last_seq: u64,
    messages: u64,
    sha256: String,
}

/// Checks copies, origins and, if wanted, every message.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.stream(&args.name).await?;
    let mut problems = problems(&info);
    let mut hashes = Vec::new();
    let mut replicas = Vec::new();
    if args.hash {
        let hash = MessageHash {
            last_seq: info.state.last_seq,
            range_len: args.ranges,
            includes: |_: &store_inspect::digest::MessageParts<'_>| true,
        };
        hashes = hash.of(&jetstream, &args.name, invocation).await?.into_iter().map(HashRow::from).collect();
        let read: u64 = hashes.iter().map(|row| row.messages).sum();
        let now = jetstream.stream(&args.name).await?.state;
        // A stream that changes meanwhile cannot be counted.
        if (now.last_seq, now.messages) == (info.state.last_seq, info.state.messages) && read != now.messages {
            problems.push(format!("only {read} of {} messages could be read", now.messages));
        }
        if jetstream.is_nats_rs() {
            replicas = replica_hashes::compare(&jetstream, &info).await?;
            problems.extend(replicas.iter().filter_map(ReplicaHash::problem));
        } else if info.config.num_replicas > 1 {
            invocation.remark(
                "nats-server hashes only the leader's messages; 'nats-rs server check replicas' compares the counts",
            );
        }
    }
    let is_sound = problems.is_empty();
    invocation.output.show(&Checked { stream: args.name.clone(), is_sound, problems, hashes, replicas })?;
    if is_sound { Ok(()) } else { Err(CommandError::status(DIFFERENT)) }
}

fn problems(info: &StreamInfo) -> Vec<String> {
    let mut problems = Vec::new();
    if let Some(cluster) = &info.cluster {
        if is_leaderless(info) {
            problems.push("it has no leader".to_owned());
        }
        for peer in &cluster.replicas {
            let state = PeerState::of(peer);
            if state == PeerState::Offline {
                problems.push(format!("the replica on {} is offline", peer.name));
            } else if state.is_behind() {
                problems.push(format!("the replica on {} lags by {}", peer.name, peer.lag));
            }
        }
        let copies = cluster.replicas.len() as i64 + i64::from(!cluster.leader.is_empty());
        if info.config.num_replicas > 1 && copies != info.config.num_replicas {
            problems.push(format!("it has {copies} replicas instead of {}", info.config.num_replicas));
        }
    }
    problems.extend(info.state.lost.iter().flat_map(|lost| &lost.faults).map(|fault| format!("it {fault}")));
    if let Some(lost) = info.state.lost.as_ref().filter(|lost| lost.bytes > 0 || !lost.msgs.is_empty()) {
        problems.push(match lost.msgs[..] {
            [] => format!("{} bytes are damaged", lost.bytes),
            [seq] => format!("the message {seq} is lost"),
            [first, ..] if lost.omitted > 0 => format!("{} messages from sequence {first} on are lost", lost.count()),
            [first, .., last] => format!("{} messages from sequence {first} to {last} are lost", lost.msgs.len()),
        });
    }
    for upstream in info.mirror.iter().chain(&info.sources) {
        if let Some(error) = &upstream.error {
            problems.push(format!("{} cannot be reached: {error}", upstream.name));
        }
    }
    problems
}

impl From<RangeDigest> for HashRow {
    fn from(digest: RangeDigest) -> Self {
        Self { first_seq: digest.first_seq, last_seq: digest.last_seq, messages: digest.msgs, sha256: digest.sha256 }
    }
}

impl View for Checked {
    fn view(&self) -> Vec<Block> {
        let mut fields =
            Fields::titled(format!("Stream {}", self.stream)).row("Sound", if self.is_sound { "yes" } else { "no" });
        for problem in &self.problems {
            fields = fields.row("Problem", problem);
        }
        let mut blocks = vec![Block::Fields(fields)];
        if !self.hashes.is_empty() {
            let columns = Columns::of(&self.hashes)
                .count("First", |row| row.first_seq)
                .count("Last", |row| row.last_seq)
                .count("Messages", |row| row.messages)
                .text("SHA-256", |row| &row.sha256);
            blocks.push(columns.untitled());
        }
        blocks.extend((!self.replicas.is_empty()).then(|| replica_hashes::table(&self.replicas)));
        blocks
    }
}
