//! From configured accounts to the graph: exports first, then imports one by one, each checked against those before it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use hashbrown::{HashMap, HashSet};
use subject::overlap::filters_overlap;
use subject::subject::{is_literal, is_valid_subject};

use super::cycle::{check_service, check_stream};
use super::export::Exports;
use super::import::{ImportedService, ImportedStream};
use super::system;
use super::{AccountGraph, AccountView};
use crate::account::{AccountConfig, AccountName};
use crate::error::{AccountItem, GraphError, GraphErrorKind};
use crate::import_export::{ServiceImport, StreamImport};
use crate::mapping::Mappings;
use crate::trie::Trie;

/// A subject by which imports are searched.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Side {
    StreamLocal,
    ServiceLocal,
    ServiceRemote,
}

/// An account with so many imports of one kind gets an index. Each import from it searches them.
const INDEXED_MIN: usize = 8;

/// The places of the first `len` imports, by subject.
#[derive(Default)]
struct Index {
    places: Trie<Vec<usize>>,
    len: usize,
}

/// The accounts while their imports are added.
pub(super) struct Builder<'a> {
    /// The accounts as they were resolved before; those that are not being built stay so.
    current: &'a dyn Fn(&AccountName) -> Option<&'a AccountView>,
    exports: HashMap<AccountName, Exports>,
    streams: HashMap<AccountName, Vec<Arc<ImportedStream>>>,
    services: HashMap<AccountName, Vec<Arc<ImportedService>>>,
    mappings: HashMap<AccountName, Mappings>,
    indexes: RefCell<HashMap<(AccountName, Side), Index>>,
    /// The importer, the exporter and the subject that two imports must not share.
    stream_keys: HashSet<(AccountName, AccountName, String)>,
    service_keys: HashSet<(AccountName, AccountName, String)>,
    errors: Vec<GraphError>,
}

impl<'a> Builder<'a> {
    pub(super) fn build(
        configs: &[AccountConfig],
        built_in: impl Iterator<Item = AccountName>,
        system_account: Option<&AccountName>,
        current: &'a dyn Fn(&AccountName) -> Option<&'a AccountView>,
    ) -> (AccountGraph, Vec<GraphError>) {
        let mut accounts: BTreeMap<AccountName, AccountConfig> = BTreeMap::new();
        for name in built_in {
            accounts.insert(name.clone(), AccountConfig::empty(name));
        }
        for config in configs {
            accounts.insert(config.name.clone(), config.clone());
        }
        let mut builder = Self {
            current,
            exports: HashMap::new(),
            streams: HashMap::new(),
            services: HashMap::new(),
            mappings: HashMap::new(),
            indexes: RefCell::default(),
            stream_keys: HashSet::new(),
            service_keys: HashSet::new(),
            errors: Vec::new(),
        };
        for config in accounts.values() {
            // Importers that are not built again share the unchanged services.
            let exports = match current(&config.name).filter(|old| old.config.exports == config.exports) {
                Some(old) => old.exports.clone(),
                None => Exports::compile(config, |name| accounts.contains_key(name), &mut builder.errors),
            };
            builder.exports.insert(config.name.clone(), exports);
            builder.add_mappings(config);
        }
        if let Some(system_account) = system_account {
            system::add_reports(&mut builder, system_account);
        }
        // In the order of the file, so that the import that closes a circle is the last one written.
        for config in configs {
            for (index, import) in config.stream_imports.iter().enumerate() {
                let added = builder.add_stream(&config.name, import);
                builder.note(&config.name, AccountItem::StreamImport(index), &import.subject, added);
            }
        }
        for config in configs {
            for (index, import) in config.service_imports.iter().enumerate() {
                let added = builder.add_service(&config.name, import);
                builder.note(&config.name, AccountItem::ServiceImport(index), &import.subject, added);
            }
        }
        if let Some(system_account) = system_account {
            system::add_services(&mut builder, system_account, accounts.keys());
        }
        builder.finish(accounts)
    }

