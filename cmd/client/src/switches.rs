//! The switches of consumers, as the tools see them: whether a server has them, and where dead letters go.
//!
//! They are consumer metadata. A server that lacks them stores that metadata and ignores it, without an error.

use std::collections::BTreeMap;

use jetstream_api::switches::{
    ACTIVE_KEY, DEAD_LETTER, DEAD_LETTER_KEY, NAK_BACKOFF, NAK_BACKOFF_KEY, ORDER_BY, ORDER_BY_KEY, OldestKey,
    dead_letter, value_of,
};
use jetstream_api::{
    AccountInfo, ConsumerConfig, ConsumerInfo, DiscardPolicy, PersistMode, RetentionPolicy, StorageType, StreamConfig,
    consumer_features,
};
use subject::overlap::filters_overlap;

use crate::error::Error;
use crate::jetstream::JetStream;

type Metadata = BTreeMap<String, String>;

/// The metadata key of each switch, and the name by which servers list it.
const SWITCHES: [(&str, &str); 3] =
    [(ORDER_BY_KEY, ORDER_BY), (DEAD_LETTER_KEY, DEAD_LETTER), (NAK_BACKOFF_KEY, NAK_BACKOFF)];

/// A key is stuck from this delivery of its message on. A single redelivery is routine.
const STUCK_DELIVERIES: u64 = 3;

/// Fails if the server that has reported `account` would ignore a switch in the metadata of a consumer.
///
/// Every tool calls this before it gives such a consumer to a server.
///
/// # Errors
/// [`Error::SwitchIgnored`].
pub fn check_supported(account: &AccountInfo, metadata: &Metadata) -> Result<(), Error> {
    // A server that lists features rejects a mistyped key by itself, and names the valid ones.
    let is_ignored = |key: &&str| {
        account.nats_rs.as_ref().is_none_or(|listed| {
            SWITCHES.iter().any(|(known, name)| known == key && !listed.features.iter().any(|it| it == name))
        })
    };
    let keys: Vec<&str> = switch_keys(metadata).filter(is_ignored).collect();
    if keys.is_empty() {
        return Ok(());
    }
    Err(Error::SwitchIgnored { keys: keys.join(" and ") })
}

/// Returns the keys that switch a feature on, or look like mistyped switches.
fn switch_keys(metadata: &Metadata) -> impl Iterator<Item = &str> {
    metadata.keys().map(String::as_str).filter(move |key| {
        let letters = key.bytes().filter(u8::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase());
        let is_off = SWITCHES.iter().any(|(known, _)| known == key) && value_of(metadata, key).is_none();
        *key != ACTIVE_KEY && !is_off && letters.take(6).eq(*b"natsrs")
    })
}

impl JetStream {
    /// Fails unless the server knows all settings of a consumer, and acts on its switches.
    ///
    /// # Errors
    /// As of [`JetStream::require`] and [`JetStream::require_switches`].
    pub async fn require_for_consumer(&self, config: &ConsumerConfig) -> Result<(), Error> {
        self.require(consumer_features(config)).await?;
        self.require_switches(&config.metadata).await
    }

    /// Calls [`check_supported`] for this server. Without a switch, it sends no request.
    ///
    /// # Errors
    /// [`Error::SwitchIgnored`], and as of [`JetStream::account_info`]: without a response, nothing proves the support.
    pub async fn require_switches(&self, metadata: &Metadata) -> Result<(), Error> {
        if switch_keys(metadata).next().is_none() {
            return Ok(());
        }
        check_supported(&self.account_info().await?, metadata)
    }
}

/// Returns the keys of the switches that a consumer has, and that its server does not report as in force.
pub fn inactive(info: &ConsumerInfo) -> Vec<&'static str> {
    let is_set = |key: &str| info.config.as_ref().is_some_and(|config| value_of(&config.metadata, key).is_some());
    SWITCHES.into_iter().filter(|(key, name)| is_set(key) && !is_active(info, name)).map(|(key, _)| key).collect()
}

/// Returns the keys of a consumer that look like switches, and are none. nats-server stores them.
pub fn mistyped(info: &ConsumerInfo) -> Vec<&str> {
    let keys = info.config.iter().flat_map(|config| switch_keys(&config.metadata));
    keys.filter(|key| SWITCHES.iter().all(|(known, _)| known != key)).collect()
}

/// Whether order by key is in force.
pub fn is_ordered(info: &ConsumerInfo) -> bool {
    is_active(info, ORDER_BY)
}

fn is_active(info: &ConsumerInfo, name: &str) -> bool {
    info.nats_rs.as_ref().is_some_and(|switches| switches.active.iter().any(|it| it == name))
}

/// Returns the stream sequence up to which a consumer has finished all its messages.
///
/// Before its first acknowledgement, a consumer reports the ack floor 0, wherever it has started. So the last delivery counts
/// while nothing is pending. With order by key, that sequence is a scan position: an active key has unfinished messages before
/// it, even if none of them is delivered.
pub fn finished_seq(info: &ConsumerInfo) -> u64 {
    let is_settled = info.num_ack_pending == 0 && info.nats_rs.as_ref().is_none_or(|it| it.active_keys == 0);
    if is_settled { info.delivered.stream_seq } else { info.ack_floor.stream_seq }
}

