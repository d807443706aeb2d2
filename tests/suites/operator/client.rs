//! Logins with a JWT, and the lines that the server responds with.
//!
//! These clients have no inbox: the tests limit and count their subscriptions.

use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{Message, Peer, Result, Server, publication};

use crate::operator::PATIENCE;
use crate::operator::tokens::{User, base64, claims_of, merged, user};

pub const ACCEPTED: &str = "PONG";
pub const REJECTED: &str = "-ERR 'Authorization Violation'";

pub struct Client(pub Peer);

impl Client {
    /// Sends CONNECT and PING, and does not wait.
    pub fn begin(server: &Server, user: Option<&User>, options: Value) -> Result<Self> {
        let mut peer = server.open()?;
        peer.set_patience(PATIENCE);
        let (info, mut connect) = (peer.info()?, json!({"verbose": false, "headers": true, "no_responders": true}));
        if let Some(user) = user {
            connect["jwt"] = json!(user.jwt);
            connect["sig"] =
                json!(base64(user.key.sign(info["nonce"].as_str().expect("a nonce").as_bytes()).expect("a seed")));
        }
        peer.begin_login(&merged(connect, &options).to_string())?;
        Ok(Self(peer))
    }

    pub fn accepted(mut self) -> Result<Self> {
        assert_eq!(self.line()?, ACCEPTED);
        Ok(self)
    }

    pub fn login(server: &Server, user: &User) -> Result<Self> {
        Self::begin(server, Some(user), json!({}))?.accepted()
    }

    /// A new user of an account.
    pub fn of(server: &Server, account: &KeyPair) -> Result<Self> {
        Self::login(server, &user(account, json!({})))
    }

    /// The next line that is neither PING nor INFO.
    pub fn line(&mut self) -> Result<String> {
        loop {
            let line = self.0.next_line()?;
            if !line.starts_with("INFO") {
                return Ok(line);
            }
        }
    }

    /// Sends operations, and returns all lines up to the PONG after them.
    pub fn run(&mut self, operations: &str) -> Result<String> {
        self.0.send(format!("{operations}PING\r\n"))?;
        std::iter::repeat_with(|| self.line())
            .take_while(|line| !line.as_ref().is_ok_and(|line| line == "PONG"))
            .collect()
    }

    pub fn may_publish(&mut self, subject: &str) -> Result<bool> {
        Ok(!self.run(&format!("PUB {subject} 0\r\n\r\n"))?.contains("Permissions Violation"))
    }

    pub fn publish(&mut self, subjects: &str, payload: &[u8]) -> Result<()> {
        self.0.send(publication(subjects, "", b"", payload))
    }

    pub fn request(&mut self, subject: &str, payload: &str) -> Result<Message> {
        let id = clock::Rng::from_system().next_u64();
        self.0.send(format!("SUB _INBOX.{id} {id}\r\nUNSUB {id} 1\r\n"))?;
        self.publish(&format!("{subject} _INBOX.{id}"), payload.as_bytes())?;
        self.0.read_message()
    }

    pub fn json(&mut self, subject: &str, payload: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.request(subject, payload)?.payload).unwrap_or_default())
    }

    pub fn push(&mut self, jwt: &str) -> Result<()> {
        let key = claims_of(jwt)["sub"].take();
        let response = self.json(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", key.as_str().expect("a key")), jwt)?;
        assert_eq!((&response["data"]["code"], &response["data"]["account"]), (&json!(200), &key), "{response}");
        Ok(())
    }
}

/// The server's response to a login.
pub fn outcome(server: &Server, user: &User) -> Result<String> {
    Client::begin(server, Some(user), json!({}))?.line()
}
