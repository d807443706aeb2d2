//! `nats-rs consumer pending`.

use std::time::Duration;

use cmd_base::account_flag::AccountFlag;
use cmd_base::error::CommandError;
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity::{counted, span};
use jetstream_api::pending::PendingMessage;
use jetstream_api::switches::SwitchesInfo;
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Start at this stream sequence
    #[arg(long, value_name = "SEQUENCE", default_value_t = 0, hide_default_value = true)]
    from: u64,
    /// Number of messages to list, the oldest first; 0: all
    #[arg(long, value_name = "COUNT", default_value_t = 50)]
    limit: u64,
    #[command(flatten)]
    account: AccountFlag,
}

#[derive(Debug, Serialize)]
struct Report<'a> {
    stream: &'a str,
    consumer: &'a str,
    num_ack_pending: u64,
    num_redelivered: u64,
    /// All unacknowledged messages are after this stream sequence.
    ack_floor: u64,
    /// None is after this one.
    delivered: u64,
    /// `None` if the server does not reveal them.
    messages: Option<Vec<Message>>,
    /// The `--from` for the next messages, if there are any.
    next_seq: Option<u64>,
    /// Only with order by key or dead letters.
    #[serde(skip_serializing_if = "Option::is_none")]
    nats_rs: Option<&'a SwitchesInfo>,
}

#[derive(Debug, Serialize)]
struct Message {
    #[serde(flatten)]
    pending: PendingMessage,
    /// The time since it was stored.
    age_seconds: Option<f64>,
}

/// Lists the messages that wait for their acknowledgements.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    let info = jetstream.consumer(&args.stream, &args.name).await?;
    let page =
        jetstream.pending_messages(&info, args.from, if args.limit == 0 { u64::MAX } else { args.limit }).await?;
    let now = info.ts.unwrap_or_else(|| clock::Clock::real().wall());
    let aged =
        |pending: PendingMessage| Message { age_seconds: pending.time.map(|it| now.since(it).as_secs_f64()), pending };
    Ok(invocation.output.show(&Report {
        stream: &args.stream,
        consumer: &args.name,
        num_ack_pending: info.num_ack_pending,
        num_redelivered: info.num_redelivered,
        ack_floor: info.ack_floor.stream_seq,
        delivered: info.delivered.stream_seq,
        nats_rs: info.nats_rs.as_deref(),
        next_seq: page.as_ref().map(|page| page.next_seq).filter(|seq| *seq > 0),
        messages: page.map(|page| page.messages.into_iter().map(aged).collect()),
    })?)
}

impl View for Report<'_> {
    fn view(&self) -> Vec<Block> {
        let number = counted(self.num_ack_pending, "unacknowledged message");
        let mut text = format!("The consumer {} > {} has {number}.", self.stream, self.consumer);
        if self.messages.is_none() {
            let first = self.ack_floor.saturating_add(1);
            let last = self.delivered;
            text += &format!(" This server reports only the range of their sequences: {first} to {last}.");
        }
        let (dying, keys) = self.nats_rs.map_or((0, 0), |state| (state.dying, state.active_keys));
        if dying > 0 {
            text += &format!(" That includes {} without a stored copy.", counted(dying, "dead letter"));
        }
        if keys > 0 && self.num_ack_pending > 0 {
            text += " Later messages of the same keys wait for them, and are not listed.";
        }
        text.extend(self.next_seq.map(|seq| format!(" List more with --from {seq}.")));
        let messages = self.messages.as_deref().filter(|messages| !messages.is_empty());
        messages
            .map(|messages| table(messages, dying > 0))
            .into_iter()
            .chain([Block::Text(wrapped("", &text))])
            .collect()
    }
}

fn table(messages: &[Message], has_dying: bool) -> Block {
    let age = |message: &Message| message.age_seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let due = |message: &Message| match message.pending.due_in.map(|left| left.to_duration()) {
        Some(Duration::ZERO) => "overdue".to_owned(),
        Some(left) => format!("in {}", span(left)),
        // No acknowledgement is due for a dead letter.
        None if has_dying => "dead letter".to_owned(),
        None => "?".to_owned(),
    };
    Columns::of(messages)
        .unknown_as("?")
        .number("Sequence", |message| message.pending.stream_seq)
        .number("Age", |message| age(message).map_or_else(|| "?".to_owned(), span))
        .count("Deliveries", |message| Some(message.pending.deliveries).filter(|deliveries| *deliveries > 0))
        .number("Ack Due", due)
        .text("Subject", |message| &message.pending.subject)
        .only_if(messages.iter().any(|message| !message.pending.subject.is_empty()))
        .untitled()
}
