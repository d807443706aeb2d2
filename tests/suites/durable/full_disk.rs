//! A single server on a real file system that is full. `TEST_FILE_SYSTEM=xfs` chooses XFS.

use std::fs::File;
use std::path::Path;
use std::time::Duration;

use rustix::fs::{FallocateFlags, fallocate};
use serde_json::{Value, json};
use support::{Implementation, Launch, MountedImage, Peer, ReservedPort, Server, wait_until};
use tempfile::TempDir;

use super::client::Client;

const NO_SPACE: u64 = 10047;

/// Lets another program take all but about `free_bytes`. With 0, it also takes what only root can get.
fn fill(place: &Path, free_bytes: u64) {
    let file = File::options().append(true).create(true).open(place.join("filler")).unwrap();
    let grow = |len| fallocate(&file, FallocateFlags::empty(), file.metadata().unwrap().len(), len).is_ok();
    let stat = rustix::fs::statvfs(place).unwrap();
    if free_bytes > 0 {
        assert!(grow(stat.f_bavail * stat.f_frsize - free_bytes));
        return;
    }
    for len in [1 << 24, 1 << 20, 1 << 15, 1 << 10] {
        while grow(len) {}
    }
}

/// Returns the code of the error, or 0.
fn publish(client: &mut Client, subject: &str, headers: &[(&str, &str)], len: usize) -> u64 {
    let ack = client.0.request(subject, headers, &vec![b'x'; len]).unwrap().json();
    ack["error"]["err_code"].as_u64().unwrap_or(0)
}

/// XFS frees the space of removed files in the background.
fn await_space(client: &mut Client, subject: &str) {
    let is_accepted = || Ok((publish(client, subject, &[], 100) == 0).then_some(()));
    wait_until("a message is accepted", Duration::from_secs(30), is_accepted).unwrap();
}

fn reserve_bytes(place: &Path) -> u64 {
    let stat = rustix::fs::statvfs(place).unwrap();
    stat.f_blocks * stat.f_frsize / 20
}

/// Starts a server with a bucket, and 24 MB in the stream `LOGS`. That exceeds the reserve and the spare file on XFS too.
fn start_on(place: &Path) -> (Server, Client) {
    start_with(place, "")
}

fn start_with(place: &Path, settings: &str) -> (Server, Client) {
    let store_dir = place.join("store").display().to_string();
    let config =
        format!("http: 127.0.0.1:@HTTP_PORT@\njetstream {{ store_dir: {store_dir:?}, max_file: 1G }}\n{settings}");
    let server = Launch::new(Implementation::NatsRs).config(config).start().unwrap();
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.LOGS", &json!({ "name": "LOGS" }));
    let bucket = json!({ "name": "KV", "subjects": ["kv.*"], "max_msgs_per_subject": 1, "allow_rollup_hdrs": true });
    client.api("STREAM.CREATE.KV", &bucket);
    for _ in 0..48 {
        assert_eq!(publish(&mut client, "LOGS", &[], 500_000), 0);
    }
    for key in ["kv.a", "kv.a", "kv.b"] {
        assert_eq!(publish(&mut client, key, &[], 100), 0);
    }
    (server, client)
}

#[test]
fn the_reserve_is_for_what_frees_space_or_needs_none() {
    let folder = TempDir::new().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 64 << 20).unwrap() else { return };
    let (server, mut client) = start_on(disk.place());
    fill(disk.place(), reserve_bytes(disk.place()));
    assert!((0..9).any(|_| publish(&mut client, "LOGS", &[], 250_000) == NO_SPACE));
    assert_eq!(publish(&mut client, "kv.new", &[], 1), NO_SPACE);
    assert_eq!(publish(&mut client, "kv.a", &[], 101), NO_SPACE);
    assert_eq!(publish(&mut client, "kv.a", &[], 100), 0);
    assert_eq!(publish(&mut client, "kv.c", &[("KV-Operation", "DEL")], 0), 0);
    assert_eq!(publish(&mut client, "kv.b", &[("Nats-Rollup", "sub")], 200), 0);
    client.api("STREAM.CREATE.M", &json!({ "name": "M", "storage": "memory" }));
    assert_eq!(publish(&mut client, "M", &[], 500_000), 0);
    let health: Value = serde_json::from_slice(&server.monitor("/healthz").unwrap().body).unwrap();
    assert!(health["warnings"].to_string().contains("MiB free"), "{health}");
    client.api("STREAM.PURGE.LOGS", &Value::Null);
    await_space(&mut client, "LOGS");
}

