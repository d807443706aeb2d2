//! The archive inside a backup. The input is compressed here, or nearly every mutation would fail at a checksum.

use std::ops::ControlFlow;

use store_backup::{
    BackupItem, Contents, SourcePosition, Sourcing, corrected_state, peek_version, read_backup, without_origin_identity,
};

/// What is accepted can be described by a state, and a header keeps its position without the identity.
pub fn run(bytes: &[u8]) {
    let mut compressed = Vec::new();
    store_format::compression::compress_stream(bytes, &mut compressed);
    let Ok((version, input)) = peek_version(compressed.as_slice()) else { return };
    let mut contents = Contents::default();
    let read = read_backup(input, &mut |item| {
        if let BackupItem::Message(message) = &item
            && let Some((_, position)) = SourcePosition::of(&message.headers)
        {
            let changed = SourcePosition::of(&without_origin_identity(&message.headers));
            assert_eq!(changed.map(|(_, it)| it.seq), Some(position.seq));
        }
        contents.add(&item).map(ControlFlow::Continue)
    });
    if let Ok(read) = read {
        assert_eq!(read, version);
        let state = corrected_state(&contents.state, &contents.found, contents.last_seq(), contents.consumers.len());
        assert_eq!(Sourcing::of_state(&state), Sourcing::of_state(&contents.state));
    }
}
