//! What carries the login to a server: TLS wherever a context asks for it, and SOCKS proxies.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use support::{Implementation, Launch, Server, TestAuthority, free_port, wait_until};

use crate::tools::run::tool::{Tool, go_server};

const PASSWORD: &str = "correct-horse";
const LOGIN: &str = "authorization { user: ann, password: correct-horse, timeout: 50 }";
const MONITORING: &str = "http: \"127.0.0.1:@HTTP_PORT@\"";
/// Only the proxy resolves this name.
const HIDDEN_NAME: &str = "nats.invalid";

/// A SOCKS5 server that leads to the ports of this machine, and records what its clients send.
///
/// Source: RFC 1928 and RFC 1929.
struct Socks {
    address: String,
    sent: Arc<Mutex<Vec<u8>>>,
}

impl Socks {
    /// With a login, it accepts only this `user:password`.
    fn start(login: Option<&'static str>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let socks = Self { address: listener.local_addr().expect("bound").to_string(), sent: Arc::default() };
        let sent = Arc::clone(&socks.sent);
        thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let sent = Arc::clone(&sent);
                thread::spawn(move || serve(client, login, &sent));
            }
        });
        socks
    }

    /// Returns what the clients have sent since the last call.
    fn take_sent(&self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut *self.sent.lock().expect("no thread panics"))).into_owned()
    }
}

fn serve(mut client: TcpStream, login: Option<&str>, sent: &Mutex<Vec<u8>>) -> io::Result<()> {
    assert_eq!(read::<1>(&mut client)?, [5]);
    let method = if login.is_some() { 2 } else { 0 };
    if !read_counted(&mut client)?.contains(&method) {
        return client.write_all(&[5, 0xff]);
    }
    client.write_all(&[5, method])?;
    if let Some(login) = login {
        assert_eq!(read::<1>(&mut client)?, [1]);
        let given = [read_counted(&mut client)?, read_counted(&mut client)?].join(&b':');
        if given != login.as_bytes() {
            return client.write_all(&[1, 1]);
        }
        client.write_all(&[1, 0])?;
    }
    let is_known = match read(&mut client)? {
        [5, 1, 0, 1] => Ipv4Addr::from(read::<4>(&mut client)?) == Ipv4Addr::LOCALHOST,
        [5, 1, 0, 3] => read_counted(&mut client)? == HIDDEN_NAME.as_bytes(),
        other => panic!("not a request to connect: {other:?}"),
    };
    let port = u16::from_be_bytes(read(&mut client)?);
    assert!(is_known, "the tests name no other host");
    let Ok(mut server) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)) else {
        return client.write_all(&[5, 5, 0, 1, 0, 0, 0, 0, 0, 0]);
    };
    client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0])?;
    let (mut from_server, mut to_client) = (server.try_clone()?, client.try_clone()?);
    thread::spawn(move || {
        io::copy(&mut from_server, &mut to_client).ok();
        to_client.shutdown(Shutdown::Both)
    });
    let mut buffer = [0; 4096];
    while let Ok(count @ 1..) = client.read(&mut buffer) {
        sent.lock().expect("no thread panics").extend_from_slice(&buffer[..count]);
        server.write_all(&buffer[..count])?;
    }
    server.shutdown(Shutdown::Both)
}

fn read<const N: usize>(client: &mut TcpStream) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    client.read_exact(&mut bytes)?;
    Ok(bytes)
}

