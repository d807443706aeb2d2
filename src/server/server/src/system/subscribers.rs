//! How many clients listen to a subject.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Moment;
use server_core::{AccountState, InternalMessage, Matches, Share, Subscription, SubscriptionRef};

/// Counts the subscriptions of clients in an account that `subject` reaches, or, if it has wildcards, that lie within
/// it; those of one queue group only if it is given.
pub(super) fn count_subscribers(account: &AccountState, subject: &str, queue: Option<&str>) -> u64 {
    let counts = |subscription: &Subscription| {
        subscription.connection().is_some() && queue.is_none_or(|queue| subscription.queue() == Some(queue))
    };
    let count = if subject::subject::is_literal(subject) {
        let mut matches = Matches::default();
        account.interest.matches(subject.as_bytes(), &mut matches);
        let members = matches.queues.iter().flat_map(|group| &group.members);
        matches.plain.iter().chain(members).filter(|subscription| counts(subscription)).count()
    } else {
        let is_within = |subscription: &SubscriptionRef| {
            subject::overlap::is_subset(subscription.subject(), subject) && counts(subscription)
        };
        account.interest.collect(is_within).len()
    };
    u64::try_from(count).unwrap_or(u64::MAX)
}

/// What `$SYS.DEBUG.SUBSCRIBERS` is asked: a subject and perhaps a queue group, with a blank between them.
pub(super) fn parse_question(payload: &[u8]) -> (String, Option<String>) {
    let text = String::from_utf8_lossy(payload);
    let mut words = text.trim().split(' ');
    (words.next().unwrap_or_default().to_owned(), words.next().map(str::to_owned))
}

/// How long other servers may take to send their counts.
const COUNT_WAIT: Duration = Duration::from_millis(500);

/// Requests that wait for the counts of other servers. Each keeps its share of the queue of requests, which bounds them.
#[derive(Debug, Default)]
pub(super) struct OpenCounts {
    by_inbox: BTreeMap<String, OpenCount>,
    deadlines: BTreeSet<(Moment, String)>,
}

#[derive(Debug)]
struct OpenCount {
    asked: InternalMessage,
    _share: Option<Share>,
    sum: u64,
    missing: usize,
    due: Moment,
}

impl OpenCounts {
    pub(super) fn begin(
        &mut self,
        inbox: String,
        asked: &InternalMessage,
        share: Option<Share>,
        sum: u64,
        missing: usize,
        now: Moment,
    ) {
        let due = now + COUNT_WAIT;
        self.deadlines.insert((due, inbox.clone()));
        self.by_inbox.insert(inbox, OpenCount { asked: asked.clone(), _share: share, sum, missing, due });
    }

    pub(super) fn add(&mut self, inbox: &str, count: u64, now: Moment) {
        let Some(open) = self.by_inbox.get_mut(inbox) else { return };
        open.sum = open.sum.saturating_add(count);
        open.missing = open.missing.saturating_sub(1);
        if open.missing == 0 {
            self.deadlines.remove(&(open.due, inbox.to_owned()));
            self.deadlines.insert((now, inbox.to_owned()));
            open.due = now;
        }
    }

    pub(super) fn due(&self) -> Option<Moment> {
        self.deadlines.first().map(|(due, _)| *due)
    }

    /// The requests that are complete or overdue, with their sums.
    pub(super) fn take_due(&mut self, now: Moment) -> Vec<(InternalMessage, u64)> {
        let mut ended = Vec::new();
        while self.due().is_some_and(|due| due <= now)
            && let Some((_, inbox)) = self.deadlines.pop_first()
        {
            ended.extend(self.by_inbox.remove(&inbox).map(|open| (open.asked, open.sum)));
        }
        ended
    }
}

#[cfg(test)]
mod tests {
    use super::parse_question;

    #[test]
    fn a_question_has_a_subject_and_perhaps_a_queue() {
        assert_eq!(parse_question(b" foo.* \n"), ("foo.*".to_owned(), None));
        assert_eq!(parse_question(b"foo workers"), ("foo".to_owned(), Some("workers".to_owned())));
        assert_eq!(parse_question(b""), (String::new(), None));
    }
}
