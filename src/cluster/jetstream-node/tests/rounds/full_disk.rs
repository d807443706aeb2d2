//! A single server on a full disk. Each request takes effect and gets its response, or gets an error and changes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use disk::CrashOutcome;
use jetstream::{InputKind, Outputs, Stream, StreamContext};
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_api::{ApiError, ConsumerConfig};
use jetstream_node::{EndKind, Receipt};
use jetstream_replica::consumer_meta;
use stream_model::{Config, Consumer, Message, Model, Purge, Retention};

use crate::comparison::compare;
use crate::profile::{Profile, one_in, pick};
use crate::run::{CATCH_UP, Run};
use crate::servers::Servers;

/// These requests may wait for space. The first cannot be refused, and an interest stream then needs tombstones. The second waits for
/// those of earlier removals.
const CONSUMER_DELETIONS: &str = "deletions of consumers";
const NO_CHANGES: &str = "requests that change nothing";

impl Run {
    fn used_bytes(&self) -> u64 {
        self.servers.all[0].disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum()
    }

    /// Lets another program take all but `free` bytes of the disk, or with `None` give all back.
    fn fill_disk(&mut self, free: Option<u64>) {
        self.servers.all[0].capacity = free.map(|free| self.used_bytes() + free);
        self.recover();
    }

    fn wait(&mut self, span: Duration) {
        self.servers.pass(span);
        self.recover();
    }

    /// Returns whether a request has succeeded. One that was accepted must get its response without further space.
    fn finish_request(&mut self, name: &'static str, result: Result<Receipt, String>) -> bool {
        self.log(format_args!("{name}: {result:?}"));
        let is_accepted = result.is_ok();
        if let Ok(receipt) = result {
            let answer = Box::new(|result: Result<(), ApiError>, outputs: &mut Outputs| {
                assert_eq!(result, Ok(()));
                outputs.send(b"done.", b"", b"", b"");
            });
            self.servers.call(0, |runner, shell| runner.when_durable(receipt, answer, shell));
        }
        self.servers.advance(0);
        self.servers.settle();
        let mut responses = self.take("done.").len();
        if responses == 0 && is_accepted && [CONSUMER_DELETIONS, NO_CHANGES].contains(&name) {
            self.fill_disk(None);
            self.wait(CATCH_UP);
            responses = self.take("done.").len();
        }
        assert_eq!(responses, usize::from(is_accepted), "responses to {name}");
        self.count(if is_accepted { name } else { "refusals" });
        is_accepted
    }

    fn request(
        &mut self,
        name: &'static str,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> Result<(), String>,
    ) -> bool {
        let (result, receipt) = self.servers.call(0, |runner, shell| runner.change(shell, act)).expect("it runs");
        self.finish_request(name, result.map(|()| receipt))
    }

    fn try_removal(&mut self) {
        let seqs = Vec::from_iter(self.model.messages().keys().copied());
        if seqs.is_empty() {
            return;
        }
        let seq = pick(&mut self.rng, &seqs);
        if one_in(&mut self.rng, 2) {
            let request = MsgDeleteRequest { seq, no_erase: one_in(&mut self.rng, 2) };
            self.log(format_args!("{request:?}"));
            if self.request("deletions", |stream, context| described(stream.delete_message(request, context))) {
                self.model.delete(seq);
            }
            return;
        }
        let mut purge = Purge::of(pick(&mut self.rng, &[">", ">", "s.a.*", "s.*.0"]));
        match self.rng.below(5) {
            0 => {}
            1 => purge.keep = 1 + self.rng.below(5),
            _ => purge.below = Some(seq),
        }
        self.log(format_args!("{purge:?}"));
        let filter = if purge.filter == ">" { String::new() } else { purge.filter.clone() };
        let request = PurgeRequest { filter, seq: purge.below.unwrap_or(0), keep: purge.keep };
        let name = if purge.below == Some(1) { NO_CHANGES } else { "purges" };
        let is_done = self.request(name, |stream, context| described(stream.purge(&request, context)));
        assert!(is_done || request != PurgeRequest::default(), "a purge of everything needs no space");
        if is_done {
            self.model.purge(&purge);
        }
    }

