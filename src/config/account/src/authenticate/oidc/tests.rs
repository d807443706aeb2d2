use std::collections::BTreeMap;

use clock::{Moment, Now};
use data_encoding::BASE64URL_NOPAD;
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::{Value, json};

use super::*;
use crate::operator::time_of;
use crate::{AccountName, AuthCalloutConfig, AuthContext, CALLOUT_SUBJECT, ConnectEvidence, PermissionsConfig};
use crate::{SubjectPermission, SubjectRule, SubscribeVerdict};

const ISSUER: &str = "https://issuer.example";
const NOW: i64 = 1000;

fn pair(seed: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap()
}

fn jwk(seed: u8) -> Value {
    let x = BASE64URL_NOPAD.encode(pair(seed).public_key().as_ref());
    json!({"kty": "OKP", "crv": "Ed25519", "kid": format!("k{seed}"), "x": x})
}

fn key_set(keys: &[Value]) -> KeySet {
    KeySet::decode(json!({"keys": keys}).to_string().as_bytes()).unwrap()
}

/// Sets fields of an object; `null` removes one.
fn with(mut object: Value, changes: &Value) -> Value {
    let fields = object.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    fields.retain(|_, value| !value.is_null());
    object
}

fn signed_by(header: &Value, claims: &Value, sign: impl Fn(&[u8]) -> Vec<u8>) -> String {
    let header = with(json!({"alg": "EdDSA", "kid": "k1"}), header);
    let claims = with(json!({"iss": ISSUER, "aud": "nats", "sub": "ann", "exp": NOW + 60, "team": "red"}), claims);
    let signed = [header, claims].map(|part| BASE64URL_NOPAD.encode(part.to_string().as_bytes())).join(".");
    format!("{signed}.{}", BASE64URL_NOPAD.encode(&sign(signed.as_bytes())))
}

fn token_with(header: &Value, claims: &Value) -> String {
    signed_by(header, claims, |bytes| pair(1).sign(bytes).as_ref().to_vec())
}

fn token(claims: Value) -> String {
    token_with(&json!({}), &claims)
}

fn rule(claims: &[(&str, &str)], account: &str) -> OidcRule {
    OidcRule {
        claims: BTreeMap::from_iter(claims.iter().map(|(name, value)| (name.to_string(), vec![value.to_string()]))),
        account: AccountName::new(account),
        ..OidcRule::default()
    }
}

fn templates(publish: &[&str], subscribe: &[&str], denied: &[&str]) -> OidcRule {
    let list = |texts: &[&str]| texts.iter().map(|it| SubjectRule { subject: it.to_string(), queue: None }).collect();
    let direction = |allowed| Some(SubjectPermission { allow: Some(list(allowed)), deny: list(denied) });
    let permissions =
        PermissionsConfig { publish: direction(publish), subscribe: direction(subscribe), responses: None };
    OidcRule { permissions: Some(permissions), ..rule(&[], "A") }
}

fn config(rules: Vec<OidcRule>) -> AuthConfig {
    let issuer = OidcConfig { issuer: ISSUER.into(), audiences: vec!["nats".into()], rules, ..OidcConfig::default() };
    AuthConfig { oidc: vec![issuer], ..AuthConfig::default() }
}

fn compile(config: &AuthConfig) -> Authenticator {
    Authenticator::compile(config, &[], &AuthContext::default()).unwrap()
}

fn at(seconds: i64) -> Timestamp {
    time_of(seconds).unwrap()
}

fn decide(authenticator: &Authenticator, token: &str) -> Decision {
    let address = std::net::Ipv4Addr::LOCALHOST.into();
    let connect = ConnectEvidence { jwt: "", name: "", lang: "", version: "", protocol: 1, address, now: at(NOW) };
    let evidence = Evidence { token, connect: Some(connect), ..Evidence::nothing(ConnectionType::Standard) };
    let decision = authenticator.authenticate(&evidence);
    let Decision::NeedsKeys(login) = &decision else { return decision };
    authenticator.resume_token(login, &key_set(&[jwk(2), jwk(1)]), at(NOW))
}

fn log_in(authenticator: &Authenticator, token: &str) -> Result<Grant, OidcProblem> {
    let decision = decide(authenticator, token);
    if let Decision::Denied(DenyReason::Oidc(problem)) = decision {
        return Err(problem);
    }
    let Decision::Allowed(grant) = decision else { panic!("{decision:?}") };
    Ok(grant)
}

