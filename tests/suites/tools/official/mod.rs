//! The program called through a link named `nats`: it behaves as the official tool.

mod shapes;

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use shapes::Catalogue;
use support::{Implementation, Launch, Server};
use tempfile::TempDir;

use crate::tools::run::{Run, finish_cleanly};

/// The program behind a link, with a home of its own and a server with JetStream.
struct Nats {
    server: Server,
    home: TempDir,
    link: PathBuf,
}

/// A run in the background, which ends with the test.
struct Background(Child);

impl Drop for Background {
    fn drop(&mut self) {
        // It may have ended by itself.
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

impl Nats {
    fn start() -> Self {
        let home = TempDir::new().expect("a folder");
        let config = format!(
            r#"server_name: n1
            jetstream {{ store_dir: {:?}, max_file_store: 1G }}
            accounts {{
              SYS {{ users: [{{user: sys, password: sys}}] }}
              A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}
            }}
            system_account: SYS"#,
            home.path().join("store")
        );
        let server = Launch::new(Implementation::NatsServer).config(config).start().expect("the server starts");
        let link = home.path().join("nats");
        std::os::unix::fs::symlink(support::nats_rs(), &link).expect("linked");
        Self { server, home, link }
    }

    /// The words of a line, as the user that a command needs.
    fn command(&self, line: &str) -> Command {
        let is_about_servers = ["server", "events", "audit", "wait"].iter().any(|noun| line.starts_with(noun));
        let user = if is_about_servers { "sys" } else { "a" };
        let mut command = Command::new(&self.link);
        command.args(line.split(' ')).env_clear().env("HOME", self.home.path()).stdin(Stdio::null());
        command.env("NATS_URL", format!("nats://{user}:{user}@{}", self.server.address()));
        command.current_dir(self.home.path());
        command
    }

    fn run(&self, line: &str) -> Run {
        finish_cleanly(self.command(line).stdout(Stdio::piped()).stderr(Stdio::piped()), None)
    }

    #[track_caller]
    fn succeed(&self, line: &str) -> String {
        let run = self.run(line);
        assert_eq!(run.status, 0, "{line}: {run:?}");
        run.stdout
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        let text = self.succeed(line);
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{line}: {error} in {text}"))
    }

    /// Starts a command that says on standard error when it is ready.
    fn start_in_background(&self, line: &str) -> Background {
        let mut child = self.command(line).stderr(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
        let mut said = String::new();
        BufReader::new(child.stderr.as_mut().expect("piped")).read_line(&mut said).expect("it is ready");
        Background(child)
    }
}

/// Every command of the catalogue with a line that calls it, in an order in which all of them work.
const LINES: [(&str, &str); 32] = [
    ("stream add", "stream add T --subjects t.> --defaults --json"),
    ("stream edit", "stream edit T --description text -f --json"),
    ("stream copy", "stream copy T U --subjects u --json"),
    ("stream purge", "stream purge T -f --json"),
    ("stream info", "stream info S --json"),
    ("stream state", "stream state S --json"),
    ("stream ls", "stream ls --json"),
    ("stream subjects", "stream subjects S --json"),
    ("stream gaps", "stream gaps S --json"),
    ("stream get", "stream get S 1 --json"),
    ("consumer ls", "consumer ls S --json"),
    ("consumer info", "consumer info S C --json"),
    ("consumer state", "consumer state S C --json"),
    ("counter list", "counter list count.> --json"),
    ("context ls", "context ls --json"),
    ("context info", "context info x --json"),
    ("rtt", "rtt 1 --json"),
    ("schema search", "schema search stream --json"),
    ("schema validate", "schema validate io.nats.jetstream.api.v1.stream_configuration wrong.json --json"),
    ("service list", "service list --json"),
    ("service info", "service info calc --json"),
    ("service stats", "service stats calc --json"),
    ("server account info", "server account info A --json"),
    ("server check connection", "server check connection --format json"),
    ("server list", "server list --json"),
    ("server report accounts", "server report accounts --json"),
    ("server report connections", "server report connections --json"),
    ("server report cpu", "server report cpu --json"),
    ("server report downgrade", "server report downgrade 0 --json"),
    ("server report mem", "server report mem --json"),
    ("audit checks", "audit checks --json"),
    ("audit analyze", "audit analyze archive.zip --json"),
];

#[test]
fn json_has_the_keys_of_the_official_tool() {
    let catalogue = Catalogue::read();
    let missing: Vec<_> = catalogue.commands.keys().filter(|name| LINES.iter().all(|line| line.0 != **name)).collect();
    assert!(missing.is_empty(), "no line for {missing:?}");
    let nats = Nats::start();
    nats.succeed("stream add S --subjects s.> --defaults");
    nats.succeed("stream add N --subjects count.> --allow-counter --defaults");
    nats.succeed("counter incr count.a 2");
    nats.succeed("consumer add S C --pull --defaults");
    nats.succeed("pub -J s.a text -H name:value --count 3 -q");
    nats.succeed("stream rmm S 2 -f");
    nats.succeed("context add x --server nats://u:p@nowhere --description text");
    std::fs::write(nats.home.path().join("wrong.json"), r#"{"nam": 1}"#).expect("written");
    nats.succeed("audit gather --no-server-profiles --output archive.zip");
    let _service = nats.start_in_background("service serve calc");
    let mut problems = Vec::new();
    for (name, line) in LINES {
        let text = nats.succeed(line);
        let start = text.find(['{', '[']).unwrap_or_else(|| panic!("{line} prints no JSON: {text}"));
        // Scripts cut off the first two lines of these.
        let lines = if ["stream add", "stream purge"].contains(&name) { 2 } else { 0 };
        assert_eq!(text[..start].lines().count(), lines, "{line}: {text}");
        let value: Value = serde_json::from_str(&text[start..]).unwrap_or_else(|error| panic!("{line}: {error}"));
        assert!(value.as_array().is_none_or(|items| !items.is_empty()), "{line} shows nothing that has keys");
        problems.extend(catalogue.problems(name, &value));
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn scripts_are_asked_and_answered_as_there() {
    let nats = Nats::start();
    nats.succeed("stream add S --subjects s.> --defaults");
    nats.succeed("pub -J s.a text");
    // Without a terminal no question is possible; --force is needed where the official tool needs it, and only there.
    assert_eq!(nats.run("stream purge S").status, 1);
    assert_eq!(nats.run("stream rm S").status, 1);
    assert!(nats.run("server request kick 1000000 n1").stderr.contains("no such client"));
    // Results that it does not print would be taken for others.
    for line in ["stream rmm S 1 -f", "stream rm S -f"] {
        assert_eq!(nats.succeed(line), "", "{line}");
    }
    assert_eq!(nats.json("stream ls --json"), json!(null));
    assert_eq!(nats.succeed("stream ls -n"), "");
    // Failures end with 1, and these are none.
    let missing = nats.run("stream info NONE");
    assert_eq!((missing.status, missing.stderr.starts_with("nats: error: ")), (1, true), "{missing:?}");
    assert_eq!(nats.run("stream --nonsense").status, 1);
    assert_eq!(nats.run("req nobody text").status, 0);
    assert_eq!(nats.run("server check stream --stream NONE").status, 2);
    assert_eq!(nats.succeed("--version"), "0.4.0\n");
    // Here `--output` is a file, whatever it is called, and flags may come before the verb.
    nats.succeed("stream add F --subjects f --defaults --output json");
    assert!(nats.home.path().join("json").exists());
    nats.succeed("stream add F --config json");
    nats.succeed("bench js --msgs 10 --no-progress --stream F pub sync f");
    nats.succeed("bench js --msgs 10 --no-progress --stream F fetch");
}

#[test]
fn events_are_documents_line_by_line() {
    let nats = Nats::start();
    let events = nats.command("events --json").stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let mut events = Background(events.expect("it starts"));
    nats.succeed("wait responder $SYS.ACCOUNT.A.CONNECT");
    nats.succeed("pub a text");
    let mut line = String::new();
    BufReader::new(events.0.stdout.take().expect("piped")).read_line(&mut line).expect("an event");
    let event: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error} in {line:?}"));
    // Those who waited may leave only now.
    let kind = event["type"].as_str().expect("a type");
    assert!(kind.starts_with("io.nats.server.advisory.v1.client_"), "{event}");
}
