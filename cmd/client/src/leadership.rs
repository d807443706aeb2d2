//! Who leads streams, consumers and JetStream itself, and which servers have copies.

use bytes::Bytes;
use jetstream_api::api_subjects::{ConsumerVerb, StreamVerb};
use jetstream_api::plan::{Plan, PlanRequest};
use jetstream_api::recovery::{
    MetaBootstrapped, MetaUpgradeRequest, MetaUpgraded, StreamHashRequest, StreamHashed, StreamRescueRequest,
    StreamRescued,
};
use jetstream_api::request::{MetaRescueRequest, RemovePeerRequest, ServerRemoveRequest, StepDownRequest};
use jetstream_api::response::{
    ConsumerSteppedDown, MetaRescued, MetaSteppedDown, ResponseBody, ServerEvacuated, ServerRemoved,
    StreamMoveCancelled, StreamPeerEvacuated, StreamPeerRemoved, StreamSteppedDown, decode_response,
};
use jetstream_api::{Placement, json};

use crate::error::Error;
use crate::gather::{Patience, gather};
use crate::jetstream::{JetStream, consumer_name, stream_name};

/// Names the next leader; without a name, the leader chooses.
fn step_down_to(preferred: Option<&str>) -> StepDownRequest {
    let placement = |name: &str| Placement { preferred: name.to_owned(), ..Placement::default() };
    StepDownRequest { placement: preferred.map(placement) }
}

impl JetStream {
    /// Lets the leader of a stream step down, in favour of a server if one is named.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; a server without a cluster refuses.
    pub async fn step_down_stream(&self, stream: &str, preferred: Option<&str>) -> Result<(), Error> {
        let path = format!("{}.{}", StreamVerb::LeaderStepDown.as_str(), stream_name(stream)?);
        let StreamSteppedDown { success: _ } = self.ask(&path, &step_down_to(preferred)).await?;
        Ok(())
    }

    /// Lets the leader of a consumer step down, in favour of a server if one is named.
    pub async fn step_down_consumer(&self, stream: &str, consumer: &str, preferred: Option<&str>) -> Result<(), Error> {
        let verb = ConsumerVerb::LeaderStepDown.as_str();
        let path = format!("{verb}.{}.{}", stream_name(stream)?, consumer_name(consumer)?);
        let ConsumerSteppedDown { success: _ } = self.ask(&path, &step_down_to(preferred)).await?;
        Ok(())
    }

    /// Takes a server's copy of a stream away; another server gets one.
    pub async fn remove_stream_peer(&self, stream: &str, peer: &str) -> Result<(), Error> {
        let path = format!("{}.{}", StreamVerb::PeerRemove.as_str(), stream_name(stream)?);
        let StreamPeerRemoved { success: _ } = self.ask(&path, &RemovePeerRequest { peer: peer.to_owned() }).await?;
        Ok(())
    }

    /// Moves a server's replica of a stream to another server, which catches up before the old replica is removed.
    pub async fn evacuate_stream_peer(&self, stream: &str, peer: &str) -> Result<(), Error> {
        let path = format!("{}.{}", StreamVerb::PeerEvacuate.as_str(), stream_name(stream)?);
        let StreamPeerEvacuated { success: _ } = self.ask(&path, &RemovePeerRequest { peer: peer.to_owned() }).await?;
        Ok(())
    }

    /// Asks what removing or evacuating a server would do: to one stream or, in the system account, to all.
    ///
    /// Returns `None` on nats-server, which does not know the request.
    ///
    /// # Errors
    /// The error that the removal or the evacuation would get.
    pub async fn plan_removal(&self, stream: Option<&str>, request: &PlanRequest) -> Result<Option<Plan>, Error> {
        let path = match stream {
            _ if !self.is_nats_rs() => return Ok(None),
            Some(stream) => format!("{}.{}", StreamVerb::PeerPlan.as_str(), stream_name(stream)?),
            None => "SERVER.PLAN".to_owned(),
        };
        self.ask(&path, request).await.map(Some)
    }

