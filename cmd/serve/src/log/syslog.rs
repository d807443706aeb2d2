//! The system's log, over its local socket or a network.
//!
//! Source: RFC 3164, "The BSD syslog Protocol".

use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::os::fd::AsFd;
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::time::{Duration, Instant};

use jiff::ZonedDateTime;
use rustix::net::RecvFlags;
use server::address_of;

use super::line::Severity;

/// Where local system logs listen.
const LOCAL: [&str; 3] = ["/dev/log", "/var/run/syslog", "/var/run/log"];

/// The facility "system daemons".
const DAEMON: u8 = 3;

/// How long a remote log may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a remote log is left alone after it could not be reached; lines are dropped meanwhile.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// A connection to a log, made again when the log was restarted.
#[derive(Debug)]
pub(super) struct Syslog {
    /// Where the log is; `None` is this machine's.
    url: Option<String>,
    /// `None` while the log can't be reached.
    socket: Option<Socket>,
    /// When a remote log could not be reached last.
    failed_at: Option<Instant>,
    tag: String,
    host: String,
}

#[derive(Debug)]
enum Socket {
    Local(UnixDatagram),
    LocalStream(UnixStream),
    Udp(UdpSocket),
    Tcp(TcpStream),
}

impl Syslog {
    /// The log of this machine.
    pub(super) fn local() -> io::Result<Self> {
        Self::connect(None)
    }

    /// A log named by `udp://host:port`, `tcp://host:port` or `unix:///path`; without a scheme it is UDP.
    pub(super) fn remote(url: &str) -> io::Result<Self> {
        Self::connect(Some(url.to_owned()))
    }

    fn connect(url: Option<String>) -> io::Result<Self> {
        let socket = Some(Socket::open(url.as_deref())?);
        let program = std::env::args().next().unwrap_or_default();
        let tag = program.rsplit('/').next().unwrap_or("nats-server").to_owned();
        let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
        Ok(Self { url, socket, failed_at: None, tag, host })
    }

    /// Sends a line, over a new connection if the log was restarted.
    pub(super) fn write(&mut self, severity: Severity, text: &str) -> io::Result<()> {
        let priority = DAEMON * 8 + level(severity);
        let now = ZonedDateTime::now();
        let tag = &self.tag;
        let pid = std::process::id();
        let host = &self.host;
        let local = format!("<{priority}>{} {tag}[{pid}]: {text}\n", now.strftime("%b %e %H:%M:%S"));
        let remote = format!("<{priority}>{} {host} {tag}[{pid}]: {text}\n", now.strftime("%Y-%m-%dT%H:%M:%S%:z"));
        if let Some(socket) = &mut self.socket
            && socket.send(&local, &remote).is_ok()
        {
            return Ok(());
        }
        self.socket = None;
        if self.failed_at.is_some_and(|failed_at| failed_at.elapsed() < RETRY_AFTER) {
            return Err(io::ErrorKind::NotConnected.into());
        }
        let opened = Socket::open(self.url.as_deref());
        // Only a remote log makes the server wait.
        let is_slow = self.url.as_ref().is_some_and(|url| url.starts_with("tcp"));
        self.failed_at = (opened.is_err() && is_slow).then(Instant::now);
        self.socket.insert(opened?).send(&local, &remote)
    }
}

impl Socket {
    fn open(url: Option<&str>) -> io::Result<Self> {
        let Some(url) = url else { return Self::open_local() };
        let (scheme, rest) = url.split_once("://").unwrap_or(("udp", url));
        match scheme {
            "udp" => {
                let socket = UdpSocket::bind("0.0.0.0:0").or_else(|_| UdpSocket::bind("[::]:0"))?;
                socket.connect(address(rest)?)?;
                Ok(Self::Udp(socket))
            }
            "tcp" => {
                let socket = TcpStream::connect_timeout(&address(rest)?, CONNECT_TIMEOUT)?;
                socket.set_write_timeout(Some(CONNECT_TIMEOUT))?;
                Ok(Self::Tcp(socket))
            }
            "unix" => Ok(Self::LocalStream(UnixStream::connect(rest)?)),
            _ => Err(io::Error::new(io::ErrorKind::InvalidInput, "udp, tcp or unix is expected")),
        }
    }

