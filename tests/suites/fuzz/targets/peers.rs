//! What other servers send: operations, and the S2 stream around them.

use protocol::{DecoderLimits, PeerConnect, PeerDecoded, PeerGrammar, PeerInfo, PeerOp, decode_peer};
use server_links::{Chunk, Credentials, decode_chunk};

pub const WORDS: &[&str] = &[
    "RMSG ",
    "HMSG ",
    "LMSG ",
    "RS+ ",
    "RS- ",
    "LS+ ",
    "LS- ",
    "A- ",
    "INFO ",
    "\r\n",
    " ",
    " + ",
    " | ",
    "0",
    "999999999",
    "null",
];

const LIMITS: DecoderLimits = DecoderLimits { control_line_max: 256, payload_max: 256, headers: true };

/// An operation is only complete at its end, and is read the same after it has been forwarded.
pub fn run_operations(input: &[u8]) {
    for (has_account, has_origin) in [(true, true), (false, true), (true, false), (false, false)] {
        let (grammar, mut rest) = (PeerGrammar { has_account, has_origin, has_origin_in_removals: has_origin }, input);
        while let Ok(PeerDecoded::Op(operation, length)) = decode_peer(rest, grammar, &LIMITS) {
            for end in [1, length / 2, length - 1] {
                assert!(
                    matches!(decode_peer(&rest[..end], grammar, &LIMITS), Ok(PeerDecoded::Partial { needed }) if needed <= length)
                );
            }
            rest = &rest[length..];
            let mut line = Vec::new();
            match operation {
                PeerOp::Interest(interest) => interest.write(!has_origin, &mut line),
                PeerOp::Message(message) => {
                    message.write_line(!has_origin, &mut line);
                    line.extend_from_slice(message.body);
                }
                PeerOp::Info(json) | PeerOp::Connect(json) => {
                    drop((PeerInfo::parse(json), PeerConnect::parse(json)));
                    continue;
                }
                _ => continue,
            }
            assert_eq!(decode_peer(&line, grammar, &LIMITS), Ok(PeerDecoded::Op(operation, line.len())));
        }
    }
    drop(Credentials::from_file(&String::from_utf8_lossy(input)));
}

pub fn run_chunks(mut input: &[u8]) {
    const CONTENT_MAX: usize = 4096;
    while let Ok(Chunk::Complete(content, length)) = decode_chunk(input, CONTENT_MAX) {
        assert!(content.len() <= CONTENT_MAX);
        assert_eq!(decode_chunk(&input[..length - 1], CONTENT_MAX), Ok(Chunk::Partial(length)));
        input = &input[length..];
    }
}
