//! Rules about set-ups that are valid, and usually a mistake. Each may be intended, so it is a notice.

use std::collections::BTreeSet;
use std::time::Duration;

use jetstream_api::{RetentionPolicy, StorageType};
use subject::overlap::filters_overlap;

use super::{Finding, Observation, Problem, ServerReports, Severity};
use crate::quantity::{bytes, counted, listed, one_line};
use crate::survey::LedStream;

/// Where nats-server stores without a `store_dir`, unless it has a `TMPDIR`. It does not report that it has none.
const DEFAULT_STORES: [&str; 2] = ["/tmp/nats/jetstream", "/tmp/nats"];
/// Limits up to these probably have a wrong unit, if the stream is empty.
const TINY_AGE: Duration = Duration::from_secs(1);
const TINY_BYTES: u64 = 1024;
/// Without a `max_age`, a limit below the default of `max_payload` is the likely cause.
const SMALL_BYTES: u64 = 512 << 10;

pub(super) fn find(now: &Observation, _earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    found.extend(now.servers.iter().filter_map(|server| temporary_store(now, server)));
    for stream in now.streams.iter().filter(|it| it.is_led && !it.info.config.name.starts_with("$MQTT_")) {
        for finding in keeps_nothing(stream).into_iter().chain(captured_requests(now, stream)) {
            found.push(finding.of_stream(stream).run(now.stream_info(stream)).in_domain(now, now.domain_of(stream)));
        }
    }
    found.extend(uncompared_services(now));
    found.extend(two_replicas(now));
    stored_twice(now, found);
}

fn uncompared_services(now: &Observation) -> Option<Finding> {
    let inventories = now.servers.iter().filter_map(|server| server.inventory.as_ref());
    let cut: BTreeSet<&String> = inventories.flat_map(|it| it.served_subjects_omitted.keys()).collect();
    let streams = now.streams.iter().filter(|it| cut.contains(&it.account));
    let accounts: BTreeSet<&String> = streams.map(|it| &it.account_name).collect();
    accounts.first()?;
    let summary = format!("too many subjects of services to compare all with the streams, in {}", listed(accounts));
    Some(notice(Problem::UNCOMPARED_SERVICES, &summary))
}

fn two_replicas(now: &Observation) -> Option<Finding> {
    let streams: Vec<&LedStream> = now.streams.iter().filter(|it| it.info.config.num_replicas == 2).collect();
    let first = streams.first()?;
    let summary = format!("two replicas tolerate no failure: {}", listed(streams.iter().map(|it| it.title())));
    let finding = notice(Problem::TWO_REPLICAS, &summary)
        .of_streams(streams.iter().map(|it| (it.account_name.as_str(), it.info.config.name.as_str())));
    Some(finding.run(now.stream_info(first)).in_domain(now, now.domain_of(first)))
}

/// Finds the streams of leafnodes whose subjects a stream of their hub has too. Each pair of names is one finding.
fn stored_twice(now: &Observation, found: &mut Vec<Finding>) {
    // By domain and account: whether it solicits a leafnode connection, or accepts one.
    let mut links = BTreeSet::new();
    for server in &now.servers {
        let leafs = server.leafz.iter().flat_map(|leafz| &leafz.leafs).map(|leaf| &leaf.identity);
        links.extend(leafs.map(|leaf| (server.info.domain.as_str(), leaf.account.as_str(), leaf.is_spoke)));
    }
    let has_link =
        |stream: &LedStream, is_spoke| links.contains(&(now.domain_of(stream), stream.account.as_str(), is_spoke));
    let hubs: Vec<&LedStream> = now.streams.iter().filter(|it| has_link(it, false)).collect();
    let mut reported = BTreeSet::new();
    for edge in now.streams.iter().filter(|it| has_link(it, true)) {
        for hub in hubs.iter().filter(|hub| hub.account == edge.account && hub.place != edge.place) {
            let is_shared =
                |subject: &&String| hub.info.config.subjects.iter().any(|other| filters_overlap(subject, other));
            // Leafnode connections do not carry the subjects of buckets and MQTT between domains.
            let Some(subject) = edge.info.config.subjects.iter().filter(|it| !it.starts_with('$')).find(is_shared)
            else {
                continue;
            };
            if reported.insert((&edge.account, &edge.info.config.name, &hub.info.config.name)) {
                let summary = format!(
                    "stream {} of a leafnode and {} of its hub both store {subject}",
                    edge.title(),
                    hub.info.config.name
                );
                let finding = notice(Problem::STORED_TWICE, &summary).of_stream(edge);
                found.push(finding.run(now.stream_info(edge)).in_domain(now, now.domain_of(edge)));
            }
        }
    }
}

fn notice(problem: Problem, summary: &str) -> Finding {
    Finding::new(Severity::Notice, problem, one_line(summary))
}

fn temporary_store(now: &Observation, server: &ServerReports) -> Option<Finding> {
    let varz = server.varz.as_ref()?;
    let directory = &varz.jetstream.config.as_ref()?.store_dir;
    let has_files = now.streams.iter().any(|stream| stream.info.config.storage == StorageType::File);
    if !has_files || !(varz.statistics.temporary_store || DEFAULT_STORES.contains(&directory.as_str())) {
        return None;
    }
    let name = &server.info.name;
    let summary = format!("server {name} stores its streams in the temporary directory: {directory}");
    Some(notice(Problem::TEMPORARY_STORE, &summary).on_server(name))
}

fn keeps_nothing(stream: &LedStream) -> Option<Finding> {
    let config = &stream.info.config;
    let state = &stream.info.state;
    let received = state.last_seq.saturating_sub(config.first_seq.saturating_sub(1));
    if state.messages > 0 || received == 0 {
        return None;
    }
    let is_by_interest = config.retention == RetentionPolicy::Interest;
    let has_missed_all = stream.consumers.len() as u64 == state.consumer_count
        && stream
            .consumers
            .iter()
            .all(|it| it.is_led && it.info.delivered.consumer_seq == 0 && it.info.created < state.last_ts);
    let cause = if is_by_interest && state.consumer_count == 0 {
        "it has interest retention and no consumer".to_owned()
    } else if is_by_interest && has_missed_all {
        "it has interest retention, and no consumer's filter has matched".to_owned()
    } else if let Some(age) = config.max_age.positive().filter(|age| *age <= TINY_AGE) {
        format!("its max_age is {}", clock::plain_duration(age))
    } else {
        let doubtful = if config.max_age.positive().is_some() { TINY_BYTES } else { SMALL_BYTES };
        let max = config.bytes_max().filter(|max| *max <= doubtful && config.retention == RetentionPolicy::Limits)?;
        format!("its max_bytes is {}", bytes(max))
    };
    let summary =
        format!("stream {} has received {} and keeps none: {cause}", stream.title(), counted(received, "message"));
    Some(notice(Problem::KEEPS_NOTHING, &summary))
}

fn captured_requests(now: &Observation, stream: &LedStream) -> Option<Finding> {
    let config = &stream.info.config;
    if config.no_ack || stream.info.state.last_seq == 0 {
        return None;
    }
    let served =
        now.servers.iter().filter_map(|server| server.inventory.as_ref()?.served_subjects.get(&stream.account));
    let captured: BTreeSet<&String> =
        served.flatten().filter(|served| config.subjects.iter().any(|own| filters_overlap(own, served))).collect();
    captured.first()?;
    let summary = format!("stream {} may capture the requests of a service on {}", stream.title(), listed(captured));
    let fact = "a client that responds to requests receives messages there".to_owned();
    Some(notice(Problem::CAPTURES_REQUESTS, &summary).because([fact]))
}
