//! Conditions on what servers report, such as `state.messages > 10 && "orders.new" in config.subjects`.
//!
//! Owns the part of the expr language that asks questions: literals, fields, comparisons, arithmetic, functions and
//! predicates over lists. Variables, ranges, slices and maps are absent. Knows nothing of streams: the caller gives the names
//! that a condition may use, with their JSON.
//!
//! Source: expr, "Language Definition".

mod evaluate;
mod functions;
mod lexer;
mod parser;

use std::str::FromStr;

use clock::Timestamp;
use regex::Regex;
use serde_json::Value;

use self::functions::Function;

/// Longer conditions are refused.
const LEN_MAX: usize = 4096;

/// A condition that can be asked of many things.
#[derive(Clone, Debug)]
pub struct Expression {
    root: Node,
}

/// What is wrong with a condition, or with what it was asked of.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExpressionError {
    /// The text is no condition.
    #[error("at character {column}: {problem}")]
    Syntax {
        /// Where, counted from 1.
        column: usize,
        problem: String,
    },
    /// It uses a name that means nothing here.
    #[error("unknown name {name}; available: {known}")]
    NameUnknown { name: String, known: String },
    /// It compares or computes what does not go together.
    #[error("{0}")]
    Mismatch(String),
}

/// The tree of a condition.
#[derive(Clone, Debug)]
enum Node {
    Value(Value),
    List(Vec<Node>),
    Name(String),
    /// `#`, the element that a predicate looks at.
    Element,
    Member(Box<Node>, Box<Node>),
    Not(Box<Node>),
    Negative(Box<Node>),
    Choose(Choice, Box<Node>, Box<Node>),
    Compare(Comparison, Box<Node>, Box<Node>),
    Compute(Arithmetic, Box<Node>, Box<Node>),
    Matches(Box<Node>, Regex),
    /// `a ? b : c`
    If(Box<Node>, Box<Node>, Box<Node>),
    Call(Function, Vec<Node>),
}

/// An operator whose right side is not always looked at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Choice {
    Or,
    And,
    /// The right side if the left one is nothing.
    Otherwise,
}

/// An operator that says true or false.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Comparison {
    Equal,
    Unequal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    In,
    Contains,
    StartsWith,
    EndsWith,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Power,
}

impl FromStr for Expression {
    type Err = ExpressionError;

    fn from_str(text: &str) -> Result<Self, ExpressionError> {
        if text.len() > LEN_MAX {
            let problem = format!("a condition can have at most {LEN_MAX} bytes");
            return Err(ExpressionError::Syntax { column: LEN_MAX, problem });
        }
        Ok(Self { root: parser::parse(text)? })
    }
}

impl Expression {
    /// Whether the condition is met by these things, which it calls by their names.
    ///
    /// What a thing does not have counts as empty, 0 or false, since servers leave out such fields.
    ///
    /// # Errors
    /// [`ExpressionError::NameUnknown`]; [`ExpressionError::Mismatch`], also when the answer is not yes or no.
    pub fn is_met(&self, things: &[(&str, &Value)], now: Timestamp) -> Result<bool, ExpressionError> {
        let answer = evaluate::evaluate(&self.root, &evaluate::Scope { things, element: None, now })?;
        let nothing = answer.is_null().then_some(false);
        answer
            .as_bool()
            .or(nothing)
            .ok_or_else(|| ExpressionError::Mismatch(format!("a condition must be true or false, not {answer}")))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn ask(text: &str) -> Result<bool, ExpressionError> {
        let config = json!({"name": "ORDERS", "subjects": ["a.*", "b"], "max_age": 3_600_000_000_000_u64, "num_replicas": 3,
            "sources": [{"name": "X", "lag": 5}, {"name": "Y"}], "metadata": {"team": "7"}});
        let state =
            json!({"messages": 12, "bytes": 18_446_744_073_709_551_615_u64, "first_ts": "2026-01-01T00:00:00Z"});
        let info = json!({"config": config, "state": state, "cluster": {"name": "lon"}});
        let things = [("config", &config), ("state", &state), ("info", &info), ("Info", &info)];
        let now = Timestamp::parse("2026-01-03T00:00:00Z").expect("a time");
        text.parse::<Expression>()?.is_met(&things, now)
    }

    #[test]
    fn conditions_of_the_official_tool_are_understood() {
        for yes in [
            "state.messages < 13",
            "Info.State.Msgs == 12 and Info.Config.Replicas == 3",
            r#"info.cluster.name in ["lon", "sfo"]"#,
            r#""b" in config.subjects"#,
            "not (config.name matches '^X') && config.name startsWith \"ORD\"",
            "config.name not contains 'x' || false",
            "any(config.sources, {.lag > 4}) and count(config.sources, {#.name == 'Y'}) == 1",
            "len(config.subjects) == 2 and config['name'] == `ORDERS` and config.subjects[-1] == 'b'",
            "config.max_age == duration('1h') and now() - date(state.first_ts) > duration(\"24h\")",
            "state.messages % 5 == 2 ? true : false",
            "2 + 3 * 2 ** 2 == 14 and -1 < 0 and 7 / 2 == 3.5 and 0x10 == 16",
            "int(config.metadata.team) == 7 and lower(config.name) == 'orders'",
            "(info.nothing?.here ?? 'none') == 'none'",
            "state.bytes > 18446744073709551614",
            "state.bytes > 1KB and 2M == 2097152 and config.max_age == 1h and 60m == 3600s",
            "sum(map(config.sources, {.lag})) == 5 and none(config.subjects, # == 'c')",
        ] {
            assert_eq!(ask(yes), Ok(true), "{yes}");
        }
    }

    #[test]
    fn what_is_not_there_is_empty() {
        for yes in ["config.description == ''", "config.mirror == nil", "state.num_deleted == 0", "!config.sealed"] {
            assert_eq!(ask(yes), Ok(true), "{yes}");
        }
        assert_eq!(ask("state.num_deleted > 0 or 'a' in config.tags"), Ok(false));
    }

    #[test]
    fn mistakes_are_named() {
        for (text, told) in [
            ("state.messages >", "at character 17: missing value"),
            ("state.messages = 1", "at character 16: use '==' to compare, not '='"),
            ("(1 == 1", "at character 8: missing ')'"),
            ("'abc", "at character 1: the text does not end"),
            ("1 == 1 2", "at character 8: unexpected second condition; join conditions with 'and' or 'or'"),
            ("size(config.subjects) == 1", "at character 1: unknown function size"),
            ("len() == 1", "at character 1: len takes 1 argument"),
            ("config.name matches '('", "at character 21: not a regular expression"),
            ("stat.messages > 1", "unknown name stat; available: config, state, info, Info"),
            ("config.name > 1", "cannot compare \"ORDERS\" with 1"),
            ("state.messages", "a condition must be true or false, not 12"),
            ("1 % 0 == 1", "cannot divide 1 by 0"),
        ] {
            let error = ask(text).expect_err(text).to_string();
            assert!(error.starts_with(told), "{text}: {error}");
        }
    }

    #[test]
    fn deep_and_long_conditions_end_in_an_error() {
        for text in ["(".repeat(4000), "!".repeat(4000), "[".repeat(4000), "1".repeat(5000), "len(".repeat(1000)] {
            assert!(ask(&text).is_err());
        }
        assert_eq!(ask(&vec!["true"; 150].join(" and ")), Ok(true));
    }

    proptest::proptest! {
        #[test]
        fn no_text_is_a_panic(text in r#"[a-c#.()\[\]{}+*/%<>=!&|?: 0-9"'-]{0,40}"#) {
            ask(&text).ok();
        }
    }
}
