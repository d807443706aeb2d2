//! Work that grows with a stream is spread over its turns.

use std::collections::BTreeMap;
use std::time::Duration;

use disk::{Fault, FaultKind, Operation, SimDisk};
use jetstream_api::RetentionPolicy;
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use store::Filter;

use super::{Bench, say, sync};
use crate::consumer::Delivered;
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;
use crate::outputs::Outputs;
use crate::stream::Stream;

const MESSAGES: u64 = 3000;
const SHOPS: u64 = 10;

/// Acts, and runs one turn. Returns whether another is due, and the subject and reply subject of what was sent.
pub(super) fn turn(
    bench: &mut Bench,
    act: impl FnOnce(&mut Stream, &mut StreamContext<'_>),
) -> (bool, Vec<(String, String)>) {
    let mut outputs = Outputs::default();
    bench.now.mono = bench.now.mono + Duration::from_micros(1);
    let context =
        &mut StreamContext { now: bench.now, outputs: &mut outputs, rng: &mut bench.rng, environment: &bench.account };
    act(&mut bench.stream, context);
    bench.log.iter_mut().for_each(|log| log.settle(&mut bench.stream, context));
    assert!(bench.stream.start_sync(context).is_none());
    let has_more = bench.stream.deliver(100, context) == Delivered::More;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (has_more, outputs.iter().map(|message| (text(message.to), text(message.reply))).collect())
}

fn store_order(stream: &mut Stream, number: u64, context: &mut StreamContext<'_>) {
    let subject = format!("s.{number}.{}", number % SHOPS);
    let (kind, subject) = (InputKind::Publish, subject.as_bytes());
    stream.handle(&Input { kind, subject, reply: b"", headers: b"", payload: b"" }, context);
}

fn purge(stream: &mut Stream, filter: &str, context: &mut StreamContext<'_>) {
    stream.purge(&PurgeRequest { filter: filter.to_owned(), ..PurgeRequest::default() }, context).expect("it may");
}

/// A stream with a consumer for each shop, and one for a shop without orders.
fn shops(retention: RetentionPolicy) -> Bench {
    let mut bench = Bench::new(|config| config.retention = retention);
    (0..=SHOPS).for_each(|shop| bench.add_consumer(&shop.to_string(), &format!("s.*.{shop}")));
    turn(&mut bench, |stream, context| (1..=MESSAGES).for_each(|number| store_order(stream, number, context)));
    bench
}

/// Lets so many workers pull after a purge, with `disturb` in each turn until all have a response. Checks the counts.
fn pull_while(shops_asking: u64, disturb: impl Fn(&mut Stream, u64, &mut StreamContext<'_>)) {
    let mut bench = shops(RetentionPolicy::Limits);
    turn(&mut bench, |stream, context| purge(stream, "s.1.1", context));
    let (mut has_more, sent) = turn(&mut bench, |stream, context| {
        for shop in 0..shops_asking {
            let (subject, reply) = (format!("$JS.API.CONSUMER.MSG.NEXT.S.{shop}"), shop.to_string());
            let (subject, reply, payload) = (subject.as_bytes(), reply.as_bytes(), br#"{"batch":1,"no_wait":true}"#);
            stream.handle(&Input { kind: InputKind::Pull, subject, reply, headers: b"", payload }, context);
        }
    });
    assert_eq!(sent, [], "the turn of the requests does not count for all of them");
    let mut answered = BTreeMap::new();
    for number in 1..100 {
        assert!(has_more, "a turn is due while workers wait");
        let sent;
        (has_more, sent) = turn(&mut bench, |stream, context| disturb(stream, number, context));
        for (shop, ack) in sent {
            let filter = [Filter::new(format!("s.*.{shop}").as_bytes())];
            let matches = bench.stream.store.count_matches(&filter, 1).expect("memory doesn't fail");
            let pending = ack.rsplit('.').next().and_then(|text| text.parse::<u64>().ok());
            assert_eq!(pending, matches.checked_sub(1), "shop {shop}");
            assert!(answered.insert(shop, pending).is_none());
        }
        if answered.len() as u64 == shops_asking {
            return;
        }
    }
    panic!("only these have a response: {answered:?}");
}

#[test]
fn pending_messages_are_counted_exactly_while_the_stream_changes() {
    let test = || {
        for shops in [2, SHOPS + 1] {
            pull_while(shops, |stream, number, context| {
                store_order(stream, MESSAGES + number, context);
                for seq in [20 + number, MESSAGES - number] {
                    stream.delete_message(MsgDeleteRequest { seq, no_erase: true }, context).expect("it exists");
                }
            });
        }
    };
    test();
    as_leader(test);
}

#[test]
fn a_request_that_does_not_wait_ends_after_a_count_although_too_much_is_unacknowledged() {
    let mut bench = shops(RetentionPolicy::Limits);
    let pull = |shop: &str, stream: &mut Stream, context: &mut StreamContext<'_>| {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.S.{shop}");
        let (subject, reply, payload) = (subject.as_bytes(), shop.as_bytes(), br#"{"batch":1,"no_wait":true}"#);
        stream.handle(&Input { kind: InputKind::Pull, subject, reply, headers: b"", payload }, context);
    };
    turn(&mut bench, |stream, context| {
        stream.with_consumer("10", context, |consumer, upstream, context| {
            let config = jetstream_api::ConsumerConfig { max_ack_pending: 1, ..consumer.config().clone() };
            consumer.update(config, b"{}", upstream, context).expect("memory doesn't fail");
        });
        let (kind, subject) = (InputKind::Publish, b"s.0.10");
        stream.handle(&Input { kind, subject, reply: b"", headers: b"", payload: b"" }, context);
    });
    for is_delivery in [true, false] {
        let (_, first) = turn(&mut bench, |stream, context| {
            purge(stream, if is_delivery { "s.1.1" } else { "s.2.2" }, context);
            ["9", "10"].iter().for_each(|shop| pull(shop, stream, context));
        });
        let mut sent = first.into_iter().chain((0..100).flat_map(|_| turn(&mut bench, |_, _| {}).1));
        let (_, ack) = sent.find(|(shop, _)| shop == "10").expect("the request has a response");
        assert_eq!(!ack.is_empty(), is_delivery);
    }
}

#[test]
fn purges_in_every_turn_do_not_keep_a_consumer_from_its_count() {
    let mut bench = shops(RetentionPolicy::Limits);
    let mut counted = std::collections::BTreeSet::new();
    for number in 1..=3 * SHOPS {
        turn(&mut bench, |stream, context| {
            purge(stream, &format!("s.{number}.*"), context);
            for shop in 0..SHOPS {
                stream.with_consumer(&shop.to_string(), context, |consumer, upstream, _| {
                    consumer.count_pending(upstream)
                });
            }
        });
        let set = &mut bench.stream.consumers.set;
        let is_exact = |id: &_| set.give_out(*id).is_some_and(|it| it.cursor().is_counted());
        counted.extend((1..=SHOPS).map(crate::stream::ConsumerId::from).filter(is_exact));
    }
    assert_eq!(counted.len() as u64, SHOPS);
}

#[test]
fn the_messages_of_a_deleted_consumer_go_afterwards_also_if_the_stream_is_opened_again() {
    let test = || {
        let mut bench = shops(RetentionPolicy::Interest);
        let delete = |name, stream: &mut Stream, context: &mut StreamContext<'_>| {
            assert!(!stream.prepare_consumer_deletion(name, context) && stream.delete_consumer(name, context).unwrap());
        };
        turn(&mut bench, |stream, context| delete("3", stream, context));
        assert_eq!((bench.stream.state(false).messages, bench.stream.consumer_counts().all), (MESSAGES, SHOPS));
        bench.stream.consumers.long_work = None;
        bench.stream.resume_releasing();
        for number in 0..8 {
            bench.now.mono = bench.now.mono + crate::STEP_PAUSE;
            turn(&mut bench, |stream, context| _ = stream.handle_timer(context).unwrap());
            if number == 0 {
                turn(&mut bench, |stream, context| delete("4", stream, context));
            }
        }
        assert_eq!(bench.stream.state(false).messages, MESSAGES - 2 * MESSAGES / SHOPS);
        assert!(!bench.stream.is_releasing() && !bench.stream.store.is_releasing());
    };
    test();
    as_leader(test);
}

#[test]
fn all_messages_go_at_once_with_the_last_consumer() {
    let test = || {
        let mut bench = Bench::new(|config| (config.retention, config.deny_purge) = (RetentionPolicy::Interest, true));
        bench.add_consumer("all", "s.>");
        turn(&mut bench, |stream, context| (1..=MESSAGES).for_each(|number| store_order(stream, number, context)));
        turn(&mut bench, |stream, context| assert!(stream.delete_consumer("all", context).unwrap()));
        let state = bench.stream.state(false);
        assert_eq!((state.messages, state.last_seq), (0, MESSAGES));
    };
    test();
    as_leader(test);
}

#[test]
fn a_consumer_of_a_long_interest_stream_is_deleted_after_its_messages_if_the_disk_cannot_note_that() {
    let disk = SimDisk::new(1);
    let mut bench = super::on(&disk, |config| config.retention = RetentionPolicy::Interest);
    (0..=SHOPS).for_each(|shop| bench.add_consumer(&shop.to_string(), &format!("s.*.{shop}")));
    let (_, request) =
        say(&mut bench, |stream, context| (1..=MESSAGES).for_each(|number| store_order(stream, number, context)));
    sync(&mut bench, request);
    let (operation, kind) = (Operation::Open, FaultKind::TooManyFiles);
    disk.add_fault(Fault { operation, path_part: "releasing".to_owned(), skip: 0, times: u64::MAX, kind });
    say(&mut bench, |stream, context| assert!(stream.prepare_consumer_deletion("3", context)));
    let left = MESSAGES - MESSAGES / SHOPS;
    assert!((left + 1..MESSAGES).contains(&bench.stream.state(false).messages));
    assert_eq!(bench.stream.next_deadline(bench.now).map(|(at, _)| at), Some(bench.now.wall + crate::STEP_PAUSE));
    bench.now.mono = bench.now.mono + crate::STEP_PAUSE;
    say(&mut bench, |stream, context| assert_eq!(stream.handle_timer(context).expect("there is space"), ["3"]));
    assert_eq!((bench.stream.state(false).messages, bench.stream.consumer_counts().all), (left, SHOPS));
}
