//! Tests of the decisions.

use std::collections::BTreeSet;

use cmd_base::output::View;
use jetstream_api::switches::{AccountFeatures, ORDER_BY, ORDER_BY_KEY, SwitchesInfo};
use jetstream_api::{
    ClusterInfo, ConsumerConfig, ConsumerInfo, DeliverPolicy, Placement, RetentionPolicy, StreamConfig, StreamInfo,
    StreamSource, StreamSourceInfo, StreamState,
};

use super::Facts;
use super::consumer::{Placing, Position, StartByTime, doubted_leader, first_delivered, placing, resume_seq};
use super::holdings::{Holdings, surplus_below};
use super::mapping::{BothMappings, Mapping, Mappings};
use super::plan::Survey;
use super::state::{Action, Phase, SavedStream, State, Verb, opening_waves, waves};
use super::stream;
use crate::mutate::fuzz;
use crate::report::Status;

fn facts(level: u64) -> Facts {
    let mut facts = Facts::default();
    facts.account.api.level = level;
    facts
}

fn info(name: &str, change: impl FnOnce(&mut StreamConfig)) -> StreamInfo {
    let subjects = vec![name.to_lowercase()];
    let mut config = StreamConfig { name: name.to_owned(), subjects, num_replicas: 1, ..StreamConfig::default() };
    change(&mut config);
    StreamInfo { config, ..StreamInfo::default() }
}

fn origin(name: &str) -> StreamSource {
    StreamSource { name: name.to_owned(), ..StreamSource::default() }
}

fn survey<'a>(target: &'a Facts, streams: &'a [StreamInfo], foreign: &'a [StreamInfo]) -> Survey<'a> {
    Survey { source: target, target, streams, consumers: &[], foreign, earlier: None }
}

fn state() -> State {
    State::new(String::new(), String::new(), String::new())
}

#[test]
fn no_command_returns_to_the_source_after_the_commit_or_forwards_before_it() {
    for replaced in [None, Some(Default::default())] {
        for verb in [Verb::Start, Verb::Cutover, Verb::Rollback, Verb::Finish] {
            let action = |phase| State { phase, replaced: replaced.clone(), ..state() }.action(verb);
            for phase in [Phase::Committed, Phase::Active, Phase::Finished] {
                let undoes = matches!(action(phase), Ok(Action::Follow | Action::CutOver | Action::Abandon));
                assert!(!undoes, "{verb:?} in {phase:?}");
                assert!(replaced.is_none() || action(phase) != Ok(Action::Reverse), "a rollback turns once");
            }
            for phase in [Phase::Clearing, Phase::Copying, Phase::Fencing, Phase::Abandoned] {
                let activates = matches!(action(phase), Ok(Action::Forward | Action::Finish | Action::Reverse));
                assert!(!activates, "{verb:?} in {phase:?}");
            }
        }
    }
}

#[test]
fn the_difference_of_any_two_small_streams_is_exact() {
    let seqs = |bits: u64| (1..=6_u64).filter(|seq| (bits >> (*seq - 1)) & 1 == 1).collect::<BTreeSet<u64>>();
    let state = |seqs: &BTreeSet<u64>, last_seq: u64| {
        let first_seq = seqs.first().copied().unwrap_or(last_seq + 1);
        let deleted = (first_seq..=last_seq).filter(|seq| !seqs.contains(seq)).collect();
        StreamState { messages: seqs.len() as u64, first_seq, last_seq, deleted, ..StreamState::default() }
    };
    let holdings = |seqs: &BTreeSet<u64>, last_seq| Holdings::of(state(seqs, last_seq)).expect("it is consistent");
    for (target, source) in (0..32).flat_map(|target| (0..64).map(move |source| (target, source))) {
        let (mut target, source) = (seqs(target), seqs(source));
        let difference = holdings(&target, 5).difference(&holdings(&source, 6)).expect("it is behind");
        let missing: Vec<u64> = source.difference(&target).copied().filter(|seq| *seq <= 5).collect();
        assert_eq!(difference.missing.into_iter().flatten().collect::<Vec<_>>(), missing);
        assert!(difference.purge_below.is_none_or(|seq| (2..=6).contains(&seq)));
        assert_eq!(surplus_below(&state(&target, 5), &state(&source, 6)), difference.purge_below);
        assert_eq!(surplus_below(&state(&source, 6), &state(&target, 5)), None);
        let shared: BTreeSet<u64> = target.intersection(&source).copied().collect();
        target.retain(|seq| *seq >= difference.purge_below.unwrap_or(0));
        assert!(difference.surplus.into_iter().flatten().all(|seq| target.remove(&seq)));
        assert_eq!(target, shared);
    }
    assert_eq!(Holdings::up_to(2).difference(&Holdings::up_to(1)), None);
    assert_eq!(Holdings::of(StreamState { messages: 1, first_seq: 1, last_seq: 2, ..StreamState::default() }), None);
}