#[test]
fn each_check_refuses_with_its_own_reason() {
    use OidcProblem as Problem;
    let (authenticator, nothing) = (compile(&config(vec![rule(&[("team", "red")], "A")])), json!({}));
    let secret = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, pair(1).public_key().as_ref());
    let hmac = |bytes: &[u8]| ring::hmac::sign(&secret, bytes).as_ref().to_vec();
    let forged = |header| signed_by(&header, &nothing, |bytes| pair(3).sign(bytes).as_ref().to_vec());
    let cases = [
        (signed_by(&json!({"alg": "none"}), &nothing, |_| Vec::new()), Problem::Algorithm),
        (signed_by(&nothing, &nothing, |_| Vec::new()), Problem::Algorithm),
        (token_with(&json!({"alg": "none"}), &nothing), Problem::Algorithm),
        (token_with(&json!({"alg": null}), &nothing), Problem::Algorithm),
        (signed_by(&json!({"alg": "HS256"}), &nothing, hmac), Problem::Algorithm),
        (signed_by(&nothing, &nothing, hmac), Problem::Signature),
        (token_with(&json!({"alg": "ES256"}), &nothing), Problem::Signature),
        (token_with(&json!({"kid": "k2"}), &nothing), Problem::Signature),
        (forged(json!({"jwk": jwk(3), "kid": null})), Problem::Signature),
        (forged(json!({"jwk": jwk(3), "kid": "k3"})), Problem::KeyUnknown),
        (token_with(&json!({"crit": ["b64"]}), &nothing), Problem::CriticalExtensions),
        (token(json!({"iss": format!("{ISSUER}/")})), Problem::IssuerUnknown),
        (token(json!({"aud": ["other", "nats2"]})), Problem::Audience),
        (token(json!({"aud": null})), Problem::Audience),
        (token(json!({"aud": {"nats": {"a": "b"}}})), Problem::Audience),
        (token_with(&json!({"typ": "application/Logout+JWT"}), &nothing), Problem::Event),
        (token(json!({"events": {"http://schemas.openid.net/event/backchannel-logout": {}}})), Problem::Event),
        (token(json!({"exp": NOW})), Problem::JustExpired),
        (token(json!({"exp": NOW - 31})), Problem::Expired),
        (token_with(&json!({"kid": "retired"}), &json!({"exp": 1})), Problem::Expired),
        (token(json!({"exp": -1e300})), Problem::Expired),
        (token(json!({"exp": null})), Problem::ExpiryMissing),
        (token(json!({"exp": "never"})), Problem::ExpiryMissing),
        (token(json!({"nbf": NOW + 6})), Problem::Early),
        (token(json!({"nbf": "soon"})), Problem::Early),
        (token(json!({"sub": ""})), Problem::SubjectMissing),
        (token(json!({"team": "blue"})), Problem::NoRule),
    ];
    for (token, problem) in cases {
        assert_eq!(log_in(&authenticator, &token).err(), Some(problem), "{:?}", OidcToken::decode(&token));
        let described = authenticator.describe_refused_token(&token, "", DenyReason::Oidc(problem));
        assert!(described.contains(ISSUER) && !described.contains(jwt::TOKEN_PREFIX), "{described}");
    }
    let accepted = [
        token(json!({"aud": ["other", "nats"], "nbf": NOW + 5, "exp": 1e300})),
        token_with(&json!({"kid": null}), &nothing) + "\n",
    ];
    for token in accepted {
        assert_eq!(log_in(&authenticator, &token).unwrap().login.authorized_user(), Some("ann"));
    }
}

