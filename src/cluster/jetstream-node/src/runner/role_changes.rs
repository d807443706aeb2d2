//! How a [`StreamRunner`] becomes a replica, becomes standalone, and ends.

use std::collections::BTreeMap;

use jetstream::{Footprint, Stream};
use jetstream_api::StorageType;
use jetstream_replica::{LocalFault, StreamSpec};
use raft_group::{Bug, StreamId};
use store::Deletion;

use super::{Progress, Reason, Role, StreamRunner, forward_subscriptions, not_leading};
use crate::generation::Generation;
use crate::host::{Availability, Effect, Event, Host, Sharing};
use crate::replicated::Replicated;
use crate::standalone::Standalone;
use crate::storage::{EndKind, Ending};

impl StreamRunner {
    /// Returns the stream's ID if it has Raft logs on this server that it has taken and not removed.
    pub fn logged_as(&self) -> Option<StreamId> {
        self.logged_as
    }

    /// Takes the latest record of the cluster metadata. A standalone stream that gets a group becomes its first replica; its
    /// subjects stay subscribed, and messages wait meanwhile.
    ///
    /// The error is a sentence: the configuration cannot be written, or a fault has ended the standalone stream.
    pub fn follow(&mut self, spec: &StreamSpec, host: &mut impl Host) -> Progress<Result<(), String>> {
        self.has_reported_consumers = false;
        Progress::Done(match &mut self.role {
            Role::Replicated(replicated) => {
                replicated.replica.handle_spec(spec.clone());
                replicated.find_first_consumers(host);
                Ok(())
            }
            Role::Standalone(standalone) if spec.is_standalone => {
                let followed = standalone.follow(spec.assignment.stream, &spec.config, spec.config_version, host);
                followed.map_err(|error| error.description)
            }
            Role::Standalone(standalone) => {
                if !standalone.drain() {
                    return Progress::Waits;
                }
                // A replica stops at a removal that fails. Until the reconciler tries again, the stream serves as it is.
                if let Some(reason) = &standalone.stream.store().lost().removal_failure {
                    return Progress::Done(Err(format!(
                        "it gets replicas when its overdue removals succeed: {reason}"
                    )));
                }
                self.become_replica(spec.clone(), host).map_err(|fault| fault.to_string())
            }
            Role::Ended(Reason::Failed) if self.logged_as.is_none() => Err(Reason::Failed.error().description),
            Role::Ended(_) => Ok(()),
        })
    }

    fn become_replica(&mut self, spec: StreamSpec, host: &mut impl Host) -> Result<(), LocalFault> {
        let Role::Standalone(mut standalone) = std::mem::replace(&mut self.role, Role::Ended(Reason::Failed)) else {
            return Ok(());
        };
        self.logged_as = Some(spec.assignment.stream);
        host.perform(Effect::Availability(Availability::Behind));
        standalone.finish_syncs(&mut self.waiters, host);
        self.waiters.finish(host.context().outputs, &Err(not_leading()));
        let mut stream = standalone.stream;
        // So that no subscription is left for `adopt` to end.
        stream.stop_sourcing();
        forward_subscriptions(&mut stream, host);
        // Its messages stay counted, or other streams could take their room meanwhile.
        host.perform(Effect::UncountMemory(self.storage));
        let files = host.replica_settings(spec.assignment.stream).files(&spec);
        let adopted = files.adopt(*stream, &mut host.context());
        let opened = adopted.and_then(|(applied, _)| Replicated::open(spec, Some(applied), host));
        let mut replicated = opened.inspect_err(|_| host.perform(Effect::Availability(Availability::Ended)))?;
        self.generation.end(host);
        replicated.start(host);
        self.role = Role::Replicated(replicated);
        Ok(())
    }

    pub(super) fn become_standalone(
        &mut self,
        stream: Box<Stream>,
        offline_consumers: BTreeMap<String, String>,
        host: &mut impl Host,
    ) {
        let mut standalone = Standalone::new(stream);
        standalone.offline_consumers = offline_consumers;
        host.perform(Effect::Count(self.storage, standalone.stream.footprint(), standalone.stream.store().memory()));
        host.perform(Effect::Unregister);
        // The group was closed when everything was applied.
        self.waiters.finish(host.context().outputs, &Ok(()));
        host.perform(Effect::Configure(standalone.stream.shared_config().clone()));
        standalone.start(host);
        self.role = Role::Standalone(standalone);
        self.logged_as = None;
        self.generation.end(host);
        host.perform(Effect::Availability(Availability::Serving));
        host.perform(Effect::Event(Event::LeftGroup));
        // Unlike a start, the conversion has opened the files without dropping what has expired.
        self.handle_deadline(host);
    }

