//! The claims of accounts, and their changes while clients are connected.

use serde_json::json;

use crate::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::tokens::{Operator, account_keys, now, sign, user};
use crate::{FULL, eventually, on_both, start};

#[test]
fn updates_reach_connected_clients() {
    on_both(|implementation| {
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
    on_both(|implementation| {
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
    on_both(|implementation| {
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
    on_both(|implementation| {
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
