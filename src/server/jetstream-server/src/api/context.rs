//! [`ApiContext`]: what requests need of the server.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};

use jetstream_node::Balancer;
use parking_lot::Mutex;

use super::queue::RequestQueue;
use crate::cluster::Cluster;
use crate::context::JetStreamContext;
use crate::leftovers::files::Messages;

/// The [`JetStreamContext`], to which it dereferences, with the queue of requests and the whole cluster.
#[derive(Debug)]
pub(crate) struct ApiContext {
    pub(super) me: Weak<Self>,
    streams: Arc<JetStreamContext>,
    pub(crate) requests: RequestQueue,
    cluster: Option<Arc<Cluster>>,
    /// Whether a look for lost pull requests is scheduled.
    pub(super) has_pull_review: AtomicBool,
    /// Whether a look for surveys that wait in vain is scheduled.
    pub(super) has_survey_review: AtomicBool,
    /// Only a review takes the lock, before the claims of streams.
    pub(super) balancer: Mutex<Balancer>,
    /// Whether such a review is scheduled.
    pub(super) has_balance_review: AtomicBool,
    /// The directory and the index of the orphan that is being compared, for its next page.
    pub(super) compared: Mutex<Option<(String, Messages)>>,
    /// Held while accounts open or close, and while the files of one that is not open are deleted.
    pub(crate) opening: Mutex<()>,
}

impl ApiContext {
    /// Returns a context in which no request waits.
    pub(crate) fn new(me: Weak<Self>, streams: Arc<JetStreamContext>, cluster: Option<Arc<Cluster>>) -> Self {
        let requests = RequestQueue::new(streams.queues, crate::thread_plan::api_threads());
        Self {
            me,
            requests,
            streams,
            cluster,
            has_pull_review: AtomicBool::new(false),
            has_survey_review: AtomicBool::new(false),
            balancer: Mutex::default(),
            has_balance_review: AtomicBool::new(false),
            compared: Mutex::default(),
            opening: Mutex::default(),
        }
    }

    /// What streams need of the server.
    pub(crate) fn streams(&self) -> &Arc<JetStreamContext> {
        &self.streams
    }

    /// Returns the cluster; `None` on a single server.
    pub(crate) fn cluster(&self) -> Option<&Arc<Cluster>> {
        self.cluster.as_ref()
    }
}

impl std::ops::Deref for ApiContext {
    type Target = JetStreamContext;

    fn deref(&self) -> &JetStreamContext {
        &self.streams
    }
}
