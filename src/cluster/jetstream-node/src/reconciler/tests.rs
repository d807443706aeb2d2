//! The decisions of the reconciler, for a server that has what each test gives it.

use std::cell::RefCell;
use std::ops::DerefMut;

use clock::Timestamp;
use jetstream_api::{StorageType, StreamConfig};
use jetstream_meta::take_over::Inventories;
use jetstream_meta::{Dropped, Origin, StoredStream, StreamReport};
use raft_group::{Assignment, BootstrapServer, GroupId, Incarnation};

use super::*;

const OWN: BootstrapServer = BootstrapServer { server: ServerId(1), incarnation: Incarnation(1) };

#[derive(Default)]
struct Server {
    now: Moment,
    lacks_account: bool,
    lacks_login: bool,
    running: Option<RunningStream>,
    files: Option<StoredStream>,
    has_logs: bool,
    /// Other streams with logs.
    logged: Vec<StreamId>,
    has_other_history: bool,
    has_log_failed: bool,
    /// The action that fails.
    fails: &'static str,
    take_over: RefCell<TakeOver>,
    reconciler: Reconciler,
}

impl LocalState for Server {
    fn id(&self) -> ServerId {
        OWN.server
    }

    fn incarnation(&self) -> Incarnation {
        OWN.incarnation
    }

    fn now(&self) -> Moment {
        self.now
    }

    fn has_account(&self) -> bool {
        !self.lacks_account
    }

    fn is_account_unknown(&self) -> bool {
        self.lacks_account
    }

    fn has_hub_login(&self) -> bool {
        !self.lacks_login
    }

    fn running(&mut self) -> Option<RunningStream> {
        self.running
    }

    fn files(&self) -> Result<Option<StoredStream>, store::Error> {
        Ok(self.files.clone())
    }

    fn last_sequence(&self, _: &StreamConfig) -> Result<u64, store::Error> {
        Ok(0)
    }

    fn has_logs(&self, _: StreamId) -> bool {
        self.has_logs
    }

    fn logged_streams(&self) -> Vec<StreamId> {
        self.logged.clone()
    }

    fn has_own_logs(&self, _: &Assignment) -> bool {
        self.has_logs
    }

    fn has_other_history(&self) -> bool {
        self.has_other_history
    }

    fn has_log_failed(&self) -> bool {
        self.has_log_failed
    }

    fn take_over(&self) -> impl DerefMut<Target = TakeOver> {
        self.take_over.borrow_mut()
    }

    fn read_inventory(&self) -> Option<Inventories> {
        None
    }
}

impl Server {
    /// Has the files of the stream `id`.
    fn with_files(id: u64, has_snapshot: bool) -> Self {
        let (account, name, meta) = ("A".to_owned(), "S".to_owned(), Ok((config(), created(id))));
        let files = StoredStream {
            account,
            name,
            meta,
            unsupported: None,
            has_snapshot,
            is_empty: false,
            adoption: None,
            orphaned: None,
        };
        Self { files: Some(files), has_logs: has_snapshot, ..Self::default() }
    }

    /// Runs a replica of the stream `id`.
    fn with_replica(id: u64) -> Self {
        let running =
            RunningStream { created: created(id), logged_as: Some(StreamId(id)), is_retired: false, has_ended: false };
        Self { running: Some(running), ..Self::with_files(id, true) }
    }

    /// Reconciles the name, and returns the names of the actions. Labels are left out.
    fn reconcile(&mut self, metadata: &Arc<ClusterMetadata>) -> String {
        let reconciliation = self.reconciler.begin(name(), Arc::clone(metadata));
        self.perform(reconciliation)
    }

    fn perform(&mut self, mut reconciliation: Reconciliation) -> String {
        let mut done = Vec::new();
        while let Some(action) = reconciliation.next_action(self) {
            let kind: String = format!("{action:?}").chars().take_while(char::is_ascii_alphabetic).collect();
            if kind == self.fails {
                reconciliation.handle_failure("the disk is full".to_owned());
            } else if matches!(action, Action::Delete(..) | Action::DeleteFiles(..) | Action::SetAside) {
                self.files = None;
            } else if let (Action::Label(store::Label::Adopt, text), Some(files)) = (&action, &mut self.files) {
                files.adoption = text.as_ref().map(|_| Vec::new());
            }
            assert!(!matches!(action, Action::Report(_, StreamReport::Serving { .. })), "only a commit allows that");
            done.extend((kind != "Label").then_some(kind));
        }
        self.reconciler.finish(reconciliation);
        done.join(" ")
    }

