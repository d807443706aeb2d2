//! Reading through any server: direct gets, consumers, mirrors and backups.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use crate::cluster::requests::{ask, error_code, store, succeed};

/// Waits until a direct get returns this payload.
fn await_direct(client: &mut Client, stream: &str, subject: &str, payload: &str) {
    client.set_patience(std::time::Duration::from_secs(5));
    retry(&format!("{payload} by a direct get"), || {
        let found = client.request(&format!("$JS.API.DIRECT.GET.{stream}.{subject}"), &[], b"")?;
        Ok((found.payload == payload.as_bytes()).then_some(()).ok_or_else(|| format!("{found:?}"))?)
    })
    .unwrap();
}

#[test]
fn every_server_reads_what_was_acknowledged_and_consumers_work_through_it() {
    let cluster = Cluster::launch(Implementation::NatsRs, 4).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "allow_direct": true})).unwrap();
    let config = json!({"durable_name": "C", "ack_policy": "explicit", "ack_wait": 2_000_000_000});
    let consumer = json!({"stream_name": "S", "config": config});
    let created = cluster.api("CONSUMER.CREATE.S.C", &consumer).unwrap();
    assert_eq!(Cluster::members(&created).len(), 3, "{created}");
    for index in 0..4 {
        let (mut client, payload) = (cluster.client(index).unwrap(), format!("via {index}"));
        let sequence = store(&mut client, "s", &payload);
        let got = succeed(&mut client, "STREAM.MSG.GET.S", &json!({"last_by_subj": "s"}));
        assert_eq!(got["message"]["seq"], sequence);
        await_direct(&mut client, "S", "s", &payload);
        retry("a confirmed acknowledgement", || {
            let pulled = client.pull("S", "C", &json!({"expires": 1_000_000_000}))?;
            if pulled.status().is_none() {
                client.request(&pulled.reply, &[], b"+ACK")?;
            }
            let info = client.api("CONSUMER.INFO.S.C", &Value::Null)?;
            Ok((info["ack_floor"]["stream_seq"] == sequence).then_some(()).ok_or_else(|| info.to_string())?)
        })
        .unwrap();
    }
    let mut client = cluster.client(0).unwrap();
    let ephemeral = succeed(&mut client, "CONSUMER.CREATE.S", &json!({"stream_name": "S", "config": {}}));
    assert_eq!(Cluster::members(&ephemeral).len(), 1, "{ephemeral}");
    let filtered =
        json!({"stream_name": "S", "config": {"durable_name": "F", "filter_subject": "rare", "deliver_subject": "f"}});
    client.subscribe("f").unwrap();
    succeed(&mut client, "CONSUMER.CREATE.S.F", &filtered);
    store(&mut client, "s", "skipped");
    retry("no lag in /jsz of any replica", || {
        succeed(&mut client, "CONSUMER.INFO.S.F", &Value::Null);
        let mut lags = Vec::new();
        for index in 0..4 {
            let jsz = cluster.monitor(index, "/jsz?consumers=1")?;
            let stream = &jsz["account_details"][0]["stream_detail"][0];
            let found = stream["consumer_detail"].as_array().into_iter().flatten().find(|it| it["name"] == "F");
            lags.extend(found.map(|it| it["delivered"]["stream_seq"] != stream["state"]["last_seq"]));
        }
        Ok((lags == [false; 3]).then_some(()).ok_or_else(|| format!("{lags:?}"))?)
    })
    .unwrap();
    let too_many = json!({"stream_name": "S", "config": {"num_replicas": 5}});
    assert_eq!(error_code(&ask(&mut client, "CONSUMER.CREATE.S", &too_many)), Some(10126));
}

/// Neither counts on its own, and they do not add up to a plain subscriber of the deliver subject.
#[test]
fn a_wildcard_and_a_queue_group_on_another_server_do_not_bind_a_push_consumer() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"]})).unwrap();
    let mut client = cluster.client(cluster.other_than(cluster.stream_leader("S").unwrap())).unwrap();
    client.subscribe("d.>").unwrap();
    client.subscribe("d.r q").unwrap();
    for (name, group) in [("GROUP", "q"), ("PLAIN", "")] {
        let config = json!({"durable_name": name, "deliver_subject": "d.r", "deliver_group": group});
        cluster.api(&format!("CONSUMER.CREATE.S.{name}"), &json!({"stream_name": "S", "config": config})).unwrap();
    }
    let is_bound =
        |name: &str| cluster.api(&format!("CONSUMER.INFO.S.{name}"), &Value::Null).unwrap()["push_bound"] == true;
    retry("the subscriptions at the leader", || Ok(is_bound("GROUP").then_some(()).ok_or("not bound")?)).unwrap();
    assert!(!is_bound("PLAIN"));
}

#[test]
fn an_acknowledgement_during_an_election_is_not_lost() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let config = json!({"durable_name": "C", "ack_policy": "explicit"});
    cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": config})).unwrap();
    // An election can end before the acknowledgement arrives, or take longer than it waits.
    let is_confirmed = (0..10).any(|round| {
        let leader = cluster.stream_leader("S").unwrap();
        let (here, third) = ((leader + 1) % 3, (leader + 2) % 3);
        let mut client = cluster.client(here).unwrap();
        store(&mut client, "s", &round.to_string());
        let pulled = client.pull("S", "C", &json!({"expires": 2_000_000_000})).unwrap();
        // The next leader must know of the delivery, which is committed with this message at the latest.
        store(&mut client, "s", &format!("after {round}"));
        cluster.pause(third).unwrap();
        cluster.kill(leader).unwrap();
        let is_leaderless = || {
            client.send_request("s", &[], b"")?;
            Ok(client.take_unread()?.iter().find(|it| it.status() == Some(503)).map(drop).ok_or("it has interest")?)
        };
        retry("the end of the leader", is_leaderless).unwrap();
        let reply = pulled.status().is_none().then(|| client.send_request(&pulled.reply, &[], b"+ACK").unwrap());
        client.flush().unwrap();
        cluster.resume(third).unwrap();
        client.set_patience(std::time::Duration::from_secs(10));
        let response = reply.and_then(|reply| client.response(&reply).ok());
        cluster.restart(leader).unwrap();
        response.is_some_and(|response| response.status().is_none())
    });
    assert!(is_confirmed);
}

