//! The commands that show and steer a cluster, on both servers where nats-server has the request.

use std::process::{Command, Stdio};

use serde_json::{Value, json};
use support::{Cluster, Implementation, login_flags, retry, with_keys, with_names};

#[derive(Debug)]
struct Run {
    status: i32,
    json: Value,
    stderr: String,
}

/// Prepares a command that uses the first running server, as the user `app` or `sys`.
pub fn command(cluster: &Cluster, user: &str, line: &str) -> Command {
    let server = cluster.server(cluster.running()[0]);
    let mut command = Command::new(Implementation::NatsRs.program().unwrap());
    command.args(with_keys(line).split(' ')).env_clear().env("HOME", server.folder()).stdin(Stdio::null());
    command.args(["-s", &server.address().to_string()]).args(login_flags(user, user, server.folder()));
    command.args(["-o", "json"]);
    command
}

fn run(cluster: &Cluster, user: &str, line: &str) -> Run {
    let output = command(cluster, user, line).output().unwrap();
    let json = serde_json::from_str(&with_names(&String::from_utf8_lossy(&output.stdout))).unwrap_or_default();
    Run { status: output.status.code().unwrap(), json, stderr: with_names(&String::from_utf8(output.stderr).unwrap()) }
}

/// Repeats a command until it has this exit status and its JSON meets a condition. An election may come at any time.
pub fn until(cluster: &Cluster, user: &str, line: &str, status: i32, is_met: impl Fn(&Value) -> bool) -> Value {
    retry(line, || match run(cluster, user, line) {
        run if run.status == status && is_met(&run.json) => Ok(run.json),
        run => Err(format!("{run:?}").into()),
    })
    .unwrap()
}

fn succeeds(cluster: &Cluster, user: &str, line: &str) -> Value {
    until(cluster, user, line, 0, |_| true)
}

/// Returns the servers of a list that have this state.
fn in_state(list: &Value, state: &str) -> Vec<usize> {
    let rows = list.as_array().into_iter().flatten().filter(|row| row["state"] == state);
    rows.filter_map(|row| Cluster::index(row["server"].as_str().or(row["name"].as_str())?)).collect()
}

fn start(implementation: Implementation, servers: usize) -> Cluster {
    let cluster = Cluster::launch(implementation, servers).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    succeeds(&cluster, "app", "pub -J s hello -H Nats-Msg-Id:1");
    cluster
}

fn members(cluster: &Cluster) -> Vec<usize> {
    Cluster::members(&cluster.wait_current("S").unwrap()).into_iter().collect()
}

#[test]
fn the_check_of_replicas_fails_while_the_cluster_is_not_bootstrapped() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).spawn().unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    std::fs::remove_dir_all(cluster.server(0).folder().join("store")).unwrap();
    cluster.restart(0).unwrap();
    until(&cluster, "sys", "server check replicas --timeout 1s", 2, |it| it.to_string().contains("not bootstrapped"));
    for name in ["bootstrap", "begin"] {
        until(&cluster, "sys", &format!("meta {name} --dry-run --timeout 1s"), 0, |plan| plan["action"] == "begin");
    }
}

fn shows_and_steers(implementation: Implementation) {
    let cluster = start(implementation, 4);
    until(&cluster, "sys", "meta info", 0, |meta| in_state(&meta["peers"], "current").len() == 3);
    until(&cluster, "sys", "raft ls", 0, |groups| groups[0]["group"] == "_meta_" && groups[1]["stream"] == "S");
    until(&cluster, "sys", "raft peers S", 0, |peers| {
        in_state(peers, "leader") == [cluster.stream_leader("S").unwrap()]
    });
    for check in ["meta --expect 4", "raft", "replicas"] {
        succeeds(&cluster, "sys", &format!("server check {check}"));
    }
    assert_eq!(run(&cluster, "sys", "server check meta --expect 5").status, 2);
    assert!(run(&cluster, "app", "meta info").stderr.contains("system account"));
    until(&cluster, "sys", "meta rescue -f", 8, |_| true);

    for (user, line) in [("app", "stream cluster step-down S -f"), ("sys", "meta step-down -f")] {
        let change = succeeds(&cluster, user, line);
        assert_ne!(change["leader"], change["previous_leader"], "{change}");
    }

    let before = members(&cluster);
    let leaving = Cluster::name(before[0]);
    let plan = succeeds(&cluster, "sys", &format!("server cluster evacuate {leaving} --dry-run"));
    assert_eq!(plan["streams"], json!(["APP > S"]));
    assert_eq!(run(&cluster, "app", &format!("stream cluster evacuate S {leaving}")).status, 8, "it asks");
    assert_eq!(members(&cluster), before);
    succeeds(&cluster, "sys", &format!("meta evacuate {leaving} -f --wait=50s"));
    assert_eq!(members(&cluster), (0..4).filter(|index| *index != before[0]).collect::<Vec<_>>());
    until(&cluster, "sys", "meta assignments", 0, |found| {
        let replicas = found["streams"][0]["replicas"].as_array().cloned().unwrap_or_default();
        replicas.len() == 3 && replicas.iter().all(|replica| replica["content"]["messages"] == 1)
    });
}

#[test]
fn nats_server_is_shown_and_steered() {
    shows_and_steers(Implementation::NatsServer);
}

#[test]
fn our_servers_are_shown_and_steered() {
    shows_and_steers(Implementation::NatsRs);
}

