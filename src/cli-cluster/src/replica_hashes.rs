//! Comparing the messages of all replicas of a stream, for `nats-rs stream check --hash`.

use std::time::Duration;

use cli_base::error::CommandError;
use cli_base::output::{Block, Table};
use cli_base::quantity;
use client::JetStream;
use client::survey::PeerState;
use jetstream_api::StreamInfo;
use jetstream_api::recovery::{StreamHashRequest, StreamHashed};
use serde::Serialize;

use crate::stream::members;

/// How often a page is hashed while the replicas are at different entries of the log.
const ATTEMPTS_MAX: u32 = 20;
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(50);

/// The result for one replica.
#[derive(Debug, Default, Serialize)]
pub struct ReplicaHash {
    server: String,
    /// Messages that it hashed.
    messages: u64,
    /// The last entry of the Raft log that it had applied.
    applied: u64,
    /// The first and last sequences of the ranges in which it differs from the leader.
    differing: Vec<(u64, u64)>,
    /// The same for ranges that changed during every attempt.
    changing: Vec<(u64, u64)>,
    /// Why it was not compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

impl ReplicaHash {
    /// Returns what is wrong with the replica.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        let server = &self.server;
        match (&self.error, self.differing.as_slice()) {
            (Some(error), _) => Some(format!("the replica on {server} could not be hashed: {error}")),
            (None, []) => None,
            (None, found) => Some(format!("the replica on {server} differs from the leader in {}", ranges(found))),
        }
    }
}

/// Lets each replica that is online hash its messages, page by page. Returns nothing for a stream with one replica.
///
/// # Errors
/// The leader does not respond.
pub async fn compare(jetstream: &JetStream, info: &StreamInfo) -> Result<Vec<ReplicaHash>, CommandError> {
    let Some(cluster) = info.cluster.as_ref().filter(|it| !it.replicas.is_empty() && !it.leader.is_empty()) else {
        return Ok(Vec::new());
    };
    let row = |(server, _): (&str, _)| ReplicaHash { server: server.to_owned(), ..ReplicaHash::default() };
    let mut rows: Vec<ReplicaHash> =
        members(cluster).filter(|(_, state)| *state != PeerState::Offline).map(row).collect();
    let Some((leader, followers)) = rows.split_first_mut() else { return Ok(rows) };
    let hash = async |server: &str, first_seq, last_seq| {
        let request = StreamHashRequest { server: server.to_owned(), first_seq, last_seq };
        jetstream.hash_replica(&info.config.name, &request).await
    };
    let mut first = 1;
    while first <= info.state.last_seq {
        let page = hash(&leader.server, first, info.state.last_seq).await?;
        let last = page.last_seq.max(first);
        leader.add(&page);
        for follower in followers.iter_mut().filter(|follower| follower.error.is_none()) {
            let mut expected = page.clone();
            for attempt in 1..=ATTEMPTS_MAX {
                let found = match hash(&follower.server, first, last).await {
                    Ok(found) => found,
                    Err(error) => {
                        follower.error = Some(CommandError::from(error).summary());
                        break;
                    }
                };
                let is_equal = (found.last_seq, &found.sha256) == (expected.last_seq, &expected.sha256);
                if !is_equal && found.applied != expected.applied && attempt < ATTEMPTS_MAX {
                    tokio::time::sleep(ATTEMPT_INTERVAL).await;
                    expected = hash(&leader.server, first, last).await?;
                    continue;
                }
                follower.add(&found);
                if !is_equal {
                    let list = if found.applied == expected.applied {
                        &mut follower.differing
                    } else {
                        &mut follower.changing
                    };
                    list.push((first, last));
                }
                break;
            }
        }
        let Some(next) = last.checked_add(1) else { break };
        first = next;
    }
    Ok(rows)
}

impl ReplicaHash {
    fn add(&mut self, page: &StreamHashed) {
        (self.messages, self.applied) = (self.messages.saturating_add(page.messages), page.applied);
    }
}

/// Returns the results as a table.
#[must_use]
pub fn table(rows: &[ReplicaHash]) -> Block {
    let mut table = Table::titled("Replicas").text("Server").number("Messages").number("Applied").text("Content");
    for (index, row) in rows.iter().enumerate() {
        let content = match (&row.error, row.differing.as_slice(), row.changing.as_slice()) {
            _ if index == 0 => "leader".to_owned(),
            (Some(_), _, _) => "not compared".to_owned(),
            (None, [], []) => "equal".to_owned(),
            (None, [], changing) => format!("equal, except {}, which kept changing", ranges(changing)),
            (None, differing, _) => format!("differs in {}", ranges(differing)),
        };
        table.push([row.server.clone(), quantity::count(row.messages), quantity::count(row.applied), content]);
    }
    Block::Table(table)
}

fn ranges(ranges: &[(u64, u64)]) -> String {
    format!("sequences {}", crate::plan::listed(ranges.iter().map(|(first, last)| format!("{first}-{last}"))))
}
