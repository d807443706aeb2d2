//! Messages arrive soon, in order and exactly once, at clients that send nothing, not even PONG.
//!
//! Anything that such a client sends makes the server write to it, which hides a message that nobody was about to write.
//! Each test plays random rounds from a seed; `DELIVERY_ROUNDS=200 cargo test -p tests --test delivery` plays more of
//! them.

mod bursts;
mod client;
mod closing;
mod consumers;
mod endings;
mod reloads;
mod reply_routes;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::Signal;
use rustls::ClientConfig;
use support::{Implementation, Launch, Server, TestAuthority, wait_until};

/// How soon a message has to arrive after it was written.
const SOON: Duration = Duration::from_millis(50);

/// How long a test waits for a message. On a busy machine, single messages take longer than [`SOON`]; those that nobody is
/// about to write never arrive.
const PATIENCE: Duration = Duration::from_secs(10);

/// How many rounds a test plays; `usual` unless the environment says otherwise.
fn rounds(usual: u64) -> u64 {
    std::env::var("DELIVERY_ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(usual)
}

/// Stops the other threads of a test when it ends, also when it fails.
#[derive(Default)]
struct Over(AtomicBool);

impl Over {
    /// Runs `act` while the other threads continue.
    fn after(&self, act: impl FnOnce()) {
        struct End<'a>(&'a Over);
        impl Drop for End<'_> {
            fn drop(&mut self) {
                self.0.0.store(true, Ordering::Relaxed);
            }
        }
        let _end = End(self);
        act();
    }

    fn is_over(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Counts what arrived soon and what did not.
#[derive(Debug, Default)]
struct Punctuality {
    soon: u32,
    late: u32,
}

impl Punctuality {
    fn note(&mut self, delay: Duration) {
        if delay <= SOON {
            self.soon += 1;
        } else {
            self.late += 1;
        }
    }

    /// Checks that most arrived soon: a busy machine delays some, a server that waits for a timer delays all of a kind.
    fn check(&self) {
        assert!(self.soon > 3 * self.late, "too much arrives more than {SOON:?} after it was written: {self:?}");
    }
}

/// A server that takes clients with and without TLS, and the settings of those with it.
struct Site {
    server: Server,
    tls: Arc<ClientConfig>,
}

impl Site {
    /// Starts the server; `config` is what its configuration has besides TLS.
    fn start(config: &str) -> Self {
        let authority = TestAuthority::new("Test Authority").expect("an authority");
        let certificate = authority.issue("localhost", &["localhost"]).expect("a certificate");
        let tls = "tls { cert_file: \"@DIR@/server.pem\", key_file: \"@DIR@/server-key.pem\" }\nallow_non_tls: true";
        let server = Launch::new(Implementation::NatsRs)
            .config(format!("{tls}\n{config}"))
            .file("server.pem", certificate.certificate_pem.clone())
            .file("server-key.pem", certificate.key_pem.clone())
            .start()
            .expect("a server");
        Self { server, tls: authority.client(None).expect("client settings") }
    }

    /// Has the server read another configuration, and waits until it has taken it over.
    fn reload(&self, config: &str) {
        let count = || self.server.log().matches("Reloaded server configuration").count();
        let before = count();
        std::fs::write(self.server.config_path(), config).expect("the configuration is written");
        self.server.signal(Signal::HUP).expect("the server runs");
        wait_until("a reload", PATIENCE, || Ok((count() > before).then_some(()))).expect("the server takes it over");
    }
}
