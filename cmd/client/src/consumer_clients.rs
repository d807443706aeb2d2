//! [`ConsumerClients`]: who works for a consumer. Its leader has the counts, and any server may have the connections.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::clients::ClientCounts;
use monitor_api::{FlowsOptions, Party, ServerInfo};
use serde::Serialize;

use crate::connection::Connection;
use crate::error::Error;
use crate::flows::Responses;
use crate::jetstream::JetStream;
use crate::quantity::{listed, one_line};

/// The last few clients of a consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ConsumerClients {
    /// The server that leads the consumer; `None` if it has not reported them.
    pub leader: Option<String>,
    /// Those with the most deliveries first.
    pub clients: Vec<Worker>,
    /// The servers and clusters that others know, but that have not responded.
    pub silent: BTreeSet<String>,
    /// The servers that have responded, but know nothing about clients.
    pub older: BTreeSet<String>,
    /// The time of the leader.
    #[serde(skip)]
    pub now: Timestamp,
}

/// The connections with one name, user and address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Worker {
    /// More than one if the counts cannot be told apart, as for the subscribers of a push consumer.
    pub who: Vec<Party>,
    #[serde(flatten)]
    pub counts: ClientCounts,
}

impl Worker {
    pub fn name_text(&self) -> String {
        one_line(&listed(BTreeSet::from_iter(self.who.iter().map(Party::to_string))))
    }

    pub fn address_text(&self) -> String {
        let addresses = self.who.iter().map(|party| &party.address).filter(|address| !address.is_empty());
        one_line(&listed(BTreeSet::from_iter(addresses)))
    }
}

impl ConsumerClients {
    /// Returns `None` if the server keeps no events. The JetStream must not be an imported one.
    ///
    /// # Errors
    /// As [`crate::Events::ask`].
    pub async fn of(jetstream: &JetStream, stream: &str, consumer: &str) -> Result<Option<Self>, Error> {
        let connection = jetstream.connection();
        let own = connection.server_info();
        let domain =
            if jetstream.domain.is_empty() { own.domain.unwrap_or_default() } else { jetstream.domain.clone() };
        let place = [jetstream.other_account().unwrap_or_default(), stream, consumer];
        let is_leader = |server: &ServerInfo| domain.is_empty() || server.domain == domain;
        Self::ask(connection, place, is_leader, connection.timeout()).await
    }

    /// The system account reaches several domains, which can have the same consumer. `may_lead` chooses among their servers.
    pub(crate) async fn ask(
        connection: &Connection,
        [account, stream, consumer]: [&str; 3],
        may_lead: impl Fn(&ServerInfo) -> bool,
        patience: Duration,
    ) -> Result<Option<Self>, Error> {
        let options = FlowsOptions { consumer: consumer.to_owned(), ..FlowsOptions::default() };
        let Some(responses) = Responses::ask(connection, (account, stream), options, patience).await? else {
            return Ok(None);
        };
        let Responses { reports, silent, older, .. } = responses;
        let mut found = Self { silent, older, ..Self::default() };
        let own = connection.server_info().server_id;
        let led = reports.into_iter().filter_map(|(server, report)| Some((server, report.clients?)));
        let led = led.filter(|(server, _)| may_lead(server)).max_by_key(|(server, _)| server.id == own);
        let Some((leader, clients)) = led else { return Ok(Some(found)) };
        found.now = leader.time;
        found.leader = Some(leader.name);

        let inboxes: Vec<String> = clients.iter().map(|it| it.inbox.clone()).filter(|it| !it.is_empty()).collect();
        let mut subscribers = Responses::default();
        if !inboxes.is_empty() {
            let options = FlowsOptions { inboxes: inboxes.clone(), ..FlowsOptions::default() };
            subscribers = Responses::ask(connection, (account, ""), options, patience).await?.unwrap_or_default();
        }
        let mut merged = BTreeMap::<Vec<Party>, ClientCounts>::new();
        for client in clients {
            let place = inboxes.iter().position(|inbox| *inbox == client.inbox);
            let who = place.and_then(|place| owners(&subscribers, place)).unwrap_or_else(|| vec![client.party]);
            merged.entry(who).or_default().add(&client.counts);
        }
        found.silent.extend(subscribers.silent);
        found.clients = merged.into_iter().map(|(who, counts)| Worker { who, counts }).collect();
        found.clients.sort_by_key(|worker| std::cmp::Reverse(worker.counts.delivered));
        Ok(Some(found))
    }
}

/// Returns the subscribers of the inbox at this place of the request. If it has none any more, those of similar inboxes stand in.
fn owners(responses: &Responses, place: usize) -> Option<Vec<Party>> {
    let found = responses.reports.iter().filter_map(|(_, report)| report.subscribers.get(place));
    let exact: BTreeSet<&Party> = found.clone().flat_map(|subscribers| &subscribers.exact).collect();
    let parties = if exact.is_empty() { found.flat_map(|subscribers| &subscribers.similar).collect() } else { exact };
    (!parties.is_empty()).then(|| parties.into_iter().cloned().collect())
}
