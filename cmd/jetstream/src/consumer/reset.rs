//! `nats-rs consumer reset`.

use client::JetStream;
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::request::MsgGetRequest;
use regex::Regex;

use super::dead_letter_stream::warn_of_waiting;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    #[arg(required_unless_present = "matching", conflicts_with = "matching")]
    name: Option<String>,
    /// All consumers with matching names
    #[arg(long = "match", id = "matching", value_name = "REGEX")]
    matching: Option<Regex>,
    #[command(flatten)]
    place: Place,
    #[command(flatten)]
    guard: Guard,
}

/// Where to go on.
#[derive(Debug, clap::Args)]
#[group(multiple = false)]
struct Place {
    /// Resume at this sequence; 0: just after the ack floor
    #[arg(long, value_name = "SEQUENCE")]
    sequence: Option<u64>,
    /// Resume just after the ack floor (default)
    #[arg(long)]
    to_floor: bool,
    /// Resume at this time (UTC by default), or with messages of this age
    #[arg(long, visible_alias = "time", value_name = "TIME", value_parser = argument::past)]
    since: Option<Timestamp>,
}

/// Resets consumers.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let names = match (&args.name, &args.matching) {
        (Some(name), _) => vec![name.clone()],
        (None, Some(regex)) => {
            let mut names = jetstream.consumer_names(&args.stream).await?;
            names.retain(|name| regex.is_match(name));
            names
        }
        (None, None) => Vec::new(),
    };
    if names.is_empty() {
        return Err(CommandError::message(CommandErrorKind::NotFound, "no matching consumers"));
    }
    let seq = args.place.sequence(&args.stream, &jetstream).await?;
    let place = if seq == 0 { "just after its ack floor".to_owned() } else { format!("at sequence {seq}") };
    let what = match names.as_slice() {
        [name] => format!("the consumer {name}"),
        names => counted(names.len() as u64, "consumer"),
    };
    for name in &names {
        // The reset reports a consumer that is missing or does not respond.
        if let Ok(info) = jetstream.consumer(&args.stream, name).await {
            warn_of_waiting(&info, invocation);
        }
    }
    let mut reset_seq = seq;
    let mut failures = Vec::new();
    let is_done = args.guard.allows(invocation, &format!("Reset {what} to resume {place}?")).await?;
    for name in &names {
        let reset = if is_done {
            jetstream.reset_consumer(&args.stream, name, seq).await.map(|reset| reset.reset_seq)
        } else {
            jetstream.dry_run_reset_consumer(&args.stream, name, seq).await.map(|()| seq)
        };
        match reset {
            Ok(seq) => reset_seq = seq,
            Err(error) => {
                invocation.remark(&format!("The consumer {name} was not reset: {error}"));
                failures.push(CommandError::from(error));
            }
        }
    }
    CommandError::of_many(failures, names.len(), "no consumer was reset", "consumers were not reset")?;
    let mut change_report = ChangeReport::new("reset", args.guard.is_dry(), format!("reset {what} to resume {place}"))
        .with("stream", args.stream.clone())
        .with("reset_seq", reset_seq)
        .with("consumers", names.clone());
    if let [name] = names.as_slice() {
        change_report = change_report.with("consumer", name.clone());
    }
    Ok(invocation.output.show(&change_report)?)
}

impl Place {
    /// The sequence to go on at; 0 is behind the ack floor.
    async fn sequence(&self, stream: &str, jetstream: &JetStream) -> Result<u64, CommandError> {
        let Some(start_time) = self.since else { return Ok(self.sequence.unwrap_or(0)) };
        let request =
            MsgGetRequest { start_time: Some(start_time), next_by_subj: ">".to_owned(), ..MsgGetRequest::default() };
        match jetstream.message(stream, &request).await? {
            Some(message) => Ok(message.seq),
            None => {
                let text = format!("the stream {stream} has no messages since {start_time}");
                Err(CommandError::message(CommandErrorKind::NotFound, text))
            }
        }
    }
}
