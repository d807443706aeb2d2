//! The handshake of a leafnode connection, and the checks of the interest on it.

mod carrier;
mod extension;
mod rules;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{AccountLimits, AccountName, Grant, PermissionError, PermissionsConfig, ReplyPermits};
use clock::Moment;
use options::{Compression, RemoteLeafOptions};
use protocol::{ClosedReason, PeerConnect, PeerInfo, ServerError};
use server_core::{
    AccountState, Batch, HubState, InterestKey, LogLine, Peer, PeerKind, PeerTraits, PublishDenied, SessionOutput,
    is_link_subject,
};
use subject::subject::{is_literal, is_valid_subject};

use crate::compression::{self, Level};
use crate::credentials::Credentials;
use crate::exchange::{Exchange, LeafInterest};
use crate::permission::{denying, from_wire, to_wire};
use crate::settings::PROTOCOL;
use crate::topology::{AccountLogins, LeafnodeKey, MissingLogin, RemoteLogin, Replaced};
use crate::wire::{Failure, Handled, RIVAL_REMEDY, Wire, is_word};

pub(crate) use carrier::Carrier;
use extension::Sharing;
use rules::{LeafRules, events_requests, sendable, unshared_reports};

/// The delay after an error that only a changed configuration ends.
const MISCONFIGURED_DELAY: Duration = Duration::from_secs(30);
const VERSION_DELAY: Duration = Duration::from_secs(5);
/// How long a connection that is part of a loop waits at most for a newer one to end.
const LOOP_GRACE_MAX: Duration = Duration::from_secs(2);
pub(crate) const LOOP_ERROR: &str = "Loop detected";
const SAME_CLUSTER_ERROR: &str = "remote leafnode has same cluster name";
const VERSION_ERROR: &str = "connection rejected since minimum version required is";

#[derive(Debug, Default)]
pub(crate) struct Leafnode {
    /// Set if this server has opened the connection.
    remote: Option<Arc<RemoteLeafOptions>>,
    credentials: Option<Credentials>,
    /// What the peer has said of itself, in INFO or in CONNECT.
    info: Arc<PeerInfo>,
    has_sent_connect: bool,
    /// The subjects that an accepted leafnode does not want.
    unwanted: Vec<String>,
    /// Whether an accepted leafnode sends its JetStream requests here without a domain.
    uses_hub_jetstream: bool,
    /// What this leafnode has requested in its CONNECT.
    requested: Sharing,
    /// What the hub has granted.
    sharing: Sharing,
    /// Why the leafnode cannot extend the JetStream of its hub, as last reported on this connection.
    reported_conflict: Option<String>,
    /// Whether there is such a conflict. The hub learns it from the leafnode.
    has_conflict: bool,
    /// The missing login that the connection of the system account has last reported.
    reported_login: Option<MissingLogin>,
    pub(crate) carrier: Option<Carrier>,
    interest: Option<LeafInterest>,
    limits: AccountLimits,
    /// The limit that an accepted leafnode knows.
    announced_payload_max: Option<usize>,
    established_at: Moment,
}

impl Leafnode {
    pub(crate) fn to(remote: &Arc<RemoteLeafOptions>, credentials: Option<Credentials>) -> Self {
        Self { remote: Some(Arc::clone(remote)), credentials, ..Self::default() }
    }

    pub(crate) fn greet(wire: &Wire, batch: &mut Batch) {
        if wire.dial.is_none() {
            wire.send(batch, &greeting(wire).line());
        }
    }

