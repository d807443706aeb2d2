//! Connecting: the settings of a context as options of the client library, and the first of several servers that responds.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_nats::{AuthError, Client, ConnectError, ConnectErrorKind, ConnectOptions, Event, ServerAddr};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::time::Instant;

use crate::any_headers::AnyHeaders;
use crate::connection::{ConnectionSettings, Notices, Reception};
use crate::context::{Context, redact_servers};
use crate::dialer::Dialer;
use crate::error::{ConnectFailure, Error, LoginKind};
use crate::login::Login;
use crate::raw::RawDialer;
use crate::secret::Lookup;
use crate::tls::TlsFiles;

/// How long a server may be silent before the next one is tried beside it, unless that leaves no time for the others.
const HEAD_START_MAX: Duration = Duration::from_secs(1);

/// The parts of a new connection.
pub(crate) struct Connected {
    pub(crate) client: Client,
    pub(crate) dialer: Arc<Dialer>,
    pub(crate) raw_dialer: RawDialer,
    /// With it, `client` is not connected.
    pub(crate) any_headers: Option<AnyHeaders>,
}

/// Connects to the first server that lets the client in. They are tried in their order; one that fails is followed by the next
/// at once, one that is silent after [`HEAD_START_MAX`] at the latest.
pub(crate) async fn connect(
    settings: &ConnectionSettings,
    lookup: &(dyn Lookup + Sync),
    notices: &Arc<Notices>,
    reception: Reception,
) -> Result<Connected, Error> {
    let named = parse_servers(&settings.context)?;
    let addresses = match (settings.address, named.first()) {
        (Some(address), Some(server)) => vec![at_address(server, address)],
        _ => named.clone(),
    };
    let login = Arc::new(Login::of(&settings.context, lookup).await?);
    let deadline = Instant::now() + settings.timeout;
    let share = settings.timeout / u32::try_from(addresses.len().max(1)).unwrap_or(u32::MAX);
    let head_start = HEAD_START_MAX.min(share);
    let mut attempts = FuturesUnordered::new();
    let mut next = 0;
    let mut failures = Vec::new();
    loop {
        if let (Some(first), Some(server)) = (addresses.get(next), named.get(next)) {
            let dialer = Arc::new(Dialer::new(first, server, &named));
            let options = connect_options(settings, &login, &dialer, notices)?;
            let tls = TlsFiles::of(&settings.context.tls)?.config_for(Some(&dialer))?;
            let options = options.tls_client_config(tls.clone());
            let raw = RawDialer::like_library(settings, server, named.clone(), Arc::clone(&login), tls);
            let addresses = addresses.clone();
            attempts.push(async move {
                let (client, any_headers) = match reception {
                    Reception::AnyHeaders => {
                        Box::pin(attempt_without_library(raw.clone(), addresses, options, notices)).await?
                    }
                    Reception::Library => (attempt(first, addresses, options, settings.timeout).await?, None),
                };
                Ok::<_, ConnectError>(Connected { client, dialer, raw_dialer: raw, any_headers })
            });
            next += 1;
        }
        let has_more = next < addresses.len();
        let patience = if has_more { deadline.min(Instant::now() + head_start) } else { deadline };
        match tokio::time::timeout_at(patience, attempts.next()).await {
            Ok(Some(Ok(connected))) => return Ok(connected),
            Ok(Some(Err(source))) => failures.push(source),
            Ok(None) => break,
            Err(_) if Instant::now() >= deadline => break,
            Err(_) => {}
        }
    }
    Err(most_telling(failures, settings, login.kind(addresses.first())))
}

/// One address of a server. A proxy for websockets is only known by its name.
fn at_address(server: &ServerAddr, address: SocketAddr) -> ServerAddr {
    let at_address = format!("{}://{address}", server.scheme()).parse().ok();
    at_address.filter(|_| !server.is_websocket()).unwrap_or_else(|| server.clone())
}

