//! The limits of accounts and servers hold on every way by which bytes and consumers come.

use clock::Timestamp;
use serde_json::{Value, json};
use store::StoredMessage;
use store_backup::BackupWriter;
use support::{Client, Cluster, Implementation, Result, retry};

use crate::jetstream::start_with;

const ACCOUNTS: &str = "accounts {
  T { jetstream { max_file: 1MB, max_mem: 1MB, max_consumers: 2 }, users: [{user: t, password: t}] }
  U { jetstream: enabled, users: [{user: u, password: u}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
no_auth_user: u";

const SERVER_LIMITS: &str = "max_file_store: 4MB, max_memory_store: 4MB";
const MESSAGE_BYTES: usize = 100_000;

fn single() -> support::Server {
    let config = format!("jetstream {{ store_dir: \"@DIR@/store\", {SERVER_LIMITS} }}\n{ACCOUNTS}");
    start_with(Implementation::NatsRs, &config)
}

fn code(response: &Value) -> Option<u64> {
    response["error"]["err_code"].as_u64()
}

fn used(client: &mut Client) -> Result<u64> {
    let info = client.api("INFO", &Value::Null)?;
    Ok(["memory", "storage"].iter().filter_map(|kind| info[kind].as_u64()).sum())
}

/// A backup that compresses well, and claims to be empty.
fn backup(messages: u64, consumers: usize) -> Vec<u8> {
    let now = Timestamp::from_nanos(1);
    let state = json!({ "messages": messages, "bytes": 0, "first_seq": 1, "last_seq": messages });
    let mut writer = BackupWriter::begin(Vec::new(), state.to_string().as_bytes(), now).expect("a vector");
    for name in (0..consumers).map(|number| format!("C{number}")) {
        let consumer =
            json!({ "config": { "name": name, "durable_name": name, "ack_policy": "explicit" }, "state": {} });
        writer.put_consumer(&name, consumer.to_string().as_bytes(), now).expect("a vector");
    }
    for seq in 1..=messages {
        let (subject, payload) = (b"s".to_vec(), vec![0; MESSAGE_BYTES]);
        writer
            .put_message(StoredMessage { seq, timestamp: now, subject, headers: Vec::new(), payload })
            .expect("a vector");
    }
    writer.finish().expect("a vector")
}

/// Restores the stream `S`, and returns the error code.
fn restore(client: &mut Client, (storage, replicas): (&str, u8), backup: &[u8]) -> Result<Option<u64>> {
    let request = json!({ "config": { "name": "S", "storage": storage, "num_replicas": replicas }, "state": {} });
    let started = client.api("STREAM.RESTORE.S", &request)?;
    let subject = started["deliver_subject"].as_str().unwrap_or_else(|| panic!("{started}"));
    client.request(subject, &[], backup)?;
    Ok(code(&client.request(subject, &[], b"")?.json()))
}

#[test]
fn a_restore_needs_room_for_what_it_unpacks() -> Result<()> {
    let server = single();
    let (mut tenant, mut unlimited) =
        (Client::connect(server.address(), "t")?, Client::connect(server.address(), "u")?);
    for (storage, no_room, overhead) in [("memory", 10028, 17), ("file", 10047, 31)] {
        assert_eq!(restore(&mut tenant, (storage, 1), &backup(11, 0))?, Some(no_room));
        assert_eq!(restore(&mut unlimited, (storage, 1), &backup(50, 0))?, Some(no_room));
        assert_eq!(restore(&mut tenant, (storage, 1), &backup(1, 3))?, Some(10026));
        assert_eq!(used(&mut tenant)?, 0);
        assert_eq!(restore(&mut tenant, (storage, 1), &backup(10, 2))?, None);
        assert_eq!(used(&mut tenant)?, 10 * (MESSAGE_BYTES as u64 + overhead));
        tenant.api("STREAM.DELETE.S", &Value::Null)?;
    }
    Ok(())
}

#[test]
fn messages_that_arrive_together_do_not_exceed_the_limit() -> Result<()> {
    let server = single();
    let mut tenant = Client::connect(server.address(), "t")?;
    // The second stream stays within its own limit, so all its messages fit.
    for (max_bytes, stored) in [(-1, 1016), (1_000_000, 3000)] {
        tenant.api("STREAM.CREATE.S", &json!({ "name": "S", "storage": "file", "max_bytes": max_bytes }))?;
        for _ in 1..3000 {
            tenant.publish("S", "", &[], &[0; 1001])?;
        }
        tenant.request("S", &[], &[0; 1001])?;
        assert_eq!(tenant.api("STREAM.INFO.S", &Value::Null)?["state"]["last_seq"], stored);
        tenant.api("STREAM.DELETE.S", &Value::Null)?;
    }
    Ok(())
}

#[test]
fn consumers_that_claim_to_feed_mirrors_have_a_limit_too() -> Result<()> {
    let server = single();
    let mut tenant = Client::connect(server.address(), "t")?;
    tenant.api("STREAM.CREATE.S", &json!({ "name": "S", "storage": "memory" }))?;
    let config =
        json!({ "direct": true, "deliver_subject": "d", "ack_policy": "none", "inactive_threshold": 1_u64 << 50 });
    for number in 0..=1000 {
        let created = tenant.api("CONSUMER.CREATE.S", &json!({ "stream_name": "S", "config": config }))?;
        assert_eq!(code(&created), (number == 1000).then_some(10026), "{number}");
    }
    Ok(())
}

#[test]
fn new_replicas_need_room_in_the_account_and_on_their_servers() -> Result<()> {
    let launch = Cluster::launch(Implementation::NatsRs, 3).accounts(ACCOUNTS).jetstream(SERVER_LIMITS);
    let cluster = launch.start()?;
    let (mut tenant, mut unlimited) = (cluster.client_as(0, "t")?, cluster.client_as(0, "u")?);
    assert_eq!(restore(&mut tenant, ("file", 3), &backup(4, 0))?, Some(10047));
    assert_eq!(restore(&mut tenant, ("file", 1), &backup(4, 0))?, None);
    let scale = |client: &mut Client, replicas: u8| {
        client.api("STREAM.UPDATE.S", &json!({ "name": "S", "storage": "file", "num_replicas": replicas }))
    };
    assert_eq!(code(&scale(&mut tenant, 3)?), Some(10047));
    assert_eq!(code(&scale(&mut tenant, 2)?), None);
    retry("the second replica", || {
        let bytes = used(&mut tenant)?;
        if bytes == 8 * (MESSAGE_BYTES as u64 + 31) { Ok(()) } else { Err(bytes.to_string().into()) }
    })?;

    // Two of the servers have 0.4 MB of the tenant now, so only the third has room for 3.9 MB.
    assert_eq!(code(&unlimited.api("STREAM.CREATE.S", &json!({ "name": "S", "storage": "file" }))?), None);
    for _ in 0..39 {
        assert_eq!(code(&unlimited.request("S", &[], &vec![0; MESSAGE_BYTES])?.json()), None);
    }
    let update = json!({ "update": { "num_replicas": 3, "stored_bytes": 39 * MESSAGE_BYTES } });
    assert_eq!(code(&unlimited.api("STREAM.PEER.PLAN.S", &update)?), Some(10005));
    assert_eq!(code(&scale(&mut unlimited, 3)?), Some(10005));
    Ok(())
}

#[test]
fn an_update_sees_what_the_servers_have_stored_just_before() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(ACCOUNTS).jetstream(SERVER_LIMITS).start()?;
    let mut client = cluster.client_as(0, "u")?;
    let names = ["A", "B"];
    for name in names {
        assert_eq!(code(&client.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name }))?), None);
    }
    // They are on two servers, and neither has room for both.
    for name in names {
        for _ in 0..3 {
            assert_eq!(code(&client.request(name, &[], &vec![0; 9 * MESSAGE_BYTES])?.json()), None);
        }
    }
    for name in names {
        let config = json!({ "name": name, "num_replicas": 3 });
        assert_eq!(code(&client.api(&format!("STREAM.UPDATE.{name}"), &config)?), Some(10005), "{name}");
    }
    Ok(())
}

