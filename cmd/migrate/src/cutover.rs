//! The steps of a cutover up to its commit, and how they are undone.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use client::HeaderMap;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::wait::is_passing;
use jetstream_api::headers::EXPECTED_LAST_SEQUENCE;
use jetstream_api::{
    ConsumerConfig, ConsumerInfo, DeliverPolicy, ErrorCode, PubAckResponse, RetentionPolicy, StreamConfig, StreamInfo,
};
use tokio::time::{Instant, sleep};

use crate::backup::Backups;
use crate::follow::Follower;
use crate::position::{Search, create_at};
use crate::relay::forward::Forwarder;
use crate::rules::consumer::{self, HELD_UNTIL, Placing};
use crate::rules::state::{SavedStream, State, opening_waves, waves};
use crate::rules::stream::{self, Method};
use crate::side::{Side, unless_gone};
use crate::task::{Outstanding, failed, for_all, of_stream, persist};

/// How long the acknowledgements of paused consumers are awaited, before the pause.
const ACK_WAIT: Duration = Duration::from_secs(2);
/// The same within the pause, for consumers that run until the fence.
const LATE_ACK_WAIT: Duration = Duration::from_millis(150);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a counter's last sequence must stay the same.
const COUNTER_QUIET: Duration = Duration::from_millis(100);
/// A sequence that no stream reaches.
const IMPOSSIBLE_SEQ: u64 = 1 << 62;

/// One attempt to move the streams of a state.
pub(crate) struct Cutover<'a> {
    pub(crate) follower: &'a Follower<'a>,
    pub(crate) state: &'a State,
    pub(crate) scratch: PathBuf,
    pub(crate) invocation: &'a Invocation,
    /// What is being done, for the error if it takes too long.
    pub(crate) step: Cell<&'static str>,
    /// The requests that fence the source or pause its consumers. Those of [`lift`] could overtake them in the server.
    pub(crate) changes: &'a Outstanding,
}

