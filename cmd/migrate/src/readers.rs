//! The streams of leafnodes that source the streams of a migration.
//!
//! An account does not see the consumers of sources, but it can list the streams in the domains of its leafnodes.

use std::collections::BTreeSet;

use client::{ContextJetStream, JetStream, ask_about_accounts};
use cmd_base::error::CommandError;
use jetstream_api::StreamSource;
use monitor_api::server_subject::ACCOUNT_PING_CONNZ;
use serde_json::{Value, json};

use crate::rules::plan::{Loss, Plan};
use crate::side::Side;
use crate::task::for_all;

/// Names them in the plan, and also the domains that could not be searched.
pub(crate) async fn add_readers(plan: &mut Plan, source: &Side, target: &Side) -> Result<(), CommandError> {
    let own = &source.facts.account.domain;
    if own.is_empty() {
        return Ok(());
    }
    let connection = source.jetstream.connection();
    let mut affected = Vec::new();
    let answers = ask_about_accounts::<Value>(connection, ACCOUNT_PING_CONNZ, &json!({ "limit": 1 })).await;
    let answers = answers.inspect_err(|error| affected.push(format!("unknown ones ({error})"))).unwrap_or_default();
    let servers = answers.into_iter().map(|answer| answer.server).filter(|server| server.jetstream);
    let domains: BTreeSet<String> = servers.map(|it| it.domain).filter(|it| !it.is_empty() && it != own).collect();
    let api = format!("$JS.{own}.API");
    let is_moved = |origin: &StreamSource| {
        origin.external.as_ref().is_some_and(|it| it.api == api) && plan.streams.iter().any(|it| it.name == origin.name)
    };
    let readers_in = async |domain: String| {
        let settings = ContextJetStream { domain: domain.clone(), ..ContextJetStream::default() };
        let listed = match JetStream::new(connection.clone(), &settings).streams("").await {
            Ok(listed) => listed,
            Err(error) => return Ok(vec![format!("unknown ones in the domain {domain} ({error})")]),
        };
        let readers = listed.items.into_iter().filter(|info| info.config.sources.iter().any(is_moved));
        let unread = listed.missing.into_iter().map(|name| format!("possibly {name}"));
        Ok(readers
            .map(|info| info.config.name)
            .chain(unread)
            .map(|name| format!("{name} in the domain {domain}"))
            .collect())
    };
    affected.extend(for_all(domains, readers_in).await?.concat());
    affected.sort();
    let text = if target.facts.is_nats_rs {
        "These streams of leafnodes store their sources again, unless they and the target run nats-rs."
    } else {
        "These streams of leafnodes store their sources again."
    };
    if !affected.is_empty() {
        plan.losses.push(Loss { text, affected });
    }
    Ok(())
}
