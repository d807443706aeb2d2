//! [`Message`]: what a client publishes, and what its headers mean.

pub const SECOND: i64 = 1_000_000_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    pub subject: String,
    /// The whole header block, or nothing.
    pub headers: String,
    pub payload: Vec<u8>,
    pub time: i64,
}

impl Message {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// Returns the bytes that it counts for in the state and under the limits.
    pub fn size(&self, is_in_memory: bool) -> u64 {
        let overhead = match (is_in_memory, self.headers.is_empty()) {
            (true, _) => 16,
            (false, true) => 30,
            (false, false) => 34,
        };
        (overhead + self.subject.len() + self.headers.len() + self.payload.len()) as u64
    }

    /// Returns when it expires. Its own time to live cannot exceed the maximum age, unless it is `never`.
    pub(crate) fn expiry(&self, age_max: Option<i64>) -> Option<i64> {
        let own = match self.header("Nats-TTL") {
            Some("never") => return None,
            Some(seconds) => Some(seconds.parse::<i64>().expect("whole seconds") * SECOND),
            None => None,
        };
        own.into_iter().chain(age_max).min().map(|span| self.time + span)
    }
}

/// Whether a filter stands for a subject.
pub fn matches(filter: &str, subject: &str) -> bool {
    let mut tokens = subject.split('.');
    for wanted in filter.split('.') {
        match tokens.next() {
            Some(_) if wanted == ">" => return true,
            Some(token) if wanted == "*" || wanted == token => {}
            Some(_) | None => return false,
        }
    }
    tokens.next().is_none()
}
