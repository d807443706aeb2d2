//! [`Owed`]: what the pull requests with one reply subject may still receive from one consumer.

use jetstream_api::request::NextRequest;

/// A message to the reply subject of a pull request.
#[derive(Clone, Copy, Debug)]
pub enum PullResponse<'a> {
    /// `size` is what counts against `max_bytes`.
    Delivery {
        ack_subject: &'a [u8],
        size: usize,
    },
    Status {
        headers: &'a [u8],
    },
}

/// Sums, because a response does not say which of the requests it belongs to. Each is an upper bound, so none of the requests
/// waits once any of them is used up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Owed {
    requests: i128,
    messages: i128,
    /// `None` if a request has no `max_bytes`.
    bytes: Option<i128>,
}

impl Owed {
    pub(super) fn of(request: &NextRequest) -> Self {
        let bytes = (request.max_bytes > 0).then_some(request.max_bytes.into());
        Self { requests: 1, messages: request.batch.max(1).into(), bytes }
    }

    /// A request ends without a status only if its bytes fit exactly. A lower number comes from headers that the consumer does not
    /// count, such as a pin ID.
    pub(super) fn is_nothing(&self) -> bool {
        self.requests <= 0 || self.messages <= 0 || self.bytes == Some(0)
    }

    pub(super) fn add(&mut self, other: Self) {
        self.requests += other.requests;
        self.messages += other.messages;
        self.bytes = self.bytes.zip(other.bytes).map(|(own, other)| own + other);
    }

    pub(super) fn subtract(&mut self, other: Self) {
        self.requests -= other.requests;
        self.messages -= other.messages;
        self.bytes = self.bytes.map(|own| own - other.bytes.unwrap_or(0));
    }

    pub(super) fn end_requests(&mut self, count: u64) {
        self.requests -= i128::from(count);
    }

    pub(super) fn count(&mut self, response: PullResponse<'_>, expects_heartbeats: bool) {
        match response {
            PullResponse::Delivery { size, .. } => {
                self.subtract(Self { requests: 0, messages: 1, bytes: i128::try_from(size).ok() });
            }
            PullResponse::Status { headers } if ends_request(headers, expects_heartbeats) => {
                let number = |name| {
                    let text = str::from_utf8(store::header_value(headers, name)?).ok()?;
                    text.parse::<u64>().ok().map(i128::from)
                };
                let messages = number("Nats-Pending-Messages").unwrap_or(1);
                self.subtract(Self { requests: 1, messages, bytes: number("Nats-Pending-Bytes") });
            }
            PullResponse::Status { .. } => {}
        }
    }
}

fn ends_request(headers: &[u8], expects_heartbeats: bool) -> bool {
    let status = headers.strip_prefix(b"NATS/1.0 ").unwrap_or_default();
    if status.starts_with(b"503") || status.starts_with(b"409 Server Shutdown") {
        // After these, a client continues to wait for its heartbeats.
        return !expects_heartbeats;
    }
    // "Batch Completed" follows the message that has ended its request, and must not end the next one.
    status.starts_with(b"4") && !status.starts_with(b"409 Batch Completed")
}
