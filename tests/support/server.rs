//! A running server: its address, directory, log and end.

use std::ffi::OsString;
use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};
use tempfile::TempDir;

use crate::launch::{Prepared, Readiness};
use crate::operator_mode::{bytes_with_names, with_keys, with_names};
use crate::{Error, HttpResponse, Implementation, Peer, Process, Result, http_get, server_logs, wait_until};

/// Time between two attempts to reach a server that starts.
const READY_INTERVAL: Duration = Duration::from_millis(5);
/// What a server logs when it accepts clients.
const READY: &str = "Server is ready";
/// How much of the log an error shows, in bytes.
const LOG_TAIL_BYTES: usize = 4096;

/// A server process. Dropping it kills the process (by its id) and deletes its folder.
pub struct Server {
    implementation: Implementation,
    child: Child,
    program: PathBuf,
    arguments: Vec<OsString>,
    environment: Vec<(OsString, OsString)>,
    folder: TempDir,
    config: PathBuf,
    port: u16,
    http_port: u16,
    ready_patience: Duration,
    readiness: Readiness,
    /// How often the log says that the server is ready, once the current process is.
    starts: usize,
}

impl Server {
    /// Starts the process and waits until it is ready.
    pub(crate) fn spawn(
        implementation: Implementation,
        program: &Path,
        prepared: Prepared,
        ready_patience: Duration,
        readiness: Readiness,
    ) -> Result<Self> {
        let child = start_process(
            program,
            &prepared.arguments,
            &prepared.environment,
            &log_path(prepared.folder.path(), implementation),
        )?;
        let mut server = Self {
            implementation,
            child,
            program: program.into(),
            arguments: prepared.arguments,
            environment: prepared.environment,
            folder: prepared.folder,
            config: prepared.config,
            port: prepared.port,
            http_port: prepared.http_port,
            ready_patience,
            readiness,
            starts: 1,
        };
        server.wait_ready()?;
        Ok(server)
    }

    /// Returns which server this is.
    pub fn implementation(&self) -> Implementation {
        self.implementation
    }

    /// Returns the process, for its CPU time and memory.
    pub fn process(&self) -> Process {
        Process::new(self.child.id())
    }

