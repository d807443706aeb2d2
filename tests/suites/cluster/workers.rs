//! Pull requests that wait while their leader is lost.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, ReservedPort, retry};

const PULL: &str = "$JS.API.CONSUMER.MSG.NEXT.S.C";

/// Longer than any test, so that neither the expiry nor a heartbeat responds.
const REQUEST: &[u8] = br#"{"batch":500,"expires":3000000000000,"idle_heartbeat":1500000000000}"#;

/// Creates the stream `S` with the consumer `C`, and returns their leader.
fn create(cluster: &Cluster, replicas: usize) -> usize {
    let config = json!({"name": "S", "num_replicas": replicas});
    cluster.create_stream(&config).unwrap();
    cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": {"durable_name": "C"}})).unwrap();
    cluster.stream_leader("S").unwrap()
}

/// Sends a pull request, and returns its reply subject when `count` requests wait.
fn pull(cluster: &Cluster, client: &mut Client, count: usize) -> String {
    let reply = client.send_request(PULL, &[], REQUEST).unwrap();
    let waits = || {
        let info = cluster.api("CONSUMER.INFO.S.C", &Value::Null)?;
        Ok((info["num_waiting"] == count).then_some(()).ok_or_else(|| info.to_string())?)
    };
    retry("the pull request", waits).unwrap();
    reply
}

#[track_caller]
fn expect_status(client: &mut Client, reply: &str, status: &str) {
    client.set_patience(std::time::Duration::from_mins(1));
    let headers = client.response(reply).unwrap().headers;
    assert!(headers.contains(status), "{headers}");
}

#[test]
fn waiting_requests_end_when_a_leader_that_was_killed_or_hangs_has_a_successor() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    create(&cluster, 3);
    for hangs in [false, true] {
        let leader = cluster.stream_leader("S").unwrap();
        let mut workers = Vec::new();
        for step in 1..=2 {
            let mut client = cluster.client((leader + step) % 3).unwrap();
            workers.push((pull(&cluster, &mut client, step), client));
        }
        if hangs { cluster.pause(leader) } else { cluster.kill(leader) }.unwrap();
        for (reply, client) in &mut workers {
            expect_status(client, reply, "409 Leadership Change");
        }
        if hangs { cluster.resume(leader) } else { cluster.restart(leader) }.unwrap();
        cluster.wait_ready().unwrap();
        cluster.wait_current("S").unwrap();
    }
}

#[test]
fn requests_that_reached_the_leader_through_a_server_without_jetstream_end_too() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 4).without_jetstream(3).start().unwrap();
    let leader = create(&cluster, 3);
    let mut client = cluster.client(3).unwrap();
    retry("the interest of JetStream", || {
        Ok(serde_json::from_slice::<Value>(&client.request("$JS.API.INFO", &[], b"")?.payload)?)
    })
    .unwrap();
    // Each goes to a random server, so some go straight to the leader.
    let replies: Vec<_> = (1..=20).map(|count| pull(&cluster, &mut client, count)).collect();
    // The responses follow the leader's copies of the requests.
    for index in 0..3 {
        cluster.client(index).unwrap().api("CONSUMER.INFO.S.C", &Value::Null).unwrap();
    }
    cluster.kill(leader).unwrap();
    for reply in &replies {
        expect_status(&mut client, reply, "409 Leadership Change");
    }
}

