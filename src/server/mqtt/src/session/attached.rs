//! A client that has logged in, with its stored session: packets, responses and deadlines.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::short_hash;
use monitor_api::{Symptom, without_quoted};
use protocol::{ClosedReason, Word};
use server_core::{Batch, ClientSession, LogLine};

use super::connect::Hello;
use super::publish::{Topics, Workspace};
use super::releases::Releases;
use super::shared::SharedSubscriptions;
use super::subscribe::Subscribing;
use super::{Refusal, trace};
use crate::account_sessions::AccountSessions;
use crate::codec::{AckKind, Packet, Qos, Reason, Version, encode};
use crate::directory::SavedSessionState;
use crate::election::ElectionWait;
use crate::mailbox::{Mail, Reader};
use crate::offline::{Claims, Duty, HolderCheck, Offline, OfflineSession};
use crate::offline_memory::{Kept, Reservation};
use crate::outgoing::{Outgoing, Received};
use crate::requests::{Error, NAK, Purpose, REPEAT_PAUSE, Requests, Response};
use crate::retained::RetainedScans;
use crate::stored::loads::Loads;
use crate::stored::publications::{Publications, Receipt};
use crate::stored::{Failure, Findings, StoredSession};

/// A delivery of a shared subscription that has waited this long is offered to the whole group again.
const SHARED_WAIT_MAX: Duration = Duration::from_secs(1);

/// How often a login starts over because another server has changed the record meanwhile.
const RELOADS_MAX: u8 = 8;

/// What the session is in the middle of. Without a deadline of its own, a task continues when the requests have ended.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Starting` | the client ID is free, is held, or was just taken over | `Loading`, `Claiming`, `Flapping` |
/// | `Flapping` | the pause ends, and the other client has left | as from `Starting` |
/// | `Claiming` | the last holder has ended | `Loading` |
/// | `Loading` | the record is loaded | `LoadingLog` |
/// | `LoadingLog` | its log is loaded, or it has none | `Saving` |
/// | `Saving` | the record is stored | `Resuming` |
/// | `LoadingLog`, `Saving` | another server has changed the record, at most 8 times | `Loading` |
/// | `Resuming` | the consumers are resumed; CONNACK is sent | `Reclaiming` with claimed deliveries, or `Serving` |
/// | `Serving` | SUBSCRIBE, UNSUBSCRIBE | `Subscribing`, `Unsubscribing` |
/// | `Serving` | a packet, or the end of the input, could overtake a PUBREL | `Releasing` |
/// | `Serving` | a packet could overtake earlier messages | `Draining` |
/// | `Serving` | the stream of a packet has no leader | `Electing`, then `Draining` |
/// | `Serving` | deliveries were lost or dropped | `Restarting` |
/// | `Serving` | the session's last server has handed over claims | `Reclaiming` |
/// | any other after CONNACK | its requests have ended | `Serving` |
///
/// The connection ends if `Claiming` times out, or if the other client is still connected after `Flapping`.
#[derive(Debug)]
pub(super) enum Task {
    Starting,
    /// The client ID has just been taken over.
    Flapping(Moment),
    /// The last holder of the client ID has not ended.
    Claiming(Moment),
    Loading,
    LoadingLog,
    Saving {
        is_present: bool,
    },
    Resuming {
        is_present: bool,
    },
    /// The only task in which packets are handled.
    Serving,
    /// The next packet waits until the earlier ones are stored.
    Draining,
    /// The next packet is tried again at this time, because its stream has no leader.
    Electing(Moment),
    Subscribing(Box<Subscribing>),
    /// This UNSUBACK is sent when the record is stored.
    Unsubscribing(Vec<u8>),
    /// The next packet waits until the messages of the earlier PUBRELs are loaded and published.
    Releasing,
    /// The consumers with these deliver subjects start over, because deliveries were dropped.
    Restarting(Vec<String>),
    /// The claimed deliveries of an earlier connection are repeated, from the last one here. Its message is being loaded.
    Reclaiming(Vec<Box<[u8]>>),
}

