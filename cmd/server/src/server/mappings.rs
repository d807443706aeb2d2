//! `nats-rs server mappings`: what a subject becomes by a mapping, without a server.

use clock::Rng;
use cmd_base::document;
use cmd_base::error::CommandError;
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;
use serde::Serialize;
use subject::SubjectTransform;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Source subject, for example 'orders.*'
    source: String,
    /// Destination subject, for example 'orders.{{wildcard(1)}}.new'
    destination: String,
    /// Subject to test; default: one per line of standard input
    subject: Option<String>,
}

/// What became of a subject.
#[derive(Debug, Serialize)]
struct Mapped {
    subject: String,
    /// What it becomes; it stays as it is when the mapping does not apply.
    mapped: String,
    is_match: bool,
}

/// Maps subjects; one that the mapping does not apply to stays as it is.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let transform = SubjectTransform::new(&args.source, &args.destination).map_err(CommandError::usage_of)?;
    invocation.output.expect_records();
    let mut rng = Rng::from_system();
    let mut show = |subject: &str| {
        let is_match = transform.is_match(subject);
        let mapped = if is_match { transform.apply(subject, &mut || rng.next_u64()) } else { subject.to_owned() };
        let record = Mapped { subject: subject.to_owned(), mapped, is_match };
        invocation.output.record(&record, |_| format!("{}\n", record.mapped))
    };
    if let Some(subject) = &args.subject {
        return Ok(show(subject)?);
    }
    while let Some(line) = interruptible(document::read_line).await? {
        show(line.trim())?;
    }
    Ok(())
}
