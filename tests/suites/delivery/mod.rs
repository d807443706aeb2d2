//! Messages arrive soon, in order and exactly once, at clients that send nothing, not even PONG.
//!
//! Anything that such a client sends makes the server write to it, which hides a message that nobody was about to write.
//! A timer of the server hides it too. So a sample stops the server's clocks: a message that waits for the next byte or for a timer
//! then never arrives, however slow the machine is. A long run lets the clocks run, and measures the delays instead.
//!
//! Each test plays random rounds from a seed.

mod bursts;
mod client;
mod closing;
mod consumers;
mod endings;
mod fleets;
mod reloads;
mod reply_routes;

use std::mem::DropGuard;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::Signal;
use rustls::ClientConfig;
use support::{FaultSwitches, Implementation, Launch, Server, TestAuthority, wait_until};

/// How soon a message has to arrive after it was written, in a long run.
const SOON: Duration = Duration::from_millis(50);

/// How long a test waits for a message. It ends well before the server's second PING, which would take a forgotten message along.
const PATIENCE: Duration = Duration::from_secs(30);

/// How many rounds a test plays, of which a sample has `usual`.
fn rounds(usual: u64) -> u64 {
    usual * test_size::size(1, 2, 50)
}

/// Stops the other threads of a test when it ends, also when it fails.
#[derive(Default)]
struct Over(AtomicBool);

impl Over {
    /// Runs `act` while the other threads continue.
    fn after(&self, act: impl FnOnce()) {
        let _end = DropGuard::new(&self.0, |is_over| is_over.store(true, Ordering::Relaxed));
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

    /// Checks in a long run that most arrived soon: the machine delays some, a server that waits for a timer delays all of a kind.
    fn check(&self) {
        let is_punctual = self.soon > 3 * self.late;
        assert!(
            is_punctual || !test_size::is_long(),
            "too much arrives more than {SOON:?} after it was written: {self:?}"
        );
    }
}

/// A server that takes clients with and without TLS, and the settings of those with it.
struct Site {
    server: Server,
    tls: Arc<ClientConfig>,
    faults: FaultSwitches,
}

impl Site {
    /// Starts the server; `config` is what its configuration has besides TLS.
    fn start(config: &str) -> Self {
        let authority = TestAuthority::new("Test Authority").expect("an authority");
        let certificate = authority.issue("localhost", &["localhost"]).expect("a certificate");
        let tls = "tls { cert_file: \"@DIR@/server.pem\", key_file: \"@DIR@/server-key.pem\" }\nallow_non_tls: true";
        let launch = Launch::new(Implementation::NatsRs)
            .config(format!("{tls}\n{config}"))
            .file("server.pem", certificate.certificate_pem.clone())
            .file("server-key.pem", certificate.key_pem.clone());
        let (faults, launch) = FaultSwitches::install_in(launch);
        let server = launch.start().expect("a server");
        Self { server, tls: authority.client(None).expect("client settings"), faults }
    }

    /// Stops the server's clocks for good, unless the run is long.
    fn stop_timers(&self) {
        if !test_size::is_long() {
            self.faults.set(0, "stopped", true);
        }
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
