//! [`LateResponses`]: what a former leader still has to send if its last changes are committed.

use store::Position;

use crate::outputs::Outputs;

/// Acknowledgements and republished messages. The next leader does not know of them.
#[derive(Debug, Default)]
pub struct LateResponses {
    responses: Vec<Response>,
    /// The messages without a reply subject. No publisher repeats them if they are not committed.
    plain: Vec<Position>,
}

#[derive(Debug)]
struct Response {
    position: Position,
    to: Box<[u8]>,
    headers: Box<[u8]>,
    payload: Box<[u8]>,
}

impl LateResponses {
    pub(crate) fn push(&mut self, position: Position, to: &[u8], headers: &[u8], payload: &[u8]) {
        self.responses.push(Response { position, to: to.into(), headers: headers.into(), payload: payload.into() });
    }

    pub(crate) fn push_plain(&mut self, position: Position) {
        self.plain.push(position);
    }

    /// Returns how many messages without a reply subject are not known to be committed.
    #[must_use]
    pub fn plain_count(&self) -> usize {
        self.plain.len()
    }

    /// Sends those that have waited for the changes up to a position.
    pub fn release(&mut self, committed: Position, outputs: &mut Outputs) {
        self.plain.retain(|position| *position > committed);
        for response in self.responses.extract_if(.., |response| response.position <= committed) {
            outputs.send(&response.to, b"", &response.headers, &response.payload);
        }
    }
}
