//! [`Notice`]: what happens to a connection besides messages.
//!
//! Each notice goes to the connection's one sink when it happens, so no command has to look for it. The exception is an `-ERR` that an
//! operation has [`Expected`]: that operation fails with it, or works around it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

use crate::error::Error;

/// The rejections that are kept. The oldest is dropped first.
pub(crate) const REJECTIONS_MAX: usize = 512;

/// Receives lines for people, such as those that show requests and responses.
pub type TraceSink = Arc<dyn Fn(&str) + Send + Sync>;

/// Receives the notices of a connection. It must not use the connection.
pub type NoticeSink = Arc<dyn Fn(Notice) + Send + Sync>;

/// A sentence about a connection, or about work that it does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub kind: NoticeKind,
    pub text: String,
}

/// What a [`Notice`] means for the result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// Nothing. It explains a long wait, or what a failure has left behind.
    Remark,
    /// The server has reported an error, or the connection is in trouble.
    Warning,
    /// A subscription has reached the place at which its connection was lost.
    Interruption,
    /// The result lacks data.
    Omission,
}

/// An `-ERR` after which the connection stays open. It names no request, at most a subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rejection(String);

/// The rejections that an operation handles.
#[derive(Clone, Debug)]
pub(crate) enum Expected {
    /// Those that name this subject.
    Subject(String),
    /// Denials of publishes to subjects that begin with this.
    PublishFrom(&'static str),
    /// Denials of subscriptions to inboxes with this prefix.
    Inbox(Arc<str>),
    /// Those of any subscription.
    Subscription,
    Any,
}

/// Keeps the rejections that an operation handles from the sink, until it is dropped.
pub struct Expectation {
    notices: Arc<Notices>,
    id: u64,
}

/// A moment in the life of a connection, for [`crate::Connection::end_since`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mark(u64);

#[derive(Default)]
pub(crate) struct Notices {
    state: Mutex<State>,
    arrived: Notify,
}

#[derive(Default)]
struct State {
    sink: Option<NoticeSink>,
    rejections: VecDeque<Rejection>,
    expected: BTreeMap<u64, Expected>,
    last_expectation: u64,
    /// The subject of the subscription that all requests share.
    shared_inbox: Option<String>,
    /// The server denies that subscription once for each connection, but each later request must fail too.
    shared_inbox_denial: Option<Rejection>,
    /// Counts the connections that have ended.
    mark: Mark,
    /// An `-ERR` of this connection that announces its end.
    last_words: Option<String>,
    /// The latest connection that has ended with an `-ERR`: its mark while it was open, and that text.
    closing: Option<(Mark, String)>,
    /// Why the connection cannot be opened again, if a server has refused that since it was lost.
    refusal: Option<String>,
}

impl Rejection {
    /// Returns `None` for an error after which a server closes the connection.
    ///
    /// Source: NATS documentation, "Client Protocol", `-ERR`.
    fn of(text: &str) -> Option<Self> {
        let rejection = Self(text.to_owned());
        let stays_open = rejection.is_denial()
            || rejection.is_of_subscription()
            || text.eq_ignore_ascii_case("invalid publish subject");
        stays_open.then_some(rejection)
    }

    pub(crate) fn into_error(self, is_inbox: bool) -> Error {
        if self.is_denial() {
            Error::PermissionDenied { text: self.0, is_inbox }
        } else {
            Error::Rejected { text: self.0 }
        }
    }

    fn is_denial(&self) -> bool {
        self.0.to_lowercase().contains("permissions violation")
    }

    fn is_of_subscription(&self) -> bool {
        let unnamed = ["maximum subscriptions exceeded", "invalid subject"];
        self.denies_subscription_from("") || unnamed.iter().any(|text| self.0.eq_ignore_ascii_case(text))
    }

    fn denies_subscription_from(&self, start: &str) -> bool {
        self.0.contains(&format!("Subscription to \"{start}"))
    }

    fn is(&self, expected: &Expected) -> bool {
        match expected {
            Expected::Subject(subject) => self.0.contains(&format!("\"{subject}\"")),
            Expected::PublishFrom(start) => self.0.contains(&format!("Publish to \"{start}")),
            Expected::Inbox(prefix) => self.denies_subscription_from(&format!("{prefix}.")),
            Expected::Subscription => self.is_of_subscription(),
            Expected::Any => true,
        }
    }
}

impl Expectation {
    /// Fails with the oldest of the expected rejections, which is then taken.
    ///
    /// # Errors
    /// [`Error::PermissionDenied`], [`Error::Rejected`].
    pub fn check(&self) -> Result<(), Error> {
        self.take().map_or(Ok(()), |rejection| Err(rejection.into_error(false)))
    }

    pub(crate) fn take(&self) -> Option<Rejection> {
        let State { rejections, expected, .. } = &mut *self.notices.lock();
        let position = rejections.iter().position(|rejection| rejection.is(&expected[&self.id]))?;
        rejections.remove(position)
    }
}

impl Drop for Expectation {
    fn drop(&mut self) {
        self.notices.lock().expected.remove(&self.id);
    }
}

impl Notices {
    pub(crate) fn set_sink(&self, sink: NoticeSink) {
        self.lock().sink = Some(sink);
    }