    fn try_update(&mut self) {
        let config = self.profile.with_limits(self.model.config(), &mut self.rng);
        let update = self.profile.stream_config(config, 1);
        self.log(format_args!("{config:?}"));
        let result = self.servers.call(0, |runner, shell| runner.update(&update, shell));
        let name = if config == self.model.config() { NO_CHANGES } else { "updates" };
        if self.finish_request(name, result.map_err(|error| error.description)) {
            self.servers.spec.config = update.into();
            self.model.configure(config);
        }
    }

    fn try_consumer_creation(&mut self) {
        let Some((config, consumer)) = self.choose_consumer() else { return };
        let new = (config.clone(), self.servers.all[0].generation);
        let result = self.servers.call(0, |runner, shell| runner.add_consumer(new, shell, |_, _| ()));
        let result = result.map(|((), receipt)| receipt).map_err(|error| error.description);
        if self.finish_request("creations of consumers", result) {
            self.record_consumer(&config, consumer);
        }
    }

    fn delete_consumer_on_full_disk(&mut self) {
        let Some(name) = self.any_consumer() else { return };
        self.model.delete_consumer(&name);
        assert!(self.request(CONSUMER_DELETIONS, |stream, context| described(stream.delete_consumer(&name, context))));
    }

    /// Resets a consumer, pauses it until a time that has passed, or changes its description.
    fn try_consumer_change(&mut self) {
        let Some(name) = self.any_consumer() else { return };
        let consumer = self.model.consumers()[&name].clone();
        let config = self.consumer_config(&name);
        // Other retentions release messages after a reset, which the model lacks.
        if self.model.config().retention == Retention::Limits
            && config.deliver_policy == jetstream_api::DeliverPolicy::All
            && one_in(&mut self.rng, 2)
        {
            if self.request("resets", |it, context| described(it.reset_consumer(&name, 1, context).expect("it exists")))
            {
                self.model.put_consumer(&name, Consumer { position: 0, pending: Default::default(), ..consumer });
                self.synced.insert(name, 0);
            }
            return;
        }
        if one_in(&mut self.rng, 2) {
            let until = self.servers.now().wall - Duration::from_secs(1);
            let new = ConsumerConfig { pause_until: Some(until.into()), ..config.clone() };
            let is_done = self.request(if new == config { NO_CHANGES } else { "pauses" }, |stream, context| {
                let meta = consumer_meta(&new, stream.consumer(&name).expect("it exists").created());
                let paused = stream.with_consumer(&name, context, |consumer, upstream, context| {
                    consumer.pause(Some(until), &meta, upstream, context)
                });
                described(paused.expect("it exists"))
            });
            return assert_eq!(self.consumer_config(&name), if is_done { new } else { config });
        }
        let new = ConsumerConfig { description: self.rng.next_u64().to_string(), ..config.clone() };
        let is_done = self.request("updates of consumers", |stream, context| {
            let meta = consumer_meta(&new, stream.consumer(&name).expect("it exists").created());
            described(stream.update_consumer(new.clone(), &meta, context).expect("it exists"))
        });
        assert_eq!(self.consumer_config(&name), if is_done { new } else { config });
    }

    fn consumer_config(&mut self, name: &str) -> ConsumerConfig {
        let read = |stream: &Stream| stream.consumer(name).expect("it exists").config().clone();
        self.servers.call(0, |runner, shell| runner.read(shell, read)).expect("it runs")
    }

