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
        let mut accounts = BTreeMap::<_, (usize, u64, u64)>::new();
        for stream in kept {
            let (count, bytes, account_bytes) = accounts.entry(stream.account).or_default();
            *count += 1;
            *bytes = bytes.saturating_add(stream.bytes);
            *account_bytes = account_bytes.saturating_add(stream.account_bytes);
        }
        let oldest = |goes: &dyn Fn(&KeptSize<'_>) -> bool, reason| {
            let going = kept.iter().enumerate().filter(|(_, it)| goes(it));
            going.min_by_key(|(_, it)| it.deleted).map(|(index, _)| (index, reason))
        };
        let (most_streams, most_bytes) =
            accounts.values().fold((0, 0), |most, it| (it.0.max(most.0), it.1.max(most.1)));
        let is_short = self.is_disk_short || accounts.values().map(|it| it.1).fold(0, u64::saturating_add) > self.room;
        let are_many = most_streams > ACCOUNT_STREAMS_MAX || kept.len() > STREAMS_MAX;
        oldest(&|it| self.now.since(it.deleted) >= self.keep_for, "keep_deleted has passed")
            .or_else(|| oldest(&|it| accounts[it.account].2 > it.account_room, "its account needs the space"))
            .or_else(|| oldest(&|it| is_short && accounts[it.account].1 == most_bytes, "the server needs the space"))
            .or_else(|| oldest(&|it| are_many && accounts[it.account].0 == most_streams, "too many are kept"))
    }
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
