//! A store in which a power failure has left an acknowledged message only in the journal: with a start, the tools and nats-server.

use std::path::Path;
use std::process::{Command, Output};
use std::sync::Arc;

use clock::Clock;
use disk::{Disk, OpenMode, RealDisk};
use serde_json::{Value, json};
use store::{DirectoryKeys, FileStore, JOURNAL_DIRECTORY, MessageJournal, NewMessage, StoreConfig, StoreDirectory};
use store_format::cipher::{Cipher, ServerKey};
use support::{Implementation, Launch, Server};
use tempfile::TempDir;

use crate::durable::client::Client;

fn start(implementation: Implementation, store_dir: &Path) -> Server {
    start_with_key(implementation, store_dir, None)
}

fn start_with_key(implementation: Implementation, store_dir: &Path, key: Option<&str>) -> Server {
    let key = key.map(|key| format!(", cipher: aes, key: {key}")).unwrap_or_default();
    let config = format!("http: 127.0.0.1:@HTTP_PORT@\njetstream {{ store_dir: \"{}\"{key} }}", store_dir.display());
    Launch::new(implementation).config(config).start().expect("the server starts")
}

/// Returns a store whose stream `S` has the message 1 in its block, and 2 in the journal.
fn after_power_failure() -> TempDir {
    with_journal(None, &["in the block", "in the journal"])
}

/// Returns a store whose block has lost all messages but the first.
fn with_journal(key: Option<&str>, payloads: &[&str]) -> TempDir {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut server = start_with_key(Implementation::NatsRs, folder.path(), key);
    Client::connect(&server).api("STREAM.CREATE.S", &json!({ "name": "S" }));
    server.stop().expect("it stops");

    let (journal, _) =
        MessageJournal::open(Arc::new(RealDisk), &store::StorePaths::beside(folder.path())).expect("there is none");
    let keys = key.map(|key| DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new(key), previous: None });
    let location = StoreDirectory::new(journal.clone(), folder.path(), keys).stream_location("$G", "S");
    let block = location.dir.join("msgs/1.blk");
    let now = Clock::real().wall();
    let mut store = FileStore::open(location, StoreConfig::new("S"), now).expect("it opens");
    let mut lengths = Vec::new();
    for payload in payloads {
        store.append(NewMessage { subject: b"S", headers: b"", payload: payload.as_bytes() }, now).expect("it fits");
        let mut request = store.start_sync().expect("it fits").expect("it has to be synced");
        journal.commit(&mut [&mut request]);
        store.handle_synced(request.run()).expect("the disk works");
        lengths.push(RealDisk.metadata(&block).expect("it exists").len);
    }
    RealDisk.open(&block, OpenMode::Write).and_then(|file| file.set_len(lengths[0])).expect("the disk works");
    folder
}

fn state(server: &Server) -> Value {
    Client::connect(server).api("STREAM.INFO.S", &json!({}))["state"].take()
}

fn tool(command: &str, store_dir: &Path, more: &[&str]) -> Output {
    Command::new(support::nats_rs()).args(["store", command]).arg(store_dir).args(more).output().expect("it runs")
}

fn finding_of_journal(store_dir: &Path) -> Value {
    let verified = tool("verify", store_dir, &["--json"]);
    assert_eq!(verified.status.code(), Some(4), "{verified:?}");
    let report: Value = serde_json::from_slice(&verified.stdout).expect("it is JSON");
    let findings = report["findings"].as_array().expect("there are some");
    findings.iter().find(|found| found["kind"] == "journal").expect("it is one of them").clone()
}

