//! Round-trip times, by configured server.

use clock::Timestamp;
use serde::Serialize;

/// A configured server with its addresses.
#[derive(Debug, Serialize)]
pub struct Target {
    url: String,
    results: Vec<RoundTrip>,
}

/// The result for one address.
#[derive(Debug, Serialize)]
pub struct RoundTrip {
    /// When it was measured.
    pub time: String,
    /// The address as a URL.
    pub address: String,
    /// Nanoseconds; 0 if it failed.
    pub rtt: u64,
    /// The URL that the connection had; empty if there was none.
    pub url: String,
}

impl Target {
    /// Joins results that are in the order of the configured servers.
    pub fn join(results: impl IntoIterator<Item = (String, RoundTrip)>) -> Vec<Self> {
        let mut targets: Vec<Self> = Vec::new();
        for (url, result) in results {
            match targets.last_mut() {
                Some(target) if target.url == url => target.results.push(result),
                Some(_) | None => targets.push(Self { url, results: vec![result] }),
            }
        }
        targets
    }
}

impl RoundTrip {
    /// The result for an address that a configured server has; `rtt` is `None` if it failed.
    pub fn new(server: &str, address: &str, time: Timestamp, rtt: Option<u64>) -> Self {
        let scheme = server.split_once("://").map_or("nats", |(scheme, _)| scheme);
        let address = format!("{scheme}://{address}");
        let url = rtt.map_or_else(String::new, |_| address.clone());
        Self { time: time.to_string(), address, rtt: rtt.unwrap_or(0), url }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_joined_by_server() {
        let of = |server: &str, address: &str, rtt| {
            (server.to_owned(), RoundTrip::new(server, address, Timestamp::from_nanos(0), rtt))
        };
        let targets = Target::join([
            of("tls://a", "10.0.0.1:4222", Some(5)),
            of("tls://a", "10.0.0.2:4222", None),
            of("b", "10.0.0.3:4222", Some(1)),
        ]);
        let json = serde_json::to_value(targets).expect("JSON");
        assert_eq!(json[0]["results"][0]["address"], "tls://10.0.0.1:4222");
        assert_eq!(json[0]["results"][1]["rtt"], 0);
        assert_eq!(json[0]["results"][1]["url"], "");
        assert_eq!(json[1]["results"][0]["url"], "nats://10.0.0.3:4222");
    }
}
