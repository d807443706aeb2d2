//! The role of a runner, for the checks of the simulation. The program is built without this feature.

use jetstream::Stream;

use super::{Role, StreamRunner};

impl StreamRunner {
    /// Returns its replica.
    pub fn replica(&self) -> Option<&jetstream_replica::StreamReplica> {
        if let Role::Replicated(replicated) = &self.role { Some(&replicated.replica) } else { None }
    }

    /// Returns the stream that its replica leads.
    pub fn led_stream(&mut self) -> Option<&mut Stream> {
        if let Role::Replicated(replicated) = &mut self.role { replicated.replica.led_stream() } else { None }
    }

    /// Returns its standalone stream.
    pub fn standalone(&mut self) -> Option<&mut Stream> {
        if let Role::Standalone(standalone) = &mut self.role { Some(&mut standalone.stream) } else { None }
    }
}
