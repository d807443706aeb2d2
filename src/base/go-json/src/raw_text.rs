//! Values that judge their own JSON text: times and the words of enumerations.
//!
//! A mistake in one of them ends the reading, whatever else is wrong, as it does in the Go server.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::{Deserialize, Error, Visitor};

/// The name by which the reader knows that it has to hand out the raw text.
pub const NAME: &str = "go-json raw text";

/// The same for times, of which only texts are wanted.
pub const TIME_NAME: &str = "go-json time";

/// The same for [`crate::Nanos`], which errors call `time.Duration`.
pub const NANOS_NAME: &str = "go-json nanoseconds";

/// A value that is made from a JSON text such as `"file"` (with its quotes) or `null`.
pub trait FromRawText: Sized {
    fn from_raw_text(raw: &str) -> Result<Self, String>;
}

/// Reads such a value from any deserializer: from the reader of this crate as it stands, from others by way of a text.
pub fn deserialize<'de, T: FromRawText, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    from.deserialize_newtype_struct(NAME, RawVisitor(PhantomData))
}

/// The same for a time.
pub(crate) fn deserialize_time<'de, T: FromRawText, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    from.deserialize_newtype_struct(TIME_NAME, RawVisitor(PhantomData))
}

struct RawVisitor<T>(PhantomData<T>);

impl<'de, T: FromRawText> Visitor<'de> for RawVisitor<T> {
    type Value = T;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a text")
    }

    fn visit_str<E: Error>(self, raw: &str) -> Result<T, E> {
        T::from_raw_text(raw).map_err(E::custom)
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, from: D) -> Result<T, D::Error> {
        let raw = match Option::<String>::deserialize(from)? {
            Some(text) => format!("\"{text}\""),
            None => "null".to_owned(),
        };
        T::from_raw_text(&raw).map_err(D::Error::custom)
    }
}
