//! A peer that sends scripted bytes in place of a server.

use std::net::TcpListener;

use serde_json::{Value, json};
use support::{Error, Peer, Stream};

use crate::links::client::unique;
use crate::links::config::Kind;
use crate::links::network::{Network, PATIENCE, eventually};

/// What a scripted peer says about itself. It fits [`Kind::accepting`]; a route has no pool.
pub struct Script {
    kind: Kind,
    pub connect: Value,
    pub info: Value,
}

impl Script {
    pub fn new(network: &Network, kind: Kind) -> Self {
        support::needs_configured_accounts("a scripted peer names accounts and passwords");
        let (id, name) = (format!("N{:A>55}", unique()), format!("X{}", unique()));
        let mut connect = json!({ "verbose": false, "pedantic": false, "headers": true, "name": id });
        let mut info = json!({
            "server_id": id, "server_name": name, "version": "2.15.1", "proto": 3, "headers": true,
            "max_payload": 1 << 20, "host": "127.0.0.1", "port": network.address("X.closed").port(),
        });
        let both = match kind {
            Kind::Route => json!({ "cluster": "C", "lnoc": true, "lnocu": true, "ln": true }),
            Kind::Gateway => json!({ "gateway": "GX", "gateway_nrp": true, "gateway_iom": true }),
            Kind::Leaf => json!({ "name": name, "server_id": id, "cluster": name, "version": "2.15.1", "protocol": 3 }),
        };
        merge(&mut connect, &both);
        merge(&mut info, &both);
        merge(&mut connect, &json!({ "user": "one", "pass": "pw" }));
        Self { kind, connect, info }
    }

    /// The same for a peer that accepts the connection of [`Kind::soliciting`].
    pub fn accepting(network: &Network, kind: Kind) -> Self {
        let mut script = Self::new(network, kind);
        match kind {
            Kind::Route => {}
            Kind::Gateway => script.info["gateway"] = "GA".into(),
            Kind::Leaf => {
                let urls = [network.address("X.leaf").to_string()];
                merge(&mut script.info, &json!({ "client_id": 5, "leafnode_urls": urls, "info_on_connect": true }));
            }
        }
        script
    }

    /// Turns a script into bytes; `wire.txt` describes the notation.
    pub fn expand(&self, script: &str) -> String {
        let words = match self.kind {
            Kind::Leaf => ["%CONNECT", "LS+", "LS-", "LMSG", "HMSG"],
            Kind::Route | Kind::Gateway => ["%CONNECT;%INFO", "RS+ ONE", "RS- ONE", "RMSG ONE", "HMSG ONE"],
        };
        let marks = ["%HELLO", "%+", "%-", "%MSG", "%HMSG"].into_iter().zip(words);
        marks
            .fold(script.to_owned(), |text, (mark, word)| text.replace(mark, word))
            .replace(';', "\r\n")
            .replace("\\t", "\t")
            .replace("%LONG", &"x".repeat(5_000))
            .replace("%CONNECT", &format!("CONNECT {}", self.connect))
            .replace("%INFO", &format!("INFO {}", self.info))
    }

    /// Returns a message with headers, without a payload.
    pub fn message(&self, subject: &str, headers: &[&str]) -> String {
        let headers = format!("NATS/1.0\r\n{}\r\n\r\n", headers.join("\r\n"));
        format!("{} {subject} {size} {size}\r\n{headers}\r\n", self.expand("%HMSG"), size = headers.len())
    }

    /// Connects to the server A and completes the handshake.
    #[track_caller]
    pub fn join(&self, network: &Network) -> Peer {
        let (mut peer, _) = open(network, self.kind);
        let (lines, is_open) = converse(&mut peer, &self.expand("%HELLO;"));
        assert!(is_open, "the handshake fails: {lines:?}");
        peer
    }
}

pub fn merge(object: &mut Value, more: &Value) {
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
}

/// Connects to a port of the server A and reads its INFO.
#[track_caller]
pub fn open(network: &Network, kind: Kind) -> (Peer, Value) {
    let mut opened = None;
    // nats-server reports that it is ready before it listens for routes.
    eventually("the port is open", true, || {
        opened = Peer::open(network.address(&format!("A.{}", kind.port()))).ok();
        opened.is_some()
    });
    let mut peer = opened.unwrap();
    peer.set_patience(PATIENCE);
    let info = peer.info().unwrap();
    (peer, info)
}

/// Listens in place of the server `name`.
pub fn listen(network: &Network, name: &str, kind: Kind) -> TcpListener {
    let listener = TcpListener::bind(network.address(&format!("{name}.{}", kind.port()))).unwrap();
    socket2::SockRef::from(&listener).set_read_timeout(Some(PATIENCE)).unwrap();
    listener
}

#[track_caller]
pub fn accept(listener: &TcpListener) -> Peer {
    let (socket, address) = listener.accept().expect("the server connects");
    let mut peer = Peer::over(Stream::Plain(socket), address);
    peer.set_patience(PATIENCE);
    peer
}

/// Sends `text` and PING. Returns the lines up to the PONG or the end, and whether the connection is still open.
#[track_caller]
pub fn converse(peer: &mut Peer, text: &str) -> (Vec<String>, bool) {
    // If the server has closed the connection, reading shows it.
    let _ = peer.send(format!("{text}PING\r\n"));
    let mut lines = Vec::new();
    loop {
        match peer.read_line() {
            Ok(line) if line == "PONG" => return (lines, true),
            Ok(line) if line == "PING" => {}
            Ok(line) => lines.push(line),
            Err(Error::Closed { .. }) => return (lines, false),
            Err(error) => panic!("after {text:?}: {error}"),
        }
    }
}

/// Reads up to the first line that contains `text`, and returns that line.
#[track_caller]
pub fn line_with(peer: &mut Peer, text: &str) -> String {
    loop {
        let line = peer.read_line().expect(text);
        if line.contains(text) {
            return line;
        }
    }
}
