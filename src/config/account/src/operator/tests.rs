//! Operator mode with a simulated clock, and accounts that are resolved one by one against all at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::{Rng, Timestamp};
use jwt::{KeyKind, KeyPair, encode_token};
use serde_json::{Value, json};

use super::{Dependencies, TrustedAccount, TrustedAccounts, TrustedOperators, time_of};
use crate::{
    AccountGraph, AccountName, AccountView, AuthConfig, AuthContext, Authenticator, ConnectEvidence, ConnectionType,
    Decision, DenyReason, Evidence, Grant, OperatorMode, Renewal,
};

fn key(kind: KeyKind, number: u8) -> KeyPair {
    KeyPair::from_random(kind, [number; 32]).unwrap()
}

fn public(number: u8) -> String {
    key(KeyKind::Account, number).public_key()
}

fn at(seconds: i64) -> Timestamp {
    time_of(seconds).unwrap()
}

fn sign(issuer: &KeyPair, kind: &str, subject: &str, expires: i64, mut body: Value) -> String {
    body["type"] = json!(kind);
    encode_token(&json!({ "sub": subject, "exp": expires, "nats": body }), issuer, 10)
}

fn verify(subject: &str, expires: i64, mut body: Value) -> Result<Arc<TrustedAccount>, super::ClaimsError> {
    let operator = key(KeyKind::Operator, 100);
    body["limits"] = json!({ "imports": -1, "exports": -1 });
    let trust = TrustedOperators::new(&[sign(&operator, "operator", &operator.public_key(), 0, json!({}))]).unwrap();
    trust.verify(&sign(&operator, "account", subject, expires, body)).map(Arc::new)
}

fn with(accounts: &TrustedAccounts, number: u8, expires: i64, body: Value) -> TrustedAccounts {
    let (mut accounts, account) = (accounts.clone(), verify(&public(number), expires, body).unwrap());
    accounts.insert(account.key().clone(), account);
    accounts
}

fn authenticator(accounts: TrustedAccounts) -> Authenticator {
    let mode = OperatorMode {
        accounts: Arc::new(accounts),
        pinned_accounts: Vec::new(),
        default_sentinel: None,
        has_deletions: true,
    };
    Authenticator::compile(&AuthConfig::default(), &[], &AuthContext::default()).unwrap().with_operator(Some(mode))
}

fn log_in(authenticator: &Authenticator, jwt: &str, address: &str, now: i64) -> Option<Grant> {
    let (address, now) = (address.parse().unwrap(), at(now));
    let connect = ConnectEvidence { jwt, name: "", lang: "", version: "", protocol: 1, address, now };
    let evidence = Evidence { connect: Some(connect), ..Evidence::nothing(ConnectionType::Standard) };
    if let Decision::Allowed(grant) = authenticator.authenticate(&evidence) { Some(grant) } else { None }
}

fn bearer(expires: i64, mut body: Value) -> String {
    body["bearer_token"] = json!(true);
    sign(&key(KeyKind::Account, 1), "user", &key(KeyKind::User, 9).public_key(), expires, body)
}

#[test]
fn a_connected_user_receives_the_requests_of_a_new_callout_only_if_it_is_listed() {
    let before = with(&TrustedAccounts::default(), 1, 0, json!({}));
    let grant = log_in(&authenticator(before.clone()), &bearer(0, json!({})), "127.0.0.1", 50).unwrap();
    for (listed, expected) in [(9, true), (8, false)] {
        let callout = json!({ "authorization": { "auth_users": [key(KeyKind::User, listed).public_key()] } });
        let renewal = authenticator(with(&before, 1, 0, callout)).renew_jwt(&grant, at(50));
        let Some(Renewal::Stays(renewed)) = renewal else { panic!("{renewal:?}") };
        assert_eq!(renewed.permissions.may_deliver(crate::CALLOUT_SUBJECT.as_bytes(), None), expected);
    }
}

#[test]
fn a_connected_user_ends_at_each_limit() {
    let hours = json!({ "times": [{ "start": "00:00:00", "end": "00:01:40" }], "times_location": "UTC" });
    for (user, account_expires, reason) in [
        (bearer(100, json!({})), 0, DenyReason::UserExpired),
        (bearer(0, hours), 0, DenyReason::UserExpired),
        (bearer(500, json!({})), 100, DenyReason::AccountExpired),
    ] {
        let authenticator = authenticator(with(&TrustedAccounts::default(), 1, account_expires, json!({})));
        let grant = log_in(&authenticator, &user, "127.0.0.1", 50).unwrap();
        assert_eq!(grant.jwt_user.as_ref().unwrap().valid_until(), Some(at(100)));
        assert!(matches!(authenticator.renew_jwt(&grant, at(99)), Some(Renewal::Stays(_))));
        assert!(matches!(authenticator.renew_jwt(&grant, at(100)), Some(Renewal::Denied(got)) if got == reason));
        assert!(log_in(&authenticator, &user, "127.0.0.1", 100).is_none());
    }
    let revoked =
        |until: i64| authenticator(with(&TrustedAccounts::default(), 1, 0, json!({ "revocations": { "*": until } })));
    let grant = log_in(&revoked(9), &bearer(0, json!({})), "127.0.0.1", 50).unwrap();
    assert!(matches!(revoked(10).renew_jwt(&grant, at(50)), Some(Renewal::Denied(DenyReason::UserRevoked))));
}

