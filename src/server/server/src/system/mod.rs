//! The thread that answers requests in the system account and keeps its timers.
//!
//! It answers with the same reports that monitoring over HTTP shows.

mod peer_events;
mod statsz_timer;
mod subscribers;
mod user_info;

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Rng;
use data_encoding::BASE64;
use monitor_api::server_subject::{self, AccountRequest, ServerRequest};
use monitor_api::{
    AccountzOptions, AccstatzOptions, AnswerEncoding, ConnectionRequest, ConnzOptions, Endpoint, Error, EventsOptions,
    FilteredServer, GatewayzOptions, HealthzOptions, IpqueueszOptions, JszOptions, LeafzOptions, NoOptions, Profilez,
    ProfilezOptions, RaftzOptions, ReportOptions, RoutezOptions, ServerApiResponse, ServerFilter, ServerId,
    ServerRequestBody, SizeSamples, SubscriptionCountRequest, SubszOptions, UserInfo, to_compact_json,
};
use protocol::{ClosedReason, HeaderBlock};
use serde::Serialize;
use serde::de::DeserializeOwned;
use server_core::{Batch, ConnectionCommand, ConnectionId, InternalMessage, Reader, ServerView, encode_json};
use threads::fault;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, Interval, MissedTickBehavior};

use self::statsz_timer::StatszTimer;
use self::subscribers::{OpenCounts, count_subscribers, parse_question};
use self::user_info::user_info;
use crate::events::{Request, Requests, SYSTEM_BATCH, Service, asking_account, publish_body, publish_event};
use crate::hub_command::HubCommand;
use crate::report::Reports;
use crate::shared::Shared;

pub(crate) use peer_events::request_connections;

/// How often the connections of accounts are told where nothing changes.
const ACCOUNT_CONNECTIONS_INTERVAL: Duration = Duration::from_secs(30);
const _: () = assert!(ACCOUNT_CONNECTIONS_INTERVAL.as_secs() == SizeSamples::INTERVAL.as_secs(), "they share a timer");

/// Sends the response to a request that has waited for another thread.
type Completion = Box<dyn FnOnce(&mut SystemTask)>;

/// Answers requests, one after the other. Those that may wait for the disk are left to other threads.
pub(crate) struct SystemTask {
    shared: Arc<Shared>,
    reports: Arc<Reports>,
    commands: mpsc::Sender<HubCommand>,
    batch: Batch,
    statsz: StatszTimer,
    counts: OpenCounts,
    link_changes: watch::Receiver<BTreeSet<String>>,
    /// The value of `link_changes` that was handled last.
    linked_servers: BTreeSet<String>,
    unfinished: JoinSet<Completion>,
    /// What the request that is being answered counts for in its queue. If it waits for another thread, it takes that along.
    share: Option<server_core::Share>,
}

impl SystemTask {
    pub(crate) fn new(shared: Arc<Shared>, reports: Arc<Reports>, commands: mpsc::Sender<HubCommand>) -> Self {
        let statsz = StatszTimer::new(shared.clock.mono());
        let mut link_changes = shared.events.linked_servers.subscribe();
        // A server may have connected before this thread started.
        link_changes.mark_changed();
        Self {
            shared,
            reports,
            commands,
            batch: Batch::new(SYSTEM_BATCH, Rng::from_system()),
            statsz,
            counts: OpenCounts::default(),
            link_changes,
            linked_servers: BTreeSet::new(),
            unfinished: JoinSet::new(),
            share: None,
        }
    }

    /// Answers and tells until `running` turns false.
    pub(crate) async fn run(mut self, requests: Requests, mut running: watch::Receiver<bool>) {
        let _diskless = disk::Diskless::begin();
        tokio::select! {
            () = self.serve(requests) => {}
            _ = running.wait_for(|running| !running) => {}
        }
    }

