//! Changes of configurations: shown before they are confirmed, and rejected by a dry run if the server would reject them.

use serde_json::json;

use crate::tools::run::Run;
use crate::tools::run::jetstream::JetStream;

/// What a run says went wrong, without hints.
fn failure(run: &Run) -> Option<String> {
    let text = run.stderr.lines().find_map(|line| line.strip_prefix("error: "));
    assert_eq!(text.is_some(), ![0, 4].contains(&run.status), "{run:?}");
    text.map(str::to_owned)
}

/// Runs each change dry and then for real: both have to end in the same way.
fn compare(js: &JetStream, changes: &[(&str, bool)]) {
    for (change, is_accepted) in changes {
        let words: Vec<&str> = change.split(' ').collect();
        let dry = failure(&js.run(&[&words[..], &["--dry-run"]].concat()));
        let run = js.run(&[&words[..], &["--yes"]].concat());
        let real = failure(&run);
        assert_eq!(dry, real, "{change}");
        assert_eq!(real.is_none(), *is_accepted, "{change}: {run:?}");
    }
}

fn check_dry_runs(js: &JetStream) {
    js.json(&["stream", "add", "S", "--subjects", "s.>", "--deny-purge"]);
    js.json(&["stream", "add", "T", "--subjects", "t"]);
    js.json(&["stream", "add", "W", "--subjects", "w.>", "--retention", "work"]);
    js.json(&["kv", "add", "B"]);
    js.json(&["object", "add", "O"]);
    js.json(&["consumer", "add", "S", "C", "--max-pending", "50"]);
    js.json(&["consumer", "add", "W", "A", "--filter", "w.a"]);
    js.json(&["consumer", "add", "W", "B", "--filter", "w.b"]);
    compare(
        js,
        &[
            ("stream edit S --storage memory", false),
            ("stream edit S --retention work", false),
            ("stream edit S --no-deny-purge", false),
            ("stream edit S --subjects s.>,t", false),
            ("stream edit S --mirror T", false),
            ("stream edit S --max-age 50ms", false),
            ("stream edit S --limit-consumer-max-pending 10", false),
            ("stream edit S --limit-consumer-max-pending 60", true),
            ("stream edit S --max-age 1h --description d", true),
            ("stream purge S", false),
            ("stream purge T", true),
            ("stream rmm T 9", false),
            ("stream cluster step-down S", false),
            ("kv edit B --history 5", true),
            ("object edit O --max-bucket-size 1GB", true),
            ("consumer edit S C --ack none", false),
            ("consumer edit S C --target d", false),
            ("consumer edit S C --filter a.b", true),
            ("consumer edit S NONE --filter a", false),
            ("consumer edit W B --filter w.a", false),
            ("consumer edit W B --filter w.c", true),
            ("consumer cluster step-down S C", false),
            ("consumer rm S NONE", false),
            ("stream seal T", true),
            ("stream edit T --max-msgs 5", true),
        ],
    );
}

#[test]
fn a_dry_run_ends_as_the_change_does() {
    let js = JetStream::start();
    check_dry_runs(&js);
    js.json(&["consumer", "add", "S", "NEW", "--deliver", "new", "--overflow-groups", "jobs"]);
    compare(
        &js,
        &[
            ("consumer reset S NEW --sequence 1", false),
            ("consumer reset S C --sequence 1", true),
            ("consumer reset S NONE", false),
            ("consumer pause S NONE 1h", false),
            ("consumer pause S C 1h", true),
            ("consumer resume S C", true),
            ("consumer unpin S NEW others", false),
        ],
    );
}

/// A single nats-server 2.12 accepts such updates.
#[test]
fn the_newest_server_and_a_dry_run_reject_more_replicas_without_a_cluster() {
    let js = JetStream::start();
    for (noun, more) in [("stream", &["--subjects", "w"][..]), ("kv", &[]), ("object", &[])] {
        js.json(&[&[noun, "add", "W"], more].concat());
        compare(&js, &[(&format!("{noun} edit W --replicas 3"), false)]);
    }
}

#[test]
#[ignore = "long run: a variant of a_dry_run_ends_as_the_change_does"]
fn a_dry_run_follows_older_releases() {
    for release in ["2.10.26", "2.12.8"] {
        check_dry_runs(&JetStream::start_release(release));
    }
}

#[test]
fn a_file_is_checked_as_a_whole() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    js.json(&["consumer", "add", "S", "C"]);
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("state.yaml").to_string_lossy().into_owned();
    let describe = |storage: &str, subject: &str, ack: &str| {
        let text = format!(
            "streams:\n  - name: S\n    storage: {storage}\n    consumers:\n      - name: C\n        ack_policy: {ack}\n  - name: N\n    subjects: [{subject}]\n    consumers:\n      - name: D\n"
        );
        std::fs::write(&path, text).expect("written");
    };
    describe("memory", "s.a", "none");
    let wrong = js.run(&["apply", "-f", &path, "--dry-run"]);
    assert_eq!(wrong.status, 1, "{wrong:?}");
    for text in ["storage: file → memory", "can not change storage type", "overlap", "ack policy can not be"] {
        assert!(wrong.stdout.replace("│\n", "").contains(text), "{text}: {}", wrong.stdout);
    }
    assert!(wrong.stderr.contains("error: the server would reject this"), "{wrong:?}");
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!(["S"]), "nothing was changed");
    describe("file", "n", "explicit");
    assert_eq!(js.run(&["apply", "-f", &path, "--dry-run"]).status, 4);
    assert_eq!(js.run(&["apply", "-f", &path]).status, 0, "what is only created needs no confirmation");
}

#[test]
fn old_and_new_values_come_before_the_question() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>", "--max-msgs", "17"]);
    js.json(&["consumer", "add", "S", "C", "--max-pending", "23"]);
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("state.yaml").to_string_lossy().into_owned();
    std::fs::write(&path, "streams:\n  - name: S\n    max_msgs: 19\n").expect("written");
    for (words, texts) in [
        (&["stream", "edit", "S", "--max-msgs", "19"][..], ["max_msgs", "17", "19", "[y/N]"]),
        (&["consumer", "edit", "S", "C", "--max-pending", "29"], ["max_ack_pending", "23", "29", "[y/N]"]),
        (&["apply", "-f", &path], ["max_msgs", "17", "19", "[y/N]"]),
    ] {
        let mut terminal = js.at_terminal(words);
        terminal.wait_for(&texts);
        terminal.press("n\n");
        assert_eq!(terminal.wait_for_end().code(), Some(8), "{}", terminal.screen());
    }
    assert_eq!(js.json(&["stream", "info", "S"])["config"]["max_msgs"], 17);
    let script = js.run(&["stream", "edit", "S", "--max-msgs", "19", "-o", "json"]);
    assert_eq!((script.status, script.stdout.as_str()), (8, ""), "{script:?}");
    assert!(script.stderr.starts_with("{\"error\""), "scripts read one document: {script:?}");
    assert_eq!(js.run(&["stream", "edit", "S", "--max-msgs", "19", "--yes"]).stderr, "");
}
