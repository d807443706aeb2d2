//! CONNECT: what the client asks for, and the stored session that it gets.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use options::MqttOptions;
use protocol::ClosedReason;
use server_core::{Batch, ClientSession, LogLine};

use super::attached::{Attached, Task};
use super::{Refusal, trace};
use crate::account_sessions::AccountSessions;
use crate::codec::{Connect, Publish, Qos, Reason, Version, as_text, encode, property};
use crate::directory::{Claim, FLAPPING_PAUSE};
use crate::names::ID_LENGTH;
use crate::offline::{Duty, OfflineSession, Will};
use crate::offline_memory::{Kept, Reservation};
use crate::outgoing::{ALIASES_MAX, InFlight, Limits};
use crate::stored::publications::IN_PROGRESS_MAX;
use crate::stored::record::Record;
use crate::{properties, topic};

/// For how many request timeouts a client waits until the last holder of its ID has ended.
const CLAIM_TIMEOUTS: u32 = 4;

/// What `max_payload` has to leave for the headers that the server adds, and for the names of those that properties become.
const ADDED_HEADER_BYTES: usize = 512;

/// The server's Maximum Packet Size.
pub(super) fn announced_size(payload_max: usize) -> usize {
    payload_max.saturating_sub(ADDED_HEADER_BYTES).max(payload_max / 2).max(1)
}

/// A client ID becomes a part of subjects and of log lines.
pub(crate) fn is_valid_client_id(id: &str) -> bool {
    (1..=32 * 1024).contains(&id.len()) && !id.bytes().any(|byte| byte.is_ascii_control())
}

/// A checked CONNECT, without the credentials.
#[derive(Debug)]
pub(super) struct Hello {
    pub(super) client_id: String,
    pub(super) is_bridge: bool,
    pub(super) limits: Limits,
    pub(super) keep_alive_seconds: u16,
    pub(super) will: Option<Box<Will>>,
    /// Whether an existing session is discarded.
    is_clean: bool,
    expiry_seconds: u32,
    /// The properties of CONNACK that depend on CONNECT.
    granted: Vec<u8>,
}

impl Hello {
    pub(super) fn new(batch: &mut Batch, connect: &Connect<'_>, settings: &MqttOptions) -> Result<Self, Refusal> {
        let version = connect.version;
        let asked = &connect.properties;
        let mut granted = Vec::new();
        if asked.has_authentication_method {
            return Err(Refusal::new(
                Reason::BadAuthenticationMethod,
                "AUTH (enhanced authentication) is not supported",
            ));
        }
        let client_id = match as_text(connect.client_id) {
            Some("") if connect.is_clean || version == Version::V5 => {
                let assigned = batch.rng.alphanumeric(ID_LENGTH);
                encode::binary_property(&mut granted, property::ASSIGNED_CLIENT_ID, assigned.as_bytes());
                assigned
            }
            Some("") => {
                let text = "when client ID is empty, clean session flag must be set to 1";
                return Err(Refusal::new(Reason::ClientIdInvalid, text));
            }
            Some(id) if is_valid_client_id(id) => id.to_owned(),
            Some(_) | None => {
                let text = "a client ID must be UTF-8 without control characters, and at most 32 KiB long";
                return Err(Refusal::new(Reason::ClientIdInvalid, text));
            }
        };
        let will = connect.will.as_ref().map(|message| will(message, settings)).transpose()?;
        if connect.user.is_some_and(|user| as_text(user).is_none() || (user.is_empty() && version == Version::V3)) {
            return Err(Refusal::new(Reason::BadUserOrPassword, "the user name is empty or not UTF-8"));
        }
        let mut keep_alive_seconds = connect.keep_alive;
        if let Some(max) = settings.keep_alive_max.filter(|max| version == Version::V5 && !max.is_zero()) {
            let max = u16::try_from(max.as_secs().max(1)).unwrap_or(u16::MAX);
            if !(1..=max).contains(&keep_alive_seconds) {
                keep_alive_seconds = max;
                encode::fixed_property(&mut granted, property::SERVER_KEEP_ALIVE, max.to_be_bytes());
            }
        }
        if settings.rejects_qos2_publish {
            encode::fixed_property(&mut granted, property::QOS_MAX, [Qos::AtLeastOnce as u8]);
        }
        let limits = Limits {
            version,
            receive_max: asked.receive_max.unwrap_or(u16::MAX),
            packet_bytes_max: asked.packet_bytes_max.map_or(usize::MAX, |max| max as usize),
            aliases_max: asked.topic_alias_max,
        };
        let is_clean = connect.is_clean;
        let expiry_seconds =
            if version == Version::V3 && !is_clean { u32::MAX } else { asked.session_expiry.unwrap_or(0) };
        Ok(Self {
            client_id,
            is_bridge: connect.is_bridge,
            limits,
            keep_alive_seconds,
            will,
            is_clean,
            expiry_seconds,
            granted,
        })
    }

