//! [`Passwords`]: what `password` or `token` is set to.

use std::fmt;

/// The passwords or tokens that a login accepts, each plain or a bcrypt hash. It has at least one, and none of them shows.
#[derive(Clone, PartialEq, Eq)]
pub struct Passwords(Vec<String>);

impl Passwords {
    /// The bcrypt hashes that a list may have. Anybody can send a wrong password, and the server then computes each of them.
    pub const HASHES_MAX: usize = 2;

    /// Returns `None` for an empty list.
    pub fn new(entries: Vec<String>) -> Option<Self> {
        (!entries.is_empty()).then_some(Self(entries))
    }

    /// The entries in the order of the configuration.
    pub fn entries(&self) -> &[String] {
        &self.0
    }

    pub fn first(&self) -> &str {
        &self.0[0]
    }

    /// Whether no password is set. Only a single entry can be empty.
    pub fn is_blank(&self) -> bool {
        self.first().is_empty()
    }
}

/// That of a user without a password.
impl Default for Passwords {
    fn default() -> Self {
        Self::from("")
    }
}

impl From<String> for Passwords {
    fn from(only: String) -> Self {
        Self(vec![only])
    }
}

impl From<&str> for Passwords {
    fn from(only: &str) -> Self {
        Self::from(only.to_owned())
    }
}

impl fmt::Debug for Passwords {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("[redacted]")
    }
}
