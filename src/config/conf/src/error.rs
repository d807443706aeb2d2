//! What can be wrong with a configuration file as text.

use std::fmt;
use std::io;

use crate::limits;
use crate::position::Position;

/// A mistake in a configuration file, with its place and, where there is one, advice.
#[derive(Debug)]
pub struct Error {
    /// Where the mistake was noticed.
    pub position: Position,
    pub kind: ErrorKind,
}

/// What would have ended the thing inside which a file ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Closer {
    Brace,
    Bracket,
    Parenthesis,
    Quote,
}

/// What is wrong. No variant carries the text of a value, since values can be secrets.
#[derive(Debug, thiserror::Error)]
pub enum ErrorKind {
    /// The file ends inside something.
    #[error("the file ends inside {what}")]
    UnexpectedEnd {
        /// The unfinished thing.
        what: &'static str,
        missing: Closer,
    },
    /// A character that cannot stand here.
    #[error("expected {expected}, but found {}", Visible(*found))]
    UnexpectedCharacter { found: char, expected: &'static str },
    /// A key without a value.
    #[error("the key {key:?} has no value")]
    MissingValue { key: String },
    /// A backslash before something that is not an escape.
    #[error("{} cannot follow a backslash", Visible(*found))]
    BadEscape {
        /// The character after the backslash.
        found: char,
    },
    /// A value that begins like a number and is none.
    #[error("this value starts like a number but is not one")]
    BadNumber,
    /// An integer that needs more than 64 bits.
    #[error("the integer is out of range")]
    IntegerOutOfRange,
    /// A key or value that is not UTF-8.
    #[error("the text is not valid UTF-8")]
    NotUtf8,
    /// A NUL byte outside of a comment.
    #[error("the file contains a NUL byte")]
    NulByte,
    /// A variable that is neither defined before its use nor in the environment.
    #[error("the variable {name:?} is not defined")]
    UnknownVariable {
        /// Its name, or a placeholder when it looks like a secret.
        name: String,
    },
    /// `${NAME}`, which this language does not have.
    #[error("variables are written without braces")]
    BracedVariable,
    /// The file is in UTF-16.
    #[error("{}", human_input::TextError::Utf16)]
    Utf16,
    /// A variable of the environment that refers to itself.
    #[error("the variable {name:?} refers to itself")]
    VariableCycle { name: String },
    /// A variable of the environment that refers to one that does not exist.
    #[error("the environment variable {name:?} refers to a variable that is not defined")]
    BadEnvironmentValue { name: String },
    /// Maps and arrays nested too deeply.
    #[error("maps and arrays are nested more than {} deep", limits::NESTING_MAX)]
    TooDeep,
    #[error(
        "variables expand to more than {} MiB plus {} times the size of the files",
        limits::VARIABLE_BYTES_MIN >> 20,
        limits::VARIABLE_FACTOR
    )]
    VariablesTooLarge,
    #[error("the configuration is too large: its files have more than {} MiB together", limits::SOURCE_BYTES_MAX >> 20)]
    TooLarge,
    #[error("more than {} files are included", limits::INCLUDES_MAX)]
    TooManyIncludes,
    /// Files include each other too deeply.
    #[error("files are included more than {} deep", limits::INCLUDE_DEPTH_MAX)]
    IncludesTooDeep,
    /// A file includes itself, directly or through others.
    #[error("{path} includes itself")]
    IncludeCycle {
        /// The file that is included again.
        path: String,
    },
    /// A file that cannot be read.
    #[error("cannot read {path}: {source}")]
    Unreadable { path: String, source: io::Error },
}

impl Error {
    pub(crate) fn new(position: Position, kind: ErrorKind) -> Self {
        Self { position, kind }
    }

    /// What to do about it, as a sentence without a full stop.
    pub fn hint(&self) -> Option<&'static str> {
        let is_own = matches!(&self.kind, ErrorKind::Unreadable { path, .. } if *self.position.file == **path);
        if is_own { None } else { self.kind.hint() }
    }
}

impl ErrorKind {
    /// What to do about it, as a sentence without a full stop.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::UnexpectedEnd { missing: Closer::Brace, .. } => Some("a closing '}' is missing"),
            Self::UnexpectedEnd { missing: Closer::Bracket, .. } => Some("a closing ']' is missing"),
            Self::UnexpectedEnd { missing: Closer::Parenthesis, .. } => {
                Some("the closing ')' must stand alone at the beginning of a line")
            }
            Self::UnexpectedEnd { missing: Closer::Quote, .. } => Some("a closing quote is missing"),
            Self::UnexpectedCharacter { .. } => {
                Some("quote text that contains spaces, commas, brackets, quotes or comment signs")
            }
            Self::MissingValue { key } if key.starts_with(|first: char| first.is_ascii_digit()) => {
                Some("a comma ends a value; write numbers without commas, or quote them")
            }
            Self::MissingValue { .. } => Some("a value must start on the line of its key"),
            Self::BadEscape { .. } => Some(r#"only \xXX, \t, \n, \r, \" and \\ are escapes; single quotes have none"#),
            Self::BadNumber => Some("quote text that starts with '-' or '.'"),
            Self::IntegerOutOfRange => Some("the largest integer is 9223372036854775807, suffix included"),
            Self::NotUtf8 => Some("save the file as UTF-8"),
            Self::UnknownVariable { .. } => {
                Some("define it before its use or in the environment; quote text that starts with '$'")
            }
            Self::VariableCycle { .. } | Self::IncludeCycle { .. } => Some("remove the circular reference"),
            Self::BadEnvironmentValue { .. } => {
                Some("if it holds text that starts with '$', put quotes around that text in the variable")
            }
            Self::NulByte => Some("is this a text file?"),
            Self::BracedVariable => Some("write $NAME instead of ${NAME}"),
            Self::Unreadable { .. } => Some("included files are relative to the file that includes them"),
            Self::VariablesTooLarge => {
                Some("each use of a variable is a copy; users can share default_permissions instead")
            }
            Self::TooLarge => Some("a file counts each time that it is included"),
            Self::Utf16 | Self::TooDeep | Self::TooManyIncludes | Self::IncludesTooDeep => None,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}: {}", self.position, self.kind)
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.kind.source()
    }
}

impl ErrorKind {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        std::error::Error::source(self)
    }
}

/// A character in a message: invisible ones by name.
struct Visible(char);

impl fmt::Display for Visible {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            '\n' | '\r' => out.write_str("the end of the line"),
            '\t' => out.write_str("a tab"),
            ' ' => out.write_str("a space"),
            other if other.is_control() => write!(out, "U+{:04X}", u32::from(other)),
            other => write!(out, "'{other}'"),
        }
    }
}
