//! `nats-rs object get`.

use std::path::{Path, PathBuf};

use client::ObjectStore;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use jetstream_api::object_store::ObjectInfo;

use super::info::ObjectView;
use super::put::{Blocking, ProgressFlags};

/// How many versions of an object are tried, if each is replaced while it is read.
pub(super) const VERSIONS_MAX: usize = 5;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    /// Name of the object
    object: String,
    /// File to write; -: standard output; default: the last part of the object's name
    #[arg(short = 'O', long, value_name = "FILE")]
    output_file: Option<PathBuf>,
    /// Overwrite an existing file without confirmation, like --yes
    #[arg(short, long)]
    force: bool,
    #[command(flatten)]
    progress: ProgressFlags,
}

/// Fetches an object; the file has its name once its digest was found right.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    if args.output_file.as_ref().is_some_and(|path| is_standard_output(path)) {
        let mut out = Blocking(std::io::stdout());
        store.get(&args.object, &mut out, |_| {}).await?;
        return Ok(());
    }
    let path = match &args.output_file {
        Some(path) => path.clone(),
        None => PathBuf::from(Path::new(&args.object).file_name().unwrap_or_default()),
    };
    if path.as_os_str().is_empty() {
        return Err(
            CommandError::usage("the object's name is not a valid file name").hint("name the output file with -O")
        );
    }
    if path.is_file() && !args.force {
        invocation.confirm(&format!("Overwrite the file {}?", path.display())).await?;
    }
    let info = get_file(&store, &args.object, &path, args.progress.is_wanted(), invocation).await??;
    invocation.remark(&format!("Wrote {} to {}", cmd_base::quantity::bytes(info.size), path.display()));
    Ok(invocation.output.show(&ObjectView(info))?)
}

/// The report must not follow the object's bytes there.
fn is_standard_output(path: &Path) -> bool {
    ["-", "/dev/stdout", "/dev/fd/1"].into_iter().any(|name| path.as_os_str() == name)
}

/// Writes an object beside its place, and moves it there when it is complete and right.
///
/// The outer error is that of the file, and the inner one that of the store.
pub(super) async fn get_file(
    store: &ObjectStore,
    object: &str,
    path: &Path,
    is_wanted: bool,
    invocation: &Invocation,
) -> Result<Result<ObjectInfo, client::Error>, CommandError> {
    let failed = |error| CommandError::unwritable(path, &error);
    let mut versions = 1;
    loop {
        let mut file = LocalFile::replace(path, Access::Usual).map_err(failed)?;
        let len = store.object(object).await?.map_or(0, |info| info.size);
        let progress = invocation.progress(is_wanted);
        let bar = progress.byte_bar("get", len);
        let got = store.get(object, &mut Blocking(&mut file), |bytes| bar.inc(bytes)).await;
        progress.clear();
        match got {
            Ok(info) => return file.finish().map(|()| Ok(info)).map_err(failed),
            Err(client::Error::Output { source }) => return Err(failed(source)),
            Err(client::Error::ObjectChanged { .. }) if !file.is_direct() && versions < VERSIONS_MAX => versions += 1,
            Err(error) => return Ok(Err(error)),
        }
        invocation.remark(&format!("{object} has changed during the download; starting again"));
    }
}
