//! Block files of a store: records, and the compression round them.

use store_format::block_map::{BlockMap, Placed, Span};
use store_format::checksum::Hasher;
use store_format::chunk_table::ChunkTable;
use store_format::compression;
use store_format::lengths::Lengths;
use store_format::record::{Record, RecordFault};
use store_format::scan::{BlockPart, Scanner};

/// Bytes that decompression may give.
const PLAIN_MAX: usize = 1 << 20;

fn hasher() -> Hasher {
    Hasher::for_block("FUZZ", 1)
}

/// Writes the right checksum into every record whose lengths fit, or no mutated record would get past it.
fn repair(block: &mut [u8]) {
    let mut at = 0;
    while let Some(rest) = block.get(at..)
        && let Ok((record, len)) = Record::frame(rest)
    {
        let sum = hasher().checksum(&[&rest[4..20], record.subject, record.headers, record.payload]);
        block[at + len - sum.len()..at + len].copy_from_slice(&sum);
        at += len;
    }
}

/// The first byte says whether checksums are made right.
pub fn run_block(input: &[u8]) {
    let [choice, block @ ..] = input else { return };
    let mut block = block.to_vec();
    if choice & 1 == 1 {
        repair(&mut block);
    }
    let mut at = 0;
    for found in Scanner::new(&block, hasher()) {
        let (offset, len) = match found {
            BlockPart::Record { offset, len, record } => {
                assert_eq!(Record::read(&block[offset..], &hasher()), Ok((record, len)), "the scanner invents nothing");
                let mut again = Vec::new();
                record.encode(&hasher(), &mut again);
                assert_eq!(Record::read(&again, &hasher()), Ok((record, again.len())), "a record comes back");
                (offset, len)
            }
            BlockPart::Damage { offset, len, is_tail, .. } => {
                assert_eq!(is_tail, offset + len == block.len());
                (offset, len)
            }
        };
        assert_eq!(offset, at, "the scanner leaves nothing out");
        assert!(len > 0, "the scanner goes on");
        at += len;
    }
    assert_eq!(at, block.len(), "the scanner reaches the end");
    check_cuts(&block);
}

/// A record that is cut is never taken for a whole one.
fn check_cuts(block: &[u8]) {
    let Ok((_, len)) = Record::read(block, &hasher()) else { return };
    for cut in 0..len.min(256) {
        assert_eq!(Record::read(&block[..cut], &hasher()), Err(RecordFault::Frame), "cut at {cut}");
    }
}

/// The first byte says how many bytes are the runs of a file of lengths. The rest is a block.
pub fn run_lengths(input: &[u8]) {
    let Some((runs, block)) = input.split_first().and_then(|(len, rest)| rest.split_at_checked(usize::from(*len)))
    else {
        return;
    };
    let _ = Lengths::decode(input, &hasher(), None);
    let summed = [b"NRLS\x01\x00".as_slice(), runs].concat();
    let file = [summed.as_slice(), &hasher().checksum(&[&summed])].concat();
    Lengths::decode(&file, &hasher(), None).expect("its checksum is right").restore(&mut block.to_vec());
    let (lengths, mut changed) = (Lengths::of(block), block.to_vec());
    assert!(!lengths.restore(&mut changed), "a block has its own lengths");
    if Record::frame(block).is_ok() {
        changed[20] ^= 1;
        assert!(lengths.restore(&mut changed) && changed == block, "a length comes back");
    }
}

/// Reads the input as each part of a map. Its words are also the subjects of a block, whose map must find each of them.
pub fn run_block_map(input: &[u8]) {
    let _ = BlockMap::decode(input, None);
    let subjects = Vec::from_iter(input.split(|byte| *byte == b' ').take(600));
    let message_at =
        |place: usize| Placed { seq: 1 + 3 * place as u64, offset: 8 * place as u32, subject: subjects[place] };
    let file = BlockMap::encode(&vec![1; 8 * subjects.len()], subjects.len(), message_at, 20, None).expect("messages");
    let map = BlockMap::decode(&file, None).expect("it is intact");
    let _ = (Span::decode(input, &map), map.candidates(input, b""), map.open_part(0, input.to_vec(), None));
    let read = |part| map.open_part(part, file[map.range_of(part)?].to_vec(), None);
    assert!(read(Span::PART).and_then(|spans| Span::decode(&spans, &map)).is_some());
    for Placed { seq, subject, .. } in (0..subjects.len()).map(message_at) {
        let page = read(map.part_of(subject)).expect("it is intact");
        assert!(map.candidates(&page, subject).is_none_or(|seqs| seqs.contains(&seq)), "a message is hidden");
    }
}

pub fn run_compression(input: &[u8]) {
    let _ = store_format::s2_frame::decode_block(input, PLAIN_MAX);
    let _ = compression::decompress_stream(input, PLAIN_MAX);
    let _ = (compression::is_compressed(input), compression::decompress(input));
    let (_, _) = compression::salvage(input);
    if let Some(chunks) = ChunkTable::of(input).and_then(|table| table.locate(input.len() as u64 / 2, 4096)) {
        let _ = chunks.decompress(&input[chunks.file_offset as usize..][..chunks.file_len]);
    }
    if let Some(file) = compression::compress(input) {
        assert_eq!(compression::decompress(&file).as_deref(), Ok(input), "a block comes back");
        assert_eq!(compression::salvage(&file), (input.to_vec(), false), "nothing to salvage");
    }
}
