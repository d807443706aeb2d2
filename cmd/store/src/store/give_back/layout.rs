//! [`Layout`]: which servers get which streams and consumers under nats-server. Every server derives the same one from the reports.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use jetstream_api::{
    Feature, consumer_features, first_release, fit_mqtt_stream, read_consumer_config, read_stream_config,
    stream_features,
};
use serde_json::{Value, json};

use super::report::{Record, Replica, Report};

/// The minor number of a release of nats-server 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct GoVersion(u32);

impl GoVersion {
    const OLDEST: Self = Self(10);
    /// The first release that reads our `index.db`.
    pub(super) const WITH_OUR_INDEX: Self = Self(14);

    /// Checks that this release has the features of a stream or consumer. Otherwise it would drop them, or keep the stream offline.
    fn check(self, what: &str, mut features: impl Iterator<Item = Feature>) -> Result<(), String> {
        let release = |feature: &Feature| first_release(feature.level);
        match features.find(|feature| release(feature).parse().is_ok_and(|first: Self| first > self)) {
            Some(it) => Err(format!("{what} has {}, which needs nats-server {}", it.name, release(&it))),
            None => Ok(()),
        }
    }
}

impl Default for GoVersion {
    fn default() -> Self {
        Self(15)
    }
}

impl FromStr for GoVersion {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let rest = text.trim_start_matches('v').strip_prefix("2.");
        let minor = rest.and_then(|rest| rest.split('.').next()?.parse().ok()).map(Self);
        minor.filter(|it| *it >= Self::OLDEST).ok_or("use a release from 2.10 on, such as 2.12.8")
    }
}

impl fmt::Display for GoVersion {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "2.{}", self.0)
    }
}

/// The cluster of nats-servers. Servers are named by their IDs in nats-rs.
#[derive(Debug, Default)]
pub(super) struct Layout {
    pub(super) version: GoVersion,
    pub(super) servers: BTreeMap<u64, String>,
    pub(super) streams: Vec<PlacedStream>,
    /// The account, name and configured replicas of each stream that gets fewer.
    pub(super) reduced: Vec<(String, String, usize)>,
    pub(super) losses: Vec<String>,
    /// What else differs from the cluster of nats-rs.
    pub(super) notes: Vec<String>,
}

/// The assignment of a stream.
#[derive(Debug)]
pub(super) struct PlacedStream {
    /// The stream, with the configuration that nats-server gets.
    pub(super) record: Record,
    pub(super) peers: Vec<u64>,
    /// The peers that keep their files. The others begin empty.
    pub(super) winners: Vec<u64>,
    pub(super) consumers: BTreeMap<String, PlacedConsumer>,
}

/// The assignment of a consumer.
#[derive(Debug)]
pub(super) struct PlacedConsumer {
    /// Its `meta.inf`.
    pub(super) meta: Value,
    pub(super) peers: Vec<u64>,
}

