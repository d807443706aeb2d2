//! The test support itself, tried on Go's server: starting, talking, looking, stopping.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use support::{Error, Implementation, Launch, Result, ServerLogs, TestAuthority, http_get_tls};

fn launch(config: &str) -> Launch {
    Launch::new(Implementation::NatsServer).config(config)
}

#[test]
fn a_server_starts_answers_and_stops() -> Result<()> {
    let mut server = launch("http: \"127.0.0.1:@HTTP_PORT@\"").start()?;
    let mut peer = server.connect()?;
    peer.send("SUB greet.* 1\r\nPUB greet.joe 5\r\nhello\r\n")?;
    peer.expect_lines("MSG greet.joe 1 5\r\nhello\r\n")?;
    peer.expect_nothing()?;
    let varz = server.monitor("/varz")?;
    assert_eq!((varz.status, varz.json()?["server_name"].as_str()), (200, Some("S1")));
    assert!(server.process().resident_bytes_peak()? > 1 << 20);
    assert!(server.process().cpu_time()? > Duration::ZERO);
    server.wait_for_log("Server is ready")?;
    server.stop()?;
    assert_eq!(peer.expect_closed("").map_err(|error| error.to_string()), Ok(()));
    server.restart()?;
    server.connect()?.expect_nothing()
}

#[test]
fn a_refused_configuration_shows_the_log() {
    match launch("no_such_option: 1").start() {
        Err(Error::Exited { tail, .. }) => assert!(tail.contains("no_such_option"), "{tail}"),
        Err(other) => panic!("another error: {other}"),
        Ok(_) => panic!("the server takes anything"),
    }
}

/// Returns the files in a directory of kept logs, ordered by name, and removes it.
fn take_kept_logs(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).expect("the directory is kept");
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("it is readable").path()).collect();
    paths.sort();
    let logs = paths.iter().map(|path| fs::read_to_string(path).expect("a log is text")).collect();
    fs::remove_dir_all(directory).expect("it can be removed");
    logs
}

#[test]
fn only_a_failed_trial_keeps_its_logs_also_of_servers_that_have_ended() {
    let name = format!("trial-{}", std::process::id());
    let run_trial = |has_failed: bool| {
        let trial = || {
            let _logs = ServerLogs::collect(&name);
            drop(launch("server_name: ended").start().expect("it starts"));
            let _running = launch("server_name: running").start().expect("it starts");
            assert!(!has_failed, "this failure is intended");
        };
        assert_eq!(std::panic::catch_unwind(trial).is_err(), has_failed);
        let parent = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/failed-logs");
        let all = fs::read_dir(parent).into_iter().flatten().flatten();
        let own = all.filter(|entry| entry.file_name().to_string_lossy().starts_with(&format!("{name}-")));
        own.flat_map(|entry| take_kept_logs(&entry.path())).collect::<Vec<_>>()
    };
    assert_eq!(run_trial(false), [""; 0]);
    let logs = run_trial(true);
    assert_eq!(logs.len(), 2);
    assert!(logs[0].contains("Name:     ended") && logs[1].contains("Name:     running"), "{logs:?}");
}

#[test]
fn a_failed_bench_prints_where_the_whole_log_is() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = folder.path().join("server");
    fs::write(&server, "#!/bin/sh\nseq 10000\nexit 1\n").expect("it can be written");
    fs::set_permissions(&server, fs::Permissions::from_mode(0o700)).expect("it is ours");
    let mut bench = Command::new(env!("CARGO_BIN_EXE_bench"));
    bench.args(["--only", "rr.1", "--rounds", "1", "--sides", "ours"]).env("NATS_RS_BIN", server);
    let output = bench.output().expect("the bench starts");
    assert!(!output.status.success());
    let printed = String::from_utf8_lossy(&output.stderr);
    let directory = printed.lines().find_map(|line| line.strip_prefix("The logs of the servers are in "));
    let logs = take_kept_logs(Path::new(directory.expect(&printed)));
    assert_eq!(logs.len(), 1);
    assert!(logs[0].lines().eq((1..=10_000).map(|number| number.to_string())));
}

#[test]
fn failed_scripts_keep_the_logs_of_their_servers() {
    crate::scripts::succeed(&mut crate::scripts::script("suites/runner/failed_logs.py"));
}

#[test]
fn what_the_server_says_instead_is_in_the_error() -> Result<()> {
    let server = launch("").start()?;
    let mut peer = server.open()?;
    peer.info()?;
    peer.send("CONNECT {\"verbose\":false}\r\n")?;
    // The server's first PING could arrive at any of the next steps. Its second takes two minutes.
    peer.expect("PING\r\n")?;
    peer.send("SUB a..b 1\r\n")?;
    let error = peer.expect("PONG\r\n").expect_err("an -ERR comes instead").to_string();
    assert!(error.contains("Invalid Subject"), "{error}");
    peer.expect_line("-ERR 'Invalid *'")?;
    peer.set_patience(Duration::from_millis(50));
    assert!(matches!(peer.read_line(), Err(Error::Deadline { .. })));
    peer.send("FOO\r\n")?;
    peer.set_patience(Duration::from_secs(30));
    peer.expect_closed("-ERR 'Unknown Protocol Operation'\r\n")
}

#[test]
fn tls_with_client_certificates() -> Result<()> {
    let authority = TestAuthority::new("Authority")?;
    let files = authority.issue("localhost", &["localhost"])?;
    let block =
        "{ cert_file: \"@DIR@/cert.pem\", key_file: \"@DIR@/key.pem\", ca_file: \"@DIR@/ca.pem\", verify: true }";
    let server = launch(&format!("tls {block}\nhttps: \"127.0.0.1:@HTTP_PORT@\""))
        .file("cert.pem", files.certificate_pem)
        .file("key.pem", files.key_pem)
        .file("ca.pem", authority.certificate_pem())
        .start()?;
    let client = authority.client(Some(&authority.issue("client", &["client.example"])?))?;
    let mut peer = server.open()?;
    assert_eq!(peer.info()?["tls_verify"], true);
    peer.start_tls(&client, "localhost")?;
    peer.send("CONNECT {\"verbose\":false}\r\n")?;
    peer.expect_nothing()?;
    let answer = http_get_tls(([127, 0, 0, 1], server.http_port()).into(), "/healthz", &client)?;
    assert_eq!((answer.status, answer.text().as_str()), (200, "{\"status\":\"ok\"}"));
    Ok(())
}
