//! What a server does when the device fails while a file is synced.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use support::{Implementation, Launch, Server};

use crate::durable::client::Client;
use crate::durable::faults::publish;
use crate::killed::many_streams;

/// Syncs fail with an input/output error while the file exists that `FAILING_SYNCS` names, for files whose path contains what
/// it holds: others are synced in the background at any time.
const FAILING_SYNCS: &str = r#"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int fails(int file) {
    const char *name = getenv("FAILING_SYNCS");
    FILE *mark = name ? fopen(name, "r") : NULL;
    if (!mark) return 0;
    char part[256] = "", link[64], path[4096] = "";
    int is_marked = fgets(part, sizeof part, mark) != NULL;
    fclose(mark);
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return is_marked && readlink(link, path, sizeof path - 1) > 0 && strstr(path, part) != NULL;
}

static int sync_by(long call, int file) {
    if (fails(file)) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(call, file);
}

int fsync(int file) { return sync_by(SYS_fsync, file); }
int fdatasync(int file) { return sync_by(SYS_fdatasync, file); }
"#;

/// Makes a library that takes the place of the system's own syncs.
fn library(folder: &Path) -> PathBuf {
    let (source, library) = (folder.join("syncs.c"), folder.join("syncs.so"));
    std::fs::write(&source, FAILING_SYNCS).expect("the folder can be written");
    let made = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source]).status();
    assert!(made.expect("there is a C compiler").success());
    library
}

fn health(server: &Server) -> (u16, Value) {
    let report = server.monitor("/healthz").expect("it answers");
    (report.status, serde_json::from_slice(&report.body).expect("JSON"))
}

#[test]
#[cfg(target_os = "linux")]
fn a_failed_sync_is_told_and_never_tried_again() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mark = folder.path().join("failing");
    let launch = Launch::new(Implementation::NatsRs)
        .config("http: 127.0.0.1:@HTTP_PORT@\njetstream { store_dir: \"@DIR@/js\" }")
        .environment("LD_PRELOAD", library(folder.path()))
        .environment("FAILING_SYNCS", &mark);
    let mut server = launch.start().expect("the server starts");
    let mut client = Client::connect(&server);
    for name in ["S", "T"] {
        client.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [format!("{name}.>")] }));
    }
    assert_eq!(publish(&mut client, "S.a", 5)["seq"], 1);
    assert_eq!(health(&server).0, 200);

    // In one step, so that no sync finds half of it.
    let prepared = folder.path().join("prepared");
    std::fs::write(&prepared, "/streams/S/").expect("the folder can be written");
    std::fs::rename(&prepared, &mark).expect("the folder can be written");
    // The journal would take a shorter one.
    let refused = publish(&mut client, "S.a", 40_000);
    assert_eq!(refused["error"]["err_code"], 10077, "the publisher is told: {refused}");

    std::fs::remove_file(&mark).expect("it is there");
    // What the device has forgotten would count as synced if it were tried again.
    let refused = publish(&mut client, "S.a", 5);
    assert_eq!(refused["error"]["err_code"], 10077, "the stream takes nothing more: {refused}");
    assert_eq!(publish(&mut client, "T.a", 5)["seq"], 1, "others go on");
    let (status, report) = health(&server);
    assert_eq!(status, 503, "{report}");
    assert!(report.to_string().contains("'$G > S'"), "{report}");

    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    assert_eq!(health(&server).0, 200);
    let mut client = Client::connect(&server);
    client.api("STREAM.MSG.GET.S", &json!({ "seq": 1 }));
    let last = client.api("STREAM.INFO.S", &json!({}))["state"]["last_seq"].as_u64().expect("a number");
    let ack = publish(&mut client, "S.a", 5);
    assert_eq!(ack["seq"], last + 1, "after a start it goes on: {ack}");
}

#[test]
#[cfg(target_os = "linux")]
fn streams_sync_their_own_blocks_if_the_journal_fails() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mark = folder.path().join("failing");
    std::fs::write(&mark, "/.journal").expect("the folder can be written");
    let launch = Launch::new(Implementation::NatsRs)
        .config("http: 127.0.0.1:@HTTP_PORT@\njetstream { store_dir: \"@DIR@/js\" }")
        .environment("LD_PRELOAD", library(folder.path()))
        .environment("FAILING_SYNCS", &mark);
    let server = launch.start().expect("the server starts");
    let mut client = Client::connect(&server);
    many_streams::create(&mut client.0);
    // The first message of a stream does not use the journal.
    support::retry("a warning about the journal", || {
        many_streams::publish_round(&mut client.0, "it");
        let report = server.monitor("/healthz?details=true")?;
        assert_eq!(report.status, 200);
        let report = String::from_utf8_lossy(&report.body).into_owned();
        if report.contains("cannot use its journal") { Ok(()) } else { Err(report.into()) }
    })
    .expect("it is reported");
    many_streams::publish_round(&mut client.0, "it");
    server.wait_for_log("cannot use its journal").expect("it is logged");
}

#[test]
#[cfg(target_os = "linux")]
fn a_consumer_is_neither_created_nor_deleted_with_success_if_its_sync_fails() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mark = folder.path().join("failing");
    let launch = Launch::new(Implementation::NatsRs)
        .config("jetstream { store_dir: \"@DIR@/js\" }")
        .environment("LD_PRELOAD", library(folder.path()))
        .environment("FAILING_SYNCS", &mark);
    let mut server = launch.start().expect("the server starts");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({ "name": "S" }));
    let config = json!({ "durable_name": "C", "ack_policy": "explicit", "deliver_policy": "new" });
    let create = json!({ "stream_name": "S", "config": config });

    std::fs::write(&mark, "/C.log").expect("the folder can be written");
    let refused = client.ask("CONSUMER.CREATE.S.C", &create);
    assert_eq!(refused["error"]["err_code"], 10012, "{refused}");
    assert_eq!(client.api("STREAM.INFO.S", &json!({}))["state"]["consumer_count"], 0);

    std::fs::remove_file(&mark).expect("it exists");
    client.api("CONSUMER.CREATE.S.C", &create);
    publish(&mut client, "S", 5);
    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    let mut client = Client::connect(&server);
    assert_eq!(client.api("CONSUMER.CREATE.S.C", &create)["num_pending"], 1, "it has kept its start");

    std::fs::write(&mark, "/S/obs").expect("the folder can be written");
    let refused = client.ask("CONSUMER.DELETE.S.C", &json!({}));
    assert_eq!(refused["error"]["err_code"], 10051, "{refused}");
    std::fs::remove_file(&mark).expect("it exists");
    assert_eq!(client.api("CONSUMER.CREATE.S.C", &create)["num_pending"], 0, "it inherits nothing");
}

#[test]
#[cfg(target_os = "linux")]
fn a_file_system_that_cannot_sync_directories_is_no_failure() {
    use disk::{Disk, RealDisk};

    let proc = Path::new("/proc");
    let refused = std::fs::File::open(proc).unwrap().sync_all().unwrap_err();
    assert_eq!(refused.kind(), std::io::ErrorKind::InvalidInput);
    RealDisk.sync_dir(proc).unwrap();
    assert!(RealDisk.sync_dir(&proc.join("missing")).unwrap_err().is_not_found());
}
