//! `audit` and reports from archives, and `server check exporter`.

use std::path::Path;

use serde_json::{Value, json};
use support::{Implementation, Launch, Server, TestAuthority, http_get, http_get_tls};

use crate::tools::run::tool::{Running, Tool};

pub(crate) fn start(implementation: Implementation, folder: &Path) -> Server {
    let config = format!(
        r#"server_name: n1
        jetstream {{ store_dir: {:?}, max_file_store: 1G }}
        accounts {{
          SYS {{ users: [{{user: sys, password: sys}}] }}
          A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}
        }}
        system_account: SYS"#,
        folder.join(implementation.short_name())
    );
    Launch::new(implementation).config(config).start().expect("the server starts")
}

/// The program with a stream `S` whose metadata asks for more messages than it has.
fn tool_with_stream(server: &Server) -> Tool {
    let tool = Tool::of(server);
    let account = |line: &str| tool.run(&format!("{line} --user a --password a"), &[]).succeeds().to_owned();
    account(
        "stream add S --subjects s.> --defaults --metadata io.nats.monitor.enabled:true --metadata io.nats.monitor.msgs-critical:9",
    );
    account("consumer add S C --pull --defaults");
    account("pub -J s.a text --count 3");
    tool
}

#[test]
fn an_archive_of_our_server_has_metrics_and_the_configuration_but_no_profiles() {
    let folder = tempfile::tempdir().expect("a folder");
    let server = start(Implementation::NatsRs, folder.path());
    let path = folder.path().join("audit.zip");
    let line = "audit gather --trace --user sys --password sys -o {}";
    let gathered = tool_with_stream(&server).run(line, &[path.to_str().expect("a plain path")]);
    gathered.succeeds();
    let is_requested = |name| gathered.stderr.lines().any(|line| line.starts_with(">>>") && line.contains(name));
    assert!(is_requested("VARZ") && !is_requested("PROFILEZ"), "{gathered:?}");
    let archive = client::Archive::open(&path).expect("an archive");
    let [metrics, config] = ["metrics", "configuration"].map(|kind| {
        let bytes = archive.read_bytes(&format!("capture/clusters/unclustered/n1/{kind}/0001.txt")).expect(kind);
        String::from_utf8(bytes).expect("text")
    });
    assert!(metrics.contains(r#"consumer_name="C""#), "{metrics}");
    assert!(config.contains("accounts.A.users[0].password: [hidden]\naccounts.A.users[0].user: \"a\"\n"), "{config}");
}

#[test]
fn an_archive_can_be_analysed_and_asked() {
    let folder = tempfile::tempdir().expect("a folder");
    for implementation in [Implementation::NatsServer, Implementation::NatsRs] {
        let server = start(implementation, folder.path());
        let tool = tool_with_stream(&server);
        let archive = folder.path().join(format!("{}.zip", implementation.short_name()));
        let archive = archive.to_str().expect("a plain path");
        let system = |line: &str, rest: &[&str]| tool.run(&format!("{line} --user sys --password sys"), rest);
        // Profiles of the processor take seconds.
        let gathered = system("audit gather --no-server-profiles -o {}", &[archive]);
        assert!(gathered.succeeds().contains(archive), "{gathered:?}");

        let report = tool.run("audit analyze {} --json", &[archive]);
        assert_eq!(report.status, 4, "{report:?}");
        let report: Value = serde_json::from_str(&report.stdout).expect("JSON");
        assert_eq!(report["type"], "io.nats.audit.v1.analysis");
        let outcome = |code: &str| {
            let checks = report["checks"].as_array().expect("a list");
            checks.iter().find(|result| result["check"]["code"] == code).expect("a known check").clone()
        };
        assert_eq!(outcome("JETSTREAM_004")["examples"]["examples"], json!(["A/S: CRITICAL 3 messages"]));
        assert_eq!(outcome("SERVER_007")["outcome_string"], "PASS", "{report:#}");
        assert_eq!(outcome("SERVER_008")["outcome_string"], "SKIP");
        let expected = json!({"PASS": 19, "WARN": 0, "FAIL": 1, "SKIP": 1});
        assert_eq!(report["outcomes"], expected, "{report:#}");

        // What the archive says is what the server says.
        for line in [
            "server ls -o json",
            "server info n1 -o json",
            "server account info A -o json",
            "server report jetstream -o json",
            "server report connections -o json",
            "server report health -o json",
            "server request subscriptions --detail -o json",
            "server request jetstream --all -o json",
        ] {
            let live = keys(&system(line, &[]).ok_json());
            let archived = tool.run(&format!("{line} --archive {{}}"), &[archive]);
            assert_eq!(keys(&archived.ok_json()), live, "{line} of {}", implementation.short_name());
        }
        let accounts = tool.run("server report accounts -o json --archive {}", &[archive]).ok_json();
        assert_eq!(accounts[0]["account"], "SYS", "the user who made the archive was connected");
        tool.run("server request connections --filter-state closed --archive {}", &[archive])
            .fails(2, "no responses for the option \"state\"");
        tool.run("server request id --archive {}", &[archive]).fails(2, "no responses to IDZ requests");
    }
}

/// The names of all members that are not about a moment.
fn keys(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let passing = [
                "active_accounts",
                "active_servers",
                "git_commit",
                // nats-server 2.10 has it only in the report that archives keep.
                "gomaxprocs",
                "inflight",
                // nats-server lists subscriptions in no fixed order, and only the first one is compared.
                "qgroup",
                "rtt",
                "slow_consumer_stats",
                "stale_connection_stats",
                "store_dir",
            ];
            fields
                .iter()
                .filter(|(name, _)| !passing.contains(&name.as_str()))
                .map(|(name, value)| (name.clone(), keys(value)))
                .collect()
        }
        Value::Array(items) => items.first().map_or(Value::Null, keys),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Value::Null,
    }
}

