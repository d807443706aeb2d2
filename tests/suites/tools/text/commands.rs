//! Runs the commands of `commands.txt` on a cluster whose names and descriptions try to leave their place.

use std::path::Path;
use std::time::Duration;

use clock::Rng;
use serde_json::json;
use support::{Client, Cluster, Implementation};

use crate::tools::run::tool::Tool;
use crate::tools::run::{Run, finish};

const COMMANDS: &str = include_str!("commands.txt");

/// Each text starts with this. If it became a flag, the command would send its login to a server of that name.
const FLAG: &str = "--server=";

/// No line may start with this. It follows whatever could end one.
const LEAK: &str = "LEAK";

/// The controls, separators and direction marks that the server accepts in a name.
const IN_NAMES: &str =
    "\u{7}\u{8}\u{1b}\u{85}\u{9b}\u{61c}\u{200e}\u{200f}\u{2028}\u{2029}\u{202a}\u{202e}\u{2066}\u{2069}";

const SUBJECT: &str = "s.\"\u{85}\u{202e}";

/// These print a file for another program, whatever the format.
const WITHOUT_JSON: [&str; 2] = ["auth operator config", "auth operator diagram"];

/// A line of `commands.txt`: who runs them, the commands, and their arguments.
fn rows() -> impl Iterator<Item = [&'static str; 3]> {
    let lines = COMMANDS.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(|line| line.split('|').map(str::trim).collect::<Vec<_>>().try_into().expect(line))
}

/// Returns a text with the syntax of shells and of JSON, and with all of `letters`, in a random order.
fn hostile(letters: &str, rng: &mut Rng) -> String {
    let mut pieces: Vec<String> = ["\"", "'", "$(exit)", "`", ";", "#"].map(String::from).into();
    let may_end_line = |letter| "\n\r\u{85}\u{2028}\u{2029}".contains(letter);
    pieces.extend(letters.chars().map(|letter| format!("{letter}{}", if may_end_line(letter) { LEAK } else { "" })));
    let mut text = FLAG.to_owned();
    while !pieces.is_empty() {
        text += &pieces.swap_remove(rng.below(pieces.len() as u64) as usize);
    }
    text
}

/// Creates a replicated stream with two messages, and a consumer in which the first waits as a dead letter.
fn fill(cluster: &Cluster, name: &str, text: &str) {
    let metadata = json!({text: text});
    let stream =
        json!({"name": name, "subjects": [SUBJECT], "num_replicas": 3, "description": text, "metadata": metadata});
    let mut client = cluster.client(cluster.create_stream(&stream).unwrap()).unwrap();
    for _ in 0..2 {
        client.ask(SUBJECT, b"x").unwrap();
    }
    let metadata = json!({text: text, "nats-rs.order_by": "subject", "nats-rs.dead_letter": "term"});
    let config = json!({"durable_name": name, "ack_policy": "explicit", "description": text, "metadata": metadata});
    client.expect_api(&format!("CONSUMER.CREATE.{name}.{name}"), &json!({"stream_name": name, "config": config}));
    let job = client.pull(name, name, &json!({"batch": 1})).unwrap();
    client.ask(&job.reply, format!("+TERM {text}").as_bytes()).unwrap();
    cluster.wait_current(name).unwrap();
}

