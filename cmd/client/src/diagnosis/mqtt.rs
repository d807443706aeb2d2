//! The rule about MQTT subscriptions that servers have refused. Many clients ignore a refusal, and then miss messages.

use std::time::Duration;

use clock::Timestamp;
use jetstream_api::request::MsgGetRequest;
use monitor_api::MqttRefusals;

use super::{Finding, Observation, Problem, Severity};
use crate::jetstream::JetStream;
use crate::quantity::{counted, one_line, span};
use crate::survey::LedStream;

/// No server knows whether a client has subscribed again. So a refusal is a warning for this long, and then a notice.
const WARNING_AGE_MAX: Duration = Duration::from_secs(3600);
const NOTICE_AGE_MAX: Duration = Duration::from_secs(7 * 86_400);

const SESSIONS_STREAM: &str = "$MQTT_sess";

/// Loads the latest refusals that a server has stored in an account, with the present time of their stream.
pub(super) async fn load_refusals(
    jetstream: &JetStream,
    streams: &[LedStream],
) -> Result<Option<(MqttRefusals, Timestamp)>, String> {
    let Some(stream) = streams.iter().find(|it| it.info.config.name == SESSIONS_STREAM) else { return Ok(None) };
    let Some(prefix) = stream.info.config.subjects.first().and_then(|it| it.strip_suffix('>')) else { return Ok(None) };
    let request =
        MsgGetRequest { last_by_subj: format!("{prefix}{}.*", MqttRefusals::TOKEN), ..MsgGetRequest::default() };
    let unread = |error: String| format!("refused MQTT subscriptions: {error}");
    let message = jetstream.message(SESSIONS_STREAM, &request).await.map_err(|error| unread(error.to_string()))?;
    let Some(message) = message else { return Ok(None) };
    let refusals = serde_json::from_slice(&message.data).map_err(|error| unread(error.to_string()))?;
    Ok(Some((refusals, stream.now)))
}

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for varz in now.servers.iter().filter_map(|server| server.varz.as_ref()) {
        found.extend(varz.mqtt.refused_subscriptions.iter().filter_map(|refusals| judge(refusals, varz.process.now)));
    }
    found.extend(now.mqtt_refusals.as_ref().and_then(|(refusals, time)| judge(refusals, *time)));
}

fn judge(refusals: &MqttRefusals, now: Timestamp) -> Option<Finding> {
    let MqttRefusals { server, account, count, last, client_id, reason } = refusals;
    let age = Some(now.since((*last)?)).filter(|age| *age <= NOTICE_AGE_MAX)?;
    let severity = if age <= WARNING_AGE_MAX { Severity::Warning } else { Severity::Notice };
    let summary = format!("server {server} has refused {} in account {account}", counted(*count, "MQTT subscription"));
    let fact = format!("the last one {} ago, of the client {client_id:?}: {reason}", span(age));
    Some(
        Finding::new(severity, Problem::MQTT_REFUSALS, one_line(&summary))
            .on_server(server)
            .in_account(account)
            .because([one_line(&fact)]),
    )
}
