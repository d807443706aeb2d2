//! `nats-rs backup diff`.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use cmd_base::quantity;
use serde::Serialize;
use store_inspect::InspectError;
use store_inspect::backup::Backup;
use store_inspect::digest::sha256_text;
use store_inspect::finding::sequence_text;
use store_inspect::messages::Selection;

use super::read;
use crate::store::{inspect_error, runs};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// One backup
    one: PathBuf,
    /// The other backup
    other: PathBuf,
}

#[derive(Debug, Serialize)]
struct Difference {
    /// `missing` and `extra` in the other one, `different`.
    what: &'static str,
    sequences: Vec<(u64, u64)>,
}

/// Compares messages; differences end with the status of findings.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let backups = [read(&args.one)?, read(&args.other)?];
    let one = hashes(&backups[0])?;
    let other = hashes(&backups[1])?;
    let missing: Vec<u64> = one.keys().filter(|seq| !other.contains_key(seq)).copied().collect();
    let extra: Vec<u64> = other.keys().filter(|seq| !one.contains_key(seq)).copied().collect();
    let differs = |(seq, hash): &(&u64, &String)| other.get(seq).is_some_and(|theirs| theirs != *hash);
    let different: Vec<u64> = one.iter().filter(differs).map(|(seq, _)| *seq).collect();
    let all = [("missing", missing), ("extra", extra), ("different", different)];
    let found: Vec<Difference> = all
        .into_iter()
        .filter(|(_, seqs)| !seqs.is_empty())
        .map(|(what, seqs)| Difference { what, sequences: runs(&seqs) })
        .collect();
    invocation.output.show_list(&found, |found| {
        if found.is_empty() {
            return vec![Block::sentence("The backups have the same messages.")];
        }
        let line = |of: &Difference| format!("{}: {}\n", of.what, sequence_text(&of.sequences));
        vec![Block::Text(found.iter().map(line).collect())]
    })?;
    backups.iter().try_for_each(|backup| super::check_complete(backup, &Selection::default()))?;
    if found.is_empty() {
        return Ok(());
    }
    Err(CommandError::message(CommandErrorKind::Findings, quantity::counted(found.len() as u64, "difference")))
}

fn hashes(backup: &Backup) -> Result<BTreeMap<u64, String>, CommandError> {
    let mut found = BTreeMap::new();
    let walked: Result<(), InspectError> = backup.for_each(&Selection::default(), |message| {
        let record = message.record;
        let time = record.timestamp.nanos().to_le_bytes();
        let text = [record.subject, b"\0", record.headers, b"\0", record.payload, &time].concat();
        found.insert(record.seq, sha256_text(&text));
        Ok(ControlFlow::Continue(()))
    });
    walked.map_err(inspect_error)?;
    Ok(found)
}
