//! Values on the command line that are not plain texts: durations with days, sizes with units, headers.

use std::time::Duration;

use client::HeaderMap;
use clock::Timestamp;
use jetstream_api::{Nanos, StorageType};

use crate::error::CommandError;

const HOUR: u64 = 3_600;

/// Reads a duration such as `1d3h5m2s` or `300ms`: Go's units and `d`, `w`, `M` (30 days), `y` (365 days).
pub fn duration(text: &str) -> Result<Duration, String> {
    human_input::duration(text).map_err(|error| error.to_string())
}

/// Reads a time such as `2026-12-24`, `2026-12-24 18:00` or RFC 3339; without a zone, it is UTC.
pub fn time(text: &str) -> Result<Timestamp, String> {
    human_input::time(text).map_err(|error| error.to_string())
}

/// Reads a time in the past, or how long ago it was: `2026-12-24`, `1h`, `5m ago`.
pub fn past(text: &str) -> Result<Timestamp, String> {
    let text = text.trim_end().strip_suffix(" ago").unwrap_or(text);
    // Nothing is older than the first time there is.
    time_or_span(text, |now, age| (now - age).max(Timestamp::default()))
}

/// Reads a time in the future, or how long it is until then.
pub fn future(text: &str) -> Result<Timestamp, String> {
    time_or_span(text, |now, span| now + span)
}

fn time_or_span(text: &str, from: fn(Timestamp, Duration) -> Timestamp) -> Result<Timestamp, String> {
    match (human_input::time(text), human_input::duration(text)) {
        (Ok(time), _) => Ok(time),
        (Err(_), Ok(span)) => Ok(from(clock::Clock::real().wall(), span)),
        (Err(human_input::Error::Unlike { .. }), Err(human_input::Error::Unlike { .. })) => {
            Err(format!("{text:?} is neither a time such as 2024-02-14T18:00:00Z nor a duration such as 1h"))
        }
        // A date that can be read in two ways, or a number without a unit.
        (Err(human_input::Error::Unlike { .. }), Err(error)) | (Err(error), Err(_)) => Err(error.to_string()),
    }
}

/// Reads the time between two repetitions: a number of seconds, or a duration, from 100 ms to a day.
pub fn interval(text: &str) -> Result<Duration, String> {
    let span = text.parse::<u64>().map(Duration::from_secs).or_else(|_| duration(text))?;
    if span < Duration::from_millis(100) || span > Duration::from_secs(24 * HOUR) {
        return Err("must be between 100ms and one day".to_owned());
    }
    Ok(span)
}

/// Reads a size such as `128`, `1KB` or `1.5 GiB`; all units are powers of 1024.
pub fn size(text: &str) -> Result<u64, String> {
    human_input::size(text).map_err(|error| error.to_string())
}

/// Reads `KEY=VALUE`; a colon serves too.
pub fn pair(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once(['=', ':']).ok_or_else(|| format!("{text:?} is not KEY=VALUE"))?;
    Ok((key.trim().to_owned(), value.trim().to_owned()))
}

/// Reads a duration; -1 is none.
pub fn span(text: &str) -> Result<Nanos, String> {
    if text == "-1" || text == "unlimited" { Ok(Nanos::ZERO) } else { duration(text).map(Nanos::from) }
}

/// Reads a size; -1 is unlimited.
pub fn size_limit(text: &str) -> Result<i64, String> {
    if text == "-1" || text == "unlimited" {
        return Ok(-1);
    }
    i64::try_from(size(text)?).map_err(|_| "too large".to_owned())
}

/// Reads one of the words of the API.
pub fn word<T: Copy>(values: &[T], name: fn(T) -> &'static str, text: &str) -> Result<T, String> {
    human_input::word(values, name, text).map_err(|error| error.to_string())
}

/// Subjects, tags or names given as one value, with commas or blanks between them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WordList(pub Vec<String>);

/// Reads a list of words.
pub fn words(text: &str) -> Result<WordList, String> {
    let words = human_input::list(text).map_err(|error| error.to_string())?;
    if words.is_empty() { Err("the list is empty".to_owned()) } else { Ok(WordList(words)) }
}

