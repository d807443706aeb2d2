//! SUBSCRIBE and UNSUBSCRIBE. The record and its consumers change first, then the NATS subscriptions.

use std::collections::BTreeSet;
use std::sync::Arc;

use monitor_api::{Symptom, without_quoted};
use protocol::ServerError;
use server_core::{Batch, ClientSession, LogLine};

use super::attached::{Attached, Task};
use super::{Refusal, trace};
use crate::codec::{Qos, Reason, RetainHandling, SubscriptionOptions, Version, encode};
use crate::names::{RESERVED, SHARE_PREFIX};
use crate::outgoing::{Rule, Source};
use crate::requests::NAK;
use crate::stored::record::{Record, subscription_key, targets};
use crate::{refusals, topic};

/// A SUBSCRIBE whose requests are running.
#[derive(Debug, Default)]
pub(super) struct Subscribing {
    id: u16,
    results: Vec<Result<Granted, Reason>>,
}

#[derive(Debug)]
struct Granted {
    key: String,
    qos: Qos,
    wants_retained: bool,
}

/// The key of the subscription to a topic filter, and whether it is shared.
fn key_of(filter: &str) -> Result<(String, bool), Reason> {
    let (group, filter) = match filter.strip_prefix(SHARE_PREFIX) {
        Some(rest) => {
            rest.split_once('/').map(|(group, filter)| (Some(group), filter)).ok_or(Reason::TopicFilterInvalid)?
        }
        None => (None, filter),
    };
    let subject = topic::filter_to_subject(filter)
        .filter(|_| group.is_none_or(topic::is_group))
        .ok_or(Reason::TopicFilterInvalid)?;
    if subject.starts_with(RESERVED) {
        return Err(Reason::NotAuthorized);
    }
    Ok((subscription_key(subject, group), group.is_some()))
}

/// Checks permissions and limits, for a subscription that brings the number of new NATS subscriptions to `added`.
fn check(batch: &Batch, client: &mut ClientSession, key: &str, added: usize) -> Result<(), Reason> {
    targets(key).try_for_each(|target| client.check_subscription(target.subject, target.group, added)).map_err(
        |error| {
            client.record_error(batch, &error);
            if error == ServerError::MaximumSubscriptionsExceeded {
                Reason::QuotaExceeded
            } else {
                Reason::NotAuthorized
            }
        },
    )
}

impl Attached {
    pub(super) fn handle_subscribe(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        id: u16,
        filters: &[(&str, SubscriptionOptions)],
    ) -> Result<(), Refusal> {
        trace(client.connection(), "<<-", "SUBSCRIBE", || {
            let filters: Vec<_> =
                filters.iter().map(|(filter, options)| format!("{filter} QoS={}", options.qos as u8)).collect();
            format!("[{}] pi={id}", filters.join(", "))
        });
        let settings = self.stored.requests.account.server.options();
        let found: Vec<_> = filters.iter().map(|(filter, options)| (key_of(filter), *options)).collect();
        if found.iter().any(|(found, options)| options.no_local && matches!(found, Ok((_, true)))) {
            return Err(Refusal::new(Reason::ProtocolError, "a shared subscription cannot have No Local"));
        }
        let keys: Vec<_> = found.iter().filter_map(|(found, _)| Some(found.as_ref().ok()?.0.clone())).collect();
        let old = self.stored.record.state_of(&keys);
        let mut results = Vec::new();
        let mut refusals = Vec::new();
        let mut added = 0;
        for (found, mut options) in found {
            if settings.mqtt.downgrades_qos2_subscribe {
                options.qos = options.qos.min(Qos::AtLeastOnce);
            }
            results.push(found.and_then(|(key, is_shared)| {
                // MQTT 5 has made options of what a bridge needs.
                options.no_local |= self.hello.is_bridge && !is_shared;
                options.retain_as_published |= self.hello.is_bridge;
                let is_new = self.stored.record.subscription(&key).is_none();
                let count = if is_new { targets(&key).count() } else { 0 };
                let outcome = match check(batch, client, &key, added + count) {
                    Ok(()) => self.stored.subscribe(&key, options, &mut batch.rng),
                    Err(Reason::QuotaExceeded) => Err("the client has reached max_subscriptions".to_owned()),
                    Err(reason) => return Err(reason),
                };
                if let Err(cause) = outcome {
                    refusals.push(format!("unable to subscribe to {key:?}: {cause}"));
                    return Err(Reason::QuotaExceeded);
                }
                added += count;
                let wants_retained = match options.retain_handling {
                    RetainHandling::Always => !is_shared,
                    RetainHandling::IfNew => !is_shared && is_new,
                    RetainHandling::Never => false,
                };
                Ok(Granted { key, qos: options.qos, wants_retained })
            }));
        }
        self.report_refusals(batch, client, refusals);
        self.store_changes(batch, client, &keys, &old);
        self.task = Task::Subscribing(Box::new(Subscribing { id, results }));
        Ok(())
    }

