//! A server's description of itself: once in a [`Hello`], and with each server heartbeat in its [`ServerStats`].
//!
//! Both are varints in the order of their fields. A later version may add fields at the end, which this one skips.

use std::time::Duration;

use bytes::Bytes;
use clock::Timestamp;
use level::Level;

use crate::codec::{Decoded, Reader, put, put_bytes};
use crate::error::WireError;
use crate::ids::{Incarnation, ServerId};
use crate::liveness::LeaderEligibility;

const TAGS_MAX: usize = 4096;

/// The identity of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hello {
    pub server: ServerId,
    pub incarnation: Incarnation,
    /// The highest level that it supports.
    pub level: Level,
    /// Its JetStream cluster; `None` until it has bootstrapped or joined one.
    pub cluster_id: Option<u64>,
    /// Its `server_tags`.
    pub tags: Vec<String>,
}

impl Hello {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let mut fields = Vec::new();
        put(&mut fields, &[self.server.0, self.incarnation.0, self.level.0.into(), self.cluster_id.is_some().into()]);
        put(&mut fields, self.cluster_id.as_slice());
        put(&mut fields, &[self.tags.len().min(TAGS_MAX) as u64]);
        for tag in self.tags.iter().take(TAGS_MAX) {
            put_bytes(&mut fields, tag.as_bytes());
        }
        put_bytes(out, &fields);
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Decoded<Self> {
        let fields = reader.bytes()?;
        let reader = &mut Reader::new(&fields);
        Ok(Self {
            server: ServerId(reader.number()?),
            incarnation: Incarnation(reader.number()?),
            level: Level(reader.number()?.try_into().map_err(|_| WireError::Invalid("level"))?),
            cluster_id: reader.optional(Reader::number)?,
            tags: reader.list(TAGS_MAX, |reader| {
                String::from_utf8(reader.bytes()?.to_vec()).map_err(|_| WireError::Invalid("tag"))
            })?,
        })
    }
}

/// The state of a server, in [`ServerHeartbeat::stats`](crate::ServerHeartbeat::stats).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerStats {
    /// Its wall clock.
    pub time: Timestamp,
    /// The space that messages may still take on its disk. With 0, it [is full](LeaderEligibility::is_full), which
    /// has no flag on the wire. Up to release 0.7.0, it was the free space.
    ///
    /// On the wire, it has 62 bits, and the two above them are `10` for [`LeaderEligibility::awaits_rewrites`]. No field can follow
    /// the optional last one. Release 0.7.0 ignores the number that it receives, and sends any number of bytes, or `u64::MAX`.
    pub free_bytes: u64,
    /// How long its last sync took, or the current one if that is longer. Whole microseconds.
    pub sync_latency: Duration,
    /// Whether it should lead groups, given its disk, its clock and draining.
    pub eligibility: LeaderEligibility,
    /// It is about to stop.
    pub is_draining: bool,
    /// Its log has failed, so it takes part in no group.
    pub has_failed: bool,
    /// The usage of accounts, in the caller's format; `None` if it is the same as in the server heartbeat before.
    pub usage: Option<Bytes>,
    /// How the usage differs from the last `usage`; `None` in the same case.
    pub usage_changes: Option<Bytes>,
}

/// The parts of the number that has [`ServerStats::free_bytes`].
const FREE_BYTES_MAX: u64 = u64::MAX >> 2;
const AWAITS_REWRITES: u64 = 1 << 63;

impl ServerStats {
    /// Returns the bytes for a server heartbeat.
    pub fn encode(&self) -> Bytes {
        let mut out = Vec::with_capacity(32);
        let micros = u64::try_from(self.sync_latency.as_micros()).unwrap_or(u64::MAX);
        let LeaderEligibility { avoids_leadership, lacks_space, awaits_rewrites, .. } = self.eligibility;
        let space = self.free_bytes.min(FREE_BYTES_MAX) | if awaits_rewrites { AWAITS_REWRITES } else { 0 };
        put(&mut out, &[self.time.nanos().cast_unsigned(), space, micros]);
        let flags = [avoids_leadership, lacks_space, self.is_draining, self.has_failed, self.usage.is_some()];
        put(&mut out, &flags.map(u64::from));
        for usage in self.usage.iter().chain(&self.usage_changes) {
            put_bytes(&mut out, usage);
        }
        out.into()
    }

    /// Reverses [`Self::encode`].
    ///
    /// # Errors
    /// The bytes are malformed.
    pub fn decode(bytes: &Bytes) -> Result<Self, WireError> {
        let reader = &mut Reader::new(bytes);
        let time = Timestamp::from_nanos(reader.number()?.cast_signed());
        let space = reader.number()?;
        let free_bytes = space & FREE_BYTES_MAX;
        let sync_latency = Duration::from_micros(reader.number()?);
        let avoids_leadership = reader.flag()?;
        let lacks_space = reader.flag()?;
        Ok(Self {
            time,
            free_bytes,
            sync_latency,
            eligibility: LeaderEligibility {
                avoids_leadership,
                lacks_space,
                is_full: lacks_space && free_bytes == 0,
                awaits_rewrites: space & !FREE_BYTES_MAX == AWAITS_REWRITES,
            },
            is_draining: reader.flag()?,
            has_failed: reader.flag()?,
            // A copy, because it is kept for longer than the frame.
            usage: reader.optional(|reader| Ok(Bytes::copy_from_slice(&reader.bytes()?)))?,
            usage_changes: if reader.is_empty() { None } else { Some(Bytes::copy_from_slice(&reader.bytes()?)) },
        })
    }
}
