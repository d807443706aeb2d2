//! Who publishes to which subjects on this server, who receives them, and who works for a consumer.

use std::collections::BTreeMap;

use jetstream_api::clients::ClientCounts;
use jetstream_server::ClientOrigin;
use monitor_api::{
    AccountPattern, ConnectionRecord, ConsumerClient, Error, EventsOptions, EventsReport, FlowReceiver, FlowsOptions,
    FlowsReport, Party, PartyKind,
};
use server_core::{AccountEntry, ConnectionId, Reader};

use super::{Reports, check_disk};
use crate::records::connection_record;

impl Reports {
    /// Returns the events. For [`EventsOptions::flows`], it visits subscriptions and takes the claim of a stream.
    ///
    /// # Errors
    /// [`Error::DiskHangs`].
    pub(crate) fn events_with_flows(&self, reader: Reader<'_>, options: &EventsOptions) -> Result<EventsReport, Error> {
        let events = self.events(reader, options);
        let Some(wanted) = &options.flows else { return Ok(events) };
        let published = &self.shared.published;
        let mut report = FlowsReport::default();
        if let Some(selection) = &wanted.rows {
            let now = self.shared.clock.now();
            report = published.flows.report(reader, &options.account, selection, self.identity.start, now);
        }
        let view = published.view();
        let patterns = &wanted.patterns[..wanted.patterns.len().min(FlowsOptions::PATTERNS_MAX)];
        let mut by_account = BTreeMap::<&str, Vec<usize>>::new();
        for (place, pattern) in patterns.iter().enumerate() {
            by_account.entry(reader.only_account(&pattern.account).unwrap_or_default()).or_default().push(place);
        }
        report.receivers = vec![Vec::new(); patterns.len()];
        for (account, places) in by_account {
            let Some(entry) = view.accounts.get(account) else { continue };
            let own: Vec<_> = places.iter().map(|place| &patterns[*place]).collect();
            for (place, mut receivers) in places.into_iter().zip(entry.state.receivers_of(&own)) {
                receivers.extend(mappings_of(entry, &patterns[place]));
                report.receivers[place] = receivers;
            }
        }
        let account = reader.only_account(&options.account).unwrap_or_default();
        if let Some(entry) = view.accounts.get(account) {
            let inboxes = wanted.inboxes.iter().take(FlowsOptions::PATTERNS_MAX);
            report.subscribers = inboxes.map(|inbox| entry.state.subscribers_of(inbox)).collect();
        }
        if !wanted.consumer.is_empty()
            && let Some(jetstream) = self.jetstream.get()
        {
            check_disk()?;
            let clients = jetstream.consumer_clients(account, &options.stream, &wanted.consumer);
            report.clients = clients.map(|clients| clients.0.into_iter().map(|it| self.named(account, it)).collect());
        }
        Ok(EventsReport { flows: Some(report), ..events })
    }

    fn named(&self, account: &str, (origin, counts): (ClientOrigin, ClientCounts)) -> ConsumerClient {
        let mut client = ConsumerClient { counts, ..ConsumerClient::default() };
        match origin {
            ClientOrigin::Connection(id) => client.party = self.party_of(account, id).unwrap_or_default(),
            ClientOrigin::Imported { account, address, .. } if address.is_empty() => {
                client.party = Party::other_account(&account);
            }
            ClientOrigin::Imported { account, name, user, address } => {
                client.party = Party { kind: PartyKind::Client, name, user, address, account };
            }
            ClientOrigin::Inbox(inbox) => client.inbox = String::from_utf8_lossy(&inbox).into_owned(),
            ClientOrigin::Others => client.party.kind = PartyKind::Others,
            ClientOrigin::Unknown => {}
        }
        client
    }

    /// Returns `None` for a connection that is forgotten, or has logged in to another account since.
    fn party_of(&self, account: &str, id: u64) -> Option<Party> {
        let registry = &self.shared.registry;
        let record = match registry.get(ConnectionId(id)) {
            Some(connection) => connection_record(&connection, None),
            None => ConnectionRecord::clone(&registry.closed().iter().find(|it| it.record.cid == id)?.record),
        };
        let name = if record.owner.mqtt_client.is_empty() { &record.client.name } else { &record.owner.mqtt_client };
        let party = Party { address: record.ip.clone(), ..Party::client(name, &record.owner.user) };
        (record.owner.account == account).then_some(party)
    }
}

/// Returns the destinations of the mappings that take messages of a pattern elsewhere.
fn mappings_of(entry: &AccountEntry, pattern: &AccountPattern) -> Vec<FlowReceiver> {
    const DESTINATIONS_MAX: usize = 5;
    let mappings = entry.view.config().mappings.iter().filter(|mapping| pattern.overlaps(&mapping.source));
    let destinations = mappings.flat_map(|mapping| &mapping.destinations).take(DESTINATIONS_MAX);
    let parties = destinations.map(|destination| Party::named(PartyKind::Mapping, &destination.subject));
    parties.map(|party| FlowReceiver { party, connections: 0 }).collect()
}
