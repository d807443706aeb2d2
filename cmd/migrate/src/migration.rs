//! [`Migration`]: the order of the steps, and when the state is saved between them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clock::Rng;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::StreamInfo;
use tokio::time::{Instant, sleep, timeout};

use crate::backup::{self, Backups};
use crate::command::CutoverFlags;
use crate::cutover::{Cutover, each, lift};
use crate::folder::{Claim, Folder};
use crate::follow::Follower;
use crate::left_behind;
use crate::mapping::warn_of_unknown_mappings;
use crate::relay::forward::Forwarder;
use crate::relay::reader::Inboxes;
use crate::report::Outcome;
use crate::rules::mapping::BothMappings;
use crate::rules::plan::{Plan, Survey};
use crate::rules::state::{FORMAT, Phase, SavedStream, State};
use crate::rules::stream;
use crate::side::{self, Side};
use crate::switch::{self, WATCH_INTERVAL};
use crate::task::{Outstanding, failed, for_all, joined, refused, warn};

/// A migration that this process has the right to change.
pub(crate) struct Migration<'a> {
    pub(crate) invocation: &'a mut Invocation,
    pub(crate) folder: Folder,
    pub(crate) claim: Claim,
    pub(crate) state: State,
}

impl State {
    /// A migration that has not begun.
    pub(crate) fn new(from: String, to: String, leaf: String) -> Self {
        let id = Rng::from_system().alphanumeric(10);
        let phase = Phase::Copying;
        let streams = BTreeMap::new();
        Self { format: FORMAT, id, phase, from, to, leaf, streams, replaced: None, mappings: None }
    }

    /// The migration that reverses this committed one; `new` is its target, and `leaf` leads to its source.
    ///
    /// It replaces the old streams, except those that the target lacks before its activation is complete.
    pub(crate) async fn reversed(&self, new: &Side, leaf: &str) -> Result<Self, CommandError> {
        let mut replaced = self.streams.clone();
        if self.phase == Phase::Committed {
            let copies = new.streams().await?;
            replaced.retain(|name, _| copies.iter().any(|info| info.config.name == *name));
        }
        let replaced = Some(replaced);
        let mappings = self.mappings.clone().map(BothMappings::reversed);
        let fresh = Self::new(self.to.clone(), self.from.clone(), leaf.to_owned());
        Ok(Self { phase: Phase::Clearing, replaced, mappings, ..fresh })
    }
}

/// Reads both sides. Returns the plan, and what the state file keeps of the streams.
pub(crate) async fn survey(
    source: &Side,
    target: &Side,
    state: &State,
) -> Result<(Plan, BTreeMap<String, SavedStream>), CommandError> {
    let replaced = |info: &StreamInfo| state.replaced.as_ref()?.get(&info.config.name).filter(|saved| saved.is(info));
    let (ours, foreign): (Vec<_>, Vec<_>) = (target.streams().await?.into_iter())
        .partition(|info| stream::mark(&info.config, &state.id).is_some() || replaced(info).is_some());
    let streams = source.streams().await?;
    let consumers = source.all_consumers(&streams).await?;
    let earlier = state.replaced.as_ref();
    let facts = (&source.facts, &target.facts);
    let survey = Survey {
        source: facts.0,
        target: facts.1,
        streams: &streams,
        consumers: &consumers,
        foreign: &foreign,
        earlier,
    };
    let mut plan = survey.plan();
    if ours.is_empty() {
        plan.objections.extend(survey.lack_of_space());
    }
    let strays = ours.iter().filter(|info| replaced(info).is_some_and(|saved| saved.has_strays(info)));
    plan.objections.extend(strays.map(|info| has_strays(&info.config.name)));
    if matches!(tokio::try_join!(source.reaches(target), target.reaches(source))?, (true, _) | (_, true)) {
        plan.objections.insert(0, "the two sides are the same, or linked by routes, gateways or leafnodes".to_owned());
    }
    let saved: BTreeMap<_, _> = streams.iter().map(|info| (info.config.name.clone(), survey.saved(info))).collect();
    // An objection explains better than a server why it would refuse a stream.
    if plan.objections.is_empty() {
        let refusals =
            each(saved.values(), async |it| Ok((&it.config.name, target.refusal(&it.wanted).await?))).await?;
        let text = |(name, refusal): (&String, Option<_>)| {
            refusal
                .map(|error| format!("stream {name}: the target refuses it: {error}; change the stream or the target"))
        };
        plan.objections.extend(refusals.into_iter().filter_map(text));
        plan.objections.sort();
    }
    Ok((plan, saved))
}

