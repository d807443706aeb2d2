//! `nats-rs stream clone`.

use std::time::Duration;

use client::{JetStream, MIRROR_PROMOTION, SecondStream};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::shell;
use jetstream_api::{ApiError, StreamConfig, StreamInfo, StreamSource, SubjectTransformConfig};

use super::config_flags::ConfigFlags;
use super::import::{check_only_stream, headers_again};
use super::info::StreamView;
use super::reading::{Reading, SelectFlags};

/// Messages that are on their way at once.
const WINDOW: usize = 256;
/// Time between two looks at how far the server has come.
const LOOK_INTERVAL: Duration = Duration::from_millis(100);
/// How long the server may be refused the messages before this counts as the last word.
const REFUSED_MAX: Duration = Duration::from_secs(3);

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Stream to clone
    #[arg(id = "cloned", value_name = "SOURCE")]
    source: String,
    /// Name of the new stream
    destination: String,
    /// Saved context for the new stream; messages then pass through this command and get new sequences
    #[arg(long, value_name = "NAME")]
    to_context: Option<String>,
    /// Accepted for clarity: messages are always cloned; use 'stream copy' to omit them
    #[arg(long, hide = true)]
    data: bool,
    /// Keep the new stream as a mirror of the old one
    #[arg(long, conflicts_with = "to_context")]
    follow: bool,
    /// Maximum time without progress
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "30s")]
    idle_timeout: Duration,
    #[command(flatten)]
    flags: ConfigFlags,
}

/// Creates a stream with configuration and messages of another.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let source = jetstream.stream(&args.source).await?;
    let mut config = source.config.clone();
    config.name.clone_from(&args.destination);
    config.metadata.retain(|key, _| !key.starts_with("_nats."));
    let info = match &args.to_context {
        Some(context) => {
            // A mirror takes no messages from clients.
            config.mirror = None;
            config.mirror_direct = false;
            args.flags.apply(&mut config)?;
            let there = invocation.jetstream_of(Some(context)).await?;
            copy(args, &jetstream, &there, &config, invocation).await?
        }
        None => mirror(args, &jetstream, &source, config, invocation).await?,
    };
    if info.state.messages < source.state.messages && config_keeps_all(&info.config) {
        let text = format!(
            "the new stream has {} and the other one had {}",
            counted(info.state.messages, "message"),
            source.state.messages
        );
        return Err(CommandError::message(CommandErrorKind::Partial, text));
    }
    Ok(invocation.output.show(&StreamView(info))?)
}

/// Whether the limits of the new stream let everything in.
fn config_keeps_all(config: &StreamConfig) -> bool {
    config.max_msgs <= 0 && config.max_bytes <= 0 && config.max_msgs_per_subject <= 0 && config.max_age.is_zero()
}

/// Lets the server copy everything, sequences and times too, and then makes the mirror a stream of its own.
async fn mirror(
    args: &Args,
    jetstream: &JetStream,
    source: &StreamInfo,
    mut config: StreamConfig,
    invocation: &Invocation,
) -> Result<StreamInfo, CommandError> {
    let wanted = {
        let mut wanted = config.clone();
        wanted.subjects.clear();
        args.flags.apply(&mut wanted)?;
        wanted
    };
    if wanted.allow_msg_counter {
        let text = format!("the stream {} contains counters, which servers cannot continue in a copy", args.source);
        let add = shell::Command::new(["stream", "add"])
            .name(&args.destination)
            .flag("--allow-counter")
            .option("--source", &args.source);
        return Err(
            CommandError::message(CommandErrorKind::Refused, text).hint_command("create a stream with its totals", add)
        );
    }
    config = wanted.clone();
    config.subjects.clear();
    config.sources.clear();
    config.subject_transform = None;
    config.mirror = Some(Box::new(StreamSource { name: args.source.clone(), ..StreamSource::default() }));
    config.duplicate_window = jetstream_api::Nanos::ZERO;
    config.first_seq = 0;
    config.mirror_direct = false;
    // What a mirror can't be comes when it is a stream of its own.
    config.sealed = false;
    config.allow_atomic = false;
    config.allow_batched = false;
    config.allow_msg_schedules = false;
    config.subject_delete_marker_ttl = jetstream_api::Nanos::ZERO;
    if !args.follow {
        jetstream.require([MIRROR_PROMOTION]).await.map_err(|error| {
            CommandError::from(error)
                .hint("--follow creates a permanent mirror instead")
                .hint("'nats-rs backup create' and 'backup restore' copy a stream on any server")
        })?;
        // What the mirror can't be yet is needed in the end.
        jetstream.require_for_stream(&wanted).await?;
    }
    let unfinished = jetstream.unfinished_stream(&args.destination).await?;
    jetstream.create_stream(&config).await?;
    let mut info = caught_up(args, jetstream, source.state.last_seq, unfinished.is_new(), invocation).await?;
    if !args.follow {
        info = jetstream.update_stream(&StreamConfig { mirror: None, mirror_direct: false, ..wanted.clone() }).await?;
        if wanted.subjects.is_empty() {
            invocation
                .remark(&format!("The stream stores the subject {}; choose others with --subjects", args.destination));
        }
    }
    unfinished.finish();
    Ok(info)
}

