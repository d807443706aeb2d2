//! The record of a session in `$MQTT_sess`: its subscriptions and their consumers. An entry of its log has the same form.
//!
//! Observed: nats-server 2.15.1 writes `origin`, `id`, `clean`, `subs`, `cons` and `pubrel`, and ignores other fields.

use std::collections::BTreeMap;

use clock::{Rng, Timestamp};
use jetstream_api::short_hash;
use options::MqttOptions;
use serde::{Deserialize, Serialize};
use subject::subject::{is_literal, is_valid_subject};

use super::consumer::Consumer;
use crate::codec::{Qos, SubscriptionOptions};
use crate::names::{
    ID_LENGTH, MESSAGE_DELIVERIES, MESSAGES, PARENT_SUFFIX, RELEASE_DELIVERIES, RELEASES, RELEASES_CONSUMER, RESERVED,
    SHARE_PREFIX, SHARED_CONSUMER,
};
use crate::topic;

/// A longer subject has its hash in the name of a queue group.
const QUEUE_SUBJECT_BYTES_MAX: usize = 255;

/// Separates subject and group in the key of a shared subscription.
const GROUP_MARK: &str = " share:";

/// A session. The key of a subscription is its subject; that of a shared one also has its group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    /// The hash of the server that has written it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) origin: String,
    #[serde(rename = "id", skip_serializing_if = "String::is_empty")]
    pub(crate) client_id: String,
    /// The session ends with its connection.
    #[serde(rename = "clean", skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_clean: bool,
    #[serde(rename = "subs", skip_serializing_if = "BTreeMap::is_empty")]
    subscriptions: BTreeMap<Box<str>, u8>,
    /// By the ID of their target.
    #[serde(rename = "cons", skip_serializing_if = "BTreeMap::is_empty")]
    consumers: Consumers,
    #[serde(rename = "pubrel", skip_serializing_if = "Option::is_none")]
    pub(crate) releases: Option<Box<Consumer>>,
    /// For how long the session outlives its connection; `None` without a limit.
    #[serde(rename = "expiry", skip_serializing_if = "Option::is_none")]
    pub(crate) expiry_seconds: Option<u32>,
    /// When it expires, in nanoseconds since 1970; only noted when the connection has ended.
    #[serde(rename = "expires", skip_serializing_if = "Option::is_none")]
    expires_at: Option<i64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    options: BTreeMap<String, StoredOptions>,
    #[serde(rename = "shared_subs", skip_serializing_if = "BTreeMap::is_empty")]
    shared_subscriptions: BTreeMap<Box<str>, u8>,
    #[serde(rename = "shared_cons", skip_serializing_if = "BTreeMap::is_empty")]
    shared_consumers: Consumers,
    /// The generation of the log that continues it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) log: Option<u64>,
    /// In an excerpt, the keys that have no subscription.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    removed: Vec<String>,
    /// How many subscriptions have consumers.
    #[serde(skip)]
    stored_count: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct StoredOptions {
    no_local: bool,
    retain_as_published: bool,
    identifier: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) subscriptions: usize,
    pub(super) stored: usize,
    pub(super) consumers: usize,
}

/// One subject of a subscription. A filter with `#` has a second one, its parent.
#[derive(Clone, Debug)]
pub(crate) struct Target<'a> {
    /// Unique in the session.
    pub(crate) id: String,
    pub(crate) subject: &'a str,
    pub(crate) group: Option<&'a str>,
}

/// The key of a subscription.
pub(crate) fn subscription_key(subject: String, group: Option<&str>) -> String {
    match group {
        None => subject,
        Some(group) => format!("{subject}{GROUP_MARK}{group}"),
    }
}

/// The subject and the group in a key.
pub(crate) fn split_key(key: &str) -> (&str, Option<&str>) {
    key.split_once(GROUP_MARK).map_or((key, None), |(subject, group)| (subject, Some(group)))
}

/// The name of a queue group for this shared subscription alone, if its filter has wildcards and so can overlap another.
pub(crate) fn separate_queue(key: &str) -> Option<String> {
    let (subject, group) = split_key(key);
    let group = group.filter(|_| !is_literal(subject))?;
    Some(match subject.len() {
        ..=QUEUE_SUBJECT_BYTES_MAX => format!("{SHARE_PREFIX}{group}/{subject}"),
        _ => format!("{SHARE_PREFIX}{group}/{}", short_hash(subject)),
    })
}