#[test]
fn the_first_rule_whose_claims_all_match_decides() {
    let authenticator = compile(&config(vec![
        rule(&[("groups", "admins"), ("email_verified", "true")], "ADMINS"),
        rule(&[("kubernetes.io.serviceaccount.name", "billing")], "PODS"),
        rule(&[("scope", "write")], "WRITERS"),
        OidcRule { allowed_connection_types: vec![ConnectionType::Mqtt], ..rule(&[("level", "3")], "DEVICES") },
        rule(&[], "GUESTS"),
    ]));
    let account = |claims| log_in(&authenticator, &token(claims)).map(|grant| grant.account.to_string());
    for (claims, expected) in [
        (json!({"groups": ["staff", "admins"], "email_verified": true, "scope": "write"}), "ADMINS"),
        (json!({"groups": ["admins"], "email_verified": false}), "GUESTS"),
        (json!({"groups": "staff admins", "email_verified": true}), "GUESTS"),
        (json!({"kubernetes.io": {"serviceaccount": {"name": "billing"}}}), "PODS"),
        (json!({"scope": "read write"}), "WRITERS"),
    ] {
        assert_eq!(account(claims).as_deref(), Ok(expected));
    }
    assert_eq!(
        account(json!({"level": 3})),
        Err(OidcProblem::Rule { number: 4, problem: RuleProblem::ConnectionType })
    );
}

#[test]
fn claims_fill_templates_and_roles() {
    let publish = ["team.{{ claim(Groups) }}.{{subject()}}", "$ROLE.kv-write.{{claim(team)}}"];
    let rule = templates(&publish, &["jobs.* {{claim(team)}}"], &["team.{{claim(team)}}.>"]);
    let grant = log_in(&compile(&config(vec![rule])), &token(json!({"Groups": ["a", "b", "red"]}))).unwrap();
    let subjects = ["team.a.ann", "team.b.ann", "$KV.red.key", "team.c.ann", "team.red.ann", "$KV.x.key"];
    assert_eq!(
        subjects.map(|it| grant.permissions.may_publish(it.as_bytes())),
        [true, true, true, false, false, false]
    );
    let verdict = |queue: &[u8]| grant.permissions.may_subscribe(b"jobs.1", Some(queue));
    assert_eq!([verdict(b"red"), verdict(b"blue")], [SubscribeVerdict::Allowed, SubscribeVerdict::Denied]);
}

#[test]
fn a_claim_cannot_widen_its_template() {
    let refusal = |rule: OidcRule, team: &Value| {
        let (authenticator, token) = (compile(&config(vec![rule])), token(json!({"team": team})));
        let Err(refused @ OidcProblem::Rule { number: 1, problem }) = log_in(&authenticator, &token) else {
            panic!("{team}")
        };
        (problem, authenticator.describe_refused_token("", &token, DenyReason::Oidc(refused)))
    };
    let template = ["{{claim(team)}}.read.ORDERS"];
    for rule in
        [templates(&template, &["a"], &[]), templates(&["a"], &template, &[]), templates(&["a"], &["a"], &template)]
    {
        let unsafe_values = ["a.b", "*", ">", "a b", "a\tb", "a\r\nb", "a\u{a0}b", "a\0", "$ROLE", "$role", "$SYS", ""];
        for team in unsafe_values.into_iter().flat_map(|value| [json!(value), json!(["red", value])]) {
            let (problem, described) = refusal(rule.clone(), &team);
            assert!(problem == RuleProblem::ClaimUnsafe && described.contains("claim \"team\""), "{team}: {described}");
        }
        for team in [Value::Null, json!([]), json!({"a": "b"})] {
            assert_eq!(refusal(rule.clone(), &team).0, RuleProblem::ClaimMissing);
        }
    }
    for (template, team) in [
        ("${{claim(team)}}.read.ORDERS", json!("ROLE")),
        ("$ROLE.kv-read.{{claim(team)}}", json!("a:b")),
        ("{{claim(team)}}.{{claim(team)}}", json!(Vec::from_iter(0..100))),
    ] {
        assert_eq!(
            refusal(templates(&[template], &["a"], &[]), &team).0,
            RuleProblem::PermissionsInvalid,
            "{template}"
        );
    }
}

#[test]
fn a_reload_and_the_time_check_the_claims_again() {
    let grant = log_in(&compile(&config(vec![rule(&[], "A")])), &token(json!({}))).unwrap();
    let now = Now { wall: at(NOW), mono: Moment::default() };
    assert_eq!(grant.expires_at(now), Some(now.mono + Duration::from_mins(1)));
    let renew = |config: AuthConfig, seconds| compile(&config).renew_jwt(&grant, at(seconds)).unwrap();
    let narrower = renew(config(vec![templates(&["a"], &["a"], &[])]), NOW + 59);
    assert!(matches!(narrower, Renewal::Stays(new) if !new.permissions.may_publish(b"b")));
    assert!(matches!(renew(config(vec![rule(&[], "A")]), NOW + 60), Renewal::Denied(DenyReason::UserExpired)));
    assert!(matches!(renew(config(vec![rule(&[], "B")]), NOW), Renewal::Moved));
    for config in [config(vec![rule(&[("team", "blue")], "A")]), AuthConfig::default()] {
        assert!(matches!(renew(config, NOW), Renewal::Denied(DenyReason::Oidc(_))));
    }
}

