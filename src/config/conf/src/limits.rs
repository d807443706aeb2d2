//! What a configuration may cost, so that no file can exhaust the memory or the stack of its reader.

/// How deep maps and arrays may nest, counted through variables and includes.
pub const NESTING_MAX: usize = 100;

/// How deep files may include each other.
pub const INCLUDE_DEPTH_MAX: usize = 32;

/// How many files one configuration may include in all: ten for each of 25,000 accounts.
pub const INCLUDES_MAX: usize = 250_000;

/// Bytes of all files together, each counted as often as it is included. 200,000 users or 20,000 JWTs take about 50 MB.
pub const SOURCE_BYTES_MAX: usize = 512 * 1024 * 1024;

/// What copies of variables may add to files of `source_bytes`: bytes of text plus [`VALUE_COST_BYTES`] for each value.
///
/// Variables that repeat each other grow much faster than their file. Users that share one do not: a line of 50 bytes may use a
/// variable of 250 subjects.
pub const fn variable_bytes_max(source_bytes: usize) -> usize {
    source_bytes.saturating_mul(VARIABLE_FACTOR).saturating_add(VARIABLE_BYTES_MIN)
}

pub(crate) const VARIABLE_FACTOR: usize = 512;
pub(crate) const VARIABLE_BYTES_MIN: usize = 64 * 1024 * 1024;

/// What each value of a copied variable counts beside its text, in bytes.
pub const VALUE_COST_BYTES: usize = 64;

/// How deep variables of the environment may refer to each other.
pub const ENVIRONMENT_DEPTH_MAX: usize = 32;