#[test]
fn an_ipv4_client_of_an_ipv6_listener_has_its_ipv4_address() {
    let authenticator = authenticator(with(&TrustedAccounts::default(), 1, 0, json!({})));
    let from = |network| log_in(&authenticator, &bearer(0, json!({ "src": [network] })), "::ffff:10.0.0.1", 50);
    assert!(from("10.0.0.0/8").is_some() && from("::/0").is_none());
}

#[test]
fn keys_of_a_wrong_length_or_kind_are_rejected() {
    let kinds = [KeyKind::Server, KeyKind::Cluster, KeyKind::Operator, KeyKind::Account, KeyKind::User];
    let curve = jwt::CurveKeyPair::from_random([1; 32]).public_key();
    let all: Vec<_> = kinds.iter().map(|kind| key(*kind, 1).public_key()).chain([curve]).collect();
    let login = authenticator(with(&TrustedAccounts::default(), 1, 0, json!({})));
    let cut = |prefix: char| {
        let long = all.iter().find(|key| key.starts_with(prefix)).unwrap().repeat(2);
        (0..=64).map(move |length| long[..length].to_owned())
    };
    for text in "AUX".chars().flat_map(cut).chain(all.iter().cloned()) {
        let is = |prefix| text.len() == 56 && text.starts_with(prefix);
        let accepts = |body| verify(&public(2), 0, body).is_ok();
        let user = key(KeyKind::User, 9).public_key();
        assert_eq!(verify(&text, 0, json!({})).is_ok(), is('A'), "{text}");
        assert_eq!(accepts(json!({ "signing_keys": [text] })), is('A'), "{text}");
        assert_eq!(accepts(json!({ "authorization": { "auth_users": [text] } })), is('U'), "{text}");
        let callout = json!({ "authorization": { "auth_users": [user], "xkey": text } });
        assert_eq!(accepts(callout), is('X') || text.is_empty(), "{text}");
        let named = bearer(0, json!({ "issuer_account": text }));
        assert_eq!(log_in(&login, &named, "127.0.0.1", 50).is_some(), is('A') || text.is_empty(), "{text}");
        let subject = sign(&key(KeyKind::Account, 1), "user", &text, 0, json!({ "bearer_token": true }));
        assert_eq!(log_in(&login, &subject, "127.0.0.1", 50).is_some(), is('U'), "{text}");
    }
}

/// Account `number` with random exports, and imports from accounts with lower numbers.
fn random_claims(rng: &mut Rng, number: u8, now: i64) -> (i64, Value) {
    let expiry = |rng: &mut Rng| if rng.below(2) == 0 { 0 } else { now + 1 + rng.below(20) as i64 };
    let kinds = ["stream", "service"];
    let mut export = |kind| {
        let revoked = json!({ "*": if rng.below(4) == 0 { 10 } else { 9 } });
        let export = json!({ "subject": "x", "type": kind, "token_req": rng.below(2) == 0, "revocations": revoked });
        (rng.below(4) > 0).then_some(export)
    };
    let exports: Vec<_> = kinds.into_iter().filter_map(&mut export).collect();
    let mut imports = Vec::new();
    for exporter in (0..number).filter(|exporter| number - exporter < 3) {
        let kind = kinds[rng.below(2) as usize];
        let body = json!({ "subject": "x", "kind": kind });
        let token = sign(&key(KeyKind::Account, exporter), "activation", &public(number), expiry(rng), body);
        imports.push(json!({
            "account": public(exporter), "subject": "x", "local_subject": format!("from{exporter}"),
            "type": kind, "token": token,
        }));
    }
    (expiry(rng), json!({ "exports": exports, "imports": imports }))
}