    /// Runs a last round and ends the stream. If its files stay, it waits for the syncs and snapshots under way, unless it `is_overdue`.
    pub fn end(&mut self, end_kind: EndKind, is_overdue: bool, host: &mut impl Host) -> Progress<Ending> {
        // A replica with inputs that no step has followed could take no snapshot.
        let _ = self.advance(host);
        let storage = host.storage();
        let keeps = self.storage == StorageType::File && storage.keeps(end_kind);
        let must_wait = (end_kind == EndKind::Stop || keeps)
            && !is_overdue
            && match &mut self.role {
                Role::Standalone(standalone) => !standalone.drain(),
                Role::Replicated(replicated) => replicated.replica.is_working(),
                Role::Ended(_) => false,
            };
        if must_wait {
            return Progress::Waits;
        }
        if Bug::DeletedStreamRuns.is_on() && self.logged_as.is_none() && self.generation != Generation::default() {
            // The caller took it for the replica that it was a moment ago, and finds nothing to do.
            return Progress::Done(Ending { result: Ok(None), files: None });
        }
        if let (EndKind::Stop, Role::Replicated(replicated)) = (end_kind, &self.role)
            && let Some(hand_over) = &replicated.hand_over
        {
            host.perform(Effect::Dropped(hand_over.waiting_count()));
        }
        host.perform(Effect::CloseFiles);
        let mut result = Ok(None);
        let mut has_files = end_kind != EndKind::Stop && self.storage == StorageType::File;
        let mut deletion = Deletion { time: host.context().now.wall, applied: None, log_end: None };
        match std::mem::replace(&mut self.role, Role::Ended(Reason::Closed)) {
            Role::Standalone(mut standalone) => {
                self.end_standalone(&mut standalone, end_kind, keeps, host);
                deletion.applied = Some(0);
            }
            Role::Replicated(mut replicated) => {
                replicated.awaits_lead_until = None;
                if end_kind != EndKind::Stop {
                    // A replica that a fault has stopped cannot remove its logs.
                    self.logged_as.take_if(|_| replicated.replica.local_peer().is_some());
                    has_files = false;
                    if !keeps {
                        result = replicated.replica.delete(&mut host.context()).map(|()| None);
                    } else if self.logged_as.is_none() {
                        let (applied, log_end) = replicated.replica.delete_logs(&host.servers(), &mut host.context());
                        deletion.applied = applied;
                        deletion.log_end = log_end;
                        result = storage.end_files(host.names(), end_kind, deletion).map_err(Into::into);
                    }
                } else {
                    replicated.replica.stop(&mut host.context());
                }
                replicated.review_hand_over(host);
                drop(replicated.perform_outputs(&mut self.generation, &mut self.waiters, host));
                self.leave_group(host);
            }
            ended @ Role::Ended(_) => self.role = ended,
        }
        host.perform(Effect::StopListening);
        host.perform(Effect::Availability(Availability::Ended));
        // The files of a failed replica lack what its logs have. The reconciler completes them before it moves them.
        has_files &= !(keeps && self.logged_as.is_some());
        let files =
            has_files.then(|| (storage, <[&str; 2]>::from(host.names()).map(str::to_owned), end_kind, deletion));
        Progress::Done(Ending { result, files })
    }

    fn end_standalone(&mut self, standalone: &mut Standalone, end_kind: EndKind, keeps: bool, host: &mut impl Host) {
        let stream = &mut standalone.stream;
        if end_kind != EndKind::Stop {
            stream.leave_origins(&mut host.context());
        }
        if keeps {
            // The consumers stay, so that their states are written and an interest stream keeps its messages.
            for name in stream.consumers().map(|consumer| consumer.name().to_owned()).collect::<Vec<_>>() {
                stream.with_consumer(&name, &mut host.context(), |it, upstream, context| it.dismiss(upstream, context));
            }
        }
        if end_kind != EndKind::Stop && !keeps {
            // Their files go with those of the stream, in one step.
            stream.dismiss_consumers(&mut host.context());
            // Without consumers, nothing is left to deliver.
            let _ = standalone.advance(&mut self.waiters, host);
            host.perform(Effect::Publish);
        } else if let Err(error) = stream.stop(&mut host.context()) {
            let (account, name) = host.names();
            tracing::error!("JetStream stream '{account} > {name}' stopped with an error: {error}");
        }
        standalone.stream.stop_sourcing();
        standalone.stream.abandon_batches(host.context().environment);
        forward_subscriptions(&mut standalone.stream, host);
    }

    /// Ends the stream after a panic in one of its calls. Its files stay as they are. Dropping it may panic again.
    pub fn fail(&mut self, host: &mut impl Host) {
        let role = std::mem::replace(&mut self.role, Role::Ended(Reason::Failed));
        host.perform(Effect::UncountMemory(self.storage));
        host.perform(Effect::StopListening);
        match role {
            Role::Standalone(mut standalone) => standalone.stream.abandon_batches(host.context().environment),
            Role::Replicated(_) => {
                host.perform(Effect::Event(Event::Failed));
                self.leave_group(host);
            }
            Role::Ended(_) if self.logged_as.is_some() => self.leave_group(host),
            Role::Ended(_) => {}
        }
    }

    fn leave_group(&self, host: &mut impl Host) {
        host.perform(Effect::Availability(Availability::Ended));
        host.perform(Effect::Unsubscribe);
        host.perform(Effect::Share(Sharing::End));
        host.perform(Effect::Count(self.storage, Footprint::default(), store::StoreMemory::default()));
        host.perform(Effect::Unregister);
    }
}
