//! What arrives while a server starts, and what it reports when it stops.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use support::{Client, Implementation, Launch, Result, tested_servers};

#[test]
fn a_reload_during_the_start_is_carried_out_afterwards() -> Result<()> {
    let folder = tempfile::tempdir().expect("a folder");
    let config = folder.path().join("server.conf");
    std::fs::write(&config, "listen: \"127.0.0.1:-1\"").expect("written");
    let mut server = Command::new(Implementation::NatsRs.program()?)
        .args(Implementation::NatsRs.arguments(&config))
        .stderr(Stdio::piped())
        .spawn()
        .expect("it is there");
    let mut log = BufReader::new(server.stderr.take().expect("a pipe")).lines();
    let mut wait_for = |text: &str| log.by_ref().map_while(|line| line.ok()).any(|line| line.contains(text));
    assert!(wait_for("Starting nats-server"));
    let id = Pid::from_child(&server);
    kill_process(id, Signal::HUP).expect("it runs");
    assert!(wait_for("Trapped \"hangup\" signal") && wait_for("Server is ready") && wait_for("Reloaded"));
    kill_process(id, Signal::TERM).expect("it runs");
    assert!(server.wait().expect("it is ours").success());
    Ok(())
}

#[test]
fn whoever_waits_for_messages_is_told_that_the_server_stops() -> Result<()> {
    for implementation in tested_servers() {
        let mut server = Launch::new(implementation).config("jetstream { store_dir: \"@DIR@/js\" }").start()?;
        let mut client = Client::connect(server.address(), "")?;
        client.expect_api("STREAM.CREATE.S", &json!({"name": "S", "subjects": ["s"]}));
        let config = json!({"durable_name": "c", "ack_policy": "explicit"});
        client.expect_api("CONSUMER.DURABLE.CREATE.S.c", &json!({"stream_name": "S", "config": config}));
        let reply =
            client.send_request("$JS.API.CONSUMER.MSG.NEXT.S.c", &[], br#"{"batch":1,"expires":60000000000}"#)?;
        client.flush()?;
        server.signal(rustix::process::Signal::TERM)?;
        assert!(client.response(&reply)?.headers.contains("409 Server Shutdown"), "{implementation}");
        client.peer().read_to_close()?;
        server.wait_exit(std::time::Duration::from_secs(30))?;
    }
    Ok(())
}

/// A stream whose metadata come out of a pipe that nobody fills keeps a server in its start.
#[test]
fn monitoring_answers_while_streams_are_recovered_and_clients_are_refused() -> Result<()> {
    for implementation in tested_servers() {
        let folder = tempfile::tempdir().expect("a folder");
        let stream = folder.path().join("js/jetstream/$G/streams/S");
        std::fs::create_dir_all(&stream).expect("written");
        let made = Command::new("mkfifo").arg(stream.join("meta.inf")).status().expect("mkfifo is there");
        assert!(made.success());
        let port = support::free_port()?;
        let text = format!(
            "listen: \"127.0.0.1:{port}\", http: \"127.0.0.1:-1\", jetstream {{ store_dir: {:?} }}",
            folder.path().join("js")
        );
        let config = folder.path().join("server.conf");
        std::fs::write(&config, text).expect("written");
        let mut server = Command::new(implementation.program()?)
            .args(implementation.arguments(&config))
            .stderr(Stdio::piped())
            .spawn()
            .expect("it is there");
        // Kept to the end: a server that can't write its log dies.
        let mut log = BufReader::new(server.stderr.take().expect("a pipe")).lines().map_while(std::result::Result::ok);
        let monitor = log
            .by_ref()
            .find_map(|line| line.split_once("Starting http monitor on ").map(|(_, address)| address.to_owned()))
            .expect("the line of the monitoring port");
        let monitor: std::net::SocketAddr = monitor.parse().expect("an address");
        let get = |path: &str| support::http_get(monitor, path).expect("monitoring answers");
        let health = get("/healthz");
        assert_eq!(health.status, 500, "{implementation}: {}", health.text());
        assert_eq!(health.json().expect("JSON")["error"], "failed to be ready for connections after 1ms: server");
        assert_eq!(get("/varz").status, 200);
        if implementation == Implementation::NatsRs {
            assert_eq!(get("/livez").status, 200);
            assert_eq!(get("/startupz").status, 503);
        }
        let refused = std::net::TcpStream::connect(("127.0.0.1", port)).expect_err("the port is closed");
        assert_eq!(refused.kind(), std::io::ErrorKind::ConnectionRefused, "{implementation}");
        server.kill().expect("it runs");
        server.wait().expect("it is ours");
    }
    Ok(())
}
