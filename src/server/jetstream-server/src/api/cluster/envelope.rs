//! [`Envelope`]: what servers add to a request that they relay or hold.

use jetstream_api::advisory::Client;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, SystemVerb};
use jetstream_node::RequestState;
pub(in crate::api) use jetstream_node::Stage;
use serde::{Deserialize, Serialize};
use server_core::{Arrival, ConnectionKind, InternalDelivery, InternalMessage};

use super::leafnodes::Entrance;
use crate::api::audit::{describe_client, is_audited};
use crate::api::for_account::request_of;
use crate::context::JetStreamContext;

/// The header that holds the envelope. The first server replaces what a client has written there.
const HEADER: &str = "Nats-Relay";

/// The state of a request between servers.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(in crate::api) struct Envelope {
    /// Who has sent it, if an advisory or the log may need that.
    pub(in crate::api) client: Client,
    /// The cluster of the first server.
    pub(in crate::api) cluster: String,
    /// The server of that cluster that has sent it to the first one, and awaits the response. Release 0.7.0 names none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(in crate::api) requester: String,
    #[serde(flatten)]
    pub(in crate::api) state: RequestState,
    /// In a leader's copy of a pull request that it has taken, the reply subject. The copy itself has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(in crate::api) waiting: String,
    /// Set once the request has crossed a leafnode connection, or a pull request a gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::api) entrance: Option<Entrance>,
}

impl Envelope {
    /// The envelope that another server has added.
    pub(in crate::api) fn read(message: &InternalDelivery<'_>) -> Option<Self> {
        let text = store::header_value(message.headers, HEADER).filter(|_| message.arrival == Arrival::Relayed)?;
        serde_json::from_slice(text).ok()
    }

    /// Whether a request has the header, whoever has written it.
    pub(in crate::api) fn is_in(message: &InternalDelivery<'_>) -> bool {
        store::header_value(message.headers, HEADER).is_some()
    }

    /// The envelope of a request, which is a new one on the first server.
    pub(in crate::api) fn of(context: &JetStreamContext, message: &InternalDelivery<'_>) -> Self {
        Self::read(message).unwrap_or_else(|| {
            let (_, request) = request_of(context, message);
            let is_durable = || memchr::memmem::find(message.payload, b"durable_name").is_some();
            let is_recorded = matches!(request, Some(ApiRequest::ConsumerCreate(_))) && is_durable();
            let client = (is_recorded || request.is_some_and(names_its_client) || is_audited(message.account))
                .then(|| describe_client(context, message));
            Self {
                client: client.flatten(),
                cluster: context.published.view().info.cluster.clone(),
                requester: requester(message).unwrap_or_default(),
                ..Self::default()
            }
        })
    }

    /// Whether the interest of the [requester](Self::requester) in the response is still on its way to this server.
    pub(super) fn lacks_requester(&self, context: &JetStreamContext, request: &InternalDelivery<'_>) -> bool {
        let info = &context.published.view().info;
        let has_route =
            !self.requester.is_empty() && self.cluster == info.cluster && self.requester != info.server_name;
        has_route && request.account.interest.find_route(request.reply, |it| it.traits.name == self.requester).is_none()
    }

    /// A copy of a request that names no [requester](Self::requester), if it names one.
    pub(super) fn without_requester(request: &InternalDelivery<'_>) -> Option<InternalMessage> {
        let envelope = Self::read(request).filter(|it| !it.requester.is_empty())?;
        Some(Self { requester: String::new(), ..envelope }.around(request))
    }

    /// A leader's copy of a pull request, see [`Self::waiting`].
    pub(super) fn copy_of_pull(request: &InternalDelivery<'_>) -> InternalMessage {
        let envelope = Self { waiting: String::from_utf8_lossy(request.reply).into_owned(), ..Self::default() };
        envelope.around(&InternalDelivery { reply: b"", headers: b"", ..*request })
    }

    /// A copy of the request with this envelope.
    pub(in crate::api) fn around(&self, message: &InternalDelivery<'_>) -> InternalMessage {
        let text = serde_json::to_vec(self).expect("texts and numbers can always be written");
        let headers = protocol::set_header(message.headers, HEADER, &text);
        InternalDelivery { headers: &headers, arrival: Arrival::Relayed, ..*message }.to_message()
    }
}

/// Returns the server on whose route a request has arrived, if that wants the response. Its interest precedes it on that route.
fn requester(request: &InternalDelivery<'_>) -> Option<String> {
    let route = request.from.filter(|from| from.kind == ConnectionKind::Route && !request.reply.is_empty())?;
    request.account.interest.find_route(request.reply, |peer| peer.connection.id == route.id)
}

/// Whether the log or an advisory says who has sent such a request.
fn names_its_client(request: ApiRequest<'_>) -> bool {
    use StreamVerb::{
        CancelMove, Create, Delete, PeerEvacuate, PeerRemove, Purge, Restore, Snapshot, Undelete, Update,
    };
    matches!(
        request,
        ApiRequest::Stream(Snapshot | Restore | Delete | Undelete | Purge, _)
            | ApiRequest::Stream(Create | Update | PeerRemove | PeerEvacuate | CancelMove, _)
            | ApiRequest::Consumer(ConsumerVerb::Delete | ConsumerVerb::Pause | ConsumerVerb::Reset, ..)
            | ApiRequest::AccountStreamMove(..)
            | ApiRequest::AccountStreamCancelMove(..)
            | ApiRequest::AccountPurge(_)
            | ApiRequest::System(SystemVerb::Orphan(_))
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_an_envelope_stay() {
        let stages = [
            r#""New""#,
            r#""ChecksConsumers""#,
            r#""Checked""#,
            r#"{"Done":{"is_changed":true}}"#,
            r#"{"Deleted":{"stream":1,"leader":2}}"#,
            r#"{"Restoring":{"server":2}}"#,
            r#""Overdue""#,
        ];
        for stage in stages {
            let text =
                format!(r#"{{"client":null,"cluster":"C","stage":{stage},"held":{{"secs":1,"nanos":2}},"hops":3}}"#);
            let envelope: Envelope = serde_json::from_str(&text).expect("it is known");
            assert_eq!(serde_json::to_string(&envelope).expect("it is JSON"), text);
        }
        let text = r#"{"client":null,"cluster":"C","stage":"New","held":{"secs":0,"nanos":0},"hops":0,"deleting":[18446744073709551615,-1],"stored_bytes":5,"reserved":6,"waiting":"r"}"#;
        let envelope: Envelope = serde_json::from_str(text).expect("it is known");
        assert_eq!(serde_json::to_string(&envelope).expect("it is JSON"), text);
    }

    #[test]
    fn the_bytes_of_an_envelope_from_a_leafnode_stay() {
        let text = r#"{"client":null,"cluster":"C","stage":"New","held":{"secs":0,"nanos":0},"hops":0,"entrance":{"server":2,"is_cut_off":true}}"#;
        let envelope: Envelope = serde_json::from_str(text).expect("it is known");
        assert_eq!((HEADER, serde_json::to_string(&envelope).expect("it is JSON").as_str()), ("Nats-Relay", text));
    }
}
