//! [`Metadata`]: the metadata of a stream, whose copies share their memory.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, LazyLock};

use serde::{Deserialize, Deserializer, Serialize};

use crate::api_level::{API_LEVEL, REQUIRED_LEVEL_KEY};

type Pairs = BTreeMap<String, String>;

/// Keys with their values. It is used as a map, and copied when one of its clones is changed.
///
/// A map takes over 600 bytes for its first entry. Most streams have only the entry for their API level, and share that map.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Metadata(Arc<Pairs>);

/// For each API level, the metadata that has nothing else.
static LEVEL_ONLY: LazyLock<Vec<Metadata>> = LazyLock::new(|| {
    let pairs = |level: u64| Pairs::from([(REQUIRED_LEVEL_KEY.to_owned(), level.to_string())]);
    (0..=API_LEVEL).map(|level| Metadata(Arc::new(pairs(level)))).collect()
});

impl Metadata {
    /// Frees its own map if it has nothing but an API level.
    pub(crate) fn share(&mut self) {
        if let Some(shared) = LEVEL_ONLY.iter().find(|shared| *shared == self) {
            *self = shared.clone();
        }
    }
}

impl From<Pairs> for Metadata {
    fn from(pairs: Pairs) -> Self {
        let mut metadata = Self(Arc::new(pairs));
        metadata.share();
        metadata
    }
}

impl Deref for Metadata {
    type Target = Pairs;

    fn deref(&self) -> &Pairs {
        &self.0
    }
}

impl DerefMut for Metadata {
    fn deref_mut(&mut self) -> &mut Pairs {
        Arc::make_mut(&mut self.0)
    }
}

impl<'de> Deserialize<'de> for Metadata {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Pairs::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{StreamConfig, set_stream_level};

    #[test]
    fn streams_share_their_level_until_one_is_changed() {
        let mut checked = StreamConfig::default();
        set_stream_level(&mut checked);
        let mut decoded: StreamConfig =
            go_json::decode_whole(&go_json::encode(&checked), "StreamConfig").expect("it was encoded");
        assert!(Arc::ptr_eq(&checked.metadata.0, &decoded.metadata.0));
        decoded.metadata.insert("team".to_owned(), "a".to_owned());
        assert_eq!((checked.metadata.len(), decoded.metadata.len()), (1, 2));
    }
}
