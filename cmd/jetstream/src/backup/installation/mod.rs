//! Backups of a whole installation: a directory for each account, as `backup create --all` writes it, and a manifest.

mod comparison;
mod create;
mod logins;
mod manifest;
mod report;
mod restore;

pub(super) use self::create::create;
pub use self::manifest::manifest_paths;
pub(super) use self::manifest::refuse_without_contexts;
pub(super) use self::restore::{CompareArgs, compare, restore};
