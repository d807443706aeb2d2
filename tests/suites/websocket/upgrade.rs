//! Requests for an upgrade, and their responses.

use support::{OFFERS_DEFLATE, Peer, Result, on_ours, upgrade_request};

use crate::websocket::client::{CONNECT, Socket, binary};
use crate::websocket::logins::Certificates;
use crate::websocket::{OURS, PATIENCE, Running};

const USUAL: &str = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
                     Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n";
const DEFLATE: &str =
    "101 Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; client_no_context_takeover";

/// The status of the response, and what an upgrade has beyond the usual headers.
fn response(server: &Running, request: &str) -> Result<String> {
    let mut peer = Peer::open(server.address())?;
    peer.set_patience(PATIENCE);
    peer.send(request)?;
    let head = String::from_utf8(peer.read_until(b"\r\n\r\n")?).expect("text");
    let Some(more) = head.strip_prefix(USUAL) else { return Ok(head[9..12].to_owned()) };
    let mut lines: Vec<&str> = more.lines().collect();
    lines.sort_unstable();
    Ok(format!("101{}", lines.join(" ")))
}

#[test]
fn valid_and_invalid_requests() {
    let valid = upgrade_request("/", "");
    let (changed, with) = (|old, new| valid.replace(old, new), |headers: &str| upgrade_request("/", headers));
    let cases = [
        ("the least", valid.clone(), "101"),
        ("any path", upgrade_request("/behind/a/proxy?x=/mqtt", ""), "101"),
        ("a path that only looks like another", upgrade_request("/mqtt/notleafnode", ""), "101"),
        ("mqtt without its block", upgrade_request("/proxy/mqtt", ""), "404"),
        ("leafnodes without their block", upgrade_request("/leafnode", ""), "404"),
        ("other case", changed("Upgrade: websocket", "upgrade: WebSocket"), "101"),
        ("lists", changed("Connection: Upgrade", "Connection: keep-alive,\tupgrade"), "101"),
        ("bare line feeds", changed("\r\n", "\n"), "101"),
        ("POST", changed("GET", "POST"), "405"),
        ("no host", changed("Host: localhost:8080\r\n", ""), "400"),
        ("two hosts", with("Host: other\r\n"), "400"),
        ("no upgrade", changed("Upgrade: websocket\r\n", ""), "400"),
        ("another upgrade", changed("Upgrade: websocket", "Upgrade: h2c"), "400"),
        ("no connection", changed("Connection: Upgrade", "Connection: close"), "400"),
        ("no key", changed("Sec-WebSocket-Key", "Key"), "400"),
        ("a short key", changed("dGhlIHNh", ""), "400"),
        ("a key that is not base64", changed("dGhl", "d!hl"), "400"),
        ("version 8", changed("Version: 13", "Version: 8"), "400"),
        ("a NATS client", CONNECT.to_owned(), "400"),
        ("a header without a colon", with("nonsense\r\n"), "400"),
        ("a large cookie", with(&format!("Cookie: a={}\r\n", "b".repeat(30_000))), "101"),
        ("a request of 33 KB", with(&format!("Cookie: a={}\r\n", "b".repeat(33_000))), "431"),
        ("no masks", with("Nats-No-Masking: true\r\n"), "101 Nats-No-Masking: true"),
        ("a protocol", with("Sec-WebSocket-Protocol: nats\r\n"), "101"),
        ("compression", with(OFFERS_DEFLATE), DEFLATE),
        ("compression as second offer", with("Sec-WebSocket-Extensions: other; a, PerMessage-Deflate\r\n"), DEFLATE),
        ("an unknown extension", with("Sec-WebSocket-Extensions: x-webkit-deflate-frame\r\n"), "101"),
        ("a small window", with("Sec-WebSocket-Extensions: permessage-deflate; server_max_window_bits=9\r\n"), "101"),
    ];
    on_ours(|implementation| {
        let server = Running::start(implementation, "compression: true", "")?;
        for (title, request, expected) in &cases {
            server.judge(title, &response(&server, request)?, expected);
        }
        let server = Running::start(implementation, "headers { \"X-One\": \"1; a\", \"X-Two\": two }", "")?;
        assert_eq!(response(&server, &with(OFFERS_DEFLATE))?, "101 X-One: 1; a X-Two: two");
        Ok(())
    });
}

