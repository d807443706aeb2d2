//! Streams and consumers of which nothing is left but what nats-rs keeps of them beside `jetstream`.

use std::sync::Arc;

use store::StoreDirectory;
use store_scan::paths::{CONSUMER_META, OWN_CONSUMERS, OWN_META};

use super::Result;
use super::finding::{Finding, FindingKind, FindingPlace, Severity};
use super::layout::{Scope, StoreRoot, StreamEntry, list_or_none};
use crate::store_error;

/// The streams whose directories are missing.
pub fn missing_streams(root: &StoreRoot) -> Result<Vec<Finding>> {
    let directory = StoreDirectory::of(Arc::clone(&root.disk), root.paths(), None);
    let mut findings = Vec::new();
    for account in list_or_none(root.disk.as_ref(), &root.own_dir())?.into_iter().filter(|entry| entry.is_dir) {
        let missing = directory.missing_streams(&account.name);
        let missing = missing.map_err(store_error(root.relative(&root.own_dir().join(&account.name))))?;
        for stream in missing {
            let file = root.own_stream_dir(&account.name, &stream).join(OWN_META);
            let place =
                FindingPlace { account: &account.name, stream: &stream, consumer: None, file: root.relative(&file) };
            let message =
                format!("the directory of stream {stream} is missing, and nats-rs still has its configuration");
            let finding = Finding::new(Severity::Warning, FindingKind::StreamMissing, &place, message)
                .effect("all of its messages are lost, unless nats-server has deleted the stream")
                .next("restore it from a backup; otherwise forget it with 'store repair plan'");
            findings.push(finding);
        }
    }
    Ok(findings)
}

/// The consumers whose directories are missing, of streams that are there.
pub fn missing_consumers(root: &StoreRoot) -> Result<Vec<Finding>> {
    let directory = StoreDirectory::of(Arc::clone(&root.disk), root.paths(), None);
    let mut findings = Vec::new();
    for StreamEntry { account, name: stream, .. } in root.streams(&Scope::default())? {
        let own = root.own_stream_dir(&account, &stream).join(OWN_CONSUMERS);
        let missing = directory.missing_consumers(&account, &stream);
        for consumer in missing.map_err(store_error(root.relative(&own)))? {
            let file = root.relative(&own.join(format!("{consumer}{CONSUMER_META}")));
            let place = FindingPlace { account: &account, stream: &stream, consumer: Some(&consumer), file };
            let message =
                format!("the directory of consumer {consumer} is missing, and nats-rs still has its configuration");
            let finding = Finding::new(Severity::Warning, FindingKind::ConsumerMissing, &place, message)
                .effect("the consumer and its position are lost, unless nats-server has deleted it")
                .next("restore it from a backup, or create it again; otherwise forget it with 'store repair plan'");
            findings.push(finding);
        }
    }
    Ok(findings)
}