    fn open_local() -> io::Result<Self> {
        let socket = UnixDatagram::unbound()?;
        let mut last = io::Error::from(io::ErrorKind::NotFound);
        for path in LOCAL {
            match socket.connect(path) {
                Ok(()) => return Ok(Self::Local(socket)),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    /// Sends the line in the form of local or of remote logs.
    fn send(&mut self, local: &str, remote: &str) -> io::Result<()> {
        match self {
            Self::Local(socket) => socket.send(local.as_bytes()).map(drop),
            Self::Udp(socket) => socket.send(remote.as_bytes()).map(drop),
            Self::LocalStream(socket) => open_end(socket).and_then(|()| socket.write_all(local.as_bytes())),
            Self::Tcp(socket) => open_end(socket).and_then(|()| socket.write_all(remote.as_bytes())),
        }
    }
}

/// The address of `host:port`.
fn address(text: &str) -> io::Result<SocketAddr> {
    let invalid = || io::Error::new(io::ErrorKind::InvalidInput, "a host and a port are expected");
    let (host, port) = text.rsplit_once(':').ok_or_else(invalid)?;
    let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    address_of(host, port.parse().map_err(|_| invalid())?)
}

/// Fails if the other end of a stream was closed. The first write after that would still succeed, and its line be lost.
fn open_end(stream: &impl AsFd) -> io::Result<()> {
    match rustix::net::recv(stream, &mut [0_u8; 1], RecvFlags::PEEK | RecvFlags::DONTWAIT) {
        Ok((_, 0)) => Err(io::ErrorKind::NotConnected.into()),
        // Logs send nothing, so usually there is nothing to read yet.
        Ok(_) | Err(_) => Ok(()),
    }
}

fn level(severity: Severity) -> u8 {
    match severity {
        Severity::Fatal => 2,
        Severity::Error => 3,
        Severity::Warning => 4,
        Severity::Info => 5,
        Severity::Debug | Severity::Trace => 7,
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn a_remote_log_gets_priority_host_and_text() {
        let log = UdpSocket::bind("127.0.0.1:0").expect("a port is free");
        log.set_read_timeout(Some(Duration::from_secs(5))).expect("a timeout can be set");
        let address = log.local_addr().expect("it is bound");
        let mut syslog = Syslog::remote(&format!("udp://{address}")).expect("UDP needs no peer");
        syslog.write(Severity::Info, "Server is ready").expect("it can be sent");
        let mut line = [0; 500];
        let count = log.recv(&mut line).expect("it arrives");
        let line = String::from_utf8_lossy(&line[..count]);
        assert!(line.starts_with("<29>20") && line.ends_with("]: Server is ready\n"), "{line}");
        for bad in ["http://x", "udp://x", "udp://127.0.0.1:x", "tcp://999.0.0.1:514"] {
            assert!(Syslog::remote(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_log_that_was_restarted_gets_the_next_line() {
        use std::io::Read;
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("log");
        let url = format!("unix://{}", path.display());
        let log = UnixListener::bind(&path).expect("a new socket");
        let mut syslog = Syslog::remote(&url).expect("it listens");
        drop(log.accept().expect("the server has connected"));
        drop(log);
        assert!(syslog.write(Severity::Info, "lost").is_err());
        std::fs::remove_file(&path).expect("the old socket");
        let log = UnixListener::bind(&path).expect("a new socket");
        syslog.write(Severity::Info, "after the restart").expect("it listens again");
        drop(syslog);
        let mut text = String::new();
        log.accept().expect("the server has connected again").0.read_to_string(&mut text).expect("a line");
        assert!(text.ends_with("]: after the restart\n"), "{text}");
    }
}