/// As [`words`], but an empty text is a list too: it removes what was set.
pub fn words_or_none(text: &str) -> Result<WordList, String> {
    if text.trim().is_empty() { Ok(WordList(Vec::new())) } else { words(text) }
}

/// Reads one subject, where the server takes no list. Commas are allowed in subjects, blanks are not.
///
/// # Errors
/// It is a list.
pub fn one_subject(text: &str) -> Result<String, String> {
    let subject = text.trim();
    let is_list = subject.contains(char::is_whitespace) || subject.starts_with(',') || subject.ends_with(',');
    if is_list { Err("only one subject is possible here".to_owned()) } else { Ok(subject.to_owned()) }
}

/// All words of a flag that may be repeated.
pub fn all_words(lists: &[WordList]) -> Vec<String> {
    lists.iter().flat_map(|list| list.0.iter().cloned()).collect()
}

/// Refuses a subject that no subscription can be for, or that stands for many.
///
/// # Errors
/// `Usage`.
pub fn literal_subject(text: &str) -> Result<(), CommandError> {
    if subject::subject::is_valid_publish_subject(text) {
        return Ok(());
    }
    let refused = CommandError::usage(format!("{text:?} is not a valid subject for messages"));
    Err(refused.hint("a subject consists of words separated by dots, without spaces, '*' and '>'"))
}

/// A header given as `Name:Value`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The name, without blanks around it.
    pub name: String,
    /// The value, without blanks around it.
    pub value: String,
}

/// Reads `Name:Value`.
pub fn header(text: &str) -> Result<Header, String> {
    let (name, value) = text.split_once(':').ok_or_else(|| format!("{text:?} is not NAME:VALUE"))?;
    let header = Header { name: name.trim().to_owned(), value: value.trim().to_owned() };
    header.check()?;
    Ok(header)
}

impl Header {
    fn check(&self) -> Result<(), String> {
        if self.name.is_empty() {
            return Err("a header needs a name".to_owned());
        }
        if !HeaderMap::is_name(&self.name) {
            return Err(format!("{:?} is not a valid header name", self.name));
        }
        if !HeaderMap::is_value(&self.value) {
            return Err(format!("the value of header {} contains a line break", self.name));
        }
        Ok(())
    }
}

/// The headers as a message carries them; `None` without any.
pub fn header_map(headers: &[Header]) -> Result<Option<HeaderMap>, String> {
    if headers.is_empty() {
        return Ok(None);
    }
    let mut map = HeaderMap::new();
    for header in headers {
        header.check()?;
        map.append(&header.name, &header.value);
    }
    Ok(Some(map))
}

/// Reads where something is kept.
pub fn storage(text: &str) -> Result<StorageType, String> {
    match text {
        "f" => Ok(StorageType::File),
        "m" => Ok(StorageType::Memory),
        text => word(StorageType::ALL, StorageType::as_str, text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_past_is_a_time_or_an_age() {
        let now = clock::Clock::real().wall();
        assert_eq!(past("2024-02-14").ok(), Timestamp::parse("2024-02-14T00:00:00Z"));
        let hour_ago = past("1h").expect("an age");
        assert!(hour_ago >= now - Duration::from_secs(3_600) && hour_ago < now);
        assert!(past("1h ago").is_ok_and(|time| time >= hour_ago));
        assert_eq!(past("200y"), Ok(Timestamp::default()));
        assert!(future("1h").is_ok_and(|time| time > now) && past("soon").is_err() && future("5").is_err());
    }

    #[test]
    fn intervals_are_seconds_or_durations_within_limits() {
        assert_eq!(interval("5"), Ok(Duration::from_secs(5)));
        assert_eq!(interval("200ms"), Ok(Duration::from_millis(200)));
        for bad in ["0", "99ms", "25h", "99999999999999", "x"] {
            assert!(interval(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn headers_are_split_at_the_first_colon() {
        let parsed = header("A: b:c").expect("valid");
        assert_eq!((parsed.name.as_str(), parsed.value.as_str()), ("A", "b:c"));
        for bad in ["a", ":x", "a b:c", "a:b\r\nc"] {
            assert!(header(bad).is_err(), "{bad}");
        }
    }
}
