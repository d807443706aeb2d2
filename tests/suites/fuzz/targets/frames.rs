//! What two JetStream servers send to each other: `NRF` frames, and the items in them.

use protocol::{Frame, Front, decode_frame};
use raft_group::{FrameContent, Item, RelayMessage, ServerStats, decode_content};

pub const WORDS: &[&str] = &["NRF ", "1 ", "255 ", "0", "4096", "999999999", "\r\n", " "];

const CONTENT_MAX: usize = 4096;

/// A frame is only complete at its end, and is read the same after it has been written.
pub fn run_frames(mut input: &[u8]) {
    while let Ok(Front::Op(frame, length)) = decode_frame(input, CONTENT_MAX) {
        for end in [1, length / 2, length - 1] {
            assert!(
                matches!(decode_frame(&input[..end], CONTENT_MAX), Ok(Front::Partial { needed }) if needed <= length)
            );
        }
        let mut bytes = Vec::new();
        Frame::write_line(&frame, &mut bytes);
        bytes.extend_from_slice(frame.content);
        assert_eq!(decode_frame(&bytes, CONTENT_MAX), Ok(Front::Op(frame, bytes.len())));
        drop(decode_content(&frame.content.to_vec().into()));
        input = &input[length..];
    }
}

/// Items with a valid checksum are rejected, or are read the same after they have been written.
pub fn run_items(input: &[u8]) {
    let content = [&crc32c::crc32c(input).to_le_bytes(), input].concat();
    for item in decode_content(&content.into()).unwrap_or_default() {
        let (mut frame, mut written) = (FrameContent::default(), Vec::new());
        frame.push(&item);
        frame.finish(|content| written.extend_from_slice(content));
        if let Item::ServerHeartbeat(heartbeat) = &item
            && let Ok(figures) = ServerStats::decode(&heartbeat.stats)
        {
            assert_eq!(ServerStats::decode(&figures.encode()), Ok(figures));
        }
        assert_eq!(decode_content(&written.into()), Ok(vec![item]));
    }
}

/// What leafnodes and hubs relay is rejected, or is read the same after it has been written. The input is also tried as a head
/// with a valid checksum.
pub fn run_relayed(input: &[u8]) {
    let fields = &input[..input.len().min(123)];
    let head = [&[fields.len() as u8 + 4], fields, &crc32c::crc32c(fields).to_le_bytes()].concat();
    for message in [input.to_vec(), head].into_iter().filter_map(|bytes| RelayMessage::decode(&bytes.into()).ok()) {
        assert_eq!(RelayMessage::decode(&[&message.head(), message.content()].concat().into()), Ok(message));
    }
}
