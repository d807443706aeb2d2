//! Asking the JetStream API, as a user of one account.

use client::JetStream;
use client::diagnosis::observe_account;
use client::survey::LedStream;
use clock::Clock;

use crate::conn::{AssetDepth, Sample};
use crate::error::Error;
use crate::state::assets::{Assets, Totals};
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
        let streams = if depth == AssetDepth::Consumers {
            observe_account(&self.jetstream).await?.streams().to_vec()
        } else {
            self.jetstream
                .streams("")
                .await?
                .items
                .into_iter()
                .map(|info| LedStream { info, ..LedStream::default() })
                .collect()
        };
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
        let mut assets = Assets { totals, ..Assets::default() };
        for stream in streams {
            let cluster = stream.info.cluster.clone().unwrap_or_default();
            let (account, account_name) = (self.id.clone().unwrap_or_default(), self.name.clone());
            let is_clustered = !cluster.name.is_empty();
            assets.add(LedStream { account, account_name, is_clustered, leader: cluster.leader, ..stream }, None);
        }
        let identity = Identity { name: self.name.clone(), now, has_jetstream: true, ..Identity::default() };
        let server = Server { identity, ..Server::default() };
        Ok(Sample { server, connections: Connections::default(), assets: Some(assets), at: clock.mono() })
    }
}
