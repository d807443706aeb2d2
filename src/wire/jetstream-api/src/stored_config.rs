//! [`StoredConfig`]: what `meta.inf` says of a stream or consumer.

use clock::Timestamp;
use go_json::{JsonProblem, decode_all_but, decode_fields, decode_readable};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::switches::{Switches, remove_none};
use crate::{ConsumerConfig, StreamConfig, unsupported_level};

/// A configuration as it lies on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredConfig<T> {
    /// The configuration, without what this version doesn't know.
    pub config: T,
    /// When the stream or consumer was made; the epoch if the file doesn't say.
    pub created: Timestamp,
    /// Why this version can't run it: it was made by a newer one. It stays offline with this reason, so that nothing of it gets
    /// lost.
    pub unsupported: Option<String>,
}

/// What `meta.inf` has besides the configuration; capitals don't matter in reading.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Created {
    created: String,
}

/// Reads `meta.inf` of a stream.
///
/// # Errors
/// It is not a JSON object.
pub fn read_stored_stream(meta: &[u8]) -> Result<StoredConfig<StreamConfig>, JsonProblem> {
    let (config, unsupported) = read_stream_config(meta)?;
    Ok(StoredConfig { config, created: read_creation(meta)?, unsupported })
}

/// Reads `meta.inf` of a consumer.
///
/// # Errors
/// It is not a JSON object.
pub fn read_stored_consumer(meta: &[u8]) -> Result<StoredConfig<ConsumerConfig>, JsonProblem> {
    let (config, unsupported) = read_consumer_config(meta)?;
    Ok(StoredConfig { config, created: read_creation(meta)?, unsupported })
}

/// Reads a stream's configuration that a server has stored or sent. Returns what this version knows of it, and why this version
/// cannot run the stream, if it cannot: an unknown setting, an unknown value, or a higher API level.
///
/// # Errors
/// It is not a JSON object.
pub fn read_stream_config(json: &[u8]) -> Result<(StreamConfig, Option<String>), JsonProblem> {
    let (config, unknown) = read::<StreamConfig>(json, "FileStreamInfo")?;
    let unsupported = unsupported_level(&config.metadata).or(unknown);
    Ok((config, unsupported))
}

/// As [`read_stream_config`], for a consumer.
///
/// # Errors
/// It is not a JSON object.
pub fn read_consumer_config(json: &[u8]) -> Result<(ConsumerConfig, Option<String>), JsonProblem> {
    let (mut config, unknown) = read::<ConsumerConfig>(json, "FileConsumerInfo")?;
    // nats-server stores that value like any other.
    remove_none(&mut config.metadata);
    // Without its switch, the consumer would break an order or drop dead letters. Unknown keys may be from before there were any.
    let unsupported = unsupported_level(&config.metadata).or(unknown).or_else(|| Switches::of(&config).err());
    Ok((config, unsupported))
}

fn read<T: DeserializeOwned + Default>(json: &[u8], name: &'static str) -> Result<(T, Option<String>), JsonProblem> {
    match decode_all_but(json, name, "Created") {
        Ok(config) => Ok((config, None)),
        Err(problem) => Ok((decode_readable(json, name)?, Some(format!("decoding error: {problem}")))),
    }
}

fn read_creation(meta: &[u8]) -> Result<Timestamp, JsonProblem> {
    let Created { created } = decode_fields(meta, "FileInfo")?;
    Ok(Timestamp::parse(&created).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::{read_stored_consumer, read_stored_stream};

    #[test]
    fn what_a_newer_server_has_written_is_not_supported() {
        let unsupported = |fields: &str| {
            let meta = format!(r#"{{"Created":"2026-01-02T03:04:05Z","name":"S"{fields}}}"#);
            let stored = read_stored_stream(meta.as_bytes()).expect("it can be read");
            assert_eq!(
                (stored.config.name.as_str(), stored.created.to_string().as_str()),
                ("S", "2026-01-02T03:04:05Z")
            );
            stored.unsupported
        };
        assert_eq!(unsupported(""), None);
        assert_eq!(unsupported(r#","pace":5"#).as_deref(), Some(r#"decoding error: json: unknown field "pace""#));
        assert_eq!(
            unsupported(r#","placement":{"pace":5}"#).as_deref(),
            Some(r#"decoding error: json: unknown field "pace""#)
        );
        let level = unsupported(r#","pace":5,"metadata":{"_nats.req.level":"99"}"#).expect("it is newer");
        assert!(level.contains("required API level: 99"), "{level}");
        for value in [r#","retention":"later""#, r#","subjects":5"#, r#","storage":"tape","pace":5"#] {
            assert!(unsupported(value).is_some_and(|reason| reason.starts_with("decoding error")), "{value}");
        }
        let level = unsupported(r#","retention":"later","metadata":{"_nats.req.level":"99"}"#).expect("it is newer");
        assert!(level.contains("required API level: 99"), "{level}");
        assert!([&br#"{"name":"#[..], b"5", b"[]"].iter().all(|text| read_stored_stream(text).is_err()));
    }

    #[test]
    fn the_name_in_a_consumers_metadata_is_known() {
        let stored = read_stored_consumer(br#"{"Created":"2026-01-02T03:04:05Z","Name":"C","ack_policy":"explicit"}"#);
        assert_eq!(stored.expect("it can be read").unsupported, None);
        let stored = read_stored_consumer(br#"{"Created":"2026-01-02T03:04:05Z","Name":"C","pace":5}"#);
        assert!(stored.expect("it can be read").unsupported.is_some());
    }
}