    /// Runs a round without its reconciliations, and returns whether it had the name.
    fn is_due_after(&mut self, seconds: u64, metadata: &Arc<ClusterMetadata>) -> bool {
        self.now = self.now + Duration::from_secs(seconds);
        self.reconciler.handle_metadata([]);
        let round = self.reconciler.plan(OWN.server, self.now, Arc::clone(metadata), |_| None, Vec::new());
        self.reconciler.finish_round(false);
        round.names == [name()]
    }

    fn idle(&self) -> Option<&Idle> {
        self.reconciler.idle().get(&name())
    }
}

fn name() -> StreamName {
    ("A".into(), "S".to_owned())
}

fn config() -> StreamConfig {
    StreamConfig { name: "S".to_owned(), ..StreamConfig::default() }
}

fn created(id: u64) -> Timestamp {
    Timestamp::EPOCH + Duration::from_secs(id)
}

fn record(id: u64, voters: &[u64]) -> StreamRecord {
    let assignment = Assignment::new(StreamId(id), GroupId(id), OWN, voters.iter().copied().map(ServerId).collect());
    StreamRecord {
        id: StreamId(id),
        account: "A".into(),
        group_name: "G".into(),
        created: created(id),
        config: Arc::new(config()),
        unsupported: None,
        config_version: 1,
        cluster: "C".into(),
        assignment: Arc::new(assignment),
        is_standalone: voters.len() == 1,
        phase: Phase::Running,
        origin: None,
    }
}

/// Returns a stream that has had three replicas, and has one.
fn scaled_down(id: u64) -> StreamRecord {
    let mut record = record(id, &[1, 2, 3]);
    Arc::make_mut(&mut record.assignment).reassign(vec![OWN.server], Vec::new());
    StreamRecord { is_standalone: true, ..record }
}

fn dropped(id: u64, only_on: Option<Vec<ServerId>>) -> Dropped {
    let (account, name) = name();
    Dropped { id: StreamId(id), account, name, created: created(id), time: created(id), only_on }
}

fn listing(record: StreamRecord) -> Arc<ClusterMetadata> {
    Arc::new(ClusterMetadata::of(vec![record], Vec::new()))
}

#[test]
fn an_assigned_stream_starts_from_what_the_server_has() {
    let (standalone, replicated) = (listing(record(5, &[1])), listing(record(5, &[1, 2, 3])));
    assert_eq!(Server::default().reconcile(&standalone), "Create");
    assert_eq!(Server::with_files(5, false).reconcile(&standalone), "Open Update");
    assert_eq!(Server::with_files(5, true).reconcile(&standalone), "OpenReplica");
    assert_eq!(Server { has_logs: true, ..Server::default() }.reconcile(&standalone), "OpenReplica");
    assert_eq!(Server::default().reconcile(&replicated), "OpenReplica");
    assert_eq!(Server::with_replica(5).reconcile(&replicated), "Update");
    assert_eq!(Server::default().reconcile(&listing(record(5, &[2]))), "");
}

#[test]
fn below_the_required_level_only_standalone_streams_run() {
    let below = |record| Arc::new(ClusterMetadata::of(vec![record], Vec::new()).at_level(Level::THIRD));
    assert_eq!(Server::default().reconcile(&below(record(5, &[1]))), "Create");
    assert_eq!(Server::with_files(5, false).reconcile(&below(record(5, &[1]))), "Open Update");

    let running = RunningStream { created: created(5), logged_as: None, is_retired: false, has_ended: false };
    let standalone = Server { running: Some(running), ..Server::with_files(5, false) };
    for (mut server, record, after_raise) in [
        (Server::default(), record(5, &[1, 2, 3]), "OpenReplica"),
        (Server::with_files(5, true), record(5, &[1, 2, 3]), "OpenReplica"),
        (Server::with_files(5, true), scaled_down(5), "OpenReplica"),
        (standalone, record(5, &[1, 2, 3]), "Update"),
    ] {
        assert_eq!(server.reconcile(&below(record.clone())), "");
        assert_eq!(server.idle(), Some(&Idle::BelowLevel));
        assert_eq!(server.reconcile(&listing(record)), after_raise);
        assert_eq!(server.idle(), None);
    }
}