/// Whether a SUBSCRIBE can have made this key, for a shared subscription or for another one.
fn is_valid_key(key: &str, is_shared: bool) -> bool {
    let (subject, group) = split_key(key);
    is_valid_subject(subject)
        && !subject.starts_with(RESERVED)
        && group.map_or(!is_shared, |group| is_shared && topic::is_group(group))
}

/// The subjects of the subscription with this key.
pub(crate) fn targets(key: &str) -> impl Iterator<Item = Target<'_>> {
    let (subject, group) = split_key(key);
    let parent = topic::parent(subject).map(|subject| Target {
        id: subscription_key(subject.to_owned(), group) + PARENT_SUFFIX,
        subject,
        group,
    });
    parent.into_iter().chain([Target { id: key.to_owned(), subject, group }])
}

impl Record {
    /// Reads a stored record, without the subscriptions and consumers that no server would have written.
    ///
    /// Users of the account can write to the stream. The server subscribes to the deliver subjects of a record and puts its
    /// names into requests, and no permission applies to either.
    pub(crate) fn read(json: &[u8]) -> serde_json::Result<Self> {
        let mut record: Self = serde_json::from_slice(json)?;
        record.releases.take_if(|config| !config.is_valid([RELEASES, RELEASE_DELIVERIES], None));
        for is_shared in [false, true] {
            let (subscriptions, consumers) = record.tables(is_shared);
            subscriptions.retain(|key, _| is_valid_key(key, is_shared));
            consumers.retain(|id, config| {
                let key = id.strip_suffix(PARENT_SUFFIX).unwrap_or(id);
                let is_valid = |config: &Consumer| config.is_valid([MESSAGES, MESSAGE_DELIVERIES], split_key(key).1);
                is_valid_key(key, is_shared) && config.as_deref().is_none_or(is_valid)
            });
        }
        record.count_stored();
        Ok(record)
    }

    /// A record with these consumers and no subscriptions.
    pub(super) fn with_consumers(consumers: Vec<Consumer>) -> Self {
        let entries = consumers.into_iter().map(|config| (config.durable_name.as_str().into(), Some(Box::new(config))));
        Self { consumers: entries.collect(), ..Self::default() }
    }

    pub(super) fn to_json(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("texts, numbers and times can always be written")
    }

    fn count_stored(&mut self) {
        let ids = self.consumers.keys().chain(self.shared_consumers.keys());
        self.stored_count = ids.filter(|id| !id.ends_with(PARENT_SUFFIX)).count();
    }

    /// The numbers of all subscriptions, of those with consumers, and of the consumers.
    pub(super) fn counts(&self) -> Counts {
        Counts {
            subscriptions: self.subscriptions.len() + self.shared_subscriptions.len(),
            stored: self.stored_count,
            consumers: self.consumers.len() + self.shared_consumers.len() + usize::from(self.releases.is_some()),
        }
    }

