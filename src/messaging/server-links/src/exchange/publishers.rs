//! The accounts that a peer sends messages in, each with its match cache.

use std::sync::Arc;

use account::AccountName;
use clock::Moment;
use hashbrown::HashMap;
use protocol::PeerMessage;
use server_core::{AccountDirectory, AccountState, Batch, PeerContext, PeerPublisher, PublishDenied};

/// Accounts that keep their cache; one more empties the table.
const ACCOUNTS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(crate) struct Publishers {
    /// That of the last message.
    current: Option<Box<PeerPublisher>>,
    others: HashMap<AccountName, Box<PeerPublisher>>,
}

impl Publishers {
    /// Publishes a message in `bound`, or else in the account that it names. It is dropped if that is unknown, and cannot be
    /// loaded.
    #[inline]
    pub(crate) fn publish(
        &mut self,
        batch: &mut Batch,
        context: &PeerContext<'_>,
        bound: Option<&Arc<AccountState>>,
        directory: &AccountDirectory,
        message: &PeerMessage<'_>,
        end: usize,
    ) -> Result<(), PublishDenied> {
        if !self
            .current
            .as_ref()
            .is_some_and(|current| bound.is_some() || current.account().name.as_str().as_bytes() == &**message.account)
        {
            self.switch(batch, context, bound, directory, message.account);
        }
        self.current.as_mut().map_or(Ok(()), |current| current.publish(batch, context, message, end))
    }

    /// See [`PeerPublisher::finish`].
    pub(crate) fn finish(&mut self, batch: &mut Batch, context: &PeerContext<'_>) {
        if let Some(current) = &mut self.current {
            current.finish(batch, context);
        }
    }

    /// When [`Self::handle_deadline`] is due. Only a leafnode connection has one, and it has a single account.
    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        self.current.as_ref()?.next_deadline()
    }

    pub(crate) fn handle_deadline(&mut self, now: Moment) {
        if let Some(current) = &mut self.current {
            current.handle_deadline(now);
        }
    }

    /// Drops the caches, which depend on the view and keep closed connections alive.
    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }

    fn switch(
        &mut self,
        batch: &mut Batch,
        context: &PeerContext<'_>,
        bound: Option<&Arc<AccountState>>,
        directory: &AccountDirectory,
        name: &[u8],
    ) {
        self.finish(batch, context);
        if self.others.len() >= ACCOUNTS_MAX {
            self.others.clear();
        }
        self.others.extend(self.current.take().map(|last| (last.account().name.clone(), last)));
        let name = std::str::from_utf8(name).unwrap_or_default();
        self.current = self.others.remove(name).or_else(|| {
            let known = bound.or_else(|| Some(&context.view.accounts.get(name)?.state));
            let account = known.cloned().or_else(|| directory.get_unloaded(name))?;
            Some(Box::new(PeerPublisher::new(account, context, batch.now.mono)))
        });
    }
}
