//! The rule about a consumer whose clients terminate most messages. Nothing fails then, and a work queue deletes each of them.

use std::cmp::Reverse;

use clock::Timestamp;
use jetstream_api::history::ConsumerHistory;
use monitor_api::{PartyKind, ServerInfo};

use super::consumers::{Cause, Reason};
use super::history::by_age;
use super::{Diagnosis, Observation, Scope, Severity};
use crate::connection::Connection;
use crate::consumer_clients::{ConsumerClients, Worker};
use crate::events::Events;
use crate::quantity::{count, counted, span};

/// Fewer may be the bad messages that termination is meant for.
const TERMINATIONS_MIN: u64 = 10;
/// Each finding takes up to two requests to all servers. The others still have the command that names their clients.
const NAMED_FINDINGS_MAX: usize = 5;
const NAMED_CLIENTS_MAX: usize = 3;

pub(super) fn find(history: &ConsumerHistory, now: Timestamp) -> Option<(Severity, Reason)> {
    let age = history.terminated.age(now)?;
    let terminated = history.recently_terminated;
    if terminated < TERMINATIONS_MIN || terminated <= history.recently_ended / 2 {
        return None;
    }
    // Then the messages are kept, and the dead letters are a finding of their own.
    if history.dead_letters.count >= history.terminated.count / 2 {
        return None;
    }
    let text = format!(
        "has clients that terminate most messages: {} of the last {}, {} in all, the last one {} ago",
        count(terminated),
        count(history.recently_ended),
        count(history.terminated.count),
        span(age),
    );
    Some((by_age(age), Reason::new(Cause::Terminates, text)))
}

impl Diagnosis {
    /// Names the clients in the findings about terminations, if the user may read events. The findings are right without them.
    pub async fn add_clients(&mut self, now: &Observation, connection: &Connection) {
        let findings = self.findings.iter_mut().filter(|finding| finding.about.cause == "terminates");
        for finding in findings.take(NAMED_FINDINGS_MAX) {
            let about = &finding.about;
            let mut streams = now.streams.iter().filter(|stream| {
                stream.info.config.name == about.stream
                    && (now.scope == Scope::OneAccount || stream.account_name == about.account)
            });
            // Several domains may have this name, and the finding does not say which it is about.
            let (Some(stream), None) = (streams.next(), streams.next()) else { continue };
            let may_lead = |server: &ServerInfo| stream.leader.is_empty() || server.name == stream.leader;
            let place = [stream.account.as_str(), &about.stream, &about.consumer];
            let Ok(Some(found)) = ConsumerClients::ask(connection, place, may_lead, Events::ASIDE).await else {
                return;
            };
            let mut workers: Vec<_> = found.clients.iter().filter(|worker| worker.counts.terminated > 0).collect();
            workers.sort_by_key(|worker| Reverse(worker.counts.terminated));
            finding.evidence.extend(workers.into_iter().take(NAMED_CLIENTS_MAX).map(evidence));
        }
    }
}

fn evidence(worker: &Worker) -> String {
    let who = match (worker.who.first().map(|party| party.kind), worker.address_text()) {
        (Some(PartyKind::Unknown), _) => "an unknown client".to_owned(),
        (Some(PartyKind::Others), _) => "other clients".to_owned(),
        (_, address) if address.is_empty() => worker.name_text(),
        (_, address) => format!("{} at {address}", worker.name_text()),
    };
    let counts = &worker.counts;
    format!(
        "{who} terminated {}, and acknowledged {}",
        counted(counts.terminated, "message"),
        count(counts.acknowledged)
    )
}

#[cfg(test)]
mod tests {
    use jetstream_api::history::Tally;

    use super::*;

    #[test]
    fn only_a_majority_of_terminations_without_dead_letters_is_a_finding() {
        let now = Timestamp::EPOCH + std::time::Duration::from_hours(2);
        for (recently_terminated, recently_ended, kept, is_found) in
            [(64, 64, 0, true), (33, 64, 1, true), (32, 64, 0, false), (9, 9, 0, false), (64, 64, 64, false)]
        {
            let [terminated, dead_letters] = [recently_terminated, kept].map(|count| Tally { count, last: Some(now) });
            let history =
                ConsumerHistory { terminated, dead_letters, recently_terminated, recently_ended, ..Default::default() };
            assert_eq!(find(&history, now).is_some(), is_found, "{history:?}");
        }
    }
}