impl Cutover<'_> {
    fn begin(&self, step: &'static str) {
        self.step.set(step);
        self.invocation.remark(step);
    }

    /// The streams that are copied after the commit. Before it, a stand-in shows that the target takes each.
    fn late_mirrors(&self) -> impl Iterator<Item = &SavedStream> {
        self.state.streams.values().filter(|saved| saved.method == Method::CopyLater)
    }

    /// Does all that is possible while the source still accepts publishes.
    pub(crate) async fn prepare(&self) -> Result<(), CommandError> {
        let Follower { source, target, .. } = self.follower;
        let followed = || self.state.streams.values().filter(|saved| saved.method == Method::Follow);
        self.begin("Creating the consumers on the target");
        each(followed(), async |saved| {
            let name = &saved.config.name;
            let is_left = |it: &ConsumerInfo| {
                saved.consumers.contains_key(&it.name) || it.config.as_ref().is_some_and(consumer::is_held)
            };
            for_all(target.consumers(name).await?.into_iter().filter(is_left), async |left| {
                target.delete_consumer(name, &left.name).await
            })
            .await?;
            let early = saved.consumers.values().filter(|it| consumer::keeps_config(&saved.config, it, &target.facts));
            for_all(early, async |config| {
                target.create_consumer(name, &consumer::staged(config, &saved.wanted, &target.facts)).await
            })
            .await
        })
        .await?;
        each(self.late_mirrors(), async |saved| {
            let stand_in = stream::stand_in(&saved.wanted, &self.state.id);
            persist(async || target.jetstream.create_stream(&stand_in).await).await?;
            for_all(saved.consumers.values(), async |config| {
                target.create_consumer(&stand_in.name, &consumer::staged(config, &saved.wanted, &target.facts)).await
            })
            .await
        })
        .await?;
        let trim = async |saved: &SavedStream| persist(async || self.follower.trim_now(&saved.config.name).await).await;
        each(followed(), trim).await?;
        self.begin("Pausing the consumers of the source");
        let deadline = Instant::now() + ACK_WAIT;
        each(self.state.streams.values(), async |saved| self.hold_consumers(saved, false).await).await?;
        each(self.state.streams.values(), async |saved| {
            let is_busy = |info: &ConsumerInfo, config: &ConsumerConfig| {
                !consumer::runs_until_fence(saved, config) && info.num_ack_pending > 0
            };
            wait_for_consumers(source, saved, deadline, is_busy).await
        })
        .await?;
        // Acknowledgements have removed more messages since then, and each may take a request.
        each(followed().filter(|saved| saved.config.retention != RetentionPolicy::Limits), trim).await?;
        // The fence is made from the saved configurations, and must not undo a change.
        self.check_source(|saved, info| saved.is_unchanged(info)).await
    }

    /// Fences the source, and makes the target equal to it. Returns the streams with their final sequences.
    pub(crate) async fn transfer(&self, forwarder: &Forwarder) -> Result<BTreeMap<String, SavedStream>, CommandError> {
        let Follower { source, target, feeds, .. } = self.follower;
        let mut streams = self.state.streams.clone();
        let waves = waves(&self.state.streams);
        self.begin("Fencing the source");
        for wave in &waves {
            each(named(&streams, wave), async |saved| {
                if let Some(fenced) = stream::fenced(&saved.config) {
                    persist(async || {
                        let (jetstream, fenced) = (source.jetstream.clone(), fenced.clone());
                        self.changes.run(async move { jetstream.update_stream(&fenced).await }).await
                    })
                    .await?;
                }
                forwarder.add(&saved.wanted).await;
                Ok(())
            })
            .await?;
        }
        self.begin("Reading the final sequences");
        let finals = each(streams.values(), async |saved| {
            let final_seq = persist(async || barrier(source, saved).await).await?;
            let is_busy = |info: &ConsumerInfo, config: &ConsumerConfig| {
                let is_served = info.num_waiting > 0 || info.push_bound;
                consumer::runs_until_fence(saved, config)
                    && (info.num_ack_pending > 0 || (info.num_pending > 0 && is_served))
            };
            if saved.consumers.values().any(|config| consumer::runs_until_fence(saved, config)) {
                wait_for_consumers(source, saved, Instant::now() + LATE_ACK_WAIT, is_busy).await?;
                self.hold_consumers(saved, true).await?;
            }
            Ok((saved.config.name.clone(), final_seq))
        });
        for (name, final_seq) in finals.await? {
            streams.entry(name).and_modify(|saved| saved.final_seq = final_seq);
        }
        self.begin("Comparing both sides");
        // Origins come first. A job that has left a work queue by then is in the stream that sources from it.
        for wave in &waves {
            let moved = each(named(&streams, wave), async |saved| {
                let info = match saved.method {
                    Method::Follow => self.follower.settle(saved, saved.final_seq).await?,
                    Method::Copy => {
                        Backups { side: source, inboxes: &feeds.inboxes }
                            .copy(saved, target, &self.state.id, &self.scratch)
                            .await?
                    }
                    Method::CopyLater => return Ok(None),
                };
                self.place_consumers(saved, &info).await?;
                Ok(Some(info))
            });
            for info in moved.await?.into_iter().flatten() {
                streams.entry(info.config.name.clone()).and_modify(|saved| {
                    saved.final_seq = info.state.last_seq;
                    stream::pin_sources(&mut saved.wanted, &info);
                });
            }
        }
        self.begin("Reserving space on the target");
        self.prove_target().await?;
        self.begin("Checking the fence");
        let is_still = |info: &StreamInfo| streams.get(&info.config.name).is_some_and(|saved| !saved.has_strays(info));
        self.check_source(|_, info| !stream::is_writable(&info.config) && is_still(info)).await?;
        Ok(streams)
    }

    /// Fails if the target would refuse a stream for a reason that the plan cannot see. After the commit, that would leave the
    /// stream without a side that serves it.
    async fn prove_target(&self) -> Result<(), CommandError> {
        let target = self.follower.target;
        let id = &self.state.id;
        let listed = target.streams().await?;
        let (ours, foreign): (Vec<_>, Vec<_>) =
            listed.iter().map(|info| &info.config).partition(|config| stream::mark(config, id).is_some());
        each(self.state.streams.values(), async |saved| {
            let is_same = |config: &StreamConfig| config.name == saved.wanted.name;
            if let Some(other) = foreign.iter().find(|other| is_same(other) || stream::overlap(other, &saved.wanted)) {
                return Err(failed(format!("the stream {} on the target has taken its name or subjects", other.name)));
            }
            // Only a request shows whether the servers have room for `max_bytes`, and the consumers are within their limits. The
            // mirrors equal their sources now, so the limit drops nothing.
            match ours.iter().find(|config| is_same(config)) {
                Some(mirror) => persist(async || target.set_limits(mirror, &saved.wanted).await).await,
                None if saved.method == Method::CopyLater => Ok(()),
                None => Err(failed("its copy was deleted during the cutover")),
            }
        })
        .await?;
        each(self.late_mirrors(), async |saved| target.delete(&stream::stand_in(&saved.wanted, id).name).await)
            .await
            .map(drop)
    }

    /// Fails unless the source has exactly the saved streams, each as expected.
    async fn check_source(&self, is_expected: impl Fn(&SavedStream, &StreamInfo) -> bool) -> Result<(), CommandError> {
        let streams = self.follower.source.streams().await?;
        let saved = &self.state.streams;
        let changed =
            streams.iter().find(|info| !saved.get(&info.config.name).is_some_and(|saved| is_expected(saved, info)));
        let text = match changed {
            Some(info) => format!("the stream {} was created or changed during the cutover", info.config.name),
            None if streams.len() != saved.len() => "a stream was deleted during the cutover".to_owned(),
            None => return Ok(()),
        };
        Err(failed(text))
    }

    async fn hold_consumers(&self, saved: &SavedStream, is_fenced: bool) -> Result<(), CommandError> {
        let source = self.follower.source;
        let is_due = |config| source.facts.pauses() && consumer::runs_until_fence(saved, config) == is_fenced;
        let names = saved.consumers.iter().filter(|(_, config)| is_due(config)).map(|(name, _)| name);
        let hold = async |name: &String| {
            persist(async || {
                let (jetstream, stream, name) = (source.jetstream.clone(), saved.config.name.clone(), name.clone());
                self.changes.run(async move { jetstream.pause_consumer(&stream, &name, Some(HELD_UNTIL)).await }).await
            })
            .await
        };
        for_all(names, hold).await.map(drop)
    }

    /// Checks that a stream still has the saved consumers. Those of a followed stream get their positions.
    async fn place_consumers(&self, saved: &SavedStream, stream: &StreamInfo) -> Result<(), CommandError> {
        let Follower { source, target, .. } = self.follower;
        let name = &saved.config.name;
        let stage = |config: &ConsumerConfig| consumer::staged(config, &saved.wanted, &target.facts);
        let listed = source.consumers(name).await?;
        let moved: Vec<_> = listed
            .iter()
            .filter_map(|it| Some((it, stage(it.config.as_ref().filter(|it| consumer::is_moved(it))?))))
            .collect();
        let is_saved =
            |(info, config): &(&ConsumerInfo, _)| saved.consumers.get(&info.name).map(stage).as_ref() == Some(config);
        if moved.len() != saved.consumers.len() || !moved.iter().all(is_saved) {
            return Err(failed("its consumers were changed during the cutover"));
        }
        let place = async |(info, config): (&ConsumerInfo, ConsumerConfig)| {
            let search = Search::new(source, stream, &config);
            let position = search.position(saved, info).await?;
            // The consumer's own count may come from a replica that lags.
            let has_backlog = config.deliver_policy == DeliverPolicy::New && search.next(position.seq).await?.is_some();
            let tell_policy = || {
                self.invocation.remark(&format!("Consumer {name} > {} gets the policy by_start_sequence", info.name))
            };
            match consumer::placing(&saved.config, config.clone(), position, has_backlog, &target.facts) {
                Placing::Done => Ok(()),
                Placing::Create(placed) => {
                    if placed.deliver_policy != config.deliver_policy {
                        tell_policy();
                    }
                    create_at(target, name, &placed, position.seq).await
                }
                // After a refusal, the position is before the consumer's start time, where it already is.
                Placing::Reset(seq) => reset(target, name, &info.name, seq).await.map(drop),
                Placing::Rewind(fixed) => {
                    target.create_consumer(name, &config).await?;
                    if reset(target, name, &info.name, fixed.opt_start_seq).await? {
                        return Ok(());
                    }
                    tell_policy();
                    target.delete_consumer(name, &info.name).await?;
                    create_at(target, name, &fixed, position.seq).await
                }
            }
        };
        for_all(moved.into_iter().filter(|_| saved.method == Method::Follow), place).await.map(drop)
    }
}

