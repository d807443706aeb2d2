//! `nats-rs stream export`.

use std::path::{Path, PathBuf};

use client::{JetStream, has_had};
use clock::Timestamp;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::output::to_json;
use cmd_base::progress::Progress;
use cmd_base::quantity::counted;
use cmd_base::stored_message::StoredRecord;
use jetstream_api::StreamInfo;

use super::export_file::{EarlierExport, ExportFile, ExportLine};
use super::reading::{Reading, SelectFlags};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// File to write; default: standard output
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Resume after the last message in the file
    #[arg(long, requires = "file")]
    resume: bool,
    /// Maximum number of messages
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
    #[command(flatten)]
    select: SelectFlags,
}

/// Writes one JSON object a line, whatever --output says.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.stream(&args.name).await?;
    let Some(path) = &args.file else {
        let reading = Reading::of(&jetstream, info, &args.select, None).await?;
        let progress = invocation.progress(false);
        return export(reading, args.count, &progress, |line| Ok(invocation.output.bytes(line)?)).await.map(drop);
    };
    let failed = |error| CommandError::unwritable(path, &error);
    let earlier = (args.resume && path.is_file()).then(|| EarlierExport::open(path)).transpose().map_err(failed)?;
    let mut select = args.select.clone();
    if let Some(last) = earlier.as_ref().and_then(|earlier| earlier.last.as_ref()) {
        check_continues(&jetstream, &info, &last.record, path, invocation).await?;
        select.from = Some(last.resume_after.unwrap_or(last.record.seq).saturating_add(1));
        select.since = None;
    }
    let reading = Reading::of(&jetstream, info, &select, None).await?;
    let mut file = earlier.map_or_else(|| ExportFile::create(path), EarlierExport::resume).map_err(failed)?;
    let is_resumable = matches!(file, ExportFile::InPlace(_));
    let written =
        export(reading, args.count, &invocation.progress(true), |line| file.write(line).map_err(failed)).await;
    match written.and_then(|count| file.finish().map(|()| count).map_err(failed)) {
        Ok(count) => invocation.remark(&format!("Wrote {} to {}", counted(count, "message"), path.display())),
        Err(error) if is_resumable => {
            return Err(error.hint(format!("{} is incomplete; --resume continues it", path.display())));
        }
        Err(error) => return Err(error),
    }
    Ok(())
}

/// Returns the number of lines.
async fn export(
    mut reading: Reading,
    count_max: Option<u64>,
    progress: &Progress,
    mut write: impl FnMut(&[u8]) -> Result<(), CommandError>,
) -> Result<u64, CommandError> {
    let bar = progress.bar("export", reading.last_seq());
    let mut count = 0;
    while count_max.is_none_or(|most| count < most) {
        let Some(record) = reading.next().await? else { break };
        let resume_after = Some(reading.position()).filter(|position| *position < record.seq);
        let mut line = to_json(&ExportLine { record, resume_after })?.into_bytes();
        line.push(b'\n');
        write(&line)?;
        count += 1;
        bar.set_position(reading.position());
    }
    reading.close().await;
    progress.clear();
    Ok(count)
}

/// Fails if the sequences in a file are those of another stream, and warns of messages that no export will have.
async fn check_continues(
    jetstream: &JetStream,
    info: &StreamInfo,
    last: &StoredRecord,
    path: &Path,
    invocation: &Invocation,
) -> Result<(), CommandError> {
    if let Some(time) = Timestamp::parse(&last.time)
        && !has_had(jetstream, info, last.seq, time).await?
    {
        let text = format!(
            "the last message of {} is not from the stream {}, which may have been created again",
            path.display(),
            info.config.name
        );
        return Err(
            CommandError::message(CommandErrorKind::Refused, text).hint("the file is unchanged; export to a new one")
        );
    }
    let removed = info.state.first_seq.saturating_sub(1);
    if removed >= last.seq && info.created > Timestamp::parse(&last.time) {
        invocation.remark("warning: the stream was restored or created again after the last message of the file");
    }
    if removed > last.seq {
        incomplete::warn(&format!("the stream no longer has the sequences {} to {removed}", last.seq + 1));
    }
    Ok(())
}
