//! The problems of consumers.

use super::super::Rule;
use super::{Problem, problems};

const FAILING_CLIENTS: &str =
    "Its clients fail on the messages in 'nats-rs consumer pending'; --max-deliver limits the attempts.";
const REDRIVE: &str = "Their header Nats-Dead-Reason has the cause. Repair the clients, then send them again with \
                       'nats-rs stream redrive'.";

problems! {
    /// A warning if messages wait, and otherwise a notice.
    PAUSED {
        title: "A consumer is paused",
        rule: Consumer,
        cause: "paused",
        advice: "Resume it with 'nats-rs consumer resume'.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s. A worker that polls causes no finding while it keeps
    /// its interval. Until the consumer's leader knows that interval, the warning waits for up to 150 s.
    NO_PULL_REQUESTS {
        title: "No client pulls",
        rule: Consumer,
        cause: "no_pull_requests",
        advice: "Start its clients, or delete it if it is unused.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s.
    NO_SUBSCRIBER {
        title: "No client subscribes",
        rule: Consumer,
        cause: "no_subscriber",
        advice: "Start its clients, or delete it if it is unused. Only subscribers in the queue group of its \
                 deliver_group count.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s. The finding has the error.
    PULLS_REFUSED {
        title: "A consumer refuses pull requests",
        rule: Consumer,
        cause: "pulls_refused",
        advice: "Correct the requests of its workers, or its limits with 'nats-rs consumer edit'.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s. It is a warning after 2 s if the messages are
    /// delivered again and again, and no warning while their first `ack_wait` runs.
    MAX_ACK_PENDING {
        title: "A consumer has reached `max_ack_pending`",
        rule: Consumer,
        cause: "max_ack_pending",
        advice: "Check that its clients acknowledge messages, or raise --max-pending with 'nats-rs consumer edit'. A \
                 message also counts during the delay of a NAK.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A warning if other messages wait, and otherwise a notice.
    DELAYED_NAKS {
        title: "Delayed NAKs stall a consumer",
        rule: Consumer,
        cause: "delayed_naks",
        advice: "Delayed messages count as unacknowledged, so new ones wait too. Raise --max-pending with 'nats-rs \
                 consumer edit', or use shorter delays.",
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s. There is no finding while a worker reports that it is
    /// in progress.
    REDELIVERING {
        title: "A consumer only redelivers",
        rule: Consumer,
        cause: "redelivering",
        advice: FAILING_CLIENTS,
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A notice after 2 s without progress, and a warning after 30 s.
    BACKOFF {
        title: "A consumer only waits for its backoff",
        rule: Consumer,
        cause: "backoff",
        advice: FAILING_CLIENTS,
        page: "guide/runbooks.md#a-consumer-is-stuck",
    }
    /// A warning.
    FILTER_MATCHES_NOTHING {
        title: "A filter is outside the stream's subjects",
        rule: Consumer,
        cause: "filter_matches_nothing",
        advice: "Correct the filter with 'nats-rs consumer edit --filter'.",
    }
    /// A notice. The application may have kept its position from an earlier stream of the same name.
    STARTS_LATER {
        title: "A consumer starts beyond the end of its stream",
        rule: Consumer,
        cause: "starts_later",
        advice: "Create it again with an earlier start, if that is not intended.",
    }
    /// With order by key, a message is delivered again and again. A warning if later messages of its key wait, and
    /// otherwise a notice.
    STUCK_KEY {
        title: "A key is stuck",
        rule: Consumer,
        cause: "stuck_key",
        advice: "The key continues when that message is acknowledged, terminated or deleted, or exceeds \
                 --max-deliver.",
        page: "topics/order-by-key.md#find-a-stuck-key",
    }
    /// A warning as soon as storing one has failed.
    DEAD_LETTERS_WAIT {
        title: "Dead letters cannot be stored",
        rule: Consumer,
        cause: "dead_letters_wait",
        advice: "Create the stream for its $DLQ subjects, or give that room and a leader; nothing is lost meanwhile.",
        page: "topics/dead-letters.md#when-the-target-fails",
    }
    /// A notice if its settings can lose or refuse them.
    UNFIT_TARGET {
        title: "The stream for dead letters is unsuitable",
        rule: Consumer,
        advice: "Change that stream, unless this is intended.",
        page: "topics/dead-letters.md#the-target-stream",
    }
    /// A notice while no dead letter waits.
    NO_TARGET {
        title: "The stream for dead letters is missing",
        rule: Consumer,
        advice: "Create one in the same account and domain. Dead letters wait in the consumer until then.",
        page: "topics/dead-letters.md#the-target-stream",
    }
    /// A notice if its next message has waited for 30 s and its backlog grows. A warning once that message has waited for 5
    /// minutes.
    FALLS_BEHIND {
        title: "A consumer falls behind",
        rule: Consumer,
        cause: "falls_behind",
        advice: "Add workers or make them faster. If they are idle, raise --max-pending with 'nats-rs consumer edit'.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// A work queue has messages that no filter matches, or that have exceeded `max_deliver`. A notice, and for the system
    /// account a warning after 5 minutes if the queue has any consumer.
    NEVER_TAKEN {
        title: "No consumer will take some jobs",
        rule: Consumer,
        cause: "never_taken",
        advice: "Add a consumer for their subjects.",
    }
    /// A notice after 5 deliveries, also while other messages flow. A warning after 10 if the consumer has no
    /// `max_deliver`.
    POISON_MESSAGE {
        title: "One message fails again and again",
        rule: Consumer,
        cause: "poison_message",
        advice: "Let its clients terminate a message that they cannot process, or limit the attempts with 'nats-rs \
                 consumer edit --max-deliver'.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// A warning for five minutes after the latest event, and a notice for an hour.
    LOSES_MESSAGES {
        title: "A consumer loses messages to the stream's limits",
        rule: Consumer,
        cause: "loses_messages",
        advice: "Add workers or make them faster, or raise the limit with 'nats-rs stream edit'. With interest or \
                 work retention and --discard new, a full stream rejects publishers instead.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// A warning for five minutes after the latest event, and a notice for an hour.
    LATE_ACKS {
        title: "Acknowledgements come too late",
        rule: Consumer,
        cause: "late_acks",
        advice: "Overdue messages are delivered again, so work is done twice. Raise the time with 'nats-rs consumer \
                 edit --wait', fetch smaller batches, or let the clients report that they are in progress.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// A notice, because some applications retry by NAK on purpose.
    REPEATS {
        title: "Many messages are delivered more than once",
        rule: Consumer,
        cause: "repeats",
        advice: "Its clients reject messages, do not acknowledge them, or work for longer than its ack_wait, which \
                 'nats-rs consumer edit --wait' raises.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// They have exceeded `max_deliver`, and are no dead letters. A warning for five minutes after the latest event, and a
    /// notice for an hour.
    GAVE_UP {
        title: "A consumer has given up on messages",
        rule: Consumer,
        cause: "gave_up",
        advice: "Find out why its clients fail. 'nats-rs consumer edit --dead-letter max_deliver' keeps such \
                 messages.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// At least 10, and more than half of the last 64. A warning for five minutes after the latest event, and a notice for
    /// an hour.
    TERMINATES {
        title: "The clients of a consumer terminate most messages",
        rule: Consumer,
        cause: "terminates",
        advice: "A terminated message is not delivered again, and a work queue deletes it. Find out why the clients \
                 reject them. 'nats-rs consumer edit --dead-letter term' keeps such messages.",
        page: "guide/runbooks.md#a-consumer-loses-or-repeats-messages",
    }
    /// A warning for five minutes after the latest event, and a notice for an hour.
    STORED_DEAD_LETTERS {
        title: "A consumer has stored dead letters",
        rule: Consumer,
        cause: "stored_dead_letters",
        advice: REDRIVE,
        page: "topics/dead-letters.md#redrive",
    }
    /// The same, if no consumer reports them any more.
    NEW_DEAD_LETTERS {
        title: "A stream has new dead letters",
        rule: Consumer,
        advice: REDRIVE,
        page: "topics/dead-letters.md#redrive",
    }
    /// At least two updates, less than an hour apart, have each undone the one before. A warning for five minutes after the
    /// latest event, and a notice for an hour.
    KEEPS_CHANGING {
        title: "A consumer alternates between two configurations",
        rule: Consumer,
        cause: "keeps_changing",
        advice: "Two deployments define it differently. Give them the same settings, or a consumer each.",
    }
    /// A notice from twice within an hour.
    RECREATED {
        title: "A consumer is deleted and created again",
        rule: Consumer,
        cause: "recreated",
        advice: "It loses its position each time, and repeats or skips messages. Let the application update it at a \
                 start instead.",
    }
    /// A warning if the server lacks order by key, dead letters or NAK backoff, or if the key in the metadata is mistyped.
    SWITCH_IGNORED {
        title: "A server ignores the metadata of a consumer",
        rule: Consumer,
        cause: "switch_ignored",
        advice: "This needs a current nats-rs as the server.",
    }
}