    pub(crate) fn report(&self, kind: NoticeKind, text: impl Into<String>) {
        let sink = self.lock().sink.clone();
        if let Some(sink) = sink {
            sink(Notice { kind, text: text.into() });
        }
    }

    /// Takes the text of an `-ERR`.
    pub(crate) fn handle_error(&self, text: &str) {
        let mut state = self.lock();
        let is_expected = match Rejection::of(text) {
            Some(rejection) => state.keep(rejection),
            None => {
                state.last_words = Some(text.to_owned());
                false
            }
        };
        drop(state);
        if !is_expected {
            self.report(NoticeKind::Warning, format!("the server reports: {text}"));
        }
        self.arrived.notify_waiters();
    }

    /// A server that still responds has not closed the connection for an earlier error.
    pub(crate) fn handle_pong(&self) {
        self.lock().last_words = None;
    }

    pub(crate) fn handle_end(&self) {
        let mut state = self.lock();
        if let Some(text) = state.last_words.take() {
            state.closing = Some((state.mark, text));
        }
        state.mark.0 += 1;
        state.shared_inbox_denial = None;
        drop(state);
        self.report(NoticeKind::Warning, "disconnected; connecting again");
        self.arrived.notify_waiters();
    }

    /// Notes why an attempt to reconnect was refused. The attempts continue, so only a change is reported.
    pub(crate) fn handle_refusal(&self, reason: &str) {
        let refusal = format!("cannot reconnect: {reason}");
        let earlier = self.lock().refusal.replace(refusal.clone());
        if earlier.as_ref() != Some(&refusal) {
            self.report(NoticeKind::Warning, format!("{refusal}; still trying"));
        }
    }

    pub(crate) fn handle_reconnect(&self) {
        self.lock().refusal = None;
        self.report(NoticeKind::Remark, "Connected again");
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.lock().refusal.clone()
    }

    pub(crate) fn mark(&self) -> Mark {
        self.lock().mark
    }

    /// Returns the error with which a server has closed a connection after the mark.
    pub(crate) fn closing_since(&self, mark: Mark) -> Option<Error> {
        match &self.lock().closing {
            Some((closed, reason)) if *closed >= mark => Some(Error::ConnectionClosed { reason: reason.clone() }),
            Some(_) | None => None,
        }
    }

    pub(crate) fn expect(self: &Arc<Self>, expected: Expected) -> Expectation {
        let mut state = self.lock();
        state.last_expectation += 1;
        let id = state.last_expectation;
        state.expected.insert(id, expected);
        Expectation { notices: Arc::clone(self), id }
    }

    pub(crate) fn has_denial(&self) -> bool {
        self.lock().rejections.iter().any(Rejection::is_denial)
    }

    /// Takes the oldest denial that names a subject.
    pub(crate) fn take_denial(&self, subject: &str) -> Option<Rejection> {
        let expected = Expected::Subject(subject.to_owned());
        let rejections = &mut self.lock().rejections;
        rejections.remove(rejections.iter().position(|rejection| rejection.is(&expected))?)
    }

    /// Names the subscription that all requests share, before it is made.
    pub(crate) fn watch_shared_inbox(&self, subject: &str) {
        self.lock().shared_inbox = Some(subject.to_owned());
    }

    pub(crate) fn shared_inbox_denial(&self) -> Option<Rejection> {
        self.lock().shared_inbox_denial.clone()
    }

    /// Calls `take` now and after each `-ERR` or end of a connection, until it returns something.
    pub(crate) async fn wait<T>(&self, take: impl Fn() -> Option<T>) -> T {
        loop {
            let arrived = self.arrived.notified();
            if let Some(taken) = take() {
                return taken;
            }
            arrived.await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns whether an operation handles the rejection.
    fn keep(&mut self, rejection: Rejection) -> bool {
        if self.shared_inbox.as_ref().is_some_and(|subject| rejection.denies_subscription_from(subject)) {
            self.shared_inbox_denial = Some(rejection);
            return true;
        }
        let is_expected = self.expected.values().any(|expected| rejection.is(expected));
        if self.rejections.len() >= REJECTIONS_MAX {
            self.rejections.pop_front();
        }
        self.rejections.push_back(rejection);
        is_expected
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_rejections_are_kept_and_a_denial_is_taken_by_its_subject() {
        let notices = Arc::new(Notices::default());
        for number in 0..REJECTIONS_MAX + 10 {
            notices.handle_error(&format!("Permissions Violation for Publish to \"a.{number}\""));
        }
        assert_eq!(notices.take_denial("a.9"), None, "it was dropped, and a.90 is another subject");
        assert!(notices.take_denial("a.99").is_some());
        let all = notices.expect(Expected::Any);
        assert_eq!(std::iter::from_fn(|| all.take()).count(), REJECTIONS_MAX - 1);
    }

    #[test]
    fn an_error_that_the_connection_has_survived_is_not_the_reason_of_its_end() {
        for (text, has_pong, is_reason) in [
            ("User Authentication Expired", false, true),
            ("an error of a later release", true, false),
            ("maximum subscriptions exceeded", false, false),
            ("Permissions Violation for Publish to \"a\"", false, false),
        ] {
            let notices = Notices::default();
            let mark = notices.mark();
            notices.handle_error(text);
            if has_pong {
                notices.handle_pong();
            }
            notices.handle_end();
            assert_eq!(notices.closing_since(mark).is_some(), is_reason, "{text}");
        }
    }
}
