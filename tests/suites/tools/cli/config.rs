//! `config check|diff|fmt|explain`.

use serde_json::{Value, json};

use crate::tools::run::tool::Tool;

struct Files {
    tool: Tool,
}

impl Files {
    fn new(files: &[(&str, &str)]) -> Self {
        let tool = Tool::with_url("127.0.0.1:1");
        for (name, content) in files {
            std::fs::write(tool.folder().join(name), content).expect("written");
        }
        Self { tool }
    }

    fn path(&self, name: &str) -> String {
        self.tool.folder().join(name).to_str().expect("text").to_owned()
    }
}

#[test]
fn mistakes_are_found_with_their_places() {
    let files = Files::new(&[
        ("good.conf", "port: 4222\n"),
        ("bad.conf", "port: 4222\nmax_paylod: 1\n"),
        ("open.conf", "a: {\n"),
    ]);
    let good = files.tool.run("config check {}", &[&files.path("good.conf")]);
    assert!(good.succeeds().contains("good.conf: valid (sha256:"), "{good:?}");
    let bad = files.tool.run("config check {} {} -o json", &[&files.path("good.conf"), &files.path("bad.conf")]);
    assert_eq!(bad.status, 4, "{bad:?}");
    let checked: Value = serde_json::from_str(&bad.stdout).expect("JSON");
    let finding = &checked["files"][1]["findings"][0];
    assert_eq!((&finding["severity"], &finding["line"], &finding["column"]), (&json!("error"), &json!(2), &json!(1)));
    assert_eq!(finding["hint"], "did you mean \"max_payload\"?");
    let open = files.tool.run("config check {}", &[&files.path("open.conf")]);
    assert_eq!(open.status, 4);
    assert!(open.stdout.contains("open.conf:2:1: error: "), "{open:?}");
    files.tool.run("config check /no/such/file", &[]).fails(4, "1 error and 0 warnings in 1 file\n");
}

#[test]
fn launchers_find_the_words_of_nats_server() {
    let files = Files::new(&[("open.conf", "a: {\n"), ("file", ""), ("store.conf", "")]);
    files.tool.run("serve -c {}", &[&files.path("open.conf")]).fails(1, "Parse error");
    let config = format!("listen: \"127.0.0.1:-1\"\njetstream {{ store_dir: {:?} }}\n", files.path("file"));
    std::fs::write(files.path("store.conf"), config).expect("written");
    files.tool.run("serve -c {}", &[&files.path("store.conf")]).fails(1, "storage directory is not a directory");
}

#[test]
fn a_leafnode_that_will_extend_jetstream_needs_a_remote_for_each_account_with_jetstream() {
    let extending = "server_name: L\njetstream { store_dir: /data, extension_hint: will_extend }\nsystem_account: S\n\
        accounts { A { jetstream: enabled }, B { jetstream: enabled }, C { jetstream: enabled }, D {}, S {} }\n\
        leafnodes { remotes: [{ url: \"nats://hub\", account: S }, { url: \"nats://hub\", account: B },\n\
        { url: \"nats://hub\", account: C, disabled: true }] }\n";
    let complete = extending.replace("A { jetstream: enabled }", "A {}").replace(", disabled: true", "");
    // Without the hint, a cluster may have another domain than its hub.
    let cluster = extending.replace("extension_hint: will_extend", "domain: edge") + "cluster { name: E, port: 6222 }";
    let files = Files::new(&[("extending.conf", extending), ("complete.conf", &complete), ("cluster.conf", &cluster)]);

    let refused = files.tool.run("config check {}", &[&files.path("extending.conf")]);
    assert_eq!(refused.status, 4, "{refused:?}");
    assert!(refused.stdout.contains("or remove their JetStream: A, C\n"), "{refused:?}");
    files.tool.run("config check --strict {}", &[&files.path("complete.conf")]).succeeds();
    let noted = files.tool.run("config check --strict {}", &[&files.path("cluster.conf")]);
    let said = noted.succeeds();
    assert!(said.starts_with("note: ") && said.contains("or remove their JetStream: A, C\n"), "{said}");
}

#[test]
fn denied_imports_that_still_reach_the_hub_are_noted() {
    let files = Files::new(&[("site.conf", "leafnodes { remotes: [{ url: \"nats://hub\", deny_imports: a }] }")]);
    let noted = files.tool.run("config check --strict {}", &[&files.path("site.conf")]);
    assert!(noted.succeeds().contains("note: deny_imports does not stop messages to the hub on [\"a\"]"), "{noted:?}");
}

