//! [`DeniedImports`]: when the subjects that a leafnode may not receive do not leave it either.
//!
//! `deny_imports` and the `subscribe` deny rules of the leafnode's user are rules for messages from the hub. A nats-server also
//! applies them to its own messages, from the first of these subscriptions until the connection ends:
//!
//! | Where | Subscription |
//! |---|---|
//! | on the hub | has a wildcard or a queue group, and overlaps a denied subject |
//! | on the leafnode | has a wildcard, and overlaps a denied subject without being denied as a whole |
//!
//! The subjects of JetStream that the connection denies by itself count as denied subjects here.
//!
//! Some sites rely on this to keep subjects from the hub. Others deny all imports, and send to literal subscriptions of the hub.
//! Any simpler rule would leak the messages of the first kind or lose those of the second, so this server does the same.
//!
//! Observed: nats-server 2.15.1.

use account::{PeerRules, PermissionError, PermissionsConfig};
use options::RemoteLeafOptions;
use protocol::{PeerConnect, PeerInfo};
use server_core::{Batch, InterestKey, LogLine};
use subject::subject::is_literal;

use crate::exchange::Exchange;
use crate::permission::denying;
use crate::wire::Wire;

/// A hub with JetStream subscribes to this in every account. A nats-server announces that, even where it does not cross.
const JETSTREAM_API: &str = "$JS.API.>";

/// Makes an accepted nats-server apply its denied imports as it does with a hub of its own kind. It must precede all other interest.
///
/// The subscription is withdrawn at once, because the leafnode must not send requests that this hub would reject.
pub(super) fn announce_jetstream(wire: &Wire, batch: &mut Batch, connect: &PeerConnect, user: &PermissionsConfig) {
    // With the mark, it is a nats-rs, which goes by the INFO of its hub.
    if !wire.settings.options.jetstream.is_enabled || connect.is_hub || connect.tried_mark {
        return;
    }
    if !connect.deny_pub.is_empty() || user.subscribe.as_ref().is_some_and(|permission| !permission.deny.is_empty()) {
        wire.send(batch, format!("LS+ {JETSTREAM_API}\r\nLS- {JETSTREAM_API}\r\n").as_bytes());
    }
}

#[derive(Debug, Default)]
pub(super) struct DeniedImports {
    /// Whether the rules of the connection have them. The interest of this side is noted on other threads, some time before.
    is_applied: bool,
}

impl DeniedImports {
    /// Takes interest of the other side. Returns whether the rules of the connection have changed with it.
    pub(super) fn handle_interest(&self, exchange: &Exchange, key: InterestKey<'_>) -> bool {
        let peer = &exchange.peer;
        if self.is_applied || !peer.traits.is_solicited {
            return false;
        }
        if key.queue.is_none() && is_literal(key.subject) {
            return false;
        }
        if !exchange.may_send.deny_part_of(key.subject) {
            return false;
        }
        peer.overlapping_interest.get_or_init(|| key.subject.into());
        true
    }

    /// Adds the denied imports to the rules for messages to the hub, if they apply there. Logs once what that withholds.
    pub(super) fn restrict(
        &mut self,
        wire: &mut Wire,
        remote: &RemoteLeafOptions,
        hub: &PeerInfo,
        from_hub: &PeerRules,
        to_hub: PeerRules,
    ) -> Result<PeerRules, PermissionError> {
        let Some(exchange) = &wire.exchange else { return Ok(to_hub) };
        if hub.jetstream && from_hub.deny_part_of(JETSTREAM_API) {
            exchange.peer.overlapping_interest.get_or_init(|| JETSTREAM_API.into());
        }
        let Some(cause) = exchange.peer.overlapping_interest.get() else { return Ok(to_hub) };
        let of_user = hub.import.iter().flat_map(|permission| &permission.deny);
        let denied = denying(&Vec::from_iter(remote.denials.imports.iter().chain(of_user)));
        let withheld = denied.deny.iter().filter(|rule| to_hub.allow_part_of(rule.subject.as_bytes(), None));
        let withheld: Vec<_> = withheld.map(|rule| rule.subject.as_str()).collect();
        if !withheld.is_empty() && !self.is_applied {
            let text = format!(
                "Messages on {:?} are no longer sent to the hub, because deny_imports or the subscribe rules of the leafnode's \
                 user deny them, and there is a subscription to {cause:?}. If that is intended, add them to deny_exports",
                withheld.join(", ")
            );
            wire.log(LogLine::Warning(text));
        }
        self.is_applied = true;
        to_hub.and(Some(&denied))
    }
}