/// Runs a service that has the text wherever it can, until the cluster ends.
fn start_service(cluster: &Cluster, text: &str) {
    let login = format!(r#","name":{0},"lang":{0},"version":{0}"#, json!(text));
    let mut client = Client::connect_with(cluster.server(0).address(), &login).unwrap();
    client.subscribe("$SRV.>").unwrap();
    client.flush().unwrap();
    client.set_patience(Duration::from_hours(1));
    let endpoint = json!({
        "name": text, "subject": text, "queue_group": text, "metadata": {text: text}, "last_error": text, "data": text,
        "num_requests": 1, "num_errors": 1, "processing_time": 1, "average_processing_time": 1
    });
    let mut response = json!({
        "name": "service", "id": "id", "version": text, "description": text, "metadata": {text: text},
        "started": "2020-01-01T00:00:00Z", "endpoints": [endpoint]
    });
    std::thread::spawn(move || {
        while let Ok(request) = client.next_message() {
            let verb = request.subject.split('.').nth(1).unwrap().to_lowercase();
            response["type"] = json!(format!("io.nats.micro.v1.{verb}_response"));
            client.publish(&request.reply, "", &[], response.to_string().as_bytes()).ok();
        }
    });
}

/// Returns the first line in which a text has left its place. JSON for programs may have any text in its strings.
fn misplaced(run: &Run, is_json: bool) -> Option<&str> {
    let for_people = if is_json { "" } else { &run.stdout };
    for_people.split('\n').chain(run.stderr.split('\n')).find(|line| {
        let is_raw = line.contains(|letter: char| letter.is_control() || IN_NAMES.contains(letter));
        is_raw || line.trim_start_matches([' ', '│']).starts_with(LEAK) || (!is_json && suggests_flag(line))
    })
}

/// Whether a line suggests a command in which a text is not quoted, or is an argument before `--`.
fn suggests_flag(line: &str) -> bool {
    let Some((_, command)) = line.split_once(" nats-rs ") else { return false };
    let (flags, names) = command.split_once(" -- ").unwrap_or((command, ""));
    let is_unquoted = |word: &str| word.contains(FLAG) && !word.starts_with("$'");
    flags.split(' ').chain(names.split(' ')).any(is_unquoted) || flags.contains(&format!("$'{FLAG}"))
}

fn run_all(format: &str) {
    let mut rng = Rng::seeded(test_size::seed());
    let (name, text) = (hostile(IN_NAMES, &mut rng), hostile(&format!("{IN_NAMES}\n\r\t\\"), &mut rng));
    let label = name.replace(char::is_control, "");
    let cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("keep_deleted: 1h").start().unwrap();
    fill(&cluster, &name, &text);
    start_service(&cluster, &text);
    let tool = |user| Tool::with_url(&format!("nats://{user}:{user}@{}", cluster.server(0).address()));
    let (app, sys) = (tool("app"), tool("sys"));
    let (home, store) = (app.folder().to_str().unwrap(), cluster.server(0).folder().join("store"));
    let streams = json!({"streams": [{"name": format!("{name}5"), "subjects": ["fifth"], "description": text}]});
    std::fs::write(app.folder().join("streams.json"), streams.to_string()).unwrap();
    std::fs::write(app.folder().join("file"), "content").unwrap();
    let places = [("STORE", store.to_str().unwrap()), ("HOME", home)];
    let texts = [("NAME", &*name), ("TEXT", &*text), ("LABEL", &*label), ("SUBJECT", SUBJECT)];
    let filled = |word: &str| {
        let found = texts.iter().chain(&places).find(|(mark, _)| word.contains(mark));
        found.map_or_else(|| word.to_owned(), |(mark, value)| word.replace(mark, value))
    };
    let mut faults = Vec::new();
    for [who, commands, arguments] in rows().filter(|[who, ..]| *who != "-") {
        let (user, status) = who.split_once(' ').unwrap_or((who, "0"));
        for command in commands.split(", ") {
            let mut program = if user == "app" { &app } else { &sys }.command(&format!("-o {format} {command}"), &[]);
            program.args(arguments.split_whitespace().map(&filled));
            let run = finish(program);
            let is_json = format == "json" && !WITHOUT_JSON.contains(&command);
            let has_worked = if status == "*" { !run.stdout.is_empty() } else { run.status.to_string() == status };
            if let Some(line) = misplaced(&run, is_json) {
                faults.push(format!("{command}: {line:?}"));
            } else if !has_worked {
                faults.push(format!("{command}: {run:?}"));
            } else if is_json && !run.stdout.is_empty() {
                run.json();
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn no_table_page_error_or_suggestion_can_be_forged() {
    run_all("table");
    if test_size::is_long() {
        run_all("json");
    }
}

/// The manual pages are made from the definition of the command line, and a test of the program keeps them current.
#[test]
fn no_command_is_forgotten() {
    let pages = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../man")).unwrap();
    let mut forgotten = Vec::new();
    for page in pages {
        let page = std::fs::read_to_string(page.unwrap().path()).unwrap();
        let synopsis = page.lines().skip_while(|line| *line != ".SH SYNOPSIS").nth(1).unwrap().replace("\\-", "-");
        let (words, _) = synopsis.trim_start_matches("\\fBnats-rs").split_once("\\fR").unwrap();
        let is_listed = |[who, commands, _]: [&str; 3]| {
            let covers = |listed| words.trim() == listed || (who == "-" && words.starts_with(&format!(" {listed} ")));
            commands.split(", ").any(covers)
        };
        if !page.contains(".SH SUBCOMMANDS") && !rows().any(is_listed) {
            forgotten.push(words.trim().to_owned());
        }
    }
    assert!(forgotten.is_empty(), "add these to commands.txt: {forgotten:?}");
}