/// Whether a packet has been handled, or has to be decoded again later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Taken {
    Yes,
    Later,
}

/// Why the connection ends, as far as its will and its successor are concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Unknown,
    Disconnect,
    TakenOver {
        is_clean: bool,
    },
    /// The session has gone to another connection, and this one only publishes what has waited for its rate. A successor on
    /// this server waits for that.
    Backlog {
        is_awaited: bool,
    },
}

#[derive(Debug)]
pub(super) struct Attached {
    pub(super) hello: Hello,
    pub(super) task: Task,
    pub(super) stored: StoredSession,
    pub(super) loads: Loads,
    pub(super) publications: Publications,
    pub(super) outgoing: Arc<Outgoing>,
    pub(super) retained: RetainedScans,
    pub(super) topics: Topics,
    /// What happens to the stored session at the end.
    pub(super) duty: Duty,
    pub(super) shared: SharedSubscriptions,
    releases: Releases,
    reloads: u8,
    /// When the consumers of a resumed session must have repeated its messages.
    redelivery_check_at: Option<Moment>,
    /// When waiting deliveries are looked at.
    held_check_at: Option<Moment>,
    last_input: Moment,
    election: ElectionWait,
    ending: Ending,
}

impl Attached {
    pub(super) fn new(batch: &mut Batch, client: &ClientSession, account: Arc<AccountSessions>, hello: Hello) -> Self {
        let connection = client.connection();
        let requests = Requests::new(batch, account, Reader::Connection(Arc::downgrade(connection)));
        let hash = short_hash(&hello.client_id);
        let is_in_cluster = requests.account.may_lose_requests;
        let outgoing = Arc::new(Outgoing::new(hello.limits, Arc::clone(&requests.mailbox), &hash, is_in_cluster));
        connection.set_translator(Arc::<Outgoing>::clone(&outgoing));
        let mut publications = Publications::new(hello.limits.version, client.user_name());
        publications.names_sender |= hello.is_bridge;
        Self {
            loads: Loads::new(requests.account.server.releases.clone(), is_in_cluster.then_some(REPEAT_PAUSE)),
            publications,
            hello,
            task: Task::Starting,
            stored: StoredSession::new(requests, hash),
            outgoing,
            retained: RetainedScans::default(),
            topics: Topics::default(),
            duty: Duty::None,
            shared: SharedSubscriptions::default(),
            releases: Releases::default(),
            reloads: 0,
            redelivery_check_at: None,
            held_check_at: None,
            last_input: batch.now.mono,
            election: ElectionWait::default(),
            ending: Ending::Unknown,
        }
    }

    /// Gives the session to its successor, and continues without one.
    pub(super) fn keep_only_backlog(&mut self, batch: &mut Batch, client: &mut ClientSession) {
        let account = Arc::clone(&self.stored.requests.account);
        let backlog = Self {
            task: Task::Serving,
            topics: std::mem::take(&mut self.topics),
            ending: Ending::Backlog { is_awaited: !self.stored.is_superseded() },
            ..Self::new(batch, client, account, self.hello.for_backlog())
        };
        client.remove_all_subscriptions(batch);
        std::mem::replace(self, backlog).detach(batch, client, ClosedReason::DuplicateClientId);
    }

    pub(super) fn is_backlog(&self) -> bool {
        matches!(self.ending, Ending::Backlog { .. })
    }

    #[inline]
    pub(super) fn takes_packets(&self) -> bool {
        matches!(self.task, Task::Serving) && !self.publications.is_full() && !self.retained.is_reading()
    }

    /// Whether CONNACK has been sent.
    pub(super) fn is_connected(&self) -> bool {
        matches!(
            self.task,
            Task::Serving
                | Task::Draining
                | Task::Electing(_)
                | Task::Subscribing(_)
                | Task::Unsubscribing(_)
                | Task::Releasing
                | Task::Restarting(_)
                | Task::Reclaiming(_)
        )
    }

