//! What is told of messages that damage on disk has taken, and of a disk that is full.

use std::fmt::Write;

use jetstream::Stream;
use store::Lost;
use store_format::SequenceSet;

/// Runs of sequences and places that are named; of more the number is told.
const NAMED_MAX: usize = 10;

/// What the log has said of a stream's store.
#[derive(Debug, Default)]
pub(crate) struct LoggedLosses {
    /// Messages and bytes that were told to be lost.
    lost: (u64, u64),
    /// Damaged blocks of which was told that they were written anew.
    mended_blocks: u64,
    /// Messages that were told to be on a wrong subject.
    misplaced: u64,
    /// Blocks of which was told that they got their names back.
    renamed_blocks: u64,
    has_logged_put_back: bool,
    lacks_record: bool,
    has_logged_undone_purge: bool,
    /// The block of which was told that it cannot be read.
    failing_block: Option<u64>,
    /// Whether it was told that the disk is full.
    is_full: bool,
    lacks_maps: bool,
    keeps_empty_block: bool,
    has_overdue_removals: bool,
    has_logged_surplus: bool,
}

impl LoggedLosses {
    /// Says what damage has taken whenever that has grown, and when space runs out and returns. Whether there is new damage.
    pub(crate) fn report(&mut self, account: &str, stream: &Stream) -> bool {
        let lost = stream.store().lost();
        let name = &stream.config().name;
        let is_new = self.lost != (lost.seqs.len(), lost.bytes);
        if is_new {
            self.lost = (lost.seqs.len(), lost.bytes);
            tracing::warn!("JetStream stream '{account} > {name}' {}", describe_loss(lost));
        }
        if self.mended_blocks != lost.mended_blocks {
            self.mended_blocks = lost.mended_blocks;
            tracing::info!(
                "JetStream stream '{account} > {name}': damaged blocks were rewritten without the damage; the old files are in nats-rs/{account}/streams/{name}/quarantine"
            );
        }
        if self.misplaced != lost.misplaced.len() {
            self.misplaced = lost.misplaced.len();
            tracing::warn!("JetStream stream '{account} > {name}' {}", describe_misplaced(&lost.misplaced));
        }
        if !lost.put_back.is_empty() && !std::mem::replace(&mut self.has_logged_put_back, true) {
            tracing::warn!("JetStream stream '{account} > {name}' {}", lost.describe_put_back().unwrap_or_default());
        }
        if !std::mem::replace(&mut self.lacks_record, lost.record_failure.is_some())
            && let Some(reason) = &lost.record_failure
        {
            tracing::error!("JetStream stream '{account} > {name}' cannot keep its list of lost messages: {reason}");
        }
        if lost.is_purge_undone && !std::mem::replace(&mut self.has_logged_undone_purge, true) {
            tracing::warn!(
                "JetStream stream '{account} > {name}' has purged messages again, so its consumers continue from the positions in the jetstream directory"
            );
        }
        if self.renamed_blocks != lost.renamed_blocks {
            self.renamed_blocks = lost.renamed_blocks;
            tracing::warn!(
                "JetStream stream '{account} > {name}': restored the names of {} block files that had each other's names",
                lost.renamed_blocks
            );
        }
        let failing_block = lost.read_failure.as_ref().map(|(number, _)| *number);
        if failing_block != std::mem::replace(&mut self.failing_block, failing_block)
            && let Some((_, reason)) = &lost.read_failure
        {
            tracing::error!("JetStream stream '{account} > {name}' cannot read its messages: {reason}");
        }
        if !std::mem::replace(&mut self.lacks_maps, lost.unmapped_block.is_some())
            && let Some(number) = lost.unmapped_block
        {
            tracing::warn!(
                "JetStream stream '{account} > {name}' cannot write the map of block {number}, so reads may be slow"
            );
        }
        if !std::mem::replace(&mut self.keeps_empty_block, lost.stamp_failure.is_some())
            && let Some(reason) = &lost.stamp_failure
        {
            tracing::error!("JetStream stream '{account} > {name}' cannot remove an empty block: {reason}");
        }
        if lost.removal_failure.is_some()
            != std::mem::replace(&mut self.has_overdue_removals, lost.removal_failure.is_some())
        {
            match &lost.removal_failure {
                Some(reason) => tracing::error!(
                    "JetStream stream '{account} > {name}' cannot remove replaced messages yet: {reason}"
                ),
                None => tracing::info!("JetStream stream '{account} > {name}' has removed the replaced messages"),
            }
        }
        if lost.removed_surplus > 0 && !std::mem::replace(&mut self.has_logged_surplus, true) {
            jetstream::log_surplus(account, name, lost.removed_surplus);
        }
        let lack = stream.store().obstacle();
        if lack.is_some() != std::mem::replace(&mut self.is_full, lack.is_some()) {
            match lack {
                Some(reason) => tracing::error!("JetStream stream '{account} > {name}' rejects messages: {reason}"),
                None => tracing::info!("JetStream stream '{account} > {name}' accepts messages again"),
            }
        }
        is_new
    }
}

