//! The dry run of a reload: whom it would cut off, and which subscriptions it would end.
//!
//! It decides nothing itself. The hub prepares the configuration as for a reload, and calls the functions with which a reload finds
//! connections to close. The rest is up to the sessions, which get a [`ReloadPreview`] instead of a new view.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use account::HashResults;
use clock::Moment;
use monitor_api::{AffectedConnection, EndedSubscription, ReloadEffects};
use protocol::ClosedReason;
use server_core::{Connection, ConnectionCommand, ConnectionId, ConnectionKind, Forecast, ReloadPreview};
use tokio::sync::oneshot;

use crate::hub::Hub;
use crate::reload::{Prepared, beyond_max};
use crate::shared::Shared;

/// How long connections have to answer, and then how long new hashes are computed. The tools wait 5 s by default.
const ANSWER_WAIT: Duration = Duration::from_secs(2);
const HASHING_TIME: Duration = Duration::from_secs(2);
const ANSWER_POLL: Duration = Duration::from_millis(5);

/// Clients choose their names and subjects, so the response shortens them.
const TEXT_BYTES_MAX: usize = 256;

/// A preview that is under way.
struct Survey {
    shared: Arc<Shared>,
    preview: Arc<ReloadPreview>,
    /// In the order of their numbers.
    connections: Vec<Arc<Connection>>,
    forecasts: BTreeMap<ConnectionId, Forecast>,
    effects: ReloadEffects,
}

impl Hub {
    pub(crate) fn preview_reload(&mut self, answer: oneshot::Sender<Result<ReloadEffects, String>>) {
        let survey = match self.begin_survey() {
            Ok(survey) => survey,
            Err(error) => return drop(answer.send(Err(error))),
        };
        threads::tasks::spawn_local("reload preview", async move {
            drop(answer.send(survey.finish().await));
        });
    }

    fn begin_survey(&mut self) -> Result<Survey, String> {
        // One at a time, because each holds a whole configuration and may keep a core busy.
        if self.preview.strong_count() > 0 {
            return Err("the server is busy with another dry run".to_owned());
        }
        let mut effects = ReloadEffects::default();
        let prepared = self.prepare(|new| {
            let foreseen = crate::resolver::accounts_after_reload(&self.operator.accounts, &self.options, new);
            foreseen.map(Arc::new).unwrap_or_else(|| {
                effects.gaps.push("account JWTs that the resolver would load again were not checked".to_owned());
                Arc::clone(&self.operator.accounts)
            })
        });
        let Prepared { options, view, peers, .. } =
            prepared.map_err(|error| format!("the reload would be rejected: {error}"))?;
        let shared = Arc::clone(&self.shared);
        let peers = Arc::new(peers);
        let mut connections = shared.registry.open();

        let mut forecasts = BTreeMap::new();
        for connection in beyond_max(&connections, &options) {
            forecasts.insert(connection.id, Forecast::closing(ClosedReason::MaxConnectionsExceeded));
        }
        for connection in crate::accounts::beyond_limits(&shared, &view) {
            forecasts.insert(connection.id, Forecast::closing(ClosedReason::MaxAccountConnectionsExceeded));
        }
        for connection in crate::tls::unpinned(&shared.registry, &shared.peering, &options) {
            forecasts.insert(connection.id, Forecast::closing("its certificate is not pinned"));
        }
        for (connection, reason) in shared.peering.closed_by(Arc::clone(&peers)) {
            let is_remote = reason == ClosedReason::ClientClosed;
            let reason = if is_remote { "its remote is changed or removed" } else { reason.text() };
            forecasts.insert(connection, Forecast::closing(reason));
        }

        // A client that has not logged in has nothing to lose.
        connections.retain(|connection| connection.account().is_some());
        connections.extend(shared.peering.connections());
        connections.sort_by_key(|connection| connection.id);
        let preview = Arc::new(ReloadPreview::new(view, peers));
        self.preview = Arc::downgrade(&preview);
        for connection in connections.iter().filter(|connection| !forecasts.contains_key(&connection.id)) {
            connection.send(ConnectionCommand::Preview(Arc::downgrade(&preview)));
        }
        Ok(Survey { shared, preview, connections, forecasts, effects })
    }
}