    /// A record with only the subscriptions that have these keys.
    pub(super) fn excerpt<'a>(&self, keys: impl IntoIterator<Item = &'a str>) -> Self {
        let mut excerpt = Self::default();
        for key in keys {
            let is_shared = key.contains(GROUP_MARK);
            let own_consumers = if is_shared { &self.shared_consumers } else { &self.consumers };
            let (subscriptions, consumers) = excerpt.tables(is_shared);
            for target in targets(key) {
                let found = own_consumers.get_key_value(target.id.as_str());
                consumers.extend(found.map(|(id, config)| (id.clone(), config.clone())));
            }
            if let Some(qos) = self.subscriptions.get(key).or(self.shared_subscriptions.get(key)) {
                subscriptions.insert(key.into(), *qos);
            } else {
                excerpt.removed.push(key.to_owned());
            }
            excerpt.options.extend(self.options.get(key).map(|options| (key.to_owned(), *options)));
        }
        excerpt.count_stored();
        excerpt
    }

    /// All that a SUBSCRIBE or UNSUBSCRIBE with these keys can change.
    pub(crate) fn state_of(&self, keys: &[String]) -> Self {
        Self { releases: self.releases.clone(), ..self.excerpt(keys.iter().map(String::as_str)) }
    }

    /// Gives the subscriptions of an excerpt the state that they have there.
    pub(super) fn apply(&mut self, mut excerpt: Self) {
        let removed = std::mem::take(&mut excerpt.removed);
        for key in excerpt.keys().chain(removed.iter().map(String::as_str)) {
            self.unsubscribe(key);
        }
        self.merge(excerpt);
    }

    /// Adds an excerpt of other keys.
    fn merge(&mut self, excerpt: Self) {
        self.subscriptions.extend(excerpt.subscriptions);
        self.consumers.extend(excerpt.consumers);
        self.options.extend(excerpt.options);
        self.shared_subscriptions.extend(excerpt.shared_subscriptions);
        self.shared_consumers.extend(excerpt.shared_consumers);
        self.removed.extend(excerpt.removed);
        self.stored_count += excerpt.stored_count;
    }

    /// The JSON of the record with the subscriptions that fit into `bytes_max`, and that of excerpts with the others.
    pub(super) fn split(&self, bytes_max: usize) -> Vec<Vec<u8>> {
        let whole = self.to_json();
        if whole.len() <= bytes_max {
            return vec![whole];
        }
        let mut first = self.clone();
        for key in self.keys() {
            _ = first.unsubscribe(key);
        }
        self.spread(self.keys(), Some(first), bytes_max)
    }

    /// The JSON of excerpts with these keys, beginning in `first`. Only a single subscription can exceed `bytes_max`.
    pub(super) fn spread<'a>(
        &self,
        keys: impl Iterator<Item = &'a str>,
        first: Option<Self>,
        bytes_max: usize,
    ) -> Vec<Vec<u8>> {
        let mut bytes = first.as_ref().map_or(0, |first| first.to_json().len());
        let mut bodies = Vec::new();
        let mut part = first.unwrap_or_default();
        for excerpt in keys.map(|key| self.excerpt([key])) {
            let length = excerpt.to_json().len();
            if bytes > 0 && bytes + length > bytes_max {
                bodies.push(std::mem::take(&mut part).to_json());
                bytes = 0;
            }
            part.merge(excerpt);
            bytes += length;
        }
        bodies.push(part.to_json());
        bodies
    }

    /// Takes the session expiry interval of MQTT 5: 0 ends the session with its connection, the largest value never.
    pub(crate) fn set_expiry(&mut self, seconds: u32) {
        self.is_clean = seconds == 0;
        self.expiry_seconds = Some(seconds).filter(|seconds| !matches!(*seconds, 0 | u32::MAX));
    }

    pub(crate) fn expires_at(&self) -> Option<Timestamp> {
        self.expires_at.map(Timestamp::from_nanos)
    }

    pub(crate) fn set_expires_at(&mut self, at: Option<Timestamp>) {
        self.expires_at = at.map(Timestamp::nanos);
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.subscriptions.keys().chain(self.shared_subscriptions.keys()).map(|key| &**key)
    }

    pub(crate) fn subscription(&self, key: &str) -> Option<SubscriptionOptions> {
        let qos = Qos::from_number(*self.subscriptions.get(key).or(self.shared_subscriptions.get(key))?)?;
        let StoredOptions { no_local, retain_as_published, identifier } =
            self.options.get(key).copied().unwrap_or_default();
        Some(SubscriptionOptions { qos, no_local, retain_as_published, identifier, ..SubscriptionOptions::default() })
    }

    pub(crate) fn consumer(&self, target: &Target<'_>) -> Option<&Consumer> {
        if target.group.is_some() { &self.shared_consumers } else { &self.consumers }
            .get(target.id.as_str())?
            .as_deref()
    }

    pub(crate) fn consumers(&self) -> impl Iterator<Item = &Consumer> {
        let of_subscriptions = self.consumers.values().chain(self.shared_consumers.values());
        std::iter::once(&self.releases).chain(of_subscriptions).filter_map(Option::as_deref)
    }

    /// Adds or changes a subscription.
    pub(super) fn subscribe(&mut self, key: &str, options: SubscriptionOptions, settings: &MqttOptions, rng: &mut Rng) {
        let is_shared = key.contains(GROUP_MARK);
        // All members of a group use its consumer, or a message would reach one with QoS 0 and another one.
        let is_stored = is_shared || options.qos.is_acknowledged();
        let missing: Vec<_> = targets(key).filter(|target| is_stored && self.consumer(target).is_none()).collect();
        let lacks_releases = options.qos == Qos::ExactlyOnce && self.releases.is_none();
        let hash = short_hash(&self.client_id);
        if lacks_releases {
            let names = [RELEASES_CONSUMER, RELEASES, RELEASE_DELIVERIES].map(|prefix| format!("{prefix}{hash}"));
            self.releases = Some(Box::new(Consumer::new(names, None, settings)));
        }
        let (subscriptions, consumers) = self.tables(is_shared);
        let was_stored = consumers.contains_key(key);
        for target in missing {
            let (name, inbox) = if is_shared {
                // Twice the length, so that no other filter can be found that has the same name.
                let name = short_hash(&target.id) + &short_hash(&format!(" {}", target.id));
                (format!("{SHARED_CONSUMER}{name}"), name)
            } else {
                (format!("{hash}_{}", rng.alphanumeric(ID_LENGTH)), rng.alphanumeric(ID_LENGTH))
            };
            let names = [name, format!("{MESSAGES}{}", target.subject), format!("{MESSAGE_DELIVERIES}{inbox}")];
            consumers.insert(target.id.into(), Some(Box::new(Consumer::new(names, target.group, settings))));
        }
        for target in targets(key).filter(|_| !is_stored) {
            consumers.remove(target.id.as_str());
        }
        subscriptions.insert(key.into(), options.qos as u8);
        self.stored_count = self.stored_count.saturating_sub(usize::from(was_stored)) + usize::from(is_stored);
        let SubscriptionOptions { no_local, retain_as_published, identifier, .. } = options;
        match (StoredOptions { no_local, retain_as_published, identifier }) {
            stored if stored == StoredOptions::default() => self.options.remove(key),
            stored => self.options.insert(key.to_owned(), stored),
        };
    }

    /// Completes a record of nats-server, which does not store every consumer that it creates, or one that
    /// [`Self::read`] has shortened.
    pub(crate) fn add_missing_consumers(&mut self, settings: &MqttOptions, rng: &mut Rng) {
        let acknowledged = self.subscriptions.iter().filter(|(_, qos)| **qos > 0);
        for key in acknowledged.chain(&self.shared_subscriptions).map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            if let Some(options) = self.subscription(&key) {
                self.subscribe(&key, options, settings, rng);
            }
        }
    }

    /// Removes a subscription; `false` if there was none.
    pub(crate) fn unsubscribe(&mut self, key: &str) -> bool {
        self.options.remove(key);
        let (subscriptions, consumers) = self.tables(key.contains(GROUP_MARK));
        let existed = subscriptions.remove(key).is_some();
        let was_stored = consumers.contains_key(key);
        for target in targets(key) {
            consumers.remove(target.id.as_str());
        }
        self.stored_count = self.stored_count.saturating_sub(usize::from(was_stored));
        existed
    }

    fn tables(&mut self, is_shared: bool) -> (&mut BTreeMap<Box<str>, u8>, &mut Consumers) {
        if is_shared {
            (&mut self.shared_subscriptions, &mut self.shared_consumers)
        } else {
            (&mut self.subscriptions, &mut self.consumers)
        }
    }
}

