//! The rule about the keys of OIDC issuers.

use super::{Finding, Observation, Problem, Severity};
use crate::quantity::span;

pub(super) fn find(now: &Observation, found: &mut Vec<Finding>) {
    for server in &now.servers {
        let name = &server.info.name;
        let Some(varz) = &server.varz else { continue };
        for issuer in varz.statistics.oidc_issuers.iter().filter(|issuer| !issuer.error.is_empty()) {
            let (severity, what, effect) = match issuer.loaded.filter(|_| issuer.keys > 0) {
                None => (Severity::Critical, "no keys".to_owned(), "all tokens of this issuer are refused"),
                Some(loaded) => (
                    Severity::Warning,
                    format!("old keys (loaded {} ago)", span(varz.process.now.since(loaded))),
                    "tokens with newer keys are refused, and those with withdrawn keys are accepted",
                ),
            };
            let summary = format!("server {name} has {what} of the OIDC issuer {}", issuer.issuer);
            found.push(
                Finding::new(severity, Problem::ISSUER_KEYS, summary)
                    .on_server(name)
                    .because([issuer.error.clone(), effect.to_owned()]),
            );
        }
    }
}