/// Checks the leafnode port of the target, and adds to a plan what only a leafnode can see.
pub(crate) async fn survey_as_leaf(
    source: &Side,
    target: &Side,
    state: &State,
    plan: &mut Plan,
) -> Result<(), CommandError> {
    check(plan)?;
    let mappings = Follower::open(source, target, state).await?.mappings(&state.streams).await;
    plan.add_mappings(&state.streams, &mappings.target);
    Ok(())
}

fn has_strays(name: &str) -> String {
    format!("stream {name}: the old side has stored messages since the cutover; save them, and delete the stream there")
}

/// Fails if a plan has objections.
pub(crate) fn check(plan: &Plan) -> Result<(), CommandError> {
    if plan.objections.is_empty() {
        Ok(())
    } else {
        Err(refused(format!("the streams cannot move: {}", plan.objections.join("; "))))
    }
}

impl Migration<'_> {
    /// Saves a phase. After an error the file may have either, so the caller must end without a further step.
    fn enter(&mut self, phase: Phase) -> Result<(), CommandError> {
        self.state.phase = phase;
        self.folder.save(&self.state)
    }

    fn scratch(&self) -> PathBuf {
        // It is removed with all its content, and --state may name a directory with the user's own files.
        self.folder.0.join("nats-rs-scratch")
    }

    fn show(&mut self, pause: Option<Duration>) -> Result<(), CommandError> {
        let pause_ms = pause.map(|pause| u64::try_from(pause.as_millis()).unwrap_or(u64::MAX));
        self.invocation.output.show(&Outcome {
            phase: self.state.phase,
            streams: self.state.streams.len() as u64,
            pause_ms,
        })?;
        Ok(self.invocation.output.flush()?)
    }

    /// Connects to both sides before the commit. A fence that a killed cutover has left is lifted first, which needs no target.
    async fn open_sides(&mut self) -> Result<(Side, Side), CommandError> {
        std::fs::remove_dir_all(self.scratch()).ok();
        let source = Side::open(self.invocation, &self.state.from).await?;
        if self.state.phase == Phase::Fencing {
            self.lift(&source).await?;
        }
        Ok((source, Side::open(self.invocation, &self.state.to).await?))
    }

    async fn lift(&mut self, source: &Side) -> Result<(), CommandError> {
        self.invocation.remark("Lifting the fence");
        let hint = "the source may still be fenced; run the command again";
        lift(source, &self.state.streams).await.map_err(|error| error.hint(hint))?;
        self.enter(Phase::Copying)
    }

    /// The mappings that the cutover has found. One by an earlier release has not, and they are searched now.
    async fn mappings(&mut self, source: &Side, target: &Side) -> BothMappings {
        if self.state.mappings.is_none() {
            match Follower::open(source, target, &self.state).await {
                Ok(follower) => self.state.mappings = Some(follower.mappings(&self.state.streams).await),
                Err(error) => warn_of_unknown_mappings(&error),
            }
        }
        self.state.mappings.clone().unwrap_or_default()
    }

    /// In a rollback, serves the clients that have never left the old side, and deletes its streams.
    async fn clear(&mut self, source: &Side, target: &Side) -> Result<Option<Forwarder>, CommandError> {
        let Some(replaced) = self.state.replaced.clone() else { return Ok(None) };
        let forwarder = Forwarder::open(target, source, self.mappings(source, target).await.reversed()).await?;
        forwarder.release();
        for saved in self.state.streams.values() {
            forwarder.add(&saved.wanted).await;
        }
        if self.state.phase == Phase::Clearing {
            self.invocation.remark("Deleting the old streams");
            delete_old(target, &replaced).await?;
            self.enter(Phase::Copying)?;
        }
        Ok(Some(forwarder))
    }

    /// Copies, and follows until another command takes over or, with `ends_when_current`, the target is current.
    pub(crate) async fn follow(&mut self, ends_when_current: bool) -> Result<(), CommandError> {
        let (source, target) = self.open_sides().await?;
        let backwards = self.clear(&source, &target).await?;
        let follower = Follower::open(&source, &target, &self.state).await?;
        let following = async {
            follower.catch_up(self.invocation).await?;
            let immovable = follower.immovable.borrow().join(", ");
            let obstacle = format!("no cutover is possible while these streams cannot move: {immovable}");
            match (immovable.is_empty(), ends_when_current) {
                (true, _) => {
                    self.invocation.remark("The target is current; run 'nats-rs migrate cutover' when you are ready")
                }
                (false, true) => return Err(refused(obstacle)),
                (false, false) => self.invocation.remark(&format!("The other streams are copied, but {obstacle}")),
            }
            if ends_when_current { Ok(()) } else { Err(follower.keep_up(self.invocation).await) }
        };
        tokio::select! {
            outcome = following => outcome?,
            () = self.claim.wanted() => self.invocation.remark(TAKEN_OVER),
        }
        if let Some(mut backwards) = backwards {
            backwards.close().await;
        }
        Ok(())
    }

    /// Catches up, fences, compares, commits and forwards. Without a commit, the source serves again on return.
    pub(crate) async fn cut_over(&mut self, flags: &CutoverFlags) -> Result<(), CommandError> {
        let (source, target) = self.open_sides().await?;
        let mut backwards = self.clear(&source, &target).await?;
        let system = self.system(flags).await?;
        let follower = Follower::open(&source, &target, &self.state).await?;
        self.invocation.remark("Waiting until the target is current");
        tokio::select! {
            outcome = follower.catch_up(self.invocation) => outcome?,
            () = self.claim.wanted() => return Err(failed("another command has taken over before the cutover")),
        }
        let (plan, streams) = survey(&source, &target, &self.state).await?;
        check(&plan)?;
        let mappings = follower.mappings(&streams).await;
        let mut forwarder = Forwarder::open(&source, &target, mappings.clone()).await?;
        self.state.streams = streams;
        self.state.mappings = Some(mappings);
        self.enter(Phase::Fencing)?;
        let invocation = &*self.invocation;
        let state = &self.state;
        let changes = &Outstanding::default();
        let cutover =
            Cutover { follower: &follower, state, scratch: self.scratch(), invocation, step: "".into(), changes };
        let attempt = async {
            cutover.prepare().await?;
            // With forwarders in both directions, a message would circle.
            if let Some(mut backwards) = backwards.take() {
                backwards.close().await;
            }
            let began = Instant::now();
            let streams = timeout(flags.max_pause, cutover.transfer(&forwarder)).await.map_err(|_| {
                let limit = clock::plain_duration(flags.max_pause);
                let step = cutover.step.get().to_lowercase();
                CommandError::message(CommandErrorKind::Timeout, format!("the pause reached {limit} while {step}"))
                    .hint("--max-pause allows more time")
            })??;
            match forwarder.take_complaint() {
                Some(text) => Err(failed(format!("publishes cannot be forwarded: {text}"))),
                None => Ok((streams, began)),
            }
        };
        let outcome = tokio::select! {
            outcome = attempt => outcome,
            signal = invocation.interrupted() => Err(CommandError::interrupted(signal)),
        };
        drop(follower);
        let (streams, began) = match outcome {
            Ok(done) => done,
            Err(error) => {
                changes.wait().await;
                let held = forwarder.close().await;
                let lifted = self.lift(&source).await;
                forwarder.give_back(held).await;
                lifted.map_err(|second| second.hint(format!("the cutover had failed: {}", error.summary())))?;
                return Err(error.hint("the source serves again, and nothing has moved; run the command again"));
            }
        };
        self.state.streams = streams;
        self.enter(Phase::Committed).map_err(|error| error.hint("the source is fenced; run the command again"))?;
        self.invocation.remark("Committed; activating the target");
        let activated = switch::activate_streams(&target, &self.state).await;
        forwarder.release();
        self.serve(Serving { source, target, forwarder, system }, activated, Some(began.elapsed()), flags).await
    }

    /// Continues after the commit.
    pub(crate) async fn forward(&mut self, flags: &CutoverFlags) -> Result<(), CommandError> {
        let (target, activated) = self.open_active_target().await?;
        let source = Side::open(self.invocation, &self.state.from).await?;
        let system = self.system(flags).await?;
        let forwarder = self.open_forwarder(&source, &target).await?;
        self.serve(Serving { source, target, forwarder, system }, activated, None, flags).await
    }

    /// Serves the publishers of the source after the commit.
    async fn open_forwarder(&mut self, source: &Side, target: &Side) -> Result<Forwarder, CommandError> {
        let forwarder = Forwarder::open(source, target, self.mappings(source, target).await).await?;
        switch::guard_fence(source, &self.state).await?;
        forwarder.release();
        for saved in self.state.streams.values() {
            forwarder.add(&saved.wanted).await;
        }
        Ok(forwarder)
    }

    /// Connects to the target after the commit, and lets it serve. This needs no source. Also returns whether all streams do.
    async fn open_active_target(&self) -> Result<(Side, Result<(), CommandError>), CommandError> {
        let target = Side::open(self.invocation, &self.state.to).await?;
        if self.state.phase != Phase::Committed {
            return Ok((target, Ok(())));
        }
        let activated = switch::activate_streams(&target, &self.state).await;
        let resumed = switch::activate_consumers(&target, &self.state).await;
        Ok((target, joined([activated, resumed])))
    }

    /// Performs the last steps after the commit. The phase stays until all streams serve.
    async fn complete(
        &mut self,
        source: &Side,
        target: &Side,
        activated: Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        if self.state.phase == Phase::Committed {
            switch::complete(source, target, &self.state, &self.scratch(), activated).await?;
            self.enter(Phase::Active)?;
        }
        Ok(())
    }

    /// Activates the remaining streams again and again, until the target has accepted all.
    async fn complete_later(&self, source: &Side, target: &Side) {
        let mut pause = WATCH_INTERVAL;
        loop {
            sleep(pause).await;
            pause = RETRY_PAUSE_MAX.min(2 * pause);
            let activated = switch::activate_streams(target, &self.state).await;
            if switch::complete(source, target, &self.state, &self.scratch(), activated).await.is_ok() {
                return self.invocation.remark("The target serves all streams");
            }
        }
    }

    async fn system(&self, flags: &CutoverFlags) -> Result<Option<client::Connection>, CommandError> {
        let Some(place) = &flags.kick else { return Ok(None) };
        Ok(Some(side::connect(self.invocation, place).await?.0))
    }

    /// Forwards until another command takes over, also if the target has not `activated` all streams.
    async fn serve(
        &mut self,
        mut serving: Serving,
        activated: Result<(), CommandError>,
        pause: Option<Duration>,
        flags: &CutoverFlags,
    ) -> Result<(), CommandError> {
        let interrupted = self.invocation.interrupted();
        let working = async {
            let mut completed = self.complete(&serving.source, &serving.target, activated).await;
            if let Err(error) = &completed {
                warn(&format!("not all streams serve: {}; {INACTIVE_REMEDY}", error.summary()));
            }
            self.show(pause)?;
            self.invocation.remark("Forwarding publishes from the source; 'nats-rs migrate finish' ends this");
            let retrying = async {
                if completed.is_err() {
                    self.complete_later(&serving.source, &serving.target).await;
                    completed = self.folder.save(&State { phase: Phase::Active, ..self.state.clone() });
                }
                std::future::pending().await
            };
            tokio::select! {
                () = retrying => {}
                () = serving.watch(&self.state, flags, self.invocation) => {}
                () = self.claim.wanted() => self.invocation.remark(TAKEN_OVER),
            }
            completed.map_err(|error| error.hint(INACTIVE_REMEDY))
        };
        let outcome = tokio::select! {
            outcome = working => outcome.map_err(|error| error.hint("the cutover is committed; run the command again to complete it")),
            signal = interrupted => Err(CommandError::interrupted(signal)),
        };
        serving.forwarder.close().await;
        self.invocation.remark(&format!("Forwarded {}", counted(serving.forwarder.forwarded(), "message")));
        outcome
    }

    /// Deletes the copies of a migration that is not committed.
    pub(crate) async fn abandon(&mut self) -> Result<(), CommandError> {
        let target = match self.state.phase {
            Phase::Fencing => self.open_sides().await?.1,
            Phase::Clearing
            | Phase::Copying
            | Phase::Committed
            | Phase::Active
            | Phase::Finished
            | Phase::Abandoned => Side::open(self.invocation, &self.state.to).await?,
        };
        let streams = target.streams().await?;
        let ours = streams.iter().filter(|info| stream::mark(&info.config, &self.state.id).is_some());
        for_all(ours, async |info| target.delete(&info.config.name).await).await?;
        self.enter(Phase::Abandoned)?;
        self.show(None)
    }

    /// Turns a committed migration into one in the other direction. `leaf` leads to the old source.
    pub(crate) async fn reverse(&mut self, leaf: &str, keeps_backups: bool) -> Result<(), CommandError> {
        let (new, activated) = self.open_active_target().await?;
        let old = Side::open(self.invocation, &self.state.from).await?;
        if let Err(error) = self.complete(&old, &new, activated).await {
            warn(&format!("not all streams serve, and those return as they were: {}", error.summary()));
        }
        // After 'finish', the old side may have other streams under the same names.
        let is_finished = self.state.phase == Phase::Finished;
        let forwarder = if is_finished { None } else { Some(self.open_forwarder(&old, &new).await?) };
        let mut reverse = self.state.reversed(&new, leaf).await?;
        let checking = async {
            let (plan, streams) = survey(&new, &old, &reverse).await?;
            check(&plan)?;
            drop(Follower::open(&new, &old, &reverse).await?);
            if keeps_backups {
                self.back_up(&old).await?;
            }
            Ok::<_, CommandError>(streams)
        };
        let checked = checking.await;
        if let Some(mut forwarder) = forwarder {
            forwarder.close().await;
        }
        reverse.streams =
            checked.map_err(|error| error.hint("nothing was changed; 'nats-rs migrate cutover' forwards again"))?;
        let mut staying = self.state.streams.clone();
        staying.retain(|name, _| reverse.replaced.as_ref().is_some_and(|replaced| !replaced.contains_key(name)));
        for name in staying.keys() {
            warn(&format!("the target does not have the stream {name}, so the old one serves again"));
        }
        lift(&old, &staying).await?;
        self.state = reverse;
        self.enter(Phase::Clearing)
    }

    async fn back_up(&self, old: &Side) -> Result<(), CommandError> {
        let inboxes = Inboxes::open(old).await?;
        let backups = self.folder.0.join("backups");
        self.invocation.remark(&format!("Writing backups of the old streams to {}", backups.display()));
        for saved in self.state.streams.values() {
            let name = &saved.config.name;
            let written = self.scratch().join("backup");
            if !backups.join(name).exists() && old.find(name).await?.is_some() {
                Backups { side: old, inboxes: &inboxes }.write(saved, &saved.config, None, &written).await?;
                backup::keep(&written, &backups.join(name))?;
            }
        }
        Ok(())
    }

    /// Ends a committed migration.
    pub(crate) async fn finish(&mut self, deletes_source: bool) -> Result<(), CommandError> {
        if self.state.phase != Phase::Finished {
            // No command guards the fence from now on, and a client may have lifted it since the last look.
            let source = Side::open(self.invocation, &self.state.from).await?;
            switch::guard_fence(&source, &self.state).await?;
            left_behind::check(&source, &self.state).await?;
        }
        if self.state.phase == Phase::Committed {
            let target = self.open_active_target().await?.0;
            let source = Side::open(self.invocation, &self.state.from).await?;
            let mut left = self.state.clone();
            for name in switch::lost_streams(&source, &target, &self.state).await? {
                incomplete::warn(&format!(
                    "the stream {name} was deleted before it served on the target, and is given up"
                ));
                left.streams.remove(&name);
            }
            let activated = switch::activate_streams(&target, &left).await;
            let completed = switch::complete(&source, &target, &left, &self.scratch(), activated).await;
            let give_up = "to finish without a stream, delete it from the target; the source keeps it, fenced";
            completed.map_err(|error| error.hint(INACTIVE_REMEDY).hint(give_up))?;
        }
        self.enter(Phase::Finished)?;
        if deletes_source {
            let (source, target) = self.open_sides().await?;
            each(self.state.streams.values(), async |saved| {
                let name = &saved.config.name;
                let is_moved = target.find(name).await?.is_some_and(|info| info.state.last_seq >= saved.final_seq);
                if is_moved || source.find(name).await?.is_none() {
                    return Ok(());
                }
                Err(refused("the target no longer has its messages; delete it from the source by hand"))
            })
            .await?;
            delete_old(&source, &self.state.streams).await?;
        }
        self.show(None)
    }
}

