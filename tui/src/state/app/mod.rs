//! The whole state of the dashboard: what was received, how it is shown, what is being typed.

mod lists;
mod targets;

use std::collections::HashMap;
use std::time::Duration;

use clock::{Moment, Timestamp};

use crate::columns;
use crate::conn::{AssetDepth, Query, Sample, Update, hidden_interval};
use crate::findings::Findings;
use crate::input::{self, Action, Key, Motion};
use crate::options::{LIMIT_MAX, Options};
use crate::state::advisories::Advisory;
use crate::state::assets::sampling_interval_min;
use crate::state::board::{Board, Row};
use crate::state::connection::ConnectionState;
use crate::state::list::moved;
use crate::state::page::{self, Page, PageRow};
use crate::state::prompt::{Prompt, PromptEvent, PromptKind};
use crate::state::servers::ServersSample;
use crate::state::sort::SortKey;
use crate::state::steering::{Change, PAUSE_DEFAULT, Steering};
use crate::system::SystemSource;
use crate::warnings::{self, Warning};

pub(crate) use lists::Lists;

/// Host names beyond this number are not looked up.
const HOSTS_MAX: usize = 4096;

/// The screen that is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Screen {
    #[default]
    Overview,
    Connections,
    Streams,
    Consumers,
    Servers,
    Raft,
}

impl Screen {
    const fn next(self) -> Self {
        match self {
            Self::Overview => Self::Connections,
            Self::Connections => Self::Streams,
            Self::Streams => Self::Consumers,
            Self::Consumers => Self::Servers,
            Self::Servers => Self::Raft,
            Self::Raft => Self::Overview,
        }
    }

    pub(crate) const fn lists_connections(self) -> bool {
        matches!(self, Self::Overview | Self::Connections)
    }

    /// Whether it shows all servers instead of one.
    const fn is_for_all_servers(self) -> bool {
        matches!(self, Self::Servers | Self::Raft)
    }

    /// What must be asked of JetStream to fill it.
    const fn depth(self) -> AssetDepth {
        match self {
            Self::Overview | Self::Connections | Self::Servers | Self::Raft => AssetDepth::None,
            Self::Streams => AssetDepth::Streams,
            Self::Consumers => AssetDepth::Consumers,
        }
    }
}

/// What covers or narrows the screen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Overlay {
    #[default]
    None,
    /// `first` is the index of the row at the top.
    Page {
        page: Page,
        first: usize,
    },
    Detail,
    Messages,
    /// `first` is the index of the one at the top.
    Advisories {
        first: usize,
    },
}

/// How things are shown; keys toggle these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) is_raw: bool,
    pub(crate) has_lookup: bool,
    pub(crate) has_rates: bool,
    pub(crate) interval: Duration,
}

/// The link to the server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Link {
    /// Where samples come from, for the title.
    pub(crate) source: String,
    /// When the last sample arrived.
    pub(crate) last_sample: Option<Moment>,
    /// Why the newest attempt failed; none after a success.
    pub(crate) failure: Option<String>,
    /// Samples so far.
    pub(crate) refreshes: u32,
    /// Whether the source knows only the streams and consumers of one account.
    pub(crate) is_one_account: bool,
    /// Whether there is a login, which receives advisories.
    pub(crate) has_login: bool,
}

/// A host that was or is being looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Host {
    Wanted,
    Asked,
    Known(String),
}

/// The dashboard's state. It changes only through its `handle_` functions, all of which return at once.
#[derive(Clone, Debug)]
pub struct App {
    live: Board,
    frozen: Option<Box<Board>>,
    link: Link,
    query: Query,
    settings: Settings,
    screen: Screen,
    overlay: Overlay,
    prompt: Option<Prompt>,
    lists: Lists,
    steering: Steering,
    hosts: HashMap<String, Host>,
    connection_flags: client::ConnectionFlags,
    refreshes_max: Option<u32>,
    columns_visible: u16,
    rows_visible: u16,
    now: Moment,
    is_finished: bool,
    is_interrupted: bool,
}

impl App {
    /// A dashboard that has seen nothing yet; `source` is shown as the place that samples come from.
    ///
    /// # Errors
    /// A sentence for the user when the filter of `options` cannot be read.
    pub fn new(options: &Options, source: String) -> Result<Self, String> {
        let screen = options.view.screen();
        Ok(Self {
            live: Board::default(),
            frozen: None,
            connection_flags: options.connection_flags.clone(),
            link: Link { source, ..Link::default() },
            query: Query {
                assets: screen.depth(),
                is_for_all_servers: screen.is_for_all_servers(),
                has_groups: screen == Screen::Raft,
                ..Query::from_options(options)
            },
            settings: Settings {
                is_raw: options.is_raw,
                has_lookup: options.has_lookup,
                has_rates: false,
                interval: options.interval,
            },
            screen,
            overlay: Overlay::None,
            prompt: None,
            lists: Lists::new(options)?,
            steering: Steering::new(options.is_read_only),
            hosts: HashMap::new(),
            refreshes_max: options.refreshes_max,
            columns_visible: 0,
            rows_visible: 0,
            now: Moment::default(),
            is_finished: false,
            is_interrupted: false,
        })
    }

