//! Notes refused subscriptions for `doctor`: in the report of the server, and in the stream of sessions for users who cannot
//! read that report.

use monitor_api::MqttRefusals;
use server_core::Batch;

use crate::requests::Requests;

/// Characters that are kept of a client ID, and of a reason.
const CLIENT_ID_LENGTH_MAX: usize = 64;
const REASON_LENGTH_MAX: usize = 400;

/// Notes one refusal for each reason.
pub(crate) fn note(batch: &mut Batch, requests: &Requests, client_id: &str, reasons: &[String]) {
    let Some(reason) = reasons.last() else { return };
    let account = &requests.account;
    let server = account.server.published.view().info.server_name.to_string();
    let mut refusals = account.refusals.lock();
    *refusals = MqttRefusals {
        server,
        account: account.state.name.as_str().to_owned(),
        count: refusals.count + reasons.len() as u64,
        last: Some(batch.now.wall),
        client_id: client_id.chars().take(CLIENT_ID_LENGTH_MAX).collect(),
        reason: reason.chars().take(REASON_LENGTH_MAX).collect(),
    };
    let body = serde_json::to_vec(&*refusals).expect("texts, numbers and times can always be written");
    drop(refusals);
    let subject = format!("{}{}.{}", account.location.record_prefix, MqttRefusals::TOKEN, account.server.hash);
    requests.send(batch, [subject.as_bytes(), b""], None, |_| {}, &body);
}