#[test]
fn a_mirror_has_only_limits_that_drop_nothing_of_its_source() {
    let per_subject = |limit, deny_delete| {
        let wanted = info("S", |it| (it.max_msgs_per_subject, it.deny_delete, it.max_msgs) = (limit, deny_delete, 9));
        let mirror = stream::mirror(&wanted.config, 1, "id", &facts(5));
        assert!(mirror.msgs_max().is_none() && !mirror.deny_delete && !stream::is_writable(&mirror));
        assert!(stream::mark(&mirror, "id").is_some() && stream::mark(&mirror, "i").is_none());
        mirror.msgs_per_subject_max()
    };
    assert_eq!([per_subject(1, false), per_subject(5, true), per_subject(5, false)], [Some(1), Some(5), None]);
}

#[test]
fn a_mirror_starts_over_when_its_source_is_scaled_or_moved() {
    let mark = |info: StreamInfo| stream::mirror(&info.config, 1, "id", &facts(5)).metadata;
    let before = mark(info("S", |_| {}));
    let placement = Some(Placement { cluster: "east".to_owned(), ..Placement::default() });
    assert_ne!(mark(info("S", |it| it.num_replicas = 3)), before);
    assert_ne!(mark(info("S", |it| it.placement = placement)), before);
    assert_ne!(mark(info("S", |it| it.max_consumers = 2)), before);
    assert_eq!(mark(info("S", |it| it.max_msgs = 2)), before);
}

#[test]
fn only_the_streams_of_mqtt_give_up_their_expiry_for_an_old_target() {
    let (target, expiring) = (facts(0), |name| info(name, |it| it.allow_msg_ttl = true));
    let streams = [expiring("$MQTT_msgs"), expiring("OWN")];
    let plan = survey(&target, &streams, &[]).plan();
    assert!(matches!(&plan.objections[..], [only] if only.contains("OWN")), "{:?}", plan.objections);
    assert!(plan.losses.iter().any(|it| it.text.contains("no longer expire") && it.affected == ["$MQTT_msgs"]));
    assert!(stream::wanted(&streams[0].config, None, &facts(5), &facts(1)).allow_msg_ttl);
}

#[test]
fn schedules_reach_nats_server_only_in_a_backup() {
    let timer = info("S", |it| it.allow_msg_schedules = true);
    let method = |is_nats_rs| stream::Method::of(&timer, &[], &Facts { is_nats_rs, ..facts(5) });
    assert_eq!([true, false].map(method), [stream::Method::Follow, stream::Method::Copy]);
}

#[test]
fn a_fenced_stream_is_recognised_although_its_next_leader_reports_another_time_of_creation() {
    let (target, open) = (facts(5), StreamInfo { ts: Some(clock::Timestamp::from_nanos(7)), ..info("S", |_| {}) });
    let saved = survey(&target, &[], &[]).saved(&open);
    let later = |config| StreamInfo { config, created: Some(clock::Timestamp::from_nanos(7)), ..open.clone() };
    assert!(saved.is(&later(stream::fenced(&open.config).expect("it has subjects"))));
    assert!(!saved.is(&later(open.config.clone())) && !saved.is(&later(stream::staged(&open.config, "id"))));
}

