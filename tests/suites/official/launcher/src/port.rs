//! Ports that tests which run at the same time do not take from each other.

use std::net::{TcpListener, TcpStream};

/// Returns a port that only a server can take.
///
/// It is left in the state `TIME_WAIT`. For a minute, Linux then assigns it to no socket of the tests that run beside this one.
/// So a client that outlives its server does not reconnect to the server of another test.
pub(crate) fn free_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = listener.local_addr().expect("a listener has an address");
    let _client = TcpStream::connect(address).expect("it listens");
    // The end that closes first enters `TIME_WAIT`.
    drop(listener.accept().expect("the client has connected"));
    address.port()
}
