//! [`Switches`]: the features that only nats-rs has, as the metadata of a consumer selects them, and what it reports of them.
//!
//! An update keeps the switches that it omits, see `resolve`.
//!
//! A request with an unknown `nats-rs` key is rejected, because a mistyped switch would be ignored. A stored consumer
//! with such a key runs, because nats-server and earlier releases store any key. So a stored typo has no effect until
//! the next update reports it. Only an invalid value, or a setting that excludes the switch, keeps a consumer offline.

use std::borrow::Cow;
use std::collections::BTreeMap;

use clock::Timestamp;
use go_json::{Nanos, is_empty};
use serde::{Deserialize, Serialize};

use crate::account::ServerLimits;
use crate::consumer_config::{AckPolicy, ConsumerConfig, DeliverPolicy, ReplayPolicy};

/// The metadata key for order by key: `subject`, or ascending token positions from 1.
pub const ORDER_BY_KEY: &str = "nats-rs.order_by";
/// The metadata key for dead letters: `max_deliver`, `term`, or both with a comma.
pub const DEAD_LETTER_KEY: &str = "nats-rs.dead_letter";
/// The metadata key that makes a NAK without a delay follow `backoff`: `true`, or `false` for [`NONE`].
pub const NAK_BACKOFF_KEY: &str = "nats-rs.nak_backoff";
/// The value that switches a feature off. It occurs only in requests, see [`resolve`].
pub const NONE: &str = "none";
/// The metadata key that lists the switches in force; in responses only.
pub const ACTIVE_KEY: &str = "_nats.rs.active";

/// The metadata key with which `nats-rs migrate` marks its streams.
pub const MIGRATION_KEY: &str = "nats-rs.migration";

/// The name of order by key in [`AccountFeatures::features`] and [`SwitchesInfo::active`].
pub const ORDER_BY: &str = "order_by";
/// The same for dead letters.
pub const DEAD_LETTER: &str = "dead_letter";
/// The same for the backoff of NAKs.
pub const NAK_BACKOFF: &str = "nak_backoff";

/// The metadata keys of all switches.
pub(crate) const SWITCH_KEYS: [&str; 3] = [ORDER_BY_KEY, DEAD_LETTER_KEY, NAK_BACKOFF_KEY];

/// The highest token position of a key.
const POSITION_MAX: u8 = 64;

/// The headers that a dead letter gets, and its subject.
pub mod dead_letter {
    /// The subject continues with the stream, the consumer, and `SEQUENCE-NANOSECONDS` of the original.
    pub const SUBJECT_PREFIX: &str = "$DLQ.";
    /// What the reply subjects of copies start with. A response can contain the copy, and lets its consumer remove the original.
    pub const INBOX_PREFIX: &str = "$JSC.R.DLQ.";
    /// The [`domain_name`] of the original's JetStream. Copies of older builds lack it.
    pub const DOMAIN: &str = "Nats-Dead-Domain";
    /// The stream of the original.
    pub const STREAM: &str = "Nats-Dead-Stream";
    /// The consumer that has given it up.
    pub const CONSUMER: &str = "Nats-Dead-Consumer";
    /// The subject of the original.
    pub const SUBJECT: &str = "Nats-Dead-Subject";
    /// Its sequence.
    pub const SEQUENCE: &str = "Nats-Dead-Sequence";
    /// When it was stored, in RFC 3339.
    pub const TIME: &str = "Nats-Dead-Time";
    /// How often it was delivered.
    pub const DELIVERIES: &str = "Nats-Dead-Deliveries";
    /// `max_deliver`, or `term`, perhaps followed by a space and the client's text.
    pub const REASON: &str = "Nats-Dead-Reason";
    /// How often the message has become a dead letter, including this time. Copies of older builds lack it.
    pub const COUNT: &str = "Nats-Dead-Count";
    /// Marks a copy on its way. Servers pass it only to the streams of its account and JetStream. It is not stored.
    pub const LOCAL: &str = "Nats-Dead-Local";
    /// Precedes the names of the original's headers that begin with `Nats-`, in any case.
    pub const ORIGINAL_PREFIX: &str = "Original-";

