//! Requests on their way from the connections that send them to the one thread that answers.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use account::AccountName;
use parking_lot::Mutex;
use protocol::HeaderBlock;
use server_core::{Batch, InternalDelivery, InternalMessage, InternalReceiver, Share, Shares};
use tokio::sync::Notify;

use super::service::Service;

/// What a request takes beside its message, also while it waits for another thread.
const REQUEST_BYTES: usize = 1024;

/// Bytes of a request's headers and payload; what servers are asked fits into far less.
const REQUEST_BYTES_MAX: usize = 64 * 1024;

/// A request and the service it is for.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) service: Service,
    pub(crate) message: InternalMessage,
    /// It counts until this is dropped.
    pub(crate) share: Share,
}

/// The end of the queue where requests come out.
#[derive(Debug)]
pub(crate) struct Requests(Arc<RequestQueue>);

impl Requests {
    /// Accounts take turns, so the backlog of one delays no other. The events of other servers count as one account.
    pub(crate) async fn recv(&mut self) -> Request {
        // A backlog must not keep the other tasks of this thread from running.
        tokio::task::coop::consume_budget().await;
        loop {
            if let Some(request) = self.0.pop() {
                return request;
            }
            self.0.arrived.notified().await;
        }
    }
}

/// The end of the queue where requests go in.
#[derive(Debug)]
pub(super) struct RequestQueue {
    /// The lock is a leaf.
    waiting: Mutex<Waiting>,
    arrived: Notify,
    /// In bytes. Further requests are dropped, and their senders time out.
    shares: Arc<Shares>,
    /// The same for the events of other servers, which clients must not crowd out.
    peer_shares: Arc<Shares>,
    dropped: AtomicU64,
    dropped_taken: AtomicU64,
}

#[derive(Debug, Default)]
struct Waiting {
    of: BTreeMap<AccountName, VecDeque<Request>>,
    /// The keys of `of`.
    turns: VecDeque<AccountName>,
    len: u64,
}

impl RequestQueue {
    pub(super) fn new(memory_limit: u64) -> (Arc<Self>, Requests) {
        let bytes_max = memory_budget::Pools::of(memory_limit).system_request_bytes as usize;
        let (shares, peer_shares) = (Shares::new(bytes_max), Shares::new(2 * bytes_max));
        let (waiting, arrived, dropped, dropped_taken) = Default::default();
        let queue = Arc::new(Self { waiting, arrived, shares, peer_shares, dropped, dropped_taken });
        (Arc::clone(&queue), Requests(queue))
    }

    /// Requests that wait.
    pub(super) fn pending(&self) -> u64 {
        self.waiting.lock().len
    }

    fn pop(&self) -> Option<Request> {
        let Waiting { of, turns, len } = &mut *self.waiting.lock();
        let account = turns.pop_front()?;
        let requests = of.get_mut(&account).expect("an account has a turn while it has requests");
        let request = requests.pop_front();
        *len -= 1;
        if requests.is_empty() {
            of.remove(&account);
        } else {
            turns.push_back(account);
        }
        request
    }

    /// Returns how many were dropped since the last call. Only the hub calls it.
    pub(super) fn take_dropped(&self) -> u64 {
        let total = self.dropped.load(Ordering::Relaxed);
        total - self.dropped_taken.swap(total, Ordering::Relaxed)
    }

