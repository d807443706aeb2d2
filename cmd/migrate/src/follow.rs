//! [`Follower`]: keeps a mirror on the target for each stream of the source, and deletes from it what the source has deleted.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use client::{ReadMethod, ReadOptions, ReadStart, next_from, shell};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::wait::is_passing;
use jetstream_api::request::{MsgGetRequest, PurgeRequest};
use jetstream_api::{ErrorCode, StreamInfo, StreamState, headers};
use protocol::HeaderBlock;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::relay::feed::{Feed, Feeds};
use crate::rules::holdings::{Holdings, gaps, look_equal, surplus_below};
use crate::rules::plan::Survey;
use crate::rules::stall::Stall;
use crate::rules::state::{SavedStream, State};
use crate::rules::stream::{self, Method, PLACEHOLDER_SUBJECT};
use crate::side::Side;
use crate::task::{failed, for_all, of_stream, persist};

const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// The target is current if it needs less than this to reach what the source had.
const LAG_MAX: Duration = Duration::from_secs(1);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// How long servers may fail to respond before the target is current.
const FAILING_MAX: Duration = Duration::from_secs(120);
/// A stream's deletions are compared at most this often, and take at most this share of the time: the source is serving.
const TRIM_INTERVAL: Duration = Duration::from_secs(2);
const TRIM_SHARE: u32 = 10;
/// Up to this many deleted sequences are compared even if the two sides look equal.
const GAPS_COMPARED_MAX: u64 = 20_000;
/// A list of more deleted sequences could exceed what a server sends to one client. The messages are then listed instead.
const GAPS_LISTED_MAX: u64 = 2_000_000;
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Keeps the target current.
pub(crate) struct Follower<'a> {
    pub(crate) source: &'a Side,
    pub(crate) target: &'a Side,
    pub(crate) feeds: Rc<Feeds>,
    id: String,
    earlier: Option<BTreeMap<String, SavedStream>>,
    trim_due: RefCell<BTreeMap<String, Instant>>,
    /// The streams whose mirror was ahead of the source in the last round.
    ahead: RefCell<BTreeSet<String>>,
    began: Instant,
    stalls: RefCell<BTreeMap<String, Stall>>,
    /// The streams that could not move in the last round.
    pub(crate) immovable: RefCell<Vec<String>>,
    /// What was printed, so that it is printed once.
    told: RefCell<BTreeSet<String>>,
    /// Held while long lists of deleted sequences are read. Several at once would take hundreds of megabytes, and the server
    /// would close the connection as a slow consumer.
    listing: Mutex<()>,
}

/// How far one mirror is.
struct Lag {
    name: String,
    source_seq: u64,
    behind: u64,
    is_connected: bool,
    problem: Option<String>,
}

impl Drop for Follower<'_> {
    fn drop(&mut self) {
        self.feeds.close();
    }
}

impl<'a> Follower<'a> {
    pub(crate) async fn open(source: &'a Side, target: &'a Side, state: &State) -> Result<Self, CommandError> {
        let feeds = Feeds::open(source, target, &state.leaf, &state.id).await?;
        let id = state.id.clone();
        let earlier = state.replaced.clone();
        Ok(Self {
            source,
            target,
            feeds,
            id,
            earlier,
            trim_due: RefCell::default(),
            ahead: RefCell::default(),
            began: Instant::now(),
            stalls: RefCell::default(),
            immovable: RefCell::default(),
            told: RefCell::default(),
            listing: Mutex::default(),
        })
    }

    /// Returns when all mirrors are connected and current.
    pub(crate) async fn catch_up(&self, invocation: &Invocation) -> Result<(), CommandError> {
        let mut shown_at = Instant::now();
        let mut worked_at = Instant::now();
        loop {
            if let Some(lags) = self.tolerant_round(invocation, worked_at.elapsed() < FAILING_MAX).await? {
                if lags.iter().all(|lag| lag.is_connected) && self.reaches(&lags).await? {
                    return Ok(());
                }
                worked_at = Instant::now();
                if shown_at.elapsed() >= PROGRESS_INTERVAL {
                    shown_at = Instant::now();
                    invocation.remark(&progress(&lags));
                }
            }
            sleep(ROUND_INTERVAL / 4).await;
        }
    }

