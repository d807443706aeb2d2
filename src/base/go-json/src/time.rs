//! Times in JSON: RFC 3339 with trimmed nanoseconds, and Go's zero time.
//!
//! The modules are for serde's `with`.

use std::borrow::Cow;
use std::fmt;

use clock::Timestamp;
use jiff::SignedDuration;
use jiff::civil::DateTime;
use jiff::fmt::temporal::Pieces;
use serde::{Deserializer, Serializer};

use crate::quote::go_quote;
use crate::raw_text::{self, FromRawText};

/// Stands for Go's zero time, `0001-01-01T00:00:00Z`, where a time is given but means none.
pub const ZERO_TIME: Timestamp = Timestamp::from_nanos(i64::MIN);

const ZERO_TEXT: &str = "0001-01-01T00:00:00Z";

/// Stands for every time that is too far ahead to be counted in nanoseconds, and is spelled as what people write for "never".
const FAR_TIME: Timestamp = Timestamp::from_nanos(i64::MAX);
const FAR_TEXT: &str = "9999-12-31T23:59:59Z";
const LAYOUT: &str = "2006-01-02T15:04:05Z07:00";

/// Spells a time, the zero time included.
pub fn time_text(time: Timestamp) -> String {
    WrittenTime::from(time).to_string()
}

/// A time in a configuration. It is written back in its zone, also if its year is beyond those of a [`Timestamp`]: tools such as
/// Terraform compare the text with their file.
///
/// Two are equal if they are the same instant. Earlier releases have stored and sent all times in UTC, and a configuration that is
/// declared again must still match those.
#[derive(Clone, Copy, Debug)]
pub struct WrittenTime {
    instant: Timestamp,
    /// The local time, and its offset from UTC in minutes.
    written: Option<(DateTime, i16)>,
}

impl WrittenTime {
    /// Parses an RFC 3339 time.
    pub fn parse(text: &str) -> Option<Self> {
        Self::read(text).ok().filter(|time| time.written.is_some())
    }

    fn read(text: &str) -> Result<Self, String> {
        let instant = parse_time(text)?;
        let written = Pieces::parse(&*in_nanoseconds(text)).ok().and_then(|pieces| {
            let seconds = pieces.to_numeric_offset()?.seconds();
            // nats-server could not write any other offset, and so not run a stream that has it.
            let minutes =
                i16::try_from(seconds / 60).ok().filter(|minutes| seconds % 60 == 0 && minutes.abs() < 24 * 60)?;
            Some((pieces.date().to_datetime(pieces.time()?), minutes))
        });
        Ok(Self { instant, written })
    }

    /// Returns the instant. Before 1678 it is [`ZERO_TIME`], and after 2262 the greatest one.
    pub fn instant(self) -> Timestamp {
        self.instant
    }

    /// Returns the same time in UTC.
    pub fn in_utc(self) -> Self {
        let utc =
            self.written.and_then(|(local, minutes)| local.checked_sub(SignedDuration::from_mins(minutes.into())).ok());
        Self { written: utc.filter(|utc| utc.year() >= 0).map(|utc| (utc, 0)), ..self }
    }
}

impl PartialEq for WrittenTime {
    fn eq(&self, other: &Self) -> bool {
        self.instant == other.instant
    }
}

impl Eq for WrittenTime {}

impl From<Timestamp> for WrittenTime {
    fn from(instant: Timestamp) -> Self {
        Self { instant, written: None }
    }
}

impl From<WrittenTime> for Timestamp {
    fn from(time: WrittenTime) -> Self {
        time.instant
    }
}

impl fmt::Display for WrittenTime {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.written {
            None => match self.instant {
                ZERO_TIME => out.write_str(ZERO_TEXT),
                FAR_TIME => out.write_str(FAR_TEXT),
                instant => instant.fmt(out),
            },
            Some((local, 0)) => write!(out, "{local}Z"),
            Some((local, minutes)) => {
                let sign = if minutes < 0 { '-' } else { '+' };
                write!(out, "{local}{sign}{:02}:{:02}", minutes.abs() / 60, minutes.abs() % 60)
            }
        }
    }
}

/// A time as read; `None` for `null`.
struct ReadTime(Option<WrittenTime>);

impl FromRawText for ReadTime {
    fn from_raw_text(raw: &str) -> Result<Self, String> {
        if raw == "null" {
            return Ok(Self(None));
        }
        let text = raw.strip_prefix('"').and_then(|raw| raw.strip_suffix('"')).unwrap_or(raw);
        WrittenTime::read(text).map(|time| Self(Some(time)))
    }
}

/// Parses an RFC 3339 time. Years before 1678 become the zero time, what is later than 2262 the end of the year 9999.
///
/// # Errors
/// Go's text for a time that can't be parsed.
pub fn parse_time(text: &str) -> Result<Timestamp, String> {
    let is_rfc_3339 = text.as_bytes().get(10) == Some(&b'T') && !text.contains(['[', 't', 'z']);
    if is_rfc_3339 {
        if let Some(time) = Timestamp::parse(&in_nanoseconds(text)) {
            return Ok(time);
        }
        match text.get(..4).and_then(|year| year.parse::<u16>().ok()) {
            Some(2262..) => return Ok(FAR_TIME),
            Some(0..1678) => return Ok(ZERO_TIME),
            Some(1678..2262) | None => {}
        }
    }
    let quoted = go_quote(text);
    Err(format!("parsing time {quoted} as \"{LAYOUT}\": cannot parse {quoted} as \"2006\""))
}

/// Drops the digits of a fraction after the ninth, as Go does.
fn in_nanoseconds(text: &str) -> Cow<'_, str> {
    let Some((whole, rest)) = text.split_once(['.', ',']) else { return text.into() };
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    if digits > 9 { format!("{whole}.{}{}", &rest[..9], &rest[digits..]).into() } else { text.into() }
}