    fn add_mappings(&mut self, config: &AccountConfig) {
        let (place, source) = match Mappings::compile(&config.mappings) {
            Ok(mappings) => {
                self.mappings.insert(config.name.clone(), mappings);
                return;
            }
            Err(found) => found,
        };
        let mapping = config.mappings.get(place);
        let destination = mapping.and_then(|mapping| match mapping.destinations.as_slice() {
            [only] if only.weight == 100 && only.cluster.is_none() => Some(only.subject.clone()),
            _ => None,
        });
        let subject = mapping.map_or("", |mapping| &mapping.source);
        self.note(
            &config.name,
            AccountItem::Mapping(place),
            subject,
            Err(GraphErrorKind::Mapping { destination, source }),
        );
    }

    fn note(&mut self, account: &AccountName, place: AccountItem, subject: &str, added: Result<(), GraphErrorKind>) {
        if let Err(kind) = added {
            self.errors.push(GraphError { account: account.clone(), place, subject: subject.to_owned(), kind });
        }
    }

    fn finish(mut self, accounts: BTreeMap<AccountName, AccountConfig>) -> (AccountGraph, Vec<GraphError>) {
        let mut views = BTreeMap::new();
        for (name, config) in accounts {
            let exports = self.exports.remove(&name).expect("exports were compiled for every account");
            let streams = self.streams.remove(&name).unwrap_or_default();
            let services = self.services.remove(&name).unwrap_or_default();
            let mappings = self.mappings.remove(&name).unwrap_or_default();
            views.insert(name, Arc::new(AccountView::new(config, exports, streams, services, mappings)));
        }
        (AccountGraph::new(views), self.errors)
    }

    /// The service imports of an account so far whose subject on one side overlaps `subject`.
    pub(super) fn services_of(&self, account: &AccountName, side: Side, subject: &[u8]) -> Vec<&ImportedService> {
        let all = self.services.get(account).or_else(|| Some(&self.unchanged(account)?.services));
        let all = all.map_or(&[][..], Vec::as_slice);
        self.overlapping(
            account,
            side,
            all,
            subject,
            |it| if side == Side::ServiceRemote { &it.remote } else { &it.local },
        )
    }

    /// The same for the local subjects of stream imports.
    pub(super) fn streams_of(&self, account: &AccountName, subject: &[u8]) -> Vec<&ImportedStream> {
        let all = self.streams.get(account).or_else(|| Some(&self.unchanged(account)?.streams));
        self.overlapping(account, Side::StreamLocal, all.map_or(&[][..], Vec::as_slice), subject, |it| &it.local)
    }

