//! Signals of the operating system become commands for the hub.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use options::Options;
use server::HubCommand;
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::{SigId, flag, low_level};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, oneshot};

/// What SIGTERM does.
#[derive(Clone, Copy)]
pub(crate) enum Termination {
    Stop,
    LameDuck,
}

impl Termination {
    /// The systemd unit sets the variable, because it has one signal for all configurations. Lame duck mode only helps clients
    /// that have another server to move to. A reload cannot open or close these ports.
    pub(crate) fn of(options: &Options) -> Self {
        let is_wanted = std::env::var_os("NATS_RS_LAME_DUCK_ON_SIGTERM").is_some_and(|value| value == "1");
        let is_clustered = options.cluster.listen.port.is_some() || options.gateway.listen.port.is_some();
        if is_wanted && is_clustered { Self::LameDuck } else { Self::Stop }
    }

    fn command(self) -> HubCommand {
        match self {
            Self::Stop => HubCommand::StopUnlessLeaving,
            Self::LameDuck => HubCommand::LameDuck,
        }
    }
}

/// The signals that mean something.
struct Signals {
    interrupt: Signal,
    terminate: Signal,
    hang_up: Signal,
    reopen: Signal,
    lame_duck: Signal,
}

impl Signals {
    fn listen() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hang_up: signal(SignalKind::hangup())?,
            reopen: signal(SignalKind::user_defined1())?,
            lame_duck: signal(SignalKind::user_defined2())?,
        })
    }
}

/// Signals that come while the server starts, when nobody can follow them yet; a start takes as long as stores take to open.
///
/// Those that ask for the end get it at once. The others are remembered; without this they would end the process, too.
pub(crate) struct EarlySignals {
    is_starting: Arc<AtomicBool>,
    hang_up: Arc<AtomicBool>,
    reopen: Arc<AtomicBool>,
    lame_duck: Arc<AtomicBool>,
    actions: Vec<SigId>,
}

impl EarlySignals {
    /// Catches signals from now on.
    pub(crate) fn catch() -> Self {
        let flag = || Arc::new(AtomicBool::new(false));
        let mut caught = Self {
            is_starting: Arc::new(AtomicBool::new(true)),
            hang_up: flag(),
            reopen: flag(),
            lame_duck: flag(),
            actions: Vec::new(),
        };
        if let Err(error) = caught.register() {
            tracing::error!("Can't catch signals: {error}");
        }
        caught
    }

    fn register(&mut self) -> io::Result<()> {
        // SIGQUIT ends any other process by default, but process 1 of a container gets only signals that it handles. This handler
        // stays after the start.
        if rustix::process::getpid().is_init() {
            flag::register_conditional_shutdown(SIGQUIT, 128 + SIGQUIT, Arc::new(AtomicBool::new(true)))?;
        }
        for signal in [SIGINT, SIGTERM] {
            self.actions.push(flag::register_conditional_shutdown(signal, 0, Arc::clone(&self.is_starting))?);
        }
        for (signal, came) in [(SIGHUP, &self.hang_up), (SIGUSR1, &self.reopen), (SIGUSR2, &self.lame_duck)] {
            self.actions.push(flag::register(signal, Arc::clone(came))?);
        }
        Ok(())
    }

    /// Reopens the log if that was requested, and returns the commands for the other signals.
    fn commands(&self) -> Vec<HubCommand> {
        let came = |signal: &AtomicBool| signal.load(Ordering::Relaxed);
        if came(&self.reopen) {
            reopen_log();
        }
        let reload = came(&self.hang_up).then(|| trapped("hangup", reload()));
        let leave = came(&self.lame_duck).then(|| trapped("user defined signal 2", HubCommand::LameDuck));
        [reload, leave].into_iter().flatten().collect()
    }
}

impl Drop for EarlySignals {
    fn drop(&mut self) {
        self.is_starting.store(false, Ordering::Relaxed);
        for action in self.actions.drain(..) {
            low_level::unregister(action);
        }
    }
}

/// Listens from now on, and passes signals on until the hub is gone.
///
/// Called before the server says that it is ready: whoever waits for that may signal at once.
pub(crate) fn listen(commands: mpsc::Sender<HubCommand>, early: EarlySignals, termination: Termination) {
    match Signals::listen() {
        Ok(signals) => {
            let first = early.commands();
            drop(early);
            threads::tasks::spawn_local("signals", pass_on(signals, termination, first, commands));
        }
        Err(error) => tracing::error!("Can't listen for signals: {error}"),
    }
}

async fn pass_on(
    mut signals: Signals,
    termination: Termination,
    first: Vec<HubCommand>,
    commands: mpsc::Sender<HubCommand>,
) {
    for command in first {
        if commands.send(command).await.is_err() {
            return;
        }
    }
    loop {
        let command = tokio::select! {
            _ = signals.interrupt.recv() => trapped("interrupt", HubCommand::Stop),
            _ = signals.terminate.recv() => trapped("terminated", termination.command()),
            _ = signals.hang_up.recv() => trapped("hangup", reload()),
            _ = signals.reopen.recv() => {
                reopen_log();
                continue;
            }
            _ = signals.lame_duck.recv() => trapped("user defined signal 2", HubCommand::LameDuck),
        };
        if commands.send(command).await.is_err() {
            return;
        }
    }
}

fn trapped(name: &str, command: HubCommand) -> HubCommand {
    tracing::info!("Trapped \"{name}\" signal");
    command
}

fn reopen_log() {
    tracing::info!("Trapped \"user defined signal 1\" signal");
    crate::log::reopen();
}

/// The outcome of a reload goes to the log.
fn reload() -> HubCommand {
    let (answer, outcome) = oneshot::channel();
    threads::tasks::spawn_local("reload outcome", async move {
        if let Ok(Err(error)) = outcome.await {
            tracing::error!("Failed to reload server configuration: {error}");
        }
    });
    HubCommand::Reload(answer)
}
