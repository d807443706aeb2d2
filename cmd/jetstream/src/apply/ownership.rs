//! [`Ownership`]: what a run of `apply` may change and prune, by the owners of the assets.

use std::collections::BTreeMap;

use cmd_base::error::{CommandError, CommandErrorKind};
use jetstream_api::owner::{OWNER_KEY, keep_owner, owner_of};

type Metadata = BTreeMap<String, String>;

/// The value of `--owner`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ownership<'a>(pub(super) Option<&'a str>);

impl Ownership<'_> {
    /// Gives `new` the owner that an asset has after the run. `title` is as in "the stream ORDERS".
    ///
    /// # Errors
    /// With `--owner`, the asset or its file has another owner.
    pub(super) fn claim(self, title: &str, old: &Metadata, new: &mut Metadata) -> Result<(), CommandError> {
        let Some(team) = self.0 else {
            keep_owner(new, old);
            return Ok(());
        };
        if let Some(other) = self.other_owner(old) {
            return Err(foreign(title, other));
        }
        if let Some(other) = self.other_owner(new) {
            return Err(CommandError::usage(format!("the file gives {title} to {other:?}, but --owner is {team:?}")));
        }
        new.insert(OWNER_KEY.to_owned(), team.to_owned());
        Ok(())
    }

    /// Whether `--prune` deletes an asset that the files omit.
    pub(super) fn prunes(self, metadata: &Metadata) -> bool {
        owner_of(metadata) == self.0
    }

    /// Returns the owner of an asset, unless it is that of this run.
    pub(super) fn other_owner(self, metadata: &Metadata) -> Option<&str> {
        owner_of(metadata).filter(|owner| Some(*owner) != self.0)
    }
}

/// The error for an asset of another team.
pub(super) fn foreign(title: &str, owner: &str) -> CommandError {
    CommandError::message(CommandErrorKind::Refused, format!("{title} belongs to {owner:?}; nothing was changed"))
        .hint(format!("to hand it over, edit it with --metadata {OWNER_KEY}=TEAM"))
}

/// Reads the value of `--owner`.
pub(super) fn team(text: &str) -> Result<String, String> {
    let metadata = Metadata::from([(OWNER_KEY.to_owned(), text.trim().to_owned())]);
    owner_of(&metadata).map(str::to_owned).ok_or_else(|| "this is not the name of a team".to_owned())
}
