//! Object stores: files in chunks, with descriptions.
//!
//! What is written here is what the official clients write, down to headers and subjects.
//!
//! Source: ADR-20, JetStream based object stores.

mod writing;

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read};

use clock::Timestamp;
use jetstream_api::json::{self, Strictness};
use jetstream_api::key_value::BucketName;
use jetstream_api::object_store::{
    CHUNK_LEN_DEFAULT, ObjectInfo, chunk_subject, meta_subject, parse_digest, stream_name,
};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{ErrorCode, StreamInfo};
use sha2::{Digest, Sha256};
use tokio::io::{AsyncWrite, AsyncWriteExt};

pub use self::writing::UploadedObject;
use crate::error::{Error, ObjectFault};
use crate::jetstream::JetStream;
use crate::key_value::bucket_name;
use crate::reading::{ReadMessage, ReadMethod, ReadOptions, ReadStart, Scan, StreamReader, same_stream};

/// How many links are followed from one to the next.
const LINKS_MAX: usize = 8;

/// An object store.
#[derive(Clone)]
pub struct ObjectStore {
    jetstream: JetStream,
    name: BucketName,
    info: StreamInfo,
    /// The largest message that the connection may publish.
    payload_max: usize,
    /// Set once no other stream was found to store its subjects.
    is_sole_receiver: std::sync::Arc<tokio::sync::OnceCell<()>>,
}

/// What an object is to be.
#[derive(Clone, Debug, Default)]
pub struct NewObject {
    pub name: String,
    pub description: String,
    pub headers: BTreeMap<String, Vec<String>>,
    /// What is noted about it.
    pub metadata: BTreeMap<String, String>,
    /// The greatest length of its chunks; 0 is the usual one.
    pub chunk_len: u32,
    /// The digest that its bytes must have; empty if any will do.
    pub digest: String,
    /// Whether to fail with [`Error::ObjectChanged`] instead of replacing an object.
    pub keeps_existing: bool,
}

/// Chunks that belong to no object: those of an upload that is running or has failed.
#[derive(Clone, Debug)]
pub struct StrayChunks {
    pub subject: String,
    pub count: u64,
    /// When the last one was stored.
    pub time: Timestamp,
}

/// Descriptions of objects as they come.
pub struct ObjectWatch {
    reader: Scan,
}

impl ObjectStore {
    /// Opens an object store.
    ///
    /// # Errors
    /// [`Error::Name`], [`Error::BucketUnknown`], and as of [`JetStream::stream`].
    pub async fn open(jetstream: &JetStream, bucket: &str) -> Result<Self, Error> {
        let name = bucket_name(bucket)?;
        let info = match jetstream.stream(&stream_name(&name)).await {
            Ok(info) => info,
            Err(Error::Api { error }) if error.is(ErrorCode::StreamNotFound) => {
                return Err(Error::BucketUnknown { bucket: bucket.to_owned() });
            }
            Err(error) => return Err(error),
        };
        let payload_max = jetstream.connection().payload_max().await;
        Ok(Self { jetstream: jetstream.clone(), name, info, payload_max, is_sole_receiver: Default::default() })
    }

    /// Returns the length of the chunks of a new object: the wanted or usual one, unless the server or the store takes less.
    pub fn chunk_len(&self, object: &NewObject) -> u32 {
        let wanted = if object.chunk_len == 0 { CHUNK_LEN_DEFAULT } else { object.chunk_len };
        let limits = [u32::try_from(self.payload_max).ok(), u32::try_from(self.info.config.max_msg_size).ok()];
        limits.into_iter().flatten().filter(|limit| *limit > 0).fold(wanted, u32::min)
    }

    /// The stream that holds it, as it was when the store was opened.
    pub fn info(&self) -> &StreamInfo {
        &self.info
    }

    pub fn name(&self) -> &str {
        self.name.as_str()
    }

