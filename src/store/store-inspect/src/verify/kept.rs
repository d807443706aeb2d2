//! Lost messages that a file still has, or has again, and whether a repair may revive them.

use serde_json::Value;
use store_scan::contents::StreamContents;
use store_scan::lost_record::LostRecord;
use store_scan::paths::{LOST, QUARANTINE};
use store_scan::quarantine::given_up;
use store_scan::runs::Runs;

use super::Check;
use crate::Result;
use crate::finding::{Finding, FindingKind, FindingPlace, Severity, messages_text};

const MAY_BE_DELETED: &str = "they may have been deleted or purged, before or after their loss";

impl Check<'_> {
    /// Reads which messages the stream has given up, and reports a record that cannot be read.
    pub(super) fn read_given_up(&mut self) -> Result<()> {
        match LostRecord::read(self.reader.files()) {
            // The notes of a replica list messages that it has fetched again.
            Ok(None) if self.is_replica => {}
            Ok(record) => self.given_up = given_up(self.reader.files(), record.as_ref())?,
            Err(error) => {
                let place = FindingPlace { file: self.reader.own_name(LOST), ..self.place("") };
                let message = format!("the list of lost messages cannot be read: {error}");
                let finding = Finding::new(Severity::Warning, FindingKind::LostRecord, &place, message)
                    .effect("earlier losses are unknown, new ones are not recorded, and no repair revives messages")
                    .next("restore the file if there is a current copy; otherwise delete it, and those messages count as deleted");
                self.add(finding);
            }
        }
        Ok(())
    }

    /// Reports them. `dead` has, for blocks in their places, the recorded messages that are in them and not live.
    pub(super) fn kept_blocks(&mut self, contents: &StreamContents, dead: Vec<(u64, Runs)>) -> Result<()> {
        // A record that cannot be read has a finding of its own.
        let Ok(record) = contents.lost_record(&self.reader) else { return Ok(()) };
        let obstacle = match &record {
            _ if self.is_replica => Some("a replica must have the same messages as the others"),
            Some(record) => obstacle(self.reader.meta().json().unwrap_or(&Value::Null), record, contents),
            None => None,
        };
        for kept in self.reader.kept_blocks(contents, record.as_ref(), dead)? {
            let number = kept.number;
            let mut place = self.place(&format!("msgs/{number}.blk"));
            if !kept.name.is_empty() {
                place = FindingPlace { file: self.reader.own_name(&format!("quarantine/{}.blk", kept.name)), ..place };
            }
            if kept.readable.is_empty() {
                let message = "it was put back, but no given key opens it";
                let finding = Finding::new(Severity::Warning, FindingKind::BlockNotRevived, &place, message)
                    .effect("it may have messages that the stream lacks")
                    .next("add the key of that time with --key-file, or delete it");
                self.add(finding);
                continue;
            }
            let mut revivable = kept.readable.without(contents.scan().tombstones());
            let mut doubtful = Runs::default();
            if !kept.is_recorded {
                doubtful = if kept.name.is_empty() { revivable } else { kept.readable };
                revivable = Runs::default();
            } else if let Some(record) = &record {
                let listed = |seqs: &Runs| seqs.except(&seqs.except(&record.sequences));
                // A server also writes a tombstone for a lost last message, to keep its sequence used.
                let undeleted = listed(&revivable.union(&kept.readable.within(record.lost_at_seq, record.lost_at_seq)));
                revivable = listed(&revivable).except(&record.doubtful);
                doubtful = undeleted.except(&revivable);
            }
            if obstacle.is_some() {
                doubtful = doubtful.union(&std::mem::take(&mut revivable));
            }
            let state = if kept.is_recorded { "lost" } else { "missing" };
            let finding = |kind, seqs: &Runs| {
                let sequences = seqs.to_vec();
                let message = format!("it has the {state} {}", messages_text(&sequences));
                Finding { block: Some(number), sequences, ..Finding::new(Severity::Warning, kind, &place, message) }
            };
            let mut found = Vec::new();
            if !revivable.is_empty() {
                let unknown = if record.is_some() { "" } else { ", also those that were purged since" };
                let next = format!("revive them with 'store repair plan'{unknown}");
                found.push(finding(FindingKind::BlockKept, &revivable).effect("the stream lacks them").next(next));
            }
            if !doubtful.is_empty() {
                let effect = format!("no repair revives them: {}", obstacle.unwrap_or(MAY_BE_DELETED));
                let how = if kept.name.is_empty() {
                    let [record, copies] = [LOST, QUARANTINE].map(|name| self.reader.own_name(name));
                    format!(
                        "save them with 'store export --deleted'; to give up all lost messages, delete {record} and {copies}"
                    )
                } else {
                    format!(
                        "to read them, make it msgs/{number}.blk in a copy of the store, and use 'store export --deleted'; then delete it"
                    )
                };
                found.push(finding(FindingKind::BlockNotRevived, &doubtful).effect(effect).next(how));
            }
            self.seen.findings.extend(found);
        }
        self.seen.lost_record = record;
        Ok(())
    }
}

/// Returns why it is unknown whether the stream would still have its lost messages. A start applies its limits to revived ones.
fn obstacle(config: &Value, record: &LostRecord, contents: &StreamContents) -> Option<&'static str> {
    let is_on = |name: &str| config[name] == true;
    // The message that replaced a lost one may be gone itself, so that no limit would remove the older one again.
    let may_lose_successor = is_on("allow_msg_ttl") || !is_on("deny_delete");
    let replaces =
        is_on("allow_rollup_hdrs") || (config["max_msgs_per_subject"].as_i64() > Some(0) && may_lose_successor);
    if config["retention"].as_str().is_some_and(|retention| retention != "limits") {
        Some("the consumers of this stream have passed them, and would never acknowledge them")
    } else if is_on("allow_msg_schedules") {
        Some("schedules among them may have been replaced or cancelled")
    } else if replaces && contents.totals.last_seq > record.lost_at_seq {
        Some("later messages may have replaced them")
    } else {
        None
    }
}
