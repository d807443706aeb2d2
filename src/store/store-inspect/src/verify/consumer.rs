//! Consumers: metadata, and positions that fit each other and the stream.

use store_format::consumer::ConsumerState;

use super::Check;
use super::metadata::{check_meta, is_never_created, never_created};
use crate::Result;
use crate::asset::Lock;
use crate::consumer::{ConsumerReader, StateFile};
use crate::finding::{Finding, FindingKind, FindingPlace, Severity};
use crate::layout::StoreRoot;

impl Check<'_> {
    /// Looks at one consumer.
    pub(super) fn consumer(&mut self, root: &StoreRoot, name: &str) -> Result<()> {
        let consumer = ConsumerReader::open(root, self.entry, name, self.reader.keys())?;
        let place = |file: &str| FindingPlace {
            account: &self.entry.account,
            stream: &self.entry.name,
            consumer: Some(name),
            file: consumer.rel(file),
        };
        if is_never_created(self.reader.files(), consumer.dir())? {
            self.seen.findings.push(never_created(&place("meta.inf")));
            return Ok(());
        }
        let opens_others = matches!(consumer.meta().lock, Lock::Locked) && self.reader.other_key()?.is_some();
        let mut found = check_meta(consumer.meta(), &place("meta.inf"), name, "Name", opens_others);
        match consumer.state()? {
            StateFile::Missing | StateFile::Locked => {}
            StateFile::Damaged(error) if error.is_newer() => {
                found.push(super::metadata::newer(&place("o.dat"), &error))
            }
            StateFile::Damaged(error) => found.push(
                Finding::new(
                    Severity::Error,
                    FindingKind::ConsumerDamaged,
                    &place("o.dat"),
                    format!("its state cannot be read: {error}"),
                )
                .effect("servers do not load this consumer; its files are kept")
                .next("write its positions with 'store consumer set', or restart it with 'store consumer reset'"),
            ),
            StateFile::Decoded(state) => {
                let last_seq = self.seen.totals.map(|totals| totals.last_seq);
                found.extend(contradictions(&state, last_seq).into_iter().map(|message| {
                    Finding::new(Severity::Warning, FindingKind::ConsumerRange, &place("o.dat"), message)
                        .effect("the consumer may skip messages or deliver some again")
                        .next("'store consumer show' shows its positions, 'store consumer set' changes them")
                }));
            }
        }
        if consumer.is_ahead_of_file()? {
            let message = "o.dat is older than the nats-rs log beside the store; normal after a kill";
            found.push(
                Finding::new(Severity::Note, FindingKind::ConsumerStale, &place("o.dat"), message)
                    .effect("nats-rs reads the log; nats-server would lose the latest deliveries and acknowledgements")
                    .next("update it with 'store prepare-for-go'; nats-rs does the same a few seconds after it starts"),
            );
        }
        self.seen.findings.extend(found);
        Ok(())
    }
}

/// What can't be true in a consumer's state.
fn contradictions(state: &ConsumerState, stream_last: Option<u64>) -> Vec<String> {
    let mut found = Vec::new();
    let delivered = state.delivered;
    let floor = state.ack_floor;
    if floor.stream_seq > delivered.stream_seq || floor.consumer_seq > delivered.consumer_seq {
        found.push(format!(
            "acknowledged up to {}/{}, but delivered only up to {}/{} (consumer/stream sequence)",
            floor.consumer_seq, floor.stream_seq, delivered.consumer_seq, delivered.stream_seq
        ));
    }
    // A consumer that starts at a sequence of the future is one below it.
    if stream_last.is_some_and(|last| delivered.consumer_seq > 0 && delivered.stream_seq > last) {
        found.push(format!(
            "delivered up to {}, but the stream ends at {}",
            delivered.stream_seq,
            stream_last.unwrap_or_default()
        ));
    }
    if let Some(seq) = state.pending.keys().find(|seq| **seq > delivered.stream_seq) {
        found.push(format!("message {seq} is pending, but messages are only delivered up to {}", delivered.stream_seq));
    }
    found
}
