//! Tables of keys: each block of the configuration is a list of [`Field`]s.

use std::collections::BTreeMap;
use std::time::Duration;

use account::Passwords;
use conf::ConfEntry;

use crate::address::Port;
use crate::passwords;
use crate::reader::Reader;

/// What a key takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldKind {
    /// `true` or `false`.
    Boolean,
    /// A whole number.
    Integer,
    /// A whole number of bytes, with suffixes.
    Size,
    Text,
    /// Text, or an array of it.
    Texts,
    TextArray,
    /// A duration such as `10s`; a plain number means seconds.
    Duration,
    /// A duration such as `10s`, nothing else.
    StrictDuration,
    /// Seconds with a fraction, or a duration such as `10s`.
    Seconds,
    /// A port number.
    Port,
    /// `host:port` or a port number.
    Address,
    Map,
    /// An array of maps.
    Maps,
    BooleanOrMap,
    BooleanOrText,
    TextOrMap,
    /// A boolean, text or a map.
    Switch,
    TextOrInteger,
    MapOrArray,
}

impl FieldKind {
    /// What the key takes, for messages.
    pub fn describe(self) -> &'static str {
        match self {
            Self::Boolean => "true or false",
            Self::Integer => "an integer",
            Self::Size => "a size in bytes",
            Self::Text => "text",
            Self::Texts => "text or an array of text",
            Self::TextArray => "an array of text",
            Self::Duration | Self::StrictDuration => "a duration such as 10s",
            Self::Seconds => "seconds or a duration such as 10s",
            Self::Port => "a port number",
            Self::Address => "host:port or a port number",
            Self::Map => "a map",
            Self::Maps => "an array of maps",
            Self::BooleanOrMap => "true, false or a map",
            Self::BooleanOrText => "true, false or text",
            Self::TextOrMap => "text or a map",
            Self::Switch => "true, false, \"enabled\", \"disabled\" or a map",
            Self::TextOrInteger => "text or an integer",
            Self::MapOrArray => "a map or an array",
        }
    }
}

/// The largest number that is sent in 32 bits.
pub(crate) const INT32_MAX: u64 = 2_147_483_647;

/// The name of the documentation first, then aliases.
type Names = &'static [&'static str];

/// Returns a setting of the block `T`.
type Slot<T, V> = fn(&mut T) -> &mut V;

