//! A client that takes its messages slowly, and what becomes of it on both servers.

use std::thread;
use std::time::{Duration, Instant};

use support::{Error, Implementation, Launch, Peer, Result, Server, on_ours, tested_servers, wait_until};

/// Bytes of a message, and how many there are: more than the kernel keeps for a connection.
const MESSAGE_BYTES: usize = 1_000_000;
const MESSAGES: usize = 24;

/// Returns a client that has subscribed, and a producer.
fn connect(server: &Server) -> Result<(Peer, Peer)> {
    let mut slow = server.open()?;
    slow.handshake("{\"verbose\":false}")?;
    slow.send("SUB s 1\r\n")?;
    slow.ping()?;
    let mut producer = server.open()?;
    producer.handshake("{\"verbose\":false}")?;
    Ok((slow, producer))
}

fn flood(producer: &mut Peer) -> Result<()> {
    let message = format!("PUB s {MESSAGE_BYTES}\r\n{}\r\n", "x".repeat(MESSAGE_BYTES));
    (0..MESSAGES).try_for_each(|_| producer.send(&message))
}

/// Whether a client gets everything, if it reads only `bytes_per_second` until the server has logged `verdict`.
///
/// A server closes a client that takes nothing for a whole deadline. So the client begins to read with the flood, and makes up for
/// each delay of its own. The deadline is longer than any such delay on a busy machine.
fn is_spared(implementation: Implementation, policy: &str, bytes_per_second: f64, verdict: &str) -> Result<bool> {
    let config = format!("max_payload: 1MB\nwrite_deadline: \"4s\"\nwrite_timeout: {policy}\n");
    let server = Launch::new(implementation).config(config).start()?;
    let (mut slow, mut producer) = connect(&server)?;
    let read = thread::scope(|scope| {
        scope.spawn(|| flood(&mut producer).expect("the server takes the messages"));
        let (begin, total) = (Instant::now(), MESSAGES * MESSAGE_BYTES);
        let mut taken = 0;
        wait_until(verdict, Duration::from_secs(60), || {
            let due = total.min((begin.elapsed().as_secs_f64() * bytes_per_second) as usize);
            taken += slow.read_exactly(due - taken)?.len();
            Ok(server.log().contains(verdict).then_some(()))
        })?;
        slow.read_exactly(total - taken)
    });
    match read {
        Ok(_) => Ok(true),
        Err(Error::Closed { .. }) => server.wait_for_log("Slow Consumer Detected").map(|()| false),
        Err(error) => Err(error),
    }
}

/// The system reports room when a third of the socket's 4 MiB is free. This client reads less than that within a deadline.
#[test]
fn a_client_that_reads_little_at_a_time_is_spared() -> Result<()> {
    assert!(is_spared(Implementation::NatsRs, "retry", 200_000.0, "Slow Consumer State")?);
    Ok(())
}

#[test]
fn a_slow_client_is_closed_unless_writing_is_to_be_tried_again() {
    on_ours(|implementation| {
        for (policy, expected) in [("default", false), ("close", false), ("retry", true)] {
            assert_eq!(is_spared(implementation, policy, 1e6, "Slow Consumer Detected")?, expected, "{policy}");
        }
        Ok(())
    });
}

#[test]
fn what_waits_for_a_client_is_delivered_before_the_server_stops() -> Result<()> {
    for implementation in tested_servers() {
        let mut server = Launch::new(implementation).config("max_payload: 1MB").start()?;
        let (mut slow, mut producer) = connect(&server)?;
        flood(&mut producer)?;
        producer.ping()?;
        server.signal(rustix::process::Signal::TERM)?;
        let received = slow.read_to_close()?;
        let delivered = format!("MSG s 1 {MESSAGE_BYTES}\r\n").len() + MESSAGE_BYTES + 2;
        assert!(received.len() >= MESSAGES * delivered, "{implementation}: {} bytes", received.len());
        server.wait_exit(Duration::from_secs(30))?;
    }
    Ok(())
}
