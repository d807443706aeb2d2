//! [`LastMessage`]: the end of a stream, which conditions of publishers are checked against.

/// The last message that was assigned.
#[derive(Debug, Default)]
pub(super) struct LastMessage {
    pub(super) seq: u64,
    pub(super) msg_id: Vec<u8>,
}

impl LastMessage {
    pub(super) fn advance(&mut self, seq: u64, msg_id: &[u8]) {
        self.seq = seq;
        self.msg_id.clear();
        self.msg_id.extend_from_slice(msg_id);
    }
}
