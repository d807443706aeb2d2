//! Loads the keys of OIDC issuers, and lets logins wait for them. [`KeyCache`] decides when.
//!
//! Each load has a thread of its own, so an issuer that is down delays only the logins whose key is unknown.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use account::{
    Decision, KeyCache, KeySet, KeySource, OidcConfig, PendingToken, discovered_keys_url, discovery_url,
    is_protected_url,
};
use arc_swap::ArcSwap;
use clock::Clock;
use http_client::{Client, Proxies, Response};
use monitor_api::IssuerVarz;
use options::{Options, TlsOptions};
use server_core::Published;
use tokio::sync::watch;

use crate::tls::SolicitingTls;

/// How long a request to an issuer may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Bytes of a key set or a discovery document.
const DOCUMENT_BYTES_MAX: usize = 1024 * 1024;

/// The configured issuers. Only the hub changes the list.
#[derive(Debug, Default)]
pub(crate) struct Issuers(ArcSwap<Vec<Arc<Issuer>>>);

impl Issuers {
    /// Takes over the issuers of a configuration, and loads their keys: files at once, URLs in the background.
    /// An issuer whose keys have the same source as before keeps them meanwhile.
    pub(crate) fn configure(&self, options: &Options, clock: &Clock) {
        let old = self.0.load();
        let mut new = Vec::new();
        for config in &options.auth.config.oidc {
            let kept = old.iter().find(|old| old.is_for(config)).cloned();
            let issuer = kept.unwrap_or_else(|| Arc::new(Issuer::new(config, clock)));
            if matches!(issuer.source, KeySource::File(_)) {
                issuer.record(issuer.load());
            } else {
                issuer.load_if(KeyCache::begin);
            }
            new.push(issuer);
        }
        self.0.store(Arc::new(new));
    }

    /// Starts the loads that are due.
    pub(crate) fn refresh(&self) {
        for issuer in self.0.load().iter() {
            issuer.load_if(|cache| cache.begin_if_due(issuer.clock.mono()));
        }
    }

    /// Accepts or denies a token. If the cached keys do not verify it, waits up to `timeout` for newer ones.
    pub(crate) async fn decide(
        &self,
        published: &Published,
        clock: &Clock,
        login: &PendingToken,
        timeout: Duration,
    ) -> Decision {
        let resume = |keys: &KeySet| published.view().authenticator.resume_token(login, keys, clock.wall());
        let issuer = self.0.load().iter().find(|issuer| issuer.name == login.issuer()).cloned();
        // A reload has just removed it.
        let Some(issuer) = issuer else { return resume(&KeySet::default()) };
        let mut keys = issuer.keys();
        let mut decision = resume(&keys);
        let deadline = tokio::time::Instant::now() + timeout;
        let loaded_at = || issuer.cache.borrow().loaded_at();
        let mut are_keys_fresh = false;
        // The first load may be one that had begun before the issuer published the key.
        for _ in 0..2 {
            if !decision.lacks_key() {
                break;
            }
            let before = loaded_at();
            let mut has_begun = false;
            issuer.load_if(|cache| {
                has_begun = cache.begin_for_login(clock.mono());
                has_begun
            });
            let mut cache = issuer.cache.subscribe();
            drop(tokio::time::timeout_at(deadline, cache.wait_for(|cache| !cache.is_loading())).await);
            are_keys_fresh |= has_begun && loaded_at() != before;
            let newer = issuer.keys();
            if !Arc::ptr_eq(&newer, &keys) {
                keys = newer;
                decision = resume(&keys);
            }
        }
        if are_keys_fresh { decision } else { login.with_earlier_keys(decision, loaded_at()) }
    }

    pub(crate) fn report(&self) -> Vec<IssuerVarz> {
        let report = |issuer: &Arc<Issuer>| {
            let cache = issuer.cache.borrow();
            IssuerVarz {
                issuer: issuer.name.clone(),
                keys: cache.keys().len(),
                loaded: cache.loaded_at(),
                error: cache.error().unwrap_or_default().to_owned(),
            }
        };
        self.0.load().iter().map(report).collect()
    }
}

