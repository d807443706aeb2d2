//! The clients of a consumer.

use jetstream::ClientList;

use crate::JetStream;

impl JetStream {
    /// Returns `None` unless this server leads the consumer. It takes the claim of the stream.
    pub fn consumer_clients(&self, account: &str, stream: &str, consumer: &str) -> Option<ClientList> {
        let owner = self.accounts().get(account)?.stream(stream)?;
        let mut batch = self.report_batch.lock();
        batch.begin(self.context().clock.now());
        owner.read_stream(&mut batch, |stream| stream.consumer(consumer).map(ClientList::of))?
    }
}
