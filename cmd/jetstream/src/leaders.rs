//! Moving the leaders of streams and consumers: one of them, or as many as an even spread needs.

use std::collections::BTreeMap;

use client::JetStream;
use client::survey::PeerState;
use cmd_base::account_flag::{AccountFlag, with_account};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity;
use cmd_base::question::Question;
use cmd_base::shell;
use cmd_base::wait::{ELECTION_MAX, Progress, until};
use jetstream_api::ClusterInfo;
use serde_json::json;

/// A stream or a consumer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Asset<'a> {
    pub(crate) stream: &'a str,
    /// The name of the consumer, if it is one.
    pub(crate) consumer: Option<&'a str>,
}

impl Asset<'_> {
    fn title(self) -> String {
        match self.consumer {
            Some(consumer) => format!("the consumer {consumer} of the stream {}", self.stream),
            None => format!("the stream {}", self.stream),
        }
    }

    async fn cluster(self, jetstream: &JetStream) -> Result<ClusterInfo, CommandError> {
        let cluster = match self.consumer {
            Some(consumer) => jetstream.consumer(self.stream, consumer).await?.cluster,
            None => jetstream.stream(self.stream).await?.cluster,
        };
        Ok(cluster.unwrap_or_default())
    }

    /// Lets the leader step down, and returns the name of its successor.
    async fn step_down(
        self,
        leader: &str,
        preferred: Option<&str>,
        jetstream: &JetStream,
        invocation: &Invocation,
    ) -> Result<String, CommandError> {
        match self.consumer {
            Some(consumer) => jetstream.step_down_consumer(self.stream, consumer, preferred).await?,
            None => jetstream.step_down_stream(self.stream, preferred).await?,
        }
        until(ELECTION_MAX, invocation, async || {
            Ok(match self.cluster(jetstream).await?.leader {
                now if now.is_empty() => Progress::Waiting("there is no leader".to_owned()),
                now if now == leader => Progress::Waiting(format!("{now} still leads")),
                now => Progress::Done(now),
            })
        })
        .await
    }
}

/// Runs `stream cluster step-down` and `consumer cluster step-down`.
pub(crate) async fn step_down(
    asset: Asset<'_>,
    preferred: Option<&str>,
    guard: Guard,
    account: &AccountFlag,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let jetstream = account.jetstream_to_change(invocation).await?;
    let title = asset.title();
    let cluster = asset.cluster(&jetstream).await?;
    jetstream.check_is_cluster()?;
    let candidates: Vec<&str> = successors(&cluster).filter(|name| preferred.is_none_or(|it| it == *name)).collect();
    if candidates.is_empty() {
        let message = match preferred {
            Some(name) if name == cluster.leader => format!("{name} already leads {title}"),
            Some(name) => format!("{name} has no current replica of {title}"),
            None => format!("{title} has no other current replica"),
        };
        let error = CommandError::message(cmd_base::error::CommandErrorKind::Failed, message);
        let info = shell::Command::new(["stream", "info"]).name(asset.stream);
        return Err(error.hint_command("show the replicas", with_account(info, &jetstream)));
    }
    let mut plan = Plan::default();
    plan.step(format!("{} transfers the leadership of {title} to {}", cluster.leader, candidates.join(" or ")));
    if asset.consumer.is_some() && shares_group(&jetstream, asset.stream, &cluster).await? {
        plan.warn("the stream and all its consumers have one leader, and move together");
    }
    let question = Question::of_ours(format!("Make the leader of {title} step down?"));
    let mut sentence = format!("made the leader of {title} step down");
    let mut leader = cluster.leader.clone();
    if plan.is_approved(guard, question, invocation).await? {
        leader = asset.step_down(&cluster.leader, preferred, &jetstream, invocation).await?;
        sentence += &format!("; {leader} leads now");
    }
    let mut change = ChangeReport::new("step_down", guard.is_dry(), sentence).with("stream", asset.stream);
    if let Some(consumer) = asset.consumer {
        change = change.with("consumer", consumer);
    }
    plan.report(change.with("previous_leader", cluster.leader.as_str()).with("leader", leader), invocation)
}

/// Whether a consumer is replicated by the group of its stream, as in nats-rs.
async fn shares_group(jetstream: &JetStream, stream: &str, consumer: &ClusterInfo) -> Result<bool, CommandError> {
    let stream = Asset { stream, consumer: None }.cluster(jetstream).await?;
    Ok(!stream.raft_group.is_empty() && stream.raft_group == consumer.raft_group)
}

fn successors(cluster: &ClusterInfo) -> impl Iterator<Item = &str> {
    cluster.replicas.iter().filter(|peer| PeerState::of(peer).is_current()).map(|peer| peer.name.as_str())
}

