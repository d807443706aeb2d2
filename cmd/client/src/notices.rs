//! [`Notice`]: what happens to a connection besides messages, kept until a command takes it.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

/// The notices that are kept. The oldest is dropped first.
pub(crate) const NOTICES_MAX: usize = 512;

/// Receives lines for people, such as those that show requests and responses.
pub type TraceSink = Arc<dyn Fn(&str) + Send + Sync>;

/// Something that the server or the connection has reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub kind: NoticeKind,
    pub text: String,
}

/// The class of a [`Notice`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// The connection was lost.
    Disconnected,
    /// It is back.
    Connected,
    /// The server is about to stop.
    LameDuck,
    /// Messages were dropped here because they were not taken fast enough.
    SlowConsumer,
    /// The server refused a publication or subscription.
    Permissions,
    /// Any other complaint of the server.
    Server,
    /// A warning of this client, such as about servers that did not respond.
    Client,
}

#[derive(Default)]
pub(crate) struct Notices {
    state: Mutex<State>,
    arrived: Notify,
}

#[derive(Default)]
struct State {
    queue: VecDeque<Notice>,
    /// Why the connection cannot be opened again, if a server has refused that since it was lost.
    refusal: Option<String>,
    refusal_sink: Option<TraceSink>,
    /// The subject of the subscription that all requests share.
    shared_inbox: Option<String>,
    /// The server refuses that subscription once for each connection, but each later request must fail too.
    shared_inbox_denial: Option<Notice>,
}

impl Notice {
    fn denies_subscription_from(&self, start: &str) -> bool {
        self.kind == NoticeKind::Permissions && self.text.contains(&format!("Subscription to \"{start}"))
    }
}

impl State {
    fn is_shared_inbox_denial(&self, notice: &Notice) -> bool {
        self.shared_inbox.as_ref().is_some_and(|subject| notice.denies_subscription_from(subject))
    }
}

impl Notices {
    pub(crate) fn add(&self, kind: NoticeKind, text: impl Into<String>) {
        let mut state = self.lock();
        if state.queue.len() >= NOTICES_MAX {
            state.queue.pop_front();
        }
        let notice = Notice { kind, text: text.into() };
        if kind == NoticeKind::Disconnected {
            state.shared_inbox_denial = None;
        } else if state.is_shared_inbox_denial(&notice) {
            state.shared_inbox_denial = Some(notice.clone());
        }
        state.queue.push_back(notice);
        drop(state);
        self.arrived.notify_waiters();
    }

    /// Adds the text of an `-ERR`.
    pub(crate) fn add_error(&self, text: &str) {
        let is_denial = text.to_lowercase().contains("permissions violation");
        self.add(if is_denial { NoticeKind::Permissions } else { NoticeKind::Server }, text);
    }

    pub(crate) fn take(&self) -> Option<Notice> {
        self.lock().queue.pop_front()
    }

    pub(crate) fn has_denial(&self) -> bool {
        self.lock().queue.iter().any(|notice| notice.kind == NoticeKind::Permissions)
    }

    /// Takes the oldest refusal that names a subject.
    pub(crate) fn take_denial(&self, subject: &str) -> Option<Notice> {
        let queue = &mut self.lock().queue;
        let is_denial =
            |notice: &Notice| notice.kind == NoticeKind::Permissions && notice.text.contains(&format!("\"{subject}\""));
        queue.remove(queue.iter().position(is_denial)?)
    }

    /// Names the subscription that all requests share, before it is made.
    pub(crate) fn watch_shared_inbox(&self, subject: &str) {
        self.lock().shared_inbox = Some(subject.to_owned());
    }

    pub(crate) fn shared_inbox_denial(&self) -> Option<Notice> {
        self.lock().shared_inbox_denial.clone()
    }

    /// Takes the oldest refusal of another inbox with this prefix.
    pub(crate) fn take_inbox_denial(&self, prefix: &str) -> Option<Notice> {
        let mut state = self.lock();
        let start = format!("{prefix}.");
        let is_denial = |it: &Notice| it.denies_subscription_from(&start) && !state.is_shared_inbox_denial(it);
        let position = state.queue.iter().position(is_denial)?;
        state.queue.remove(position)
    }

    /// Calls `take` now and after each new notice, until it returns something.
    pub(crate) async fn wait<T>(&self, take: impl Fn(&Self) -> Option<T>) -> T {
        loop {
            let arrived = self.arrived.notified();
            if let Some(taken) = take(self) {
                return taken;
            }
            arrived.await;
        }
    }

    pub(crate) fn report_refusals(&self, sink: TraceSink) {
        self.lock().refusal_sink = Some(sink);
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.lock().refusal.clone()
    }

    /// Notes why an attempt to reconnect was refused, or that one has succeeded. The attempts continue, so only a change is reported.
    pub(crate) fn set_refusal(&self, reason: Option<&str>) {
        let refusal = reason.map(|reason| format!("cannot reconnect: {reason}"));
        let mut state = self.lock();
        if std::mem::replace(&mut state.refusal, refusal.clone()) == refusal {
            return;
        }
        let Some(sink) = state.refusal_sink.clone() else { return };
        drop(state);
        sink(&refusal.map_or_else(|| "Connected again".to_owned(), |text| format!("warning: {text}; still trying")));
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_notices_are_kept_and_a_denial_is_taken_by_its_subject() {
        let notices = Notices::default();
        for number in 0..NOTICES_MAX + 10 {
            notices.add_error(&format!("Permissions Violation for Publish to \"a.{number}\""));
        }
        assert_eq!(notices.take_denial("a.9"), None, "it was dropped, and a.90 is another subject");
        assert!(notices.take_denial("a.99").is_some());
        assert_eq!(std::iter::from_fn(|| notices.take()).count(), NOTICES_MAX - 1);
    }
}
