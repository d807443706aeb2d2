//! The bench: our server and Go's nats-server alternating on the same machine, in the same run.
//!
//! Every round starts a fresh server in an empty folder, prepares connections and subscriptions, and then reads the
//! server's CPU clock (user and system time of all threads) before the first measured byte and after the last. CPU
//! per message is the figure to hold on to: it depends far less than the rate on what else the machine does. The
//! two servers alternate, a ratio is taken for each round, and the report gives the medians.
//!
//! ```text
//! cargo run --release -p tests --bin bench                       all rows, 5 rounds, both servers
//! cargo run --release -p tests --bin bench -- --only '1to1.*' --rounds 3 --scale 0.2
//! cargo run --release -p tests --bin bench -- --sides go --json go.json
//! ```

mod churn;
mod connecting;
mod connection;
mod counter;
mod delivery;
mod distinct;
mod error;
mod js;
mod jwt;
mod linked;
mod manual;
mod measure;
mod memory;
mod mqtt;
mod paced;
mod publish;
mod receive;
mod report;
mod requests;
mod round;
mod scenario;
mod summary;
mod websocket;
mod wildcards;

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::builder::PossibleValuesParser;
use clap::{Parser, ValueEnum};
use support::{Implementation, ServerLogs, matches_pattern, raise_open_files_limit};

use crate::js::{JsWork, ReplicatedTask, Sync};
use crate::report::Report;
use crate::scenario::{Goal, Scenario, Work};
use crate::summary::{Pair, Rounds, Row, summarize};

/// Compares the CPU time, throughput, latency and memory of nats-rs with those of nats-server.
#[derive(Parser)]
#[command(name = "bench")]
struct Arguments {
    /// Rounds of each scenario and server.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
    rounds: u64,
    /// Only scenarios with these names, separated by commas; `*` stands for any text.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Fraction of the defined message counts; below 1 for quick looks.
    #[arg(long, default_value_t = 1.0)]
    scale: f64,
    /// Which servers take part.
    #[arg(long, value_enum, default_value_t = Sides::Both)]
    sides: Sides,
    /// Let each sync of nats-rs take so many milliseconds longer. It keeps only the JetStream loads with default settings, in which
    /// nats-server waits for no sync.
    #[arg(long, value_name = "MS", value_parser = clap::value_parser!(u64).range(1..=1000))]
    slow_syncs: Option<u64>,
    /// Also write every figure as JSON (`-` for the standard output, in place of the table).
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Also write the table of ratios as Markdown (`-` for the standard output, in place of the table).
    #[arg(long, value_name = "FILE")]
    markdown: Option<PathBuf>,
    /// Run the scenarios of these parts of the manual, and write their figures. `performance` is docs/topics/performance.md and the
    /// README; the others are sections of tests/bench/README.md. Without a name: `performance` and `latency`.
    #[arg(long, value_name = "PART", num_args = 0.., conflicts_with_all = ["only", "sides", "slow_syncs"])]
    #[arg(value_parser = PossibleValuesParser::new(manual::parts()), default_missing_values = ["performance", "latency"])]
    manual: Vec<String>,
    /// With --manual: run nothing, and take the figures from this output of --json.
    #[arg(long, value_name = "FILE", requires = "manual")]
    from: Option<PathBuf>,
    /// End with exit code 1 if a goal is missed.
    #[arg(long)]
    strict: bool,
    /// List the scenarios and do nothing.
    #[arg(long)]
    list: bool,
}

/// Which servers take part.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Sides {
    /// Ours and Go's, alternating.
    Both,
    /// Ours alone.
    Ours,
    /// Go's alone.
    Go,
}

impl Sides {
    fn implementations(self) -> &'static [Implementation] {
        match self {
            Self::Both => &[Implementation::NatsRs, Implementation::NatsServer],
            Self::Ours => &[Implementation::NatsRs],
            Self::Go => &[Implementation::NatsServer],
        }
    }
}

fn main() -> ExitCode {
    match run(&Arguments::parse()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("bench: {error}");
            ExitCode::from(2)
        }
    }
}

