//! The same frames to both servers, and the frames that they send.

use support::{Frame, OFFERS_DEFLATE, Random, Result, deflate, on_ours};

use crate::websocket::Running;
use crate::websocket::client::{CONNECT, Socket, binary};

const ECHO: &[u8] = b"SUB a 1\r\nPUB a 2\r\nhi\r\n";

fn frame(first: u8, payload: impl AsRef<[u8]>) -> Vec<u8> {
    Frame::masked(first, payload.as_ref())
}

/// A header with a length of 64 bits and a mask of zeros.
fn long_header(first: u8, length: u64) -> Vec<u8> {
    [&[first, 0xff][..], &length.to_be_bytes(), &[0; 4]].concat()
}

fn transcript(server: &Running, headers: &str, frames: &[Vec<u8>]) -> Result<String> {
    let mut socket = Socket::open(server, headers)?;
    socket.peer.send([&[binary(CONNECT)], frames].concat().concat())?;
    socket.transcript()
}

#[test]
fn every_valid_form_carries_the_same_bytes() {
    let (packed, size) = (deflate(ECHO), ECHO.len() as u8);
    let bytewise = ECHO.iter().map(|byte| frame(0x00, [*byte]));
    let cases = [
        ("text", vec![frame(0x81, ECHO)]),
        ("a message for each byte", ECHO.iter().map(|byte| binary([*byte])).collect()),
        ("a fragment for each byte", [frame(0x02, "")].into_iter().chain(bytewise).chain([frame(0x80, "")]).collect()),
        ("empty messages", vec![binary(""), binary(ECHO), binary("")]),
        ("16 bits for a short length", vec![[&[0x82, 0xfe, 0, size, 0, 0, 0, 0], ECHO].concat()]),
        ("64 bits for a short length", vec![long_header(0x82, size.into()), ECHO.to_vec()]),
        ("a PONG that nobody asked for", vec![frame(0x02, &ECHO[..5]), frame(0x8a, "x"), frame(0x80, &ECHO[5..])]),
        ("compressed", vec![frame(0xc2, &packed)]),
        ("compressed fragments", vec![frame(0x42, &packed[..3]), frame(0x00, ""), frame(0x80, &packed[3..])]),
        (
            "compressed and plain in turn",
            vec![frame(0xc2, deflate(&ECHO[..4])), binary(&ECHO[4..12]), frame(0xc2, deflate(&ECHO[12..]))],
        ),
    ];
    on_ours(|implementation| {
        let server = Running::start(implementation, "compression: true", "")?;
        for (title, frames) in &cases {
            let frames = [&frames[..], &[frame(0x88, b"\x03\xe8bye")]].concat();
            server.judge(title, &transcript(&server, OFFERS_DEFLATE, &frames)?, "MSG a 1 2 | hi | close 1000 bye");
        }
        let unmasked = [b"\x82\x06PING\r\n\x88\x00".to_vec()];
        let mut socket = Socket::open(&server, "Nats-No-Masking: true\r\n")?;
        socket.peer.send(unmasked.concat())?;
        assert_eq!(socket.transcript()?, "PONG | close");
        Ok(())
    });
}

#[test]
fn control_frames_and_the_reasons_for_closing() {
    let (close, longest) = (|status: u16| frame(0x88, status.to_be_bytes()), "p".repeat(125));
    let cases = [
        ("the longest PING", vec![frame(0x89, &longest), close(4999)], format!("pong {longest} | close 4999")),
        (
            "a PING between fragments",
            vec![frame(0x02, "PI"), frame(0x89, ""), frame(0x80, "NG\r\n"), close(1001)],
            "PONG | pong | close 1001".into(),
        ),
        ("no status", vec![frame(0x88, "")], "close".into()),
        (
            "a text that is not UTF-8",
            vec![frame(0x88, b"\x03\xe8\xff")],
            "close 1007 invalid utf8 body in close frame".into(),
        ),
        ("data after CLOSE", vec![close(1000), binary("PING\r\n")], "close 1000".into()),
        (
            "a payload that is too large",
            vec![binary("PUB a 2000\r\n")],
            "-ERR 'Maximum Payload Violation' | close 1009 Maximum Message Payload Exceeded".into(),
        ),
        (
            "a wrong protocol version",
            vec![binary("CONNECT {\"protocol\":7}\r\n")],
            "-ERR 'invalid client protocol' | close 1002 Bad Client Protocol Version".into(),
        ),
    ];
    on_ours(|implementation| {
        let server = Running::start(implementation, "", "max_payload: 1024")?;
        for (title, frames, expected) in &cases {
            server.judge(title, &transcript(&server, "", frames)?, expected);
        }
        Ok(())
    });
}

