//! [`Losses`]: the [`Lost`] of a store, which takes no memory until there is damage.

use std::ops::{Deref, DerefMut};
use std::sync::LazyLock;

use crate::state::Lost;

/// A [`Lost`] that is allocated by its first change.
#[derive(Debug, Default)]
pub(super) struct Losses(Option<Box<Lost>>);

static NONE: LazyLock<Lost> = LazyLock::new(Lost::default);

impl Losses {
    /// Forgets that a block could not be read, if `is_over` accepts its number.
    pub(super) fn forget_read_failure(&mut self, is_over: impl Fn(u64) -> bool) {
        if let Some(lost) = &mut self.0 {
            lost.read_failure.take_if(|(number, _)| is_over(*number));
        }
    }

    /// Records whether a step of the removal of an empty block has failed, and returns that.
    pub(super) fn record_block_removal(&mut self, failure: Option<String>) -> bool {
        if self.stamp_failure != failure {
            self.stamp_failure = failure;
        }
        self.stamp_failure.is_some()
    }
}

impl Deref for Losses {
    type Target = Lost;

    fn deref(&self) -> &Lost {
        self.0.as_deref().unwrap_or_else(|| &NONE)
    }
}

impl DerefMut for Losses {
    fn deref_mut(&mut self) -> &mut Lost {
        self.0.get_or_insert_default()
    }
}