/// Gives the source's streams their saved configurations back, and resumes their consumers. Only for streams that the target
/// does not serve, and never will.
pub(crate) async fn lift(source: &Side, streams: &BTreeMap<String, SavedStream>) -> Result<(), CommandError> {
    let mut outcome = Ok(());
    for wave in opening_waves(streams) {
        let lifted = each(named(streams, &wave), async |saved| {
            let Some(info) = source.find(&saved.config.name).await?.filter(|info| saved.is(info)) else {
                return Ok(());
            };
            // An unchanged stream is updated too, because the request for its fence may still be on its way.
            let is_ours = !stream::is_writable(&info.config) || saved.is_unchanged(&info);
            if !is_ours || stream::fenced(&saved.config).is_none() {
                return Ok(());
            }
            match persist(async || source.jetstream.update_stream(&saved.config).await).await {
                // A server may refuse a configuration that it runs, as after its limits were lowered.
                Err(error) if !is_passing(&error) && saved.is_unchanged(&info) => Ok(()),
                updated => updated.map(drop),
            }
        });
        outcome = outcome.and(lifted.await.map(drop));
    }
    let resumed = each(streams.values().filter(|_| source.facts.pauses()), async |saved| {
        for_all(&saved.consumers, async |(name, config)| resume(source, &saved.config.name, name, config).await).await
    });
    outcome.and(resumed.await.map(drop))
}