#[test]
fn a_later_mirror_or_fenced_stream_of_the_same_name_is_never_deleted() {
    let at = |nanos| Some(clock::Timestamp::from_nanos(nanos));
    let mirror = info("S", |it| (it.subjects, it.mirror) = (Vec::new(), Some(Box::new(origin("O")))));
    for first in [mirror, info("S", |_| {})].map(|it| StreamInfo { created: at(1), ts: at(7), ..it }) {
        let saved = survey(&facts(5), &[], &[]).saved(&first);
        let config = stream::fenced(&first.config).unwrap_or(first.config.clone());
        let is_kept = |created| saved.has_strays(&StreamInfo { created, config: config.clone(), ..first.clone() });
        assert_eq!([at(1), at(2), at(8)].map(is_kept), [false, false, true]);
    }
}

#[test]
fn fenced_and_staged_streams_accept_no_publishes() {
    let config = info("S", |it| (it.sources, it.allow_direct) = (vec![origin("O")], true)).config;
    let fenced = stream::fenced(&config).expect("it has subjects");
    assert!(stream::is_writable(&config) && !stream::is_writable(&fenced) && !fenced.allow_direct);
    assert_eq!((fenced.sources.len(), stream::fenced(&fenced)), (1, None));
    let staged = stream::staged(&StreamConfig { sealed: true, ..config }, "id");
    assert!(stream::is_parked(&staged) && !staged.sealed && staged.sources.is_empty());
}

#[test]
fn sources_keep_their_positions() {
    let headers = b"NATS/1.0\r\nb: 1\r\nNats-Stream-Source: O 5 > > o Ident123\r\na: 2\r\n\r\n";
    let changed = store_backup::without_origin_identity(headers);
    assert_eq!(&changed[..], b"NATS/1.0\r\nb: 1\r\nNats-Stream-Source: O 5 > > o\r\na: 2\r\n\r\n");
    assert_eq!(store_backup::without_origin_identity(&changed), changed);

    let mut emptied = info("S", |it| it.sources = vec![origin("O")]);
    emptied.state.last_seq = 3;
    emptied.sources.push(StreamSourceInfo { name: "O".to_owned(), seq: 7, ..StreamSourceInfo::default() });
    let mut wanted = emptied.config.clone();
    stream::pin_sources(&mut wanted, &emptied);
    assert_eq!(wanted.sources[0].opt_start_seq, 8);
}

#[test]
fn order_by_key_moves_at_the_ack_floor_and_only_to_a_target_that_has_it() {
    let metadata = [(ORDER_BY_KEY.to_owned(), "subject".to_owned())].into();
    let (durable_name, ack_policy) = ("c".to_owned(), jetstream_api::AckPolicy::Explicit);
    let mut consumer = ConsumerInfo {
        stream_name: "S".to_owned(),
        config: Some(ConsumerConfig { durable_name, ack_policy, metadata, ..ConsumerConfig::default() }),
        nats_rs: Some(Box::new(SwitchesInfo { active_keys: 1, ..SwitchesInfo::default() })),
        ..ConsumerInfo::default()
    };
    (consumer.delivered.stream_seq, consumer.ack_floor.stream_seq) = (9, 4);
    assert_eq!(resume_seq(&consumer, 20), 5);

    let (streams, consumers, mut target) = ([info("S", |_| {})], [consumer], facts(5));
    let objections =
        |target: &Facts| Survey { consumers: &consumers, ..survey(target, &streams, &[]) }.plan().objections;
    assert!(objections(&target).concat().contains("would ignore the consumer's nats-rs.order_by"));
    target.account.nats_rs =
        Some(AccountFeatures { features: vec![ORDER_BY.to_owned()], ..AccountFeatures::default() });
    assert_eq!(objections(&target), [""; 0]);
}

#[test]
fn no_consumer_skips_a_message() {
    let mut consumer = ConsumerInfo::default();
    (consumer.delivered.stream_seq, consumer.ack_floor.stream_seq) = (9, 4);
    assert_eq!((resume_seq(&consumer, 20), resume_seq(&consumer, 7)), (10, 8));
    consumer.num_ack_pending = 1;
    assert_eq!(resume_seq(&consumer, 20), 5);

    let config = |deliver_policy| ConsumerConfig { deliver_policy, ..ConsumerConfig::default() };
    let place = |policy, has_backlog, level| {
        placing(
            &StreamConfig::default(),
            config(policy),
            Position { seq: 5, is_fresh: false },
            has_backlog,
            &facts(level),
        )
    };
    let fixed =
        Placing::Create(Box::new(ConsumerConfig { opt_start_seq: 5, ..config(DeliverPolicy::ByStartSequence) }));
    assert_eq!(place(DeliverPolicy::All, true, 5), Placing::Reset(5));
    assert_eq!(place(DeliverPolicy::All, true, 2), fixed);
    assert_eq!(place(DeliverPolicy::New, true, 5), fixed);
    assert_eq!(place(DeliverPolicy::Last, false, 5), fixed);
    assert_eq!(place(DeliverPolicy::New, false, 5), Placing::Create(Box::new(config(DeliverPolicy::New))));
}

