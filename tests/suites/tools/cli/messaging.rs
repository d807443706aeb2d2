//! `pub`, `sub`, `req` and `reply`.

use serde_json::{Value, json};

use crate::tools::run::finish;
use crate::tools::run::tool::{Tool, go_server};

/// The JSON array without the times, which differ from run to run.
fn without_times(text: &str) -> Value {
    let mut messages: Value = serde_json::from_str(text).expect("one array");
    for message in messages.as_array_mut().expect("one array") {
        assert!(message["time"].as_str().is_some_and(|time| time.ends_with('Z')));
        message.as_object_mut().expect("an object").remove("time");
    }
    messages
}

#[test]
fn messages_are_shown_to_people_and_programs() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let people = tool.start("sub a.> --count 3", &[]);
    let programs = tool.start("sub a.b a.c --count 3 -o json", &[]);
    let raw = tool.start("sub a.> --raw --count 3", &[]);
    let headers = tool.start("sub a.> --headers-only --count 3 -o jsonl", &[]);
    people.wait_for("Subscribing on a.>");
    while listeners(&tool, "a.b") < 4 {}
    tool.run("pub a.b hello --reply back -H {} -H {}", &["X: 1", "X: 2"]).succeeds();
    tool.run_with_input("pub a.c", &[], "from\nstdin").succeeds();
    tool.run_with_input("pub a.b --send-on newline", &[], "line\n").succeeds();
    let shown = people.finish();
    let expected = "[#1] Received on \"a.b\" with reply \"back\"\nX: 1\nX: 2\n\nhello\n\n\
                    [#2] Received on \"a.c\"\nfrom\nstdin\n\n[#3] Received on \"a.b\"\nline\n\n";
    assert_eq!(shown.stdout, expected);
    assert_eq!(
        without_times(&programs.finish().stdout),
        json!([
            {"number": 1, "subject": "a.b", "reply": "back", "headers": {"X": ["1", "2"]}, "size": 5, "data": "hello"},
            {"number": 2, "subject": "a.c", "size": 10, "data": "from\nstdin"},
            {"number": 3, "subject": "a.b", "size": 4, "data": "line"}
        ])
    );
    assert_eq!(raw.finish().stdout, "hello\nfrom\nstdin\nline\n");
    assert!(!headers.finish().stdout.contains("hello"));
}

/// How many subscriptions a message would reach; those that print records do not say when they listen.
fn listeners(tool: &Tool, subject: &str) -> usize {
    let trace = tool.run("trace {} -o json", &[subject]).ok_json();
    let events = trace["report"]["events"].as_array().cloned().unwrap_or_default();
    events.iter().filter(|event| event["type"] == "eg").count()
}

#[test]
fn templates_number_and_vary_messages() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let sub = tool.start("sub t.> --count 3 -o jsonl --timestamp", &[]);
    tool.run("wait responder t.x --interval 5ms", &[]).succeeds();
    let done =
        tool.run("pub {} {} --count 2 -H {} -o json", &["t.{{Count}}", "{{Random 4 4}}", "N: {{Count}}"]).ok_json();
    assert_eq!((&done["messages"], &done["bytes"]), (&json!(2), &json!(8)));
    tool.run("pub t.x {} --no-templates", &["{{Count}}"]).succeeds();
    let received: Vec<Value> =
        sub.finish().stdout.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_eq!(received[1]["subject"], "t.2");
    assert_eq!(received[1]["headers"]["N"], json!(["2"]));
    assert_eq!(received[0]["size"], 4);
    assert_ne!(received[0]["data"], received[1]["data"]);
    assert_eq!(received[2]["data"], "{{Count}}");
}

