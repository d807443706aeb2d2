//! What must cost little memory, and what must keep its order when sockets are full.

use std::io::Write;
use std::thread;

use flate2::Compression;
use flate2::write::DeflateEncoder;
use support::{Frame, OFFERS_DEFLATE, Peer, Random, Result, deflate, upgrade_request};

use crate::websocket::client::{ACCEPTED, CONNECT, Socket, binary, flush, log_in, stream};
use crate::websocket::logins::Certificates;
use crate::websocket::{OURS, PATIENCE, Running, eventually};

const MIB: usize = 1024 * 1024;
/// Much less than any of these loads would take if the server kept it.
const GROWTH_MAX: u64 = 48 * MIB as u64;
const COMPRESSING: &str = "compression: true";

/// Compressed blocks that can be repeated within a message.
fn blocks(content: &[u8]) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(content).and_then(|()| encoder.flush()).expect("a buffer takes everything");
    encoder.get_ref().clone()
}

/// A valid operation of 1 MiB less a little, which compresses a thousand times.
fn large_publication() -> Vec<u8> {
    format!("PUB a {}\r\n{}\r\n", MIB - 100, "x".repeat(MIB - 100)).into_bytes()
}

/// Runs a load, and checks the peak of the server's memory.
fn costs_little(server: &Running, load: impl FnOnce() -> Result<()>) -> Result<()> {
    let before = server.server.process().resident_bytes_peak()?;
    load()?;
    let growth = server.server.process().resident_bytes_peak()? - before;
    assert!(growth < GROWTH_MAX, "the server has grown by {growth} bytes");
    Ok(())
}

/// Sends bytes of which the server may not want all, and returns what it sends until it closes the connection.
fn outcome(socket: &mut Socket, bytes: &[u8]) -> Result<String> {
    drop(socket.peer.send(bytes));
    socket.transcript()
}

#[test]
fn a_bomb_is_stopped_before_and_after_the_login() -> Result<()> {
    let server = Running::start(OURS, COMPRESSING, "max_control_line: 1MB\nauthorization { token: t, timeout: 60 }")?;
    let gigabyte =
        |start: &[u8], part: &[u8]| Frame::masked(0xc2, &[blocks(start), blocks(part).repeat(1024), vec![0]].concat());
    costs_little(&server, || {
        let bomb = gigabyte(b"CONNECT {\"name\":\"", &[b'x'; MIB]);
        assert!(bomb.len() < 2 * MIB);
        assert_eq!(
            outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &bomb)?,
            "close 1009 message exceeds 65536 bytes"
        );
        let bomb = gigabyte(b"CONNECT {\"auth_token\":\"t\",\"verbose\":false}\r\n", &large_publication());
        assert_eq!(
            outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &bomb)?,
            "close 1009 message exceeds 8388608 bytes"
        );
        Ok(())
    })
}

#[test]
fn messages_are_not_inflated_while_a_password_is_checked() -> Result<()> {
    let hash = "$2a$04$nQtkxx8B78.cUl/5n689IurURe4f/jdINDc9FHOe8rUZXAQkc1DFa";
    let server =
        Running::start(OURS, COMPRESSING, &format!("authorization {{ user: u, password: \"{hash}\", timeout: 60 }}"))?;
    let message = Frame::masked(0xc2, &[blocks(&large_publication()), vec![0]].concat());
    let load = |password| {
        let connect = binary(format!("CONNECT {{\"user\":\"u\",\"pass\":\"{password}\",\"verbose\":false}}\r\n"));
        [connect, message.repeat(100), binary("PING\r\n"), Frame::masked(0x88, b"")].concat()
    };
    costs_little(&server, || {
        let rejected = "-ERR 'Authorization Violation' | close 1008 Authentication Failure";
        assert_eq!(outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &load("wrong"))?, rejected);
        assert_eq!(outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &load("secret-enough"))?, "PONG | close");
        Ok(())
    })?;
    assert_eq!(server.get("/varz")?["in_msgs"], 100);
    Ok(())
}

#[test]
fn an_endless_message_ends_at_64_kib_only_before_the_login() -> Result<()> {
    let server = Running::start(OURS, COMPRESSING, "max_control_line: 1MB\nauthorization { token: t, timeout: 60 }")?;
    let endless =
        |first, start: &[u8], part: &[u8]| [Frame::masked(first, start), Frame::masked(0, part).repeat(66)].concat();
    let empty_blocks = [0, 0, 0, 0xff, 0xff].repeat(200);
    for bytes in [endless(0x02, b"CONNECT {", &[b' '; 1000]), endless(0x42, b"", &empty_blocks)] {
        assert_eq!(
            outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &bytes)?,
            "close 1009 message exceeds 65536 bytes"
        );
    }
    let all =
        [&b"CONNECT {\"auth_token\":\"t\",\"verbose\":false}\r\n"[..], &large_publication().repeat(9), b"PING\r\n"]
            .concat();
    assert_eq!(
        outcome(&mut Socket::open(&server, "")?, &[binary(all), Frame::masked(0x88, b"")].concat())?,
        "PONG | close"
    );
    Ok(())
}

