//! `stream edit --dry-run` ends as the edit would, also where that depends on the servers.

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

use crate::cluster::commands::{command, until};

#[test]
fn a_dry_run_checks_the_placement_and_changes_nothing() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).config_of(2, "server_tags: [ssd]").start().unwrap();
    cluster.create_stream(&json!({"name": "S"})).unwrap();
    let config = || cluster.api("STREAM.INFO.S", &Value::Null).unwrap()["config"].take();
    let before = config();
    for flags in ["--tag ssd", "--replicas 3"] {
        until(&cluster, "app", &format!("stream edit S {flags} --dry-run"), 4, |_| true);
    }
    for (flags, code) in [
        ("--tag tape", "10005"),
        ("--cluster elsewhere", "10005"),
        ("--replicas 5", "10005"),
        ("--tag ssd --replicas 3", "10123"),
        ("--max-bytes 900000TB", "10047"),
    ] {
        for how in ["--dry-run", "-f"] {
            retry(flags, || {
                let output = command(&cluster, "app", &format!("stream edit S {flags} {how}")).output()?;
                if String::from_utf8_lossy(&output.stderr).contains(code) {
                    Ok(())
                } else {
                    Err(format!("{how}: {output:?}").into())
                }
            })
            .unwrap();
        }
    }
    assert_eq!(config(), before);
}
