//! `nats-rs consumer info`, and consumers as people see them.

use client::switches;
use clock::plain_duration;
use cmd_base::account_flag::AccountFlag;
use cmd_base::audience;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Fields, View};
use cmd_base::quantity;
use jetstream_api::switches::{ACTIVE_KEY, DEAD_LETTER, DEAD_LETTER_KEY, NAK_BACKOFF_KEY, ORDER_BY_KEY, OldestKey};
use jetstream_api::{ConsumerConfig, ConsumerInfo, Nanos, SequenceInfo};
use serde::Serialize;

use crate::official;
use crate::stream::info::{cluster_block, pairs};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Accepted for compatibility: the command never selects a consumer by itself
    #[arg(long, hide = true)]
    no_select: bool,
    #[command(flatten)]
    account: AccountFlag,
}

/// Shows a consumer.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let info = args.account.jetstream(invocation).await?.consumer(&args.stream, &args.name).await?;
    show(info, invocation)
}

/// Shows what the API says of a consumer.
pub(super) fn show(info: ConsumerInfo, invocation: &mut Invocation) -> Result<(), CommandError> {
    let official = official::Consumer::of(&info);
    Ok(invocation.output.show_as(&ConsumerView(info), || official)?)
}

/// A consumer: programs get what the API says.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct ConsumerView(pub ConsumerInfo);

impl View for ConsumerView {
    fn view(&self) -> Vec<Block> {
        let info = &self.0;
        let created = audience::moment(info.created);
        let head = format!("Consumer {} of the stream {}, created {created}", info.name, info.stream_name);
        let mut blocks = vec![Block::sentence(head)];
        blocks.extend(info.config.as_ref().map(config_block));
        blocks.extend(info.cluster.as_ref().and_then(cluster_block));
        blocks.push(state_block(info));
        blocks
    }
}

/// The settings of a consumer for people.
pub(super) fn config_block(config: &ConsumerConfig) -> Block {
    let start = match (config.opt_start_seq, config.opt_start_time) {
        (0, None) => config.deliver_policy.to_string(),
        (0, Some(time)) => format!("{} {}", config.deliver_policy, audience::time_text(&time.to_string())),
        (seq, _) => format!("{} {seq}", config.deliver_policy),
    };
    let spans = |span: Nanos| span.positive().map_or_else(String::new, plain_duration);
    let backoff = config.backoff.iter().copied().map(spans).collect::<Vec<_>>().join(", ");
    let shown = |value: i64| if value == 0 { String::new() } else { quantity::limit(value, quantity::count) };
    let rate = match config.rate_limit_bps {
        0 => String::new(),
        bits => format!("{} bits per second", quantity::count(bits)),
    };
    let groups = match config.priority_groups.join(", ") {
        names if names.is_empty() => names,
        names => format!("{names} ({})", config.priority_policy),
    };
    let mut metadata = config.metadata.clone();
    let [order_by, dead_letter, nak_backoff, _] = [ORDER_BY_KEY, DEAD_LETTER_KEY, NAK_BACKOFF_KEY, ACTIVE_KEY]
        .map(|key| metadata.remove(key).unwrap_or_default());
    let fields = Fields::titled("Configuration")
        .row_if("Description", &config.description)
        .row("Mode", if config.is_pull() { "pull" } else { "push" })
        .row("Durable", if config.is_durable() { "yes" } else { "no" })
        .row_if("Delivers to", &config.deliver_subject)
        .row_if("Queue Group", &config.deliver_group)
        .row_if("Filter", config.filters().join(", "))
        .row("Deliver Policy", start)
        .row("Ack Policy", config.ack_policy)
        .row_if("Ack Wait", spans(config.ack_wait))
        .row_if("Backoff", backoff)
        .row_if("NAK Backoff", quantity::one_line(&nak_backoff))
        .row("Replay Policy", config.replay_policy)
        .row_if("Max Deliver", shown(config.max_deliver))
        .row_if("Max Ack Pending", shown(config.max_ack_pending))
        .row_if("Max Waiting Pulls", shown(config.max_waiting))
        .row_if("Max Pull Batch", shown(config.max_batch))
        .row_if("Max Pull Expire", spans(config.max_expires))
        .row_if("Idle Heartbeat", spans(config.idle_heartbeat))
        .row_if("Inactive Threshold", spans(config.inactive_threshold))
        .row_if("Flow Control", if config.flow_control { "yes" } else { "" })
        .row_if("Headers Only", if config.headers_only { "yes" } else { "" })
        .row_if("Rate Limit", rate)
        .row_if("Sampling", &config.sample_freq)
        .row_if("Priority Groups", groups)
        .row_if("Order By", quantity::one_line(&order_by))
        .row_if("Dead Letters", quantity::one_line(&dead_letter))
        .row_if("Metadata", pairs(&metadata));
    Block::Fields(fields)
}

fn state_block(info: &ConsumerInfo) -> Block {
    let mut fields = Fields::titled("State")
        .row(if switches::is_ordered(info) { "Scanned to" } else { "Last Delivered" }, position(&info.delivered))
        .row("Ack Floor", position(&info.ack_floor))
        .row("Waiting for Ack", quantity::count(info.num_ack_pending))
        .row("Redelivered", quantity::count(info.num_redelivered))
        .row("Unprocessed", quantity::count(info.num_pending))
        .row("Waiting Pulls", quantity::count(info.num_waiting));
    if info.config.as_ref().is_some_and(|config| !config.is_pull()) {
        fields = fields.row("Bound", if info.push_bound { "yes" } else { "no" });
    }
    if info.paused {
        fields = fields.row("Paused for", quantity::span(info.pause_remaining.to_duration()));
    }
    for group in &info.priority_groups {
        let client = if group.pinned_client_id.is_empty() { "no client" } else { &group.pinned_client_id };
        fields = fields.row("Pinned", format!("{}: {client}", group.group));
    }
    Block::Fields(switch_rows(fields, info))
}

/// Adds the state of order by key and dead letters.
pub(super) fn switch_rows(mut fields: Fields, info: &ConsumerInfo) -> Fields {
    fields = fields.row_if("Ignored by Server", switches::inactive(info).join(", "));
    let Some(state) = &info.nats_rs else { return fields };
    if switches::is_ordered(info) {
        fields = fields
            .row("Active Keys", quantity::count(state.active_keys))
            .row_if("Oldest Key", state.oldest_key.as_ref().map(|key| key_text(key, info)).unwrap_or_default());
    }
    if state.active.iter().any(|name| name == DEAD_LETTER) {
        fields = fields
            .row("Dead Letters Waiting", quantity::count(state.dying))
            .row_if("Dead Letter Error", quantity::one_line(&state.last_error));
    }
    fields
}

fn key_text(key: &OldestKey, info: &ConsumerInfo) -> String {
    let mut text = switches::key_place(key);
    text.extend(key.time.zip(info.ts).map(|(time, now)| format!(", {} old", quantity::span(now.since(time)))));
    text += &match key.deliveries {
        0 => ", not delivered yet".to_owned(),
        count => format!(", delivered {}", quantity::counted(count, "time")),
    };
    text.extend((key.behind > 0).then(|| format!(", at least {} behind it", quantity::count(key.behind))));
    text
}

fn position(at: &SequenceInfo) -> String {
    let time = at.last_active.map_or_else(String::new, |time| format!(", {}", audience::moment(Some(time))));
    format!("consumer sequence {}, stream sequence {}{time}", at.consumer_seq, at.stream_seq)
}
