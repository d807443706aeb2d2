//! Runs one scenario, with the same expectations, on nats-rs and on nats-server.

use crate::{Implementation, Result};

/// Returns nats-rs. A long run adds nats-server, which only shows that a scenario expects the right things.
pub fn tested_servers() -> Vec<Implementation> {
    let mut servers = vec![Implementation::NatsRs];
    if test_size::is_long() {
        servers.push(Implementation::NatsServer);
    }
    servers
}

/// Runs a scenario on each of the [`tested_servers`].
pub fn on_ours(scenario: impl Fn(Implementation) -> Result<()> + Sync) {
    on_each(&tested_servers(), scenario);
}

/// Runs a scenario on both servers, because with nats-server it tests our tools, or our server as its peer.
pub fn on_both(scenario: impl Fn(Implementation) -> Result<()> + Sync) {
    on_each(&[Implementation::NatsServer, Implementation::NatsRs], scenario);
}

/// The servers run at once. A panic names the server as its thread.
fn on_each(implementations: &[Implementation], scenario: impl Fn(Implementation) -> Result<()> + Sync) {
    std::thread::scope(|scope| {
        for &implementation in implementations {
            let thread = std::thread::Builder::new().name(implementation.short_name().to_owned());
            let scenario = &scenario;
            thread.spawn_scoped(scope, move || scenario(implementation).expect("the scenario")).expect("a thread");
        }
    });
}
