use std::cell::{Cell, RefCell};
use std::io::{self, IoSlice};

use proptest::prelude::{ProptestConfig, any, prop, proptest};
use proptest::test_runner::RngSeed;

use super::{
    Acceptor, Close, Cookies, Endpoint, Event, FrameError, FrameReader, FrameWriter, Framing, HEAD_BYTES_MAX,
    MessageLimits, OriginRules, Rejection, ResponseError, Role, Solicitation, Status,
};

const UNLIMITED: MessageLimits = MessageLimits { plain_max: u64::MAX, compressed_max: u64::MAX };
const CLIENT: Role = Role::Soliciting(|| [1, 2, 3, 4]);
const DEFLATING: Framing = Framing { has_deflate: true, ..Framing::new(CLIENT) };

/// The data and the events of `wire`, which arrives in pieces of `piece` bytes.
fn read(framing: Framing, wire: &[u8], piece: usize, room: usize, limits: MessageLimits) -> (Vec<u8>, Vec<Event>) {
    let (mut reader, mut room) = (FrameReader::new(framing), vec![0; room]);
    let (mut data, mut events) = (Vec::new(), Vec::new());
    for mut input in wire.to_vec().chunks_mut(piece) {
        loop {
            let step = reader.read(input, &mut room, limits);
            data.extend_from_slice(step.data);
            let (taken, event) = (step.taken, step.event);
            input = &mut input[taken..];
            match event {
                Event::NeedsInput => break assert!(input.is_empty()),
                Event::Continues => {}
                Event::Ping(_) => events.push(event),
                Event::Closed(_) | Event::Failed(_) => return (data, [events, vec![event]].concat()),
            }
        }
    }
    (data, events)
}

/// The result of [`read`], which must be the same for every size of the pieces and for any room.
fn read_every_way(framing: Framing, wire: &[u8], limits: MessageLimits) -> (Vec<u8>, Vec<Event>) {
    let whole = read(framing, wire, wire.len(), 1024, limits);
    for (piece, room) in (1..=wire.len()).flat_map(|piece| [(piece, 1), (piece, 3), (piece, 1024)]) {
        assert_eq!(read(framing, wire, piece, room, limits), whole, "pieces of {piece}, room for {room}");
    }
    whole
}

/// Source: the examples of RFC 6455, 5.7 and RFC 7692, 7.2.3.
#[test]
fn the_examples_of_the_standards_are_read_at_every_split() {
    let hellos: [&[u8]; 8] = [
        b"\x81\x05Hello",
        b"\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58",
        b"\x01\x03Hel\x80\x02lo",
        b"\xc1\x07\xf2\x48\xcd\xc9\xc9\x07\x00",
        b"\x41\x03\xf2\x48\xcd\x80\x04\xc9\xc9\x07\x00",
        b"\xc1\x0b\x00\x05\x00\xfa\xffHello\x00",
        b"\xc1\x08\xf3\x48\xcd\xc9\xc9\x07\x00\x00",
        b"\xc1\x0d\xf2\x48\x05\x00\x00\x00\xff\xff\xca\xc9\xc9\x07\x00",
    ];
    let wire = [&hellos.concat()[..], b"\x02\x01a\x89\x02hi\x8a\x00\x80\x00\xc2\x01\x00\x88\x04\x03\xe8ok"].concat();
    let events = vec![Event::Ping(b"hi".to_vec()), Event::Closed(Close::new(Status::NORMAL, "ok"))];
    assert_eq!(read_every_way(DEFLATING, &wire, UNLIMITED), ([&b"Hello".repeat(8)[..], b"a"].concat(), events));
}

#[test]
fn invalid_frames_fail_at_every_split() {
    let cases: [(&[u8], FrameError); 12] = [
        (b"\xa2", FrameError::ReservedBits),
        (b"\x89\x7e", FrameError::ControlTooLong),
        (b"\x09\x00", FrameError::ControlFragmented),
        (b"\xc9\x00", FrameError::ControlCompressed),
        (b"\x02\x00\x82\x00", FrameError::MessageInMessage),
        (b"\x80\x00", FrameError::Continuation),
        (b"\x83\x00", FrameError::Opcode(3)),
        (b"\x82\x7f\x80\0\0\0\0\0\0\0", FrameError::Length),
        (b"\x88\x01\x03", FrameError::CloseTooShort),
        (b"\x88\x02\x03\xed", FrameError::CloseStatus(1005)),
        (b"\xc2\x01\x07", FrameError::Damaged),
        (b"\xc2\x00", FrameError::Damaged),
    ];
    for (wire, error) in cases {
        assert_eq!(read_every_way(DEFLATING, wire, UNLIMITED).1, [Event::Failed(error)], "{wire:?}");
    }
    let accepting = Framing::new(Role::Accepting);
    assert_eq!(read_every_way(accepting, b"\x82\x00", UNLIMITED).1, [Event::Failed(FrameError::MaskMissing)]);
    assert_eq!(read_every_way(accepting, b"\xc2", UNLIMITED).1, [Event::Failed(FrameError::UnexpectedCompression)]);
}

