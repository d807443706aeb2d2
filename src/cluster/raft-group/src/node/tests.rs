use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now, Timestamp};
use level::Level;

use super::*;
use crate::{Body, Entry, GroupId, Incarnation, Lane, LinkKind, LogPoint, Message, Payload, PeerId, RaftMessage};

const OWN: ServerId = ServerId(1);
const HOUR_NANOS: i64 = 3_600_000_000_000;

impl Link for LinkState {
    fn state(&self) -> &LinkState {
        self
    }
}

/// Any memory of an earlier incarnation contradicts the log, until the loss is recorded.
#[derive(Default)]
struct Log {
    is_loss_recorded: bool,
}

impl NodeObservations for Log {
    fn synced_position(&self) -> u64 {
        0
    }

    fn is_contradicted_by(&self, heartbeat: &ServerHeartbeat) -> bool {
        heartbeat.remembered.is_some() && !self.is_loss_recorded
    }

    fn streams_led_by(&self, _: ServerId) -> Vec<StreamId> {
        Vec::new()
    }

    fn has_owner(&self, _: StreamId) -> bool {
        false
    }
}

/// Server 1, which expects two others.
struct Server {
    core: NodeCore<LinkState>,
    now: Now,
    log: Log,
    /// The effects, without those that only report a change.
    effects: Vec<String>,
    /// The server heartbeats that it has sent.
    sent: Vec<ServerHeartbeat>,
}

/// Another server on one of its links.
struct Remote {
    link: Arc<LinkState>,
    hello: Hello,
    stats: ServerStats,
    remembered: Option<(Incarnation, u64)>,
}

fn handshake(name: &str, kind: LinkKind, serial: u64) -> Handshake {
    Handshake { kind, lane: Lane::Log, serial, name: name.to_owned(), nats_id: name.to_owned(), cluster: String::new() }
}

fn remote_on(handshake: Handshake, id: u64, incarnation: u64) -> Remote {
    let hello = Hello {
        server: ServerId(id),
        incarnation: Incarnation(incarnation),
        level: Level::REQUIRED,
        ..Hello::default()
    };
    Remote { link: Arc::new(LinkState::new(handshake)), hello, stats: ServerStats::default(), remembered: None }
}

fn remote(name: &str, id: u64, incarnation: u64) -> Remote {
    remote_on(handshake(name, LinkKind::Direct, 1), id, incarnation)
}

fn append(entries: Vec<Entry>) -> Message {
    let body = Body::Append { previous: LogPoint::default(), commit: 0, entries };
    Message::Raft(RaftMessage { group: GroupId(1), from: PeerId(1), to: PeerId(2), term: 1, body })
}

impl Server {
    fn new() -> Self {
        let now = Now { wall: Timestamp::from_nanos(10 * HOUR_NANOS), mono: Moment::default() };
        let mut core = NodeCore::new(Hello { server: OWN, cluster_id: Some(7), ..Hello::default() }, now);
        core.start(2, now.mono);
        Self { core, now, log: Log::default(), effects: Vec::new(), sent: Vec::new() }
    }

    /// Returns it with the servers 2 and 3, which are live.
    fn with_others() -> (Self, [Remote; 2]) {
        let mut server = Self::new();
        let others = [remote("b", 2, 5), remote("c", 3, 5)];
        others.iter().for_each(|other| server.connect(other).unwrap());
        server.take_effects();
        (server, others)
    }

