//! Reads the files of a store, and decides which messages of a stream are live, deleted and lost.
//!
//! The engine (`store`) opens a stream with a scan, and then acts on the result. The offline tools print the same result, and can
//! also read stores that no server opens. Start with [`loss`], which explains what a torn block and a flipped bit mean.
//!
//! **Invariants:** files are reached only through `disk`, and nothing here writes.
//!
//! | module | owns |
//! |---|---|
//! | [`block_scan`] | the records and the damaged bytes of one block |
//! | [`index_status`] | whether `index.db` is current |
//! | [`stream_scan`] | which messages are live, and which are deleted |
//! | [`loss`], [`witness`] | which are lost, and the last sequence |
//! | [`lost_record`] | which were given up earlier |
//! | [`shortfall`] | for the tools: what a reader did not get |
//! | [`block_names`] | the right number of a misnamed block |
//! | [`store_paths`] | where a store has our state |
//! | [`paths`], [`files`], [`meta_files`], [`key_copy`] | where the files are, and reading our notes and second copies |
//! | [`consumer`] | the state of a consumer, from `o.dat` and its log |
//! | [`layout`], [`asset`], [`key_ring`] | for the tools: the accounts and streams of a store, their metadata and keys |
//! | [`stream`], [`block`], [`contents`], [`messages`], [`quarantine`] | for the tools: the blocks and messages of one stream |

pub mod asset;
pub mod block;
pub mod block_names;
pub mod block_scan;
pub mod consumer;
pub mod contents;
mod error;
pub mod files;
pub mod filter;
pub mod index_status;
pub mod key_copy;
pub mod key_ring;
pub mod layout;
pub mod loss;
pub mod lost_record;
pub mod messages;
pub mod meta_files;
pub mod own_name;
pub mod paths;
pub mod quarantine;
pub mod runs;
pub mod shortfall;
pub mod store_paths;
pub mod stream;
pub mod stream_scan;
pub mod witness;

pub use error::{FileError, InspectError, Result};
