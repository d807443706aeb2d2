//! [`CalloutWindow`]: how many requests an auth callout service has yet to reach.
//!
//! A service works in order. If all logins of a storm were sent at once, it would only respond to those that have timed out, while their
//! clients add new ones. So logins wait here, where the newest goes first, and the window keeps the service's own queue short.
//!
//! A service may reject a login by not responding, and strangers must not fill the window with those. So a response also stands for all
//! earlier requests, and the window of a silent service grows: one that works through a queue is not silent.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use account::AccountName;
use clock::Moment;
use parking_lot::Mutex;
use server_core::{Share, Shares};

use crate::turns::Turns;

const SIZE_MIN: u64 = 16;

/// How much longer than the quickest a response should take: an eighth of the usual timeout.
const QUEUE_TIME: Duration = Duration::from_millis(250);

/// A response that takes longer has waited, even if it is the quickest: the service may have hung.
const LATENCY_MAX: Duration = Duration::from_millis(1250);

/// A full window doubles after so long without a response.
const SILENCE: Duration = Duration::from_millis(400);

/// The requests of one service alone whose responses are still awaited after their timeout, at about 2 KiB each.
const LATE_MAX: usize = 8192;

#[derive(Debug)]
pub(crate) struct CalloutWindows {
    /// The window of each service, for as long as logins use it. The lock is a leaf.
    of_service: Mutex<BTreeMap<AccountName, Weak<CalloutWindow>>>,
    late: Arc<Shares>,
}

impl Default for CalloutWindows {
    fn default() -> Self {
        Self { of_service: Mutex::default(), late: Shares::new(LATE_MAX) }
    }
}

impl CalloutWindows {
    /// Returns the room to await a late response, if the timeout may be due to the requests before it.
    pub(crate) fn place_for_late(&self, service: &AccountName, request: SentRequest) -> Option<Share> {
        self.late.take(service, 1).filter(|_| request.place >= SIZE_MIN)
    }

    pub(crate) fn of(&self, service: &AccountName) -> Arc<CalloutWindow> {
        let mut windows = self.of_service.lock();
        let known = windows.entry(service.clone()).or_default();
        known.upgrade().unwrap_or_else(|| {
            let window = Arc::new(CalloutWindow { turns: Turns::new(SIZE_MIN as usize), pace: Mutex::default() });
            *known = Arc::downgrade(&window);
            window
        })
    }
}

#[derive(Debug)]
pub(crate) struct CalloutWindow {
    /// The room in the window. A login keeps its turn until [`Pace::send`].
    pub(crate) turns: Arc<Turns>,
    /// Its lock precedes that of `turns`.
    pace: Mutex<Pace>,
}

impl CalloutWindow {
    pub(crate) fn update<R>(&self, change: impl FnOnce(&mut Pace) -> R) -> R {
        let mut pace = self.pace.lock();
        let result = change(&mut pace);
        self.turns.set_max(usize::try_from(pace.room()).unwrap_or(usize::MAX));
        result
    }
}

#[derive(Debug, Default)]
pub(crate) struct Pace {
    size: u64,
    /// The numbers of the last request, and of the latest one with a response.
    sent: u64,
    reached: u64,
    silent_since: Moment,
    quickest: Option<Duration>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct SentRequest {
    number: u64,
    /// Its place in the window, from 1.
    place: u64,
    at: Moment,
}

impl Pace {
    fn room(&self) -> u64 {
        self.size.max(SIZE_MIN).saturating_sub(self.sent - self.reached)
    }

    pub(crate) fn send(&mut self, now: Moment) -> SentRequest {
        if self.sent == self.reached {
            self.silent_since = now;
        }
        self.sent += 1;
        SentRequest { number: self.sent, place: self.sent - self.reached, at: now }
    }

    pub(crate) fn handle_response(&mut self, request: SentRequest, now: Moment) {
        self.reached = self.reached.max(request.number);
        self.silent_since = now;
        let took = now.since(request.at);
        // One quick response, as from a cache, must not make all others seem to have waited. The smallest window shows what is usual.
        self.quickest.take_if(|quickest| request.place <= SIZE_MIN && took > *quickest + QUEUE_TIME);
        let aim = *self.quickest.insert(self.quickest.unwrap_or(LATENCY_MAX).min(took)) + QUEUE_TIME;
        let fitting = (request.place as f64 * aim.div_duration_f64(took).min(2.0)) as u64;
        self.size = if took > aim { self.size.min(fitting) } else { self.size.max(fitting) };
    }

    pub(crate) fn handle_time(&mut self, now: Moment) {
        if self.room() == 0 && now.since(self.silent_since) >= SILENCE {
            self.silent_since = now;
            self.size = 2 * (self.sent - self.reached);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    fn at(millis: u64) -> Moment {
        Moment::default() + Duration::from_millis(millis)
    }

    /// Returns when 2,000 logins have had a response within 2 s. From `start` on, the service begins a request every `period`, and
    /// responds after `latency`. All are in milliseconds.
    fn storm(start: u64, period: u64, latency: u64) -> u64 {
        storm_after(Pace::default(), start, period, latency)
    }

    fn storm_after(mut pace: Pace, start: u64, period: u64, latency: u64) -> u64 {
        let mut queue = VecDeque::new();
        let (mut free_at, mut accepted) = (start, 0);
        let end = (0..200_000).find(|&now| {
            pace.handle_time(at(now));
            for _ in 0..pace.room().min(2) {
                free_at = free_at.max(now) + period;
                queue.push_back((free_at + latency, pace.send(at(now))));
            }
            while let Some((_, request)) = queue.pop_front_if(|(due, _)| *due <= now) {
                pace.handle_response(request, at(now));
                accepted += u32::from(at(now).since(request.at) < Duration::from_secs(2));
            }
            accepted >= 2000
        });
        end.expect("the storm ends")
    }

    #[test]
    fn a_service_that_hangs_leaves_room_for_the_late_responses_of_another() {
        let (windows, request) = (CalloutWindows::default(), SentRequest { number: 99, place: 99, at: at(0) });
        let fill =
            |name| Vec::from_iter(std::iter::from_fn(|| windows.place_for_late(&AccountName::new(name), request)));
        assert_eq!(["A", "B"].map(fill).map(|places| places.len()), [LATE_MAX, LATE_MAX / 2]);
    }

    #[test]
    fn a_slow_service_wastes_no_work() {
        assert!(storm(0, 20, 5) < 41_000);
    }

    #[test]
    fn a_distant_service_gets_many_requests_at_once() {
        // The smallest window would take 125 s.
        assert!(storm(0, 0, 1000) < 15_000);
    }

    #[test]
    fn one_quick_response_does_not_keep_the_window_small() {
        let mut pace = Pace::default();
        let cached = pace.send(at(0));
        pace.handle_response(cached, at(0));
        assert!(storm_after(pace, 0, 0, 1000) < 15_000);
    }

    #[test]
    fn a_service_that_has_hung_catches_up() {
        assert!(storm(3000, 10, 5) < 60_000);
    }

    #[test]
    fn requests_that_the_service_ignores_do_not_keep_others_out() {
        let mut pace = Pace::default();
        for now in 0..20_000 {
            pace.handle_time(at(now));
            assert!(now < 3000 || pace.room() > 0, "after {now} ms");
            if pace.room() > 0 {
                pace.send(at(now));
            }
        }
    }
}
