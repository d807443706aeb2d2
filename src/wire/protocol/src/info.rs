//! The JSON of INFO, in the order of its fields that servers use.

use go_json::omit_empty;
use serde::{Deserialize, Serialize};

/// The version of nats-server whose behaviour clients may rely on; they gate features on it.
pub const EMULATED_VERSION: &str = "2.15.1";

/// What a server tells clients of itself.
///
/// Source: NATS documentation, "Client Protocol", INFO.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Info {
    /// The server's public nkey.
    #[always]
    pub server_id: String,
    #[always]
    pub server_name: String,
    /// The emulated version of the Go server; clients gate features on it.
    #[always]
    pub version: String,
    /// Protocol number, 1.
    #[always]
    pub proto: i64,
    /// The revision of the build.
    pub git_commit: String,
    /// The Go version that the emulated server was built with.
    #[always]
    pub go: String,
    /// The host of the listener.
    #[always]
    pub host: String,
    /// The port of the listener.
    #[always]
    pub port: u16,
    #[always]
    pub headers: bool,
    pub auth_required: bool,
    pub tls_required: bool,
    /// A client certificate is needed.
    pub tls_verify: bool,
    pub tls_available: bool,
    /// Bytes of the largest message.
    #[always]
    pub max_payload: i64,
    pub jetstream: bool,
    /// The id of this connection.
    pub client_id: u64,
    /// The address the client connects from.
    pub client_ip: String,
    /// What nkey users sign.
    pub nonce: String,
    pub cluster: String,
    /// The name of the JetStream domain.
    pub domain: String,
    /// Where else clients may connect.
    pub connect_urls: Vec<String>,
    /// Lame duck mode: the client should go elsewhere.
    pub ldm: bool,
    /// This INFO answers the first PING.
    pub connect_info: bool,
    /// The account of this connection.
    pub remote_account: String,
    /// The account is the system account.
    pub acc_is_sys: bool,
    pub api_lvl: u32,
    /// The public curve key of the server, where a callout encrypts.
    pub xkey: String,
    pub implementation: String,
    pub implementation_version: String,
}

impl Info {
    /// Writes the line, CR LF included.
    pub fn write(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(b"INFO ");
        serde_json::to_writer(&mut *out, self).expect("strings, numbers and flags can always be written");
        out.extend_from_slice(b" \r\n");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_fields_are_left_out() {
        let mut out = Vec::new();
        Info { server_id: "N".to_owned(), proto: 1, port: 4222, ..Info::default() }.write(&mut out);
        let text = String::from_utf8(out).expect("JSON is UTF-8");
        assert_eq!(
            text,
            "INFO {\"server_id\":\"N\",\"server_name\":\"\",\"version\":\"\",\"proto\":1,\"go\":\"\",\"host\":\"\",\"port\":4222,\"headers\":false,\"max_payload\":0} \r\n"
        );
    }
}
