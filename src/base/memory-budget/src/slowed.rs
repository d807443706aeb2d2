//! [`SlowedStreams`]: which streams have made others wait or have dropped messages, for reports and the log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;

/// How long a stream stays listed. A check that runs every few minutes must not miss a loss.
const SPAN: Duration = Duration::from_secs(60);
const LOSS_SPAN: Duration = Duration::from_mins(10);
/// The streams that a report and one call for the log name, for each cause. Every loss is logged.
const LISTED_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// It has dropped messages, because it has made no progress for [`PATIENCE`](crate::PATIENCE).
    Stalled,
    /// It has dropped messages, because the memory is nearly used up.
    Exhausted,
    /// It has dropped messages that waited when this server lost its leadership.
    LostLeadership,
    PublishersWait,
    ConsumersWait,
}

impl Cause {
    fn span(self) -> Duration {
        if self.is_loss() { LOSS_SPAN } else { SPAN }
    }

    pub fn is_loss(self) -> bool {
        matches!(self, Self::Stalled | Self::Exhausted | Self::LostLeadership)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slowed {
    pub account: Arc<str>,
    pub stream: Arc<str>,
    pub cause: Cause,
    /// The messages of a loss, or the longest wait of a publisher in milliseconds.
    pub amount: u64,
}

type Key = (Cause, Arc<str>, Arc<str>);

/// It has at most one entry for each stream and cause.
#[derive(Debug, Default)]
pub(crate) struct SlowedStreams(Mutex<BTreeMap<Key, Entry>>);

#[derive(Debug, Default)]
struct Entry {
    last: Moment,
    amount: u64,
    /// The amount when it was last logged.
    logged: Option<u64>,
}

impl SlowedStreams {
    pub(crate) fn record(&self, key: Key, amount: u64, now: Moment) {
        let is_loss = key.0.is_loss();
        let mut entries = self.0.lock();
        let entry = entries.entry(key).or_default();
        entry.last = entry.last.max(now);
        entry.amount = if is_loss { entry.amount + amount } else { entry.amount.max(amount) };
    }

    pub(crate) fn recent(&self, now: Moment) -> Vec<Slowed> {
        let mut listed = Vec::new();
        for (key, entry) in self.0.lock().iter().filter(|(key, entry)| now < entry.last + key.0.span()) {
            if has_room(&listed, key.0) {
                listed.push(slowed(key, entry.amount));
            }
        }
        listed
    }

    pub(crate) fn take_news(&self, now: Moment) -> Vec<Slowed> {
        let mut news = Vec::new();
        self.0.lock().retain(|key, entry| {
            let logged = entry.logged.replace(entry.amount);
            if key.0.is_loss() && logged != Some(entry.amount) {
                news.push(slowed(key, entry.amount - logged.unwrap_or(0)));
            } else if logged.is_none() && has_room(&news, key.0) {
                news.push(slowed(key, entry.amount));
            }
            now < entry.last + key.0.span()
        });
        news
    }
}

/// The list is sorted by cause.
fn has_room(listed: &[Slowed], cause: Cause) -> bool {
    listed.iter().rev().nth(LISTED_MAX - 1).is_none_or(|earlier| earlier.cause != cause)
}

fn slowed((cause, account, stream): &Key, amount: u64) -> Slowed {
    Slowed { account: Arc::clone(account), stream: Arc::clone(stream), cause: *cause, amount }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_dropped_message_is_logged_once_and_a_wait_when_it_begins() {
        let streams = SlowedStreams::default();
        let at = |seconds| Moment::default() + Duration::from_secs(seconds);
        let record = |cause, amount, seconds| {
            for number in 0..20 {
                streams.record((cause, "A".into(), format!("S{number}").into()), amount, at(seconds));
            }
        };
        let sums = |listed: Vec<Slowed>| {
            let sum = |cause| listed.iter().filter(|it| it.cause == cause).map(|it| it.amount).sum::<u64>();
            [Cause::Stalled, Cause::PublishersWait].map(sum)
        };
        record(Cause::Stalled, 3, 1);
        record(Cause::PublishersWait, 100, 1);
        assert_eq!(sums(streams.take_news(at(2))), [20 * 3, 16 * 100]);
        record(Cause::Stalled, 2, 3);
        record(Cause::PublishersWait, 50, 3);
        assert_eq!(sums(streams.recent(at(4))), [16 * 5, 16 * 100]);
        assert_eq!(sums(streams.take_news(at(70))), [20 * 2, 0]);
        assert_eq!(sums(streams.recent(at(300))), [16 * 5, 0]);
        assert!(streams.take_news(at(700)).is_empty() && streams.0.lock().is_empty());
    }
}