    pub(super) fn version(&self) -> Version {
        self.hello.limits.version
    }

    pub(super) fn record_input(&mut self, now: Moment) {
        self.last_input = now;
    }

    /// One and a half times the keep alive after the last bytes. Time in which the session reads nothing does not count.
    fn silence_deadline(&self) -> Option<Moment> {
        let seconds = Some(self.hello.keep_alive_seconds).filter(|seconds| *seconds > 0 && self.takes_packets())?;
        Some(self.last_input + Duration::from_millis(u64::from(seconds) * 1500))
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let of_task =
            if let Task::Flapping(at) | Task::Claiming(at) | Task::Electing(at) = self.task { Some(at) } else { None };
        let of_requests =
            [self.stored.deadline(), self.publications.deadline(), self.retained.deadline(), self.releases.deadline()];
        of_requests
            .into_iter()
            .chain([
                of_task,
                self.loads.deadline(),
                self.stored.log.deadline(),
                self.held_check_at,
                self.redelivery_check_at,
                self.shared.deadline(),
                self.silence_deadline(),
            ])
            .flatten()
            .min()
    }

    #[inline]
    pub(super) fn handle_packet(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        workspace: &mut Workspace,
        mut packet: Packet<'_>,
    ) -> Result<Taken, Refusal> {
        if let Ending::Backlog { is_awaited } = self.ending {
            // All else needs the session. The client repeats a message with QoS 1 or 2, because it was not acknowledged.
            let Packet::Publish(publish) = &mut packet else { return Ok(Taken::Yes) };
            if publish.qos.is_acknowledged() {
                return Ok(Taken::Yes);
            }
            // A successor on another server may have retained a newer message.
            publish.is_retained &= is_awaited;
        }
        if !self.loads.is_empty() && !self.may_overtake_releases(&packet) {
            // A takeover meanwhile must know that the client has left.
            if let Packet::Disconnect { keeps_will, session_expiry } = packet {
                self.record_disconnect(keeps_will, session_expiry)?;
            }
            self.task = Task::Releasing;
            return Ok(Taken::Later);
        }
        if let Some(at) = self.election.check(&packet, &self.stored.requests.account, batch.now.mono) {
            self.task = Task::Electing(at);
            return Ok(Taken::Later);
        }
        if let Packet::Publish(publish) = &packet {
            // Earlier messages may have been lost with a leader, and are about to be sent again. This one would be
            // stored before them: subscribers would see them out of order, and an older retained message would replace
            // a newer one.
            if (publish.qos.is_acknowledged() || publish.is_retained)
                && self.publications.could_be_overtaken(&self.stored.requests.account)
            {
                self.task = Task::Draining;
                return Ok(Taken::Later);
            }
            // Live subscribers would receive it before the released messages that wait.
            if publish.qos != Qos::ExactlyOnce && !self.publications.resumed.is_empty() {
                self.task = Task::Draining;
                return Ok(Taken::Later);
            }
            if client.throttle.is_on() && !client.throttle.admits(publish.charged_size(), batch.now.mono) {
                return Ok(Taken::Later);
            }
            return self.handle_publish(batch, client, workspace, publish).map(|()| Taken::Yes);
        }
        workspace.deliver(batch, client);
        if let Packet::Disconnect { keeps_will, session_expiry } = packet {
            self.record_disconnect(keeps_will, session_expiry)?;
        }
        // Other packets wait until the earlier messages are stored. A DISCONNECT would end the connection before their
        // acknowledgements, and a SUBSCRIBE could miss a retained message that the client has just published.
        if !matches!(packet, Packet::Ack { .. } | Packet::Ping) && !self.publications.is_empty() {
            self.task = Task::Draining;
            return Ok(Taken::Later);
        }
        match packet {
            Packet::Ack { kind, id, is_refusal } => {
                trace(client.connection(), "<<-", kind.name(), || format!("pi={id}"));
                self.handle_ack(batch, client, kind, id, is_refusal);
            }
            Packet::Subscribe { id, filters } => self.handle_subscribe(batch, client, id, &filters)?,
            Packet::Unsubscribe { id, filters } => self.handle_unsubscribe(batch, client, id, &filters),
            Packet::Ping => {
                trace(client.connection(), "<<-", "PINGREQ", String::new);
                self.publications.respond(Receipt::Ping);
            }
            Packet::Disconnect { .. } => {
                trace(client.connection(), "<<-", "DISCONNECT", String::new);
                client.close(ClosedReason::ClientClosed);
            }
            // The decoder returns no second CONNECT.
            Packet::Connect(_) | Packet::Publish(_) => {}
        }
        Ok(Taken::Yes)
    }