    /// Returns whether all are confirmed.
    fn try_acknowledgements(&mut self, name: &str, seqs: &BTreeSet<u64>) -> bool {
        for seq in seqs {
            let subject = self.deliveries[&(name.to_owned(), *seq)].clone();
            self.send(InputKind::Ack, [&subject, "confirmed.", ""], b"+ACK");
            self.model.acknowledge(name, *seq);
            self.synced.insert(name.to_owned(), self.model.consumers()[name].position);
        }
        self.servers.advance(0);
        self.servers.settle();
        let mut confirmed = self.take("confirmed.").len();
        if confirmed < seqs.len() {
            self.wait(CATCH_UP);
            confirmed += self.take("confirmed.").len();
        }
        confirmed == seqs.len()
    }

    /// Acknowledgements that free nothing have to wait for space.
    fn try_work(&mut self) {
        let Some(name) = self.any_consumer() else { return };
        self.pull(&name);
        let seqs = self.model.consumers()[&name].pending.clone();
        if !self.try_acknowledgements(&name, &seqs) {
            self.fill_disk(None);
            self.wait(CATCH_UP);
            assert!(!self.take("confirmed.").is_empty(), "acknowledgements wait although there is space");
            self.count("acknowledgements that wait");
        }
    }

    fn restart_on_full_disk(&mut self) {
        let names = Vec::from_iter(self.model.consumers().keys().cloned());
        let configs = |run: &mut Self| Vec::from_iter(names.iter().map(|name| run.consumer_config(name)));
        let before = configs(self);
        let crash = pick(&mut self.rng, &[None, Some(CrashOutcome::Killed), Some(CrashOutcome::Lost)]);
        self.log(format_args!("restarts after {crash:?}"));
        self.servers.restart(0, crash);
        assert!(self.servers.all[0].directory().sweep().is_empty());
        self.recover();
        self.forget_deliveries();
        // The IDs of removed messages may not have fitted on the disk.
        let latest = BTreeMap::from_iter(self.ids.iter().copied());
        self.ids.retain(|(id, _)| self.model.messages().contains_key(&latest[id]));
        assert_eq!(configs(self), before);
        let config = self.servers.call(0, |runner, shell| runner.read(shell, |it| it.config().clone()));
        assert!(config.expect("it runs").is_written_as(&self.servers.spec.config));
        let lost = self.servers.call(0, |runner, shell| runner.read(shell, |it| it.store().lost().seqs.len()));
        assert_eq!(lost, Some(0), "the start reports a loss");
    }

    fn play_on_full_disk(&mut self) {
        self.add_consumer();
        for round in 0..30 {
            self.log(format_args!("--- round {round}"));
            if round % 6 == 0 {
                self.fill_disk(None);
                self.publish_burst(40);
                self.add_consumer();
            }
            if round % 6 == 0 || one_in(&mut self.rng, 2) {
                let free = pick(&mut self.rng, &[0, 0, 40, 700, 4500, 30_000, 30_000]);
                self.log(format_args!("{free} bytes are free"));
                self.fill_disk(Some(free));
            }
            match self.rng.below(13) {
                // The publisher of a rollup, or of a message that no consumer wants, waits until its tombstones fit.
                0 | 1
                    if self.model.config().retention != Retention::Interest
                        || self.model.consumers().contains_key("all") =>
                {
                    let has_rollups = std::mem::take(&mut self.profile.has_rollups);
                    self.is_failing = true;
                    self.publish();
                    self.profile.has_rollups = has_rollups;
                }
                2..=4 => self.try_removal(),
                5 => self.try_update(),
                6 | 7 => self.try_consumer_change(),
                8 | 9 => self.try_work(),
                10 => self.try_consumer_creation(),
                11 if one_in(&mut self.rng, 2) => self.delete_consumer_on_full_disk(),
                _ => self.wait(CATCH_UP),
            }
            self.recover();
            compare(&mut self.servers, &self.model, true);
            if one_in(&mut self.rng, 3) {
                self.restart_on_full_disk();
                compare(&mut self.servers, &self.model, true);
            }
        }
        self.fill_disk(Some(0));
        self.servers.end(0, EndKind::Delete);
        let files = self.servers.all[0].disk.files();
        assert!(!files.iter().any(|(path, _)| path.starts_with("/data")), "the deleted stream has files");
    }
}

