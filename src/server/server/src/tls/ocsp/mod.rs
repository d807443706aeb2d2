//! OCSP: answers about the own certificate that are sent along with it, and questions about those of clients.
//!
//! Everything here may block for as long as a responder takes; the network threads leave it to others.

mod answer;
mod cache;
mod peer;
mod responder;
mod staple;
mod staple_check;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use clock::Clock;
use options::OcspPeerOptions;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::CertificateDer;

pub(crate) use cache::AnswerCache;
pub(crate) use peer::{PeerCheck, PeerRejected};
pub(crate) use staple::{Renewed, Staple, StapleContext, StapleError};
pub(crate) use staple_check::StapleCheck;

/// Checks clients as `options` say; `roots` are the authorities that sign them.
pub(crate) fn peer_check(
    options: &OcspPeerOptions,
    cache: &Arc<AnswerCache>,
    roots: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
    clock: &Clock,
) -> PeerCheck {
    cache.is_used.store(true, Ordering::Relaxed);
    PeerCheck { options: options.clone(), roots, algorithms, cache: Arc::clone(cache), clock: clock.clone() }
}

#[cfg(test)]
mod tests;
