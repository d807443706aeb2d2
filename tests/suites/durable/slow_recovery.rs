//! Streams that take long to recover: clients wait for them, unless `--recovery_wait` limits that.

use std::fs::File;
use std::net::TcpStream;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::json;
use support::{Implementation, Launch, Server, http_get, wait_until};

use crate::durable::client::Client;

const PATIENCE: Duration = Duration::from_secs(30);

/// A named pipe in the place of a file: a program that opens it waits until the file is restored.
struct Blocked {
    path: PathBuf,
    pipe: PathBuf,
    content: Vec<u8>,
}

impl Blocked {
    /// Replaces the file at `path` by a pipe, which is also called `pipe`.
    fn new(path: PathBuf, pipe: PathBuf) -> Self {
        let content = std::fs::read(&path).expect("the file exists");
        let made = std::process::Command::new("mkfifo").arg(&pipe).status().expect("mkfifo is installed");
        assert!(made.success());
        std::fs::remove_file(&path).expect("the disk works");
        std::fs::hard_link(&pipe, &path).expect("the disk works");
        Self { path, pipe, content }
    }

    /// Restores the file, and opens the pipe. While the result lives, the server does not wait, whenever it gets there.
    ///
    /// It takes the pipe for an empty file, reads nothing from it, and uses the second copy of the metadata.
    fn restore(self) -> File {
        let whole = self.pipe.with_extension("whole");
        std::fs::write(&whole, &self.content).expect("the disk works");
        std::fs::rename(whole, &self.path).expect("the disk works");
        File::options().read(true).write(true).open(&self.pipe).expect("the pipe exists")
    }
}

/// Starts a server that is recovering the stream S. It has at least 10 messages and a pull consumer.
fn start_recovering() -> (Server, Blocked) {
    let mut server = Launch::new(Implementation::NatsRs)
        .config("http: 127.0.0.1:@HTTP_PORT@\njetstream: { store_dir: \"@DIR@/js\" }")
        .argument("--recovery_wait")
        .argument("50ms")
        .start()
        .expect("it starts");
    // On a busy machine, even an empty store takes longer than the server waits.
    wait_until("JetStream", PATIENCE, || Ok((server.monitor("/startupz")?.status == 200).then_some(())))
        .expect("it is ready");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s"] }));
    client.api("CONSUMER.CREATE.S.c", &json!({ "stream_name": "S", "config": { "name": "c", "durable_name": "c" } }));
    client.publish_until("s", 0, 10);
    server.stop().expect("it stops");
    let meta = server.folder().join("js/jetstream/$G/streams/S/meta.inf");
    let blocked = Blocked::new(meta, server.folder().join("pipe"));
    server.restart().expect("it starts without its streams");
    (server, blocked)
}

