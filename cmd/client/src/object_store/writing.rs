//! Stores and deletes objects, so that each has one whole version whatever fails.
//!
//! The description decides which chunks are the object. New chunks are written before it, and old ones are purged after it. If
//! the server does not confirm the description, it may still store it later, so neither version's chunks may be purged.

use bytes::Bytes;
use clock::Rng;
use jetstream_api::headers::{EXPECTED_LAST_SUBJECT_SEQUENCE, ROLLUP};
use jetstream_api::json;
use jetstream_api::object_store::{
    CHUNK_LEN_DEFAULT, ObjectInfo, ObjectOptions, chunk_subject, digest_text, meta_subject, parse_digest,
};
use jetstream_api::request::PurgeRequest;
use sha2::{Digest, Sha256};
use tokio::io::{AsyncRead, AsyncReadExt};

use super::{NewObject, ObjectStore};
use crate::ack_window::AckWindow;
use crate::error::Error;
use crate::headers::HeaderMap;
use crate::second_stream::SecondStream;

/// Chunks that are on their way at once.
const CHUNKS_IN_FLIGHT: usize = 16;
/// The buffer for the first chunk begins with this length.
const FIRST_READ_LEN: usize = 8 << 10;
/// Characters of an id of chunks, as in the official clients.
const ID_LEN: usize = 22;

/// Chunks that no description names yet. They are purged if an error or a signal drops this.
struct Upload {
    store: ObjectStore,
    nuid: String,
    /// `None` once the chunks must stay.
    window: Option<AckWindow>,
}

/// An object whose chunks are stored. If it is dropped without a commit, they are purged.
pub struct UploadedObject {
    upload: Upload,
    info: ObjectInfo,
    old: Option<ObjectInfo>,
    expected_seq: Option<u64>,
}

impl ObjectStore {
    /// Stores an object in place of the one of its name, whose chunks go when the new one is complete. `progress` hears of
    /// every chunk's bytes.
    ///
    /// # Errors
    /// After [`Error::ObjectChunksLeft`] the new version is stored, and after [`Error::ObjectUnconfirmed`] it may be. After all
    /// others, the old version stays, and the new chunks are purged in the background.
    pub async fn put(
        &self,
        object: &NewObject,
        from: &mut (impl AsyncRead + Unpin),
        progress: impl FnMut(u64),
    ) -> Result<ObjectInfo, Error> {
        self.upload(object, from, progress).await?.commit().await
    }

    /// Does the first part of [`ObjectStore::put`], which no reader sees.
    ///
    /// # Errors
    /// The old version stays, and the new chunks are purged in the background.
    pub async fn upload(
        &self,
        object: &NewObject,
        from: &mut (impl AsyncRead + Unpin),
        mut progress: impl FnMut(u64),
    ) -> Result<UploadedObject, Error> {
        self.check_sole_receiver().await?;
        let nuid = Rng::from_system().alphanumeric(ID_LEN);
        let chunk_len = self.chunk_len(object);
        let mut info = ObjectInfo {
            name: object.name.clone(),
            description: object.description.clone(),
            headers: object.headers.clone(),
            metadata: object.metadata.clone(),
            options: Some(ObjectOptions { link: None, max_chunk_size: chunk_len }),
            bucket: self.name.as_str().to_owned(),
            nuid: nuid.clone(),
            ..ObjectInfo::default()
        };
        let mut upload = Upload { store: self.clone(), nuid, window: None };
        let window = upload.window.insert(self.jetstream.ack_window(CHUNKS_IN_FLIGHT).await?);
        self.put_chunks(&mut info, from, window, &mut progress).await?;
        if parse_digest(&object.digest).is_some_and(|expected| Some(expected) != parse_digest(&info.digest)) {
            return Err(Error::ObjectUnexpected { object: info.name });
        }
        // Only now, because the object may have been replaced or renamed during the upload.
        let (seq, old) = self.description(&object.name).await?.unzip();
        let old = old.filter(|old| !old.deleted);
        if object.keeps_existing && old.is_some() {
            return Err(Error::ObjectChanged { object: info.name });
        }
        let expected_seq = object.keeps_existing.then(|| seq.unwrap_or(0));
        Ok(UploadedObject { upload, info, old, expected_seq })
    }

    /// Deletes an object; its description stays, and says so.
    ///
    /// # Errors
    /// [`Error::OtherDomain`], [`Error::ObjectUnknown`], and as of [`ObjectStore::put`].
    pub async fn delete(&self, object: &str) -> Result<(), Error> {
        let found = self.object(object).await?.filter(|info| !info.deleted);
        self.remove(found.ok_or_else(|| self.unknown(object))?, None).await
    }

    /// Deletes an object, unless it is deleted already.
    ///
    /// # Errors
    /// [`Error::ObjectChanged`] if it is no longer the `listed` version, and as of [`ObjectStore::put`].
    pub async fn delete_version(&self, listed: &ObjectInfo) -> Result<(), Error> {
        match self.description(&listed.name).await?.filter(|(_, info)| !info.deleted) {
            Some((seq, info)) if info.nuid == listed.nuid => self.remove(info, Some(seq)).await,
            Some((_, info)) => Err(Error::ObjectChanged { object: info.name }),
            None => Ok(()),
        }
    }

    async fn remove(&self, old: ObjectInfo, expected_seq: Option<u64>) -> Result<(), Error> {
        self.check_sole_receiver().await?;
        let store = self.clone();
        let commit = async move {
            let deleted = ObjectInfo { deleted: true, size: 0, chunks: 0, digest: String::new(), ..old };
            store.describe(&deleted, expected_seq).await?;
            store.purge_old(deleted).await
        };
        self.jetstream.connection().uninterrupted(commit).await
    }

