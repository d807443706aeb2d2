//! Words: lists on one line, and one word out of several.

use crate::error::Error;
use crate::text::pasted;

/// The words of a list that has commas, blanks or both between them: `a.b, c.d`, `a.b c.d`, `a.b,`.
///
/// Subjects, tags and names of groups have neither.
///
/// # Errors
/// A word has quotes that belong to none.
pub fn list(text: &str) -> Result<Vec<String>, Error> {
    let words = text.split(|c: char| c == ',' || c.is_whitespace());
    words.filter(|word| !word.is_empty()).map(|word| name(word).map(str::to_owned)).collect()
}

/// A name as it is, unless it has quotes or spaces that were copied along.
///
/// # Errors
/// It has some.
pub fn name(text: &str) -> Result<&str, Error> {
    match pasted(text) {
        Some(problem) => Err(Error::Pasted { text: text.to_owned(), problem }),
        None => Ok(text),
    }
}

/// The value that a word names. Case, blanks, `-` and `_` do not count: `Work-Queue` is `workqueue`.
///
/// # Errors
/// No value has this name.
pub fn word<T: Copy>(values: &[T], name: impl Fn(T) -> &'static str, text: &str) -> Result<T, Error> {
    let plain = |text: &str| text.to_ascii_lowercase().replace(['_', '-', ' '], "");
    let wanted = plain(text);
    values.iter().copied().find(|value| plain(name(*value)) == wanted).ok_or_else(|| {
        let names: Vec<&str> = values.iter().copied().map(name).collect();
        Error::NotOneOf { text: text.to_owned(), names: names.join(", ") }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commas_and_blanks_separate() {
        for text in ["a.b,c.>", "a.b, c.>", "a.b c.>", " a.b ,c.>,", "a.b,\n\tc.>"] {
            assert_eq!(list(text), Ok(vec!["a.b".to_owned(), "c.>".to_owned()]), "{text:?}");
        }
        assert_eq!(list(" , "), Ok(Vec::new()));
        assert!(list("a, “b”").is_err());
    }

    #[test]
    fn words_are_found_however_they_are_spelled() {
        const NAMES: [&str; 2] = ["workqueue", "by_start_time"];
        assert_eq!(word(&NAMES, |name| name, "Work Queue"), Ok("workqueue"));
        assert_eq!(word(&NAMES, |name| name, "ByStartTime"), Ok("by_start_time"));
        let error = word(&NAMES, |name| name, "work").expect_err("another word");
        assert_eq!(error.to_string(), "\"work\" is not one of workqueue, by_start_time");
    }
}