#[test]
fn clients_wait_for_the_recovery_and_the_probes_show_its_progress() {
    let config = "listen: 127.0.0.1:@PORT@, http: 127.0.0.1:@HTTP_PORT@, pid_file: \"@DIR@/pid\"
        jetstream: { store_dir: \"@DIR@/js\" }";
    let mut server =
        Launch::new(Implementation::NatsRs).config(config).ready_patience(PATIENCE).start().expect("it starts");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s"] }));
    client.api("STREAM.CREATE.T", &json!({ "name": "T", "subjects": ["t"] }));
    client.api("CONSUMER.CREATE.S.c", &json!({ "stream_name": "S", "config": { "name": "c", "durable_name": "c" } }));
    server.stop().expect("it stops");
    let pid_file = server.folder().join("pid");
    std::fs::remove_file(&pid_file).expect("the server has written it");
    let meta = server.folder().join("js/jetstream/$G/streams/S/obs/c/meta.inf");
    let blocked = Blocked::new(meta, server.folder().join("pipe"));
    let address = server.address();
    let monitor = (address.ip(), server.http_port()).into();

    let _pipe = thread::scope(|scope| {
        let starting = scope.spawn(|| server.restart());
        for path in ["/startupz", "/readyz"] {
            let shows_progress = || {
                let Ok(probe) = http_get(monitor, path) else { return Ok(None) };
                let is_shown = probe.text().contains("JetStream is being recovered: 1 of 2 streams done");
                Ok(is_shown.then_some(probe.status))
            };
            assert_eq!(wait_until("the progress", PATIENCE, shows_progress).expect("one stream is open"), 503);
        }
        // The passing of time is what is tested: 0.7.0 accepted clients after 5 s.
        let connected = wait_until("a connection", Duration::from_secs(6), || Ok(TcpStream::connect(address).ok()));
        assert!(connected.is_err(), "a client has connected during the recovery");
        assert_eq!(http_get(monitor, "/livez").expect("monitoring responds").status, 200);
        assert!(std::fs::read_to_string(&pid_file).expect("it exists").parse::<u32>().is_ok());
        let pipe = blocked.restore();
        starting.join().expect("no panic").expect("it starts");
        pipe
    });

    let mut client = Client::connect(&server);
    client.publish("s", "");
    assert_eq!(client.api("STREAM.INFO.S", &json!({}))["state"]["messages"], 1);
}

#[test]
fn the_probes_show_that_the_journal_is_being_replayed() {
    let config = "listen: 127.0.0.1:@PORT@, http: 127.0.0.1:@HTTP_PORT@, jetstream: { store_dir: \"@DIR@/js\" }";
    let mut server =
        Launch::new(Implementation::NatsRs).config(config).ready_patience(PATIENCE).start().expect("it starts");
    server.stop().expect("it stops");
    let journal = server.folder().join("js/nats-rs/.journal");
    std::fs::create_dir_all(&journal).expect("the disk works");
    let segment = journal.join("0-0123456789abcdef");
    std::fs::write(&segment, b"").expect("the disk works");
    let blocked = Blocked::new(segment, server.folder().join("pipe"));
    let monitor = (server.address().ip(), server.http_port()).into();

    thread::scope(|scope| {
        let starting = scope.spawn(|| server.restart());
        let shown = wait_until("the progress", PATIENCE, || {
            let Ok(probe) = http_get(monitor, "/startupz") else { return Ok(None) };
            Ok(probe.text().contains("being recovered: replaying the journal, 0 MiB read").then_some(probe.status))
        });
        let _pipe = blocked.restore();
        starting.join().expect("no panic").expect("it starts");
        assert_eq!(shown.expect("the probe names the step"), 503);
    });
}

#[test]
fn clients_are_let_in_while_streams_are_being_recovered() {
    let (server, blocked) = start_recovering();
    let mut client = Client::connect(&server);
    let refused = client.ask("STREAM.INFO.S", &json!({}));
    assert_eq!(refused["error"]["err_code"], 10008, "{refused}");
    let status = |path: &str| server.monitor(path).expect("it answers").status;
    assert_eq!((status("/readyz"), status("/healthz")), (503, 500));
    assert_eq!(status("/healthz?js-server-only=true"), 200, "core NATS works");
    server.signal(Signal::HUP).expect("it runs");
    server.wait_for_log("JetStream is still recovering its streams; reload when").expect("no reload meanwhile");

    let _pipe = blocked.restore();
    let is_ready = || Ok((status("/readyz") == 200).then_some(()));
    wait_until("the streams to be there", PATIENCE, is_ready)
        .unwrap_or_else(|error| panic!("{error}: {}", server.log()));
    let found = client.api("STREAM.INFO.S", &json!({}));
    assert!(found["state"]["messages"].as_u64() >= Some(10), "{found}");
}

#[test]
fn a_stop_does_not_wait_for_the_recovery() {
    let (mut server, _blocked) = start_recovering();
    assert!(server.stop().expect("it stops").success());
    assert!(server.log().contains("Server Exiting"));
}

#[test]
fn a_server_stops_streams_in_order_that_it_has_recovered_in_lame_duck_mode() {
    let (mut server, blocked) = start_recovering();
    let mut client = Client::connect(&server);
    server.signal(Signal::USR2).expect("it runs");
    server.wait_for_log("Entering lame duck mode").expect("clients leave gradually");
    let _pipe = blocked.restore();
    let is_recovered = |client: &mut Client| client.ask("STREAM.INFO.S", &json!({}))["error"].is_null();
    wait_until("the stream", PATIENCE, || Ok(is_recovered(&mut client).then_some(()))).expect("it is recovered");
    let pull = br#"{"batch":1000,"expires":60000000000}"#;
    client.0.send_request("$JS.API.CONSUMER.MSG.NEXT.S.c", &[], pull).expect("the connection is open");
    client.0.flush().expect("the server has read the request");
    server.signal(Signal::INT).expect("it runs");
    let notice = client.0.wait_for("the notice", |message| message.headers.contains("409 Server Shutdown"));
    notice.expect("the server notifies clients that wait for messages");
    client.0.peer().read_to_close().expect("the server closes the connection");
    assert!(server.wait_exit(PATIENCE).expect("it stops").success());
}
