//! The only part that owns a terminal: sets it up, feeds keys and samples to the [`App`], draws, and restores it.

use std::io::IsTerminal;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clock::Clock;
use crossterm::event::{self, Event, KeyEventKind};
use ratatui::DefaultTerminal;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use crate::conn::{Query, Source, Update, collect, collect_hidden};
use crate::dns;
use crate::error::Error;
use crate::logins::Logins;
use crate::options::Options;
use crate::state::advisories::Advisory;
use crate::state::app::App;
use crate::state::steering::{Request, Response};
use crate::style::Theme;
use crate::view;

/// How long the reader of keys waits before it looks whether it should end.
const KEY_WAIT: Duration = Duration::from_millis(50);
/// Ages on the screen are renewed this often.
const TICK: Duration = Duration::from_secs(1);
/// Keys and results that wait; whoever sends more waits, too.
const EVENTS_MAX: usize = 64;
const RESULTS_MAX: usize = 1;
const LOOKUPS_MAX: usize = 64;

/// Whether standard output is a terminal, on which the dashboard can be shown. One that calls itself dumb can't.
pub fn is_available() -> bool {
    let is_dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    std::io::stdout().is_terminal() && std::io::stdin().is_terminal() && !is_dumb
}

/// Runs the dashboard until the user leaves, the number of refreshes is reached, or `ending` is ready. Returns whether the user
/// pressed Ctrl-C.
///
/// The first sample is taken before the screen is touched, so that a wrong address is an ordinary error.
///
/// # Errors
/// When the first sample fails, or the terminal does. Later failures are shown on the screen. A filter that cannot
/// be read is [`Error::Filter`].
pub async fn run(
    mut source: Source,
    logins: Logins,
    options: &Options,
    ending: impl Future<Output = ()>,
) -> Result<bool, Error> {
    let clock = Clock::real();
    let mut app = App::new(options, source.name()).map_err(|reason| Error::Filter { reason })?;
    app.set_reach(matches!(source, Source::Account(_)), logins.system.is_some() || !logins.accounts.is_empty());
    if let Source::System(system) = &mut source {
        system.count_own_traffic().await;
    }
    let first = source.sample(app.query(), &clock).await?;
    app.handle_sample(first);
    if app.query().is_for_all_servers {
        app.handle_servers(source.sample_servers(app.query().has_groups, &clock).await?);
    }
    let mut screen = Screen::open()?;
    tokio::select! {
        result = show(&mut screen.terminal, &mut app, source, logins, options, clock) => result?,
        () = ending => {}
    }
    Ok(app.is_interrupted())
}

/// The terminal in the state for drawing; dropping it restores what was before, also when the run is given up.
struct Screen {
    terminal: DefaultTerminal,
}

impl Screen {
    fn open() -> Result<Self, Error> {
        Ok(Self { terminal: ratatui::try_init()? })
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        ratatui::restore();
    }
}

/// What runs beside the loop, and is ended with it.
struct Background {
    tasks: JoinSet<()>,
    is_done: Arc<AtomicBool>,
}

impl Drop for Background {
    fn drop(&mut self) {
        self.is_done.store(true, Ordering::Relaxed);
        self.tasks.abort_all();
    }
}

/// The ends of the channels that the loop holds.
struct Inbox {
    events: mpsc::Receiver<Event>,
    results: mpsc::Receiver<Result<Update, Error>>,
    hosts: mpsc::Receiver<(String, Option<String>)>,
    advisories: mpsc::Receiver<Vec<Advisory>>,
    responses: mpsc::Receiver<Response>,
    requests: mpsc::Sender<Request>,
    queries: watch::Sender<Query>,
    lookups: mpsc::Sender<String>,
    shows_flows: watch::Sender<bool>,
}