    /// Returns the address of the client port.
    pub fn address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.port).into()
    }

    /// Returns the port that `@HTTP_PORT@` stood for.
    pub fn http_port(&self) -> u16 {
        self.http_port
    }

    /// Returns the server's temporary folder.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the path of the configuration file.
    pub fn config_path(&self) -> &Path {
        &self.config
    }

    /// Opens a connection without sending or reading anything.
    ///
    /// # Errors
    /// [`Error::Io`] when the server doesn't accept it.
    pub fn open(&self) -> Result<Peer> {
        Peer::open(self.address())
    }

    /// Opens a connection, reads INFO, sends a CONNECT without credentials and waits for the PONG.
    pub fn connect(&self) -> Result<Peer> {
        let mut peer = self.open()?;
        peer.handshake("{\"verbose\":false,\"pedantic\":false,\"headers\":true,\"no_responders\":true}")?;
        Ok(peer)
    }

    /// Gets a path of the monitoring port, `/varz` for example. The configuration must name `@HTTP_PORT@`.
    pub fn monitor(&self, path: &str) -> Result<HttpResponse> {
        let response = http_get((Ipv4Addr::LOCALHOST, self.http_port).into(), &with_keys(path))?;
        Ok(HttpResponse { body: bytes_with_names(response.body), ..response })
    }

    /// Reads everything that the server has written to its standard output and error so far.
    pub fn log(&self) -> String {
        with_names(&read_log(&log_path(self.folder(), self.implementation)))
    }

    /// Waits until a line of the log contains `text`.
    ///
    /// # Errors
    /// [`Error::Deadline`] after 30 s.
    pub fn wait_for_log(&self, text: &str) -> Result<()> {
        let what = format!("\"{text}\" in the log");
        wait_until(&what, Duration::from_secs(30), || Ok(self.log().contains(text).then_some(())))
    }

    /// Sends a signal to the process.
    ///
    /// # Errors
    /// [`Error::Io`] when the process is gone.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        let id = Pid::from_child(&self.child);
        kill_process(id, signal).map_err(|errno| Error::io(format!("signalling the server: {signal:?}"))(errno.into()))
    }

    /// Pauses the process (SIGSTOP), and waits until it stands still. Its threads work on until one of them handles the signal.
    ///
    /// # Errors
    /// [`Error::Io`] when the process is gone, [`Error::Deadline`] after 30 s.
    pub fn pause(&self) -> Result<()> {
        self.signal(Signal::STOP)?;
        let id = Pid::from_child(&self.child);
        let options = WaitIdOptions::STOPPED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        wait_until("the server's pause", Duration::from_secs(30), || {
            let status = waitid(WaitId::Pid(id), options);
            Ok(status.map_err(|errno| Error::io("waiting for the server")(errno.into()))?.map(drop))
        })
    }

    /// Waits for the end of the process.
    ///
    /// # Errors
    /// [`Error::Deadline`] when it still runs after `patience`.
    pub fn wait_exit(&mut self, patience: Duration) -> Result<ExitStatus> {
        let child = &mut self.child;
        wait_until("the server's end", patience, || child.try_wait().map_err(Error::io("waiting for the server")))
    }

    /// Asks the server to stop (SIGTERM) and waits for its end, at most 30 s.
    ///
    /// # Errors
    /// [`Error::Deadline`] when it doesn't stop.
    pub fn stop(&mut self) -> Result<ExitStatus> {
        self.signal(Signal::TERM)?;
        self.wait_exit(Duration::from_secs(30))
    }

    /// Kills the server (SIGKILL) and waits for its end.
    ///
    /// # Errors
    /// [`Error::Io`] when the system refuses.
    pub fn kill(&mut self) -> Result<()> {
        self.child.kill().map_err(Error::io("killing the server"))?;
        self.child.wait().map_err(Error::io("waiting for the killed server")).map(drop)
    }

    /// Lets the next start run another program, such as another release.
    pub fn set_program(&mut self, program: &Path) {
        program.clone_into(&mut self.program);
    }

    /// Sets an environment variable for the next start.
    pub fn set_environment(&mut self, name: &str, value: &str) {
        self.environment.push((name.into(), value.into()));
    }

    /// Starts a stopped server again: same folder, configuration, ports and arguments; the log is appended to.
    pub fn restart(&mut self) -> Result<()> {
        let log = log_path(self.folder(), self.implementation);
        // A start may have failed before it was ready.
        self.starts = read_log(&log).matches(READY).count() + 1;
        self.child = start_process(&self.program, &self.arguments, &self.environment, &log)?;
        self.wait_ready()
    }

    /// Waits until a connection gets its PONG, or only until the server listens, if nothing more was asked for. A refusal for
    /// want of credentials or of TLS also shows that the server is up.
    fn wait_ready(&mut self) -> Result<()> {
        let start = Instant::now();
        while start.elapsed() < self.ready_patience {
            if let Some(status) = self.child.try_wait().map_err(Error::io("watching the server"))? {
                return Err(self.exited(status));
            }
            if self.is_ready() {
                return Ok(());
            }
            thread::sleep(READY_INTERVAL);
        }
        Err(Error::Deadline {
            what: format!("{} getting ready", self.implementation),
            patience: self.ready_patience,
            seen: format!("; its log ends with:\n{}", log_tail(&self.log())),
        })
    }

    /// Another process may have taken the port first; its answers are not this server's.
    fn is_ready(&self) -> bool {
        if self.readiness == Readiness::Logs {
            return self.log().matches(READY).count() >= self.starts;
        }
        if !self.process().listens_on(self.port) {
            return false;
        }
        // No connection to see whether it is accepted: the server would count it, perhaps until after the test has begun.
        if self.readiness == Readiness::Listens {
            return true;
        }
        let attempt = || -> Result<bool> {
            let mut peer = self.open()?;
            peer.set_patience(Duration::from_secs(1));
            if peer.info()?.get("tls_required").is_some_and(|required| required == true) {
                return Ok(true);
            }
            peer.send("CONNECT {\"verbose\":false}\r\nPING\r\n")?;
            let line = peer.read_line()?;
            Ok(line == "PONG" || line.starts_with("-ERR "))
        };
        attempt().unwrap_or(false)
    }

    fn exited(&self, status: ExitStatus) -> Error {
        Error::Exited {
            implementation: self.implementation,
            status: status.to_string(),
            log: log_path(self.folder(), self.implementation),
            tail: log_tail(&self.log()),
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended already; then there is nothing left to kill.
        drop(self.child.kill());
        drop(self.child.wait());
        server_logs::add(self.implementation, &log_path(self.folder(), self.implementation));
    }
}

fn start_process(
    program: &Path,
    arguments: &[OsString],
    environment: &[(OsString, OsString)],
    log: &Path,
) -> Result<Child> {
    let output = File::options().create(true).append(true).open(log).map_err(Error::io("opening the server's log"))?;
    let errors = output.try_clone().map_err(Error::io("opening the server's log"))?;
    // nats-server 2.10.26 starts the goroutine that sends Raft's messages before it stores the system account. If another thread
    // runs that goroutine at once, the server never sends any.
    let has_start_race = program.iter().any(|part| part == "2.10.26");
    Command::new(program)
        .args(arguments)
        .envs(has_start_race.then_some(("GOMAXPROCS", "1")))
        .envs(environment.iter().map(|(name, value)| (name, value)))
        .stdin(Stdio::null())
        .stdout(output)
        .stderr(errors)
        .spawn()
        .map_err(Error::io(format!("starting {}", program.display())))
}

fn log_path(folder: &Path, implementation: Implementation) -> PathBuf {
    folder.join(format!("{implementation}.out"))
}

fn read_log(path: &Path) -> String {
    fs::read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

fn log_tail(log: &str) -> String {
    let start = log.len().saturating_sub(LOG_TAIL_BYTES);
    let start = (start..log.len()).find(|&index| log.is_char_boundary(index)).unwrap_or(0);
    log.get(start..).unwrap_or_default().to_owned()
}