fn write<S: Serializer>(time: WrittenTime, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(&time)
}

fn read<'de, D: Deserializer<'de>>(from: D) -> Result<Option<WrittenTime>, D::Error> {
    let ReadTime(time) = raw_text::deserialize_time(from)?;
    Ok(time)
}

/// A field that is always written; `None` is the zero time.
pub mod time_or_zero {
    use super::{Deserializer, Serializer, WrittenTime, ZERO_TIME, read, write};

    pub fn serialize<T: Copy + Into<WrittenTime>, S: Serializer>(time: &Option<T>, to: S) -> Result<S::Ok, S::Error> {
        write(time.map_or(ZERO_TIME.into(), T::into), to)
    }

    pub fn deserialize<'de, T: From<WrittenTime>, D: Deserializer<'de>>(from: D) -> Result<Option<T>, D::Error> {
        Ok(read(from)?.filter(|time| time.instant != ZERO_TIME).map(T::from))
    }
}

/// A field that may be absent; a zero time that is given stays one ([`ZERO_TIME`]).
pub mod optional_time {
    use super::{Deserializer, Serializer, WrittenTime, read, write};

    pub fn serialize<T: Copy + Into<WrittenTime>, S: Serializer>(time: &Option<T>, to: S) -> Result<S::Ok, S::Error> {
        match *time {
            Some(time) => write(time.into(), to),
            None => to.serialize_none(),
        }
    }

    pub fn deserialize<'de, T: From<WrittenTime>, D: Deserializer<'de>>(from: D) -> Result<Option<T>, D::Error> {
        Ok(read(from)?.map(T::from))
    }
}

/// A time that is always known.
pub mod known_time {
    use super::{Deserializer, Serializer, Timestamp, read, write};

    pub fn serialize<S: Serializer>(time: &Timestamp, to: S) -> Result<S::Ok, S::Error> {
        write((*time).into(), to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Timestamp, D::Error> {
        Ok(read(from)?.map(Timestamp::from).unwrap_or_default())
    }
}

/// As [`known_time`], but the zero time is read as a missing field is: as the start of 1970.
pub mod time_or_epoch {
    pub use super::known_time::serialize;
    use super::{Deserializer, Timestamp, time_or_zero};

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Timestamp, D::Error> {
        Ok(time_or_zero::deserialize::<Timestamp, D>(from)?.unwrap_or_default())
    }
}

/// Times by name, such as revocations. One that cannot be read becomes the start of 1970.
pub mod times_by_name {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::{Deserializer, Serializer, Timestamp, ZERO_TIME, parse_time, time_text};

    pub fn serialize<S: Serializer>(times: &BTreeMap<String, Timestamp>, to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(times.iter().map(|(name, time)| (name, time_text(*time))))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<BTreeMap<String, Timestamp>, D::Error> {
        let texts = Option::<BTreeMap<String, String>>::deserialize(from)?.unwrap_or_default();
        let known = |text: String| parse_time(&text).ok().filter(|time| *time != ZERO_TIME).unwrap_or_default();
        Ok(texts.into_iter().map(|(name, text)| (name, known(text))).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::{WrittenTime, ZERO_TIME, parse_time, time_text};

    #[test]
    fn a_time_of_a_configuration_comes_back_as_from_nats_server() {
        let read = |text| WrittenTime::read(text).expect("a time");
        for text in [
            "2026-01-01T01:00:00+01:00",
            "1969-05-01T01:00:00.12-09:30",
            "2300-05-01T01:00:00Z",
            "0001-01-01T00:00:00Z",
        ] {
            assert_eq!(read(text).to_string(), text);
        }
        for (text, back) in [
            ("2026-01-01T01:00:00.120-00:00", "2026-01-01T01:00:00.12Z"),
            ("2026-01-01T01:00:00,1234567891+01:00", "2026-01-01T01:00:00.123456789+01:00"),
            // nats-server rejects these, so it must not find them in a store.
            ("2026-01-01T01:00+0100", "2026-01-01T01:00:00+01:00"),
            ("2026-01-02T01:00:00+24:00", "2026-01-01T01:00:00Z"),
            ("2026-01-01T01:00:00+00:00:30", "2026-01-01T00:59:30Z"),
            ("2300-13-01T01:00:00Z", "9999-12-31T23:59:59Z"),
        ] {
            assert_eq!(read(text).to_string(), back);
        }
        assert_eq!(read("2300-05-01T01:00:00+02:00").in_utc().to_string(), "2300-04-30T23:00:00Z");
        assert_eq!(read("0000-01-01T00:00:00+02:00").in_utc().to_string(), "0001-01-01T00:00:00Z");
        assert_eq!(read("2026-01-01T01:00:00+01:00"), read("2026-01-01T00:00:00Z"));
    }

    #[test]
    fn times_are_read_and_written_as_in_go() {
        assert_eq!(parse_time("0001-01-01T00:00:00Z"), Ok(ZERO_TIME));
        assert_eq!(time_text(ZERO_TIME), "0001-01-01T00:00:00Z");
        assert_eq!(parse_time("2024-05-06T07:08:09.5+02:00").map(time_text), Ok("2024-05-06T05:08:09.5Z".to_owned()));
        assert_eq!(parse_time("9999-12-31T23:59:59Z").map(time_text), Ok("9999-12-31T23:59:59Z".to_owned()));
        for bad in ["", "x", "2024-05-06", "2024-05-06 07:08:09Z", "2024-13-06T07:08:09Z"] {
            assert!(parse_time(bad).is_err(), "{bad}");
        }
    }
}
