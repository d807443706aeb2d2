//! A [`Duration`] as whole nanoseconds, for serde's `with`. Negative ones are read as zero.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::nanos::Nanos;

pub fn serialize<S: Serializer>(span: &Duration, to: S) -> Result<S::Ok, S::Error> {
    Nanos::from(*span).serialize(to)
}

pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
    let nanos = Option::<i64>::deserialize(from)?.unwrap_or_default();
    Ok(Nanos::new(nanos).to_duration())
}