#[test]
fn settings_are_checked_against_each_other_as_before_a_start() {
    let files = Files::new(&[
        ("against.conf", "max_payload: 2MB\nmax_pending: 1MB\nno_auth_user: nobody\n"),
        ("plain.conf", "authorization { user: u, password: p }\nprof_port: 6060\n"),
        ("empty.conf", ""),
    ]);
    let against = files.tool.run("config check {} -o json", &[&files.path("against.conf")]);
    assert_eq!(against.status, 4, "{against:?}");
    let checked: Value = serde_json::from_str(&against.stdout).expect("JSON");
    let findings = checked["files"][0]["findings"].as_array().expect("a list");
    assert_eq!((&checked["files"][0]["valid"], findings.len()), (&json!(false), 2), "{against:?}");
    assert_eq!(findings[0]["message"], "max_payload (2097152) cannot be higher than max_pending (1048576)");
    assert_eq!((&findings[0]["severity"], &findings[0]["line"]), (&json!("error"), &json!(1)));
    files.tool.run("serve -t -c {}", &[&files.path("against.conf")]).fails(1, "cannot be higher than max_pending");

    let plain = files.tool.run("config check {}", &[&files.path("plain.conf")]);
    let said = plain.succeeds();
    assert!(said.contains("warning: Plaintext passwords detected, use nkeys or bcrypt\n"), "{said}");
    assert!(said.contains("plain.conf:2:1: warning: \"prof_port\" is enabled, but"), "{said}");
    files.tool.run("config check --strict {}", &[&files.path("plain.conf")]).fails(4, "0 errors and 2 warnings");

    files.tool.run("config check {}", &[&files.path("empty.conf")]).fails(4, "1 error and 0 warnings in 1 file\n");
    files.tool.run("serve -t -c {}", &[&files.path("empty.conf")]).fails(1, "config has no values or is empty");
}

#[test]
fn differences_are_shown_without_secrets() {
    let files = Files::new(&[
        ("a.conf", "# old\nport: 4222\nauthorization { user: u, password: secret1 }\n"),
        ("b.conf", "\"port\" = 4223\nauthorization: { user: u\n password: secret2 }\nhttp: 8222\n"),
    ]);
    let done = files.tool.run("config diff {} {} -o json", &[&files.path("a.conf"), &files.path("b.conf")]);
    assert_eq!(done.status, 4, "{done:?}");
    assert!(!done.stdout.contains("secret"), "{done:?}");
    let differences: Value = serde_json::from_str(&done.stdout).expect("JSON");
    let found: Vec<(&str, &str)> = differences
        .as_array()
        .expect("a list")
        .iter()
        .map(|difference| (difference["change"].as_str().expect("text"), difference["path"].as_str().expect("text")))
        .collect();
    assert_eq!(found.len(), 3, "{found:?}");
    assert!(
        found.contains(&("changed", "authorization.password")) && found.contains(&("changed", "port")),
        "{found:?}"
    );
    files.tool.run("config diff {} {}", &[&files.path("a.conf"), &files.path("b.conf")]).fails(4, "3 settings differ");
    let same = files.tool.run("config diff {} {}", &[&files.path("a.conf"), &files.path("a.conf")]);
    assert_eq!(same.succeeds(), "The files have the same settings.\n");
}

#[test]
fn files_are_brought_into_canonical_form() {
    let files = Files::new(&[("a.conf", "a=1 # one\n"), ("bad.conf", "a: {\n")]);
    let path = files.path("a.conf");
    assert_eq!(files.tool.run_with_input("config fmt", &[], "a=1 # one\n").succeeds(), "a: 1 # one\n");
    files.tool.run("config fmt --check {}", &[&path]).fails(4, "not in canonical form");
    assert_eq!(files.tool.run("config fmt -w {} -o json", &[&path]).ok_json()[0]["written"], true);
    assert_eq!(std::fs::read_to_string(&path).expect("there"), "a: 1 # one\n");
    files.tool.run("config fmt --check {}", &[&path]).succeeds();
    files.tool.run("config fmt {}", &[&files.path("bad.conf")]).fails(1, "bad.conf:2:1: ");
}

#[test]
fn settings_are_explained() {
    let files = Files::new(&[("a.conf", "\n\nmax_payload: 1MB\n")]);
    let explained = files.tool.run("config explain MAX_PAYLOAD -f {} -o json", &[&files.path("a.conf")]).ok_json();
    assert_eq!((&explained[0]["key"], &explained[0]["takes"]), (&json!("max_payload"), &json!("a size in bytes")));
    assert!(explained[0]["set_at"].as_str().is_some_and(|place| place.ends_with("a.conf:3:1")));
    files.tool.run("config explain max_paylod", &[]).fails(3, "did you mean \"max_payload\"?");
    assert!(files.tool.run("config explain", &[]).succeeds().lines().count() > 50);
}
