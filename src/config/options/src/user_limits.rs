//! `limits` of a user, and the rates that an account has too.

use std::num::NonZeroU64;

use account::{Rates, UserLimits};
use conf::ConfEntry;

use crate::accounts::read_limit;
use crate::field::{Field, FieldKind};
use crate::reader::Reader;

/// The description of the key `limits`.
pub(crate) const ABOUT: &str = "Rates and connections of the user on each server; not in nats-server (none).";

pub(crate) const FIELDS: &[Field<UserLimits>] = &[
    Field::new(
        &[Rates::MESSAGES],
        FieldKind::Integer,
        "Messages that the user's connections may publish in a second; -1: no limit (-1).",
        |l, e, r| l.rates.messages = read_rate(e, r),
    ),
    Field::new(
        &[Rates::BYTES],
        FieldKind::Size,
        "Bytes of headers and payloads that the user's connections may publish in a second; -1: no limit (-1).",
        |l, e, r| l.rates.bytes = read_rate(e, r),
    ),
    Field::new(
        &["max_connections", "max_conn"],
        FieldKind::Integer,
        "Maximum number of the user's connections; -1: no limit (-1).",
        |l, e, r| l.connections_max = read_limit(e, r),
    ),
];

pub(crate) fn read(entry: &ConfEntry, reader: &mut Reader<'_>) -> UserLimits {
    let mut limits = UserLimits::default();
    reader.block(&mut limits, entry, FIELDS);
    limits
}

/// Rejects 0, which means no limit in some settings and nothing at all in others.
pub(crate) fn read_rate(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<NonZeroU64> {
    let number = reader.integer(entry).filter(|number| *number != -1)?;
    let rate = u64::try_from(number).ok().and_then(NonZeroU64::new);
    if rate.is_none() {
        reader.bad_value(entry, "a rate must be at least 1, or -1 for no limit");
    }
    rate
}
