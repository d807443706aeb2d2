//! Spreads the leaders of streams over their servers.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_group::{ServerId, StreamId};

use super::Planner;
use crate::record::StreamRecord;

/// One leadership. Any number of replicas divides it.
const WHOLE: i64 = 60;

/// A leadership that is to be handed over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transfer {
    pub(crate) stream: StreamId,
    pub(crate) from: ServerId,
    pub(crate) to: ServerId,
}

impl Planner<'_> {
    /// Returns transfers that bring each server near its share of the leaderships of `account`, or of all accounts.
    pub(crate) fn balance(&mut self, account: Option<&str>) -> Vec<Transfer> {
        let table = self.table.clone();
        let mut surpluses: BTreeMap<ServerId, i64> = BTreeMap::new();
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
                *surpluses.entry(*server).or_default() -= WHOLE / candidates.len() as i64;
            }
            *surpluses.entry(leader).or_default() += WHOLE;
            groups.push((record, leader));
        }
        let mut transfers = Vec::new();
        for (record, from) in groups {
            let surplus = |server: &ServerId| surpluses.get(server).copied().unwrap_or(0);
            let to = candidates(record).into_iter().min_by_key(surplus);
            if let Some(to) = to.filter(|to| surplus(&from) > 0 && surplus(&from) - surplus(to) > WHOLE) {
                *surpluses.entry(from).or_default() -= WHOLE;
                *surpluses.entry(to).or_default() += WHOLE;
                self.add_step(record, &[from], &[to], "");
                transfers.push(Transfer { stream: record.id, from, to });
            }
        }
        transfers
    }
}
