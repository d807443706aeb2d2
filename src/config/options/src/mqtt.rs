//! `mqtt`: the MQTT listener.

use std::time::Duration;

use crate::auth::{SIMPLE_AUTH, SimpleAuthOptions};
use crate::field::{Field, FieldKind};
use crate::listen::ListenOptions;
use crate::options::Options;
use crate::tls::{self, TlsOptions, TlsUse};

/// `mqtt`. On when it has a port.
#[derive(Clone, Debug, PartialEq)]
pub struct MqttOptions {
    pub listen: ListenOptions,
    pub tls: Option<TlsOptions>,
    /// How clients authenticate when it differs from the client listener.
    pub auth: SimpleAuthOptions,
    /// The user of clients that send no credentials.
    pub no_auth_user: Option<String>,
    /// After this time an unacknowledged message is sent again.
    pub ack_wait: Duration,
    /// How long JetStream may take to answer.
    pub api_timeout: Duration,
    /// Unacknowledged messages of a subscription.
    pub ack_pending_max: u16,
    pub jetstream_domain: Option<String>,
    /// Replicas of streams; 0 follows the size of the cluster, up to 3.
    pub stream_replicas: i64,
    /// Consumers are kept in memory.
    pub consumers_in_memory: bool,
    /// Consumers are removed after so much inactivity.
    pub consumer_inactive_threshold: Option<Duration>,
    /// QoS 2 publishing is refused.
    pub rejects_qos2_publish: bool,
    /// QoS 2 subscriptions become QoS 1.
    pub downgrades_qos2_subscribe: bool,
    /// The keep alive of clients with MQTT 5 that ask for none, or for a longer one. nats-server has no such option.
    pub keep_alive_max: Option<Duration>,
}

impl Default for MqttOptions {
    fn default() -> Self {
        Self {
            listen: ListenOptions::default(),
            tls: None,
            auth: SimpleAuthOptions::default(),
            no_auth_user: None,
            ack_wait: Duration::from_secs(30),
            api_timeout: Duration::from_secs(5),
            ack_pending_max: 1_024,
            jetstream_domain: None,
            stream_replicas: 0,
            consumers_in_memory: false,
            consumer_inactive_threshold: None,
            rejects_qos2_publish: false,
            downgrades_qos2_subscribe: false,
            keep_alive_max: None,
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] =
    &[Field::new(&["mqtt"], FieldKind::Map, "MQTT listener (off).", |o, e, r| {
        r.block(&mut o.mqtt, e, MQTT);
    })];

pub(crate) const MQTT: &[Field<MqttOptions>] = &[
    Field::new(&["listen"], FieldKind::Address, "Where clients connect: host:port.", |o, e, r| {
        o.listen.read_listen(e, r);
    }),
    Field::new(&["host", "net"], FieldKind::Text, "Host or address (0.0.0.0).", |o, e, r| o.listen.read_host(e, r)),
    Field::port(&["port"], "Port.", |o| &mut o.listen.port),
    Field::new(&["tls"], FieldKind::Map, "TLS of the listener.", |o, e, r| o.tls = tls::read(e, r, TlsUse::Client)),
    Field::new(
        &["authorization", "authentication"],
        FieldKind::Map,
        "Authentication of MQTT clients: {user, password, token, timeout} (same as clients).",
        |o, e, r| {
            r.block(&mut o.auth, e, SIMPLE_AUTH);
        },
    ),
    Field::optional_text(&["no_auth_user"], "User of clients without credentials.", |o| &mut o.no_auth_user),
    Field::duration(&["ack_wait", "ackwait"], "Redelivery timeout (30s).", |o| &mut o.ack_wait),
    Field::duration(&["js_api_timeout", "api_timeout"], "Timeout of JetStream requests (5s).", |o| &mut o.api_timeout),
    Field::new(
        &["max_ack_pending", "max_pending", "max_inflight"],
        FieldKind::Integer,
        "Maximum number of unacknowledged messages of a client and of each subscription, up to 65535 (1024).",
        |o, e, r| {
            if let Some(number) = r.integer_within(e, 0, i64::from(u16::MAX)).filter(|number| *number > 0) {
                o.ack_pending_max = u16::try_from(number).unwrap_or(u16::MAX);
            }
        },
    ),
    Field::optional_text(&["js_domain"], "JetStream domain.", |o| &mut o.jetstream_domain),
    Field::from_integer(&["stream_replicas"], "Number of stream replicas (cluster size, up to 3).", |o, number| {
        o.stream_replicas = number.max(0);
    }),
    Field::new(&["consumer_replicas"], FieldKind::Integer, "Ignored.", |_, e, r| {
        let message =
            format!("invalid use of field {:?}: consumer replicas setting ignored in this server version", e.key);
        r.warn(Some(e.key_position.clone()), message, true);
    }),
    Field::boolean(&["consumer_memory_storage"], "Keep consumers in memory (false).", |o| &mut o.consumers_in_memory),
    Field::optional_duration(
        &["consumer_inactive_threshold", "consumer_auto_cleanup"],
        "Remove consumers after this time without use (never).",
        |o| &mut o.consumer_inactive_threshold,
    ),
    Field::<MqttOptions>::optional_duration(
        &["max_keep_alive"],
        "Longest keep alive that clients with MQTT 5 are granted; not in nats-server (no limit).",
        |o| &mut o.keep_alive_max,
    )
    .own(),
    Field::boolean(&["reject_qos2_publish"], "Reject messages with QoS 2 (false).", |o| &mut o.rejects_qos2_publish),
    Field::boolean(&["downgrade_qos2_subscribe"], "Downgrade subscriptions from QoS 2 to QoS 1 (false).", |o| {
        &mut o.downgrades_qos2_subscribe
    }),
];