type Consumers = BTreeMap<Box<str>, Option<Box<Consumer>>>;

#[cfg(test)]
mod tests {
    use super::*;

    fn subscribe(record: &mut Record, key: &str, qos: Qos, rng: &mut Rng) {
        let options = SubscriptionOptions { qos, no_local: qos == Qos::AtMostOnce, ..SubscriptionOptions::default() };
        record.subscribe(key, options, &MqttOptions::default(), rng);
    }

    #[test]
    fn a_record_has_the_form_of_nats_server() {
        let (mut record, mut rng) = (Record { client_id: "sub1".to_owned(), ..Record::default() }, Rng::seeded(1));
        subscribe(&mut record, "a.>", Qos::ExactlyOnce, &mut rng);
        let json = serde_json::to_value(&record).unwrap();
        assert_eq!(json["subs"], serde_json::json!({"a.>": 2}));
        assert_eq!(json["cons"]["a fwc"]["filter_subject"], "$MQTT.msgs.a");
        assert_eq!(json["pubrel"]["durable_name"], "$MQTT_PUBREL_UH4PAlxE");
        assert_eq!(Record::read(json.to_string().as_bytes()).unwrap(), record);
        subscribe(&mut record, "a.>", Qos::AtMostOnce, &mut rng);
        subscribe(&mut record, "b.>", Qos::AtLeastOnce, &mut rng);
        assert_eq!(record.counts(), Counts { subscriptions: 2, stored: 1, consumers: 3 });
    }

