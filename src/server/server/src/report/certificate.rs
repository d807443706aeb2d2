//! When the certificate of a listener expires.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use clock::{Clock, Timestamp};
use monitor_api::CertificateEnd;
use options::{Options, TlsOptions};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;

use crate::tls::{ListenerTls, PublishedTls, SolicitingTls, validity};

/// `/varz` lists the certificates that expire within this time.
pub(super) const EXPIRING_WITHIN: Duration = Duration::from_hours(60 * 24);

/// Returns the ends of all certificates in use. Those for the resolver are read from their files.
pub(super) fn all_ends(tls: &PublishedTls, options: &Options) -> BTreeSet<CertificateEnd> {
    let resolver = options.operator.resolver_tls.iter();
    let resolver = resolver.filter_map(|block| SolicitingTls::build(block, &Arc::default(), &Clock::real()).ok());
    tls.certificate_ends().into_iter().chain(resolver.flat_map(|tls| tls.ends)).collect()
}

/// The end of the certificate that a port presents, whatever its file contains now. A port that is off has only the file.
pub(super) fn port_expiry(listener: Option<&ListenerTls>, block: Option<&TlsOptions>) -> Option<Timestamp> {
    listener.map_or_else(|| expiry(block), ListenerTls::expiry)
}

/// The end of the first configured certificate.
///
/// `None` without TLS or if the file can't be read now.
fn expiry(block: Option<&TlsOptions>) -> Option<Timestamp> {
    let pair = block?.certificates.first()?;
    let file = std::fs::read(&pair.cert_file).ok()?;
    let certificate = CertificateDer::from_pem_slice(human_input::pem(&file).ok()?).ok()?;
    validity(&certificate).map(|validity| *validity.end())
}

#[cfg(test)]
mod tests {
    use crate::report::tests::loaded;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    #[test]
    fn the_end_of_the_certificate_is_told() {
        let mut params = CertificateParams::new(vec!["localhost".to_owned()]).expect("a valid name");
        params.not_after = date_time_ymd(2031, 2, 3);
        let key = KeyPair::generate().expect("a key");
        let pem = params.self_signed(&key).expect("signed").pem();
        let file = std::env::temp_dir().join(format!("nats-rs-expiry-{}.pem", std::process::id()));
        std::fs::write(&file, pem).expect("written");
        let mut options = loaded("").options;
        assert_eq!(super::expiry(options.tls.block.as_ref()), None);
        let cert_file = file.to_string_lossy().into_owned();
        let pair = options::CertificatePair { cert_file, key_file: String::new() };
        options.tls.block = Some(options::TlsOptions { certificates: vec![pair], ..options::TlsOptions::default() });
        assert_eq!(super::expiry(options.tls.block.as_ref()), clock::Timestamp::parse("2031-02-03T00:00:00Z"));
        std::fs::remove_file(&file).expect("removed");
        assert_eq!(super::expiry(options.tls.block.as_ref()), None);
    }
}
