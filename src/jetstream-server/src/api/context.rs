//! [`ApiContext`]: what requests need of the server.

use std::sync::Arc;

use super::queue::RequestQueue;
use crate::cluster::Cluster;
use crate::context::JetStreamContext;

/// The [`JetStreamContext`], to which it dereferences, with the queue of requests and the whole cluster.
#[derive(Debug)]
pub(crate) struct ApiContext {
    streams: Arc<JetStreamContext>,
    pub(crate) requests: RequestQueue,
    cluster: Option<Arc<Cluster>>,
}

impl ApiContext {
    /// Returns a context in which no request waits.
    pub(crate) fn new(streams: Arc<JetStreamContext>, cluster: Option<Arc<Cluster>>) -> Self {
        Self { requests: RequestQueue::new(streams.queues), streams, cluster }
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