    /// Whether a packet may be handled while the messages of earlier PUBRELs are being loaded. It must show nothing to subscribers.
    fn may_overtake_releases(&self, packet: &Packet<'_>) -> bool {
        match packet {
            Packet::Publish(publish) => publish.qos == Qos::ExactlyOnce && !self.loads.contains(publish.id),
            Packet::Ack { kind, .. } => *kind != AckKind::Released || self.loads.has_room(),
            Packet::Subscribe { .. }
            | Packet::Unsubscribe { .. }
            | Packet::Ping
            | Packet::Disconnect { .. }
            | Packet::Connect(_) => false,
        }
    }

    /// Returns whether the end of the input has to wait. A clean session would discard the messages that are being loaded.
    pub(super) fn delay_end(&mut self) -> bool {
        let waits = !self.loads.is_empty() && matches!(self.task, Task::Serving);
        if waits {
            self.task = Task::Releasing;
        }
        waits
    }

    fn record_disconnect(&mut self, keeps_will: bool, session_expiry: Option<u32>) -> Result<(), Refusal> {
        if let Some(seconds) = session_expiry {
            if seconds > 0 && self.stored.record.is_clean {
                return Err(Refusal::new(
                    Reason::ProtocolError,
                    "DISCONNECT cannot extend a session expiry interval of 0",
                ));
            }
            self.stored.record.set_expiry(seconds);
            self.duty = Duty::Close { is_changed: true };
        }
        self.hello.will.take_if(|_| !keeps_will);
        self.ending = Ending::Disconnect;
        Ok(())
    }

    fn handle_ack(&mut self, batch: &mut Batch, client: &mut ClientSession, kind: AckKind, id: u16, is_refusal: bool) {
        let settled = match kind {
            AckKind::Released => return self.handle_release(batch, client, id),
            AckKind::Received if !is_refusal => return self.handle_received(batch, client, id),
            AckKind::Acknowledged | AckKind::Received => self.outgoing.lock().in_flight.remove(id),
            AckKind::Complete => self.outgoing.lock().in_flight.complete(id),
        };
        if let Some(subject) = settled {
            self.stored.requests.acknowledge(batch, &subject, None, b"");
        }
    }

    /// PUBREC: stores a PUBREL, which comes back from its consumer.
    ///
    /// The client keeps the packet ID until the PUBREL comes, and takes another message with that ID for a repetition.
    /// A PUBREL that existed only in memory would be lost in a restart, and the client would drop that later message.
    fn handle_received(&mut self, batch: &mut Batch, client: &ClientSession, id: u16) {
        let received = self.outgoing.lock().in_flight.handle_received(id);
        match received {
            Received::Store(ack) => self.releases.store(batch, &self.stored, id, &ack),
            Received::Wait => {}
            Received::Repeat => self.write_release(batch, client, id, Reason::Success),
            Received::Unknown => self.write_release(batch, client, id, Reason::PacketIdNotFound),
        }
    }

    fn send_releases(&mut self, batch: &mut Batch, client: &ClientSession) {
        while let Some(id) = self.releases.pop_ready() {
            let was_sent = self.outgoing.lock().in_flight.record_release_sent(id);
            if was_sent.is_some_and(|was_sent| !was_sent || self.version() == Version::V3) {
                self.write_release(batch, client, id, Reason::Success);
            }
        }
    }