    /// Follows until an error that does not pass.
    pub(crate) async fn keep_up(&self, invocation: &Invocation) -> CommandError {
        loop {
            sleep(ROUND_INTERVAL).await;
            if let Err(error) = self.tolerant_round(invocation, true).await {
                return error;
            }
        }
    }

    async fn reaches(&self, lags: &[Lag]) -> Result<bool, CommandError> {
        let deadline = Instant::now() + LAG_MAX;
        while Instant::now() < deadline {
            let mirrors = self.target.streams().await?;
            let reached: BTreeMap<_, _> = mirrors.iter().map(|it| (&it.config.name, it.state.last_seq)).collect();
            if lags.iter().all(|lag| reached.get(&lag.name).is_some_and(|seq| *seq >= lag.source_seq)) {
                return Ok(true);
            }
            sleep(LAG_MAX / 10).await;
        }
        Ok(false)
    }

    /// A round that may fail because servers are away or a stream was just deleted.
    async fn tolerant_round(&self, invocation: &Invocation, may_fail: bool) -> Result<Option<Vec<Lag>>, CommandError> {
        let tell = |text: String| {
            if self.told.borrow_mut().insert(text.clone()) {
                invocation.remark(&text);
            }
        };
        let outcome = self.round(&tell).await;
        if let Some(text) = self.feeds.take_complaint() {
            tell(format!("The target reports: {text}"));
        }
        match outcome {
            Ok(lags) => {
                for lag in &lags {
                    if let Some(problem) = &lag.problem {
                        tell(format!("Stream {}: {problem}", lag.name));
                    }
                }
                Ok(Some(lags))
            }
            Err(error) if is_passing(&error) || error.kind() == CommandErrorKind::NotFound => {
                if !may_fail {
                    return Err(error.hint("this has lasted for minutes; check both sides, and run the command again"));
                }
                tell(format!("Trying again: {}", error.summary()));
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    async fn round(&self, tell: &impl Fn(String)) -> Result<Vec<Lag>, CommandError> {
        let (ours, foreign): (Vec<_>, Vec<_>) =
            self.target.streams().await?.into_iter().partition(|it| stream::mark(&it.config, &self.id).is_some());
        let streams = self.source.streams().await?;
        let source = &self.source.facts;
        let target = &self.target.facts;
        let earlier = self.earlier.as_ref();
        let survey = Survey { source, target, streams: &streams, consumers: &[], foreign: &foreign, earlier };
        let mut ours: BTreeMap<&str, &StreamInfo> = ours.iter().map(|it| (it.config.name.as_str(), it)).collect();
        let mut followed = Vec::new();
        self.immovable.borrow_mut().clear();
        for info in &streams {
            let saved = survey.saved(info);
            let name = info.config.name.as_str();
            if let Some(objection) = survey.objections(info, &saved).first() {
                tell(format!("Stream {name} cannot move: {objection}"));
                self.immovable.borrow_mut().push(name.to_owned());
                ours.remove(name);
            } else if saved.method == Method::Follow {
                followed.push((info, saved, ours.remove(name)));
            }
        }
        // The rest are copies of a cutover that failed, and mirrors of streams that no longer exist.
        for (name, info) in ours {
            if stream::mark(&info.config, &self.id) == Some(stream::COPY_MARK)
                || self.source.find(name).await?.is_none()
            {
                self.remove(name).await?;
            }
        }
        for_all(followed, async |(info, saved, mirror)| {
            self.follow(info, &saved, mirror, tell).await.map_err(of_stream(&info.config.name))
        })
        .await
    }

    async fn remove(&self, name: &str) -> Result<(), CommandError> {
        self.feeds.remove(name);
        self.target.delete(name).await
    }

    async fn follow(
        &self,
        info: &StreamInfo,
        saved: &SavedStream,
        mirror: Option<&StreamInfo>,
        tell: &impl Fn(String),
    ) -> Result<Lag, CommandError> {
        let name = &info.config.name;
        let source_seq = info.state.last_seq;
        let feed = self.feeds.feed(name);
        let mut lag = Lag { name: name.clone(), source_seq, behind: source_seq, is_connected: false, problem: None };
        let config = stream::mirror(&saved.wanted, saved.created_ns, &self.id, &self.target.facts);
        let Some(mirror) = mirror.filter(|mirror| self.is_mirror_of(mirror, saved) && !feed.is_diverged.get()) else {
            if mirror.is_some() {
                tell(format!("Stream {name} starts over: the source no longer matches its copy"));
                self.remove(name).await?;
            }
            self.target.jetstream.create_stream(&config).await?;
            return Ok(lag);
        };
        // A cutover that failed may have left the stream's limits on the mirror.
        self.target.set_limits(&mirror.config, &config).await?;
        lag.behind = source_seq.saturating_sub(mirror.state.last_seq);
        if lag.behind > 0 {
            feed.reach(info);
        }
        // A new leader of the source may be behind for a moment.
        if mirror.state.last_seq <= source_seq {
            self.ahead.borrow_mut().remove(name);
        } else if !self.ahead.borrow_mut().insert(name.clone()) {
            feed.is_diverged.set(true);
        }
        let began = Instant::now();
        if self.trim_due.borrow().get(name).is_none_or(|due| *due <= began) {
            self.compare_messages(name, mirror.state.last_seq).await?;
            self.trim(mirror, info).await?;
            let due = Instant::now() + TRIM_INTERVAL.max(began.elapsed() * TRIM_SHARE);
            self.trim_due.borrow_mut().insert(name.clone(), due);
        }
        lag.is_connected = feed.is_connected.get() && !feed.is_diverged.get() && mirror.state.last_seq <= source_seq;
        let refusal = mirror.mirror.as_ref().and_then(|it| it.error.as_ref()).filter(|_| !lag.is_connected);
        lag.problem = feed.problem.borrow().clone().or(refusal.map(ToString::to_string));
        self.check_size(name, &feed)?;
        let now = self.began.elapsed();
        let last_seq = mirror.state.last_seq;
        let is_tried = feed.tried_seq.get() > last_seq
            || refusal.is_some_and(|error| !error.is(ErrorCode::MirrorConsumerSetupFailed));
        if self.stalls.borrow_mut().entry(name.clone()).or_default().observe(now, last_seq, source_seq, is_tried) {
            let next = self.source.jetstream.message(name, &next_from(last_seq + 1, ">")).await?;
            let reason = lag.problem.as_deref().unwrap_or("the target does not store it");
            return Err(stuck(name, next.map_or(source_seq, |next| next.seq), reason, SEE_TARGET));
        }
        Ok(lag)
    }

    fn check_size(&self, name: &str, feed: &Feed) -> Result<(), CommandError> {
        let Some((seq, len)) = feed.oversized.get() else { return Ok(()) };
        let reason = format!("it has {len} bytes, and max_payload is {} on the target", self.target.facts.max_payload);
        Err(stuck(name, seq, &reason, "raise that"))
    }

    fn is_mirror_of(&self, mirror: &StreamInfo, saved: &SavedStream) -> bool {
        let wanted = stream::mirror(&saved.wanted, saved.created_ns, &self.id, &self.target.facts);
        stream::mark(&mirror.config, &self.id) == stream::mark(&wanted, &self.id)
    }

    /// Deletes from a mirror what its source no longer has.
    pub(crate) async fn trim_now(&self, name: &str) -> Result<(), CommandError> {
        let mirror = self.target.jetstream.stream(name).await?;
        self.trim(&mirror, &self.source.jetstream.stream(name).await?).await.map(drop)
    }

    /// Deletes the surplus of a mirror. Returns the last sequence and the number of messages of the source that it was compared
    /// with, unless the mirror was ahead.
    async fn trim(&self, mirror: &StreamInfo, info: &StreamInfo) -> Result<Option<(u64, u64)>, CommandError> {
        let name = &info.config.name;
        let target = &self.target.jetstream;
        // Limits remove the oldest messages, also behind the fence. That must not need the lists, which grow with the stream.
        let purged = if self.purge(mirror, info).await? { Some(target.stream(name).await?) } else { None };
        let mirror = purged.as_ref().unwrap_or(mirror);
        if look_equal(&mirror.state, &info.state) && !(1..=GAPS_COMPARED_MAX).contains(&gaps(&info.state)) {
            return Ok(Some((info.state.last_seq, info.state.messages)));
        }
        let _listing = if gaps(&info.state) > GAPS_COMPARED_MAX { Some(self.listing.lock().await) } else { None };
        let held = holdings(self.target, mirror).await?;
        let kept = holdings(self.source, info).await?;
        let Some(difference) = held.difference(&kept) else { return Ok(None) };
        for seq in difference.missing.into_iter().flatten() {
            // A message with a time to live may expire on the target first.
            let message = self.source.jetstream.message(name, &by_seq(seq)).await?;
            let expires =
                |block: &[u8]| info.config.allow_msg_ttl && HeaderBlock::new(block).get(headers::TTL).is_some();
            if message.is_some_and(|message| !expires(&message.headers)) {
                if self.stalls.borrow_mut().entry(name.clone()).or_default().loses_again(seq) {
                    return Err(stuck(name, seq, "the target has dropped it twice", SEE_TARGET));
                }
                self.feeds.feed(name).is_diverged.set(true);
                return Ok(None);
            }
        }
        if let Some(seq) = difference.purge_below {
            target.purge_stream(name, &PurgeRequest { seq, ..PurgeRequest::default() }).await?;
        }
        let delete = async |seq| match target.delete_message(name, seq, false).await.map_err(CommandError::from) {
            Err(error) if error.kind() == CommandErrorKind::NotFound => Ok(()),
            outcome => outcome,
        };
        for_all(difference.surplus.into_iter().flatten(), delete).await?;
        Ok(Some((kept.last_seq, kept.count())))
    }

    /// Purges what a mirror has before the first message of its source. Returns whether it had anything there.
    async fn purge(&self, mirror: &StreamInfo, info: &StreamInfo) -> Result<bool, CommandError> {
        let Some(seq) = surplus_below(&mirror.state, &info.state) else { return Ok(false) };
        self.target.jetstream.purge_stream(&info.config.name, &PurgeRequest { seq, ..PurgeRequest::default() }).await?;
        Ok(true)
    }

    /// Checks that the mirror's last message, and any placeholder, is not another message than the source has there.
    async fn compare_messages(&self, name: &str, last_seq: u64) -> Result<(), CommandError> {
        let placeholder = MsgGetRequest { last_by_subj: PLACEHOLDER_SUBJECT.to_owned(), ..MsgGetRequest::default() };
        for request in [by_seq(last_seq), placeholder].iter().filter(|_| last_seq > 0) {
            if let Some(copy) = self.target.jetstream.message(name, request).await?
                && let Some(own) = self.source.jetstream.message(name, &by_seq(copy.seq)).await?
                && (own.time, own.subject, own.data) != (copy.time, copy.subject, copy.data)
            {
                self.feeds.feed(name).is_diverged.set(true);
            }
        }
        Ok(())
    }

    /// Waits until a mirror equals its fenced source, which has acknowledged messages up to `final_seq`. Returns the source as
    /// it was then.
    pub(crate) async fn settle(&self, saved: &SavedStream, final_seq: u64) -> Result<StreamInfo, CommandError> {
        let name = &saved.config.name;
        let source = &self.source.jetstream;
        let target = &self.target.jetstream;
        let feed = self.feeds.feed(name);
        let attempt = async || {
            let mut mirror = target.stream(name).await?;
            let info = source.stream(name).await?;
            if !saved.is(&info) || !self.is_mirror_of(&mirror, saved) {
                return Err(failed("it was created again during the cutover"));
            }
            while mirror.state.last_seq < info.state.last_seq {
                self.check_size(name, &feed)?;
                // A mirror with `max_bytes` may need the room.
                self.purge(&mirror, &info).await?;
                feed.reach(&info);
                sleep(POLL_INTERVAL).await;
                mirror = target.stream(name).await?;
            }
            let compared = self.trim(&mirror, &info).await?;
            self.compare_messages(name, mirror.state.last_seq).await?;
            if feed.is_diverged.get() {
                self.remove(name).await?;
                return Err(failed("the target's messages differ from those of the source; the copy starts over"));
            }
            let StreamState { last_seq, messages, .. } = target.stream(name).await?.state;
            let is_equal = |(seq, count)| {
                seq == last_seq && (count == messages || (count > messages && info.config.allow_msg_ttl))
            };
            // Sources, schedules and delete markers add messages behind the fence.
            let is_final =
                info.state.last_seq == last_seq && last_seq >= final_seq && !self.source.has_grown(&info).await?;
            Ok::<_, CommandError>((is_final && compared.is_some_and(is_equal)).then_some(info))
        };
        loop {
            match persist(&attempt).await? {
                Some(info) => return Ok(info),
                None => sleep(POLL_INTERVAL).await,
            }
        }
    }
}

impl Side {
    /// Whether a stream has new messages, or its sources new positions, since `before`.
    pub(crate) async fn has_grown(&self, before: &StreamInfo) -> Result<bool, CommandError> {
        let positions =
            |info: &StreamInfo| (info.state.last_seq, info.sources.iter().fold(0, |sum, it| it.seq.wrapping_add(sum)));
        Ok(positions(&self.jetstream.stream(&before.config.name).await?) != positions(before))
    }
}

const SEE_TARGET: &str = "check the target's log, its free space and the limits of its account";

/// The error for a message that does not get to the target.
fn stuck(stream: &str, seq: u64, reason: &str, remedy: &str) -> CommandError {
    let delete = shell::Command::new(["stream", "rmm"]).name(stream).name(&seq.to_string());
    failed(format!("message {seq} cannot be copied: {reason}; {remedy}, or delete it from the source: {delete}"))
}

fn by_seq(seq: u64) -> MsgGetRequest {
    MsgGetRequest { seq, ..MsgGetRequest::default() }
}

/// Reads which sequences of a stream have a message now. `recent` chooses the way.
async fn holdings(side: &Side, recent: &StreamInfo) -> Result<Holdings, CommandError> {
    let name = &recent.config.name;
    let jetstream = &side.jetstream;
    let is_listed = gaps(&recent.state) <= GAPS_LISTED_MAX;
    let info = if is_listed { jetstream.stream_with_deleted(name).await? } else { jetstream.stream(name).await? };
    let mut found = Holdings::up_to(info.state.last_seq);
    let mut seq = info.state.first_seq.max(1);
    if let Some(listed) = Holdings::of(info.state) {
        return Ok(listed);
    }
    // A consumer is the quick way, but may be on a replica that lags. Gets read the rest from the leader.
    if ReadMethod::for_stream(&info.config) == ReadMethod::Consumer {
        let options = ReadOptions { start: ReadStart::Sequence(seq), is_headers_only: true, ..ReadOptions::default() };
        if let Ok(mut reader) = jetstream.read(name, options).await {
            while seq <= found.last_seq
                && let Ok(Ok(Some(message))) = tokio::time::timeout(LAG_MAX, reader.next_present()).await
            {
                seq = message.seq.saturating_add(1);
                found.add(message.seq..seq);
            }
        }
    }
    while seq <= found.last_seq
        && let Some(message) = jetstream.message(name, &next_from(seq, ">")).await?
    {
        seq = message.seq.max(seq).saturating_add(1);
        found.add(message.seq..seq);
    }
    Ok(found)
}

fn progress(lags: &[Lag]) -> String {
    let behind = lags.iter().fold(0, |sum, lag| lag.behind.saturating_add(sum));
    let total = lags.iter().fold(0, |sum, lag| lag.source_seq.saturating_add(sum));
    let percent = u128::from(total - behind) * 100 / u128::from(total.max(1));
    let text = format!("Copied {percent}%, {} to go", counted(behind, "sequence"));
    match lags.iter().filter(|lag| !lag.is_connected).count() {
        0 => text,
        waiting => format!("{text}; waiting for {} to connect", counted(waiting as u64, "mirror")),
    }
}
