//! The streams that an MQTT device creates when it connects to a new cluster before the restore.
//!
//! Devices reconnect by themselves, so that is hard to prevent. Their few sessions must not block those of all others.

use client::JetStream;
use clock::Timestamp;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;

/// The streams of MQTT in one account that a restore replaces.
#[derive(Default)]
pub(super) struct EarlyStreams {
    names: Vec<String>,
    messages: u64,
}

pub(super) fn is_mqtt(stream: &str) -> bool {
    stream.starts_with("$MQTT_")
}

impl EarlyStreams {
    /// Finds them among the `existing` streams that the backup has too.
    ///
    /// There are none unless all of these are of MQTT, were created after the backup, and do not come from a restore. Otherwise, the
    /// account is in use.
    pub(super) async fn find(
        jetstream: &JetStream,
        existing: Vec<String>,
        saved_at: Option<Timestamp>,
    ) -> Result<Self, CommandError> {
        if saved_at.is_none() || !existing.iter().all(|name| is_mqtt(name)) {
            return Ok(Self::default());
        }
        let mut messages = 0;
        for name in &existing {
            let info = jetstream.stream(name).await?;
            let is_restored = info.state.messages > 0 && info.state.first_ts < info.created;
            if is_restored || info.created <= saved_at {
                return Ok(Self::default());
            }
            messages += info.state.messages;
        }
        Ok(Self { names: existing, messages })
    }

    pub(super) fn contains(&self, stream: &str) -> bool {
        self.names.iter().any(|name| name == stream)
    }

    /// Asks before anything is restored, unless the streams are empty.
    pub(super) async fn confirm(
        &self,
        account: &str,
        is_dry: bool,
        invocation: &Invocation,
    ) -> Result<(), CommandError> {
        if self.names.is_empty() {
            return Ok(());
        }
        invocation.remark(&format!(
            "MQTT devices have connected to {account} before the restore. It replaces their streams, which have {}: sessions, retained and \
             queued messages. Restart the servers afterwards, so that they and those devices use the restored ones.",
            counted(self.messages, "message")
        ));
        if is_dry || self.messages == 0 {
            return Ok(());
        }
        invocation.confirm(&format!("Replace the MQTT streams of {account}?")).await
    }
}
