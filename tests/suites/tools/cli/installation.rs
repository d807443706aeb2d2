//! Backups of all accounts, and the hashes that compare streams.

use std::path::Path;

use serde_json::{Value, json};
use support::{Implementation, Launch, Server};

use crate::tools::run::tool::Tool;

/// Starts a server, and saves the contexts `PREFIX-USER`. The user `narrow` may not take snapshots.
fn start(implementation: Implementation, prefix: &str, folder: &Path, tool: &Tool) -> Server {
    let config = format!(
        r#"jetstream {{ store_dir: {:?} }}
        accounts {{
          SYS {{ users: [{{user: sys, password: sys}}] }}
          A {{ jetstream: enabled, users: [{{user: a, password: a}},
            {{user: narrow, password: narrow, permissions: {{publish: {{deny: "$JS.API.STREAM.SNAPSHOT.*"}}}}}}] }}
          B {{ jetstream: enabled, users: [{{user: b, password: b}}] }}
        }}
        system_account: SYS"#,
        folder.join(prefix)
    );
    let server = Launch::new(implementation).config(config).start().expect("the server starts");
    for user in ["sys", "a", "b", "narrow"] {
        let line =
            format!("context add {prefix}-{user} -s nats://{} --user {user} --password {user}", server.address());
        tool.run(&line, &[]).succeeds();
    }
    server
}

fn fill(tool: &Tool) {
    for line in [
        "a stream add S --subjects s.> --retention work --defaults",
        "a consumer add S C --pull --defaults",
        "a pub -J s.a text --count 5 -H Z:1 -H A:2 -H M:3",
        "a consumer next S C",
        "a stream rmm S 3 -f",
        "b stream add S --subjects s.> --defaults",
        "b pub -J s.b other",
    ] {
        tool.run(&format!("--context old-{line}"), &[]).succeeds();
    }
}

fn moves_all_accounts(from: Implementation, to: Implementation) {
    let (folder, tool) = (tempfile::tempdir().expect("a folder"), Tool::with_url(""));
    let _servers = [(from, "old"), (to, "new")].map(|(it, prefix)| start(it, prefix, folder.path(), &tool));
    fill(&tool);
    let root = folder.path().join("backup");
    let backup = |line: &str, status: i32| {
        let run = tool.run(&format!("backup {line} {{}} -o json"), &[root.to_str().expect("a plain path")]);
        assert_eq!(run.status, status, "{line}: {run:?}");
        serde_json::from_str::<Value>(&run.stdout).unwrap_or_default()
    };
    let column = |report: &Value, name: &str| json!([report["streams"][0][name], report["streams"][1][name]]);
    assert_eq!(backup("create --contexts old-sys,old-a", 9)["missing"], json!(["B > S, which no context lists"]));
    backup("restore --contexts new-a --dry-run", 9);
    backup("create --contexts old-sys,old-a,old-b", 8);
    backup("create --resume --contexts old-a,old-narrow", 2);
    assert_eq!(column(&backup("create --resume --contexts old-sys,old-a,old-b", 0), "messages"), json!([3, 1]));

    assert_eq!(backup("ls", 0).as_array().map(Vec::len), Some(2));
    backup("validate", 0);
    backup("restore --contexts new-a", 2);
    backup("restore --all --context new-a", 2);
    backup("restore --contexts B=new-a,A=new-b --dry-run", 0);
    let file = root.join("old-b/S/stream.tar.s2");
    let intact = std::fs::read(&file).expect("it was written");
    std::fs::write(&file, &intact[1..]).expect("writable");
    backup("restore --contexts new-a,new-b", 4);
    std::fs::write(&file, intact).expect("writable");
    let notes = || column(&backup("compare --contexts new-a,new-b", 4), "notes");
    assert_eq!(notes(), json!([["it does not exist"], ["it does not exist"]]));

    assert_eq!(column(&backup("restore --contexts new-b,new-a", 0), "result"), json!(["equal", "equal"]));
    backup("restore --contexts new-a,new-b", 8);
    tool.run("--context new-b stream rm S -f", &[]).succeeds();
    backup("restore --contexts new-a,new-b --resume", 0);

    for line in [
        "a consumer next S C --no-ack",
        "a stream rmm S 4 -f",
        "b stream rm S -f",
        "b stream add S --subjects s.* --defaults",
        "b pub -J s.b wrong",
    ] {
        tool.run(&format!("--context new-{line}"), &[]).succeeds();
    }
    let of_a = ["it has 2 messages up to sequence 5, the backup has 3", "the consumer C is at delivery 2 instead of 1"];
    assert_eq!(notes(), json!([of_a, ["its settings differ: subjects", "its messages have another content"]]));

    let hash = |user: &str| {
        let run = tool.run(&format!("--context old-{user} stream check S --hash --ranges 2 --trace -o json"), &[]);
        (run.succeeds().to_owned(), run.stderr.contains("MSG.GET"))
    };
    let (slow, fast) = (hash("narrow"), hash("a"));
    assert!(slow.1 && slow.0.contains("sha256"), "{slow:?}");
    assert_eq!(fast.0, slow.0);
    crate::tools::run::needs_release(15, "older ones send files as a snapshot, so the tool requests each message");
    assert!(!fast.1, "the same hashes without a request for each message");
}

#[test]
fn all_accounts_move_from_nats_server() {
    moves_all_accounts(Implementation::NatsServer, Implementation::NatsRs);
}

#[test]
#[ignore = "long run: a variant of all_accounts_move_from_nats_server"]
fn all_accounts_move_to_nats_server() {
    moves_all_accounts(Implementation::NatsRs, Implementation::NatsServer);
}
