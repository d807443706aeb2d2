//! Accounts in a cluster: their limits over all servers, and accounts that come and go.

use std::fs;
use std::time::{Duration, Instant};

use nkeys::KeyPair;
use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry, sign_jwt};

use super::{assert_holds, config, publish, solo_on, stream_dir, tagged, three, wait_deleted, wait_held, wait_readyz};

/// Publishes 1,000 bytes at a time until the account is full, and returns how many messages the stream holds.
fn fill(client: &mut Client, stream: &str) -> u64 {
    client.set_patience(Duration::from_secs(5));
    let attempt = || {
        for _ in 0..200 {
            let ack: Value = serde_json::from_slice(&client.request(stream, &[], &[0; 1000])?.payload)?;
            if ack["error"]["err_code"] == 10002 {
                let info = client.api(&format!("STREAM.INFO.{stream}"), &Value::Null)?;
                return Ok(info["state"]["messages"].as_u64().ok_or_else(|| info.to_string())?);
            }
        }
        Err("there is still room".into())
    };
    retry("the account's limit", attempt).unwrap()
}

#[test]
fn the_limit_of_an_account_counts_all_replicas_on_all_servers() {
    let accounts =
        "accounts { APP { jetstream { max_file: 100000 }, users: [{user: app, password: app}] } }\nno_auth_user: app";
    let cluster = tagged(3).accounts(accounts).start().unwrap();
    let used = |bytes: u64| {
        retry("the account's usage", || {
            let info = cluster.api("INFO", &Value::Null)?;
            if info["storage"] == bytes { Ok(info) } else { Err(info.to_string().into()) }
        })
    };
    let bytes = |stream: &str| {
        cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null).unwrap()["state"]["bytes"].as_u64().unwrap()
    };
    cluster.create_stream(&solo_on("A", 0)).unwrap();
    cluster.create_stream(&config("R3", 3)).unwrap();
    let mut client = cluster.client(1).unwrap();
    publish(&cluster, "R3", 1..=100);
    assert_eq!(used(3 * bytes("R3")).unwrap()["streams"], 2);
    assert!(fill(&mut client, "A") > 0);
    used(3 * bytes("R3") + bytes("A")).unwrap();
    // The server of this stream holds little itself, and learns the rest from the others.
    cluster.create_stream(&solo_on("B", 1)).unwrap();
    retry("a refusal", || {
        cluster.api("STREAM.PURGE.B", &Value::Null)?;
        let ack: Value = serde_json::from_slice(&client.request("B", &[], &[0; 2000])?.payload)?;
        if ack["error"]["err_code"] == 10002 { Ok(()) } else { Err(ack.to_string().into()) }
    })
    .unwrap();
    // A request that is repeated finds nothing.
    let _ = cluster.api("STREAM.DELETE.A", &Value::Null);
    used(3 * bytes("R3")).unwrap();
    retry("room", || if fill(&mut client, "B") > 10 { Ok(()) } else { Err("B is full".into()) }).unwrap();
}

#[test]
fn the_streams_of_an_account_that_is_removed_and_added_by_reloads_continue() {
    support::needs_configured_accounts("it removes a configured account");
    let cluster = three();
    for (name, replicas) in [("R1", 1), ("R3", 3)] {
        cluster.create_stream(&config(name, replicas)).unwrap();
        publish(&cluster, name, 1..=5);
    }
    let reload = |index: usize, from: &str, to: &str, accounts: u64| {
        let path = cluster.server(index).config_path();
        fs::write(path, fs::read_to_string(path).unwrap().replace(from, to)).unwrap();
        cluster.server(index).signal(Signal::HUP).unwrap();
        let attempt = || {
            let found = cluster.monitor(index, "/jsz")?["accounts"].as_u64().unwrap_or_default();
            if found == accounts { Ok(()) } else { Err("not yet".into()) }
        };
        retry("the reload", attempt).unwrap();
    };
    (0..3).for_each(|index| reload(index, "jetstream: enabled", "jetstream: disabled", 0));
    assert!((0..3).all(|index| stream_dir(&cluster, index, "R3").exists()));
    for index in 0..3 {
        wait_readyz(&cluster, index);
        let is_warned = || {
            let health = cluster.monitor(index, "/healthz")?;
            let is_warned = health["status"] == "ok" && health["warnings"].to_string().contains("APP > R3");
            Ok(is_warned.then_some(()).ok_or_else(|| health.to_string())?)
        };
        retry("a warning", is_warned).unwrap();
    }
    (0..3).for_each(|index| reload(index, "jetstream: disabled", "jetstream: enabled", 1));
    for name in ["R1", "R3"] {
        publish(&cluster, name, 6..=7);
        assert_holds(&cluster, name, 7);
    }
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 7));
}

#[test]
fn the_purge_of_a_removed_account_reaches_a_server_that_was_offline() {
    support::needs_configured_accounts("it removes a configured account");
    let mut cluster = tagged(3).start().unwrap();
    cluster.create_stream(&solo_on("R1", 2)).unwrap();
    cluster.create_stream(&config("R3", 3)).unwrap();
    publish(&cluster, "R3", 1..=5);
    wait_held(&cluster, 2, "R3", 5);
    for index in 0..3 {
        cluster.stop(index).unwrap();
        let path = cluster.server(index).config_path();
        fs::write(path, fs::read_to_string(path).unwrap().replace("APP", "OTHER")).unwrap();
    }
    (0..2).for_each(|index| cluster.restart(index).unwrap());
    (0..2).for_each(|index| wait_readyz(&cluster, index));
    assert!(stream_dir(&cluster, 0, "R3").exists(), "the removal of an account deletes nothing");

    let response = cluster.client_as(0, "sys").unwrap().api("ACCOUNT.PURGE.APP", &Value::Null).unwrap();
    assert_eq!(response["initiated"], true, "{response}");
    cluster.restart(2).unwrap();
    (0..3).for_each(|index| wait_deleted(&cluster, index, "R3"));
    wait_deleted(&cluster, 2, "R1");
}

