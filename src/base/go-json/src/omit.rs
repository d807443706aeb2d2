//! Empty values: which fields an answer leaves out, and `null` where a list is expected.

use serde::{Deserialize, Deserializer};

/// Whether a value is the empty one of its type: zero, false, or without content.
pub fn is_empty<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Reads `null`, which Go writes for lists that were never made, as the empty value.
pub fn null_is_empty<'de, D: Deserializer<'de>, T: Default + Deserialize<'de>>(from: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(from)?.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;

    use crate::{self as go_json, encode, omit_empty};

    #[omit_empty]
    #[derive(Default, Serialize)]
    struct Outer {
        /// A comment with always in it.
        pub(crate) text: String,
        #[always]
        #[serde(rename = "count")]
        number: u64,
        map: BTreeMap<String, Vec<u8>>,
        zero: Option<u8>,
        #[serde(flatten)]
        inner: Inner,
        flag: bool,
    }

    #[derive(Default, PartialEq, Serialize)]
    struct Inner {
        inner: u8,
    }

    #[test]
    fn empty_fields_are_left_out_unless_they_are_marked() {
        assert_eq!(encode(&Outer::default()), br#"{"count":0,"inner":0}"#);
        let map = BTreeMap::from([("k".to_owned(), Vec::new())]);
        let full = Outer { text: "t".to_owned(), map, zero: Some(0), flag: true, ..Outer::default() };
        assert_eq!(encode(&full), br#"{"text":"t","count":0,"map":{"k":[]},"zero":0,"inner":0,"flag":true}"#);
    }
}
