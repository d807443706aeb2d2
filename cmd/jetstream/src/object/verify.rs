//! `nats-rs object verify`.

use client::ObjectStore;
use cmd_base::audience;
use cmd_base::edit::DIFFERENT;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::{quantity, shell};
use jetstream_api::object_store::ObjectInfo;
use serde::Serialize;

use super::get::VERSIONS_MAX;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Only these objects
    objects: Vec<String>,
}

/// What was found of an object.
#[derive(Debug, Serialize)]
struct Row {
    object: String,
    size: u64,
    is_sound: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
}

/// Reads every byte; damage is told by the exit status, too.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    let mut objects = store.list().await?;
    if !args.objects.is_empty() {
        for name in &args.objects {
            if !objects.iter().any(|info| info.name == *name) {
                return Err(super::info::unknown(&args.bucket, name));
            }
        }
        objects.retain(|info| args.objects.contains(&info.name));
    }
    let progress = invocation.progress(true);
    let bar = progress.byte_bar("verify", objects.iter().map(|info| info.size).sum());
    let mut rows = Vec::new();
    for info in objects {
        let size = info.size;
        rows.extend(verify(&store, info).await?);
        bar.inc(size);
    }
    progress.clear();
    invocation.output.show_list(&rows, blocks)?;
    if args.objects.is_empty() {
        invocation.output.flush()?;
        report_stray_chunks(&store, invocation).await?;
    }
    if rows.iter().all(|row| row.is_sound) { Ok(()) } else { Err(CommandError::status(DIFFERENT)) }
}

/// Checks an object, or the version that replaces it meanwhile. Returns `None` if it is deleted meanwhile.
async fn verify(store: &ObjectStore, mut info: ObjectInfo) -> Result<Option<Row>, client::Error> {
    for _ in 0..VERSIONS_MAX {
        let is_link = info.options.as_ref().is_some_and(|options| options.link.is_some());
        let verified = if is_link { Ok(None) } else { store.verify(&info).await };
        if !matches!(verified, Err(client::Error::ObjectChanged { .. })) {
            let problem = verified?.map(|fault| fault.to_string());
            return Ok(Some(Row { object: info.name, size: info.size, is_sound: problem.is_none(), problem }));
        }
        let Some(next) = store.object(&info.name).await?.filter(|info| !info.deleted) else { return Ok(None) };
        info = next;
    }
    Err(client::Error::ObjectChanged { object: info.name })
}

/// These are only warnings: no object is damaged, and a running upload looks the same.
async fn report_stray_chunks(store: &ObjectStore, invocation: &Invocation) -> Result<(), CommandError> {
    for stray in store.stray_chunks().await? {
        let chunks = quantity::counted(stray.count, "chunk");
        let time = audience::moment(Some(stray.time));
        let purge = shell::Command::new(["stream", "purge"])
            .name(&store.info().config.name)
            .option("--subject", &stray.subject);
        invocation.remark(&format!("warning: found {chunks} without an object, last written {time}"));
        invocation.remark(&format!("hint: unless that upload is still running, free the space: {purge}"));
    }
    Ok(())
}

fn blocks(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No objects")];
    }
    let table = Columns::of(rows)
        .text("Name", |row| &row.object)
        .bytes("Size", |row| row.size)
        .text("Result", |row| row.problem.as_deref().unwrap_or("sound"))
        .titled("Objects");
    vec![table]
}
