//! `nats-rs server check stream`.

use std::time::Duration;

use client::health::{Tolerance, is_leaderless};
use client::{Bounds, Check, CheckStatus, Limits, Metric};
use cmd_base::account_flag::AccountFlag;
use cmd_base::argument;
use cmd_base::invocation::Invocation;
use jetstream_api::{StreamInfo, StreamSourceInfo};

use super::jetstream_asset::{connect, span_threshold, threshold};

/// Arguments of the command. What is not given is taken from the stream's metadata, `io.nats.monitor.*`.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Args {
    /// The stream
    #[arg(long)]
    stream: String,
    #[command(flatten)]
    account: AccountFlag,
    /// Critical if a source or mirror lags by at least this many messages
    #[arg(long, value_name = "MESSAGES")]
    lag_critical: Option<u64>,
    /// Critical if a source or mirror was not seen for this long
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    seen_critical: Option<Duration>,
    /// Minimum number of sources
    #[arg(long, value_name = "COUNT")]
    min_sources: Option<u64>,
    /// Maximum number of sources
    #[arg(long, value_name = "COUNT")]
    max_sources: Option<u64>,
    /// Expected number of replicas
    #[arg(long, value_name = "COUNT")]
    peer_expect: Option<u64>,
    /// Critical if a replica lags by more operations than this
    #[arg(long, value_name = "OPERATIONS")]
    peer_lag_critical: Option<u64>,
    /// Critical if a replica was not seen for longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    peer_seen_critical: Option<Duration>,
    /// Warn at or below this number of messages
    #[arg(long, value_name = "COUNT")]
    msgs_warn: Option<u64>,
    /// Critical at or below this number of messages
    #[arg(long, value_name = "COUNT")]
    msgs_critical: Option<u64>,
    /// Warn at this number of subjects, or at fewer if larger than the critical value
    #[arg(long, value_name = "COUNT")]
    subjects_warn: Option<u64>,
    /// Critical at this number of subjects
    #[arg(long, value_name = "COUNT")]
    subjects_critical: Option<u64>,
}

/// All thresholds; 0 is none.
#[derive(Debug, Default)]
struct Demands {
    lag: u64,
    seen: Duration,
    /// The least and the most.
    sources: Limits,
    peers: u64,
    tolerance: Tolerance,
    messages: Limits,
    subjects: Limits,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("stream", args.stream.clone());
    let Some(jetstream) = connect(&mut check, invocation).await else { return check };
    let jetstream = match args.account.through(jetstream).await {
        Ok(jetstream) => jetstream,
        Err(error) => {
            check.critical(error.summary());
            return check;
        }
    };
    match jetstream.stream(&args.stream).await {
        Err(error) => check.critical(format!("could not load info: {error}")),
        Ok(info) => args.judge(&info, &mut check),
    }
    check
}

/// Checks a stream by its metadata alone.
pub(super) fn check_by_metadata(info: &StreamInfo) -> Check {
    let mut check = Check::new("stream", info.config.name.clone());
    Args::default().judge(info, &mut check);
    check
}

impl Args {
    fn judge(&self, info: &StreamInfo, check: &mut Check) {
        match self.demands(info) {
            Err(problem) => check.critical(format!("could not configure based on metadata: {problem}")),
            Ok(demands) => judge(check, info, &demands),
        }
    }

    fn demands(&self, info: &StreamInfo) -> Result<Demands, String> {
        let metadata = &info.config.metadata;
        let number = |flag, name: &str| threshold(flag, metadata, &format!("io.nats.monitor.{name}"));
        let span = |flag, name: &str| span_threshold(flag, metadata, &format!("io.nats.monitor.{name}"));
        Ok(Demands {
            lag: number(self.lag_critical, "lag-critical")?,
            seen: span(self.seen_critical, "seen-critical")?,
            sources: Limits::counts(number(self.min_sources, "min-sources")?, number(self.max_sources, "max-sources")?),
            peers: number(self.peer_expect, "peer-expect")?,
            tolerance: Tolerance {
                lag_max: number(self.peer_lag_critical, "peer-lag-critical")?,
                silence_max: span(self.peer_seen_critical, "peer-seen-critical")?,
            },
            messages: Limits::counts(
                number(self.msgs_warn, "msgs-warn")?,
                number(self.msgs_critical, "msgs-critical")?,
            ),
            subjects: Limits::counts(
                number(self.subjects_warn, "subjects-warn")?,
                number(self.subjects_critical, "subjects-critical")?,
            ),
        })
    }
}

