//! Single HTTP requests, to OCSP responders and account servers. It follows no redirects and reuses no connections.

use std::error::Error as _;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use clock::Clock;
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::{Request, Response, StatusCode, Version};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Bytes that the status line and the headers of a response may have.
const HEAD_BYTES_MAX: usize = 64 * 1024;

/// The settings for HTTPS, and the name that the server's certificate must have.
pub(crate) type HttpTls = (Arc<ClientConfig>, ServerName<'static>);

/// Sends `request` and returns the body of the response. Blocks for up to `timeout`, or for the name lookup if that takes longer.
///
/// The caller must check a signature on the body: if the response states no length, a body that is cut off looks complete.
///
/// # Errors
/// `InvalidData` if the server works, but is of no use: TLS fails, the status is not 200, or the response is malformed or too
/// large. Any other kind means that it is unavailable: the lookup or the connection fails, the response is incomplete or late, or
/// its status says so.
pub(crate) fn send(
    address: impl ToSocketAddrs,
    tls: Option<HttpTls>,
    request: Request<Full<Bytes>>,
    body_bytes_max: usize,
    timeout: Duration,
    clock: &Clock,
) -> io::Result<Vec<u8>> {
    let until = clock.mono() + timeout;
    let addresses: Vec<SocketAddr> = address.to_socket_addrs()?.collect();
    let time_left = until.since(clock.mono());
    let fetch = async move {
        let socket = TcpStream::connect(addresses.as_slice()).await?;
        let Some((config, name)) = tls else { return exchange(socket, request, body_bytes_max).await };
        exchange(TlsConnector::from(config).connect(name, socket).await?, request, body_bytes_max).await
    };
    // The caller's thread may have a runtime already, and then cannot run a second one.
    let main = move || tokio::time::timeout(time_left, Box::pin(fetch));
    match threads::tasks::start_thread("http-request".to_owned(), || {}, main)?.join() {
        Ok(Ok(Ok(body))) => body,
        Ok(Ok(Err(_))) => Err(io::ErrorKind::TimedOut.into()),
        Ok(Err(_)) | Err(_) => Err(io::Error::other("the thread of the request has failed")),
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    mut request: Request<Full<Bytes>>,
    body_bytes_max: usize,
) -> io::Result<Vec<u8>> {
    // With HTTP/1.0, the server closes the connection after its response. Simple responders compare header names by case.
    *request.version_mut() = Version::HTTP_10;
    let (mut sender, connection) = http1::Builder::new()
        .title_case_headers(true)
        .max_buf_size(HEAD_BYTES_MAX)
        .handshake(TokioIo::new(stream))
        .await
        .map_err(|error| broken(&error))?;
    let mut body = std::pin::pin!(async {
        let response = sender.send_request(request).await.map_err(|error| broken(&error))?;
        read_body(response, body_bytes_max).await
    });
    tokio::select! {
        body = &mut body => body,
        // The connection has passed on its data or its error when it ends.
        _ = connection => body.await,
    }
}

async fn read_body(response: Response<Incoming>, bytes_max: usize) -> io::Result<Vec<u8>> {
    let status = response.status();
    if status != StatusCode::OK {
        let text = format!("answered \"{:?} {status}\"", response.version());
        let is_busy = [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(&status);
        // These two reject the form of the request.
        let is_rejected = [StatusCode::NOT_IMPLEMENTED, StatusCode::HTTP_VERSION_NOT_SUPPORTED].contains(&status);
        let is_unavailable = is_busy || (status.is_server_error() && !is_rejected);
        return Err(if is_unavailable { io::Error::other(text) } else { invalid(text) });
    }
    let (mut body, mut bytes) = (response.into_body(), Vec::new());
    let has_length = body.size_hint().exact().is_some();
    while let Some(frame) = body.frame().await {
        match frame {
            Ok(frame) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
            // Many servers end such a body by closing the socket, without closing TLS first.
            Err(error) if !has_length && kind_of(&error) == Some(io::ErrorKind::UnexpectedEof) => break,
            Err(error) => return Err(broken(&error)),
        }
        if bytes.len() > bytes_max {
            return Err(invalid("the answer is too large".to_owned()));
        }
    }
    Ok(bytes)
}

fn kind_of(error: &hyper::Error) -> Option<io::ErrorKind> {
    error.source()?.downcast_ref::<io::Error>().map(io::Error::kind)
}

/// The text of a `hyper::Error` lacks its cause.
fn broken(error: &hyper::Error) -> io::Error {
    let text = error.source().map_or_else(|| error.to_string(), |source| format!("{error}: {source}"));
    if error.is_parse() {
        invalid(text)
    } else {
        io::Error::new(kind_of(error).unwrap_or(io::ErrorKind::UnexpectedEof), text)
    }
}

fn invalid(text: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::{Shutdown, TcpListener};

    use super::*;

    const WHOLE: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nabc";
    const WITHOUT_LENGTH: &[u8] = b"HTTP/1.0 200 OK\r\n\r\nabc";
    const LONG: Duration = Duration::from_secs(30);

    /// Requests at most 3 bytes from a server that sends `response`.
    fn get(response: &[u8], closes: bool, timeout: Duration) -> io::Result<Vec<u8>> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, response) = (listener.local_addr().unwrap(), response.to_vec());
        std::thread::spawn(move || -> io::Result<u64> {
            let (mut socket, _) = listener.accept()?;
            BufReader::new(&socket).lines().map_while(Result::ok).find(String::is_empty);
            socket.write_all(&response)?;
            if closes {
                socket.shutdown(Shutdown::Write)?;
            }
            io::copy(&mut socket, &mut io::sink())
        });
        send(address, None, Request::new(Full::default()), 3, timeout, &Clock::real())
    }

    #[test]
    fn bodies_end_with_their_length_or_the_connection() {
        assert_eq!(get(WHOLE, false, LONG).unwrap(), b"abc");
        for cut in 0..WHOLE.len() {
            assert_eq!(get(&WHOLE[..cut], true, LONG).unwrap_err().kind(), io::ErrorKind::UnexpectedEof, "{cut}");
        }
        assert_eq!(get(WITHOUT_LENGTH, true, LONG).unwrap(), b"abc");
        let unfinished = get(WITHOUT_LENGTH, false, Duration::from_millis(100));
        assert_eq!(unfinished.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }

    #[test]
    fn bad_responses_are_rejected() {
        let error = |response: &[u8]| get(response, true, LONG).unwrap_err();
        assert_eq!(error(b"HTTP/1.1 404 Not Found\r\n\r\n").to_string(), "answered \"HTTP/1.1 404 Not Found\"");
        assert_eq!(error(b"HTTP/1.0 200 OK\r\n\r\nabcd").to_string(), "the answer is too large");
        assert_eq!(error(b"HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n").kind(), io::ErrorKind::InvalidData);
    }
}
