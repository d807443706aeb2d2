//! The notes, entries and snapshots of the meta group.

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
    if let Ok(inventory) = store_format::inventory::Inventory::decode(input) {
        assert_eq!(store_format::inventory::Inventory::decode(inventory.encode().as_bytes()), Ok(inventory));
    }
}