#[test]
fn a_compressed_message_of_a_client_may_exceed_max_payload() {
    let message = deflate(&[b"PUB a 1\r\nx\r\n".repeat(500), b"PING\r\n".to_vec()].concat());
    support::on_ours(|implementation| {
        let server = Running::start(implementation, COMPRESSING, "max_payload: 1024")?;
        let bytes = [binary(CONNECT), Frame::masked(0xc2, &message), Frame::masked(0x88, b"")].concat();
        let got = outcome(&mut Socket::open(&server, OFFERS_DEFLATE)?, &bytes)?;
        server.judge("a compressed message above max_payload", &got, "PONG | close");
        Ok(())
    });
}

fn payload(random: &mut Random) -> Vec<u8> {
    let size_max = *random.pick(&[100, 100, 5000, 200_000]).expect("there are sizes");
    let (size, mut state) = (random.below(size_max), random.below(u64::MAX) | 1);
    let next = |_| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        b'a' + (state >> 60) as u8
    };
    (0..size).map(next).collect()
}

#[test]
fn a_pong_never_interrupts_a_frame() -> Result<()> {
    let server = Running::start(OURS, COMPRESSING, "")?;
    for (subject, headers) in
        [("plain", ""), ("browser", "User-Agent: Mozilla/5.0\r\n"), ("compressed", OFFERS_DEFLATE)]
    {
        let mut socket = Socket::upgrade(Peer::open_narrow(server.address())?, headers)?;
        socket.peer.send(binary(format!("{CONNECT}SUB {subject} 1\r\nPING\r\n")))?;
        socket.data_until("PONG\r\n")?;
        let (mut publisher, mut random, mut expected) = (server.server.open()?, Random::new(2), Vec::new());
        assert_eq!(log_in(&mut publisher, "")?, ACCEPTED);
        while expected.len() < 2 * MIB {
            let payload = payload(&mut random);
            publisher.send([format!("PUB {subject} {}\r\n", payload.len()).as_bytes(), &payload, b"\r\n"].concat())?;
            expected.extend([format!("MSG {subject} 1 {}\r\n", payload.len()).as_bytes(), &payload, b"\r\n"].concat());
        }
        flush(&mut publisher)?;
        // It takes a single byte, or a little more, between two PINGs.
        let (mut wire, mut received, mut pings, mut last_pong) = (Vec::new(), Vec::new(), 0_u32, 0);
        let mut stream = socket.peer.stream().expect("it is open").socket().try_clone().expect("a socket is cloned");
        stream.set_read_timeout(Some(PATIENCE)).expect("a socket takes a timeout");
        let mut is_complete = false;
        while !is_complete || last_pong < pings {
            if !is_complete {
                pings += 1;
                socket.peer.send(Frame::masked(0x89, &pings.to_be_bytes()))?;
            }
            let piece = &mut [0; 3000][..if pings < 500 { 1 } else { 3000 }];
            let count = std::io::Read::read(&mut stream, piece).expect("bytes come");
            assert!(count > 0, "the connection is closed");
            wire.extend_from_slice(&piece[..count]);
            while let Some((frame, size)) = Frame::parse(&wire) {
                wire.drain(..size);
                match frame.first {
                    0x8a => {
                        let number = u32::from_be_bytes(frame.payload.try_into().expect("the payload of a PING"));
                        assert!(std::mem::replace(&mut last_pong, number) < number);
                    }
                    0x82 => received.extend(frame.payload),
                    0xc2 => received.extend(support::inflate(&frame.payload).expect("a valid message")),
                    other => panic!("a frame begins with {other:#x}"),
                }
                is_complete = is_complete
                    || (received.len() >= expected.len() && without_pings(&received).len() == expected.len());
            }
        }
        assert!(without_pings(&received).as_bytes() == expected, "{subject}");
    }
    Ok(())
}

fn without_pings(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).replace("PING\r\n", "")
}

