//! [`Levels`]: the format levels of a cluster and its servers.

use std::collections::BTreeMap;

use level::{Level, Upgrade};
use monitor_api::MetaClusterInfo;

/// The format levels of one meta group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Levels {
    pub cluster: Level,
    /// The highest level that each member supports, by name.
    pub servers: BTreeMap<String, Level>,
}

impl Levels {
    /// Returns the levels in the reports of named servers; `None` if none reports any. The meta leader's report is the latest.
    pub fn reported<'a>(reports: impl IntoIterator<Item = (&'a str, &'a MetaClusterInfo)>) -> Option<Self> {
        let known =
            reports.into_iter().filter_map(|(name, meta)| Some((meta.format_levels.as_ref()?, meta.leader == name)));
        let (levels, _) = known.max_by_key(|(levels, is_leader)| (levels.cluster, *is_leader))?;
        let level = |number: u32| Level(u8::try_from(number).unwrap_or(u8::MAX));
        let servers = levels.servers.iter().map(|(name, number)| (name.clone(), level(*number))).collect();
        Some(Self { cluster: level(levels.cluster), servers })
    }

    /// Returns what `meta upgrade` can do.
    pub fn upgrade(&self) -> Upgrade {
        let members: Vec<_> = self.servers.iter().map(|(name, level)| (name.as_str(), *level)).collect();
        Upgrade::best(self.cluster, &members)
    }

    /// Returns a sentence for operators if some server supports a higher level than the cluster has.
    pub fn advice(&self) -> Option<String> {
        match self.upgrade() {
            Upgrade::Unneeded(_) => None,
            possible @ Upgrade::Possible(_) => {
                Some(format!("{possible}; 'nats-rs meta upgrade' raises the cluster to it"))
            }
            blocked @ Upgrade::Blocked(..) => Some(blocked.to_string()),
        }
    }
}
