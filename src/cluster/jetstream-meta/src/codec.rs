//! The fields of which entries, control messages and snapshots consist.
//!
//! Numbers are varints. Texts and lists follow their length, an optional value follows a flag, a struct is its fields
//! in order, and an enum is a kind followed by fields. Shapes of the JetStream API are JSON.

use std::sync::Arc;

use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::{ApiError, Placement, StreamConfig, json, read_stream_config};
use level::Level;
use raft_group::{
    Assignment, BootstrapServer, CommittedMembership, GroupId, Incarnation, LogPoint, Membership, RaftSnapshot,
    ServerId, StreamId,
};
use store_format::FormatError;
use store_format::cursor::{Cursor, put_counted, put_uvarint, put_varint};

use crate::record::{ClusterId, Dropped, Origin, Phase, ServerInfo, ServerRecord, StreamRecord, Unsupported};
use crate::request::{Offer, RequestId, StreamReport};

pub(crate) type Decoded<T> = Result<T, FormatError>;

/// A value that has a binary form of at least one byte.
pub(crate) trait Field: Sized {
    fn put(&self, out: &mut Vec<u8>);
    fn read(input: &mut Cursor<'_>) -> Decoded<Self>;
}

pub(crate) fn encode(value: &impl Field) -> Vec<u8> {
    let mut out = Vec::new();
    value.put(&mut out);
    out
}

pub(crate) fn invalid(what: &'static str) -> FormatError {
    FormatError::Inconsistent { what }
}

/// Implements [`Field`] for structs.
macro_rules! structs {
    ($($name:ident { $($field:tt),* })*) => {$(
        impl $crate::codec::Field for $name {
            fn put(&self, out: &mut Vec<u8>) {
                $($crate::codec::Field::put(&self.$field, out);)*
            }

            fn read(input: &mut store_format::cursor::Cursor<'_>) -> $crate::codec::Decoded<Self> {
                Ok(Self { $($field: $crate::codec::Field::read(input)?),* })
            }
        }
    )*};
}
pub(crate) use structs;

/// Implements [`Field`] for an enum. A variant with one unnamed field is written as `Variant(name)`.
macro_rules! variants {
    ($name:ident: $($kind:literal => $variant:ident $(($one:ident))? $({ $($field:ident),* })?,)*) => {
        impl $crate::codec::Field for $name {
            fn put(&self, out: &mut Vec<u8>) {
                match self {$(
                    Self::$variant $(($one))? $({ $($field),* })? => {
                        out.push($kind);
                        $($crate::codec::Field::put($one, out);)?
                        $($($crate::codec::Field::put($field, out);)*)?
                    }
                )*}
            }

            fn read(input: &mut store_format::cursor::Cursor<'_>) -> $crate::codec::Decoded<Self> {
                match input.u8("a kind")? {
                    $($kind => {
                        $(let $one = $crate::codec::Field::read(input)?;)?
                        $($(let $field = $crate::codec::Field::read(input)?;)*)?
                        Ok(Self::$variant $(($one))? $({ $($field),* })?)
                    })*
                    _ => Err($crate::codec::invalid(concat!("an unknown kind of ", stringify!($name)))),
                }
            }
        }
    };
}
pub(crate) use variants;

/// Implements [`Field`] with two expressions.
macro_rules! scalars {
    ($($name:ty: |$value:ident, $out:ident| $put:expr, |$input:ident| $read:expr;)*) => {$(
        impl Field for $name {
            fn put(&self, $out: &mut Vec<u8>) {
                let $value = self;
                $put;
            }

            fn read($input: &mut Cursor<'_>) -> Decoded<Self> {
                $read
            }
        }
    )*};
}

scalars! {
    u8: |value, out| out.push(*value), |input| input.u8("a byte");
    Level: |value, out| out.push(value.0), |input| input.u8("the level").map(Self);
    u16: |value, out| out.extend(value.to_le_bytes()), |input| input.u16("a number");
    u64: |value, out| put_uvarint(out, *value), |input| input.uvarint("a number");
    i64: |value, out| put_varint(out, *value), |input| input.varint("a number");
    bool: |value, out| out.push(u8::from(*value)), |input| match input.u8("a flag")? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(invalid("a flag is neither 0 nor 1")),
    };
    Timestamp: |value, out| value.nanos().put(out), |input| i64::read(input).map(Self::from_nanos);
    Bytes: |value, out| put_counted(out, value), |input| input.counted("bytes").map(Self::copy_from_slice);
    String: |value, out| put_counted(out, value.as_bytes()), |input| text(input).map(Self::from);
    Arc<str>: |value, out| put_counted(out, value.as_bytes()), |input| text(input).map(Self::from);
    StreamConfig: |value, out| put_counted(out, &json::encode(value)), |input| {
        let (config, unsupported) = config(input)?;
        unsupported.map_or(Ok(config), |_| Err(invalid("a configuration is from a newer version")))
    };
    Membership: |value, out| nested(out, |out| value.encode(out)), |input| {
        Self::decode(input.counted("a membership")?).map_err(|_| invalid("an invalid membership"))
    };
    RaftSnapshot: |value, out| nested(out, |out| value.encode(out)), |input| {
        Self::decode(input.counted("a mark")?).map_err(|_| invalid("an invalid snapshot"))
    };
}

