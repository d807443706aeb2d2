//! [`Plan`]: what a request to move, remove, balance or rescue changes. nats-server has no such shape.

use go_json::{JsonProblem, decode_fields, is_empty, omit_empty};
use serde::{Deserialize, Serialize};

use crate::request::Request;
use crate::response::ResponseBody;
use crate::stream_config::Placement;

/// `STREAM.PEER.PLAN.<stream>` and `SERVER.PLAN`: asks what removing or evacuating a server would do. It changes nothing.
///
/// It has subjects of its own because nats-server would ignore a flag for a dry run, and carry the request out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlanRequest {
    /// The server's name.
    pub peer: String,
    /// Whether the plan is that of `EVACUATE` and not of `REMOVE`.
    #[serde(skip_serializing_if = "is_empty")]
    pub evacuate: bool,
    /// Asks for the plan of an update of the stream instead; `peer` is then empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update: Option<PlannedUpdate>,
}

/// The parts of a stream's update that decide which servers can have its replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlannedUpdate {
    /// The new number of replicas.
    pub num_replicas: i64,
    /// The new placement.
    pub placement: Option<Placement>,
    /// The new limit, which servers reserve.
    pub max_bytes: i64,
    /// The bytes that the stream has, which a new replica needs room for.
    pub stored_bytes: u64,
}

impl Request for PlanRequest {
    const NAME: &'static str = "JSApiPlanRequest";
}

impl ResponseBody for Plan {
    const TYPE: &'static str = "io.nats.jetstream.api.v1.plan_response";

    fn decode(text: &[u8]) -> Result<Self, JsonProblem> {
        decode_fields(text, "Plan")
    }
}

/// What a request changes in a cluster, or would change.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Plan {
    /// One step for each stream that is concerned.
    pub steps: Vec<PlanStep>,
    /// The servers that are no longer waited for.
    pub missing: Vec<String>,
    /// What else happens, in sentences.
    pub notes: Vec<String>,
    /// What may be lost, in sentences.
    pub risks: Vec<String>,
}

/// What happens to one stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlanStep {
    pub account: String,
    pub stream: String,
    /// The names of its servers before; when leaders are balanced, that of its leader.
    pub from: Vec<String>,
    /// The same afterwards.
    pub to: Vec<String>,
    /// Why the stream stays, or has fewer replicas than configured.
    #[serde(skip_serializing_if = "is_empty")]
    pub note: String,
}
