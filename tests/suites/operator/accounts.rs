//! The claims of accounts, and their changes while clients are connected.

use serde_json::{Value, json};
use support::{Implementation, ReservedPort, on_both, on_ours};

use crate::operator::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::operator::tokens::{Operator, account_keys, merged, now, sign, user};
use crate::operator::{FULL, OURS, cluster, eventually, other, start};

#[test]
fn updates_reach_connected_clients() {
    on_ours(|implementation| {
        let (operator, [a, signer]) = (Operator::new(), account_keys());
        let first = operator.account(&a, json!({"signing_keys": [signer.public_key()]}));
        let server = start(implementation, &operator.config("resolver: MEM", std::slice::from_ref(&first)))?;
        let (mut admin, mut stays, bob) = (operator.admin(&server)?, Client::of(&server, &a)?, user(&a, json!({})));
        let mut revoked = Client::login(&server, &bob)?;
        let mut signed = Client::login(&server, &user(&signer, json!({"issuer_account": a.public_key()})))?;
        let claims = json!({
            "revocations": {bob.key.public_key(): now()},
            "default_permissions": {"pub": {"deny": ["x"]}},
            "mappings": {"Old.*": [{"subject": "new.$1"}]},
        });
        admin.push(&operator.account(&a, claims))?;
        assert_eq!(revoked.line()?, "-ERR 'User Authentication Revoked'");
        // nats-server 2.15.1 takes the older JWT.
        if implementation == OURS {
            let response = admin.json(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", a.public_key()), &first)?;
            assert_eq!(response["error"]["code"], 500, "{response}");
        }
        assert_eq!(outcome(&server, &bob)?, REJECTED);
        signed.0.read_to_close()?;
        assert!(!stays.may_publish("x")?);
        assert_eq!(stays.run("SUB new.* 1\r\nPUB Old.a 0\r\n\r\n")?, "MSG new.a 1 0");
        for wrong in [Operator::new().account(&a, json!({})), operator.account(&signer, json!({})), String::new()] {
            assert_eq!(
                admin.json(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", a.public_key()), &wrong)?["error"]["code"],
                500
            );
        }
        let mut newest = Client::of(&server, &a)?;
        admin.push(&operator.account(&a, json!({"limits": {"conn": 1}})))?;
        assert_eq!(newest.line()?, "-ERR 'maximum account active connections exceeded'");

        let config = std::fs::read_to_string(server.config_path()).unwrap();
        std::fs::write(
            server.config_path(),
            config.replace(&first, &operator.account(&a, json!({"revocations": {"*": now()}}))),
        )
        .unwrap();
        server.signal(rustix::process::Signal::HUP)?;
        stays.0.read_to_close().map(drop)
    });
}

#[test]
fn imports_need_valid_activations() {
    on_ours(|implementation| {
        let (operator, [exporter, importer, third]) = (Operator::new(), account_keys());
        let exports = |revocations| {
            let private =
                json!({"subject": "private.*", "type": "stream", "token_req": true, "revocations": revocations});
            let own = json!({"subject": "own.*", "type": "stream", "account_token_position": 2});
            operator.account(&exporter, json!({"exports": [private, own, {"subject": "help.*", "type": "service"}]}))
        };
        let import = |subject: &str, token: &str| json!({"account": exporter.public_key(), "subject": subject, "type": "stream", "token": token});
        let activated = |subject, issuer, expires| {
            let claims =
                json!({"subject": subject, "kind": "stream", "exp": expires, "issuer_account": exporter.public_key()});
            import(subject, &sign(issuer, "activation", &importer.public_key(), claims))
        };
        let imports = [
            activated("private.valid", &exporter, 0),
            import(&format!("own.{}", importer.public_key()), ""),
            activated("private.expired", &exporter, 5),
            activated("private.forged", &third, 0),
            import("private.missing", ""),
            import("own.other", ""),
            import("hidden", ""),
            json!({"account": exporter.public_key(), "subject": "help.*", "local_subject": "ask.$1", "type": "service"}),
        ];
        let accounts = [
            exports(json!({})),
            operator.account(&importer, json!({"imports": imports})),
            operator.account(&third, json!({"imports": [imports[0]]})),
        ];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let (mut receiver, mut sender) = (Client::of(&server, &importer)?, Client::of(&server, &exporter)?);
        sender.run("SUB help.* 1\r\n")?;
        receiver.run("PUB ask.me 0\r\n\r\nSUB > 1\r\n")?;
        assert_eq!(sender.0.read_message()?.subject, "help.me");
        for (index, import) in imports[..7].iter().enumerate() {
            sender.may_publish(import["subject"].as_str().unwrap())?;
            assert_eq!(receiver.run("")?.contains("MSG"), index < 2, "{}", import["subject"]);
        }
        assert_eq!(outcome(&server, &user(&third, json!({})))?, REJECTED, "it has the activation of another account");
        operator.admin(&server)?.push(&exports(json!({importer.public_key(): now()})))?;
        eventually("the revocation", || Ok(sender.may_publish("private.valid")? && receiver.run("")?.is_empty()))
    });
}

#[test]
fn users_accounts_and_activations_expire() {
    on_ours(|implementation| {
        // A busy machine may need a longer lifetime to connect in.
        for lifetime in [3, 10, 40] {
            let (operator, [a, b, importer], end) = (Operator::new(), account_keys(), now() + lifetime);
            let token =
                sign(&a, "activation", &importer.public_key(), json!({"subject": "a", "kind": "stream", "exp": end}));
            let accounts = [
                operator.account(&a, json!({"exports": [{"subject": "a", "type": "stream", "token_req": true}]})),
                operator.account(&b, json!({"exp": end})),
                operator.account(
                    &importer,
                    json!({"imports": [{"account": a.public_key(), "subject": "a", "type": "stream", "token": token}]}),
                ),
            ];
            let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
            let mut of_user = Client::begin(&server, Some(&user(&a, json!({"exp": end}))), json!({}))?;
            let mut of_account = Client::begin(&server, Some(&user(&b, json!({}))), json!({}))?;
            let (mut sender, mut receiver) = (Client::of(&server, &a)?, Client::of(&server, &importer)?);
            receiver.run("SUB a 1\r\n")?;
            sender.may_publish("a")?;
            let before = [of_user.line()?, of_account.line()?, receiver.run("")?];
            if now() < end {
                assert_eq!(before, [ACCEPTED, ACCEPTED, "MSG a 1 0"]);
                assert_eq!(of_user.line()?, "-ERR 'User Authentication Expired'");
                assert_eq!(of_account.line()?, "-ERR 'Account Authentication Expired'");
                return eventually("the expiry", || Ok(sender.may_publish("a")? && receiver.run("")?.is_empty()));
            }
        }
        panic!("the clients did not connect in time");
    });
}

#[test]
fn jetstream_follows_the_claims() {
    on_ours(|implementation| {
        let (operator, [a, b]) = (Operator::new(), account_keys());
        let tier = |key, name: &str, streams| {
            operator.account(
                key,
                json!({"limits": {"tiered_limits": {name: {"disk_storage": 100_000, "streams": streams}}}}),
            )
        };
        let config = operator.config(
            &format!("{FULL}jetstream {{ store_dir: \"@DIR@/js\" }}"),
            &[operator.account(&a, json!({})), tier(&b, "R3", 1)],
        );
        let mut server = start(implementation, &config)?;
        let create = |client: &mut Client, name: &str| {
            let response = client.json(&format!("$JS.API.STREAM.CREATE.{name}"), &json!({"name": name}).to_string());
            response.map(|response| response["error"]["err_code"].as_u64())
        };
        assert_eq!(create(&mut Client::of(&server, &b)?, "S")?, Some(10120));
        let (mut admin, mut client) = (operator.admin(&server)?, Client::of(&server, &a)?);
        assert_eq!(client.json("$JS.API.INFO", "")?["error"]["err_code"], 10039);
        admin.push(&tier(&a, "R1", 1))?;
        assert_eq!([create(&mut client, "S")?, create(&mut client, "T")?], [None, Some(10027)]);
        assert_eq!(client.json("S", "x")?["seq"], 1);
        let info = client.json("$JS.API.INFO", "")?;
        let tier = &info["tiers"]["R1"];
        assert_eq!([&tier["streams"], &tier["limits"]["max_storage"], &info["limits"]["max_storage"]], [1, 100_000, 0]);
        admin.push(&operator.account(&a, json!({"limits": {"disk_storage": -1}})))?;
        assert_eq!(create(&mut client, "T")?, None);
        server.server.stop()?;
        server.server.restart()?;
        eventually("streams without a login", || {
            Ok(server.monitor("/jsz").is_ok_and(|jsz| jsz.json().is_ok_and(|jsz| jsz["streams"] == 2)))
        })
    });
}

#[test]
fn valid_and_invalid_accounts() {
    let (operator, [exporter, other]) = (Operator::new(), account_keys());
    let import = |subject: &str, local: &str, kind: &str| json!({"account": exporter.public_key(), "subject": subject, "local_subject": local, "type": kind});
    let export = |more| json!({"exports": [merged(json!({"subject": "a.*", "type": "service"}), &more)]});
    let to = |subject: &str, weight: u8| json!({"subject": subject, "weight": weight});
    let cases = [
        (json!({}), true),
        (json!({"exp": -1}), false),
        (json!({"nbf": now() + 9999}), false),
        (json!({"version": 3}), false),
        (json!({"iss": other.public_key()}), false),
        (json!({"limits": {"conn": -2}}), false),
        (json!({"limits": {"imports": -2}}), false),
        (json!({"limits": {"tiered_limits": {"": {"disk_storage": 1}}}}), false),
        (json!({"cluster_traffic": "owner"}), true),
        (json!({"cluster_traffic": "other"}), false),
        (json!({"signing_keys": ["A"]}), false),
        (json!({"signing_keys": [{"kind": "other", "key": other.public_key()}]}), false),
        (json!({"default_permissions": {"pub": {"allow": ["a b"]}}}), false),
        (json!({"trace": {"dest": "a.*"}}), false),
        (json!({"trace": {"dest": "a", "sampling": 101}}), false),
        (json!({"authorization": {"allowed_accounts": ["*"]}}), false),
        (json!({"mappings": {"a": [to("b", 60), to("c", 40)]}}), true),
        (json!({"mappings": {"a": [to("b", 60), to("c", 60)]}}), false),
        (json!({"mappings": {"a": [to("b..c", 0)]}}), false),
        (json!({"mappings": {"a.*": [to("b.{{wildcard(2)}}", 0)]}}), false),
        (json!({"description": "x".repeat(9000)}), false),
        (json!({"info_url": "https://example.invalid/a"}), true),
        (export(json!({"info_url": "a"})), false),
        (export(json!({"account_token_position": 2, "response_type": "Stream"})), true),
        (export(json!({"account_token_position": 1})), false),
        (export(json!({"response_type": "Other"})), false),
        (export(json!({"response_threshold": -1})), false),
        (export(json!({"service_latency": {"sampling": 101, "results": "r"}})), false),
        (export(json!({"type": "stream", "allow_trace": true})), false),
        (merged(export(json!({})), &json!({"limits": {"exports": 5}})), false),
        (json!({"exports": [{"subject": "a.>", "type": "stream"}, {"subject": "a.b", "type": "stream"}]}), false),
        (json!({"imports": [import("a.*", "b.$1", "stream"), import("a.b", "", "stream")]}), true),
        (json!({"imports": [import("a.*", "b", "stream")]}), false),
        (json!({"imports": [import("a.*", "b.$2", "stream")]}), false),
        (json!({"imports": [import("a.>", "b.*", "stream")]}), false),
        (json!({"imports": [import("a.*", "", "service"), import("a.b", "", "service")]}), false),
        (json!({"imports": [import("a.*", "", "service"), import("a.b", "c", "service")]}), true),
        (json!({"imports": [import("a", "", "other")]}), false),
        (json!({"imports": [merged(import("a", "", "stream"), &json!({"token": "x"}))]}), false),
    ];
    // Without other servers, nats-server waits for the whole timeout at each unknown account.
    let resolver = FULL.replace("60s", "10ms");
    on_ours(|implementation| {
        let server = start(implementation, &operator.config(&resolver, &[operator.account(&exporter, json!({}))]))?;
        let mut admin = operator.admin(&server)?;
        for (claims, is_valid) in &cases {
            let [key] = account_keys();
            admin.json("$SYS.REQ.CLAIMS.UPDATE", &operator.account(&key, claims.clone()))?;
            assert_eq!(outcome(&server, &user(&key, json!({})))? == ACCEPTED, *is_valid, "{claims}");
        }
        Ok(())
    });
}

#[test]
fn an_activation_must_name_its_issuer_correctly() {
    on_ours(|implementation| {
        let (operator, [exporter, signer, importer]) = (Operator::new(), account_keys());
        let cases = [
            ("own", &exporter, json!({}), true),
            ("signed", &signer, json!({"issuer_account": exporter.public_key()}), true),
            ("misnamed", &exporter, json!({"issuer_account": importer.public_key()}), false),
            ("self", &importer, json!({"issuer_account": exporter.public_key()}), false),
            ("negative", &exporter, json!({"exp": -1}), false),
            ("early", &exporter, json!({"nbf": now() + 9999}), false),
        ];
        let imports = cases.each_ref().map(|(subject, issuer, claims, _)| {
            let claims = merged(json!({"subject": subject, "kind": "stream"}), claims);
            let token = sign(issuer, "activation", &importer.public_key(), claims);
            json!({"account": exporter.public_key(), "subject": subject, "type": "stream", "token": token})
        });
        let exports = |keys: &[String]| {
            let exports = [json!({"subject": "*", "type": "stream", "token_req": true})];
            operator.account(&exporter, json!({"exports": exports, "signing_keys": keys}))
        };
        let accounts = [exports(&[signer.public_key()]), operator.account(&importer, json!({"imports": imports}))];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let (mut receiver, mut sender) = (Client::of(&server, &importer)?, Client::of(&server, &exporter)?);
        receiver.run("SUB * 1\r\n")?;
        for (subject, _, _, is_valid) in &cases {
            sender.may_publish(subject)?;
            assert_eq!(receiver.run("")?.contains("MSG"), *is_valid, "{subject}");
        }
        operator.admin(&server)?.push(&exports(&[]))?;
        eventually("the removal of the key", || Ok(sender.may_publish("signed")? && receiver.run("")?.is_empty()))?;
        let report = server.monitor(&format!("/accountz?acc={}", importer.public_key()))?.json()?;
        let imports = report["account_detail"]["imports"].as_array().unwrap().iter();
        let invalid = imports.filter(|import| import["invalid"] == true).count();
        assert!(implementation != OURS || invalid == cases.len() - 1, "{report}");
        Ok(())
    });
}

#[test]
fn a_mirror_receives_nothing_after_its_import_is_withdrawn() {
    let (operator, [exporter, importer]) = (Operator::new(), account_keys());
    let shared = [("$JS.API.CONSUMER.>", "other.API.CONSUMER.>", "service"), ("deliver.>", "deliver.>", "stream")];
    let limits = json!({"mem_storage": -1});
    let exports = |count: usize| {
        let exports = shared.map(|(subject, _, kind)| json!({"subject": subject, "type": kind}));
        operator.account(&exporter, json!({"limits": limits, "exports": exports[..count]}))
    };
    let imports = shared.map(|(subject, local, kind)| json!({"account": exporter.public_key(), "subject": subject, "local_subject": local, "type": kind}));
    let accounts = [exports(2), operator.account(&importer, json!({"limits": limits, "imports": imports}))];
    on_ours(|implementation| {
        let config = operator.config("resolver: MEM\njetstream { store_dir: \"@DIR@/js\" }", &accounts);
        let server = start(implementation, &config)?;
        let (mut origin, mut copy) = (Client::of(&server, &exporter)?, Client::of(&server, &importer)?);
        origin.json("$JS.API.STREAM.CREATE.S", r#"{"name": "S", "storage": "memory"}"#)?;
        let mirror = json!({"name": "S", "external": {"api": "other.API", "deliver": "deliver"}});
        copy.json("$JS.API.STREAM.CREATE.M", &json!({"name": "M", "storage": "memory", "mirror": mirror}).to_string())?;
        assert_eq!(origin.json("S", "x")?["seq"], 1);
        eventually("the mirror", || Ok(copy.json("$JS.API.STREAM.INFO.M", "")?["state"]["messages"] == 1))?;
        let mut listens = || {
            let consumers = origin.json("$JS.API.CONSUMER.LIST.S", "")?;
            let report = server.monitor(&format!("/subsz?subs=1&acc={}", exporter.public_key()))?;
            support::Result::Ok(report.text().contains("\"deliver.") || consumers["consumers"][0]["push_bound"] == true)
        };
        eventually("the import", &mut listens)?;
        operator.admin(&server)?.push(&exports(1))?;
        eventually("the end of the import", || Ok(!listens()?))?;
        assert_eq!(origin.json("S", "x")?["seq"], 2);
        assert_eq!(copy.json("$JS.API.STREAM.INFO.M", "")?["state"]["messages"], 1);
        Ok(())
    });
}

#[test]
fn latency_and_traces_follow_the_claims() {
    on_ours(|implementation| {
        let (operator, [exporter, importer]) = (Operator::new(), account_keys());
        let export =
            json!({"subject": "help", "type": "service", "service_latency": {"sampling": 100, "results": "latency"}});
        let import = json!({"account": exporter.public_key(), "subject": "help", "type": "service"});
        let accounts = [
            operator.account(&exporter, json!({"exports": [export]})),
            operator.account(&importer, json!({"imports": [import], "trace": {"dest": "traces"}})),
        ];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let (mut service, mut client) = (Client::of(&server, &exporter)?, Client::of(&server, &importer)?);
        service.run("SUB help 1\r\nSUB latency 2\r\n")?;
        client.run("SUB reply 1\r\nSUB traces 2\r\nPUB help reply 0\r\n\r\n")?;
        let request = service.0.read_message()?;
        service.publish(&request.reply, b"")?;
        assert_eq!(client.0.read_message()?.subject, "reply");
        let result: Value = serde_json::from_slice(&service.0.read_message()?.payload).unwrap();
        assert_eq!((&result["status"], &result["requestor"]["acc"]), (&json!(200), &json!(importer.public_key())));

        let headers = "NATS/1.0\r\ntraceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n\r\n";
        client.0.send(format!("HPUB traced {0} {0}\r\n{headers}\r\n", headers.len()))?;
        let trace: Value = serde_json::from_slice(&client.0.read_message()?.payload).unwrap();
        assert_eq!(trace["events"][0]["subj"], "traced");
        Ok(())
    });
}

#[test]
fn connected_clients_learn_a_pushed_payload_limit() -> support::Result<()> {
    let (operator, [a]) = (Operator::new(), account_keys());
    let limited = |payload: u64| operator.account(&a, json!({"limits": {"payload": payload}}));
    let server = start(Implementation::NatsRs, &operator.config("resolver: MEM", &[limited(1000)]))?;
    let mut admin = operator.admin(&server)?;
    let mut client = Client::begin(&server, Some(&user(&a, json!({}))), json!({"protocol": 1}))?.accepted()?;
    let mut next_limit = || -> support::Result<Value> {
        let line = client.0.next_line()?;
        Ok(serde_json::from_str::<Value>(line.trim_start_matches("INFO "))?["max_payload"].take())
    };
    assert_eq!(next_limit()?, 1000);
    for payload in [5000, 200] {
        admin.push(&limited(payload))?;
        assert_eq!(next_limit()?, payload);
    }
    Ok(())
}

#[test]
fn revocations_apply_in_lame_duck_mode() {
    on_ours(|implementation| {
        let (operator, [a]) = (Operator::new(), account_keys());
        let rest = "resolver: MEM\nlame_duck_grace_period: \"10m\"\nlame_duck_duration: \"20m\"";
        let server = start(implementation, &operator.config(rest, &[operator.account(&a, json!({}))]))?;
        let (mut admin, mut client) = (operator.admin(&server)?, Client::of(&server, &a)?);
        server.signal(rustix::process::Signal::USR2)?;
        eventually("lame duck mode", || Ok(server.log().contains("Entering lame duck mode")))?;
        // nats-server no longer responds.
        let revoked = operator.account(&a, json!({"revocations": {"*": now()}}));
        admin.publish(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", a.public_key()), revoked.as_bytes())?;
        assert_eq!(client.line()?, "-ERR 'User Authentication Revoked'");
        Ok(())
    });
}

#[test]
fn other_accounts_keep_their_services_when_the_system_account_changes() {
    on_ours(|implementation| {
        let (operator, [a, later]) = (Operator::new(), account_keys());
        let accounts = [&a, &later].map(|key| operator.account(key, json!({})));
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let (mut admin, mut client) = (operator.admin(&server)?, Client::of(&server, &a)?);
        let export = json!({"subject": "$SYS.REQ.ACCOUNT.*.*", "type": "service", "response_type": "Stream", "account_token_position": 4});
        for claims in [json!({"name": "renamed"}), json!({"exports": [export]})] {
            admin.push(&operator.account(&operator.system, claims))?;
            for (client, key) in [(&mut client, &a), (&mut Client::of(&server, &later)?, &later)] {
                assert_eq!(client.json("$SYS.REQ.USER.INFO", "")?["data"]["account"], key.public_key());
                assert_eq!(
                    client.json("$SYS.REQ.ACCOUNT.PING.STATZ", "")?["data"]["account_statz"][0]["acc"],
                    key.public_key()
                );
            }
        }
        Ok(())
    });
}

#[test]
fn limits_count_the_clients_of_all_servers() {
    on_both(|implementation| {
        let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
        let accounts = [operator.account(&a, json!({"limits": {"conn": 2}}))];
        let [seed, joining] = cluster(&port).map(|cluster| operator.config(&(cluster + "resolver: MEM"), &accounts));
        let (remote, server) = (start(other(implementation), &seed)?, start(implementation, &joining)?);
        eventually("the route", || Ok(remote.monitor("/routez?subs=1")?.text().contains(".CONNS")))?;
        let mut elsewhere = Client::of(&remote, &a)?;
        let mut here = Client::of(&server, &a)?;
        // Until the servers have counted each other's clients, either may accept too many and close any of them.
        eventually("the limit", || {
            if elsewhere.run("").ok().is_none_or(|lines| !lines.is_empty()) {
                elsewhere = Client::begin(&remote, Some(&user(&a, json!({}))), json!({}))?;
                drop(elsewhere.line());
            }
            if here.run("").ok().is_none_or(|lines| !lines.is_empty()) {
                here = Client::begin(&server, Some(&user(&a, json!({}))), json!({}))?;
                drop(here.line());
            }
            let is_rejected = outcome(&server, &user(&a, json!({})))?.contains("maximum account active connections");
            Ok(is_rejected && server.monitor("/connz")?.json()?["num_connections"] == 1)
        })
    });
}

#[test]
fn accounts_and_revocations_cross_gateways() {
    on_both(|implementation| {
        let (operator, [a, b], ports) = (Operator::new(), account_keys(), [ReservedPort::new()?, ReservedPort::new()?]);
        let config = |own: usize| {
            let (listen, url) = (ports[own].address(), ports[1 - own].address());
            let remote = format!("{{ name: G{}, url: \"nats://{url}\" }}", 1 - own);
            operator
                .config(&format!("{FULL}gateway {{ name: G{own}, listen: \"{listen}\", gateways: [{remote}] }}"), &[])
        };
        let (east, west) = (start(implementation, &config(0))?, start(other(implementation), &config(1))?);
        let mut admin = operator.admin(&east)?;
        for key in [&a, &b] {
            let (jwt, file) = (operator.account(key, json!({})), format!("jwt/{}.jwt", key.public_key()));
            let is_stored = || [&east, &west].iter().all(|server| server.folder().join(&file).exists());
            eventually("the account", || admin.push(&jwt).map(|()| is_stored()))?;
            let (mut one, mut two) = (Client::of(&east, key)?, Client::of(&west, key)?);
            one.run("SUB east 1\r\n")?;
            two.run("SUB west 1\r\n")?;
            eventually("a message to the west", || Ok(one.may_publish("west")? && two.run("")?.contains("MSG west")))?;
            eventually("a message to the east", || Ok(two.may_publish("east")? && one.run("")?.contains("MSG east")))?;
            admin.push(&operator.account(key, json!({"revocations": {"*": now()}})))?;
            assert!(String::from_utf8_lossy(&two.0.read_to_close()?).contains("User Authentication Revoked"));
        }
        Ok(())
    });
}

#[test]
fn a_stored_account_is_used_without_the_mappings_that_cannot_be_applied() {
    on_ours(|implementation| {
        let (operator, [a]) = (Operator::new(), account_keys());
        let mappings = json!({"bad.>": [{"subject": "archive"}], "good": [{"subject": "better"}]});
        let accounts = [operator.account(&a, json!({"mappings": mappings}))];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let lines = Client::of(&server, &a)?.run("SUB > 1\r\nPUB bad.x 0\r\n\r\nPUB good 0\r\n\r\n")?;
        assert_eq!(lines, "MSG bad.x 1 0MSG better 1 0");
        Ok(())
    });
}

#[test]
fn reports_show_the_names_of_accounts_and_count_those_that_are_not_pinned() {
    on_ours(|implementation| {
        let (operator, [a, unpinned]) = (Operator::new(), account_keys());
        let accounts = [&a, &unpinned].map(|key| operator.account(key, json!({"limits": {"mem_storage": -1}})));
        let rest = format!(
            "resolver: MEM\nresolver_pinned_accounts: [{}]\njetstream {{ store_dir: \"@DIR@/js\" }}",
            a.public_key()
        );
        let server = start(implementation, &operator.config(&rest, &accounts))?;
        let mut client = Client::of(&server, &a)?;
        assert_eq!(client.json("$SYS.REQ.ACCOUNT.PING.STATZ", "")?["data"]["account_statz"][0]["name"], "acme");
        let report = server.monitor(&format!("/jsz?acc={}", a.public_key()))?.json()?;
        let details = &report["account_details"][0];
        assert_eq!((&details["name"], &details["id"]), (&json!("acme"), &json!(a.public_key())));
        assert_eq!(outcome(&server, &user(&unpinned, json!({})))?, REJECTED);
        eventually("the count", || Ok(server.monitor("/varz")?.json()?["pinned_account_fails"] == 1))
    });
}
