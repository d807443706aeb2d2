//! What a stream wants to be published, gathered in one buffer that is used again and again.

use std::ops::Range;

use crate::unstored;

/// The end of a message's body on the wire; kept behind each one so that a body need not be copied to be sent.
const END: &[u8] = b"\r\n";

/// A message to be published in the stream's account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutputMessage<'a> {
    /// Who gets it: those that listen on this subject. It may have the tag of [`unstored`].
    pub to: &'a [u8],
    /// The subject that they see; the same as `to` but for deliveries of consumers.
    pub subject: &'a [u8],
    /// Where an answer goes; empty for none.
    pub reply: &'a [u8],
    /// Bytes of the header block; 0 without one.
    pub header_length: usize,
    /// Headers, payload, CR LF.
    pub body: &'a [u8],
    /// Whether the stream asks JetStream for something, see [`Outputs::request`].
    pub is_request: bool,
}

impl<'a> OutputMessage<'a> {
    /// The header block; empty without one.
    pub fn headers(&self) -> &'a [u8] {
        self.body.get(..self.header_length).unwrap_or_default()
    }

    pub fn payload(&self) -> &'a [u8] {
        self.body.get(self.header_length..self.body.len().saturating_sub(END.len())).unwrap_or_default()
    }
}

/// Where the parts of one message stand.
#[derive(Debug, Clone)]
struct Entry {
    start: usize,
    /// 0 if the message goes to its subject.
    to_length: usize,
    subject_length: usize,
    reply_length: usize,
    header_length: usize,
    end: usize,
    is_request: bool,
}

/// Messages to be published, in order.
#[derive(Debug, Default)]
pub struct Outputs {
    bytes: Vec<u8>,
    entries: Vec<Entry>,
}

impl Outputs {
    /// Whether nothing is to be published.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// How many bytes are held; whoever fills this gives others a turn when it becomes many.
    pub fn len_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Adds a message.
    pub fn send(&mut self, subject: &[u8], reply: &[u8], headers: &[u8], payload: &[u8]) {
        self.send_with(subject, reply, |bytes| {
            bytes.extend_from_slice(headers);
            bytes.extend_from_slice(payload);
            headers.len()
        });
    }

    /// Adds a request of the stream itself to JetStream. Other messages are no requests, whatever their subject is: clients
    /// choose where consumers deliver and answers go, and would get the server's rights.
    pub fn request(&mut self, subject: &[u8], reply: &[u8], headers: &[u8], payload: &[u8]) {
        self.send(subject, reply, headers, payload);
        if let Some(entry) = self.entries.last_mut() {
            entry.is_request = true;
        }
    }

    /// Adds a message whose body is written in place: `write` appends headers and payload, and returns the length of the
    /// headers.
    pub fn send_with(&mut self, subject: &[u8], reply: &[u8], write: impl FnOnce(&mut Vec<u8>) -> usize) {
        self.send_to(b"", subject, reply, write);
    }

    /// Adds a message as [`Outputs::send_with`] does that goes to those who listen on `to`; if that is empty, on the subject.
    ///
    /// A store can contain a subject that no protocol line can carry. Receivers on `to` see it escaped, because a consumer
    /// that could never deliver the message would stop at it.
    pub fn send_to(&mut self, to: &[u8], subject: &[u8], reply: &[u8], write: impl FnOnce(&mut Vec<u8>) -> usize) {
        let shown = (!to.is_empty()).then(|| protocol::Word::escaped(subject));
        let subject: &[u8] = shown.as_ref().map_or(subject, |shown| shown);
        let start = self.bytes.len();
        self.bytes.extend_from_slice(to);
        self.bytes.extend_from_slice(subject);
        self.bytes.extend_from_slice(reply);
        let body_start = self.bytes.len();
        let mut header_length = write(&mut self.bytes);
        debug_assert!(
            start + to.len() + subject.len() + reply.len() + header_length <= self.bytes.len(),
            "the headers are part of the body"
        );
        let destination = if to.is_empty() { subject } else { to };
        if unstored::is_tagged(destination) {
            header_length = self.mark_unstored(body_start..body_start + header_length);
        }
        self.bytes.extend_from_slice(END);
        let end = self.bytes.len();
        let is_request = false;
        self.entries.push(Entry {
            start,
            to_length: to.len(),
            subject_length: subject.len(),
            reply_length: reply.len(),
            header_length,
            end,
            is_request,
        });
    }

