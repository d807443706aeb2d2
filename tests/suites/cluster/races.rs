//! Requests that meet a change of the stream's role: deletions and new consumers during scaling, updates during a change of
//! leader, and restores under a name that another stream has had or takes.

use std::thread;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Result, retry};
use test_size::size;

fn config(name: &str, replicas: u64) -> Value {
    json!({"name": name, "subjects": [name], "num_replicas": replicas})
}

fn must(client: &mut Client, request: &str, body: &Value) -> Result<Value> {
    let response = client.api(request, body)?;
    assert!(response.is_object() && response["error"].is_null(), "{request}: {response}");
    Ok(response)
}

fn add_consumer(client: &mut Client, stream: &str, name: &str) -> Result<Value> {
    let body = json!({"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit"}});
    client.api(&format!("CONSUMER.CREATE.{stream}.{name}"), &body)
}

/// A new leader reports the configuration that it has found, and then that of the update. The response waits for the second report.
#[test]
fn updates_that_meet_a_change_of_leader_are_confirmed() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let update_often = |number: usize| -> Result<()> {
        let name = format!("S{number}");
        cluster.create_stream(&config(&name, 3))?;
        let mut client = cluster.client(number % 3)?;
        for round in 1..=size(3, 100, 2000) {
            client.publish(&format!("$JS.API.STREAM.LEADER.STEPDOWN.{name}"), "unread", &[], b"")?;
            // Each round updates a little later in the hand-over.
            (0..round % 4).try_for_each(|_| client.api("STREAM.NAMES", &Value::Null).map(drop))?;
            let mut wanted = config(&name, 3);
            wanted["max_msgs"] = round.into();
            let response = retry("a meta leader", || {
                let response = client.api(&format!("STREAM.UPDATE.{name}"), &wanted)?;
                if response["error"]["err_code"] == 10008 { Err(response.to_string().into()) } else { Ok(response) }
            })?;
            assert_eq!(response["config"]["max_msgs"], round, "{name}: {response}");
        }
        Ok(())
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..size(6, 60, 60)).map(|number| scope.spawn(move || update_often(number))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().unwrap())
    })
}

#[test]
fn a_stream_that_is_deleted_while_it_scales_down_leaves_its_name_to_the_next() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let mut clients = [cluster.client(0)?, cluster.client(1)?, cluster.client(2)?];
    for round in (0..24).step_by(size(4, 1, 1)) {
        let client = &mut clients[round % 3];
        must(client, "STREAM.CREATE.S", &config("S", 3))?;
        ["a", "b", "c"].iter().try_for_each(|name| add_consumer(client, "S", name).map(drop))?;
        must(client, "STREAM.UPDATE.S", &config("S", 1))?;
        // Each round deletes a little later in the conversion.
        (0..round / 2).try_for_each(|_| client.api("STREAM.NAMES", &Value::Null).map(drop))?;
        must(client, "STREAM.DELETE.S", &Value::Null)?;
        for index in 0..3 {
            retry(&format!("the end of the stream of round {round}"), || {
                let listening = cluster.monitor(index, "/subsz?subs=true&acc=APP&test=S")?["subscriptions_list"].take();
                Ok(listening.as_array().is_none_or(Vec::is_empty).then_some(()).ok_or(listening.to_string())?)
            })?;
        }
    }
    Ok(())
}

#[test]
fn consumers_that_are_confirmed_during_a_scale_up_are_on_all_replicas() -> Result<()> {
    // Both settings widen the window of the conversion.
    let cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("key: secret, sync_interval: 2m").start()?;
    let mut admin = cluster.client(0)?;
    for round in 0..size(4, 12, 12) {
        let name = &format!("S{round}");
        must(&mut admin, &format!("STREAM.CREATE.{name}"), &config(name, 1))?;
        let create = |index: usize| {
            let mut client = cluster.client(index)?;
            let names = (0..8).map(|number| format!("c{index}-{number}"));
            let is_confirmed = |consumer: &String| {
                add_consumer(&mut client, name, consumer).is_ok_and(|response| response["name"] == *consumer)
            };
            Result::Ok(names.filter(is_confirmed).collect::<Vec<_>>())
        };
        let confirmed = thread::scope(|scope| {
            let creators = [0, 1, 2].map(|index| scope.spawn(move || create(index)));
            must(&mut admin, &format!("STREAM.UPDATE.{name}"), &config(name, 3))?;
            creators.into_iter().map(|it| it.join().expect("it does not panic")).collect::<Result<Vec<_>>>()
        })?;
        cluster.wait_current(name)?;
        let leader = cluster.stream_leader(name)?;
        retry("another leader", || {
            admin.api(&format!("STREAM.LEADER.STEPDOWN.{name}"), &Value::Null)?;
            Ok((cluster.stream_leader(name)? != leader).then_some(()).ok_or("the same leads")?)
        })?;
        let names = cluster.api(&format!("CONSUMER.NAMES.{name}"), &Value::Null)?["consumers"].take();
        let is_lost = |consumer: &&String| !names.as_array().is_some_and(|names| names.contains(&json!(consumer)));
        assert_eq!(confirmed.iter().flatten().find(is_lost), None, "in round {round}");
    }
    Ok(())
}

#[test]
fn a_restore_whose_name_was_deleted_and_taken_leaves_the_new_stream_alone() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let mut client = cluster.client(0)?;
    let config = json!({"name": "S", "subjects": ["S"], "num_replicas": 3, "storage": "memory"});
    cluster.create_stream(&config)?;
    client.request("S", &[], b"old")?;
    let (request, chunks) = cluster.client(cluster.stream_leader("S")?)?.back_up("S")?;
    must(&mut client, "STREAM.DELETE.S", &Value::Null)?;

    let started = must(&mut client, "STREAM.RESTORE.S", &request)?;
    let upload = started["deliver_subject"].as_str().expect("a subject");
    for chunk in &chunks {
        retry("the server that receives the backup", || {
            Ok(client.request(upload, &[], chunk)?.status().is_none().then_some(()).ok_or("no responders")?)
        })?;
    }
    must(&mut client, "STREAM.DELETE.S", &Value::Null)?;
    must(&mut client, "STREAM.CREATE.S", &config)?;
    let end = client.request(upload, &[], b"")?;
    // On a slow machine the server has given the upload up by now.
    let description = end.json()["error"]["description"].take();
    let is_refused = description == "restore failed: the stream was deleted during the restore";
    assert!(is_refused || end.status() == Some(503), "{description}");

    // The restore must not have taken the place of a replica, which would then outlive its stream.
    assert_eq!(cluster.wait_current("S")?["state"]["messages"], 0);
    must(&mut client, "STREAM.DELETE.S", &Value::Null)?;
    retry("no responders", || {
        Ok((client.request("S", &[], b"")?.status() == Some(503)).then_some(()).ok_or("a stream")?)
    })
}