    /// Takes in what was collected, unless it is about a server that the user has left since.
    pub fn handle_update(&mut self, update: Update) {
        match update {
            Update::Findings(findings) => self.handle_findings(findings),
            Update::Flows(sample) => self.live.flows = Some(sample),
            Update::Servers(sample) => self.handle_servers(sample),
            Update::HiddenServers(sample) => self.handle_hidden_servers(sample),
            Update::Server(sample, _) | Update::HiddenServer(sample)
                if self.query.server.as_ref().is_some_and(|name| *name != sample.server.identity.name) => {}
            Update::Server(sample, source) => {
                self.link.source = source;
                self.handle_sample(*sample);
            }
            Update::HiddenServer(sample) => self.handle_hidden_sample(*sample),
        }
    }

    /// Takes only what the screen does not sample itself. Two samples in quick succession would give erratic rates.
    fn handle_hidden_sample(&mut self, sample: Sample) {
        if self.screen.is_for_all_servers() {
            return self.live.apply(sample);
        }
        let Some(assets) = sample.assets else { return };
        let board = self.live.assets.get_or_insert_default();
        match self.screen.depth() {
            AssetDepth::None => board.apply(assets, sample.at),
            AssetDepth::Streams => board.apply_consumers(assets.consumers.unwrap_or_default(), sample.at),
            AssetDepth::Consumers => {}
        }
    }

    /// As [`Self::handle_hidden_sample`].
    fn handle_hidden_servers(&mut self, sample: ServersSample) {
        if !self.screen.is_for_all_servers() {
            self.live.servers.apply(sample);
        } else if let Some(groups) = sample.groups.filter(|_| self.screen != Screen::Raft) {
            self.live.servers.apply_groups(groups, sample.at);
        }
    }

    /// Notes what the source and the logins can show; see [`Link`].
    pub(crate) const fn set_reach(&mut self, is_one_account: bool, has_login: bool) {
        self.link.is_one_account = is_one_account;
        self.link.has_login = has_login;
    }

    pub(crate) fn handle_advisories(&mut self, batch: Vec<Advisory>) {
        for advisory in batch {
            self.live.advisories.add(advisory);
        }
    }

    /// Takes in a new diagnosis.
    pub fn handle_findings(&mut self, mut findings: Findings) {
        if let Ok(diagnosis) = &mut findings.diagnosis {
            self.connection_flags.add_to_findings(diagnosis);
        }
        self.live.findings = Some(findings);
        self.live.mark_consumers();
    }

    /// Takes in a new sample of all servers.
    pub fn handle_servers(&mut self, sample: ServersSample) {
        if self.screen.is_for_all_servers() {
            self.count_refresh(sample.at);
        }
        self.live.servers.apply(sample);
    }

    /// Takes in a new sample. While the screen is frozen it is remembered but not shown.
    pub fn handle_sample(&mut self, sample: Sample) {
        if !self.screen.is_for_all_servers() {
            self.count_refresh(sample.at);
        }
        self.live.apply(sample);
        // Each frame sorts the rows that it lists, which takes only one pass if they are in order.
        let stream_order = self.order_of(Screen::Streams);
        let consumer_order = self.order_of(Screen::Consumers);
        if let Some(assets) = &mut self.live.assets {
            assets.streams.sort_by(columns::comparison(stream_order));
            assets.consumers.sort_by(columns::comparison(consumer_order));
        }
        self.want_hosts();
    }

    fn count_refresh(&mut self, at: Moment) {
        self.now = self.now.max(at);
        self.link.last_sample = Some(at);
        self.link.failure = None;
        self.link.refreshes = self.link.refreshes.saturating_add(1);
        if self.refreshes_max.is_some_and(|max| self.link.refreshes >= max) {
            self.is_finished = true;
        }
    }

    /// Notes that a sample could not be taken; the last one stays on the screen.
    pub fn handle_failure(&mut self, reason: String) {
        self.link.failure = Some(reason);
    }

    /// Moves the time, on which ages depend.
    pub fn handle_tick(&mut self, now: Moment) {
        self.now = self.now.max(now);
    }

