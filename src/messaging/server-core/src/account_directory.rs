//! Every account that is in use, whether the configuration has it or only a peer.

use std::sync::{Arc, OnceLock, Weak};

use account::AccountName;
use hashbrown::HashMap;
use parking_lot::Mutex;

use crate::account_state::{AccountCounters, AccountState};

/// Gives the hub and the peers the same state for a name. So an account that a reload adds already has the interest that
/// peers announced before. The lock is a leaf.
#[derive(Default)]
pub struct AccountDirectory {
    accounts: Mutex<HashMap<AccountName, Weak<AccountState>>>,
    /// Set in operator mode.
    loader: OnceLock<Loader>,
}

type Loader = Box<dyn Fn(&AccountName) + Send + Sync>;

impl AccountDirectory {
    /// Calls `load` for each account that comes into use from now on; it must not wait. Only the first call counts.
    pub fn load_with(&self, load: impl Fn(&AccountName) + Send + Sync + 'static) {
        self.loader.get_or_init(|| Box::new(load));
    }

    /// An account that the view lacks, for a message from a peer; `None` unless accounts are loaded at their first use.
    ///
    /// The message need not wait for the account's JWT: it can only be for other servers, whose interest is already here.
    pub fn get_unloaded(&self, name: &str) -> Option<Arc<AccountState>> {
        self.loader.get().map(|_| self.get_or_create(&AccountName::new(name), &AccountCounters::default()))
    }

    /// The account with a name, if anything uses it.
    pub fn get(&self, name: &str) -> Option<Arc<AccountState>> {
        self.accounts.lock().get(name)?.upgrade()
    }

    /// The account with a name; a new one continues `counters`.
    pub fn get_or_create(&self, name: &AccountName, counters: &AccountCounters) -> Arc<AccountState> {
        let mut accounts = self.accounts.lock();
        let known = accounts.entry(name.clone()).or_default();
        if let Some(account) = known.upgrade() {
            return account;
        }
        let account = AccountState::continuing(name.clone(), counters);
        *known = Arc::downgrade(&account);
        drop(accounts);
        if let Some(load) = self.loader.get() {
            load(name);
        }
        account
    }

    /// All accounts, in the order of their names.
    pub fn list(&self) -> Vec<Arc<AccountState>> {
        let mut accounts: Vec<_> = self.accounts.lock().values().filter_map(Weak::upgrade).collect();
        accounts.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        accounts
    }

    /// The names of all accounts, in any order.
    pub fn names(&self) -> Vec<AccountName> {
        let accounts = self.accounts.lock();
        accounts.iter().filter(|(_, account)| account.strong_count() > 0).map(|(name, _)| name.clone()).collect()
    }

    /// Forgets the names of accounts that nothing uses.
    pub fn sweep(&self) {
        self.accounts.lock().retain(|_, account| account.strong_count() > 0);
    }
}

impl std::fmt::Debug for AccountDirectory {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("AccountDirectory").finish_non_exhaustive()
    }
}
