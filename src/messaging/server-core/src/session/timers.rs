//! PING, PONG, and what must happen in time.

use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use protocol::{ClosedReason, ServerError};

use super::connect::InfoCause;
use super::{ClientSession, LogLine, Phase};
use crate::batch::Batch;

/// A client gets its first PING at most this long after CONNECT, so that its round trip is known early.
const FIRST_PING_MAX: Duration = Duration::from_secs(2);

/// How often the round trip is measured although the client is active.
const RTT_INTERVAL: Duration = Duration::from_hours(1);

/// How often a client's match cache is checked for entries that keep memory in use for nothing.
const CACHE_CHECK_INTERVAL: Duration = Duration::from_secs(20);

/// What a session waits for.
#[derive(Debug)]
pub(super) struct Timers {
    auth_until: Option<Moment>,
    /// When the user or its account expires.
    pub(super) expires_at: Option<Moment>,
    ping_at: Moment,
    pings_out: u32,
    last_input: Moment,
    ping_sent: Option<Moment>,
    start: Moment,
    /// When the match cache is checked, while there is one.
    cache_check_at: Option<Moment>,
}

impl Timers {
    pub(super) fn new(auth_timeout: Option<Duration>, now: Moment) -> Self {
        Self {
            auth_until: auth_timeout.map(|timeout| now + timeout),
            expires_at: None,
            ping_at: now + FIRST_PING_MAX,
            pings_out: 0,
            last_input: now,
            ping_sent: None,
            start: now,
            cache_check_at: None,
        }
    }

    #[inline]
    pub(super) fn record_input(&mut self, now: Moment) {
        self.last_input = now;
    }

    #[inline]
    pub(super) fn has_expired(&self, now: Moment) -> bool {
        self.expires_at.is_some_and(|at| at <= now)
    }

    pub(super) fn next(&self) -> (Moment, &'static str) {
        let ping = (self.ping_at, "ping");
        let authentication = self.auth_until.map(|until| (until, "authentication"));
        let cache_check = self.cache_check_at.map(|at| (at, "match cache"));
        authentication
            .into_iter()
            .chain(cache_check)
            .chain(self.expires_at.map(|at| (at, "expiry")))
            .fold(ping, |first, next| if next.0 <= first.0 { next } else { first })
    }

    /// Asks for a check of the match cache, which was just created.
    pub(super) fn cache_created(&mut self, now: Moment) {
        self.cache_check_at = Some(now + CACHE_CHECK_INTERVAL);
    }
}

impl ClientSession {
    /// CONNECT came: the clock for it stops, the first PING is due soon.
    pub(super) fn connect_received(&mut self, batch: &mut Batch) {
        let now = batch.now.mono;
        self.timers.auth_until = None;
        if self.is_translated {
            self.timers.ping_at = now + self.ping_interval();
            return;
        }
        self.record_rtt(now.since(self.timers.start));
        let wait = self.ping_interval().min(FIRST_PING_MAX);
        let spread = u64::try_from(wait.as_nanos() / 5).unwrap_or(u64::MAX);
        self.timers.ping_at = now + wait + Duration::from_nanos(batch.rng.below(spread));
    }

    fn ping_interval(&self) -> Duration {
        self.view.settings.ping_interval_of(&self.connection, self.view.settings.ping_interval)
    }

    fn record_rtt(&self, rtt: Duration) {
        let nanos = u64::try_from(rtt.as_nanos()).unwrap_or(u64::MAX).max(1);
        self.connection.counters.rtt.store(nanos, Ordering::Relaxed);
    }