/// Spreads the leaders of streams, or of the consumers of one stream, evenly over their servers.
///
/// # Errors
/// `Partial` if only some of the leaders could be moved.
pub(crate) async fn balance(
    assets: &[(Asset<'_>, ClusterInfo)],
    guard: Guard,
    jetstream: &JetStream,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    jetstream.check_is_cluster()?;
    let mut plan = Plan::default();
    let mut moves = even_out(&assets.iter().map(|(_, cluster)| cluster).collect::<Vec<_>>());
    let mut unmoved = "the leaders are already spread evenly";
    if let Some((asset, cluster)) =
        assets.iter().find(|(asset, it)| asset.consumer.is_some() && !it.replicas.is_empty())
        && shares_group(jetstream, asset.stream, cluster).await?
    {
        moves.clear();
        unmoved = "consumers are led by the leader of their stream; 'nats-rs stream cluster balance' spreads those";
    }
    let moves: Vec<_> = moves.into_iter().filter_map(|(index, to)| Some((assets.get(index)?, to))).collect();
    if moves.is_empty() {
        let change = ChangeReport::new("balance", guard.is_dry(), format!("moved no leader: {unmoved}"));
        return plan.report(change.with("moves", json!([])), invocation);
    }
    for ((asset, cluster), to) in &moves {
        plan.step(format!("{} transfers the leadership of {} to {to}", cluster.leader, asset.title()));
    }
    let question = Question::of_ours(format!("Move {}?", quantity::counted(moves.len() as u64, "leader")));
    let is_approved = plan.is_approved(guard, question, invocation).await?;
    let mut moved = Vec::new();
    let mut failures = Vec::new();
    let mut failed = Vec::new();
    for ((asset, cluster), to) in &moves {
        let from = cluster.leader.as_str();
        let result = if is_approved {
            asset.step_down(from, Some(to), jetstream, invocation).await
        } else {
            Ok((*to).to_owned())
        };
        match result {
            Ok(to) => moved.push(json!({"stream": asset.stream, "consumer": asset.consumer, "from": from, "to": to})),
            Err(error) => {
                failed.push(format!("{} ({})", asset.title(), error.summary()));
                failures.push(error);
            }
        }
    }
    if !failed.is_empty() {
        invocation.remark(&format!("not moved: {}", listed(failed)));
    }
    let sentence = format!("moved {}", quantity::counted(moved.len() as u64, "leader"));
    plan.report(ChangeReport::new("balance", guard.is_dry(), sentence).with("moves", moved), invocation)?;
    CommandError::of_many(failures, moves.len(), "no leader was moved", "leaders were not moved")
}

/// Returns the groups whose leader should change, by their index, with the new leader.
///
/// A leader moves to a current replica whose server leads at least two groups less, until no such pair is left.
fn even_out<'a>(groups: &[&'a ClusterInfo]) -> Vec<(usize, &'a str)> {
    let mut leaders: Vec<&str> = groups.iter().map(|group| group.leader.as_str()).collect();
    let mut led: BTreeMap<&str, usize> = BTreeMap::new();
    for leader in &leaders {
        *led.entry(leader).or_default() += 1;
    }
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for (group, leader) in groups.iter().zip(&mut leaders).filter(|(group, _)| !group.leader.is_empty()) {
            let count = |server: &str| led.get(server).copied().unwrap_or(0);
            let best = successors(group).chain([group.leader.as_str()]).min_by_key(|server| count(server));
            if let Some(best) = best.filter(|best| count(best) + 2 <= count(leader)) {
                *led.entry(leader).or_default() -= 1;
                *led.entry(best).or_default() += 1;
                *leader = best;
                has_changed = true;
            }
        }
    }
    let changed = groups.iter().zip(leaders).enumerate().filter(|(_, (group, leader))| group.leader != *leader);
    changed.map(|(index, (_, leader))| (index, leader)).collect()
}

#[cfg(test)]
mod tests {
    use jetstream_api::PeerInfo;

    use super::*;

    /// A group whose members are letters: the leader first, and those that lag in upper case.
    fn group(members: &str) -> ClusterInfo {
        let peer = |name: char| PeerInfo {
            name: name.to_lowercase().to_string(),
            current: name.is_lowercase(),
            ..PeerInfo::default()
        };
        let replicas = members.chars().skip(1).map(peer).collect();
        ClusterInfo { leader: members.chars().take(1).collect(), replicas, ..ClusterInfo::default() }
    }

    fn new_leaders(groups: &[&str]) -> String {
        let groups: Vec<ClusterInfo> = groups.iter().map(|members| group(members)).collect();
        even_out(&groups.iter().collect::<Vec<_>>()).into_iter().map(|(_, leader)| leader).collect()
    }

    #[test]
    fn only_the_surplus_moves_and_only_to_current_replicas() {
        assert_eq!(new_leaders(&["abc"; 6]), "bcbc");
        assert_eq!(new_leaders(&["abc", "abc", "bac", "cab"]), "");
        assert_eq!(new_leaders(&["abC"; 4]), "bb");
        assert_eq!(new_leaders(&["a", "a", "a", "abc", ""]), "b");
    }
}
