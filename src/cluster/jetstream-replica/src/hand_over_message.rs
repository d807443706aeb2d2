//! [`HandOverMessage`]: what a leader and its successor exchange, so that no message of a client is lost between them.
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 1 | `0x90` |
//! | 1 | 8 | token |
//! | 9 | 1 | step: 0 `Begin`, 1 `Leading`, 2 `Restricted`, 3 `Joined`, 4 `End`; 5, 6, 7 `Passed` publish, acknowledgement, flow control; 8 `Taken` |
//! | 10 | 8 | `Taken`: bytes |
//! | 10 | 8, 8, 1 | `Begin`: group, term, whether it was requested |
//! | 10 | | `Passed`: subject, reply subject, headers and payload, each after its length in 8 bytes |
//!
//! Numbers are little endian. The frame has the checksum.

use jetstream::{Input, InputKind};
use raft_group::{GroupId, Term};

const TAG: u8 = 0x90;
const FIRST_PASSED: u8 = 5;
const PASSED_KINDS: [InputKind; 3] = [InputKind::Publish, InputKind::Ack, InputKind::FlowReply];

/// A control message of a planned change of leader.
#[derive(Clone, Copy, Debug)]
pub struct HandOverMessage<'a> {
    /// A random number that names the change.
    pub token: u64,
    /// What has happened.
    pub step: HandOverStep<'a>,
}

/// The steps of a planned change of leader, in their order.
#[derive(Clone, Copy, Debug)]
pub enum HandOverStep<'a> {
    /// The leader transfers its leadership.
    Begin {
        group: GroupId,
        term: Term,
        /// Whether a client has asked for that.
        is_requested: bool,
    },
    /// The successor serves, and takes only what is passed to it.
    Leading,
    /// A message that the old leader has not proposed.
    Passed(Input<'a>),
    /// The successor has taken so many bytes of `Passed` in all. The first one precedes `Leading`.
    Taken(u64),
    /// The old leader takes only the copies for which it was chosen.
    Restricted,
    /// All servers know that they can choose the successor.
    Joined,
    /// The sender takes no further part.
    End,
}

impl<'a> HandOverMessage<'a> {
    /// Returns the bytes; `None` for a kind of input that is not passed on.
    pub fn encode(&self) -> Option<Vec<u8>> {
        let mut out = vec![TAG];
        out.extend(self.token.to_le_bytes());
        match self.step {
            HandOverStep::Begin { group, term, is_requested } => {
                out.push(0);
                out.extend([group.0, term].into_iter().flat_map(u64::to_le_bytes));
                out.push(is_requested.into());
            }
            HandOverStep::Leading => out.push(1),
            HandOverStep::Restricted => out.push(2),
            HandOverStep::Joined => out.push(3),
            HandOverStep::End => out.push(4),
            HandOverStep::Taken(bytes) => out.extend([8].into_iter().chain(bytes.to_le_bytes())),
            HandOverStep::Passed(input) => {
                out.push(PASSED_KINDS.iter().zip(FIRST_PASSED..).find(|(kind, _)| **kind == input.kind)?.1);
                for part in [input.subject, input.reply, input.headers, input.payload] {
                    out.extend((part.len() as u64).to_le_bytes());
                    out.extend_from_slice(part);
                }
            }
        }
        Some(out)
    }

    /// Reverses [`Self::encode`]; `None` for any other control message.
    pub fn decode(bytes: &'a [u8]) -> Option<Self> {
        let rest = &mut bytes.strip_prefix(&[TAG])?;
        let token = take_number(rest)?;
        let step = match *rest.split_off_first()? {
            0 => HandOverStep::Begin {
                group: GroupId(take_number(rest)?),
                term: take_number(rest)?,
                is_requested: *rest.split_off_first().filter(|flag| **flag <= 1)? == 1,
            },
            1 => HandOverStep::Leading,
            2 => HandOverStep::Restricted,
            3 => HandOverStep::Joined,
            4 => HandOverStep::End,
            8 => HandOverStep::Taken(take_number(rest)?),
            passed => HandOverStep::Passed(Input {
                kind: *PASSED_KINDS.get(usize::from(passed - FIRST_PASSED))?,
                subject: take_part(rest)?,
                reply: take_part(rest)?,
                headers: take_part(rest)?,
                payload: take_part(rest)?,
            }),
        };
        rest.is_empty().then_some(Self { token, step })
    }
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    rest.split_off(..8)?.try_into().ok().map(u64::from_le_bytes)
}

fn take_part<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = usize::try_from(take_number(rest)?).ok()?;
    rest.split_off(..len)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_hand_over_messages_stay() {
        let number = u64::to_le_bytes;
        let begin = |is_requested| HandOverStep::Begin { group: GroupId(2), term: 3, is_requested };
        let passed =
            |kind| HandOverStep::Passed(Input { kind, subject: b"s", reply: b"r", headers: b"", payload: b"pp" });
        let parts = [&number(1)[..], b"s", &number(1), b"r", &number(0), &number(2), b"pp"].concat();
        let steps = [
            (begin(false), [&[0][..], &number(2), &number(3), &[0]].concat()),
            (begin(true), [&[0][..], &number(2), &number(3), &[1]].concat()),
            (HandOverStep::Leading, vec![1]),
            (HandOverStep::Restricted, vec![2]),
            (HandOverStep::Joined, vec![3]),
            (HandOverStep::End, vec![4]),
            (passed(InputKind::Publish), [&[5], &*parts].concat()),
            (passed(InputKind::Ack), [&[6], &*parts].concat()),
            (passed(InputKind::FlowReply), [&[7], &*parts].concat()),
            (HandOverStep::Taken(9), [&[8][..], &number(9)].concat()),
        ];
        for (step, tail) in steps {
            let bytes = [&[0x90][..], &number(7), &tail].concat();
            assert_eq!(HandOverMessage { token: 7, step }.encode().as_ref(), Some(&bytes));
            assert_eq!(HandOverMessage::decode(&bytes).and_then(|it| it.encode()).as_ref(), Some(&bytes));
            assert!((0..bytes.len()).all(|len| HandOverMessage::decode(&bytes[..len]).is_none()));
        }
    }
}
