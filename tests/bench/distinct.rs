//! subj1M: one publisher with a million subjects, each used once. No cache helps, and flows must find the pattern of each.

use std::fmt::Write as _;
use std::thread;

use crate::connection::Connection;
use crate::error::BenchError;
use crate::measure::{Figures, Span};
use crate::publish::{Progress, loop_deadline};
use crate::receive::receive;
use crate::round::Round;

const SUBJECTS: u64 = 1_000_000;
/// Messages written at once.
const BLOCK_MESSAGES: u64 = 1000;
/// Deliveries that may be under way.
const LAG_MAX: u64 = 200_000;

/// What tells the subjects apart.
#[derive(Clone, Copy, Debug)]
pub enum Ids {
    /// `orders.17.x`, without a subscriber: the least work beside the counting.
    Numbers,
    /// `orders.UUID.x`, with one subscriber.
    Uuids,
}

/// Runs the scenario and counts publishes.
pub fn run(round: &Round<'_>, ids: Ids) -> Result<Figures, BenchError> {
    let blocks = round.scaled(SUBJECTS).div_ceil(BLOCK_MESSAGES);
    let messages = blocks * BLOCK_MESSAGES;
    let blocks: Vec<String> = (0..blocks).map(|number| block(ids, number * BLOCK_MESSAGES)).collect();
    let mut publisher = round.connect()?;
    if matches!(ids, Ids::Numbers) {
        let span = Span::begin(round.server)?;
        publish(&mut publisher, &blocks, &Progress::new(0, None))?;
        return span.end(messages);
    }
    let mut subscriber = round.connect()?;
    subscriber.send(b"SUB orders.> 1\r\n")?;
    subscriber.ping()?;
    let progress = Progress::new(1, Some(LAG_MAX));
    let span = Span::begin(round.server)?;
    thread::scope(|scope| {
        let thread = scope.spawn(|| publish(&mut publisher, &blocks, &progress).inspect_err(|_| progress.abandon()));
        let figures =
            receive(std::slice::from_mut(&mut subscriber), messages, &progress).and_then(|()| span.end(messages));
        thread.join().unwrap_or(Err(BenchError::Abandoned))?;
        figures
    })
}

fn publish(publisher: &mut Connection, blocks: &[String], progress: &Progress) -> Result<(), BenchError> {
    let deadline = loop_deadline();
    for block in blocks {
        progress.wait_for_room(deadline)?;
        publisher.send(block.as_bytes())?;
        progress.add_published(BLOCK_MESSAGES);
    }
    publisher.ping()
}

fn block(ids: Ids, first: u64) -> String {
    let mut text = String::new();
    for number in first..first + BLOCK_MESSAGES {
        let id = match ids {
            Ids::Numbers => number.to_string(),
            Ids::Uuids => {
                let hex =
                    format!("{:032x}", u128::from(number + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835));
                [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
            }
        };
        write!(text, "PUB orders.{id}.x 16\r\nxxxxxxxxxxxxxxxx\r\n").expect("writing to a string");
    }
    text
}
