//! The notes, entries and snapshots of the meta group, and the inventories of a take-over.

use store_format::checksum::Hasher;
use store_format::consumer::ConsumerState;
use store_format::cursor::Cursor;
use store_format::inventory::{INVENTORY, Inventory};
use store_format::meta::sum_text;

/// Whatever is decoded can be applied, and comes back unchanged when it is encoded and decoded again.
pub fn run(input: &[u8]) {
    for (kind, bytes) in jetstream_meta::reencode(input).into_iter().enumerate() {
        if let Some(bytes) = bytes {
            assert_eq!(jetstream_meta::reencode(&bytes)[kind].as_ref(), Some(&bytes), "decoder {kind}");
        }
    }
    if let Some(control) = jetstream_meta::take_over::InventoryMessage::decode(input) {
        assert_eq!(jetstream_meta::take_over::InventoryMessage::decode(&control.encode()), Some(control));
    }
    // What `raft dump` prints of an entry.
    let changes = jetstream_meta::ClusterMetadata::default().summarize(input).unwrap_or_default();
    for (name, value) in changes.iter().flat_map(|change| &change.fields) {
        assert!(serde_json::from_slice::<serde_json::Value>(value).is_ok(), "{name} is JSON");
    }
}

/// The input is an inventory without its checksum, which no mutation would hit.
pub fn run_inventory(json: &[u8]) {
    let file = [sum_text(&Hasher::named(INVENTORY), json).as_bytes(), b"\n", json].concat();
    let Ok(inventory) = Inventory::decode(&file) else { return };
    for consumer in inventory.streams.iter().flat_map(|stream| &stream.consumers) {
        let state = consumer.files.as_ref().and_then(|files| files.state.as_deref());
        let _ = ConsumerState::decode_exact(&mut Cursor::new(state.unwrap_or_default()));
    }
    assert_eq!(Inventory::decode(inventory.encode().as_bytes()), Ok(inventory), "the inventory comes back");
}
