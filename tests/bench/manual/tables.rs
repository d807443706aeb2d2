//! The generated parts of `docs/topics/performance.md` and of the README.

use super::{Comparison, FAILOVER, GROUPS, MEMORY, ONE_PUBLISHER, Results, WAITING, rounded};

/// Returns the setting and all tables. A ratio at which nats-rs loses is bold.
pub(super) fn results(results: &Results) -> Result<String, String> {
    let Results { setting, rounds, scale, .. } = results;
    let syncs = results.of(ONE_PUBLISHER)?.ours.plain_rate.ok_or("the results lack the rate of the disk")?;
    let mut lines = vec![
        format!("This is one run of {setting}, with `--rounds {rounds} --scale {scale}`."),
        format!("The disk alone makes {} synced writes a second.", rounded(syncs)),
    ];
    for group in GROUPS {
        lines.push(format!("\n### {}\n", group.title));
        lines.push("| Load | nats-rs, msgs/s | nats-server | Ratio | nats-rs, CPU µs | nats-server | Ratio |".into());
        lines.push("|---|--:|--:|--:|--:|--:|--:|".into());
        for load in group.loads {
            let Comparison { ours, go } = results.of(load.scenario)?;
            let rates = cells(ours.rate, go.rate, rounded, ours.rate < go.rate);
            let cpu = cells(ours.cpu_micros, go.cpu_micros, rounded, ours.cpu_micros > go.cpu_micros);
            lines.push(format!("| {} | {rates} | {cpu} |", load.text));
        }
    }
    lines.push("\n### Memory and failover\n\n| | nats-rs | nats-server | Ratio |\n|---|--:|--:|--:|".into());
    for load in MEMORY {
        let (ours, go) = memory(results, load.scenario)?;
        lines.push(format!("| {} | {} |", load.text, cells(ours, go, bytes, ours > go)));
    }
    let Comparison { ours, go } = results.of(FAILOVER)?;
    let pause = cells(1.0 / ours.rate, 1.0 / go.rate, |seconds| format!("{seconds:.2} s"), ours.rate < go.rate);
    lines.push(format!("| mean time from the kill of a leader to the next acknowledgement | {pause} |"));
    Ok(lines.join("\n") + "\n")
}

/// Returns a list of the rows in which nats-server is ahead.
pub(super) fn losses(results: &Results) -> Result<String, String> {
    let mut lines = Vec::new();
    for group in GROUPS {
        for load in group.loads {
            let Comparison { ours, go } = results.of(load.scenario)?;
            let loss = match (ours.rate < go.rate, ours.cpu_micros > go.cpu_micros) {
                (true, true) => "lower throughput and more CPU time",
                (true, false) => "lower throughput",
                (false, true) => "more CPU time",
                (false, false) => continue,
            };
            lines.push(format!("- {}, {}: {loss}.", group.title, load.text));
        }
    }
    for load in MEMORY {
        let (ours, go) = memory(results, load.scenario)?;
        if ours > go {
            lines.push(format!("- More memory for {}.", load.text));
        }
    }
    let failover = results.of(FAILOVER)?;
    if failover.ours.rate < failover.go.rate {
        lines.push("- A slower failover.".into());
    }
    if lines.is_empty() {
        lines.push("In this run, nats-rs lost no row.".into());
    }
    Ok(lines.join("\n") + "\n")
}

/// Returns the ratios among the README's reasons to switch.
pub(super) fn headline(results: &Results) -> Result<String, String> {
    let core = results.of("1to1.128")?;
    let fetches = results.of("daily.pull100")?;
    let (our_bytes, go_bytes) = memory(results, "mem.conn2000")?;
    let failover = results.of(FAILOVER)?;
    let rows = [
        ("core throughput, 1 publisher and 1 subscriber", core.ours.rate / core.go.rate),
        ("JetStream throughput, fetches of 100 messages", fetches.ours.rate / fetches.go.rate),
        ("memory of an idle connection", our_bytes / go_bytes),
        ("pause after a leader is killed", failover.go.rate / failover.ours.rate),
    ];
    let mut lines = vec!["| Measure | nats-rs divided by nats-server |\n|---|--:|".to_owned()];
    for (text, ratio) in rows {
        lines.push(format!("| {text} | {} |", ratio_text(ratio)));
    }
    Ok(lines.join("\n") + "\n")
}

/// Returns the throughput of waiting publishers on each kind of disk, as ratios.
pub(super) fn waiting(results: &Results) -> Result<String, String> {
    let mut lines =
        vec!["| Waiting publishers | Fast disk | Syncs of 2 ms | Neither server syncs |\n|---|--:|--:|--:|".to_owned()];
    for (text, scenarios) in WAITING {
        let ratio = |scenario| results.of(scenario).map(|Comparison { ours, go }| ours.rate / go.rate);
        let [fast, slow, unsynced] = scenarios.map(ratio);
        lines.push(format!("| {text} | {:.2} | {:.2} | {:.2} |", fast?, slow?, unsynced?));
    }
    Ok(lines.join("\n") + "\n")
}

fn memory(results: &Results, scenario: &str) -> Result<(f64, f64), String> {
    let Comparison { ours, go } = results.of(scenario)?;
    Ok(ours.item_bytes.zip(go.item_bytes).unwrap_or((ours.rss_peak_bytes, go.rss_peak_bytes)))
}

pub(super) fn cells(ours: f64, go: f64, show: fn(f64) -> String, is_loss: bool) -> String {
    let emphasis = if is_loss { "**" } else { "" };
    format!("{} | {} | {emphasis}{}{emphasis}", show(ours), show(go), ratio_text(ours / go))
}

fn ratio_text(ratio: f64) -> String {
    let decimals = if ratio < 0.1 { 3 } else { 2 };
    format!("{ratio:.decimals$}")
}

pub(super) fn bytes(count: f64) -> String {
    match count {
        1e6.. => format!("{} MB", rounded(count / 1e6)),
        1e3.. => format!("{} KB", rounded(count / 1e3)),
        _ => format!("{count:.0} bytes"),
    }
}
