//! The other accounts that a message reaches through imports, and the subjects that it has there.
//!
//! In operator mode, a server that has just started may not have loaded an importing account. That account then gets no stored
//! copy, and receives the message with QoS 0.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{AccountName, ExportedService, ImportedStream, Mapped};
use arc_swap::ArcSwapOption;
use clock::Rng;
use hashbrown::HashMap;
use server_core::{AccountEntry, AccountState, CROSSINGS_MAX, ServerView};
use subject::Sublist;
use subject::subject::is_valid_subject;

use crate::account_sessions::AccountSessions;
use crate::names::RESERVED;

/// The copies of one message in other accounts at most. Further accounts receive it with QoS 0.
const COPIES_MAX: usize = 256;

/// An account with MQTT streams, and the subject that a message has there.
pub(crate) type Importer = (Arc<AccountState>, Vec<u8>);

/// The stream imports of all accounts, by their exporter. They are collected at the first use after a change of accounts.
#[derive(Default)]
pub(crate) struct StreamImports(ArcSwapOption<Index>);

struct Index {
    /// That of the view.
    generation: u64,
    by_exporter: HashMap<AccountName, Sublist<Arc<StreamImport>>>,
}

struct StreamImport {
    importer: AccountName,
    import: Arc<ImportedStream>,
}

impl StreamImports {
    fn index(&self, view: &ServerView, generation: u64) -> Arc<Index> {
        if let Some(known) = self.0.load_full().filter(|known| known.generation == generation) {
            return known;
        }
        let mut by_exporter: HashMap<_, Sublist<_>> = HashMap::new();
        for (importer, entry) in view.accounts.iter() {
            for import in entry.view.stream_imports() {
                let item = Arc::new(StreamImport { importer: importer.clone(), import: Arc::clone(import) });
                // A malformed subject matches no message.
                by_exporter.entry(import.account.clone()).or_default().insert(&import.remote, None, item).ok();
            }
        }
        let index = Arc::new(Index { generation, by_exporter });
        self.0.store(Some(Arc::clone(&index)));
        index
    }
}

/// Finds the accounts with MQTT streams that a message of `account` reaches, by the rules of its live delivery.
#[inline]
pub(crate) fn find(account: &AccountSessions, subject: &[u8], rng: &mut Rng) -> Vec<Importer> {
    let generation = account.server.published.generation();
    if account.isolated_generation.load(Ordering::Relaxed) == generation {
        return Vec::new();
    }
    let view = account.server.published.view();
    let Some(entry) = view.accounts.get(&account.state.name) else { return Vec::new() };
    let mut search = Search { view: &view, rng, passed: Vec::new(), found: Vec::new() };
    let has_exports = !entry.view.config().exports.is_empty();
    let index = has_exports.then(|| account.server.stream_imports.index(&view, generation));
    let streams = index.as_ref().and_then(|index| index.by_exporter.get(&account.state.name));
    let system = view.system_account.as_ref().map(|system| &system.name);
    if streams.is_none() && entry.view.service_imports().iter().all(|import| Some(&import.account) == system) {
        account.isolated_generation.store(generation, Ordering::Relaxed);
    }
    if let Some(streams) = streams {
        streams.visit_matches(subject, |_, found| {
            if let Some(importer) = view.accounts.get(&found.importer) {
                search.add(importer, &found.import.local_subject(subject));
            }
        });
    }
    search.follow_services(entry, subject);
    if search.found.len() > COPIES_MAX {
        search.found.truncate(COPIES_MAX);
        let name = &account.state.name;
        account.server.report(format!(
            "MQTT in account {name}: more than {COPIES_MAX} accounts import a message; the others receive it with QoS 0"
        ));
    }
    search.found
}

struct Search<'a> {
    view: &'a ServerView,
    rng: &'a mut Rng,
    /// The exports on the way to the account that is being searched.
    passed: Vec<Option<*const ExportedService>>,
    found: Vec<Importer>,
}

impl Search<'_> {
    fn add(&mut self, entry: &AccountEntry, subject: &[u8]) {
        if self.found.len() <= COPIES_MAX
            && is_valid_subject(subject)
            && !subject.starts_with(RESERVED.as_bytes())
            && !self.found.iter().any(|(state, known)| Arc::ptr_eq(state, &entry.state) && known == subject)
            && entry.state.stores_mqtt_messages()
        {
            self.found.push((Arc::clone(&entry.state), subject.to_vec()));
        }
    }

    /// A message that has passed a service import can pass further ones, but no stream import.
    fn follow_services(&mut self, entry: &AccountEntry, subject: &[u8]) {
        let view = self.view;
        for import in entry.view.services_for(subject) {
            let export = import.export.as_ref().map(Arc::as_ptr);
            if self.passed.len() >= CROSSINGS_MAX.into() || (export.is_some() && self.passed.contains(&export)) {
                continue;
            }
            let Some(exporter) = view.accounts.get(&import.account) else { continue };
            let remote = import.remote_subject(subject);
            let remote = match exporter.view.mappings().map(&remote, view.cluster(), self.rng.next_u64()) {
                Mapped::Unchanged => remote,
                Mapped::To(mapped) => mapped.into(),
                Mapped::Dropped => continue,
            };
            self.add(exporter, &remote);
            self.passed.push(export);
            self.follow_services(exporter, &remote);
            self.passed.pop();
        }
    }
}
