//! The rule for pools that accounts share.

/// Whether an account may hold `own` of all that is `used`, in a pool of twice `max`. Both include what it asks for.
#[inline]
pub const fn has_room(own: u64, used: u64, max: u64) -> bool {
    own.saturating_add(used) <= max.saturating_mul(2)
}

/// As [`has_room`], for a pool that is doubled only as far as `bound`: a configured limit, or what the memory budget holds.
///
/// In a smaller pool, the rule alone would leave one account as little as half of `max`, although no other account needs the rest.
/// So it applies only once `max` is in use, or seven eighths of the pool. A second account then still gets a sixteenth.
#[inline]
pub fn has_room_within(own: u64, used: u64, max: u64, bound: u64) -> bool {
    let size = bound.clamp(max, max.saturating_mul(2));
    used <= max.min(size / 8 * 7) || has_room(own, used, size / 2)
}