#[test]
fn an_empty_stream_is_new_only_at_its_first_start_in_the_chosen_process() {
    let is_new = |server: &mut Server, record| {
        let mut reconciliation = server.reconciler.begin(name(), listing(record));
        let actions = Vec::from_iter(std::iter::from_fn(|| reconciliation.next_action(server)));
        server.reconciler.finish(reconciliation);
        actions.iter().any(|action| matches!(action, Action::Create(_, crate::Past::Known)))
    };
    let server = &mut Server { lacks_account: true, ..Server::default() };
    assert_eq!(server.reconcile(&listing(record(5, &[1]))), "LoadAccount");
    server.lacks_account = false;
    assert_eq!([5, 5, 6].map(|id| is_new(server, record(id, &[1]))), [true, false, true]);
    let mut restarted = record(7, &[1]);
    Arc::make_mut(&mut restarted.assignment).bootstrap_server.incarnation = Incarnation(0);
    assert!(!is_new(server, restarted) && !is_new(server, scaled_down(8)));
}

#[test]
fn only_evidence_deletes_a_stream() {
    let deleted = |only_on| Arc::new(ClusterMetadata::of(Vec::new(), vec![dropped(5, only_on)]));
    assert_eq!(Server::with_replica(5).reconcile(&deleted(None)), "Delete");
    assert_eq!(Server::with_files(5, true).reconcile(&deleted(None)), "DeleteFiles");
    for metadata in [Arc::default(), deleted(Some(vec![ServerId(2)])), listing(record(6, &[2]))] {
        let mut server = Server::with_replica(5);
        assert_eq!(server.reconcile(&metadata), "Stop");
        assert!(matches!(server.idle(), Some(Idle::Orphan(_))));
    }
}

#[test]
fn a_replica_that_is_being_moved_away_keeps_running() {
    let mut moving = record(5, &[1, 2, 3]);
    Arc::make_mut(&mut moving.assignment).reassign([2, 3, 4].map(ServerId).to_vec(), Vec::new());
    assert_eq!(Server::with_replica(5).reconcile(&listing(moving)), "Update");
}

#[test]
fn a_successor_of_the_same_name_never_gets_the_old_files() {
    let replaced = Arc::new(ClusterMetadata::of(vec![record(6, &[1])], vec![dropped(5, None)]));
    assert_eq!(Server { has_logs: false, ..Server::with_replica(5) }.reconcile(&replaced), "Delete Create");
    assert_eq!(Server::with_files(5, false).reconcile(&listing(record(6, &[1]))), "SetAside Create");
    let mut server = Server { fails: "DeleteFiles", ..Server::with_files(5, false) };
    assert_eq!(server.reconcile(&replaced), "DeleteFiles");
}

#[test]
fn unreadable_files_keep_a_standalone_stream_offline_only_if_they_can_be_its_own() {
    let damaged = |mut server: Server| {
        server.files.iter_mut().for_each(|files| files.meta = Err("meta.inf is missing".to_owned()));
        Server { has_logs: false, ..server }
    };
    let (new, mut old) = (listing(record(5, &[1])), record(5, &[1]));
    Arc::make_mut(&mut old.assignment).bootstrap_server.incarnation = Incarnation(0);
    assert_eq!(damaged(Server::with_files(4, false)).reconcile(&new), "SetAside Create");
    assert_eq!(damaged(Server::with_files(5, false)).reconcile(&listing(old)), "");
    let (mut server, scaled_down) = (damaged(Server::with_replica(5)), listing(scaled_down(5)));
    server.running.iter_mut().for_each(|running| running.has_ended = true);
    assert_eq!(server.reconcile(&scaled_down), "Stop");
    server.running = None;
    assert_eq!(server.reconcile(&scaled_down), "");
}

