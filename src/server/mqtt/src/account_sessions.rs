//! MQTT in one account: where its JetStream is, and the sessions that have no connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use clock::Moment;
use hashbrown::HashMap;
use monitor_api::MqttRefusals;
use parking_lot::Mutex;
use server_core::{AccountState, Batch, Receiver, Subscription, SubscriptionRef};

use crate::directory::{Directory, RecordWatch};
use crate::location::Location;
use crate::names::{MESSAGES, RESPONSES};
use crate::offline::OfflineSession;
use crate::offline_memory::OfflineMemory;
use crate::service::Server;

/// Expired sessions whose removal starts in one sweep, so that JetStream's request queue stays short.
const EXPIRIES_PER_SWEEP: usize = 256;

#[derive(Debug)]
pub(crate) struct AccountSessions {
    pub(crate) server: Arc<Server>,
    pub(crate) state: Arc<AccountState>,
    pub(crate) login_turns: Arc<crate::login_turns::LoginTurns>,
    pub(crate) directory: Arc<Directory>,
    pub(crate) location: Location,
    /// Whether the streams may be on another server, so that a request or a delivery can be lost with it.
    pub(crate) may_lose_requests: bool,
    /// Whether the streams are known to exist.
    pub(crate) has_streams: AtomicBool,
    /// Whether the search for sessions that an earlier start has left has begun.
    pub(crate) is_surveyed: AtomicBool,
    /// Whether the server has tried to begin it without a login.
    pub(crate) has_tried_survey: AtomicBool,
    /// Whether a client has logged in. Otherwise, the account has only been surveyed, or has received imported messages.
    pub(crate) has_had_client: AtomicBool,
    /// The generation of a view in which none of its messages reaches another account.
    pub(crate) isolated_generation: AtomicU64,
    /// Until when publishers of other accounts do not wait for its responses. The lock is a leaf.
    pub(crate) unawaited_until: Mutex<Moment>,
    /// Until when consumers of discarded sessions, whose deletion has just begun, may fill its limit. The lock is a leaf.
    pub(crate) makes_room_until: Mutex<Moment>,
    /// By mailbox.
    pub(crate) offline: Mutex<HashMap<u64, Arc<OfflineSession>>>,
    pub(crate) memory: OfflineMemory,
    /// The lock is a leaf.
    pub(crate) refusals: Mutex<MqttRefusals>,
    subscriptions: [SubscriptionRef; 2],
}

impl AccountSessions {
    pub(crate) fn new(server: Arc<Server>, state: Arc<AccountState>) -> Self {
        let location = Location::of(&server, &state.name);
        let directory = Arc::new(Directory::new(&server.hash, &location.domain));
        let subscriptions = [
            (format!("{RESPONSES}{}.>", server.hash), Receiver::Internal(Arc::<Directory>::clone(&directory))),
            (format!("{RESPONSES}*.SP.*.*"), Receiver::Internal(Arc::new(RecordWatch(Arc::clone(&directory))))),
        ]
        .map(|(subject, receiver)| Arc::new(Subscription::new(receiver, &subject, None, b"mqtt")));
        for subscription in &subscriptions {
            state.interest.insert(subscription);
        }
        Self {
            may_lose_requests: location.is_remote || server.is_clustered(),
            location,
            memory: server.memory.new_share(),
            server,
            state,
            login_turns: Arc::default(),
            directory,
            has_streams: AtomicBool::new(false),
            is_surveyed: AtomicBool::new(false),
            has_tried_survey: AtomicBool::new(false),
            has_had_client: AtomicBool::new(false),
            isolated_generation: AtomicU64::new(0),
            unawaited_until: Mutex::default(),
            makes_room_until: Mutex::default(),
            offline: Mutex::default(),
            refusals: Mutex::default(),
            subscriptions,
        }
    }

    /// Whether the leafnode connection to the streams denies a topic, so that no response to storing it would come.
    #[inline]
    pub(crate) fn cannot_store(&self, topic: &[u8]) -> bool {
        self.location.is_remote && self.state.interest.is_topic_denied(&[MESSAGES.as_bytes(), topic].concat())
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
