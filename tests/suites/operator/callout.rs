//! Auth callout; the test is the service.

use nkeys::{KeyPair, XKey};
use serde_json::{Value, json};
use support::{Certificate, ReservedPort, Result, TestAuthority, on_both, on_ours};

use crate::operator::client::{ACCEPTED, Client, REJECTED};
use crate::operator::tokens::{Operator, account_keys, claims_of, merged, now, sign, user};
use crate::operator::{OURS, cluster, eventually, other, start};

struct Service {
    client: Client,
    xkey: Option<XKey>,
}

impl Service {
    fn new(mut client: Client, xkey: Option<XKey>) -> Result<Self> {
        assert!(!client.may_publish("$SYS.REQ.USER.AUTH")?);
        client.run("SUB $SYS.REQ.USER.AUTH 1\r\n")?;
        Ok(Self { client, xkey })
    }

    /// Responds to the next request, and returns it.
    fn respond(&mut self, response: impl FnOnce(&Value) -> String) -> Result<Value> {
        let message = self.client.0.read_message()?;
        let keys =
            self.xkey.as_ref().map(|own| (own, XKey::from_public_key(message.header("Nats-Server-Xkey")).unwrap()));
        let token =
            keys.as_ref().map_or(message.payload.clone(), |(own, server)| own.open(&message.payload, server).unwrap());
        let request = claims_of(std::str::from_utf8(&token).unwrap());
        assert_eq!(
            [&request["aud"], &request["iss"]],
            [&json!("nats-authorization-request"), &request["nats"]["server_id"]["id"]]
        );
        let response = response(&request).into_bytes();
        self.client.publish(
            &message.reply,
            &keys.map_or(response.clone(), |(own, server)| own.seal(&response, &server).unwrap()),
        )?;
        Ok(request)
    }
}

fn response(request: &Value, (signer, claims): (&KeyPair, Value), (issuer, user): (&KeyPair, Value)) -> String {
    let key = request["nats"]["user_nkey"].as_str().unwrap();
    sign(
        signer,
        "authorization_response",
        key,
        merged(json!({"aud": request["iss"], "jwt": sign(issuer, "user", key, user)}), &claims),
    )
}

fn config(issuer: &KeyPair, timeout: u32, settings: &str) -> String {
    let accounts =
        ["AUTH", "APP", "OWN"].map(|name| format!("{name} {{ users: [{{ user: {name}, password: p }}] }}\n")).concat();
    let callout = format!(
        "issuer: {}, account: AUTH, auth_users: [AUTH], allowed_accounts: [APP, AUTH]\n{settings}",
        issuer.public_key()
    );
    format!("accounts {{ {accounts} }}\nauthorization {{ timeout: {timeout}, auth_callout {{ {callout} }} }}\n")
}

#[test]
fn a_response_may_have_roles() -> Result<()> {
    let [issuer] = account_keys();
    let server = start(OURS, &config(&issuer, 60, ""))?;
    let begin = |user| Client::begin(&server, None, json!({"user": user, "pass": "p"}));
    let mut service = Service::new(begin("AUTH")?.accepted()?, None)?;
    let mut login = |role: &str| {
        let (client, claims) = (begin("ann")?, json!({"aud": "APP", "pub": {"allow": [role]}}));
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, claims))).map(|_| client)
    };
    let mut client = login("$ROLE.kv-write.B")?.accepted()?;
    assert!(client.may_publish("$KV.B.key")? && !client.may_publish("$KV.C.key")?);
    assert_eq!(login("$ROLE.kv-write.B.key")?.line()?, REJECTED);
    server.wait_for_log("the role takes one bucket and no key")
}