fn read_counted(client: &mut TcpStream) -> io::Result<Vec<u8>> {
    let [count] = read(client)?;
    let mut bytes = vec![0; count.into()];
    client.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// Starts a server that offers TLS, but also accepts connections without it.
fn lenient_server(authority: &TestAuthority, more: &str) -> Server {
    let certificate = authority.issue("server", &["127.0.0.1", HIDDEN_NAME]).expect("a certificate");
    let tls = r#"tls { cert_file: "@DIR@/cert.pem", key_file: "@DIR@/key.pem", timeout: 50 }"#;
    let launch = Launch::new(Implementation::NatsServer)
        .file("ca.pem", authority.certificate_pem())
        .file("cert.pem", certificate.certificate_pem.clone())
        .file("key.pem", certificate.key_pem.clone())
        .config(format!("{tls}\nallow_non_tls: true\n{MONITORING}\n{LOGIN}\n{more}"));
    launch.start().expect("nats-server starts")
}

fn ca_of(server: &Server) -> String {
    server.folder().join("ca.pem").display().to_string()
}

/// Waits until a client is subscribed to `a`, and returns whether its connection has TLS.
fn subscriber_has_tls(server: &Server) -> bool {
    let found = wait_until("the subscriber", Duration::from_secs(60), || {
        let report = server.monitor("/connz?subs=1")?.json()?;
        let mut connections = report["connections"].as_array().into_iter().flatten();
        Ok(connections.find(|it| it["subscriptions_list"][0] == "a").map(|it| it["tls_version"].is_string()))
    });
    found.expect("it connects")
}

#[test]
fn a_tls_file_requires_tls_also_of_a_server_that_the_cluster_advertises() {
    let authority = TestAuthority::new("test authority").expect("an authority");
    let routes = [(); 2].map(|()| free_port().expect("a port"));
    let [first, second] = [0, 1].map(|own| {
        let (own, other) = (routes[own], routes[1 - own]);
        let cluster = format!(r#"name: C, listen: "127.0.0.1:{own}", routes: ["nats-route://127.0.0.1:{other}"]"#);
        lenient_server(&authority, &format!("server_name: S{own}\ncluster {{ {cluster} }}"))
    });
    let tool = Tool::with_url(&format!("nats://ann:{PASSWORD}@{}", first.address()));
    let _responder = tool.start("reply a --echo --timeout 60s --tlsca {}", &[&ca_of(&second)]);
    assert!(subscriber_has_tls(&first));
    // Once a request passes the route, the client knows the other server.
    let other = format!("nats://ann:{PASSWORD}@{}", second.address());
    let is_routed = || Ok((tool.run("req a b -s {}", &[&other]).status == 0).then_some(()));
    wait_until("the route", Duration::from_secs(60), is_routed).expect("the servers connect");
    drop(first);
    assert!(subscriber_has_tls(&second));
}

#[test]
fn a_server_without_tls_gets_no_login_of_a_context_that_asks_for_it() {
    let authority = TestAuthority::new("test authority").expect("an authority");
    let secure = lenient_server(&authority, "");
    let plain = go_server(LOGIN);
    let tool = Tool::of(&plain);
    let ca = tool.folder().join("ca.pem").display().to_string();
    std::fs::write(&ca, authority.certificate_pem()).expect("written");
    let login = format!("--user ann --password {PASSWORD} --timeout 60s");
    let (secure_url, plain_url) = (secure.address(), plain.address());
    for line in [
        format!("pub a b --tlsca {ca}"),
        format!("sub a --wait 1ms --tlsca {ca}"),
        format!("pub a b -s tls://127.0.0.1:1,nats://{plain_url}"),
    ] {
        tool.run(&format!("{line} {login}"), &[]).fails(1, "hint: the server does not expect TLS");
    }
    tool.run(&format!("context add saved -s tls://127.0.0.1:1 {login}"), &[]).succeeds();
    tool.run(&format!("pub a b --context saved -s {plain_url}"), &[]).fails(1, "hint: the server does not expect TLS");

    let responder = tool.start(&format!("reply a --echo {login} --tlsca {ca} -s {secure_url},{plain_url}"), &[]);
    assert!(subscriber_has_tls(&secure));
    drop(secure);
    responder.wait_for("cannot reconnect: received corrupt message");
}

#[test]
fn a_socks_proxy_resolves_the_name_and_carries_tls_and_websockets() {
    let authority = TestAuthority::new("test authority").expect("an authority");
    let websocket = free_port().expect("a port");
    let server =
        lenient_server(&authority, &format!("websocket {{ listen: \"127.0.0.1:{websocket}\", no_tls: true }}"));
    let socks = Socks::start(None);
    let tool = Tool::with_url(&format!("ann:{PASSWORD}@{HIDDEN_NAME}:{}", server.address().port()));
    let run = |line: &str| tool.run(&format!("{line} --timeout 60s --socks-proxy socks5://{}", socks.address), &[]);

    run(&format!("pub a hello --tlsca {}", ca_of(&server))).succeeds();
    let sent = socks.take_sent();
    assert!(!sent.is_empty() && !sent.contains(PASSWORD), "{sent}");
    run("pub a hello").succeeds();
    assert!(socks.take_sent().contains("PUB a 5\r\nhello"));
    run(&format!("pub a hello -s ws://ann:{PASSWORD}@{HIDDEN_NAME}:{websocket}")).succeeds();
    assert!(socks.take_sent().contains("Upgrade: websocket"));
    assert!(run("rtt 1").succeeds().contains(HIDDEN_NAME));
    run("pub a hello -s 127.0.0.1:1").fails(6, "SOCKS proxy: Connection refused");
}

#[test]
fn the_proxy_of_a_context_gets_its_login_and_is_used_again_after_an_outage() {
    let mut server = go_server(MONITORING);
    let socks = Socks::start(Some("bob:p@ss"));
    let tool = Tool::with_url(&format!("{HIDDEN_NAME}:{}", server.address().port()));
    let proxy = |login: &str| format!("socks5://{login}{}", socks.address);
    for login in ["", "bob:wrong@"] {
        let refused = tool.run("pub a b --socks-proxy {}", &[&proxy(login)]);
        refused.fails(6, "hint: check --socks-proxy");
        assert!(!refused.stderr.contains("wrong"), "{refused:?}");
    }
    tool.run("context add far --socks-proxy {}", &[&proxy("bob:p%40ss@")]).succeeds();
    assert!(!tool.run("context info far", &[]).succeeds().contains("p%40ss"));

    let subscriber = tool.start("sub a --context far", &[]);
    subscriber.wait_for("Subscribing");
    assert!(socks.take_sent().contains("SUB a 1"));
    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    assert!(!subscriber_has_tls(&server));
    assert!(socks.take_sent().contains("SUB a 1"));
}