#[test]
fn a_foreign_page_is_rejected() {
    let listed = r#"allowed_origins: ["https://App.example", "http://app.example:81", "http://[::1]:82"]"#;
    let both = r#"same_origin: true, allowed_origins: ["http://localhost:8080", "https://app.example"]"#;
    // Whether it is accepted: without rules, with `same_origin`, with the list, and with both.
    let origins = [
        ("", "yyyy"),
        ("http://localhost:8080", "yyny"),
        ("http://LOCALHOST:8080", "yyny"),
        ("http://localhost:8081", "ynnn"),
        ("http://localhost", "ynnn"),
        ("https://localhost:8080", "ynnn"),
        ("http://localhost:8080.other.example", "ynnn"),
        ("http://localhost:8080@other.example", "ynnn"),
        ("https://app.example", "ynyn"),
        ("https://app.example:443", "ynyn"),
        ("http://app.example", "ynnn"),
        ("http://app.example:81", "ynyn"),
        ("https://app.example:81", "ynnn"),
        ("https://app.example.other.example", "ynnn"),
        ("https://otherapp.example", "ynnn"),
        ("http://[::1]:82", "ynyn"),
        ("null", "ynnn"),
    ];
    on_ours(|implementation| {
        for (index, block) in ["", "same_origin: true", listed, both].into_iter().enumerate() {
            let server = Running::start(implementation, block, "")?;
            for ((origin, verdicts), name) in
                origins.iter().flat_map(|case| [(case, "Origin"), (case, "Sec-WebSocket-Origin")])
            {
                let header = if origin.is_empty() { String::new() } else { format!("{name}: {origin}\r\n") };
                let expected = if verdicts.as_bytes()[index] == b'y' { "101" } else { "403" };
                assert_eq!(response(&server, &upgrade_request("/", &header))?, expected, "{header} with {block}");
            }
        }
        Ok(())
    });
}

#[test]
fn a_request_must_come_in_time_and_is_no_client_before() {
    on_ours(|implementation| {
        let server = Running::start(implementation, "handshake_timeout: \"200ms\"", "")?;
        for start in ["", "GET / HTTP/1.1\r\nHost: a\r\n"] {
            let mut peer = Peer::open(server.address())?;
            peer.set_patience(PATIENCE);
            peer.send(start)?;
            assert!(!peer.read_to_close()?.starts_with(b"HTTP/1.1 101"));
        }
        assert_eq!(server.get("/connz?state=all")?["total"], 0);
        Ok(())
    });
}

#[test]
fn a_request_may_come_byte_by_byte_with_frames_behind_it() -> Result<()> {
    let server = Running::start(OURS, "", "")?;
    let (mut peer, request) = (Peer::open(server.address())?, upgrade_request("/", ""));
    peer.set_patience(PATIENCE);
    for byte in request.bytes().take(request.len() - 1) {
        peer.send([byte])?;
    }
    peer.wait_until_taken()?;
    peer.send([&b"\n"[..], &binary("PING\r\n")].concat())?;
    peer.expect(USUAL)?;
    peer.read_until(b"PONG\r\n").map(drop)
}

#[test]
fn a_waiting_upgrade_makes_no_room_for_a_client_too_many() {
    on_ours(|implementation| {
        let server = Running::start(implementation, "", "max_connections: 1")?;
        let _waiting = Peer::open(server.address())?;
        let mut first = Socket::open(&server, "")?;
        first.peer.send(binary(format!("{CONNECT}PING\r\n")))?;
        first.data_until("PONG")?;
        let expected = "-ERR 'maximum connections exceeded' | close 1008 Maximum Connections Exceeded";
        assert_eq!(Socket::open(&server, "")?.transcript()?, expected);
        Ok(())
    });
}

#[test]
fn a_plain_request_on_a_port_with_tls_is_a_bad_request() {
    on_ours(|implementation| {
        let certificates = Certificates::new()?;
        let server = Running::start(implementation, &certificates.block(""), "")?;
        assert_eq!(response(&server, &upgrade_request("/", ""))?, "400");
        Ok(())
    });
}
