//! Counts the requests that the API rejects or drops.

use std::sync::Arc;

use clock::Moment;
use jetstream_api::ApiError;
use monitor_api::{Symptom, shown_subject};
use server_core::{About, InternalDelivery, InternalMessage};

use super::answer::{Answer, Noted};
use super::call::Api;
use super::changes::Requester;
use super::context::ApiContext;
use crate::account::JsAccount;
use crate::symptoms::explained;

#[derive(serde::Deserialize)]
struct Refusal {
    error: ApiError,
}

impl Api {
    /// Counts an answer that is an error, or says that no stream or consumer responds.
    pub(super) fn record_answer(&self, request: &InternalMessage, answer: &Answer, now: Moment) {
        let record = |symptom, outcome: &dyn Fn() -> String| {
            let account = request.account.name.as_str();
            let requester = Requester::of(self, request, account);
            let example =
                || format!("{} from {}: {}", shown_subject(request.subject.as_bytes()), requester.text(), outcome());
            let about = About { subject: &request.subject, ..requester.about() };
            self.context().published.symptoms.record_about(symptom, (account, about), 1, now, example);
        };
        if answer.headers.starts_with(b"NATS/1.0 503") {
            record(Symptom::NoResponders, &|| "no such stream or consumer responds".to_owned());
        } else if answer.noted == Noted::Refused
            && let Ok(Refusal { error }) = serde_json::from_slice(&answer.payload)
        {
            record(Symptom::of_api_error(&request.subject, &error), &|| explained(&error));
        }
    }
}

impl ApiContext {
    /// Queues a request for the API threads, and counts those that are dropped for it.
    pub(crate) fn enqueue(&self, account: Option<&Arc<JsAccount>>, message: &InternalDelivery<'_>) {
        if let Some((account, count)) = self.requests.push(account, message) {
            let example = || format!("{count} requests at once");
            self.published.symptoms.record_many(
                Symptom::ApiOverloaded,
                account.as_str(),
                count,
                self.clock.mono(),
                example,
            );
        }
    }
}
