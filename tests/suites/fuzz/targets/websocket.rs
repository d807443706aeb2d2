//! WebSocket: frames, and the HTTP of both sides.

use websocket::{
    Acceptor, Cookies, Endpoint, Event, FrameReader, Framing, MessageLimits, OriginRules, Role, Solicitation,
    tunnel_response,
};

pub const WORDS: &[&str] = &[
    "\r\n",
    "\n",
    ": ",
    ",",
    ";",
    "=",
    "\"",
    "/mqtt",
    "://",
    "[::1]",
    "Origin: ",
    "Cookie: ",
    "permessage-deflate",
    "200",
];

const MESSAGE_MAX: u64 = 2000;

/// The data and the events are the same however the bytes are split. Only the data before a failure may differ in length.
pub fn run_frames(input: &[u8]) {
    for (has_masks, has_deflate) in [(false, true), (true, true), (false, false)] {
        let framing = Framing { has_masks, has_deflate, ..Framing::new(Role::Accepting) };
        let (data, events, has_failed) = read(framing, input, input.len().max(1), 4096);
        for (piece, room) in [(1, 4096), (7, 5)] {
            let (other_data, other_events, other_has_failed) = read(framing, input, piece, room);
            assert!(data.starts_with(&other_data) || other_data.starts_with(&data));
            // The inflater may hold back the end of a message that is cut off, and with it a failure.
            if events.last().is_some_and(|event| matches!(event, Event::Closed(_))) && !has_failed && !other_has_failed
            {
                assert_eq!(events, other_events);
            }
            if !has_deflate {
                assert_eq!((&data, &events, has_failed), (&other_data, &other_events, other_has_failed));
            }
        }
    }
}

fn read(framing: Framing, wire: &[u8], piece: usize, room: usize) -> (Vec<u8>, Vec<Event>, bool) {
    let (mut reader, mut room, mut data, mut events) =
        (FrameReader::new(framing), vec![0; room], Vec::new(), Vec::new());
    for mut input in wire.to_vec().chunks_mut(piece) {
        loop {
            let step =
                reader.read(input, &mut room, MessageLimits { plain_max: MESSAGE_MAX, compressed_max: MESSAGE_MAX });
            assert!(step.taken > 0 || !step.data.is_empty() || step.event != Event::Continues, "no progress");
            data.extend_from_slice(step.data);
            let (taken, event) = (step.taken, step.event);
            assert!(reader.bytes_kept() < 64 * 1024);
            input = &mut input[taken..];
            match event {
                Event::NeedsInput => break assert!(input.is_empty()),
                Event::Continues => {}
                Event::Ping(_) => events.push(event),
                Event::Closed(_) => return (data, [events, vec![event]].concat(), false),
                Event::Failed(_) => return (data, events, true),
            }
        }
    }
    (data, events, false)
}

/// A request is only accepted when it is complete, and nothing of it adds a line to the response or to the log.
pub fn run_upgrade(input: &[u8]) {
    let acceptor = Acceptor {
        endpoints: vec![Endpoint::Client, Endpoint::Leafnode],
        origins: OriginRules::new(true, &["http://h".to_owned()]),
        allows_deflate: true,
        cookies: Cookies { user: "u".to_owned(), token: "t".to_owned(), ..Cookies::default() },
        headers: Vec::new(),
    };
    match acceptor.respond(input, 0, false) {
        Ok(Some(upgrade)) => {
            assert!(matches!(acceptor.respond(&input[..upgrade.taken - 1], 0, false), Ok(None)));
            let lines = upgrade.response.iter().filter(|byte| **byte == b'\n').count();
            assert_eq!(lines, 5 + usize::from(upgrade.framing.has_deflate) + usize::from(!upgrade.framing.has_masks));
        }
        Ok(None) => {}
        Err(rejection) => assert!(!rejection.to_string().contains(char::is_control)),
    }
    let solicitation = Solicitation { key: [0; 16], offers_deflate: true, declines_masks: true, new_mask: || [0; 4] };
    if let Ok(Some((_, taken))) = solicitation.response(input) {
        assert!(matches!(solicitation.response(&input[..taken - 1]), Ok(None)));
        assert!(tunnel_response(input).is_err());
    }
}
