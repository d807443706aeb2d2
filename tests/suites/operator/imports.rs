//! Requests, JetStream and traces through the imports of an account.

use serde_json::{Value, json};
use support::{Implementation, Result, on_ours};

use crate::operator::client::Client;
use crate::operator::tokens::{Operator, account_keys, merged, user};
use crate::operator::{OURS, Running, eventually, start};

/// A server, a client of an account with the stream `S`, and one of an account without JetStream that has these imports.
fn importing(implementation: Implementation, imports: &[Value]) -> Result<(Running, Client, Client)> {
    let (operator, [owner, guest]) = (Operator::new(), account_keys());
    let exports = json!([
        {"subject": "$JS.API.>", "type": "service", "response_type": "Stream"},
        {"subject": "S", "type": "service", "response_type": "Stream"},
        {"subject": "news.>", "type": "stream"},
    ]);
    let from_owner = |import| merged(json!({"account": owner.public_key(), "type": "service"}), import);
    let accounts = [
        operator.account(&owner, json!({"limits": {"mem_storage": -1}, "exports": exports})),
        operator.account(&guest, json!({"imports": imports.iter().map(from_owner).collect::<Vec<_>>()})),
    ];
    let config = operator.config("resolver: MEM\njetstream { store_dir: \"@DIR@/js\" }", &accounts);
    let server = start(implementation, &config)?;
    let (mut owner, guest) = (Client::of(&server, &owner)?, Client::of(&server, &guest)?);
    let stream = r#"{"name": "S", "storage": "memory", "allow_batched": true}"#;
    assert_eq!(owner.json("$JS.API.STREAM.CREATE.S", stream)?["error"], Value::Null);
    Ok((server, owner, guest))
}

#[test]
fn an_account_that_imports_jetstream_has_no_responders_for_the_rest_of_the_api() {
    on_ours(|implementation| {
        let (_server, _, mut guest) = importing(implementation, &[json!({"subject": "$JS.API.INFO"})])?;
        assert_eq!(guest.json("$JS.API.INFO", "")?["streams"], 1);
        assert_eq!(guest.request("$JS.API.CONSUMER.INFO.S.c", "")?.status(), Some(503));
        Ok(())
    });
}

#[test]
fn an_imported_pull_request_ends_with_its_subscription() {
    on_ours(|implementation| {
        let pull = "$JS.API.CONSUMER.MSG.NEXT.S.c";
        let (_server, mut owner, mut guest) = importing(implementation, &[json!({"subject": pull})])?;
        let consumer = r#"{"stream_name": "S", "config": {"durable_name": "c", "ack_policy": "explicit"}}"#;
        owner.json("$JS.API.CONSUMER.CREATE.S.c", consumer)?;
        guest.run(&format!("SUB gone 1\r\nPUB {pull} gone 2\r\n10\r\n"))?;
        let mut has_waiting = |count: u64| Ok(owner.json("$JS.API.CONSUMER.INFO.S.c", "")?["num_waiting"] == count);
        eventually("the request", || has_waiting(1))?;
        guest.run("UNSUB 1\r\n")?;
        eventually("its end", || has_waiting(0))?;
        owner.json("S", "job")?;
        assert_eq!(guest.request(pull, "1")?.payload, b"job");
        Ok(())
    });
}

#[test]
fn a_fast_batch_passes_an_import() {
    on_ours(|implementation| {
        let (server, mut owner, mut guest) = importing(implementation, &[json!({"subject": "S"})])?;
        guest.run("SUB in.b.> 1\r\n")?;
        for place in ["1.0", "2.1", "3.2"] {
            guest.publish(&format!("S in.b.10.fail.{place}.$FI"), b"x")?;
        }
        let [first, last] = [guest.0.read_message()?, guest.0.read_message()?];
        assert_eq!((&first.json()["type"], &last.subject[..]), (&json!("ack"), "in.b.10.fail.3.2.$FI"));
        assert_eq!((&last.json()["batch"], &last.json()["count"]), (&json!("b"), &json!(3)));
        if implementation == OURS {
            let key = owner.json("$SYS.REQ.USER.INFO", "")?["data"]["account"].take();
            let report = server.monitor(&format!("/accountz?acc={}", key.as_str().unwrap()))?.json()?;
            assert_eq!(report["account_detail"]["responses"].as_object().unwrap().len(), 1, "one for the batch");
        }
        Ok(())
    });
}

#[test]
fn a_trace_names_an_importing_subscription_by_the_exported_subject() {
    on_ours(|implementation| {
        let import = json!({"subject": "news.>", "local_subject": "theirs.>", "type": "stream", "allow_trace": true});
        let (_server, mut owner, mut guest) = importing(implementation, &[import])?;
        guest.run("SUB theirs.* 1\r\n")?;
        let headers = "NATS/1.0\r\nNats-Trace-Dest: traces\r\n\r\n";
        owner.0.send(format!("SUB traces 1\r\nHPUB news.today {0} {0}\r\n{headers}\r\n", headers.len()))?;
        let trace = owner.0.read_message()?.json();
        assert_eq!(trace["events"].as_array().unwrap().last().unwrap()["sub"], "news.*", "{trace}");
        Ok(())
    });
}

#[test]
fn a_service_sees_the_issuer_name_and_tags_of_a_user_only_if_the_import_shares_them() {
    on_ours(|implementation| {
        let (operator, [owner, guest]) = (Operator::new(), account_keys());
        let imports = json!([
            {"account": owner.public_key(), "subject": "ask.shared", "type": "service", "share": true},
            {"account": owner.public_key(), "subject": "ask.plain", "type": "service"},
        ]);
        let accounts = [
            operator.account(&owner, json!({"exports": [{"subject": "ask.*", "type": "service"}]})),
            operator.account(&guest, json!({"imports": imports})),
        ];
        let server = start(implementation, &operator.config("resolver: MEM", &accounts))?;
        let mut service = Client::of(&server, &owner)?;
        service.run("SUB ask.* 1\r\n")?;
        let mut requester = Client::login(&server, &user(&guest, json!({"name": "ann", "tags": ["team:a"]})))?;
        let shared = json!([guest.public_key(), "ann", ["team:a"]]);
        for (subject, expected) in [("ask.shared", shared), ("ask.plain", json!([null, null, null]))] {
            requester.publish(&format!("{subject} reply"), b"x")?;
            let request = service.0.read_message()?;
            let info: Value = serde_json::from_str(request.header("Nats-Request-Info")).unwrap();
            assert_eq!(json!([info["issuer_key"], info["name_tag"], info["tags"]]), expected, "{info}");
        }
        Ok(())
    });
}
