//! `nats-rs counter ls`.

use client::{JetStream, ReadMethod, ReadOptions, ReadStart, Scan};
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};

use super::value::{Counter, stream_of};
use crate::official;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only counters with matching subjects, or those of the stream with this name
    #[arg(default_value = ">")]
    subject: String,
    /// Name of the stream; default: all streams with counters
    #[arg(long, value_name = "STREAM")]
    stream: Option<String>,
}

/// Lists counters.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let names: Vec<String> = match &args.stream {
        Some(name) => vec![stream_of(&jetstream, &args.subject, Some(name)).await?.name],
        None => {
            let streams = incomplete::entries(jetstream.streams("").await?, "stream");
            streams.into_iter().filter(|info| info.config.allow_msg_counter).map(|info| info.config.name).collect()
        }
    };
    let mut counters = Vec::new();
    for name in &names {
        counters.append(&mut counters_of(&jetstream, name, &args.subject).await?);
    }
    if counters.is_empty() && names.contains(&args.subject) {
        counters = counters_of(&jetstream, &args.subject, ">").await?;
    }
    counters.sort_by(|a, b| a.subject.cmp(&b.subject));
    let view = |counters: &[Counter]| {
        if counters.is_empty() {
            return vec![Block::sentence("No counters")];
        }
        let table = Columns::of(counters)
            .text("Subject", |counter| &counter.subject)
            .number("Value", |counter| &counter.value)
            .text("Stream", |counter| &counter.stream)
            .text("Changed", |counter| &counter.time)
            .minor()
            .titled("Counters");
        vec![table]
    };
    let names = || official::names(&counters, |counter| &counter.subject);
    Ok(invocation.output.show_list_as(&counters, view, names)?)
}

/// The counters of a stream whose subjects a filter matches.
async fn counters_of(jetstream: &JetStream, stream: &str, filter: &str) -> Result<Vec<Counter>, CommandError> {
    let start = ReadStart::LastPerSubject;
    let options = ReadOptions { filters: vec![filter.to_owned()], start, is_headers_only: false };
    let mut reader = Scan::open(jetstream, jetstream.stream(stream).await?, ReadMethod::Consumer, options).await?;
    let mut counters = Vec::new();
    while let Some(message) = reader.next().await? {
        counters.push(Counter::of(stream, &message)?);
    }
    reader.close().await;
    Ok(counters)
}