    fn write_release(&self, batch: &mut Batch, client: &ClientSession, id: u16, reason: Reason) {
        let mut packet = Vec::new();
        encode::ack(&mut packet, self.version(), AckKind::Released, id, reason);
        batch.append_protocol(client.connection(), &packet);
        trace(client.connection(), "->>", "PUBREL", || format!("pi={id}"));
    }

    /// Handles all mail, also after the first that ends the connection.
    pub(super) fn handle_mail(&mut self, batch: &mut Batch, client: &mut ClientSession) -> Result<(), Refusal> {
        let mut result = Ok(());
        let mail = self.stored.requests.take_mail();
        if !mail.is_empty() && !self.takes_packets() {
            self.last_input = batch.now.mono;
        }
        for mail in mail {
            result = result.and(match mail {
                Mail::Response(response) => self.handle_response(batch, client, response),
                Mail::Granted => {
                    self.task = self.load();
                    Ok(())
                }
                Mail::TakenOver { is_clean } => self.yield_session(client, is_clean, "another connection"),
                Mail::StoredElsewhere(seq, successor) => {
                    self.stored.record_stored_elsewhere(seq, successor);
                    Ok(())
                }
                Mail::Held | Mail::Copied => Ok(()),
                Mail::Settled(subject) => {
                    self.stored.requests.acknowledge(batch, &subject, None, b"");
                    Ok(())
                }
                Mail::Returned(subject) => {
                    self.stored.requests.acknowledge(batch, &subject, None, NAK);
                    Ok(())
                }
                Mail::Release(id) => {
                    self.releases.handle_delivered(batch, &self.stored, &self.outgoing, id);
                    Ok(())
                }
            });
        }
        result
    }

    fn yield_session(&mut self, client: &mut ClientSession, is_clean: bool, successor: &str) -> Result<(), Refusal> {
        let has_left = self.ending == Ending::Disconnect;
        self.ending = if has_left && self.hello.will.is_none() { self.ending } else { Ending::TakenOver { is_clean } };
        if has_left {
            client.close(ClosedReason::ClientClosed);
            return Ok(());
        }
        let text = format!("{successor} has taken over the client ID");
        Err(Refusal { reason: Reason::SessionTakenOver, closed: ClosedReason::DuplicateClientId, text })
    }

    fn handle_response(
        &mut self,
        batch: &mut Batch,
        client: &mut ClientSession,
        response: Response,
    ) -> Result<(), Refusal> {
        let requests = &self.stored.requests;
        match response.tag.purpose {
            Purpose::Step => match self.stored.handle_response(&response, batch.now.mono) {
                Err(Failure { source: Error::Conflict, .. })
                    if matches!(self.task, Task::LoadingLog | Task::Saving { .. }) && self.reloads < RELOADS_MAX =>
                {
                    self.reloads += 1;
                    self.task = self.load();
                }
                Err(Failure { source: Error::Conflict, .. }) if self.stored.is_superseded() => {}
                result => result?,
            },
            Purpose::Message | Purpose::Retained | Purpose::Unreleased | Purpose::Deletion => {
                match self.publications.handle_response(batch, requests, &response) {
                    Some(problem) if problem.is_fatal => return Err(problem.failure.into()),
                    Some(problem) => {
                        let text = problem.failure.to_string();
                        client.connection().record(Symptom::MqttNotStored, batch.now.mono, || without_quoted(&text));
                        client.log(LogLine::Error(text));
                    }
                    None => {}
                }
            }
            Purpose::Load => self.stored.handle_unreleased(&mut self.loads, &response, batch.now.mono)?,
            Purpose::Release => self.releases.handle_stored(&response, &self.stored)?,
            Purpose::Confirmation => self.releases.handle_confirmed(&response, &self.stored),
            Purpose::Claim => self.shared.handle_claim(batch, &response, &self.stored, &self.outgoing),
            Purpose::Page => log_scan(client, self.retained.handle_response(response, requests, batch.now.mono)),
        }
        Ok(())
    }

