//! Which compression two servers agree on.

use std::time::Duration;

use options::Compression;

/// How this server writes on a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Level {
    /// One side does not know compression.
    #[default]
    NotSupported,
    Off,
    /// S2 chunks that contain the plain bytes.
    Uncompressed,
    Fast,
    Better,
    Best,
}

/// The levels that write S2, in the order of `rtt_thresholds`.
const S2_LEVELS: [Level; 4] = [Level::Uncompressed, Level::Fast, Level::Better, Level::Best];

impl Level {
    pub(crate) fn is_s2(self) -> bool {
        S2_LEVELS.contains(&self)
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::NotSupported => "not supported",
            Self::Off => "off",
            Self::Uncompressed => "s2_uncompressed",
            Self::Fast => "s2_fast",
            Self::Better => "s2_better",
            Self::Best => "s2_best",
        }
    }

    /// The level for a peer whose INFO offers the mode `offered`; `None` if that is unknown.
    pub(crate) fn agree(own: &Compression, offered: &str, rtt: Duration) -> Option<Self> {
        let theirs = match (own, offered) {
            (Compression::NotSupported, _) | (_, "" | "not supported") => return Some(Self::NotSupported),
            (Compression::Off, _) | (_, "off") => return Some(Self::Off),
            (_, "accept") => Self::Off,
            (_, "s2_auto") => Self::Fast,
            (_, name) => S2_LEVELS.into_iter().find(|level| level.name() == name)?,
        };
        Some(match own {
            Compression::NotSupported | Compression::Off | Compression::Accept => theirs,
            Compression::S2Fast => Self::Fast,
            Compression::S2Better => Self::Better,
            Compression::S2Best => Self::Best,
            Compression::S2Auto(thresholds) => {
                // Observed: with one or two thresholds, the level of the last one is the highest.
                let highest = if thresholds.len() >= 3 { 3 } else { thresholds.len().saturating_sub(1) };
                *S2_LEVELS.get(thresholds.iter().position(|threshold| rtt <= *threshold).unwrap_or(highest))?
            }
        })
    }
}

/// What INFO says of a configured mode.
pub(crate) fn offer(mode: &Compression) -> &'static str {
    match mode {
        Compression::NotSupported => "",
        Compression::Accept => "accept",
        Compression::S2Auto(_) => "s2_auto",
        Compression::Off => Level::Off.name(),
        Compression::S2Fast => Level::Fast.name(),
        Compression::S2Better => Level::Better.name(),
        Compression::S2Best => Level::Best.name(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_automatic_level_follows_the_round_trip() {
        let level = |millis| Level::agree(&Compression::auto(), "accept", Duration::from_millis(millis)).unwrap();
        assert_eq!([10, 11, 100, 101].map(level), S2_LEVELS);
    }
}
