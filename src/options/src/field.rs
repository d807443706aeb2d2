//! Tables of keys: each block of the configuration is a list of [`Field`]s.

use conf::ConfEntry;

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

/// How a key is read into the options of its block.
pub(crate) type Read<T> = fn(&mut T, &ConfEntry, &mut Reader<'_>);

/// A key of a block: its names, what it takes, what it is for, and how it is read.
pub(crate) struct Field<T: 'static> {
    /// The name of the documentation first, then aliases.
    pub(crate) names: &'static [&'static str],
    pub(crate) kind: FieldKind,
    /// One sentence for `config explain`, with the default.
    pub(crate) about: &'static str,
    pub(crate) read: Read<T>,
}

impl<T> Field<T> {
    pub(crate) const fn new(
        names: &'static [&'static str],
        kind: FieldKind,
        about: &'static str,
        read: Read<T>,
    ) -> Self {
        Self { names, kind, about, read }
    }

    pub(crate) fn name(&self) -> &'static str {
        self.names.first().copied().unwrap_or_default()
    }
}

/// Whether the description of a key says that nats-server does not know it.
pub fn is_own_setting(about: &str) -> bool {
    about.contains("not in nats-server")
}

/// Finds a key in a table; case does not matter.
pub(crate) fn find<'f, T>(fields: &'f [Field<T>], key: &str) -> Option<&'f Field<T>> {
    fields.iter().find(|field| field.names.iter().any(|name| name.eq_ignore_ascii_case(key)))
}