    pub(super) fn handle_deadline(&mut self, batch: &mut Batch, client: &mut ClientSession) -> Result<(), Refusal> {
        let now = batch.now.mono;
        self.stored.check_deadline(now)?;
        if self.stored.log.deadline().is_some_and(|at| at <= now) {
            self.stored.save_all();
        }
        self.publications.check_deadline(batch, &self.stored.requests)?;
        self.stored.check_gets(batch, &mut self.loads)?;
        self.releases.check_deadline(batch, &self.stored, &self.outgoing)?;
        self.shared.check_deadline(batch, client, &self.stored, &self.outgoing);
        log_scan(client, self.retained.check_deadline(batch, &self.stored.requests));
        if self.redelivery_check_at.take_if(|at| *at <= now).is_some() {
            self.outgoing.lock().check_redeliveries();
        }
        if self.retained.is_empty() {
            self.outgoing.lock().release_memory();
        }
        if matches!(self.task, Task::Flapping(at) if at <= now) {
            self.task = self.end_flapping(batch)?;
        }
        if matches!(self.task, Task::Electing(at) if at <= now) {
            // Earlier messages may have been lost with the old leader, and must not be overtaken.
            self.task = Task::Draining;
            self.last_input = now;
        }
        if matches!(self.task, Task::Claiming(at) if at <= now) {
            return Err(Failure { action: "take over the session".to_owned(), source: Error::Timeout }.into());
        }
        if self.silence_deadline().is_some_and(|at| at <= now) {
            // Observed: nats-server 2.15.1 reports a read error.
            let text = "the keep alive has passed without a packet".to_owned();
            return Err(Refusal { reason: Reason::KeepAliveTimeout, closed: ClosedReason::ReadError, text });
        }
        Ok(())
    }

    /// Sends what is due, and continues the task if its requests have ended.
    pub(super) fn advance(&mut self, batch: &mut Batch, client: &mut ClientSession) -> Result<(), Refusal> {
        self.publications.advance_copies(batch, &self.stored.requests);
        if self.stored.is_superseded() && self.duty != Duty::None {
            self.send_receipts(batch, client);
            // The new connection may have published already, and the will must not follow that.
            self.duty = Duty::None;
            self.hello.will = None;
            return self.yield_session(client, false, "a connection to another server");
        }
        self.finish_releases(batch, client);
        self.send_receipts(batch, client);
        while self.stored.is_idle() && self.continue_task(batch, client)? {}
        self.stored.advance(batch);
        if !self.is_connected() {
            return Ok(());
        }
        self.send_receipts(batch, client);
        self.send_releases(batch, client);
        let requests = &self.stored.requests;
        let connection = client.connection();
        let settings = requests.account.server.options();
        self.outgoing.lock().window = self.hello.limits.receive_max.min(settings.mqtt.ack_pending_max).into();
        self.retained.advance(batch, requests, &self.outgoing, connection);
        let mut deliveries = self.outgoing.lock();
        let mut returned = Vec::new();
        let ends_pause = self.retained.is_empty() && !matches!(self.task, Task::Reclaiming(_));
        let retry_at = deliveries.advance(batch, connection, ends_pause);
        let mut return_at =
            deliveries.shared_held_since().map(|since| since + SHARED_WAIT_MAX.min(settings.mqtt.ack_wait / 2));
        if return_at.take_if(|at| *at <= batch.now.mono).is_some() {
            returned = deliveries.drop_shared_held();
        }
        let needs_restart = deliveries.needs_restart();
        drop(deliveries);
        self.held_check_at = retry_at.into_iter().chain(return_at).min();
        for subject in &returned {
            requests.acknowledge(batch, subject, None, NAK);
        }
        if needs_restart && matches!(self.task, Task::Serving) {
            self.restart_consumers(batch, client);
            return self.advance(batch, client);
        }
        Ok(())
    }

