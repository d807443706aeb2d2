//! `nats-rs counter view`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};

use super::value::{Args, Counter, load};

/// Shows everything about a counter.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let counter = load(args, &invocation.jetstream().await?).await?;
    Ok(invocation.output.show(&counter)?)
}

impl View for Counter {
    fn view(&self) -> Vec<Block> {
        let fields = Fields::titled(format!("Counter {}", self.subject))
            .row("Value", &self.value)
            .row_if("Last Change", self.increment.as_deref().unwrap_or_default())
            .row("Stream", &self.stream)
            .row("Sequence", self.seq)
            .row("Changed", &self.time);
        let mut blocks = vec![Block::Fields(fields)];
        if !self.sources.is_empty() {
            let mut rows = Vec::new();
            for (stream, subjects) in &self.sources {
                rows.extend(subjects.iter().map(|(subject, value)| (stream, subject, value)));
            }
            let columns = Columns::of(&rows)
                .text("Stream", |(stream, _, _)| stream)
                .text("Subject", |(_, subject, _)| subject)
                .number("Value", |(_, _, value)| value);
            blocks.push(columns.titled("From other streams"));
        }
        blocks
    }
}