    /// Logs why subscriptions were refused, and notes them for monitoring. Many clients ignore the codes in SUBACK.
    pub(super) fn report_refusals(&self, batch: &mut Batch, client: &mut ClientSession, reasons: Vec<String>) {
        refusals::note(batch, &self.stored.requests, &self.hello.client_id, &reasons);
        for reason in reasons {
            client.connection().record(Symptom::MqttSubscriptionRefused, batch.now.mono, || without_quoted(&reason));
            client.log(LogLine::Error(reason));
        }
    }

    /// Takes back the subscriptions whose consumers are missing; if there are none, starts the others and sends SUBACK.
    pub(super) fn finish_subscribe(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        mut subscribing: Box<Subscribing>,
    ) -> Task {
        let refused = self.take_findings().refused;
        if !refused.is_empty() {
            self.report_refusals(batch, client, refused.iter().map(|(_, failure)| failure.to_string()).collect());
            let names: BTreeSet<_> = refused.iter().map(|(name, _)| name.as_str()).collect();
            let is_refused = |name: &str| names.contains(name);
            let keys: Vec<_> = subscribing.results.iter().flatten().map(|granted| granted.key.clone()).collect();
            let record = &mut self.stored.record;
            let old = record.state_of(&keys);
            let lacks_releases = record.releases.take_if(|config| is_refused(&config.durable_name)).is_some();
            for result in &mut subscribing.results {
                let Ok(Granted { key, qos, .. }) = result else { continue };
                let lacks_own = targets(key)
                    .filter_map(|target| old.consumer(&target))
                    .any(|config| is_refused(&config.durable_name));
                if lacks_own || (lacks_releases && *qos == Qos::ExactlyOnce) {
                    record.unsubscribe(key);
                    *result = Err(Reason::Unspecified);
                }
            }
            self.store_changes(batch, client, &keys, &old);
            return Task::Subscribing(subscribing);
        }
        self.outgoing.lock().pause();
        self.listen_for_releases(batch, client);
        for granted in subscribing.results.iter().flatten() {
            self.listen(batch, client, &granted.key, granted.wants_retained);
        }
        let results = subscribing
            .results
            .iter()
            .map(|result| result.as_ref().map(|granted| granted.qos).map_err(|reason| *reason));
        batch.append_protocol(client.connection(), &encode::subscribed(self.version(), subscribing.id, results));
        trace(client.connection(), "->>", "SUBACK", || format!("pi={}", subscribing.id));
        Task::Serving
    }