    /// Stops listening to the session's own consumers and resumes them, so that no newer message precedes a dropped one.
    fn restart_consumers(&mut self, batch: &mut Batch, client: &mut ClientSession) {
        let own = self.stored.record.consumers().filter(|config| config.deliver_group.is_empty());
        let subjects: Vec<_> = own
            .map(|config| config.deliver_subject.clone())
            .filter(|subject| self.outgoing.lock().has_source(subject))
            .collect();
        for subject in &subjects {
            client.unsubscribe(batch, subject);
        }
        self.stored.resume();
        self.task = Task::Restarting(subjects);
    }

    /// Takes what the steps have found out, and follows the deliveries of the consumers from there.
    pub(super) fn take_findings(&mut self) -> Findings {
        let findings = self.stored.take_findings();
        let is_remote = self.stored.requests.account.location.is_remote;
        for position in &findings.positions {
            self.outgoing.lock().order.expect(position, is_remote);
        }
        findings
    }

    fn load_claimed(&mut self, claimed: Vec<Box<[u8]>>) -> Task {
        let Some(ack) = claimed.last().and_then(|ack| parse_ack(ack)) else { return Task::Serving };
        self.stored.load_message(ack.stream_seq);
        Task::Reclaiming(claimed)
    }

    fn repeat_claimed(&mut self, batch: &mut Batch, client: &ClientSession, ack: &[u8]) {
        let message = self.stored.take_findings().message;
        let name = parse_ack(ack).map(|ack| ack.consumer);
        let config = self.stored.record.consumers().find(|config| Some(config.durable_name.as_str()) == name);
        let loaded = config.map(|config| config.deliver_subject.as_str()).zip(message.as_ref());
        self.outgoing.lock().repeat_claimed(batch, client.connection(), ack, loaded);
    }

    /// Takes the next step of the task; `false` if it has none now.
    fn continue_task(&mut self, batch: &mut Batch, client: &mut ClientSession) -> Result<bool, Refusal> {
        self.task = match &mut self.task {
            Task::Flapping(_) | Task::Claiming(_) | Task::Electing(_) => return Ok(false),
            Task::Serving => {
                let mut claimed = self.shared.take_handed_over();
                if claimed.is_empty() {
                    return Ok(false);
                }
                claimed.reverse();
                self.load_claimed(claimed)
            }
            Task::Draining if !self.publications.is_empty() => return Ok(false),
            Task::Releasing if !self.loads.is_empty() => return Ok(false),
            Task::Draining | Task::Releasing => Task::Serving,
            Task::Starting => self.claim(batch)?,
            Task::Loading => self.read_record(batch, client)?,
            Task::LoadingLog => self.open(batch),
            &mut Task::Saving { is_present } => {
                self.stored.resume();
                Task::Resuming { is_present }
            }
            &mut Task::Resuming { is_present } => {
                // The redeliveries may go to the session's last server, if that has not closed its connection yet.
                let may_miss = is_present && self.stored.requests.account.may_lose_requests;
                self.redelivery_check_at = may_miss.then(|| batch.now.mono + REPEAT_PAUSE);
                self.accept(batch, client, is_present);
                let mut claimed = self.outgoing.lock().in_flight.claimed();
                claimed.reverse();
                self.load_claimed(claimed)
            }
            Task::Reclaiming(claimed) => {
                let mut claimed = std::mem::take(claimed);
                if let Some(ack) = claimed.pop() {
                    self.repeat_claimed(batch, client, &ack);
                }
                self.load_claimed(claimed)
            }
            Task::Subscribing(subscribing) => {
                let subscribing = std::mem::take(subscribing);
                self.finish_subscribe(batch, client, subscribing)
            }
            Task::Unsubscribing(packet) => {
                batch.append_protocol(client.connection(), packet);
                trace(client.connection(), "->>", "UNSUBACK", String::new);
                self.stored.take_findings();
                Task::Serving
            }
            Task::Restarting(subjects) => {
                let subjects = std::mem::take(subjects);
                self.take_findings();
                self.outgoing.lock().end_dropping();
                for subject in &subjects {
                    client.subscribe_unchecked(batch, subject, None);
                }
                Task::Serving
            }
        };
        Ok(true)
    }

