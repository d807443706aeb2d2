//! [`LateResponses`]: what a former leader still has to send if its last changes are committed.

use store::Position;

use crate::outputs::Outputs;

/// Acknowledgements and republished messages. The next leader does not know of them.
#[derive(Debug, Default)]
pub struct LateResponses(Vec<Response>);

#[derive(Debug)]
struct Response {
    position: Position,
    to: Box<[u8]>,
    headers: Box<[u8]>,
    payload: Box<[u8]>,
}

impl LateResponses {
    pub(crate) fn push(&mut self, position: Position, to: &[u8], headers: &[u8], payload: &[u8]) {
        self.0.push(Response { position, to: to.into(), headers: headers.into(), payload: payload.into() });
    }

    /// Sends those that have waited for the changes up to a position.
    pub fn release(&mut self, committed: Position, outputs: &mut Outputs) {
        for response in self.0.extract_if(.., |response| response.position <= committed) {
            outputs.send(&response.to, b"", &response.headers, &response.payload);
        }
    }
}
