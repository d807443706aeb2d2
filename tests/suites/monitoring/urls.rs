//! URLs with bytes that a browser would encode, and `curl` does not.

use std::net::Ipv4Addr;

use support::{Implementation, Launch, Peer, Server};

const LAST: &[u8] = b"GET /connz?limit=last> HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";

fn start(implementation: Implementation) -> Server {
    Launch::new(implementation).config("http: 127.0.0.1:@HTTP_PORT@").start().expect("started")
}

/// Sends requests on one connection, and returns the status and the body of each response.
fn responses(server: &Server, requests: &[u8], write_len: usize) -> Vec<(String, String)> {
    let mut peer = Peer::open((Ipv4Addr::LOCALHOST, server.http_port()).into()).expect("open");
    requests.chunks(write_len).for_each(|bytes| peer.send(bytes).expect("sent"));
    let all = peer.read_to_close().expect("closed by the server");
    let read = |text: &str| (text[..3].to_owned(), text.split_once("\r\n\r\n").expect("a head").1.to_owned());
    String::from_utf8_lossy(&all).split("HTTP/1.1 ").skip(1).map(read).collect()
}

fn get(target: &[u8]) -> Vec<u8> {
    [b"GET ", target, b" HTTP/1.1\r\nHost: h\r\nIf-Match: \"<a>\"\r\n\r\n"].concat()
}

#[test]
fn every_byte_of_a_url_means_what_it_does_to_nats_server() {
    let [ours, theirs] = [Implementation::NatsRs, Implementation::NatsServer].map(start);
    let compare = |requests: &[u8], write_len| {
        let requests = [requests, LAST].concat();
        let [found, expected] = [&ours, &theirs].map(|server| responses(server, &requests, write_len));
        assert_eq!(found, expected, "{}", requests.escape_ascii());
    };
    for byte in (b'!'..=u8::MAX).filter(|byte| !b"%;\x7f".contains(byte)) {
        // The error quotes the value.
        let targets = [&b"/connz?limit=x"[..], b"/x"].map(|start| get(&[start, &[byte]].concat()));
        compare(&targets.concat(), usize::MAX);
    }
    compare(&get("/%63onnz?limit=<é>".as_bytes()), 1);
    compare(&get(format!("/connz?x={}&limit=>", ">".repeat(10_000)).as_bytes()), usize::MAX);
    compare(b"POST /connz?limit=> HTTP/1.1\r\nHost: h\r\ncontent-LENGTH: 5\r\n\r\n> >\r\n", usize::MAX);
}

#[test]
fn a_redirect_contains_no_markup_of_its_request() {
    let requests = [&get(b"/a/../<b>?\"><i>'"), LAST].concat();
    let (status, body) = responses(&start(Implementation::NatsRs), &requests, usize::MAX).remove(0);
    assert_eq!((&*status, body.trim()), ("307", "<a href=\"/%3Cb%3E?%22%3E%3Ci%3E&#39;\">Temporary Redirect</a>."));
}

#[test]
fn a_request_with_a_chunked_body_is_the_last_of_its_connection() {
    let request = b"POST /healthz?> HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n";
    let found = responses(&start(Implementation::NatsRs), &[request, LAST].concat(), usize::MAX);
    assert!(found.len() == 1 && found[0].0 == "200", "{found:?}");
}
