//! `server drain` and `server undrain`.

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

use crate::cluster::application::{Application, move_leader};
use crate::cluster::commands::until;
use crate::cluster::life::wait_readyz;

const STREAMS: [&str; 3] = ["A", "B", "C"];

#[test]
fn a_drained_server_has_no_leaders_and_clients_until_it_is_undrained() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let run = |line: &str, status| until(&cluster, "sys", line, status, |_| true);
    let leaders = || STREAMS.map(|name| cluster.stream_leader(name).unwrap());
    for name in STREAMS {
        cluster.create_stream(&json!({"name": name, "num_replicas": 3})).unwrap();
        move_leader(&cluster, name, 2);
    }
    let (mut client, mut admin) = (cluster.client(2).unwrap(), cluster.client_as(2, "sys").unwrap());
    until(&cluster, "sys", "server drain N3 --dry-run", 0, |plan| {
        plan["moved_leaders"].as_u64() >= Some(3) && plan["closed"] == 1
    });
    assert!(leaders() == [2; 3] && client.flush().is_ok() && cluster.client(2).is_ok());
    run("server drain N9 -f", 3);

    assert_eq!(run("server drain N3 -f", 0)["still_leads"], json!([]));
    assert!(!leaders().contains(&2) && cluster.meta_leader().unwrap() != 2);
    retry("the end of the client", || client.flush().err().ok_or("it is open".into())).unwrap();
    assert!(cluster.client(2).is_err() && admin.flush().is_ok() && cluster.client_as(2, "sys").is_ok());
    assert_eq!(cluster.server(2).monitor("/readyz").unwrap().status, 503);
    assert_eq!(Application::connect(&cluster, 0).store("A", "1"), 1);
    let doctor = crate::cluster::commands::command(&cluster, "sys", "doctor --interval 100ms").output().unwrap();
    assert!(String::from_utf8_lossy(&doctor.stdout).contains("server undrain N3"), "{doctor:?}");

    run("server drain N2 -f", 0);
    run("server drain N1 -f", 8);
    let _clients = [(); 4].map(|()| cluster.client(0).unwrap());
    assert_eq!(run("server undrain N2 -f --keep-clients", 0)["closed"], 0);
    let undrained = run("server undrain N3 -f", 0);
    assert_eq!((&undrained["was_drained"], &undrained["closed"]), (&json!(true), &json!(2)));
    wait_readyz(&cluster, 2);
    assert!(cluster.client(2).is_ok());
    retry("a leader on N3", || leaders().contains(&2).then_some(()).ok_or("none".into())).unwrap();
}

#[test]
fn on_nats_server_it_moves_the_meta_leader_and_the_clients() {
    let cluster = Cluster::launch(Implementation::NatsServer, 3).start().unwrap();
    let leader = cluster.meta_leader().unwrap();
    let mut client = cluster.client(leader).unwrap();
    let warns = |done: &Value| done["warnings"].to_string().contains("accepts clients again");
    until(&cluster, "sys", &format!("server drain {} -f", Cluster::name(leader)), 0, warns);
    assert_ne!(cluster.meta_leader().unwrap(), leader);
    retry("the end of the client", || client.flush().err().ok_or("it is open".into())).unwrap();
}
