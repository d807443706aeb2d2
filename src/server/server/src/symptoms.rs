//! Counts why connections end, and why the server cannot accept them.

use std::io;
use std::sync::atomic::Ordering;

use monitor_api::Symptom;
use protocol::ClosedReason;
use rustix::io::Errno;

use crate::connection::Driver;
use crate::session::Session;
use crate::shared::Shared;

impl Driver {
    /// Counts the cause of the connection's end, unless one has been counted.
    pub(crate) fn record_end(&self, symptom: Symptom, detail: impl ToString) {
        self.connection.record_end(symptom, self.now(), || detail.to_string());
    }

    /// Counts an end of which only the reason is known. The session of another server counts its own.
    pub(crate) fn record_closed(&self, reason: ClosedReason) {
        if self.session.peer().is_some() && reason != ClosedReason::InternalClient {
            return;
        }
        if let Session::Mqtt(mqtt) = &self.session {
            mqtt.record_end(self.now());
        }
        let connection = &self.connection;
        let lifetime = self.context.shared.clock.wall().since(connection.start);
        let messages = connection.counters.in_messages.load(Ordering::Relaxed);
        if let Some(symptom) = Symptom::of_closed(reason, lifetime, connection.account().is_some(), messages) {
            self.record_end(symptom, reason);
        }
    }
}

pub(crate) fn record_accept_error(shared: &Shared, error: &io::Error) {
    let symptom = match Errno::from_io_error(error) {
        Some(Errno::MFILE | Errno::NFILE) => Symptom::NoFileDescriptors,
        // The client has given up, as probes do.
        Some(Errno::CONNABORTED) => Symptom::Probe,
        Some(_) | None => Symptom::AcceptFailed,
    };
    shared.published.symptoms.record(symptom, "", shared.clock.mono(), || error.to_string());
}
