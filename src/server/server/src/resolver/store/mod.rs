//! [`AccountStore`]: the account JWTs that this server has, and those of them that are in use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use account::{AccountName, TrustedAccount, TrustedAccounts, TrustedOperators};
use clock::{Clock, Timestamp};
use jwt::claims::Deletion;
use jwt::{Claims, KeyKind, is_valid_public_key};
use options::{Options, ResolverOptions};

use super::account_server::AccountServer;
use super::deletions::{Change, Deletions, Entry};
use super::directory::Directory;
use super::{PEER_ACCOUNTS_MAX, ResolverError};

/// How many seconds the last JWT of an account counts as newer than the request to delete it. Tools date a JWT ahead if it must be
/// newer than another one of the same second.
const JWT_AHEAD_SECONDS_MAX: i64 = 10;

/// Where JWTs are kept.
pub(super) enum Source {
    Memory(BTreeMap<String, String>),
    Url(Arc<AccountServer>),
    Directory(Directory),
}

pub(crate) struct AccountStore {
    pub(super) options: Arc<Options>,
    pub(super) operators: TrustedOperators,
    pub(super) source: Source,
    /// The accounts in use.
    pub(crate) loaded: TrustedAccounts,
    /// Accounts that are needed without a login, but were not found.
    missing: BTreeSet<AccountName>,
    /// Accounts that only other servers use, and that were not found.
    missing_for_peers: BTreeSet<AccountName>,
    /// Accounts that the caller has yet to fetch from elsewhere.
    pub(super) to_fetch: BTreeSet<AccountName>,
    pub(super) deletions: Deletions,
    clock: Clock,
    /// The accounts that have changed in `loaded` since the caller took them.
    pub(super) changed: Vec<AccountName>,
    /// The accounts that a cache has read or received since the caller took them, with what is left of their `ttl`.
    pub(super) renewed: Vec<(AccountName, Duration)>,
}

impl AccountStore {
    /// Loads the accounts that the server needs at its start; `None` without an operator.
    pub(crate) fn open(options: &Arc<Options>, clock: &Clock) -> Result<Option<Self>, ResolverError> {
        let operator = &options.operator;
        let source = match &operator.resolver {
            _ if !operator.is_enabled() => return Ok(None),
            None | Some(ResolverOptions::Memory) => Source::Memory(BTreeMap::new()),
            Some(ResolverOptions::Folder(folder)) => Source::Directory(
                Directory::open(folder).map_err(|source| ResolverError::Open { place: folder.dir.clone(), source })?,
            ),
            Some(ResolverOptions::Url(url)) => {
                let server = AccountServer::new(url, operator.resolver_tls.as_ref(), clock);
                let server = server.and_then(|server| server.fetch("").map(|_| Arc::new(server)));
                Source::Url(server.map_err(|source| ResolverError::Open { place: url.authority(), source })?)
            }
        };
        let deletions = match &operator.resolver {
            Some(ResolverOptions::Folder(folder)) if !folder.is_cache => Deletions::open(Path::new(&folder.dir))
                .map_err(|source| ResolverError::Open { place: folder.dir.clone(), source })?,
            Some(ResolverOptions::Folder(_) | ResolverOptions::Memory | ResolverOptions::Url(_)) | None => {
                Deletions::default()
            }
        };
        let mut store = Self {
            options: Arc::clone(options),
            operators: TrustedOperators::new(&operator.tokens)?.with_keys(&operator.trusted_keys),
            source,
            loaded: TrustedAccounts::default(),
            missing: BTreeSet::new(),
            missing_for_peers: BTreeSet::new(),
            to_fetch: BTreeSet::new(),
            deletions,
            clock: clock.clone(),
            changed: Vec::new(),
            renewed: Vec::new(),
        };
        store.restore_from_files();
        store.preload(&BTreeMap::new());
        store.require(required_accounts(options));
        while let Source::Url(server) = &store.source
            && let Some(key) = store.to_fetch.pop_first()
        {
            let fetched = server.fetch(key.as_str()).map_err(ResolverError::Io);
            log_failure(key.as_str(), fetched.and_then(|token| store.merge(key.as_str(), &token, true)));
        }
        if let Some(system) = options.accounts.system_account.as_ref().filter(|key| !store.loaded.contains_key(*key)) {
            store.start_without(system)?;
        }
        store.changed.clear();
        Ok(Some(store))
    }

