//! [`Subjects`]: which stream stores what, so that a new stream is not compared with all others.

use std::collections::BTreeMap;

use subject::Sublist;

use crate::metadata::ClusterMetadata;
use crate::record::StreamRecord;

/// The subjects of the accounts that have had a request in this term, with the numbers of their streams.
#[derive(Default)]
pub(super) struct Subjects(BTreeMap<String, Sublist<u64>>);

impl Subjects {
    pub(super) fn of(&mut self, metadata: &ClusterMetadata, account: &str) -> &Sublist<u64> {
        self.0.entry(account.to_owned()).or_insert_with(|| {
            let mut list = Sublist::new();
            for record in metadata.streams_of(account) {
                insert(&mut list, record);
            }
            list
        })
    }

    /// Follows the change of a record.
    pub(super) fn replace(&mut self, old: Option<&StreamRecord>, new: Option<&StreamRecord>) {
        let Some(list) = old.or(new).and_then(|record| self.0.get_mut(&*record.account)) else { return };
        if old.map(|old| old.config_version) == new.map(|new| new.config_version) {
            return;
        }
        if let Some(old) = old {
            for subject in &old.config.subjects {
                _ = list.remove(subject, None, &old.id.0);
            }
        }
        if let Some(new) = new {
            insert(list, new);
        }
    }
}

fn insert(list: &mut Sublist<u64>, record: &StreamRecord) {
    // Configurations with invalid subjects are refused.
    for subject in &record.config.subjects {
        _ = list.insert(subject, None, record.id.0);
    }
}
