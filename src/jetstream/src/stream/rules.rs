//! [`Rules`]: what the configuration of a stream says about each message.

use std::borrow::Cow;

use jetstream_api::StreamConfig;
use subject::SubjectTransform;

use super::message::Message;
use crate::environment::StreamContext;

/// What is made of the configuration once, for every message.
#[derive(Debug, Default)]
pub(super) struct Rules {
    transform: Option<Box<SubjectTransform>>,
    pub(super) republish: Option<Box<SubjectTransform>>,
}

impl Rules {
    pub(super) fn new(config: &StreamConfig) -> Self {
        // Both were checked with the configuration; what does not parse after all changes nothing.
        let transform = |source: &str, destination: &str| SubjectTransform::new(source, destination).ok().map(Box::new);
        Self {
            transform: config.subject_transform.as_ref().and_then(|rule| transform(&rule.src, &rule.dest)),
            republish: config.republish.as_ref().and_then(|rule| transform(&rule.src, &rule.dest)),
        }
    }

    /// Applies the stream's transform; a subject that it doesn't match stays.
    #[inline]
    pub(super) fn transform_subject(&self, message: &mut Message<'_>, context: &mut StreamContext<'_>) {
        let Some(transform) = &self.transform else { return };
        let mut subject = Vec::new();
        let mut random = || context.rng.next_u64();
        if transform.match_into(&message.subject, &mut subject, &mut random).is_ok() {
            message.subject = Cow::Owned(subject);
        }
    }
}

/// Whether messages may replace others.
#[inline]
pub(super) fn may_roll_up(config: &StreamConfig) -> bool {
    config.allow_rollup_hdrs && !config.deny_purge
}

pub(super) fn limits_of(config: &StreamConfig) -> store::Limits {
    store::Limits {
        msgs_max: config.msgs_max(),
        bytes_max: config.bytes_max(),
        msgs_per_subject_max: config.msgs_per_subject_max(),
        age_max: config.max_age.positive(),
        refuses_new: config.discard == jetstream_api::DiscardPolicy::New,
        refuses_new_per_subject: config.discard_new_per_subject,
    }
}