    /// Returns the value of [`DOMAIN`]. As in the subjects of acknowledgements, `_` stands for no domain.
    pub fn domain_name(domain: &str) -> &str {
        if domain.is_empty() { "_" } else { domain }
    }
}

/// What the key of a message is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OrderBy {
    /// Its whole subject.
    Subject,
    /// The tokens of its subject at these positions, which ascend from 1. A subject with too few tokens is its own key.
    Tokens(Vec<u8>),
}

/// Which ends of a message make it a dead letter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeadLetterCauses {
    /// Its last delivery is rejected or times out.
    pub max_deliver: bool,
    /// A client terminates it.
    pub term: bool,
}

/// The switches of a consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Switches {
    /// The value of [`ORDER_BY_KEY`].
    pub order_by: Option<OrderBy>,
    /// The value of [`DEAD_LETTER_KEY`].
    pub dead_letter: Option<DeadLetterCauses>,
    /// The value of [`NAK_BACKOFF_KEY`]. No setting excludes it: an update that omits both it and `backoff` must not fail.
    pub nak_backoff: bool,
}

/// What `$JS.API.INFO` of nats-rs adds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountFeatures {
    /// The switches that a new consumer may have.
    pub features: Vec<String>,
    /// The limits of the server that responds.
    #[serde(skip_serializing_if = "is_empty")]
    pub limits: DefaultLimits,
}

/// The limits of a server that lower the defaults of streams and consumers; 0 is unlimited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DefaultLimits {
    max_ack_pending: i64,
    max_request_batch: i64,
    duplicate_window: Nanos,
}

impl From<ServerLimits> for DefaultLimits {
    fn from(limits: ServerLimits) -> Self {
        Self {
            max_ack_pending: limits.max_ack_pending.unwrap_or(0),
            max_request_batch: limits.max_request_batch.unwrap_or(0),
            duplicate_window: Nanos::from(limits.duplicate_window.unwrap_or_default()),
        }
    }
}

impl From<DefaultLimits> for ServerLimits {
    fn from(limits: DefaultLimits) -> Self {
        Self {
            max_ack_pending: Some(limits.max_ack_pending).filter(|max| *max > 0),
            max_request_batch: Some(limits.max_request_batch).filter(|max| *max > 0),
            duplicate_window: limits.duplicate_window.positive(),
            default_max_consumers: None,
        }
    }
}

/// What a consumer with a switch in force adds to its information. No other server echoes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SwitchesInfo {
    /// The switches in force.
    pub active: Vec<String>,
    /// The keys that have a message in turn, delivered or not.
    pub active_keys: u64,
    /// The one of them with the oldest message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oldest_key: Option<OldestKey>,
    /// The dead letters whose copies are not stored yet. They count as unacknowledged.
    pub dying: u64,
    /// Why the last copy has failed; empty when no dead letter waits.
    #[serde(skip_serializing_if = "is_empty")]
    pub last_error: String,
}

/// The key that holds back the ack floor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OldestKey {
    /// The subject, or its chosen tokens with dots between them.
    pub key: String,
    /// The sequence of its message.
    pub stream_seq: u64,
    /// When that was stored; only a leader reports it.
    #[serde(with = "go_json::time::time_or_zero")]
    pub time: Option<Timestamp>,
    /// How often it was delivered; 0 if not yet.
    pub deliveries: u64,
    /// The later messages of the key that the consumer has passed over so far; only a leader reports them.
    pub behind: u64,
}

impl OrderBy {
    /// Reads a value of [`ORDER_BY_KEY`].
    ///
    /// # Errors
    /// A sentence that names the valid values.
    pub fn parse(value: &str) -> Result<Self, String> {
        if value.trim().eq_ignore_ascii_case("subject") {
            return Ok(Self::Subject);
        }
        let position = |text: &str| text.trim().parse().ok().filter(|at| (1..=POSITION_MAX).contains(at));
        let positions: Option<Vec<u8>> = value.split(',').map(position).collect();
        positions.filter(|it| it.is_sorted_by(|a, b| a < b)).map(Self::Tokens).ok_or_else(|| {
            format!(
                "{ORDER_BY_KEY} is {:?}; use \"subject\", or ascending token positions from 1 to {POSITION_MAX} such as \"2,3\"",
                shortened(value)
            )
        })
    }

