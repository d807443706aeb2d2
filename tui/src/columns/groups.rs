//! The columns of the Raft groups.

use std::cmp::Ordering;

use client::survey::RaftGroup;

use super::{Listed, Names};

type Column = super::Column<RaftGroup>;

impl Listed for RaftGroup {
    const COLUMNS: &'static [Column] = &[
        Column::computed("REPLICATES", 0, |_, group| group.asset())
            .sorts_by("name", Self::break_tie)
            .filters_as(&["name"])
            .searched(),
        Column::text("ACCOUNT", 3, |group| &group.account).filters_as(&["account"]).searched(),
        Column::text("GROUP", 5, |group| &group.group).filters_as(&["group"]).searched(),
        Column::text("LEADER", 0, |group| &group.leader)
            .shown_as(|_, group| if group.leader.is_empty() { "none" } else { &group.leader }.to_owned())
            .sorts_as("leader")
            .filters_as(&["leader"]),
        Column::count("TERM", 2, |group| group.term).sorts_as("term").filters_as(&["term"]),
        Column::count("COMMITTED", 1, |group| group.committed).sorts_as("committed"),
        Column::count("APPLIED", 6, |group| group.applied),
        Column::count("LOG", 4, |group| group.log_entries).sorts_as("log").filters_as(&["log"]),
        Column::count("LAG", 0, Self::lag).sorts_as("lag").filters_as(&["lag"]),
        Column::computed("MEMBERS", 1, |_, group| group.marked_members()).filters_as(&["server"]).searched(),
    ];

    const NAMES: Names = Names {
        orders: &["name", "leader", "term", "committed", "log", "lag"],
        texts: &["name", "group", "account", "leader", "server"],
        numbers: &["term", "log", "lag"],
    };

    /// A sample is ordered by name already, with the meta group first.
    fn break_tie(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}
