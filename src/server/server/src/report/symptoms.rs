//! The counts of what the server has refused, dropped, cut off or repeated.

use monitor_api::metrics::{Exposition, MetricKind};
use monitor_api::{Symptom, SymptomReport, Varz, VarzOptions};

use super::Reports;

impl Reports {
    /// Returns `VARZ` for the system account.
    pub(crate) fn varz_with_examples(&self, options: VarzOptions) -> Varz {
        let mut varz = self.varz();
        if !options.symptoms {
            return varz;
        }
        let configured = self.configured.load_full();
        match self.rejected_file.check() {
            Some(Err(error)) => varz.statistics.config_error = error,
            Some(Ok(digest)) if digest == configured.file.digest => {
                self.shared.published.symptoms.resolve(Symptom::ReloadRejected)
            }
            Some(Ok(_)) | None => {}
        }
        let jetstream = &configured.options.jetstream;
        varz.statistics.temporary_store = jetstream.is_enabled && jetstream.has_temporary_store();
        varz.symptoms = Some(self.symptoms().into_iter().filter(|report| !report.accounts.is_empty()).collect());
        varz.sizes = Some(self.shared.published.symptoms.sizes.report(None));
        varz
    }

    /// Returns `/varz` for the monitoring port, which has no login.
    pub(crate) fn varz_without_examples(&self, options: VarzOptions) -> Varz {
        let mut varz = self.varz_with_examples(options);
        for count in varz.symptoms.iter_mut().flatten().flat_map(|report| &mut report.accounts) {
            count.example.clear();
        }
        if !varz.statistics.config_error.is_empty() {
            "its log has the reason".clone_into(&mut varz.statistics.config_error);
        }
        varz
    }

    fn symptoms(&self) -> Vec<SymptomReport> {
        self.shared.published.symptoms.report(self.shared.clock.now())
    }

    /// Every reason has a series from the start, because Prometheus sees no increase in the first sample of a series.
    #[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
    pub(super) fn add_symptoms(&self, metrics: &mut Exposition, server_id: &str) {
        for report in self.symptoms() {
            let labels = [("server_id", server_id), ("reason", report.reason.as_str())];
            let help = "What the server has refused, dropped, cut off or repeated";
            metrics.add("natsrs_symptoms", help, MetricKind::Counter, &labels, report.total as f64);
            for count in report.accounts.iter().filter(|count| !count.account.is_empty()) {
                let labels = [labels[0], labels[1], ("account", count.account.as_str())];
                let help = "The part of natsrs_symptoms that belongs to an account";
                metrics.add_asset("natsrs_account_symptoms", help, MetricKind::Counter, &labels, count.total as f64);
            }
        }
    }
}