#[test]
fn only_the_service_gets_the_logins_of_others() -> Result<()> {
    let ([issuer], port) = (account_keys(), ReservedPort::new()?);
    let config = format!(
        r#"jetstream {{ store_dir: "@DIR@/store" }}
        accounts {{
          AUTH {{ jetstream: enabled, users: [{{ user: auth, password: p }}], exports: [{{ stream: ">" }}] }}
          WIDE {{ imports: [{{ stream: {{ account: AUTH, subject: ">" }}, prefix: seen }}] }}
        }}
        authorization {{ timeout: 60, auth_callout {{ issuer: {}, account: AUTH, auth_users: [auth] }} }}
        leafnodes {{ listen: "{}", authorization {{ user: leaf, password: p, account: AUTH, timeout: 60 }} }}"#,
        issuer.public_key(),
        port.address()
    );
    let hub = start(OURS, &config)?;
    let spoke = start(OURS, &format!("leafnodes {{ remotes: [{{ url: \"nats://leaf:p@{}\" }}] }}", port.address()))?;
    let begin = |user| Client::begin(&hub, None, json!({"user": user, "pass": "p"}));
    let mut service = Service::new(begin("auth")?.accepted()?, None)?;
    // The name of an auth user in a response does not make its client one.
    let mut login = |account: &str| {
        let (client, claims) = (begin("ann")?, json!({"aud": account, "name": "auth"}));
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, claims)))?;
        client.accepted()
    };
    let mut owner = login("AUTH")?;
    let stream = json!({"name": "S", "subjects": ["$SYS.REQ.USER.AUTH", "$SYS._INBOX.>", "end"], "no_ack": true});
    assert_eq!(owner.json("$JS.API.STREAM.CREATE.S", &stream.to_string())?["error"], Value::Null);
    let mut watchers = [login("AUTH")?, login("WIDE")?, Client::begin(&spoke, None, json!({}))?.accepted()?];
    for watcher in &mut watchers {
        watcher.run("SUB > 1\r\n")?;
    }
    eventually("the leafnode's interest", || {
        Ok(hub.monitor("/leafz?subs=1")?.text().replace("\\u003e", ">").contains("\">\""))
    })?;

    login("WIDE")?;
    owner.publish("end", b"")?;
    for watcher in &mut watchers {
        loop {
            let subject = watcher.0.read_message()?.subject;
            assert!(!subject.contains("USER.AUTH") && !subject.contains("$SYS._INBOX"), "{subject}");
            if subject.ends_with("end") {
                break;
            }
        }
    }
    let mut first = Value::Null;
    eventually("a stored message", || {
        first = owner.json("$JS.API.STREAM.MSG.GET.S", r#"{"seq": 1}"#)?["message"].take();
        Ok(first.is_object())
    })?;
    assert_eq!(first["subject"], "end");

    // The server would publish this response on the subject of requests.
    owner.run("PUB $JS.API.INFO $SYS.REQ.USER.AUTH 0\r\n\r\n")?;
    owner.json("$JS.API.INFO", "")?;
    assert_eq!(service.client.run("")?, "");
    Ok(())
}

#[test]
fn a_response_may_limit_the_connection_types() -> Result<()> {
    let [issuer] = account_keys();
    let server = start(OURS, &config(&issuer, 60, ""))?;
    let begin = |user| Client::begin(&server, None, json!({"user": user, "pass": "p"}));
    let mut service = Service::new(begin("AUTH")?.accepted()?, None)?;
    let mut login = |kind: &str| {
        let (client, claims) = (begin("ann")?, json!({"aud": "APP", "allowed_connection_types": [kind]}));
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, claims))).map(|_| client)
    };
    assert_eq!(login("WEBSOCKET")?.line()?, REJECTED);
    login("STANDARD")?.accepted().map(drop)
}

#[test]
fn the_tags_of_a_response_limit_the_user_that_it_names() -> Result<()> {
    let [issuer] = account_keys();
    let server = start(OURS, &config(&issuer, 60, ""))?;
    let mut service =
        Service::new(Client::begin(&server, None, json!({"user": "AUTH", "pass": "p"}))?.accepted()?, None)?;
    let mut login = |name: &str, tag: &str| {
        let client = Client::begin(&server, None, json!({"auth_token": "t"}))?;
        let claims = json!({"aud": "APP", "name": name, "tags": [tag]});
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, claims))).map(|_| client)
    };
    let _open = ["ann", "bob", "", ""].map(|name| login(name, "max_connections:1").unwrap().accepted().unwrap());
    assert!(login("ann", "max_connections:1")?.line()?.contains("maximum account active connections"));
    assert_eq!(login("eve", "msgs_per_second:many")?.line()?, REJECTED);
    login("eve", "bytes_per_second:1")?.accepted()?.publish("a", &[0; 100])?;
    server.wait_for_log("a tag of the user has an invalid limit")?;
    server.wait_for_log("the user's bytes_per_second of 1")
}

