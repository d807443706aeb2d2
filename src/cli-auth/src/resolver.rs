//! `push` and `pull`: account JWTs to and from the resolvers of running servers.

use cli_base::error::{CommandError, CommandErrorKind};
use cli_base::invocation::Invocation;
use client::{Patience, gather};
use serde_json::Value;

use crate::Result;
use crate::claims::{show_change, text};
use crate::store::{Entity, Store, write_private};

pub(crate) async fn push(account: &Entity, invocation: &mut Invocation) -> Result {
    let (mut updated, mut failures) = (Vec::new(), Vec::new());
    for response in request_all(invocation, account.key(), "UPDATE", &account.token).await? {
        let response: Value = serde_json::from_str(&response).unwrap_or_default();
        let server = text(&response["server"]["name"]).to_owned();
        if response["data"]["code"] != 200 {
            failures.push(format!("{server} rejected the account: {}", text(&response["error"]["description"])));
        } else if !text(&response["data"]["message"]).ends_with("skipped") {
            updated.push(server);
        }
    }
    if !failures.is_empty() {
        let kind = if updated.is_empty() { CommandErrorKind::Refused } else { CommandErrorKind::Partial };
        return Err(CommandError::message(kind, failures.join("; ")));
    }
    if updated.is_empty() {
        return Err(CommandError::message(
            CommandErrorKind::Refused,
            "no server stored the account; new accounts need a full resolver",
        ));
    }
    show_change(invocation, "push", account, format!("Pushed account {:?} to {}", account.name(), updated.join(", ")))
}

/// Stores the newest JWT that the operator has issued, unless the store has one that is at least as new.
pub(crate) async fn pull(store: &Store, name: &str, invocation: &mut Invocation) -> Result {
    let (key, trust) = (store.account_key(name)?, store.trust()?);
    let tokens = request_all(invocation, &key, "LOOKUP", "").await?;
    let found =
        tokens.iter().filter_map(|token| trust.verify(token).ok()).filter(|account| account.claims.subject == key);
    let newest = found.max_by_key(|account| account.claims.issued_at);
    let newest = newest
        .ok_or_else(|| CommandError::message(CommandErrorKind::NotFound, format!("no server has account {name:?}")))?;
    let own = store.accounts()?.into_iter().find(|account| account.key() == key);
    if let Some(own) = own.as_ref().filter(|own| own.issued_at() >= newest.claims.issued_at) {
        return show_change(invocation, "none", own, format!("The servers have no newer JWT of account {name:?}"));
    }
    let name = own.as_ref().map_or(newest.claims.name.as_str(), Entity::name);
    let path = store.account_path(name)?;
    if own.is_none() && path.exists() {
        return Err(CommandError::message(
            CommandErrorKind::Refused,
            format!("the store has another account named {name:?}"),
        ));
    }
    write_private(&path, &newest.token)?;
    show_change(invocation, "pull", &store.account(name)?, format!("Pulled account {name:?}"))
}

async fn request_all(invocation: &Invocation, key: &str, verb: &str, payload: &str) -> Result<Vec<String>> {
    let (connection, subject) = (invocation.connect().await?, format!("$SYS.REQ.ACCOUNT.{key}.CLAIMS.{verb}"));
    let responses = gather(&connection, &subject, payload.to_owned().into(), Patience::UNTIL_QUIET).await;
    let responses =
        responses.map_err(|error| CommandError::from(error).hint("use --creds with a user of the system account"))?;
    if responses.is_empty() {
        return Err(CommandError::message(CommandErrorKind::Timeout, "no server has responded"));
    }
    Ok(responses.iter().map(|(message, _)| String::from_utf8_lossy(&message.payload).into_owned()).collect())
}
