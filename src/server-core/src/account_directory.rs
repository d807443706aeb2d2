//! Every account that is in use, whether the configuration has it or only a peer.

use std::sync::{Arc, Weak};

use account::AccountName;
use hashbrown::HashMap;
use parking_lot::Mutex;

use crate::account_state::{AccountCounters, AccountState};

/// Gives the hub and the peers the same state for a name. So an account that a reload adds already has the interest that
/// peers announced before. The lock is a leaf.
#[derive(Debug, Default)]
pub struct AccountDirectory(Mutex<HashMap<AccountName, Weak<AccountState>>>);

impl AccountDirectory {
    /// The account with a name, if anything uses it.
    pub fn get(&self, name: &str) -> Option<Arc<AccountState>> {
        self.0.lock().get(name)?.upgrade()
    }

    /// The account with a name; a new one continues `counters`.
    pub fn get_or_create(&self, name: &AccountName, counters: &AccountCounters) -> Arc<AccountState> {
        let mut accounts = self.0.lock();
        let known = accounts.entry(name.clone()).or_default();
        known.upgrade().unwrap_or_else(|| {
            let account = AccountState::continuing(name.clone(), counters);
            *known = Arc::downgrade(&account);
            account
        })
    }

    /// All accounts, in the order of their names.
    pub fn list(&self) -> Vec<Arc<AccountState>> {
        let mut accounts: Vec<_> = self.0.lock().values().filter_map(Weak::upgrade).collect();
        accounts.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        accounts
    }

    /// Forgets the names of accounts that nothing uses.
    pub fn sweep(&self) {
        self.0.lock().retain(|_, account| account.strong_count() > 0);
    }
}