fn described<T>(result: Result<T, impl ToString>) -> Result<(), String> {
    result.map(drop).map_err(|error| error.to_string())
}

/// Returns a run of one server with a stream in files.
fn single_server(seed: u64, is_verbose: bool) -> Run {
    let mut run = Run::single(Config::default(), 1000);
    run.rng = clock::Rng::seeded(seed);
    run.is_verbose = is_verbose;
    // Seed 1 is not a large one.
    run.profile = Profile { servers: 1, ..Profile::choose(1, &mut run.rng) };
    let config = Config { is_in_memory: false, ..run.profile.config(&mut run.rng) };
    let block_len = pick(&mut run.rng, &[500, 1200, 6000]);
    run.servers = Servers::new(run.profile.stream_config(config, 1), &[block_len], seed);
    run.model = Model::new(config);
    let profile = run.profile;
    run.log(format_args!("{profile:?}\n{config:?}\nblocks of {block_len}"));
    run
}

#[test]
fn a_request_on_a_full_disk_takes_effect_or_changes_nothing() {
    let paths = [
        "acknowledgements that wait",
        "creations of consumers",
        "deletions",
        CONSUMER_DELETIONS,
        "expiries",
        "failed publishes",
        "pauses",
        "purges",
        "refusals",
        "resets",
        "updates",
        "updates of consumers",
    ];
    crate::play_seeds(test_size::seeds(crate::SAMPLE, 3000, 30_000), &paths, |seed, is_verbose| {
        let mut run = single_server(seed, is_verbose);
        run.play_on_full_disk();
        run
    });
}

/// In the first, limits remove blocks after a purge without space, and power fails. The second purges nothing while tombstones wait.
/// The others come in pairs: the end of a full block fits only in part, blocks go without a record of that, and a replacement at
/// `max_bytes` has no tombstone.
#[test]
fn rare_seeds_of_a_full_disk_equal_the_model() {
    [136, 313, 652, 1014, 1793, 2004, 2120, 2433]
        .into_iter()
        .for_each(|seed| single_server(seed, false).play_on_full_disk());
}

#[test]
fn a_work_queue_that_has_filled_the_disk_frees_it() {
    for (block_len, has_stuck_job) in [(4000, false), (4000, true), (100_000, false)] {
        let config = Config { retention: Retention::WorkQueue, duplicate_window: 1_000_000_000, ..Config::default() };
        let mut run = Run::single(config, block_len);
        while !run.model.consumers().contains_key("all") {
            run.delete_consumer();
            run.add_consumer();
        }
        for _ in 0..60 {
            let time = run.servers.now().wall.nanos();
            let job = Message { subject: "s.a.0".to_owned(), payload: vec![b'x'; 1000], time, ..Message::default() };
            run.send(InputKind::Publish, [&job.subject, "", ""], &job.payload);
            run.model.publish(job);
        }
        run.servers.advance(0);
        run.servers.settle();
        run.wait(CATCH_UP);
        run.fill_disk(Some(0));
        let before = run.used_bytes();
        while run.model.undelivered("all").next().is_some() {
            run.pull("all");
        }
        let mut seqs = run.model.consumers()["all"].pending.clone();
        if has_stuck_job {
            seqs.pop_first();
        }
        assert!(run.try_acknowledgements("all", &seqs));
        run.wait(CATCH_UP);
        assert!(run.used_bytes() < before / 2, "{} of {before} bytes are in use", run.used_bytes());
        run.publish_burst(5);
        run.restart_on_full_disk();
        compare(&mut run.servers, &run.model, true);
    }
}
