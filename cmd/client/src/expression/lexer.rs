//! Characters to words.

use serde_json::{Number, Value};

use super::ExpressionError;

/// A word of a condition.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Word {
    /// A number or a text.
    Value(Value),
    /// A name, or an operator that looks like one.
    Name(String),
    /// An operator or a bracket.
    Sign(&'static str),
}

/// A word with the place where it begins, counted from 1.
pub(super) type Placed = (usize, Word);

/// Longer signs stand before those that they begin with.
const SIGNS: [&str; 31] = [
    "??", "?.", "||", "&&", "==", "!=", "<=", ">=", "**", "(", ")", "[", "]", "{", "}", ",", ".", ":", "?", "+", "-",
    "*", "/", "%", "^", "<", ">", "!", "#", "|", "=",
];

/// Splits a text.
pub(super) fn words(text: &str) -> Result<Vec<Placed>, ExpressionError> {
    let chars: Vec<char> = text.chars().collect();
    let mut words = Vec::new();
    let mut at = 0;
    while let Some(&first) = chars.get(at) {
        let rest = chars.get(at..).unwrap_or_default();
        let (word, len) = match first {
            space if space.is_whitespace() => {
                at += 1;
                continue;
            }
            '"' | '\'' | '`' => quoted(rest, first).ok_or_else(|| error(at, "the text does not end"))?,
            digit if digit.is_ascii_digit() => number(rest).ok_or_else(|| error(at, "this is no number"))?,
            letter if letter.is_alphabetic() || letter == '_' => {
                let name: String = rest.iter().take_while(|c| c.is_alphanumeric() || **c == '_').collect();
                let len = name.chars().count();
                (Word::Name(name), len)
            }
            _ => sign(rest).ok_or_else(|| error(at, &format!("unexpected {first:?}")))?,
        };
        words.push((at + 1, word));
        at += len;
    }
    Ok(words)
}

fn error(at: usize, problem: &str) -> ExpressionError {
    ExpressionError::Syntax { column: at + 1, problem: problem.to_owned() }
}

/// A text in quotes; between backticks a backslash is one.
fn quoted(rest: &[char], quote: char) -> Option<(Word, usize)> {
    let mut text = String::new();
    let mut at = 1;
    loop {
        match *rest.get(at)? {
            end if end == quote => return Some((Word::Value(Value::String(text)), at + 1)),
            '\\' if quote != '`' => {
                at += 1;
                text.push(match *rest.get(at)? {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    other => other,
                });
            }
            other => text.push(other),
        }
        at += 1;
    }
}

fn number(rest: &[char]) -> Option<(Word, usize)> {
    let mut len = 0;
    while let Some(c) = rest.get(len) {
        // A point belongs to the number only in front of a digit.
        let is_point = *c == '.' && rest.get(len + 1).is_some_and(char::is_ascii_digit);
        if !(c.is_ascii_alphanumeric() || *c == '_' || is_point) {
            break;
        }
        len += 1;
    }
    let text: String = rest.iter().take(len).filter(|c| **c != '_').collect();
    let whole = match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    };
    let number = match whole {
        Some(whole) => Number::from(whole),
        None => text.parse().map_or_else(|_| with_unit(&text), Number::from_f64)?,
    };
    Some((Word::Value(Value::Number(number)), len))
}

/// A size in bytes, or a duration in nanoseconds, as the API has them: `5m` is five minutes, `5M` are five MiB.
fn with_unit(text: &str) -> Option<Number> {
    let size = || human_input::size(text).ok();
    let span = || u64::try_from(human_input::duration(text).ok()?.as_nanos()).ok();
    let is_small = !text.contains(|c: char| c.is_ascii_uppercase());
    let number = if is_small { span().or_else(size) } else { size().or_else(span) };
    number.map(Number::from)
}

fn sign(rest: &[char]) -> Option<(Word, usize)> {
    let sign = SIGNS.iter().find(|sign| sign.chars().zip(rest).filter(|(a, b)| a == *b).count() == sign.len())?;
    Some((Word::Sign(sign), sign.len()))
}
