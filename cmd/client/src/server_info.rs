//! [`ServerInfo`]: the `INFO` with which a server greets a connection.
//!
//! Source: NATS documentation, "Client Protocol".

use serde::Deserialize;

/// The fields of `INFO` that the tools use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct ServerInfo {
    pub server_id: String,
    pub server_name: String,
    pub version: String,
    /// The version of the compiler. That of nats-rs begins with `rust`.
    pub go: String,
    pub port: u16,
    pub auth_required: bool,
    pub tls_required: bool,
    /// The server's limit in bytes. That of an account or a user may be lower.
    pub max_payload: usize,
    pub client_id: u64,
    pub client_ip: String,
    pub nonce: String,
    pub cluster: Option<String>,
    pub domain: Option<String>,
    #[serde(rename = "ldm")]
    pub is_lame_duck: bool,
    /// Whether the user is in the system account. Servers say so shortly after the login, and old ones never.
    #[serde(rename = "acc_is_sys")]
    pub is_of_system: bool,
    pub connect_urls: Option<Vec<String>>,
    pub leafnode_urls: Option<Vec<String>>,
}

impl ServerInfo {
    /// Whether the server's version is this one or a later one.
    pub fn is_at_least(&self, major: u64, minor: u64) -> bool {
        let parts = self.version.trim_start_matches('v').split(['.', '-']);
        let numbers: Vec<u64> = parts.map_while(|part| part.parse().ok()).collect();
        numbers.as_slice() >= [major, minor].as_slice()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers() {
        for (version, expected) in [
            ("2.11.0-dev", true),
            ("v2.100.1", true),
            ("3.0.0", true),
            ("2.10.29", false),
            ("2.9.1", false),
            ("", false),
        ] {
            let info = ServerInfo { version: version.to_owned(), ..ServerInfo::default() };
            assert_eq!(info.is_at_least(2, 11), expected, "{version}");
        }
    }
}