    /// Whatever was due by now.
    pub fn handle_deadline(&mut self, batch: &mut Batch) {
        let now = batch.now.mono;
        if self.timers.has_expired(now) {
            self.refresh_view(batch);
        }
        if self.phase == Phase::Closed {
            return;
        }
        if self.timers.auth_until.is_some_and(|until| until <= now) {
            self.log(LogLine::Debug("Authentication Timeout".to_owned()));
            self.fail(batch, Some(ServerError::AuthenticationTimeout), ClosedReason::AuthenticationTimeout);
            return;
        }
        if self.timers.ping_at <= now {
            self.ping_due(batch, now);
        }
        if let Some(cache) = &mut self.cache {
            cache.handle_deadline(now);
        }
        if self.timers.cache_check_at.is_some_and(|at| at <= now) {
            self.check_cache(now);
        }
    }

    /// Drops the match cache of a client that is silent, and empties one with outdated entries.
    ///
    /// An entry holds the subscriptions that wanted its subject, and with them closed connections and deleted streams. A
    /// subject that is used again replaces its entry; the others would stay until the cache is full.
    fn check_cache(&mut self, now: Moment) {
        self.timers.cache_check_at = None;
        let is_silent = now.since(self.timers.last_input) >= CACHE_CHECK_INTERVAL;
        let (Some(cache), Some(account), false) = (&mut self.cache, &self.identity.account, is_silent) else {
            self.cache = None;
            return;
        };
        if cache.is_outdated(&account.interest) {
            cache.clear();
        }
        self.timers.cache_check_at = Some(now + CACHE_CHECK_INTERVAL);
    }

    fn ping_due(&mut self, batch: &mut Batch, now: Moment) {
        let interval = self.ping_interval();
        self.timers.ping_at = now + interval;
        // The PONG would wait behind the client's messages.
        if self.connection.is_paused() {
            return;
        }
        // A slowed client may have closed long before its bytes are read. A PING would then reset the connection, and its
        // system would discard the rest.
        let counters = &self.connection.counters;
        let was_slowed =
            counters.rate_wait.load(Ordering::Relaxed) > 0 || counters.room_wait.load(Ordering::Relaxed) > 0;
        let rtt_due = !was_slowed && self.timers.ping_sent.is_none_or(|sent| now.since(sent) > RTT_INTERVAL);
        if self.is_translated || (now.since(self.timers.last_input) < interval && !rtt_due) {
            return;
        }
        // It receives its share of the group's messages until it is cut off, which takes minutes.
        let is_silent = self.timers.pings_out > 0 && now.since(self.timers.last_input) >= interval;
        if is_silent && self.subscriptions.iter().any(|subscription| subscription.queue().is_some()) {
            let detail = || "it has not responded to a ping".to_owned();
            self.connection.record(monitor_api::Symptom::QueueMemberFrozen, now, detail);
        }
        if self.timers.pings_out + 1 > self.view.settings.pings_out_max {
            self.published.counters.stale_connections.fetch_add(1, Ordering::Relaxed);
            self.log(LogLine::Debug("Stale Client Connection - Closing".to_owned()));
            self.fail(batch, Some(ServerError::StaleConnection), ClosedReason::StaleConnection);
            return;
        }
        self.send_ping(batch, now);
    }

    pub(super) fn send_ping(&mut self, batch: &mut Batch, now: Moment) {
        self.timers.pings_out += 1;
        self.timers.ping_sent = Some(now);
        self.trace_sent("PING", "");
        batch.append_protocol(&self.connection, b"PING\r\n");
    }

    pub(super) fn handle_pong(&mut self, batch: &mut Batch) {
        self.timers.pings_out = 0;
        if let Some(sent) = self.timers.ping_sent {
            self.record_rtt(batch.now.mono.since(sent));
        }
    }

    pub(super) fn handle_ping(&mut self, batch: &mut Batch) {
        self.trace_sent("PONG", "");
        batch.append_protocol(&self.connection, b"PONG\r\n");
        if self.phase == Phase::Active && !self.identity.first_pong_sent {
            self.identity.first_pong_sent = true;
            if self.options.protocol >= 1 {
                self.send_info(batch, InfoCause::FirstPing);
            }
        }
    }
}
