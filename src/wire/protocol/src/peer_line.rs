//! The lines that a server sends to other servers.

use crate::decoder::peer::{PeerInterest, PeerMessage};
use crate::word::Word;

impl PeerMessage<'_> {
    /// Writes the line that precedes the body.
    pub fn write_line(&self, is_leafnode: bool, out: &mut Vec<u8>) {
        let has_origin = !self.origin.is_empty();
        out.extend_from_slice(match self.header_length {
            Some(_) if !has_origin => b"HMSG",
            None if !has_origin && !is_leafnode => b"RMSG",
            Some(_) | None => b"LMSG",
        });
        write_words(&[self.origin, self.account, self.subject], out);
        if !self.queues.is_empty() {
            out.extend_from_slice(if self.reply.is_empty() { b" |" } else { b" +" });
        }
        write_words(&[self.reply], out);
        if !self.queues.is_empty() {
            out.push(b' ');
            out.extend_from_slice(self.queues);
        }
        if let Some(length) = self.header_length.or(has_origin.then_some(0)) {
            write_number(length, out);
        }
        write_number(self.body.len().saturating_sub(2), out);
        out.extend_from_slice(b"\r\n");
    }
}

impl PeerInterest<'_> {
    /// Writes the line; with `LS` instead of `RS` if it is for a leafnode or about one.
    pub fn write(&self, is_leafnode: bool, out: &mut Vec<u8>) {
        out.extend_from_slice(if is_leafnode || !self.origin.is_empty() { b"LS" } else { b"RS" });
        out.push(if self.weight > 0 { b'+' } else { b'-' });
        write_words(&[self.origin, self.account, self.subject, self.queue], out);
        if self.weight > 0 && !self.queue.is_empty() {
            write_number(self.weight, out);
        }
        out.extend_from_slice(b"\r\n");
    }
}

#[inline]
fn write_words(words: &[&Word], out: &mut Vec<u8>) {
    for word in words.iter().filter(|word| !word.is_empty()) {
        out.push(b' ');
        out.extend_from_slice(word);
    }
}

#[inline]
fn write_number(number: impl itoa::Integer, out: &mut Vec<u8>) {
    out.push(b' ');
    out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}
