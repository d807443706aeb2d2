//! [`Symptom`]: every way in which a server refuses, drops, cuts off or repeats something.
//!
//! A new way needs a row here and a call of `record`; `/metrics` and `doctor` follow from the row. A row has the label, the
//! thresholds of a notice and of a warning, the report that shows more, what happens, and what to do. Healthy installations
//! have rolling restarts, probes and mistyped passwords, and must stay below every threshold.

use std::time::Duration;

use super::{NextReport, SymptomCount, SymptomReport, Threshold};

const NEVER: Option<Threshold> = None;

/// So many, the last of them within five minutes.
const fn times(count: u64) -> Option<Threshold> {
    Some(Threshold { count, seconds: 0, peak: 0, age_max: Duration::from_mins(5), follows_restarts: false })
}

/// For what several servers count of one event: one of them has seen it in so many seconds.
const fn occasions(seconds: u64) -> Option<Threshold> {
    Some(Threshold { count: seconds, seconds, peak: 0, age_max: Duration::from_mins(5), follows_restarts: false })
}

/// For what a restart or an election also causes for a moment: it has occurred in so many seconds, and has not stopped.
const fn lasting(count: u64, seconds: u64) -> Option<Threshold> {
    Some(Threshold { count, seconds, peak: 0, age_max: Duration::from_secs(10), follows_restarts: true })
}

/// For what a peer repeats after a delay of up to 30 s.
const fn retried(count: u64, seconds: u64) -> Option<Threshold> {
    Some(Threshold { count, seconds, peak: 0, age_max: Duration::from_mins(1), follows_restarts: false })
}

/// For what is normal at a low rate: `peak` of them were in one second.
const fn burst(count: u64, peak: u64) -> Option<Threshold> {
    Some(Threshold { count, seconds: 0, peak, age_max: Duration::from_mins(1), follows_restarts: false })
}

/// For what single clients also cause: so many in three different seconds, the last of them within five minutes.
const fn repeated(count: u64) -> Option<Threshold> {
    Some(Threshold { count, seconds: 3, peak: 0, age_max: Duration::from_mins(5), follows_restarts: false })
}

impl Symptom {
    /// Whether each run of a command, or the ordinary use of a library, can cause it. `events` shows it only if it is frequent.
    pub const fn is_routine(self) -> bool {
        use Symptom::{ApiExpected, LoginTimeout, Probe, ReconnectStorm, ShortConnection, SystemRequestRefused};
        matches!(self, ApiExpected | LoginTimeout | Probe | ReconnectStorm | ShortConnection | SystemRequestRefused)
    }
}

macro_rules! catalogue {
    ($($variant:ident = $reason:literal, $notice:expr, $warning:expr, $next:ident, $summary:literal, $advice:literal;)*) => {
        /// A reason for which a server counts something.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Symptom {
            $(#[doc = $summary] $variant,)*
        }

        impl Symptom {
            /// In the order of their declaration, which has causes before their effects.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Its label in `/metrics`.
            pub const fn reason(self) -> &'static str {
                match self {
                    $(Self::$variant => $reason,)*
                }
            }

            /// Returns its row with these counts.
            pub fn report(self, accounts: Vec<SymptomCount>) -> SymptomReport {
                match self {
                    $(Self::$variant => SymptomReport {
                        reason: $reason.to_owned(),
                        summary: $summary.to_owned(),
                        advice: $advice.to_owned(),
                        next: NextReport::$next,
                        notice: $notice,
                        warning: $warning,
                        total: accounts.iter().map(|count| count.total).sum(),
                        accounts,
                    },)*
                }
            }
        }
    };
}