#[test]
fn a_journal_that_cannot_be_read_is_a_finding() {
    let store = with_journal(None, &["in the block"]);
    let journal = store.path().join(JOURNAL_DIRECTORY);
    std::os::unix::fs::symlink(&journal, &journal).expect("the disk works");
    assert_eq!(finding_of_journal(store.path())["effect"], "the server does not start");
    let copies = tempfile::tempdir().expect("a temporary folder");
    let backup = copies.path().join("backup").display().to_string();
    for (command, more, status) in [
        ("ls", &[][..], 0),
        ("cat", &["S"], 9),
        ("hash", &[], 9),
        ("export", &["S", "--to-file", "-"], 9),
        ("to-backup", &["S", backup.as_str()], 9),
    ] {
        let run = tool(command, store.path(), more);
        assert_eq!(run.status.code(), Some(status), "{command}: {run:?}");
    }
}

#[test]
fn the_tools_report_what_they_drop_from_the_journal() {
    let store = after_power_failure();
    std::fs::remove_dir_all(store.path().join("jetstream/$G/streams/S")).expect("the disk works");
    let prepared = tool("prepare-for-go", store.path(), &["--yes", "--server-stopped"]);
    assert!(String::from_utf8_lossy(&prepared.stderr).contains("Dropped 1 write "), "{prepared:?}");
}

#[test]
fn a_start_replays_the_journal_and_reports_no_loss() {
    let store = after_power_failure();
    let server = start(Implementation::NatsRs, store.path());
    let state = state(&server);
    assert!(state["messages"] == 2 && state["lost"].is_null(), "{state}");
    assert_eq!(RealDisk.list(&store.path().join(JOURNAL_DIRECTORY)).expect("it exists"), []);
}

#[test]
fn the_tools_see_the_journal_and_replay_it_for_nats_server() {
    let store = after_power_failure();
    let printed = tool("cat", store.path(), &["S"]);
    assert!(String::from_utf8_lossy(&printed.stdout).contains("in the journal"), "{printed:?}");
    assert!(String::from_utf8_lossy(&printed.stderr).contains("store prepare-for-go"), "{printed:?}");
    let verified = tool("verify", store.path(), &[]);
    assert!(verified.status.success(), "{verified:?}");
    let copy = tempfile::tempdir().expect("a temporary folder");
    let copied = tool("snapshot", store.path(), &[&copy.path().to_string_lossy()]);
    assert!(copied.status.success(), "{copied:?}");
    let compared = tool("diff", copy.path(), &[&store.path().to_string_lossy()]);
    assert!(compared.status.success(), "{compared:?}");
    assert_eq!(tool("prepare-for-go", store.path(), &["--dry-run"]).status.code(), Some(4));

    let prepared = tool("prepare-for-go", store.path(), &["--yes", "--server-stopped"]);
    assert!(prepared.status.success(), "{prepared:?}");
    assert!(String::from_utf8_lossy(&prepared.stderr).contains("Replayed 1 write "), "{prepared:?}");
    for dir in [store.path(), copy.path()] {
        assert_eq!(state(&start(Implementation::NatsServer, dir))["messages"], 2);
    }
}

#[test]
fn a_saved_plan_replays_the_journal_even_if_it_is_empty() {
    let store = after_power_failure();
    let plan = store.path().join("plan.json");
    let planned = tool("compact", store.path(), &["--plan-file", &plan.to_string_lossy()]);
    assert!(String::from_utf8_lossy(&planned.stdout).contains("No changes."), "{planned:?}");
    let mut apply = Command::new(support::nats_rs());
    apply.args(["store", "repair", "apply", "--server-stopped"]).arg(store.path()).arg(&plan);
    let applied = apply.output().expect("it runs");
    assert!(applied.status.success(), "{applied:?}");
    assert!(String::from_utf8_lossy(&applied.stderr).contains("Replayed 1 write "), "{applied:?}");
    assert_eq!(RealDisk.list(&store.path().join(JOURNAL_DIRECTORY)).expect("it exists"), []);
}

