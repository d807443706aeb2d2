//! Logins that wait for a password hash, for an account, for OIDC keys or for an auth callout service. The authenticator makes all decisions.

use std::sync::Arc;
use std::time::Duration;

use account::{CALLOUT_SUBJECT, Callout, CalloutError, CalloutReply, Decision, DenyReason, Grant, unix_seconds};
use jwt::{KeyKind, KeyPair, TOKEN_BYTES_MAX, TOKEN_PREFIX};
use protocol::ClosedReason;
use serde_json::{Value, json};
use server_core::{Connection, Shares};
use tokio::sync::{mpsc, oneshot};

use crate::admission::WAIT_CHECK;
use crate::callout_window::{CalloutWindow, SentRequest};
use crate::client_label::ClientLabel;
use crate::connection::Driver;
use crate::own_subscription::{OwnMessage, OwnSubscription, new_inbox, secret};
use crate::shared::Shared;

/// How long the first user of an account waits for JetStream on other servers, and how often that is checked.
const JETSTREAM_WAIT: Duration = Duration::from_secs(1);
const JETSTREAM_POLL: Duration = Duration::from_millis(2);

/// How long the late response to a callout is awaited. It shows that the service is behind, and not silent.
const LATE_RESPONSE_WAIT: Duration = Duration::from_mins(1);

/// Finds the decision that a session waits for, and passes it on.
///
/// # Errors
/// Why the connection is closed instead.
pub(crate) async fn finish(driver: &mut Driver, decision: Decision) -> Result<(), ClosedReason> {
    begin_judging(&driver.context.shared, &driver.connection, &decision)?;
    let decision = if let Decision::NeedsPasswordCheck(check) = decision {
        let _turn = driver.wait_for_turn(&driver.context.password_turns, || {}).await?;
        threads::tasks::run_blocking(move || check.run()).await.ok_or(ClosedReason::InternalClient)?
    } else {
        decide(driver, decision).await?
    };
    driver.with_batch(|session, batch| session.handle_password_checked(batch, decision));
    if !driver.session.has_to_log_in() {
        driver.set_known();
    }
    driver.flush_now();
    Ok(())
}

/// Counts the login for the account that it waits for, if that has room.
fn begin_judging(shared: &Shared, connection: &Connection, decision: &Decision) -> Result<(), ClosedReason> {
    let account = decision.judging_account().cloned().unwrap_or_else(Shares::unknown_account);
    if shared.newcomers.begin_judging(connection.id, &account) {
        Ok(())
    } else {
        Err(ClosedReason::AuthenticationTimeout)
    }
}