/// The names of streams and consumers, by the remark that applies to them.
#[derive(Default)]
struct Remarks(BTreeMap<&'static str, Vec<String>>);

impl Remarks {
    fn add(&mut self, remark: &'static str, name: String) {
        self.0.entry(remark).or_default().push(name);
    }

    fn into_lines(self) -> Vec<String> {
        self.0.into_iter().map(|(remark, names)| format!("{remark}: {}", names.join(", "))).collect()
    }
}

impl Layout {
    /// Chooses the latest metadata, and the latest replica of each of its streams. The order of the reports does not matter.
    ///
    /// # Errors
    /// The reports are not those of all servers of one cluster, or a stream cannot be given to nats-server.
    pub(super) fn choose(given: &[Report], without: &[String], version: GoVersion) -> Result<Self, String> {
        let reports: BTreeMap<u64, &Report> = given.iter().map(|report| (report.server, report)).collect();
        let latest = reports.values().max_by_key(|report| report.position).ok_or("there are no reports")?;
        if reports.len() < given.len() {
            return Err("two reports are from the same server".to_owned());
        }
        let mut layout = Self { version, servers: members(&reports, latest, without)?, ..Self::default() };
        let mut losses = Remarks::default();
        let mut notes = Remarks::default();
        if !can_stand_for(reports.len(), latest.servers.len()) {
            losses.add("the streams and settings that only these servers knew", without.join(", "));
        }
        for record in &latest.streams {
            if record.is_restoring {
                losses.add("the unfinished restores", record.label());
            } else if let Some(placed) = layout.place(record, &reports, &mut losses, &mut notes)? {
                layout.streams.push(placed);
            }
        }
        let assigned: BTreeMap<_, _> = latest.streams.iter().map(|it| ((&it.account, &it.name), &it.created)).collect();
        for (report, server) in reports.values().zip(layout.servers.values()) {
            let is_lost = |it: &&Replica| it.is_orphan && assigned.get(&(&it.account, &it.name)) != Some(&&it.created);
            for Replica { account, name, .. } in report.replicas.iter().filter(is_lost) {
                losses.add("the orphans, whose files are set aside", format!("{name} of {account} on {server}"));
            }
        }
        layout.losses = losses.into_lines();
        layout.notes = notes.into_lines();
        Ok(layout)
    }

    /// Assigns a stream; `None` if all its servers are lost.
    ///
    /// nats-server fills an empty replica only if most of the replicas have the stream: two empty ones can elect one of themselves, and
    /// then the stream is empty. So without a majority of equal replicas, the stream gets only the best one.
    fn place(
        &mut self,
        record: &Record,
        reports: &BTreeMap<u64, &Report>,
        losses: &mut Remarks,
        notes: &mut Remarks,
    ) -> Result<Option<PlacedStream>, String> {
        let label = record.label();
        let mut config =
            read_stream_config(record.config.to_string().as_bytes()).map_err(|it| format!("{label}: {it}"))?;
        if let Some(reason) = record.obstacle.as_ref().or(config.1.as_ref()) {
            return Err(format!("stream {label} cannot be given to nats-server: {reason}"));
        }
        let loses_expiry = self.version == GoVersion::OLDEST && fit_mqtt_stream(&mut config.0, 0);
        self.version.check(&format!("stream {label}"), stream_features(&config.0))?;
        let mut peers: Vec<u64> = record.voters.iter().copied().filter(|id| reports.contains_key(id)).collect();
        let is_whole = |it: &Replica| it.damage.is_none() && (it.digest.is_some() || record.is_standalone);
        // A server that was being replaced may have the latest state. Before a stream became standalone, none had.
        let servers =
            reports.iter().filter(|(id, _)| !record.is_in_memory() && (!record.is_standalone || peers.contains(id)));
        let replicas: BTreeMap<u64, _> =
            servers.filter_map(|(id, report)| Some((*id, report.replica(record)?))).collect();
        let best = replicas.iter().max_by_key(|(id, it)| (is_whole(it), it.position, it.last_seq, peers.contains(id)));
        let mut winners = Vec::new();
        if let Some((server, best)) = best {
            let whole = || peers.iter().filter_map(|id| Some((*id, replicas.get(id).filter(|it| is_whole(it))?)));
            winners = whole().filter(|(_, it)| it.digest == best.digest).map(|(id, _)| id).collect();
            if !is_whole(best) {
                let damage = best.damage.as_deref().unwrap_or("it has no Raft snapshot");
                losses.add("what damage has taken from the best replica of", format!("{label} ({damage})"));
            } else if !can_stand_for(whole().count(), record.voters.len()) {
                losses.add("any changes that only the lost or damaged replicas have, of", label.clone());
            }
            if winners.len() * 2 <= peers.len() {
                peers = vec![*server];
                winners = vec![*server];
            }
        } else if peers.is_empty() {
            losses.add("the streams whose servers are all lost", label);
            return Ok(None);
        } else if record.is_in_memory() {
            losses.add("the contents and consumers of the memory streams", label.clone());
        } else {
            losses.add("any contents of the streams of which no server has files", label.clone());
        }
        let mut record = record.clone();
        let configured = usize::try_from(config.0.num_replicas).unwrap_or(1);
        if peers.len() < configured {
            record.config["num_replicas"] = json!(peers.len());
            notes.add("assigns fewer replicas, because the others are lost or differ, to", label.clone());
            self.reduced.push((record.account.clone(), record.name.clone(), configured));
        }
        if loses_expiry {
            record.config["allow_msg_ttl"] = json!(false);
            notes.add("removes allow_msg_ttl, so that stored messages of MQTT 5 no longer expire, from", label.clone());
        }
        if self.version == GoVersion::OLDEST && config.0.first_seq > 0 && best.is_some() {
            record.config["first_seq"] = json!(0);
            notes.add("removes first_seq, with which nats-server 2.10 purges a stream at its start, from", label);
        }
        let mut placed = PlacedStream { record, peers, winners, consumers: BTreeMap::new() };
        for (name, meta) in best.iter().flat_map(|(_, best)| &best.consumers) {
            placed.place_consumer(name, meta, self.version, losses)?;
        }
        Ok(Some(placed))
    }
}

impl PlacedStream {
    /// Assigns a consumer to as many peers as nats-server would. Those with files come first, each in turn.
    fn place_consumer(
        &mut self,
        name: &str,
        meta: &Value,
        version: GoVersion,
        losses: &mut Remarks,
    ) -> Result<(), String> {
        let label = format!("{name} of {}", self.record.name);
        let (config, unsupported) =
            read_consumer_config(meta.to_string().as_bytes()).map_err(|it| format!("{label}: {it}"))?;
        if let Some(reason) = unsupported {
            return Err(format!("consumer {label} cannot be given to nats-server: {reason}"));
        }
        version.check(&format!("consumer {label}"), consumer_features(&config))?;
        if config.mem_storage {
            losses.add("the positions of the memory consumers", label);
        }
        let mut meta = meta.clone();
        let all = self.peers.len();
        let is_ephemeral = config.durable_name.is_empty() && self.record.config["retention"] == "limits";
        let count = match usize::try_from(config.num_replicas).unwrap_or(0) {
            0 if is_ephemeral => 1,
            count if (1..=all).contains(&count) => count,
            _ => {
                meta["num_replicas"] = json!(0);
                all
            }
        };
        let in_turn = self.winners.iter().cycle().skip(self.consumers.len() % self.winners.len().max(1));
        let others = self.peers.iter().filter(|id| !self.winners.contains(id));
        let peers = in_turn.take(self.winners.len()).chain(others).take(count).copied().collect();
        self.consumers.insert(name.to_owned(), PlacedConsumer { meta, peers });
        Ok(())
    }
}

/// Whether every quorum of `all` members includes one of `present` members.
const fn can_stand_for(present: usize, all: usize) -> bool {
    present >= all.div_ceil(2)
}

/// Returns the names of the servers that have reported. All others of the cluster must be given up by name.
fn members(
    reports: &BTreeMap<u64, &Report>,
    latest: &Report,
    without: &[String],
) -> Result<BTreeMap<u64, String>, String> {
    let is_foreign = |it: &&&Report| it.cluster != latest.cluster || !latest.servers.contains_key(&it.server);
    if let Some(report) = reports.values().find(is_foreign) {
        let name = report.servers.get(&report.server).map_or("a server without a name", String::as_str);
        return Err(format!("the report of {name} is from another cluster, or that server was removed from this one"));
    }
    let (present, missing): (BTreeMap<_, _>, BTreeMap<_, _>) =
        latest.servers.clone().into_iter().partition(|(id, _)| reports.contains_key(id));
    if let Some(name) = missing.values().find(|name| !without.contains(name)) {
        return Err(format!("the report of {name} is missing; if that server is lost, add --without {name}"));
    }
    if let Some(name) = without.iter().find(|name| !missing.values().any(|it| it == *name)) {
        return Err(format!("--without {name}: no server of this name lacks a report"));
    }
    if present.len() < 2 {
        return Err(
            "a cluster of nats-servers needs two servers; convert the store for a single one with 'store adopt'"
                .to_owned(),
        );
    }
    Ok(present)
}

#[cfg(test)]
mod tests {
    use super::super::report::Position;
    use super::*;
    use crate::mutate::fuzz;

    /// Three servers with the stream `S`. Each replica is given by the term and index of its log, and its digest.
    fn reports(replicas: [(u64, u64, &str); 3]) -> Vec<Report> {
        let config = json!({"name": "S", "num_replicas": 3, "retention": "limits", "allow_msg_ttl": true});
        let stream =
            Record { account: "A".into(), name: "S".into(), config, voters: vec![0, 1, 2], ..Record::default() };
        let consumer =
            |name: &str, replicas| (name.to_owned(), json!({"durable_name": name, "num_replicas": replicas}));
        let report = |(server, (term, index, digest)): (u64, (u64, u64, &str))| Report {
            server,
            servers: (0..3).map(|id| (id, format!("n{id}"))).collect(),
            streams: vec![stream.clone()],
            replicas: vec![Replica {
                account: "A".into(),
                name: "S".into(),
                position: Position { group: 1, term, index },
                digest: Some(digest.to_owned()),
                consumers: [consumer("all", 3), consumer("one", 1)].into(),
                ..Replica::default()
            }],
            ..Report::default()
        };
        (0..).zip(replicas).map(report).collect()
    }

    /// The peers and the winners of `S`, and the peers of its consumers.
    fn placed(reports: &[Report], without: &[String]) -> [Vec<u64>; 4] {
        let stream = Layout::choose(reports, without, GoVersion::default()).unwrap().streams.remove(0);
        [stream.peers, stream.winners, stream.consumers["all"].peers.clone(), stream.consumers["one"].peers.clone()]
    }

    #[test]
    fn a_stream_keeps_its_peers_only_if_most_of_them_equal_the_latest_replica() {
        let mut equal = reports([(1, 90, "replaced"), (2, 9, "x"), (3, 10, "x")]);
        assert_eq!(placed(&equal, &[]), [vec![0, 1, 2], vec![1, 2], vec![1, 2, 0], vec![2]]);
        assert_eq!(placed(&equal[1..], &["n0".to_owned()]), [vec![1, 2], vec![1, 2], vec![1, 2], vec![2]]);
        equal[2].replicas[0].damage = Some("a block".to_owned());
        assert_eq!(placed(&equal, &[]), [[1]; 4].map(Vec::from));
        let layout = Layout::choose(&reports([(1, 8, "x"), (1, 8, "x"), (1, 9, "y")]), &[], GoVersion(11)).unwrap();
        assert_eq!((&layout.streams[0].peers, &layout.streams[0].record.config["num_replicas"]), (&vec![2], &json!(1)));
        assert_eq!((layout.reduced, layout.losses), (vec![("A".into(), "S".into(), 3)], vec![]));
    }

    #[test]
    fn missing_reports_moving_streams_and_unknown_features_are_rejected() {
        let (mut all, version) = (reports([(1, 1, "x"); 3]), GoVersion::default());
        assert!(Layout::choose(&all[1..], &[], version).unwrap_err().contains("--without n0"));
        assert!(Layout::choose(&all, &["n0".to_owned()], version).unwrap_err().contains("lacks a report"));
        assert!(Layout::choose(&all, &[], "2.10.26".parse().unwrap()).unwrap_err().contains("needs nats-server 2.11"));
        (all[1].position.index, all[1].streams[0].obstacle) = (1, Some("it is being moved".to_owned()));
        assert!(Layout::choose(&all, &[], version).unwrap_err().contains("being moved"));
        all[0].cluster = 7;
        assert!(Layout::choose(&all, &[], version).unwrap_err().contains("n0 is from another cluster"));
    }

    #[test]
    fn the_streams_of_mqtt_lose_their_expiry_only_for_a_release_without_it() {
        let mut all = reports([(1, 1, "x"); 3]);
        for report in &mut all {
            let (stream, replica) = (&mut report.streams[0], &mut report.replicas[0]);
            (stream.name, replica.name) = ("$MQTT_msgs".into(), "$MQTT_msgs".into());
            stream.config["name"] = json!("$MQTT_msgs");
        }
        for (version, expires) in [(GoVersion(10), false), (GoVersion(11), true)] {
            let layout = Layout::choose(&all, &[], version).unwrap();
            assert_eq!(layout.streams[0].record.config["allow_msg_ttl"], expires);
            assert_eq!(layout.notes.is_empty(), expires, "{:?}", layout.notes);
        }
    }

    #[test]
    fn a_mutated_report_is_rejected_or_gives_every_server_the_same_layout() {
        // Of equal positions, the last server's counts as the latest, so its report decides.
        let all = reports([(1, 1, "x"); 3]);
        fuzz(vec![serde_json::to_vec(&all[2]).unwrap()], &[], 400, |input| {
            let Ok(report) = serde_json::from_slice::<Report>(input) else { return false };
            let mut given = [all[0].clone(), all[1].clone(), report];
            let chosen = Layout::choose(&given, &[], GoVersion::default());
            given.reverse();
            assert_eq!(format!("{:?}", Layout::choose(&given, &[], GoVersion::default())), format!("{chosen:?}"));
            let Ok(layout) = chosen else { return false };
            for stream in &layout.streams {
                assert!(!stream.peers.is_empty() && stream.peers.iter().all(|id| layout.servers.contains_key(id)));
                let of_consumers = stream.consumers.values().flat_map(|consumer| &consumer.peers);
                assert!(stream.winners.iter().chain(of_consumers).all(|id| stream.peers.contains(id)));
                // The assembly adds a field, which would panic on any other value.
                assert!(stream.record.config.is_object() || stream.record.config.is_null());
            }
            true
        });
    }
}
