//! `nats-rs meta upgrade`: raises the format level of a cluster.

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, listed, require_nats_rs};
use cmd_base::system_account::Cluster;
use level::Upgrade;
use monitor_api::JszOptions;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    guard: Guard,
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let cluster = Cluster::survey(invocation, JszOptions::default()).await?;
    require_nats_rs(&cluster.jetstream, "raise the format level of a cluster")?;
    let meta = cluster.led_meta()?;
    let refuse = |message: String| CommandError::message(CommandErrorKind::Refused, message);
    let Some(levels) = &meta.levels else {
        return Err(refuse("the servers report no format level".to_owned()));
    };
    let from = levels.cluster;
    let mut plan = Plan::default();
    let (level, sentence) = match levels.upgrade() {
        blocked @ Upgrade::Blocked(..) => {
            let hint =
                "start these servers with the new build; remove those that are lost with 'nats-rs meta peer-remove'";
            return Err(refuse(blocked.to_string()).hint(hint));
        }
        Upgrade::Unneeded(level) => (level, format!("kept format level {level}, the highest that the servers support")),
        Upgrade::Possible(level) => {
            plan.step(format!("the format level rises from {from} to {level} on {}", listed(levels.servers.keys())));
            plan.warn(format!(
                "this cannot be undone: builds without level {level} can no longer join or open the stores"
            ));
            let offline = meta.names(true);
            if !offline.is_empty() {
                plan.warn(format!(
                    "offline, and must return with a build that supports level {level}: {}",
                    listed(offline)
                ));
            }
            if plan.is_approved(args.guard, &format!("Raise the format level to {level}?"), invocation).await? {
                cluster.jetstream.upgrade_meta(level).await?;
            }
            (level, format!("raised the format level to {level}"))
        }
    };
    let change = ChangeReport::new("upgrade", args.guard.is_dry(), sentence);
    plan.report(change.with("previous_format_level", from.0).with("format_level", level.0), invocation)
}
