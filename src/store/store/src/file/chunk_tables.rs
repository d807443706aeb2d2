//! [`ChunkTables`]: lets single messages of compressed blocks be read without the whole block.

use std::collections::BTreeMap;

use store_format::chunk_table::ChunkTable;
use store_format::compression::is_compressed;

/// A block of 8 MiB has a table of 1 KiB.
const TABLES_MAX: usize = 2048;

/// How a part of a block is read.
#[derive(Debug)]
pub(super) enum Form {
    Plain,
    Chunked(ChunkTable),
    /// Not at all: another program has compressed it in large chunks.
    Whole,
}

/// The forms of the blocks that were read since the stream was last idle.
#[derive(Debug, Default)]
pub(super) struct ChunkTables {
    by_block: BTreeMap<u64, Form>,
}

impl ChunkTables {
    /// Notes the chunks of a block's decrypted file.
    pub(super) fn record(&mut self, number: u64, file: &[u8]) {
        self.remove(number);
        let form =
            if is_compressed(file) { ChunkTable::of(file).map_or(Form::Whole, Form::Chunked) } else { Form::Plain };
        if self.by_block.len() >= TABLES_MAX {
            self.by_block.pop_first();
        }
        self.by_block.insert(number, form);
    }

    pub(super) fn remove(&mut self, number: u64) {
        self.by_block.remove(&number);
    }

    pub(super) fn form_of(&self, number: u64) -> Option<&Form> {
        self.by_block.get(&number)
    }
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;
    use disk::SimDisk;
    use store_format::compression::is_compressed;

    use crate::file::unreadable_tests::{block, directory};
    use crate::stream_store::StreamStore;
    use crate::{FileStore, NewMessage, StoreConfig};

    const BLOCK_LEN: usize = 512 << 10;
    const MESSAGES: u64 = 2500;

    fn payload(seq: u64) -> Vec<u8> {
        (0..100).flat_map(|at| format!("{:>10}", seq * at).into_bytes()).collect()
    }

    /// Reads messages of the first three blocks in turn. Returns the bytes that each has cost.
    fn read_scattered(store: &mut FileStore, disk: &SimDisk) -> u64 {
        let before = disk.bytes_read();
        for seq in (1..=50).flat_map(|step| [0, 500, 1000].map(|start| start + 9 * step)) {
            let message = store.load_seq(seq).expect("it is readable").expect("it exists");
            assert_eq!(message.payload, payload(seq), "{seq}");
        }
        (disk.bytes_read() - before) / 150
    }

    #[test]
    fn a_message_costs_a_chunk_of_its_block_also_after_the_compression_has_changed() {
        for is_encrypted in [false, true] {
            let disk = SimDisk::new(1);
            let location = directory(&disk, is_encrypted).stream_location("A", "S");
            let config = StoreConfig { block_len: BLOCK_LEN, cache_len_max: BLOCK_LEN, ..StoreConfig::new("S") };
            let mut store = FileStore::open(location, config.clone(), Timestamp::EPOCH).expect("it opens");
            for seq in 1..=MESSAGES {
                let message = NewMessage { subject: b"s", headers: b"", payload: &payload(seq) };
                store.append(message, Timestamp::EPOCH).expect("there is space");
            }
            store.sync_now().expect("there is space");
            for compresses in [true, false, true] {
                let config = StoreConfig { is_compressed: compresses, ..config.clone() };
                store.update_config(config).expect("there is space");
                while store.maintain(Timestamp::EPOCH).expect("there is space") {}
                let file = disk.contents(&block(1)).expect("it exists");
                assert!(is_encrypted || is_compressed(&file) == compresses);
                read_scattered(&mut store, &disk);
                let cost = read_scattered(&mut store, &disk);
                assert!(cost < file.len() as u64 / 8, "{cost} bytes of {}", file.len());
            }
        }
    }
}
