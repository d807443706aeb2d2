//! Puts changed certificates, keys and authorities in force without a reload.
//!
//! The configuration file is not read, and open connections are not touched.

use std::collections::BTreeSet;
use std::time::Duration;

use clock::Clock;
use monitor_api::Symptom;
use server_core::Symptoms;

use super::PublishedTls;
use super::watch::FileWatch;

/// How often the files are polled.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Polls the files for as long as the server runs. `on_renewal` is called when new ones are in force.
///
/// It must run on the hub's thread: then no reload can come between the check for one and the publication. The files are read on
/// another thread, because a file system or an OCSP responder may be slow.
pub(crate) async fn renew_certificates(
    published: &PublishedTls,
    symptoms: &Symptoms,
    clock: &Clock,
    on_renewal: impl Fn(),
) {
    let mut watch = FileWatch::default();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(mut tls) = published.current().filter(|tls| tls.files().next().is_some()) else { continue };
        let mut lent = std::mem::take(&mut watch);
        let own_clock = clock.clone();
        let poll = move || {
            lent.poll(tls.files());
            let outcomes = tls.renew(&lent, &own_clock);
            (lent, tls, outcomes)
        };
        let Some((returned, tls, outcomes)) = threads::tasks::run_blocking(poll).await else { continue };
        watch = returned;
        if outcomes.is_empty() || !published.publish_renewed(tls) {
            continue;
        }
        if outcomes.iter().any(|(_, outcome)| outcome.is_ok()) {
            on_renewal();
        }
        // Several blocks may have the same files.
        let mut renewed = BTreeSet::new();
        let mut errors = BTreeSet::new();
        for (due, outcome) in outcomes {
            match outcome {
                Ok(()) => _ = renewed.insert(due.paths),
                Err(_) if due.is_retry => {}
                Err(error) => _ = errors.insert(error.to_string()),
            }
        }
        for paths in renewed {
            tracing::info!("Loaded changed TLS files: {paths}");
            symptoms.resolve(Symptom::TlsFilesRejected);
        }
        for error in errors {
            tracing::error!("Changed TLS files cannot be used, the previous ones stay in use: {error}");
            symptoms.record(Symptom::TlsFilesRejected, "", clock.mono(), || error);
        }
    }
}
