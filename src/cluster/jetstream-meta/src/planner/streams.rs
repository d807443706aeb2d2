//! Creating, changing, restoring, adopting and deleting streams, and what their reports change.

use std::sync::Arc;
use std::time::Duration;

use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig};
use raft_group::{Assignment, BootstrapServer, CommittedMembership, ServerId};
use subject::{MatchResult, Sublist};

use super::placement::Wanted;
use super::{Planner, label};
use crate::admission::{AccountStreams, Admission, Admitted, Totals};
use crate::metadata::ClusterMetadata;
use crate::record::{Phase, StreamRecord};
use crate::request::{Attempt, Done, Offer, StreamRequest};

/// The streams of one account in the metadata.
struct Listed<'a> {
    metadata: &'a ClusterMetadata,
    account: &'a str,
    /// Their subjects, with the numbers of the streams.
    subjects: &'a Sublist<u64>,
}

impl AccountStreams for Listed<'_> {
    fn find(&self, name: &str) -> Option<&StreamConfig> {
        self.metadata.find(self.account, name).map(|record| &*record.config)
    }

    fn totals_beside(&self, name: &str, tier: Option<i64>) -> Totals {
        self.metadata.totals_beside(self.account, name, tier)
    }

    fn overlaps(&self, name: &str, subjects: &[String]) -> bool {
        let own = self.metadata.find(self.account, name).map(|record| record.id.0);
        let mut found = MatchResult::new();
        subjects.iter().any(|subject| {
            self.subjects.reverse_match(subject, &mut found);
            found.plain.iter().any(|stream| Some(*stream) != own)
        })
    }

    fn check_online(&self, name: &str) -> Result<(), ApiError> {
        self.metadata.find(self.account, name).map_or(Ok(()), |record| record.check_supported())
    }

    fn server_room(&self, _: StorageType) -> Option<u64> {
        None
    }
}