#[test]
fn pings_of_a_client_that_does_not_read_take_no_memory() -> Result<()> {
    let server = Running::start(OURS, "", "write_deadline: 10m")?;
    // Not a narrow socket: Linux drops small segments that exceed a fixed receive buffer, and then sending can stall too.
    let mut socket = Socket::open(&server, "")?;
    let pings = [&[0x89, 0xfd, 0, 0, 0, 0][..], &[0; 125]].concat().repeat(8000);
    costs_little(&server, || {
        (0..60).try_for_each(|_| socket.peer.send(&pings))?;
        socket.peer.send(binary(format!("{CONNECT}PUB a 0\r\n\r\n")))?;
        eventually("the message after the PINGs", || Ok(server.get("/varz")?["in_msgs"] == 1))
    })
}

#[test]
fn endless_control_frames_do_not_delay_the_timeout_of_the_login() -> Result<()> {
    let server = Running::start(OURS, "authorization { timeout: 0.5 }", "authorization { token: t }")?;
    let (mut peer, pongs) = (Peer::open(server.address())?, Frame::masked(0x8a, b"").repeat(MIB));
    peer.set_patience(PATIENCE);
    peer.send(upgrade_request("/", ""))?;
    eventually("a closed connection", || Ok(peer.send(&pongs).is_err()))?;
    eventually("its reason", || {
        Ok(server.get("/connz?state=closed")?["connections"][0]["reason"] == "Authentication Timeout")
    })
}

#[test]
fn a_client_that_does_not_read_is_a_slow_consumer() -> Result<()> {
    let server = Running::start(OURS, "", "max_pending: 2MB")?;
    let mut socket = Socket::upgrade(Peer::open_narrow(server.address())?, "")?;
    socket.peer.send(binary(format!("{CONNECT}SUB a 1\r\nPING\r\n")))?;
    socket.data_until("PONG")?;
    let (mut publisher, message) = (stream(&server, None, "")?, large_publication());
    assert_eq!(log_in(&mut publisher, "")?, ACCEPTED);
    eventually("a slow consumer", || {
        publisher.send(&message)?;
        Ok(server.get("/connz?state=closed")?["connections"][0]["reason"] == "Slow Consumer (Pending Bytes)")
    })
}

#[test]
fn many_clients_of_all_kinds_receive_everything_in_order() -> Result<()> {
    const MESSAGES: usize = 25;
    let kinds =
        ["", OFFERS_DEFLATE, "User-Agent: Mozilla/5.0\r\n", &format!("User-Agent: Mozilla/5.0\r\n{OFFERS_DEFLATE}")];
    let certificates = Certificates::new()?;
    let payloads: Vec<Vec<Vec<u8>>> = (1..=kinds.len() as u64)
        .map(Random::new)
        .map(|mut random| (0..MESSAGES).map(|_| payload(&mut random)).collect())
        .collect();
    for tls in [None, Some(certificates.authority.client(None)?)] {
        let block = if tls.is_some() { certificates.block("") } else { String::new() };
        let server = Running::start(OURS, &format!("{COMPRESSING}\n{block}"), "")?;
        let connect = |headers: &&str, subscription: &str| -> Result<Peer> {
            let mut peer = stream(&server, tls.as_ref(), headers)?;
            assert_eq!(log_in(&mut peer, "")?, ACCEPTED);
            peer.send(subscription)?;
            flush(&mut peer).map(|()| peer)
        };
        let subscribers: Vec<Peer> = kinds.iter().map(|kind| connect(kind, "SUB * 1\r\n")).collect::<Result<_>>()?;
        let publish = |index: usize| -> Result<()> {
            let mut peer = connect(&kinds[index], "")?;
            for payload in &payloads[index] {
                peer.send([format!("PUB {index} {}\r\n", payload.len()).as_bytes(), payload, b"\r\n"].concat())?;
            }
            flush(&mut peer)
        };
        let receive = |mut peer: Peer| -> Result<()> {
            let mut next = vec![0; kinds.len()];
            for _ in 0..MESSAGES * kinds.len() {
                let head = peer.next_line()?;
                let index: usize = head.split(' ').nth(1).and_then(|subject| subject.parse().ok()).expect(&head);
                let payload = &payloads[index][next[index]];
                assert_eq!(head, format!("MSG {index} 1 {}", payload.len()));
                assert!(peer.read_exactly(payload.len() + 2)? == [payload, &b"\r\n"[..]].concat(), "{head}");
                next[index] += 1;
            }
            flush(&mut peer)
        };
        thread::scope(|scope| {
            for (index, peer) in subscribers.into_iter().enumerate() {
                let (publish, receive) = (&publish, &receive);
                scope.spawn(move || publish(index).expect("publishing"));
                scope.spawn(move || receive(peer).expect("receiving"));
            }
        });
    }
    Ok(())
}
