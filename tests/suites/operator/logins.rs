//! Which users are accepted, and with which rights.

use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{Implementation, Peer, ReservedPort, Stream, on_both, on_ours};

use crate::operator::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::operator::tokens::{Operator, User, account_keys, base64, merged, now, sign, user};
use crate::operator::{OURS, PATIENCE, eventually, other, start};

#[test]
fn valid_and_invalid_claims() {
    let (operator, [a, signer, unknown, foreign, expired, strict, full, invalid]) = (Operator::new(), account_keys());
    let accounts = [
        operator.account(&a, json!({"signing_keys": [signer.public_key()], "revocations": {"*": 500}})),
        Operator::new().account(&foreign, json!({})),
        operator.account(&expired, json!({"exp": 5})),
        operator.account(&strict, json!({"limits": {"disallow_bearer": true}})),
        operator.account(&full, json!({"limits": {"conn": 0}})),
        operator.account(&invalid, json!({"limits": {"exports": 0}, "exports": [{"subject": "a", "type": "stream"}]})),
    ];
    let hour = |offset: i64| format!("{:02}:00:00", (now() / 3600 + offset) % 24);
    let hours = |start, end| json!({"times": [{"start": hour(start), "end": hour(end)}], "times_location": "UTC"});
    let cases = [
        (&a, json!({}), ACCEPTED),
        (&a, json!({"iat": 500}), REJECTED),
        (&a, json!({"iat": 501, "exp": now() + 9999}), ACCEPTED),
        (&a, json!({"exp": 5}), REJECTED),
        (&a, json!({"nbf": now() + 9999}), REJECTED),
        (&a, json!({"version": 3}), REJECTED),
        (&a, json!({"type": "activation"}), REJECTED),
        (&a, json!({"proxy_required": true}), REJECTED),
        (&a, json!({"src": ["10.0.0.0/8", "127.0.0.0/31"]}), ACCEPTED),
        (&a, json!({"Src": "127.0.0.2/31,::1/128"}), REJECTED),
        (&a, json!({"src": ["127.0.0.0/8", "x"]}), REJECTED),
        (&a, hours(-2, 2), ACCEPTED),
        (&a, hours(2, -2), REJECTED),
        (&a, json!({"times_location": "No/Where"}), REJECTED),
        (&a, json!({"allowed_connection_types": ["standard", "FUTURE"]}), ACCEPTED),
        (&a, json!({"allowed_connection_types": ["LEAFNODE", "FUTURE"]}), REJECTED),
        (&a, json!({"pub": {"deny": ["a..b"]}}), REJECTED),
        (&a, json!({"pub": {"allow": ["a q"]}}), REJECTED),
        (&a, json!({"issuer_account": "../a"}), REJECTED),
        (&signer, json!({"issuer_account": a.public_key()}), ACCEPTED),
        (&signer, json!({}), REJECTED),
        (&unknown, json!({"issuer_account": a.public_key()}), REJECTED),
        (&unknown, json!({"iss": a.public_key()}), REJECTED),
        (&operator.key, json!({"issuer_account": a.public_key()}), REJECTED),
        (&foreign, json!({}), REJECTED),
        (&expired, json!({}), REJECTED),
        (&invalid, json!({}), REJECTED),
        (&strict, json!({"bearer_token": true}), REJECTED),
        (&full, json!({}), "-ERR 'maximum account active connections exceeded'"),
    ];
    on_ours(|implementation| {
        let server = start(implementation, &operator.config("resolver: MEMORY", &accounts))?;
        for (index, (issuer, claims, expected)) in cases.iter().enumerate() {
            assert_eq!(outcome(&server, &user(issuer, claims.clone()))?, *expected, "{index}: {claims}");
        }
        let (plain, bearer) = (user(&a, json!({})).jwt, user(&a, json!({"bearer_token": true})).jwt);
        for (jwt, expected) in [("", REJECTED), ("a.b.c", REJECTED), (&plain, REJECTED), (&bearer, ACCEPTED)] {
            assert_eq!(Client::begin(&server, None, json!({"jwt": jwt}))?.line()?, expected);
        }
        let key = KeyPair::new_user();
        assert_eq!(outcome(&server, &User { key: key.clone(), jwt: plain })?, REJECTED);
        let old =
            base64(json!({"type": "user", "iss": a.public_key(), "sub": key.public_key(), "iat": 999}).to_string());
        let jwt =
            format!("{}.{old}.{}", base64(r#"{"typ":"jwt","alg":"ed25519"}"#), base64(a.sign(old.as_bytes()).unwrap()));
        assert_eq!(Client::login(&server, &User { key, jwt })?.run("SUB a 1\r\n")?, "", "version 1");
        assert!(!server.log().contains(&bearer));
        Ok(())
    });
}

#[test]
fn a_browser_sends_its_jwt_in_a_cookie() {
    let (operator, [a]) = (Operator::new(), account_keys());
    let bearer = |types: &[&str]| user(&a, json!({"bearer_token": true, "allowed_connection_types": types})).jwt;
    let cases = [
        (bearer(&["WEBSOCKET"]), String::new(), ACCEPTED),
        (bearer(&["STANDARD"]), String::new(), REJECTED),
        (user(&a, json!({})).jwt, String::new(), REJECTED),
        ("a.b.c".to_owned(), bearer(&[]), ACCEPTED),
    ];
    let accounts = [operator.account(&a, json!({}))];
    on_ours(|implementation| {
        let port = ReservedPort::new()?;
        let block = format!("listen: \"{}\", no_tls: true, jwt_cookie: id, handshake_timeout: \"60s\"", port.address());
        let _server =
            start(implementation, &operator.config(&format!("resolver: MEMORY\nwebsocket {{ {block} }}"), &accounts))?;
        for (cookie, jwt, expected) in &cases {
            let stream = Stream::connect(port.address())?.into_websocket("/", &format!("Cookie: id={cookie}\r\n"))?;
            let mut client = Client(Peer::over(stream, port.address()));
            client.0.set_patience(PATIENCE);
            client.0.begin_login(&json!({"verbose": false, "jwt": jwt}).to_string())?;
            assert_eq!(client.line()?, *expected);
        }
        Ok(())
    });
}

#[test]
fn permissions_templates_and_limits() {
    let (operator, [a, scoped]) = (Operator::new(), account_keys());
    let template =
        json!({"pub": {"allow": ["{{account-name()}}.{{tag(team)}}.{{name()}}"], "deny": ["*.{{tag(not)}}.*"]}});
    let scope = json!({"kind": "user_scope", "key": scoped.public_key(), "template": template});
    let account =
        [operator.account(&a, json!({"signing_keys": [scope], "default_permissions": {"pub": {"deny": ["x"]}}}))];
    let of_scope = |claims| {
        user(
            &scoped,
            merged(json!({"name": "ann", "issuer_account": a.public_key(), "subs": 0, "payload": 0}), &claims),
        )
    };
    on_ours(|implementation| {
        let server = start(implementation, &operator.config("resolver: MEMORY", &account))?;
        assert!(!Client::of(&server, &a)?.may_publish("x")?);
        let mut client =
            Client::login(&server, &user(&a, json!({"name": "bob", "pub": {"deny": ["y"]}, "subs": 1, "payload": 2})))?;
        assert!(client.may_publish("x")? && !client.may_publish("y")?);
        let connz = server.monitor("/connz?auth=1")?.json()?;
        let shown = connz["connections"].as_array().unwrap().last().unwrap();
        assert_eq!((&shown["name_tag"], &shown["issuer_key"]), (&json!("acme"), &json!(a.public_key())));
        assert!(client.run("SUB a 1\r\nSUB b 2\r\n")?.contains("maximum subscriptions exceeded"));
        client.publish("b", b"123")?;
        assert_eq!(client.line()?, "-ERR 'Maximum Payload Violation'");

        let mut client = Client::login(&server, &of_scope(json!({"tags": ["team:a", "team:b", "team:c", "not:c"]})))?;
        for (subject, expected) in
            [("acme.a.ann", true), ("acme.b.ann", true), ("acme.c.ann", false), ("acme.a.bob", false)]
        {
            assert_eq!(client.may_publish(subject)?, expected, "{subject}");
        }
        assert!(!Client::login(&server, &of_scope(json!({"tags": ["not:c"]})))?.may_publish("anything")?);
        assert_eq!(outcome(&server, &of_scope(json!({"tags": ["team:a"]})))?, REJECTED);
        assert_eq!(outcome(&server, &of_scope(json!({"tags": ["not:c"], "subs": -1})))?, REJECTED);
        Ok(())
    });
}

#[test]
fn events_and_connz_show_a_jwt_unless_it_is_a_bearer_token() {
    on_ours(|implementation| {
        let (operator, [a, scoped]) = (Operator::new(), account_keys());
        let scope = json!({"kind": "user_scope", "key": scoped.public_key(), "template": {"bearer_token": true}});
        let account = [operator.account(&a, json!({"signing_keys": [scope]}))];
        let server = start(implementation, &operator.config("resolver: MEMORY", &account))?;
        let mut admin = operator.admin(&server)?;
        admin
            .run(&format!("SUB $SYS.ACCOUNT.{0}.CONNECT 1\r\nSUB $SYS.ACCOUNT.{0}.DISCONNECT 2\r\n", a.public_key()))?;
        let mut of_event = || -> support::Result<Value> {
            Ok(serde_json::from_slice::<Value>(&admin.0.read_message()?.payload).unwrap()["client"].take())
        };
        let of_scope = json!({"issuer_account": a.public_key(), "subs": 0, "payload": 0});
        let users = [(&a, json!({}), false), (&a, json!({"bearer_token": true}), true), (&scoped, of_scope, true)];
        // nats-server shows bearer tokens in its events.
        for (issuer, claims, is_secret) in
            users.into_iter().filter(|(.., is_secret)| implementation == OURS || !is_secret)
        {
            let user = user(issuer, claims);
            let (client, mut connected) = (Client::login(&server, &user)?, of_event()?);
            let listed = |state: &str| -> support::Result<Value> {
                let connz = server.monitor(&format!("/connz?auth=1&state={state}&cid={}", connected["id"]))?.json()?;
                Ok(connz["connections"][0].clone())
            };
            let open = listed("open")?;
            drop(client);
            let disconnected = of_event()?;
            eventually("the closed connection", || Ok(listed("closed")?.is_object()))?;
            let closed = listed("closed")?;
            for shown in [connected.take(), open, disconnected, closed] {
                assert!(shown.is_object());
                assert_eq!(shown["jwt"].as_str(), (!is_secret).then_some(user.jwt.as_str()), "{shown}");
            }
        }
        admin.run("UNSUB 2\r\nSUB $SYS.SERVER.*.CLIENT.AUTH.ERR 3\r\n")?;
        for is_secret in [false, true].into_iter().filter(|is_secret| implementation == OURS || !is_secret) {
            let expired = user(&a, json!({"exp": 1, "bearer_token": is_secret}));
            assert_eq!(outcome(&server, &expired)?, REJECTED);
            assert_eq!(String::from_utf8_lossy(&admin.0.read_message()?.payload).contains(&expired.jwt), !is_secret);
        }
        Ok(())
    });
}

#[test]
fn strict_operators_pinned_accounts_and_the_sentinel() {
    let ([first, strict, signer], [a, b, unpinned, key]) = ([(); 3].map(|()| Operator::new()), account_keys());
    let second = sign(
        &strict.key,
        "operator",
        &strict.key.public_key(),
        json!({"strict_signing_key_usage": true, "signing_keys": [signer.key.public_key()]}),
    );
    let keys = json!({"signing_keys": [key.public_key()]});
    let accounts = [signer.account(&a, keys.clone()), strict.account(&b, keys), first.account(&unpinned, json!({}))];
    let sentinel = user(&key, json!({"issuer_account": a.public_key(), "bearer_token": true})).jwt;
    let rest = format!(
        "resolver: MEM\ndefault_sentinel: {sentinel:?}\nresolver_pinned_accounts: {:?}\nsystem_account: {}",
        [a.public_key(), b.public_key()],
        first.system.public_key()
    );
    let config =
        first.config(&rest, &accounts).replace(&format!("{:?}", first.jwt), &format!("{:?}", [&first.jwt, &second]));
    on_ours(|implementation| {
        let server = start(implementation, &config)?;
        first.admin(&server)?;
        let mut client = Client::begin(&server, None, json!({}))?.accepted()?;
        assert_eq!(client.json("$SYS.REQ.USER.INFO", "")?["data"]["account"], a.public_key());
        for (issuer, account) in [(&a, &a), (&key, &b), (&unpinned, &unpinned)] {
            assert_eq!(outcome(&server, &user(issuer, json!({"issuer_account": account.public_key()})))?, REJECTED);
        }
        Ok(())
    });
}

#[test]
fn a_leafnode_logs_in_and_is_revoked() {
    on_both(|implementation| {
        let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
        let rest = format!("resolver: MEM\nleafnodes {{ listen: \"{}\" }}", port.address());
        let hub = start(implementation, &operator.config(&rest, &[operator.account(&a, json!({}))]))?;
        let leaf = user(&a, json!({"allowed_connection_types": ["LEAFNODE"]}));
        let file = write_credentials(&hub, &leaf);
        let spoke = start(
            other(implementation),
            &format!("leafnodes {{ remotes: [{{ url: \"nats://{}\", credentials: {file:?} }}] }}", port.address()),
        )?;
        eventually("the leafnode", || Ok(hub.monitor("/leafz")?.json()?["leafnodes"] == 1))?;
        let (mut receiver, mut sender) = (Client::of(&hub, &a)?, Client::begin(&spoke, None, json!({}))?.accepted()?);
        receiver.run("SUB a 1\r\n")?;
        eventually("a message", || Ok(sender.may_publish("a")? && receiver.run("")?.contains("MSG a")))?;
        operator.admin(&hub)?.push(&operator.account(&a, json!({"revocations": {leaf.key.public_key(): now()}})))?;
        eventually("the revocation", || Ok(hub.monitor("/leafz")?.json()?["leafnodes"] == 0))
    });
}

#[test]
fn a_leafnode_keeps_its_responses_to_the_payload_limit_of_its_account() -> support::Result<()> {
    let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let limited = |payload: u64| operator.account(&a, json!({"limits": {"payload": payload}}));
    let rest = format!("resolver: MEM\nleafnodes {{ listen: \"{}\" }}", port.address());
    let hub = start(Implementation::NatsRs, &operator.config(&rest, &[limited(50)]))?;
    let file = write_credentials(&hub, &user(&a, json!({})));
    let remote = format!("{{ url: \"nats://{}\", credentials: {file:?} }}", port.address());
    let jetstream = "jetstream { store_dir: \"@DIR@/store\", domain: edge }";
    let spoke = start(Implementation::NatsRs, &format!("{jetstream}\nleafnodes {{ remotes: [{remote}] }}"))?;
    let mut client = Client::of(&hub, &a)?;
    client.run("SUB inbox 1\r\n")?;
    let request = "PUB $JS.edge.API.INFO inbox 0\r\n\r\n";
    eventually("the loss is logged", || {
        client.run(request)?;
        Ok(spoke.log().contains("exceed the max_payload of a hub"))
    })?;
    operator.admin(&hub)?.push(&limited(5000))?;
    eventually("a response", || Ok(client.run(request)?.contains("account_info_response")))?;
    assert_eq!(hub.log().matches("Leafnode connection created for account").count(), 1, "{}", hub.log());
    Ok(())
}

/// Writes the credentials file of a user into the directory of a server.
fn write_credentials(server: &support::Server, user: &User) -> std::path::PathBuf {
    let file = server.folder().join("leaf.creds");
    let block = |name, text: &str| format!("-----BEGIN {name}-----\n{text}\n------END {name}------\n\n");
    let text = block("NATS USER JWT", &user.jwt) + &block("USER NKEY SEED", &user.key.seed().unwrap());
    std::fs::write(&file, text).unwrap();
    file
}
