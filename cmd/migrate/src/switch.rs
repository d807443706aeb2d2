//! What follows the commit: the target's streams begin to serve, and the clients move to them.
//!
//! The source no longer serves, so a stream that fails in any step here must not keep the others from taking it.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use client::{Connection, ask_about_accounts, order_server};
use client::{ServerSelection, ask_servers};
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use jetstream_api::{StreamConfig, StreamInfo};
use monitor_api::ConnectionRequest;
use monitor_api::server_subject::ServerRequest;
use monitor_api::server_subject::{ACCOUNT_PING_CONNZ, kick_request};
use monitor_api::{NoOptions, ServerStats};
use serde_json::{Value, json};

use crate::backup::Backups;
use crate::cutover::{named, resume};
use crate::relay::reader::Inboxes;
use crate::rules::consumer;
use crate::rules::state::{SavedStream, State, opening_waves, waves};
use crate::rules::stream::{self, Method};
use crate::side::{CONNECTION_NAME, Side};
use crate::task::{failed, for_all, joined, of_stream, persist, warn};

/// How often the fence is checked, and clients are disconnected.
pub(crate) const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// Gives the streams that are on the target their final configurations. Only for a state that is committed.
pub(crate) async fn activate_streams(target: &Side, state: &State) -> Result<(), CommandError> {
    let mut outcomes = Vec::new();
    for wave in opening_waves(&state.streams) {
        let streams = named(&state.streams, &wave).into_iter().filter(|saved| saved.method != Method::CopyLater);
        outcomes.push(each_alone(streams, async |saved| activate(target, saved, &state.id).await).await);
    }
    joined(outcomes)
}

/// Works on several streams at once. The error names all that have failed.
async fn each_alone<'a>(
    streams: impl IntoIterator<Item = &'a SavedStream>,
    work: impl AsyncFn(&'a SavedStream) -> Result<(), CommandError>,
) -> Result<(), CommandError> {
    let mut outcomes = for_all(streams, async |saved| Ok((&saved.config.name, work(saved).await))).await?;
    outcomes.sort_by_key(|(name, _)| *name);
    joined(outcomes.into_iter().map(|(name, outcome)| outcome.map_err(of_stream(name))))
}

async fn activate(target: &Side, saved: &SavedStream, id: &str) -> Result<(), CommandError> {
    let info = persist(async || target.jetstream.stream(&saved.config.name).await).await?;
    // Without the mark it is active, and its configuration belongs to its users.
    if stream::mark(&info.config, id).is_none() {
        return Ok(());
    }
    if info.state.last_seq < saved.final_seq {
        let found = info.state.last_seq;
        let wanted = saved.final_seq;
        if !persist(async || target.has_reached(&saved.config.name, wanted).await).await? {
            return Err(failed(format!("the target has lost the sequences from {} to {wanted}", found + 1)));
        }
    }
    if saved.wanted.sealed {
        // A stream is sealed in an update of its own.
        let open = StreamConfig { sealed: false, metadata: info.config.metadata, ..saved.wanted.clone() };
        persist(async || target.jetstream.update_stream(&open).await).await?;
    }
    persist(async || target.jetstream.update_stream(&saved.wanted).await).await.map(drop)
}

impl Side {
    /// Whether a stream reaches a sequence within the time that a new leader needs to apply its log.
    async fn has_reached(&self, stream: &str, seq: u64) -> Result<bool, CommandError> {
        for _ in 0..50 {
            if self.jetstream.stream(stream).await?.state.last_seq >= seq {
                return Ok(true);
            }
            tokio::time::sleep(WATCH_INTERVAL / 10).await;
        }
        Ok(false)
    }
}

/// Resumes the consumers on the target that the migration has paused.
pub(crate) async fn activate_consumers(target: &Side, state: &State) -> Result<(), CommandError> {
    each_alone(state.streams.values().filter(|saved| !saved.consumers.is_empty()), async |saved| {
        let listed = target.consumers(&saved.config.name).await?;
        let held = listed.iter().filter(|info| info.config.as_ref().is_some_and(consumer::is_held));
        let known = held.filter_map(|info| saved.consumers.get_key_value(&info.name));
        for_all(known, async |(name, config)| resume(target, &saved.config.name, name, config).await).await.map(drop)
    })
    .await
}

/// Performs the steps after [`activate_streams`], whose outcome is `activated`. Succeeds if all streams serve.
pub(crate) async fn complete(
    source: &Side,
    target: &Side,
    state: &State,
    scratch: &Path,
    activated: Result<(), CommandError>,
) -> Result<(), CommandError> {
    let resumed = activate_consumers(target, state).await;
    let copied = copy_late_mirrors(source, target, state, scratch).await;
    std::fs::remove_dir_all(scratch).ok();
    joined([activated, resumed, copied])
}