    /// The configured compression.
    pub(crate) fn compression<'a>(&self, options: &'a options::Options) -> Option<&'a Compression> {
        let leafnodes = &options.leafnodes;
        let Some(own) = &self.remote else { return Some(&leafnodes.compression) };
        leafnodes.remotes.iter().find(|remote| remote.is_same_remote(own)).map(|remote| &remote.compression)
    }

    /// The largest message of an accepted leafnode.
    pub(crate) fn payload_max(&self, wire: &Wire) -> Option<usize> {
        let of_account = self.limits.payload_max.and_then(|max| usize::try_from(max).ok());
        let added = if self.sharing == Sharing::Extended { extension::ADDED_HEADER_BYTES_MAX } else { 0 };
        let of_server = wire.view.settings.payload_max.saturating_add(added);
        self.remote.is_none().then(|| of_server.min(of_account.unwrap_or(usize::MAX)))
    }

    /// Lets an accepted leafnode know its [`Self::payload_max`], so that it can drop what would close the connection.
    fn announce_payload_max(&mut self, wire: &Wire, batch: &mut Batch) {
        // A leafnode without this mark is a nats-server or an earlier release, and would ignore the limit.
        let Some(limit) = self.payload_max(wire).filter(|_| self.info.tried_mark) else { return };
        if self.announced_payload_max.replace(limit) != Some(limit) {
            let max_payload = i32::try_from(wire.view.settings.payload_max).unwrap_or(i32::MAX).into();
            wire.send(batch, &PeerInfo { max_payload, payload_limit: Some(limit as u64), ..wire.own_info() }.line());
        }
    }

    /// Takes the limit that the hub has announced.
    ///
    /// The `max_payload` of other hubs is no such limit. They do not announce a reload, so this server would keep dropping messages
    /// that they accept.
    fn follow_payload_limit(&self, wire: &Wire, limit: u64) {
        let Some(Exchange { peer, account: Some(account), .. }) = &wire.exchange else { return };
        peer.set_payload_max(usize::try_from(limit).unwrap_or(usize::MAX));
        if self.sharing == Sharing::Extended {
            let of_server = u64::try_from(self.info.max_payload).unwrap_or(0);
            account.hub_payload_max.store(limit.min(of_server), Ordering::Relaxed);
        }
    }

    pub(crate) fn remote_payload_max(&self) -> Option<usize> {
        usize::try_from(self.info.max_payload).ok().filter(|max| *max > 0)
    }

    pub(crate) fn handle_info(&mut self, wire: &mut Wire, batch: &mut Batch, info: PeerInfo) -> Handled {
        let (Some(remote), Some(dial)) = (self.remote.clone(), &wire.dial) else {
            if wire.exchange.is_none() {
                let mode = wire.settings.options.leafnodes.compression.clone();
                wire.negotiate(batch, &mode, &info.compression, &greeting(wire))?;
            } else if info.connect_info {
                self.has_conflict = !info.shares_jetstream;
                self.refresh(wire, batch)?;
            }
            return Ok(());
        };
        if !self.has_sent_connect {
            wire.check_port(&info)?;
            // With WebSocket, TLS has come before the upgrade or not at all.
            let wants_tls =
                (info.tls_required || dial.tls.is_some() || dial.url.scheme == "tls") && !dial.url.is_websocket();
            self.info = Arc::new(info);
            if wants_tls && wire.compression.offered.is_none() && wire.connection.details().tls_version.is_empty() {
                wire.pause_for(SessionOutput::StartTls);
                return Ok(());
            }
            return self.log_in(wire, batch);
        }
        // The first INFO may precede TLS, so only later ones are trusted with URLs.
        if !remote.ignores_discovered_servers
            && let Some(urls) = info
                .leafnode_urls
                .as_ref()
                .or(Some(&info.ws_connect_urls).filter(|urls| dial.url.is_websocket() && !urls.is_empty()))
        {
            let urls = if dial.url.is_websocket() { &info.ws_connect_urls } else { urls };
            wire.peering.change(|topology| topology.discover_hubs(dial.target, urls));
        }
        // A server that forwards the frames says whether its cluster has a server to take them.
        let forwards = !self.info.jetstream && (info.shares_jetstream || self.info.shares_jetstream);
        if forwards && info.frames != self.info.frames {
            Arc::make_mut(&mut self.info).frames = info.frames;
            self.refresh(wire, batch)?;
        }
        if let Some(limit) = info.payload_limit {
            Arc::make_mut(&mut self.info).max_payload = info.max_payload;
            self.follow_payload_limit(wire, limit);
        }
        if info.connect_info || info.import.is_some() || info.export.is_some() {
            let payload_max = u64::try_from(info.max_payload).unwrap_or(0);
            self.info = Arc::new(PeerInfo {
                import: info.import,
                export: info.export,
                acc_is_sys: info.acc_is_sys,
                connect_info: true,
                shares_jetstream: info.shares_jetstream || self.info.shares_jetstream,
                ..PeerInfo::clone(&self.info)
            });
            if wire.exchange.is_some() {
                return self.refresh(wire, batch);
            }
            wire.published.hub_state.watch(&wire.connection);
            let wanted = Sharing::with_hub(&wire.settings.options, &self.info);
            self.sharing = if self.info.shares_jetstream { wanted } else { Sharing::Separate };
            self.review_login(wire, &remote, &info.remote_account)?;
            extension::review(wire, &remote, &self.info)?;
            let account = self.bind(wire, &local_account(&remote))?;
            if self.sharing == Sharing::Extended {
                account.hub_payload_max.store(payload_max, Ordering::Relaxed);
            }
            let kind = if remote.is_hub { PeerKind::Spoke } else { PeerKind::Hub };
            self.establish(wire, batch, account, kind, remote.isolation.local)?;
            if extension::is_system_remote(&wire.settings.options, &remote) {
                self.report_sharing(wire, batch, wanted);
            }
        }
        Ok(())
    }

    /// Records where the login of a remote has led. `on_hub` is the account that it has got there.
    ///
    /// # Errors
    /// As [`Sharing::check_names`].
    fn review_login(&self, wire: &Wire, remote: &RemoteLeafOptions, on_hub: &str) -> Handled {
        let account = local_account(remote);
        let is_system = wire.settings.options.system_account().as_ref() == Some(&account);
        let checked = if is_system { Ok(()) } else { self.sharing.check_names(account.as_str(), on_hub) };
        let login = if checked.is_err() {
            RemoteLogin::Renamed { on_hub: on_hub.to_owned() }
        } else if self.sharing == Sharing::Extended {
            RemoteLogin::Extended { cluster: self.info.cluster.clone() }
        } else {
            let is_renamed = !is_system && account.as_str() != on_hub;
            RemoteLogin::Separate {
                cluster: self.info.cluster.clone(),
                other_name: is_renamed.then(|| on_hub.to_owned()),
            }
        };
        record_login(wire, Some(login));
        checked
    }

    /// Logs on the connection of the system account why this server does not get what it has `wanted`.
    fn report_sharing(&self, wire: &mut Wire, batch: &mut Batch, wanted: Sharing) {
        let name = &self.info.server_name;
        let domain = &self.info.domain;
        match (wanted, self.sharing) {
            (Sharing::Separate, _) | (_, Sharing::Requests | Sharing::Extended) => {}
            (Sharing::Requests, Sharing::Separate) => {
                let text = format!("{}; default_js_domain also lets clients use the hub", extension::mixed_error(domain));
                wire.send_error(batch, &text);
                wire.log(LogLine::Error(text));
            }
            (Sharing::Extended, Sharing::Separate) if self.has_conflict => {}
            (Sharing::Extended, Sharing::Separate) => wire.log(LogLine::Error(format!(
                "The hub's server {name:?} does not relay the replication of this leafnode; use a user of its system account that may use \"$NRG.>\""
            ))),
        }
    }

    /// Responds to the INFO of the accepting server: first about compression, then with CONNECT.
    pub(crate) fn log_in(&mut self, wire: &mut Wire, batch: &mut Batch) -> Handled {
        let Some(remote) = &self.remote else { return Ok(()) };
        if !self.info.info_on_connect {
            return Err(Failure::violation(format!(
                "The hub has version {:?}, which is too old; upgrade it to 2.10 or later",
                self.info.version
            )));
        }
        extension::review(wire, remote, &self.info)?;
        let offer = PeerInfo {
            compression: compression::offer(&remote.compression).to_owned(),
            client_id: wire.connection.id.0,
            ..PeerInfo::default()
        };
        if wire.negotiate(batch, &remote.compression, &self.info.compression, &offer)? {
            return Ok(());
        }
        let PeerInfo {
            version, server_id, server_name: name, cluster, domain, headers, jetstream, implementation, ..
        } = wire.own_info();
        let options = &wire.settings.options;
        self.requested = Sharing::with_hub(options, &self.info);
        let (user, pass) = wire.url_login();
        let mut connect = PeerConnect {
            // A user without a password may be a token.
            auth_token: if pass.is_empty() { user.clone() } else { String::new() },
            user,
            pass,
            version,
            server_id,
            name,
            cluster,
            domain,
            headers,
            jetstream,
            is_hub: remote.is_hub,
            deny_pub: remote.denials.imports.clone(),
            isolate: remote.isolation.requested,
            compress_mode: wire.compression.compressor.level_name().to_owned(),
            remote_account: local_account(remote).to_string(),
            protocol: PROTOCOL,
            uses_hub_jetstream: rules::has_empty_default_domain(&wire.settings.options, &local_account(remote)),
            shares_jetstream: self.requested != Sharing::Separate
                && (options.has_clustered_jetstream() || !options.jetstream.is_enabled),
            implementation: if extension::is_system_remote(options, remote) { implementation } else { String::new() },
            response_mark: true,
            waits_for_room: true,
            tried_mark: true,
            ..PeerConnect::default()
        };
        if let Some(credentials) = self.credentials.take() {
            credentials.sign(&self.info.nonce, &mut connect);
        }
        self.has_sent_connect = true;
        wire.timers.handshake_until = Some(batch.now.mono + crate::session::HANDSHAKE_TIMEOUT);
        wire.send(batch, &connect.line());
        Ok(())
    }

    pub(crate) fn handle_connect(
        &mut self,
        wire: &mut Wire,
        batch: &mut Batch,
        connect: &PeerConnect,
        grant: &Grant,
    ) -> Handled {
        check_connect(wire, connect)?;
        let PeerConnect {
            server_id,
            name: server_name,
            version,
            protocol: proto,
            headers,
            jetstream,
            cluster,
            domain,
            remote_account,
            ..
        } = connect.clone();
        let key = LeafnodeKey {
            server: server_name.clone(),
            cluster: cluster.clone(),
            account: grant.account.to_string(),
            remote_account,
        };
        self.info = Arc::new(PeerInfo {
            server_id,
            server_name,
            version,
            proto,
            headers,
            jetstream,
            cluster,
            domain,
            response_mark: connect.response_mark,
            waits_for_room: connect.waits_for_room,
            tried_mark: connect.tried_mark,
            ..PeerInfo::default()
        });
        self.unwanted.clone_from(&connect.deny_pub);
        self.uses_hub_jetstream = connect.uses_hub_jetstream;
        if !wire.compression.has_begun && connect.compress_mode == Level::Off.name() {
            wire.compression.compressor.set_level(Level::Off);
        }
        let replaced = wire.peering.change(|topology| topology.replace_leafnode(&key, batch.now.mono));
        match replaced {
            Replaced::Nothing => {}
            Replaced::Stale => wire.log(LogLine::Warning("Replacing connection from same server".to_owned())),
            Replaced::Rival => wire.log(LogLine::Error(format!(
                "Two leafnodes named {:?} keep replacing each other's connection; {RIVAL_REMEDY}",
                key.server
            ))),
        }
        let account = self.bind(wire, &grant.account)?;
        let connection = &wire.connection;
        let permissions = grant.permissions.config();
        connection.permissions.store(Some(Arc::clone(&grant.permissions)));
        *connection.reply_permits.lock() = permissions
            .responses
            .map(|responses| Box::new(ReplyPermits::new(responses, account.table_charge(&wire.view.memory))));
        connection.has_reply_permits.store(permissions.responses.is_some(), Ordering::Relaxed);
        connection.update_details(|details| grant.shown_user().unwrap_or_default().clone_into(&mut details.user));
        let options = Arc::clone(&wire.settings.options);
        let is_system = wire.view.is_system_account(&account);
        self.sharing = Sharing::with_leafnode(&options, connect);
        // Only a remote of the leafnode's system account names its implementation.
        let wants_frames = self.sharing == Sharing::Extended && !connect.implementation.is_empty();
        if wants_frames && !(is_system && extension::may_replicate(&grant.permissions)) {
            self.sharing = Sharing::Separate;
        }
        let mut response = PeerInfo {
            shares_jetstream: self.sharing != Sharing::Separate,
            client_id: connection.id.0,
            compression: String::new(),
            connect_info: true,
            remote_account: account.name.to_string(),
            acc_is_sys: is_system,
            import: permissions.subscribe.as_ref().map(to_wire),
            export: sendable(permissions).as_ref().map(to_wire),
            ..wire.own_info()
        };
        // The leafnode sends larger responses of the JetStream API on the link between the servers.
        if self.sharing == Sharing::Extended {
            let limits = wire.view.accounts.get(&account.name).map(|entry| entry.limits).unwrap_or_default();
            let of_user = limits.for_user(connection.details().jwt_user.as_deref()).payload_max;
            response.max_payload =
                response.max_payload.min(of_user.and_then(|max| max.try_into().ok()).unwrap_or(i64::MAX));
        }
        wire.send(batch, &response.line());
        // After the response, from which the leafnode learns that an earlier login of its remote no longer counts.
        self.check_name_of_leafnode(wire, connect, &account)?;
        let replaced_at = (replaced != Replaced::Nothing).then_some(batch.now.mono);
        wire.peering.change(|topology| topology.add_leafnode(connection.id, key, replaced_at));
        self.establish(
            wire,
            batch,
            account,
            if connect.is_hub { PeerKind::Hub } else { PeerKind::Spoke },
            connect.isolate,
        )?;
        if wants_frames && self.sharing == Sharing::Extended {
            wire.log(LogLine::Info(extending(&connect.domain, &connect.name)));
            self.carrier = Some(Carrier::new(wire, &self.info, batch.now.mono));
        } else if is_system && extension::is_mixed(&options, connect) {
            report_nats_server(wire, batch, connect);
        }
        Ok(())
    }

    /// Refuses a leafnode as [`Sharing::check_names`] decides, and then gives back the place from [`Self::bind`].
    fn check_name_of_leafnode(&self, wire: &Wire, connect: &PeerConnect, account: &Arc<AccountState>) -> Handled {
        if wire.view.is_system_account(account) {
            return Ok(());
        }
        let checked = self.sharing.check_names(&connect.remote_account, account.name.as_str());
        if checked.is_err() {
            account.counters.leafnodes.fetch_sub(1, Ordering::AcqRel);
        }
        checked
    }

    /// Takes a place among the leafnodes of an account. [`Self::establish`] must follow, so that it is given back.
    fn bind(&self, wire: &Wire, name: &AccountName) -> Result<Arc<AccountState>, Failure> {
        if !is_word(&self.info.cluster) || self.info.cluster == "_" {
            return Err(Failure::sent(ClosedReason::ProtocolViolation, "cluster name cannot contain spaces"));
        }
        let entry = wire.view.accounts.get(name).ok_or_else(|| missing_account(name))?;
        let counters = &entry.state.counters;
        let elsewhere = counters.remote_leafnodes.load(Ordering::Relaxed);
        let take = |count: u64| entry.limits.takes_leafnode(count.saturating_add(elsewhere)).then_some(count + 1);
        if counters.leafnodes.try_update(Ordering::AcqRel, Ordering::Relaxed, take).is_err() {
            return Err(Failure::sent(
                ClosedReason::MaxAccountConnectionsExceeded,
                ServerError::MaximumAccountConnectionsExceeded,
            ));
        }
        Ok(Arc::clone(&entry.state))
    }

    fn establish(
        &mut self,
        wire: &mut Wire,
        batch: &mut Batch,
        account: Arc<AccountState>,
        kind: PeerKind,
        is_isolated: bool,
    ) -> Handled {
        let is_isolated = is_isolated || wire.settings.options.leafnodes.isolates_interest;
        let traits = PeerTraits { cluster: self.info.cluster.clone(), is_isolated, ..wire.traits(&self.info) };
        let logged = format!("Leafnode connection created for account: {} - Remote: {}", account.name, traits.name);
        wire.connection.update_details(|details| {
            details.account = Some(Arc::clone(&account));
            details.name = traits.name.clone();
            details.version = self.info.version.clone();
        });
        let peer = Peer::new(Arc::clone(&wire.connection), kind, traits, Default::default());
        self.interest = Some(LeafInterest::new(&peer, Arc::clone(&account)));
        wire.exchange = Some(Exchange::new(peer, Some(Arc::clone(&account)), Default::default()));
        account.loop_subject();
        self.established_at = batch.now.mono;
        self.refresh(wire, batch)?;
        wire.confirm(batch.now.mono, &self.info, logged);
        wire.outputs.push_back(SessionOutput::Authenticated);
        Ok(())
    }

    /// Applies the rules of both servers, and the limits and imports of the account.
    pub(crate) fn refresh(&mut self, wire: &mut Wire, batch: &mut Batch) -> Handled {
        let Some(account) = wire.exchange.as_ref().and_then(|exchange| exchange.account.clone()) else { return Ok(()) };
        self.follow_hub(wire, batch)?;
        let logins = extension::account_logins(wire);
        self.limits = wire.view.accounts.get(&account.name).ok_or_else(|| missing_account(&account.name))?.limits;
        self.limits = self.limits.for_user(wire.connection.details().jwt_user.as_deref());
        self.announce_payload_max(wire, batch);
        let (rules, announced) = self.rules(wire, &account, logins.as_ref()).map_err(Failure::violation)?;
        let (Some(exchange), Some(interest)) = (&mut wire.exchange, &mut self.interest) else { return Ok(()) };
        exchange.peer.set_extends_jetstream(self.sharing == Sharing::Extended && !self.has_conflict);
        if **exchange.peer.may_receive.load() != rules.to_peer {
            exchange.peer.may_receive.store(Arc::new(rules.to_peer));
            interest.invalidate_matches();
        }
        exchange.may_send = rules.from_peer;
        exchange.publishers.clear();
        exchange.announcing.set_rules(batch, announced);
        exchange.announcing.set_accounts(batch, std::iter::once(account));
        interest.follow_imports(batch, &wire.view);
        logins.map_or(Ok(()), |logins| self.follow_logins(wire, batch, logins.missing))
    }

    /// Replicates on the connection of the system account, unless a `missing` login keeps this server from joining the hub.
    ///
    /// # Errors
    /// It does so now. The hub notices the end of the link only if the connection closes.
    fn follow_logins(&mut self, wire: &mut Wire, batch: &Batch, missing: Option<MissingLogin>) -> Handled {
        let is_member = wire.published.hub_state.get() == HubState::Member;
        let may_replicate = is_member || !missing.as_ref().is_some_and(MissingLogin::prevents_joining);
        if !may_replicate && self.carrier.is_some() {
            return Err(reconnect());
        }
        if may_replicate && self.carrier.is_none() {
            if !self.has_conflict {
                wire.log(LogLine::Info(extending(&self.info.domain, &self.info.server_name)));
            }
            self.carrier = Some(Carrier::new(wire, &self.info, batch.now.mono));
        }
        // The log has a conflict already.
        if self.has_conflict || missing == self.reported_login {
            return Ok(());
        }
        match &missing {
            None => {}
            // At a start, each account may be awaited in turn.
            Some(MissingLogin::Awaited { .. }) if self.reported_login.is_some() => {}
            Some(awaited @ MissingLogin::Awaited { .. }) => wire.log(LogLine::Info(awaited.to_string())),
            Some(lasting) => wire.log(LogLine::Error(lasting.to_string())),
        }
        self.reported_login = missing;
        Ok(())
    }

    /// Takes over how this leafnode stands with the JetStream of its hub, and lets the hub know of a conflict.
    fn follow_hub(&mut self, wire: &mut Wire, batch: &mut Batch) -> Handled {
        let Some(remote) = &self.remote else { return Ok(()) };
        extension::review(wire, remote, &self.info)?;
        let target = wire.dial.as_ref().map(|dial| dial.target);
        if let Some(on_hub) = wire.peering.read(|topology| topology.other_name_on_hub(target?)) {
            Sharing::Extended.check_names(local_account(remote).as_str(), &on_hub)?;
        }
        if Sharing::with_hub(&wire.settings.options, &self.info) != Sharing::Extended {
            return Ok(());
        }
        // A reload has made this server extend the JetStream of its hub. Only a new login compares the names of the account.
        if self.requested != Sharing::Extended && wire.settings.options.has_clustered_jetstream() {
            record_login(wire, None);
            return Err(reconnect());
        }
        let is_member = wire.published.hub_state.get() == HubState::Member;
        let conflict = wire.peering.hub_conflict().filter(|_| !is_member);
        if self.has_conflict != conflict.is_some() && !self.info.implementation.is_empty() {
            let notice = PeerInfo { connect_info: true, shares_jetstream: conflict.is_none(), ..PeerInfo::default() };
            wire.send(batch, &notice.line());
        }
        self.has_conflict = conflict.is_some();
        if conflict != self.reported_conflict && extension::is_system_remote(&wire.settings.options, remote) {
            if let Some(text) = &conflict {
                wire.send_error(batch, text);
                wire.log(LogLine::Error(text.clone()));
            }
            self.reported_conflict = conflict;
        }
        Ok(())
    }

    /// The rules for messages, and those for the interest that the peer receives.
    fn rules(
        &self,
        wire: &Wire,
        account: &Arc<AccountState>,
        logins: Option<&AccountLogins>,
    ) -> Result<(LeafRules, account::PeerRules), PermissionError> {
        let user = wire.connection.permissions.load_full().unwrap_or_default();
        let user = user.config();
        // Until a leafnode is a member, it may have a JetStream of its own, with buckets of the same names.
        let is_early = self.sharing == Sharing::Extended
            && self.remote.is_some()
            && wire.published.hub_state.get() != HubState::Member;
        let options = &wire.settings.options;
        let view = &wire.view;
        let domain = &self.info.domain;
        let shared = LeafRules::of_shared_jetstream(
            self.sharing,
            domain,
            view.is_system_account(account),
            self.remote.is_none(),
        );
        let separate =
            || LeafRules::of_jetstream(options, view, account, domain, self.uses_hub_jetstream, self.has_conflict);
        let rules = shared.filter(|_| !is_early && !self.has_conflict).unwrap_or_else(separate)?;
        let rules = if self.remote.is_some() && view.is_system_account(account) {
            let mut reports = match logins {
                Some(logins) => unshared_reports(options, &account.name, &logins.shared),
                None => Vec::new(),
            };
            if logins.is_none() || self.has_conflict {
                reports.extend(events_requests(options));
            }
            let reports = denying(&reports);
            rules.and(Some(&reports), Some(&reports))?
        } else {
            rules
        };
        let rules = match &self.remote {
            None => rules.and(user.subscribe.as_ref(), None)?.and(Some(&denying(&self.unwanted)), None)?.of_user(user),
            Some(remote) => {
                let [publish, subscribe] = [&self.info.export, &self.info.import].map(|it| it.as_ref().map(from_wire));
                let own = PermissionsConfig { publish, subscribe, responses: None };
                rules
                    .and(own.publish.as_ref(), own.subscribe.as_ref())?
                    .and(Some(&denying(&remote.denials.exports)), Some(&denying(&remote.denials.imports)))?
                    .of_user(&own)
            }
        };
        let announced = rules.from_peer.clone().and(sendable(user).as_ref())?;
        Ok((rules, announced))
    }

    pub(crate) fn handle_interest(
        &mut self,
        wire: &mut Wire,
        batch: &mut Batch,
        key: InterestKey<'_>,
        weight: u32,
    ) -> Handled {
        let (Some(Exchange { peer, account: Some(account), .. }), Some(interest)) =
            (&wire.exchange, &mut self.interest)
        else {
            return Ok(());
        };
        // The subject returns on every connection of a loop, also on those that were healthy before another one closed it. Each
        // connection waits for as long as it has existed, so the newest one ends first, and the subject is withdrawn on the others.
        if key.subject == account.loop_subject() {
            let name = account.name.as_str();
            let now = batch.now.mono;
            let text = format!("{LOOP_ERROR} for leafnode account={name:?}. Delaying attempt to reconnect for 30s");
            let failure = Failure::sent(ClosedReason::ProtocolViolation, text).retry_after(MISCONFIGURED_DELAY);
            let at = now + now.since(self.established_at).min(LOOP_GRACE_MAX);
            wire.delayed_failure = (weight > 0).then(|| wire.delayed_failure.take().unwrap_or((at, failure)));
            return Ok(());
        }
        // Wider interest and that of MQTT sessions is accepted, since each message is checked.
        if weight > 0
            && peer.kind == PeerKind::Spoke
            && is_literal(key.subject)
            && !is_link_subject(key.subject)
            && !key.subject.starts_with(account::mqtt_subjects::RESERVED)
            && let Some(user) = &*wire.connection.permissions.load()
            && !user.may_deliver(key.subject.as_bytes(), None)
            && !user.may_deliver(key.subject.as_bytes(), key.queue.map(str::as_bytes))
        {
            let error = ServerError::SubscriptionViolation { subject: key.subject.to_owned(), queue: None };
            return Err(permission_failure("Subscription", key.subject, &error));
        }
        let keys_max = self.limits.subscriptions_max.into_iter().chain(wire.view.settings.subscriptions_max).min();
        if !is_valid_subject(key.subject) {
            if weight > 0 {
                wire.send_error(batch, "Invalid Subscription");
            }
        } else if !interest.set(batch, key, weight, keys_max) {
            let error = ServerError::MaximumSubscriptionsExceeded.to_string();
            wire.send_error(batch, &error);
            wire.connection.record(monitor_api::Symptom::MaxSubscriptions, batch.now.mono, || "a leafnode".to_owned());
            wire.log(LogLine::Error(format!(
                "{error}; the leafnode misses messages until max_subscriptions is raised"
            )));
        }
        Ok(())
    }

    pub(crate) fn handle_closed(wire: &Wire) {
        if let Some(Exchange { account: Some(account), .. }) = &wire.exchange {
            account.counters.leafnodes.fetch_sub(1, Ordering::AcqRel);
        }
    }

    pub(crate) fn remove_page(&mut self, batch: &mut Batch) -> bool {
        self.interest.as_mut().is_some_and(|interest| interest.remove_page(batch))
    }
}

