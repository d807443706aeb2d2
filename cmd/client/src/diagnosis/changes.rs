//! Adds to findings the latest change that may have caused them.

use std::time::Duration;

use monitor_api::{Change, EventsOptions, Symptom};

use super::{Diagnosis, Finding, Observation, Scope};
use crate::events::{Event, Events};

/// The symptoms that one of [`OF_ACCOUNT_CAUSES`] anywhere in their account can cause.
const OF_ACCOUNT: [Symptom; 7] = [
    Symptom::NoResponders,
    Symptom::StreamFull,
    Symptom::PublishInvalid,
    Symptom::PublishUnanswered,
    Symptom::ConsumerMissing,
    Symptom::PullRefused,
    Symptom::StreamMissing,
];
const OF_ACCOUNT_CAUSES: [Change; 4] =
    [Change::StreamChanged, Change::StreamDeleted, Change::ConsumerChanged, Change::ConsumerDeleted];
/// Such a finding names no stream, so an older change is a mere guess.
const OF_ACCOUNT_AGE_MAX: Duration = Duration::from_hours(1);

/// Returns the request for what [`Observation::add_events`] takes.
pub fn events_options() -> EventsOptions {
    EventsOptions { changes: true, sizes: true, ..EventsOptions::default() }
}

impl Observation {
    /// Takes the sizes in an account from its events. The system account has them in `VARZ`.
    pub fn add_events(&mut self, events: &Events) {
        self.sizes.clone_from(&events.sizes);
    }
}

fn may_have_change(finding: &Finding) -> bool {
    !finding.about.stream.is_empty() || OF_ACCOUNT.iter().any(|symptom| symptom.reason() == finding.about.cause)
}

impl Diagnosis {
    pub(super) fn may_have_changes(&self) -> bool {
        self.findings.iter().any(may_have_change)
    }

    /// Adds the latest change to the evidence of each finding about a stream or consumer. A creation explains nothing,
    /// unless it follows that change: the object of a deletion then exists again.
    pub fn add_changes(&mut self, now: &Observation, events: &Events) {
        let creations = [Change::StreamCreated.reason(), Change::ConsumerCreated.reason()];
        for finding in self.findings.iter_mut().filter(|finding| may_have_change(finding)) {
            let about = &finding.about;
            let is_creation = |event: &Event| creations.contains(&event.row.reason.as_str());
            let is_related = |Event { row, .. }: &Event| {
                let is_in_account = now.scope == Scope::OneAccount || now.account_name(&row.account) == about.account;
                let is_of_object = if about.stream.is_empty() {
                    OF_ACCOUNT_CAUSES.iter().any(|change| change.reason() == row.reason)
                        && events.now.since(row.last) <= OF_ACCOUNT_AGE_MAX
                } else {
                    row.stream == about.stream && (row.consumer.is_empty() || row.consumer == about.consumer)
                };
                is_in_account && is_of_object
            };
            let Some(change) = events.latest_change(|event| is_related(event) && !is_creation(event)) else { continue };
            let creation = events.latest_change(|event| {
                is_creation(event) && event.is_about_the_same(change) && event.row.last >= change.row.last
            });
            finding.evidence.push(format!("the latest change: {}", creation.unwrap_or(change).sentence()));
        }
    }
}