/// The streams that were deleted from the target, or from the source before their late copy. Nothing can activate them.
pub(crate) async fn lost_streams(source: &Side, target: &Side, state: &State) -> Result<Vec<String>, CommandError> {
    let names = |streams: Vec<StreamInfo>| streams.into_iter().map(|info| info.config.name).collect::<BTreeSet<_>>();
    let kept = names(source.streams().await?);
    let copied = names(target.streams().await?);
    let is_lost = |(name, saved): &(&String, &SavedStream)| {
        !copied.contains(*name) && (saved.method != Method::CopyLater || !kept.contains(*name))
    };
    Ok(state.streams.iter().filter(is_lost).map(|(name, _)| name.clone()).collect())
}

/// Copies the mirrors that were left for after the pause.
async fn copy_late_mirrors(source: &Side, target: &Side, state: &State, scratch: &Path) -> Result<(), CommandError> {
    let late =
        |wave: &Vec<&str>| named(&state.streams, wave).into_iter().filter(|saved| saved.method == Method::CopyLater);
    let streams: Vec<_> = waves(&state.streams).iter().flat_map(late).collect();
    if streams.is_empty() {
        return Ok(());
    }
    let inboxes = Inboxes::open(source).await?;
    let mut outcomes = Vec::new();
    for saved in streams {
        let copying = async {
            let found = target.find(&saved.config.name).await?;
            if found.is_none_or(|info| stream::mark(&info.config, &state.id).is_some()) {
                Backups { side: source, inboxes: &inboxes }.copy(saved, target, &state.id, scratch).await?;
            }
            activate(target, saved, &state.id).await
        };
        outcomes.push(copying.await.map_err(of_stream(&saved.config.name)));
    }
    outcomes.push(activate_consumers(target, state).await);
    joined(outcomes)
}

/// Fences streams of the source again that an application has updated, and warns.
pub(crate) async fn guard_fence(source: &Side, state: &State) -> Result<(), CommandError> {
    let streams = source.jetstream.streams("").await?.items;
    let open =
        streams.iter().filter(|it| stream::is_writable(&it.config) && state.streams.contains_key(&it.config.name));
    for_all(open.filter_map(|info| stream::fenced(&info.config)), async |fenced| {
        let info = persist(async || source.jetstream.update_stream(&fenced).await).await?;
        let name = &fenced.name;
        if state.streams.get(name).is_some_and(|saved| saved.has_strays(&info)) {
            incomplete::warn(&format!(
                "a client lifted the fence of {name}, and the target lacks what it stored there"
            ));
        } else {
            warn(&format!("a client lifted the fence of {name}; the source may have stored messages meanwhile"));
        }
        Ok(())
    })
    .await
    .map(drop)
}

/// Runs the command that sends new connections to the target.
pub(crate) async fn run_switch(command: &str, invocation: &Invocation) -> Result<(), CommandError> {
    invocation.remark("Running the switch command");
    // Standard output is for the result of the cutover.
    let status = tokio::process::Command::new("sh").args(["-c", command]).stdout(std::io::stderr()).status().await?;
    if status.success() { Ok(()) } else { Err(failed(format!("the switch command failed: {status}"))) }
}

/// Closes the connections of the account's clients to the source. Returns how many there were.
pub(crate) async fn kick_clients(source: &Side, system: &Connection) -> Result<usize, CommandError> {
    let answers = ask_about_accounts::<Value>(source.jetstream.connection(), ACCOUNT_PING_CONNZ, &json!({})).await?;
    // Leafnodes respond too. Their clients follow them to the target, and must stay connected.
    let own_id = source.jetstream.connection().server_info().server_id;
    let own = ServerSelection::One(own_id.clone());
    let own = ask_servers::<ServerStats>(system, ServerRequest::Statsz, &NoOptions {}, &own, Some(1)).await?;
    let gateways = own.iter().flat_map(|it| &it.report).flat_map(|stats| &stats.topology.gateways).map(|it| &it.name);
    let clusters: BTreeSet<&String> = gateways.chain(&source.facts.cluster).collect();
    let mut clients = Vec::new();
    for answer in answers.iter().filter(|it| it.server.id == own_id || clusters.contains(&it.server.cluster)) {
        let listed = answer.report.iter().filter_map(|report| report["connections"].as_array()).flatten();
        let others = listed.filter(|it| it["kind"] == "Client" && it["name"] != CONNECTION_NAME);
        clients.extend(others.filter_map(|it| Some((&answer.server.id, it["cid"].as_u64()?))));
    }
    let kick = async |(server, cid): (&String, u64)| {
        Ok(order_server(system, &kick_request(server), &ConnectionRequest { cid }).await?)
    };
    Ok(for_all(clients, kick).await?.len())
}
