//! How a connection is opened: through a proxy or to one of the addresses of a host, and then with TLS.

use std::fmt;
use std::io::{self, Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, StreamOwned};
use ureq::Error;
use ureq::unversioned::transport::time::Duration;
use ureq::unversioned::transport::{
    Buffers, ConnectProxyConnector, ConnectionDetails, Connector, LazyBuffers, NextTimeout, SocksConnector,
    TcpConnector, Transport, TransportAdapter,
};

/// How long an address has at first, before the next one is tried.
///
/// Source: Go's documentation of `net.Dialer.FallbackDelay`.
const FIRST_ATTEMPT_MILLIS: u64 = 300;

/// Returns the settings for HTTPS. It is called for each connection that needs them, so plain HTTP works without certificates.
pub type TlsSettings = Arc<dyn Fn() -> io::Result<Arc<ClientConfig>> + Send + Sync>;

pub(crate) fn chain(tls: TlsSettings) -> impl Connector {
    ().chain(SocksConnector::default()).chain(ConnectProxyConnector::default()).chain(AnyAddress).chain(Tls(tls))
}

/// Gives each address of a host a short time first, with IPv6 and IPv4 in turns. `ureq` alone would spend more than half of the
/// timeout on an address that drops packets.
#[derive(Debug)]
struct AnyAddress;

impl<In: Transport> Connector<In> for AnyAddress {
    type Out = <TcpConnector as Connector<In>>::Out;

    fn connect(&self, details: &ConnectionDetails, chained: Option<In>) -> Result<Option<Self::Out>, Error> {
        let tcp = TcpConnector::default();
        if chained.is_some() || details.addrs.len() < 2 {
            return tcp.connect(details, chained);
        }
        let all = &details.addrs[..];
        let mut order: Vec<_> = all.iter().enumerate().collect();
        order.sort_by_key(|(index, address)| {
            all[..*index].iter().filter(|earlier| earlier.is_ipv6() == address.is_ipv6()).count()
        });
        for (attempts, (_, address)) in (1_u64..).zip(order) {
            let mut addrs = details.resolver.empty();
            addrs.push(*address);
            // It counts from `details.now`.
            let after = details.timeout.after.min(Duration::from_millis(FIRST_ATTEMPT_MILLIS * attempts));
            let attempt = ConnectionDetails {
                addrs,
                timeout: NextTimeout { after, ..details.timeout },
                current_time: Arc::clone(&details.current_time),
                run_connector: Arc::clone(&details.run_connector),
                register_shutdown: Arc::clone(&details.register_shutdown),
                ..*details
            };
            if let Ok(connected) = tcp.connect(&attempt, None::<In>) {
                return Ok(connected);
            }
        }
        // A distant host needs more time.
        tcp.connect(details, chained)
    }
}

/// The TLS of `ureq` accepts no `ClientConfig`, and so neither our checks of certificates nor the settings of a `tls` block.
struct Tls(TlsSettings);

impl<In: Transport> Connector<In> for Tls {
    type Out = Box<dyn Transport>;

    fn connect(&self, details: &ConnectionDetails, chained: Option<In>) -> Result<Option<Self::Out>, Error> {
        let Some(transport) = chained else { return Ok(None) };
        let transport: Box<dyn Transport> = Box::new(transport);
        if !details.needs_tls() {
            return Ok(Some(transport));
        }
        let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let name = ServerName::try_from(host.to_owned()).map_err(tls_error)?;
        let connection = ClientConnection::new((self.0)().map_err(tls_error)?, name).map_err(tls_error)?;
        // The first write performs the handshake.
        let stream = StreamOwned::new(connection, TransportAdapter::new(transport, Arc::clone(&details.current_time)));
        let buffers = LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size());
        Ok(Some(Box::new(TlsTransport { stream, buffers })))
    }
}

/// Returns the kind of error with which rustls reports a failed handshake.
fn tls_error(error: impl std::error::Error + Send + Sync + 'static) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

struct TlsTransport {
    stream: StreamOwned<ClientConnection, TransportAdapter>,
    buffers: LazyBuffers,
}

impl Transport for TlsTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.sock.set_timeout(timeout);
        self.stream.write_all(&self.buffers.output()[..amount])?;
        Ok(self.stream.flush()?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.sock.set_timeout(timeout);
        let count = self.stream.read(self.buffers.input_append_buf())?;
        self.buffers.input_appended(count);
        Ok(count > 0)
    }

    fn is_open(&mut self) -> bool {
        self.stream.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Tls").finish_non_exhaustive()
    }
}

impl fmt::Debug for TlsTransport {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("TlsTransport").finish_non_exhaustive()
    }
}