    /// Servers map no subjects of object stores into domains: any store of the same name would receive everything, too.
    async fn check_sole_receiver(&self) -> Result<(), Error> {
        let check = || async {
            let subject = format!("$O.{}.>", self.name.as_str());
            self.jetstream.check_sole_receiver(&subject).await?;
            let is_shared =
                SecondStream::default().stores(&self.jetstream, &chunk_subject(&self.name, "trace")).await?;
            if is_shared { Err(Error::SecondStream { subject }) } else { Ok(()) }
        };
        Box::pin(self.is_sole_receiver.get_or_try_init(check)).await.copied()
    }

    async fn put_chunks(
        &self,
        info: &mut ObjectInfo,
        from: &mut (impl AsyncRead + Unpin),
        window: &mut AckWindow,
        progress: &mut impl FnMut(u64),
    ) -> Result<(), Error> {
        let chunk_len = u64::from(info.options.as_ref().map_or(CHUNK_LEN_DEFAULT, |options| options.max_chunk_size));
        let subject = chunk_subject(&self.name, &info.nuid);
        let mut digest = Sha256::new();
        loop {
            // Most objects are small, or have many full chunks.
            let mut chunk = Vec::with_capacity(if info.chunks == 0 { FIRST_READ_LEN } else { chunk_len as usize });
            let read = (&mut *from).take(chunk_len).read_to_end(&mut chunk).await;
            let len = read.map_err(|source| Error::Input { source })?;
            if len == 0 {
                break;
            }
            digest.update(&chunk);
            info.size = info.size.saturating_add(len as u64);
            info.chunks = info.chunks.saturating_add(1);
            if let Some(earlier) = window.publish(&subject, None, Bytes::from(chunk)).await? {
                earlier.ack?;
            }
            progress(len as u64);
            if (len as u64) < chunk_len {
                break;
            }
        }
        window.finish().await?;
        info.digest = digest_text(&digest.finalize());
        Ok(())
    }

    /// Stores a description. With `expected_seq`, the present one must have that sequence.
    async fn describe(&self, info: &ObjectInfo, expected_seq: Option<u64>) -> Result<(), Error> {
        let mut headers = HeaderMap::new();
        headers.insert(ROLLUP, "sub");
        if let Some(seq) = expected_seq {
            headers.insert(EXPECTED_LAST_SUBJECT_SEQUENCE, seq.to_string());
        }
        let unstamped = ObjectInfo { mtime: None, ..info.clone() };
        let subject = meta_subject(&self.name, &info.name);
        let object = info.name.clone();
        match self.jetstream.publish(&subject, Some(headers), Bytes::from(json::encode(&unstamped))).await {
            Err(error) if error.is_conflict() => Err(Error::ObjectChanged { object }),
            Err(error) if error.leaves_outcome_open() => match self.object(&object).await {
                Ok(Some(found)) if found.nuid == info.nuid && found.deleted == info.deleted => Ok(()),
                Ok(_) | Err(_) => Err(Error::ObjectUnconfirmed { object, source: Box::new(error) }),
            },
            published => published.map(drop),
        }
    }

    async fn purge_old(&self, old: ObjectInfo) -> Result<(), Error> {
        let purged = self.purge_chunks(&old.nuid).await;
        purged.map_err(|error| Error::ObjectChunksLeft { object: old.name, source: Box::new(error) })
    }

    async fn purge_chunks(&self, nuid: &str) -> Result<(), Error> {
        // A link may have no ID, and a wildcard would select the chunks of other objects.
        if !subject::subject::is_valid_literal_subject(nuid) {
            return Ok(());
        }
        let request = PurgeRequest { filter: chunk_subject(&self.name, nuid), ..PurgeRequest::default() };
        self.jetstream.purge_stream(&self.info.config.name, &request).await.map(drop)
    }
}

impl UploadedObject {
    /// Stores the description, and purges the old version. Commits that run together are sent in the order of their first poll.
    ///
    /// # Errors
    /// As of [`ObjectStore::put`].
    pub async fn commit(self) -> Result<ObjectInfo, Error> {
        let Self { mut upload, info, old, expected_seq } = self;
        let connection = upload.store.jetstream.connection().clone();
        let commit = async move {
            let window = upload.window.take();
            if let Err(error) = upload.store.describe(&info, expected_seq).await {
                if !matches!(error, Error::ObjectUnconfirmed { .. }) {
                    upload.window = window;
                    drop(upload);
                }
                return Err(error);
            }
            if let Some(old) = old {
                upload.store.purge_old(old).await?;
            }
            Ok(ObjectInfo { mtime: Some(clock::Clock::real().wall()), ..info })
        };
        connection.uninterrupted(commit).await
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        /// The longest wait for a chunk that is on its way, or was lost.
        const CHUNK_WAIT_MAX: std::time::Duration = std::time::Duration::from_secs(3);
        let Some(mut window) = self.window.take() else { return };
        let store = self.store.clone();
        let nuid = std::mem::take(&mut self.nuid);
        self.store.jetstream.connection().bid_farewell(async move {
            // The purge could overtake chunks that are not stored yet.
            while let Ok(Ok(Some(_))) = tokio::time::timeout(CHUNK_WAIT_MAX, window.take()).await {}
            if let Err(error) = store.purge_chunks(&nuid).await
                && !store.info.config.sealed
            {
                let text = format!("warning: chunks of the upload may remain, which 'object verify' finds: {error}");
                store.jetstream.connection().remark(&text);
            }
        });
    }
}