#[test]
fn requests_are_answered_in_several_ways() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let body = tool.start("reply svc.* {} --count 2", &["{{1}} got {{Request}} #{{Count}}"]);
    body.wait_for("Listening");
    assert_eq!(tool.run("req svc.k ping --raw", &[]).succeeds(), "k got ping #1\n");
    let answer = tool.run("req svc.k ping -o json", &[]).ok_json();
    assert_eq!((&answer[0]["request"], &answer[0]["data"]), (&json!(1), &json!("k got ping #2")));
    assert!(answer[0]["rtt_ns"].as_u64().is_some_and(|rtt| rtt > 0));
    assert_eq!(body.finish().status, 0);

    let echo = tool.start("reply echo --echo --count 1", &[]);
    echo.wait_for("Listening");
    let answer = tool.run("req echo same -H {} -o json", &["A:1"]).ok_json();
    assert_eq!(answer[0]["headers"], json!({"A": ["1"], "NATS-Reply-Counter": ["1"]}));
    assert_eq!(answer[0]["data"], "same");

    let command = tool.start("reply cmd.> --command {} --count 1", &["printf %s-{{1}} {{Request}}"]);
    command.wait_for("Listening");
    // Blanks and shell characters of a request stay one argument.
    assert_eq!(tool.run("req cmd.x {} --raw", &["a; b $HOME"]).succeeds(), "a; b $HOME-x\n");
}

#[test]
fn several_answers_are_gathered() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let one = tool.start("reply many one --queue q1", &[]);
    let two = tool.start("reply many two --queue q2", &[]);
    one.wait_for("Listening");
    two.wait_for("Listening");
    let both = tool.run("req many x --replies 2 --reply-timeout 10s --raw", &[]);
    let mut lines: Vec<&str> = both.succeeds().lines().collect();
    lines.sort_unstable();
    assert_eq!(lines, ["one", "two"]);
    tool.run("req many x --replies 3 --reply-timeout 1s", &[]).fails(6, "received 2 of 3 replies");
    let slow = tool.start("reply slow --command {}", &["sleep 2"]);
    slow.wait_for("Listening");
    tool.run("req slow x --timeout 1s --reply-timeout 10s", &[]).succeeds();
    let mute = tool.start("sub mute", &[]);
    mute.wait_for("Subscribing");
    tool.run("req mute x --timeout 1s --reply-timeout 1100ms", &[]).fails(6, "within 1.1s");
    assert_eq!(tool.run("req many x --replies 0 --timeout 1s -o jsonl", &[]).succeeds().lines().count(), 2);
}

#[test]
fn a_request_that_nobody_answers_fails() {
    let server = go_server("");
    let tool = Tool::of(&server);
    tool.run("req nobody x", &[]).fails(6, "no responders on \"nobody\"");
    let silent = tool.start("sub deaf", &[]);
    silent.wait_for("Subscribing");
    tool.run("req deaf x --timeout 1s", &[]).fails(6, "no response on \"deaf\" within 1s");
}

#[test]
fn refusals_of_the_server_fail_the_command() {
    let permissions = "permissions: {publish: [\"ok.>\", \"_INBOX.>\"], subscribe: [\"ok.>\", \"_INBOX.>\"]}";
    let server =
        go_server(&format!("authorization {{ users: [{{user: u, password: p, {permissions}}}] }}\nmax_payload: 1000"));
    let tool = Tool::of(&server);
    let run = |line: &str| tool.run(&format!("{line} --user u --password p"), &[]);
    run("pub ok.a x").succeeds();
    run("pub no.a x").fails(7, "Permissions Violation for Publish to \"no.a\"");
    run("sub no.a").fails(7, "Permissions Violation for Subscription to \"no.a\"");
    // An answer can't come, and isn't waited for.
    let asked = std::time::Instant::now();
    run("req no.a x --timeout 60s").fails(7, "Permissions Violation for Publish");
    run("trace no.a --timeout 60s").fails(7, "Permissions Violation for Publish");
    assert!(asked.elapsed() < std::time::Duration::from_secs(60));
    run("reply no.a x").fails(7, "Permissions Violation for Subscription");
    run("pub ok.a {{Random}} --no-templates").succeeds();
    tool.run("pub ok.a {} --user u --password p", &[&"x".repeat(1001)]).fails(1, "max payload size exceeded");
    tool.run_with_input("pub ok.a --user u --password p", &[], &"x".repeat(1001))
        .fails(1, "larger than the server's limit of 1000 bytes");
    for subject in ["a b", "ok..a", "ok.*", ""] {
        tool.run("pub {} x --user u --password p", &[subject]).fails(2, "is not a valid subject for messages");
        tool.run("req {} x --user u --password p", &[subject]).fails(2, "is not a valid subject for messages");
    }
}

