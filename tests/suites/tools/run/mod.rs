//! Running the program against a server of its own.

pub(crate) mod jetstream;
pub(crate) mod tool;

use std::io::Write;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, ExitStatus, Output, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use support::{Implementation, Launch, Server};

/// How long the program may take to end, or to do what a test waits for.
const PATIENCE: Duration = Duration::from_secs(120);

/// Two accounts with a user each; the system account belongs to `sys`.
pub(crate) const CONFIG: &str = r#"
http: "127.0.0.1:@HTTP_PORT@"
accounts {
  SYS { users: [{user: sys, password: sys}] }
  A { users: [{user: a, password: a}] }
}
system_account: SYS
"#;

/// Starts the reference server with [`CONFIG`] and more.
pub(crate) fn start(more: &str) -> Server {
    let launch = Launch::new(Implementation::NatsServer).config(format!("{CONFIG}\n{more}"));
    launch.start().expect("the server starts")
}

/// What a run of the program left behind.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) status: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Run {
    /// Accepts any output: the tests of stores print binary messages.
    fn of(output: &Output) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Self { status: shell_status(output.status), stdout: text(&output.stdout), stderr: text(&output.stderr) }
    }

    /// Standard output as one JSON document.
    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error} in {self:?}"))
    }

    /// The same; the run must have succeeded.
    #[track_caller]
    pub(crate) fn ok_json(&self) -> Value {
        self.succeeds();
        self.json()
    }

    /// Fails unless the status is this one and standard error holds the text.
    #[track_caller]
    pub(crate) fn fails(&self, status: i32, text: &str) {
        assert_eq!(self.status, status, "{self:?}");
        assert!(self.stderr.contains(text), "{text:?} is not in {self:?}");
    }

    /// Fails unless the run succeeded; returns standard output.
    #[track_caller]
    pub(crate) fn succeeds(&self) -> &str {
        assert_eq!(self.status, 0, "{self:?}");
        &self.stdout
    }
}

/// The status as shells have it: 128 more than the number of the signal that ended the program.
fn shell_status(status: ExitStatus) -> i32 {
    status.code().or_else(|| status.signal().map(|signal| 128 + signal)).expect("it has ended")
}

/// The program with a home of its own, without variables that steer it, and without a terminal.
pub(crate) fn program(home: &Path) -> Command {
    let mut command = Command::new(support::nats_rs());
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
    command.env("HOME", home).env("XDG_CONFIG_HOME", home).env("TERM", "dumb");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Runs a command to its end, and kills it if it takes too long.
fn output_of(command: &mut Command, input: Option<&[u8]>) -> Output {
    if input.is_some() {
        command.stdin(Stdio::piped());
    }
    let mut child = command.spawn().expect("the program starts");
    if let Some(input) = input {
        // A program that reads nothing closes its end.
        child.stdin.take().expect("a pipe").write_all(input).ok();
    }
    let id = Pid::from_child(&child);
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(child.wait_with_output()));
    let output = receiver.recv_timeout(PATIENCE).unwrap_or_else(|_| {
        kill_process(id, Signal::KILL).expect("it runs");
        receiver.recv().expect("a killed program ends")
    });
    output.expect("the program can be waited for")
}

/// Runs a command to its end, whatever it prints and however it ends.
pub(crate) fn finish(mut command: Command) -> Run {
    Run::of(&output_of(&mut command, None))
}

/// Runs a command that must print text, and must not end by a signal.
pub(crate) fn finish_cleanly(command: &mut Command, input: Option<&[u8]>) -> Run {
    let output = output_of(command, input);
    let is_text = [&output.stdout, &output.stderr].iter().all(|bytes| std::str::from_utf8(bytes).is_ok());
    assert!(is_text && output.status.code().is_some(), "{output:?}");
    Run::of(&output)
}

/// Runs the program to its end in this home.
pub(crate) fn run_at(home: &Path, words: &[&str]) -> Run {
    finish_cleanly(program(home).args(words), None)
}

/// Runs the program to its end.
pub(crate) fn run(words: &[&str]) -> Run {
    run_at(tempfile::tempdir().expect("a folder").path(), words)
}

/// Runs the program as a user of the server, given by its name.
pub(crate) fn run_as(user: &str, server: &Server, words: &[&str]) -> Run {
    let url = format!("nats://{}", server.address());
    let login = ["-s", &url, "--user", user, "--password", user];
    run(&[words, &login].concat())
}

/// Ends a test whose next steps rely on nats-server 2.`minor`, if `tests/suites/repeated/with_older_nats_server.py` runs it with an older release.
#[track_caller]
pub(crate) fn needs_release(minor: u32, reason: &str) {
    let program = Implementation::NatsServer.program().expect("tests/run installs it");
    let version = std::process::Command::new(program).arg("--version").output().expect("it runs").stdout;
    let found = String::from_utf8_lossy(&version).split('.').nth(1).and_then(|minor| minor.parse::<u32>().ok());
    assert!(found.expect("a version such as v2.15.1") >= minor, "this test needs nats-server 2.{minor}: {reason}");
}