#[test]
fn a_hidden_start_is_found_by_counting_and_a_wrong_clock_skips_no_pending_message() {
    let start = |deliveries, num_ack_pending, num_redelivered, by_time: Option<(u64, u64)>| {
        let mut info = ConsumerInfo { num_ack_pending, num_redelivered, ..ConsumerInfo::default() };
        (info.delivered.stream_seq, info.delivered.consumer_seq) = (90, deliveries);
        first_delivered(&info, &[90, 80, 70, 60], by_time.map(|(earliest, likely)| StartByTime { earliest, likely }))
    };
    assert_eq!([start(1, 1, 0, None), start(3, 1, 0, None), start(4, 2, 2, None)], [90, 70, 80]);
    assert_eq!([start(3, 1, 0, Some((10, 90))), start(4, 2, 1, Some((90, 90)))], [70, 70]);
    // After many redeliveries only the time helps, with its margin unless the pending messages confirm it.
    assert_eq!([None, Some((10, 80)), Some((50, 70))].map(|by_time| start(50, 2, 1, by_time)), [1, 80, 50]);
}

#[test]
fn a_stream_that_its_origin_would_get_refused_comes_first_or_is_named() {
    let orders = info("ORDERS", |it| it.max_msg_size = 2000);
    let all = info("ALL", |it| (it.max_msg_size, it.sources) = (1000, vec![origin("ORDERS")]));
    let mirror = Some(Box::new(origin("ORDERS")));
    let copy = info("COPY", |it| (it.max_msg_size, it.subjects, it.mirror) = (1000, Vec::new(), mirror));
    let objections = survey(&facts(5), &[orders, all, copy], &[]).plan().objections;
    assert!(matches!(&objections[..], [only] if only.starts_with("stream COPY: the target would")), "{objections:?}");
}

#[test]
fn a_copy_that_was_never_activated_returns_with_its_own_configuration_unless_it_lacks_messages() {
    let (target, own) = (facts(5), info("S", |it| it.max_msgs = 7));
    let first = SavedStream { final_seq: 3, ..survey(&target, &[], &[]).saved(&own) };
    let mut copy = StreamInfo { config: stream::mirror(&own.config, 1, "id", &target), ..own.clone() };
    let earlier = [("S".to_owned(), first)].into();
    let back = Survey { earlier: Some(&earlier), ..survey(&target, &[], &[]) };
    let saved = back.saved(&copy);
    assert_eq!(
        (&saved.wanted, saved.method, stream::fenced(&saved.config)),
        (&own.config, stream::Method::Follow, None)
    );
    assert!(back.objections(&copy, &saved).concat().contains("lacks messages"));
    copy.state.last_seq = 3;
    assert_eq!(back.objections(&copy, &saved), [""; 0]);
}

#[test]
fn a_plan_warns_of_messages_between_accounts() {
    let republish = Some(jetstream_api::Republish { dest: "seen".to_owned(), ..Default::default() });
    let losses = survey(&facts(5), &[info("S", |it| it.republish = republish), info("T", |_| {})], &[]).plan().losses;
    assert!(losses.iter().any(|loss| loss.text.contains("republish") && loss.affected == ["S"]));
    assert!(losses.iter().any(|loss| loss.text.starts_with("Exports and imports")));
}