/// Returns the key with the oldest unfinished message.
pub fn oldest_key(info: &ConsumerInfo) -> Option<&OldestKey> {
    info.nats_rs.as_ref()?.oldest_key.as_ref()
}

/// Names a key and its message. Servers show the key itself only to users of its account.
pub fn key_place(key: &OldestKey) -> String {
    let name = if key.key.is_empty() { String::new() } else { format!("{:?} ", key.key) };
    format!("{name}at message {}", key.stream_seq)
}

/// Returns the oldest key if its message is delivered again and again.
pub fn stuck_key(info: &ConsumerInfo) -> Option<&OldestKey> {
    oldest_key(info).filter(|key| key.deliveries >= STUCK_DELIVERIES)
}

/// Returns the number of dead letters whose copies are not stored yet.
pub fn dying(info: &ConsumerInfo) -> u64 {
    info.nats_rs.as_ref().map_or(0, |switches| switches.dying)
}

/// Returns why dead letters wait, if a copy has failed.
pub fn dead_letter_error(info: &ConsumerInfo) -> Option<&str> {
    info.nats_rs.as_ref().filter(|it| it.dying > 0 && !it.last_error.is_empty()).map(|it| it.last_error.as_str())
}

/// Returns the filter that matches the dead letters of a consumer.
pub fn dead_letter_filter(stream: &str, consumer: &str) -> String {
    format!("{}{stream}.{consumer}.*", dead_letter::SUBJECT_PREFIX)
}

/// Returns the stream that stores the dead letters with this [filter](dead_letter_filter).
pub fn find_target<'a>(filter: &str, streams: impl IntoIterator<Item = &'a StreamConfig>) -> Option<&'a StreamConfig> {
    streams.into_iter().find(|stream| stream.subjects.iter().any(|subject| filters_overlap(subject, filter)))
}

/// Returns what makes a stream a poor target for dead letters, each as the end of a sentence about it.
pub fn target_faults(target: &StreamConfig) -> Vec<&'static str> {
    let has_limit = target.msgs_max().is_some() || target.bytes_max().is_some();
    let faults = [
        (target.no_ack, "has no_ack, so dead letters are never confirmed and stay in their consumer"),
        (
            target.retention == RetentionPolicy::Interest,
            "has interest retention, so it drops the dead letters that no consumer waits for",
        ),
        (target.discard == DiscardPolicy::Old && has_limit, "discards old dead letters when it reaches its limits"),
        (!target.max_age.is_zero(), "discards dead letters after its max_age"),
        (target.storage == StorageType::Memory, "is in memory, so a restart can lose dead letters"),
        (target.persist_mode == PersistMode::Async, "has persist_mode async, so a crash can lose dead letters"),
        (target.msg_len_max().is_some(), "has a max_msg_size, so larger dead letters stay in their consumer"),
        (target.allow_msg_counter, "has allow_msg_counter, so it rejects all dead letters"),
        (target.deny_delete, "has deny_delete, so 'stream redrive' cannot move dead letters"),
        (
            target.subject_transform.is_some(),
            "transforms subjects, which can hide dead letters from 'stream redrive', and blocks the consumer if two get the same subject",
        ),
    ];
    faults.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect()
}

#[cfg(test)]
mod tests {
    use jetstream_api::SequenceInfo;
    use jetstream_api::switches::{AccountFeatures, SwitchesInfo};

    use super::*;

    #[test]
    fn only_a_listed_switch_is_supported() {
        let listing = |names: &[&str]| {
            Some(AccountFeatures {
                features: names.iter().map(|&it| it.into()).collect(),
                ..AccountFeatures::default()
            })
        };
        let check = |nats_rs, key: &str| {
            let account = AccountInfo { nats_rs, ..AccountInfo::default() };
            match check_supported(&account, &[(key.to_owned(), "x".to_owned())].into()) {
                Err(Error::SwitchIgnored { keys }) if keys == key => false,
                outcome => outcome.map(|()| true).expect("there is no other error"),
            }
        };
        for key in [ORDER_BY_KEY, DEAD_LETTER_KEY, NAK_BACKOFF_KEY] {
            let outcomes =
                [None, listing(&[]), listing(&[ORDER_BY, DEAD_LETTER, NAK_BACKOFF])].map(|it| check(it, key));
            assert_eq!(outcomes, [false, false, true]);
        }
        assert!(!check(listing(&[ORDER_BY]), DEAD_LETTER_KEY));
        assert_eq!([None, listing(&[])].map(|it| check(it, "NATS_RS.orderby")), [false, true]);
        assert_eq!([ACTIVE_KEY, "team", "_nats.ver"].map(|key| check(None, key)), [true; 3]);
    }

    #[test]
    fn a_scan_position_is_finished_only_without_active_keys() {
        let at = |stream_seq| SequenceInfo { stream_seq, ..SequenceInfo::default() };
        let finished = |num_ack_pending, keys: Option<u64>| {
            let nats_rs = keys.map(|active_keys| Box::new(SwitchesInfo { active_keys, ..SwitchesInfo::default() }));
            let (delivered, ack_floor) = (at(9), at(3));
            finished_seq(&ConsumerInfo { delivered, ack_floor, num_ack_pending, nats_rs, ..ConsumerInfo::default() })
        };
        assert_eq!([finished(0, None), finished(1, None), finished(0, Some(0)), finished(0, Some(1))], [9, 3, 9, 3]);
    }
}