    /// Notes the size of the terminal, on which the length of a page depends.
    pub fn handle_resize(&mut self, columns: u16, rows: u16) {
        self.columns_visible = columns;
        self.rows_visible = rows;
    }

    /// Notes the name of a host, or that it has none.
    pub fn handle_host(&mut self, ip: String, name: Option<String>) {
        if let Some(host) = self.hosts.get_mut(&ip) {
            *host = Host::Known(name.unwrap_or_default());
        }
    }

    /// Does what a key asks for.
    pub fn handle_key(&mut self, key: Key) {
        if self.steering.handle_key(key) {
            return;
        }
        if let Some(mut prompt) = self.prompt.take() {
            let event = prompt.handle_key(key);
            self.continue_prompt(prompt, event);
            return self.update_preview();
        }
        match (self.overlay, input::action_for(key)) {
            (Overlay::Page { page, first }, Some(Action::Move(motion))) => self.scroll(page, first, motion),
            (Overlay::Page { page: Page::Help, .. }, Some(action @ (Action::Problems | Action::Flows))) => {
                self.perform(action);
            }
            (Overlay::Page { .. }, action) if !matches!(action, Some(Action::Quit | Action::Interrupt)) => {
                self.overlay = Overlay::None;
            }
            (_, Some(action)) => {
                self.perform(action);
                self.update_preview();
            }
            (_, None) => {}
        }
    }

    fn scroll(&mut self, page: Page, first: usize, motion: Motion) {
        // The title and the keys take a row each.
        let height = usize::from(self.rows_visible.saturating_sub(2).max(1));
        let last = self.page_rows(page, self.columns_visible).len().saturating_sub(height);
        self.overlay = Overlay::Page { page, first: moved(motion, first.min(last), last + 1, height) };
    }

    pub(crate) fn page_rows(&self, page: Page, columns: u16) -> Vec<PageRow> {
        match page {
            Page::Help => page::help_rows(columns),
            Page::Problems => page::problem_rows(&self.warnings(), columns),
            Page::Flows => page::flow_rows(self.board().flows.as_ref(), columns),
        }
    }

    pub(crate) const fn shows_flows(&self) -> bool {
        matches!(self.overlay, Overlay::Page { page: Page::Flows, .. })
    }

    /// Addresses whose names are wanted and were not handed out before; at most `max`.
    pub fn take_lookups(&mut self, max: usize) -> Vec<String> {
        if !self.settings.has_lookup {
            return Vec::new();
        }
        let wanted = self.hosts.iter_mut().filter(|(_, host)| **host == Host::Wanted).take(max);
        wanted
            .map(|(ip, host)| {
                *host = Host::Asked;
                ip.clone()
            })
            .collect()
    }

    /// What to ask the server for.
    pub fn query(&self) -> Query {
        self.query.clone()
    }

    /// Whether the user or the number of refreshes ended the run.
    pub const fn is_finished(&self) -> bool {
        self.is_finished
    }

    /// Whether Ctrl-C ended the run.
    pub const fn is_interrupted(&self) -> bool {
        self.is_interrupted
    }

    /// What deserves attention now, worst first.
    pub fn warnings(&self) -> Vec<Warning> {
        let find = if self.screen.is_for_all_servers() { warnings::find_for_servers } else { warnings::find };
        find(self.board(), &self.link, self.interval(), self.now)
    }

    pub(crate) fn board(&self) -> &Board {
        self.frozen.as_deref().unwrap_or(&self.live)
    }

    /// The server's clock at the sample.
    pub(crate) fn server_time(&self) -> Option<Timestamp> {
        self.board().server.identity.now
    }

    pub(crate) const fn is_paused(&self) -> bool {
        self.frozen.is_some()
    }

    pub(crate) fn is_stale(&self) -> bool {
        warnings::is_stale(&self.link, self.interval(), self.now)
    }

    /// The time between two samples of the screen.
    pub(crate) fn interval(&self) -> Duration {
        let (streams, consumers, groups) = self.list_lengths();
        let rows = match self.screen {
            Screen::Overview | Screen::Connections | Screen::Servers => 0,
            Screen::Streams => streams,
            Screen::Consumers => streams + consumers,
            Screen::Raft => groups,
        };
        self.settings.interval.max(sampling_interval_min(rows))
    }

    /// Between samples that are further apart than this, one has failed.
    pub(crate) fn sample_gap_max(&self) -> Duration {
        let (streams, consumers, groups) = self.list_lengths();
        hidden_interval(self.settings.interval, groups.max(streams + consumers)) * 2
    }