#[test]
fn clients_do_not_wait_for_the_streams_of_an_account_that_has_lost_jetstream() {
    let (operator, system, account) = (KeyPair::new_operator(), KeyPair::new_account(), KeyPair::new_account());
    let token = |key: &KeyPair, bytes: u64| {
        let limits = json!({"subs": -1, "conn": -1, "payload": -1, "data": -1, "disk_storage": bytes, "streams": -1});
        sign_jwt(&operator, "account", &key.public_key(), json!({"limits": limits}))
    };
    let with_jetstream = token(&account, 10_000);
    let accounts = format!(
        "operator: {}\nsystem_account: {1}\nresolver: MEMORY\nresolver_preload {{ {1}: {2}, {3}: {with_jetstream} }}",
        sign_jwt(&operator, "operator", &operator.public_key(), json!({})),
        system.public_key(),
        token(&system, 0),
        account.public_key(),
    );
    let mut cluster = tagged(3).accounts(accounts).start().unwrap();
    let user = json!({"bearer_token": true, "subs": -1, "payload": -1, "data": -1});
    let user = sign_jwt(&account, "user", &KeyPair::new_user().public_key(), user);
    let mut client = Client::connect_with(cluster.server(0).address(), &format!(r#","jwt":"{user}""#)).unwrap();
    retry("the stream", || {
        let created = client.api("STREAM.CREATE.SOLO", &solo_on("SOLO", 0))?;
        if created["error"].is_null() { Ok(()) } else { Err(created.to_string().into()) }
    })
    .unwrap();
    let path = cluster.server(0).config_path();
    fs::write(path, fs::read_to_string(path).unwrap().replace(&with_jetstream, &token(&account, 0))).unwrap();

    // A start cannot wait 3 s for the account without taking that long, however busy the machine is in other attempts.
    retry("a quick start", || {
        wait_readyz(&cluster, 0);
        cluster.stop(0).unwrap();
        let start = Instant::now();
        cluster.restart(0).unwrap();
        let took = start.elapsed();
        if took < Duration::from_secs(3) { Ok(()) } else { Err(format!("it takes {took:?}").into()) }
    })
    .unwrap();
}

#[test]
fn servers_load_the_accounts_of_their_replicas_and_apply_tiers() {
    let (operator, system, account) = (KeyPair::new_operator(), KeyPair::new_account(), KeyPair::new_account());
    let limits =
        |tiers: Value| json!({"limits": {"subs": -1, "conn": -1, "payload": -1, "data": -1, "tiered_limits": tiers}});
    let tier = |bytes: u64| json!({"disk_storage": bytes, "streams": -1, "consumer": -1});
    let token = |key: &KeyPair, claims| sign_jwt(&operator, "account", &key.public_key(), claims);
    let user = json!({"bearer_token": true, "subs": -1, "payload": -1, "data": -1});
    let user = sign_jwt(&account, "user", &KeyPair::new_user().public_key(), user);
    let accounts = format!(
        "operator: {}\nsystem_account: {}\nresolver {{ type: full, dir: \"@DIR@/jwt\" }}",
        sign_jwt(&operator, "operator", &operator.public_key(), json!({})),
        system.public_key(),
    );
    let files = [(&system, json!({})), (&account, json!({"R1": tier(10_000), "R3": tier(20_000)}))]
        .map(|(key, tiers)| (format!("jwt/{}.jwt", key.public_key()), token(key, limits(tiers))));
    let with_files = move |_, launch: support::Launch| {
        files.iter().fold(launch, |launch, (name, text)| launch.file(name, text.as_str()))
    };
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(accounts).adjust(with_files).start().unwrap();
    // No client connects to the other servers.
    let entry = cluster.other_than(cluster.meta_leader().unwrap());
    let mut client = Client::connect_with(cluster.server(entry).address(), &format!(r#","jwt":"{user}""#)).unwrap();
    client.set_patience(Duration::from_secs(10));
    for (name, replicas) in [("R1", 1), ("R3", 3)] {
        retry("the stream", || {
            let created = client.api(&format!("STREAM.CREATE.{name}"), &config(name, replicas))?;
            if created["error"].is_null() { Ok(()) } else { Err(created.to_string().into()) }
        })
        .unwrap();
    }
    assert_eq!(client.api("STREAM.CREATE.R2", &config("R2", 2)).unwrap()["error"]["err_code"], 10120);
    assert_eq!(fill(&mut client, "R1"), 9);
    // The figures of the followers may be a moment old.
    let stored = fill(&mut client, "R3");
    assert!((19..=58).contains(&stored), "{stored}");
    retry("the usage of the tiers", || {
        let info = client.api("INFO", &Value::Null)?;
        let found =
            ["R1", "R3"].map(|tier| (info["tiers"][tier]["storage"].as_u64(), info["tiers"][tier]["streams"].as_u64()));
        if found == [9 * 1032, 3 * stored * 1032].map(|bytes| (Some(bytes), Some(1))) {
            Ok(())
        } else {
            Err(info.to_string().into())
        }
    })
    .unwrap();
    let other = cluster.other_than(entry);
    cluster.kill(other).unwrap();
    cluster.restart(other).unwrap();
    wait_readyz(&cluster, other);
    wait_held(&cluster, other, "R3", stored);
}