/// Gives a consumer its own pause setting back.
pub(crate) async fn resume(side: &Side, stream: &str, name: &str, config: &ConsumerConfig) -> Result<(), CommandError> {
    let until = config.paused_until().filter(|until| *until != HELD_UNTIL);
    persist(async || unless_gone(side.jetstream.pause_consumer(stream, name, until).await)).await.map(drop)
}

/// Works on several streams at once, and names the stream in an error.
pub(crate) async fn each<'a, T>(
    streams: impl IntoIterator<Item = &'a SavedStream>,
    work: impl AsyncFn(&'a SavedStream) -> Result<T, CommandError>,
) -> Result<Vec<T>, CommandError> {
    for_all(streams, async |saved| work(saved).await.map_err(of_stream(&saved.config.name))).await
}

pub(crate) fn named<'a>(streams: &'a BTreeMap<String, SavedStream>, names: &[&str]) -> Vec<&'a SavedStream> {
    names.iter().filter_map(|name| streams.get(*name)).collect()
}

/// Returns whether the consumer's deliver policy has allowed the reset.
async fn reset(target: &Side, stream: &str, consumer: &str, seq: u64) -> Result<bool, CommandError> {
    persist(async || match target.jetstream.reset_consumer(stream, consumer, seq).await {
        Err(client::Error::Api { error }) if error.is(ErrorCode::ConsumerInvalidReset) => Ok(false),
        outcome => outcome.map(|_| true),
    })
    .await
}

async fn wait_for_consumers(
    source: &Side,
    saved: &SavedStream,
    deadline: Instant,
    is_busy: impl Fn(&ConsumerInfo, &ConsumerConfig) -> bool,
) -> Result<(), CommandError> {
    while !saved.consumers.is_empty() && Instant::now() < deadline {
        let listed = source.consumers(&saved.config.name).await?;
        if !listed.iter().any(|info| saved.consumers.get(&info.name).is_some_and(|config| is_busy(info, config))) {
            break;
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Returns the last sequence that a fenced stream will acknowledge.
///
/// `STREAM.INFO` does not count the messages that the stream has received and not stored yet. A publish waits behind them, and
/// the error for its impossible expectation names the sequence of the last.
async fn barrier(source: &Side, saved: &SavedStream) -> Result<u64, CommandError> {
    let name = &saved.config.name;
    let jetstream = &source.jetstream;
    if !stream::is_writable(&saved.config) {
        return Ok(0);
    }
    let mut headers = HeaderMap::new();
    headers.insert(EXPECTED_LAST_SEQUENCE, IMPOSSIBLE_SEQ.to_string());
    let response =
        jetstream.connection().request(&stream::parked_subject(name), Some(headers), bytes::Bytes::new()).await?;
    let error = PubAckResponse::decode(&response.payload).ok().and_then(|response| response.error);
    let error = error.ok_or_else(|| failed("it did not reject the barrier"))?;
    let named = error.description.rsplit(' ').next().and_then(|seq| seq.parse().ok());
    match named.filter(|_| error.is(ErrorCode::StreamWrongLastSequence)) {
        Some(seq) => Ok(seq),
        // A counter rejects the barrier for its missing increment. All earlier messages are in its log by then, and a deletion
        // follows them there.
        None if saved.config.allow_msg_counter && error.code == 400 => {
            match jetstream.delete_message(name, IMPOSSIBLE_SEQ, false).await {
                Ok(()) | Err(client::Error::Api { .. }) => {}
                Err(error) => return Err(error.into()),
            }
            loop {
                let info = jetstream.stream(name).await?;
                sleep(COUNTER_QUIET).await;
                if !source.has_grown(&info).await? {
                    return Ok(info.state.last_seq);
                }
            }
        }
        None => Err(CommandError::message(CommandErrorKind::Unavailable, format!("the barrier failed: {error}"))),
    }
}