#[test]
fn invalid_frames_close_the_connection() {
    const TOO_LONG: &str = "control frame length bigger than maximum allowed of 125 bytes";
    let cases = [
        (long_header(0x82, 1 << 63), "invalid 64-bit payload length"),
        (long_header(0x82, (1 << 63) + 1), "invalid 64-bit payload length"),
        ([frame(0x02, ""), long_header(0x80, u64::MAX)].concat(), "invalid 64-bit payload length"),
        (frame(0x89, [0; 126]), TOO_LONG),
        (frame(0x88, [0; 126]), TOO_LONG),
        (long_header(0x8a, 0), TOO_LONG),
        (frame(0x09, ""), "control frame does not have final bit set"),
        (b"\x82\x06PING\r\n".to_vec(), "mask bit missing"),
        (frame(0xa2, ""), "RSV2 and RSV3 must be clear"),
        (frame(0x92, ""), "RSV2 and RSV3 must be clear"),
        (frame(0xc2, [0]), "compressed frame received without negotiated permessage-deflate"),
        (frame(0x83, ""), "unknown opcode 3"),
        (frame(0x8b, ""), "unknown opcode 11"),
        (frame(0x80, "a"), "invalid continuation frame"),
        (
            [frame(0x02, "P"), binary("I")].concat(),
            "new message started before final frame for previous message was received",
        ),
        (frame(0x88, [3]), "close frame payload cannot be 1 byte"),
        (frame(0x88, 999_u16.to_be_bytes()), "invalid close status code 999"),
        (frame(0x88, 1006_u16.to_be_bytes()), "invalid close status code 1006"),
        (frame(0x88, 5000_u16.to_be_bytes()), "invalid close status code 5000"),
    ];
    let compressed = [
        (frame(0xc9, ""), "1002 control frame must not be compressed"),
        ([frame(0x42, [0]), frame(0xc0, "")].concat(), "1002 invalid continuation frame"),
        (frame(0xc2, [0xff; 9]), "1007 compressed message is damaged"),
    ];
    on_ours(|implementation| {
        let server = Running::start(implementation, "compression: true", "")?;
        let plain = cases.iter().map(|(bytes, text)| ("", bytes, format!("close 1002 {text}")));
        for (headers, bytes, expected) in
            plain.chain(compressed.iter().map(|(bytes, text)| (OFFERS_DEFLATE, bytes, format!("close {text}"))))
        {
            let got = transcript(&server, headers, std::slice::from_ref(bytes))?;
            // nats-server does not wait until its CLOSE frame is written.
            assert!(got == expected || (got.is_empty() && !server.is_ours()), "{got:?} instead of {expected:?}");
        }
        Ok(())
    });
}

#[test]
fn the_largest_length_allocates_nothing() {
    on_ours(|implementation| {
        let server = Running::start(implementation, "", "")?;
        let mut socket = Socket::open(&server, "")?;
        socket.peer.send([&long_header(0x82, (1 << 63) - 1), CONNECT.as_bytes(), b"PING\r\n"].concat())?;
        socket.data_until("PONG").map(drop)
    });
}

#[test]
fn browsers_get_small_frames_and_only_longer_writes_are_compressed() {
    const CHROME: &str = "User-Agent: Mozilla/5.0 Chrome/120 Safari/537.36\r\n";
    const SAFARI: &str = "User-Agent: Mozilla/5.0 Version/17 Safari/605.1\r\n";
    let mut random = Random::new(1);
    let text: String = (0..4000).map(|_| format!("{{\"number\":{}}}", random.below(100_000))).collect();
    on_ours(|implementation| {
        let server = Running::start(implementation, "compression: true", "")?;
        for (agent, offer, has_large_frames) in [
            ("", "", true),
            (CHROME, "", false),
            (SAFARI, "", false),
            (CHROME, OFFERS_DEFLATE, false),
            (SAFARI, OFFERS_DEFLATE, true),
        ] {
            let mut socket = Socket::open(&server, &format!("{agent}{offer}"))?;
            socket.peer.send(binary(format!("{CONNECT}SUB a 1\r\nPING\r\n")))?;
            assert!(socket.data_until("PONG")?.iter().all(|frame| frame.first == 0x82));
            socket.peer.send(binary(format!("PUB a {}\r\n{text}\r\n", text.len())))?;
            let frames = socket.data_until(&format!("MSG a 1 {}\r\n{text}\r\n", text.len()))?;
            assert_eq!(frames.iter().any(|frame| frame.payload.len() > 4096), has_large_frames, "{agent}{offer}");
            let size: usize = frames.iter().map(|frame| frame.payload.len()).sum();
            assert_eq!(size < text.len(), !offer.is_empty(), "{size} bytes to {agent}{offer}");
        }
        Ok(())
    });
}
