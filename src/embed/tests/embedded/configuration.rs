//! Defaults, text and files, and reloads.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

use nats_rs_embed::{Error, Server};
use serde_json::Value;

use crate::support::{PATIENCE, Port};

fn info(server: &Server) -> Value {
    let socket = TcpStream::connect(server.client_url().strip_prefix("nats://").unwrap()).unwrap();
    let line = BufReader::new(socket).lines().next().unwrap().unwrap();
    serde_json::from_str(line.strip_prefix("INFO ").unwrap()).unwrap()
}

#[test]
fn the_default_is_a_free_loopback_port_without_jetstream() {
    let builders = [Server::builder(), Server::builder().config(""), Server::builder().config("server_name: a")];
    for server in builders.map(|builder| builder.start().unwrap()) {
        assert_eq!(info(&server)["host"], "127.0.0.1");
        assert!(matches!(server.wait_for_jetstream(PATIENCE), Err(Error::JetStreamDisabled)));
    }
}

#[test]
fn the_configuration_chooses_host_and_port() {
    let reserved = Port::reserve();
    let port = reserved.address.port();
    for (config, host) in [
        (format!("port: {port}"), "127.0.0.1"),
        (format!("listen: 127.0.0.1:{port}"), "127.0.0.1"),
        (format!("Net: localhost\nPORT: {port}"), "localhost"),
    ] {
        let server = Server::builder().config(config).start().unwrap();
        assert_eq!(server.client_url(), format!("nats://{host}:{port}"));
        assert_eq!(info(&server)["host"], host);
    }
}

fn varz(server: &Server) -> Value {
    let mut socket = TcpStream::connect(server.monitoring_address().unwrap()).unwrap();
    socket.write_all(b"GET /varz HTTP/1.0\r\n\r\n").unwrap();
    serde_json::from_str(std::io::read_to_string(socket).unwrap().split_once("\r\n\r\n").unwrap().1).unwrap()
}

#[test]
fn each_free_port_has_its_address() {
    let store = tempfile::tempdir().unwrap();
    let plain = Server::builder().start().unwrap();
    assert_eq!(plain.monitoring_address(), None);
    for (block, member, address_of) in [
        ("websocket { no_tls: true,", "websocket", Server::websocket_address as fn(&Server) -> _),
        ("mqtt {", "mqtt", Server::mqtt_address),
        ("leafnodes {", "leaf", Server::leafnode_address),
        ("cluster { name: C,", "cluster", Server::cluster_address),
    ] {
        let config = format!("server_name: a\nhttp_port: -1\n{block} listen: '127.0.0.1:-1' }}");
        let builder = Server::builder().config(config);
        let server = if member == "mqtt" { builder.jetstream(&store) } else { builder }.start().unwrap();
        let address = address_of(&server).unwrap();
        let port = if member == "cluster" { "cluster_port" } else { "port" };
        assert_eq!(varz(&server)[member][port], address.port(), "{member}");
        TcpStream::connect(address).unwrap();
        assert_eq!(address_of(&plain), None);
    }
}

#[test]
fn each_server_has_its_own_number_of_threads() {
    let builder = Server::builder().config("http_port: -1");
    let builders = [builder.clone().threads(1), builder.clone().threads(5), builder];
    let servers = builders.map(|builder| builder.start().unwrap());
    assert_eq!(servers.each_ref().map(|server| varz(server)["gomaxprocs"].take()), [1, 5, 2]);
}

fn use_each_call() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("nats.conf");
    std::fs::write(&file, "max_payload: 1000").unwrap();
    let builder = Server::builder().config_file(&file).jetstream(directory.path().join("store"));
    drop(builder.clone().start().unwrap());
    let server = builder.start().unwrap();
    server.wait_for_jetstream(Duration::MAX).unwrap();

    for rejected in ["max_payload: much", "max_payload: 5\nserver_name: other"] {
        assert!(matches!(server.reload_with(rejected), Err(Error::Config { .. })), "{rejected}");
        assert_eq!(info(&server)["max_payload"], 1000);
    }
    std::fs::write(&file, "max_payload: 2000").unwrap();
    server.reload().unwrap();
    assert_eq!(info(&server)["max_payload"], 2000);
    server.reload_with("max_payload: 3000").unwrap();
    server.reload().unwrap();
    assert_eq!(info(&server)["max_payload"], 3000);
    server.wait_for_jetstream(PATIENCE).unwrap();
    server.shutdown().unwrap();
}

#[test]
fn all_calls_work_without_a_runtime() {
    use_each_call();
}

#[tokio::test]
async fn all_calls_work_in_a_runtime_with_one_thread() {
    use_each_call();
}

#[tokio::test(flavor = "multi_thread")]
async fn all_calls_work_on_a_worker_of_a_runtime() {
    tokio::spawn(async { use_each_call() }).await.unwrap();
}

#[test]
fn the_types_can_be_shared_and_print_no_password() {
    fn debug(value: impl std::fmt::Debug + Send + Sync + 'static) -> String {
        format!("{value:?}")
    }
    let builder = Server::builder().config("authorization { token: hunter2 }");
    for text in [debug(builder.clone().start()), debug(builder)] {
        assert!(!text.contains("hunter2"), "{text}");
    }
}