fn judge(check: &mut Check, info: &StreamInfo, demands: &Demands) {
    judge_mirror(check, info, demands);
    judge_sources(check, &info.sources, demands);
    judge_messages(check, info.state.messages, demands.messages);
    judge_subjects(check, info.state.num_subjects, demands.subjects);
    judge_peers(check, info, demands);
}

fn is_late(upstream: &StreamSourceInfo, limit: u64) -> bool {
    limit > 0 && upstream.lag >= limit
}

fn is_unseen(upstream: &StreamSourceInfo, limit: Duration) -> bool {
    !limit.is_zero() && (upstream.active.is_negative() || upstream.active.to_duration() >= limit)
}

fn judge_mirror(check: &mut Check, info: &StreamInfo, demands: &Demands) {
    let is_asked = demands.lag > 0 || !demands.seen.is_zero();
    if !is_asked || !info.sources.is_empty() {
        return;
    }
    let Some(mirror) = &info.config.mirror else { return check.critical("not mirrored") };
    let Some(state) = &info.mirror else { return check.critical("invalid state") };
    let lag = Metric::count("lag", "Number of operations this peer is behind its origin", state.lag);
    check.metric(lag.at_most(Limits::counts(0, demands.lag)));
    let help = "Indicates if this peer is active and catching up if lagged";
    let active = Metric::seconds("active", help, state.active.to_duration());
    check.metric(active.at_most(Limits::seconds(Duration::ZERO, demands.seen)));
    let is_late = is_late(state, demands.lag);
    let is_unseen = is_unseen(state, demands.seen);
    if is_late {
        check.critical(format!("Mirror Lag {}", state.lag));
    }
    if is_unseen {
        check.critical(format!("Mirror Seen {}", state.active));
    }
    if !is_late && !is_unseen {
        check.add(CheckStatus::Ok, format!("Mirror {}", mirror.name));
    }
}

fn judge_sources(check: &mut Check, sources: &[StreamSourceInfo], demands: &Demands) {
    let number = sources.len() as u64;
    let metric = Metric::count("sources", "Number of sources being consumed by this stream", number);
    check.add(demands.sources.judge(metric.value, Bounds::Between), format!("{number} sources"));
    check.metric(metric.limited(Bounds::Between, demands.sources));
    if demands.lag == 0 && demands.seen.is_zero() {
        return;
    }
    let lagged = sources.iter().filter(|source| is_late(source, demands.lag)).count() as u64;
    let inactive = sources.iter().filter(|source| is_unseen(source, demands.seen)).count() as u64;
    let help = "Number of sources that are behind more than the configured threshold";
    check.metric(Metric::count("sources_lagged", help, lagged));
    check.metric(Metric::count("sources_inactive", "Number of sources that are inactive", inactive));
    if sources.is_empty() {
        return;
    }
    match lagged {
        0 => check.add(CheckStatus::Ok, format!("{number} sources current")),
        _ => check.critical(format!("{lagged} sources are lagged")),
    }
    match inactive {
        0 => check.add(CheckStatus::Ok, format!("{number} sources active")),
        _ => check.critical(format!("{inactive} sources are inactive")),
    }
}

fn judge_messages(check: &mut Check, messages: u64, limits: Limits) {
    if limits.is_set() {
        let metric = Metric::count("messages", "Messages stored in the stream", messages);
        check.judge(metric.at_least(limits), format!("{messages} messages"));
    }
}

fn judge_subjects(check: &mut Check, subjects: u64, limits: Limits) {
    if !limits.is_set() {
        return;
    }
    let metric = Metric::count("subjects", "Number of subjects stored in the stream", subjects);
    let bounds = if limits.warning < limits.critical { Bounds::AtMost } else { Bounds::AtLeast };
    // As in the official plugin, a limit that is not given is 0 here, and can be reached.
    let is_reached = |limit| if bounds == Bounds::AtMost { metric.value >= limit } else { metric.value <= limit };
    check.add(CheckStatus::by_limits(limits.warning, limits.critical, is_reached), format!("{subjects} subjects"));
    check.metric(metric.limited(bounds, limits));
}

