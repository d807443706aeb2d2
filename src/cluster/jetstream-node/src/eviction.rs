//! [`Eviction`]: decides when the files of a deleted stream are no longer kept.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Timestamp;

/// How many deleted streams a server keeps for one account, and for all.
const ACCOUNT_STREAMS_MAX: usize = 1000;
const STREAMS_MAX: usize = 10_000;

/// A deleted stream whose files are kept.
#[derive(Clone, Copy, Debug)]
pub struct KeptSize<'a> {
    pub account: &'a str,
    pub deleted: Timestamp,
    /// The size of its files.
    pub bytes: u64,
    /// What it would take of its account's limit, with all its replicas.
    pub account_bytes: u64,
    /// What the running streams leave of that limit.
    pub account_room: u64,
}

/// What a server can keep at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Eviction {
    pub now: Timestamp,
    /// `keep_deleted`.
    pub keep_for: Duration,
    /// What the running streams leave of `max_file_store`.
    pub room: u64,
    /// Whether the disk is about to fill.
    pub is_disk_short: bool,
}

impl Eviction {
    /// Returns the index of the stream that goes next, with the reason.
    ///
    /// What the server lacks is taken from the account that has most, so one tenant cannot push out the streams of another.
    pub fn next(&self, kept: &[KeptSize<'_>]) -> Option<(usize, &'static str)> {
        if let Some(index) = oldest(kept, |stream| self.now.since(stream.deleted) >= self.keep_for) {
            return Some((index, "keep_deleted has passed"));
        }
        let totals = totals_by_account(kept);
        if let Some(index) = oldest(kept, |stream| totals[stream.account].account_bytes > stream.account_room) {
            return Some((index, "its account needs the space"));
        }
        let bytes = totals.values().map(|total| total.bytes);
        if self.is_disk_short || bytes.clone().fold(0, u64::saturating_add) > self.room {
            let most_bytes = bytes.max()?;
            let index = oldest(kept, |stream| totals[stream.account].bytes == most_bytes)?;
            return Some((index, "the server needs the space"));
        }
        let most_streams = totals.values().map(|total| total.streams).max()?;
        if most_streams > ACCOUNT_STREAMS_MAX || kept.len() > STREAMS_MAX {
            let index = oldest(kept, |stream| totals[stream.account].streams == most_streams)?;
            return Some((index, "too many are kept"));
        }
        None
    }
}

/// What is kept for one account.
#[derive(Default)]
struct Total {
    streams: usize,
    bytes: u64,
    account_bytes: u64,
}

fn totals_by_account<'a>(kept: &[KeptSize<'a>]) -> BTreeMap<&'a str, Total> {
    let mut totals = BTreeMap::<_, Total>::new();
    for stream in kept {
        let total = totals.entry(stream.account).or_default();
        total.streams += 1;
        total.bytes = total.bytes.saturating_add(stream.bytes);
        total.account_bytes = total.account_bytes.saturating_add(stream.account_bytes);
    }
    totals
}

/// Returns the index of the stream that was deleted first, among those that may go.
fn oldest(kept: &[KeptSize<'_>], may_go: impl Fn(&KeptSize<'_>) -> bool) -> Option<usize> {
    let going = kept.iter().enumerate().filter(|(_, stream)| may_go(stream));
    going.min_by_key(|(_, stream)| stream.deleted).map(|(index, _)| index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_stream_of_the_account_that_causes_the_shortage_goes_first() {
        let kept = |account, nanos, bytes| {
            let deleted = Timestamp::from_nanos(nanos);
            KeptSize { account, deleted, bytes, account_bytes: 3 * bytes, account_room: 300 }
        };
        let all = [kept("A", 1, 10), kept("B", 3, 50), kept("B", 2, 50)];
        let (now, keep_for) = (Timestamp::from_nanos(10), Duration::from_nanos(10));
        let roomy = Eviction { now, keep_for, room: 110, is_disk_short: false };
        let next = |eviction: Eviction, all: &[KeptSize<'_>]| eviction.next(all).map(|(index, _)| index);
        assert_eq!(next(roomy, &all), None);
        assert_eq!(next(Eviction { keep_for: Duration::from_nanos(9), ..roomy }, &all), Some(0));
        assert_eq!(next(Eviction { room: 109, ..roomy }, &all), Some(2));
        assert_eq!(next(Eviction { is_disk_short: true, ..roomy }, &all), Some(2));
        assert_eq!(next(roomy, &all.map(|it| KeptSize { account_room: 299, ..it })), Some(2));
        assert_eq!(next(roomy, &[&all[..], &[kept("C", 4, 0); ACCOUNT_STREAMS_MAX + 1]].concat()), Some(3));
    }
}
