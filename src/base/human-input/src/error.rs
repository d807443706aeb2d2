//! What can be wrong with a value.

/// A value that cannot be read, with the reason and the way to write it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Something else than what is expected.
    #[error("{text:?} is not {expected}")]
    Unlike {
        text: String,
        /// What is expected, with examples.
        expected: &'static str,
    },
    /// A name with quotes or spaces from a web page or word processor.
    #[error("{text}: {problem}")]
    Pasted {
        text: String,
        /// What belongs to it by mistake.
        problem: &'static str,
    },
    /// A word that is not one of the expected ones.
    #[error("{text:?} is not one of {names}")]
    NotOneOf {
        /// The word.
        text: String,
        /// The expected words.
        names: String,
    },
    /// A comma that separates neither thousands nor anything else.
    #[error("{text:?} has a comma where no thousands end; write {instead}")]
    Comma {
        text: String,
        /// The number with a point.
        instead: String,
    },
    /// A point that could separate thousands.
    #[error("{text:?} has a point that can separate thousands or a fraction; write the number without it")]
    Point { text: String },
    /// A fraction of something that cannot be divided.
    #[error("{text:?} is not a whole number")]
    Fraction { text: String },
    /// A number that stands for a duration, without a unit.
    #[error("{text:?} has no unit; write {text}s for seconds or {text}m for minutes")]
    NoUnit { text: String },
    /// A date whose month and day could be swapped.
    #[error("{text:?} does not say which number is the month; write the year first, as in 2024-02-14")]
    DateOrder { text: String },
    /// More than the program can count.
    #[error("{text:?} is too large")]
    TooLarge { text: String },
}