async fn show(
    terminal: &mut DefaultTerminal,
    app: &mut App,
    source: Source,
    logins: Logins,
    options: &Options,
    clock: Clock,
) -> Result<(), Error> {
    let theme = Theme::new(options.color.is_on());
    let (mut inbox, _background) = start(app.query(), source.clone(), logins, options.interval, clock.clone())?;
    let mut tick = interval(TICK);
    tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
    while !app.is_finished() {
        let size = terminal.size()?;
        app.handle_resize(size.width, size.height);
        app.handle_tick(clock.mono());
        terminal.draw(|frame| view::draw(frame, app, theme))?;
        tokio::select! {
            event = inbox.events.recv() => match event {
                Some(event) => handle_event(app, &event),
                None => return Ok(()),
            },
            Some(result) = inbox.results.recv() => match result {
                Ok(update) => app.handle_update(update),
                Err(error) => app.handle_failure(source.refusal().unwrap_or_else(|| error.to_string())),
            },
            Some((ip, name)) = inbox.hosts.recv() => app.handle_host(ip, name),
            Some(batch) = inbox.advisories.recv() => app.handle_advisories(batch),
            Some(response) = inbox.responses.recv() => app.handle_response(response),
            _ = tick.tick() => {}
        }
        inbox.send_requests(app);
    }
    Ok(())
}

fn handle_event(app: &mut App, event: &Event) {
    if let Event::Key(key) = event
        && key.kind != KeyEventKind::Release
    {
        app.handle_key(*key);
    }
}

impl Inbox {
    /// Passes on what the state asks for: another query, a change or a preview, names of hosts.
    fn send_requests(&self, app: &mut App) {
        self.queries.send_if_modified(|query| std::mem::replace(query, app.query()) != app.query());
        self.shows_flows.send_if_modified(|shows| std::mem::replace(shows, app.shows_flows()) != app.shows_flows());
        if let Some(request) = app.poll_request() {
            // There is room: the request before has its response.
            let _ = self.requests.try_send(request);
        }
        for ip in app.take_lookups(self.lookups.capacity()) {
            // There is room: only this loop sends.
            let _ = self.lookups.try_send(ip);
        }
    }
}

fn start(
    query: Query,
    source: Source,
    logins: Logins,
    interval: Duration,
    clock: Clock,
) -> Result<(Inbox, Background), Error> {
    let (event_sender, events) = mpsc::channel(EVENTS_MAX);
    let (result_sender, results) = mpsc::channel(RESULTS_MAX);
    let (host_sender, hosts) = mpsc::channel(LOOKUPS_MAX);
    let (lookups, lookup_receiver) = mpsc::channel(LOOKUPS_MAX);
    let (queries, query_receiver) = watch::channel(query);
    let (advisory_sender, advisories) = mpsc::channel(RESULTS_MAX);
    let (response_sender, responses) = mpsc::channel(RESULTS_MAX);
    let (requests, request_receiver) = mpsc::channel(1);
    let is_done = Arc::new(AtomicBool::new(false));
    let reader_done = Arc::clone(&is_done);
    std::thread::Builder::new().name("keys".to_owned()).spawn(move || read_keys(&event_sender, &reader_done))?;
    let mut tasks = JoinSet::new();
    tasks.spawn(crate::advisories::watch(logins.clone(), advisory_sender));
    let shows_flows = watch::Sender::new(false);
    tasks.spawn(crate::flows::watch(logins.clone(), shows_flows.subscribe(), result_sender.clone()));
    tasks.spawn(crate::requests::serve(logins, request_receiver, response_sender));
    tasks.spawn(crate::findings::watch(source.clone(), result_sender.clone()));
    tasks.spawn(collect_hidden(source.clone(), clock.clone(), interval, queries.subscribe(), result_sender.clone()));
    tasks.spawn(collect(source, clock, interval, query_receiver, result_sender));
    tasks.spawn(dns::resolve(lookup_receiver, host_sender));
    Ok((
        Inbox { events, results, hosts, advisories, responses, requests, queries, lookups, shows_flows },
        Background { tasks, is_done },
    ))
}

/// Hands over what the terminal reports, until told to end or the terminal is gone.
fn read_keys(sender: &mpsc::Sender<Event>, is_done: &AtomicBool) {
    while !is_done.load(Ordering::Relaxed) {
        match event::poll(KEY_WAIT) {
            Ok(false) => {}
            Ok(true) => {
                let Ok(event) = event::read() else { return };
                if sender.blocking_send(event).is_err() {
                    return;
                }
            }
            Err(_) => return,
        }
    }
}
