//! What a new configuration means for clients that are connected, on both servers.

use rustix::process::Signal;
use support::{Implementation, Launch, Peer, Result, Server, tested_servers};

/// The hash of `xxxxxxxxxx`.
const HASH: &str = "$2a$04$wGWWWebOr8PBp4Dlziziw.7EQTEGW31.sMPNLPIhZ8TmrpN8171BS";

/// How the line begins that reloads exchange.
const MARK: &str = "max_control_line: 4096";

/// Starts a server with one line of settings.
fn start(implementation: Implementation, settings: &str) -> Result<Server> {
    Launch::new(implementation).config(format!("{MARK}; {settings}\n")).ready_when_listening().start()
}

/// Exchanges that line.
fn reload(server: &Server, settings: &str) -> Result<()> {
    let path = server.config_path();
    let old = std::fs::read_to_string(path).expect("the configuration is there");
    let exchange = |line: &str| if line.starts_with(MARK) { format!("{MARK}; {settings}") } else { line.to_owned() };
    std::fs::write(path, old.lines().map(exchange).collect::<Vec<_>>().join("\n")).expect("it can be written");
    server.signal(Signal::HUP)?;
    server.wait_for_log("Reloaded server configuration")
}

fn client(server: &Server, connect: &str) -> Result<Peer> {
    let mut peer = server.open()?;
    peer.handshake(connect)?;
    Ok(peer)
}

#[test]
fn clients_stay_that_have_shown_what_is_asked_for_now() -> Result<()> {
    let by_hash = format!("authorization {{ users: [{{user: a, password: \"{HASH}\"}}] }}");
    let tested = tested_servers();
    for (new, implementations) in [
        ("authorization { users: [{user: a, password: xxxxxxxxxx}] }", &tested[..]),
        (by_hash.as_str(), &tested[..]),
        // nats-server closes even those that know the token.
        ("authorization { token: xxxxxxxxxx }", &[Implementation::NatsRs][..]),
    ] {
        for &implementation in implementations {
            let server = start(implementation, "")?;
            let mut right =
                client(&server, r#"{"verbose":false,"user":"a","pass":"xxxxxxxxxx","auth_token":"xxxxxxxxxx"}"#)?;
            let mut wrong = client(&server, r#"{"verbose":false,"user":"a","pass":"y","auth_token":"y"}"#)?;
            let mut silent = client(&server, r#"{"verbose":false}"#)?;
            reload(&server, new)?;
            for peer in [&mut wrong, &mut silent] {
                peer.expect_closed("-ERR 'Authorization Violation'\r\n")?;
            }
            right.ping().unwrap_or_else(|error| panic!("{implementation:?} closes it after {new}: {error}"));
        }
    }
    Ok(())
}

#[test]
fn a_subscription_that_is_withdrawn_is_named() -> Result<()> {
    let with = |subjects: &str| {
        format!("authorization {{ users: [{{user: a, password: x, permissions: {{subscribe: [{subjects}]}}}}] }}")
    };
    for implementation in tested_servers() {
        let server = start(implementation, &with("a, b"))?;
        let mut peer = client(&server, r#"{"verbose":false,"user":"a","pass":"x"}"#)?;
        peer.send("SUB a q 3\r\nSUB b 4\r\n")?;
        peer.ping()?;
        reload(&server, &with("b"))?;
        peer.expect_lines("-ERR 'Permissions Violation for Subscription to \"a\" using queue \"q\" (sid \"3\")'\r\n")?;
        peer.ping()?;
    }
    Ok(())
}