    /// The description of an object; `None` if there is none. Those of deleted objects are descriptions, too.
    ///
    /// # Errors
    /// [`Error::Object`] if it cannot be read, and as of [`JetStream::stream`].
    pub async fn object(&self, object: &str) -> Result<Option<ObjectInfo>, Error> {
        Ok(self.description(object).await?.map(|(_, info)| info))
    }

    /// Returns the description of an object with its sequence.
    async fn description(&self, object: &str) -> Result<Option<(u64, ObjectInfo)>, Error> {
        let message = self.last_message(meta_subject(&self.name, object)).await?;
        message.map(|message| Ok((message.seq, object_info(&message)?))).transpose()
    }

    async fn last_message(&self, last_by_subj: String) -> Result<Option<ReadMessage>, Error> {
        self.jetstream.read_one(&self.info.config, &MsgGetRequest { last_by_subj, ..MsgGetRequest::default() }).await
    }

    /// Writes the bytes of an object, following links; answers with its description.
    ///
    /// # Errors
    /// [`Error::ObjectUnknown`], [`Error::ObjectDamaged`] once the bytes are written and are not those described,
    /// [`Error::ObjectChanged`] if its chunks were purged meanwhile, [`Error::Output`], and as of [`JetStream::read`].
    pub async fn get(
        &self,
        object: &str,
        to: &mut (impl AsyncWrite + Unpin),
        mut progress: impl FnMut(u64),
    ) -> Result<ObjectInfo, Error> {
        let (store, info) = self.resolve(object).await?;
        match store.as_ref().unwrap_or(self).copy(&info, to, &mut progress).await? {
            None => Ok(info),
            Some(fault) => {
                Err(Error::ObjectDamaged { bucket: self.name.as_str().to_owned(), object: info.name, fault })
            }
        }
    }

    /// Reads an object and compares it with its description.
    pub async fn verify(&self, info: &ObjectInfo) -> Result<Option<ObjectFault>, Error> {
        self.copy(info, &mut tokio::io::sink(), &mut |_| {}).await
    }

    /// The object that a name stands for, and its store if that is another one.
    async fn resolve(&self, object: &str) -> Result<(Option<Self>, ObjectInfo), Error> {
        let mut store: Option<Self> = None;
        let mut name = object.to_owned();
        for _ in 0..LINKS_MAX {
            let place = store.as_ref().unwrap_or(self);
            let found = place.object(&name).await?.filter(|info| !info.deleted);
            let info = found.ok_or_else(|| place.unknown(&name))?;
            let Some(link) = info.options.as_ref().and_then(|options| options.link.clone()) else {
                return Ok((store, info));
            };
            if link.name.is_empty() {
                return Err(place.unknown(&name));
            }
            if link.bucket != place.name.as_str() {
                store = Some(Self::open(&self.jetstream, &link.bucket).await?);
            }
            name = link.name;
        }
        Err(store.as_ref().unwrap_or(self).unknown(&name))
    }

    fn unknown(&self, object: &str) -> Error {
        Error::ObjectUnknown { bucket: self.name.as_str().to_owned(), object: object.to_owned() }
    }

    async fn copy(
        &self,
        info: &ObjectInfo,
        to: &mut (impl AsyncWrite + Unpin),
        progress: &mut impl FnMut(u64),
    ) -> Result<Option<ObjectFault>, Error> {
        let mut size = 0_u64;
        let mut chunks = 0_u32;
        let mut digest = Sha256::new();
        let filters = vec![chunk_subject(&self.name, &info.nuid)];
        let options = ReadOptions { filters, start: ReadStart::First, is_headers_only: false };
        let mut reader = StreamReader::open(&self.jetstream, &self.info, ReadMethod::Consumer, options).await?;
        loop {
            let mut next = reader.next_present().await?;
            if next.is_none() && chunks < info.chunks {
                self.check_current(info).await?;
                // The consumer may be on a replica that lags.
                reader.expect_more();
                next = reader.next_present().await?;
            }
            let Some(chunk) = next else { break };
            size = size.saturating_add(chunk.data.len() as u64);
            chunks = chunks.saturating_add(1);
            digest.update(&chunk.data);
            to.write_all(&chunk.data).await.map_err(|source| Error::Output { source })?;
            progress(chunk.data.len() as u64);
        }
        to.flush().await.map_err(|source| Error::Output { source })?;
        reader.close().await;
        if size != info.size {
            self.check_current(info).await?;
            return Ok(Some(ObjectFault::Size { expected: info.size, found: size }));
        }
        if chunks != info.chunks {
            return Ok(Some(ObjectFault::Chunks { expected: info.chunks, found: chunks }));
        }
        let is_same = parse_digest(&info.digest).is_none_or(|expected| expected == digest.finalize().as_slice());
        Ok((!is_same).then_some(ObjectFault::Digest))
    }

