//! Subsystems that a configuration switches on, and those that cannot be served yet.

use std::fmt;

use conf::Position;

use crate::operator::ResolverOptions;
use crate::options::Options;
use crate::origin::Origins;

/// A part of a server that a configuration can switch on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subsystem {
    /// Keys of JetStream's stores from a TPM.
    Tpm,
    /// An account resolver without an operator.
    ResolverAlone,
}

impl Subsystem {
    /// What this server does not have yet.
    pub const UNBUILT: [Self; 2] = [Self::Tpm, Self::ResolverAlone];

    /// The key that switches it on.
    pub fn key(self) -> &'static str {
        match self {
            Self::Tpm => "jetstream.tpm",
            Self::ResolverAlone => "resolver",
        }
    }

    /// That it is enabled, as a message says it.
    pub fn description(self) -> String {
        let how = if self == Self::ResolverAlone { " without \"operator\"" } else { "" };
        format!("{:?} is enabled{how}", self.key())
    }

    /// Paths under which it stands in a file; the first one present is reported.
    fn paths(self) -> &'static [&'static str] {
        match self {
            Self::Tpm => &["jetstream.tpm"],
            Self::ResolverAlone => &["resolver"],
        }
    }

    /// Whether options switch it on. A block without a port, say, does not.
    pub fn is_enabled(self, options: &Options) -> bool {
        match self {
            Self::Tpm => options.jetstream.is_enabled && options.jetstream.encryption.tpm.is_some(),
            Self::ResolverAlone => {
                !options.operator.is_enabled()
                    // Without an operator there is nothing that a resolver in memory could be asked for.
                    && options.operator.resolver.as_ref().is_some_and(|resolver| *resolver != ResolverOptions::Memory)
            }
        }
    }
}

/// A subsystem that is switched on and cannot be served.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unbuilt {
    pub subsystem: Subsystem,
    /// Where it stands; `None` when a flag switches it on.
    pub position: Option<Position>,
}

impl fmt::Display for Unbuilt {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(position) = &self.position {
            write!(out, "{position}: ")?;
        }
        write!(out, "{}, but this server does not support it yet", self.subsystem.description())
    }
}

/// Lists all subsystems that options switch on and that cannot be served, in the order of [`Subsystem::UNBUILT`].
///
/// `serve` and `-t` refuse them, all at once; `config check` warns.
pub fn unbuilt(options: &Options, origins: &Origins) -> Vec<Unbuilt> {
    Subsystem::UNBUILT
        .into_iter()
        .filter(|subsystem| subsystem.is_enabled(options))
        .map(|subsystem| Unbuilt { subsystem, position: origins.first_of(subsystem.paths()).cloned() })
        .collect()
}