    /// Lets the users of a system account without a JWT log in, because only they can fill an empty resolver.
    ///
    /// A file that cannot be used, or is beyond its `ttl`, may have revoked some of them, so then nobody is accepted.
    fn start_without(&mut self, system: &AccountName) -> Result<(), ResolverError> {
        if matches!(self.source, Source::Memory(_)) {
            return Err(ResolverError::SystemAccount);
        }
        if self.read(system.as_str()).is_none() && !self.operators.requires_signing_keys() {
            tracing::info!("Using bootstrapping system account until the resolver has the JWT of {system}");
            self.loaded.insert(system.clone(), Arc::new(TrustedAccount::placeholder(system)));
        }
        Ok(())
    }

    pub(super) fn directory(&mut self) -> Option<&mut Directory> {
        if let Source::Directory(directory) = &mut self.source { Some(directory) } else { None }
    }

    /// Whether this is a `full` resolver.
    pub(super) fn is_full(&self) -> bool {
        matches!(&self.source, Source::Directory(directory) if !directory.options.is_cache)
    }

    /// Whether it executes requests to delete accounts.
    pub(super) fn allows_delete(&self) -> bool {
        matches!(&self.source, Source::Directory(directory) if directory.options.allows_delete || directory.options.is_cache)
    }

    /// Whether an account is in use or needed.
    fn is_used(&self, key: &str) -> bool {
        self.loaded.contains_key(key) || self.missing.contains(key) || self.missing_for_peers.contains(key)
    }

    pub(super) fn read(&self, key: &str) -> Option<String> {
        match &self.source {
            Source::Memory(tokens) => tokens.get(key).cloned(),
            Source::Url(_) => None,
            Source::Directory(directory) => directory.read(key),
        }
    }

    /// Loads a stored account and its exporters; `false` if it has to be fetched.
    pub(super) fn load(&mut self, key: &str) -> bool {
        self.stored(key).map(|account| self.use_account(account)).is_some()
    }

    /// Loads an account that other servers use, or notes that it has to be fetched.
    pub(super) fn load_for_peers(&mut self, key: AccountName) {
        let is_new = !self.is_used(key.as_str()) && is_valid_public_key(key.as_str(), KeyKind::Account);
        if is_new && !self.load(key.as_str()) && self.missing_for_peers.len() < PEER_ACCOUNTS_MAX {
            self.missing_for_peers.insert(key.clone());
            self.to_fetch.insert(key);
        }
    }

    /// Looks again for the accounts that were not found. `in_use` are those that still have interest or messages here.
    pub(super) fn retry(&mut self, in_use: impl Iterator<Item = AccountName>) {
        for key in std::mem::take(&mut self.missing_for_peers) {
            self.to_fetch.remove(&key);
        }
        self.to_fetch.extend(self.missing.iter().cloned());
        for key in in_use {
            self.load_for_peers(key);
        }
    }

    /// Stores a pushed JWT; `false` if this resolver does not keep the account.
    pub(super) fn update(&mut self, account: TrustedAccount, is_awaited: bool) -> Result<bool, ResolverError> {
        let name = account.key().clone();
        let key = name.as_str();
        let is_kept = self.is_full() || is_awaited || self.is_used(key) || self.read(key).is_some();
        if is_kept {
            self.check_age(&account)?;
            self.save(account, is_awaited)?;
            self.directory().map_or(Ok(()), |directory| directory.sync_file(&name).and_then(|()| directory.sync()))?;
        }
        // Another resolver may have an earlier deletion that this one has missed.
        if self.deletions.has_deleted(key) || (self.is_full() && self.allows_delete()) {
            self.deletions.push(key, self.clock.wall())?;
        }
        Ok(is_kept)
    }

    /// Stores a JWT from another server, unless this one has one that is at least as new. `is_awaited` also loads it.
    pub(super) fn merge(&mut self, key: &str, token: &str, is_awaited: bool) -> Result<(), ResolverError> {
        // The file may be missing or damaged, so the JWT in use counts as well.
        let stored = self.read(key).filter(|stored| stored == token || self.verify(key, stored).is_ok());
        let own = stored.or_else(|| Some(self.loaded.get(key)?.token.clone()));
        if own.as_deref() == Some(token) && !is_awaited {
            return Ok(());
        }
        let account = self.verify(key, token)?;
        if self.deletions.deleted_until(key).is_some_and(|until| account.claims.issued_at <= until) {
            return Ok(());
        }
        match own
            .and_then(|own| self.verify(key, &own).ok())
            .filter(|own| own.claims.issued_at >= account.claims.issued_at)
        {
            Some(own) if is_awaited => self.save(own, true),
            Some(_) => Ok(()),
            // Another resolver may have restored the account, without knowing its last JWT.
            None if self.check_age(&account).is_err() => Ok(()),
            None => self.save(account, is_awaited),
        }
    }

