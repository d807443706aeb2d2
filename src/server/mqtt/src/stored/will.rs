//! [`StoredWill`]: a will that waits for the end of its delay, in the form that outlasts a restart.
//!
//! It is stored among the unreleased messages and has their headers, so that the rules about its topic apply on leafnode
//! connections. Its subject is `$MQTT.qos2.in.<session hash>.will.<server hash>`, which no packet ID leads to; nats-server and
//! earlier releases never read it.
//!
//! Of its user, it has only the name. After a restart, the permissions of that name in the configuration decide. A user with a
//! JWT cannot be checked, so its will is published even if the JWT was revoked.

use clock::Timestamp;
use jetstream_api::StoredMessage;
use subject::subject::is_valid_publish_subject;

use crate::codec::Qos;
use crate::names::{RESERVED, UNRELEASED, header};
use crate::properties::{self, LINE_END};
use crate::publication::Publication;

#[derive(Debug)]
pub(crate) struct StoredWill<'a> {
    pub(crate) message: Publication<'a>,
    /// The will is cancelled if the record of its session has another sequence, because each login stores the record.
    pub(crate) record_seq: u64,
    pub(crate) due: Timestamp,
    pub(crate) expiry_seconds: Option<u32>,
    pub(crate) user: &'a str,
}

/// The subject of the will that a server has stored for a session.
pub(super) fn subject(session_hash: &str, server_hash: &str) -> String {
    format!("{UNRELEASED}{session_hash}.will.{server_hash}")
}

impl<'a> StoredWill<'a> {
    pub(super) fn headers(&self) -> Vec<u8> {
        let expiry = self.expiry_seconds.map_or("-".to_owned(), |seconds| seconds.to_string());
        let value =
            format!("{},{},{},{expiry},{}", self.record_seq, self.due.nanos(), self.message.qos as u8, self.user);
        let mut lines = Vec::new();
        let mut headers = Vec::new();
        properties::add(&mut lines, header::WILL, value.as_bytes());
        lines.extend_from_slice(self.message.lines);
        Publication { lines: &lines, ..self.message }.write_unreleased(&mut headers, self.message.subject);
        headers
    }

    /// Returns the hash of its session too.
    pub(crate) fn read(stored: &'a StoredMessage) -> Option<(&'a str, Self)> {
        let hash = stored.subject.strip_prefix(UNRELEASED)?.split('.').next()?;
        let message = Publication::read_unreleased(&stored.headers, &stored.data)?;
        let subject = std::str::from_utf8(message.subject).ok()?;
        (is_valid_publish_subject(subject) && !subject.starts_with(RESERVED)).then_some(())?;
        let value = properties::find(message.lines, header::WILL)?;
        let lines = message.lines.strip_prefix(header::WILL.as_bytes())?.get(1 + value.len() + LINE_END.len()..)?;
        let mut parts = std::str::from_utf8(value).ok()?.splitn(5, ',');
        let record_seq = parts.next()?.parse().ok()?;
        let due = Timestamp::from_nanos(parts.next()?.parse().ok()?);
        let qos = Qos::from_number(parts.next()?.parse().ok()?)?;
        let expiry_seconds = parts.next()?.parse().ok();
        let user = parts.next()?;
        Some((hash, Self { message: Publication { qos, lines, ..message }, record_seq, due, expiry_seconds, user }))
    }
}