    fn call<T>(&mut self, call: impl FnOnce(&mut NodeCore<LinkState>, NodeContext<'_>) -> T) -> T {
        let result = call(&mut self.core, NodeContext { now: self.now, observations: &self.log });
        for effect in self.core.take_effects() {
            match effect {
                NodeEffect::Send(_, Item::ServerHeartbeat(heartbeat)) => self.sent.push(heartbeat),
                NodeEffect::Close(link) => _ = link.close(),
                NodeEffect::Admit(link) => link.open_for_groups(),
                NodeEffect::Server(change) => self.effects.push(format!("{change:?}").replace("ServerId", "")),
                NodeEffect::RecordLoss(_) => self.effects.push("RecordLoss".to_owned()),
                NodeEffect::Ready | NodeEffect::StopGroups => self.effects.push(format!("{effect:?}")),
                NodeEffect::Send(..) | NodeEffect::ServersChanged | NodeEffect::HeartbeatDue => {}
            }
        }
        result
    }

    fn take_effects(&mut self) -> String {
        std::mem::take(&mut self.effects).join(" ")
    }

    fn connect(&mut self, other: &Remote) -> Result<(), String> {
        self.call(|core, context| core.handle_hello(context, &other.link, other.hello.clone(), true))?;
        self.hear(other)
    }

    /// Takes a server heartbeat. The `time` of the remote is how far its clock is ahead of the right one.
    fn hear(&mut self, other: &Remote) -> Result<(), String> {
        let time = Timestamp::from_nanos(self.right_time().nanos() + other.stats.time.nanos());
        let heartbeat = ServerHeartbeat {
            incarnation: other.hello.incarnation,
            synced_position: 100,
            remembered: other.remembered,
            stats: ServerStats { time, ..other.stats.clone() }.encode(),
        };
        self.call(|core, context| core.handle_heartbeat(context, &other.link, other.hello.server, &heartbeat))
    }

    fn right_time(&self) -> Timestamp {
        Timestamp::from_nanos(10 * HOUR_NANOS) + self.now.mono.since(Moment::default())
    }

    /// Lets 200 ms pass, hears these servers, and runs a round.
    fn round(&mut self, others: &[Remote], measurements: Measurements<'_>) -> HeartbeatRound {
        self.now = Now { wall: self.now.wall + HEARTBEAT_INTERVAL, mono: self.now.mono + HEARTBEAT_INTERVAL };
        others.iter().for_each(|other| self.hear(other).unwrap());
        self.call(|core, context| core.run_heartbeats(context, measurements))
    }

    /// Runs rounds, and returns a letter for each: a step-down, withdrawn or renewed claims, or nothing.
    fn rounds(&mut self, count: usize, others: &[Remote], measurements: Measurements<'_>) -> String {
        let letter = |round: HeartbeatRound| match round.claims {
            Some(Claims::Withdrawn) => 'w',
            Some(Claims::Renewed) => 'r',
            None if round.steps_down => 's',
            None => '.',
        };
        (0..count).map(|_| letter(self.round(others, measurements))).collect()
    }

    fn is_live(&self, id: u64) -> bool {
        self.core.liveness().is_live(ServerId(id))
    }

    fn is_heard(&self, id: u64) -> bool {
        self.core.liveness().is_heard(ServerId(id), self.now.mono)
    }

    fn pause(&mut self, span: Duration) {
        self.now = Now { wall: self.now.wall + span, mono: self.now.mono + span };
    }
}

fn idle() -> Measurements<'static> {
    Measurements::default()
}

fn hanging() -> Measurements<'static> {
    Measurements { operation: Duration::from_secs(3), ..idle() }
}

#[test]
fn groups_start_when_all_servers_are_heard_or_after_a_second() {
    let mut server = Server::new();
    server.connect(&remote("b", 2, 5)).unwrap();
    server.connect(&remote_on(handshake("leaf", LinkKind::Leafnode, 0), 9, 5)).unwrap();
    assert_eq!(server.take_effects(), "Connected((2)) Connected((9))", "a leafnode cannot expose an old image");
    server.connect(&remote("c", 3, 5)).unwrap();
    assert_eq!(server.take_effects(), "Connected((3)) Ready");

    let mut alone = Server::new();
    alone.rounds(4, &[], idle());
    assert_eq!(alone.take_effects(), "");
    alone.rounds(4, &[], idle());
    assert_eq!(alone.take_effects(), "Ready");
}

#[test]
fn an_old_image_is_recorded_before_groups_start_or_hear_its_witness() {
    let mut server = Server::new();
    let witness =
        |name, kind| Remote { remembered: Some((Incarnation(1), 9)), ..remote_on(handshake(name, kind, 0), 2, 5) };
    assert!(server.connect(&witness("b", LinkKind::Direct)).is_err());
    server.rounds(10, &[], idle());
    assert_eq!(server.take_effects(), "RecordLoss");
    assert!(!server.is_live(2));

    server.log.is_loss_recorded = true;
    server.call(|core, context| core.handle_loss_recorded(context.now.mono));
    server.connect(&witness("b", LinkKind::Direct)).unwrap();
    assert_eq!(server.take_effects(), "Ready Connected((2))");

    assert_eq!(Server::new().connect(&witness("leaf", LinkKind::Leafnode)), Ok(()), "its word does not count");
}