    /// Adds the header of [`unstored`] to the last message, and returns the new length of its `headers`.
    #[cold]
    fn mark_unstored(&mut self, headers: Range<usize>) -> usize {
        let marked = unstored::mark(self.slice(headers.clone()));
        let length = marked.len();
        self.bytes.splice(headers, marked);
        length
    }

    /// Moves the messages of `other` to the end.
    pub(crate) fn append(&mut self, other: &mut Self) {
        let shift = self.bytes.len();
        self.bytes.append(&mut other.bytes);
        let moved = |entry: Entry| Entry { start: entry.start + shift, end: entry.end + shift, ..entry };
        self.entries.extend(other.entries.drain(..).map(moved));
    }

    /// The messages in order.
    pub fn iter(&self) -> impl Iterator<Item = OutputMessage<'_>> {
        self.entries.iter().map(|entry| {
            let to_end = entry.start + entry.to_length;
            let subject_end = to_end + entry.subject_length;
            let body_start = subject_end + entry.reply_length;
            let subject = self.slice(to_end..subject_end);
            OutputMessage {
                to: if entry.to_length == 0 { subject } else { self.slice(entry.start..to_end) },
                subject,
                reply: self.slice(subject_end..body_start),
                header_length: entry.header_length,
                body: self.slice(body_start..entry.end),
                is_request: entry.is_request,
            }
        })
    }

    fn slice(&self, range: Range<usize>) -> &[u8] {
        self.bytes.get(range).unwrap_or_default()
    }

    /// Forgets the messages, keeps the room unless it is more than `capacity_max` bytes.
    pub fn clear(&mut self, capacity_max: usize) {
        self.bytes.clear();
        self.entries.clear();
        if self.bytes.capacity() > capacity_max {
            self.bytes = Vec::new();
            self.entries = Vec::new();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_come_out_as_they_went_in() {
        let mut outputs = Outputs::default();
        outputs.send(b"a.b", b"", b"", b"");
        outputs.send(b"c", b"reply", b"NATS/1.0\r\n\r\n", b"body");
        outputs.send_to(b"inbox", b"d", b"", |_| 0);
        outputs.request(b"e", b"", b"", b"");
        let messages: Vec<_> = outputs.iter().collect();
        assert_eq!((messages[0].subject, messages[0].body), (b"a.b".as_slice(), b"\r\n".as_slice()));
        assert_eq!((messages[1].reply, messages[1].header_length), (b"reply".as_slice(), 12));
        assert_eq!(
            (messages[1].headers(), messages[1].payload()),
            (b"NATS/1.0\r\n\r\n".as_slice(), b"body".as_slice())
        );
        assert_eq!((messages[1].to, messages[2].to, messages[2].subject), (&b"c"[..], &b"inbox"[..], &b"d"[..]));
        assert_eq!(messages.iter().map(|message| message.is_request).collect::<Vec<_>>(), [false, false, false, true]);
        outputs.clear(0);
        assert!(outputs.is_empty());
    }

    #[test]
    fn a_stored_subject_is_delivered_as_one_word() {
        let mut outputs = Outputs::default();
        outputs.send_to(b"inbox", b"a b\r\n", b"", |_| 0);
        assert_eq!(outputs.iter().map(|message| message.subject).collect::<Vec<_>>(), [b"a%20b%0D%0A"]);
    }
}
