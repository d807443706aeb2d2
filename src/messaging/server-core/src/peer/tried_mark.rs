//! The mark of a message that a server passes on, because its members of a queue group may not take it.
//!
//! Interest does not show the permissions of its subscribers, so a sender can choose a server whose members reject the subject.
//! That server chooses another one. The mark prevents two faults that this would have:
//!
//! - The next server has received its own copy for plain subscriptions. So a marked message only serves its queue groups.
//! - Servers that all reject the message would pass it around forever. So the mark lists those that have tried.
//!
//! The mark follows the queue groups of the line to a route or a leafnode, as a name that appears twice. No other line names a group twice, so no
//! client can forge it. Each server is one token of the name:
//!
//! ```text
//! RMSG APP jobs.payroll | workers 4Fk2Zq.b81XcW.tried 4Fk2Zq.b81XcW.tried 3
//! ```

use protocol::{QueuesBuf, Word, queue_names};

const SUFFIX: &[u8] = b".tried";

/// Returns the queue groups with the mark. `tried` has the hashes of the servers, separated by dots.
pub(super) fn join(queues: &[u8], tried: &[u8]) -> QueuesBuf {
    let mark = [tried, SUFFIX].concat();
    let mut marked = QueuesBuf::default();
    for name in queue_names(queues).chain([&mark[..], &mark[..]]).filter_map(Word::required) {
        marked.push(name);
    }
    marked
}

/// Returns the queue groups of a line without the mark, and the servers in the mark, which are empty without one.
#[inline]
pub(super) fn split(queues: &[u8]) -> (&[u8], &[u8]) {
    if !queues.ends_with(SUFFIX) {
        return (queues, &[]);
    }
    let mut words = queues.rsplitn(3, |byte| *byte == b' ');
    match (words.next(), words.next(), words.next()) {
        (Some(mark), Some(again), Some(rest)) if mark == again => (rest, mark.strip_suffix(SUFFIX).unwrap_or_default()),
        _ => (queues, &[]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mark_is_told_from_every_queue_group() {
        for queues in ["q", "a.tried", "a.tried b.tried", "q a.tried b.tried", ".tried"].map(str::as_bytes) {
            assert_eq!(split(queues), (queues, &b""[..]));
            assert_eq!(split(&join(queues, b"a.b")), (queues, &b"a.b"[..]));
        }
    }
}
