//! The file that describes the desired state.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cmd_base::document;
use cmd_base::error::CommandError;
use cmd_base::interrupt::interruptible;
use cmd_base::settings;
use jetstream_api::key_value::{BucketConfig, BucketName};
use jetstream_api::object_store::ObjectStoreConfig;
use jetstream_api::{Nanos, StorageType};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::files::Files;

/// What one or several files describe.
#[derive(Debug, Default)]
pub(super) struct Document {
    /// Streams, also those of buckets, each with the settings that are named.
    pub(super) streams: Vec<WantedStream>,
    /// An empty directory, or a file in which no list has a value. That is an accident, not the wish to have nothing, which `[]` says.
    blank: Option<PathBuf>,
}

/// A stream that shall be there.
#[derive(Debug)]
pub(super) struct WantedStream {
    /// `stream`, `kv` or `object-store`.
    pub(super) kind: &'static str,
    /// Where it is in its file, such as `entry 2 of streams`.
    place: String,
    /// Its settings, by their names in the API.
    pub(super) settings: Map<String, Value>,
    /// The settings that make a new stream a bucket. Unless they are named, an existing one keeps its own.
    pub(super) defaults: Map<String, Value>,
    /// Its consumers; `None` if they are not the file's business.
    pub(super) consumers: Option<Vec<Map<String, Value>>>,
}

/// A bucket in the file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Bucket {
    bucket: String,
    #[serde(default)]
    description: String,
    history: Option<u8>,
    ttl: Option<i64>,
    marker_ttl: Option<i64>,
    max_bucket_size: Option<i64>,
    max_value_size: Option<i32>,
    #[serde(default)]
    storage: StorageType,
    replicas: Option<u8>,
    #[serde(default)]
    compress: bool,
    #[serde(default)]
    metadata: BTreeMap<String, String>,
}

/// The settings of its stream that each setting of a bucket decides.
const STREAM_SETTINGS: [(&str, &[&str]); 11] = [
    ("bucket", &["name"]),
    ("description", &["description"]),
    ("history", &["max_msgs_per_subject"]),
    ("ttl", &["max_age", "duplicate_window"]),
    ("marker_ttl", &["subject_delete_marker_ttl"]),
    ("max_bucket_size", &["max_bytes"]),
    ("max_value_size", &["max_msg_size"]),
    ("storage", &["storage"]),
    ("replicas", &["num_replicas"]),
    ("compress", &["compression"]),
    ("metadata", &["metadata"]),
];

impl WantedStream {
    pub(super) fn name(&self) -> &str {
        self.settings.get("name").and_then(Value::as_str).unwrap_or_default()
    }
}

impl Document {
    /// Reads files and directories as one document.
    ///
    /// # Errors
    /// One cannot be read or is not valid, or a name is defined twice.
    pub(super) async fn read(paths: Vec<PathBuf>) -> Result<Self, CommandError> {
        interruptible(move || Self::read_all(&paths)).await
    }

    /// Fails if `--prune` would probably delete something by accident.
    pub(super) fn check_prunable(&self) -> Result<(), CommandError> {
        let Some(path) = &self.blank else { return Ok(()) };
        let text = format!("{} describes nothing, so --prune would delete everything that it had", path.display());
        Err(CommandError::usage(text).hint("if that is what you want, apply a file with \"streams: []\" in its place"))
    }

    fn read_all(paths: &[PathBuf]) -> Result<Self, CommandError> {
        let files = Files::find(paths)?;
        let mut all = Self { streams: Vec::new(), blank: files.empty_directory };
        let mut places = BTreeMap::new();
        for path in &files.paths {
            let one = Self::read_one(path)?;
            for stream in &one.streams {
                let place = format!("{} ({})", path.display(), stream.place);
                if let Some(first) = places.insert(stream.name().to_owned(), place.clone()) {
                    return Err(CommandError::usage(format!(
                        "{} is defined twice, in {first} and in {place}",
                        stream.name()
                    )));
                }
            }
            all.streams.extend(one.streams);
            all.blank = all.blank.or(one.blank);
        }
        Ok(all)
    }

