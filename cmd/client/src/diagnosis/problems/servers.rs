//! The problems of servers, their connections and their accounts.

use super::super::Rule;
use super::{Problem, problems};

problems! {
    /// Critical. The other JetStream servers see it as offline, or it does not respond within 1.5 s although its routes are
    /// open.
    OFFLINE_SERVER {
        title: "A server is offline",
        rule: ServerOffline,
        advice: "Start it. If it is lost for good, remove it with 'nats-rs meta peer-remove'.",
        page: "topics/cluster-recovery.md#one-server-fails",
    }
    /// Critical, and only with `--expect`. Nothing else shows that a leafnode has disconnected from its hub, so count the
    /// leafnodes too.
    MISSING_SERVERS {
        title: "Fewer servers respond than expected",
        rule: ServerOffline,
        advice: "Start the missing servers.",
    }
    /// Critical. A new cluster starts when all servers in its routes are connected.
    NOT_BOOTSTRAPPED {
        title: "A new cluster waits for servers",
        rule: MetaLeader,
        advice: "Start these servers, correct the routes, or bootstrap without them.",
    }
    /// Critical. No stream can be created, changed or deleted.
    NO_META_QUORUM {
        title: "The meta group has lost its quorum",
        rule: MetaLeader,
        advice: "Start the offline servers. Only if they are lost for good, rescue the meta group.",
        page: "guide/runbooks.md#no-leader",
    }
    /// Critical. Enough servers respond, but they have elected no leader.
    NO_META_LEADER {
        title: "The meta group has no leader",
        rule: MetaLeader,
        advice: "An election takes a few seconds. If this lasts, check that most servers run and reach each other.",
        page: "guide/runbooks.md#no-leader",
    }
    /// Critical.
    DISPUTED_META_LEADER {
        title: "Servers disagree about the meta leader",
        rule: MetaLeader,
        advice: "Check the routes between them.",
    }
    /// A warning if less than a tenth of the disk is free, and less than 4 GiB. Critical below both a twentieth and 1 GiB,
    /// where a server of a cluster rejects messages.
    FULL_DISK {
        title: "A disk is nearly full",
        rule: Disk,
        advice: "Purge streams or give them limits, or add space.",
        page: "guide/runbooks.md#a-disk-fills",
    }
    /// A warning if [steady growth](#steady-growth) fills the disk or `max_file_store` within 10 minutes, or within 6 hours
    /// once half is used.
    FILLING_STORAGE {
        title: "The storage will soon be full",
        rule: Disk,
        advice: "Give limits to the streams that grow, or add space.",
        page: "guide/runbooks.md#a-disk-fills",
    }
    /// A warning if less than a tenth of the inodes are free, and fewer than 100,000. Critical below 20.
    INODES {
        title: "A disk runs out of inodes",
        rule: Disk,
        advice: "Each stream, consumer and block needs files. Delete unused ones or other files on that disk; 'df -i' \
                 there shows the result.",
    }
    /// A warning. The streams are on a volume, but the Raft log and the positions of consumers are not.
    STATE_OUTSIDE_VOLUME {
        title: "The state of a server is outside its volume",
        rule: Disk,
        cause: "state_outside_volume",
        advice: "A new container would lose them, and with them replicated streams. Before you replace it, stop the \
                 server, and run 'nats-rs store move-state' there with its store_dir.",
        page: "topics/disks.md#a-volume-at-store_dirjetstream",
    }
    /// A warning from 90 % of `max_file_store` or `max_memory_store`, and critical from 99 %.
    STORAGE_LIMIT {
        title: "A server is near its storage limit",
        rule: StorageLimit,
        advice: "Purge streams or give them limits, or raise this limit.",
        page: "guide/runbooks.md#a-disk-fills",
    }
    /// Critical. In the last ten minutes, a stream that was behind has dropped messages instead of storing them.
    DROPPED_MESSAGES {
        title: "A stream has dropped messages",
        rule: StorageLimit,
        cause: "memory_budget",
        advice: "For memory_exhausted, give the server more memory. Otherwise, check the disks and the replicas.",
        page: "guide/sizing.md#when-a-stream-is-behind",
    }
    /// A warning if streams in memory and indexes take 90 % of what they may, which is four fifths of the memory budget.
    SHORT_MEMORY {
        title: "A server is short of memory",
        rule: StorageLimit,
        cause: "memory_budget",
        advice: "Reduce the largest of these uses, or give the server more memory.",
        page: "guide/sizing.md#the-memory-budget",
    }
    /// A notice. In the last minute, publishers have waited for a stream, or consumers for their clients.
    SLOWED_CLIENTS {
        title: "A server has slowed publishers",
        rule: StorageLimit,
        cause: "memory_budget",
        advice: "Publishers wait for the disk, and consumers for clients that do not read. No action is needed unless \
                 publishers time out.",
        page: "guide/sizing.md#when-a-stream-is-behind",
    }
    /// A warning if its responses are at least 40 ms later than usual for more than 60 % of the time between the two
    /// queries, or if most of its recent timers were more than 25 ms late.
    SLOW_SERVER {
        title: "A server responds slowly",
        rule: SlowServer,
        advice: "Check its machine for CPU limits, swapping and other load. Move its leaders away meanwhile.",
        page: "guide/runbooks.md#a-server-is-slow",
    }
    /// A warning if most syncs of the last 5 to 10 s took more than 0.1 s, or the last sync of the Raft log more than 0.5
    /// s.
    SLOW_DISK {
        title: "A disk is slow",
        rule: SlowServer,
        advice: "Reduce the load on the disk, or replace it.",
        page: "guide/runbooks.md#a-server-is-slow",
    }
    /// A warning if most recent writes took more than 0.5 s to reach a majority of their replicas.
    SLOW_COMMITS {
        title: "Commits are slow",
        rule: SlowServer,
        advice: "Publishers wait for them. Check the disks of the replicas, and the network between them.",
        page: "guide/runbooks.md#a-server-is-slow",
    }
    /// A warning above 90 % of all its cores together.
    CPU {
        title: "A server is short of CPU",
        rule: Cpu,
        advice: "Spread its leaders and clients, or give it more cores.",
    }
    /// Critical if its `/healthz` fails, and a warning if that warns. Reasons that another rule has reported are omitted.
    UNHEALTHY {
        title: "A server is unhealthy",
        rule: Health,
        advice: "Read its log.",
    }
    /// Critical. An address of the context or of `--server` leads to a server of the same cluster that the others do not
    /// reach.
    SPLIT_CLUSTER {
        title: "A cluster is split",
        rule: Link,
        cause: "split_cluster",
        advice: "Their clients do not receive each other's messages. Check the network between them, and the routes, \
                 credentials and tls blocks of each. Their logs have the reason. Repair this first: the other \
                 findings show only one side.",
    }
    /// A warning.
    SMALL_CLUSTER {
        title: "A cluster has fewer servers than its routes name",
        rule: Link,
        advice: "Start the missing servers, or delete them from the routes.",
    }
    /// A warning. Two running servers of a cluster are not connected.
    MISSING_ROUTE {
        title: "A route is missing",
        rule: Link,
        advice: "Messages do not pass between them. Check the network, and the logs of both.",
    }
    /// Critical.
    MISSING_GATEWAY {
        title: "A gateway is not connected",
        rule: Link,
        advice: "Check that the cluster runs and can be reached. Its servers were not checked unless they responded.",
    }
    /// Critical.
    MISSING_LEAFNODE {
        title: "A remote of a leafnode is not connected",
        rule: Link,
        advice: "Check that the remote server runs and accepts the credentials; the log has the reason.",
    }
    /// A warning if it differs from the others by more than 2 s, and critical above 10 s.
    WRONG_CLOCK {
        title: "The clock of a server is wrong",
        rule: Clock,
        advice: "Synchronize it, for example with NTP. Otherwise, the servers disagree about the age of messages.",
    }
    /// A warning from 30 days before, and critical from 7 days. If it is later, a warning begins with the last quarter of
    /// the lifetime, and a critical finding with the last tenth.
    CERTIFICATE {
        title: "The certificate of a listener expires",
        rule: Certificate,
        advice: "Replace its files. nats-rs loads them by itself, and nats-server needs a reload.",
        page: "guide/runbooks.md#certificates-expire",
    }
    /// The same for the chains of listeners, remotes and the resolver, and for each `ca_file`. An authority that expires
    /// before all listeners' certificates always has the limits in days. One is omitted if its file has a renewed
    /// certificate of it, or has more than ten authorities and it has not signed the server's chain.
    OTHER_CERTIFICATE {
        title: "An authority or another certificate expires",
        rule: Certificate,
        advice: "New connections that depend on it fail from then on. Replace it in these files. The server loads them by itself, but those of resolver_tls only at a restart.",
        page: "guide/runbooks.md#certificates-expire",
    }
    /// A warning from 30 days before, and critical from 7 days.
    JWT {
        title: "The JWT of an operator or account expires",
        rule: Jwt,
        advice: "Issue it again with a later expiry, and give it to the servers.",
        page: "topics/operator.md#commands",
    }
    /// The same for connected users and the remotes of leafnodes. A JWT whose whole lifetime is a day or less is omitted,
    /// because a program usually renews it.
    USER_JWT {
        title: "The JWT of a user expires",
        rule: Jwt,
        advice: "Its connections are closed then. Issue it again with a later expiry, and replace its credentials.",
        page: "topics/operator.md#commands",
    }
    /// A warning from 30 days before, and critical from 7 days.
    ACTIVATION {
        title: "The activation of an import expires",
        rule: Jwt,
        advice: "The import ends then. Get a new token from the exporting account, and add the import again.",
    }
    /// A warning while the server has earlier keys. Critical without any, because it then rejects all tokens of the issuer.
    ISSUER_KEYS {
        title: "The keys of an OIDC issuer cannot be loaded",
        rule: IssuerKeys,
        advice: "Check the issuer, and its jwks_url, jwks_file and ca_file. The server keeps trying.",
        page: "topics/oidc.md#keys",
    }
    /// A notice for a client with at least 1,000 subscriptions whose number [grows steadily](#steady-growth), and for a
    /// server's largest client from 5,000.
    SUBSCRIPTION_LEAK {
        title: "A client leaks subscriptions",
        rule: Leak,
        advice: "Let the application unsubscribe when it is done, or use a wildcard. max_subscriptions sets a limit.",
        page: "guide/runbooks.md#consumers-or-subscriptions-leak",
    }
    /// A warning from 90 %.
    SERVER_CONNECTIONS {
        title: "A server is near its limit of connections",
        rule: Limit,
        advice: "Raise max_connections, or spread the clients.",
    }
    /// A warning from 90 %.
    REPLICATED_ASSETS {
        title: "A server is near its limit of replicated assets",
        rule: Limit,
        advice: "Raise max_ha_assets, or add servers.",
    }
    /// A warning from 90 % of the limit of the account or a tier, and critical from 99 %.
    ACCOUNT_STORAGE {
        title: "An account is near its storage limit",
        rule: Limit,
        advice: "Purge its streams or give them limits, or raise the limit of the account.",
    }
    /// A notice if their `max_bytes` add up to 90 % of its limit, although they store less.
    ACCOUNT_RESERVATIONS {
        title: "Streams reserve most of an account",
        rule: Limit,
        advice: "A further stream needs a lower max_bytes on the others, or a higher limit of the account.",
    }
    /// A warning from 90 %.
    ACCOUNT_STREAMS {
        title: "An account is near its limit of streams",
        rule: Limit,
        advice: "Delete streams or buckets, or raise max_streams of the account.",
    }
    /// A warning from 90 % of `max_connections`, `max_leafnodes`, or `max_subscriptions` for one client. A notice if fewer
    /// than 10 leafnodes are allowed.
    ACCOUNT_CONNECTIONS {
        title: "An account is near a limit of its connections",
        rule: Limit,
        advice: "Close those that are not needed, or raise the limit.",
    }
    /// A warning for an hour after the last refusal, and a notice for a week.
    MQTT_REFUSALS {
        title: "MQTT subscriptions were refused",
        rule: Limit,
        advice: "Many clients ignore a refusal, and miss messages. Raise the limit that it names (for consumers: \
                 default_max_consumers, or max_consumers of the account), or use QoS 0 or wildcards. Then reconnect \
                 the clients.",
        page: "topics/mqtt.md#many-subscriptions",
    }
    /// Servers count each time that they refuse, drop, cut off or repeat something. The cause is one of the
    /// [symptoms](symptoms.md), each of which has its own thresholds and advice.
    SYMPTOM {
        title: "Clients are refused or messages are dropped",
        rule: Symptom,
        advice: "",
        page: "guide/runbooks.md#clients-are-refused-or-cut-off",
    }
    /// A notice. The server has streams in files, and no `store_dir`.
    TEMPORARY_STORE {
        title: "JetStream stores in a temporary directory",
        rule: SetUp,
        cause: "temporary_store",
        advice: "A reboot or a restart of its service can delete them. Make a backup first, then set store_dir in its \
                 jetstream block, restart it, and restore.",
    }
    /// A notice. `doctor` connects to each address that the servers advertise, so run it where your clients run.
    UNREACHABLE_ADDRESS {
        title: "An advertised address cannot be reached",
        rule: SetUp,
        cause: "unreachable_address",
        advice: "A client here cannot move to them when its server fails. Correct client_advertise, or give the \
                 clients the addresses of all servers.",
    }
    /// A notice. Their `max_bytes` add up to 90 % of `max_file_store` or `max_memory_store`, although they store less.
    RESERVED_STORAGE {
        title: "Streams reserve most of a server",
        rule: SetUp,
        cause: "reserved_storage",
        advice: "A further stream can fail with \"insufficient resources\". Lower their max_bytes, or raise the \
                 limit.",
    }
    /// A notice.
    DRAINED {
        title: "A server is drained",
        rule: Drained,
        advice: "It takes no clients and leaders until you undrain it.",
        page: "guide/runbooks.md#take-a-server-out-of-service",
    }
    /// A warning.
    MIXED_BUILDS {
        title: "Servers run different builds",
        rule: MixedBuilds,
        advice: "Finish the upgrade, one server at a time.",
        page: "guide/upgrades.md",
    }
    /// A warning, which `server ok-to-stop` prints too. The server has rejected a reload, and would not start again.
    INVALID_FILE {
        title: "A configuration file is invalid",
        rule: Configuration,
        cause: "invalid_file",
        advice: "Correct the file before you stop the server; 'nats-rs config check' tests it. Then reload.",
    }
    /// A warning if the servers of a cluster differ in limits, authentication, TLS or settings of JetStream.
    DIFFERENT_SETTINGS {
        title: "Configurations differ",
        rule: Configuration,
        advice: "Give all servers the same value, then reload or restart them.",
    }
    /// A warning if the servers of a cluster differ in users, permissions, imports or exports.
    DIFFERENT_USERS {
        title: "Users or permissions differ",
        rule: Configuration,
        advice: "What a client may do depends on the server that it reaches. Give all servers the same users, then \
                 reload.",
    }
    /// A notice. All servers support a higher level than the cluster uses.
    UPGRADE {
        title: "A higher format level is possible",
        rule: Upgrade,
        advice: "Raise the level when you no longer want to go back to the older build.",
        page: "guide/upgrades.md#format-levels",
    }
    /// A warning, because a report that could not be read may hide a problem. What needs the system account is no finding;
    /// JSON names it in `not_checked`.
    UNREAD {
        title: "A part was not checked",
        rule: Unread,
        advice: "After a timeout, try again with a longer --timeout.",
    }
    /// A warning if you use `--expect` outside the system account.
    UNCOUNTED_SERVERS {
        title: "The servers cannot be counted",
        rule: Unread,
        advice: "Log in as a user of the system account (--user, --creds or --context), or omit --expect.",
    }
    /// A notice about an address of the context or of `--server`.
    FOREIGN_ADDRESS {
        title: "An address leads to another cluster",
        rule: Unread,
        advice: "If it should be in their cluster, correct its cluster block. Otherwise, check it with --server.",
    }
    /// A notice about an address of the context or of `--server`, unless a server is known to be offline.
    DEAD_ADDRESS {
        title: "An address does not respond",
        rule: Unread,
        advice: "Start its server, or remove the address from the context.",
    }
}
