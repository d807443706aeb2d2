//! Clients whose names and inbox are the same on both servers, so that reports about them can be compared.

use support::{Client, Result, Server};

/// Connects a user. All clients share the inbox `_I.>`.
pub(crate) fn connect(server: &Server, user: &str, password: &str) -> Result<Client> {
    connect_with(server, user, password, "")
}

/// The same with `more` fields of CONNECT, each with a comma before it.
pub(crate) fn connect_with(server: &Server, user: &str, password: &str, more: &str) -> Result<Client> {
    let names = r#""name":"probe","lang":"raw","version":"1""#;
    let login = format!(r#","user":"{user}","pass":"{password}",{names},"pedantic":false,"protocol":1{more}"#);
    Client::connect_with_inbox(server.address(), &login, "_I.>")
}

/// Replaces `<ID>` with the ID of the client's server.
pub(crate) fn with_id(client: &Client, subject: &str) -> String {
    subject.replace("<ID>", client.info()["server_id"].as_str().expect("an ID"))
}

/// Returns the header block of these lines, each of which is ended; empty if there are none.
pub(crate) fn block(lines: &str) -> String {
    if lines.is_empty() { String::new() } else { format!("NATS/1.0\r\n{lines}\r\n") }
}
