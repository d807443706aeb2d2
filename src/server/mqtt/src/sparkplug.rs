//! What Sparkplug B asks of a server: it retains birth messages, and dates death messages.
//!
//! Source: Eclipse Sparkplug 3.0, "Sparkplug Aware MQTT Server".

use clock::Timestamp;

/// The subject of the topic `spBv1.0/`.
const NAMESPACE: &[u8] = b"spBv1//0.";

/// Birth messages are retained under this prefix.
pub(crate) const CERTIFICATES: &[u8] = b"$sparkplug.certificates.";

/// The key of the timestamp in the payload: field 1, a varint.
const TIMESTAMP_KEY: u8 = 1 << 3;

/// The message type in `spBv1.0/<group>/<type>/<node>[/<device>]`.
#[inline]
fn message_type(subject: &[u8]) -> Option<&[u8]> {
    let mut levels = subject::subject::tokens(subject.strip_prefix(NAMESPACE)?);
    levels.nth(1).filter(|_| (1..=2).contains(&levels.count()))
}

#[inline]
pub(crate) fn is_birth(subject: &[u8]) -> bool {
    matches!(message_type(subject), Some(b"NBIRTH" | b"DBIRTH"))
}

#[inline]
pub(crate) fn is_certificate(subject: &[u8]) -> bool {
    subject.strip_prefix(CERTIFICATES).is_some_and(is_birth)
}

/// The payload of a death message with the current time; `None` for other messages, and if it is not protobuf.
#[inline]
pub(crate) fn dated_death(subject: &[u8], payload: &[u8], now: Timestamp) -> Option<Vec<u8>> {
    matches!(message_type(subject)?, b"NDEATH" | b"DDEATH").then(|| with_timestamp(payload, now))?
}

fn with_timestamp(payload: &[u8], now: Timestamp) -> Option<Vec<u8>> {
    let mut before = payload;
    let mut rest = payload;
    while !rest.is_empty() {
        let start = payload.len() - rest.len();
        let key = varint(&mut rest)?;
        let length = match key & 7 {
            0 => varint(&mut rest).map(|_| 0)?,
            1 => 8,
            2 => usize::try_from(varint(&mut rest)?).ok()?,
            5 => 4,
            _ => return None,
        };
        rest = rest.get(length..)?;
        if key == u64::from(TIMESTAMP_KEY) {
            before = &payload[..start];
            break;
        }
    }
    let mut out = [before, &[TIMESTAMP_KEY]].concat();
    let mut millis = now.nanos().unsigned_abs() / 1_000_000;
    while millis >= 0x80 {
        out.push(millis.to_le_bytes()[0] | 0x80);
        millis >>= 7;
    }
    out.push(millis.to_le_bytes()[0]);
    out.extend_from_slice(rest);
    Some(out)
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let last = bytes.iter().take(10).position(|byte| byte & 0x80 == 0)?;
    Some(bytes.split_off(..=last)?.iter().rev().fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timestamp_of_a_death_is_replaced_or_added() {
        let dated = |payload| dated_death(b"spBv1//0.g.NDEATH.n", payload, Timestamp::from_nanos(300_000_000));
        assert_eq!(dated(b"\x12\x01\x08\x08\x05\x18\x01").unwrap(), b"\x12\x01\x08\x08\xac\x02\x18\x01");
        assert_eq!(dated(b"\x18\x01").unwrap(), b"\x18\x01\x08\xac\x02");
        assert_eq!(dated(b"\x12\x09x"), None);
        assert!(is_birth(b"spBv1//0.g.DBIRTH.n.d") && !is_birth(b"spBv1//0.g.NBIRTH"));
    }
}