/// Continues until the client is accepted or rejected: at most an account, a callout and a second account.
async fn decide(driver: &Driver, mut decision: Decision) -> Result<Decision, ClosedReason> {
    let context = &driver.context;
    let connection = &*driver.connection;
    let shared = &context.shared;
    let mut service = None;
    let error = loop {
        decision = match decision {
            Decision::NeedsAccount(login) => {
                let (done, loaded) = oneshot::channel();
                if let Some(resolver) = &shared.logins.resolver
                    && resolver.send((login.account().clone(), done)).await.is_ok()
                {
                    // The view shows whether the account was found.
                    let _ = loaded.await;
                }
                let decision = shared.published.view().authenticator.resume(&login, shared.clock.wall());
                if let Decision::Allowed(grant) = &decision {
                    wait_for_jetstream(shared, grant).await;
                } else if let Decision::NeedsCallout(_) = &decision {
                    begin_judging(shared, connection, &decision)?;
                }
                decision
            }
            Decision::NeedsKeys(login) => {
                let timeout = shared.published.view().settings.auth_timeout_of(connection.connection_type);
                shared.logins.issuers.decide(&shared.published, &shared.clock, &login, timeout).await
            }
            Decision::NeedsCallout(callout) => {
                service = Some(callout.account.clone());
                let window = shared.logins.callouts.of(&callout.account);
                let review = || window.update(|pace| pace.handle_time(driver.now()));
                let turn = driver.wait_for_turn(&window.turns, review).await?;
                let sent = window.update(|pace| pace.send(driver.now()));
                drop(turn);
                match call_out(driver, &callout, window, sent).await {
                    Ok(decision) => decision,
                    Err(CalloutError::Timeout) => match connection.pending_close() {
                        Some(reason) => return Err(reason),
                        None => break CalloutError::Timeout,
                    },
                    Err(error) => break error,
                }
            }
            Decision::Denied(reason) if service.is_some() => break CalloutError::User(reason),
            Decision::Allowed(_) | Decision::Denied(_) | Decision::NeedsPasswordCheck(_) => return Ok(decision),
        };
    };
    if let Some(service) = &service {
        tracing::warn!("{} - Auth callout in account {service}: {error}", ClientLabel(connection));
        match &error {
            // The service works, so the session counts a failed login.
            CalloutError::Rejected(_) | CalloutError::User(_) => {}
            CalloutError::Timeout
            | CalloutError::Encryption
            | CalloutError::Token(_)
            | CalloutError::OtherUser
            | CalloutError::OtherServer
            | CalloutError::Expired
            | CalloutError::Issuer => driver.record_end(monitor_api::Symptom::CalloutUnanswered, &error),
        }
        shared.events.callout_failed(
            &mut context.batch.borrow_mut(),
            &shared.published,
            shared.clock.now(),
            connection,
            service,
            &error,
        );
    }
    // Reports have a reason of their own for a missing proxy, and count accounts that are not pinned.
    Ok(match error {
        CalloutError::User(reason @ (DenyReason::ProxyRequired | DenyReason::AccountNotPinned)) => {
            Decision::Denied(reason)
        }
        CalloutError::User(_)
        | CalloutError::Timeout
        | CalloutError::Encryption
        | CalloutError::Token(_)
        | CalloutError::OtherUser
        | CalloutError::OtherServer
        | CalloutError::Expired
        | CalloutError::Issuer
        | CalloutError::Rejected(_) => Decision::Denied(DenyReason::CalloutFailed),
    })
}

/// On a server without JetStream, waits until other servers offer it to an account that has just been loaded.
///
/// They load the account at the same time. Without this wait, the client's first request would get "no responders".
async fn wait_for_jetstream(shared: &Shared, grant: &Grant) {
    let view = shared.published.view();
    let trusted = view.authenticator.trusted_account(grant.account.as_str());
    let uses_jetstream =
        trusted.is_some_and(|it| crate::jwt_limits::jetstream_limits(&it.claims.nats.limits).is_some());
    let Some(entry) = view.accounts.get(&grant.account).filter(|_| uses_jetstream && !view.info.jetstream) else {
        return;
    };
    // The heartbeats of a new neighbour may not have arrived yet.
    let mut neighbours = shared.peering.records();
    neighbours.retain(|record| !record.peer.kind.is_leafnode());
    let is_offered = neighbours.iter().any(|record| record.info.jetstream)
        || !neighbours.is_empty() && shared.events.knows_jetstream_server();
    let until = shared.clock.mono() + JETSTREAM_WAIT;
    while is_offered && !entry.state.interest.has_interest(b"$JS.API.INFO") && shared.clock.mono() < until {
        tokio::time::sleep(JETSTREAM_POLL).await;
    }
}