    /// Refuses a JWT that was issued before the last one of its account, because it may lack revocations.
    ///
    /// JWTs of the same second have no order, so either may replace the other. A stored JWT that no longer verifies does not count:
    /// its key may have been withdrawn for signing a false time.
    fn check_age(&self, account: &TrustedAccount) -> Result<(), ResolverError> {
        let key = account.key().as_str();
        match self.issued_at(key).or_else(|| self.deletions.last_issued_at(key)) {
            Some(last) if account.claims.issued_at < last => Err(ResolverError::Outdated),
            Some(_) | None => Ok(()),
        }
    }

    /// Takes the response of another server to a lookup.
    ///
    /// JWTs have their time in seconds. A cache takes one from the same second, or it could keep a missed change forever.
    pub(super) fn merge_fetched(&mut self, key: &str, token: &str, is_awaited: bool) -> Result<(), ResolverError> {
        if let Some(own) = self.loaded.get(key).filter(|own| is_awaited && !self.is_full() && own.token != token) {
            let account = self.verify(key, token)?;
            if account.claims.issued_at == own.claims.issued_at {
                return self.save(account, true);
            }
        }
        self.merge(key, token, is_awaited)
    }

    /// Rejects further logins to an account whose `ttl` has ended.
    ///
    /// The accounts of the configuration need no other server, and operators need the system account to repair the cluster.
    pub(super) fn mark_stale(&mut self, key: &AccountName) {
        let is_configured = self.options.operator.preload.contains_key(key.as_str())
            || self.options.accounts.system_account.as_ref() == Some(key);
        let current = self.loaded.get(key).filter(|account| !account.is_stale && !is_configured);
        if let Some(mut account) = current.and_then(|account| self.verify(key.as_str(), &account.token).ok()) {
            tracing::warn!(
                "Cannot renew account {key} within the ttl of the cache; its users cannot log in until a full resolver sends it"
            );
            account.is_stale = true;
            self.loaded.insert(key.clone(), Arc::new(account));
            self.changed.push(key.clone());
        }
    }

    /// Executes and keeps a request of the operator. Returns the number of its accounts.
    pub(super) fn delete(&mut self, request: &str) -> Result<usize, ResolverError> {
        let now = self.clock.wall();
        let claims = self.verify_deletion(request, now)?;
        let keys = claims.nats.accounts;
        let count = keys.len();
        // Tools date a JWT ahead if it must be newer than another one of the same second.
        let known = keys.iter().filter_map(|key| self.issued_at(key).max(self.deletions.deleted_until(key)));
        let issued_at = known.fold(claims.issued_at, i64::max);
        self.remove(&keys, claims.issued_at)?;
        self.deletions.decide(keys, Change::Deleted { issued_at, request: request.to_owned() }, now)?;
        Ok(count)
    }

    /// Takes a decision that another resolver has passed on.
    pub(super) fn merge_decision(&mut self, entry: Entry) -> Result<(), ResolverError> {
        let Entry { accounts, decision, last_issued_at } = &entry;
        if !accounts.iter().all(|key| is_valid_public_key(key, KeyKind::Account)) {
            return Err(ResolverError::Refused("malformed request"));
        }
        let mut keys: Vec<_> = accounts.iter().filter(|key| self.deletions.is_news(key, decision)).cloned().collect();
        if let Change::Deleted { issued_at, request } = &decision.change
            && !keys.is_empty()
        {
            // The time is not signed. If it could be later than the request's expiry, an old request could undo any push.
            let claims = self.verify_deletion(request, Timestamp::from_nanos(decision.time))?;
            let signed = BTreeSet::from_iter(claims.nats.accounts);
            if !keys.iter().all(|key| signed.contains(key)) {
                return Err(ResolverError::OtherAccount);
            }
            for key in &keys {
                if let Some(last) = last_issued_at.get(key) {
                    self.remember_jwt(key, *last, claims.issued_at);
                }
            }
            keys.retain(|key| self.issued_at(key).is_some_and(|own| own <= *issued_at));
            self.remove(&keys, claims.issued_at)?;
            for key in keys {
                tracing::info!("Deleted account {key}, as the operator has requested from another resolver");
            }
        }
        Ok(self.deletions.merge(entry)?)
    }

