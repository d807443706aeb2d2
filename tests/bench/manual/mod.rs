//! The figures of the manual: which rows it shows, and how their results become the tables of `docs/topics/performance.md` and
//! `tests/bench/README.md`, and the chart of the main README.
//!
//! A page has its generated text between the lines `<!-- bench: NAME -->` and `<!-- bench: end -->`.

mod chart;
mod sections;
mod tables;

use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde::Deserialize;
use support::Implementation;

use self::sections::{SECTIONS, Section};
use crate::js::ReplicatedTask;
use crate::scenario::{self, Scenario, Work};

/// The part that consists of `docs/topics/performance.md` and the README.
const PERFORMANCE: &str = "performance";
const MEASUREMENTS: &str = "tests/bench/README.md";

/// A row of a table.
struct Load {
    scenario: &'static str,
    text: &'static str,
    is_in_chart: bool,
}

/// A table of rates.
struct Group {
    title: &'static str,
    loads: &'static [Load],
}

const fn load(scenario: &'static str, text: &'static str) -> Load {
    Load { scenario, text, is_in_chart: false }
}

const fn charted(scenario: &'static str, text: &'static str) -> Load {
    Load { scenario, text, is_in_chart: true }
}

const GROUPS: &[Group] = &[
    Group {
        title: "Core NATS",
        loads: &[
            charted("1to1.128", "1 publisher, 1 subscriber"),
            load("fan100.128", "1 publisher, 100 subscribers"),
            load("rr.1", "1 client that waits for each reply"),
            charted("rr.50", "50 clients that wait for each reply"),
        ],
    },
    Group {
        title: "JetStream on one server",
        loads: &[
            charted(ONE_PUBLISHER, "1 waiting publisher"),
            charted("daily.pub50", "50 waiting publishers, 1 stream"),
            load("daily.pub50.streams50", "50 waiting publishers, 50 streams"),
            charted("js.async256.safe.128", "1 publisher, 256 messages in flight"),
            load("daily.workers16", "16 workers that fetch 1 message"),
            charted("daily.pull100", "1 worker that fetches 100 messages"),
            load("daily.kv.put100", "key-value, 100 puts in flight"),
            load("daily.kv.get1", "key-value, 1 get at a time"),
        ],
    },
    Group {
        title: "JetStream with three replicas",
        loads: &[
            charted("daily.r3.pub1", "1 waiting publisher"),
            load("daily.r3.pub50", "50 waiting publishers, 1 stream"),
            charted("daily.r3.pub50.streams50", "50 waiting publishers, 50 streams"),
            charted("cl.r3.async256", "1 publisher, 256 messages in flight"),
        ],
    },
    Group {
        title: "If each sync takes 2 ms more",
        loads: &[
            load("slow.pub1", "1 waiting publisher"),
            load("slow.pub50", "50 waiting publishers, 1 stream"),
            load("slow.pub50.streams50", "50 waiting publishers, 50 streams"),
            load("slow.async256", "1 publisher, 256 messages in flight"),
            load("slow.r3.pub1", "three replicas, 1 waiting publisher"),
            load("slow.r3.pub50", "three replicas, 50 waiting publishers, 1 stream"),
            load("slow.r3.pub50.streams50", "three replicas, 50 waiting publishers, 50 streams"),
        ],
    },
    Group {
        title: "If neither server syncs",
        loads: &[
            load("js.sync.file", "1 waiting publisher"),
            load("js.sync50.file", "50 waiting publishers, 1 stream"),
            load("kv.get1", "key-value, 1 get at a time"),
            load("cl.r3.sync", "three replicas, 1 waiting publisher"),
        ],
    },
    Group {
        title: "One server, if nats-server syncs too",
        loads: &[
            load("js.sync.always", "1 waiting publisher"),
            load("js.sync50.always", "50 waiting publishers, 1 stream"),
        ],
    },
];

