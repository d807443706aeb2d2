//! [`Warning`]: what a user should know about a backup or its restore.

use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use serde::Serialize;

/// Programs receive only its text.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct Warning {
    pub text: String,
    #[serde(skip)]
    is_incomplete: bool,
}

impl Warning {
    /// A warning that leaves the exit status alone.
    pub fn remark(text: String) -> Self {
        Self { text, is_incomplete: false }
    }

    /// A warning of data that is missing or doubled.
    pub fn incomplete(text: String) -> Self {
        Self { text, is_incomplete: true }
    }
}

/// Prints warnings about a stream or its backup.
pub fn warn(invocation: &Invocation, about: &str, warnings: &[Warning]) {
    for Warning { text, is_incomplete } in warnings {
        if *is_incomplete {
            incomplete::warn(&format!("{about}: {text}"));
        } else {
            invocation.remark(&format!("warning: {about}: {text}"));
        }
    }
}