#[test]
fn a_plan_names_the_consumers_that_repeat_messages_or_change_their_policy() {
    let consumer = |name: &str, deliver_policy, num_ack_pending| {
        let config = Some(ConsumerConfig { durable_name: name.to_owned(), deliver_policy, ..Default::default() });
        let (stream_name, name) = ("S".to_owned(), name.to_owned());
        let mut info = ConsumerInfo { stream_name, name, config, num_ack_pending, ..Default::default() };
        (info.delivered.stream_seq, info.delivered.consumer_seq) = (9, 9);
        info
    };
    let consumers = [
        consumer("stuck", DeliverPolicy::All, 1),
        consumer("new", DeliverPolicy::New, 9),
        consumer("each", DeliverPolicy::LastPerSubject, 0),
    ];
    let named = |is_nats_rs| {
        let (target, streams) = (Facts { is_nats_rs, ..facts(5) }, [info("S", |_| {})]);
        let plan = Survey { consumers: &consumers, ..survey(&target, &streams, &[]) }.plan();
        plan.losses.into_iter().flat_map(|loss| loss.affected).collect::<Vec<_>>()
    };
    assert_eq!(named(true), ["S > stuck (up to 9)", "S > each"]);
    assert_eq!(named(false), ["S > stuck (up to 9)", "S > new", "S > each"]);
}

#[test]
fn a_plan_names_the_work_queues_whose_failed_jobs_return() {
    let (target, streams) = (facts(5), [info("S", |it| it.retention = RetentionPolicy::WorkQueue)]);
    let is_named = |max_deliver| {
        let config = Some(ConsumerConfig { durable_name: "C".to_owned(), max_deliver, ..Default::default() });
        let consumers = [ConsumerInfo { stream_name: "S".to_owned(), config, ..Default::default() }];
        let plan = Survey { consumers: &consumers, ..survey(&target, &streams, &[]) }.plan();
        plan.losses.iter().any(|loss| loss.text.contains("max_deliver") && loss.affected == ["S"])
    };
    assert!(is_named(3) && !is_named(-1));
}

#[test]
fn a_plan_names_all_that_forbids_a_migration() {
    let streams = [
        info("TAKEN", |_| {}),
        info("COUNTER", |it| it.allow_msg_counter = true),
        info("EVENTS", |it| it.retention = RetentionPolicy::Interest),
        info("ALL", |it| it.sources = vec![origin("EVENTS")]),
        info("WIDE", |it| it.subjects = vec!["*.*.*".to_owned()]),
    ];
    let objections = survey(&facts(1), &streams, &streams[..1]).plan().objections;
    let expected =
        ["TAKEN: the target already", "COUNTER: allow_msg_counter needs", "ALL: its origin", "WIDE: its subj"];
    assert_eq!(objections.len(), expected.len(), "{objections:?}");
    assert!(objections.iter().zip(expected).all(|(text, part)| text.contains(part)), "{objections:?}");

    let (mut small, reserving) = (facts(5), [info("S", |it| it.max_bytes = 100)]);
    (small.account.limits.max_storage, small.account.storage) = (150, 50);
    assert!(survey(&small, &reserving, &[]).lack_of_space().is_empty());
    small.account.storage = 51;
    assert_eq!(survey(&small, &reserving, &[]).lack_of_space().len(), 1);
}

#[test]
fn a_plan_applies_the_limits_for_single_streams_and_consumers() {
    let streams = [info("S", |it| it.max_bytes = 2), info("T", |_| {})];
    let consumers = ["a", "b"].map(|name| {
        let config = Some(ConsumerConfig { durable_name: name.to_owned(), max_ack_pending: 2, ..Default::default() });
        ConsumerInfo { stream_name: "S".to_owned(), name: name.to_owned(), config, ..Default::default() }
    });
    let objections = |limit: i64, requires_bytes: bool| {
        let mut target = facts(5);
        let limits = &mut target.account.tiers.entry("R1".to_owned()).or_default().limits;
        (limits.storage_max_stream_bytes, limits.max_consumers, limits.max_ack_pending) = (limit, limit, limit);
        limits.max_bytes_required = requires_bytes;
        Survey { consumers: &consumers, ..survey(&target, &streams, &[]) }.plan().objections
    };
    assert!([-1, 0, 2].into_iter().all(|limit| objections(limit, false).is_empty()));
    let text = |name: &str| format!("stream S: it needs {name} 2; the target's account allows 1");
    assert_eq!(objections(1, false), ["max_bytes", "max_consumers", "max_ack_pending"].map(text));
    assert_eq!(objections(2, true), ["stream T: the target's account requires max_bytes"]);
}