/// Connects to one server. A name that stands for several addresses shares its time between them.
async fn attempt(
    first: &ServerAddr,
    addresses: Vec<ServerAddr>,
    options: ConnectOptions,
    timeout: Duration,
) -> Result<Client, ConnectError> {
    // All addresses of one's own machine either respond or refuse at once.
    let remote = first.socket_addrs().await.map_or(0, |found| found.filter(|found| !found.ip().is_loopback()).count());
    let share = timeout / u32::try_from(remote.max(1)).unwrap_or(u32::MAX);
    async_nats::connect_with_options(addresses, options.connection_timeout(share)).await
}

/// Connects a wire to one server. The library's client waits for ever for the choice of a server, so there is only one login.
async fn attempt_without_library(
    raw: RawDialer,
    addresses: Vec<ServerAddr>,
    options: ConnectOptions,
    notices: &Arc<Notices>,
) -> Result<(Client, Option<AnyHeaders>), ConnectError> {
    let idle = options.retry_on_initial_connect().reconnect_to_server_callback(|_, _| std::future::pending());
    let client = async_nats::connect_with_options(addresses, idle).await?;
    let any_headers = AnyHeaders::open(raw, client.new_inbox(), notices).await?;
    Ok((client, Some(any_headers)))
}

/// Of several failures the one that the user can do something about.
fn most_telling(failures: Vec<ConnectError>, settings: &ConnectionSettings, login: LoginKind) -> Error {
    let timeout = settings.timeout;
    let servers = settings.address.map_or_else(|| settings.context.servers_redacted(), |address| address.to_string());
    let rank = |failure| match failure {
        ConnectFailure::Denied(_) | ConnectFailure::LoginTooLong => 0,
        ConnectFailure::TlsIdentity
        | ConnectFailure::TlsAuthority
        | ConnectFailure::TlsAbsent
        | ConnectFailure::Tls => 1,
        ConnectFailure::Address => 2,
        ConnectFailure::Unreachable => 3,
    };
    let responded = failures.into_iter().filter(|source| source.kind() != ConnectErrorKind::TimedOut);
    let classified = responded.map(|source| (failure_class(&source, login), source));
    match classified.min_by_key(|(failure, _)| rank(*failure)) {
        Some((failure, source)) => Error::Connect { servers, failure, source },
        None => Error::ConnectTimeout { servers, timeout },
    }
}

fn connect_options(
    settings: &ConnectionSettings,
    login: &Arc<Login>,
    dialer: &Arc<Dialer>,
    notices: &Arc<Notices>,
) -> Result<ConnectOptions, Error> {
    let context = &settings.context;
    if !context.socks_proxy.is_empty() {
        return Err(Error::setting("socks_proxy", "connections through a SOCKS proxy are not supported"));
    }
    if !context.windows.store.is_empty() {
        return Err(Error::setting("windows_cert_store", "the Windows certificate store is not supported"));
    }
    let login = Arc::clone(login);
    let answering = Arc::clone(dialer);
    let choosing = Arc::clone(dialer);
    let refusals = Arc::clone(notices);
    let log_in = move |nonce: Vec<u8>| {
        let auth = login.auth(&nonce, Some(&answering.login_address()));
        ready(auth.map_err(|error| AuthError::new(error.to_string())))
    };
    let mut options = ConnectOptions::with_auth_callback(log_in).reconnect_to_server_callback(move |pool, _| {
        // The library's events name only the class of a failure; its list of servers has the reason.
        if let Some(reason) = choosing.latest_failure(&pool).and_then(refusal)
            && !refusals.is_library_replaced()
        {
            refusals.set_refusal(Some(reason));
        }
        ready(choosing.choose(&pool))
    });
    if context.tls_first {
        options = options.tls_first();
    }
    // The library would take the advertised WebSocket ports of a cluster for ordinary ones.
    if parse_servers(context)?.iter().any(ServerAddr::is_websocket) {
        options = options.ignore_discovered_servers();
    }
    if !context.inbox_prefix.is_empty() {
        options = options.custom_inbox_prefix(&context.inbox_prefix);
    }
    if !settings.echo {
        options = options.no_echo();
    }
    let sink = Arc::clone(notices);
    // The first connection is no news.
    let was_lost = AtomicBool::new(false);
    Ok(options.name(&settings.name).request_timeout(Some(settings.timeout)).event_callback(move |event| {
        let is_news = match event {
            Event::Connected => was_lost.swap(false, Ordering::Relaxed),
            Event::Disconnected => !was_lost.swap(true, Ordering::Relaxed),
            Event::LameDuckMode
            | Event::Draining
            | Event::Closed
            | Event::SlowConsumer(_)
            | Event::ServerError(_)
            | Event::ClientError(_) => true,
        };
        if is_news && !sink.is_library_replaced() {
            sink.add_event(&event);
        }
        ready(())
    }))
}