#[test]
fn unreadable_files_of_a_deleted_replica_make_way_after_a_restart() {
    let torn = |has_snapshot, logged: &[u64]| {
        let mut server = Server::with_files(4, has_snapshot);
        server.files.iter_mut().for_each(|files| files.meta = Err("meta.sum does not fit meta.inf".to_owned()));
        Server { has_logs: false, logged: logged.iter().copied().map(StreamId).collect(), ..server }
    };
    let placed_earlier = |mut record: StreamRecord, only_on| {
        Arc::make_mut(&mut record.assignment).bootstrap_server.incarnation = Incarnation(0);
        let other = Dropped { name: "T".to_owned(), ..dropped(3, None) };
        Arc::new(ClusterMetadata::of(vec![record], vec![other, dropped(4, only_on)]))
    };
    let metadata = placed_earlier(record(5, &[1]), None);
    assert_eq!(torn(true, &[]).reconcile(&metadata), "SetAside Create");
    assert_eq!(torn(false, &[4]).reconcile(&metadata), "SetAside Create");
    // These may be the files of the stream itself.
    assert_eq!(torn(false, &[3]).reconcile(&metadata), "");
    assert_eq!(torn(true, &[]).reconcile(&placed_earlier(scaled_down(5), None)), "");
    assert_eq!(torn(false, &[4]).reconcile(&placed_earlier(record(5, &[1]), Some(Vec::new()))), "");

    // The log stays until the files are out of the way.
    let mut server = torn(false, &[4]);
    for (fails, is_stale) in [("SetAside", false), ("", true)] {
        (server.fails, server.now) = (fails, server.now + RETRY_INTERVAL);
        server.reconciler.handle_metadata([]);
        server.reconciler.plan(OWN.server, server.now, Arc::clone(&metadata), |_| None, vec![name()]);
        server.reconcile(&metadata);
        assert_eq!(server.reconciler.finish_round(false).stale_logs.map(|it| it.contains(StreamId(4))), Some(is_stale));
    }
}

#[test]
fn a_replica_that_has_failed_is_opened_again_unless_the_log_has_failed() {
    for (has_log_failed, expected) in [(false, "Stop OpenReplica"), (true, "Update")] {
        let mut server = Server { has_log_failed, ..Server::with_replica(5) };
        server.running.iter_mut().for_each(|running| running.has_ended = true);
        assert_eq!(server.reconcile(&listing(record(5, &[1, 2, 3]))), expected);
    }
}

#[test]
fn a_replica_that_fails_again_while_it_is_opened_is_retried() {
    let (mut server, metadata) = (Server::with_files(5, true), listing(record(5, &[1, 2, 3])));
    assert!(server.is_due_after(0, &metadata));
    server.reconciler.handle_stream_failure(name());
    let mut reconciliation = server.reconciler.begin(name(), Arc::clone(&metadata));
    while reconciliation.next_action(&mut server).is_some() {}
    server.reconciler.handle_stream_failure(name());
    server.reconciler.finish(reconciliation);
    assert!(matches!(server.idle(), Some(Idle::Faulty(_))) && server.is_due_after(5, &metadata));
}

#[test]
fn a_failed_start_is_retried_and_reported_only_for_a_new_stream() {
    let metadata = listing(record(5, &[1]));
    assert_eq!(Server { fails: "Open", ..Server::with_files(5, false) }.reconcile(&metadata), "Open");
    let mut server = Server { fails: "Create", ..Server::default() };
    assert!(server.is_due_after(0, &metadata));
    assert_eq!(server.reconcile(&metadata), "Create Report");
    assert_eq!(server.reconciler.fault_of(&record(5, &[1])).as_deref(), Some("the disk is full"));
    assert!(!server.is_due_after(4, &metadata) && server.is_due_after(1, &metadata));
    server.fails = "";
    assert_eq!((server.reconcile(&metadata).as_str(), server.idle()), ("Create", None));
}

#[test]
fn a_stream_waits_for_its_account() {
    let (mut server, metadata) = (Server { lacks_account: true, ..Server::default() }, listing(record(5, &[1])));
    assert!(server.is_due_after(0, &metadata));
    assert_eq!((server.reconcile(&metadata).as_str(), server.idle()), ("LoadAccount", Some(&Idle::WithoutAccount)));
    server.reconciler.handle_account("A");
    assert!(server.reconciler.has_work() && server.is_due_after(0, &metadata));
}