#[test]
fn saved_reports_are_shown_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let server = start(Implementation::NatsServer, folder.path());
    let tool = tool_with_stream(&server);
    let path = |name: &str| folder.path().join(name).to_str().expect("a plain path").to_owned();
    let (archive, saved) = (path("a.zip"), path("report.json"));
    tool.run("audit gather --no-server-profiles --no-progress --output {} --user sys --password sys", &[&archive])
        .succeeds();
    tool.run("audit analyze {} --skip jetstream_004 --save {}", &[&archive, &saved]).succeeds();
    tool.run("audit analyze {} --save {}", &[&archive, &saved]).fails(8, "already exists");
    let shown = tool.run("audit analyze --load {}", &[&saved]);
    assert!(shown.succeeds().contains("[SKIP] [JETSTREAM_004]"), "{shown:?}");
    let markdown = tool.run("audit analyze --load {} --markdown", &[&saved]);
    assert!(markdown.succeeds().contains("| PASS | 19 |"), "{markdown:?}");
    tool.run("audit analyze {}", &[&saved]).fails(1, "cannot read the archive");
    tool.run("audit analyze {} --skip nonsense", &[&archive]).fails(2, "unknown check");
    tool.run("audit gather -o {} --user a --password a", &[&path("b.zip")]).fails(6, "system account");
    assert!(!Path::new(&path("b.zip")).exists());
}

const CHECKS: &str = r#"
checks:
  - {name: connecting, kind: connection}
  - {name: again, kind: connection, reuse_connection: true}
  - name: usage
    kind: jetstream
    reuse_connection: true
    properties: {memory_critical: 90}
  - {name: bucket, kind: kv, properties: {bucket: NONE, colour: red}}
"#;

/// The exporter, and where it listens.
fn export(tool: &Tool, more: &str, rest: &[&str]) -> (Running, std::net::SocketAddr) {
    let line = format!("server check exporter --config {{}} --host 127.0.0.1 --port 0 --user a --password a {more}");
    let running = tool.start(&line, rest);
    running.wait_for("/metrics");
    let said = running.said();
    let address = said.split("://").nth(1).and_then(|rest| rest.split('/').next()).expect("a URL");
    let address = address.parse().expect("an address");
    (running, address)
}

#[test]
fn configured_checks_are_exported() {
    let folder = tempfile::tempdir().expect("a folder");
    let server = start(Implementation::NatsServer, folder.path());
    let tool = Tool::of(&server);
    let config = folder.path().join("checks.yaml");
    std::fs::write(&config, CHECKS).expect("written");
    let config = config.to_str().expect("a plain path");
    let (running, address) = export(&tool, "--namespace x", &[config]);
    assert!(running.said().contains("Ignoring the property \"colour\""), "{}", running.said());
    for _ in 0..2 {
        let page = http_get(address, "/metrics").expect("a page");
        let text = String::from_utf8(page.body).expect("text");
        for line in [
            "x_connections_status_code{item=\"connecting\",status=\"OK\"} 0",
            "x_connections_status_code{item=\"again\",status=\"OK\"} 0",
            "x_jetstream_status_code{item=\"usage\",status=\"OK\"} 0",
            "x_kv_status_code{item=\"bucket\",status=\"CRITICAL\"} 2",
        ] {
            assert!(text.contains(line), "{line} is not in {text}");
        }
        assert_eq!(text.matches("# TYPE x_connections_rtt gauge").count(), 1, "{text}");
    }
    assert_eq!(http_get(address, "/").expect("a page").status, 404);
    let authority = TestAuthority::new("authority").expect("an authority");
    let certificate = authority.issue("localhost", &["localhost"]).expect("a certificate");
    let (own, key) = certificate.write_to(folder.path(), "exporter").expect("written");
    let files = [config, own.to_str().expect("a plain path"), key.to_str().expect("a plain path")];
    let (_running, address) = export(&tool, "--https-certificate {} --https-key {}", &files);
    let client = authority.client(None).expect("a configuration");
    assert!(
        http_get_tls(address, "/metrics", &client).expect("a page").text().contains("nats_server_check_connections")
    );
    std::fs::write(config, "checks: [{name: a, kind: kv}]").expect("written");
    tool.run("server check exporter --config {} --host 127.0.0.1 --port 0", &[config]).fails(3, "--bucket");
}