    /// Returns the key of a subject. Consumers and backups store it, so its bytes are a format.
    ///
    /// | `order_by` | Key |
    /// |---|---|
    /// | `subject` | the subject |
    /// | N positions | those tokens, with dots between them |
    /// | N positions, and the subject lacks one | N dots and the subject, which has more tokens than any other key |
    #[inline]
    pub fn key_of<'a>(&self, subject: &'a [u8]) -> Cow<'a, [u8]> {
        let Self::Tokens(positions) = self else { return subject.into() };
        let token = |position: &u8| subject.split(|byte| *byte == b'.').nth(usize::from(*position).saturating_sub(1));
        let key = match positions.as_slice() {
            [only] => token(only).map(Cow::Borrowed),
            _ => positions.iter().map(token).collect::<Option<Vec<_>>>().map(|found| found.join(&b'.').into()),
        };
        key.unwrap_or_else(|| [&vec![b'.'; positions.len()], subject].concat().into())
    }
}

impl DeadLetterCauses {
    /// Reads a value of [`DEAD_LETTER_KEY`].
    ///
    /// # Errors
    /// A sentence that names the valid values.
    pub fn parse(value: &str) -> Result<Self, String> {
        value.split(',').try_fold(Self::default(), |causes, cause| match cause.trim().to_ascii_lowercase().as_str() {
            "max_deliver" => Ok(Self { max_deliver: true, ..causes }),
            "term" => Ok(Self { term: true, ..causes }),
            _ => Err(format!(
                "{DEAD_LETTER_KEY} is {:?}; use \"max_deliver\", \"term\", \"max_deliver,term\" or \"{NONE}\"",
                shortened(value)
            )),
        })
    }
}

impl Switches {
    /// Reads the switches of a consumer.
    ///
    /// # Errors
    /// A value is invalid, or another setting excludes the switch.
    pub fn of(config: &ConsumerConfig) -> Result<Self, String> {
        let order_by = value_of(&config.metadata, ORDER_BY_KEY).map(OrderBy::parse).transpose()?;
        let dead_letter = value_of(&config.metadata, DEAD_LETTER_KEY).map(DeadLetterCauses::parse).transpose()?;
        let nak_backoff = match value_of(&config.metadata, NAK_BACKOFF_KEY) {
            None => false,
            Some(value) if value.trim().eq_ignore_ascii_case("true") => true,
            Some(value) => {
                return Err(format!("{NAK_BACKOFF_KEY} is {:?}; use \"true\" or \"false\"", shortened(value)));
            }
        };
        let is_ordered = order_by.is_some();
        let key = if is_ordered { ORDER_BY_KEY } else { DEAD_LETTER_KEY };
        let conflicts = [
            (config.ack_policy != AckPolicy::Explicit, "needs the ack policy explicit"),
            (config.mem_storage, "cannot be combined with mem_storage"),
            (
                is_ordered && config.deliver_policy == DeliverPolicy::LastPerSubject,
                "cannot be combined with the deliver policy last_per_subject",
            ),
            (
                is_ordered && config.replay_policy == ReplayPolicy::Original,
                "cannot be combined with the replay policy original",
            ),
        ];
        let switches = Self { order_by, dead_letter, nak_backoff };
        match conflicts.into_iter().find(|(holds, _)| *holds && switches.have_state()) {
            Some((_, conflict)) => Err(format!("{key} {conflict}")),
            None => Ok(switches),
        }
    }

    /// Whether one is on that adds to the state of its consumer.
    pub fn have_state(&self) -> bool {
        self.order_by.is_some() || self.dead_letter.is_some()
    }

    /// The names of those that are on.
    pub fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        let all = [
            (self.order_by.is_some(), ORDER_BY),
            (self.dead_letter.is_some(), DEAD_LETTER),
            (self.nak_backoff, NAK_BACKOFF),
        ];
        all.into_iter().filter_map(|(is_on, name)| is_on.then_some(name))
    }
}