    fn verify_deletion(&self, request: &str, time: Timestamp) -> Result<Claims<Deletion>, ResolverError> {
        let claims = Claims::<Deletion>::decode(request)?;
        let keys = &claims.nats.accounts;
        let has_system =
            self.options.accounts.system_account.as_ref().is_some_and(|system| keys.contains(&system.to_string()));
        let conditions = [
            (self.allows_delete(), "allow_delete is not set"),
            (claims.is_valid_at(account::unix_seconds(time)), "the request has expired"),
            (claims.issuer == claims.subject, "not self signed"),
            (self.operators.contains(&claims.issuer), "not trusted"),
            (keys.iter().all(|key| is_valid_public_key(key, KeyKind::Account)), "malformed request"),
            (!has_system, "not allowed to delete system account"),
        ];
        if let Some((_, problem)) = conditions.into_iter().find(|(holds, _)| !holds) {
            return Err(ResolverError::Refused(problem));
        }
        Ok(claims)
    }

    /// The `iat` of the JWT that is stored or in use.
    fn issued_at(&self, key: &str) -> Option<i64> {
        let stored = self.read(key).and_then(|token| self.verify(key, &token).ok());
        stored.as_ref().or(self.loaded.get(key).map(AsRef::as_ref)).map(|own| own.claims.issued_at)
    }

    /// Notes the `iat` that a JWT needs to restore an account. `requested_at` is that of the request to delete it.
    ///
    /// A stolen key may have dated the last JWT far ahead, and the times that other resolvers pass on are not signed. Either would
    /// keep the operator from restoring the account, so the request limits the time.
    fn remember_jwt(&mut self, key: &str, issued_at: i64, requested_at: i64) {
        self.deletions.remember_jwt(key, issued_at.min(requested_at.saturating_add(JWT_AHEAD_SECONDS_MAX)));
    }

    /// Removes JWTs durably. That must precede the record of their deletion; see [`Self::restore_from_files`].
    fn remove(&mut self, keys: &[String], requested_at: i64) -> std::io::Result<()> {
        for key in keys {
            if let Some(issued_at) = self.issued_at(key) {
                self.remember_jwt(key, issued_at, requested_at);
            }
            self.directory().map_or(Ok(()), |directory| directory.remove(key))?;
            self.unload(key);
        }
        match self.directory() {
            Some(directory) if !keys.is_empty() => directory.sync(),
            Some(_) | None => Ok(()),
        }
    }

    /// Treats a deleted JWT that is in the directory again as pushed. The operator has put it there, or a nats-server that has used
    /// the directory, or this server has crashed during the push.
    fn restore_from_files(&mut self) {
        let Source::Directory(directory) = &self.source else { return };
        let is_back = |key: &&AccountName| {
            let until = self.deletions.deleted_until(key.as_str());
            until.is_some_and(|until| self.issued_at(key.as_str()).is_some_and(|own| own <= until))
        };
        let keys: Vec<_> = directory.keys().filter(is_back).map(ToString::to_string).collect();
        for key in &keys {
            tracing::warn!(
                "The deleted account {key} is restored, because its JWT is in the resolver's directory again"
            );
        }
        if let Err(error) = self.deletions.decide(keys, Change::Restored, self.clock.wall()) {
            tracing::error!("Cannot store that deleted accounts are restored: {error}");
        }
    }

    /// Applies changes of `resolver_preload`, and reads or fetches the accounts in use again.
    pub(super) fn reload(&mut self, options: Arc<Options>) {
        let old = std::mem::replace(&mut self.options, options);
        if let Some(directory) = self.directory() {
            match Directory::open(&directory.options) {
                Ok(listed) => *directory = listed,
                Err(error) => tracing::error!("Cannot list {}: {error}", directory.options.dir),
            }
        }
        self.restore_from_files();
        for key in old.operator.preload.keys() {
            if let Source::Memory(tokens) = &mut self.source
                && !self.options.operator.preload.contains_key(key)
            {
                tokens.remove(key);
                self.unload(key);
            }
        }
        self.preload(&old.operator.preload);
        for key in self.loaded.keys().cloned().collect::<Vec<_>>() {
            if !self.load(key.as_str()) {
                self.to_fetch.insert(key);
            }
        }
        self.require(required_accounts(&self.options));
    }