    fn read_one(path: &Path) -> Result<Self, CommandError> {
        let text = document::read_text(path)?;
        let read = document::parse(&text).and_then(|mut value| Self::of(&mut value, path));
        read.map_err(|problem| {
            let error = if text.contains("apiVersion") && text.contains("jetstream.nats.io/") {
                document::wrong_file(path, "it is a manifest for NACK, the JetStream controller for Kubernetes")
                    .hint("give it to 'kubectl apply'")
            } else {
                document::wrong_file(path, problem)
            };
            error.hint("create a file with 'nats-rs export-config'")
        })
    }

    fn of(value: &mut Value, path: &Path) -> Result<Self, String> {
        settings::to_api_form(value)?;
        let Value::Object(mut top) = value.take() else {
            return Err("it must contain the lists \"streams\", \"kv\" or \"object_stores\"".to_owned());
        };
        let streams = list(&mut top, "streams")?;
        let kv = list(&mut top, "kv")?;
        let object_stores = list(&mut top, "object_stores")?;
        if let Some(other) = top.keys().next() {
            return Err(format!("{other:?} does not belong here; put it into an entry of \"streams\" or \"kv\""));
        }
        let is_blank = streams.is_none() && kv.is_none() && object_stores.is_none();
        let mut document = Self { streams: Vec::new(), blank: is_blank.then(|| path.to_owned()) };
        for (number, mut settings) in (1..).zip(streams.unwrap_or_default()) {
            let consumers = match settings.remove("consumers") {
                // A key without a value says nothing, so that no consumer is deleted for it.
                None | Some(Value::Null) => None,
                Some(list) => Some(serde_json::from_value(list).map_err(|error| format!("consumers: {error}"))?),
            };
            let name = settings.get("name").and_then(Value::as_str).unwrap_or_default();
            if name.is_empty() {
                return Err("a stream has no name".to_owned());
            }
            check_fields::<jetstream_api::StreamConfig>(&settings, "StreamConfig", name)?;
            let mut numbers = BTreeMap::new();
            for (second, consumer) in (1..).zip(consumers.iter().flatten()) {
                check_fields::<jetstream_api::ConsumerConfig>(consumer, "ConsumerConfig", name)?;
                if consumer_name(consumer).is_empty() {
                    return Err(format!("a consumer of {name} has no name"));
                }
                let consumer = consumer_name(consumer);
                if let Some(first) = numbers.insert(consumer, second) {
                    return Err(format!(
                        "{name} > {consumer} is defined twice, in entries {first} and {second} of consumers"
                    ));
                }
            }
            let place = format!("entry {number} of streams");
            document.streams.push(WantedStream { kind: "stream", place, settings, defaults: Map::new(), consumers });
        }
        for (number, bucket) in (1..).zip(kv.unwrap_or_default()) {
            document.streams.push(key_value(bucket, format!("entry {number} of kv"))?);
        }
        for (number, bucket) in (1..).zip(object_stores.unwrap_or_default()) {
            document.streams.push(object_store(bucket, format!("entry {number} of object_stores"))?);
        }
        Ok(document)
    }
}

/// Takes one of the lists out of the file; `None` if it has no value.
fn list(top: &mut Map<String, Value>, name: &str) -> Result<Option<Vec<Map<String, Value>>>, String> {
    let items = match top.remove(name) {
        None | Some(Value::Null) => return Ok(None),
        Some(Value::Array(items)) => items,
        Some(_) => return Err(format!("{name}: expected a list, in which each entry starts with \"- \"")),
    };
    let fields = |item: Value| match item.as_object() {
        Some(fields) => Ok(fields.clone()),
        None => Err(format!("{name}: {item} has no settings; write \"- name: …\"")),
    };
    items.into_iter().map(fields).collect::<Result<_, _>>().map(Some)
}

/// The name of a consumer in the file.
pub(super) fn consumer_name(settings: &Map<String, Value>) -> &str {
    let text = |name: &str| settings.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
    text("name").or(text("durable_name")).unwrap_or_default()
}

/// Unknown settings are mistakes, which a server would tell less clearly.
fn check_fields<T: serde::de::DeserializeOwned + Default>(
    settings: &Map<String, Value>,
    kind: &'static str,
    name: &str,
) -> Result<(), String> {
    let read = settings::decode_api_form::<T>(&Value::Object(settings.clone()), kind);
    read.map(drop).map_err(|problem| format!("{name}: {problem}"))
}