async fn caught_up(
    args: &Args,
    jetstream: &JetStream,
    last_seq: u64,
    is_new: bool,
    invocation: &Invocation,
) -> Result<StreamInfo, CommandError> {
    let progress = invocation.progress(true);
    let bar = progress.bar("clone", last_seq);
    let mut seen = 0;
    let mut since = tokio::time::Instant::now();
    loop {
        let info = jetstream.stream(&args.destination).await?;
        bar.set_position(info.state.last_seq);
        if info.state.last_seq >= last_seq {
            progress.clear();
            return Ok(info);
        }
        if info.state.last_seq != seen {
            seen = info.state.last_seq;
            since = tokio::time::Instant::now();
        }
        let refusal = info.mirror.and_then(|mirror| mirror.error);
        let patience =
            if seen == 0 && refusal.is_some() { args.idle_timeout.min(REFUSED_MAX) } else { args.idle_timeout };
        if since.elapsed() > patience {
            progress.clear();
            return Err(given_up(args, seen, refusal, is_new));
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

/// What is said when nothing comes any more.
fn given_up(args: &Args, seen: u64, refusal: Option<ApiError>, is_new: bool) -> CommandError {
    let error = match refusal {
        Some(error) => {
            let text = format!("the server could not read the messages of {}: {error}", args.source);
            CommandError::message(CommandErrorKind::Refused, text)
        }
        None => {
            let span = clock::plain_duration(args.idle_timeout);
            let text = format!("the server copied nothing for {span} after sequence {seen}");
            CommandError::message(CommandErrorKind::Timeout, text)
        }
    };
    let what = if is_new { "was removed" } else { "existed before and was kept" };
    error.hint(format!("the unfinished stream {} {what}", args.destination))
}

/// Copies every message to servers of another context.
async fn copy(
    args: &Args,
    from: &JetStream,
    to: &JetStream,
    config: &StreamConfig,
    invocation: &Invocation,
) -> Result<StreamInfo, CommandError> {
    let refused = |text: String| Err(CommandError::message(CommandErrorKind::Refused, text));
    let prefix = private_prefix(to).await?;
    let loading = prefix.as_ref().map_or_else(|| config.clone(), |prefix| loading_config(config, prefix));
    let mut unfinished = to.unfinished_stream(&args.destination).await?;
    if unfinished.is_new() {
        // The server checks these only at the end, when the stream gets them.
        to.require_for_stream(config).await?;
        for subject in &config.subjects {
            if let Some(other) = to.stream_names(subject).await?.first() {
                return refused(format!("the subject {subject:?} overlaps with those of the stream {other}"));
            }
        }
        to.create_stream(&loading).await?;
    } else {
        if to.create_stream(config).await?.0.state.messages > 0 {
            return refused(format!("the stream {} already exists and has messages", args.destination));
        }
        unfinished.return_to(config);
        to.update_stream(&loading).await?;
    }
    load(args, from, to, prefix.as_deref(), invocation).await?;
    let info = to.update_stream(config).await?;
    unfinished.finish();
    Ok(info)
}

/// Returns a prefix below which no other stream or client listens; `None` if the user may not publish there.
async fn private_prefix(to: &JetStream) -> Result<Option<String>, CommandError> {
    let connection = to.connection();
    let prefix = connection.client().new_inbox();
    let subject = format!("{prefix}.permission");
    connection.publish(&subject, None, None, bytes::Bytes::new()).await?;
    connection.sync().await?;
    Ok(connection.denied(&subject).is_ok().then_some(prefix))
}

/// Returns the configuration under which a stream stores the messages of `PREFIX.SUBJECT` as `SUBJECT`.
///
/// The two contexts may be linked by a leafnode, a gateway or an import. A message on its original subject would then also reach
/// the stream that it was read from, and every subscriber. For the same reason the copy republishes nothing while it is loaded.
fn loading_config(config: &StreamConfig, prefix: &str) -> StreamConfig {
    let private = format!("{prefix}.>");
    // Servers accept a schedule only if the stream stores its target.
    let kept = config.subjects.iter().filter(|_| config.allow_msg_schedules).cloned();
    StreamConfig {
        subjects: kept.chain([private.clone()]).collect(),
        subject_transform: Some(SubjectTransformConfig { src: private, dest: ">".to_owned() }),
        republish: None,
        ..config.clone()
    }
}

/// Publishes every message under `prefix`, or without one on its own subject.
async fn load(
    args: &Args,
    from: &JetStream,
    to: &JetStream,
    prefix: Option<&str>,
    invocation: &Invocation,
) -> Result<(), CommandError> {
    let mut reading = Reading::open(from, &args.source, &SelectFlags::default(), None).await?;
    let progress = invocation.progress(true);
    let bar = progress.bar("clone", reading.last_seq());
    let mut window = to.ack_window(WINDOW).await?;
    let mut second = SecondStream::default();
    while let Some(record) = reading.next().await? {
        let headers = headers_again(&record).map_err(|text| CommandError::message(CommandErrorKind::Failed, text))?;
        bar.set_position(record.seq);
        if prefix.is_none() {
            let checked = check_only_stream(&mut second, to, &record.subject).await;
            checked.map_err(|error| error.hint("allow the user of the other context to publish on _INBOX.>"))?;
        }
        let subject = prefix.map_or_else(|| record.subject.clone(), |prefix| format!("{prefix}.{}", record.subject));
        if let Some(ack) = window.publish(&subject, Some(headers), record.body).await? {
            ack.ack?;
        }
    }
    window.finish().await?;
    reading.close().await;
    progress.clear();
    Ok(())
}
