//! [`KeyRing`]: the keys that an operator gave, tried one after the other.

use store_format::cipher::{AssetKey, Cipher, ServerKey};

/// The keys to try, in order.
#[derive(Clone, Debug, Default)]
pub struct KeyRing {
    keys: Vec<ServerKey>,
}

/// The configured keys of a server, before an account's name makes them those of a store.
#[derive(Clone, Debug)]
pub struct DirectoryKeys {
    /// The cipher of new files.
    pub cipher: Cipher,
    pub current: ServerKey,
    /// The key before.
    pub previous: Option<ServerKey>,
}

/// A key file that was opened.
#[derive(Clone, Debug)]
pub struct Opened {
    /// What it holds.
    pub key: AssetKey,
    /// Which of the given keys opened it, from 0.
    pub by: usize,
}

impl FromIterator<ServerKey> for KeyRing {
    fn from_iter<T: IntoIterator<Item = ServerKey>>(keys: T) -> Self {
        Self { keys: keys.into_iter().collect() }
    }
}

impl KeyRing {
    /// The keys as they are configured in servers.
    pub fn new(keys: &[String]) -> Self {
        Self { keys: keys.iter().map(|key| ServerKey::new(key)).collect() }
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// The key that has opened a file, as a server would have it configured.
    pub fn as_configured(&self, opened: &Opened) -> Option<DirectoryKeys> {
        let current = self.keys.get(opened.by)?.clone();
        Some(DirectoryKeys { cipher: opened.key.cipher(), current, previous: None })
    }

    /// The first key, with the cipher that servers use by default.
    pub fn first_as_configured(&self) -> Option<DirectoryKeys> {
        let current = self.keys.first()?.clone();
        Some(DirectoryKeys { cipher: Cipher::ChaCha, current, previous: None })
    }

    /// Opens a key file with any of the keys and either cipher.
    pub fn open(&self, account: &str, context: &str, file: &[u8]) -> Option<Opened> {
        let mut tries = self.keys.iter().enumerate().flat_map(|key| Cipher::ALL.map(|cipher| (key, cipher)));
        tries.find_map(|((by, key), cipher)| {
            AssetKey::open(cipher, key, account, context, file).ok().map(|key| Opened { key, by })
        })
    }
}
