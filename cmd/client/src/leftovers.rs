//! Deleted streams and orphans. nats-server does not know these requests.

use std::time::Duration;

use jetstream_api::StreamInfo;
use jetstream_api::api_subjects::OrphanVerb;
use jetstream_api::leftovers::{
    DeletedStreamsRequest, Leftover, Leftovers, MessageStamp, MessageStamps, OrphanRequest, UndeleteRequest,
};
use jetstream_api::response::StreamCreated;

use crate::error::Error;
use crate::jetstream::{JetStream, stream_name};

/// How long a server may work on files, and how many bytes of them add a second to that.
const PATIENCE: Duration = Duration::from_mins(1);
const BYTES_PER_SECOND: u64 = 5 << 20;

fn patience(leftover: &Leftover) -> Duration {
    PATIENCE + Duration::from_secs(leftover.disk_bytes / BYTES_PER_SECOND)
}

impl JetStream {
    /// Lists the deleted streams that can be brought back, the newest first. With a name, they have their configurations.
    pub async fn deleted_streams(&self, name: Option<&str>) -> Result<Leftovers, Error> {
        let stream = name.map(stream_name).transpose()?.unwrap_or_default().to_owned();
        self.ask("STREAM.DELETED", &DeletedStreamsRequest { stream }).await
    }

    /// Brings one of them back, and waits until a quorum of its replicas has it.
    ///
    /// # Errors
    /// Its name or subjects are taken, it exceeds a limit, or it is no longer kept.
    pub async fn undelete_stream(&self, deleted: &Leftover) -> Result<StreamInfo, Error> {
        let Leftover { server, dir, config, state, .. } = deleted.clone();
        let request =
            UndeleteRequest { server, dir, bytes: state.unwrap_or_default().bytes, config: config.unwrap_or_default() };
        let path = format!("STREAM.UNDELETE.{}", stream_name(&deleted.stream)?);
        let created: StreamCreated = self.ask_within(&path, &request, patience(deleted)).await?;
        Ok(created.info.unwrap_or_default())
    }

    /// Lists the orphans of a server and what it has set aside; with `all`, also its deleted streams.
    ///
    /// # Errors
    /// The server does not respond, or the user is not of the system account. The same goes for all that follow.
    pub async fn orphans(&self, server: &str, all: bool) -> Result<Vec<Leftover>, Error> {
        self.leftovers(OrphanRequest { server: server.to_owned(), all, ..Default::default() }).await
    }

    /// Lists the directories in which a server keeps copies of damaged files.
    pub async fn quarantines(&self, server: &str) -> Result<Vec<Leftover>, Error> {
        self.leftovers(OrphanRequest { server: server.to_owned(), damaged: true, ..Default::default() }).await
    }

    async fn leftovers(&self, mut request: OrphanRequest) -> Result<Vec<Leftover>, Error> {
        let mut found = Vec::new();
        loop {
            let page: Leftovers = self.ask_within(OrphanVerb::List.as_str(), &request, PATIENCE).await?;
            let Some(last) = page.streams.last().filter(|last| last.dir > request.dir) else { return Ok(found) };
            request.dir.clone_from(&last.dir);
            found.extend(page.streams);
        }
    }

    /// Returns the next messages of an orphan or of a running stream, and advances the request.
    pub async fn next_stamps(&self, request: &mut OrphanRequest) -> Result<Vec<MessageStamp>, Error> {
        let MessageStamps { messages } = self.ask_within(OrphanVerb::Messages.as_str(), request, PATIENCE).await?;
        request.first_seq = messages.last().map_or(request.first_seq, |last| last.seq.saturating_add(1));
        Ok(messages)
    }

    /// Removes the files of an orphan, or with `damaged` those of one of the [`JetStream::quarantines`].
    pub async fn remove_orphan(&self, orphan: &Leftover, damaged: bool) -> Result<(), Error> {
        let request =
            OrphanRequest { server: orphan.server.clone(), dir: orphan.dir.clone(), damaged, ..Default::default() };
        self.ask_within::<Leftovers>(OrphanVerb::Remove.as_str(), &request, patience(orphan)).await.map(drop)
    }
}
