//! The names of the files and directories of a stream: those of nats-server, then ours.

/// Where the blocks are.
pub const MSGS: &str = "msgs";
pub const INDEX: &str = "index.db";
pub const META: &str = "meta.inf";
pub const SUM: &str = "meta.sum";
pub const CONSUMERS: &str = "obs";

/// The directory with our own files of a stream's consumers.
pub const OWN_CONSUMERS: &str = "consumers";
/// The name of the second copy of a stream's `meta.inf`.
pub const OWN_META: &str = "stream.meta";
/// What the name of the second copy of a consumer's `meta.inf` ends with.
pub const CONSUMER_META: &str = ".meta";
pub const HIGH_WATER: &str = "high-water";
/// An empty file. It exists while a stream removes the messages of a deleted consumer.
pub const RELEASING: &str = "releasing";
/// See [`crate::lost_record`].
pub const LOST: &str = "lost";
/// Names messages that purges have removed, by which a start notices that older files were put back.
pub const PURGED: &str = "purged";
pub const BLOCK_STAMPS: &str = "block-stamps";
/// The directory of the second copies of lengths, in that of ours for the stream.
pub const LENGTHS: &str = "lengths";
/// The directory with a map for each block, see [`store_format::block_map`].
pub const MAPS: &str = "maps";
/// The directory of damaged blocks, in that of ours for the stream.
pub const QUARANTINE: &str = "quarantine";
/// What follows the number in the name of a copy there, if an operator has put the block back.
pub const PUT_BACK: &str = "put-back";
