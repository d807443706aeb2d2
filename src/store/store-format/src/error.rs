//! Why bytes are not what they should be.

/// What is wrong with a file's bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The bytes end too early.
    #[error("the bytes end within {part}")]
    Truncated {
        /// What was being read.
        part: &'static str,
    },
    /// The first byte names another kind of file.
    #[error("the first byte is {got}, not {expected}")]
    Magic { got: u8, expected: u8 },
    /// The version is not one that this program knows.
    #[error("version {got} is unknown, the newest known is {known_max}")]
    Version {
        got: u8,
        /// The newest version that can be read.
        known_max: u8,
    },
    /// The checksum fits, and a record is of a kind that this program does not know.
    #[error("kind {got} of {what} is unknown; a newer version has written it")]
    UnknownKind {
        /// What has the kind.
        what: &'static str,
        /// The kind.
        got: u8,
    },
    /// The checksum does not fit the bytes.
    #[error("the checksum does not fit the bytes")]
    Checksum,
    /// A value contradicts another one or its own limits.
    #[error("{what}")]
    Inconsistent {
        /// The contradiction, as a sentence.
        what: &'static str,
    },
    /// Decryption failed: another key, another cipher, or damaged bytes.
    #[error("the bytes do not decrypt with this key")]
    Decrypt,
    /// Decompression failed.
    #[error("the bytes do not decompress")]
    Decompress,
    /// The content is longer than what is accepted.
    #[error("the content is longer than {len_max} bytes")]
    TooLong { len_max: usize },
}

impl FormatError {
    /// Whether a newer program has written the bytes. They are not damaged, and must stay as they are.
    pub fn is_newer(&self) -> bool {
        matches!(self, Self::Version { got, known_max } if got > known_max) || matches!(self, Self::UnknownKind { .. })
    }

    /// The error for a version of 32 bits, if it is newer than `known_max`.
    pub(crate) fn if_newer(got: u32, known_max: u32) -> Result<(), Self> {
        let [got_byte, known_byte] = [got, known_max].map(|version| u8::try_from(version).unwrap_or(u8::MAX));
        if got > known_max { Err(Self::Version { got: got_byte, known_max: known_byte }) } else { Ok(()) }
    }
}
