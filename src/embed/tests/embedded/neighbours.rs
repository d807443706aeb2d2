//! Servers of one process have their own logs and health.

use std::fs::{self, File};
use std::io::Write;
use std::net::TcpStream;
use std::path::Path;

use nats_rs_embed::{Builder, Error, Server};
use serde_json::json;

use crate::support::{Port, connect, create_stream, request, stream_info, wait_until};

fn start_with_log(builder: Builder, log: &Path) -> Server {
    // With only one subscriber in the process, `tracing` lets the thread that first reaches an event decide whether that is enabled.
    // That may be one of another test, so those threads need a subscriber too.
    let _ = tracing::subscriber::set_global_default(tracing_subscriber::registry());
    let subscriber = tracing_subscriber::fmt().with_ansi(false).with_writer(File::create(log).unwrap()).finish();
    tracing::subscriber::with_default(subscriber, || builder.start()).unwrap()
}

#[test]
fn each_server_logs_to_the_subscriber_of_its_start() {
    let directory = tempfile::tempdir().unwrap();
    let unused = directory.path().join("unused.log");
    let servers = ["one", "two"].map(|name| {
        let log = directory.path().join(name);
        let builder = Server::builder().config(format!("server_name: {name}\nlog_file: {unused:?}"));
        (name, start_with_log(builder.jetstream(log.with_extension("store")), &log), log)
    });
    for (name, server, log) in servers {
        server.shutdown().unwrap();
        let log = fs::read_to_string(log).unwrap();
        assert!(log.lines().all(|line| line.contains(&format!("nats{{server={name:?}}}"))), "{log}");
        for text in ["have no effect", "to start JetStream", "Server is ready", "Server Exiting"] {
            assert_eq!(log.matches(text).count(), 1, "{text}: {log}");
        }
    }
    assert!(!unused.exists());
}

fn disk_hangs(monitor: &Port) -> bool {
    let mut socket = TcpStream::connect(monitor.address).unwrap();
    socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
    let metrics = std::io::read_to_string(socket).unwrap();
    metrics.lines().find(|line| line.starts_with("natsrs_disk_hangs{")).unwrap().ends_with(" 1")
}

#[tokio::test]
async fn a_recovery_that_hangs_delays_the_start_of_one_server() {
    let directory = tempfile::tempdir().unwrap();
    let [store, pipe, saved] = ["store", "pipe", "saved"].map(|name| directory.path().join(name));
    let monitors = [Port::reserve(), Port::reserve()];
    let [builder, neighbour] =
        monitors.each_ref().map(|port| Server::builder().config(format!("http: {}", port.address)));
    let builder = builder.jetstream(&store);
    let server = builder.clone().start().unwrap();
    let client = connect(&server).await;
    for name in ["A", "B"] {
        create_stream(&client, name, 1).await;
        request(&client, name, json!(1)).await;
    }
    drop((client, server));

    // Opening a named pipe waits until it has a writer.
    let meta = store.join("jetstream/$G/streams/A/meta.inf");
    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    fs::rename(&meta, &saved).unwrap();
    fs::hard_link(&pipe, &meta).unwrap();
    let neighbour = neighbour.start().unwrap();
    let starting = std::thread::spawn(move || builder.start());
    wait_until("the monitoring port", || TcpStream::connect(monitors[0].address).is_ok());
    wait_until("the disk to hang", || disk_hangs(&monitors[0]));
    assert!(!disk_hangs(&monitors[1]));
    neighbour.shutdown().unwrap();

    assert!(matches!(Server::builder().jetstream(&store).start(), Err(Error::StoreInUse { .. })));
    assert!(!starting.is_finished());
    fs::rename(&saved, &meta).unwrap();
    let _writer = File::options().read(true).write(true).open(&pipe).unwrap();

    let server = starting.join().unwrap().unwrap();
    let client = connect(&server).await;
    for name in ["A", "B"] {
        assert_eq!(stream_info(&client, name).await["state"]["messages"], 1);
    }
}
