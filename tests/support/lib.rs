//! What the black-box tests, the differential tests and the bench share.
//!
//! The crate starts servers as child processes (ours or Go's nats-server) on free ports of the loopback
//! interface and in temporary folders, talks to them in raw bytes, and waits for conditions with a deadline.
//! It knows nothing of our own crates, so that a mistake in one of them can't hide itself in the tests.
//!
//! | file | owns |
//! |---|---|
//! | `implementation.rs` | the two servers that can be started, and where their programs are |
//! | `each_server.rs` | one scenario on each of the two |
//! | `launch.rs` | configuration and arguments of a server that is about to start |
//! | `jwt.rs` | signed JWTs |
//! | `operator_mode.rs` | the switch that replaces configured accounts with JWTs |
//! | `server.rs` | a running server: its address, folder, log, end |
//! | `server_logs.rs` | the whole logs of a failed bench or trial |
//! | `cluster.rs` | servers that form a JetStream cluster, and waiting for leaders |
//! | `client.rs` | a client that sends requests |
//! | `process.rs` | what the operating system says about a process: CPU time, memory |
//! | `random.rs` | repeatable random numbers |
//! | `peer.rs` | the other end of one connection, in raw protocol bytes |
//! | `message.rs` | messages on the wire: what a client publishes, and what it receives |
//! | `mount.rs` | a disk whose power can be cut, and that can hang |
//! | `fault_switches.rs` | failing syncs and wrong clocks in running servers |
//! | `skip.rs` | tests that this machine cannot run |
//! | `damage.rs` | random damage to a file |
//! | `hostile_text.rs` | texts that try to leave their word in a protocol line |
//! | `proxy.rs` | a proxy that breaks, delays or holds connections |
//! | `stream.rs` | a socket, plain or with TLS on it |
//! | `tls.rs` | a throw-away certificate authority and client settings |
//! | `websocket.rs` | frames, and a stream of bytes in them |
//! | `http.rs` | one GET of a monitoring endpoint |
//! | `wait.rs` | the one polling loop |
//! | `port.rs` | free and reserved ports |

mod client;
mod cluster;
mod damage;
mod each_server;
mod error;
mod fault_switches;
mod hostile_text;
mod http;
mod implementation;
mod jwt;
mod launch;
mod message;
mod mount;
mod operator_mode;
mod peer;
mod port;
mod process;
mod proxy;
mod random;
mod receive_queue;
mod server;
mod server_logs;
mod skip;
mod stream;
mod tls;
mod wait;
mod websocket;

pub use client::Client;
pub use cluster::{Cluster, ClusterLaunch};
pub use damage::damage_file;
pub use each_server::{on_both, on_ours, tested_servers};
pub use error::{Error, Result};
pub use fault_switches::FaultSwitches;
pub use hostile_text::{hostile_variants, read_strictly};
pub use http::{HttpResponse, http_get, http_get_tls};
pub use implementation::{Implementation, chosen_servers, nats_rs, released_server};
pub use jwt::{base64url, sign_jwt};
pub use launch::Launch;
pub use message::{Message, Operation, publication};
pub use mount::{Hang, MountedImage};
pub use operator_mode::{
    is_operator_mode, login, login_flags, needs_configured_accounts, operator_config, with_keys, with_names,
};
pub use peer::{Peer, Received, matches_pattern};
pub use port::{ReservedPort, free_port};
pub use process::{Process, own_cpu_time, raise_open_files_limit};
pub use proxy::{Passage, Proxy};
pub use random::Random;
pub use server::Server;
pub use server_logs::ServerLogs;
pub use skip::skip;
pub use stream::Stream;
pub use tls::{Certificate, TestAuthority, trusting_client, unverifying_client};
pub use wait::{retry, wait_until};
pub use websocket::{Frame, Framed, OFFERS_DEFLATE, deflate, inflate, upgrade_request};