/// What was lost, as the end of a sentence that begins with the stream: how many messages, which, and where the damage is.
pub fn describe_loss(lost: &Lost) -> String {
    let mut text = match lost.seqs.len() {
        0 => "has damaged bytes on disk that contained no message".to_owned(),
        1 => "lost 1 message to disk damage: sequence ".to_owned(),
        count if lost.is_upper_bound => format!("lost up to {count} messages to disk damage: sequences "),
        count => format!("lost {count} messages to disk damage: sequences "),
    };
    text.push_str(&runs_text(&lost.seqs));
    if !lost.places.is_empty() {
        let places = lost.places.iter().map(|(block, offset, len)| format!("{len} bytes at {offset} of block {block}"));
        // Writing to a text cannot fail.
        let _ = write!(text, " ({})", named(places));
    }
    text
}

/// Which messages are on wrong subjects, as the end of such a sentence.
fn describe_misplaced(seqs: &SequenceSet) -> String {
    format!(
        "has messages on a wrong subject, because the length of the subject is damaged on disk: sequences {}",
        runs_text(seqs)
    )
}

fn runs_text(seqs: &SequenceSet) -> String {
    named(seqs.ranges().map(|(first, last)| match first {
        _ if first == last => first.to_string(),
        _ => format!("{first}-{last}"),
    }))
}

fn named(items: impl Iterator<Item = String>) -> String {
    let mut items = items;
    let mut text = items.by_ref().take(NAMED_MAX).collect::<Vec<String>>().join(", ");
    let rest = items.count();
    if rest > 0 {
        let _ = write!(text, " and {rest} more");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_exact_sequences_and_places_are_told() {
        let mut lost = Lost::default();
        lost.seqs.insert(7);
        lost.places.push((3, 400, 131));
        let told = "lost 1 message to disk damage: sequence 7 (131 bytes at 400 of block 3)";
        assert_eq!(describe_loss(&lost), told);
        lost.places.clear();
        lost.seqs.insert_range(9, 12);
        assert_eq!(describe_loss(&lost), "lost 5 messages to disk damage: sequences 7, 9-12");
        let cut = Lost { is_upper_bound: true, ..lost.clone() };
        assert_eq!(describe_loss(&cut), "lost up to 5 messages to disk damage: sequences 7, 9-12");
        (10..30).for_each(|seq| _ = lost.seqs.insert(seq * 2));
        assert!(describe_loss(&lost).ends_with("30, 32, 34 and 12 more"), "{}", describe_loss(&lost));
        assert!(describe_misplaced(&cut.seqs).ends_with("on disk: sequences 7, 9-12"));
        let bytes = Lost { places: vec![(1, 2, 3)], bytes: 3, ..Lost::default() };
        assert_eq!(
            describe_loss(&bytes),
            "has damaged bytes on disk that contained no message (3 bytes at 2 of block 1)"
        );
    }
}