#[test]
fn a_message_may_reach_its_limit_but_not_exceed_it() {
    let hundred = written(Framing { has_masks: false, ..DEFLATING }, &[b'a'; 100]);
    assert!(hundred.len() < 30);
    for (wire, size) in [(&b"\x02\x03abc\x00\x02de\x80\x00"[..], 5), (&hundred, 100)] {
        let limits = |max| MessageLimits { plain_max: max, compressed_max: max };
        assert_eq!(read_every_way(DEFLATING, &wire.repeat(2), limits(size)).1, []);
        assert_eq!(
            read_every_way(DEFLATING, wire, limits(size - 1)).1,
            [Event::Failed(FrameError::TooLarge(size - 1))]
        );
    }
}

fn written(framing: Framing, bytes: &[u8]) -> Vec<u8> {
    let wire = RefCell::new(Vec::new());
    let send = |parts: &[IoSlice<'_>]| io::Write::write_vectored(&mut *wire.borrow_mut(), parts);
    assert_eq!(FrameWriter::new(framing, Vec::new()).write(&[IoSlice::new(bytes)], send).unwrap(), bytes.len());
    wire.into_inner()
}

#[test]
fn lengths_have_their_shortest_form() {
    let heads: [(usize, &[u8]); 4] = [
        (125, b"\x82\x7d"),
        (126, b"\x82\x7e\0\x7e"),
        (65_535, b"\x82\x7e\xff\xff"),
        (65_536, b"\x82\x7f\0\0\0\0\0\x01\0\0"),
    ];
    for (size, head) in heads {
        assert_eq!(written(Framing::new(Role::Accepting), &vec![7; size]), [head, &vec![7; size]].concat());
    }
}

#[test]
fn text_without_repetitions_is_compressed_by_the_frequency_of_its_letters() {
    let digest = |number: u32| ring::digest::digest(&ring::digest::SHA256, &number.to_le_bytes());
    let ids: String = (0..100).map(|number| data_encoding::HEXLOWER.encode(digest(number).as_ref())).collect();
    let wire = written(Framing { has_deflate: true, ..Framing::new(Role::Accepting) }, ids.as_bytes());
    // A hexadecimal digit has four bits of content.
    assert!(wire.len() < ids.len() * 2 / 3, "{} of {} bytes", wire.len(), ids.len());
    assert_eq!(read(DEFLATING, &wire, wire.len(), 4096, UNLIMITED).0, ids.as_bytes());
}

#[test]
fn pings_to_a_full_socket_take_no_memory() {
    let mut writer = FrameWriter::new(Framing::new(Role::Accepting), Vec::new());
    for number in 0..=255 {
        writer.pong(vec![number]);
        writer.flush(|_| Err(io::ErrorKind::WouldBlock.into())).unwrap_err();
    }
    let wire = RefCell::new(Vec::new());
    writer.flush(|parts| io::Write::write_vectored(&mut *wire.borrow_mut(), parts)).unwrap();
    assert_eq!(wire.into_inner(), b"\x8a\x01\x00\x8a\x01\xff");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_is_written_to_a_slow_socket_is_read_again(
        (has_masks, has_deflate, is_browser) in any::<(bool, bool, bool)>(),
        writes in prop::collection::vec((1..40_000_usize, 1..=251_usize), 1..6),
        takes in prop::collection::vec(0..9000_usize, 1..8),
        (piece, room) in (1..5000_usize, 1..5000_usize),
    ) {
        let frame_max = if is_browser { 300 } else { usize::MAX };
        let framing = Framing { role: CLIENT, has_masks, has_deflate, plain_frame_max: frame_max, compressed_frame_max: frame_max };
        let (wire, turn) = (RefCell::new(Vec::new()), Cell::new(0));
        let send = |parts: &[IoSlice<'_>]| {
            let take = takes.get(turn.replace(turn.get() + 1) % (takes.len() + 1)).map_or(1000, |take| take.saturating_sub(3000));
            let taken: Vec<u8> = parts.iter().flat_map(|part| part.iter().copied()).take(take).collect();
            wire.borrow_mut().extend_from_slice(&taken);
            if take == 0 { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(taken.len()) }
        };
        let (mut writer, mut sent, mut state) = (FrameWriter::new(framing, Vec::new()), Vec::new(), 1_usize);
        for (size, variety) in writes {
            let mut next = || { state = state.wrapping_mul(1_103_515_245).wrapping_add(12_345); ((state >> 16) % variety) as u8 };
            let bytes: Vec<u8> = (0..size).map(|_| next()).collect();
            let (front, back) = bytes.split_at(size / 3);
            while writer.write(&[IoSlice::new(front), IoSlice::new(back)], send).is_err() {}
            writer.pong(b"between".to_vec());
            sent.extend(bytes);
        }
        writer.close(&Close::new(Status::GOING_AWAY, &"é".repeat(100)));
        while writer.flush(send).is_err() {}
        let read = read(Framing { role: Role::Accepting, ..framing }, &wire.borrow(), piece, room, UNLIMITED);
        assert_eq!(read, (sent, vec![Event::Closed(Close::new(Status::GOING_AWAY, &"é".repeat(61)))]));
    }
}

const SOLICITATION: Solicitation =
    Solicitation { key: *b"the sample nonce", offers_deflate: true, declines_masks: true, new_mask: || [0; 4] };

fn acceptor() -> Acceptor {
    Acceptor { endpoints: Endpoint::ALL.to_vec(), allows_deflate: true, ..Acceptor::default() }
}

fn request(path: &str, headers: &str) -> Vec<u8> {
    let required = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13";
    format!("GET {path} HTTP/1.1\r\nHost: nats.example\r\n{required}\r\n{headers}\r\n").into_bytes()
}

#[test]
fn both_sides_agree_at_every_split() {
    let request = SOLICITATION.request("hub:443", "/behind/proxy/?query");
    assert!(request.starts_with(b"GET /behind/proxy/leafnode HTTP/1.1\r\n"));
    for end in 0..request.len() {
        assert!(acceptor().respond(&request[..end], 0, false).unwrap().is_none());
        assert_eq!(acceptor().respond(&request, end, false).unwrap().unwrap().taken, request.len());
    }
    let upgrade = acceptor().respond(&request, 0, false).unwrap().unwrap();
    let response = String::from_utf8(upgrade.response).unwrap();
    assert!(response.contains("Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), "{response}");
    (0..response.len()).for_each(|end| assert!(SOLICITATION.response(&response.as_bytes()[..end]).unwrap().is_none()));
    let (framing, taken) = SOLICITATION.response(format!("{response}frames").as_bytes()).unwrap().unwrap();
    assert_eq!((upgrade.endpoint, taken), (Endpoint::Leafnode, response.len()));
    assert!([framing, upgrade.framing].iter().all(|framing| framing.has_deflate && !framing.has_masks));
    let changes = [
        ("101", "404", ResponseError::Status(404)),
        ("s3pP", "AAAA", ResponseError::NotConfirmed),
        ("; server_no_context_takeover", "", ResponseError::Compression),
        ("HTTP/1.1", "INFO {", ResponseError::NotHttp),
    ];
    for (old, new, error) in changes {
        assert_eq!(SOLICITATION.response(response.replace(old, new).as_bytes()).unwrap_err(), error);
    }
}

#[test]
fn the_mqtt_endpoint_names_its_protocol() {
    let upgrade = acceptor().respond(&request("/a/mqtt?b", ""), 0, false).unwrap().unwrap();
    assert_eq!(upgrade.endpoint, Endpoint::Mqtt);
    assert!(upgrade.response.ends_with(b"\r\nSec-Websocket-Protocol: mqtt\r\n\r\n"));
}

#[test]
fn requests_have_a_limit() {
    let padding = HEAD_BYTES_MAX - request("/", "A: \r\n").len();
    let padded = |size| acceptor().respond(&request("/", &format!("A: {}\r\n", "a".repeat(size))), 0, false);
    assert!(padded(padding).unwrap().is_some());
    assert_eq!(padded(padding + 1).unwrap_err(), Rejection::TooLarge);
}

#[test]
fn an_allowed_origin_that_is_not_valid_allows_nothing() {
    let acceptor = Acceptor { origins: OriginRules::new(false, &["http://a:port".to_owned()]), ..acceptor() };
    assert!(acceptor.respond(&request("/", "Origin: http://a\r\n"), 0, false).is_err());
}

#[test]
fn only_cookies_with_a_configured_name_count() {
    let names = Cookies { user: "u".to_owned(), password: "p".to_owned(), ..Cookies::default() };
    let request = request("/", "Cookie: =x; u=old; other=é\r\nCookie: u=\"joe\"; p=a=b; p=in\\valid\r\n");
    let upgrade = Acceptor { cookies: names, ..acceptor() }.respond(&request, 0, false).unwrap().unwrap();
    assert!(upgrade.cookies == Cookies { user: "joe".to_owned(), password: "a=b".to_owned(), ..Cookies::default() });
}