#[test]
fn a_copied_store_is_refused_while_the_original_runs() {
    let (mut server, [original, _]) = Server::with_others();
    for copy in [remote("x", OWN.0, 9), remote("x", 2, 6), remote("x", 2, 4), remote("b", 2, 4)] {
        assert!(server.connect(&copy).is_err_and(|cause| cause.contains("an empty store directory")));
    }
    assert!(original.link.is_open());
    assert_eq!(server.take_effects(), "");

    server.connect(&remote("b", 2, 6)).unwrap();
    assert!(!original.link.is_open(), "that is a restart");
    assert_eq!(server.take_effects(), "Connected((2)) Restarted((2)) Connected((2))");
}

#[test]
fn a_server_below_the_required_level_is_refused() {
    let mut server = Server::new();
    let mut old = remote("b", 2, 5);
    old.hello.level = Level::THIRD;
    assert_eq!(server.connect(&old), Err("it does not support format level 4; upgrade it".to_owned()));
    assert_eq!(server.core.servers().count(), 0);
}

#[test]
fn a_server_that_returns_with_a_lower_incarnation_is_told_what_it_has_forgotten() {
    let (mut server, [before, _]) = Server::with_others();
    server.call(|core, _| core.handle_closed(&before.link, ServerId(2)));
    server.sent.clear();
    server.connect(&remote("b", 2, 4)).unwrap();
    assert_eq!(server.take_effects(), "Connected((2)) Restarted((2)) Connected((2))");
    server.round(&[], idle());
    let remembered = Vec::from_iter(server.sent.iter().map(|heartbeat| heartbeat.remembered));
    assert_eq!(remembered, [Some((Incarnation(5), 100)), Some((Incarnation(5), 100)), None]);
}

#[test]
fn of_two_links_the_direct_one_with_the_higher_serial_stays() {
    let (mut server, [first, _]) = Server::with_others();
    let [newer, older, relayed] = [(LinkKind::Direct, 3), (LinkKind::Direct, 2), (LinkKind::Hub, 0)]
        .map(|(kind, serial)| remote_on(handshake("b", kind, serial), 2, 5));
    for other in [&newer, &older, &relayed] {
        server.connect(other).unwrap();
    }
    server.call(|core, _| core.handle_closed(&first.link, ServerId(2)));
    assert_eq!([&first, &newer, &older, &relayed].map(|it| it.link.is_open()), [false, true, false, false]);
    assert!(server.core.server(ServerId(2)).unwrap().is_linked);
    assert_eq!(server.take_effects(), "Connected((2))", "messages may have been lost");
}

#[test]
fn a_server_of_another_cluster_is_offline_and_gets_only_discovery() {
    let (mut server, [mut other, _]) = Server::with_others();
    let items = [Item::Message(StreamId::META, append(Vec::new())), Item::Control(Some(StreamId::META), Bytes::new())];
    let passing = |server: &Server| {
        let route = |item| server.core.links().route(ServerId(2), Lane::Log, item, |_| false);
        items.each_ref().map(|item| matches!(route(item), Route::Send(_)))
    };
    other.hello.cluster_id = Some(8);
    server.call(|core, context| core.handle_hello(context, &other.link, other.hello.clone(), false)).unwrap();
    server.call(|core, context| core.handle_traffic(context, &other.link, ServerId(2)));
    assert_eq!(server.take_effects(), "Offline((2))");
    assert_eq!(passing(&server), [false, true]);
    assert_eq!(server.core.links().members().count(), 1);

    server.call(|core, context| core.change_hello(context, |hello| hello.cluster_id = Some(8)));
    server.hear(&other).unwrap();
    assert_eq!(server.take_effects(), "Connected((2))");
    assert_eq!(passing(&server), [true, true]);
}