/// Forgets the login of a remote if `error` of its hub withdraws it. The hub may give the name of the account to another tenant.
pub(crate) fn forget_login_after(wire: &Wire, error: &str) {
    let withdrawals = [
        ServerError::AuthorizationViolation,
        ServerError::UserAuthenticationExpired,
        ServerError::UserAuthenticationRevoked,
        ServerError::AccountAuthenticationExpired,
    ];
    if withdrawals.iter().any(|withdrawal| error.contains(&withdrawal.to_string())) {
        record_login(wire, Some(RemoteLogin::Rejected));
    }
}

fn record_login(wire: &Wire, login: Option<RemoteLogin>) {
    if let Some(dial) = &wire.dial {
        wire.peering.change(|topology| topology.set_remote_login(dial.target, login));
        wire.peering.publish_hub_logins(&wire.published.hub_state);
    }
}

/// Closes a solicited connection, and opens the next one at once.
fn reconnect() -> Failure {
    Failure::quiet(ClosedReason::ClientClosed).retry_after(Duration::ZERO)
}

/// A spoke that publishes what its user may not is disconnected; such messages of a hub are only dropped.
pub(crate) fn publish_denied(peer: &Peer, PublishDenied(subject): PublishDenied) -> Handled {
    if peer.kind == PeerKind::Spoke {
        Err(permission_failure("Publish", &subject, &ServerError::PublishViolation(subject.clone())))
    } else {
        Ok(())
    }
}