#[test]
fn a_leafnode_starts_moves_deletes_and_offers_streams_only_for_an_account_that_has_logged_in_to_the_hub() {
    let in_memory =
        |record| StreamRecord { config: Arc::new(StreamConfig { storage: StorageType::Memory, ..config() }), ..record };
    let restarted = |mut record: StreamRecord| {
        Arc::make_mut(&mut record.assignment).bootstrap_server.incarnation = Incarnation(0);
        record
    };
    let moving = |record| {
        let origin = Origin { servers: vec![], cluster: "E".into(), replicas: 3, placement: None, is_move: true };
        StreamRecord { origin: Some(Arc::new(origin)), ..record }
    };
    let single = || record(5, &[1]);
    let group = || record(5, &[1, 2, 3]);
    let new_group = || StreamRecord { phase: Phase::Bootstrapping { is_empty: true }, ..group() };
    let deleted = || Arc::new(ClusterMetadata::of(Vec::new(), vec![dropped(5, None)]));
    let empty: fn() -> Server = Server::default;
    let files: fn() -> Server = || Server::with_files(5, false);
    let replica: fn() -> Server = || Server::with_replica(5);
    // The actions with a login and without one. A report makes the meta leader drop the record.
    let table = [
        ("placed", empty, listing(single()), ["Create", "Report"]),
        ("placed in memory", empty, listing(in_memory(single())), ["Create", "Report"]),
        ("placed group", empty, listing(in_memory(new_group())), ["OpenReplica", "Report"]),
        ("placed follower", empty, listing(restarted(in_memory(new_group()))), ["OpenReplica", ""]),
        ("scaled here", empty, listing(group()), ["OpenReplica", ""]),
        ("moved here", empty, listing(moving(in_memory(group()))), ["OpenReplica", ""]),
        ("restart", files, listing(restarted(single())), ["Open Update", "Open Update"]),
        ("restart in memory", empty, listing(restarted(in_memory(single()))), ["Create", "Create"]),
        ("restart of a group in memory", empty, listing(in_memory(group())), ["OpenReplica", "OpenReplica"]),
        ("restart without files", empty, listing(restarted(single())), ["Create", ""]),
        ("scaled down, files lost", empty, listing(scaled_down(5)), ["Create", ""]),
        ("running", replica, listing(group()), ["Update", "Update"]),
        ("running, moved away", replica, listing(moving(group())), ["Update", ""]),
        ("restart, moved away", files, listing(moving(group())), ["OpenReplica", ""]),
        ("running, deleted", replica, deleted(), ["Delete", "Stop"]),
        ("restart, deleted", files, deleted(), ["DeleteFiles", ""]),
        ("replaced", files, listing(record(6, &[1])), ["SetAside Create", ""]),
        ("not in the metadata", files, Arc::default(), ["Offer", ""]),
    ];
    for (case, server, metadata, expected) in table {
        for (lacks_login, expected) in [false, true].into_iter().zip(expected) {
            let mut server = Server { lacks_login, ..server() };
            assert_eq!(server.reconcile(&metadata), expected, "{case}, {lacks_login}");
            let is_waiting = matches!(server.idle(), Some(Idle::Kept | Idle::OfferFailed));
            assert_eq!(is_waiting, matches!(expected, "" | "Report" | "Stop"), "{case}, {lacks_login}");
        }
    }
}

#[test]
fn a_leafnode_neither_removes_nor_offers_the_files_of_an_account_without_jetstream() {
    let of = |streams, dropped| Arc::new(ClusterMetadata::of(streams, dropped).with_leafnode(OWN.server));
    let table = [
        ("assigned", of(vec![record(5, &[1])], vec![]), "LoadAccount"),
        ("deleted", of(vec![], vec![dropped(5, None)]), ""),
        ("replaced", of(vec![record(6, &[1])], vec![]), ""),
        ("not in the metadata", of(vec![], vec![]), ""),
    ];
    for (case, metadata, expected) in table {
        let mut server = Server { lacks_account: true, ..Server::with_files(5, false) };
        assert_eq!(server.reconcile(&metadata), expected, "{case}");
        assert_eq!(server.idle() == Some(&Idle::Kept), expected.is_empty(), "{case}");
    }
}

