//! Reading a text into a type. In all functions, `name` is what errors call that type.

use serde::de::DeserializeOwned;

use crate::node::{Beside, Node, Reading};
use crate::problem::{JsonProblem, Strictness};
use crate::scan::{ScanFault, members, next_value, only_value, text_of};

/// Reads a request or a response; an empty text leaves every field at its default.
///
/// As in nats-server, several values may follow each other; the last one counts.
///
/// # Errors
/// [`JsonProblem`] in Go's words: bad syntax, a value of the wrong kind, a word that isn't one of an enumeration, or,
/// if `strictness` asks for it, an unknown field.
pub fn decode<T: DeserializeOwned + Default>(
    text: &[u8],
    name: &'static str,
    strictness: Strictness,
) -> Result<T, JsonProblem> {
    decode_last(text, &Reading::new(name, strictness, Beside::Nothing))
}

/// Reads a type whose fields are spread over several structs, such as a response's envelope and its content. Unknown fields are
/// skipped.
pub fn decode_fields<T: DeserializeOwned + Default>(text: &[u8], name: &'static str) -> Result<T, JsonProblem> {
    decode(text, name, Strictness::Lenient)
}

/// Reads an object strictly, except for its field `beside`, which the caller reads separately.
pub fn decode_all_but<T: DeserializeOwned + Default>(
    text: &[u8],
    name: &'static str,
    beside: &'static str,
) -> Result<T, JsonProblem> {
    decode_last(text, &Reading::new(name, Strictness::Strict, Beside::Skipped(beside)))
}

/// Reads an object that has the fields of a type, and among them the flag `beside`.
pub fn decode_beside<T: DeserializeOwned + Default>(
    text: &[u8],
    name: &'static str,
    strictness: Strictness,
    beside: &'static str,
) -> Result<(T, bool), JsonProblem> {
    let reading = Reading::new(name, strictness, Beside::Flag(beside));
    let value = decode_last(text, &reading)?;
    Ok((value, reading.flag()))
}

/// Reads a text that holds one value and nothing else; unknown fields are skipped.
///
/// # Errors
/// [`JsonProblem`] in the words that Go has for a text that is read as a whole.
#[inline(never)]
pub fn decode_whole<T: DeserializeOwned>(text: &[u8], name: &'static str) -> Result<T, JsonProblem> {
    let text = text_of(text);
    let raw = text.get(only_value(text.as_bytes())?).unwrap_or_default();
    let reading = Reading::new(name, Strictness::Lenient, Beside::Nothing);
    let value = T::deserialize(&reading.root(raw))?;
    reading.check()?;
    Ok(value)
}

/// Reads an object as [`decode_fields`] does, and also skips the fields at its root whose values the type cannot hold.
///
/// # Errors
/// The text is not a JSON object.
pub fn decode_readable<T: DeserializeOwned + Default>(text: &[u8], name: &'static str) -> Result<T, JsonProblem> {
    decode_fields(text, name).or_else(|problem| {
        let text = text_of(text);
        let members = members(&text).ok_or(problem)?;
        let object = |members: &str| decode_fields::<T>(format!("{{{members}}}").as_bytes(), name);
        let members = members.iter().map(|(key, raw)| format!("{key}:{raw}"));
        object(&members.filter(|member| object(member).is_ok()).collect::<Vec<_>>().join(","))
    })
}

#[inline(never)]
fn decode_last<T: DeserializeOwned + Default>(text: &[u8], reading: &Reading) -> Result<T, JsonProblem> {
    let mut last = None;
    read_values(text, reading, &mut |node| {
        last = Some(T::deserialize(node)?);
        Ok(())
    })?;
    Ok(last.unwrap_or_default())
}

fn read_values(
    text: &[u8],
    reading: &Reading,
    read: &mut dyn FnMut(&Node<'_>) -> Result<(), JsonProblem>,
) -> Result<(), JsonProblem> {
    let text = text_of(text);
    let mut at = 0;
    let problem = loop {
        let value = match next_value(text.as_bytes(), at) {
            Ok(value) => value,
            Err(ScanFault::Nothing) => return Ok(()),
            Err(fault) => break fault.problem(),
        };
        at = value.end;
        let root = reading.root(text.get(value).unwrap_or_default());
        if let Err(problem) = read(&root).and_then(|()| reading.check()) {
            break problem;
        }
    };
    match reading.strictness {
        Strictness::Strict => Err(problem),
        // nats-server reads a text that has failed once more as a whole, and reports what is wrong then.
        Strictness::Lenient => Err(only_value(text.as_bytes()).err().unwrap_or(problem)),
    }
}