type ReadEntry<T> = fn(&mut T, &ConfEntry, &mut Reader<'_>);
type ReadText<T> = fn(&mut T, String, &ConfEntry, &mut Reader<'_>);

/// How a key is read into the options of its block. The constructors of [`Field`] describe the variants.
enum Read<T> {
    Entry(ReadEntry<T>),
    FromText(ReadText<T>),
    FromInteger(fn(&mut T, i64)),
    Boolean(Slot<T, bool>),
    Opposite(Slot<T, bool>),
    OptionalBoolean(Slot<T, Option<bool>>),
    Text(Slot<T, String>),
    OptionalText(Slot<T, Option<String>>),
    UserName(Slot<T, Option<String>>),
    Secret(Slot<T, Option<Passwords>>),
    SecretFile(Slot<T, Option<Passwords>>),
    Texts(Slot<T, Vec<String>>),
    TextMap(Slot<T, BTreeMap<String, String>>),
    Port(Slot<T, Option<Port>>),
    Count(Slot<T, u64>),
    Limit(Slot<T, Option<u64>>),
    Quota(Slot<T, Option<u64>>),
    Duration(Slot<T, Duration>),
    OptionalDuration(Slot<T, Option<Duration>>),
    StrictDuration(Slot<T, Option<Duration>>),
    Seconds(Slot<T, Duration>),
}

/// A key of a block: its names, what it takes, what it is for, and how it is read.
///
/// Each constructor but [`Field::new`] decides both what the key takes and how it is read, so the two cannot differ.
pub(crate) struct Field<T: 'static> {
    pub(crate) names: Names,
    pub(crate) kind: FieldKind,
    /// One sentence for `config explain`, with the default.
    pub(crate) about: &'static str,
    /// Whether nats-server rejects the key.
    pub(crate) is_own: bool,
    read: Read<T>,
}

impl<T> Field<T> {
    /// A key that no other constructor fits. `read` must accept what `kind` says.
    pub(crate) const fn new(names: Names, kind: FieldKind, about: &'static str, read: ReadEntry<T>) -> Self {
        Self { names, kind, about, is_own: false, read: Read::Entry(read) }
    }

    /// Marks a key that only nats-rs has.
    pub(crate) const fn own(mut self) -> Self {
        self.is_own = true;
        self
    }

    /// Text that `read` checks or converts.
    pub(crate) const fn from_text(names: Names, about: &'static str, read: ReadText<T>) -> Self {
        Self { names, kind: FieldKind::Text, about, is_own: false, read: Read::FromText(read) }
    }

    /// An integer that `read` converts.
    pub(crate) const fn from_integer(names: Names, about: &'static str, read: fn(&mut T, i64)) -> Self {
        Self { names, kind: FieldKind::Integer, about, is_own: false, read: Read::FromInteger(read) }
    }

    pub(crate) const fn boolean(names: Names, about: &'static str, slot: Slot<T, bool>) -> Self {
        Self { names, kind: FieldKind::Boolean, about, is_own: false, read: Read::Boolean(slot) }
    }

    /// A boolean whose key says the opposite of its setting.
    pub(crate) const fn opposite(names: Names, about: &'static str, slot: Slot<T, bool>) -> Self {
        Self { names, kind: FieldKind::Boolean, about, is_own: false, read: Read::Opposite(slot) }
    }

    /// A boolean for which it matters whether the key is given.
    pub(crate) const fn optional_boolean(names: Names, about: &'static str, slot: Slot<T, Option<bool>>) -> Self {
        Self { names, kind: FieldKind::Boolean, about, is_own: false, read: Read::OptionalBoolean(slot) }
    }

    pub(crate) const fn text(names: Names, about: &'static str, slot: Slot<T, String>) -> Self {
        Self { names, kind: FieldKind::Text, about, is_own: false, read: Read::Text(slot) }
    }

    /// Empty text is none.
    pub(crate) const fn optional_text(names: Names, about: &'static str, slot: Slot<T, Option<String>>) -> Self {
        Self { names, kind: FieldKind::Text, about, is_own: false, read: Read::OptionalText(slot) }
    }

    /// The key `name` of an nkey user. Only nats-rs has it.
    pub(crate) const fn user_name(slot: Slot<T, Option<String>>) -> Self {
        let about = "Shown in place of the nkey; not in nats-server.";
        Self { names: &["name"], kind: FieldKind::Text, about, is_own: true, read: Read::UserName(slot) }
    }

    /// A password or token, or a list of them; empty text is none.
    pub(crate) const fn secret(names: Names, about: &'static str, slot: Slot<T, Option<Passwords>>) -> Self {
        Self { names, kind: FieldKind::Texts, about, is_own: false, read: Read::Secret(slot) }
    }

    /// The files that contain them. Only nats-rs has such keys.
    pub(crate) const fn secret_file(names: Names, about: &'static str, slot: Slot<T, Option<Passwords>>) -> Self {
        Self { names, kind: FieldKind::Texts, about, is_own: true, read: Read::SecretFile(slot) }
    }

    /// Text, or an array of it.
    pub(crate) const fn texts(names: Names, about: &'static str, slot: Slot<T, Vec<String>>) -> Self {
        Self { names, kind: FieldKind::Texts, about, is_own: false, read: Read::Texts(slot) }
    }

    /// A map with free keys whose values are text.
    pub(crate) const fn text_map(names: Names, about: &'static str, slot: Slot<T, BTreeMap<String, String>>) -> Self {
        Self { names, kind: FieldKind::Map, about, is_own: false, read: Read::TextMap(slot) }
    }

    /// 0 is none.
    pub(crate) const fn port(names: Names, about: &'static str, slot: Slot<T, Option<Port>>) -> Self {
        Self { names, kind: FieldKind::Port, about, is_own: false, read: Read::Port(slot) }
    }

    /// Up to [`INT32_MAX`]; 0 leaves the default.
    pub(crate) const fn count(names: Names, about: &'static str, slot: Slot<T, u64>) -> Self {
        Self { names, kind: FieldKind::Integer, about, is_own: false, read: Read::Count(slot) }
    }

    /// 0 and negative numbers mean no limit.
    pub(crate) const fn limit(names: Names, about: &'static str, slot: Slot<T, Option<u64>>) -> Self {
        Self { names, kind: FieldKind::Integer, about, is_own: false, read: Read::Limit(slot) }
    }

    /// Negative numbers mean no limit, and 0 allows nothing.
    pub(crate) const fn quota(names: Names, about: &'static str, slot: Slot<T, Option<u64>>) -> Self {
        Self { names, kind: FieldKind::Integer, about, is_own: false, read: Read::Quota(slot) }
    }

    /// 0 leaves the default.
    pub(crate) const fn duration(names: Names, about: &'static str, slot: Slot<T, Duration>) -> Self {
        Self { names, kind: FieldKind::Duration, about, is_own: false, read: Read::Duration(slot) }
    }

    /// 0 is none.
    pub(crate) const fn optional_duration(names: Names, about: &'static str, slot: Slot<T, Option<Duration>>) -> Self {
        Self { names, kind: FieldKind::Duration, about, is_own: false, read: Read::OptionalDuration(slot) }
    }

    /// It needs a unit; 0 is none.
    pub(crate) const fn strict_duration(names: Names, about: &'static str, slot: Slot<T, Option<Duration>>) -> Self {
        Self { names, kind: FieldKind::StrictDuration, about, is_own: false, read: Read::StrictDuration(slot) }
    }

    pub(crate) const fn seconds(names: Names, about: &'static str, slot: Slot<T, Duration>) -> Self {
        Self { names, kind: FieldKind::Seconds, about, is_own: false, read: Read::Seconds(slot) }
    }

    /// A [`Field::count`] of bytes.
    pub(crate) const fn size(names: Names, about: &'static str, slot: Slot<T, u64>) -> Self {
        Self { names, kind: FieldKind::Size, about, is_own: false, read: Read::Count(slot) }
    }

    /// A [`Field::limit`] of bytes.
    pub(crate) const fn size_limit(names: Names, about: &'static str, slot: Slot<T, Option<u64>>) -> Self {
        Self { names, kind: FieldKind::Size, about, is_own: false, read: Read::Limit(slot) }
    }

    /// A [`Field::quota`] of bytes.
    pub(crate) const fn size_quota(names: Names, about: &'static str, slot: Slot<T, Option<u64>>) -> Self {
        Self { names, kind: FieldKind::Size, about, is_own: false, read: Read::Quota(slot) }
    }

    /// Reads the value of `entry` into `target`, or reports to `reader` what is wrong with it.
    pub(crate) fn read(&self, target: &mut T, entry: &ConfEntry, reader: &mut Reader<'_>) {
        match self.read {
            Read::Entry(read) => read(target, entry, reader),
            Read::FromText(read) => {
                if let Some(text) = reader.text(entry) {
                    read(target, text, entry, reader);
                }
            }
            Read::FromInteger(read) => {
                if let Some(number) = reader.integer(entry) {
                    read(target, number);
                }
            }
            Read::Boolean(slot) => reader.boolean_to(entry, slot(target)),
            Read::Opposite(slot) => reader.opposite_to(entry, slot(target)),
            Read::OptionalBoolean(slot) => reader.boolean_to(entry, slot(target).insert(false)),
            Read::Text(slot) => set(slot(target), reader.text(entry)),
            // A file for nats-server can have a variable of this name.
            Read::UserName(_) if entry.is_used_as_variable => {}
            Read::OptionalText(slot) | Read::UserName(slot) => reader.text_to(entry, slot(target)),
            Read::Secret(slot) => *slot(target) = passwords::read(entry, reader),
            Read::SecretFile(slot) => *slot(target) = passwords::read_files(entry, reader),
            Read::Texts(slot) => reader.texts_to(entry, slot(target)),
            Read::TextMap(slot) => set(slot(target), reader.text_map(entry)),
            Read::Port(slot) => set(slot(target), reader.port(entry)),
            Read::Count(slot) => reader.count_to(entry, INT32_MAX, slot(target)),
            Read::Limit(slot) => set(slot(target), reader.limit(entry)),
            Read::Quota(slot) => set(slot(target), reader.integer(entry).map(|number| u64::try_from(number).ok())),
            Read::Duration(slot) => set(slot(target), reader.duration(entry).filter(|duration| !duration.is_zero())),
            Read::OptionalDuration(slot) => reader.some_duration_to(entry, slot(target)),
            Read::StrictDuration(slot) => {
                *slot(target) = reader.strict_duration(entry).filter(|duration| !duration.is_zero())
            }
            Read::Seconds(slot) => set(slot(target), reader.seconds(entry)),
        }
    }

    pub(crate) fn name(&self) -> &'static str {
        self.names.first().copied().unwrap_or_default()
    }
}

/// Leaves the setting as it is if the value could not be read.
fn set<V>(slot: &mut V, value: Option<V>) {
    if let Some(value) = value {
        *slot = value;
    }
}

/// Finds a key in a table; case does not matter.
pub(crate) fn find<'f, T>(fields: &'f [Field<T>], key: &str) -> Option<&'f Field<T>> {
    fields.iter().find(|field| field.names.iter().any(|name| name.eq_ignore_ascii_case(key)))
}