#[test]
fn a_leafnode_keeps_the_logs_of_a_deleted_stream_with_its_files() {
    let deleted = Arc::new(ClusterMetadata::of(Vec::new(), vec![dropped(5, None)]).with_leafnode(OWN.server));
    let mut server = Server { lacks_login: true, ..Server::with_files(5, true) };
    assert_eq!(server.reconcile(&deleted), "");
    server.reconciler.handle_metadata([]);
    assert_eq!(server.reconciler.plan(OWN.server, server.now, deleted, |_| None, Vec::new()).names, [name()]);
    assert!(server.reconciler.finish_round(false).stale_logs.is_some_and(|stale| !stale.contains(StreamId(5))));
}

#[test]
fn a_restore_gets_its_name_cleared_and_nothing_started() {
    let reserved = StreamRecord { phase: Phase::Restoring, ..record(6, &[1]) };
    let metadata = Arc::new(ClusterMetadata::of(vec![reserved], vec![dropped(5, None)]));
    assert_eq!(Server::with_replica(5).reconcile(&metadata), "Delete");
    assert_eq!(Server::with_replica(6).reconcile(&metadata), "");
    let mut unreadable = Server::with_files(5, false);
    unreadable.files.iter_mut().for_each(|files| files.meta = Err("meta.inf is missing".to_owned()));
    // Its first attempt would set the files aside.
    unreadable.lacks_account = true;
    assert_eq!((unreadable.reconcile(&metadata).as_str(), unreadable.idle()), ("", None));
    let restore = |mut server: Server, stream, metadata: &Arc<ClusterMetadata>, is_free| {
        assert!(server.is_due_after(0, metadata));
        let reconciliation = server.reconciler.begin_restore(StreamId(stream), Arc::clone(metadata), is_free).ok()?;
        let done = server.perform(reconciliation);
        assert!(server.idle().is_none() && server.is_due_after(0, metadata));
        Some(done)
    };
    assert_eq!(restore(Server::with_replica(5), 6, &metadata, true).as_deref(), Some("Delete PlaceRestored Report"));
    let full = Server { fails: "PlaceRestored", ..Server::default() };
    assert_eq!(restore(full, 6, &metadata, true).as_deref(), Some("PlaceRestored"));
    assert_eq!(restore(Server::default(), 6, &metadata, false), None);
    assert_eq!(restore(Server::default(), 5, &metadata, true), None);
    assert_eq!(restore(Server::default(), 6, &listing(record(6, &[1])), true), None);
}

#[test]
fn an_offer_is_repeated_until_the_cluster_refuses_it() {
    let (mut server, empty) = (Server::with_files(5, false), Arc::default());
    server.reconciler.handle_start(true);
    assert_eq!(server.reconcile(&empty), "Offer");
    assert!(server.is_due_after(0, &empty));
    assert_eq!(server.reconcile(&empty), "");
    server.reconciler.handle_offer_response(name(), Err(ErrorCode::ClusterNotAvail.error()));
    assert!(!server.is_due_after(0, &empty) && server.is_due_after(5, &empty));
    assert!(server.reconciler.is_adopting());

    // The response overtakes the end of the reconciliation.
    let mut reconciliation = server.reconciler.begin(name(), Arc::clone(&empty));
    assert!(matches!(reconciliation.next_action(&mut server), Some(Action::Offer(_))));
    server.reconciler.handle_offer_response(name(), Err(ErrorCode::StreamSubjectOverlap.error()));
    assert!(reconciliation.next_action(&mut server).is_none());
    server.reconciler.finish(reconciliation);
    assert!(server.is_due_after(0, &empty));
    assert_eq!(server.reconcile(&empty), "");
    assert!(matches!(server.idle(), Some(Idle::Orphan(_))));
    assert!(!server.reconciler.is_adopting() && !server.is_due_after(5, &empty));
}

#[test]
fn only_the_first_round_waits_for_newer_metadata_and_not_for_ever() {
    let (mut reconciler, metadata, start) = (Reconciler::default(), ClusterMetadata::default(), Moment::default());
    let live = |revision| [AnnouncedRevision { revision, is_live: true, is_linked: true }];
    let foreign = |revision, is_linked| [AnnouncedRevision { revision, is_live: false, is_linked }];
    assert!(!reconciler.waits_for_metadata(&metadata, &foreign(1000, true), start), "it is an unrelated cluster");
    assert!(!reconciler.waits_for_metadata(&metadata, &foreign(1 << 24, false), start));
    assert!(reconciler.waits_for_metadata(&metadata, &foreign(1 << 24, true), start), "it has been rescued");
    assert!(!reconciler.waits_for_metadata(&metadata, &live(0), start));
    assert!(reconciler.waits_for_metadata(&metadata, &live(1), start));
    assert!(!reconciler.waits_for_metadata(&metadata, &live(1), start + CATCH_UP_WAIT_MAX));
    reconciler.finish_round(false);
    assert!(!reconciler.waits_for_metadata(&metadata, &live(1), start));
}

