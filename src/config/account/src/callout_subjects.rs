//! The subjects of an auth callout, and who uses them.

/// The subject of callout requests.
pub const CALLOUT_SUBJECT: &str = "$SYS.REQ.USER.AUTH";

/// What their reply subjects start with.
pub const CALLOUT_INBOX_PREFIX: &str = "$SYS._INBOX.";

/// What a user in the account of the service is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CalloutParty {
    /// One of the `auth_users`.
    Service,
    Other,
}

/// Whether a subject is that of callout requests, or can be that of a response.
#[inline]
pub fn is_callout_subject(subject: &[u8]) -> bool {
    subject == CALLOUT_SUBJECT.as_bytes() || subject.starts_with(CALLOUT_INBOX_PREFIX.as_bytes())
}
