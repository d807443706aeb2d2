//! Compares the replicas and the consumers of a stream with the model.

use std::collections::BTreeSet;

use jetstream::Stream;
use jetstream_api::request::MsgGetRequest;
use store::{Filter, ReplicaStore};
use stream_model::Model;

use crate::servers::Servers;

/// What a consumer reports.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) pending: BTreeSet<u64>,
    undelivered: u64,
}

/// Without `reads`, it loads no message. So the next round may still find a store that has read nothing since its start.
pub(crate) fn compare(servers: &mut Servers, model: &Model, reads: bool) {
    for (at, server) in servers.all.iter_mut().enumerate() {
        let Some(runner) = &mut server.runner else { continue };
        let compared = match runner.standalone() {
            Some(stream) => compare_standalone(stream, model, reads),
            None => compare_replica(runner.applied().expect("it is current").store_mut(), model, reads),
        };
        assert_eq!(compared, Ok(()), "server {at}");
    }
    let leader = servers.leader().expect("the stream has recovered");
    let names = |stream: &Stream| Vec::from_iter(stream.consumers().map(|it| it.name().to_owned()));
    let names = servers.call(leader, |runner, shell| runner.read(shell, names)).expect("it leads");
    assert_eq!(names, Vec::from_iter(model.consumers().keys().cloned()), "the consumers differ");
    for (name, consumer) in model.consumers().iter().filter(|_| reads) {
        let expected =
            Position { pending: consumer.pending.clone(), undelivered: model.undelivered(name).count() as u64 };
        assert_eq!(position(servers, name), expected, "the position of the consumer {name} differs");
    }
}

pub(crate) fn position(servers: &mut Servers, name: &str) -> Position {
    let leader = servers.leader().expect("the stream has recovered");
    let found = servers.call(leader, |runner, shell| {
        runner.change(shell, |stream, context| {
            stream.with_consumer(name, context, |consumer, upstream, context| {
                let mut pending = BTreeSet::new();
                while let Some((next, _)) =
                    consumer.next_unacknowledged(pending.last().map_or(1, |seq| seq + 1), upstream, context)
                {
                    pending.insert(next.stream_seq);
                }
                Position { pending, undelivered: consumer.info(upstream, context).num_pending }
            })
        })
    });
    found.expect("it leads").0.expect("a confirmed consumer is lost")
}

pub(crate) fn last_seq(servers: &mut Servers) -> u64 {
    let leader = servers.leader().expect("the stream has recovered");
    let runner = servers.all[leader].runner.as_mut().expect("it leads");
    match runner.standalone() {
        Some(stream) => stream.state(false).last_seq,
        None => runner.applied().expect("it is current").store().state().last_seq,
    }
}

fn compare_standalone(stream: &mut Stream, model: &Model, reads: bool) -> Result<(), String> {
    let state = stream.state(true);
    let deleted = BTreeSet::from_iter(state.deleted);
    model.check(&(state.first_seq.max(1)..=state.last_seq).filter(|seq| !deleted.contains(seq)).collect())?;
    compare_totals(model, [state.messages, state.bytes, state.last_seq, state.num_subjects])?;
    for (seq, message) in model.messages().iter().filter(|_| reads) {
        let found = stream.message(&MsgGetRequest { seq: *seq, ..MsgGetRequest::default() }).expect("it exists");
        assert_eq!(
            (&found.subject, &*found.headers, &found.data),
            (&message.subject, message.headers.as_bytes(), &message.payload)
        );
    }
    for (subject, seqs) in model.subjects().iter().filter(|_| reads) {
        let found = stream.message(&MsgGetRequest { last_by_subj: subject.clone(), ..MsgGetRequest::default() });
        assert_eq!(found.ok().map(|it| it.seq).as_ref(), seqs.last(), "the last message of {subject}");
    }
    Ok(())
}

fn compare_replica(store: &mut dyn ReplicaStore, model: &Model, reads: bool) -> Result<(), String> {
    let state = store.state();
    model.check(&(state.first_seq..=state.last_seq).filter(|seq| store.contains(*seq)).collect())?;
    compare_totals(model, [state.msgs, state.bytes, state.last_seq, state.subjects])?;
    for (seq, message) in model.messages().iter().filter(|_| reads) {
        let found = store.load_seq(*seq).expect("the disk works").expect("it exists");
        assert_eq!(
            (&*found.subject, &*found.headers, &found.payload),
            (message.subject.as_bytes(), message.headers.as_bytes(), &message.payload)
        );
    }
    for (subject, seqs) in model.subjects().iter().filter(|_| reads) {
        let found = store.load_last(&Filter::new(subject.as_bytes())).expect("the disk works");
        assert_eq!(found.map(|it| it.seq).as_ref(), seqs.last(), "the last message of {subject}");
    }
    Ok(())
}

fn compare_totals(model: &Model, found: [u64; 4]) -> Result<(), String> {
    let expected = [model.messages().len() as u64, model.bytes(), model.last_seq(), model.subjects().len() as u64];
    if found != expected {
        return Err(format!("messages, bytes, last sequence and subjects are {found:?}, not {expected:?}"));
    }
    Ok(())
}