    /// The numbers of streams, consumers and Raft groups.
    fn list_lengths(&self) -> (usize, usize, usize) {
        let (streams, consumers) =
            self.live.assets.as_ref().map_or((0, 0), |it| (it.streams.len(), it.consumers.len()));
        (streams, consumers, self.live.servers.groups.as_ref().map_or(0, Vec::len))
    }

    /// Age of the newest sample.
    pub(crate) fn age(&self) -> Option<Duration> {
        self.link.last_sample.map(|taken| self.now.since(taken))
    }

    pub(crate) const fn link(&self) -> &Link {
        &self.link
    }

    pub(crate) const fn settings(&self) -> &Settings {
        &self.settings
    }

    pub(crate) const fn screen(&self) -> Screen {
        self.screen
    }

    pub(crate) const fn overlay(&self) -> Overlay {
        self.overlay
    }

    pub(crate) const fn prompt(&self) -> Option<&Prompt> {
        self.prompt.as_ref()
    }

    /// Where a connection comes from: its address, or the name of its host when that is wanted and known.
    pub(crate) fn host_of(&self, row: &Row) -> String {
        let known = self.hosts.get(&row.connection.ip).filter(|_| self.settings.has_lookup);
        match known {
            Some(Host::Known(name)) if !name.is_empty() => name.clone(),
            Some(Host::Known(_) | Host::Wanted | Host::Asked) | None => row.connection.address(),
        }
    }