#[test]
fn a_round_finds_a_running_stream_that_no_metadata_has_shown() {
    let (mut server, metadata) = (Server::default(), Arc::new(ClusterMetadata::of(Vec::new(), vec![dropped(5, None)])));
    assert!(!server.is_due_after(0, &metadata));
    server.reconciler.handle_metadata([StreamId(5)]);
    let round = server.reconciler.plan(OWN.server, server.now + RETRY_INTERVAL, metadata, |_| Some(name()), Vec::new());
    assert_eq!(round.names, [name()]);
    let stale_logs = server.reconciler.finish_round(false).stale_logs;
    assert!(stale_logs.is_some_and(|stale| stale.contains(StreamId(5)) && !stale.contains(StreamId(6))));
}

#[test]
fn a_reservation_is_given_back_unless_a_restore_takes_it() {
    let reserved = |id| StreamRecord {
        config: Arc::new(StreamConfig { name: format!("S{id}"), ..config() }),
        phase: Phase::Restoring,
        ..record(id, &[1])
    };
    let (metadata, mut reconciler) =
        (Arc::new(ClusterMetadata::of(vec![reserved(1), reserved(2)], Vec::new())), Reconciler::default());
    reconciler.handle_metadata([StreamId(1), StreamId(2)]);
    let mut take = |server, id| reconciler.take_reservation(&metadata, server, ("A", "S1"), Some(StreamId(id)));
    assert!(take(ServerId(2), 1).is_none());
    assert!(take(OWN.server, 7).is_none(), "the request of a deleted reservation has taken the next one");
    assert!(take(OWN.server, 1).is_some());
    let mut given_back = |seconds| {
        let now = Moment::default() + Duration::from_secs(seconds);
        let round = reconciler.plan(OWN.server, now, Arc::clone(&metadata), |_| None, Vec::new());
        let streams: Vec<_> = round.reports.into_iter().map(|(stream, _)| stream.0).collect();
        (streams, reconciler.next_retry().since(now).as_secs())
    };
    assert_eq!([0, 2, 3, 10].map(&mut given_back), [(vec![], 3), (vec![], 1), (vec![2], 5), (vec![], 5)]);
    for (name, id) in [("S1", 1), ("S2", 2)] {
        assert!(reconciler.take_reservation(&metadata, OWN.server, ("A", name), Some(StreamId(id))).is_none());
    }
}

#[test]
fn offered_files_keep_their_place_until_the_cluster_refuses_them() {
    let other = Arc::new(ClusterMetadata::of(vec![record(2, &[1])], Vec::new()));
    let mut server = Server::with_files(1, false);
    assert_eq!(server.reconcile(&Arc::default()), "Offer");
    assert_eq!(server.reconcile(&other), "");
    // A restart.
    server.reconciler = Reconciler::default();
    assert_eq!(server.reconcile(&other), "Offer");
    server.reconciler.handle_offer_response(name(), Err(ErrorCode::StreamNameExist.error()));
    assert_eq!(server.reconcile(&other), "SetAside Create");
}

#[test]
fn a_replica_that_a_lost_history_has_moved_here_is_kept_as_an_orphan() {
    let mut record = record(5, &[2, 3, 4]);
    let reported = raft_group::CommittedMembership { group: GroupId(5), membership: Default::default() };
    Arc::make_mut(&mut record.assignment).reported = Some(reported);
    let elsewhere = listing(record);
    assert_eq!(Server::with_replica(5).reconcile(&elsewhere), "Delete RemoveLogs");
    let mut server = Server { has_other_history: true, has_logs: false, ..Server::with_replica(5) };
    assert_eq!(server.reconcile(&elsewhere), "Stop");
    assert!(matches!(server.idle(), Some(Idle::Orphan(_))));
}