    pub(super) fn send_receipts(&mut self, batch: &mut Batch, client: &ClientSession) {
        if self.publications.is_empty() {
            return;
        }
        let mut packets = batch.pool.take();
        let connection = client.connection();
        self.publications.write_receipts(&mut packets, |receipt| match receipt {
            Receipt::None => {}
            Receipt::Ack(kind, id, _) => trace(connection, "->>", kind.name(), || format!("pi={id}")),
            Receipt::Ping => trace(connection, "->>", "PINGRESP", String::new),
        });
        if !packets.is_empty() && !self.is_backlog() {
            batch.append_protocol(connection, &packets);
        }
        batch.pool.put(packets);
    }

    /// Hands the stored session and the will over to the account.
    pub(super) fn detach(mut self, batch: &mut Batch, client: &mut ClientSession, closed: ClosedReason) {
        self.send_receipts(batch, client);
        self.publications.end_repeats();
        let (in_flight, shared) = self.outgoing.lock().close();
        for subject in &shared {
            self.stored.requests.acknowledge(batch, subject, None, NAK);
        }
        let was_replaced = matches!(self.ending, Ending::TakenOver { .. });
        // Observed: nats-server 2.15.1 drops the will in a takeover. MQTT 5 has the will delay for that.
        let has_will = self.is_connected() && !(was_replaced && self.version() == Version::V3);
        let record = &self.stored.record;
        let now = batch.now.mono;
        let lifetime = if record.is_clean { 0 } else { record.expiry_seconds.unwrap_or(u32::MAX) };
        let will = self.hello.will.filter(|_| has_will).and_then(|mut will| {
            will.subject = super::publish::admit(batch, client, Word::new(&will.subject)?, Word::EMPTY).ok()?.to_vec();
            will.grant = client.grant().filter(|_| will.reservation.is_some()).cloned().map(Box::new);
            Some((now + will.delay.min(Duration::from_secs(lifetime.into())), will))
        });
        // Without its packet IDs, a session continues as after a restart of the server.
        let is_needed = self.duty != Duty::None || self.stored.is_superseded();
        let in_flight = in_flight.filter(|_| is_needed).and_then(|mut in_flight| {
            let account = &self.stored.requests.account;
            in_flight.reservation = Some(Reservation::new(account, Kept::PacketIds, in_flight.len_bytes())?);
            Some(in_flight)
        });
        let claims = in_flight.as_ref().and_then(|in_flight| {
            let server = &self.stored.requests.account.server;
            Claims::new(in_flight.claimed(), Duration::from_secs(lifetime.into()), server.options().mqtt.ack_wait, now)
        });
        let saved_state = SavedSessionState { in_flight, expiry: None, was_replaced };
        // A server that stops cannot wait for a response.
        let checks_holder = self.stored.requests.account.may_lose_requests && closed != ClosedReason::ServerShutdown;
        let holder_check = if checks_holder { HolderCheck::Due } else { HolderCheck::None };
        let mut offline = Offline {
            stored: self.stored,
            publications: self.publications,
            will,
            is_will_stored: false,
            is_awaited: false,
            claims,
            holder_check,
            duty: self.duty,
            saved_state,
        };
        if let Ending::TakenOver { is_clean } = self.ending {
            offline.handle_takeover(batch, is_clean);
        }
        OfflineSession::start(batch, offline);
    }
}

fn parse_ack(subject: &[u8]) -> Option<AckSubject<'_>> {
    AckSubject::parse(std::str::from_utf8(subject).ok()?)
}

/// A subscription continues without its retained messages if they cannot be read.
fn log_scan(client: &mut ClientSession, result: Result<(), Error>) {
    if let Err(error) = result {
        client.log(LogLine::Error(format!("unable to read retained messages: {error}")));
    }
}