#[test]
fn an_evacuation_shows_what_it_waits_for() {
    let mut cluster = start(Implementation::NatsRs, 4);
    let before = members(&cluster);
    let spare = (0..4).find(|index| !before.contains(index)).unwrap();
    let (leaving, reason) =
        (Cluster::name(before[0]), format!("waiting for {}, which is offline", Cluster::name(spare)));
    cluster.kill(spare).unwrap();
    until(&cluster, "app", &format!("stream cluster peer-remove S {leaving} --dry-run"), 0, |plan| {
        plan["warnings"].to_string().contains(&format!("waits until {} is online", Cluster::name(spare)))
    });
    let is_reported = || {
        let run = run(&cluster, "app", &format!("stream cluster evacuate S {leaving} -f --wait=1ms"));
        let info = cluster.api("STREAM.INFO.S", &Value::Null)?;
        let is_shown = info["cluster"]["desired"]["status"]["description"] == reason;
        if is_shown && run.stderr.contains(&reason) { Ok(()) } else { Err(format!("{run:?}: {info}").into()) }
    };
    retry("the progress", is_reported).unwrap();
    until(&cluster, "sys", "meta assignments --timeout 1s", 0, |found| found["streams"][0]["progress"] == reason);
    for (user, line) in [("app", "stream cluster cancel-move S"), ("sys", "meta cancel-move APP S --timeout 1s")] {
        let is_explained = || match run(&cluster, user, &format!("{line} --dry-run")) {
            run if run.stderr.contains("cannot be cancelled") => Ok(()),
            run => Err(format!("{run:?}").into()),
        };
        retry(line, is_explained).unwrap();
    }

    cluster.restart(spare).unwrap();
    until(&cluster, "app", "stream info S", 0, |info| {
        let now = Cluster::members(info);
        info["cluster"]["desired"].is_null() && now.contains(&spare) && !now.contains(&before[0])
    });
}

#[test]
fn a_waiting_consumer_continues_after_a_step_down_and_a_kill() {
    let mut cluster = start(Implementation::NatsRs, 3);
    let config = json!({"durable_name": "C", "ack_policy": "none", "deliver_policy": "new"});
    cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": config})).unwrap();
    // The command gives up if an election takes seconds, so an overloaded machine may need several attempts.
    let received = retry("a message for the waiting command", || {
        cluster.api("STREAM.PURGE.S", &Value::Null)?;
        let mut waiting = command(&cluster, "app", "consumer next S C --wait 50s").stdout(Stdio::null()).spawn()?;
        let mut wait_for_pull = |cluster: &Cluster| {
            retry("a pull request", || {
                let is_waiting = cluster.api("CONSUMER.INFO.S.C", &Value::Null)?["num_waiting"] != 0;
                if is_waiting || waiting.try_wait()?.is_some() { Ok(()) } else { Err("none".into()) }
            })
        };
        wait_for_pull(&cluster)?;
        let leader = retry("a leader on another server than the command's", || {
            cluster.api("STREAM.LEADER.STEPDOWN.S", &Value::Null)?;
            Ok(Some(cluster.stream_leader("S")?).filter(|leader| *leader != 0).ok_or("it leads")?)
        })?;
        wait_for_pull(&cluster)?;
        cluster.kill(leader)?;
        cluster.stream_leader("S")?;
        let status = retry("the end of the command", || {
            cluster.client(0)?.request("s", &[], b"later")?;
            Ok(waiting.try_wait()?.ok_or("it waits")?)
        })?;
        if status.success() {
            return Ok(());
        }
        cluster.restart(leader)?;
        Err("the command has failed".into())
    });
    received.unwrap();
}

#[test]
fn lost_servers_are_reported_and_the_last_one_is_rescued() {
    let mut cluster = start(Implementation::NatsRs, 3);
    until(&cluster, "app", "stream check S --hash", 0, |checked| {
        let replicas = checked["replicas"].as_array().cloned().unwrap_or_default();
        replicas.len() == 3 && replicas.iter().all(|it| it["messages"] == 1 && it["changing"] == json!([]))
    });
    cluster.kill(2).unwrap();
    until(&cluster, "sys", "server report jetstream --timeout 1s", 0, |rows| {
        rows[2]["server"] == "N3" && rows[2]["meta"]["state"] == "offline"
    });
    until(&cluster, "sys", "server check replicas --timeout 1s", 2, |check| {
        check.to_string().contains("APP > S on N3")
    });

    cluster.kill(1).unwrap();
    until(&cluster, "sys", "meta info --timeout 1s", 5, |meta| in_state(&meta["peers"], "offline") == [1, 2]);
    // The server sends both "no responders", as it does for an unknown subject or consumer.
    std::thread::scope(|scope| {
        for line in ["pub -J s hello", "consumer next S C"] {
            let cluster = &cluster;
            let names_cause = move || match run(cluster, "app", line) {
                run if run.stderr.contains("has no leader; offline: N2, N3") => Ok(()),
                run => Err(format!("{run:?}").into()),
            };
            scope.spawn(move || retry(line, names_cause).unwrap());
        }
    });
    until(&cluster, "sys", "meta rescue --dry-run --timeout 1s", 0, |plan| plan["missing"] == json!(["N2", "N3"]));
    run(&cluster, "sys", "meta rescue -f");
    until(&cluster, "app", "stream cluster rescue S --dry-run", 0, |plan| plan["remaining"] == json!(["N1"]));
    run(&cluster, "app", "stream cluster rescue S -f");
    until(&cluster, "app", "stream info S", 0, |info| {
        info["cluster"]["leader"] == "N1" && info["state"]["messages"] == 1
    });
    until(&cluster, "sys", "meta info --timeout 1s", 0, |meta| in_state(&meta["peers"], "offline") == [1, 2]);
    for lost in ["N2", "N3"] {
        // It is repeated until the server is not found.
        until(&cluster, "sys", &format!("meta peer-remove {lost} -f --timeout 1s"), 3, |_| true);
    }
    until(&cluster, "sys", "server check meta --expect 1 --timeout 1s", 0, |_| true);
}
