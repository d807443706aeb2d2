//! Asking the JetStream API, as a user of one account.

use client::JetStream;
use client::survey::{LedConsumer, LedStream};
use clock::Clock;

use crate::conn::{AssetDepth, Sample};
use crate::error::Error;
use crate::state::assets::{Assets, Stream, StreamId, Totals};
use crate::state::connection::Connections;
use crate::state::server::{Identity, Server};

/// The streams and consumers of one account. Its user sees no servers, but can read messages.
#[derive(Clone)]
pub struct AccountSource {
    pub(crate) jetstream: JetStream,
    /// `None` if the user may not request it.
    pub(crate) id: Option<String>,
    /// Empty in that case.
    pub(crate) name: String,
}

impl std::fmt::Debug for AccountSource {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("AccountSource").field("name", &self.name).finish_non_exhaustive()
    }
}

impl AccountSource {
    /// Finds out which account a login belongs to.
    ///
    /// # Errors
    /// The server does not respond.
    pub async fn new(jetstream: JetStream) -> Result<Self, client::Error> {
        let user = jetstream.connection().user_info().await?;
        let id = user.as_ref().map(|user| user.account.clone());
        let name = user.map(|it| if it.account_name.is_empty() { it.account } else { it.account_name });
        Ok(Self { jetstream, id, name: name.unwrap_or_default() })
    }

    pub(crate) async fn sample(&self, depth: AssetDepth, clock: &Clock) -> Result<Sample, Error> {
        let account = self.jetstream.account_info().await?;
        let listed = self.jetstream.streams("").await?;
        let has_consumers = depth == AssetDepth::Consumers;
        let mut streams = Vec::new();
        let mut offline = listed.offline;
        for name in listed.missing {
            offline.entry(name).or_insert_with(|| "no leader responded".to_owned());
        }
        // nats-rs also lists those, with their configurations and no figures.
        for info in listed.items.into_iter().filter(|info| !offline.contains_key(&info.config.name)) {
            let mut consumers = Vec::new();
            // The diagnosis reports consumers that cannot be listed.
            if has_consumers
                && info.state.consumer_count > 0
                && let Ok(listed) = self.jetstream.consumers(&info.config.name).await
            {
                consumers.extend(listed.items.into_iter().map(|info| LedConsumer { is_led: true, info }));
            }
            streams.push(LedStream { info, consumers, ..LedStream::default() });
        }
        let states = || streams.iter().map(|stream| &stream.info.state);
        let totals = Totals {
            streams: account.streams,
            consumers: account.consumers,
            messages: states().map(|state| state.messages).fold(0, u64::saturating_add),
            bytes: states().map(|state| state.bytes).fold(0, u64::saturating_add),
            memory_bytes: account.memory,
            storage_bytes: account.storage,
            api_requests: account.api.total,
            api_errors: account.api.errors,
        };
        let now = streams.iter().filter_map(|stream| stream.info.ts).max().or_else(|| Some(clock.wall()));
        let mut assets = Assets { totals, consumers: has_consumers.then(Vec::new), ..Assets::default() };
        for stream in streams {
            let cluster = stream.info.cluster.clone().unwrap_or_default();
            let account = self.id.clone().unwrap_or_default();
            let account_name = self.name.clone();
            let is_clustered = !cluster.name.is_empty();
            assets.add(LedStream { account, account_name, is_clustered, leader: cluster.leader, ..stream }, None);
        }
        for (name, reason) in offline {
            let id = StreamId { account: self.name.clone(), name, account_id: self.id.clone().unwrap_or_default() };
            assets.streams.push(Stream::offline(id, reason));
        }
        let identity = Identity { name: self.name.clone(), now, has_jetstream: true, ..Identity::default() };
        let server = Server { identity, ..Server::default() };
        Ok(Sample { server, connections: Connections::default(), assets: Some(assets), at: clock.mono() })
    }
}
