//! What a reload would do to a connection to another server: the checks of `PeerSession::try_refresh`, without their effects.

use account::Decision;
use clock::Timestamp;
use server_core::{Forecast, ReloadPreview};

use super::PeerSession;
use super::login::{self, Terms};
use crate::settings::PeerSettings;

impl PeerSession {
    pub(super) fn forecast(&self, preview: &ReloadPreview, now: Timestamp) -> Forecast {
        let settings: &PeerSettings = preview.peer_settings.downcast_ref().expect("the hub passes these settings");
        let wire = &self.wire;
        if let Err(failure) = self.login.renewed_claims(wire, &preview.view, now) {
            return Forecast::closing(failure.reason);
        }
        if login::check_own(wire, settings).is_err() {
            return Forecast::closing("the password that this server has sent is removed");
        }
        if self.needs_handshake(&wire.settings.options, &settings.options) {
            return Forecast::closing("its compression changes");
        }
        if self.login.grant.is_none() {
            return Forecast::default();
        }
        let decision = self.login.judge(wire, Terms { settings, view: &preview.view }, now);
        decision.map(|decision| self.forecast_of(decision)).unwrap_or_default()
    }

    fn forecast_of(&self, decision: Decision) -> Forecast {
        match decision {
            Decision::Allowed(new) if self.login.grant.as_ref().is_some_and(|old| login::can_continue(old, &new)) => {
                Forecast::default()
            }
            // The last three lead to claims, with which no link continues that had none.
            Decision::Allowed(_) | Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                Forecast::closing("its user, account or permissions have changed")
            }
            Decision::Denied(reason) => Forecast::closing(reason),
            Decision::NeedsPasswordCheck(check) => {
                let if_matched = self.forecast_of(check.if_matched());
                Forecast { check: Some(Box::new(check)), ..if_matched }
            }
        }
    }
}