#[test]
fn only_the_tokens_of_other_issuers_go_the_usual_way() {
    let (account, foreign) = (AccountName::new("A"), token(json!({"iss": "other"})));
    let callout =
        AuthCalloutConfig { issuer: String::new(), account, auth_users: vec![], xkey: None, allowed_accounts: vec![] };
    let authenticator = compile(&AuthConfig { callout: Some(callout), ..config(vec![rule(&[], "A")]) });
    assert!(matches!(decide(&authenticator, &foreign), Decision::NeedsCallout(_)));
    assert_eq!(log_in(&authenticator, &token(json!({"aud": "other"}))).err(), Some(OidcProblem::Audience));
    let user = log_in(&authenticator, &token(json!({}))).unwrap().permissions;
    assert!(!user.may_publish(CALLOUT_SUBJECT.as_bytes()) && !user.may_deliver(CALLOUT_SUBJECT.as_bytes(), None));

    let authenticator = compile(&AuthConfig { token: Some(foreign.as_str().into()), ..config(vec![rule(&[], "A")]) });
    assert_eq!(log_in(&authenticator, &foreign).unwrap().login, Login::Token);
    let alone = compile(&config(vec![rule(&[], "A")]));
    assert!(matches!(decide(&alone, ""), Decision::Denied(DenyReason::CredentialsMissing)));
    for other in ["opaque".to_owned(), format!("Bearer {foreign}"), "e30.e30.e30.e30.e30".to_owned()] {
        assert_eq!(log_in(&alone, &other).err(), Some(OidcProblem::NotJwt));
    }
    let behind_proxy = compile(&AuthConfig { proxy_required: true, ..config(vec![rule(&[], "A")]) });
    assert!(matches!(decide(&behind_proxy, &token(json!({}))), Decision::Denied(DenyReason::ProxyRequired)));
}

#[test]
fn only_keys_for_signatures_are_used() {
    let short = json!({"kty": "RSA", "n": BASE64URL_NOPAD.encode(&[255; 128]), "e": "AQAB"});
    let others = [json!({"use": "enc"}), json!({"key_ops": ["encrypt"]}), json!({"kty": "oct", "k": "AQAB"}), short];
    assert!(key_set(&others.map(|changes| with(jwk(1), &changes))).is_empty());
    let token = OidcToken::decode(&token(json!({}))).unwrap();
    assert_eq!(KeySet::default().verify(&token), Err(OidcProblem::KeysUnavailable));
    assert_eq!(key_set(&[with(jwk(1), &json!({"alg": "RS256"}))]).verify(&token), Err(OidcProblem::Signature));
    assert_eq!(key_set(&[with(jwk(1), &json!({"kid": null, "use": "sig"}))]).verify(&token), Ok(()));
}

#[test]
fn keys_come_only_from_the_issuer_and_over_protected_connections() {
    assert_eq!(discovery_url("https://a/b/"), "https://a/b/.well-known/openid-configuration");
    let document = br#"{"issuer": "https://a", "jwks_uri": "https://b/keys"}"#;
    assert_eq!(discovered_keys_url(document, "https://a").as_deref(), Ok("https://b/keys"));
    assert_eq!(discovered_keys_url(document, "https://a/"), Err(KeyError::OtherIssuer { got: "https://a".into() }));
    for url in [
        "https://a",
        "http://localhost",
        "http://localhost:1/a",
        "http://127.0.0.1?a",
        "http://[::1]:1",
        "http://[::1]",
    ] {
        assert!(is_protected_url(url), "{url}");
    }
    for url in [
        "a",
        "http://a",
        "http://localhost.a",
        "http://localhost1",
        "http://localhost:1@a",
        "http://10.0.0.1/localhost",
    ] {
        assert!(!is_protected_url(url), "{url}");
    }
}

