//! The metadata that switches the features on: mistakes, the confirmation, and requests that omit a switch.

use std::process::Command;

use serde_json::{Value, json};
use support::{Client, retry};

use crate::queues::application::{Application, DEAD_LETTER, ORDER_BY, code};
use crate::queues::servers::Servers;

const ACTIVE: &str = "_nats.rs.active";

fn reject_mistakes(app: &Application, replicas: usize) {
    app.put_stream("CREATE", "S", replicas, &Value::Null);
    let ordered = json!({ORDER_BY: "subject"});
    let mistakes = [
        json!({"metadata": {"nats-rs.orderby": "subject"}}),
        json!({"metadata": {"NATS_RS.dead_letter": "term"}}),
        json!({"metadata": {"_nats.rs.order_by": "subject"}}),
        json!({"metadata": {ORDER_BY: "key"}}),
        json!({"metadata": {ORDER_BY: "3,2"}}),
        json!({"metadata": {DEAD_LETTER: "nak"}}),
        json!({"metadata": {"nats-rs.nak_backoff": "yes"}}),
        json!({"metadata": {DEAD_LETTER: "term"}, "mem_storage": true}),
        json!({"metadata": ordered, "ack_policy": "all"}),
        json!({"metadata": ordered, "replay_policy": "original"}),
        json!({"metadata": ordered, "deliver_policy": "last_per_subject", "filter_subject": "S.*"}),
    ];
    for config in &mistakes {
        let response = app.try_put_consumer("S", config);
        assert_eq!(code(&response), Some(10012), "{config}: {response}");
    }
    assert_eq!(app.state("S", "consumer_count"), 0);
    app.put_consumer("S", &json!({"metadata": ordered}));
    let updates =
        [json!({ORDER_BY: "none"}), json!({ORDER_BY: "2"}), json!({ORDER_BY: "subject", "nats-rs.deadletter": "term"})];
    for metadata in updates {
        let response = app.try_put_consumer("S", &json!({"metadata": metadata}));
        assert_eq!(code(&response), Some(10012), "{metadata}: {response}");
    }
    // A switch belongs to a consumer. A stream gets the error of any invalid configuration.
    for (verb, name) in [("CREATE", "T"), ("UPDATE", "S")] {
        let config = json!({"name": name, "num_replicas": replicas, "metadata": ordered});
        assert_eq!(code(&app.try_api(&format!("STREAM.{verb}.{name}"), &config)), Some(10052));
    }
}

fn confirm_only_what_is_in_force(app: &Application, replicas: usize) {
    assert_eq!(
        app.api("INFO", &Value::Null)["nats_rs"],
        json!({"features": ["order_by", "dead_letter", "nak_backoff"]})
    );
    let confirmed = |info: &Value| [info["config"]["metadata"][ACTIVE].clone(), info["nats_rs"]["active"].clone()];
    app.put_stream("CREATE", "A", replicas, &json!({"metadata": {ACTIVE: "order_by"}}));
    assert_eq!(confirmed(&app.api("STREAM.INFO.A", &Value::Null)), [Value::Null, Value::Null]);
    let created = app.put_consumer("A", &json!({"metadata": {ACTIVE: "order_by"}}));
    assert_eq!(confirmed(&created), [Value::Null, Value::Null]);
    let updated = app.put_consumer("A", &json!({"metadata": {ACTIVE: "order_by", DEAD_LETTER: "term"}}));
    // Clients send back the configuration that they have received.
    let repeated = app.put_consumer("A", &updated["config"]);
    // A list has the configurations as they are stored.
    let listed = app.api("CONSUMER.LIST.A", &Value::Null)["consumers"][0].take();
    assert_eq!(confirmed(&listed), [Value::Null, json!(["dead_letter"])]);
    for info in [&updated, &repeated, &app.consumer("A")] {
        assert_eq!(confirmed(info), [json!("dead_letter"), json!(["dead_letter"])], "{info}");
    }
    let mut config = repeated["config"].clone();
    config["metadata"][DEAD_LETTER] = json!("none");
    assert_eq!(confirmed(&app.put_consumer("A", &config)), [Value::Null, Value::Null]);
}

fn keep_what_a_request_omits(servers: &Servers) {
    let app = Application::connect(servers.addresses());
    app.put_stream("CREATE", "K", servers.all().len(), &Value::Null);
    let mut saved = app.put_consumer("K", &json!({"metadata": {ORDER_BY: "2", DEAD_LETTER: "none"}}))["config"].take();
    assert!(saved["metadata"][DEAD_LETTER].is_null(), "{saved}");
    let mut declared = saved.clone();
    declared["metadata"].take();
    saved["metadata"].as_object_mut().unwrap().remove(ACTIVE);
    let (both, ordered) = (json!(["order_by", "dead_letter"]), json!(["order_by"]));
    let switch =
        |value: &str| app.put_consumer("K", &json!({"metadata": {DEAD_LETTER: value}}))["nats_rs"]["active"].take();
    // In a cluster, two of the servers relay the request.
    for address in servers.addresses() {
        let send = |action: &str, config: &Value| {
            let mut client = Client::connect_with(address, "").unwrap();
            let request = json!({"stream_name": "K", "action": action, "config": config});
            client.expect_api("CONSUMER.CREATE.K.C", &request)["nats_rs"]["active"].take()
        };
        assert_eq!(switch("term"), both);
        for action in ["", "create", "update"] {
            assert_eq!(send(action, &declared), both, "{action}");
            assert_eq!(send(action, &saved), both, "{action}");
        }
    }
    assert_eq!([switch("term"), switch("none")], [both, ordered]);
    assert!(app.consumer("K")["config"]["metadata"][DEAD_LETTER].is_null());
    let is_logged = || {
        let logs: String = servers.all().iter().map(support::Server::log).collect();
        let count = logs.matches("> K > C' has its dead letters switched off").count();
        if count == 1 { Ok(()) } else { Err(logs.into()) }
    };
    retry("the warning", is_logged).unwrap();
}

fn check(servers: &Servers) {
    let (app, replicas) = (Application::connect(servers.addresses()), servers.all().len());
    reject_mistakes(&app, replicas);
    confirm_only_what_is_in_force(&app, replicas);
    let files_with = |text: &str| {
        let stores = servers.all().iter().map(|server| server.folder().join("store"));
        String::from_utf8(Command::new("grep").args(["-rlF", text]).args(stores).output().unwrap().stdout).unwrap()
    };
    assert_ne!(files_with(ORDER_BY), "");
    assert_eq!(files_with(ACTIVE), "");
}

#[test]
fn a_switch_is_kept_until_a_request_says_none() {
    keep_what_a_request_omits(&Servers::one());
    keep_what_a_request_omits(&Servers::three());
}

#[test]
fn one_server_rejects_mistakes_and_never_stores_its_confirmation() {
    check(&Servers::one());
}

#[test]
fn a_cluster_rejects_mistakes_and_never_stores_its_confirmation() {
    check(&Servers::three());
}