#[test]
fn only_the_right_response_is_accepted() {
    on_ours(|implementation| {
        let [issuer, forger] = account_keys();
        let server = start(implementation, &config(&issuer, 60, ""))?;
        let begin = |user, pass| Client::begin(&server, None, json!({"user": user, "pass": pass, "name": "n"}));
        assert_eq!([begin("AUTH", "wrong")?.line()?, begin("OWN", "p")?.line()?], [REJECTED, ACCEPTED]);
        let mut service = Service::new(begin("AUTH", "p")?.accepted()?, None)?;
        let (client, app) = (begin("ann", "sesame")?, json!({"aud": "APP", "name": "Ann", "pub": {"deny": ["x"]}}));
        let accept = |request: &Value| response(request, (&issuer, json!({})), (&issuer, app.clone()));
        let mut first = service.respond(accept)?;
        assert_eq!(first["nats"]["connect_opts"], json!({"user": "ann", "pass": "sesame", "name": "n", "protocol": 0}));
        first["nats"]["client_info"]["id"] = json!(1);
        assert_eq!(
            first["nats"]["client_info"],
            json!({"host": "127.0.0.1", "id": 1, "user": "ann", "name": "n", "kind": "Client", "type": "nats"})
        );
        let mut client = client.accepted()?;
        let info = client.json("$SYS.REQ.USER.INFO", "")?;
        assert_eq!([&info["data"]["user"], &info["data"]["account"]], ["Ann", "APP"]);
        assert!(!client.may_publish("x")?);
        let cases = [
            (json!({"error": "no", "jwt": ""}), &issuer, json!({})),
            (json!({"aud": KeyPair::new_server().public_key()}), &issuer, json!({})),
            (json!({"exp": 5}), &issuer, json!({})),
            (json!({"jwt": claims_of(&accept(&first))["nats"]["jwt"]}), &issuer, json!({})),
            (json!({}), &forger, json!({})),
            (json!({}), &forger, json!({"issuer_account": issuer.public_key()})),
            (json!({}), &issuer, json!({"aud": "NONE"})),
            (json!({}), &issuer, json!({"exp": 5})),
        ];
        for (index, (outer, key, inner)) in cases.into_iter().enumerate() {
            let mut client = begin("APP", "p")?;
            service.respond(|request| response(request, (&issuer, outer), (key, merged(app.clone(), &inner))))?;
            assert_eq!(client.line()?, REJECTED, "{index}");
        }
        for replayed in [accept(&first), String::new()] {
            let mut client = begin("ann", "sesame")?;
            service.respond(|_| replayed)?;
            assert_eq!(client.line()?, REJECTED);
        }
        let elsewhere = (implementation == OURS).then(|| (&issuer, json!({"src": ["10.0.0.0/8"]})));
        for (signer, inner) in [(&forger, json!({}))].into_iter().chain(elsewhere) {
            let mut client = begin("ann", "sesame")?;
            service
                .respond(|request| response(request, (signer, json!({})), (&issuer, merged(app.clone(), &inner))))?;
            assert_eq!(client.line()?, REJECTED);
        }
        assert!(!server.log().contains("sesame"));
        Ok(())
    });
}

#[test]
fn without_a_response_the_client_is_rejected() {
    on_ours(|implementation| {
        let server = start(implementation, &config(&KeyPair::new_account(), 1, ""))?;
        assert!(Client::begin(&server, None, json!({"user": "APP", "pass": "p"}))?.line()?.starts_with("-ERR 'Auth"));
        Ok(())
    });
}

#[test]
fn encrypted_requests_cross_a_route() {
    on_both(|implementation| {
        let ([issuer], xkey, port) = (account_keys(), XKey::new(), ReservedPort::new()?);
        let [seed, joining] =
            cluster(&port).map(|cluster| cluster + &config(&issuer, 60, &format!("xkey: {}", xkey.public_key())));
        let (remote, server) = (start(other(implementation), &seed)?, start(implementation, &joining)?);
        let mut service =
            Service::new(Client::begin(&remote, None, json!({"user": "AUTH", "pass": "p"}))?.accepted()?, Some(xkey))?;
        eventually("the route", || Ok(server.monitor("/routez?subs=1")?.text().contains("USER.AUTH")))?;
        let client = Client::begin(&server, None, json!({"auth_token": "t"}))?;
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, json!({"aud": "APP"}))))?;
        client.accepted().map(drop)
    });
}