fn mqtt_login(port: &ReservedPort, id: u8) -> Peer {
    let mut device = Peer::open(port.address()).unwrap();
    device.send([&b"\x10\x0d\0\x04MQTT\x04\0\0\0\0\x01"[..], &[id]].concat()).unwrap();
    device.expect([0x20, 2, 0, 0]).unwrap();
    device
}

#[test]
fn mqtt_clients_log_in_and_consume_within_the_reserve() {
    const PUBREC: u8 = 0x50;
    const PUBREL: u8 = 0x62;
    const PUBCOMP: u8 = 0x70;
    let folder = TempDir::new().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 64 << 20).unwrap() else { return };
    let port = ReservedPort::new().unwrap();
    let settings = format!("server_name: S\nmqtt {{ listen: \"{}\", ack_wait: \"10m\" }}", port.address());
    let (_server, mut client) = start_with(disk.place(), &settings);
    let mut reader = mqtt_login(&port, b'r');
    reader.send(b"\x82\x06\0\x01\0\x01t\x02").unwrap();
    reader.expect(b"\x90\x03\0\x01\x02").unwrap();
    let packet = |kind: u8, id: &[u8]| [&[kind, 2], id].concat();
    let mut writer = mqtt_login(&port, b'w');
    writer.send(b"\x34\x06\0\x01t\0\x01x").unwrap();
    writer.expect(packet(PUBREC, &[0, 1])).unwrap();
    writer.send(packet(PUBREL, &[0, 1])).unwrap();
    writer.expect(packet(PUBCOMP, &[0, 1])).unwrap();
    reader.expect(b"\x34\x06\0\x01t").unwrap();
    let id = reader.read_exactly(2).unwrap();
    reader.expect(b"x").unwrap();

    fill(disk.place(), reserve_bytes(disk.place()));
    assert!((0..9).any(|_| publish(&mut client, "LOGS", &[], 250_000) == NO_SPACE));
    reader.send(packet(PUBREC, &id)).unwrap();
    reader.expect(packet(PUBREL, &id)).unwrap();
    reader.send(packet(PUBCOMP, &id)).unwrap();
    let is_consumed =
        || Ok((client.api("STREAM.INFO.$MQTT_msgs", &Value::Null)["state"]["messages"] == 0).then_some(()));
    wait_until("the message is removed", Duration::from_secs(30), is_consumed).unwrap();
    mqtt_login(&port, b'n');
    assert_eq!(publish(&mut client, "LOGS", &[], 1), NO_SPACE);
}

/// No write fails here, and the block that is being written would stay.
#[test]
fn an_empty_stream_frees_its_last_block_for_the_reserve() {
    let folder = TempDir::new().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 64 << 20).unwrap() else { return };
    let (_server, mut client) = start_on(disk.place());
    client.api("STREAM.CREATE.JOBS", &json!({ "name": "JOBS" }));
    for _ in 0..14 {
        assert_eq!(publish(&mut client, "JOBS", &[], 500_000), 0);
    }
    fill(disk.place(), reserve_bytes(disk.place()));
    assert!((0..9).any(|_| publish(&mut client, "LOGS", &[], 250_000) == NO_SPACE));
    for seq in 1..=14 {
        client.api("STREAM.MSG.DELETE.JOBS", &json!({ "seq": seq, "no_erase": true }));
    }
    await_space(&mut client, "LOGS");
}

#[test]
fn a_disk_that_another_program_has_filled_is_freed() {
    let folder = TempDir::new().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 64 << 20).unwrap() else { return };
    let (mut server, mut client) = start_on(disk.place());
    fill(disk.place(), 0);
    client.api("STREAM.MSG.DELETE.KV", &json!({ "seq": 2 }));
    client.api("STREAM.UPDATE.LOGS", &json!({ "name": "LOGS", "max_msgs": 47 }));
    // As after a release without a spare file.
    server.stop().unwrap();
    std::fs::remove_file(disk.place().join("store/nats-rs/.spare")).unwrap();
    fill(disk.place(), 0);
    server.restart().unwrap();
    let mut client = Client::connect(&server);
    assert_eq!(client.api("STREAM.INFO.KV", &Value::Null)["state"]["first_seq"], 3);
    assert_eq!(publish(&mut client, "kv.b", &[], 100), NO_SPACE);
    client.api("STREAM.DELETE.LOGS", &Value::Null);
    await_space(&mut client, "kv.new");
}