    async fn check_current(&self, info: &ObjectInfo) -> Result<(), Error> {
        match self.object(&info.name).await? {
            Some(now) if !now.deleted && now.nuid == info.nuid => Ok(()),
            Some(_) | None => Err(Error::ObjectChanged { object: info.name.clone() }),
        }
    }

    /// Finds the chunks that no description names.
    pub async fn stray_chunks(&self) -> Result<Vec<StrayChunks>, Error> {
        // The chunks are listed first, so that an upload that ends meanwhile is not among them.
        let filter = chunk_subject(&self.name, ">");
        let mut counts = self.jetstream.stream_with_subjects(&self.info.config.name, &filter).await?.state.subjects;
        for info in self.list().await? {
            counts.remove(&chunk_subject(&self.name, &info.nuid));
        }
        let mut strays = Vec::new();
        for (subject, count) in counts {
            if let Some(last) = self.last_message(subject).await? {
                strays.push(StrayChunks { subject: last.subject, count, time: last.time });
            }
        }
        Ok(strays)
    }

    /// Follows the descriptions of all objects: those that are there, and what changes.
    pub async fn watch(&self) -> Result<ObjectWatch, Error> {
        let filters = vec![format!("$O.{}.M.>", self.name.as_str())];
        let options = ReadOptions { filters, start: ReadStart::LastPerSubject, is_headers_only: false };
        let info = same_stream(&self.jetstream, &self.info).await?;
        Ok(ObjectWatch { reader: Scan::open(&self.jetstream, info, ReadMethod::Consumer, options).await? })
    }

    /// The objects that are there, by name.
    pub async fn list(&self) -> Result<Vec<ObjectInfo>, Error> {
        let mut watch = self.watch().await?;
        let mut objects = Vec::new();
        while let Some(message) = watch.reader.next().await? {
            objects.push(object_info(&message)?);
        }
        watch.close().await;
        objects.retain(|info| !info.deleted);
        objects.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(objects)
    }
}

impl ObjectWatch {
    /// Waits for the next description.
    ///
    /// # Errors
    /// [`Error::Object`], and as of [`crate::StreamReader::next`].
    pub async fn next(&mut self) -> Result<ObjectInfo, Error> {
        object_info(&self.reader.follow().await?)
    }

    /// Ends it; the server forgets it at once.
    pub async fn close(self) {
        self.reader.close().await;
    }
}

/// Whether an input has the digest of an object.
pub fn has_content(input: impl Read, info: &ObjectInfo) -> io::Result<bool> {
    let Some(expected) = parse_digest(&info.digest) else { return Ok(false) };
    let mut input = BufReader::with_capacity(CHUNK_LEN_DEFAULT as usize, input);
    let mut digest = Sha256::new();
    while let bytes @ [_, ..] = input.fill_buf()? {
        digest.update(bytes);
        let len = bytes.len();
        input.consume(len);
    }
    Ok(expected == digest.finalize().as_slice())
}

fn object_info(message: &ReadMessage) -> Result<ObjectInfo, Error> {
    let mut info: ObjectInfo = json::decode(&message.data, "ObjectInfo", Strictness::Lenient)
        .map_err(|source| Error::Object { subject: message.subject.clone(), source })?;
    info.mtime = Some(message.time);
    Ok(info)
}