#[test]
fn logins_cannot_flood_an_issuer_and_failures_keep_its_keys() {
    let mut cache = KeyCache::new(&KeySource::Discovery);
    // Returns the seconds in which loads begin.
    let mut run = |seconds: std::ops::Range<u64>, has_logins: bool, loaded: Result<KeySet, String>| {
        let mut loads = Vec::new();
        for second in seconds {
            let now = Now { wall: at(NOW), mono: Moment::default() + Duration::from_secs(second) };
            while cache.begin_if_due(now.mono) || (has_logins && cache.begin_for_login(now.mono)) {
                assert!(!cache.begin() && !cache.begin_for_login(now.mono));
                cache.handle_loaded(loaded.clone(), now);
                loads.push(second);
            }
        }
        (loads, cache.keys().len(), cache.error().is_some())
    };
    assert_eq!(run(0..301, false, Ok(key_set(&[jwk(1)]))), (vec![0, 300], 1, false));
    assert_eq!(run(301..390, true, Ok(key_set(&[jwk(1), jwk(2)]))), (vec![301, 331, 361], 2, false));
    assert_eq!(run(390..760, false, Err("down".into())), (vec![661, 662, 664, 668, 676, 692, 722, 752], 2, true));
    assert_eq!(run(760..790, false, Ok(KeySet::default())), (vec![782], 0, true));
}

#[test]
fn only_keys_that_are_newer_than_a_token_refuse_its_key_for_good() {
    let token = OidcToken::decode(&token(json!({"iat": NOW}))).unwrap();
    let login = PendingToken { token, connection_type: ConnectionType::Standard, came_by_proxy: false };
    let is_passing = |problem, loaded| {
        let decision = login.with_earlier_keys(Decision::Denied(DenyReason::Oidc(problem)), Some(at(loaded)));
        matches!(decision, Decision::Denied(reason) if reason.is_passing())
    };
    assert_eq!([NOW - 9, NOW + 600, NOW + 601].map(|at| is_passing(OidcProblem::KeyUnknown, at)), [true, true, false]);
    assert!(!is_passing(OidcProblem::Signature, NOW - 9));
}

#[test]
fn the_forms_of_cognito_zitadel_and_spiffe_are_read() {
    let mut cognito = config(vec![rule(&[], "A")]);
    let access = |client: &str| token(json!({"aud": null, "client_id": client}));
    assert_eq!(log_in(&compile(&cognito), &access("nats")).err(), Some(OidcProblem::Audience));
    cognito.oidc[0].audience_claim = Some("client_id".to_owned());
    let tokens = [access("nats"), access("other"), token(json!({}))];
    assert_eq!(tokens.map(|it| log_in(&compile(&cognito), &it).is_ok()), [true, false, false]);

    let zitadel = compile(&config(vec![rule(&[("roles", "staff")], "A")]));
    let admits = |roles: Value| log_in(&zitadel, &token(json!({"roles": roles}))).is_ok();
    assert!(admits(json!({"staff": {"1": "acme"}})) && admits(json!([{"staff": {"1": "acme"}}])));
    for roles in [json!({"guest": {"staff": "staff"}}), json!({"staff": false}), json!({"staff": {"is": false}})] {
        assert!(!admits(roles));
    }
    assert_eq!(["jwt-svid", "x509-svid"].map(|it| key_set(&[with(jwk(1), &json!({"use": it}))]).len()), [1, 0]);
}

#[test]
fn an_encoded_claim_is_one_token_that_no_other_value_has() {
    let authenticator = compile(&config(vec![templates(&["of.{{encoded(sub)}}"], &["a"], &[])]));
    let pairs =
        [("ann.lee", "ann=2Elee"), ("ann=2Elee", "ann=3D2Elee"), ("ann_lee", "ann_lee"), ("> ä", "=3E=20=C3=A4")];
    for (user, own) in pairs {
        let grant = log_in(&authenticator, &token(json!({"sub": user}))).unwrap();
        for (_, other) in pairs {
            assert_eq!(grant.permissions.may_publish(format!("of.{other}").as_bytes()), other == own, "{user}");
        }
    }
}

#[test]
fn a_key_set_is_read_as_editors_save_it() {
    let text = json!({"keys": [jwk(1)]}).to_string();
    assert_eq!(KeySet::decode(format!("\u{feff}{text}").as_bytes()).unwrap().len(), 1);
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert!(KeySet::decode(&utf16).is_err_and(|error| error.to_string().contains("UTF-8")));
}