#[test]
fn an_account_delegates_its_logins() {
    on_ours(|implementation| {
        let (operator, [auth, app, third]) = (Operator::new(), account_keys());
        let (own, sentinel) = (user(&auth, json!({})), user(&auth, json!({"name": "sentinel"})));
        let callout =
            json!({"authorization": {"auth_users": [own.key.public_key()], "allowed_accounts": [app.public_key()]}});
        let accounts =
            [operator.account(&auth, callout), operator.account(&app, json!({})), operator.account(&third, json!({}))];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let mut service = Service::new(Client::login(&server, &own)?, None)?;
        let mut attempt = |signer, issuer, claims| {
            let client = Client::begin(&server, Some(&sentinel), json!({}))?;
            let request = service.respond(|request| response(request, (signer, json!({})), (issuer, claims)))?;
            assert_eq!(
                [&request["nats"]["connect_opts"]["jwt"], &request["nats"]["client_info"]["name_tag"]],
                [&sentinel.jwt[..], "sentinel"]
            );
            Result::Ok(client)
        };
        assert_eq!(attempt(&auth, &third, json!({}))?.line()?, REJECTED);
        assert_eq!(attempt(&third, &app, json!({}))?.line()?, REJECTED);
        assert_eq!(attempt(&auth, &auth, json!({"issuer_account": app.public_key()}))?.line()?, REJECTED);
        let mut client = attempt(&auth, &app, json!({}))?.accepted()?;
        assert_eq!(client.json("$SYS.REQ.USER.INFO", "")?["data"]["account"], app.public_key());
        operator.admin(&server)?.push(&operator.account(&app, json!({"revocations": {"*": now()}})))?;
        assert_eq!(client.line()?, "-ERR 'User Authentication Revoked'");
        Ok(())
    });
}

#[test]
fn a_late_response_helps_no_later_client() {
    let [issuer] = account_keys();
    let server = start(OURS, &config(&issuer, 1, "")).unwrap();
    let begin = |user: &str| Client::begin(&server, None, json!({"user": user, "pass": "p"}));
    // On a busy machine, the service may itself be too slow for the timeout.
    let mut service = support::wait_until("the service", crate::operator::PATIENCE, || {
        Ok(begin("AUTH").ok().and_then(|mut client| (client.line().ok()? == ACCEPTED).then_some(client)))
    })
    .unwrap();
    service.run("SUB $SYS.REQ.USER.AUTH 1\r\n").unwrap();
    let mut rejected = |late: Option<(String, String)>| {
        let mut client = begin("ann")?;
        if let Some((reply, response)) = late {
            service.publish(&reply, response.as_bytes())?;
        }
        if client.line().is_ok_and(|line| line == REJECTED) { service.0.read_message().map(Some) } else { Ok(None) }
    };
    let first = support::wait_until("a timeout", crate::operator::PATIENCE, || rejected(None)).unwrap();
    let request = claims_of(std::str::from_utf8(&first.payload).unwrap());
    let late = (first.reply, response(&request, (&issuer, json!({})), (&issuer, json!({"aud": "APP"}))));
    support::wait_until("a second timeout", crate::operator::PATIENCE, || rejected(Some(late.clone()))).unwrap();
    let report = server.monitor("/accountz?acc=APP").unwrap().json().unwrap();
    assert_eq!(report["account_detail"]["client_connections"], 0);
}

#[test]
fn the_service_sees_the_certificate_of_a_client() {
    on_ours(|implementation| {
        let ([issuer], authority, folder) = (account_keys(), TestAuthority::new("ca")?, tempfile::tempdir().unwrap());
        let (own, key) = authority.issue("server", &["localhost"])?.write_to(folder.path(), "server")?;
        let ca = folder.path().join("ca.pem");
        std::fs::write(&ca, authority.certificate_pem()).unwrap();
        let tls =
            format!("tls {{ cert_file: {own:?}, key_file: {key:?}, ca_file: {ca:?}, verify: true, timeout: 60 }}");
        let server = start(implementation, &(config(&issuer, 60, "") + &tls))?;
        let begin = |certificate: &Certificate, options: Value| {
            let mut peer = server.open()?;
            peer.set_patience(crate::operator::PATIENCE);
            peer.info()?;
            peer.start_tls(&authority.client(Some(certificate))?, "localhost")?;
            peer.begin_login(&merged(json!({"verbose": false}), &options).to_string())?;
            Result::Ok(Client(peer))
        };
        let (own, ann) = (authority.issue("service", &[])?, authority.issue("ann", &[])?);
        let mut service = Service::new(begin(&own, json!({"user": "AUTH", "pass": "p"}))?.accepted()?, None)?;
        let client = begin(&ann, json!({}))?;
        let request =
            service.respond(|request| response(request, (&issuer, json!({})), (&issuer, json!({"aud": "APP"}))))?;
        let tls = &request["nats"]["client_tls"];
        assert_eq!(
            (&tls["version"], &tls["verified_chains"]),
            (&json!("1.3"), &json!([[ann.certificate_pem, authority.certificate_pem()]]))
        );
        client.accepted().map(drop)
    });
}

