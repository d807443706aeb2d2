//! What a mirror knows of its origin and of its schedules outlasts a kill and a change of leader.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Result, retry};

use crate::jetstream::start;

fn succeed(client: &mut Client, request: &str, body: &Value) -> Result<()> {
    let response = client.api(request, body)?;
    assert!(response["error"].is_null(), "{request}: {response}");
    Ok(())
}

fn fill_origin(client: &mut Client, count: usize) -> Result<()> {
    succeed(client, "STREAM.CREATE.O", &json!({ "name": "O", "subjects": ["o.*"], "allow_msg_schedules": true }))?;
    (0..count).try_for_each(|_| client.request("o.a", &[], b"").map(drop))
}

fn wait_for_mirror(client: &mut Client, is_wanted: impl Fn(&Value) -> bool) -> Result<Value> {
    retry("the mirror", || {
        let info = client.api("STREAM.INFO.M", &Value::Null)?;
        if is_wanted(&info) { Ok(info) } else { Err(info.to_string().into()) }
    })
}

fn replace_origin(client: &mut Client, replicas: u8) -> Result<()> {
    fill_origin(client, 5)?;
    succeed(client, "STREAM.CREATE.M", &json!({ "name": "M", "mirror": { "name": "O" }, "num_replicas": replicas }))?;
    wait_for_mirror(client, |info| info["state"]["messages"] == 5)?;
    succeed(client, "STREAM.DELETE.O", &Value::Null)?;
    fill_origin(client, 8)
}

fn check_stopped(client: &mut Client) -> Result<()> {
    let has_error = |info: &Value| info["mirror"]["error"].to_string().contains("created again");
    let info = wait_for_mirror(client, |info| has_error(info) || info["state"]["messages"] == 8)?;
    assert_eq!(info["state"]["messages"], 5, "{info}");
    Ok(())
}

/// Mirrors a schedule, then promotes the mirror.
fn promote(client: &mut Client, replicas: u8) -> Result<()> {
    succeed(client, "STREAM.DELETE.M", &Value::Null)?;
    succeed(client, "STREAM.DELETE.O", &Value::Null)?;
    fill_origin(client, 0)?;
    client.request("o.schedule", &[("Nats-Schedule", "@every 1s"), ("Nats-Schedule-Target", "o.t")], b"")?;
    succeed(client, "STREAM.CREATE.M", &json!({ "name": "M", "mirror": { "name": "O" }, "num_replicas": replicas }))?;
    wait_for_mirror(client, |info| info["state"]["messages"].as_u64() > Some(0))?;
    succeed(client, "STREAM.DELETE.O", &Value::Null)?;
    let promoted = json!({ "name": "M", "subjects": ["o.*"], "allow_msg_schedules": true, "num_replicas": replicas });
    let before = client.api("STREAM.UPDATE.M", &promoted)?["state"]["last_seq"].as_u64().expect("it is promoted");
    wait_for_mirror(client, |info| info["state"]["last_seq"].as_u64() > Some(before)).map(drop)
}

#[test]
fn a_mirror_stops_at_a_new_origin_and_starts_its_schedules_when_promoted() -> Result<()> {
    let mut server = start(Implementation::NatsRs);
    replace_origin(&mut Client::connect(server.address(), "a")?, 1)?;
    server.kill()?;
    server.restart()?;
    let mut client = Client::connect(server.address(), "a")?;
    check_stopped(&mut client)?;
    promote(&mut client, 1)
}

#[test]
fn a_replicated_mirror_does_the_same_with_a_new_leader() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let mut client = cluster.client(0)?;
    replace_origin(&mut client, 3)?;
    cluster.wait_current("M")?;
    cluster.api("STREAM.LEADER.STEPDOWN.M", &Value::Null)?;
    check_stopped(&mut client)?;
    promote(&mut client, 3)
}
