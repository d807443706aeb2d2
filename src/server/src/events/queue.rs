//! Requests on their way from the connections that send them to the one thread that answers.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use account::AccountName;
use protocol::HeaderBlock;
use server_core::{Batch, InternalDelivery, InternalMessage, InternalReceiver, Share, Shares};
use tokio::sync::mpsc;

use super::service::Service;

/// Requests that may wait, beside the shares of other accounts; further ones are dropped, and their senders time out.
const REQUESTS_MAX: usize = 1024;
/// Events of other servers that may wait beside them; a server reports all its accounts at once.
const PEER_EVENTS_MAX: usize = 16 * 1024;

/// Bytes of a request's headers and payload; what servers are asked fits into far less.
const REQUEST_BYTES_MAX: usize = 64 * 1024;

/// A request and the service it is for.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) service: Service,
    pub(crate) message: InternalMessage,
    _share: Option<Share>,
}

/// The end of the queue where requests come out.
#[derive(Debug)]
pub(crate) struct Requests {
    of_clients: mpsc::Receiver<Request>,
    of_peers: mpsc::Receiver<Request>,
}

impl Requests {
    pub(crate) async fn recv(&mut self) -> Option<Request> {
        tokio::select! {
            request = self.of_clients.recv() => request,
            event = self.of_peers.recv() => event,
        }
    }
}

/// The end of the queue where requests go in.
#[derive(Debug)]
pub(super) struct RequestQueue {
    sender: mpsc::Sender<Request>,
    of_peers: mpsc::Sender<Request>,
    shares: Arc<Shares>,
    dropped: AtomicU64,
    dropped_taken: AtomicU64,
}

impl RequestQueue {
    pub(super) fn new() -> (Self, Requests) {
        let (sender, requests) = mpsc::channel(2 * REQUESTS_MAX);
        let (of_peers, events) = mpsc::channel(PEER_EVENTS_MAX);
        (
            Self {
                sender,
                of_peers,
                shares: Shares::new(REQUESTS_MAX),
                dropped: AtomicU64::new(0),
                dropped_taken: AtomicU64::new(0),
            },
            Requests { of_clients: requests, of_peers: events },
        )
    }

    /// Requests that wait.
    pub(super) fn pending(&self) -> u64 {
        (self.sender.max_capacity() - self.sender.capacity()) as u64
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
            if matches!(service, Service::Peer(_)) {
                return self.of_peers.try_send(Request { service, message, _share: None }).is_ok();
            }
            let _share = self.shares.take(&AccountName::new(&asking_account(&message).unwrap_or_default()), 1);
            _share.is_some() && self.sender.try_send(Request { service, message, _share }).is_ok()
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

/// The account that asks: what the server notes where a request crosses accounts, else the asker's own.
pub(crate) fn asking_account(message: &InternalMessage) -> Option<String> {
    match HeaderBlock::new(&message.headers).request_info() {
        Some(info) => {
            let info: monitor_api::ClientConnection = serde_json::from_slice(info).ok()?;
            [info.service, info.account].into_iter().find(|name| !name.is_empty())
        }
        None => Some(message.from.as_ref()?.account()?.name.as_str().to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::{REQUEST_BYTES_MAX, REQUESTS_MAX, RequestQueue, ServiceReceiver};
    use crate::events::service::Service;
    use account::AccountName;
    use clock::Rng;
    use server_core::{AccountState, Batch, InternalDelivery, InternalReceiver, OtherReceivers};
    use std::sync::Arc;
    use std::sync::atomic::Ordering;

    #[test]
    fn what_is_too_much_is_dropped_and_counted() {
        let (queue, mut requests) = RequestQueue::new();
        let queue = Arc::new(queue);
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
        assert!(requests.of_clients.try_recv().is_err());
        (0..=REQUESTS_MAX).for_each(|_| receive(0));
        assert_eq!(queue.dropped.load(Ordering::Relaxed), 2);
        assert_eq!(requests.of_clients.try_recv().expect("the first one").service, Service::Reload);
    }
}
