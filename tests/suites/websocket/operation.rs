//! What operators see and do: INFO, monitoring, the log, PINGs, stopping, and the tools.

use std::process::Command;
use std::{fs, thread};

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Frame, Implementation, Result, on_both, on_ours};

use crate::websocket::client::{ACCEPTED, CONNECT, Socket, binary, flush, log_in, stream};
use crate::websocket::logins::Certificates;
use crate::websocket::{OURS, Running, THEIRS, eventually};

/// What a server says about its WebSocket port and a client on it.
fn reports(implementation: Implementation, block: &str, rest: &str, tls: Option<&Certificates>) -> Result<Value> {
    let server = Running::start(implementation, block, &format!("ports_file_dir: \"@DIR@\"\n{rest}"))?;
    let tls = tls.map(|certificates| certificates.authority.client(None)).transpose()?;
    let mut peer = stream(&server, tls.as_ref(), "X-Forwarded-For: 192.0.2.7\r\n")?;
    let mut info = peer.info()?;
    for key in ["server_id", "client_id", "xkey", "go", "git_commit", "implementation", "implementation_version"] {
        info.as_object_mut().expect("an object").remove(key);
    }
    peer.send(CONNECT)?;
    flush(&mut peer)?;
    let (mut varz, listed) = (server.get("/varz")?, server.get("/connz")?["connections"][0].take());
    // These certificates expire after the last time that nats-rs can show.
    varz["websocket"]["tls_cert_not_after"] = json!(varz["websocket"]["tls_cert_not_after"].is_string());
    let connection = ["kind", "type", "ip", "tls_version", "tls_first"].map(|key| listed[key].clone());
    let mut ports = Value::Null;
    eventually("the ports file", || {
        let path = server.server.folder().join(format!("nats-server_{}.ports", server.server.process().id()));
        ports = serde_json::from_slice(&fs::read(path).unwrap_or_default()).unwrap_or_default();
        Ok(!ports.is_null())
    })?;
    peer.send("NONSENSE\r\n")?;
    eventually("an error in the log", || {
        Ok(server.server.log().lines().any(|line| line.contains("192.0.2.7/127.0.0.1:") && line.contains(" - wid:")))
    })?;
    let all =
        json!({"info": info, "varz": varz["websocket"], "connz": connection, "ports": ports["websocket"]}).to_string();
    let hide_port = |all: String, end| all.replace(&format!(":{}{end}", server.address().port()), &format!(":1{end}"));
    Ok(serde_json::from_str(&[',', '}', '"'].into_iter().fold(all, hide_port))?)
}

#[test]
fn both_servers_report_the_same() -> Result<()> {
    let certificates = Certificates::new()?;
    let all = format!(
        "advertise: \"proxy.example:443\", compression: true, same_origin: true, allowed_origins: [\"https://a.example\"]\n\
         no_auth_user: web, authorization {{ timeout: 30 }}\n{}",
        certificates.block("")
    );
    let users = "authorization { timeout: 60, users: [{ user: web, password: w }] }";
    let standard_tls = format!("client_advertise: \"other.example:2\"\n{}", certificates.block("verify: true"));
    for (block, rest, tls) in
        [("", "", None), (all.as_str(), users, Some(&certificates)), ("", standard_tls.as_str(), None)]
    {
        let [ours, theirs] = thread::scope(|scope| {
            let threads =
                [OURS, THEIRS].map(|implementation| scope.spawn(move || reports(implementation, block, rest, tls)));
            threads.map(|thread| thread.join().expect("the scenario"))
        });
        assert_eq!(ours?, theirs?, "{block} with {rest}");
    }
    Ok(())
}

#[test]
fn a_closed_connection_has_its_reason() {
    on_ours(|implementation| {
        let server = Running::start(implementation, "", "")?;
        for (index, (frame, reason)) in
            [(Frame::masked(0x88, b""), "Client Closed"), (Frame::masked(0x83, b""), "Read Error")]
                .into_iter()
                .enumerate()
        {
            let mut socket = Socket::open(&server, "")?;
            socket.peer.send(frame)?;
            eventually(reason, || Ok(server.get("/connz?state=closed")?["connections"][index]["reason"] == reason))?;
        }
        Ok(())
    });
}

#[test]
fn the_port_has_its_own_ping_interval() {
    on_ours(|implementation| {
        let server = Running::start(implementation, "ping_interval: \"100ms\"", "ping_interval: \"10m\"")?;
        let mut standard = server.server.open()?;
        assert_eq!(log_in(&mut standard, "")?, ACCEPTED);
        let mut socket = Socket::open(&server, "")?;
        socket.peer.send(binary(CONNECT))?;
        assert_eq!(socket.transcript()?, "-ERR 'Stale Connection' | close 1001 Stale Connection");
        flush(&mut standard)
    });
}

#[test]
fn clients_learn_of_lame_duck_mode_and_of_the_end() -> Result<()> {
    let mut server = Running::start(OURS, "", "lame_duck_grace_period: \"5m\", lame_duck_duration: \"6m\"")?;
    let (mut socket, _waiting) = (Socket::open(&server, "")?, support::Peer::open(server.address())?);
    socket.peer.send(binary("CONNECT {\"protocol\":1,\"verbose\":false}\r\nPING\r\n"))?;
    socket.data_until("connect_info")?;
    server.server.signal(Signal::USR2)?;
    socket.data_until("\"ldm\":true")?;
    eventually("a closed port", || Ok(support::Peer::open(server.address()).is_err()))?;
    server.server.signal(Signal::INT)?;
    assert_eq!(socket.transcript()?, "close 1001 Server Shutdown");
    server.server.wait_exit(crate::websocket::PATIENCE).map(drop)
}

#[test]
fn the_tools_connect_to_websocket_urls() {
    on_both(|implementation| {
        let certificates = Certificates::new()?;
        for (scheme, block) in [("ws", String::new()), ("wss", certificates.block(""))] {
            let server = Running::start(implementation, &block, "authorization { user: u, password: p, timeout: 60 }")?;
            let (mut subscriber, folder) = (server.server.open()?, server.server.folder());
            assert_eq!(log_in(&mut subscriber, r#""user":"u","pass":"p""#)?, ACCEPTED);
            subscriber.send("SUB a 1\r\n")?;
            flush(&mut subscriber)?;
            fs::write(folder.join("ca.pem"), certificates.authority.certificate_pem()).expect("a file");
            let url = format!("{scheme}://u:p@localhost:{}/nats", server.address().port());
            let mut command = Command::new(OURS.program()?);
            command.env_clear().env("HOME", folder).current_dir(folder).args([
                "pub",
                "a",
                "hello",
                "--timeout",
                "60s",
                "-s",
                &url,
            ]);
            let output = command
                .args(if scheme == "wss" { &["--tlsca", "ca.pem"][..] } else { &[] })
                .output()
                .expect("it starts");
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            assert_eq!([subscriber.next_line()?, subscriber.next_line()?], ["MSG a 1 5", "hello"]);
        }
        Ok(())
    });
}
