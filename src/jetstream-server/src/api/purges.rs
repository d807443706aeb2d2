//! Purges of whole streams that follow each other in the queue of a single server.
//!
//! Each waits for several syncs in series under the claim of its stream. The API threads are few, so each of these purges gets a
//! thread of its own. A request leaves the queue only if it starts at once, as if there were more API threads.

use std::convert::Infallible;
use std::sync::atomic::{AtomicU16, Ordering};

use clock::Rng;
use disk::{Disk, RealDisk};
use jetstream_api::api_subjects::{ApiRequest, StreamVerb};
use jetstream_api::request::check_empty;
use server_core::Batch;
use threads::fault;

use super::answer::Answer;
use super::call::{Call, Deferred};
use super::stream;
use crate::thread_plan::{API_BATCH, PURGE_BATCH, PURGE_THREADS_MAX, api_threads};

/// `STREAM.PURGE`, side by side with those of other streams that follow it.
pub(super) fn purge(call: &mut Call<'_>, name: &str) -> Option<Answer> {
    if check_empty(call.body()).is_err() {
        return stream::purge(call, name);
    }
    // Each purge opens a few files, and other streams need their part of the reserve.
    let purges_max =
        (RealDisk.open_files().reserve() / 8).min(usize::from(PURGE_THREADS_MAX)) / usize::from(api_threads() - 1);
    let mut purges = vec![(call.defer(), name.to_owned())];
    while purges.len() < purges_max {
        let following = purges[0].0.take_following(|request, body| {
            let ApiRequest::Stream(StreamVerb::Purge, other) = request else { return None };
            let is_new = purges.iter().all(|(_, taken)| taken.as_str() != other);
            (is_new && check_empty(body).is_ok()).then(|| other.to_owned())
        });
        let Some(following) = following else { break };
        purges.push(following);
    }
    if purges.len() == 1 {
        return stream::purge(call, name);
    }
    let clock = call.api.clock();
    let next_thread = AtomicU16::new(PURGE_BATCH - (API_BATCH - call.batch.thread()) * PURGE_THREADS_MAX);
    let run = |(request, name): &(Deferred, String)| {
        let mut batch = Batch::new(next_thread.fetch_sub(1, Ordering::Relaxed), Rng::from_system());
        batch.begin(clock.now());
        let handled = fault::catch(|| {
            request.resume(&mut batch, |call| stream::purge(call, name));
            batch.flush();
        });
        if let Err(fault) = handled {
            fault.report("a request to JetStream stays unanswered");
            batch.recover();
        }
    };
    let Ok(()) = disk::work_in_order(purges.len(), &purges, run, Ok::<(), Infallible>);
    None
}