    fn push(&self, service: Service, message: &InternalDelivery<'_>) {
        let size = message.headers.len() + message.payload.len();
        let push = || {
            let message = message.to_message();
            let (shares, asker) = if matches!(service, Service::Peer(_)) {
                (&self.peer_shares, None)
            } else {
                (&self.shares, asking_account(&message))
            };
            let account = AccountName::new(&asker.unwrap_or_default());
            let bytes = REQUEST_BYTES + size + message.subject.len() + message.reply.len();
            let Some(share) = shares.take(&account, bytes) else { return false };
            let Waiting { of, turns, len } = &mut *self.waiting.lock();
            let requests = of.entry(account.clone()).or_default();
            if requests.is_empty() {
                turns.push_back(account);
            }
            requests.push_back(Request { service, message, share });
            *len += 1;
            self.arrived.notify_one();
            true
        };
        if size > REQUEST_BYTES_MAX || !push() {
            let dropped = self.dropped.fetch_add(1, Ordering::Relaxed) + 1;
            // Told at 1, 2, 4, 8 ...: a flood of requests is not to become a flood of lines.
            if dropped.is_power_of_two() {
                tracing::warn!("Dropped {dropped} requests to the system account so far");
            }
        }
    }
}

/// The receiver of one service's subscription.
pub(super) struct ServiceReceiver {
    service: Service,
    queue: Arc<RequestQueue>,
}

impl ServiceReceiver {
    pub(super) fn new(service: Service, queue: Arc<RequestQueue>) -> Self {
        Self { service, queue }
    }
}

impl InternalReceiver for ServiceReceiver {
    /// Only the server that a client is connected to responds to requests about that client.
    fn is_announced(&self) -> bool {
        !matches!(self.service, Service::UserInfo | Service::Subscribers)
    }

    fn receive(&self, _: &mut Batch, message: &InternalDelivery<'_>) {
        let is_report = matches!(self.service, Service::Peer(_));
        if message.may_command || (is_report && message.may_inform()) {
            self.queue.push(self.service, message);
        }
    }
}

impl fmt::Debug for ServiceReceiver {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("ServiceReceiver").field("service", &self.service).finish_non_exhaustive()
    }
}

/// The account that asks: what the server notes where a request crosses accounts, else the asker's own. `None` if that note is lost.
pub(crate) fn asking_account(message: &InternalMessage) -> Option<String> {
    match HeaderBlock::new(&message.headers).request_info() {
        Some(info) => {
            let info: monitor_api::ClientConnection = serde_json::from_slice(info).ok()?;
            [info.service, info.account].into_iter().find(|name| !name.is_empty())
        }
        None if message.as_delivery().is_imported() => None,
        None => Some(message.from.as_ref()?.account()?.name.as_str().to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::{REQUEST_BYTES_MAX, RequestQueue, ServiceReceiver};
    use crate::events::service::Service;
    use account::AccountName;
    use clock::Rng;
    use server_core::{AccountState, Batch, InternalDelivery, InternalReceiver, OtherReceivers};
    use std::sync::Arc;
    use std::sync::atomic::Ordering;

    #[test]
    fn a_burst_waits_and_only_its_excess_is_dropped() {
        let (queue, _) = RequestQueue::new(256 << 20);
        let receiver = ServiceReceiver::new(Service::Reload, Arc::clone(&queue));
        let account = AccountState::new(AccountName::new("$SYS"));
        let mut batch = Batch::new(0, Rng::seeded(1));
        let mut receive = |payload: usize| {
            let payload = vec![b' '; payload];
            let (subject, reply, headers) = (b"s".as_slice(), b"r".as_slice(), b"".as_slice());
            let from = None;
            receiver.receive(
                &mut batch,
                &InternalDelivery {
                    subject,
                    shown: subject,
                    reply,
                    headers,
                    payload: &payload,
                    account: &account,
                    from,
                    may_command: true,
                    others: OtherReceivers::None,
                    arrival: server_core::Arrival::First,
                    copies: Default::default(),
                    trace: None,
                },
            );
        };
        receive(REQUEST_BYTES_MAX + 1);
        assert!(queue.pop().is_none());
        (0..20_000).for_each(|_| receive(0));
        let served = std::iter::from_fn(|| queue.pop()).count() as u64;
        assert!((14_000..20_000).contains(&served), "{served}");
        assert_eq!(queue.dropped.load(Ordering::Relaxed), 1 + 20_000 - served);
    }
}