impl Planner<'_> {
    pub(crate) fn create(&mut self, request: &StreamRequest, subjects: &Sublist<u64>) -> Result<Done, ApiError> {
        let admitted = match self.created_earlier(request) {
            Some(_) => Admitted::Exists,
            None => self.admit(request, subjects, |it| it.create(&request.body, &request.name))?,
        };
        let record = match admitted {
            Admitted::New(config) => self.place_new(request, config)?,
            Admitted::Exists => {
                let record = self.find(&request.account, &request.name)?;
                if record.phase == Phase::Restoring {
                    return Err(ErrorCode::StreamNameExist.error());
                }
                self.check_reachable(&record)?;
                return Ok(self.done(vec![record]));
            }
        };
        let record = self.put(started(record, true));
        Ok(self.done(vec![record]))
    }

    pub(crate) fn restore(&mut self, request: &StreamRequest, subjects: &Sublist<u64>) -> Result<Done, ApiError> {
        let record = match self.created_earlier(request).filter(|record| record.phase == Phase::Restoring) {
            Some(record) => record,
            None => {
                let mut config = self.admit(request, subjects, |it| it.restore(&request.body.config, &request.name))?;
                // Only an undeletion continues a stream. The server that has its files checks the time.
                config.set_first_created(request.stored_on.and(request.body.config.first_created()));
                let record = self.place_new(request, config)?;
                self.put(record)
            }
        };
        Ok(Done { responder: Some(record.assignment.bootstrap_server.server), ..self.done(vec![record]) })
    }

    pub(crate) fn update(&mut self, request: &StreamRequest, subjects: &Sublist<u64>) -> Result<Done, ApiError> {
        let config = self.admit(request, subjects, |it| it.update(&request.body, &request.name))?;
        let old = self.find(&request.account, &request.name)?;
        self.check_reachable(&old)?;
        self.usage.clone_from(&request.usage);
        let is_move = config.placement.is_some() && config.placement != old.config.placement;
        let is_scaling = config.num_replicas != old.config.num_replicas;
        if is_move && is_scaling {
            return Err(ErrorCode::StreamMoveAndScale.error());
        }
        let config = Arc::new(config);
        let config_version = old.config_version.saturating_add(1);
        let mut record = StreamRecord { config, config_version, ..(*old).clone() };
        if is_move {
            self.follow_placement(&old, &mut record, request.stored_bytes)?;
        } else if is_scaling {
            self.scale(&old, &mut record, request.stored_bytes)?;
        }
        self.check_growth(&old, &record)?;
        let record = self.put(record);
        Ok(self.done(vec![record]))
    }

    pub(crate) fn delete(&mut self, account: &str, name: &str, attempt: Option<Attempt>) -> Result<Done, ApiError> {
        if let Some(time) = attempt.and_then(Attempt::earlier)
            && self.metadata.all_dropped().any(|it| it.time == time && *it.account == *account && it.name == name)
        {
            return Ok(self.done(Vec::new()));
        }
        let record = self.find(account, name)?;
        self.drop_stream_at(&record, attempt.map_or(self.context.turn.now.wall, |attempt| attempt.first_at));
        self.add_step(&record, &record.assignment.voters, &[], "");
        Ok(self.done(vec![record]))
    }

    pub(crate) fn purge_account(&mut self, account: &str) -> Done {
        let records: Vec<_> = self.metadata.streams_of(account).cloned().collect();
        for record in &records {
            self.drop_stream(record);
            self.add_step(record, &record.assignment.voters, &[], "");
        }
        for change in self.metadata.changes_for_purge(account, self.next_stream(), self.context.turn.now.wall) {
            self.change(change);
        }
        self.done(records)
    }

    /// Decides whether a stream that `server` brings along can be adopted. Returns true if it has been already.
    pub(crate) fn check_offer(
        &self,
        server: ServerId,
        offer: &Offer,
        subjects: &Sublist<u64>,
    ) -> Result<bool, ApiError> {
        let account = offer.account.as_str();
        let config = &offer.config;
        match self.metadata.find(account, &config.name) {
            Some(record) if record.created == offer.created && record.involves(server) => Ok(true),
            Some(_) => Err(ErrorCode::StreamNameExist.error()),
            None if self.metadata.find_dropped(account, &config.name, offer.created).is_some() => {
                Err(ErrorCode::StreamNotFound.error())
            }
            None if (Listed { metadata: &self.metadata, account, subjects })
                .overlaps(&config.name, &config.subjects) =>
            {
                Err(ErrorCode::StreamSubjectOverlap.error())
            }
            None => Ok(false),
        }
    }

    /// Adopts a stream whose best store is on `bootstrap_server`. Missing replicas are added later, as for any stream.
    pub(crate) fn adopt(&mut self, bootstrap_server: BootstrapServer, offer: &Offer) {
        let mut voters = vec![bootstrap_server.server];
        for server in offer.servers.iter().filter_map(|name| self.metadata.server_named(name)) {
            if !voters.contains(&server.id) && voters.len() < crate::record::replicas_of(&offer.config) {
                voters.push(server.id);
            }
        }
        let cluster = self.metadata.server(bootstrap_server.server).map_or("", |server| &server.info.cluster).into();
        let record = self.new_record(&offer.account, offer.config.clone(), cluster, bootstrap_server, voters);
        tracing::info!(
            "JetStream cluster adopts stream {} from {}",
            label(&record),
            self.metadata.name_of(bootstrap_server.server)
        );
        self.put(started(StreamRecord { created: offer.created, ..record }, false));
    }

    /// Starts a stream whose backup is in place on its bootstrap server.
    pub(crate) fn finish_restore(&mut self, record: &StreamRecord) {
        self.put(started(record.clone(), false));
    }

    /// Records the members of a group. A stream that is down to its one desired replica continues without the group.
    pub(crate) fn record_membership(&mut self, record: &StreamRecord, reported: CommittedMembership) {
        let mut record = record.clone();
        if record.is_standalone
            || record.phase == Phase::Restoring
            || !Arc::make_mut(&mut record.assignment).apply_reported(reported)
        {
            return;
        }
        if matches!(record.phase, Phase::Bootstrapping { .. }) {
            record.phase = Phase::Running;
        }
        if record.assignment.is_complete() {
            record.origin = None;
            if record.replicas() == 1 && record.assignment.voters.len() == 1 {
                record.is_standalone = true;
                record.phase = Phase::Running;
            }
        }
        self.put(record);
    }

    /// Replaces the group of a stream.
    pub(crate) fn rebootstrap(&mut self, record: &StreamRecord, bootstrap_server: BootstrapServer) {
        let mut next = record.clone();
        Arc::make_mut(&mut next.assignment).rebootstrap(&record.assignment, self.next_group(), bootstrap_server);
        if next.phase == Phase::Closing {
            next.phase = Phase::Running;
        }
        self.put(next);
    }

    /// Gives a group that has never reported a membership another bootstrap server if its own has restarted, or is
    /// offline and had no content.
    ///
    /// Nothing was acknowledged, so no quorum recovery is needed. Returns whether it did.
    pub(crate) fn replace_bootstrap_server(&mut self, record: &StreamRecord, is_empty: bool) -> bool {
        let old = record.assignment.bootstrap_server;
        let bootstrap_server = match self.incarnation_of(old.server) {
            Some(run) => Some(run).filter(|run| *run != old),
            None if is_empty && !self.is_live(old.server) => self.choose_bootstrap_server(&record.assignment.voters),
            None => None,
        };
        bootstrap_server.inspect(|bootstrap_server| self.rebootstrap(record, *bootstrap_server)).is_some()
    }

    /// Checks that a server of the stream is live, and that this version knows all its settings.
    pub(super) fn check_reachable(&self, record: &StreamRecord) -> Result<(), ApiError> {
        if record.phase == Phase::Restoring {
            return Err(ErrorCode::StreamNotFound.error());
        }
        record.check_supported()?;
        let is_reachable = record.assignment.servers_with_data.iter().any(|server| self.is_live(*server));
        if is_reachable { Ok(()) } else { Err(ErrorCode::StreamOffline.error()) }
    }

    /// Checks that the servers which keep the stream have room for a higher `max_bytes`.
    fn check_growth(&self, old: &StreamRecord, new: &StreamRecord) -> Result<(), ApiError> {
        let more = new.config.bytes_max().unwrap_or(0).saturating_sub(old.config.bytes_max().unwrap_or(0));
        let staying = new.assignment.voters.iter().filter(|server| old.assignment.voters.contains(server));
        if staying
            .filter_map(|it| self.metadata.server(*it))
            .all(|server| more <= self.room(server, new.config.storage))
        {
            return Ok(());
        }
        Err(match new.config.storage {
            StorageType::Memory => ErrorCode::MemoryResourcesExceeded.error(),
            StorageType::File => ErrorCode::StorageResourcesExceeded.error(),
        })
    }

    fn admit<T>(&self, request: &StreamRequest, subjects: &Sublist<u64>, decide: impl FnOnce(Admission<'_>) -> T) -> T {
        let streams = Listed { metadata: &self.metadata, account: &request.account, subjects };
        decide(Admission { streams: &streams, policy: &request.policy, server: self.context.settings.limits })
    }

    /// Returns the stream that an earlier attempt of a request has created or reserved.
    fn created_earlier(&self, request: &StreamRequest) -> Option<Arc<StreamRecord>> {
        let time = request.attempt?.earlier()?;
        self.metadata.find(&request.account, &request.name).filter(|record| record.created == time).cloned()
    }

    fn place_new(&mut self, request: &StreamRequest, config: StreamConfig) -> Result<StreamRecord, ApiError> {
        // A second stream from one request would undo a confirmed deletion, and assign the sequences of the first one again.
        let earlier = request.attempt.and_then(Attempt::earlier);
        if earlier.is_some_and(|time| self.metadata.find_dropped(&request.account, &request.name, time).is_some()) {
            return Err(ErrorCode::StreamCreate.because("the stream was deleted before its creation was confirmed"));
        }
        let wanted = Wanted { stored_bytes: request.stored_bytes, ..Wanted::new(&config) };
        let (cluster, voters, bootstrap_server) = if let Some(server) = request.stored_on {
            let found = self.metadata.server(server).filter(|it| !it.is_leaving).zip(self.incarnation_of(server));
            let (found, run) =
                found.ok_or_else(|| ErrorCode::ClusterNoPeers.because("the server that has the files is offline"))?;
            let cluster = found.info.cluster.as_str();
            if config.bytes_max().is_some_and(|reserved| reserved > self.room(found, config.storage)) {
                return Err(ErrorCode::StorageResourcesExceeded.error());
            }
            (cluster.into(), self.select(Wanted { kept: &[server], ..wanted }, cluster)?, run)
        } else {
            let (cluster, voters) = self.select_anywhere(wanted, &request.client_cluster)?;
            let run = self.choose_bootstrap_server(&voters).expect("placement has found a majority online");
            (cluster, voters, run)
        };
        let mut record = self.new_record(&request.account, config, cluster, bootstrap_server, voters);
        record.created = request.attempt.map_or(record.created, |attempt| attempt.first_at);
        // Servers recognise the files of a deleted stream by this time.
        while self.metadata.find_dropped(&request.account, &request.name, record.created).is_some() {
            record.created = record.created + Duration::from_nanos(1);
        }
        self.add_step(&record, &[], &record.assignment.voters, "");
        Ok(record)
    }

    pub(super) fn new_record(
        &mut self,
        account: &str,
        config: StreamConfig,
        cluster: Arc<str>,
        bootstrap_server: BootstrapServer,
        voters: Vec<ServerId>,
    ) -> StreamRecord {
        let id = self.next_stream();
        StreamRecord {
            id,
            account: account.into(),
            group_name: self.group_name(&config),
            created: self.context.turn.now.wall,
            config: Arc::new(config),
            unsupported: None,
            config_version: 1,
            cluster,
            is_standalone: voters.len() == 1,
            assignment: Arc::new(Assignment::new(id, self.next_group(), bootstrap_server, voters)),
            phase: Phase::Restoring,
            origin: None,
        }
    }
}

/// Returns the record in the phase in which its servers start it.
pub(super) fn started(record: StreamRecord, is_empty: bool) -> StreamRecord {
    StreamRecord {
        phase: if record.is_standalone { Phase::Running } else { Phase::Bootstrapping { is_empty } },
        ..record
    }
}
