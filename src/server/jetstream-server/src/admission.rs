//! The streams and limits of an account on a single server, as [`Admission`] sees them.

use std::cell::OnceCell;
use std::sync::Arc;

use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig};
use jetstream_meta::admission::{AccountPolicy, AccountStreams, Admission, Totals};

use super::account::JsAccount;

impl JsAccount {
    /// The limits of the account.
    pub(crate) fn policy(&self) -> AccountPolicy {
        AccountPolicy { limits: *self.limits(), tiers: self.tiers.lock().clone() }
    }

    /// Decides a request about the stream `name` on a single server. The caller locks the changes of the account.
    pub(crate) fn admit<T>(&self, name: &str, decide: impl FnOnce(Admission<'_>) -> T) -> T {
        let own = self.stream(name).map(|owner| owner.config());
        let streams = LocalStreams { account: self, name, own, configs: OnceCell::new() };
        decide(Admission { streams: &streams, policy: &self.policy(), server: self.context().settings().limits })
    }
}

struct LocalStreams<'a> {
    account: &'a JsAccount,
    /// The stream of the request, and its configuration if it runs.
    name: &'a str,
    own: Option<Arc<StreamConfig>>,
    /// Most configurations name no other stream, and are checked without a look at all of them.
    configs: OnceCell<Vec<Arc<StreamConfig>>>,
}

impl AccountStreams for LocalStreams<'_> {
    fn find(&self, name: &str) -> Option<&StreamConfig> {
        if name == self.name {
            return self.own.as_deref();
        }
        let configs = self.configs.get_or_init(|| {
            // Those that can't be run now may come back with another version of the server.
            let offline = self.account.offline_streams().into_values().filter_map(|stream| stream.config.map(Arc::new));
            self.account.streams().iter().map(|owner| owner.config()).chain(offline).collect()
        });
        configs.iter().find(|config| config.name == name).map(Arc::as_ref)
    }

    /// Every stream of a single server has one replica, so there is one tier.
    fn totals_beside(&self, name: &str, _: Option<i64>) -> Totals {
        let reserved = |storage| self.account.reserved_beside(name, storage).max(0).unsigned_abs();
        Totals {
            streams: self.account.count_beside(name),
            memory_bytes: reserved(StorageType::Memory),
            file_bytes: reserved(StorageType::File),
        }
    }

    fn overlaps(&self, name: &str, subjects: &[String]) -> bool {
        self.account.stores(name, subjects)
    }

    fn check_online(&self, name: &str) -> Result<(), ApiError> {
        let offline = self.account.offline_stream(name);
        offline.map_or(Ok(()), |offline| Err(ErrorCode::StreamOfflineReason.because(offline.reason)))
    }

    fn server_room(&self, storage: StorageType) -> Option<u64> {
        let max = self.account.context().settings().room.of(storage);
        Some(max.saturating_sub(self.account.usage().server().reserved(storage)))
    }
}