#[test]
fn only_requests_that_still_wait_get_a_status_whichever_way_they_took() {
    let ports = [(); 3].map(|()| ReservedPort::new().unwrap());
    let mut launch = Cluster::launch(Implementation::NatsRs, 4).jetstream("domain: hub").without_jetstream(3);
    for (index, port) in ports.iter().enumerate() {
        launch = launch.config_of(index, format!("leafnodes {{ listen: \"{}\" }}", port.address()));
    }
    let mut cluster = launch.start().unwrap();
    let leader = create(&cluster, 3);
    let follower = (leader + 1) % 3;
    let remote = format!("leafnodes {{ remotes: [{{ url: \"nats://app:app@{}\" }}] }}", ports[follower].address());
    let leaf = Launch::new(Implementation::NatsRs).config(remote).start().unwrap();
    let mut clients =
        [cluster.client(follower), cluster.client(3), Client::connect(leaf.address(), "")].map(Result::unwrap);
    let mut publisher = cluster.client(leader).unwrap();
    let mut serve = |client: &mut Client, sid: &str| {
        publisher.ask("S", b"job").unwrap();
        client.next(sid).unwrap()
    };
    let mut inboxes = Vec::new();
    for (index, client) in clients.iter_mut().enumerate() {
        let api = ["$JS.API", "$JS.API", "$JS.hub.API"][index];
        retry("the interest of JetStream", || {
            Ok(serde_json::from_slice::<Value>(&client.request(&format!("{api}.INFO"), &[], b"")?.payload)?)
        })
        .unwrap();
        // The limit keeps its last request waiting while the next client is served.
        let name = format!("C{index}");
        let config = json!({
            "durable_name": name, "deliver_policy": "new", "ack_policy": "explicit", "max_ack_pending": 20, "ack_wait": 1_u64 << 42
        });
        cluster.api(&format!("CONSUMER.CREATE.S.{name}"), &json!({"stream_name": "S", "config": config})).unwrap();
        let sid = client.subscribe(&format!("{name}.>")).unwrap();
        let send = |client: &mut Client, reply: &str, body: &str| {
            client
                .publish(&format!("{api}.CONSUMER.MSG.NEXT.S.{name}"), &format!("{name}.{reply}"), &[], body.as_bytes())
                .unwrap();
        };
        send(client, "ended.first", "1");
        let first = serve(client, &sid);
        let size = first.subject.len() + first.reply.len() + first.payload.len();
        send(client, "ended.bytes", &json!({"batch": 9, "max_bytes": size}).to_string());
        assert_eq!(serve(client, &sid).payload, b"job");
        send(client, "ended.status", r#"{"batch":9,"max_bytes":1}"#);
        assert!(serve(client, &sid).headers.contains("Exceeds MaxBytes"));
        // A server without JetStream sends each to a random server.
        for number in 0..8 {
            for _ in 0..2 {
                send(client, &format!("ended.{number}"), "1");
            }
            for _ in 0..2 {
                serve(client, &sid);
            }
        }
        for batch in ["1", "2"] {
            send(client, "waits", batch);
            serve(client, &sid);
        }
        inboxes.push(format!("{name}.waits"));
    }
    // The responses follow the leader's copies and notices.
    for index in 0..3 {
        cluster.client(index).unwrap().api("CONSUMER.INFO.S.C", &Value::Null).unwrap();
    }
    cluster.kill(leader).unwrap();
    for (client, inbox) in clients.iter_mut().zip(inboxes) {
        client.set_patience(std::time::Duration::from_mins(1));
        // A server sends them in the order of their subjects.
        let first = client.wait_for("a status", |it| it.headers.contains("409 Leadership Change")).unwrap();
        assert_eq!(first.subject, inbox);
    }
}

#[test]
fn requests_end_when_the_only_replica_returns_also_those_that_came_meanwhile() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let home = create(&cluster, 1);
    let mut client = cluster.client(cluster.other_than(home)).unwrap();
    let before = pull(&cluster, &mut client, 1);
    cluster.kill(home).unwrap();
    let is_offline = || {
        let health = cluster.monitor(cluster.other_than(home), "/healthz")?.to_string();
        Ok(health.contains(&format!("'{}' is offline", Cluster::name(home))).then_some(()).ok_or(health)?)
    };
    retry("the loss of the server", is_offline).unwrap();
    let meanwhile = client.send_request(PULL, &[], REQUEST).unwrap();
    expect_status(&mut client, &meanwhile, "503");
    assert!(client.take_unread().unwrap().is_empty(), "a client that pulled again now would find no leader");
    cluster.restart(home).unwrap();
    for reply in [before, meanwhile] {
        expect_status(&mut client, &reply, "409 Leadership Change");
    }
}

