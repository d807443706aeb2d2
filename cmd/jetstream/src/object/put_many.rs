//! Stores many files. Each takes several round trips and syncs, so small ones are stored at the same time.

use std::path::PathBuf;

use client::{NewObject, ObjectStore};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::listed;
use futures_util::future::join_all;

use super::put::{put_error, upload_file};

const FILES_AT_ONCE_MAX: usize = 64;
/// With more bytes, the requests of one file would time out behind the others on a slow line. A larger file goes alone.
const BYTES_AT_ONCE_MAX: u64 = 128 * 1024;

/// Returns how many files are stored, and the first error. The objects appear in the order of the files.
///
/// An object that keeps an existing one is not counted.
pub(super) async fn put_many(
    store: &ObjectStore,
    mut files: &[(PathBuf, NewObject)],
    invocation: &Invocation,
) -> (u64, Result<(), CommandError>) {
    let mut stored = 0;
    while !files.is_empty() {
        let group;
        (group, files) = files.split_at(group_len(files));
        let has_progress = group.len() == 1;
        let uploads = group.iter().map(|(path, object)| upload_file(store, object, path, has_progress, invocation));
        let mut commits = Vec::new();
        let mut failed_upload = None;
        for ((_, object), uploaded) in group.iter().zip(join_all(uploads).await) {
            match uploaded {
                Ok(uploaded) => commits.push(async move { (object, uploaded.commit().await) }),
                Err(error) if is_kept(object, &error) => {}
                Err(error) => {
                    failed_upload = Some((&object.name, error));
                    break;
                }
            }
        }
        let mut failed = Vec::new();
        for (object, committed) in join_all(commits).await {
            match committed {
                Ok(_) => stored += 1,
                Err(error) if is_kept(object, &error) => {}
                Err(error) => failed.push((&object.name, error)),
            }
        }
        failed.extend(failed_upload);
        let names = listed(failed.iter().map(|(name, _)| name));
        if let Some((_, error)) = failed.into_iter().next() {
            return (stored, Err(put_error(error).hint(format!("these uploads have failed: {names}"))));
        }
    }
    (stored, Ok(()))
}

fn is_kept(object: &NewObject, error: &client::Error) -> bool {
    object.keeps_existing && matches!(error, client::Error::ObjectChanged { .. })
}

/// Returns how many of the first files are stored together.
fn group_len(files: &[(PathBuf, NewObject)]) -> usize {
    let mut bytes = 0_u64;
    let fitting = files.iter().take(FILES_AT_ONCE_MAX).take_while(|(path, _)| {
        bytes = bytes.saturating_add(std::fs::metadata(path).map_or(u64::MAX, |metadata| metadata.len()));
        bytes <= BYTES_AT_ONCE_MAX
    });
    fitting.count().max(1)
}
