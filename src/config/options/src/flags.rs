//! What the command line overrides.

use std::fmt;
use std::sync::Arc;

use crate::address::Port;
use crate::options::Options;
use crate::tls::{CertificatePair, PeerVerification, TlsOptions};
use crate::url::ServerUrl;

/// What a flag with its value does to a `T`.
pub(crate) type Assignment<T> = Arc<dyn Fn(&mut T) + Send + Sync>;

/// Flags that were given; each overrides what the file says. Apply them again after every reload.
///
/// Only flags that depend on each other, or that can fail, have fields.
#[derive(Clone, Default)]
pub struct FlagOverrides {
    /// In the order of the command line, so that the last of two counts.
    pub(crate) settings: Vec<Assignment<Options>>,
    pub(crate) user: Option<String>,
    pub(crate) password: Option<String>,
    /// `--cluster`: `nats://host:port`, with user and password; empty switches the cluster off.
    pub(crate) cluster: Option<String>,
    /// `--routes`, separated by commas.
    pub(crate) routes: Option<String>,
    pub(crate) tls: TlsFlags,
}

/// Secrets never show.
impl fmt::Debug for FlagOverrides {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("FlagOverrides").finish_non_exhaustive()
    }
}

/// Flags about TLS of the client listener.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct TlsFlags {
    /// `--tls`; false switches TLS off.
    pub(crate) is_on: Option<bool>,
    /// `--tlscert`.
    pub(crate) cert_file: Option<String>,
    /// `--tlskey`.
    pub(crate) key_file: Option<String>,
    /// `--tlscacert`.
    pub(crate) ca_file: Option<String>,
    /// `--tlsverify`.
    pub(crate) verify: Option<bool>,
}

/// Flags that cannot be applied.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FlagConflict {
    /// TLS flags without `--tlscert`.
    #[error("TLS Server certificate must be present and valid")]
    NoCertificate,
    /// TLS flags without `--tlskey`.
    #[error("TLS Server private key must be present and valid")]
    NoKey,
    /// `--cluster` that is not `nats://host:port`.
    #[error("invalid cluster URL: {0}")]
    BadClusterUrl(String),
    /// `--cluster` with a user but no password.
    #[error("expected cluster password to be set")]
    NoClusterPassword,
    /// A URL in `--routes` that is none.
    #[error("invalid route URL: {0}")]
    BadRoute(String),
    /// `--routes` without a cluster to listen on.
    #[error("solicited routes require cluster capabilities, e.g. --cluster")]
    RoutesWithoutCluster,
}

impl FlagOverrides {
    /// Puts the flags over the options of the file.
    ///
    /// # Errors
    /// [`FlagConflict`]; the options are then half changed and must not be used.
    pub fn apply(&self, options: &mut Options) -> Result<(), FlagConflict> {
        for assign in &self.settings {
            assign(options);
        }
        self.apply_user(options);
        if let Some(listen) = &self.cluster {
            apply_cluster(listen, options)?;
        }
        if let Some(routes) = &self.routes {
            apply_routes(routes, options)?;
        }
        self.tls.apply(options)
    }

    /// User and password are overridden each by itself; without a user there is none.
    fn apply_user(&self, options: &mut Options) {
        let config = &mut options.auth.config;
        if self.user.is_some() || self.password.is_some() {
            let lone_password = options.auth.lone_password.clone().unwrap_or_default();
            let (user, password) = config.single_user.take().unwrap_or((String::new(), lone_password));
            let user = self.user.clone().unwrap_or(user);
            let password = self.password.clone().map_or(password, Into::into);
            config.single_user = (!user.is_empty()).then_some((user, password));
        }
    }
}

/// Empty text is none.
pub(crate) fn text(given: &str) -> Option<String> {
    (!given.is_empty()).then(|| given.to_owned())
}

impl TlsFlags {
    fn apply(&self, options: &mut Options) -> Result<(), FlagConflict> {
        if self.is_on == Some(false) {
            options.tls.block = None;
            return Ok(());
        }
        if *self == Self::default() {
            return Ok(());
        }
        let cert_file = self.cert_file.as_deref().and_then(text).ok_or(FlagConflict::NoCertificate)?;
        let key_file = self.key_file.as_deref().and_then(text).ok_or(FlagConflict::NoKey)?;
        let in_file = options.tls.block.take().unwrap_or_default();
        // What the flags don't name stays as the file has it: a certificate by flag must not lose the file's restrictions.
        options.tls.block = Some(TlsOptions {
            certificates: vec![CertificatePair { cert_file, key_file }],
            verification: PeerVerification {
                ca_file: self.ca_file.as_deref().and_then(text).or(in_file.verification.ca_file),
                verify: self.verify.unwrap_or(in_file.verification.verify),
                verifies_if_given: self.verify.is_none() && in_file.verification.verifies_if_given,
                ..in_file.verification
            },
            ..in_file
        });
        Ok(())
    }
}

fn apply_cluster(listen: &str, options: &mut Options) -> Result<(), FlagConflict> {
    let cluster = &mut options.cluster;
    if listen.is_empty() {
        cluster.listen.port = None;
        return Ok(());
    }
    let (text, is_random) = match listen.strip_suffix(":-1") {
        Some(before) => (format!("{before}:0"), true),
        None => (listen.to_owned(), false),
    };
    let url = ServerUrl::parse(&text).map_err(FlagConflict::BadClusterUrl)?;
    let port = if is_random { Some(Port::Random) } else { url.port.map(Port::Fixed) };
    if url.scheme.is_empty() || port.is_none() {
        return Err(FlagConflict::BadClusterUrl("write it as nats://host:port".to_owned()));
    }
    if url.user.is_some() && url.password.is_none() {
        return Err(FlagConflict::NoClusterPassword);
    }
    cluster.listen.host = if url.host.is_empty() { crate::server::ANY_HOST.to_owned() } else { url.host };
    cluster.listen.port = port.filter(|port| *port != Port::Fixed(0));
    cluster.auth.user = url.user;
    cluster.auth.password = url.password.map(Into::into);
    Ok(())
}

fn apply_routes(routes: &str, options: &mut Options) -> Result<(), FlagConflict> {
    options.cluster.routes = routes
        .split(',')
        .filter(|route| !route.trim().is_empty())
        .map(ServerUrl::parse)
        .collect::<Result<_, _>>()
        .map_err(FlagConflict::BadRoute)?;
    if !options.cluster.routes.is_empty() && options.cluster.listen.port.is_none() {
        return Err(FlagConflict::RoutesWithoutCluster);
    }
    Ok(())
}