#[test]
fn a_full_stream_in_memory_is_restored_whole_with_three_replicas() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let mut client = cluster.client(0)?;
    let config = json!({ "name": "S", "storage": "memory", "num_replicas": 3, "max_bytes": 3 * (MESSAGE_BYTES + 17) });
    let started = client.api("STREAM.RESTORE.S", &json!({ "config": config, "state": {} }))?;
    let subject = started["deliver_subject"].as_str().unwrap_or_else(|| panic!("{started}"));
    client.request(subject, &[], &backup(3, 0))?;
    assert_eq!(code(&client.request(subject, &[], b"")?.json()), None);
    assert_eq!(client.api("STREAM.INFO.S", &Value::Null)?["state"]["messages"], 3);
    Ok(())
}

#[test]
fn streams_that_are_scaled_together_do_not_get_the_same_room() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(ACCOUNTS).jetstream(SERVER_LIMITS).start()?;
    let mut tenant = cluster.client_as(0, "t")?;
    let names = ["A", "B", "C", "D", "E", "F"];
    for name in names {
        assert_eq!(code(&tenant.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name }))?), None);
        assert_eq!(code(&tenant.request(name, &[], &vec![0; MESSAGE_BYTES])?.json()), None);
    }
    retry("the usage of all servers", || {
        let bytes = used(&mut tenant)?;
        if bytes > 6 * MESSAGE_BYTES as u64 { Ok(()) } else { Err(bytes.to_string().into()) }
    })?;
    let scale = |name: &&str| {
        let config = json!({ "name": name, "num_replicas": 3 }).to_string();
        tenant.send_request(&format!("$JS.API.STREAM.UPDATE.{name}"), &[], config.as_bytes())
    };
    let mut granted = 0;
    for reply in names.iter().map(scale).collect::<Result<Vec<_>>>()? {
        granted += u8::from(code(&tenant.response(&reply)?.json()).is_none());
    }
    // Each needs 0.2 MB more, and 0.4 MB are left.
    assert_eq!(granted, 2);
    Ok(())
}