    async fn serve(&mut self, mut requests: Requests) {
        let first = Instant::now() + ACCOUNT_CONNECTIONS_INTERVAL;
        let mut connections = tokio::time::interval_at(first, ACCOUNT_CONNECTIONS_INTERVAL);
        connections.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let ended = {
                let turn = pin!(self.serve_next(&mut requests, &mut connections));
                fault::contain(turn).await
            };
            if let Err(fault) = ended {
                fault.report("a request or an event of the system account is left out");
                self.batch.recover();
            }
        }
    }

    /// Answers or tells one thing.
    async fn serve_next(&mut self, requests: &mut Requests, connections: &mut Interval) {
        let due = self.counts.due().into_iter().fold(self.statsz.due(), Ord::min);
        let due = self.shared.clock.instant(due).map_or_else(Instant::now, Instant::from_std);
        tokio::select! {
            Request { service, message, share } = requests.recv() => {
                self.batch.begin(self.shared.clock.now());
                self.share = Some(share);
                self.answer(service, &message);
                self.share = None;
            }
            Some(finished) = self.unfinished.join_next() => {
                self.batch.begin(self.shared.clock.now());
                if let Ok(complete) = finished {
                    complete(self);
                }
            }
            Ok(()) = self.link_changes.changed() => {
                self.batch.begin(self.shared.clock.now());
                self.follow_links();
            }
            () = tokio::time::sleep_until(due) => {
                self.batch.begin(self.shared.clock.now());
                self.heartbeat();
            }
            _ = connections.tick() => {
                self.batch.begin(self.shared.clock.now());
                let shared = &self.shared;
                shared.events.report_all_account_connections(&mut self.batch, &shared.published);
                shared.published.symptoms.sweep_rows(self.batch.now.mono);
                shared.published.flows.sweep(self.batch.now.mono);
                self.reports.sample_sizes();
            }
        }
        for (asked, sum) in self.counts.take_due(self.batch.now.mono) {
            self.send(&asked, &sum);
        }
        self.batch.flush();
    }

    fn answer(&mut self, service: Service, message: &InternalMessage) {
        // Only the heartbeat may be asked for without a reply subject.
        if message.reply.is_empty() && !matches!(service, Service::Server(ServerRequest::Statsz) | Service::Peer(_)) {
            return;
        }
        match service {
            Service::Peer(event) => self.handle_peer_event(event, message).unwrap_or_default(),
            Service::SubscriptionCount => self.answer_subscription_count(message),
            Service::Drain(is_drained) => self.answer_drain(message, is_drained),
            Service::Kick => self.answer_connection_command(message, Self::kick),
            Service::LameDuck => self.answer_connection_command(message, Self::send_lame_duck),
            Service::Server(report) => self.answer_server(report, message),
            Service::Account(report) => self.answer_account(report, message),
            Service::AccountsStatz => self.answer_accstatz(message, None),
            Service::Events => self.answer_events(message),
            Service::Subscribers => self.answer_subscribers(message),
            Service::UserInfo => self.answer_user_info(message),
            Service::Reload => self.answer_reload(message),
            Service::ReloadPreview => self.preview_reload(message.clone()),
            Service::ClaimsUpdate => self.refuse_claims(message),
        }
    }

    fn answer_server(&mut self, report: ServerRequest, message: &InternalMessage) {
        match report {
            ServerRequest::Idz => {
                let server = self.shared.events.source.server();
                let name = server.name.clone();
                let host = server.host.clone();
                let id = server.id.clone();
                self.send(message, &ServerId { name, host, id });
            }
            ServerRequest::Statsz => self.answer_statsz(message),
            ServerRequest::Varz if self.reports.rejected_file.exists() => {
                self.report_aside(Endpoint::Varz, message, |reports, options| {
                    Ok(Some(reports.varz_with_examples(options)))
                })
            }
            ServerRequest::Varz => {
                self.report(message, |reports, options| Ok(Some(reports.varz_with_examples(options))))
            }
            ServerRequest::Subsz => {
                self.report(message, |reports, options: SubszOptions| reports.subsz(&options).map(Some))
            }
            ServerRequest::Connz => {
                self.report(message, |reports, options: ConnzOptions| reports.connz(&options).map(Some))
            }
            ServerRequest::Routez => {
                self.report(message, |reports, options: RoutezOptions| Ok(Some(reports.routez(options))))
            }
            ServerRequest::Gatewayz => {
                self.report(message, |reports, options: GatewayzOptions| Ok(Some(reports.gatewayz(&options))))
            }
            ServerRequest::Leafz => {
                self.report(message, |reports, options: LeafzOptions| Ok(Some(reports.leafz(&options))))
            }
            ServerRequest::Accountz => {
                self.report(message, |reports, options: AccountzOptions| reports.accountz(&options).map(Some));
            }
            ServerRequest::Jsz => self
                .report_aside(Endpoint::Jsz, message, |reports, options: JszOptions| reports.jsz(&options).map(Some)),
            ServerRequest::Healthz => {
                self.report_aside(Endpoint::Healthz, message, |reports, options: HealthzOptions| {
                    Ok(Some(reports.healthz(&options)))
                });
            }
            ServerRequest::Profilez => {
                self.report(message, |_, options: ProfilezOptions| Ok(Some(Profilez::not_found(&options))));
            }
            ServerRequest::Expvarz => self
                .report_aside(Endpoint::Metrics, message, |reports, options| Ok(Some(reports.expvarz_with(options)))),
            ServerRequest::Ipqueuesz => {
                self.report(message, |reports, options: IpqueueszOptions| Ok(Some(reports.ipqueuesz(&options))));
            }
            ServerRequest::Raftz => {
                self.report_aside(Endpoint::Raftz, message, |reports, options: RaftzOptions| {
                    Ok(Some(reports.raftz(&options)?.unwrap_or_default()))
                });
            }
        }
    }

    fn answer_account(&mut self, report: AccountRequest, message: &InternalMessage) {
        let Some(account) = server_subject::requested_account(&message.subject).map(str::to_owned) else { return };
        match report {
            AccountRequest::Subsz => self.report(message, |reports, options: SubszOptions| {
                reports.subsz(&SubszOptions { subscriptions: true, account, ..options }).map(Some)
            }),
            AccountRequest::Connz => self.report(message, |reports, options: ConnzOptions| {
                reports.connz(&ConnzOptions { account, ..options }).map(Some)
            }),
            AccountRequest::Leafz => self.report(message, |reports, options: LeafzOptions| {
                Ok(Some(reports.leafz(&LeafzOptions { account, ..options })))
            }),
            AccountRequest::Jsz => {
                self.report_aside(Endpoint::Jsz, message, |reports, options: JszOptions| {
                    reports.account_jsz(&JszOptions { account, ..options }).map(Some)
                });
            }
            AccountRequest::Info => self.report(message, |reports, _: NoOptions| {
                monitor_api::account_info(&account, reports.account_info(&account)).map(Some)
            }),
            // `PING` is no account: its subject has a service of its own.
            AccountRequest::Statz if account == "PING" => {}
            AccountRequest::Statz => self.answer_accstatz(message, Some(account)),
            AccountRequest::Conns => self.answer_connections(message, &account),
        }
    }

    fn answer_accstatz(&mut self, message: &InternalMessage, only: Option<String>) {
        self.report(message, |reports, mut options: AccstatzOptions| {
            if let Some(account) = only {
                options.accounts = vec![account];
            }
            let answer = reports.accstatz(&options);
            Ok((!options.is_silent(&answer)).then_some(answer))
        });
    }

    /// The server of the asker has put its account into the subject, and has marked the request as imported. An import that an
    /// operator has configured for the subject of another account gets no response, if its header shows that.
    fn answer_events(&mut self, message: &InternalMessage) {
        let Some(named) = server_subject::requested_account(&message.subject) else { return };
        let is_imported = message.as_delivery().is_imported();
        let has_header = HeaderBlock::new(&message.headers).request_info().is_some();
        if has_header && asking_account(message).as_deref() != Some(named) {
            return;
        }
        let is_for_all = message.subject == server_subject::ACCOUNT_PING_EVENTS;
        let named = named.to_owned();
        let make = move |reports: &Reports, mut options: EventsOptions| {
            if !is_for_all {
                options.account.clone_from(&named);
            }
            let reader = if is_imported { Reader::Account(&named) } else { Reader::System };
            reports.events_with_flows(reader, &options).map(Some)
        };
        if ServerRequestBody::<EventsOptions>::parse(&message.payload).is_ok_and(|body| body.options.flows.is_some()) {
            self.report_aside(Endpoint::Subsz, message, make);
        } else {
            self.report(message, make);
        }
    }

    /// Responds if the account has connections here. Servers ask when they load an account, whose JetStream requests follow.
    fn answer_connections(&mut self, message: &InternalMessage, account: &str) {
        let view = self.shared.published.view();
        let Some(entry) = view.accounts.get(account) else {
            if view.info.jetstream {
                self.shared.peering.accounts.get_unloaded(account);
            }
            return;
        };
        if entry.state.counters.local_connections() > 0 {
            let event = self.shared.events.account_connections_event(&mut self.batch, &view, entry);
            self.send(message, &event);
        }
    }

    /// Reads the body, asks for the report and sends it; servers that are not meant stay silent, and so do those whose
    /// report is `None`.
    fn report<O, T>(&mut self, message: &InternalMessage, make: impl FnOnce(&Reports, O) -> Result<Option<T>, Error>)
    where
        O: Default + DeserializeOwned + ReportOptions,
        T: Serialize,
    {
        let made = match ServerRequestBody::<O>::parse(&message.payload) {
            Ok(body) if !self.is_meant(&body.filter) => return,
            Ok(body) => make(&self.reports, body.options),
            Err(error) => Err(error),
        };
        self.send_report(message, made);
    }

    /// The same for a report that looks at streams.
    fn report_aside<O, T>(
        &mut self,
        kind: Endpoint,
        message: &InternalMessage,
        make: impl FnOnce(&Reports, O) -> Result<Option<T>, Error> + Clone + Send + 'static,
    ) where
        O: Default + DeserializeOwned + ReportOptions + Clone + Send + 'static,
        T: Serialize + Send + 'static,
    {
        let options = match ServerRequestBody::<O>::parse(&message.payload) {
            Ok(body) if !self.is_meant(&body.filter) => return,
            Ok(body) => body.options,
            Err(error) => return self.send_report::<T>(message, Err(error)),
        };
        let reports = Arc::clone(&self.reports);
        let (message, share) = (message.clone(), self.share.take());
        self.unfinished.spawn_local(async move {
            let made = reports.make_aside(kind, |reports| make(reports, options)).await;
            drop(share);
            Box::new(move |task: &mut Self| task.send_report(&message, made.unwrap_or(Ok(None)))) as Completion
        });
    }

    fn send_report<T: Serialize>(&mut self, message: &InternalMessage, made: Result<Option<T>, Error>) {
        let server = || self.shared.events.server_info(self.batch.now.wall);
        match made {
            Ok(None) => {}
            Ok(Some(report)) => {
                let answer = ServerApiResponse::report(server(), report);
                self.send_encoded(message, &answer, accepted_encoding(message));
            }
            Err(error) => {
                if let Some(answer) = ServerApiResponse::<T>::refused(server(), &error) {
                    self.send(message, &answer);
                }
            }
        }
    }

    fn is_meant(&self, filter: &ServerFilter) -> bool {
        let server = self.shared.events.source.server();
        filter.matches(FilteredServer {
            name: &server.name,
            cluster: &server.cluster,
            host: &server.host,
            tags: &server.tags,
            domain: &server.domain,
        })
    }

    /// Without a reply subject, the heartbeat is asked for, for everybody.
    fn answer_statsz(&mut self, message: &InternalMessage) {
        match ServerRequestBody::<NoOptions>::parse(&message.payload) {
            Ok(body) if !self.is_meant(&body.filter) => {}
            Ok(_) if message.reply.is_empty() => {
                self.statsz.asked(self.batch.now.mono);
                self.report_statsz();
            }
            Ok(_) => {
                let statsz = self.reports.statsz(self.shared.events.server_info(self.batch.now.wall));
                self.send(message, &statsz);
            }
            Err(error) => {
                let server = self.shared.events.server_info(self.batch.now.wall);
                if let Some(answer) = ServerApiResponse::<()>::refused(server, &error) {
                    self.send(message, &answer);
                }
            }
        }
    }

    fn heartbeat(&mut self) {
        self.shared.events.other_servers.lock().sweep(self.batch.now.mono);
        if self.statsz.due() <= self.batch.now.mono && self.statsz.beat(self.batch.now.mono) {
            self.report_statsz();
        }
    }

    fn report_statsz(&mut self) {
        let view = self.shared.published.view();
        let Some(system) = &view.system_account else { return };
        let subject = server_subject::statsz_event(&view.info.server_id);
        if self.shared.events.is_wanted(system, &subject) {
            let statsz = self.reports.statsz(self.shared.events.server_info(self.batch.now.wall));
            publish_event(&mut self.batch, &self.shared.published, &view, system, &subject, &statsz);
        }
    }

    fn answer_subscription_count(&mut self, message: &InternalMessage) {
        let Ok(request) = serde_json::from_slice::<SubscriptionCountRequest>(&message.payload) else { return };
        let view = self.shared.published.view();
        let Some(entry) = view.accounts.get(&account::AccountName::new(&request.account)) else { return };
        if entry.state.counters.connections.load(Ordering::Relaxed) == 0 {
            return;
        }
        let queue = request.queue.and_then(|queue| String::from_utf8(BASE64.decode(queue.as_bytes()).ok()?).ok());
        self.send(message, &count_subscribers(&entry.state, &request.subject, queue.as_deref()));
    }

    fn answer_subscribers(&mut self, message: &InternalMessage) {
        let view = self.shared.published.view();
        let Some(name) = asking_account(message) else { return };
        let Some(entry) = view.accounts.get(&account::AccountName::new(&name)) else { return };
        let (subject, queue) = parse_question(&message.payload);
        let local = count_subscribers(&entry.state, &subject, queue.as_deref());
        let question = SubscriptionCountRequest {
            account: name,
            subject,
            queue: queue.map(|queue| BASE64.encode(queue.as_bytes())),
        };
        if !self.count_elsewhere(message, &question, local) {
            self.send(message, &local);
        }
    }

    /// Whoever asks directly in the system account, and not through its import, learns nothing.
    fn answer_user_info(&mut self, message: &InternalMessage) {
        let is_imported = message.as_delivery().is_imported();
        let info = message
            .from
            .as_ref()
            .filter(|_| is_imported)
            .map_or_else(UserInfo::default, |from| user_info(from, self.batch.now.wall));
        let server = self.shared.events.server_info(self.batch.now.wall);
        self.send(message, &ServerApiResponse::report(server, info));
    }

    fn answer_reload(&mut self, message: &InternalMessage) {
        match ServerRequestBody::<NoOptions>::parse(&message.payload) {
            Ok(body) if self.is_meant(&body.filter) => self.reload(message.clone()),
            Ok(_) => {}
            Err(error) => self.refuse(message, &error),
        }
    }

    /// The inbox of the hub bounds the reloads that wait.
    fn reload(&mut self, message: InternalMessage) {
        let (answer, outcome) = oneshot::channel();
        if self.commands.try_send(HubCommand::Reload(answer)).is_err() {
            return self.answer_done(&message, Err("the server is busy".to_owned()));
        }
        self.unfinished.spawn_local(async move {
            let outcome = outcome.await.unwrap_or_else(|_| Err("the server is stopping".to_owned()));
            Box::new(move |task: &mut Self| task.answer_done(&message, outcome)) as Completion
        });
    }

    fn preview_reload(&mut self, message: InternalMessage) {
        let (answer, outcome) = oneshot::channel();
        if self.commands.try_send(HubCommand::PreviewReload(answer)).is_err() {
            return self.answer_done(&message, Err("the server is busy".to_owned()));
        }
        self.unfinished.spawn_local(async move {
            let outcome = outcome.await.unwrap_or_else(|_| Err("the server is stopping".to_owned()));
            Box::new(move |task: &mut Self| match outcome {
                Ok(effects) => task.send_report(&message, Ok(Some(effects))),
                Err(error) => task.answer_done(&message, Err(error)),
            }) as Completion
        });
    }

    /// A body that can't be read is not answered.
    fn answer_connection_command(
        &mut self,
        message: &InternalMessage,
        command: fn(&Self, ConnectionId) -> Result<(), String>,
    ) {
        // `null` stands for an empty object.
        let Ok(request) = serde_json::from_slice::<Option<ConnectionRequest>>(&message.payload) else {
            tracing::error!("Error unmarshalling the request to {}", message.subject);
            return;
        };
        let request = request.unwrap_or_default();
        match ServerRequestBody::<NoOptions>::parse(&message.payload) {
            Ok(body) if self.is_meant(&body.filter) => {
                let outcome = command(self, ConnectionId(request.cid));
                self.answer_done(message, outcome);
            }
            Ok(_) => {}
            Err(error) => self.refuse(message, &error),
        }
    }

    fn answer_drain(&mut self, message: &InternalMessage, is_drained: bool) {
        match (self.shared.published.set_drained(is_drained), is_drained) {
            (false, true) => tracing::info!("Server is drained: it rejects new clients and avoids leaderships"),
            (true, false) => tracing::info!("Server is no longer drained"),
            (false, false) | (true, true) => {}
        }
        self.answer_done(message, Ok(()));
    }

    fn kick(&self, id: ConnectionId) -> Result<(), String> {
        let leafnode = || self.shared.account_connections().into_iter().find(|other| other.id == id);
        let connection = self.shared.registry.get(id).or_else(leafnode).ok_or("no such client or leafnode id")?;
        connection.send(ConnectionCommand::Close(ClosedReason::Kicked));
        Ok(())
    }

    fn send_lame_duck(&self, id: ConnectionId) -> Result<(), String> {
        let connection = self.shared.registry.get(id).ok_or("no such client id")?;
        let details = connection.details();
        if !details.takes_info || details.account.is_none() {
            return Err("client does not support Lame Duck Mode or is not ready to receive the notification".to_owned());
        }
        connection.send(ConnectionCommand::LameDuck);
        Ok(())
    }

    /// Without an operator, accounts are those of the configuration, whoever signs what.
    fn refuse_claims(&mut self, message: &InternalMessage) {
        let mut tokens = message.subject.split('.').skip_while(|token| *token != "ACCOUNT").skip(1);
        let Some(account) = tokens.next() else { return };
        let why = if message.payload.is_empty() {
            "jwt update error - request body is empty"
        } else {
            "jwt update resulted in error - there is no operator: accounts are those of the configuration"
        };
        let server = self.shared.events.server_info(self.batch.now.wall);
        let answer = ServerApiResponse::<()>::claims_refused(server, account, why.to_owned());
        self.send(message, &answer);
    }

    fn answer_done(&mut self, message: &InternalMessage, outcome: Result<(), String>) {
        let server = self.shared.events.server_info(self.batch.now.wall);
        self.send(message, &ServerApiResponse::<()>::done(server, outcome));
    }

    fn refuse(&mut self, message: &InternalMessage, error: &Error) {
        let server = self.shared.events.server_info(self.batch.now.wall);
        if let Some(answer) = ServerApiResponse::<()>::refused(server, error) {
            self.send(message, &answer);
        }
    }

    fn send(&mut self, message: &InternalMessage, answer: &impl Serialize) {
        self.send_encoded(message, answer, AnswerEncoding::Plain);
    }

    fn send_encoded(&mut self, message: &InternalMessage, answer: &impl Serialize, encoding: AnswerEncoding) {
        let json = match to_compact_json(answer) {
            Ok(json) => json,
            Err(error) => {
                tracing::error!("Can't write the answer to {}: {error}", message.subject);
                return;
            }
        };
        let (headers, payload) = match encode_json(json, encoding) {
            Ok(encoded) => encoded,
            Err(error) => {
                tracing::error!("Can't compress the answer to {}: {error}", message.subject);
                return;
            }
        };
        let view: Arc<ServerView> = self.shared.published.view();
        let published = &self.shared.published;
        publish_body(&mut self.batch, published, &view, &message.account, &message.reply, &headers, payload);
    }
}

fn accepted_encoding(message: &InternalMessage) -> AnswerEncoding {
    let wanted = HeaderBlock::new(&message.headers).get("Accept-Encoding");
    AnswerEncoding::accepted(wanted.and_then(|wanted| std::str::from_utf8(wanted).ok()))
}
