//! [`DiskRoom`]: how full the disk of a store is. The server measures that, and streams and stores act on it.

/// The last measurement of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskRoom {
    pub fill: DiskFill,
    /// The free space, with that of the spare file.
    pub left_bytes: u64,
    /// Whether publishers wait: the disk is close to its reserve, and maintenance is due to free much of it.
    pub awaits_rewrites: bool,
}

/// The stages by which a disk fills. Each keeps the restrictions of those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskFill {
    Roomy,
    /// Less than two reserves are free. Blocks are rewritten sooner.
    Short,
    /// Less than the reserve is free. Streams accept only messages that replace or remove others.
    Reserve,
    /// Less than half of it is free. Streams accept no replacements, since those need space until their blocks are rewritten.
    SecondHalf,
    /// Less than a quarter of it is free. Streams accept only short messages, and followers only those that a quorum waits for.
    LastQuarter,
    /// Even with the spare file, less than half of that file's size is left. Streams accept no message.
    Full,
}

impl DiskRoom {
    pub const UNLIMITED: Self = Self { fill: DiskFill::Roomy, left_bytes: u64::MAX, awaits_rewrites: false };
}