    /// Stores the entries that differ from `before`, so that a reload does not undo a pushed revocation.
    fn preload(&mut self, before: &BTreeMap<String, String>) {
        let options = Arc::clone(&self.options);
        for (key, token) in options.operator.preload.iter().filter(|(key, token)| before.get(*key) != Some(token)) {
            let stored = if self.directory().is_some() {
                let is_cache = !self.is_full();
                self.merge(key, token, is_cache)
            } else {
                self.verify(key, token).and_then(|account| {
                    self.check_age(&account)?;
                    self.save(account, false)
                })
            };
            log_failure(key, stored);
            if self.deletions.deleted_until(key).is_some() && self.read(key).is_none() {
                tracing::warn!("Account {key} of resolver_preload was deleted; push its JWT to restore it");
            }
        }
    }

    fn verify(&self, key: &str, token: &str) -> Result<TrustedAccount, ResolverError> {
        Some(self.operators.verify_existing(token)?)
            .filter(|account| account.key().as_str() == key)
            .ok_or(ResolverError::OtherAccount)
    }

    fn time_left(&self, key: &str) -> Option<Duration> {
        if let Source::Directory(directory) = &self.source { directory.time_left(key) } else { None }
    }

    fn stored(&self, key: &str) -> Option<TrustedAccount> {
        let is_stale = self.time_left(key).is_some_and(|left| left.is_zero());
        log_failure(key, self.verify(key, &self.read(key).filter(|_| !is_stale)?))
    }

    fn save(&mut self, account: TrustedAccount, is_awaited: bool) -> Result<(), ResolverError> {
        match &mut self.source {
            Source::Memory(tokens) => drop(tokens.insert(account.key().to_string(), account.token.clone())),
            Source::Url(_) => {}
            Source::Directory(directory) => directory.write(account.key(), &account.token)?,
        }
        if is_awaited || self.is_used(account.key().as_str()) {
            self.use_account(account);
        }
        Ok(())
    }

    fn use_account(&mut self, account: TrustedAccount) {
        let exporters = self.insert(account);
        self.require(exporters);
    }

    /// Loads accounts with all their exporters, and notes those that are not stored.
    fn require(&mut self, mut keys: Vec<AccountName>) {
        while let Some(key) = keys.pop() {
            let is_required = self.loaded.contains_key(&key) || self.missing.contains(&key);
            if is_required || !is_valid_public_key(key.as_str(), KeyKind::Account) {
                continue;
            }
            if let Some(account) = self.stored(key.as_str()) {
                keys.extend(self.insert(account));
            } else {
                self.missing.insert(key.clone());
                self.to_fetch.insert(key);
            }
        }
    }

    /// Returns the exporters.
    fn insert(&mut self, account: TrustedAccount) -> Vec<AccountName> {
        let exporters = account.exporters().map(AccountName::new).collect();
        self.renewed.extend(self.time_left(account.key().as_str()).map(|left| (account.key().clone(), left)));
        if self.loaded.get(account.key()).is_none_or(|old| old.token != account.token || old.is_stale) {
            for error in &account.mapping_errors {
                tracing::warn!("Ignoring a mapping of account {}: {error}", account.key());
            }
            self.missing.remove(account.key());
            self.missing_for_peers.remove(account.key());
            self.changed.push(account.key().clone());
            self.loaded.insert(account.key().clone(), Arc::new(account));
        }
        exporters
    }

    /// Its importers and streams need the account again if it returns.
    fn unload(&mut self, key: &str) {
        if let Some(key) = self.loaded.get(key).map(|account| account.key().clone()) {
            self.loaded.remove(&key);
            self.changed.push(key.clone());
            self.missing.insert(key);
        }
    }
}

pub(super) fn log_failure<T>(key: &str, result: Result<T, ResolverError>) -> Option<T> {
    result.inspect_err(|error| tracing::warn!("Cannot use the JWT of account {key}: {error}")).ok()
}

/// The accounts that the configuration names, and those that have streams.
fn required_accounts(options: &Options) -> Vec<AccountName> {
    let leafnodes = &options.leafnodes;
    let named = leafnodes
        .remotes
        .iter()
        .map(|remote| &remote.account)
        .chain([&leafnodes.auth.account, &options.accounts.system_account]);
    let mut keys: Vec<_> =
        named.flatten().cloned().chain(options.cluster.accounts.iter().map(|key| AccountName::new(key))).collect();
    if options.jetstream.is_enabled {
        let store_dir = options.jetstream.store_dir_or_default();
        let entries = std::fs::read_dir(store_dir.join("jetstream")).into_iter().flatten().flatten();
        keys.extend(entries.map(|entry| AccountName::new(&entry.file_name().to_string_lossy())));
    }
    keys
}

#[cfg(test)]
mod tests;
