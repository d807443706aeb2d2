//! What the commands share that store many messages through an [`OrderedPublisher`].

use std::pin::Pin;
use std::time::Duration;

use client::{Fate, OrderedPublisher};

use crate::output::if_ready;

/// Input that takes longer has paused. Reading the next part of a file or a busy pipe takes less.
const PAUSE_MIN: Duration = Duration::from_millis(5);

/// Returns the next input, or `None` if it pauses. The caller then waits for its messages before it waits for the input.
///
/// So a failure is reported at once. And a slow source has only one message under way, which can be sent again after an election.
pub async fn unless_paused<T>(mut input: Pin<&mut impl Future<Output = T>>) -> Option<T> {
    // Most input has arrived already, and needs no timer.
    if let Some(ready) = if_ready(input.as_mut()).await {
        return Some(ready);
    }
    tokio::time::timeout(PAUSE_MIN, input).await.ok()
}

/// Returns the hints that name the messages that are not stored, and those whose outcome is unknown.
pub fn failure_hints<T: Clone>(publisher: &OrderedPublisher<T>, list: impl Fn(&[&T]) -> String) -> Vec<String> {
    let mut unstored = Vec::new();
    let mut unknown = Vec::new();
    for (item, fate) in publisher.failed() {
        match fate {
            Fate::Rejected | Fate::Missed => unstored.push(item),
            Fate::Unknown => unknown.push(item),
        }
    }
    let mut hints = Vec::new();
    for (heading, items) in [("not stored", unstored), ("unknown whether stored", unknown)] {
        if !items.is_empty() {
            hints.push(format!("{heading}: {}", list(&items)));
        }
    }
    hints
}

/// Lists the ascending numbers of messages completely, such as `messages 3, 7 to 9`.
pub fn numbered_messages(numbers: impl IntoIterator<Item = u64>) -> String {
    let numbers: Vec<u64> = numbers.into_iter().collect();
    let mut ranges = Vec::new();
    for run in numbers.chunk_by(|earlier, later| earlier.checked_add(1) == Some(*later)) {
        match run {
            [first, .., last] => ranges.push(format!("{first} to {last}")),
            alone => ranges.extend(alone.iter().map(u64::to_string)),
        }
    }
    format!("{} {}", if numbers.len() == 1 { "message" } else { "messages" }, ranges.join(", "))
}
