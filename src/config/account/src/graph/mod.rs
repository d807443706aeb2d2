//! Accounts with their exports and imports resolved: who hears whom, under which subjects.
//!
//! Immutable: built for each configuration, and in operator mode replaced account by account. Nothing here holds messages,
//! replies or subscriptions; it says where they have to go.

mod build;
mod cycle;
mod export;
mod import;
mod system;
mod translation;

use std::collections::BTreeMap;
use std::sync::Arc;

use smallvec::SmallVec;

use build::Builder;
pub use export::ExportedService;
use export::Exports;
pub(crate) use import::DEAD_LETTER_PREFIX;
pub use import::{ImportedService, ImportedStream, ShadowSubscription};
pub(crate) use system::is_system_service;
pub use system::is_unlisted_service;
pub(crate) use system::{EVENTS_EXPORT, SYSTEM_PREFIX};

use crate::account::{AccountConfig, AccountName};
use crate::error::GraphError;
use crate::mapping::Mappings;
use crate::trie::Trie;

/// All accounts of a server.
#[derive(Debug)]
pub struct AccountGraph {
    accounts: BTreeMap<AccountName, Arc<AccountView>>,
}

impl AccountGraph {
    /// Resolves the accounts of a configuration.
    ///
    /// The global account is always there. With a system account, which may be one of `configs` or not, every account
    /// gets the imports through which it asks the server about itself.
    ///
    /// # Errors
    /// Every export and import that cannot be used, each with its place in the configuration.
    ///
    /// Source: NATS documentation, "Accounts".
    pub fn build(configs: &[AccountConfig], system_account: Option<&AccountName>) -> Result<Self, Vec<GraphError>> {
        let (graph, errors) = Self::build_usable(configs, system_account);
        if errors.is_empty() { Ok(graph) } else { Err(errors) }
    }

    /// As [`AccountGraph::build`], but leaves out what cannot be used, so that one account does not affect the others.
    pub fn build_usable(configs: &[AccountConfig], system_account: Option<&AccountName>) -> (Self, Vec<GraphError>) {
        let built_in = [Some(&AccountName::new(AccountName::GLOBAL)), system_account].map(Option::<&_>::cloned);
        Builder::build(configs, built_in.into_iter().flatten(), system_account, &|_| None)
    }

    /// Resolves only `configs`, against the accounts that `current` returns, and leaves out what cannot be used.
    ///
    /// If the exports of an account have changed, its importers must be among `configs`.
    pub fn replace<'a>(
        configs: &[AccountConfig],
        system_account: Option<&AccountName>,
        current: &'a dyn Fn(&AccountName) -> Option<&'a AccountView>,
    ) -> (Self, Vec<GraphError>) {
        Builder::build(configs, std::iter::empty(), system_account, current)
    }

    fn new(accounts: BTreeMap<AccountName, Arc<AccountView>>) -> Self {
        Self { accounts }
    }

    /// An account by its name.
    pub fn get(&self, name: &AccountName) -> Option<&Arc<AccountView>> {
        self.accounts.get(name)
    }

    /// All accounts, by name.
    pub fn accounts(&self) -> impl Iterator<Item = &Arc<AccountView>> {
        self.accounts.values()
    }
}

/// One account: what it is configured with, and what its exports and imports have come to.
#[derive(Debug)]
pub struct AccountView {
    config: AccountConfig,
    exports: Exports,
    services: Vec<Arc<ImportedService>>,
    /// Places in `services` by local subject.
    services_by_subject: Trie<SmallVec<usize, 2>>,
    streams: Vec<Arc<ImportedStream>>,
    mappings: Mappings,
}

impl AccountView {
    fn new(
        config: AccountConfig,
        exports: Exports,
        streams: Vec<Arc<ImportedStream>>,
        services: Vec<Arc<ImportedService>>,
        mappings: Mappings,
    ) -> Self {
        let mut services_by_subject: Trie<SmallVec<usize, 2>> = Trie::default();
        for (place, service) in services.iter().enumerate() {
            services_by_subject.entry(service.local.as_bytes()).push(place);
        }
        Self { config, exports, services, services_by_subject, streams, mappings }
    }

    pub fn name(&self) -> &AccountName {
        &self.config.name
    }

    /// The account as configured.
    pub fn config(&self) -> &AccountConfig {
        &self.config
    }

    /// The subject mappings, for what is published in the account and for requests that come in through imports.
    pub fn mappings(&self) -> &Mappings {
        &self.mappings
    }

    /// The services that the account imports, those of the server included.
    pub fn service_imports(&self) -> &[Arc<ImportedService>] {
        &self.services
    }

    pub fn stream_imports(&self) -> &[Arc<ImportedStream>] {
        &self.streams
    }

    /// The services that the account exports, in file order, those of the server behind them.
    pub fn service_exports(&self) -> impl Iterator<Item = &Arc<ExportedService>> {
        self.exports.services()
    }

    /// The imported services that a request to a subject goes to, in file order.
    pub fn services_for(&self, subject: &[u8]) -> SmallVec<&Arc<ImportedService>, 2> {
        if self.services.is_empty() {
            return SmallVec::new();
        }
        let mut places: SmallVec<usize, 8> = SmallVec::new();
        self.services_by_subject.visit(subject, |found| places.extend_from_slice_copy(found));
        places.sort_unstable();
        places.iter().filter_map(|place| self.services.get(*place)).collect()
    }

    /// What a subscription of this account has to be subscribed to in the accounts whose streams it imports.
    pub fn shadow_subscriptions(&self, subject: &[u8]) -> Vec<ShadowSubscription> {
        let shadow = |import: &Arc<ImportedStream>| {
            let subject = import.remote_subscription(subject)?;
            Some(ShadowSubscription { import: Arc::clone(import), subject })
        };
        self.streams.iter().filter_map(shadow).collect()
    }
}

#[cfg(test)]
mod tests;
