//! What concerns all JWTs of an operator: `validate`, `expirations` and `diagram`.

use std::sync::Arc;
use std::time::Duration;

use account::{AccountGraph, TrustedAccount, TrustedAccounts};
use clock::Clock;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use serde_json::Value;

use crate::claims::{items, now, text};
use crate::listing::{REVOKED, Row, VALID, show_rows};
use crate::store::Store;
use crate::{Result, users};

pub(crate) fn validate(store: &Store, invocation: &mut Invocation) -> Result {
    let rows = all_rows(store)?;
    show_rows(invocation, "JWTs", &rows)?;
    match rows.iter().filter(|row| ![VALID, REVOKED].contains(&row.status.as_str())).count() {
        0 => Ok(()),
        count => Err(findings(format!("{count} of {} JWTs have problems", rows.len()))),
    }
}

pub(crate) fn expirations(store: &Store, within: Option<Duration>, invocation: &mut Invocation) -> Result {
    let until = within.map_or(i64::MAX, |within| now().saturating_add_unsigned(within.as_secs()));
    let mut rows = all_rows(store)?;
    rows.retain(|row| row.status != REVOKED && row.expires_at.is_some_and(|at| at <= until));
    rows.sort_by_key(|row| row.expires_at);
    show_rows(invocation, "Expirations", &rows)?;
    if within.is_some() && !rows.is_empty() {
        return Err(findings(format!("{} of the JWTs expire within this time", rows.len())));
    }
    Ok(())
}

pub(crate) fn diagram(store: &Store) -> Result<String> {
    let label = |text: &str| cmd_base::output::escaped_line(text).replace('"', "#quot;").replace('>', "#gt;");
    let mut lines = vec!["flowchart LR".to_owned()];
    for account in store.accounts()? {
        lines.push(format!("  {}[\"{}\"]", account.key(), label(account.name())));
        for import in items(&account.claims["nats"]["imports"]) {
            let [exporter, kind, subject] = ["account", "type", "subject"].map(|name| label(text(&import[name])));
            lines.push(format!("  {exporter} -- \"{kind} {subject}\" --> {}", account.key()));
        }
    }
    Ok(lines.join("\n") + "\n")
}

/// The accounts, each with the first problem that a server would have with it.
pub(crate) fn account_rows(store: &Store) -> Result<Vec<Row>> {
    let trust = store.trust()?;
    let accounts = store.accounts()?;
    let now = Clock::real().wall();
    let verified: Vec<_> = accounts.iter().map(|account| trust.verify(&account.token).map(Arc::new)).collect();
    let trusted: TrustedAccounts =
        verified.iter().flatten().map(|account| (account.key().clone(), Arc::clone(account))).collect();
    let configs: Vec<_> = trusted.values().map(|account| account.resolve(&trusted, now)).collect();
    let graph = AccountGraph::build_usable(&configs, None).0;
    let problem = |account: &TrustedAccount| {
        // Exporters that are not in this store cannot be checked.
        let mut imports = account.unusable_imports(graph.get(account.key())?);
        let import = imports.find(|(import, _)| trusted.contains_key(import.account.as_str()));
        import.map(|(_, subject)| format!("the import of {subject:?} is not allowed"))
    };
    let rows = accounts.iter().zip(&verified).map(|(account, verified)| {
        let problem = verified.as_ref().map_or_else(|error| Some(error.to_string()), |verified| problem(verified));
        Row::new(account.name(), &account.claims, problem)
    });
    Ok(rows.collect())
}

/// The operator, and each account with its activations and users.
fn all_rows(store: &Store) -> Result<Vec<Row>> {
    let mut rows = vec![Row::new(store.operator.name(), &store.operator.claims, None)];
    for (account, row) in store.accounts()?.iter().zip(account_rows(store)?) {
        rows.push(row);
        let activation = |import: &Value| {
            let name = format!("{} imports {}", account.name(), text(&import["subject"]));
            Some(Row::new(&name, &jwt::decode_token(import["token"].as_str()?).ok()?, None))
        };
        rows.extend(items(&account.claims["nats"]["imports"]).iter().filter_map(activation));
        for mut row in users::rows(store, account)? {
            row.name = format!("{}/{}", account.name(), row.name);
            rows.push(row);
        }
    }
    Ok(rows)
}

fn findings(message: String) -> CommandError {
    CommandError::message(CommandErrorKind::Findings, message)
}