async fn call_out(
    driver: &Driver,
    callout: &Callout,
    window: Arc<CalloutWindow>,
    sent: SentRequest,
) -> Result<Decision, CalloutError> {
    let context = &driver.context;
    let shared = &driver.context.shared;
    let identity = &shared.logins.identity;
    let view = shared.published.view();
    let Some(account) = view.accounts.get(&callout.account).map(|entry| Arc::clone(&entry.state)) else {
        return Ok(Decision::Denied(DenyReason::AccountUnknown));
    };
    let timeout = view.settings.auth_timeout;
    drop(view);
    // A response is only valid for this key, so it cannot be replayed.
    let user_key = KeyPair::from_random(KeyKind::User, secret()).expect("any 32 bytes are a user key").public_key();
    let now = unix_seconds(shared.clock.wall());
    let claims = json!({
        "sub": callout.issuer,
        "aud": "nats-authorization-request",
        "exp": now.saturating_add_unsigned(timeout.as_secs().max(1)),
        "nats": request(driver, callout, &user_key),
    });
    let mut payload = jwt::encode_token(&claims, &identity.key, now).into_bytes();
    let mut headers = String::new();
    if let Some(xkey) = &callout.xkey {
        payload = identity.curve_pair.seal(&payload, xkey, secret()).ok_or(CalloutError::Encryption)?;
        headers = format!("NATS/1.0\r\nNats-Server-Xkey: {}\r\n\r\n", identity.curve_key);
    }
    // The first response decides; others are dropped.
    let (sender, mut responses) = mpsc::channel(1);
    let reply = new_inbox();
    let clock = shared.clock.clone();
    let subscription = OwnSubscription::new(&account, &reply, None, move |message| {
        window.update(|pace| pace.handle_response(sent, clock.mono()));
        if message.payload.len() <= TOKEN_BYTES_MAX {
            drop(sender.try_send(message.payload.to_vec()));
        }
    });
    let message = OwnMessage { subject: CALLOUT_SUBJECT, reply: &reply, headers: &headers, payload: &payload };
    message.publish(shared, &mut context.batch.borrow_mut(), &account);
    let Ok(Some(mut response)) = tokio::time::timeout(timeout, next_response(driver, &mut responses)).await else {
        if let Some(place) = shared.logins.callouts.place_for_late(&callout.account, sent) {
            threads::tasks::spawn_local("late callout", async move {
                let _kept = (subscription, place);
                tokio::time::timeout(LATE_RESPONSE_WAIT, responses.recv()).await.ok();
            });
        }
        return Err(CalloutError::Timeout);
    };
    let sender = callout.xkey.as_ref().filter(|_| !response.starts_with(TOKEN_PREFIX.as_bytes()));
    if let Some(xkey) = sender {
        response = identity.curve_pair.open(&response, xkey).ok_or(CalloutError::Encryption)?;
    }
    let token = String::from_utf8_lossy(&response);
    let reply = CalloutReply {
        token: token.trim(),
        was_sealed: sender.is_some(),
        user_key: &user_key,
        server_id: &identity.id,
    };
    shared.published.view().authenticator.finish_callout(callout, reply, shared.clock.wall())
}

/// Returns `None` if the server closes the connection first, as when the login gives way at `max_connections`.
async fn next_response(driver: &Driver, responses: &mut mpsc::Receiver<Vec<u8>>) -> Option<Vec<u8>> {
    while driver.connection.pending_close().is_none() {
        if let Ok(response) = tokio::time::timeout(WAIT_CHECK, responses.recv()).await {
            return response;
        }
    }
    None
}

fn request(driver: &Driver, callout: &Callout, user_key: &str) -> Value {
    let shared = &driver.context.shared;
    let connection = &driver.connection;
    let server = shared.published.event_source.server();
    let details = connection.details();
    let user = callout.user.as_ref();
    let mut options: Value = callout.connect.options.iter().cloned().collect();
    options["protocol"] = json!(callout.connect.protocol);
    let chains = driver.authorities.as_ref().and_then(|authorities| {
        let (_, shown) = driver.link.agreement(|stream| stream.peer_certificates().to_vec())?;
        Some(crate::tls::verified_chains(&shown, authorities, shared.clock.wall()))
    });
    let mut request = json!({
        "type": "authorization_request",
        "user_nkey": user_key,
        "server_id": {
            "name": server.name, "host": server.host, "id": server.id, "version": server.version,
            "cluster": server.cluster, "tags": server.tags,
            "xkey": callout.xkey.as_ref().map(|_| &shared.logins.identity.curve_key),
        },
        "client_info": {
            "host": connection.remote.ip().to_string(), "id": connection.id.0, "name": options["name"],
            "user": callout.connect.user(user.map(|user| user.subject.as_str())),
            "name_tag": user.map(|user| &user.name), "tags": user.map(|user| &user.nats.tags),
            "kind": connection.kind.name(), "type": connection.client_type(), "nonce": callout.connect.nonce,
            "mqtt_id": details.mqtt_client,
        },
        "connect_opts": options,
        "client_tls": { "version": details.tls_version, "cipher": details.tls_cipher, "verified_chains": chains },
    });
    remove_empty(&mut request);
    request
}

fn remove_empty(value: &mut Value) {
    if let Value::Object(fields) = value {
        for field in fields.values_mut() {
            remove_empty(field);
        }
        fields.retain(|_, value| ![Value::Null, json!(""), json!([]), json!({})].contains(value));
    }
}
