//! MQTT in one account: where its JetStream is, and the sessions that have no connection.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use hashbrown::HashMap;
use parking_lot::Mutex;
use server_core::{AccountState, Batch, Receiver, Subscription, SubscriptionRef};

use crate::directory::{Directory, RecordWatch};
use crate::names::{MESSAGES, RESPONSES, SESSIONS};
use crate::offline::OfflineSession;
use crate::offline_memory::OfflineMemory;
use crate::service::Server;

/// Expired sessions whose removal starts in one sweep, so that JetStream's request queue stays short.
const EXPIRIES_PER_SWEEP: usize = 256;

#[derive(Debug)]
pub(crate) struct AccountSessions {
    pub(crate) server: Arc<Server>,
    pub(crate) state: Arc<AccountState>,
    pub(crate) directory: Arc<Directory>,
    /// `$JS.API.`, or the same in a domain.
    pub(crate) api_prefix: String,
    /// The subject of a session record, without the hash.
    pub(crate) record_prefix: String,
    /// Whether the streams are in another domain, so behind a leafnode connection.
    is_remote: bool,
    /// Whether the streams are known to exist.
    pub(crate) has_streams: AtomicBool,
    /// Whether the search for sessions that an earlier start has left has begun.
    pub(crate) is_surveyed: AtomicBool,
    /// By mailbox.
    pub(crate) offline: Mutex<HashMap<u64, Arc<OfflineSession>>>,
    pub(crate) memory: OfflineMemory,
    subscriptions: [SubscriptionRef; 2],
}

impl AccountSessions {
    pub(crate) fn new(server: Arc<Server>, state: Arc<AccountState>) -> Self {
        let options = server.options();
        let of_account = options.accounts.default_js_domains.get(&state.name).map(String::as_str);
        let chosen = of_account.filter(|domain| !domain.is_empty()).or(options.mqtt.jetstream_domain.as_deref());
        let domain = chosen.or(of_account).or(options.jetstream.domain.as_deref()).unwrap_or_default();
        let token = |domain: &str| if domain.is_empty() { String::new() } else { format!("{domain}.") };
        let directory = Arc::new(Directory::new(&server.hash, domain));
        let subscriptions = [
            (format!("{RESPONSES}{}.>", server.hash), Receiver::Internal(Arc::<Directory>::clone(&directory))),
            (format!("{RESPONSES}*.SP.*.*"), Receiver::Internal(Arc::new(RecordWatch(Arc::clone(&directory))))),
        ]
        .map(|(subject, receiver)| Arc::new(Subscription::new(receiver, &subject, None, b"mqtt")));
        for subscription in &subscriptions {
            state.interest.insert(subscription);
        }
        Self {
            api_prefix: format!("$JS.{}API.", token(chosen.unwrap_or_default())),
            record_prefix: format!("{SESSIONS}{}", token(domain)),
            is_remote: !options.jetstream.is_enabled
                || chosen.is_some_and(|chosen| Some(chosen) != options.jetstream.domain.as_deref()),
            server,
            state,
            directory,
            has_streams: AtomicBool::new(false),
            is_surveyed: AtomicBool::new(false),
            offline: Mutex::default(),
            memory: OfflineMemory::default(),
            subscriptions,
        }
    }

    /// Whether the leafnode connection to the streams denies a topic, so that no response to storing it would come.
    #[inline]
    pub(crate) fn cannot_store(&self, topic: &[u8]) -> bool {
        self.is_remote && self.state.interest.is_topic_denied(&[MESSAGES.as_bytes(), topic].concat())
    }

    pub(crate) fn sweep(self: &Arc<Self>, batch: &mut Batch) {
        for session in self.offline.lock().values() {
            batch.touch_owner(Arc::<OfflineSession>::clone(session));
        }
        let now = batch.now.mono;
        for (hash, seq) in std::iter::from_fn(|| self.directory.pop_expired(now)).take(EXPIRIES_PER_SWEEP) {
            OfflineSession::expire(batch, self, &hash, seq);
        }
    }
}

impl Drop for AccountSessions {
    fn drop(&mut self) {
        for subscription in &self.subscriptions {
            subscription.close();
            self.state.interest.remove(subscription);
        }
    }
}