impl Survey {
    async fn finish(mut self) -> Result<ReloadEffects, String> {
        let until = self.shared.clock.mono() + ANSWER_WAIT;
        let mut awaited = self.connections.clone();
        while !awaited.is_empty() && self.shared.clock.mono() < until {
            tokio::time::sleep(ANSWER_POLL).await;
            self.forecasts.extend(self.preview.take_forecasts());
            let links = self.shared.peering.connections();
            awaited
                .retain(|connection| !self.forecasts.contains_key(&connection.id) && self.is_open(connection, &links));
        }
        if !awaited.is_empty() {
            self.effects.gaps.push(format!("connections that were too busy to be checked: {}", awaited.len()));
        }
        let until = self.shared.clock.mono() + HASHING_TIME;
        let effects = threads::tasks::run_alone("reload preview", move || self.conclude(until)).await;
        effects.map_err(|error| format!("the dry run has failed: {error}"))
    }

    /// `links` are in the order of their numbers.
    fn is_open(&self, connection: &Connection, links: &[Arc<Connection>]) -> bool {
        if connection.kind == ConnectionKind::Client {
            return self.shared.registry.get(connection.id).is_some();
        }
        links.binary_search_by_key(&connection.id, |link| link.id).is_ok()
    }

    /// Compares passwords with new hashes, and lists the results.
    fn conclude(mut self, until: Moment) -> ReloadEffects {
        let records = self.shared.peering.records().into_iter();
        let servers: BTreeMap<_, _> = records.map(|it| (it.peer.connection.id, it.info.server_name.clone())).collect();
        let mut hashes = HashResults::default();
        let mut unchecked = 0;
        for connection in &self.connections {
            let Some(mut forecast) = self.forecasts.remove(&connection.id) else { continue };
            if let Some(check) = forecast.check.take() {
                match hashes.matches(&check, || self.shared.clock.mono() < until) {
                    Some(true) => {}
                    Some(false) => forecast = Forecast::closing(check.reason()),
                    None => {
                        unchecked += 1;
                        continue;
                    }
                }
            }
            if forecast.end.is_some() || !forecast.subscriptions.is_empty() {
                list(&mut self.effects, describe(connection, servers.get(&connection.id)), forecast);
            }
        }
        if unchecked > 0 {
            let gap = format!("connections whose password was not compared with a new hash in time: {unchecked}");
            self.effects.gaps.push(gap);
        }
        self.effects
    }
}

fn describe(connection: &Connection, server_name: Option<&String>) -> AffectedConnection {
    let details = connection.details();
    let own_name = if details.mqtt_client.is_empty() { &details.name } else { &details.mqtt_client };
    AffectedConnection {
        cid: connection.id.0,
        kind: connection.kind.name().to_owned(),
        name: shortened(server_name.unwrap_or(own_name)),
        address: connection.remote.to_string(),
        account: details.account.as_ref().map(|account| account.name.to_string()).unwrap_or_default(),
        user: shortened(&details.user),
        reason: String::new(),
    }
}

fn list(effects: &mut ReloadEffects, connection: AffectedConnection, forecast: Forecast) {
    if let Some(reason) = forecast.end {
        effects.num_closed += 1;
        if effects.closed.len() < ReloadEffects::ROWS_MAX {
            effects.closed.push(AffectedConnection { reason, ..connection });
        }
        return;
    }
    let mut subscriptions = forecast.subscriptions;
    subscriptions.sort();
    effects.num_ended_subscriptions += subscriptions.len() as u64;
    subscriptions.truncate(ReloadEffects::ROWS_MAX - effects.ended_subscriptions.len());
    effects.ended_subscriptions.extend(subscriptions.iter().map(|(subject, queue)| EndedSubscription {
        cid: connection.cid,
        name: connection.name.clone(),
        account: connection.account.clone(),
        user: connection.user.clone(),
        subject: shortened(subject),
        queue: shortened(queue),
    }));
}

fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].to_owned()
}
