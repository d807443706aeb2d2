//! Continues a reading after an interruption, but only in the stream in which it began.
//!
//! A stream that is created again uses the same sequences for other messages. A reader that continued after its last sequence
//! would skip those, or wait for a sequence that is far away.

use std::time::Duration;

use clock::Timestamp;
use jetstream_api::StreamInfo;
use jetstream_api::request::MsgGetRequest;
use tokio::time::Instant;

use crate::error::Error;
use crate::jetstream::JetStream;

/// How long a reading that has begun waits for a server or a leader.
const OUTAGE_MAX: Duration = Duration::from_secs(20);
const REPEAT_INTERVAL: Duration = Duration::from_millis(250);

/// Returns the present state of the stream that `earlier` describes, waiting for an election if necessary.
///
/// # Errors
/// [`Error::StreamReplaced`] if another stream has its name now.
pub async fn same_stream(jetstream: &JetStream, earlier: &StreamInfo) -> Result<StreamInfo, Error> {
    let stream = &earlier.config.name;
    let now = across_outage(jetstream, stream, || jetstream.stream(stream)).await?;
    if is_same(earlier, &now) { Ok(now) } else { Err(Error::StreamReplaced { stream: stream.clone() }) }
}

/// After a restore, each replica of nats-server reports its own time of creation. So with another leader, the messages decide:
/// a stream that was created again has only later ones.
fn is_same(earlier: &StreamInfo, now: &StreamInfo) -> bool {
    let leader = |info: &StreamInfo| info.cluster.as_ref().map(|cluster| cluster.leader.clone());
    let has_earlier_messages = now.state.messages > 0 && now.state.first_ts <= earlier.state.last_ts;
    let continues = has_earlier_messages && now.state.last_seq >= earlier.state.last_seq;
    now.created == earlier.created || (leader(now) != leader(earlier) && continues)
}

/// Whether a message with this sequence and time can be from the stream. A restored or moved stream counts as the same.
pub async fn has_had(jetstream: &JetStream, info: &StreamInfo, seq: u64, time: Timestamp) -> Result<bool, Error> {
    let state = &info.state;
    if seq > state.last_seq || seq < state.first_seq {
        return Ok(seq <= state.last_seq);
    }
    match jetstream.message(&info.config.name, &MsgGetRequest { seq, ..MsgGetRequest::default() }).await {
        Ok(Some(message)) => Ok(message.time == time),
        // An earlier message of the same stream is not younger.
        Ok(None) | Err(Error::PermissionDenied { .. } | Error::JetStreamUnavailable { .. }) => {
            Ok(state.first_ts.is_none_or(|first| first <= time))
        }
        Err(error) => Err(error),
    }
}

/// Repeats a request that is safe to repeat while its server or leader is away, and says so.
pub(crate) async fn across_outage<T, F>(
    jetstream: &JetStream,
    stream: &str,
    request: impl Fn() -> F,
) -> Result<T, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let start = Instant::now();
    loop {
        match Box::pin(request()).await {
            Err(error) if error.is_transient() && start.elapsed() < OUTAGE_MAX => {
                jetstream.connection().remark(&format!("Waiting for the stream {stream}: {error}"));
            }
            result => return result,
        }
        tokio::time::sleep(REPEAT_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use jetstream_api::{ClusterInfo, StreamState};

    use super::*;

    #[test]
    fn another_time_of_creation_is_accepted_only_from_another_leader_with_the_same_messages() {
        let info = |created, leader: &str, stored, last_seq| {
            let time = Some(Timestamp::from_nanos(stored));
            StreamInfo {
                created: Some(Timestamp::from_nanos(created)),
                cluster: Some(ClusterInfo { leader: leader.to_owned(), ..ClusterInfo::default() }),
                state: StreamState { messages: 1, first_ts: time, last_ts: time, last_seq, ..StreamState::default() },
                ..StreamInfo::default()
            }
        };
        let later = [info(6, "B", 1, 2), info(6, "A", 1, 2), info(6, "B", 7, 2), info(6, "B", 1, 1)];
        assert_eq!(later.map(|now| is_same(&info(5, "A", 1, 2), &now)), [true, false, false, false]);
    }
}
