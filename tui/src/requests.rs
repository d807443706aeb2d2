//! Performs previews and confirmed changes, one at a time.

use std::time::Duration;

use client::quantity::date;
use client::{JetStream, ReadMessage, ReadMethod, ReadOptions, ReadStart};
use jetstream_api::ClusterInfo;
use jetstream_api::request::MsgGetRequest;
use tokio::sync::mpsc;

use crate::logins::Logins;
use crate::state::steering::{Change, Instance, PREVIEW_MESSAGES, PreviewMessage, Request, Response, Target};

/// How long a step-down may take, and how often its result is queried.
const ELECTION_MAX: Duration = Duration::from_secs(10);
const ELECTION_POLL: Duration = Duration::from_millis(100);
/// No terminal shows more of a payload in one line.
const PAYLOAD_BYTES_MAX: usize = 512;

/// Responds to each request, until the dashboard ends.
pub(crate) async fn serve(logins: Logins, mut requests: mpsc::Receiver<Request>, responses: mpsc::Sender<Response>) {
    while let Some(request) = requests.recv().await {
        let response = match request {
            Request::Change(target, change) => {
                let outcome = perform(&logins, &target, change).await;
                Response::Changed(outcome.map_err(|reason| format!("{}: {reason}", target.title())))
            }
            Request::Preview(target) => {
                let messages = match logins.reader(&target).await {
                    Ok(jetstream) => preview(&jetstream, &target).await.map_err(|error| error.to_string()),
                    Err(reason) => Err(reason),
                };
                Response::Preview(target, messages)
            }
        };
        if responses.send(response).await.is_err() {
            return;
        }
    }
}

async fn perform(logins: &Logins, target: &Target, change: Change) -> Result<String, String> {
    if target.instance == Instance::Meta {
        let system =
            logins.system_in(&target.domain).ok_or("this needs a user of the system account in its cluster")?;
        system.step_down_meta(None).await.map_err(|error| error.to_string())?;
        return Ok("The meta leader has accepted the step-down".to_owned());
    }
    let jetstream = logins.operator(target).await?;
    let until = match change {
        Change::StepDown => return step_down(&jetstream, target).await,
        Change::Pause(span) => Some(clock::Clock::real().wall() + span),
        Change::Resume => None,
    };
    let consumer = target.consumer.as_deref().unwrap_or_default();
    let state =
        jetstream.pause_consumer(&target.stream.name, consumer, until).await.map_err(|error| error.to_string())?;
    match until {
        None => Ok(format!("Resumed {}", target.title())),
        Some(_) if state.paused => Ok(format!("Paused {} until {}", target.title(), date(until))),
        Some(_) => Err("the end of the pause has passed by the server's clock".to_owned()),
    }
}

async fn step_down(jetstream: &JetStream, target: &Target) -> Result<String, String> {
    let before = cluster(jetstream, target).await.map_err(|error| error.to_string())?;
    if before.replicas.is_empty() {
        return Err("it has only one replica".to_owned());
    }
    let requested = match &target.consumer {
        Some(consumer) => jetstream.step_down_consumer(&target.stream.name, consumer, None).await,
        None => jetstream.step_down_stream(&target.stream.name, None).await,
    };
    requested.map_err(|error| error.to_string())?;
    let elected = async {
        loop {
            tokio::time::sleep(ELECTION_POLL).await;
            // Requests fail during the election.
            let leader = cluster(jetstream, target).await.unwrap_or_default().leader;
            if !leader.is_empty() && leader != before.leader {
                return format!("{leader} now leads {}", target.title());
            }
        }
    };
    let elected = tokio::time::timeout(ELECTION_MAX, elected).await;
    elected.map_err(|_| format!("no other server leads it after {} s", ELECTION_MAX.as_secs()))
}

/// Returns the leader and the replicas of a stream or consumer.
pub(crate) async fn cluster(jetstream: &JetStream, target: &Target) -> Result<ClusterInfo, client::Error> {
    let cluster = match &target.consumer {
        Some(consumer) => jetstream.consumer(&target.stream.name, consumer).await?.cluster,
        None => jetstream.stream(&target.stream.name).await?.cluster,
    };
    Ok(cluster.unwrap_or_default())
}

/// Gets the messages at the end of a stream, or those after a consumer's ack floor. Gets change nothing, also in a work queue.
async fn preview(jetstream: &JetStream, target: &Target) -> Result<Vec<PreviewMessage>, client::Error> {
    let stream = target.stream.name.as_str();
    let count = u64::from(PREVIEW_MESSAGES);
    let (start, filters) = if let Some(consumer) = &target.consumer {
        let info = jetstream.consumer(stream, consumer).await?;
        (client::switches::finished_seq(&info).saturating_add(1), info.config.unwrap_or_default().filters().to_vec())
    } else {
        let state = jetstream.stream(stream).await?.state;
        let last = MsgGetRequest { last_by_subj: ">".to_owned(), ..MsgGetRequest::default() };
        let last = if state.messages > count { jetstream.message(stream, &last).await? } else { None };
        (last.map_or(0, |last| last.seq.saturating_sub(count)) + 1, Vec::new())
    };
    let options = ReadOptions { filters, start: ReadStart::Sequence(start), is_headers_only: false };
    let mut reader = jetstream.read_by(ReadMethod::Gets, stream, options).await?;
    let mut found = Vec::new();
    for _ in 0..count {
        let Some(ReadMessage { seq, time, subject, data, .. }) = reader.next_present().await? else { break };
        let text = String::from_utf8_lossy(&data[..data.len().min(PAYLOAD_BYTES_MAX)]).into_owned();
        found.push(PreviewMessage { seq, time, subject, bytes: data.len() as u64, text });
    }
    Ok(found)
}