#[test]
fn mirrors_and_sources_follow_an_origin_that_fails_over_and_a_mirror_responds_for_it() {
    let tags = |index| format!("server_tags: [n{index}]");
    let launch =
        (0..3).fold(Cluster::launch(Implementation::NatsRs, 3), |launch, index| launch.config_of(index, tags(index)));
    let mut cluster = launch.start().unwrap();
    let origin = cluster.create_stream(&json!({"name": "O", "subjects": ["o"], "num_replicas": 3})).unwrap();
    let (other, on) = (cluster.other_than(origin), |index: usize| json!({"tags": [format!("n{index}")]}));
    cluster
        .create_stream(&json!({"name": "ALONE", "subjects": ["a"], "placement": on(origin), "allow_direct": true}))
        .unwrap();
    let mirror = json!({"name": "M", "mirror": {"name": "ALONE"}, "placement": on(other), "mirror_direct": true});
    cluster.create_stream(&mirror).unwrap();
    cluster.create_stream(&json!({"name": "SUM", "sources": [{"name": "O"}], "num_replicas": 3})).unwrap();
    let mut client = cluster.client(3 - origin - other).unwrap();
    let await_count = |cluster: &Cluster, stream: &str, count: u64| {
        let is_complete = || {
            let state = &cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null)?["state"];
            Ok((state["messages"] == count && state["last_seq"] == count)
                .then_some(())
                .ok_or_else(|| state.to_string())?)
        };
        retry(stream, is_complete).unwrap();
    };
    store(&mut client, "o", "before");
    store(&mut client, "a", "mirrored");
    await_count(&cluster, "SUM", 1);
    await_count(&cluster, "M", 1);
    let alternates = &cluster.api("STREAM.INFO.ALONE", &Value::Null).unwrap()["alternates"];
    assert_eq!(alternates, &json!([{"name": "ALONE", "cluster": "C"}, {"name": "M", "cluster": "C"}]));

    cluster.kill(origin).unwrap();
    await_direct(&mut client, "ALONE", "a", "mirrored");
    store(&mut client, "o", "after");
    await_count(&cluster, "SUM", 2);
}

#[test]
fn a_backup_is_restored_with_three_replicas_and_survives_its_first_leader() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    for (storage, replicas) in [("memory", 1), ("memory", 3), ("file", 1), ("file", 3)] {
        ask(&mut cluster.client(0).unwrap(), "STREAM.DELETE.S", &Value::Null);
        let config = json!({"name": "S", "subjects": ["s"], "num_replicas": replicas, "storage": storage});
        let leader = cluster.create_stream(&config).unwrap();
        let mut client = cluster.client(cluster.other_than(leader)).unwrap();
        (0..5).for_each(|number| _ = store(&mut client, "s", &format!("{number}")));
        cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": {"durable_name": "C"}})).unwrap();
        // A backup fails if its leader changes.
        let mut attempts = 0_u32..;
        let (request, backup) = retry("a backup", || {
            let mut client = cluster.client(cluster.other_than(leader))?;
            let subject = format!("backup.{}", attempts.next().unwrap_or_default());
            let sid = client.subscribe(&subject)?;
            let begun = succeed(&mut client, "STREAM.SNAPSHOT.S", &json!({"deliver_subject": subject}));
            let (mut backup, mut piece) = (Vec::new(), client.next(&sid)?);
            while !piece.payload.is_empty() {
                backup.extend(std::mem::replace(&mut piece, client.next(&sid)?).payload);
            }
            let request = json!({"config": begun["config"], "state": begun["state"]});
            Ok((piece.status() == Some(204)).then_some((request, backup)).ok_or(piece.headers)?)
        })
        .unwrap();
        assert_eq!(error_code(&ask(&mut client, "STREAM.RESTORE.S", &request)), Some(10130));
        let upload = |bytes: &[u8], error: Option<u64>| {
            let attempt = || {
                let mut client = cluster.client(cluster.other_than(leader))?;
                client.set_patience(std::time::Duration::from_secs(20));
                client.api("STREAM.DELETE.S", &Value::Null)?;
                let begun = client.api("STREAM.RESTORE.S", &request)?;
                let to =
                    begun["deliver_subject"].as_str().filter(|to| !to.is_empty()).ok_or_else(|| begun.to_string())?;
                client.request(to, &[], bytes)?;
                let response = client.request(to, &[], b"")?.json();
                let is_expected = response["type"].is_string() && error_code(&response) == error;
                if is_expected { Ok(response) } else { Err(response.to_string().into()) }
            };
            retry("a restore", attempt).unwrap()
        };
        if replicas == 3 && storage == "file" {
            upload(b"no backup", Some(10062));
        }
        let restored = upload(&backup, None);
        assert_eq!(restored["state"]["messages"], 5, "{storage} R{replicas}: {restored}");
        assert_eq!(store(&mut client, "s", "after"), 6);
        cluster.wait_current("S").unwrap();
    }
    cluster.kill(cluster.stream_leader("S").unwrap()).unwrap();
    assert_eq!(cluster.api("CONSUMER.INFO.S.C", &Value::Null).unwrap()["num_pending"], 6);
}
