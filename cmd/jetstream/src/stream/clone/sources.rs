//! Which sources of the original a copy keeps, and where they continue.

use client::{JetStream, ReadMethod, ReadOptions, ReadStart, Scan};
use jetstream_api::headers::{STREAM_SOURCE, SourceHeader};
use jetstream_api::{RetentionPolicy, StreamConfig, StreamSource};

use super::Cloning;

/// Returns the sources from which a second stream is known to take nothing away, as it would from a work queue.
pub(super) async fn shareable(
    original: &StreamConfig,
    jetstream: &JetStream,
) -> Result<Vec<StreamSource>, client::Error> {
    let mut shareable = Vec::new();
    for source in original.sources.iter().filter(|source| source.external.is_none() && source.consumer.is_none()) {
        match jetstream.stream(&source.name).await {
            Ok(origin) if origin.config.retention != RetentionPolicy::WorkQueue => shareable.push(source.clone()),
            Err(error) if error.is_transient() => return Err(error),
            Ok(_) | Err(_) => {}
        }
    }
    Ok(shareable)
}

/// Returns the sources of the copy, each starting after the last message that the copy has from it.
///
/// A server that finds no recent message of a new source starts it from the beginning, and would store its messages twice. The
/// original has reported its positions at the start; later ones are in the headers of the messages that were copied since.
pub(super) async fn continued(cloning: &Cloning<'_>) -> Result<Vec<StreamSource>, client::Error> {
    let Cloning { args, to, source: original, wanted, .. } = cloning;
    let mut sources = wanted.sources.clone();
    let mut advance = |index_name: &str, seq: u64| {
        if let Some(source) =
            sources.iter_mut().find(|it| seq > 0 && it.consumer.is_none() && it.index_name() == index_name)
        {
            source.opt_start_seq = source.opt_start_seq.max(seq.saturating_add(1));
            source.opt_start_time = None;
        }
    };
    for info in &original.sources {
        let source = StreamSource {
            name: info.name.clone(),
            external: info.external.clone(),
            filter_subject: info.filter_subject.clone(),
            subject_transforms: info.subject_transforms.clone(),
            ..StreamSource::default()
        };
        advance(&source.index_name(), info.seq);
    }
    let start = ReadStart::Sequence(original.state.last_seq.saturating_add(1));
    let copy = to.stream(&args.destination).await?;
    let method = ReadMethod::for_stream(&copy.config);
    let options = ReadOptions { filters: Vec::new(), start, is_headers_only: true };
    let mut later = match Scan::open(to, copy.clone(), method, options.clone()).await {
        // Only the server creates a consumer for the rest of a clone, so the user may lack that permission.
        Err(client::Error::PermissionDenied { .. }) => Scan::open(to, copy, ReadMethod::Gets, options).await?,
        opened => opened?,
    };
    while let Some(message) = later.next().await? {
        if let Some(header) = message.header(STREAM_SOURCE).as_deref().and_then(SourceHeader::parse) {
            advance(&format!("{} {} {}", header.index_name, header.filter, header.destination), header.seq);
        }
    }
    later.close().await;
    Ok(sources)
}
