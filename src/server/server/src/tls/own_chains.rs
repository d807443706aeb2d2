//! Whether other servers and the tools would accept the certificates of this server.

use ::certificates::{Authorities, Refusal, Usage, provider};
use clock::Timestamp;
use options::TlsOptions;

use super::certificates::{Certificates, read_certificates};
use super::peer::unix_time;

/// Returns a sentence for each certificate of a block that a peer would reject.
///
/// The servers of a cluster have the same `ca_file`. Which authorities any other peer trusts is unknown, so the last certificate
/// of the chain counts as trusted there, and a missing authority is no fault.
pub(super) fn warnings(
    block: &TlsOptions,
    certificates: &Certificates,
    usage: Usage,
    is_of_routes: bool,
    now: Timestamp,
) -> Vec<String> {
    // A file that cannot be read is an error where it is used.
    let named = block.verification.ca_file.as_deref().and_then(|file| read_certificates(file).ok()).unwrap_or_default();
    let knows_authorities = is_of_routes && !named.is_empty() && !block.verification.is_insecure;
    let mut warnings = Vec::new();
    for served in certificates.iter() {
        let chain = served.chain();
        let Some((own, others)) = chain.split_first() else { continue };
        let verify = |roots| {
            Authorities::new(roots, provider().signature_verification_algorithms).verify(
                own,
                others,
                usage,
                unix_time(now),
            )
        };
        let mut verdict = verify(named.clone());
        if !knows_authorities && verdict.as_ref().is_err_and(Refusal::depends_on_authorities) {
            verdict = verify(others.last().cloned().into_iter().collect());
        }
        let Err(refusal) = verdict else { continue };
        if knows_authorities || !refusal.depends_on_authorities() {
            warnings.push(format!("{}: servers and tools of nats-rs would reject the {refusal}", served.cert_file));
        }
    }
    warnings
}