fn text<'a>(input: &mut Cursor<'a>) -> Decoded<&'a str> {
    str::from_utf8(input.counted("a text")?).map_err(|_| invalid("a text is not UTF-8"))
}

/// Reads a configuration, and keeps its JSON if this version does not know all of it.
fn config(input: &mut Cursor<'_>) -> Decoded<(StreamConfig, Option<Unsupported>)> {
    let json = input.counted("a configuration")?;
    let (config, reason) = read_stream_config(json).map_err(|_| invalid("invalid JSON"))?;
    Ok((config, reason.map(|reason| Unsupported { reason, json: Bytes::copy_from_slice(json) })))
}

fn nested(out: &mut Vec<u8>, put: impl FnOnce(&mut Vec<u8>)) {
    let mut inner = Vec::new();
    put(&mut inner);
    put_counted(out, &inner);
}

impl<T: Field> Field for Vec<T> {
    fn put(&self, out: &mut Vec<u8>) {
        put_uvarint(out, self.len() as u64);
        for value in self.iter() {
            value.put(out);
        }
    }

    /// The count alone reserves no memory.
    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        let mut list = (0..input.uvarint("a count")?).map(|_| T::read(input)).collect::<Decoded<Self>>()?;
        list.shrink_to_fit();
        Ok(list)
    }
}

impl<T: Field> Field for Option<T> {
    fn put(&self, out: &mut Vec<u8>) {
        self.is_some().put(out);
        if let Some(value) = self {
            value.put(out);
        }
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        bool::read(input)?.then(|| T::read(input)).transpose()
    }
}

impl<T: Field> Field for Arc<T> {
    fn put(&self, out: &mut Vec<u8>) {
        T::put(self, out);
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        T::read(input).map(Self::new)
    }
}

impl<A: Field, B: Field> Field for (A, B) {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        Ok((A::read(input)?, B::read(input)?))
    }
}

/// Implements [`Field`] for IDs.
macro_rules! ids {
    ($($name:ident),*) => {
        scalars! { $($name: |value, out| value.0.put(out), |input| u64::read(input).map(Self);)* }
    };
}

ids!(ServerId, StreamId, GroupId, Incarnation, ClusterId, RequestId);

type Groups = std::ops::Range<GroupId>;

structs! {
    LogPoint { term, index }
    BootstrapServer { server, incarnation }
    CommittedMembership { group, membership }
    Assignment { stream, group, bootstrap_server, version, voters, learners, evicted, servers_with_data, reported, forgotten }
    Groups { start, end }
    Placement { cluster, tags, preferred }
    ApiError { code, err_code, description }
    Origin { servers, cluster, replicas, placement, is_move }
    Dropped { id, account, name, created, time, only_on }
    ServerInfo { name, cluster, domain, tags, memory_bytes_max, file_bytes_max }
    ServerRecord { id, info, level, is_voter, is_leaving }
}

/// An offer ends its control message, so `is_chosen` is an optional last field. A meta leader that ignores it waits for the offers of the
/// other replicas, which do not come, and so never chooses a worse store.
impl Field for Offer {
    fn put(&self, out: &mut Vec<u8>) {
        self.account.put(out);
        self.config.put(out);
        self.created.put(out);
        self.servers.put(out);
        self.last_sequence.put(out);
        out.extend(self.is_chosen.then_some(1));
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        Ok(Self {
            account: Field::read(input)?,
            config: Field::read(input)?,
            created: Field::read(input)?,
            servers: Field::read(input)?,
            last_sequence: Field::read(input)?,
            is_chosen: input.u8("a flag") == Ok(1),
        })
    }
}

impl Field for StreamRecord {
    fn put(&self, out: &mut Vec<u8>) {
        self.id.put(out);
        self.account.put(out);
        self.group_name.put(out);
        self.created.put(out);
        match &self.unsupported {
            Some(unsupported) => unsupported.json.put(out),
            None => self.config.put(out),
        }
        self.config_version.put(out);
        self.cluster.put(out);
        self.assignment.put(out);
        self.is_standalone.put(out);
        self.phase.put(out);
        self.origin.put(out);
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        let (id, account) = Field::read(input)?;
        let (group_name, created) = Field::read(input)?;
        let (config, unsupported) = config(input)?;
        Ok(Self {
            id,
            account,
            group_name,
            created,
            config: Arc::new(config),
            unsupported: unsupported.map(Arc::new),
            config_version: Field::read(input)?,
            cluster: Field::read(input)?,
            assignment: Field::read(input)?,
            is_standalone: Field::read(input)?,
            phase: Field::read(input)?,
            origin: Field::read(input)?,
        })
    }
}

variants! { Phase:
    0 => Restoring,
    1 => Bootstrapping { is_empty },
    2 => Running,
    3 => Closing,
}

variants! { StreamReport:
    0 => CommittedMembership(reported),
    1 => Serving { config_version },
    2 => Restored,
    3 => Failed(error),
    4 => Consumers(definitions),
}