#[test]
fn the_service_decides_about_leafnodes() {
    on_both(|implementation| {
        let ([issuer], port) = (account_keys(), ReservedPort::new()?);
        let leafnodes = format!("leafnodes {{ listen: \"{}\", authorization {{ timeout: 60 }} }}", port.address());
        let hub = start(implementation, &(config(&issuer, 60, "") + &leafnodes))?;
        let mut service =
            Service::new(Client::begin(&hub, None, json!({"user": "AUTH", "pass": "p"}))?.accepted()?, None)?;
        let remote = format!("leafnodes {{ remotes: [{{ url: \"nats://leaf:sesame@{}\" }}] }}", port.address());
        let _spoke = start(other(implementation), &remote)?;
        let denial = json!({"error": "no", "jwt": ""});
        let request = service.respond(|request| response(request, (&issuer, denial), (&issuer, json!({}))))?;
        assert_eq!(
            [&request["nats"]["client_info"]["kind"], &request["nats"]["connect_opts"]["pass"]],
            ["Leafnode", "sesame"]
        );
        assert_eq!(hub.monitor("/leafz")?.json()?["leafnodes"], 0);
        // A slow spoke may need several attempts. The thread ends with the hub.
        std::thread::spawn(move || {
            let accept = |request: &Value| response(request, (&issuer, json!({})), (&issuer, json!({"aud": "APP"})));
            while service.respond(accept).is_ok() {}
        });
        eventually("the leafnode", || Ok(hub.monitor("/leafz")?.json()?["leafs"][0]["account"] == "APP"))
    });
}

#[test]
fn a_user_without_a_name_keeps_that_of_its_login_and_failures_are_published() {
    on_ours(|implementation| {
        let [issuer] = account_keys();
        let server = start(implementation, &(config(&issuer, 60, "") + "cluster { name: WEST }"))?;
        let begin = |options| Client::begin(&server, None, options);
        let mut service = Service::new(begin(json!({"user": "AUTH", "pass": "p"}))?.accepted()?, None)?;
        let logins = [(json!({"user": "kim", "pass": "p"}), "kim"), (json!({"auth_token": "hush"}), "[REDACTED]")];
        for (options, name) in logins {
            let client = begin(options)?;
            let accept = |request: &Value| response(request, (&issuer, json!({})), (&issuer, json!({"aud": "APP"})));
            let request = service.respond(accept)?["nats"].take();
            assert_eq!([&request["client_info"]["user"], &request["server_id"]["cluster"]], [name, "WEST"]);
            assert_eq!(client.accepted()?.json("$SYS.REQ.USER.INFO", "")?["data"]["user"], name);
        }
        service.client.run("SUB $SYS.ACCOUNT.CLIENT.AUTH.ERR 2\r\n")?;
        let (_late, expired) = (begin(json!({"user": "late", "pass": "p"}))?, json!({"aud": "APP", "exp": 5}));
        service.respond(|request| response(request, (&issuer, json!({})), (&issuer, expired)))?;
        assert_eq!(service.client.0.read_message()?.json()["client"]["user"], "late");
        Ok(())
    });
}

#[test]
fn the_event_of_a_response_that_does_not_fit_names_the_claim() {
    on_ours(|implementation| {
        let [issuer] = account_keys();
        let server = start(implementation, &config(&issuer, 60, ""))?;
        let begin = |options| Client::begin(&server, None, options);
        let mut service = Service::new(begin(json!({"user": "AUTH", "pass": "p"}))?.accepted()?, None)?;
        service.client.run("SUB $SYS.ACCOUNT.CLIENT.AUTH.ERR 2\r\n")?;
        let other_user = json!({"nats": {"user_nkey": KeyPair::new_user().public_key()}});
        for (changed, claims, reason) in [
            (json!({"iss": KeyPair::new_server().public_key()}), json!({}), "response is not for server"),
            (other_user, json!({}), "response is not for expected user"),
            (json!({}), json!({"exp": 5}), "claim is expired"),
        ] {
            let _client = begin(json!({"user": "kim", "pass": "p"}))?;
            let user = (&issuer, json!({"aud": "APP"}));
            service.respond(|request| response(&merged(request.clone(), &changed), (&issuer, claims), user))?;
            let event = service.client.0.read_message()?.json();
            assert!(event["reason"].as_str().unwrap().contains(reason), "{event}");
        }
        Ok(())
    });
}