#[test]
fn origins_come_before_the_streams_that_depend_on_them() {
    let streams = [
        info("A", |it| it.sources = vec![origin("B")]),
        info("B", |it| it.mirror = Some(Box::new(origin("C")))),
        info("C", |it| it.sources = vec![origin("GONE")]),
        info("X", |it| it.sources = vec![origin("Y")]),
        info("Y", |it| it.sources = vec![origin("X")]),
    ];
    let target = facts(5);
    let saved = streams.iter().map(|it| (it.config.name.clone(), survey(&target, &streams, &[]).saved(it)));
    let state = State { streams: saved.collect(), ..state() };
    assert_eq!(waves(&state.streams), [vec!["C"], vec!["B"], vec!["A"], vec!["X", "Y"]]);
    assert_eq!(opening_waves(&state.streams).concat(), ["X", "Y", "A", "C", "B"]);
    let written = serde_json::to_vec(&state).expect("it has only texts and numbers");
    assert_eq!(serde_json::from_slice::<State>(&written).expect("it was just written"), state);
}

#[test]
fn only_a_cluster_of_nats_servers_can_start_a_consumer_too_early() {
    let created = |deliver_policy, start: u64| {
        let config = Some(ConsumerConfig { deliver_policy, ..ConsumerConfig::default() });
        let cluster = Some(ClusterInfo { leader: "n1".to_owned(), ..ClusterInfo::default() });
        let mut created = ConsumerInfo { config, cluster, ..ConsumerInfo::default() };
        created.delivered.stream_seq = start - 1;
        created
    };
    let go = facts(5);
    assert_eq!(doubted_leader(&created(DeliverPolicy::New, 7), 7, &go), None);
    for doubted in [created(DeliverPolicy::New, 6), created(DeliverPolicy::LastPerSubject, 7)] {
        assert_eq!(doubted_leader(&doubted, 7, &go), Some("n1"));
        assert_eq!(doubted_leader(&doubted, 7, &Facts { is_nats_rs: true, ..facts(5) }), None);
        assert_eq!(doubted_leader(&ConsumerInfo { cluster: None, ..doubted }, 7, &go), None);
    }
}

#[test]
fn a_mutated_state_file_is_rejected_or_can_be_used_and_saved() {
    let (target, streams) = (facts(5), [info("S", |_| {}), info("T", |it| it.sources = vec![origin("S")])]);
    let saved = streams.iter().map(|it| (it.config.name.clone(), survey(&target, &streams, &[]).saved(it)));
    let mut seed = State { id: "id".to_owned(), from: "nats://u:p@a".to_owned(), streams: saved.collect(), ..state() };
    seed.streams.get_mut("S").unwrap().consumers.insert("C".to_owned(), ConsumerConfig::default());
    let target_mappings = Mappings::new(vec![Mapping::derive("e.>", &[("e.a".to_owned(), "e.v1.a".to_owned())])]);
    seed.mappings = Some(BothMappings { target: target_mappings, ..BothMappings::default() });
    fuzz(vec![serde_json::to_vec(&seed).unwrap()], &[], 200, |input| {
        let Ok(state) = serde_json::from_slice::<State>(input) else { return false };
        let mut ordered = opening_waves(&state.streams).concat();
        ordered.sort_unstable();
        assert!(ordered.into_iter().eq(state.streams.keys().map(String::as_str)), "each stream is in one wave");
        assert!(!Status::new(&state, false).view().is_empty());
        let way = state.mappings.as_ref().and_then(|mappings| mappings.target.way_to(b"e.v1.a"));
        assert!(way.is_none_or(|way| !way.is_empty()));
        for saved in state.streams.values() {
            let mirror = stream::mirror(&saved.wanted, saved.created_ns, &state.id, &target);
            assert!(stream::mark(&mirror, &state.id).is_some());
            assert_eq!(stream::mark(&stream::staged(&saved.wanted, &state.id), &state.id), Some(stream::COPY_MARK));
        }
        let written = serde_json::to_string(&state).unwrap();
        assert_eq!(serde_json::to_string(&serde_json::from_str::<State>(&written).unwrap()).unwrap(), written);
        true
    });
}
