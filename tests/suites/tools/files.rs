//! Files as people and Windows save them, values as people write them: every command reads them like clean ones, or names the cause.

use serde_json::{Value, json};

use crate::tools::run::jetstream::JetStream;
use crate::tools::run::run_at;

/// A text as several programs save it.
fn saved(text: &str) -> [Vec<u8>; 4] {
    let windows = text.replace('\n', "\r\n");
    [
        text.as_bytes().to_vec(),
        windows.clone().into_bytes(),
        format!("\u{feff}{windows}").into_bytes(),
        text.trim_end().as_bytes().to_vec(),
    ]
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Runs a command with each form of a file; `{}` in its words stands for the file.
fn with_each_form(text: &str, mut check: impl FnMut(&str)) {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("file");
    for form in saved(text) {
        std::fs::write(&file, form).expect("written");
        check(&file.to_string_lossy());
    }
}

/// What a command says of files that are not in UTF-8 or empty.
fn assert_rejected(js: &JetStream, words: &[&str], is_empty_wrong: bool) {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("file");
    let run = |content: &[u8]| {
        std::fs::write(&file, content).expect("written");
        let path = file.to_string_lossy().into_owned();
        js.run(&words.iter().map(|word| if *word == "{}" { &path } else { *word }).collect::<Vec<_>>())
    };
    let wide = run(&utf16("{\"name\": \"S\"}\n"));
    assert!(wide.status != 0 && wide.stderr.contains("save it as UTF-8"), "{words:?}: {wide:?}");
    if is_empty_wrong {
        let empty = run(b"");
        assert!(empty.status != 0 && empty.stderr.contains("empty"), "{words:?}: {empty:?}");
    }
}

#[test]
fn configurations_of_streams_and_consumers() {
    let js = JetStream::start();
    let settings = "{\"name\": \"S\", \"Subjects\": [\"s.>\"], \"storage\": \"File\", \"max_age\": \"24h\", \"max_bytes\": \"1.0 GiB\"}\n";
    let yaml = "name: S\nsubjects:\n  - s.>\t# all\nstorage: file\nmax_age: 1d\nmax_bytes: 1GB\n";
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    for text in [settings, yaml] {
        with_each_form(text, |file| {
            js.json(&["stream", "edit", "S", "--max-msgs", "5", "--max-age", "1h", "--yes"]);
            let config = js.json(&["stream", "edit", "S", "--config", file, "--yes"])["config"].clone();
            let read = (&config["subjects"], &config["max_msgs"], &config["max_age"], &config["max_bytes"]);
            assert_eq!(read, (&json!(["s.>"]), &json!(-1), &json!(86_400_000_000_000_i64), &json!(1_u64 << 30)));
        });
    }
    // What `info` prints is a configuration, too.
    let info = js.run(&["stream", "info", "S", "-o", "json"]).stdout;
    with_each_form(&info, |file| {
        assert_eq!(js.run(&["stream", "edit", "S", "--config", file, "--dry-run"]).status, 0, "nothing differs");
    });
    js.json(&["consumer", "add", "S", "c", "--filter", "s.a, s.b", "--sample", "25%"]);
    let info = js.run(&["consumer", "info", "S", "c", "-o", "json"]).stdout;
    with_each_form(&info, |file| {
        let copy = js.json(&["consumer", "add", "S", "c", "--config", file]);
        assert_eq!(copy["config"]["filter_subjects"], json!(["s.a", "s.b"]));
    });
    for words in [["stream", "edit", "S", "--config", "{}", "--yes"], ["consumer", "edit", "S", "c", "--config", "{}"]]
    {
        assert_rejected(&js, &words, true);
    }
    assert_eq!(
        js.json(&["stream", "info", "S"])["config"]["max_age"],
        json!(86_400_000_000_000_i64),
        "nothing was reset"
    );
}

#[test]
fn descriptions_of_an_account() {
    let js = JetStream::start();
    let text = "\
streams:
  - name: ORDERS\t# a tab before a comment
    subjects: [orders.>,
      returns.*]
    storage: File
    max_age: 24h
    max_bytes: 1GB
    description: >-
      Ann's
      orders
    metadata: &notes { team: 'Ann''s' }
    consumers:
      - name: work
        ack_policy: explicit
        ack_wait: 30s
        metadata: *notes
kv:
  - bucket: B
    ttl: 7 days
...
";
    with_each_form(text, |file| {
        assert_eq!(js.run(&["apply", "-f", file, "--yes"]).status, 0);
        assert_eq!(js.run(&["diff", "-f", file]).status, 0, "nothing differs");
    });
    let config = js.json(&["stream", "info", "ORDERS"])["config"].clone();
    assert_eq!(config["description"], "Ann's orders");
    assert_eq!((&config["subjects"], &config["max_bytes"]), (&json!(["orders.>", "returns.*"]), &json!(1_u64 << 30)));
    assert_rejected(&js, &["apply", "-f", "{}", "--yes"], true);
}

#[test]
fn exports_and_messages_of_the_api() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    js.json(&["kv", "add", "B"]);
    // The second line has the form of the API: base64 of "hi" and of the header A: b.
    let messages = "\
{\"subject\": \"s.a\", \"data\": \"aGk=\"}
{\"subject\":\"s.b\",\"seq\":7,\"hdrs\":\"TkFUUy8xLjANCkE6IGINCg0K\",\"data\":\"aGk=\",\"time\":\"2024-02-14T00:00:00Z\"}
";
    with_each_form(messages, |file| {
        js.json(&["stream", "purge", "S", "--yes"]);
        js.json(&["stream", "import", "S", file]);
        let stored: Vec<Value> = js
            .run(&["stream", "export", "S"])
            .stdout
            .lines()
            .map(|line| serde_json::from_str(line).expect("JSON"))
            .collect();
        assert_eq!((&stored[0]["data"], &stored[1]["data"]), (&json!("aGk="), &json!("hi")), "{stored:?}");
        assert_eq!(stored[1]["headers"], json!({ "A": ["b"] }));
    });
    with_each_form("{\"Key\": \"a\", \"value\": \"1\"}\n{\"key\": \"b\", \"value_base64\": \"aGk=\"}\n", |file| {
        js.json(&["kv", "purge", "B", "a", "--yes"]);
        js.json(&["kv", "import", "B", file, "--yes"]);
        assert_eq!(
            (js.run(&["kv", "get", "B", "a", "--raw"]).stdout, js.run(&["kv", "get", "B", "b", "--raw"]).stdout),
            ("1".into(), "hi".into())
        );
    });
    for (line, wanted) in
        [("{\"key\": \"a\", \"val\": \"2\"}", "unknown field \"val\""), ("{\"key\": \"a\"}", "no value")]
    {
        let wrong = js.run_with_input(&["kv", "import", "B", "--yes"], line.as_bytes());
        assert!(wrong.status != 0 && wrong.stderr.contains(wanted), "{wrong:?}");
    }
    assert_eq!(js.run(&["kv", "get", "B", "a", "--raw"]).stdout, "1", "nothing was stored");
    for words in [["stream", "import", "S", "{}", "--yes"], ["kv", "import", "B", "{}", "--yes"]] {
        assert_rejected(&js, &words, false);
    }
}

#[test]
fn values_on_the_command_line() {
    let js = JetStream::start();
    let limits = ["--max-msgs", "250,000", "--max-bytes", "1.0 GiB", "--max-age", "7d", "--max-msg-size", "unlimited"];
    let config =
        js.json(&[&["stream", "add", "S", "--subjects", "a.b, c.>,", "--storage", "File"][..], &limits].concat());
    let config = &config["config"];
    assert_eq!((&config["subjects"], &config["storage"]), (&json!(["a.b", "c.>"]), &json!("file")));
    assert_eq!((&config["max_msgs"], &config["max_bytes"]), (&json!(250_000), &json!(1_u64 << 30)));
    js.publish("a.b", "x", "1,000");
    let heard = js.run(&["sub", "nothing,", "a.b, c.d", "--stream", "S", "--all", "--count", "2", "--raw"]);
    assert_eq!(heard.stdout, "x\nx\n", "{heard:?}");
    let count = |words: &[&str]| js.run(&[&["stream", "export", "S"], words].concat()).stdout.lines().count();
    assert_eq!((count(&[]), count(&["--since", "2024-02-14"]), count(&["--since", "1h"])), (1_000, 1_000, 1_000));
    assert_eq!((count(&["--until", "2024-02-14 18:00"]), count(&["--from", "1,000"])), (0, 1));
    assert_eq!(count(&["--subject", "c.> a.b"]), 1_000);
    let unclear = js.run(&["stream", "export", "S", "--since", "01/02/2024"]);
    assert!(unclear.status == 2 && unclear.stderr.contains("write the year first"), "{unclear:?}");
    let config = js.json(&["consumer", "add", "S", "push", "--target", "out.x", "--validate"]);
    assert_eq!(config["deliver_subject"], "out.x");
}

#[test]
fn contexts() {
    let js = JetStream::start();
    let home = tempfile::tempdir().expect("a folder");
    let folder = home.path().join("nats/context");
    std::fs::create_dir_all(&folder).expect("a folder");
    let url = format!("nats://{}", js.server.address());
    let context = format!("{{\n  \"URL\": {url:?},\n  \"User\": \"a\",\n  \"password\": \"a\"\n}}\n");
    for (context, selected) in saved(&context).iter().zip(saved("typed\n")) {
        std::fs::write(folder.join("typed.json"), context).expect("written");
        std::fs::write(home.path().join("nats/context.txt"), selected).expect("written");
        let listed = run_at(home.path(), &["stream", "ls", "-o", "json"]);
        assert_eq!(listed.status, 0, "{listed:?}");
    }
    std::fs::write(folder.join("typed.json"), utf16(&context)).expect("written");
    let wide = run_at(home.path(), &["stream", "ls"]);
    assert!(wide.status != 0 && wide.stderr.contains("save it as UTF-8"), "{wide:?}");
}

#[test]
fn a_comma_in_a_number_of_a_configuration_is_named() {
    with_each_form("max_connections: 250,000\n", |path| {
        let checked = crate::tools::run::run(&["config", "check", path]);
        assert!(checked.status == 4 && checked.stdout.contains("a comma ends a value"), "{checked:?}");
    });
}
