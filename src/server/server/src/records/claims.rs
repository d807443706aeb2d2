//! What reports and events show of JWTs. They never contain a bearer token.

use account::TrustedAccount;
use clock::Timestamp;
use monitor_api::{AccountClaims, ClientCredentials, OrderedJson};
use server_core::ConnectionDetails;

/// The readable name of a client's account, and the JWT, issuer and tags of its user.
pub(crate) fn user_claims(details: &ConnectionDetails, account: &str) -> ClientCredentials {
    let mut shown = ClientCredentials {
        jwt: details.shown_jwt().to_owned(),
        name_tag: account.to_owned(),
        ..ClientCredentials::default()
    };
    if let Some(user) = &details.jwt_user
        && let Some(issuer) = &user.account
    {
        issuer.name_tag().clone_into(&mut shown.name_tag);
        shown.issuer_key.clone_from(&user.claims().issuer);
        shown.tags.clone_from(&user.claims().nats.tags);
    }
    shown
}

pub(crate) fn account_claims(account: &TrustedAccount) -> AccountClaims {
    let revoked = account.claims.nats.revocations.0.iter();
    AccountClaims {
        jwt: account.token.clone(),
        issuer_key: account.claims.issuer.clone(),
        name_tag: account.name_tag().to_owned(),
        tags: account.claims.nats.tags.clone(),
        decoded_jwt: decoded(&account.token),
        revoked_user: revoked
            .map(|(key, seconds)| (key.clone(), Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000))))
            .collect(),
        ..AccountClaims::default()
    }
}

/// The claims of a JWT that has been verified.
pub(crate) fn decoded(token: &str) -> Option<OrderedJson> {
    serde_json::from_slice(&data_encoding::BASE64URL_NOPAD.decode(token.split('.').nth(1)?.as_bytes()).ok()?).ok()
}
