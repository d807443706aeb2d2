//! Comparing the messages of all replicas of a stream, for `nats-rs stream check --hash`.

use std::time::Duration;

use client::JetStream;
use client::survey::PeerState;
use cmd_base::error::CommandError;
use cmd_base::output::{Block, Columns};
use jetstream_api::StreamInfo;
use jetstream_api::recovery::{StreamHashRequest, StreamHashed};
use serde::Serialize;

use super::replicas::members;

/// How often a page is hashed while the replicas are at different entries of the log.
const ATTEMPTS_MAX: u32 = 20;
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(50);

/// The result for one replica.
#[derive(Debug, Default, Serialize)]
pub(super) struct ReplicaHash {
    server: String,
    /// Messages that it hashed.
    messages: u64,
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
    pub(super) fn problem(&self) -> Option<String> {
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
pub(super) async fn compare(jetstream: &JetStream, info: &StreamInfo) -> Result<Vec<ReplicaHash>, CommandError> {
    let Some(cluster) = info.cluster.as_ref().filter(|it| !it.replicas.is_empty() && !it.leader.is_empty()) else {
        return Ok(Vec::new());
    };
    let row = |(server, _): (&str, _)| ReplicaHash { server: server.to_owned(), ..ReplicaHash::default() };
    let mut rows: Vec<ReplicaHash> =
        members(cluster).filter(|(_, state)| *state != PeerState::Offline).map(row).collect();
    let Some((leader, followers)) = rows.split_first_mut() else { return Ok(rows) };
    let stream = info.config.name.as_str();
    let mut first = 1;
    while first <= info.state.last_seq {
        let page = hash(jetstream, stream, &leader.server, (first, info.state.last_seq)).await?;
        let range = (first, page.last_seq.max(first));
        leader.messages = leader.messages.saturating_add(page.messages);
        for follower in followers.iter_mut().filter(|follower| follower.error.is_none()) {
            let mut expected = page.clone();
            // The entries that both had applied at the first attempt.
            let mut entries = None;
            for attempt in 1..=ATTEMPTS_MAX {
                let found = match hash(jetstream, stream, &follower.server, range).await {
                    Ok(found) => found,
                    Err(error) => {
                        follower.error = Some(error.summary());
                        break;
                    }
                };
                let applied = (expected.applied, found.applied);
                let is_idle = *entries.get_or_insert(applied) == applied;
                match compare_pages(&expected, &found, (attempt == ATTEMPTS_MAX).then_some(is_idle)) {
                    Some(Comparison::Equal) => {}
                    Some(Comparison::Different) => follower.differing.push(range),
                    Some(Comparison::Changing) => follower.changing.push(range),
                    None => {
                        tokio::time::sleep(ATTEMPT_INTERVAL).await;
                        expected = hash(jetstream, stream, &leader.server, range).await?;
                        continue;
                    }
                }
                follower.messages = follower.messages.saturating_add(found.messages);
                break;
            }
        }
        let Some(next) = range.1.checked_add(1) else { break };
        first = next;
    }
    Ok(rows)
}

async fn hash(
    jetstream: &JetStream,
    stream: &str,
    server: &str,
    (first_seq, last_seq): (u64, u64),
) -> Result<StreamHashed, CommandError> {
    Ok(jetstream.hash_replica(stream, &StreamHashRequest { server: server.to_owned(), first_seq, last_seq }).await?)
}

#[derive(Debug, PartialEq, Eq)]
enum Comparison {
    Equal,
    Different,
    Changing,
}

/// Compares two pages; `None` if another attempt is needed. At the last one, `stayed_idle` says whether neither replica has
/// applied an entry since the first. Idle replicas may name different entries, since some entries change no store.
fn compare_pages(expected: &StreamHashed, found: &StreamHashed, stayed_idle: Option<bool>) -> Option<Comparison> {
    match stayed_idle {
        _ if (found.last_seq, &found.sha256) == (expected.last_seq, &expected.sha256) => Some(Comparison::Equal),
        _ if found.applied == expected.applied => Some(Comparison::Different),
        Some(is_idle) => Some(if is_idle { Comparison::Different } else { Comparison::Changing }),
        None => None,
    }
}

/// Returns the results as a table.
pub(super) fn table(rows: &[ReplicaHash]) -> Block {
    let content =
        |index: usize, row: &ReplicaHash| match (&row.error, row.differing.as_slice(), row.changing.as_slice()) {
            _ if index == 0 => "leader".to_owned(),
            (Some(_), _, _) => "not compared".to_owned(),
            (None, [], []) => "equal".to_owned(),
            (None, [], changing) => format!("equal, except {}, which kept changing", ranges(changing)),
            (None, differing, _) => format!("differs in {}", ranges(differing)),
        };
    let rows: Vec<_> = rows.iter().enumerate().collect();
    Columns::of(&rows)
        .text("Server", |(_, row)| &row.server)
        .count("Messages", |(_, row)| row.messages)
        .text("Content", |(index, row)| content(*index, row))
        .titled("Replicas")
}

fn ranges(ranges: &[(u64, u64)]) -> String {
    format!("sequences {}", cmd_base::plan::listed(ranges.iter().map(|(first, last)| format!("{first}-{last}"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_differ_only_if_no_entry_in_flight_explains_it() {
        let page =
            |sha256: &str, applied| StreamHashed { sha256: sha256.to_owned(), applied, ..StreamHashed::default() };
        assert_eq!(compare_pages(&page("a", 7), &page("a", 5), None), Some(Comparison::Equal));
        assert_eq!(compare_pages(&page("a", 7), &page("b", 7), None), Some(Comparison::Different));
        assert_eq!(compare_pages(&page("a", 7), &page("b", 5), None), None);
        assert_eq!(compare_pages(&page("a", 7), &page("b", 5), Some(true)), Some(Comparison::Different));
        assert_eq!(compare_pages(&page("a", 7), &page("b", 5), Some(false)), Some(Comparison::Changing));
    }
}