#[derive(Debug)]
struct Issuer {
    name: String,
    source: KeySource,
    ca_file: Option<String>,
    clock: Clock,
    /// Notifies when a load has ended.
    cache: watch::Sender<KeyCache>,
}

impl Issuer {
    fn new(config: &OidcConfig, clock: &Clock) -> Self {
        Self {
            name: config.issuer.clone(),
            source: config.keys.clone(),
            ca_file: config.ca_file.clone(),
            clock: clock.clone(),
            cache: watch::Sender::new(KeyCache::new(&config.keys)),
        }
    }

    fn is_for(&self, config: &OidcConfig) -> bool {
        self.name == config.issuer && self.source == config.keys && self.ca_file == config.ca_file
    }

    fn keys(&self) -> Arc<KeySet> {
        Arc::clone(self.cache.borrow().keys())
    }

    /// Starts a load on another thread, if `begin` says so.
    fn load_if(self: &Arc<Self>, begin: impl FnOnce(&mut KeyCache) -> bool) {
        if !self.cache.send_if_modified(begin) {
            return;
        }
        let issuer = Arc::clone(self);
        let failing = Arc::clone(self);
        let failed = move || failing.record(Err("an internal fault".to_owned()));
        let load = move || issuer.record(issuer.load());
        if let Err(error) = threads::tasks::start_plain_thread("oidc-keys".to_owned(), failed, load) {
            self.record(Err(format!("cannot start a thread: {error}")));
        }
    }

    /// Blocks. No error contains a URL, which may have a password.
    fn load(&self) -> Result<KeySet, String> {
        let document = match &self.source {
            KeySource::File(path) => std::fs::read(path).map_err(|error| format!("{path}: {error}")),
            KeySource::Url(url) => self.get(url),
            KeySource::Discovery => {
                let document = self.get(&discovery_url(&self.name));
                let url =
                    document.and_then(|it| discovered_keys_url(&it, &self.name).map_err(|error| error.to_string()));
                self.get(&url.map_err(|error| format!("the discovery document: {error}"))?)
            }
        };
        let keys = document.and_then(|document| KeySet::decode(&document).map_err(|error| error.to_string()));
        keys.map_err(|error| format!("the key set: {error}"))
    }

    fn get(&self, url: &str) -> Result<Vec<u8>, String> {
        let mut block = TlsOptions::default();
        let clock = self.clock.clone();
        block.verification.ca_file.clone_from(&self.ca_file);
        let read_files = move || {
            let tls = SolicitingTls::build(&block, &Arc::default(), &clock).map_err(io::Error::other)?;
            tls.client_config().map_err(io::Error::other)
        };
        let client = Client {
            tls: Arc::new(read_files),
            proxies: Proxies::from_environment(),
            body_bytes_max: DOCUMENT_BYTES_MAX,
        };
        let response = client.get_protected(url, is_protected_url, REQUEST_TIMEOUT);
        response.and_then(Response::into_success).map_err(|error| error.to_string())
    }

    /// Passes the result of a load to the cache, and logs what has changed.
    fn record(&self, loaded: Result<KeySet, String>) {
        let state = |cache: &KeyCache| (Arc::clone(cache.keys()), cache.error().map(str::to_owned));
        let mut changed = None;
        self.cache.send_modify(|cache| {
            let before = state(cache);
            cache.handle_loaded(loaded, self.clock.now());
            changed = Some(state(cache)).filter(|after| *after != before);
        });
        let name = &self.name;
        match changed {
            None => {}
            Some((keys, None)) => tracing::info!("Loaded the keys of the OIDC issuer {name:?}: {}", keys.len()),
            Some((keys, Some(error))) if keys.is_empty() => {
                tracing::error!("Cannot load the keys of the OIDC issuer {name:?}, so its tokens are refused: {error}");
            }
            Some((_, Some(error))) => {
                tracing::warn!(
                    "Cannot load the keys of the OIDC issuer {name:?}, the previous ones stay in use: {error}"
                );
            }
        }
    }
}
