//! Hubs with leafnodes that are large, restricted or many, and users that come and go.

use rustix::process::Signal;
use support::{Client, Implementation, Launch, Server, free_port, wait_until};

use super::PATIENCE;

fn start(config: &str) -> Server {
    Launch::new(Implementation::NatsRs).config(config).start().unwrap()
}

/// Returns a hub, and the address of its port for leafnodes.
fn start_hub(config: &str) -> (Server, String) {
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    (start(&format!("{config}\nleafnodes {{ listen: \"{address}\" }}")), address)
}

/// Returns when the receiver has all that was sent on the way before.
fn await_way(sender: &mut Client, receiver: &mut Client, subject: &str) {
    receiver.subscribe(subject).unwrap();
    wait_until("the subscription is known", PATIENCE, || {
        sender.publish(subject, "", &[], b"")?;
        sender.flush()?;
        Ok(receiver.take_unread()?.iter().any(|message| message.subject == subject).then_some(()))
    })
    .unwrap();
}

#[test]
fn a_leafnode_with_allow_responses_responds_and_stays_connected() {
    for allowed in ["", r#"publish: { allow: ["telemetry.>"] },"#] {
        let users = format!(
            "authorization {{ users: [{{ user: app, password: app }}, \
             {{ user: edge, password: edge, permissions: {{ {allowed} allow_responses: true }} }}] }}"
        );
        let (hub, address) = start_hub(&users);
        let edge = start(&format!("leafnodes {{ remotes: [{{ url: \"nats://edge:edge@{address}\" }}] }}"));
        let mut app = Client::connect(hub.address(), "app").unwrap();
        let mut service = Client::connect(edge.address(), "").unwrap();
        app.subscribe("local.>").unwrap();
        let sid = service.subscribe("service").unwrap();
        await_way(&mut app, &mut service, "ready");

        let reply = app.send_request("service", &[], b"").unwrap();
        let request = service.next(&sid).unwrap();
        service.publish("local.status", "", &[], b"").unwrap();
        service.publish(&request.reply, "", &[], b"done").unwrap();
        assert_eq!(app.response(&reply).unwrap().payload, b"done");
        assert!(app.take_unread().unwrap().is_empty() && !hub.log().contains("Violation"), "{}", hub.log());
    }
}

#[test]
fn large_queue_groups_behind_leafnodes_get_work_by_their_size() {
    let (hub, address) = start_hub("");
    let mut publisher = Client::connect(hub.address(), "").unwrap();
    let mut sites = [1200, 300].map(|members| {
        let edge =
            start(&format!("server_name: E{members}\nleafnodes {{ remotes: [{{ url: \"nats://{address}\" }}] }}"));
        let mut workers = Client::connect(edge.address(), "").unwrap();
        workers.send(String::from_iter((0..members).map(|member| format!("SUB jobs workers w{member}\r\n")))).unwrap();
        await_way(&mut publisher, &mut workers, &format!("ready.{members}"));
        (edge, workers, 0)
    });
    publisher.send("PUB jobs 0\r\n\r\n".repeat(2000)).unwrap();
    wait_until("all jobs have arrived", PATIENCE, || {
        for (_, workers, jobs) in &mut sites {
            *jobs += workers.take_unread()?.iter().filter(|message| message.subject == "jobs").count();
        }
        Ok((sites[0].2 + sites[1].2 == 2000).then_some(()))
    })
    .unwrap();
    // A fifth, within eight standard deviations.
    assert!((250..550).contains(&sites[1].2), "{}", sites[1].2);
}

#[test]
fn a_further_leafnode_in_the_system_account_costs_no_message_for_each_idle_account() {
    let system = "system_account: SYS\naccounts { SYS { users: [{ user: sys, password: sys }] }";
    let tenants = String::from_iter((0..300).map(|it| format!("\nT{it} {{ limits {{ max_connections: 9 }} }}")));
    let (hub, address) = start_hub(&format!("{system}{tenants} }}"));
    let remote = format!("{{ url: \"nats://sys:sys@{address}\", account: SYS }}");
    let mut watcher = Client::connect(hub.address(), "sys").unwrap();
    watcher.subscribe("$SYS.>").unwrap();
    let mut edges = Vec::new();
    let mut messages = 0;
    for count in 1..=3 {
        edges.push(start(&format!("server_name: E{count}\n{system} }}\nleafnodes {{ remotes: [{remote}] }}")));
        let id = watcher.info()["server_id"].as_str().unwrap().to_owned();
        wait_until("the hub knows the leafnode", PATIENCE, || {
            let response = watcher.ask(&format!("$SYS.REQ.SERVER.{id}.STATSZ"), b"")?;
            let report: serde_json::Value = serde_json::from_slice(&response.payload).unwrap();
            Ok((report["statsz"]["active_servers"] == count + 1).then_some(()))
        })
        .unwrap();
        messages += watcher.take_unread().unwrap().iter().filter(|it| it.subject.contains("ACCOUNT.T")).count();
    }
    assert!(messages <= 300, "{messages}");
}

#[test]
fn a_reload_closes_the_clients_of_a_removed_user_without_an_error() {
    for implementation in support::tested_servers() {
        let users = "accounts { A { users: [{ user: other, password: other }, { user: app, password: app }] } }";
        let server = Launch::new(implementation).config(users).start().unwrap();
        let mut client = Client::connect(server.address(), "app").unwrap();
        let config = std::fs::read_to_string(server.config_path()).unwrap();
        std::fs::write(server.config_path(), config.replace("user: app", "user: mistake")).unwrap();
        server.signal(Signal::HUP).unwrap();
        let last = String::from_utf8(client.peer().read_to_close().unwrap()).unwrap();
        assert!(!last.contains("-ERR"), "{implementation:?}: {last}");
    }
}
