//! [`KeyCache`]: the last keys of an issuer, and when they are loaded again.

use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Timestamp};

use super::{KeySet, KeySource};

/// How often keys are loaded, so that those which the issuer has withdrawn disappear.
const FETCH_INTERVAL: Duration = Duration::from_mins(5);
const FILE_INTERVAL: Duration = Duration::from_secs(10);

/// Logins with unknown keys cause at most one load in this time, because any client can send them.
const FETCH_DEMAND_PAUSE: Duration = Duration::from_secs(30);
const FILE_DEMAND_PAUSE: Duration = Duration::from_secs(1);

/// The pause after a failure doubles between these.
const RETRY_PAUSE_MIN: Duration = Duration::from_secs(1);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);

/// The keys of one issuer. At most one load is under way, and a load that fails leaves the keys in use.
#[derive(Debug)]
pub struct KeyCache {
    keys: Arc<KeySet>,
    loaded_at: Option<Timestamp>,
    error: Option<String>,
    is_file: bool,
    is_loading: bool,
    due_at: Moment,
    /// From when a login may cause a load.
    demand_at: Moment,
    retry_pause: Duration,
}

impl KeyCache {
    /// A cache without keys, whose first load is due.
    pub fn new(source: &KeySource) -> Self {
        Self {
            keys: Arc::default(),
            loaded_at: None,
            error: None,
            is_file: matches!(source, KeySource::File(_)),
            is_loading: false,
            due_at: Moment::default(),
            demand_at: Moment::default(),
            retry_pause: RETRY_PAUSE_MIN,
        }
    }

    /// The same `Arc` for as long as the keys are the same.
    pub fn keys(&self) -> &Arc<KeySet> {
        &self.keys
    }

    /// When the keys were last loaded successfully.
    pub fn loaded_at(&self) -> Option<Timestamp> {
        self.loaded_at
    }

    /// Why the last load has failed.
    pub fn error(&self) -> Option<&str> {
        self.error.as_deref()
    }

    pub fn is_loading(&self) -> bool {
        self.is_loading
    }

    /// Returns whether the caller must load the keys, and then call [`Self::handle_loaded`].
    pub fn begin(&mut self) -> bool {
        !std::mem::replace(&mut self.is_loading, true)
    }

    /// As [`Self::begin`], if it is time for the regular load or for a retry.
    pub fn begin_if_due(&mut self, now: Moment) -> bool {
        self.due_at <= now && self.begin()
    }

    /// As [`Self::begin`], for a login that the keys have not verified.
    pub fn begin_for_login(&mut self, now: Moment) -> bool {
        let begins = self.demand_at <= now && self.begin();
        if begins {
            self.demand_at = now + if self.is_file { FILE_DEMAND_PAUSE } else { FETCH_DEMAND_PAUSE };
        }
        begins
    }

    /// Takes the result of a load. A set without usable keys also replaces the old one: the issuer has withdrawn those.
    pub fn handle_loaded(&mut self, loaded: Result<KeySet, String>, now: Now) {
        self.is_loading = false;
        match loaded {
            Ok(keys) => {
                self.error = keys.is_empty().then(|| KeySet::NO_KEY.to_owned());
                self.loaded_at = Some(now.wall);
                if *self.keys != keys {
                    self.keys = Arc::new(keys);
                }
            }
            Err(error) => self.error = Some(error),
        }
        if self.error.is_some() {
            self.due_at = now.mono + self.retry_pause;
            self.retry_pause = (self.retry_pause * 2).min(RETRY_PAUSE_MAX);
        } else {
            self.due_at = now.mono + if self.is_file { FILE_INTERVAL } else { FETCH_INTERVAL };
            self.retry_pause = RETRY_PAUSE_MIN;
        }
    }
}