    fn want_hosts(&mut self) {
        if !self.settings.has_lookup {
            return;
        }
        for row in &self.live.rows {
            if self.hosts.len() >= HOSTS_MAX {
                return;
            }
            if !self.hosts.contains_key(&row.connection.ip) {
                self.hosts.insert(row.connection.ip.clone(), Host::Wanted);
            }
        }
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Quit => self.is_finished = true,
            Action::Interrupt => {
                self.is_finished = true;
                self.is_interrupted = true;
            }
            Action::Help => self.overlay = Overlay::Page { page: Page::Help, first: 0 },
            Action::Problems => self.overlay = Overlay::Page { page: Page::Problems, first: 0 },
            Action::Flows => {
                self.live.flows = None;
                self.overlay = Overlay::Page { page: Page::Flows, first: 0 };
            }
            Action::NextScreen if self.link.is_one_account && self.screen == Screen::Consumers => {
                self.leave_for(Screen::Streams)
            }
            Action::NextScreen => self.leave_for(self.screen.next()),
            Action::Overview => self.leave_for(Screen::Overview),
            Action::Connections => self.leave_for(Screen::Connections),
            Action::Streams => self.leave_for(Screen::Streams),
            Action::Consumers => self.leave_for(Screen::Consumers),
            Action::Servers => self.leave_for(Screen::Servers),
            Action::Raft => self.leave_for(Screen::Raft),
            Action::Sort => self.open_prompt(PromptKind::Sort, String::new()),
            Action::Limit => self.open_prompt(PromptKind::Limit, String::new()),
            Action::Filter => self.open_prompt(PromptKind::Filter, self.filter_text().to_owned()),
            Action::Reverse => self.reverse(),
            Action::Subscriptions => self.query.has_subscriptions = !self.query.has_subscriptions,
            Action::Lookup => self.toggle_lookup(),
            Action::Raw => self.settings.is_raw = !self.settings.is_raw,
            Action::Rates => self.settings.has_rates = !self.settings.has_rates,
            Action::Pause => self.toggle_pause(),
            Action::State => self.set_state(self.query.state.next()),
            Action::Refresh => {
                self.query.serial = self.query.serial.wrapping_add(1);
                self.steering.show(None);
            }
            Action::Advisories if matches!(self.overlay, Overlay::Advisories { .. }) => self.overlay = Overlay::None,
            Action::Advisories => self.overlay = Overlay::Advisories { first: 0 },
            Action::Messages => self.toggle_preview(),
            Action::PauseConsumer => self.propose(Change::Pause(PAUSE_DEFAULT)),
            Action::ResumeConsumer => self.propose(Change::Resume),
            Action::StepDown => self.propose(Change::StepDown),
            Action::Enter => self.enter(),
            Action::Detail => self.open_detail(),
            Action::Back => self.back(),
            Action::Move(motion) => self.move_selection(motion),
        }
    }

    fn open_prompt(&mut self, kind: PromptKind, text: String) {
        self.prompt = Some(Prompt::new(kind, text));
    }

    fn toggle_lookup(&mut self) {
        self.settings.has_lookup = !self.settings.has_lookup;
        self.want_hosts();
    }

    fn toggle_pause(&mut self) {
        self.frozen = match self.frozen.take() {
            Some(_) => None,
            None => Some(Box::new(self.live.clone())),
        };
    }

    fn set_state(&mut self, state: ConnectionState) {
        self.query.state = state;
        // The server refuses an order by something that the asked connections don't have.
        if self.query.sort.needs_closed() && state != ConnectionState::Closed {
            self.query.sort = SortKey::default();
        }
    }

    /// Shows a screen, of everything; a sample for it is asked for at once where the last one lacks it.
    fn leave_for(&mut self, screen: Screen) {
        if self.link.is_one_account && screen.depth() == AssetDepth::None {
            return self.steering.refuse("this view needs a user of the system account, or the monitoring port (-m)");
        }
        if self.overlay != Overlay::Detail {
            self.overlay = Overlay::None;
        }
        self.lists.scope = None;
        self.show(screen);
    }

    fn show(&mut self, screen: Screen) {
        self.screen = screen;
        self.query.assets = screen.depth();
        self.query.is_for_all_servers = screen.is_for_all_servers();
        self.query.has_groups = screen == Screen::Raft;
    }

    /// Shows the overview of a server, the consumers of a stream, or the details of any other row.
    fn enter(&mut self) {
        if self.screen == Screen::Servers {
            self.open_server();
        } else if self.screen != Screen::Streams {
            self.open_detail();
        } else if let Some(stream) = self.selected_stream().map(|row| row.stream.id.clone()) {
            self.select_current();
            self.overlay = Overlay::None;
            self.lists.scope = Some(stream);
            self.show(Screen::Consumers);
        }
    }

    /// Makes the selected server the one that the other screens show.
    fn open_server(&mut self) {
        let Some(server) = self.selected_server().map(|row| row.report.server.clone()) else { return };
        self.select_current();
        if !self.live.servers.is_local {
            self.link.source = SystemSource::name_for(&server.identity.name);
            self.query.server = Some(server.identity.name.clone());
            self.live.start_over(server);
        }
        self.frozen = None;
        self.overlay = Overlay::None;
        self.leave_for(Screen::Overview);
    }

    fn open_detail(&mut self) {
        self.select_current();
        self.overlay =
            if self.overlay != Overlay::Detail && self.has_selection() { Overlay::Detail } else { Overlay::None };
    }

    /// One step back: a panel, then the filter, then the stream whose consumers are shown, or the chosen server.
    fn back(&mut self) {
        if self.overlay != Overlay::None {
            self.overlay = Overlay::None;
        } else if !self.filter_text().is_empty() {
            self.drop_filter();
        } else if self.lists.scope.is_some() {
            self.leave_for(Screen::Streams);
        } else if self.screen.lists_connections() {
            self.query.server = None;
        }
    }

    fn continue_prompt(&mut self, mut prompt: Prompt, event: PromptEvent) {
        match event {
            PromptEvent::Cancelled => {}
            PromptEvent::Ignored => self.prompt = Some(prompt),
            PromptEvent::Edited => {
                prompt.error =
                    if prompt.kind == PromptKind::Filter { self.set_filter(&prompt.text).err() } else { None };
                self.prompt = Some(prompt);
            }
            PromptEvent::Submitted => {
                if let Err(reason) = self.accept(&prompt) {
                    prompt.error = Some(reason);
                    self.prompt = Some(prompt);
                }
            }
        }
    }

    fn accept(&mut self, prompt: &Prompt) -> Result<(), String> {
        match prompt.kind {
            PromptKind::Filter => self.set_filter(&prompt.text),
            // Its dialog reads this prompt.
            PromptKind::Pause => Ok(()),
            PromptKind::Sort if prompt.text.trim().is_empty() => Ok(()),
            PromptKind::Sort => self.sort_by(&prompt.text),
            PromptKind::Limit if prompt.text.trim().is_empty() => Ok(()),
            PromptKind::Limit => self.set_limit(&prompt.text),
        }
    }

    fn set_sort(&mut self, sort: SortKey) -> Result<(), String> {
        if sort.needs_closed() && self.query.state != ConnectionState::Closed {
            return Err(format!("only closed connections can be sorted by {sort}; show only those with x"));
        }
        self.query.sort = sort;
        Ok(())
    }

    fn set_limit(&mut self, text: &str) -> Result<(), String> {
        let limit = human_input::count(text).ok().and_then(|limit| u32::try_from(limit).ok());
        let limit = limit.filter(|limit| (1..=LIMIT_MAX).contains(limit));
        self.query.limit = limit.ok_or_else(|| format!("the limit must be a number from 1 to {LIMIT_MAX}"))?;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
