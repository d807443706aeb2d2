//! Order by key and dead letters: what workers may see, and a target that fails amid the faults.

use jetstream::{InputKind, OutputMessage};
use jetstream_api::response::MsgGot;
use jetstream_api::{StoredMessage, json};
use jetstream_replica::{Applied, AppliedConsumer};
use raft_group::StreamId;

use crate::clients::message;
use crate::consumers::number_of_consumer;
use crate::history::{Epoch, History};
use crate::owner::OwnerId;
use crate::server::Input;
use crate::world::{MS, World};

fn number_of(consumer: &AppliedConsumer) -> usize {
    number_of_consumer(&consumer.config().expect("it is supported"))
}

impl History {
    /// Notes how often the messages of consumers with order by key were delivered, according to a new leader.
    pub(crate) fn inherit_counts(&mut self, applied: &Applied) {
        for (_, consumer) in applied.consumers().filter(|(_, it)| it.state().ordered().is_some()) {
            let state = consumer.state();
            let count = |seq: &u64| {
                (*seq, u64::from(state.pending.contains_key(seq)) + state.redelivered.get(seq).copied().unwrap_or(0))
            };
            let counts = state.pending.keys().chain(state.redelivered.keys()).map(count);
            self.consumers[number_of(consumer)].inherited_counts.extend(counts);
        }
    }

    /// Checks a delivery against the order of its key, and against the dead letters.
    pub(crate) fn check_turn(&mut self, number: usize, (seq, key): (u64, u64), epoch: Epoch) {
        let consumer = &self.consumers[number];
        let copier = consumer.copiers.get(&seq);
        assert!(copier.is_none_or(|by| epoch < *by), "a dead letter is delivered again: {seq}");
        if consumer.order_by.is_none() {
            return;
        }
        let mut seen = consumer.newest.range((key, Epoch::default())..=(key, epoch));
        assert!(seen.all(|(_, newest)| *newest <= seq), "a key goes back: {seq} follows a later message");
        let earlier = self.seqs_of(key, 0).take_while(|earlier| *earlier < seq);
        let open = self.kept(earlier.filter(|earlier| !consumer.is_finished(*earlier))).next();
        assert!(open.is_none(), "a key has two messages in turn: {seq} is delivered before {open:?} has ended");
        self.consumers[number].newest.insert((key, epoch), seq);
    }

    /// Takes the advisory of a termination, and checks that no other worker has the message.
    pub(crate) fn record_termination(&mut self, advisory: &[u8], epoch: Epoch) {
        let advisory: serde_json::Value = serde_json::from_slice(advisory).expect("JSON");
        let [seq, count] = ["stream_seq", "deliveries"].map(|name| advisory[name].as_u64().expect("a number"));
        let may_be_gone = self.kept([seq].into_iter()).next().is_none();
        let mut consumers = self.consumers.iter_mut();
        let Some(consumer) = consumers.rfind(|it| it.terminates(seq) && it.has_seen(seq)) else { return };
        let has_ended = may_be_gone || consumer.copiers.contains_key(&seq);
        assert!(has_ended || !consumer.is_superseded((seq, count), epoch), "a late TERM makes a dead letter: {seq}");
        consumer.terminated.insert((seq, epoch));
    }
}

impl World {
    /// Checks that a redelivery in the order of keys is committed. Clients receive messages at once here, but that of a leader
    /// which is cut off would arrive when the network returns, after later messages of its key.
    pub(crate) fn check_redelivery(
        &mut self,
        (slot, id): (usize, OwnerId),
        number: usize,
        count: u64,
        consumer_seq: u64,
    ) {
        let Some(applied) = self.owner(slot, id).runner.applied().filter(|_| count > 1) else { return };
        let Some((_, consumer)) = applied.consumers().find(|(_, it)| number_of(it) == number) else { return };
        let is_committed = consumer.state().delivered.consumer_seq >= consumer_seq;
        assert!(is_committed, "a key may go back: a redelivery is sent before its commit");
        self.count("committed redeliveries");
    }

    /// Takes a copy, or the request for one, as the target would. Amid faults, that loses requests, responses, and copies that it
    /// has not synced, and is full at times.
    pub(crate) fn take_dead_letter(&mut self, (slot, id): (usize, OwnerId), sent: &OutputMessage<'_>) {
        let owner = self.owner(slot, id);
        let (stream, epoch, listener): (StreamId, _, _) = (owner.record.id, owner.last_epoch, owner.listener);
        let subject = match sent.is_request {
            true => {
                serde_json::from_slice::<serde_json::Value>(sent.payload()).expect("JSON")["last_by_subj"].to_string()
            }
            false => String::from_utf8_lossy(sent.to).into_owned(),
        };
        let subject = subject.trim_matches('"');
        let seq: u64 = subject.rsplit(['.', '-']).nth(1).and_then(|it| it.parse().ok()).expect("a sequence");
        let [is_full, syncs, forgets, responds] =
            [8, 3, 4, 4].map(|it| self.chaos.contains(&self.now) && self.one_in(it));
        let (syncs, responds, history) = (!syncs, !responds, self.history(stream));
        if !sent.is_request {
            history.record_stored(seq, history.number_of(sent.payload()));
        }
        let consumer = history.consumers.iter_mut().rfind(|it| it.has_seen(seq));
        let consumer = consumer.unwrap_or_else(|| panic!("{seq} is a dead letter without a delivery"));
        assert!(consumer.may_die(seq), "{seq} is a dead letter without a cause");
        consumer.copiers.entry(seq).and_modify(|by| *by = epoch.min(*by)).or_insert(epoch);
        if forgets {
            consumer.unsynced_copies.clear();
        }
        let is_rejected = consumer.copies.contains(&seq) || consumer.unsynced_copies.contains(&seq);
        consumer.unsynced_copies.extend((!sent.is_request && !is_full).then_some(seq));
        if syncs {
            consumer.copies.append(&mut consumer.unsynced_copies);
        }
        let error = |code| format!(r#"{{"error":{{"code":400,"err_code":{code}}},"stream":"D"}}"#);
        let (response, name) = match (sent.is_request, consumer.copies.contains(&seq)) {
            (false, _) if is_rejected => (error(10071), "repeated dead letters"),
            (false, true) => (r#"{"stream":"D","seq":1}"#.to_owned(), "dead letters"),
            (false, false) if is_full => (error(10077), "rejected dead letters"),
            (false, false) => return,
            (true, false) => (error(10037), "dead letters that were not found"),
            (true, true) => {
                let headers = format!("NATS/1.0\r\nNats-Msg-Id: {subject}\r\n\r\n").into_bytes();
                let found = json::encode(&MsgGot { message: Some(StoredMessage { headers, ..Default::default() }) });
                (String::from_utf8(found).expect("JSON"), "dead letters that were found")
            }
        };
        self.count(name);
        if responds {
            let kind = InputKind::Heard(listener.expect("the stream listens before it sends"));
            let reply = String::from_utf8_lossy(sent.reply).into_owned();
            let delay = self.between(100, 20 * MS);
            self.schedule_input(slot, delay, Input::Heard(id, message(kind, reply, String::new(), &response)));
        }
    }
}
