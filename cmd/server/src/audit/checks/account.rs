//! Checks on accounts.

use monitor_api::OrderedJson;

use super::{Findings, Outcome, share};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// The share of the connection limit from which on an account is reported.
pub(super) const CONNECTIONS_PERCENT: f64 = 90.0;
/// The share of the subscription limit from which on an account is reported.
pub(super) const SUBSCRIPTIONS_PERCENT: f64 = 90.0;

/// Limits of accounts are in their JWTs; accounts of configurations have none there.
pub(super) fn limits(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let mut is_exceeded = false;
    for (server, account) in found.accounts.as_ref()? {
        let status = &account.status;
        let limits = account.claims.decoded_jwt.as_ref().and_then(|claims| claims.get("nats")?.get("limits"));
        for (what, key, used, percent) in [
            ("connections", "conn", status.client_connections, CONNECTIONS_PERCENT),
            ("leafnode connections", "leaf", status.leafnode_connections, CONNECTIONS_PERCENT),
            ("subscriptions", "subs", status.subscriptions, SUBSCRIPTIONS_PERCENT),
        ] {
            #[allow(clippy::cast_possible_truncation, reason = "limits that people set")]
            let limit =
                limits.and_then(|limits| limits.get(key)).and_then(OrderedJson::as_f64).unwrap_or_default() as i64;
            let Some(used_share) = share(used, limit).filter(|share| *share > percent) else { continue };
            is_exceeded |= used_share > 100.0;
            findings.add(format!(
                "account {} on {}: {used} of {limit} {what} ({used_share:.1}%)",
                status.account_name, server.name
            ));
        }
    }
    Ok(findings.outcome(if is_exceeded { Outcome::Failure } else { Outcome::Warning }))
}
