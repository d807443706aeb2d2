//! `nats-rs meta step-down`.

use client::survey::PeerState;
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::plan::Plan;
use cmd_base::question::Question;
use cmd_base::system_account::Cluster;
use cmd_base::wait::{ELECTION_MAX, Progress, until};
use jetstream_api::Placement;
use monitor_api::{JszOptions, ServerInfo};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Preferred new leader
    #[arg(long, visible_alias = "preferred", value_name = "SERVER")]
    host: Option<String>,
    /// Choose a leader in this cluster
    #[arg(long, value_name = "CLUSTER")]
    cluster: Option<String>,
    /// Choose a leader that has all these tags
    #[arg(long, value_name = "TAG", value_parser = argument::words)]
    tags: Vec<argument::WordList>,
    #[command(flatten)]
    guard: Guard,
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut cluster = Cluster::survey(invocation, JszOptions::default()).await?;
    let meta = cluster.led_meta()?;
    let placement = Placement {
        cluster: args.cluster.clone().unwrap_or_default(),
        tags: argument::all_words(&args.tags),
        preferred: args.host.clone().unwrap_or_default(),
    };
    let is_candidate = |server: &&ServerInfo| {
        let allows = |wanted: &str, actual: &str| wanted.is_empty() || wanted == actual;
        meta.peer(&server.name).is_some_and(|peer| peer.state == PeerState::Current)
            && allows(&placement.preferred, &server.name)
            && allows(&placement.cluster, &server.cluster)
            && placement.tags.iter().all(|tag| server.tags.iter().any(|own| own.eq_ignore_ascii_case(tag)))
    };
    let servers = cluster.survey.servers().iter().map(|(server, _)| server);
    let candidates: Vec<&str> = servers.filter(is_candidate).map(|server| server.name.as_str()).collect();
    if candidates.is_empty() {
        let message = format!("{} leads the meta group, and no other current server matches", meta.leader);
        return Err(
            CommandError::message(CommandErrorKind::Failed, message).hint("list the servers with 'nats-rs meta peers'")
        );
    }
    let mut plan = Plan::default();
    plan.step(format!("{} transfers the leadership of the meta group to {}", meta.leader, candidates.join(" or ")));
    let mut sentence = "made the meta leader step down".to_owned();
    let mut leader = meta.leader.clone();
    if plan.is_approved(args.guard, Question::of_ours("Make the meta leader step down?"), invocation).await? {
        cluster.jetstream.step_down_meta(Some(placement).filter(|it| *it != Placement::default())).await?;
        leader = until(ELECTION_MAX, invocation, async || {
            cluster.refresh().await?;
            let now = cluster.led_meta()?.leader;
            Ok(if now == meta.leader { Progress::Waiting(format!("{now} still leads")) } else { Progress::Done(now) })
        })
        .await?;
        sentence += &format!("; {leader} leads now");
    }
    let change = ChangeReport::new("step_down", args.guard.is_dry(), sentence);
    plan.report(change.with("previous_leader", meta.leader).with("leader", leader), invocation)
}
