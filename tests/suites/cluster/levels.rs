//! Format levels: raising them, and what a server does with the files and settings of a newer build.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use store_backup::BackupWriter;
use store_format::checksum::Hasher;
use support::{Cluster, Implementation, retry};

use crate::cluster::application::{Application, text};
use crate::cluster::life::{store_command, wait_deleted, wait_held, wait_readyz};

fn own_file(cluster: &Cluster, index: usize, name: &str) -> PathBuf {
    cluster.server(index).folder().join("store/nats-rs").join(support::with_keys(name))
}

fn position(bytes: &[u8], part: &str) -> Option<usize> {
    bytes.windows(part.len()).position(|found| found == part.as_bytes())
}

/// Replaces texts by others of the same length, and renews the checksum at the end of the file.
fn forge<const N: usize>(path: &Path, edits: &[(&str, &str)], checksum: impl Fn(&[u8]) -> [u8; N]) {
    let mut bytes = fs::read(path).unwrap();
    bytes.truncate(bytes.len() - N);
    for (old, new) in edits {
        let at = position(&bytes, old).unwrap_or_else(|| panic!("{old} in {}", path.display()));
        bytes[at..at + old.len()].copy_from_slice(new.as_bytes());
    }
    bytes.extend(checksum(&bytes));
    fs::write(path, bytes).unwrap();
}

fn crc(bytes: &[u8]) -> [u8; 4] {
    crc32c::crc32c(bytes).to_le_bytes()
}

/// Waits until a request gets this error.
fn assert_refused(cluster: &Cluster, request: &str, body: &Value, code: u64) {
    let refused = retry(request, || match cluster.client(0)?.api(request, body)? {
        response if response["error"]["err_code"] == code => Ok(()),
        response => Err(response.to_string().into()),
    });
    refused.unwrap();
}

fn stop_all(cluster: &mut Cluster) {
    (0..3).for_each(|index| wait_readyz(cluster, index));
    (0..3).for_each(|index| cluster.stop(index).unwrap());
}

/// Only a debug build can claim a higher level than it has.
#[cfg(debug_assertions)]
#[test]
fn meta_upgrade_raises_the_level_when_all_servers_support_it() {
    use crate::cluster::commands::{command, until};

    let claim = |index, launch: support::Launch| launch.environment("NATS_RS_TEST_LEVEL", ["5", "5", "4"][index]);
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).adjust(claim).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    let printed = |cluster: &Cluster, line: &str, status: i32, texts: &[&str]| {
        let shown = retry(line, || {
            let json = command(cluster, "sys", line);
            let arguments: Vec<_> = json.get_args().collect();
            let mut plain = std::process::Command::new(json.get_program());
            plain.env_clear().env("HOME", cluster.server(0).folder()).args(&arguments[..arguments.len() - 2]);
            let output = plain.output()?;
            let all = String::from_utf8([output.stdout, output.stderr].concat())?;
            let is_expected = output.status.code() == Some(status) && texts.iter().all(|text| all.contains(text));
            if is_expected { Ok(()) } else { Err(format!("{}: {all}", output.status).into()) }
        });
        shown.unwrap();
    };
    let blocked = "format level 5 needs a newer build on N3";
    printed(&cluster, "meta info", 0, &[blocked, "Build", env!("CARGO_PKG_VERSION")]);
    printed(&cluster, "server ls", 0, &["has format level 4", blocked, "Build"]);
    printed(&cluster, "doctor", 4, &["different builds", "up to 4 on N3"]);
    cluster.stop(2).unwrap();
    printed(&cluster, "meta upgrade -f", REFUSED, &[blocked]);
    cluster.server_mut(2).set_environment("NATS_RS_TEST_LEVEL", "5");
    cluster.restart(2).unwrap();
    let is_possible = |info: &Value| info["upgrade_to"] == 5 && info["peers"][2]["format_level"] == 5;
    until(&cluster, "sys", "meta info", 0, is_possible);
    printed(&cluster, "server ls", 0, &["nats-rs meta upgrade"]);
    let plan = until(&cluster, "sys", "meta upgrade --dry-run", 0, |plan| plan["format_level"] == 5);
    assert_eq!(plan["plan"], json!(["the format level rises from 4 to 5 on N1, N2, N3"]));
    // Only the system account may, and others get no response.
    let mut tenant = cluster.client(0).unwrap();
    tenant.send_request("$JS.API.META.UPGRADE", &[], br#"{"level":5}"#).unwrap();
    tenant.api("STREAM.CREATE.T", &json!({"name": "T"})).unwrap();
    until(&cluster, "sys", "meta info", 0, |info| info["format_level"] == 4);
    assert_eq!(fs::read(own_file(&cluster, 0, "level")).unwrap(), b"4\n");

    until(&cluster, "sys", "meta upgrade -f", 0, |done| done["format_level"] == 5);
    until(&cluster, "sys", "meta upgrade", 0, |done| done["previous_format_level"] == 5);
    assert_eq!(Application::connect(&cluster, 0).store("S", "1"), 1);
    let has_level = |index| fs::read(own_file(&cluster, index, "level")).is_ok_and(|level| level == b"5\n");
    retry("the level on all disks", || (0..3).all(has_level).then_some(()).ok_or("not yet".into())).unwrap();
    cluster.stop(2).unwrap();
    cluster.server_mut(2).set_environment("NATS_RS_TEST_LEVEL", "4");
    assert!(cluster.restart(2).is_err_and(|error| error.to_string().contains("the store has format level 5")));
}