/// Returns the value of a switch, unless it is missing or switches it off.
pub fn value_of<'a>(metadata: &'a BTreeMap<String, String>, key: &str) -> Option<&'a str> {
    let value = metadata.get(key)?;
    let is = |word: &str| value.trim().eq_ignore_ascii_case(word);
    if is(NONE) || (key == NAK_BACKOFF_KEY && is("false")) {
        return None;
    }
    Some(value)
}

/// Turns the metadata of a request into the metadata that the consumer gets. `old` is what it has now.
///
/// A switch that the request does not mention is kept. Many workers declare their consumer at each start, and do not know what an
/// operator has switched on since. They would otherwise switch dead letters off, and lose the next message that fails.
pub fn resolve(metadata: &mut BTreeMap<String, String>, old: &BTreeMap<String, String>) {
    for (key, value) in SWITCH_KEYS.into_iter().filter_map(|key| old.get_key_value(key)) {
        metadata.entry(key.clone()).or_insert_with(|| value.clone());
    }
    remove_none(metadata);
}

/// Removes the switches with the value [`NONE`]. Returns whether there were any.
pub fn remove_none(metadata: &mut BTreeMap<String, String>) -> bool {
    let count = metadata.len();
    for key in SWITCH_KEYS {
        if value_of(metadata, key).is_none() {
            metadata.remove(key);
        }
    }
    metadata.len() < count
}

/// Reverses [`resolve`]: turns the metadata that a consumer should get into that of a request, by naming the switches that it loses.
pub fn name_removed(metadata: &mut BTreeMap<String, String>, old: &BTreeMap<String, String>) {
    for key in SWITCH_KEYS.into_iter().filter(|key| old.contains_key(*key)) {
        metadata.entry(key.to_owned()).or_insert_with(|| NONE.to_owned());
    }
}

fn shortened(text: &str) -> String {
    text.chars().take(80).collect()
}

/// Checks that no key looks like a switch without being one of `known`. It would be stored and ignored.
pub(crate) fn check_keys(metadata: &BTreeMap<String, String>, known: &[&str]) -> Result<(), String> {
    let is_ours = |key: &str| {
        let letters = key.bytes().filter(u8::is_ascii_alphanumeric).map(|letter| letter.to_ascii_lowercase());
        letters.take(6).eq(*b"natsrs")
    };
    match metadata.keys().find(|key| is_ours(key) && *key != ACTIVE_KEY && !known.contains(&key.as_str())) {
        Some(key) => Err(format!(
            "the metadata key {:?} is unknown; a consumer may have {ORDER_BY_KEY}, {DEAD_LETTER_KEY} and {NAK_BACKOFF_KEY}, a stream none of them",
            shortened(key)
        )),
        None => Ok(()),
    }
}

