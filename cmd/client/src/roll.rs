//! [`Roll`]: one request to all servers, whose responses say which other servers to wait for.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::{Clock, Timestamp};
use futures_util::StreamExt;
use serde::de::DeserializeOwned;

use crate::connection::Connection;
use crate::error::Error;
use crate::message::StatusCode;
use crate::system::{ServerAnswer, answer};

/// The pause that ends the wait for servers to which no other one is connected. Servers count others for a while after those were
/// killed.
pub(crate) const QUIET: Duration = Duration::from_millis(300);
/// A roll takes no more responses.
const SERVERS_MAX: usize = 10_000;

/// What one report says about the other servers.
#[derive(Default)]
pub(crate) struct Others {
    /// The servers and clusters to which its server is connected.
    pub(crate) linked: Vec<String>,
    /// The servers that it has heard of.
    pub(crate) members: Vec<String>,
    /// Those of both that are not worth waiting for.
    pub(crate) unheard: Vec<String>,
    /// The number of all servers, for a report that does not name them.
    pub(crate) count: u64,
}

/// How long a roll waits.
#[derive(Clone, Copy)]
pub(crate) struct Waits {
    /// For the first response.
    pub(crate) first: Duration,
    /// From the request on, for a server while another one is connected to it.
    pub(crate) linked: Duration,
    /// After all known servers have responded, for those that nobody knows yet.
    pub(crate) newcomers: Duration,
}

/// The responses to one request.
pub(crate) struct Roll<T> {
    /// When the request was sent, by this machine's clock.
    pub(crate) sent: Timestamp,
    /// In the order of their arrival.
    pub(crate) answers: Vec<ServerAnswer<T>>,
    /// The servers and clusters that reports name, but that have not responded.
    pub(crate) silent: BTreeSet<String>,
}

impl<T: DeserializeOwned> Roll<T> {
    /// Sends the request, and collects the responses.
    ///
    /// # Errors
    /// [`Error::NoResponders`], [`Error::PermissionDenied`], [`Error::Answer`]. No response at all is an empty roll.
    pub(crate) async fn call(
        connection: &Connection,
        subject: &str,
        request: Bytes,
        waits: Waits,
        others_of: impl Fn(&T) -> Others,
    ) -> Result<Self, Error> {
        let inbox = connection.new_inbox();
        let mut responses = connection.subscribe(&inbox, None).await?;
        let sent = Clock::real().wall();
        let start = Instant::now();
        connection.publish(subject, Some(&inbox), None, request).await?;
        let mut answers = Vec::new();
        let mut count = 0;
        // Servers and clusters, by name.
        let [mut heard, mut unheard, mut linked, mut members] = [const { BTreeSet::<String>::new() }; 4];
        while answers.len() < SERVERS_MAX {
            let is_awaited = |name: &String| !heard.contains(name) && !unheard.contains(name);
            let wait = if answers.is_empty() {
                waits.first
            } else if linked.iter().any(is_awaited) {
                waits.linked.saturating_sub(start.elapsed()).max(QUIET)
            } else if members.iter().any(is_awaited) || (answers.len() as u64) < count {
                QUIET
            } else {
                waits.newcomers
            };
            let next = tokio::time::timeout(wait, responses.next());
            let Ok(Some(message)) = connection.unless_denied(subject, next).await? else { break };
            connection.show_answer(&message);
            if message.status == Some(StatusCode::NO_RESPONDERS) {
                return Err(Error::NoResponders { subject: subject.to_owned() });
            }
            let answer = answer::<T>(subject, &message, start.elapsed())?;
            let others = answer.report.as_ref().map(&others_of).unwrap_or_default();
            heard.extend([answer.server.name.clone(), answer.server.cluster.clone()]);
            linked.extend(others.linked);
            members.extend(others.members);
            unheard.extend(others.unheard);
            count = others.count.max(count);
            answers.push(answer);
        }
        if answers.is_empty() {
            connection.denied(subject)?;
        }
        let silent = linked.union(&members).filter(|name| !heard.contains(*name)).cloned().collect();
        Ok(Self { sent, answers, silent })
    }
}
