//! Go's JSON, beside serde_json.

use go_json::{OrderedJson, Strictness};
use jetstream_api::{ConsumerConfig, StreamConfig};
use serde_json::Value;

pub fn run(json: &[u8]) {
    let ours = go_json::decode_whole::<OrderedJson>(json, "Value");
    if let Ok(value) = serde_json::from_slice::<Value>(json) {
        assert!(ours.is_ok(), "valid JSON is rejected");
        let pretty = serde_json::to_string_pretty(&value).expect("it was JSON");
        assert_eq!(go_json::indent(&value.to_string(), "  "), pretty);
    }
    if let Ok(value) = ours {
        go_json::only_value(&go_json::to_pretty_json(&value).expect("it was JSON")).expect("JSON is written");
    }
    if let Ok((config, _)) = go_json::decode_beside::<StreamConfig>(json, "Stream", Strictness::Strict, "pedantic") {
        assert_eq!(go_json::decode_whole(&go_json::encode(&config), "Stream"), Ok(config));
    }
    drop(go_json::decode_readable::<ConsumerConfig>(json, "Consumer"));
    drop(monitor_api::ServerRequestBody::<monitor_api::EventsOptions>::parse(json));
}
