//! Backups of a whole installation: a directory for each account, as `backup create --all` writes it, and a manifest.

mod comparison;
mod create;
mod departures;
mod logins;
mod report;
mod restore;

pub(super) use self::create::create;
pub(super) use self::restore::{CompareArgs, compare, restore};
