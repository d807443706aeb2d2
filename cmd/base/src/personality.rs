//! Whose behaviour the tools have: their own, or that of the official tool.

use std::ffi::OsStr;
use std::path::Path;

/// The tool that a run behaves as.
///
/// Shapes of JSON, defaults, questions and exit statuses differ. The shapes of the official tool are in the modules named
/// `official`; commands name the one that is theirs, and [`crate::output::Output`] decides which one to print.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Personality {
    /// nats-rs, whatever its file is called.
    #[default]
    Own,
    /// The official `nats`, as which scripts call this program through a link of that name.
    Official,
}

impl Personality {
    /// Decides by the name that the program was called by.
    pub fn of_program(program: &OsStr) -> Self {
        match Path::new(program).file_stem() {
            Some(name) if name == "nats" => Self::Official,
            Some(_) | None => Self::Own,
        }
    }

    /// Whether this is the official tool's.
    pub const fn is_official(self) -> bool {
        matches!(self, Self::Official)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_plain_name_is_the_official_tool() {
        let of = |program: &str| Personality::of_program(OsStr::new(program));
        for official in ["nats", "/usr/local/bin/nats", "nats.exe"] {
            assert!(of(official).is_official(), "{official}");
        }
        for own in ["nats-rs", "/opt/nats/nats-rs", "nats-top", "natscli", ""] {
            assert!(!of(own).is_official(), "{own}");
        }
    }
}