#[test]
fn what_nats_server_has_written_in_the_place_of_an_entry_stays_and_is_reported() {
    let store = after_power_failure();
    let mut theirs = start(Implementation::NatsServer, store.path());
    Client::connect(&theirs).publish("S", "");
    theirs.stop().expect("it stops");
    assert_eq!(finding_of_journal(store.path())["stream"], "S");

    let server = start(Implementation::NatsRs, store.path());
    assert_eq!(Client::connect(&server).api("STREAM.MSG.GET.S", &json!({ "seq": 2 }))["message"]["data"], "aXQ=");
    let report = "stream '$G > S' was changed by another program";
    server.wait_for_log(report).expect("it is logged");
    server.wait_for_log("with 'nats-rs server orphans rm --damaged'").expect("the next step is logged");
    let health = server.monitor("/healthz?details=true").expect("it responds");
    assert!(String::from_utf8_lossy(&health.body).contains("was changed by another program"), "{health:?}");
    let kept = std::fs::read(store.path().join("nats-rs/$G/streams/S/quarantine/1-journal1.blk")).expect("it is kept");
    assert!(String::from_utf8_lossy(&kept).contains("in the journal"));

    let warning = String::from_utf8_lossy(&health.body);
    let arguments =
        warning.split_once("nats-rs store export").and_then(|(_, rest)| rest.split_once(';')).expect("it is named").0;
    let script = format!(
        "\"$0\" store export {arguments} && \"$0\" stream import S set-aside.jsonl --yes -s {}",
        server.address()
    );
    let run = Command::new("sh")
        .args(["-c", &script])
        .arg(support::nats_rs())
        .current_dir(store.path())
        .output()
        .expect("it runs");
    assert!(run.status.success(), "{run:?}");
    assert_eq!(
        Client::connect(&server).api("STREAM.MSG.GET.S", &json!({ "seq": 3 }))["message"]["data"],
        "aW4gdGhlIGpvdXJuYWw="
    );
}

#[test]
fn messages_that_were_set_aside_are_exported_once_and_despite_gaps_and_damage() {
    for key in [None, Some("secret")] {
        // The journal does not take the large message, and those after the gap do not fit the block.
        let large = "x".repeat(40_000);
        let store = with_journal(key, &["kept", &large, "a", "b", &large, "c"]);
        let export = |key: &str| {
            let run = tool("export", store.path(), &["S", "--set-aside", "--to-file", "-", "--key", key]);
            let lines = serde_json::Deserializer::from_slice(&run.stdout).into_iter::<Value>();
            let data: String =
                lines.map(|line| line.expect("JSON")["data"].as_str().expect("text").to_owned()).collect();
            (run.status.code().expect("it exits"), data)
        };
        let file = |name: &str| store.path().join("nats-rs/$G/streams/S/quarantine").join(name);
        assert_eq!(export("secret"), (0, "abc".into()), "before the replay");
        assert!(!file("1-journal1.blk").exists());
        MessageJournal::open(Arc::new(RealDisk), &store::StorePaths::beside(store.path())).expect("it is replayed");
        assert_eq!(export("wrong").0 == 0, key.is_none());

        for ending in ["blk", "json"].into_iter().chain(key.map(|_| "key")) {
            std::fs::copy(file(&format!("1-journal1.{ending}")), file(&format!("1-journal2.{ending}")))
                .expect("it exists");
        }
        assert_eq!(export("secret"), (0, "abc".into()));
        std::fs::remove_file(file("1-journal2.blk")).expect("it exists");

        let mut bytes = std::fs::read(file("1-journal1.blk")).expect("it exists");
        let record_len = bytes.len() / 3;
        std::fs::write(file("1-journal1.blk"), &bytes[..2 * record_len]).expect("the disk works");
        assert_eq!(export("secret"), (4, "ab".into()));
        bytes[2 * record_len - 1] ^= 1;
        std::fs::write(file("1-journal1.blk"), &bytes).expect("the disk works");
        assert_eq!(export("secret"), (4, "ac".into()));
        std::fs::remove_file(file("1-journal1.json")).expect("it exists");
        assert_eq!(export("secret"), (4, if key.is_some() { "" } else { "ac" }.into()));
    }
}