#[test]
fn running_commands_heed_the_errors_of_the_server() {
    let config = |denied: &str, password: &str| {
        format!(
            r#"accounts {{ A {{ limits {{ max_payload: 1000, max_subscriptions: 5 }}, users: [
                {{user: u, password: p, permissions: {{subscribe: {{deny: {denied}}}}}}}
                {{user: renewed, password: {password}}}
            ] }} }}"#
        )
    };
    let server = go_server(&config("other", "old"));
    let tool = Tool::with_url(&format!("nats://u:p@{}", server.address()));
    tool.run("req a {}", &[&"x".repeat(1001)]).fails(1, "the limit is 1000 bytes");
    tool.run("service serve prices", &[]).fails(1, "maximum subscriptions exceeded");
    let responder = tool.start("reply a {{Request}}{{Request}}", &[]);
    let events = tool.start("events --no-srv-advisory --subjects a", &[]);
    responder.wait_for("Listening");
    events.wait_for("Listening");
    tool.run("pub a {} --reply b", &[&"x".repeat(501)]).succeeds();
    responder.wait_for("the limit is 1000 bytes");
    assert_eq!(tool.run("req a x --raw", &[]).succeeds().trim(), "xx");

    let password = tool.folder().join("password");
    std::fs::write(&password, "old").expect("written");
    let login = format!("--user renewed --password file://{}", password.display());
    let subscriber = tool.start(&format!("sub log --count 2 {login}"), &[]);
    subscriber.wait_for("Subscribing");
    let mut publisher = tool.start_with_input(&format!("pub log --send-on newline {login}"));
    publisher.write_input("first\n");
    publisher.wait_for("Published");

    std::fs::write(&password, "new").expect("written");
    let old = std::fs::read_to_string(server.config_path()).expect("it exists");
    std::fs::write(server.config_path(), old.replace(&config("other", "old"), &config("a", "new"))).expect("written");
    server.signal(rustix::process::Signal::HUP).expect("it runs");
    for command in [responder, events] {
        command.finish().fails(7, "Permissions Violation for Subscription to \"a\"");
    }
    publisher.wait_for("the server reports: Authorization Violation");
    publisher.wait_for("Connected again");
    subscriber.wait_for("Connected again");
    let is_subscribed = || Ok((listeners(&tool, "log") == 1).then_some(()));
    support::wait_until("the subscription", std::time::Duration::from_mins(1), is_subscribed).expect("it is renewed");
    publisher.write_input("second\n");
    publisher.finish().succeeds();
    subscriber.finish().fails(9, "messages on log may be missing");
}

#[test]
fn a_denied_direct_get_is_no_timeout() {
    let store = tempfile::tempdir().expect("a folder");
    let user = r#"{user: u, password: p, permissions: {publish: {deny: ["$JS.API.DIRECT.>"]}}}"#;
    let config = format!("jetstream {{ store_dir: {:?} }}\nauthorization {{ users: [{user}] }}", store.path());
    let server = go_server(&config);
    let tool = Tool::of(&server);
    let run = |line: &str| tool.run(&format!("{line} --user u --password p"), &[]);
    run("stream add S --subjects s --allow-direct").succeeds();
    for start in ["--all", "--last-per-subject"] {
        run(&format!("sub --stream S --direct {start}")).fails(7, "Permissions Violation for Publish");
    }
}

#[test]
fn a_user_without_an_inbox_can_still_publish() {
    let permissions = "permissions: {publish: [\"ok.>\"], subscribe: [\"ok.>\"]}";
    let server = go_server(&format!("authorization {{ users: [{{user: u, password: p, {permissions}}}] }}"));
    let tool = Tool::of(&server);
    tool.run("pub ok.a x --user u --password p", &[]).succeeds();
    tool.run("pub no.a x --user u --password p", &[]).fails(7, "Permissions Violation for Publish to \"no.a\"");
}

#[test]
fn nothing_but_the_messages_is_published() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let all = tool.start("sub > --subjects-only --count 2", &[]);
    all.wait_for("Subscribing on >");
    tool.run("pub a x", &[]).succeeds();
    tool.run("pub b x", &[]).succeeds();
    assert_eq!(all.finish().stdout, "[#1] Received on \"a\"\n[#2] Received on \"b\"\n");
}

