//! The messages that a consumer has delivered, and that wait for their acknowledgements.

use jetstream_api::api_subjects::ConsumerVerb;
use jetstream_api::pending::{PendingMessage, PendingPage, PendingRequest};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{ConsumerInfo, ErrorCode};

use crate::consumer::path;
use crate::error::Error;
use crate::jetstream::JetStream;

impl JetStream {
    /// Returns up to `limit` unacknowledged messages from a stream sequence on; `None` if the server does not reveal them.
    pub async fn pending_messages(
        &self,
        info: &ConsumerInfo,
        first_seq: u64,
        limit: u64,
    ) -> Result<Option<PendingPage>, Error> {
        if self.is_nats_rs() {
            match self.list_pending(info, first_seq, limit).await {
                Err(Error::Api { error }) if error.is(ErrorCode::UnknownApiSubject) => {}
                Err(Error::OtherAccount { .. }) => {}
                listed => return listed.map(Some),
            }
        }
        self.infer_pending(info, first_seq, limit).await
    }

    async fn list_pending(&self, info: &ConsumerInfo, first_seq: u64, limit: u64) -> Result<PendingPage, Error> {
        let path = path(ConsumerVerb::Pending, &info.stream_name, &info.name)?;
        let mut request = PendingRequest { first_seq, limit };
        let mut messages = Vec::new();
        loop {
            let page: PendingPage = self.ask(&path, &request).await?;
            let limit = request.limit.saturating_sub(page.messages.len() as u64);
            messages.extend(page.messages);
            // Deliveries since `info` could continue the list for ever.
            if limit == 0 || page.next_seq <= request.first_seq || page.next_seq > info.delivered.stream_seq {
                return Ok(PendingPage { messages, next_seq: page.next_seq });
            }
            request = PendingRequest { first_seq: page.next_seq, limit };
        }
    }

    /// nats-server reports only their number. That identifies them if it is the number of sequences after the ack floor.
    async fn infer_pending(
        &self,
        info: &ConsumerInfo,
        first_seq: u64,
        limit: u64,
    ) -> Result<Option<PendingPage>, Error> {
        let floor = info.ack_floor.stream_seq;
        let last = info.delivered.stream_seq;
        let mut page = PendingPage::default();
        if last.saturating_sub(floor) != info.num_ack_pending {
            return Ok((info.num_ack_pending == 0).then_some(page));
        }
        for stream_seq in first_seq.max(floor.saturating_add(1))..=last {
            if page.messages.len() as u64 == limit {
                page.next_seq = stream_seq;
                break;
            }
            let deliveries = u64::from(info.num_redelivered == 0);
            let mut message = PendingMessage { stream_seq, deliveries, ..PendingMessage::default() };
            let request = MsgGetRequest { seq: stream_seq, ..MsgGetRequest::default() };
            if self.other_account().is_none()
                && let Some(stored) = self.message(&info.stream_name, &request).await?
            {
                message.subject = stored.subject;
                message.time = Some(stored.time);
            }
            page.messages.push(message);
        }
        Ok(Some(page))
    }
}
