//! Names, configurations, requests and answers of JetStream.
//!
//! Owns the shapes of everything that JetStream says and hears, spelled as the Go server spells it, and the validation
//! of single values: defaults, limits and contradictions with the exact error that a client gets.
//!
//! **Invariants:** no I/O, no clock, no state. What depends on other streams is looked up through a function that the
//! caller gives.
//!
//! The checks return the first error in the order of nats-server. `tests/record.py` records its responses, and
//! `tests/requests.rs` compares ours with them.

mod account;
pub mod advisory;
mod api_error;
mod api_level;
pub mod api_subjects;
pub mod clients;
mod consumer_check;
mod consumer_config;
mod consumer_request;
mod consumer_update;
mod error;
mod error_code;
mod failures;
mod first_created;
pub mod for_account;
pub mod headers;
pub mod history;
pub mod key_value;
pub mod leftovers;
mod metadata;
mod names;
pub mod object_store;
pub mod owner;
pub mod pending;
pub mod plan;
mod pub_ack;
pub mod pull;
pub mod reader;
pub mod recovery;
mod removal;
pub mod request;
pub mod response;
pub mod schedule;
mod source_name;
mod state;
mod stored_config;
mod stream_check;
mod stream_config;
mod stream_update;
pub mod switches;
mod words;

pub use account::{AccountInfo, AccountLimits, ApiStats, ServerLimits, TierUsage};
pub use api_error::ApiError;
pub use api_level::{
    API_LEVEL, Feature, REQUIRED_LEVEL_KEY, SERVER_LEVEL_KEY, add_answer_metadata, consumer_features, consumer_level,
    copy_level, first_release, fit_mqtt_stream, message_features, set_consumer_level, set_stream_level,
    stream_features, stream_level, strip_answer_metadata, unsupported_level,
};
pub use consumer_check::{
    ACK_WAIT_DEFAULT, ConsumerContext, INACTIVE_THRESHOLD_DEFAULT, MAX_ACK_PENDING_DEFAULT, MAX_WAITING_DEFAULT,
    PRIORITY_TIMEOUT_DEFAULT, SOURCING_HEARTBEAT, check_consumer, is_valid_group,
};
pub use consumer_config::{AckPolicy, ConsumerConfig, DeliverPolicy, PriorityPolicy, ReplayPolicy};
pub use consumer_request::{
    check_consumer_request, check_restored_consumer, complete_changed_consumer, complete_new_consumer,
};
pub use consumer_update::{
    check_consumer_reset, check_consumer_unpin, check_consumer_update, check_work_queue, check_work_queue_update,
    is_apart,
};
pub use error::Error;
pub use error_code::ErrorCode;
pub use failures::{CopyFailure, PlacementFailure, StoreFailure};
pub use go_json::{self as json, Nanos, base64, time};
pub use metadata::Metadata;
pub use names::{ConsumerName, ConsumerSeq, NAME_LEN_MAX, StreamName, StreamSeq, is_valid_name};
pub use pub_ack::{BatchFlow, CounterValue, PubAck, PubAckResponse};
pub use removal::{check_message_delete, check_purge, missing_message};
pub use source_name::short_hash;
pub use state::{
    ClusterInfo, ConsumerInfo, DesiredClusterInfo, DesiredClusterInfoOrigin, DesiredClusterInfoStatus, LostStreamData,
    PeerInfo, PriorityGroupState, SequenceInfo, StoredMessage, StreamAlternate, StreamInfo, StreamSourceInfo,
    StreamState,
};
pub use stored_config::{
    StoredConfig, read_consumer_config, read_stored_consumer, read_stored_stream, read_stream_config,
};
pub use stream_check::{
    DESCRIPTION_LEN_MAX, DUPLICATE_WINDOW_DEFAULT, METADATA_LEN_MAX, REPLICAS_MAX, StreamContext, check_stream,
    check_stream_create, check_stream_create_request, check_upstream_filters,
};
pub use stream_config::{
    ConsumerLimits, DiscardPolicy, ExternalStream, PersistMode, Placement, Republish, RetentionPolicy, StorageType,
    StoreCompression, StreamConfig, StreamConsumerSource, StreamSource, SubjectTransformConfig,
};
pub use stream_update::{
    changes_consumer_limits, check_consumer_limits, check_stream_update, check_stream_update_request,
};
