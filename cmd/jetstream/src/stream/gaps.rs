//! `nats-rs stream gaps`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use serde::Serialize;

use crate::official::Gaps;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Accepted for compatibility: the command never prompts
    #[arg(short, long, hide = true)]
    force: bool,
    /// Accepted for compatibility
    #[arg(long, hide = true)]
    progress: bool,
    /// Accepted for compatibility
    #[arg(long, hide = true)]
    no_progress: bool,
}

/// Sequences without messages, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Gap {
    first: u64,
    last: u64,
}

/// Lists the gaps; an array also when there are none.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let state = invocation.jetstream().await?.stream_with_deleted(&args.name).await?.state;
    let gaps = gaps(&state.deleted);
    let pairs = || Gaps::of(gaps.iter().map(|gap| [gap.first, gap.last]).collect());
    Ok(invocation.output.show_list_as(&gaps, blocks, pairs)?)
}

/// Joins neighbouring sequences.
fn gaps(deleted: &[u64]) -> Vec<Gap> {
    let mut sorted = deleted.to_vec();
    sorted.sort_unstable();
    let mut gaps: Vec<Gap> = Vec::new();
    for seq in sorted {
        match gaps.last_mut() {
            Some(gap) if gap.last.checked_add(1) == Some(seq) => gap.last = seq,
            Some(_) | None => gaps.push(Gap { first: seq, last: seq }),
        }
    }
    gaps
}

fn blocks(gaps: &[Gap]) -> Vec<Block> {
    if gaps.is_empty() {
        return vec![Block::sentence("No gaps")];
    }
    let table = Columns::of(gaps)
        .count("First", |gap| gap.first)
        .count("Last", |gap| gap.last)
        .count("Messages", |gap| gap.last - gap.first + 1)
        .untitled();
    vec![table]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbours_are_one_gap() {
        let gap = |first, last| Gap { first, last };
        assert_eq!(gaps(&[5, 3, 4, 9]), [gap(3, 5), gap(9, 9)]);
        assert_eq!(gaps(&[]), []);
    }
}
