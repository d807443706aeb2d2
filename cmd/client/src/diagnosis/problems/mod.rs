//! [`Problem`]: every kind of finding, with its advice.
//!
//! A [`Finding`](super::Finding) can only be made from a problem, and `docs/reference/doctor.md` is generated from them. So that
//! page lacks none. The comment of a problem is its text there: change it together with the thresholds of its rule.

mod consumers;
mod servers;
mod streams;

use super::Rule;

/// A kind of finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Problem {
    pub title: &'static str,
    pub rule: Rule,
    /// Tells it from other problems of its rule, in JSON and for `--ignore`. It may be empty.
    pub cause: &'static str,
    /// When it is reported, and how severe it is, as lines of Markdown.
    pub description: &'static [&'static str],
    /// What to do about it, unless a finding knows better. It is empty if servers send the advice.
    pub advice: &'static str,
    /// The place below `docs/` that has the steps. It may be empty.
    pub page: &'static str,
}

impl Problem {
    pub fn all() -> impl Iterator<Item = Self> {
        [servers::ALL, streams::ALL, consumers::ALL].into_iter().flatten().copied()
    }
}

/// Defines a constant of [`Problem`] for each entry, and `ALL` with all of them.
macro_rules! problems {
    ($(
        $(#[doc = $line:literal])+
        $name:ident {
            title: $title:literal,
            rule: $rule:ident,
            $(cause: $cause:literal,)?
            advice: $advice:expr,
            $(page: $page:literal,)?
        }
    )+) => {
        impl Problem {
            $(pub(crate) const $name: Self = Self {
                title: $title,
                rule: Rule::$rule,
                cause: concat!($($cause)?),
                description: &[$($line),+],
                advice: $advice,
                page: concat!($($page)?),
            };)+
        }

        pub(super) const ALL: &[Problem] = &[$(Problem::$name),+];
    };
}
use problems;

#[cfg(test)]
mod tests {
    use super::super::Cause;
    use super::*;

    #[test]
    fn doctor_and_consumer_why_have_the_same_word_for_a_cause() {
        // No single consumer has this problem.
        let of_consumers = consumers::ALL.iter().filter(|problem| **problem != Problem::NEVER_TAKEN);
        for problem in of_consumers.filter(|problem| !problem.cause.is_empty()) {
            let cause: Cause = serde_json::from_value(problem.cause.into()).expect(problem.cause);
            assert_eq!(cause.problem(), Some(*problem));
        }
    }
}
