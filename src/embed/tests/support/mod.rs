//! What both test programs use: ports, clusters and requests.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use async_nats::{Client, ConnectOptions};
use nats_rs_embed::Server;
use serde_json::{Value, json};
use socket2::{Domain, Socket, Type};

/// Only a deadline against hanging.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// A port that is bound and does not listen. A server can open it, and the system gives it to nobody else.
pub(crate) struct Port {
    pub(crate) address: SocketAddr,
    _socket: Socket,
}

impl Port {
    pub(crate) fn reserve() -> Self {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.set_reuse_address(true).unwrap();
        socket.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        Self { address: socket.local_addr().unwrap().as_socket().unwrap(), _socket: socket }
    }
}

/// The ports and stores of the servers `n0`, `n1` and `n2`.
pub(crate) struct Cluster {
    ports: [Port; 3],
    directory: tempfile::TempDir,
}

impl Cluster {
    pub(crate) fn new() -> Self {
        Self { ports: std::array::from_fn(|_| Port::reserve()), directory: tempfile::tempdir().unwrap() }
    }

    pub(crate) fn builder(&self, index: usize) -> nats_rs_embed::Builder {
        let routes = self.ports.each_ref().map(|port| format!("nats://{}", port.address));
        let listen = self.ports[index].address;
        let config = format!("server_name: n{index}\ncluster {{ name: C, listen: '{listen}', routes: {routes:?} }}");
        Server::builder().config(config).jetstream(self.directory.path().join(index.to_string()))
    }

    pub(crate) fn start(&self) -> Vec<Server> {
        let servers: Vec<_> = (0..3).map(|index| self.builder(index).start().unwrap()).collect();
        for server in &servers {
            server.wait_for_jetstream(PATIENCE).unwrap();
        }
        servers
    }
}

/// Connects a client that waits long for responses.
pub(crate) async fn connect(server: &Server) -> Client {
    let options = ConnectOptions::new().connection_timeout(PATIENCE).request_timeout(Some(PATIENCE));
    options.connect(server.client_url()).await.unwrap()
}

/// Sends a request to JetStream, which must succeed.
pub(crate) async fn request(client: &Client, subject: &str, body: Value) -> Value {
    let response = client.request(subject.to_owned(), body.to_string().into()).await.expect(subject);
    let response: Value = serde_json::from_slice(&response.payload).unwrap();
    assert!(response["error"].is_null(), "{subject}: {response}");
    response
}

/// Creates a stream whose subject is its name.
pub(crate) async fn create_stream(client: &Client, name: &str, replicas: usize) -> Value {
    let config = json!({ "name": name, "num_replicas": replicas, "allow_direct": true });
    request(client, &format!("$JS.API.STREAM.CREATE.{name}"), config).await
}

pub(crate) async fn stream_info(client: &Client, name: &str) -> Value {
    request(client, &format!("$JS.API.STREAM.INFO.{name}"), json!({})).await
}

#[track_caller]
pub(crate) fn wait_until(what: &str, mut is_done: impl FnMut() -> bool) {
    let began = Instant::now();
    while !is_done() {
        assert!(began.elapsed() < PATIENCE, "waited in vain for {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}
