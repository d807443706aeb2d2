//! Spreads the leaders of streams over their servers.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_group::{ServerId, StreamId};

use super::Planner;
use crate::record::StreamRecord;

/// One leadership. Any number of replicas divides it.
const WHOLE: i64 = 60;

/// A server is relieved without a request only if it leads a fifth more than its share, and at least this many more.
const SURPLUS_MIN: i64 = 4 * WHOLE;

/// A leadership that is to be handed over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    pub(crate) stream: StreamId,
    pub(crate) from: ServerId,
    pub(crate) to: ServerId,
}

#[derive(Clone, Copy, Default)]
struct Count {
    share: i64,
    surplus: i64,
}

impl Planner<'_> {
    /// Returns transfers that bring each server near its share of the leaderships of `account`, or of all accounts.
    ///
    /// Unless `is_requested`, only overloaded servers hand over. Only streams that `may_move` do.
    pub(crate) fn balance(
        &mut self,
        account: Option<&str>,
        is_requested: bool,
        may_move: impl Fn(StreamId) -> bool,
    ) -> Vec<Transfer> {
        let table = self.table.clone();
        let mut counts: BTreeMap<ServerId, Count> = BTreeMap::new();
        let mut groups: Vec<(&Arc<StreamRecord>, ServerId)> = Vec::new();
        let is_able = |server: &&ServerId| self.is_live(**server) && self.is_willing(**server);
        let able: Vec<_> = table.servers().map(|server| &server.id).filter(is_able).copied().collect();
        let candidates = |record: &StreamRecord| -> Vec<ServerId> {
            record.assignment.voters.iter().copied().filter(|server| able.contains(server)).collect()
        };
        for record in table.streams().filter(|it| !it.is_solo && account.is_none_or(|account| *it.account == *account))
        {
            let Some(leader) = self.leader_of(record).filter(|_| record.assignment.is_complete()) else { continue };
            let candidates = candidates(record);
            for server in &candidates {
                let (count, share) = (counts.entry(*server).or_default(), WHOLE / candidates.len() as i64);
                (count.share, count.surplus) = (count.share + share, count.surplus - share);
            }
            counts.entry(leader).or_default().surplus += WHOLE;
            groups.push((record, leader));
        }
        let is_overloaded = |count: &Count| is_requested || count.surplus > SURPLUS_MIN.max(count.share / 5);
        let givers: Vec<_> =
            counts.iter().filter(|(_, count)| is_overloaded(count)).map(|(server, _)| *server).collect();
        let mut transfers = Vec::new();
        for (record, from) in groups.into_iter().filter(|(record, from)| givers.contains(from) && may_move(record.id)) {
            let surplus = |server: &ServerId| counts.get(server).map_or(0, |count| count.surplus);
            let to = candidates(record).into_iter().min_by_key(surplus);
            if let Some(to) = to.filter(|to| surplus(&from) > 0 && surplus(&from) - surplus(to) > WHOLE) {
                counts.entry(from).or_default().surplus -= WHOLE;
                counts.entry(to).or_default().surplus += WHOLE;
                self.add_step(record, &[from], &[to], "");
                transfers.push(Transfer { stream: record.id, from, to });
            }
        }
        transfers
    }
}
