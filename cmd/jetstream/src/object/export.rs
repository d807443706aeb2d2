//! `nats-rs object export`.
//!
//! A directory with `objects.jsonl`, a line for each object, and its bytes in `data/`, numbered by line from 1 on, because
//! names of objects need not be names of files.

use std::io::Write;
use std::path::PathBuf;

use client::ObjectStore;
use cmd_base::change_report::ChangeReport;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile, private_directory};
use cmd_base::quantity;

use super::get::get_file;

/// The list of objects in an export.
pub(super) const LIST: &str = "objects.jsonl";
/// The folder of their bytes.
pub(super) const DATA: &str = "data";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Directory to write; must be empty or not exist
    directory: PathBuf,
}

/// Writes all objects but links.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let is_taken = std::fs::read_dir(&args.directory).is_ok_and(|mut entries| entries.next().is_some());
    if is_taken {
        let text = format!("{} is not empty", args.directory.display());
        return Err(CommandError::message(CommandErrorKind::Refused, text));
    }
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    let failed = |error: std::io::Error| CommandError::unwritable(&args.directory, &error);
    std::fs::create_dir_all(&args.directory).map_err(failed)?;
    // A failure leaves the directory empty, so that the command can be repeated.
    let draft = private_directory(&args.directory).map_err(failed)?;
    let data = draft.path().join(DATA);
    std::fs::create_dir(&data).map_err(failed)?;
    let mut list = Vec::new();
    let mut count = 0_u64;
    let mut bytes = 0_u64;
    for info in store.list().await? {
        if info.options.as_ref().is_some_and(|options| options.link.is_some()) {
            incomplete::warn(&format!("skipped {}, which is a link", info.name));
            continue;
        }
        let got = match get_file(&store, &info.name, &data.join((count + 1).to_string()), true, invocation).await? {
            Err(client::Error::ObjectUnknown { .. }) => {
                invocation.remark(&format!("skipped {}, which was deleted meanwhile", info.name));
                continue;
            }
            got => got?,
        };
        count += 1;
        bytes += got.size;
        serde_json::to_writer(&mut list, &got).map_err(std::io::Error::other)?;
        list.push(b'\n');
    }
    let write = || {
        let mut file = LocalFile::create_new(&args.directory.join(LIST), Access::Usual)?;
        file.write_all(&list)?;
        std::fs::rename(&data, args.directory.join(DATA))?;
        file.finish()
    };
    write().map_err(failed)?;
    let what = format!(
        "wrote {} of {} to {}",
        quantity::counted(count, "object"),
        quantity::bytes(bytes),
        args.directory.display()
    );
    let change_report = ChangeReport::new("export", false, what)
        .with("bucket", args.bucket.clone())
        .with("objects", count)
        .with("bytes", bytes);
    Ok(invocation.output.show(&change_report)?)
}
