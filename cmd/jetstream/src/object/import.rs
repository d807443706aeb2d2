//! `nats-rs object import`.

use std::collections::HashMap;
use std::path::PathBuf;

use client::{NewObject, ObjectStore};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::document::read_text;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::object_store::ObjectInfo;

use super::export::{DATA, LIST};
use super::put_many::put_many;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Directory written by 'object export'
    directory: PathBuf,
    /// Skip existing objects
    #[arg(long)]
    keep_existing: bool,
    #[command(flatten)]
    guard: Guard,
}

/// Stores objects that are missing or have another digest.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let path = args.directory.join(LIST);
    let list = read_text(&path)?;
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    let present: HashMap<_, _> = store.list().await?.into_iter().map(|info| (info.name.clone(), info)).collect();
    let mut wanted = Vec::new();
    let mut over = 0_u64;
    let mut unchanged = 0_u64;
    for (index, line) in list.lines().enumerate() {
        let info: ObjectInfo = serde_json::from_str(line).map_err(|error| {
            let text = format!("line {} of {} does not describe an object: {error}", index + 1, path.display());
            CommandError::message(CommandErrorKind::Failed, text)
        })?;
        match present.get(&info.name) {
            Some(object) if object.digest == info.digest || args.keep_existing => unchanged += 1,
            found => {
                over += u64::from(found.is_some());
                let object = NewObject {
                    name: info.name,
                    description: info.description,
                    headers: info.headers,
                    metadata: info.metadata,
                    chunk_len: info.options.map_or(0, |options| options.max_chunk_size),
                    digest: info.digest,
                    keeps_existing: args.keep_existing,
                };
                wanted.push((args.directory.join(DATA).join((index + 1).to_string()), object));
            }
        }
    }
    let mut stored = wanted.len() as u64;
    let what = |count| format!("{} in the store {}", counted(count, "object"), args.bucket);
    let is_harmless = over == 0 && !args.guard.is_dry();
    if is_harmless
        || args
            .guard
            .allows(invocation, &format!("Store {}, and overwrite {over} existing objects?", what(stored)))
            .await?
    {
        let (count, ended) = put_many(&store, &wanted, invocation).await;
        ended.map_err(|error| {
            error.hint(format!("the import has stored {}; another import skips them", counted(count, "object")))
        })?;
        unchanged += stored - count;
        stored = count;
    }
    let change_report = ChangeReport::new(
        "import",
        args.guard.is_dry(),
        format!("stored {}; {unchanged} already matched", what(stored)),
    )
    .with("bucket", args.bucket.clone())
    .with("stored", stored)
    .with("unchanged", unchanged);
    Ok(invocation.output.show(&change_report)?)
}
