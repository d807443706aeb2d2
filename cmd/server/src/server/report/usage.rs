//! `nats-rs server report cpu` and `mem`: a bar for each server.

use std::collections::BTreeMap;

use client::{ServerRow, ServerSource, server_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use cmd_base::system_account::{no_answer, system_error};
use monitor_api::NoOptions;
use monitor_api::server_subject::ServerRequest;
use serde::Serialize;
use serde_json::Value;

use super::ReportArgs;

/// The longest bar.
const BAR_COLUMNS: f64 = 40.0;

/// Arguments of the commands.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

/// What is reported on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Resource {
    Cpu,
    Memory,
}

/// The use of one server. Both values are always told; the report differs in its order and its bars.
#[derive(Debug, Serialize)]
struct Usage {
    server: String,
    server_id: String,
    cluster: String,
    /// Percent of one core.
    cpu: f64,
    cores: u32,
    /// Bytes.
    mem: u64,
}

pub(super) async fn run(
    args: &Args,
    resource: Resource,
    source: &ServerSource,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Statsz, &NoOptions {}, &servers, None).await;
    let mut rows: Vec<Usage> = server_rows(answers.map_err(system_error)?).into_iter().map(usage).collect();
    if rows.is_empty() {
        return Err(no_answer());
    }
    rows.sort_by(|a, b| resource.value(b).total_cmp(&resource.value(a)));
    args.common.arrange(&mut rows, usize::MAX);
    let by_name =
        || -> BTreeMap<&str, Value> { rows.iter().map(|row| (row.server.as_str(), resource.number(row))).collect() };
    let view = |rows: &[_]| view(rows, resource);
    Ok(invocation.output.show_list_as(&rows, view, by_name)?)
}

fn usage(row: ServerRow) -> Usage {
    Usage {
        server: row.server.name,
        server_id: row.server.id,
        cluster: row.server.cluster,
        cpu: row.statsz.usage.cpu_percent,
        cores: row.statsz.usage.cores,
        mem: row.statsz.usage.memory_bytes,
    }
}

impl Resource {
    #[allow(clippy::cast_precision_loss, reason = "compared and drawn only")]
    fn value(self, usage: &Usage) -> f64 {
        match self {
            Self::Cpu => usage.cpu,
            Self::Memory => usage.mem as f64,
        }
    }

    /// The value as JSON, memory as a whole number.
    fn number(self, usage: &Usage) -> Value {
        match self {
            Self::Cpu => usage.cpu.into(),
            Self::Memory => usage.mem.into(),
        }
    }

    fn text(self, usage: &Usage) -> String {
        match self {
            Self::Cpu => format!("{:.1}%", usage.cpu),
            Self::Memory => quantity::bytes(usage.mem),
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::Cpu => "CPU Usage",
            Self::Memory => "Memory Usage",
        }
    }
}

fn view(rows: &[Usage], resource: Resource) -> Vec<Block> {
    let max = rows.iter().map(|row| resource.value(row)).fold(0.0, f64::max);
    let table = Columns::of(rows)
        .text("Server", |row| &row.server)
        .text("Cluster", |row| &row.cluster)
        .number("Usage", |row| resource.text(row))
        .text("", |row| bar(if max > 0.0 { resource.value(row) / max } else { 0.0 }))
        .titled(resource.title());
    vec![table]
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a share lies between 0 and 1")]
fn bar(share: f64) -> String {
    "■".repeat((share.clamp(0.0, 1.0) * BAR_COLUMNS).round() as usize)
}