    /// The same client without its will and its keep alive.
    pub(super) fn for_backlog(&self) -> Self {
        Self { client_id: self.client_id.clone(), keep_alive_seconds: 0, will: None, granted: Vec::new(), ..*self }
    }
}

fn will(message: &Publish<'_>, settings: &MqttOptions) -> Result<Box<Will>, Refusal> {
    if settings.rejects_qos2_publish && message.qos == Qos::ExactlyOnce {
        return Err(Refusal::new(Reason::QosNotSupported, "server does not accept QoS2 for Will messages"));
    }
    let mut subject = Vec::new();
    let asked = message.properties.as_deref().cloned().unwrap_or_default();
    let Some(mut lines) = properties::to_lines(&asked).filter(|_| topic::to_subject(message.topic, &mut subject))
    else {
        return Err(Refusal::new(Reason::TopicNameInvalid, "a topic of the will is not valid"));
    };
    lines.shrink_to_fit();
    Ok(Box::new(Will {
        subject,
        qos: message.qos,
        is_retained: message.is_retained,
        lines,
        expiry_seconds: asked.message_expiry,
        delay: Duration::from_secs(asked.will_delay.into()),
        payload: message.payload.to_vec(),
        reservation: None,
        grant: None,
    }))
}

fn collision() -> Refusal {
    Refusal::new(Reason::ClientIdInvalid, "stored session does not match client ID")
}

impl Attached {
    /// Asks for the client ID.
    pub(super) fn claim(&mut self, batch: &mut Batch) -> Result<Task, Refusal> {
        let requests = &self.stored.requests;
        match requests.account.directory.claim(
            batch,
            &self.stored.hash,
            &self.hello.client_id,
            &requests.mailbox,
            self.hello.is_clean,
        ) {
            Claim::Granted => Ok(self.load()),
            Claim::Waiting => Ok(Task::Claiming(batch.now.mono + requests.account.server.timeout * CLAIM_TIMEOUTS)),
            Claim::Flapping => Ok(Task::Flapping(batch.now.mono + FLAPPING_PAUSE)),
            Claim::Collision => Err(collision()),
        }
    }

    /// Rejects a client that has returned right after a takeover, unless the other one has left meanwhile.
    pub(super) fn end_flapping(&mut self, batch: &mut Batch) -> Result<Task, Refusal> {
        if !self.stored.requests.account.directory.is_connected(&self.stored.hash) {
            return self.claim(batch);
        }
        let text = "another connection has just taken over this client ID; give each client its own".to_owned();
        Err(Refusal { reason: Reason::SessionTakenOver, closed: ClosedReason::DuplicateClientId, text })
    }

    /// Starts the login, or starts it over.
    pub(super) fn load(&mut self) -> Task {
        self.stored.record = Record::default();
        self.stored.seq = 0;
        self.duty = Duty::None;
        self.stored.log.reset();
        self.stored.load_record();
        Task::Loading
    }