/// The log line begins as in nats-server, because operators alert on it.
fn permission_failure(action: &str, subject: &str, error: &ServerError) -> Failure {
    let logged = format!("{action} Violation on {subject:?}; check the permissions of the leafnode's user");
    Failure { logged, ..Failure::sent(ClosedReason::ProtocolViolation, error) }
}

/// How long to wait after the peer has sent an error, if longer than usual.
pub(crate) fn delay_after(error: &str) -> Option<Duration> {
    let delays =
        [(LOOP_ERROR, MISCONFIGURED_DELAY), (SAME_CLUSTER_ERROR, MISCONFIGURED_DELAY), (VERSION_ERROR, VERSION_DELAY)];
    delays.into_iter().find(|(text, _)| error.contains(text)).map(|(_, delay)| delay)
}

/// Reports a leafnode that is a nats-server and expects to share the JetStream of this hub, also in its own log.
fn report_nats_server(wire: &mut Wire, batch: &mut Batch, connect: &PeerConnect) {
    let mut text = extension::mixed_error(&connect.domain);
    // Without a domain, the leafnode may not be meant to extend anything. It does not say whether it has JetStream.
    if wire.settings.options.jetstream.is_enabled && !connect.domain.is_empty() {
        text = extension::conflict(&text);
        let conflict = format!("Leafnode {:?}: {text}", connect.name);
        wire.peering.change(|topology| topology.set_leafnode_conflict(wire.connection.id, conflict));
    }
    wire.send_error(batch, &text);
    wire.log(LogLine::Error(text));
}

