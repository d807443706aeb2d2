//! What can be wrong with a configuration that is well-formed text.

use std::fmt;

use conf::Position;

/// A mistake in a configuration: where, what, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Where it stands; `None` for contradictions of flags and for what is missing.
    pub position: Option<Position>,
    /// What is wrong. Never carries the value of a secret.
    pub kind: ProblemKind,
    /// What to do about it, as a sentence without a full stop.
    pub hint: Option<String>,
}

/// What is wrong.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProblemKind {
    /// The text itself is not right; the message of [`conf::Error`].
    #[error("{message}")]
    Syntax {
        /// What is wrong with the text.
        message: String,
    },
    /// A key that no server knows.
    #[error("unknown field {key:?}")]
    UnknownKey {
        /// The key as written.
        key: String,
    },
    /// A value of the wrong type.
    #[error("{key:?} takes {expected}, not {got}")]
    WrongType {
        /// The key as written.
        key: String,
        expected: &'static str,
        got: &'static str,
    },
    /// A value of the right type that cannot be.
    #[error("{key:?}: {reason}")]
    BadValue {
        /// The key as written.
        key: String,
        reason: String,
    },
    /// A file that the configuration names and that cannot be used.
    #[error("{key:?}: cannot use the file {path}: {reason}")]
    BadFile {
        /// The key as written.
        key: String,
        path: String,
        reason: String,
    },
    /// Two settings that exclude each other, or one that needs another.
    #[error("{0}")]
    Contradiction(String),
    /// A user, account, import … that is there twice.
    #[error("duplicate {what} {name:?}")]
    Duplicate {
        /// What kind of thing.
        what: &'static str,
        name: String,
    },
}

impl fmt::Display for Problem {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.position {
            Some(position) => write!(out, "{position}: {}", self.kind)?,
            None => write!(out, "{}", self.kind)?,
        }
        match &self.hint {
            Some(hint) => write!(out, " ({hint})"),
            None => Ok(()),
        }
    }
}

/// Everything that is wrong with a configuration; prints one problem a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Errors(pub Vec<Problem>);

impl fmt::Display for Errors {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, problem) in self.0.iter().enumerate() {
            if at > 0 {
                out.write_str("\n")?;
            }
            problem.fmt(out)?;
        }
        Ok(())
    }
}

impl std::error::Error for Errors {}

impl From<conf::Error> for Problem {
    fn from(error: conf::Error) -> Self {
        let hint = error.hint().map(str::to_owned);
        // Launchers look for the words with which nats-server begins.
        let is_of_text = !matches!(error.kind, conf::ErrorKind::Unreadable { .. });
        let message = format!("{}{}", if is_of_text { "Parse error: " } else { "" }, error.kind);
        Self { position: Some(error.position), kind: ProblemKind::Syntax { message }, hint }
    }
}

/// Something that is accepted but should be looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    pub position: Option<Position>,
    pub message: String,
    /// A check, such as nats-server's `-t`, fails on this warning although the server starts with it.
    pub fails_check: bool,
}

impl fmt::Display for Warning {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.position {
            Some(position) => write!(out, "{position}: {}", self.message),
            None => out.write_str(&self.message),
        }
    }
}