fn run(arguments: &Arguments) -> Result<ExitCode, Box<dyn std::error::Error>> {
    if let Some(path) = &arguments.from {
        manual::write(&arguments.manual, &fs::read_to_string(path)?)?;
        return Ok(ExitCode::SUCCESS);
    }
    let is_for_manual = !arguments.manual.is_empty();
    let mut chosen = if is_for_manual { manual::scenarios(&arguments.manual) } else { scenario::all() };
    chosen.retain(|scenario| is_chosen(scenario.name, &arguments.only));
    if chosen.is_empty() {
        return Err("no scenario has such a name; see --list".into());
    }
    if let Some(millis) = arguments.slow_syncs {
        chosen.retain_mut(|scenario| slow_down(scenario, Duration::from_millis(millis)));
        if chosen.is_empty() {
            return Err("--slow-syncs needs a JetStream load with default settings, such as 'daily.*'".into());
        }
    }
    if arguments.list {
        for scenario in &chosen {
            writeln!(io::stdout(), "{:<16} {:?}", scenario.name, scenario.work)?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    if !(arguments.scale.is_finite() && arguments.scale > 0.0) {
        return Err("--scale must be a positive number".into());
    }
    for implementation in arguments.sides.implementations() {
        eprintln!("{implementation}: {}", implementation.program()?.display());
    }
    raise_open_files_limit()?;
    let setting = if is_for_manual { manual::setting()? } else { String::new() };
    let rows = chosen.into_iter().map(|scenario| measure_scenario(scenario, arguments)).collect();
    let report = Report { setting, ..Report::new(rows, arguments.rounds, arguments.scale) };
    write_report(&report, arguments)?;
    if is_for_manual {
        manual::write(&arguments.manual, &serde_json::to_string(&report)?)?;
    }
    let has_failed = !report.is_complete() || (arguments.strict && !report.is_passed());
    Ok(if has_failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

fn is_chosen(name: &str, only: &[String]) -> bool {
    only.is_empty() || only.iter().any(|pattern| matches_pattern(pattern, name))
}

/// Delays the syncs of a scenario, and drops its goals, which are for a fast disk. Returns false if that does not apply to it.
fn slow_down(scenario: &mut Scenario, delay: Duration) -> bool {
    let (Work::JetStream(JsWork { sync, .. }) | Work::Replicated(ReplicatedTask::Plain(sync, _))) = &mut scenario.work
    else {
        return false;
    };
    scenario.goal = Goal::default();
    matches!(std::mem::replace(sync, Sync::Slow(delay)), Sync::Defaults | Sync::Slow(_))
}

/// Runs all rounds of a scenario, the servers in turn.
fn measure_scenario(scenario: Scenario, arguments: &Arguments) -> Row {
    let logs = ServerLogs::collect(scenario.name);
    let (mut rounds, mut failures) = (Vec::new(), Vec::new());
    for number in 1..=arguments.rounds {
        let mut pair = Pair::default();
        for &implementation in arguments.sides.implementations() {
            let title = format!("{} {number}/{} {}", scenario.name, arguments.rounds, implementation.short_name());
            match round::run(implementation, &scenario, number, arguments.scale) {
                Ok(figures) => {
                    let (cpu, rate) = (figures.cpu_micros(), figures.rate());
                    let load = figures.other_load_cores;
                    eprintln!("{title}: {cpu:.3} µs CPU, {rate:.0}/s, other load {load:.2}");
                    figures.named.iter().for_each(|(name, value)| eprintln!("  {name}: {value:.3}"));
                    pair.set(implementation, figures);
                }
                Err(error) => {
                    eprintln!("{title}: {error}");
                    failures.push(format!("round {number}, {}: {error}", implementation.short_name()));
                }
            }
        }
        rounds.push(pair);
    }
    let row = summarize(Rounds { scenario, rounds, failures }, arguments.sides == Sides::Both);
    let has_missed_goal = arguments.strict && row.is_passed() == Some(false);
    if has_missed_goal || !row.failures.is_empty() {
        logs.keep();
    }
    row
}

fn write_report(report: &Report, arguments: &Arguments) -> Result<(), Box<dyn std::error::Error>> {
    let mut is_stdout_taken = false;
    let mut write = |path: &Path, text: String| -> io::Result<()> {
        if path == Path::new("-") {
            is_stdout_taken = true;
            return io::stdout().write_all(text.as_bytes());
        }
        fs::write(path, text)
    };
    if let Some(path) = &arguments.json {
        write(path, serde_json::to_string_pretty(report)? + "\n")?;
    }
    if let Some(path) = &arguments.markdown {
        write(path, report.markdown())?;
    }
    if !is_stdout_taken {
        io::stdout().write_all(report.text().as_bytes())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_are_consistent() {
        use clap::CommandFactory;
        Arguments::command().debug_assert();
        assert!(Arguments::parse_from(["bench"]).manual.is_empty());
        assert_eq!(Arguments::parse_from(["bench", "--manual"]).manual, ["performance", "latency"]);
        assert_eq!(Arguments::parse_from(["bench", "--manual", "keyed", "--from", "a.json"]).manual, ["keyed"]);
    }

    #[test]
    fn scenarios_are_chosen_by_pattern() {
        let only = ["1to1.*".to_owned(), "rr.1".to_owned()];
        assert!(is_chosen("1to1.128", &only) && is_chosen("rr.1", &only) && is_chosen("anything", &[]));
        assert!(!is_chosen("tls.1to1.128", &only) && !is_chosen("rr.50", &only));
    }

    #[test]
    fn slow_syncs_leave_out_the_loads_in_which_only_our_syncs_would_be_slow() {
        let mut all = scenario::all();
        all.retain_mut(|scenario| slow_down(scenario, Duration::from_millis(5)));
        let has = |name| all.iter().any(|scenario| scenario.name == name);
        assert!(has("daily.pub50") && has("slow.r3.pub1") && !has("js.sync.always") && !has("rr.1"));
    }
}