    /// Takes the record that was loaded, and loads its log.
    pub(super) fn read_record(&mut self, batch: &mut Batch, client: &mut ClientSession) -> Result<Task, Refusal> {
        let findings = self.stored.take_findings();
        let account = Arc::clone(&self.stored.requests.account);
        for warning in findings.warnings {
            client.log(LogLine::Warning(warning));
        }
        self.reserve_will(&account)?;
        if let Some(last) = findings.last_record
            && !account.is_surveyed.swap(true, Ordering::Relaxed)
        {
            OfflineSession::survey(batch, &account, last);
        }
        if let Some(message) = findings.message {
            let old = Record::read(&message.data).map_err(|error| {
                Refusal::new(Reason::ServerUnavailable, format!("session record {} is not valid: {error}", message.seq))
            })?;
            if old.client_id != self.hello.client_id {
                return Err(collision());
            }
            self.stored.record = old;
            self.stored.seq = message.seq;
            self.stored.fence_log();
            self.stored.load_log(message.data.len());
        }
        Ok(Task::LoadingLog)
    }

    /// Resumes or replaces the session that was loaded, or starts a new one.
    pub(super) fn open(&mut self, batch: &mut Batch) -> Task {
        let account = Arc::clone(&self.stored.requests.account);
        let old = &self.stored.record;
        let exists = self.stored.seq > 0;
        let is_present =
            exists && !self.hello.is_clean && !old.is_clean && old.expires_at().is_none_or(|at| at > batch.now.wall);
        let mut record = if is_present { old.clone() } else { Record::default() };
        if exists && !is_present {
            self.stored.purge_unreleased();
        }
        if let Some(mut in_flight) = account.directory.take_saved_state(&self.stored.hash).filter(|_| is_present) {
            in_flight.reservation = None;
            self.outgoing.lock().in_flight = in_flight;
        } else if !is_present {
            self.outgoing.lock().in_flight = InFlight::default();
        }
        self.shared.is_resumed = is_present;
        record.origin.clone_from(&account.server.hash);
        record.client_id.clone_from(&self.hello.client_id);
        record.add_missing_consumers(&account.server.options().mqtt, &mut batch.rng);
        record.set_expires_at(None);
        record.set_expiry(self.hello.expiry_seconds);
        self.stored.replace(record);
        self.stored.defer_deletions(batch);
        self.duty = Duty::Close { is_changed: false };
        Task::Saving { is_present }
    }

    /// Reserves the memory of a will that can outlive the connection. The last holder of the client ID has given back its own.
    fn reserve_will(&mut self, account: &AccountSessions) -> Result<(), Refusal> {
        let Hello { will, client_id, expiry_seconds, .. } = &mut self.hello;
        let Some(will) = will.as_mut().filter(|will| !will.delay.is_zero() && *expiry_seconds > 0) else {
            return Ok(());
        };
        will.reservation = Reservation::new(account, Kept::DelayedWill, will.len_bytes(client_id));
        let text = "delayed wills have reached the memory limit of the account or the server";
        if will.reservation.is_some() { Ok(()) } else { Err(Refusal::new(Reason::QuotaExceeded, text)) }
    }

    /// Sends CONNACK, and then the messages of a resumed session.
    pub(super) fn accept(&mut self, batch: &mut Batch, client: &mut ClientSession, is_present: bool) {
        let mut granted = std::mem::take(&mut self.hello.granted);
        encode::fixed_property(&mut granted, property::RECEIVE_MAX, IN_PROGRESS_MAX.to_be_bytes());
        encode::fixed_property(&mut granted, property::TOPIC_ALIAS_MAX, ALIASES_MAX.to_be_bytes());
        let packet_bytes_max = u32::try_from(announced_size(client.payload_max())).unwrap_or(u32::MAX);
        encode::fixed_property(&mut granted, property::PACKET_BYTES_MAX, packet_bytes_max.to_be_bytes());
        // Subscribed before the client learns of its session, but nothing may overtake CONNACK.
        self.outgoing.lock().pause();
        let findings = self.take_findings();
        self.report_refusals(batch, client, findings.refused.iter().map(|(_, failure)| failure.to_string()).collect());
        for consumer in &findings.settled {
            self.outgoing.lock().in_flight.forget(consumer, true);
        }
        self.restore_subscriptions(batch, client);
        batch.append_protocol(client.connection(), &encode::accept(self.hello.limits.version, is_present, &granted));
        trace(client.connection(), "->>", "CONNACK", || format!("sp={is_present} rc=0"));
        self.record_input(batch.now.mono);
    }
}