#[test]
fn replacing_the_affected_accounts_equals_building_all() {
    let (mut rng, mut accounts, mut index) = (Rng::seeded(8), TrustedAccounts::default(), Dependencies::default());
    let (mut views, mut imports_seen) = (BTreeMap::<AccountName, Arc<AccountView>>::new(), 0);
    for seconds in 20..320 {
        let (old, number, now) = (accounts.clone(), rng.below(6) as u8, at(seconds));
        let affected = match rng.below(8) {
            0 => {
                accounts.remove(&AccountName::new(&public(number)));
                index.replace(&old, &accounts, now)
            }
            1..5 => {
                let (expires, body) = random_claims(&mut rng, number, seconds);
                accounts = with(&old, number, expires, body);
                index.replace(&old, &accounts, now)
            }
            _ => Default::default(),
        };
        for affected in [affected, index.take_due(&accounts, now)] {
            let configs: Vec<_> =
                affected.iter().filter_map(|key| Some(accounts.get(key)?.resolve(&accounts, now))).collect();
            let view_of = |name: &AccountName| views.get(name).map(AsRef::as_ref);
            let graph = AccountGraph::replace(&configs, None, &view_of).0;
            views.retain(|name, _| accounts.contains_key(name));
            views.extend(graph.accounts().map(|view| (view.name().clone(), Arc::clone(view))));
        }
        let configs: Vec<_> = accounts.values().map(|account| account.resolve(&accounts, now)).collect();
        let all = AccountGraph::build_usable(&configs, None).0;
        for name in accounts.keys() {
            let (got, expected) = (&views[name], all.get(name).unwrap());
            assert_eq!(got.stream_imports(), expected.stream_imports(), "at {seconds}");
            assert_eq!(got.service_imports(), expected.service_imports(), "at {seconds}");
            imports_seen += got.stream_imports().len() + got.service_imports().len();
        }
    }
    assert!(imports_seen > 100, "{imports_seen}");
}

#[test]
fn a_change_that_importers_cannot_see_does_not_affect_them() {
    let exports = json!([{ "subject": "x", "type": "stream" }]);
    let imports = json!({ "imports": [{ "account": public(1), "subject": "x", "type": "stream" }] });
    let first = with(&with(&TrustedAccounts::default(), 1, 0, json!({ "exports": exports })), 2, 0, imports);
    let first = with(&first, 3, 0, json!({}));
    let mut index = Dependencies::new(&first, at(20));
    let revoked = with(&first, 1, 0, json!({ "exports": exports, "revocations": { "*": 5 } }));
    assert_eq!(index.replace(&first, &revoked, at(20)).len(), 1);
    assert_eq!(index.replace(&revoked, &with(&revoked, 1, 0, json!({})), at(20)).len(), 2);
}

#[test]
fn an_import_cannot_close_a_cycle_through_accounts_that_stay() {
    let claims = |exporter| {
        let import = json!({ "account": public(exporter), "subject": "x", "type": "service" });
        json!({ "exports": [{ "subject": "x", "type": "service" }], "imports": [import] })
    };
    let two = with(&with(&TrustedAccounts::default(), 1, 0, claims(2)), 2, 0, claims(3));
    let all = with(&two, 3, 0, claims(1));
    let config = |number| all.get(&public(number)).unwrap().resolve(&all, at(20));
    let open = crate::AccountConfig { service_imports: Vec::new(), ..config(3) };
    let current = AccountGraph::build(&[config(1), config(2), open], None).unwrap();
    let view_of = |name: &AccountName| current.get(name).map(AsRef::as_ref);
    let (_, errors) = AccountGraph::replace(&[config(3)], None, &view_of);
    assert!(matches!(&errors[..], [error] if matches!(error.kind, crate::GraphErrorKind::Cycle)));
}

#[test]
fn an_account_imports_the_services_of_the_server_only_for_itself() {
    let import = |exporter: u8, about: &str, local: &str| {
        let subject = format!("$SYS.REQ.ACCOUNT.{about}.CONNZ");
        json!({ "type": "service", "account": public(exporter), "subject": subject, "local_subject": local })
    };
    let imports = [
        import(2, &public(1), "own"),
        import(2, &public(2), "system"),
        import(2, "*", "all.*"),
        import(3, &public(1), "tenant"),
    ];
    let accounts = with(&TrustedAccounts::default(), 1, 0, json!({ "imports": imports }));
    let accounts = with(&with(&accounts, 2, 0, json!({})), 3, 0, json!({}));
    let configs: Vec<_> = accounts.values().map(|account| account.resolve(&accounts, at(50))).collect();
    let (graph, _) = AccountGraph::build_usable(&configs, Some(&AccountName::new(&public(2))));
    let view = graph.get(&AccountName::new(&public(1))).unwrap();
    let locals = view.service_imports().iter().map(|import| import.local.as_str());
    assert_eq!(locals.filter(|local| !local.starts_with('$')).collect::<Vec<_>>(), ["own"]);
}