/// The exit status of a command that refuses to act.
const REFUSED: i32 = 8;

#[test]
fn a_server_does_not_start_on_newer_files_and_leaves_them_as_they_are() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    assert_eq!(Application::connect(&cluster, 0).store("S", "1"), 1);
    wait_readyz(&cluster, 0);
    cluster.stop(0).unwrap();
    let mut doubt = fs::read(own_file(&cluster, 0, "raft/doubt")).unwrap();
    (doubt[0], _) = (2, doubt.split_off(doubt.len() - 4));
    doubt.extend(crc(&doubt));
    let creation = [9; 9];
    let journal = [&9_u32.to_le_bytes(), &crc(&creation), &creation[..]].concat();
    fs::create_dir(own_file(&cluster, 0, ".levels/200")).unwrap();
    assert!(cluster.restart(0).is_err_and(|error| error.to_string().contains("newer build")));
    // In a copy of the store without its empty directories, the file decides.
    fs::remove_dir_all(own_file(&cluster, 0, ".levels")).unwrap();
    for (name, newer) in [("raft/doubt", doubt), ("creations", journal), ("level", b"200\n".to_vec())] {
        let path = own_file(&cluster, 0, name);
        let before = fs::read(&path);
        fs::write(&path, &newer).unwrap();
        assert!(cluster.restart(0).is_err_and(|error| error.to_string().contains("newer build")), "{name}");
        if name != "raft/doubt" {
            let store = cluster.server(0).folder().join("store");
            let (status, printed) = store_command(&["adopt"], &store, &["--yes", "--server-stopped"]);
            assert!(status == REFUSED && printed.contains("newer build"), "{name}: {status}, {printed}");
        }
        assert_eq!(fs::read(&path).unwrap(), newer);
        before.map_or_else(|_| fs::remove_file(&path), |before| fs::write(&path, before)).unwrap();
    }
    cluster.restart(0).unwrap();
    wait_readyz(&cluster, 0);
    assert!(!cluster.server(0).log().contains("may have lost writes"));
}

