//! `nats-rs server ok-to-stop`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use client::diagnosis::{Obstacle, ObstacleKind, RollCall, obstacles_to_stopping};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity::{counted, listed};
use cmd_base::system_account::{no_answer, system_error};
use serde::Serialize;

/// The time between two queries.
const INTERVAL: Duration = Duration::from_millis(200);
/// Under load, a follower is often behind for a moment. So a group is an obstacle only if it is one in this many queries in a row.
const QUERIES: usize = 3;
/// The time between two lines about what `--wait` waits for.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// The obstacles that people are shown.
const SHOWN_MAX: usize = 20;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Names of the servers that would stop together
    #[arg(value_name = "SERVER", required = true)]
    servers: Vec<String>,
    /// Accept that streams and consumers with one replica are offline meanwhile
    #[arg(long)]
    allow_single_replicas: bool,
    /// Wait until the servers can stop, at most an hour or DURATION
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "1h", value_parser = argument::duration)]
    wait: Option<Duration>,
}

#[derive(Debug, Serialize)]
struct Verdict<'a> {
    servers: &'a [String],
    ok: bool,
    /// Also those that `--allow-single-replicas` accepts.
    obstacles: Vec<Obstacle>,
    /// What would keep the servers from starting again. It does not change `ok`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

impl View for Verdict<'_> {
    fn view(&self) -> Vec<Block> {
        let servers = listed(self.servers);
        let mut text = match (self.ok, self.obstacles.is_empty()) {
            (true, true) => wrapped("", &format!("{servers} can stop: every group keeps its quorum.")),
            (true, false) => wrapped("", &format!("{servers} can stop, but these are offline meanwhile:")),
            (false, _) => wrapped("", &format!("{servers} cannot stop now:")),
        };
        for obstacle in self.obstacles.iter().take(SHOWN_MAX) {
            text += &wrapped("  - ", &format!("{}: {}", obstacle.group, obstacle.reason));
        }
        if self.obstacles.len() > SHOWN_MAX {
            text += &format!("  - and {} more; -o json lists all\n", self.obstacles.len() - SHOWN_MAX);
        }
        text.extend(self.warnings.iter().map(|warning| wrapped("Warning: ", warning)));
        vec![Block::Text(text)]
    }
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let start = Instant::now();
    let stopped: Vec<&str> = args.servers.iter().map(String::as_str).collect();
    let blocks = |obstacle: &Obstacle| obstacle.kind != ObstacleKind::OnlyReplica || !args.allow_single_replicas;
    let mut queries = 0;
    let mut shown_at: Option<Instant> = None;
    let mut lasting = BTreeSet::new();
    let (obstacles, warnings) = loop {
        let roll_call = RollCall::take(&connection, RollCall::PATIENCE).await.map_err(system_error)?;
        if roll_call.servers().next().is_none() {
            return Err(no_answer());
        }
        let observation = roll_call.observe_jetstream(&connection).await;
        if let Some(name) = stopped.iter().find(|name| !observation.knows(name)) {
            let error = CommandError::message(CommandErrorKind::NotFound, format!("no server named {name:?} is known"));
            let error = error.did_you_mean(name, roll_call.servers().map(|server| &server.name));
            return Err(error.hint_command("list the servers", ["server", "ls"]));
        }
        let mut obstacles = obstacles_to_stopping(&observation, &stopped);
        // What a missing report hides was not seen to be fine, so the count starts again.
        if obstacles.iter().any(|obstacle| obstacle.kind == ObstacleKind::Unread) {
            queries = 0;
        } else {
            obstacles.retain(|it| queries == 0 || !it.may_pass || lasting.contains(&it.group));
            queries += 1;
        }
        lasting = obstacles.iter().map(|obstacle| obstacle.group.clone()).collect();
        let is_final = queries >= QUERIES || obstacles.iter().any(|it| blocks(it) && !it.may_pass);
        if !obstacles.iter().any(blocks) || (is_final && args.wait.is_none_or(|wait| start.elapsed() >= wait)) {
            break (obstacles, roll_call.doubts_about_restart(&connection, &stopped).await);
        }
        if is_final {
            queries = 0;
            if let Some(first) = obstacles
                .iter()
                .find(|it| blocks(it))
                .filter(|_| shown_at.is_none_or(|at| at.elapsed() >= PROGRESS_INTERVAL))
            {
                let groups = counted(obstacles.iter().filter(|it| blocks(it)).count() as u64, "group");
                invocation.remark(&format!("Waiting for {groups}, such as {}: {}", first.group, first.reason));
                shown_at = Some(Instant::now());
            }
        }
        tokio::time::sleep(INTERVAL).await;
    };
    let count = obstacles.iter().filter(|obstacle| blocks(obstacle)).count();
    let hint = match obstacles.iter().all(|obstacle| obstacle.kind == ObstacleKind::OnlyReplica) {
        true => "give them more replicas, move them with 'nats-rs meta evacuate', or use --allow-single-replicas",
        false => "--wait waits for replicas that catch up; 'nats-rs doctor' shows what else is wrong",
    };
    invocation.output.show(&Verdict { servers: &args.servers, ok: count == 0, obstacles, warnings })?;
    if count == 0 {
        return Ok(());
    }
    let text = format!("{} would be unavailable", counted(count as u64, "group"));
    Err(CommandError::message(CommandErrorKind::Findings, text).hint(hint).of_ours())
}