/// Checks the switches of an update. Heads are stored by key, so the key cannot change. With tokens, a wider filter could admit an
/// older message of a key whose newer one has been delivered.
pub(crate) fn check_update(old: &ConsumerConfig, new: &ConsumerConfig) -> Result<(), String> {
    let order_by = Switches::of(new)?.order_by;
    if order_by != Switches::of(old).unwrap_or_default().order_by {
        return Err(format!("{ORDER_BY_KEY} can not be added, changed or removed; create another consumer"));
    }
    if matches!(order_by, Some(OrderBy::Tokens(_))) && old.filters() != new.filters() {
        return Err(format!("the filters can only be updated if {ORDER_BY_KEY} is \"subject\""));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(pairs: &[(&str, &str)]) -> ConsumerConfig {
        let metadata = pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        ConsumerConfig { metadata, ack_policy: AckPolicy::Explicit, ..ConsumerConfig::default() }
    }

    #[test]
    fn values_are_read_as_people_write_them() {
        assert_eq!(OrderBy::parse(" Subject "), Ok(OrderBy::Subject));
        assert_eq!(OrderBy::parse("2, 3"), Ok(OrderBy::Tokens(vec![2, 3])));
        for wrong in ["", "0", "3,2", "2,2", "2,", "65", "-1", "key"] {
            assert!(OrderBy::parse(wrong).is_err(), "{wrong}");
        }
        assert_eq!(
            DeadLetterCauses::parse("term, MAX_DELIVER"),
            Ok(DeadLetterCauses { max_deliver: true, term: true })
        );
        assert!(["", "nak", "term,"].iter().all(|wrong| DeadLetterCauses::parse(wrong).is_err()));
    }

    #[test]
    fn mistyped_keys_and_conflicting_settings_are_rejected() {
        for key in ["nats-rs.orderby", "NATS_RS.order_by", "natsrs", "_nats.rs.order_by"] {
            assert!(check_keys(&config(&[(key, "subject")]).metadata, &[ORDER_BY_KEY]).is_err(), "{key}");
        }
        let fine = config(&[(ORDER_BY_KEY, "1"), (ACTIVE_KEY, "x"), ("nats.io/team", "a"), ("_nats.req.level", "0")]);
        assert_eq!(check_keys(&fine.metadata, &[ORDER_BY_KEY]), Ok(()));
        assert!(Switches::of(&ConsumerConfig { ack_policy: AckPolicy::All, ..fine.clone() }).is_err());
        assert!(Switches::of(&ConsumerConfig { mem_storage: true, ..config(&[(DEAD_LETTER_KEY, "term")]) }).is_err());
        assert!(Switches::of(&ConsumerConfig { mem_storage: true, ..config(&[]) }).is_ok());
    }

    #[test]
    fn a_switch_is_kept_unless_the_request_names_it() {
        let old = config(&[(ORDER_BY_KEY, "2"), (DEAD_LETTER_KEY, "term"), ("team", "a")]);
        let resolved = |pairs: &[(&str, &str)]| {
            let mut new = config(pairs);
            assert!(Switches::of(&new).is_ok());
            resolve(&mut new.metadata, &old.metadata);
            new
        };
        assert_eq!(resolved(&[]), config(&[(ORDER_BY_KEY, "2"), (DEAD_LETTER_KEY, "term")]));
        assert_eq!(resolved(&[(DEAD_LETTER_KEY, "max_deliver")]).metadata[DEAD_LETTER_KEY], "max_deliver");
        assert!(check_update(&old, &resolved(&[(ORDER_BY_KEY, NONE)])).is_err());
        let mut off = resolved(&[(DEAD_LETTER_KEY, " None")]);
        assert_eq!(off, config(&[(ORDER_BY_KEY, "2")]));
        name_removed(&mut off.metadata, &old.metadata);
        assert_eq!(off, config(&[(ORDER_BY_KEY, "2"), (DEAD_LETTER_KEY, NONE)]));
    }

    #[test]
    fn the_backoff_of_naks_is_true_or_false_and_fits_every_consumer() {
        let of = |value| Switches::of(&ConsumerConfig { mem_storage: true, ..config(&[(NAK_BACKOFF_KEY, value)]) });
        for (value, is_on) in [(" True", true), ("false", false), (NONE, false)] {
            assert_eq!(of(value).map(|it| it.nak_backoff), Ok(is_on));
            let mut new = config(&[(NAK_BACKOFF_KEY, value)]);
            resolve(&mut new.metadata, &config(&[(NAK_BACKOFF_KEY, "true")]).metadata);
            assert_eq!(new.metadata.contains_key(NAK_BACKOFF_KEY), is_on);
        }
        assert!(of("yes").is_err() && of("").is_err());
    }

    #[test]
    fn an_update_keeps_the_key() {
        let [none, subject, token] = [&[][..], &[(ORDER_BY_KEY, "subject")], &[(ORDER_BY_KEY, "2")]].map(config);
        let filtered = |config: &ConsumerConfig| ConsumerConfig { filter_subject: "a.*".to_owned(), ..config.clone() };
        for (old, new) in [(&none, &subject), (&subject, &none), (&subject, &token), (&token, &filtered(&token))] {
            assert!(check_update(old, new).is_err());
        }
        assert_eq!(check_update(&subject, &filtered(&subject)), Ok(()));
        assert_eq!(check_update(&none, &config(&[(DEAD_LETTER_KEY, "term")])), Ok(()));
    }
}