#[test]
fn a_server_is_offline_when_it_is_silent_refuses_connections_or_has_a_failed_log() {
    let (mut server, mut others) = Server::with_others();
    server.rounds(4, &others[1..], idle());
    assert!(server.is_heard(2));
    server.rounds(1, &others[1..], idle());
    assert!(!server.is_heard(2));
    server.rounds(14, &others[1..], idle());
    assert_eq!(server.take_effects(), "");
    server.rounds(1, &others[1..], idle());
    assert_eq!(server.take_effects(), "Offline((2))");

    server.call(|core, context| core.handle_refused(context, "c"));
    server.call(|core, _| core.handle_closed(&others[1].link, ServerId(3)));
    assert!(server.is_live(3), "the refusal was for an earlier link, and it may connect again");
    server.call(|core, context| core.handle_refused(context, "c"));
    assert_eq!(server.take_effects(), "Offline((3))");

    server.hear(&others[0]).unwrap();
    others[0].stats.has_failed = true;
    server.rounds(2, &others[..1], idle());
    assert_eq!(server.take_effects(), "Connected((2)) Offline((2))");
}

#[test]
fn a_silent_server_that_responds_on_a_new_connection_is_offline_after_six_seconds() {
    let (mut server, others) = Server::with_others();
    server.call(|core, context| core.handle_reached(context, "c"));
    server.rounds(16, &[], idle());
    server.call(|core, context| core.handle_reached(context, "b"));
    server.rounds(13, &[], idle());
    assert_eq!(server.take_effects(), "Offline((3))", "it was reached before its silence");
    assert!(!server.is_heard(2));
    server.call(|core, context| core.handle_reached(context, "b"));
    server.rounds(1, &[], idle());
    assert_eq!(server.take_effects(), "Offline((2))", "a link that stays silent is of no use");

    server.hear(&others[0]).unwrap();
    server.rounds(20, &[], idle());
    assert_eq!(server.take_effects(), "Connected((2)) Offline((2))", "the next silence needs new evidence");
}

#[test]
fn a_server_behind_a_leafnode_connection_is_offline_after_six_seconds() {
    let mut server = Server::new();
    server.connect(&remote_on(handshake("hub", LinkKind::Hub, 0), 2, 5)).unwrap();
    server.rounds(29, &[], idle());
    assert!(server.is_live(2));
    server.rounds(1, &[], idle());
    assert!(!server.is_live(2));
}

#[test]
fn a_pause_of_this_server_makes_no_other_one_offline() {
    let (mut server, others) = Server::with_others();
    server.rounds(1, &others, idle());
    server.pause(Duration::from_secs(60));
    server.rounds(3, &[], idle());
    assert!(server.is_live(2) && !server.is_heard(2));
    server.rounds(1, &others, idle());
    assert!(server.is_heard(2));
    assert_eq!(server.take_effects(), "Heard((2)) Heard((3))", "no message was lost");
}

#[test]
fn a_pause_within_a_sync_is_no_slow_disk() {
    let (mut server, others) = Server::with_others();
    server.rounds(1, &others, idle());
    let pause = Duration::from_millis(2500);
    server.pause(pause);
    let writes = WriteLatencies { sync: pause, longest_write: pause };
    assert_eq!(server.rounds(2, &others, Measurements { writes, operation: pause, ..idle() }), "..");
    assert_eq!(server.core.health_problem(), None);
    let reported = ServerStats::decode(&server.sent.last().unwrap().stats).unwrap().sync_latency;
    assert_eq!(reported, HEARTBEAT_INTERVAL, "the pause must not excuse the hang of another server");
    assert!(server.rounds(14, &others, hanging()).contains('w'), "a disk that continues to hang is noticed");
}

#[test]
fn a_failed_log_stops_the_groups_and_is_reported_to_the_others() {
    let (mut server, others) = Server::with_others();
    server.call(|core, _| core.handle_log_failure());
    server.round(&others, idle());
    assert_eq!(server.take_effects(), "StopGroups");
    assert!(ServerStats::decode(&server.sent.last().unwrap().stats).unwrap().has_failed);
}

