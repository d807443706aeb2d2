//! [`SlowWorkers`]: has a leader on another server wait for a client of this one that has fetched more than it has read.
//!
//! A leader sees only its route. It would send a large batch at once, and this server would close the client at `max_pending`. The
//! route cannot wait for one client, so this server asks the consumer to hold the client's requests. A hold ends by itself unless it
//! is renewed. Other implementations and earlier releases ignore it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use server_core::{AccountState, Batch, Message, publish_all};

use crate::api::context::ApiContext;

/// Of the client's `max_pending`. The rest is for what the leader has sent before it learns of the hold.
const PRESSURE_MAX: u8 = 25;
/// After so many bytes of deliveries, the queue of the latest one's receiver is checked.
const CHECK_BYTES: usize = 128 << 10;
const REVIEW_PAUSE: Duration = Duration::from_millis(20);

/// Those of one account.
#[derive(Debug, Default)]
pub(super) struct SlowWorkers {
    unchecked_bytes: AtomicUsize,
    /// The lock is a leaf.
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// JetStream can start again while the account stays.
    context: Weak<ApiContext>,
    /// The inboxes that are held, each of which has a review scheduled, with the acknowledgement subject of a delivery.
    held: BTreeMap<Box<[u8]>, Box<[u8]>>,
}

impl SlowWorkers {
    pub(super) fn set_context(&self, context: &ApiContext) {
        let mut state = self.state.lock();
        if !state.context.ptr_eq(&context.me) {
            *state = State { context: Weak::clone(&context.me), held: BTreeMap::new() };
        }
    }

    /// Takes a delivery that another server has sent to `inbox`.
    #[inline]
    pub(super) fn handle_delivery(self: &Arc<Self>, account: &Arc<AccountState>, inbox: &[u8], message: &Message<'_>) {
        if self.unchecked_bytes.fetch_add(message.body.len(), Relaxed) + message.body.len() < CHECK_BYTES {
            return;
        }
        self.unchecked_bytes.store(0, Relaxed);
        if account.pressure(inbox) > PRESSURE_MAX
            && self.state.lock().held.insert(inbox.into(), (**message.reply).into()).is_none()
        {
            Arc::clone(self).schedule(Duration::ZERO, Arc::clone(account), inbox.into());
        }
    }

    fn schedule(self: Arc<Self>, delay: Duration, account: Arc<AccountState>, inbox: Box<[u8]>) {
        let context = Weak::clone(&self.state.lock().context);
        if let Some(context) = context.upgrade() {
            context.requests.complete_after(delay, |api, batch| self.review(&api.context(), batch, account, inbox));
        }
    }

    /// Renews or ends a hold.
    fn review(self: Arc<Self>, context: &ApiContext, batch: &mut Batch, account: Arc<AccountState>, inbox: Box<[u8]>) {
        let is_held = account.pressure(&inbox) > PRESSURE_MAX;
        let mut state = self.state.lock();
        let ack_subject = if is_held { state.held.get(&inbox).cloned() } else { state.held.remove(&inbox) };
        drop(state);
        let Some(ack_subject) = ack_subject else { return };
        let body = [if is_held { jetstream::HOLD_PULLS } else { jetstream::RESUME_PULLS }, &inbox, b"\r\n"].concat();
        let request = Message::checked(&ack_subject, b"", None, &body).map(|message| (message, true));
        let published = &context.published;
        publish_all(batch, &published.counters, &published.view(), &account, request.into_iter());
        if is_held {
            self.schedule(REVIEW_PAUSE, account, inbox);
        }
    }
}
