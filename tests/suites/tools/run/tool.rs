//! The program with a home that lasts for several runs, and runs in the background.

use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, mpsc};

use support::{Implementation, Launch, Process, Server, wait_until};
use tempfile::TempDir;

use super::{PATIENCE, Run, finish, output_of, program, shell_status};

/// The program, with an empty home and one server to talk to.
pub(crate) struct Tool {
    home: TempDir,
    url: String,
}

/// A run in the background; killed when dropped.
pub(crate) struct Running {
    child: Child,
    stderr: Arc<Mutex<String>>,
    stderr_reader: Option<std::thread::JoinHandle<()>>,
}

/// Starts nats-server with a configuration.
pub(crate) fn go_server(config: &str) -> Server {
    Launch::new(Implementation::NatsServer).config(config).start().expect("nats-server starts")
}

impl Tool {
    /// For a server.
    pub(crate) fn of(server: &Server) -> Self {
        Self::with_url(&server.address().to_string())
    }

    /// For an address.
    pub(crate) fn with_url(url: &str) -> Self {
        Self { home: TempDir::new().expect("a temporary folder"), url: url.to_owned() }
    }

    /// A folder that is removed afterwards.
    pub(crate) fn folder(&self) -> &Path {
        self.home.path()
    }

    /// The program with arguments; words are separated by blanks, `{}` stands for the next of `rest`.
    pub(crate) fn command(&self, line: &str, rest: &[&str]) -> Command {
        let mut rest = rest.iter();
        let mut command = program(self.folder());
        for word in line.split_whitespace() {
            match word {
                "{}" => command.arg(rest.next().expect("as many values as marks")),
                word => command.arg(word),
            };
        }
        // The tests of contexts and colours start without these two.
        command.env_remove("XDG_CONFIG_HOME").env_remove("TERM").env("NATS_URL", &self.url);
        command
    }

    /// Runs to the end.
    pub(crate) fn run(&self, line: &str, rest: &[&str]) -> Run {
        finish(self.command(line, rest))
    }

    /// Runs to the end with text on standard input.
    pub(crate) fn run_with_input(&self, line: &str, rest: &[&str], input: &str) -> Run {
        Run::of(&output_of(&mut self.command(line, rest), Some(input.as_bytes())))
    }

    /// Runs in the background.
    pub(crate) fn start(&self, line: &str, rest: &[&str]) -> Running {
        Running::start(&mut self.command(line, rest))
    }

    /// The same, for [`Running::write_input`].
    pub(crate) fn start_with_input(&self, line: &str) -> Running {
        Running::start(self.command(line, &[]).stdin(Stdio::piped()))
    }
}

impl Running {
    fn start(command: &mut Command) -> Self {
        let mut child = command.spawn().expect("the program starts");
        let pipe = child.stderr.take().expect("it is piped");
        let stderr = Arc::new(Mutex::new(String::new()));
        let sink = Arc::clone(&stderr);
        let stderr_reader = std::thread::spawn(move || {
            for line in BufReader::new(pipe).lines().map_while(Result::ok) {
                let mut text = sink.lock().expect("no thread panics with it");
                text.push_str(&line);
                text.push('\n');
            }
        });
        Self { child, stderr, stderr_reader: Some(stderr_reader) }
    }

    pub(crate) fn write_input(&mut self, text: &str) {
        self.child.stdin.as_mut().expect("it is piped").write_all(text.as_bytes()).expect("the program reads");
    }

    /// What the system says about it.
    pub(crate) fn process(&self) -> Process {
        Process::new(self.child.id())
    }

    /// Waits until standard error holds a text.
    #[track_caller]
    pub(crate) fn wait_for(&self, text: &str) {
        let seen = || Ok(self.stderr.lock().expect("no thread panics with it").contains(text).then_some(()));
        assert!(wait_until(text, PATIENCE, seen).is_ok(), "the program does not print {text:?}, but:\n{}", self.said());
    }

    /// Standard error so far.
    pub(crate) fn said(&self) -> String {
        self.stderr.lock().expect("no thread panics with it").clone()
    }

    /// Reads one line of standard output.
    pub(crate) fn read_line(&mut self) -> String {
        let pipe = self.child.stdout.as_mut().expect("it is piped");
        let mut line = Vec::new();
        // Byte by byte, so that nothing behind the line is taken.
        let mut byte = [0];
        while pipe.read(&mut byte).expect("the pipe works") == 1 && byte != *b"\n" {
            line.extend(byte);
        }
        String::from_utf8_lossy(&line).into_owned()
    }

    /// Sends a signal by its name, as `INT`.
    pub(crate) fn signal(&self, name: &str) {
        let status = Command::new("kill").arg(format!("-{name}")).arg(self.child.id().to_string()).status();
        assert!(status.expect("kill is there").success());
    }

    /// Ends its input, and waits for the end.
    pub(crate) fn finish(mut self) -> Run {
        drop(self.child.stdin.take());
        let mut pipe = self.child.stdout.take().expect("it is piped");
        let (sender, receiver) = mpsc::channel();
        std::thread::spawn(move || {
            let mut stdout = String::new();
            pipe.read_to_string(&mut stdout).expect("text");
            sender.send(stdout)
        });
        let stdout = receiver.recv_timeout(PATIENCE).unwrap_or_else(|_| {
            self.child.kill().expect("it runs");
            receiver.recv().expect("a killed program closes its output")
        });
        let status = shell_status(self.child.wait().expect("the program ends"));
        if let Some(reader) = self.stderr_reader.take() {
            reader.join().expect("the reader ends with the program");
        }
        let stderr = self.stderr.lock().expect("no thread panics with it").clone();
        Run { status, stdout, stderr }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // It may have ended by itself.
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