#[test]
fn remarks_that_nobody_reads_stop_nothing() {
    let server = go_server("");
    let mut command = Tool::of(&server).command("pub a x --count 5", &[]);
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    command.stderr(writer);
    finish(command).succeeds();
}

#[test]
fn messages_are_dumped_for_xargs_and_into_files() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let folder = tool.folder().join("dump");
    let to_stdout = tool.start("sub d --dump - --count 1", &[]);
    let to_folder = tool.start("sub e --dump {} --count 1", &[folder.to_str().expect("text")]);
    for subject in ["d", "e"] {
        tool.run("wait responder {} --interval 5ms", &[subject]).succeeds();
        tool.run("pub {} body", &[subject]).succeeds();
    }
    let expected =
        |subject: &str| format!(r#"{{"Subject":"{subject}","Reply":"","Header":null,"Data":"Ym9keQ==","Sub":null}}"#);
    assert_eq!(to_stdout.finish().stdout, format!("{}\0", expected("d")));
    assert_eq!(to_folder.finish().status, 0);
    assert_eq!(std::fs::read_to_string(folder.join("1.json")).expect("written"), expected("e"));
}

#[test]
fn subjects_are_counted() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let report = tool.start("sub c.> --report-subjects --report-top 1 --count 3 -o json -I c.skip", &[]);
    tool.run("wait responder c.x --interval 5ms", &[]).succeeds();
    for subject in ["c.skip", "c.a", "c.b", "c.b"] {
        tool.run("pub {} xy", &[subject]).succeeds();
    }
    let expected =
        json!({"messages": 3, "bytes": 6, "subjects": 2, "top": [{"subject": "c.b", "messages": 2, "bytes": 4}]});
    assert_eq!(report.finish().ok_json(), expected);
}

#[test]
fn subscriptions_are_counted() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let report = tool.start("sub c.> d --report-subscriptions --count 1", &[]);
    tool.run("wait responder c.x --interval 5ms", &[]).succeeds();
    tool.run("pub c.a xy", &[]).succeeds();
    let shown = report.finish().stdout;
    assert!(shown.contains("Top 2 of 2 Subscriptions") && shown.contains("│ d ") && !shown.contains("c.a"), "{shown}");
}

#[test]
fn answers_are_matched_to_their_requests() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let matching = tool.start("sub m --match-replies --count 1", &[]);
    matching.wait_for("Subscribing");
    let service = tool.start("reply m pong --count 1", &[]);
    service.wait_for("Listening");
    tool.run("req m ping", &[]).succeeds();
    let shown = matching.finish().stdout;
    assert!(
        shown.contains("\nping\n") && shown.contains("Matched reply on \"_INBOX.") && shown.ends_with("\npong\n\n"),
        "{shown}"
    );
}

#[test]
fn a_signal_ends_a_subscription_in_order() {
    let server = go_server("");
    let tool = Tool::of(&server);
    for (signal, status) in [("INT", 130), ("TERM", 143)] {
        let mut sub = tool.start("sub s -o json", &[]);
        tool.run("wait responder s --interval 5ms", &[]).succeeds();
        tool.run("pub s x", &[]).succeeds();
        assert_eq!(sub.read_line(), "[");
        sub.signal(signal);
        let done = sub.finish();
        assert_eq!((done.status, done.stderr.as_str()), (status, ""));
        let messages: Value = serde_json::from_str(&format!("[{}", done.stdout)).expect("the array is closed");
        assert_eq!(messages[0]["data"], "x");
    }
    let quiet = tool.run("sub s --wait 50ms -o json", &[]);
    assert_eq!(quiet.succeeds(), "[]\n");
}

#[test]
fn bodies_are_translated_by_a_program() {
    let server = go_server("");
    let tool = Tool::of(&server);
    let sub = tool.start("sub tr --raw --count 1 --translate {}", &["tr a-z A-Z"]);
    tool.run("wait responder tr --interval 5ms", &[]).succeeds();
    tool.run("pub tr abc", &[]).succeeds();
    assert_eq!(sub.finish().stdout, "ABC\n");
    let failing = tool.start("sub tr --raw --count 1 --translate false", &[]);
    tool.run("wait responder tr --interval 5ms", &[]).succeeds();
    tool.run("pub tr abc", &[]).succeeds();
    failing.finish().fails(1, "\"false\" failed");
}
