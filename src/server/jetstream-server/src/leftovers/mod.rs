//! The files of streams that this server has and does not run: deleted streams, orphans, and those that it has set aside.
//!
//! `files` reads one of them, `deleted` is the list of deleted streams, `orphans` finds and changes all kinds, and `janitor` is the
//! thread that removes deleted streams and erases messages. `quarantine` has the copies of damaged files.
//! `plain_text` names those that are from before the store got its key.

pub(crate) mod deleted;
pub(crate) mod erasures;
pub(crate) mod files;
pub(crate) mod janitor;
pub(crate) mod orphans;
mod plain_text;
pub(crate) mod quarantine;