    /// Cancels the change of a stream's replicas. The system account names the stream's account.
    ///
    /// # Errors
    /// As of [`JetStream::step_down_stream`]; no change is in progress.
    pub async fn cancel_stream_move(&self, account: Option<&str>, stream: &str) -> Result<(), Error> {
        let verb = StreamVerb::CancelMove.as_str();
        let stream = stream_name(stream)?;
        let path = account.map_or_else(|| format!("{verb}.{stream}"), |name| format!("ACCOUNT.{verb}.{name}.{stream}"));
        let StreamMoveCancelled { success: _ } = self.ask_plainly(&path).await?;
        Ok(())
    }

    /// Gives up the replicas that a stream without a quorum waits for; a dry run only names them.
    ///
    /// # Errors
    /// As of [`JetStream::step_down_stream`]; the stream has a quorum; nats-server does not know the request.
    pub async fn rescue_stream(&self, stream: &str, dry_run: bool) -> Result<StreamRescued, Error> {
        self.ask(&format!("STREAM.RESCUE.{}", stream_name(stream)?), &StreamRescueRequest { dry_run }).await
    }

    /// Lets one replica hash a page of its messages.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; nats-server does not know the request.
    pub async fn hash_replica(&self, stream: &str, request: &StreamHashRequest) -> Result<StreamHashed, Error> {
        self.ask(&format!("STREAM.HASH.{}", stream_name(stream)?), request).await
    }

    /// Lets the meta leader step down; only the system account may.
    ///
    /// # Errors
    /// [`Error::Api`] if no other server matches the placement, and as of [`JetStream::account_info`].
    pub async fn step_down_meta(&self, placement: Option<Placement>) -> Result<(), Error> {
        let MetaSteppedDown { success: _ } = self.ask("META.LEADER.STEPDOWN", &StepDownRequest { placement }).await?;
        Ok(())
    }

    /// Removes a server from the meta group; only the system account may.
    pub async fn remove_server(&self, server: &ServerRemoveRequest) -> Result<(), Error> {
        let ServerRemoved { success: _ } = self.ask("SERVER.REMOVE", server).await?;
        Ok(())
    }

    /// Moves all replicas off a server; only the system account may.
    pub async fn evacuate_server(&self, server: &ServerRemoveRequest) -> Result<(), Error> {
        let ServerEvacuated { success: _ } = self.ask("SERVER.EVACUATE", server).await?;
        Ok(())
    }

    /// Lets the remaining `servers` continue a meta group that has lost its quorum; only the system account may.
    ///
    /// # Errors
    /// The error of a server if none agrees.
    pub async fn rescue_meta(&self, servers: usize, quorum: u64) -> Result<(), Error> {
        let request = MetaRescueRequest { quorum_needed: i64::try_from(quorum).unwrap_or(i64::MAX) };
        self.ask_all::<MetaRescued>("META.RESCUE", json::encode(&request), servers).await
    }

    /// Lets `servers` bootstrap a cluster without the others in their routes; only the system account may.
    ///
    /// # Errors
    /// The error of a server if none agrees.
    pub async fn bootstrap_meta(&self, servers: usize) -> Result<(), Error> {
        self.ask_all::<MetaBootstrapped>("META.BEGIN", b"{}".to_vec(), servers).await
    }

    /// Raises the format level of the cluster; only the system account may.
    pub async fn upgrade_meta(&self, level: level::Level) -> Result<(), Error> {
        let MetaUpgraded { success: _ } =
            self.ask("META.UPGRADE", &MetaUpgradeRequest { level: level.0.into() }).await?;
        Ok(())
    }

    /// Sends a request to which each server responds. It succeeds if one agrees: the others may follow that one by then.
    async fn ask_all<A: ResponseBody>(&self, path: &str, body: Vec<u8>, servers: usize) -> Result<(), Error> {
        let subject = self.subject(path);
        let mut failure = self.unavailable();
        for (response, _) in
            gather(self.connection(), &subject, Bytes::from(body), Patience::for_answers(servers)).await?
        {
            failure = match decode_response::<A>(&response.payload) {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(error)) => Error::Api { error },
                Err(source) => Error::ApiAnswer { subject: subject.clone(), source },
            };
        }
        Err(failure)
    }
}