/// The rows of the README's limits: with a fast disk, with a slow one, and without syncs.
const WAITING: [(&str, [&str; 3]); 3] = [
    ("1", [ONE_PUBLISHER, "slow.pub1", "js.sync.file"]),
    ("50", ["daily.pub50", "slow.pub50", "js.sync50.file"]),
    ("1, with three replicas", ["daily.r3.pub1", "slow.r3.pub1", "cl.r3.sync"]),
];

/// A scenario that measures no single items shows the peak of its server.
const MEMORY: &[Load] = &[
    load(ONE_PUBLISHER, "a server with 1 stream and 1 waiting publisher"),
    load("daily.pub50.streams50", "a server with 50 streams and 50 waiting publishers"),
    load("daily.pull100", "a server whose worker fetches a backlog"),
    load("mem.conn2000", "an idle connection"),
    load("mem.sub1M", "a subscription"),
];

/// This row also measures the syncs of the disk alone.
const ONE_PUBLISHER: &str = "daily.pub1";
const FAILOVER: &str = "cl.failover";

/// The part of a report's JSON that the manual shows.
#[derive(Deserialize)]
struct Results {
    setting: String,
    rounds: u64,
    scale: f64,
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    name: String,
    ours: Option<Medians>,
    go: Option<Medians>,
    all: Vec<Round>,
}

#[derive(Deserialize)]
struct Round {
    ours: Option<NamedFigures>,
}

#[derive(Deserialize)]
struct NamedFigures {
    named: Vec<(String, f64)>,
}

#[derive(Clone, Copy, Deserialize)]
struct Medians {
    rate: f64,
    cpu_micros: f64,
    item_bytes: Option<f64>,
    rss_peak_bytes: f64,
    plain_rate: Option<f64>,
    /// p50, p99 and p99.9, in µs.
    latency: Option<[f64; 3]>,
}

#[derive(Clone, Copy)]
struct Comparison {
    ours: Medians,
    go: Medians,
}

impl Results {
    fn of(&self, scenario: &str) -> Result<Comparison, String> {
        match self.rows.iter().find(|row| row.name == scenario) {
            Some(&Row { ours: Some(ours), go: Some(go), .. }) => Ok(Comparison { ours, go }),
            _ => Err(format!("the results lack {scenario} for one of the servers")),
        }
    }

    /// Returns a named figure of nats-rs in each round.
    fn named(&self, scenario: &str, figure: &str) -> Vec<f64> {
        let rounds = self.rows.iter().filter(|row| row.name == scenario).flat_map(|row| &row.all);
        let figures = rounds.filter_map(|round| round.ours.as_ref()).flat_map(|ours| &ours.named);
        figures.filter(|(name, _)| name == figure).map(|(_, value)| *value).collect()
    }
}

fn names() -> impl Iterator<Item = &'static str> {
    GROUPS.iter().flat_map(|group| group.loads).chain(MEMORY).map(|load| load.scenario).chain([FAILOVER])
}

/// Returns the names of the parts that can be written separately.
pub fn parts() -> impl Iterator<Item = &'static str> {
    std::iter::once(PERFORMANCE).chain(SECTIONS.iter().map(|section| section.name))
}

fn sections_among(parts: &[String]) -> Vec<&'static Section> {
    SECTIONS.iter().filter(|section| parts.iter().any(|part| part == section.name)).collect()
}

/// Returns the scenarios of some parts of the manual.
pub fn scenarios(parts: &[String]) -> Vec<Scenario> {
    let has_performance = parts.iter().any(|part| part == PERFORMANCE);
    let sections = sections_among(parts);
    let mut chosen = scenario::all();
    chosen.retain(|scenario| {
        (has_performance && names().any(|name| name == scenario.name))
            || sections.iter().any(|section| section.has(scenario.name))
    });
    for scenario in &mut chosen {
        // At full size, this row alone would take longer than all others.
        if let Work::Replicated(ReplicatedTask::Failover { kills }) = &mut scenario.work {
            *kills = 10;
        }
    }
    chosen
}