    pub(super) fn handle_unsubscribe(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        id: u16,
        filters: &[&str],
    ) {
        trace(client.connection(), "<<-", "UNSUBSCRIBE", || format!("[{}] pi={id}", filters.join(", ")));
        let found: Vec<_> = filters.iter().map(|filter| key_of(filter).map(|(key, _)| key)).collect();
        let keys: Vec<_> = found.iter().flatten().cloned().collect();
        let old = self.stored.record.state_of(&keys);
        let result = |key: &Result<String, Reason>| match key {
            Ok(key) if self.stored.record.unsubscribe(key) => Reason::Success,
            Ok(_) => Reason::NoSubscriptionExisted,
            Err(reason) => *reason,
        };
        let results: Vec<_> = found.iter().map(result).collect();
        self.store_changes(batch, client, &keys, &old);
        self.task = Task::Unsubscribing(encode::unsubscribed(self.version(), id, &results));
    }

    /// Stores the subscriptions with these keys, and stops listening to what the record has dropped. `old` is their
    /// [`Record::state_of`] before the change.
    fn store_changes(&mut self, batch: &mut Batch, client: &mut ClientSession, keys: &[String], old: &Record) {
        let new = self.stored.record.state_of(keys);
        if new == *old {
            return;
        }
        for (key, target) in keys.iter().flat_map(|key| targets(key).map(move |target| (key, target))) {
            if let Some(config) = old.consumer(&target).filter(|config| new.consumer(&target) != Some(config)) {
                client.unsubscribe(batch, &config.deliver_subject);
                let mut deliveries = self.outgoing.lock();
                deliveries.remove_source(&config.deliver_subject);
                // In MQTT 5, they count towards the client's limit until it acknowledges them.
                deliveries.in_flight.forget(&config.durable_name, self.hello.limits.version == Version::V5);
                deliveries.order.forget(&config.durable_name);
                let shared = deliveries.drop_held(&target.id);
                drop(deliveries);
                for subject in &shared {
                    self.stored.requests.acknowledge(batch, subject, None, NAK);
                }
            }
            match new.subscription(key) {
                None => {
                    client.unsubscribe(batch, &target.id);
                    self.outgoing.lock().remove_source(&target.id);
                    self.retained.cancel(&target.id);
                }
                // From now on, all messages come on the subject itself.
                Some(options) if new.consumer(&target).is_none() => {
                    self.outgoing.lock().add_source(&target.id, Source::Live(Arc::new(Rule::new(&target, options))));
                }
                Some(_) => {}
            }
        }
        self.stored.change(keys, [old, &new], batch.now.mono);
    }

    /// Starts the subscriptions of a resumed session. Those that are no longer permitted stay in its record.
    pub(super) fn restore_subscriptions(&mut self, batch: &mut Batch, client: &mut ClientSession) {
        self.listen_for_releases(batch, client);
        for key in self.stored.record.keys().map(str::to_owned).collect::<Vec<_>>() {
            if check(batch, client, &key, targets(&key).count()).is_ok() {
                self.listen(batch, client, &key, false);
            }
        }
    }

    fn listen_for_releases(&self, batch: &mut Batch, client: &mut ClientSession) {
        if let Some(config) = &self.stored.record.releases {
            self.outgoing.lock().add_source(&config.deliver_subject, Source::Releases);
            client.subscribe_unchecked(batch, &config.deliver_subject, None);
        }
    }

    fn listen(&mut self, batch: &mut Batch, client: &mut ClientSession, key: &str, wants_retained: bool) {
        let Some(options) = self.stored.record.subscription(key) else { return };
        let queue = self.shared.start(key, &self.stored, batch.now.mono);
        for target in targets(key) {
            let rule = Arc::new(Rule::new(&target, options));
            self.outgoing.lock().add_source(&target.id, Source::Live(Arc::clone(&rule)));
            client.subscribe(batch, target.subject, queue.as_deref(), &target.id);
            if let Some(config) = self.stored.record.consumer(&target) {
                self.outgoing.lock().add_source(&config.deliver_subject, Source::Stored(Arc::clone(&rule)));
                client.subscribe_unchecked(batch, &config.deliver_subject, target.group);
            }
            if wants_retained {
                self.retained.start(rule);
            }
        }
    }
}