fn judge_peers(check: &mut Check, info: &StreamInfo, demands: &Demands) {
    let cluster = info.cluster.as_ref().filter(|_| info.config.num_replicas > 1);
    let Some(cluster) = cluster else {
        if demands.peers > 0 {
            check.critical("Stream is not clustered");
        }
        return;
    };
    if is_leaderless(info) {
        return check.critical("No leader");
    }
    let peers = cluster.replicas.len() as u64 + 1;
    if demands.peers > 0 {
        if peers != demands.peers {
            return check.critical(format!("Expected {} replicas got {peers}", demands.peers));
        }
        check.add(CheckStatus::Ok, format!("{peers} peers"));
    }
    let troubled = demands.tolerance.followers(cluster);
    if troubled.offline > 0 {
        check.critical(format!("{} replicas offline", troubled.offline));
    }
    if troubled.lagging > 0 {
        check.critical(format!("{} replicas lagged", troubled.lagging));
    } else if demands.tolerance.lag_max > 0 {
        check.add(CheckStatus::Ok, "replicas are current");
    }
    if troubled.silent > 0 {
        check.critical(format!("{} replicas inactive", troubled.silent));
    } else if !demands.tolerance.silence_max.is_zero() {
        check.add(CheckStatus::Ok, "replicas are active");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use jetstream_api::{ClusterInfo, PeerInfo};

    fn judged(info: &StreamInfo, demands: &Demands) -> Check {
        let mut check = Check::new("stream", "S");
        judge(&mut check, info, demands);
        check
    }

    #[test]
    fn thresholds_are_those_of_the_flag_else_of_the_metadata() {
        let mut info = StreamInfo::default();
        info.config.metadata.insert("io.nats.monitor.msgs-warn".to_owned(), "5".to_owned());
        let args = Args { msgs_critical: Some(2), ..Args::default() };
        assert_eq!(args.demands(&info).map(|demands| demands.messages), Ok(Limits::counts(5, 2)));
        info.config.metadata.insert("io.nats.monitor.lag-critical".to_owned(), "x".to_owned());
        assert!(args.demands(&info).is_err());
    }

    #[test]
    fn few_messages_and_many_subjects_are_found() {
        let mut info = StreamInfo::default();
        (info.state.messages, info.state.num_subjects) = (5, 9);
        let limits = |(warning, critical)| Limits::counts(warning, critical);
        let status = |messages, subjects| {
            judged(&info, &Demands { messages: limits(messages), subjects: limits(subjects), ..Demands::default() })
                .status()
        };
        assert_eq!(status((4, 3), (10, 20)), CheckStatus::Ok);
        assert_eq!(status((5, 3), (10, 20)), CheckStatus::Warning);
        assert_eq!(status((9, 5), (10, 20)), CheckStatus::Critical);
        assert_eq!(status((0, 0), (8, 20)), CheckStatus::Warning);
        assert_eq!(status((0, 0), (20, 10)), CheckStatus::Critical);
    }

    #[test]
    fn copies_are_counted() {
        let mut info = StreamInfo::default();
        info.config.num_replicas = 3;
        let peer = |lag| PeerInfo { lag, current: true, ..PeerInfo::default() };
        info.cluster =
            Some(ClusterInfo { leader: "a".to_owned(), replicas: vec![peer(0), peer(7)], ..ClusterInfo::default() });
        let demands = |peers, lag_max| Demands {
            peers,
            tolerance: Tolerance { lag_max, ..Tolerance::default() },
            ..Demands::default()
        };
        assert_eq!(judged(&info, &demands(3, 10)).status(), CheckStatus::Ok);
        assert_eq!(judged(&info, &demands(3, 5)).status(), CheckStatus::Critical);
        assert_eq!(judged(&info, &demands(5, 10)).status(), CheckStatus::Critical);
        assert_eq!(judged(&StreamInfo::default(), &demands(3, 0)).status(), CheckStatus::Critical);
    }
}