/// The line that both sides log when their connection begins to carry frames.
fn extending(domain: &str, server: &str) -> String {
    format!("Extending JetStream domain {domain:?} over the system account's connection with server {server:?}")
}

fn greeting(wire: &Wire) -> PeerInfo {
    let mut info = PeerInfo { client_id: wire.connection.id.0, nonce: wire.nonce.clone(), ..wire.own_info() };
    if wire.compression.is_excluded {
        info.compression.clear();
    }
    // A cluster of leafnodes would take this for an offer to extend a JetStream without a domain.
    if !info.jetstream && !extension::is_named(&wire.settings.options) {
        info.frames = 0;
    }
    info
}

fn check_connect(wire: &Wire, connect: &PeerConnect) -> Handled {
    let too_old = wire
        .settings
        .options
        .leafnodes
        .min_version
        .as_ref()
        .filter(|min| version_numbers(&connect.version) < version_numbers(min));
    let (reason, text) = if !connect.lang.is_empty() || connect.lnoc {
        (ClosedReason::WrongPort, ServerError::WrongPort("leaf node").to_string())
    } else if !connect.cluster.is_empty() && connect.cluster == wire.own_info().cluster {
        (ClosedReason::ClusterNamesIdentical, SAME_CLUSTER_ERROR.to_owned())
    } else if !connect.gateway.is_empty() {
        (
            ClosedReason::WrongGateway,
            format!("Rejecting connection from gateway {:?} on the leafnode port", connect.gateway),
        )
    } else if let Some(min) = too_old {
        (ClosedReason::MinimumVersionRequired, format!("{VERSION_ERROR} {min:?}"))
    } else {
        return Ok(());
    };
    Err(Failure::sent(reason, text))
}

/// Major, minor and patch number of a version such as `v2.11.0-beta`.
fn version_numbers(version: &str) -> Vec<u64> {
    version.trim_start_matches('v').split(['.', '-', '+']).take(3).map(|part| part.parse().unwrap_or(0)).collect()
}

fn local_account(remote: &RemoteLeafOptions) -> AccountName {
    remote.account.clone().unwrap_or_else(|| AccountName::new(AccountName::GLOBAL))
}

fn missing_account(name: &AccountName) -> Failure {
    Failure::logged(
        ClosedReason::MissingAccount,
        format!("The account {:?} of the leafnode does not exist; add it to accounts", name.as_str()),
    )
}
