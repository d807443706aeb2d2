//! The problems of streams and their replicas.

use super::super::Rule;
use super::{Problem, problems};

problems! {
    /// Critical. A leader needs a majority of the replicas.
    NO_LEADER {
        title: "A stream or consumer has no leader",
        rule: NoLeader,
        advice: "Check that most of the replicas are online.",
        page: "guide/runbooks.md#no-leader",
    }
    /// A warning if streams of one account would pass a message to each other without end, also through mirrors and
    /// sources. Critical while messages circulate.
    LOOP {
        title: "Streams republish in a loop",
        rule: Loop,
        advice: "Change the destination, or end the loop with 'nats-rs stream edit --no-republish'. Then purge the \
                 copies.",
        page: "guide/runbooks.md#streams-republish-in-a-loop",
    }
    /// A warning from 30 s ahead. Times in a stream never go back, so its time runs a tenth slower until it is right again.
    FUTURE_MESSAGES {
        title: "A stream has messages from the future",
        rule: Clock,
        advice: "A clock is or was wrong, so reads by time are too. Check the clocks. The stream returns to the right \
                 time once it is empty, for example after a purge.",
    }
    /// Critical. This is how a user outside the system account sees an offline server.
    OFFLINE_FOLLOWER {
        title: "The server of a replica is offline",
        rule: ServerOffline,
        advice: "Start it, or check its routes if it runs.",
    }
    /// Critical if it lacks more than 1,000 entries of the Raft log, or one that is older than 5 s. A warning while it
    /// recovers.
    LAGGING_REPLICA {
        title: "A replica lags or recovers",
        rule: Replica,
        advice: "Stop no other server meanwhile. If the lag does not shrink, check the disk and network of this one.",
        page: "guide/runbooks.md#a-replica-lags",
    }
    /// Critical.
    LAGGING_META_MEMBER {
        title: "A server is not current in the meta group",
        rule: Replica,
        advice: "It catches up after a start. If this lasts, read its log.",
    }
    /// A warning.
    MOVING_STREAM {
        title: "A stream moves",
        rule: Replica,
        advice: "Wait until the new replicas are current, and stop no server until then.",
    }
    /// Critical. The stream has fewer replicas than its configuration asks for.
    MISSING_REPLICA {
        title: "A replica is missing",
        rule: Replica,
        advice: "Add a server that fits its placement, or reduce its replicas.",
    }
    /// Critical. A replica has caught up, but its count of messages or its sequences differ from the leader's.
    DIVERGED {
        title: "Replicas differ",
        rule: Diverged,
        advice: "A user of its account can compare the replicas with 'nats-rs stream check --hash'.",
    }
    /// A warning.
    LOST_MESSAGES {
        title: "Disk damage has taken messages",
        rule: LostMessages,
        advice: "Check the disk. Only a backup or the publishers can bring the messages back.",
        page: "guide/runbooks.md#a-log-or-store-is-damaged",
    }
    /// A warning. The stream cannot read messages, or the files of its consumers or sources are damaged.
    STORE_FAULT {
        title: "The files of a stream have a fault",
        rule: LostMessages,
        advice: "Check the disk and the log of its server.",
        page: "topics/disks.md#other-faults",
    }
    /// A warning.
    ORPHANS {
        title: "A server has orphans",
        rule: Orphan,
        advice: "These streams are on its disk, but unknown to the cluster. Compare them, then adopt or remove them.",
        page: "topics/cluster-recovery.md#orphans",
    }
    /// It has at least 100, or they would cause at least 20 findings. One finding replaces theirs.
    UNUSED_CONSUMERS {
        title: "A stream has many consumers without a client",
        rule: Leak,
        advice: "If an application leaks them, let it reuse a name or set an inactive_threshold, and delete them with \
                 'nats-rs consumer rm'. Otherwise, start their clients.",
        page: "guide/runbooks.md#consumers-or-subscriptions-leak",
    }
    /// A notice if it has at least 100, and their number [grows steadily](#steady-growth).
    CONSUMER_LEAK {
        title: "A stream keeps getting more consumers",
        rule: Leak,
        advice: "If an application leaks them, let it reuse a name, or stop and delete each one when it is done.",
        page: "guide/runbooks.md#consumers-or-subscriptions-leak",
    }
    /// A warning from 90 % of its messages or bytes, if it has `discard: new`.
    FULL_STREAM {
        title: "A stream will soon reject messages",
        rule: Limit,
        advice: "Consume or purge its messages, or raise its limits.",
    }
    /// A warning from 90 %.
    STREAM_CONSUMERS {
        title: "A stream is near its limit of consumers",
        rule: Limit,
        advice: "Delete unused ones, or raise the limit.",
    }
    /// Critical if it reports an error, or its origin has not responded for 30 s.
    SILENT_UPSTREAM {
        title: "A mirror or source receives nothing",
        rule: Upstream,
        advice: "Check that the other stream exists, has a leader, and can be reached from this account.",
    }
    /// A warning.
    UNMATCHED_UPSTREAM {
        title: "The filter of a mirror or source matches nothing",
        rule: Upstream,
        advice: "No new message passes it. Correct a source with 'nats-rs stream edit --source'; create a mirror \
                 again.",
    }
    /// A notice. It has interest retention and no matching consumer, or a `max_age` or `max_bytes` so low that it is empty.
    KEEPS_NOTHING {
        title: "A stream keeps none of its messages",
        rule: SetUp,
        cause: "keeps_nothing",
        advice: "Its publishers still receive acknowledgements. Unless that is intended, add a consumer or change the \
                 stream.",
    }
    /// A notice. A service is a client that has published to a subject that starts with `_`, such as an inbox. This check
    /// needs nats-rs and the system account.
    CAPTURES_REQUESTS {
        title: "A stream captures the requests of a service",
        rule: SetUp,
        cause: "captures_requests",
        advice: "A requester can take the stream's acknowledgement for the response. Narrow the stream's subjects, or \
                 set no_ack.",
    }
    /// A notice.
    UNCOMPARED_SERVICES {
        title: "An account has too many services to check",
        rule: SetUp,
        cause: "uncompared_services",
        advice: "Check that no stream stores the requests of a service.",
    }
    /// A notice.
    TWO_REPLICAS {
        title: "A stream has two replicas",
        rule: SetUp,
        cause: "two_replicas",
        advice: "A quorum needs both, so such a stream stops with either server. Use 'nats-rs stream edit --replicas \
                 3'.",
    }
    /// A notice.
    STORED_TWICE {
        title: "A leafnode and its hub store the same subject",
        rule: SetUp,
        cause: "stored_twice",
        advice: "Unless permissions keep it apart, each message is stored twice, and its publisher takes the first of \
                 two acknowledgements. Let the hub source the stream of the leafnode instead.",
        page: "topics/clustering.md#streams-across-an-outage",
    }
    /// A notice. Only a user of its account gets it, for buckets with at least 1,000 messages.
    DELETE_MARKERS {
        title: "A bucket consists mostly of delete markers",
        rule: SetUp,
        cause: "delete_markers",
        advice: "Each listing of its keys and each new watcher reads them. Remove them regularly.",
    }
    /// A notice. Only a user of its account gets it, for uploads without a new chunk for 5 minutes. With more than 2,000
    /// objects, the whole store must have been idle that long.
    ORPHANED_CHUNKS {
        title: "An object store has orphaned chunks",
        rule: SetUp,
        cause: "orphaned_chunks",
        advice: "Uploads that were interrupted leave them, and they take space until they are purged.",
    }
    /// A notice for an hour, if the servers have `keep_deleted`. It omits a stream that was less than a minute old and had
    /// neither messages nor consumers, because a failed creation leaves one.
    DELETED_STREAM {
        title: "A stream was deleted",
        rule: Deleted,
        advice: "The log names who did it. If it was a mistake, a user of its account can run 'nats-rs stream \
                 undelete'.",
        page: "guide/runbooks.md#a-stream-was-deleted",
    }
}
