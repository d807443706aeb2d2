//! Requests the events that servers remember, or else subscribes to advisories.
//!
//! Those of API requests, negative acknowledgements and connections are too frequent for a list.

use std::time::Duration;

use client::Events;
use futures_util::{FutureExt, StreamExt};
use jetstream_api::advisory::ADVISORY_PREFIX;
use monitor_api::EventsOptions;
use tokio::sync::mpsc;

use crate::logins::Logins;
use crate::state::advisories::{ADVISORIES_MAX, Advisory};

/// Only the system account receives these.
const OF_SERVERS: [&str; 3] = ["$SYS.SERVER.*.SHUTDOWN", "$SYS.SERVER.*.LAMEDUCK", "$SYS.SERVER.*.CLIENT.AUTH.ERR"];
/// The system account receives these for all accounts.
const OF_CLUSTER: [&str; 7] = [
    "SERVER.>",
    "DOMAIN.>",
    "API.LIMIT_REACHED",
    "STREAM.QUORUM_LOST.*",
    "CONSUMER.QUORUM_LOST.>",
    "STREAM.LEADER_ELECTED.*",
    "CONSUMER.LEADER_ELECTED.>",
];
/// Only a stream's own account receives these.
const OF_ACCOUNT: [&str; 8] = [
    "*.CREATED.>",
    "*.UPDATED.>",
    "*.DELETED.>",
    "STREAM.SNAPSHOT_COMPLETE.*",
    "STREAM.RESTORE_COMPLETE.*",
    "CONSUMER.PAUSE.>",
    "CONSUMER.MAX_DELIVERIES.>",
    "CONSUMER.MSG_TERMINATED.>",
];

/// Advisories are passed on in batches, so that a flood does not redraw the screen for each one.
const BATCH_INTERVAL: Duration = Duration::from_millis(250);
/// Of each subscription, a batch decodes only this many, and counts the rest.
const DECODED_MAX: usize = 100;

/// The time between two requests for events, and how far they reach back.
const EVENTS_INTERVAL: Duration = Duration::from_secs(3);
const EVENTS_SPAN: Duration = Duration::from_hours(1);

/// Passes on events or advisories until the receiver is gone.
pub(crate) async fn watch(logins: Logins, batches: mpsc::Sender<Vec<Advisory>>) {
    // The system account reads the events of all accounts.
    let of_accounts = logins.accounts.iter().map(|login| login.jetstream.connection());
    let readers: Vec<_> = logins.system.iter().chain(of_accounts.filter(|_| logins.system.is_none())).collect();
    let options = EventsOptions { within: EVENTS_SPAN.into(), ..EventsOptions::default() };
    while !readers.is_empty() && !batches.is_closed() {
        let mut rows = Vec::new();
        for connection in &readers {
            match Events::ask(connection, &options, Events::ASIDE).await {
                Ok(Some(events)) => rows.extend(
                    events.events.iter().map(|event| Advisory::of_event(event, name_of(&logins, &event.row.account))),
                ),
                Ok(None) | Err(client::Error::PermissionDenied { .. }) => return subscribe(&logins, batches).await,
                // The header shows that the server does not respond.
                Err(_) => {}
            }
        }
        rows.sort_by_key(|row| row.time);
        rows.drain(..rows.len().saturating_sub(ADVISORIES_MAX));
        if !rows.is_empty() && batches.send(rows).await.is_err() {
            return;
        }
        tokio::time::sleep(EVENTS_INTERVAL).await;
    }
}

/// Returns the readable name of an account if it has a login, and otherwise its ID.
fn name_of<'a>(logins: &'a Logins, id: &'a str) -> &'a str {
    logins.accounts.iter().find(|login| login.id.as_deref() == Some(id)).map_or(id, |login| &login.name)
}

async fn subscribe(logins: &Logins, batches: mpsc::Sender<Vec<Advisory>>) {
    let clock = clock::Clock::real();
    let prefixed = |path: &&str| format!("{ADVISORY_PREFIX}.{path}");
    let mut wanted = Vec::new();
    if let Some(system) = &logins.system {
        let subjects = OF_SERVERS.map(str::to_owned).into_iter().chain(OF_CLUSTER.iter().map(prefixed));
        wanted.extend(subjects.map(|subject| (system, "", subject)));
    }
    for login in &logins.accounts {
        let paths = OF_ACCOUNT.iter().chain(OF_CLUSTER.iter().filter(|_| logins.system.is_none()));
        wanted.extend(paths.map(|path| (login.jetstream.connection(), login.name.as_str(), prefixed(path))));
    }
    let mut subscriptions = Vec::new();
    for (connection, account, subject) in wanted {
        // This fails only on a connection that is closed for good.
        if let Ok(messages) = connection.subscribe_with(&subject, None, client::Losses::Tolerated).await {
            subscriptions.push((connection, account, subject, messages));
        }
    }
    while !subscriptions.is_empty() {
        tokio::time::sleep(BATCH_INTERVAL).await;
        let mut batch: Vec<Advisory> = Vec::new();
        for (connection, account, subject, messages) in &mut subscriptions {
            if connection.denied(subject).is_err() {
                batch.push(Advisory::denied(account, subject, clock.wall()));
            }
            let mut arrived =
                std::iter::from_fn(|| tokio::task::unconstrained(messages.next()).now_or_never().flatten());
            let decoded = arrived.by_ref().take(DECODED_MAX);
            batch.extend(decoded.map(|it| Advisory::decode(account, &it.subject, &it.payload, clock.wall())));
            if let Some(last) = batch.last_mut() {
                last.more += arrived.count() as u64;
            }
        }
        batch.sort_by_key(|advisory| advisory.time);
        if !batch.is_empty() && batches.send(batch).await.is_err() {
            return;
        }
    }
}