    #[test]
    fn the_bytes_of_a_record_with_a_log_and_of_its_entries_stay() {
        let stored = br#"{"id":"c","subs":{"a":0},"log":7}"#;
        let entry = br#"{"subs":{"b":0},"removed":["a"]}"#;
        let mut record = Record::read(stored).unwrap();
        assert_eq!(record.log, Some(7));
        assert_eq!(record.to_json(), stored);
        record.apply(Record::read(entry).unwrap());
        assert_eq!(record.excerpt(["a", "b"]).to_json(), entry);
    }

    #[test]
    fn a_record_is_restored_from_its_parts_and_the_changes_after_them() {
        const BYTES_MAX: usize = 2000;
        let (mut record, mut rng) = (Record { client_id: "c".to_owned(), ..Record::default() }, Rng::seeded(1));
        let mut bodies = Vec::new();
        for round in 0..100 {
            let mut keys = std::collections::BTreeSet::new();
            for _ in 0..=rng.below(8) {
                let end = ["", ".>", " share:g", ".> share:g"][usize::try_from(rng.below(4)).unwrap()];
                let key = format!("{}{end}", rng.below(8));
                match rng.below(3) {
                    0 => _ = record.unsubscribe(&key),
                    1 => subscribe(&mut record, &key, Qos::AtMostOnce, &mut rng),
                    _ => subscribe(&mut record, &key, Qos::AtLeastOnce, &mut rng),
                }
                keys.insert(key);
            }
            if round % 10 == 0 {
                bodies = record.split(BYTES_MAX);
            } else {
                bodies.extend(record.spread(keys.iter().map(String::as_str), None, BYTES_MAX));
            }
            assert!(bodies.iter().all(|body| body.len() <= BYTES_MAX));
            let mut parts = bodies.iter().map(|body| Record::read(body).unwrap());
            let mut read = parts.next().unwrap();
            parts.for_each(|part| read.apply(part));
            assert_eq!(read, record, "{round}");
            assert_eq!(Record::read(&record.to_json()).unwrap().counts(), record.counts());
        }
    }

    #[test]
    fn a_record_is_read_without_what_no_server_writes() {
        let (mut record, mut rng) = (Record { client_id: "c".to_owned(), ..Record::default() }, Rng::seeded(1));
        let options = SubscriptionOptions { qos: Qos::ExactlyOnce, ..SubscriptionOptions::default() };
        for key in ["a.>", "b.> share:g"] {
            record.subscribe(key, options, &MqttOptions::default(), &mut rng);
        }
        let good = serde_json::to_value(&record).unwrap();
        let read = |json: &serde_json::Value| Record::read(json.to_string().as_bytes()).unwrap();
        assert_eq!(read(&good), record);
        for place in ["/pubrel", "/cons/a fwc", "/shared_cons/b.> share:g"] {
            for field in ["durable_name", "filter_subject", "deliver_subject", "deliver_group"] {
                let own = good.pointer(place).unwrap()[field].as_str().unwrap_or_default();
                for text in [format!("{own} x"), format!("{own}\r\n"), "secret.x".to_owned()] {
                    let mut json = good.clone();
                    json.pointer_mut(place).unwrap()[field] = text.into();
                    assert_eq!(read(&json).consumers().count(), 4, "{json}");
                }
            }
        }
        let subs = serde_json::json!({"a b": 1, "$MQTT.>": 0, "a share:g": 0});
        let shared = serde_json::json!({"a share:g\r\n": 1, "a share:": 1, "a": 1});
        assert_eq!(read(&serde_json::json!({"subs": subs, "shared_subs": shared})), Record::default());
    }
}