#[test]
fn leaders_step_down_each_second_and_in_each_round_of_a_drain() {
    let (mut server, others) = Server::with_others();
    assert_eq!(server.rounds(2, &others, idle()), "..");
    assert_eq!(server.rounds(3, &others, Measurements { is_drained: true, ..idle() }), "sss");
    server.core.set_over_limit(true);
    assert_eq!(server.rounds(10, &others, idle()), "s....s....");
    assert!(server.core.liveness().avoids_leadership(OWN));
    server.core.set_over_limit(false);
    assert_eq!(server.rounds(2, &others, idle()), "..");
}

#[test]
fn a_hanging_disk_withdraws_the_claims_while_another_server_can_lead() {
    let (mut server, mut others) = Server::with_others();
    assert_eq!(server.rounds(7, &others, hanging()), "w....w.");
    assert_eq!(server.rounds(4, &others, idle()), "r..s", "it stays slow for a while");
    others.iter_mut().for_each(|other| other.stats.eligibility.avoids_leadership = true);
    assert_eq!(server.rounds(5, &others, hanging()), "....s");

    let (mut server, mut others) = Server::with_others();
    others.iter_mut().for_each(|other| other.stats.sync_latency = Duration::from_secs(3));
    assert_eq!(server.rounds(5, &others, hanging()), ".....", "all disks stall");
}

#[test]
fn a_follower_that_is_caught_in_its_store_shows_its_leader_that_the_stall_is_common() {
    let (mut leader, mut followers) = Server::with_others();
    let (mut follower, others) = Server::with_others();
    for round in 1..=15 {
        let stall = round * HEARTBEAT_INTERVAL;
        let writes = WriteLatencies { sync: stall, longest_write: stall };
        assert_eq!(leader.rounds(1, &followers, Measurements { writes, operation: stall, ..idle() }), ".", "{stall:?}");
        follower.round(&others, Measurements { operation: stall, ..idle() });
        let stats = ServerStats::decode(&follower.sent.last().unwrap().stats).unwrap();
        followers.iter_mut().for_each(|other| other.stats.sync_latency = stats.sync_latency);
    }
}

#[test]
fn a_pause_of_its_followers_makes_no_leader_the_only_slow_server() {
    for pause_begin in 15..45 {
        let (mut leader, mut followers) = Server::with_others();
        let (mut follower, others) = Server::with_others();
        let mut timer = WriteTimer::default();
        for round in 0..75 {
            // Each sync takes 3 s, and the next one follows at once.
            let now = follower.now.mono;
            if round % 15 == 0 {
                timer.end(now, true);
                timer.begin(now, 1);
            }
            if (pause_begin..pause_begin + 3).contains(&round) {
                follower.pause(HEARTBEAT_INTERVAL);
            } else {
                let writes = timer.take_latencies(now + HEARTBEAT_INTERVAL);
                follower.round(&others, Measurements { writes, ..idle() });
                let stats = ServerStats::decode(&follower.sent.last().unwrap().stats).unwrap();
                followers.iter_mut().for_each(|other| other.stats.sync_latency = stats.sync_latency);
            }
            let own = Measurements { operation: round.min(15) * HEARTBEAT_INTERVAL, ..idle() };
            assert_eq!(leader.rounds(1, &followers, own), ".", "in round {round}, with a pause from {pause_begin}");
        }
    }
}

#[test]
fn a_wrong_clock_reaches_no_stream_and_ends_the_leaderships_whatever_leafnodes_say() {
    let (mut server, others) = Server::with_others();
    let mut others = Vec::from(others);
    for id in 10..15 {
        let mut leafnode = remote_on(handshake("leaf", LinkKind::Leafnode, 0), id, 5);
        leafnode.stats.time = Timestamp::from_nanos(HOUR_NANOS);
        server.connect(&leafnode).unwrap();
        others.push(leafnode);
    }
    server.now.wall = server.now.wall + Duration::from_secs(3600);
    assert_eq!(server.rounds(11, &others, idle()), "..........s");
    assert_eq!(server.core.health_problem(), Some(HealthProblem::ClockOff));
    assert_eq!(server.core.clock_origin().correct(server.now).wall, server.right_time());
}