/// A subscription that follows its request stands for one that another route has delayed.
#[test]
fn relayed_requests_that_overtake_the_interest_in_their_inbox_get_their_responses() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "allow_direct": true})).unwrap();
    let consumer = |name: &str| json!({"stream_name": "S", "config": {"durable_name": name}});
    cluster.api("CONSUMER.CREATE.S.C", &consumer("C")).unwrap();
    cluster.client(leader).unwrap().ask("S", b"job").unwrap();
    let mut client = cluster.client(cluster.other_than(leader)).unwrap();
    let creation = consumer("D").to_string();
    let requests = [
        ("CONSUMER.MSG.NEXT.S.C", "1", "job"),
        ("DIRECT.GET.S", r#"{"seq":1}"#, "job"),
        ("STREAM.INFO.S", "", "stream_info_response"),
        ("CONSUMER.CREATE.S.D", &creation, "consumer_create_response"),
    ];
    for (index, (request, body, _)) in requests.iter().enumerate() {
        client.publish(&format!("$JS.API.{request}"), &format!("late.{index}"), &[], body.as_bytes()).unwrap();
    }
    // This takes the same way, and follows them.
    client.expect_api("CONSUMER.CREATE.S.E", &consumer("E"));
    for (index, (request, _, expected)) in requests.iter().enumerate() {
        let sid = client.subscribe(&format!("late.{index}")).unwrap();
        let response = client.next(&sid).unwrap_or_else(|error| panic!("{request}: {error}"));
        assert!(String::from_utf8_lossy(&response.payload).contains(expected), "{response:?}");
    }
}

#[test]
fn relayed_requests_that_are_dropped_are_logged_and_counted() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("request_queue_limit: 40").start().unwrap();
    let leader = create(&cluster, 1);
    let mut client = cluster.client(cluster.other_than(leader)).unwrap();
    (0..30).for_each(|index| client.publish(PULL, &format!("nobody.{index}"), &[], b"1").unwrap());
    client.expect_api("STREAM.INFO.S", &Value::Null);
    let server = cluster.server(leader);
    let is_reported = || {
        let metrics = String::from_utf8(server.monitor("/metrics")?.body)?;
        let is_counted = metrics.lines().any(|line| line.contains("cause=\"too_many\"") && !line.ends_with(" 0"));
        let is_logged = server.log().contains("does not respond to a relayed request");
        if is_counted && is_logged { Ok(()) } else { Err(server.log().into()) }
    };
    retry("the report", is_reported).unwrap();
}

#[test]
fn the_request_of_a_worker_that_has_left_an_importing_account_ends() {
    let accounts = r#"
        accounts {
          APP { jetstream: enabled, users: [{user: app, password: app}], exports: [{service: "$JS.API.>", response_type: stream}] }
          CREW { users: [{user: crew, password: crew}], imports: [{service: {account: APP, subject: "$JS.API.CONSUMER.MSG.NEXT.S.C"}, to: next}] }
          SYS { users: [{user: sys, password: sys}] }
        }
        system_account: SYS
        no_auth_user: app"#;
    let port = ReservedPort::new().unwrap();
    let launch = Cluster::launch(Implementation::NatsRs, 4).accounts(accounts).without_jetstream(3);
    let cluster = launch.config_of(3, format!("leafnodes {{ listen: \"{}\" }}", port.address())).start().unwrap();
    let remote = format!("leafnodes {{ remotes: [{{url: \"nats://crew:crew@{}\"}}] }}", port.address());
    let leaf = Launch::new(Implementation::NatsRs).config(remote).start().unwrap();
    let leader = create(&cluster, 3);
    let follower = (leader + 1) % 3;
    let mut behind_leaf = Client::connect(leaf.address(), "").unwrap();
    let is_served = || {
        let status = behind_leaf.request("next", &[], br#"{"no_wait":true}"#)?.headers;
        Ok(status.contains("404").then_some(()).ok_or(status)?)
    };
    retry("the import on the leafnode", is_served).unwrap();

    let await_waiting = |count: usize| {
        let has_count = || {
            let info = cluster.api("CONSUMER.INFO.S.C", &Value::Null)?;
            Ok((info["num_waiting"] == count).then_some(()).ok_or_else(|| info.to_string())?)
        };
        retry("the waiting requests", has_count).unwrap();
    };
    let [mut stays, on_follower, without_jetstream] =
        [follower, follower, 3].map(|it| cluster.client_as(it, "crew").unwrap());
    let reply = stays.send_request("next", &[], REQUEST).unwrap();
    for mut leaves in [on_follower, without_jetstream, behind_leaf] {
        leaves.send_request("next", &[], REQUEST).unwrap();
        await_waiting(2);
        drop(leaves);
        await_waiting(1);
    }
    let mut publisher = cluster.client(leader).unwrap();
    for job in ["1", "2", "3"] {
        publisher.request("S", &[], job.as_bytes()).unwrap();
        let delivered = stays.wait_for(&reply, |message| !message.reply.is_empty()).unwrap();
        assert_eq!(delivered.payload, job.as_bytes());
    }
}
