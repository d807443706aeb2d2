use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::NextTimeout;

use super::*;

const WHOLE: &str = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc";
const LONG: Duration = Duration::from_mins(1);

/// Sends each response on a connection of its own, and passes on the requests in lower case.
fn web_server(responses: &[&str]) -> (SocketAddr, mpsc::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, (sender, requests)) = (listener.local_addr().unwrap(), mpsc::channel());
    let responses: Vec<String> = responses.iter().map(ToString::to_string).collect();
    std::thread::spawn(move || -> io::Result<()> {
        for response in responses {
            let (mut socket, mut request) = (BufReader::new(listener.accept()?.0), String::new());
            while socket.read_line(&mut request)? > 2 {}
            let length = request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            socket.by_ref().take(length.unwrap_or(0)).read_to_string(&mut request)?;
            sender.send(request.to_lowercase()).ok();
            socket.get_mut().write_all(response.as_bytes())?;
        }
        Ok(())
    });
    (address, requests)
}

fn client() -> Client {
    Client { tls: Arc::new(|| Err(io::Error::other("no TLS"))), proxies: Proxies::default(), body_bytes_max: 3 }
}

fn get(responses: &[&str]) -> Result<Vec<u8>, Error> {
    client().send(&format!("http://{}", web_server(responses).0), None, LONG)?.into_success()
}

fn redirect(status: u16, location: &str) -> String {
    format!("HTTP/1.1 {status} X\r\nLocation: {location}\r\n\r\n")
}

#[test]
fn bodies_end_with_their_length_their_last_chunk_or_the_connection() {
    let chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n";
    for response in [WHOLE, chunked, "HTTP/1.0 200 OK\r\n\r\nabc"] {
        assert_eq!(get(&[response]).unwrap(), b"abc");
    }
    for cut in 0..WHOLE.len() {
        assert!(matches!(get(&[&WHOLE[..cut]]), Err(Error::Interrupted(_))), "{cut}");
    }
}

#[test]
fn a_protected_request_follows_no_redirect_to_another_kind_of_url() {
    let (address, requests) = web_server(&[&redirect(302, "/plain"), WHOLE]);
    let response = client().get_protected(&format!("http://{address}"), |url| !url.ends_with("plain"), LONG);
    assert!(matches!(response, Err(Error::Tls(_))) && requests.try_iter().count() == 1);
}

#[test]
fn time_size_and_redirects_have_limits() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    for timeout in [Duration::ZERO, Duration::from_millis(50)] {
        let late = client().send(&format!("http://{}", silent.local_addr().unwrap()), None, timeout);
        assert!(matches!(late, Err(Error::TimedOut)), "{late:?}");
    }
    assert!(matches!(get(&["HTTP/1.0 200 OK\r\n\r\nabcd"]), Err(Error::TooLarge)));
    assert!(get(&["HTTP/1.0 503 X\r\n\r\nabcd"]).unwrap_err().is_unavailable());
    assert!(matches!(get(&[redirect(302, "/").as_str(); 11]), Err(Error::TooManyRedirects)));
}

#[test]
fn bad_addresses_and_responses_are_not_taken_for_an_unavailable_server() {
    for url in ["https:///", "http:///a", "http://127.0.0.1:1/\r\nX: y", "http://127.0.0.1:x/", "ftp://127.0.0.1:1"] {
        assert!(matches!(client().send(url, None, LONG), Err(Error::BadUrl)), "{url}");
    }
    let to_file = redirect(302, "file:///a");
    for response in
        ["hello\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n", "HTTP/1.1 307 X\r\n\r\n", &to_file]
    {
        assert!(!get(&[response]).unwrap_err().is_unavailable(), "{response}");
    }
}

#[test]
fn redirects_keep_a_post_only_with_307_and_308_and_a_login_only_on_the_same_server() {
    let (second, later) = web_server(&[&redirect(303, "e"), WHOLE]);
    let (first, requests) = web_server(&[&redirect(307, "../c"), &redirect(308, &format!("http://{second}/d"))]);
    let upload = Upload { content_type: "a/b", accept: "c/d", body: b"data" };
    assert_eq!(client().send(&format!("http://u:%70@{first}/a/b"), Some(upload), LONG).unwrap().body, b"abc");
    let expected = [("post /a/b", true), ("post /c", true), ("post /d", false), ("get /e", false)];
    for (request, (start, has_login)) in requests.iter().chain(later).zip(expected) {
        assert!(request.starts_with(&format!("{start} http/1.1\r\n")), "{request}");
        assert_eq!(request.ends_with("data"), start.starts_with("post"), "{request}");
        assert_eq!(request.contains("authorization: basic dtpw"), has_login, "{request}");
    }
}

#[test]
fn the_proxy_is_chosen_again_after_a_redirect() {
    let (direct, _) = web_server(&[&redirect(302, "https://b.invalid/"), &redirect(302, "https://b.invalid/")]);
    let to_direct = redirect(302, &format!("http://{direct}/"));
    let (proxy, requests) = web_server(&[&to_direct, "HTTP/1.1 502 X\r\n\r\n", &to_direct, "HTTP/1.1 407 X\r\n\r\n"]);
    let proxies = Proxies::from_variables(|name| name.starts_with("HTTP").then(|| format!("u:p@{proxy}")));
    let client = Client { proxies, ..client() };
    for is_unavailable in [true, false] {
        assert_eq!(client.send("http://a.invalid/x", None, LONG).unwrap_err().is_unavailable(), is_unavailable);
        for start in ["get http://a.invalid/x ", "connect b.invalid:443 "] {
            let request = requests.recv().unwrap();
            assert!(request.starts_with(start) && request.contains("proxy-authorization: basic dtpw"), "{request}");
        }
    }
}

#[derive(Debug)]
struct Addresses([SocketAddr; 2]);

impl Resolver for Addresses {
    fn resolve(&self, _: &Uri, _: &ureq::config::Config, _: NextTimeout) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let mut addresses = self.empty();
        self.0.into_iter().for_each(|address| addresses.push(address));
        Ok(addresses)
    }
}

#[test]
fn an_address_that_drops_packets_does_not_use_up_the_timeout() {
    // A port whose queue is full drops further attempts.
    let full = TcpListener::bind("127.0.0.1:0").unwrap();
    socket2::SockRef::from(&full).listen(0).unwrap();
    let _waiting = TcpStream::connect(full.local_addr().unwrap()).unwrap();
    let addresses = Addresses([full.local_addr().unwrap(), web_server(&[WHOLE]).0]);
    let config = ureq::Agent::config_builder().proxy(None).timeout_global(Some(LONG * 2)).build();
    let agent = ureq::Agent::with_parts(config, connectors::chain(client().tls), addresses);
    let (sender, response) = mpsc::channel();
    std::thread::spawn(move || sender.send(agent.get("http://a.invalid/").call().is_ok()));
    assert_eq!(response.recv_timeout(LONG), Ok(true));
}