const INACTIVE_REMEDY: &str = "remove the cause on the target, or go back with 'nats-rs migrate rollback'";
/// The longest time between two attempts to activate a stream. One may copy a large mirror.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
const TAKEN_OVER: &str = "Another command takes over";

/// Deletes the fenced streams of a side that was left, unless any has messages that exist only there.
async fn delete_old(old: &Side, streams: &BTreeMap<String, SavedStream>) -> Result<(), CommandError> {
    let mut found = old.streams().await?;
    found.retain(|info| streams.contains_key(&info.config.name));
    if let Some(info) =
        found.iter().find(|info| streams.get(&info.config.name).is_some_and(|saved| saved.has_strays(info)))
    {
        return Err(refused(has_strays(&info.config.name)));
    }
    for_all(&found, async |info| old.delete(&info.config.name).await).await.map(drop)
}

/// The connections of a committed migration.
struct Serving {
    source: Side,
    target: Side,
    forwarder: Forwarder,
    /// To the source's system account.
    system: Option<client::Connection>,
}

impl Serving {
    /// Moves the clients and guards the fence, until `--forward-for` has passed. No failure here ends the forwarding.
    async fn watch(&self, state: &State, flags: &CutoverFlags, invocation: &Invocation) {
        let mut last_warning = String::new();
        let mut warn = |text: String| {
            if text != last_warning {
                warn(&text);
                last_warning = text;
            }
        };
        let mut system = self.system.as_ref();
        if let Some(command) = &flags.switch
            && let Err(error) = switch::run_switch(command, invocation).await
        {
            // Disconnected clients would only return to the source.
            system = None;
            warn(error.summary());
        }
        let began = Instant::now();
        let mut kicked = usize::MAX;
        while flags.forward_for.is_none_or(|span| began.elapsed() < span) {
            if let Some(system) = system {
                match switch::kick_clients(&self.source, system).await {
                    Ok(count) if count == std::mem::replace(&mut kicked, count) => {}
                    Ok(0) => invocation.remark("The source has no clients of this account"),
                    Ok(count) => invocation.remark(&format!("Disconnected {}", counted(count as u64, "client"))),
                    Err(error) => warn(format!("cannot disconnect clients: {}", error.summary())),
                }
            }
            sleep(WATCH_INTERVAL).await;
            if let Err(error) = switch::guard_fence(&self.source, state).await {
                warn(format!("cannot check the fence: {}", error.summary()));
            }
            if let Some(text) = self.forwarder.take_complaint() {
                warn(format!("a server reports: {text}"));
            }
        }
    }
}