#[test]
fn a_write_that_has_not_ended_counts_and_an_old_sync_does_not() {
    let at = |millis: u64| Moment::from_nanos(millis * 1_000_000);
    let millis = |it: WriteLatencies| [it.sync.as_millis(), it.longest_write.as_millis()];
    let mut timer = WriteTimer::default();
    timer.begin(at(0), 1);
    assert_eq!(millis(timer.take_latencies(at(200))), [200, 200]);
    timer.end(at(300), true);
    assert_eq!([400, 600, 1300].map(|now| millis(timer.take_latencies(at(now)))), [[300, 300], [300, 0], [0, 0]]);
}

#[test]
fn a_common_stall_that_quick_syncs_have_followed_excuses_no_later_hang() {
    let (mut server, mut others) = Server::with_others();
    let mut timer = WriteTimer::default();
    timer.begin(server.now.mono, 1);
    for round in 0..50 {
        let now = server.now.mono;
        if round == 15 {
            timer.end(now, true);
            timer.begin(now, 1);
            timer.end(now + Duration::from_millis(2), true);
        }
        let writes = timer.take_latencies(now + HEARTBEAT_INTERVAL);
        others.iter_mut().for_each(|other| other.stats.sync_latency = writes.sync);
        assert_eq!(server.rounds(1, &others, Measurements { writes, ..idle() }), ".", "in round {round}");
    }
    assert_eq!(server.rounds(1, &others, hanging()), "w");
}

#[test]
fn a_link_begins_with_a_greeting_and_keeps_its_server() {
    let now = Moment::default();
    let hello = |id| Item::Hello(Box::new(Hello { server: ServerId(id), ..Hello::default() }));
    let control = || Item::Control(None, Bytes::new());
    let [direct, relayed] = [LinkKind::Direct, LinkKind::Hub].map(|kind| LinkState::new(handshake("b", kind, 0)));
    let mut reader = LinkReader::new(now);
    assert!(reader.handle_item(&direct, control(), now).is_err());
    assert_eq!(reader.handle_item(&relayed, control(), now), Ok(Received::Dropped));
    assert!(matches!(reader.handle_item(&direct, hello(2), now), Ok(Received::Hello { is_first: true, .. })));
    assert!(reader.handle_item(&direct, hello(3), now).is_err());
    assert_eq!(reader.handle_item(&direct, control(), now), Ok(Received::Item(ServerId(2), control())));
    let traffic = [100, 300, 400].map(|millis| reader.handle_traffic(&direct, now + Duration::from_millis(millis)));
    assert_eq!(traffic, [None, Some(ServerId(2)), None]);
    direct.close();
    assert_eq!(reader.handle_item(&direct, control(), now), Ok(Received::Dropped));
}

#[test]
fn a_full_disk_drops_only_the_entries_of_streams() {
    let entry = Entry { point: LogPoint { term: 1, index: 1 }, payload: Payload::Data(Bytes::new()) };
    let admission = |stream, entries| Admission::of(stream, &append(entries), true, || true, || true);
    assert_eq!(admission(StreamId(1), vec![entry.clone()]), Admission::Drop);
    assert_eq!(admission(StreamId(1), Vec::new()), Admission::Deliver);
    assert_eq!(admission(StreamId::META, vec![entry]), Admission::Deliver);
}

#[test]
fn early_requests_wait_for_the_owner_or_the_leader_but_not_for_long() {
    let (stream, now) = (StreamId(1), Moment::default());
    let join = Message::Join { group: GroupId(1), peer: PeerId(2) };
    let query = Message::Query { group: GroupId(1), round: 1, closes: false };
    let mut early = EarlyRequests::default();
    for (from, message) in [(2, &query), (2, &join), (3, &query)] {
        assert_eq!(Admission::of(stream, message, false, || false, || false), Admission::DeliverAndKeep);
        early.keep(stream, ServerId(from), message.clone(), now);
    }
    assert_eq!(early.take_for_owner(stream), [(ServerId(3), query.clone())]);
    assert_eq!(early.take_for_leader(stream), [(ServerId(2), join)]);
    early.keep(stream, ServerId(3), query, now);
    early.drop_expired(now + Duration::from_secs(2));
    assert_eq!(early.take_for_owner(stream), []);
}