#[test]
fn streams_with_unknown_settings_stay_offline_alone_and_keep_them() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let configs = [
        json!({"name": "OLD", "num_replicas": 3}),
        json!({"name": "SETTING", "num_replicas": 3, "description": "3"}),
        json!({"name": "VALUE", "num_replicas": 3, "retention": "workqueue"}),
        json!({"name": "SOLO", "description": "1"}),
        json!({"name": "GONE", "num_replicas": 3, "description": "0"}),
    ];
    let names = configs.each_ref().map(|config| config["name"].as_str().unwrap());
    for (config, name) in configs.iter().zip(names) {
        cluster.create_stream(config).unwrap();
        assert_eq!(Application::connect(&cluster, 0).store(name, "1"), 1);
    }
    stop_all(&mut cluster);
    let edits = [
        (r#""description":"3""#, r#""new_setting":"3""#),
        (r#""description":"1""#, r#""new_setting":"1""#),
        ("workqueue", "new_value"),
        (r#""description":"0""#, r#""new_setting":"0""#),
    ];
    for index in 0..3 {
        forge(&own_file(&cluster, index, "meta/mark"), &edits, crc);
        cluster.restart(index).unwrap();
    }
    assert_eq!(Application::connect(&cluster, 0).store("OLD", "2"), 2);
    for (config, name) in configs.iter().zip(names).skip(1) {
        assert_refused(&cluster, &format!("STREAM.INFO.{name}"), &Value::Null, 10194);
        assert_refused(&cluster, &format!("STREAM.UPDATE.{name}"), config, 10194);
        assert_refused(&cluster, &format!("STREAM.CREATE.{name}"), config, 10194);
    }
    let list = cluster.api("STREAM.LIST", &Value::Null).unwrap();
    assert_eq!(list["offline"].as_object().map(serde_json::Map::len), Some(4), "{list}");
    // A request that is repeated finds nothing.
    let _ = cluster.api("STREAM.DELETE.GONE", &Value::Null);
    (0..3).for_each(|index| wait_deleted(&cluster, index, "GONE"));
    (0..3).for_each(|index| cluster.stop(index).unwrap());
    for index in 0..3 {
        forge(&own_file(&cluster, index, "meta/mark"), &edits.map(|(old, new)| (new, old))[..3], crc);
        cluster.restart(index).unwrap();
    }
    for name in &names[1..4] {
        assert_eq!(Application::connect(&cluster, 0).store(name, "2"), 2);
    }
}

#[test]
fn consumers_with_unknown_settings_stay_offline_alone_and_survive_scaling() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let mut config = json!({"name": "S", "num_replicas": 3, "retention": "interest"});
    cluster.create_stream(&config).unwrap();
    let mut app = Application::connect(&cluster, 0);
    app.add_consumer("S", "OLD", json!({}));
    app.add_consumer("S", "SETTING", json!({"description": "new"}));
    app.add_consumer("S", "VALUE", json!({"replay_policy": "original"}));
    assert_eq!([app.store("S", "1"), app.store("S", "2")], [1, 2]);
    app.consume("S.SETTING", "1");
    // The marks must have these entries, or the log would bring the known settings back.
    (0..3).for_each(|index| wait_held(&cluster, index, "S", 2));
    stop_all(&mut cluster);
    let edits = [(r#""description":"new""#, r#""new_setting":"new""#), ("original", "newvalue")];
    let checksum = |bytes: &[u8]| Hasher::named("S").checksum(&[bytes]);
    for index in 0..3 {
        forge(&own_file(&cluster, index, "APP/streams/S/mark"), &edits, checksum);
        cluster.restart(index).unwrap();
    }
    assert_refused(&cluster, "CONSUMER.INFO.S.VALUE", &Value::Null, 10195);
    let mut app = Application::connect(&cluster, 0);
    ["1", "2"].iter().for_each(|payload| _ = app.consume("S.OLD", payload));
    // A request that is repeated finds nothing.
    let _ = cluster.api("CONSUMER.DELETE.S.VALUE", &Value::Null);
    for replicas in [1, 3] {
        config["num_replicas"] = json!(replicas);
        cluster.api("STREAM.UPDATE.S", &config).unwrap();
        let leader = Cluster::members(&cluster.wait_current("S").unwrap()).pop_first().unwrap();
        let mark = own_file(&cluster, leader, "APP/streams/S/mark");
        retry("the conversion", || (mark.exists() == (replicas > 1)).then_some(()).ok_or("not yet".into())).unwrap();
        assert_refused(&cluster, "CONSUMER.INFO.S.SETTING", &Value::Null, 10195);
        assert_refused(&cluster, "CONSUMER.INFO.S.VALUE", &Value::Null, 10014);
    }
    stop_all(&mut cluster);
    let (mark, store) = (own_file(&cluster, 0, "APP/streams/S/mark"), cluster.server(0).folder().join("store"));
    let known = fs::read(&mark).unwrap();
    forge(&mark, &[("M\x01", "M\x09")], checksum);
    let (_, printed) = store_command(&["verify"], &store, &[]);
    assert!(printed.contains("later server version: version 9") && !printed.contains("damaged"), "{printed}");
    fs::write(&mark, known).unwrap();
    for index in 0..3 {
        forge(&own_file(&cluster, index, "APP/streams/S/mark"), &[(edits[0].1, edits[0].0)], checksum);
        cluster.restart(index).unwrap();
    }
    assert_eq!(text(&Application::connect(&cluster, 0).fetch("S.SETTING")), "2");
}

#[test]
fn a_restore_does_not_drop_an_unknown_setting_of_a_consumer() {
    let server =
        support::Launch::new(Implementation::NatsRs).config("jetstream { store_dir: \"@DIR@\" }").start().unwrap();
    let (mut client, time) =
        (support::Client::connect(server.address(), "").unwrap(), clock::Timestamp::from_nanos(1 << 60));
    let state = json!({"consumer_count": 1});
    let mut backup = BackupWriter::begin(Vec::new(), state.to_string().as_bytes(), time).unwrap();
    let consumer =
        json!({"config": {"durable_name": "C", "name": "C", "ack_policy": "explicit", "pace": 5}, "state": {}});
    backup.put_consumer("C", consumer.to_string().as_bytes(), time).unwrap();
    let backup = backup.finish().unwrap();
    let mut restore = |storage: &str| {
        let begun = client.api(
            &format!("STREAM.RESTORE.{storage}"),
            &json!({"config": {"name": storage, "storage": storage}, "state": state}),
        );
        let subject = begun.unwrap()["deliver_subject"].as_str().unwrap().to_owned();
        client.request(&subject, &[], &backup).unwrap();
        client.request(&subject, &[], b"").unwrap().json()["error"].clone()
    };
    assert!(restore("memory")["description"].as_str().is_some_and(|text| text.contains("pace")));
    assert_eq!(restore("file"), Value::Null);
    assert_eq!(client.api("CONSUMER.INFO.file.C", &Value::Null).unwrap()["error"]["err_code"], 10195);
}

#[test]
fn no_scaling_backup_or_move_drops_a_damaged_consumer() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let mut config = json!({"name": "S", "num_replicas": 1, "retention": "interest"});
    let home = cluster.create_stream(&config).unwrap();
    let mut app = Application::connect(&cluster, home);
    app.add_consumer("S", "C", json!({}));
    assert_eq!(app.store("S", "1"), 1);
    app.fetch("S.C");
    cluster.stop(home).unwrap();
    let consumer = cluster.server(home).folder().join(support::with_keys("store/jetstream/APP/streams/S/obs/C"));
    fs::write(consumer.join("o.dat"), "damaged").unwrap();
    // The log is the second copy of the state.
    fs::remove_file(own_file(&cluster, home, "APP/streams/S/consumers/C.log")).unwrap();
    cluster.restart(home).unwrap();
    assert_refused(&cluster, "CONSUMER.INFO.S.C", &Value::Null, 10195);
    config["num_replicas"] = json!(3);
    assert_refused(&cluster, "STREAM.UPDATE.S", &config, 10069);
    assert_refused(&cluster, "STREAM.SNAPSHOT.S", &json!({"deliver_subject": "backup"}), 10064);
    cluster.api("STREAM.PEER.REMOVE.S", &json!({"peer": Cluster::name(home)})).unwrap();
    crate::cluster::life::wait_deleted(&cluster, home, "S");
    assert_eq!(cluster.wait_current("S").unwrap()["state"]["messages"], 1);
    assert_refused(&cluster, "CONSUMER.INFO.S.C", &Value::Null, 10195);
    cluster.api("CONSUMER.DELETE.S.C", &Value::Null).unwrap();
    cluster.api("STREAM.UPDATE.S", &config).unwrap();
}
