//! The store of a clustered server without its cluster: under nats-server, and converted for a single server.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use support::{Cluster, Implementation, released_server, retry};

use super::{
    ack_floor, adopt, assert_holds, config, consume, publish, restart_clustered, store, store_command, undo, wait_held,
};
use crate::earlier_release::earlier_release;

/// Checks that a nats-server exits by itself with the configuration of a stopped server.
pub(super) fn assert_exits(program: &Path, cluster: &Cluster, index: usize) {
    let mut command = Command::new(program);
    command.arg("-c").arg(cluster.server(index).config_path()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let status = retry("the exit of nats-server", || Ok(child.try_wait().ok().flatten().ok_or("it runs")?));
    child.kill().unwrap();
    let log = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
    assert!(
        status.is_ok_and(|it| !it.success()) && log.contains("Can't start JetStream"),
        "{}: {log}",
        program.display()
    );
}

/// In a sample, this build takes the place of the earlier release.
#[test]
fn nats_server_does_not_start_on_the_store_of_a_cluster_and_the_earlier_release_does() {
    support::needs_configured_accounts("nats-server 2.10 has no default_sentinel");
    let earlier = earlier_release().unwrap_or_else(support::nats_rs);
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&config("S", 3)).unwrap();
    publish(&cluster, "S", 1..=5);
    (0..3).for_each(|index| wait_held(&cluster, index, "S", 5));
    cluster.kill(0).unwrap();
    (1..3).for_each(|index| cluster.stop(index).unwrap());
    let programs = [Implementation::NatsServer.program(), released_server("2.12.8"), released_server("2.10.26")];
    for (index, program) in programs.into_iter().enumerate() {
        let dir = store(&cluster, index);
        let (status, refusal) = store_command(&["prepare-for-go"], &dir, &["--yes", "--server-stopped"]);
        assert!(status == 8 && refusal.contains("would delete all its streams"), "{refusal}");
        assert_exits(&program.unwrap(), &cluster, index);
        assert!(Command::new(&earlier).args(["store", "ls"]).arg(&dir).output().unwrap().status.success());
        let mut command = Command::new(&earlier);
        command.args(Implementation::NatsRs.arguments(cluster.server(index).config_path())).stderr(Stdio::null());
        let mut server = command.spawn().unwrap();
        let served = retry("a connection", || Ok(cluster.client(index)?));
        server.kill().and_then(|()| server.wait()).unwrap();
        served.unwrap();
    }
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    publish(&cluster, "S", 6..=6);
    assert_holds(&cluster, "S", 6);
}

#[test]
fn the_replica_of_a_killed_server_keeps_what_its_log_has_and_the_plan_names_what_is_lost() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("key: secret").start().unwrap();
    cluster.create_stream(&json!({"name": "JOBS", "retention": "workqueue", "num_replicas": 3})).unwrap();
    cluster.create_stream(&json!({"name": "CACHE", "storage": "memory", "num_replicas": 3})).unwrap();
    cluster.create_stream(&config("LOG", 3)).unwrap();
    let volatile = json!({"stream_name": "LOG", "config": {"durable_name": "VOLATILE", "mem_storage": true}});
    cluster.api("CONSUMER.CREATE.LOG.VOLATILE", &volatile).unwrap();
    for stream in ["JOBS", "LOG"] {
        publish(&cluster, stream, 1..=9);
    }
    consume(&cluster, "LOG", 2);
    // From here on, `LOG` has a mark and outdated files of its consumer. `JOBS` may have them too, without a consumer.
    cluster.stop(0).unwrap();
    cluster.restart(0).unwrap();
    cluster.create_stream(&config("YOUNG", 3)).unwrap();
    publish(&cluster, "YOUNG", 1..=9);
    for stream in ["JOBS", "LOG", "YOUNG"] {
        consume(&cluster, stream, 4);
    }
    cluster.api("STREAM.MSG.DELETE.LOG", &json!({"seq": 7, "no_erase": true})).unwrap();
    // A replica keeps its last messages in memory for a while, so these are usually only in the log.
    for stream in ["JOBS", "LOG", "YOUNG"] {
        publish(&cluster, stream, 10..=10);
        wait_held(&cluster, 0, stream, 10);
    }
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    let plan = adopt(&store(&cluster, 0), &["--key", "secret"]);
    assert!(plan.contains("CACHE of APP") && plan.contains("the memory consumers VOLATILE"), "{plan}");
    restart_clustered(&mut cluster, 0, false);
    for (stream, messages) in [("JOBS", 6), ("LOG", 9), ("YOUNG", 10)] {
        let state = &cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null).unwrap()["state"];
        assert!(state["messages"] == messages && state["last_seq"] == 10 && state["lost"].is_null(), "{state} {plan}");
        assert_eq!(ack_floor(&cluster, stream), 4, "{stream}");
    }
    cluster.api("STREAM.CREATE.LATER", &config("LATER", 1)).unwrap();
    cluster.stop(0).unwrap();
    let (status, text) =
        store_command(&["prepare-for-go"], &store(&cluster, 0), &["--key", "secret", "--yes", "--server-stopped"]);
    assert_eq!(status, 0, "{text}");
    let (status, warning) = undo(&store(&cluster, 0), &[]);
    assert!(status != 0 && warning.contains("LATER of APP"), "{warning}");
}
