//! Checks on accounts.

use client::health::jwt_limit;

use super::{Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::Deployment;

/// Limits of accounts are in their JWTs; accounts of configurations have none there.
pub(super) fn limits(found: &Deployment, _: AssetChecks, findings: &mut Findings) -> Result<Outcome, String> {
    let mut is_exceeded = false;
    for (server, account) in found.accounts.as_ref()? {
        let status = &account.status;
        let place = format!("account {} on {}", status.account_name, server.name);
        for (what, key, used) in [
            ("connections", "conn", status.client_connections),
            ("leafnode connections", "leaf", status.leafnode_connections),
            ("subscriptions", "subs", status.subscriptions),
        ] {
            let limit = jwt_limit(account, key);
            findings.add_if_near_limit(&place, what, used, limit.cast_signed());
            is_exceeded |= limit > 0 && used > limit;
        }
    }
    Ok(findings.outcome(if is_exceeded { Outcome::Failure } else { Outcome::Warning }))
}