/// Describes the two programs and this machine.
pub fn setting() -> Result<String, Box<dyn Error>> {
    let version = |implementation: Implementation| -> Result<String, Box<dyn Error>> {
        let output = Command::new(implementation.program()?).arg("--version").output()?;
        let text = String::from_utf8(output.stdout)?;
        let number = text.split_whitespace().nth(1).ok_or_else(|| format!("{implementation} prints no version"))?;
        Ok(number.trim_start_matches('v').to_owned())
    };
    let ours = version(Implementation::NatsRs)?;
    let go = version(Implementation::NatsServer)?;
    let cores = std::thread::available_parallelism()?;
    let processors = fs::read_to_string("/proc/cpuinfo")?;
    let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
    let model = model.map_or(std::env::consts::ARCH, |(_, model)| model);
    Ok(format!("nats-rs {ours} and nats-server {go} on {cores} cores ({model})"))
}

/// Writes the figures of a report into some parts of the manual in this checkout. If a row is missing, it changes nothing.
pub fn write(parts: &[String], json: &str) -> Result<(), Box<dyn Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let results: Results = serde_json::from_str(json)?;
    let mut changed = Vec::new();
    if parts.iter().any(|part| part == PERFORMANCE) {
        changed.extend(files(&root, &results)?);
    }
    if parts.iter().any(|part| part != PERFORMANCE) {
        changed.push((MEASUREMENTS, measurements(&root, parts, &results)?));
    }
    for (path, text) in changed {
        fs::write(root.join(path), text)?;
        eprintln!("wrote {path}");
    }
    Ok(())
}