    fn overlapping<'i, T>(
        &self,
        account: &AccountName,
        side: Side,
        imports: &'i [Arc<T>],
        subject: &[u8],
        subject_of: impl Fn(&T) -> &String,
    ) -> Vec<&'i T> {
        // The few accounts that operator mode adds at a time are not worth an index.
        if imports.len().min(self.exports.len()) < INDEXED_MIN {
            return imports.iter().map(|it| &**it).filter(|it| filters_overlap(subject, subject_of(it))).collect();
        }
        let mut indexes = self.indexes.borrow_mut();
        let index = indexes.entry((account.clone(), side)).or_default();
        for (place, import) in imports.iter().enumerate().skip(index.len) {
            index.places.entry(subject_of(import).as_bytes()).push(place);
        }
        index.len = imports.len();
        let mut places = Vec::new();
        index.places.visit_overlapping(subject, |found| places.extend_from_slice(found));
        places.sort_unstable();
        places.into_iter().map(|place| &*imports[place]).collect()
    }

    /// Whether any import can lead to an account.
    fn has_exports(&self, account: &AccountName) -> bool {
        self.exports_of(account).is_some_and(|exports| !exports.is_empty())
    }

    fn unchanged(&self, account: &AccountName) -> Option<&'a AccountView> {
        (self.current)(account).filter(|_| !self.exports.contains_key(account))
    }

    fn exports_of(&self, account: &AccountName) -> Option<&Exports> {
        self.exports.get(account).or_else(|| Some(&self.unchanged(account)?.exports))
    }

    pub(super) fn offers_stream(&self, account: &AccountName, subject: &[u8]) -> bool {
        self.exports_of(account).is_some_and(|exports| exports.offers_stream(subject))
    }

    pub(super) fn exports_mut(&mut self, account: &AccountName) -> Option<&mut Exports> {
        self.exports.get_mut(account)
    }

    fn add_stream(&mut self, importer: &AccountName, config: &StreamImport) -> Result<(), GraphErrorKind> {
        let Some(exports) = self.exports_of(&config.account) else {
            return Err(GraphErrorKind::AccountUnknown { account: config.account.clone() });
        };
        let remote = config.subject.as_str();
        if !is_valid_subject(remote.as_bytes()) || !exports.may_import_stream(importer, remote) {
            return Err(GraphErrorKind::StreamNotAuthorized);
        }
        let local = local_of_stream(config)?;
        let import = ImportedStream::compile(&config.account, remote, &local, config.allow_trace)
            .map_err(|source| GraphErrorKind::StreamTranslation { remote: remote.to_owned(), local, source })?;
        if self.has_exports(importer) {
            check_stream(self, importer, &import)?;
        }
        let imports = self.streams.entry(importer.clone()).or_default();
        if !self.stream_keys.insert((importer.clone(), import.account.clone(), import.remote.clone())) {
            return Err(GraphErrorKind::StreamDuplicate);
        }
        imports.push(Arc::new(import));
        Ok(())
    }

    fn add_service(&mut self, importer: &AccountName, config: &ServiceImport) -> Result<(), GraphErrorKind> {
        let Some(exports) = self.exports_of(&config.account) else {
            return Err(GraphErrorKind::AccountUnknown { account: config.account.clone() });
        };
        let remote = config.subject.as_str();
        let local = config.to.as_deref().filter(|to| !to.is_empty()).unwrap_or(remote);
        if !is_valid_subject(remote.as_bytes()) {
            return Err(GraphErrorKind::InvalidSubject);
        }
        if !exports.may_import_service(importer, remote) {
            return Err(GraphErrorKind::ServiceNotAuthorized);
        }
        let import = self.compile_service(&config.account, remote, local, config.share)?;
        if self.has_exports(importer) {
            check_service(self, importer, &import)?;
        }
        self.insert_service(importer, import)
    }

    /// Compiles an import of a service that may be imported.
    pub(super) fn compile_service(
        &self,
        exporter: &AccountName,
        remote: &str,
        local: &str,
        share: bool,
    ) -> Result<ImportedService, GraphErrorKind> {
        let export = self.exports_of(exporter).and_then(|exports| exports.service_of(remote)).cloned();
        ImportedService::compile(exporter, remote, local, share, export).map_err(|source| {
            GraphErrorKind::ServiceTranslation { remote: remote.to_owned(), local: local.to_owned(), source }
        })
    }

    /// Adds an import, unless the account imports the same local subject from the same exporter already.
    pub(super) fn insert_service(
        &mut self,
        importer: &AccountName,
        import: ImportedService,
    ) -> Result<(), GraphErrorKind> {
        let imports = self.services.entry(importer.clone()).or_default();
        if !self.service_keys.insert((importer.clone(), import.account.clone(), import.local.clone()))
            && let Some(known) =
                imports.iter().find(|known| known.account == import.account && known.local == import.local)
        {
            return Err(GraphErrorKind::ServiceDuplicate {
                local: import.local,
                account: known.account.as_str().to_owned(),
                remote: known.remote.clone(),
            });
        }
        imports.push(Arc::new(import));
        Ok(())
    }
}

/// The local subject of a stream: `to`, or the prefix and the exporter's subject, or that alone.
fn local_of_stream(config: &StreamImport) -> Result<String, GraphErrorKind> {
    if let Some(prefix) = config.prefix.as_deref().filter(|prefix| !prefix.is_empty()) {
        if !is_literal(prefix.as_bytes()) {
            return Err(GraphErrorKind::PrefixHasWildcards);
        }
        return Ok(format!("{}.{}", prefix.strip_suffix('.').unwrap_or(prefix), config.subject));
    }
    let to = config.to.as_deref().filter(|to| !to.is_empty());
    Ok(to.unwrap_or(&config.subject).to_owned())
}