catalogue! {
    // The server itself.
    NoFileDescriptors = "no_file_descriptors", NEVER, times(1), Connections,
        "clients are refused: the server has no file descriptors left",
        "Raise its limit of open files (LimitNOFILE, ulimit -n) and restart it, or find the clients that leak connections.";
    AcceptFailed = "accept_failed", NEVER, times(5), Log,
        "the server fails to accept connections",
        "Check the memory and the network limits of its machine.";
    InternalFault = "internal_fault", NEVER, times(1), Log,
        "connections are closed after an internal fault",
        "This is a bug. Report it with the lines of the log that begin with \"Internal fault\".";
    ReloadRejected = "reload_rejected", NEVER, times(1), Log,
        "a reload was rejected, so the previous configuration stays in force",
        "Correct the file and reload, or restart the server if the setting needs that. 'nats-rs config check' tests a file.";
    TlsFilesRejected = "tls_files_rejected", NEVER, times(1), Log,
        "changed TLS files cannot be used, so the previous ones stay in force",
        "Check that the files are complete and readable, and that the key belongs to the certificate.";
    SystemRequestDropped = "system_request_dropped", NEVER, times(1), Connections,
        "requests to the system account are dropped: too many wait, or they are too large",
        "Find the monitoring client that sends them, and lower its rate.";

    // Connections that are refused.
    MaxConnections = "max_connections", NEVER, times(1), Connections,
        "clients are refused: the server is at max_connections",
        "Raise max_connections, spread the clients, or find those that leak connections.";
    AccountMaxConnections = "account_max_connections", NEVER, times(1), Connections,
        "clients are refused: their account is at its limit of connections",
        "Raise max_connections in the limits of the account, or find the clients that leak connections.";
    UserMaxConnections = "user_max_connections", NEVER, times(1), Connections,
        "clients are refused: their user is at its limit of connections",
        "Raise max_connections in the limits of the user, or find the clients that leak connections.";
    CrowdedOut = "crowded_out", NEVER, times(10), ClosedConnections,
        "connections are closed before their login, to make room for others",
        "Find what opens connections without logging in, or raise max_connections.";
    LoginAbandoned = "login_abandoned", times(10), lasting(100, 60), ClosedConnections,
        "clients give up while their login waits behind others",
        "This ends by itself after a mass reconnect. If it lasts, add cores, lower the cost of bcrypt, or speed up the auth callout service.";
    Drained = "drained", NEVER, NEVER, Servers,
        "clients are refused: the server is drained", "";
    TlsRateLimit = "tls_rate_limit", NEVER, times(10), ClosedConnections,
        "clients are refused: TLS handshakes exceed connection_rate_limit",
        "Raise connection_rate_limit in the tls block, or let the clients wait longer between attempts.";
    TlsFailed = "tls_failed", NEVER, times(5), ClosedConnections,
        "TLS handshakes of clients fail",
        "Check that the clients use TLS, trust the server's authority, and have a valid certificate if one is required.";
    TlsTimeout = "tls_timeout", times(20), NEVER, ClosedConnections,
        "connections time out before their TLS handshake",
        "Unless they are probes, raise the timeout in the tls block, and check that handshake_first agrees with the clients.";
    WebsocketRefused = "websocket_refused", NEVER, times(5), Log,
        "WebSocket upgrades are refused",
        "Check allowed_origins and same_origin, the scheme and path of the URL, and the headers that a proxy passes on.";
    ProxyHeaderInvalid = "proxy_header_invalid", NEVER, times(5), Log,
        "connections are refused: their PROXY protocol header is not valid",
        "Check the version of the PROXY protocol that the load balancer sends.";
    WrongProtocol = "wrong_protocol", NEVER, times(5), ClosedConnections,
        "clients speak another protocol on the port for NATS clients",
        "Correct the port or the TLS settings of these clients.";
    Probe = "probe", NEVER, NEVER, ClosedConnections,
        "connections send something else than a login, as probes and scanners do", "";
    LoginTimeout = "login_timeout", NEVER, NEVER, ClosedConnections,
        "connections do not log in within the timeout, as probes do", "";
    CalloutUnanswered = "callout_unanswered", NEVER, times(3), Connections,
        "logins fail: the auth callout service does not respond, or its response is not valid",
        "Start the service or check its log. If it is only slow, raise the timeout in the authorization block.";
    AccountUnknown = "account_unknown", NEVER, times(1), Log,
        "logins fail: their account is unknown to the resolver, as if it was never pushed",
        "Push it with 'nats-rs auth account push --all'. If the account was deleted on purpose, stop its clients.";
    LoginFailed = "login_failed", NEVER, times(5), ClosedConnections,
        "logins fail",
        "Give these clients valid credentials, or restore their user. If they are not yours, block their address.";

    // Connections that are cut off.
    SlowConsumer = "slow_consumer", NEVER, times(1), ClosedConnections,
        "slow consumers are cut off, and lose messages",
        "They read more slowly than messages arrive. Speed them up, share the load in a queue group, or use a stream. For short bursts, raise max_pending and write_deadline.";
    SlowConsumerSkipped = "slow_consumer_skipped", NEVER, times(1), Connections,
        "messages for slow consumers are dropped, because no_fast_producer_stall is set",
        "Speed up the subscribers, share the load in a queue group, or raise max_pending.";
    QueueMemberFrozen = "queue_member_frozen", NEVER, times(1), Connections,
        "a member of a queue group is frozen: it does not respond to pings, and its share of the messages is lost",
        "Restart that client, or disconnect it with 'nats-rs server request kick'. A shorter ping_interval cuts it off sooner.";
    StaleConnection = "stale_connection", times(3), NEVER, ClosedConnections,
        "clients are cut off because they do not respond to pings",
        "Check whether they hang or sleep, and whether a firewall drops idle connections; a shorter ping_interval prevents that.";
    MaxPayload = "max_payload", times(1), times(3), ClosedConnections,
        "messages are refused: they exceed max_payload",
        "Send smaller messages or use an object store, or raise max_payload of the server, account or user.";
    MaxControlLine = "max_control_line", times(1), times(3), ClosedConnections,
        "clients are cut off: a protocol line exceeds max_control_line",
        "Raise max_control_line. Long subjects and large tokens need more.";
    ProtocolViolation = "protocol_violation", NEVER, times(5), ClosedConnections,
        "clients are cut off: they violate the protocol",
        "Check their library, and their subjects for spaces. The log has the details.";
    RateLimited = "rate_limited", times(1), NEVER, Connections,
        "clients are slowed: they publish above a rate limit",
        "If that is not intended, raise msgs_per_second or bytes_per_second in the limits of the user or account.";
    ThrottledInputDropped = "throttled_input_dropped", times(1), NEVER, ClosedConnections,
        "connections end while they wait for a rate limit, and their waiting messages are dropped",
        "Let these clients flush before they exit, or raise the rate in the limits of the user or account.";
    CredentialsEnded = "credentials_ended", NEVER, NEVER, ClosedConnections,
        "clients are cut off: their credentials have expired, were revoked or have changed", "";
    Kicked = "kicked", NEVER, NEVER, ClosedConnections,
        "clients are cut off by an operator", "";
    ConnectionLost = "connection_lost", repeated(30), NEVER, ClosedConnections,
        "connections of clients keep breaking",
        "Check whether a load balancer, proxy or firewall cuts idle connections; a ping_interval below its timeout prevents that. Otherwise, the clients crash or lose their network. 'nats-rs events --since 1h' names them.";
    ReconnectStorm = "reconnect_storm", NEVER, burst(200, 30), ClosedConnections,
        "a reconnect storm: clients log in and disconnect again at a high rate",
        "Find what ends their connections, and let them wait between attempts, with jitter.";
    ShortConnection = "short_connection", burst(200, 30), burst(1000, 200), ClosedConnections,
        "a reconnect storm: clients open a connection for a few messages, at a high rate",
        "Let each process keep one connection.";

    // What clients send.
    AckDenied = "ack_denied", NEVER, times(1), Consumers,
        "a worker may not acknowledge, so its messages are delivered again",
        "Allow its user to publish to $JS.ACK.> and $JS.FC.>, or give it the role for this consumer.";
    PublishDenied = "publish_denied", NEVER, times(3), Log,
        "publishes are denied by permissions, and their messages are dropped",
        "Allow the subject in the publish permissions of the user, or correct the client. The log has the subject in a line with \"Publish Violation\".";
    SubscribeDenied = "subscribe_denied", times(1), times(3), Log,
        "subscriptions are denied by permissions, so their clients miss messages",
        "Allow the subject in the subscribe permissions of the user, or correct the client. The log has the subject in a line with \"Subscription Violation\".";
    MaxSubscriptions = "max_subscriptions", NEVER, times(1), Connections,
        "subscriptions are refused: clients are at max_subscriptions",
        "Find the subscriptions that they leak, or raise max_subscriptions of the server, account or user.";
    TooManyReplies = "too_many_replies", NEVER, times(1), Connections,
        "requests fail: the responses that their account waits for or owes fill a quarter of the memory budget",
        "Find the service that does not respond. Lower response_threshold of its export or expires of allow_responses, or add memory.";
    InvalidSubject = "invalid_subject", NEVER, times(5), Connections,
        "clients use subjects that are not valid, or exceed max_subscription_tokens",
        "Check them for empty tokens and misplaced wildcards.";
    SystemRequestRefused = "system_request_refused", NEVER, NEVER, Log,
        "requests on $SYS are denied or have no responder, as when tools test their rights", "";
    NoResponders = "no_responders", lasting(20, 3), lasting(30, 30), Connections,
        "requests have no responders",
        "Start the service, or check the subject, the account and its imports. A publish to JetStream also gets this if no stream has its subject. For a user of the account, the events command has the subject, and the trace command shows where it ends.";
    MappingDropped = "mapping_dropped", NEVER, NEVER, Account,
        "messages are dropped by a subject mapping", "";

    // MQTT.
    MqttClientIdConflict = "mqtt_client_id_conflict", NEVER, times(4), ClosedConnections,
        "MQTT clients with the same client ID disconnect each other",
        "Give each client its own ID.";
    MqttTakenOver = "mqtt_taken_over", NEVER, NEVER, ClosedConnections,
        "MQTT clients reconnect before their old connection has ended", "";
    MqttNotStored = "mqtt_not_stored", times(3), lasting(5, 5), JetStream,
        "MQTT clients are refused or lose messages, because JetStream does not store their sessions or messages",
        "Check that the account has JetStream, that its limits leave room, and that the streams $MQTT_* have leaders.";
    MqttSubscriptionRefused = "mqtt_subscription_refused", NEVER, NEVER, Log,
        "MQTT subscriptions are refused by a limit", "";
    MqttTooLarge = "mqtt_too_large", times(1), times(3), Connections,
        "messages for MQTT clients are dropped: they exceed the client's Maximum Packet Size",
        "Raise that size in the client, or send smaller messages.";
    MqttNoTopic = "mqtt_no_topic", NEVER, NEVER, Connections,
        "messages for MQTT clients are dropped: no topic stands for their subject", "";
    MqttBacklog = "mqtt_backlog", NEVER, NEVER, Connections,
        "deliveries to MQTT clients are repeated, because too many have waited", "";

    // Other servers.
    LinkUnreachable = "link_unreachable", NEVER, NEVER, Routes,
        "attempts to connect to other servers fail", "";
    LinkRefused = "link_refused", NEVER, retried(3, 3), Log,
        "route, gateway or leafnode connections are refused",
        "Compare the credentials, names and tls blocks of both servers. Their logs have the details.";
    LeafnodeLoop = "leafnode_loop", NEVER, retried(1, 1), Leafnodes,
        "leafnode connections form a loop, so one of them is closed again and again",
        "Remove one of the remotes. Two servers may have only one way to each other in an account.";
    LinkLost = "link_lost", NEVER, NEVER, Routes,
        "route, gateway or leafnode connections end, as in a restart", "";
    RouteFlaps = "route_flaps", NEVER, occasions(2), Routes,
        "a route flaps: it is lost again and again while both servers run",
        "Messages are lost each time. Check the network, proxies and firewalls between the servers, and their load.";
    GatewayFlaps = "gateway_flaps", NEVER, occasions(2), Gateways,
        "a gateway connection flaps: it is lost again and again while both servers run",
        "Messages are lost each time. Check the network, proxies and firewalls between the clusters, and their load.";
    LeafnodeFlaps = "leafnode_flaps", NEVER, occasions(2), Leafnodes,
        "a leafnode connection flaps: it is lost again and again while both servers run",
        "Messages are lost each time. Check the network and the idle timeouts of proxies, and the logs of both servers.";
    ServerRestarts = "server_restarts", occasions(3), NEVER, Servers,
        "a server restarts again and again",
        "Unless that is intended, check its log, its memory limit and its liveness probe.";
    SlowLink = "slow_link", NEVER, times(1), Routes,
        "a route, gateway or leafnode is a slow consumer",
        "The other server reads too slowly. Check its load and the bandwidth to it, or turn on compression.";
    LinkError = "link_error", times(1), times(5), Leafnodes,
        "servers refuse each other's messages or subscriptions",
        "Check the permissions and limits of the leafnode's user or of the cluster. The logs of both servers have the details.";
    Withheld = "withheld", NEVER, times(1), Log,
        "responses, deliveries or republished messages are withheld from servers that could execute them as requests",
        "If they are ordinary messages, change their subject or upgrade the other server. The log has the subject in a line with \"Withheld\".";

    // Publishes to streams.
    StorageExhausted = "storage_exhausted", NEVER, times(1), Storage,
        "publishes are rejected: the account or the server has no JetStream storage left",
        "Delete or limit streams, or raise the limits of the account or the server.";
    StreamFull = "stream_full", times(1), times(10), Streams,
        "publishes are rejected: a stream with discard new is at its limit",
        "Let its consumers catch up, or raise the limits of the stream.";
    StreamOverloaded = "stream_overloaded", NEVER, times(1), Latency,
        "messages are dropped: a stream has stored nothing for 10 s, and its buffers are full",
        "Check the disks and the replicas of the stream.";
    MemoryExhausted = "memory_exhausted", NEVER, times(1), Latency,
        "messages are dropped: the memory of the server is nearly used up",
        "Let publishers wait for acknowledgements, check the disk, limit streams in memory, or give the server more memory.";
    PublishersSlowed = "publishers_slowed", lasting(10, 5), NEVER, Latency,
        "publishers wait: they send faster than a stream stores",
        "Nothing is lost. If they need more speed, check the disk.";
    DeliveriesHeld = "deliveries_held", lasting(10, 5), NEVER, Connections,
        "consumers wait for clients that do not read: the memory budget has no room for more deliveries",
        "Check the clients with many pending bytes, or let them fetch less at a time.";
    PublishFailed = "publish_failed", NEVER, lasting(10, 5), JetStream,
        "publishes fail: a stream cannot store them",
        "Check the disks and the leaders. Publishers should repeat them with the same Nats-Msg-Id.";
    PublishInvalid = "publish_invalid", times(1), times(3), Streams,
        "publishes are rejected by the settings of a stream",
        "Correct the publisher, or change the stream.";
    PublishUnanswered = "publish_unanswered", lasting(3, 3), lasting(10, 10), Streams,
        "publishers wait in vain: their stream has no_ack, and no service responds",
        "They time out, and the stream stores each attempt. Let it acknowledge with 'nats-rs stream edit --ack', publish without a reply subject, or start the service that should respond.";
    PublishConflict = "publish_conflict", NEVER, NEVER, Streams,
        "publishes are rejected because their condition does not hold, as in buckets", "";
    PublishRepeated = "publish_repeated", NEVER, NEVER, Streams,
        "publishes are dropped as duplicates of a message with the same subject and payload", "";
    MessageIdReused = "message_id_reused", lasting(10, 5), NEVER, Streams,
        "publishes are dropped as duplicates, although their subject or payload differs",
        "Their publishers receive an acknowledgement. Unless that is intended, give each message its own Nats-Msg-Id.";
    Duplicate = "duplicate", lasting(100, 5), NEVER, Streams,
        "publishes are dropped as duplicates",
        "Unless the publisher repeats them on purpose, check that each message has its own Nats-Msg-Id.";
    SourceWentBack = "source_went_back", times(1), NEVER, Streams,
        "a mirror or source has gone back, because its origin was created again or has lost messages",
        "Check the origin. The copy may have messages that the origin no longer has, or some twice.";
    SourceOvertaken = "source_overtaken", NEVER, times(1), Streams,
        "a mirror or source has missed messages: its origin removed them before they were copied",
        "Unless they were purged on purpose, raise the limits of the origin so that they cover the longest outage.";

    // Pull requests.
    ConsumerMissing = "consumer_missing", lasting(5, 5), lasting(30, 20), Consumers,
        "workers pull from a consumer that does not exist",
        "Create it again, or restart the workers if they create it. If its inactive_threshold has removed it, raise that.";
    PullRefused = "pull_refused", lasting(5, 5), lasting(30, 20), Consumers,
        "pull requests are refused by the settings of a consumer",
        "Correct the worker, or change the consumer.";
    PullTooSmall = "pull_too_small", NEVER, lasting(5, 5), Consumers,
        "a consumer is stuck: its next message is larger than the max_bytes of the pull requests",
        "Raise max_bytes in the workers, or save the message and delete it from the stream.";
    MaxWaiting = "max_waiting", lasting(20, 10), NEVER, Consumers,
        "pull requests are refused: too many wait for a consumer",
        "Unless that is intended, use fewer workers, or create the consumer again with a higher max_waiting.";

    // Deliveries. `doctor` judges each consumer by its own history.
    Redelivered = "redelivered", NEVER, NEVER, Consumers,
        "messages are delivered again", "";
    DeliveriesExhausted = "deliveries_exhausted", NEVER, NEVER, Consumers,
        "messages have had max_deliver deliveries", "";
    Terminated = "terminated", NEVER, NEVER, Consumers,
        "clients terminate messages, which are then not delivered again", "";

    // The JetStream API.
    ApiLimit = "api_limit", times(1), times(3), Account,
        "streams or consumers cannot be created or changed: a limit is reached",
        "Delete those that are not used, or raise the limit that the error names.";
    NoPlacement = "no_placement", NEVER, times(3), JetStream,
        "streams cannot be created or changed: too few servers are suitable for their replicas",
        "Ask for fewer replicas or another placement, or add or start servers that have the tags and the storage.";
    ApiOverloaded = "api_overloaded", NEVER, times(1), JetStream,
        "JetStream API requests are dropped: too many wait",
        "Find the clients that create or query streams and consumers in a loop, or raise request_queue_limit.";
    ApiUnavailable = "api_unavailable", NEVER, lasting(10, 10), JetStream,
        "JetStream API requests fail: servers or leaders are unavailable, or a disk fails",
        "Start the servers that are offline, and check their logs.";
    ApiResponseLost = "api_response_lost", times(20), lasting(20, 20), Routes,
        "relayed JetStream API requests get no response: their reply subject has no subscriber on this server",
        "Unless their clients have gone, check that the permissions of routes and leafnodes pass the inboxes of clients.";
    StreamMissing = "stream_missing", lasting(5, 5), lasting(30, 20), JetStream,
        "consumers cannot be created: their stream does not exist",
        "Check the name of the stream, and the account and JetStream domain of the client. On a leafnode, a client must name the domain of the hub.";
    ApiInvalid = "api_invalid", times(5), times(10), Streams,
        "JetStream API requests are rejected again and again",
        "Correct the application that sends them.";
    ApiExpected = "api_expected", NEVER, NEVER, Streams,
        "JetStream API requests find that something does not exist, or exists already", "";
}