fn files(root: &Path, results: &Results) -> Result<[(&'static str, String); 3], Box<dyn Error>> {
    let page = fs::read_to_string(root.join("docs/topics/performance.md"))?;
    let page = replace(&page, "results", &tables::results(results)?)?;
    let page = replace(&page, "losses", &tables::losses(results)?)?;
    let image =
        "![Throughput and CPU time of nats-rs and nats-server under several loads](docs/topics/performance.svg)\n";
    let readme = replace(&fs::read_to_string(root.join("README.md"))?, "chart", image)?;
    let readme = replace(&readme, "headline", &tables::headline(results)?)?;
    let readme = replace(&readme, "waiting", &tables::waiting(results)?)?;
    Ok([
        ("docs/topics/performance.md", page),
        ("docs/topics/performance.svg", chart::draw(results)?),
        ("README.md", readme),
    ])
}

fn measurements(root: &Path, parts: &[String], results: &Results) -> Result<String, Box<dyn Error>> {
    let mut page = fs::read_to_string(root.join(MEASUREMENTS))?;
    for section in sections_among(parts) {
        page = replace(&page, section.name, &section.text(results)?)?;
    }
    Ok(page)
}

fn replace(page: &str, name: &str, text: &str) -> Result<String, String> {
    let begin = format!("<!-- bench: {name} -->\n");
    let end = "<!-- bench: end -->";
    let (before, rest) = page.split_once(&begin).ok_or_else(|| format!("no page has the line {begin}"))?;
    let (_, after) = rest.split_once(end).ok_or_else(|| format!("the part {name} has no end"))?;
    Ok(format!("{before}{begin}\n{text}\n{end}{after}"))
}

/// Rounds to three digits, and separates thousands: `0.123`, `12.3`, `12,300`.
fn rounded(value: f64) -> String {
    if value < 99.95 {
        let decimals = [0.9995, 9.995, 99.95].into_iter().filter(|&limit| value < limit).count();
        return format!("{value:.decimals$}");
    }
    let unit = 10_f64.powf(value.log10().floor() - 2.0);
    let mut text = format!("{:.0}", (value / unit).round() * unit);
    for comma in (1..text.len()).rev().skip(2).step_by(3) {
        text.insert(comma, ',');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::js::BESIDE_ORDINARY;
    use crate::measure::{Figures, Latency, Memory};
    use crate::report::Report;
    use crate::summary::{Pair, Rounds, summarize};

    /// nats-rs has twice the rate and half the costs of nats-server, except with one publisher.
    fn results(parts: &[String]) -> Results {
        let figures = |cost: u32| Figures {
            messages: 12_345,
            cpu_seconds: f64::from(cost),
            wall_seconds: f64::from(cost),
            rss_peak_bytes: 1,
            memory: Some(Memory { before_bytes: 0, after_bytes: u64::from(cost) * 2_000, items: 1 }),
            plain_rate: Some(5_000.0),
            latency: Some(Latency { p50: 100.0, p99: 2e3, p999: 3e6 }),
            named: vec![(BESIDE_ORDINARY, 4.0)],
            ..Figures::default()
        };
        let row = |scenario: Scenario| {
            let ours = figures(if scenario.name == ONE_PUBLISHER { 4 } else { 1 });
            let rounds = vec![Pair { ours: Some(ours), go: Some(figures(2)) }];
            summarize(Rounds { scenario, rounds, failures: Vec::new() }, true)
        };
        let report = Report::new(scenarios(parts).into_iter().map(row).collect(), 1, 1.0);
        serde_json::from_str(&serde_json::to_string(&report).unwrap()).unwrap()
    }

    #[test]
    fn a_report_fills_the_pages_and_names_the_losses() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let mut results = results(&[PERFORMANCE.to_owned()]);
        let [(_, page), (_, chart), (_, readme)] = files(&root, &results).unwrap();
        assert!(page.contains("| 1 waiting publisher | 3,090 | 6,170 | **0.50** | 324 | 162 | **2.00** |"), "{page}");
        assert!(page.contains("| a subscription | 2.00 KB | 4.00 KB | 0.50 |"), "{page}");
        assert_eq!(
            tables::losses(&results).unwrap(),
            "- JetStream on one server, 1 waiting publisher: lower throughput and more CPU time.\n\
             - More memory for a server with 1 stream and 1 waiting publisher.\n"
        );
        assert!(chart.contains(">3,090<") && readme.contains("(docs/topics/performance.svg)"));
        assert!(readme.contains("| 1 | 0.50 | 2.00 | 2.00 |"), "{readme}");
        assert!(readme.contains("| pause after a leader is killed | 0.50 |"), "{readme}");
        results.rows[0].go = None;
        assert!(files(&root, &results).is_err());
    }

    #[test]
    fn each_section_is_written_from_its_own_scenarios_and_leaves_the_others() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let before = fs::read_to_string(root.join(MEASUREMENTS)).unwrap();
        for (name, line) in [
            ("latency", "(`latency.always`) | nats-server | 6,170 | 100 µs | 2.00 ms | 3.00 s |"),
            ("costs", "(`daily.ordered`) | rate, 1/s | 12,300 | 6,170 | 2.00 |"),
            ("stop", "| CPU time | 81.0 µs | 162 µs | 0.50 |"),
            ("keyed", "(`js.keyed`) | 12,300 | 0.25 | 0.25 |"),
            ("partitions", "(`js.keyed.slow`) | rate, 1/s | 12,300 | 6,170 | 2.00 |"),
        ] {
            let parts = [name.to_owned()];
            let mut results = results(&parts);
            let page = measurements(&root, &parts, &results).unwrap();
            assert!(page.contains(line), "{page}");
            assert_eq!(replace(&page, name, ""), replace(&before, name, ""));
            results.rows.pop();
            assert!(measurements(&root, &parts, &results).is_err());
        }
    }

    #[test]
    fn numbers_have_three_digits() {
        let shown = [0.12345, 0.9999, 12.345, 99.99, 123.4, 999.9, 12_345.0, 1_234_567.0].map(rounded);
        assert_eq!(shown, ["0.123", "1.00", "12.3", "100", "123", "1,000", "12,300", "1,230,000"]);
    }
}