fn bucket_of(fields: &Map<String, Value>) -> Result<(BucketName, Bucket), String> {
    let bucket = Bucket::deserialize(fields).map_err(|error| format!("bucket: {error}"))?;
    let name = BucketName::new(&bucket.bucket).map_err(|error| error.to_string())?;
    Ok((name, bucket))
}

fn span(nanos: Option<i64>) -> Option<Duration> {
    nanos.and_then(|nanos| Nanos::new(nanos).positive())
}

fn key_value(fields: Map<String, Value>, place: String) -> Result<WantedStream, String> {
    let (name, bucket) = bucket_of(&fields)?;
    let config = BucketConfig {
        description: bucket.description,
        history: bucket.history.unwrap_or(1),
        ttl: span(bucket.ttl),
        value_len_max: bucket.max_value_size,
        bytes_max: bucket.max_bucket_size,
        storage: bucket.storage,
        replicas: bucket.replicas.unwrap_or(1),
        is_compressed: bucket.compress,
        marker_ttl: span(bucket.marker_ttl),
        metadata: bucket.metadata,
        ..BucketConfig::default()
    };
    wanted("kv", place, &config.to_stream(&name).map_err(|error| error.to_string())?, &fields)
}

fn object_store(mut fields: Map<String, Value>, place: String) -> Result<WantedStream, String> {
    let (name, bucket) = bucket_of(&fields)?;
    for other in ["history", "marker_ttl", "max_value_size"] {
        if fields.remove(other).is_some() {
            document::warn(&format!("{}: object stores have no setting {other:?}, so it is ignored", bucket.bucket));
        }
    }
    let config = ObjectStoreConfig {
        description: bucket.description,
        ttl: span(bucket.ttl),
        bytes_max: bucket.max_bucket_size,
        storage: bucket.storage,
        replicas: bucket.replicas.unwrap_or(1),
        is_compressed: bucket.compress,
        metadata: bucket.metadata,
        ..ObjectStoreConfig::default()
    };
    wanted("object-store", place, &config.to_stream(&name), &fields)
}

/// Takes the stream of a bucket, and the `fields` that the file has for it.
fn wanted(
    kind: &'static str,
    place: String,
    config: &jetstream_api::StreamConfig,
    fields: &Map<String, Value>,
) -> Result<WantedStream, String> {
    let Ok(Value::Object(defaults)) = serde_json::to_value(config) else {
        return Err("a configuration must be a map".to_owned());
    };
    let named = STREAM_SETTINGS.iter().filter(|(field, _)| fields.contains_key(*field)).flat_map(|(_, names)| *names);
    // Empty settings are not serialised, and null resets them.
    let settings = named.map(|name| ((*name).to_owned(), defaults.get(*name).cloned().unwrap_or_default())).collect();
    Ok(WantedStream { kind, place, settings, defaults, consumers: None })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn spans_are_texts_or_nanoseconds() {
        let mut value = json!({"streams": [{"name": "S", "max_age": "1h", "consumers": [{"name": "C", "backoff": ["1s", 5_000_000]}]}],
            "kv": [{"bucket": "B", "ttl": "1m", "history": 3}]});
        let document = Document::of(&mut value, Path::new("f")).expect("valid");
        assert_eq!(document.streams[0].settings["max_age"], 3_600_000_000_000_i64);
        let consumers = document.streams[0].consumers.as_ref().expect("named");
        assert_eq!(consumers[0]["backoff"], json!([1_000_000_000, 5_000_000]));
        assert_eq!(document.streams[1].settings["max_msgs_per_subject"], 3);
    }

    #[test]
    fn mistakes_are_named() {
        for mut wrong in [
            json!({"stream": []}),
            json!({"streams": [{"subjects": ["a"]}]}),
            json!({"streams": [{"name": "S", "max_ages": 1}]}),
            json!({"streams": [{"name": "S", "consumers": [{"ack_policy": "none"}]}]}),
            json!({"streams": [{"name": "S", "consumers": [{"name": "C"}, {"durable_name": "C"}]}]}),
            json!({"kv": [{"bucket": "a b"}]}),
            json!({"streams": [{"name": "S", "max_age": "soon"}]}),
        ] {
            assert!(Document::of(&mut wrong.clone(), Path::new("f")).is_err(), "{}", wrong.take());
        }
    }
}