pub(crate) fn parse_servers(context: &Context) -> Result<Vec<ServerAddr>, Error> {
    let parse = |server: &str| {
        server
            .trim()
            .parse()
            .map_err(|_| Error::setting("url", format!("{:?} is not a server address", redact_servers(server))))
    };
    context.servers().split(',').filter(|server| !server.trim().is_empty()).map(parse).collect()
}

fn failure_class(error: &async_nats::ConnectError, login: LoginKind) -> ConnectFailure {
    match error.kind() {
        ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => ConnectFailure::Denied(login),
        ConnectErrorKind::ServerParse | ConnectErrorKind::Dns => ConnectFailure::Address,
        ConnectErrorKind::Tls => tls_failure(error).unwrap_or(ConnectFailure::Tls),
        ConnectErrorKind::Io if error.to_string().contains("control line exceeded") => ConnectFailure::LoginTooLong,
        ConnectErrorKind::Io if error.to_string().contains(protocol::ServerError::RETRY_LOGIN) => {
            ConnectFailure::Denied(login)
        }
        ConnectErrorKind::TimedOut | ConnectErrorKind::Io | ConnectErrorKind::MaxReconnects => {
            tls_failure(error).unwrap_or(ConnectFailure::Unreachable)
        }
    }
}

/// The client library reports a failed handshake as I/O; only its text shows that.
fn tls_failure(error: &async_nats::ConnectError) -> Option<ConnectFailure> {
    let causes = std::iter::successors(std::error::Error::source(error), |&cause| cause.source());
    causes.map(ToString::to_string).find_map(|text| tls_sign(&text))
}

pub(crate) fn tls_sign(text: &str) -> Option<ConnectFailure> {
    let signs = [
        ("InvalidContentType", ConnectFailure::TlsAbsent),
        ("it is marked as an authority", ConnectFailure::TlsAuthority),
        ("CertificateRequired", ConnectFailure::TlsIdentity),
        ("certificate", ConnectFailure::Tls),
        ("received fatal alert", ConnectFailure::Tls),
        ("handshake", ConnectFailure::Tls),
    ];
    signs.into_iter().find(|(sign, _)| text.contains(sign)).map(|(_, failure)| failure)
}

/// Returns the reason in the text of a failed attempt, unless the server was merely out of reach. The library writes the class of
/// the failure before it, and `nats:` before what a server has said.
fn refusal(failure: &str) -> Option<&str> {
    let (class, reason) = failure.split_once(": ")?;
    let is_own_fault = class == ConnectErrorKind::Authentication.to_string() || tls_sign(reason).is_some();
    reason.strip_prefix("nats: ").or(is_own_fault.then_some(reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bad_addresses_are_refused_without_their_password() {
        let context = Context { url: "nats://u:secret@h:port".to_owned(), ..Context::default() };
        let text = parse_servers(&context).expect_err("not a port").to_string();
        assert!(!text.contains("secret"), "{text}");
    }
}
