//! The tools on a leafnode, working with JetStream of the hub by its domain.

use std::time::Duration;

use serde_json::json;
use support::{Implementation, Launch, Server, free_port, wait_until};

use crate::tools::run::{Run, needs_release, run, run_as, run_at};

/// Two servers of one account, each with JetStream in a domain of its own.
struct Domains {
    hub: Server,
    leaf: Server,
    _stores: [tempfile::TempDir; 2],
}

impl Domains {
    fn start() -> Self {
        let port = free_port().expect("a port");
        let stores = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
        let start = |name: &str, store: &tempfile::TempDir, leafnodes: &str| {
            let config = format!(
                r#"server_name: {name}
jetstream {{ store_dir: {:?}, domain: {name}, max_file_store: 1G }}
accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }} }}
leafnodes {{ {leafnodes} }}"#,
                store.path()
            );
            Launch::new(Implementation::NatsServer).config(config).start().expect("the server starts")
        };
        let hub = start("hub", &stores[0], &format!("listen: \"127.0.0.1:{port}\""));
        let remote = format!("remotes: [{{url: \"nats-leaf://a:a@127.0.0.1:{port}\", account: A}}]");
        let leaf = start("leaf", &stores[1], &remote);
        let domains = Self { hub, leaf, _stores: stores };
        wait_until("the leafnode's connection", Duration::from_secs(20), || {
            Ok((domains.across(&["stream", "ls", "--timeout", "1s"]).status == 0).then_some(()))
        })
        .expect("the leafnode connects");
        domains
    }

    /// Runs the program on the leafnode, for the hub's domain.
    fn across(&self, words: &[&str]) -> Run {
        run_as("a", &self.leaf, &[words, &["--js-domain", "hub"]].concat())
    }

    /// What a key has in both domains, as the servers themselves say.
    fn values(&self, key: &str) -> [String; 2] {
        [&self.hub, &self.leaf].map(|server| run_as("a", server, &["kv", "get", "B", key, "--raw"]).stdout)
    }
}

#[test]
fn buckets_of_the_domain_are_changed_and_not_local_ones_of_the_same_name() {
    let domains = Domains::start();
    for server in [&domains.hub, &domains.leaf] {
        run_as("a", server, &["kv", "add", "B", "--history", "5"]).succeeds();
        run_as("a", server, &["kv", "put", "B", "k", "own"]).succeeds();
    }
    let values = |hub: &str, leaf: &str| assert_eq!(domains.values("k"), [hub.to_owned(), leaf.to_owned()]);
    domains.across(&["kv", "put", "B", "k", "far"]).succeeds();
    values("far", "own");
    domains.across(&["kv", "update", "B", "k", "further", "2"]).succeeds();
    values("further", "own");
    domains.across(&["kv", "del", "B", "k", "--yes"]).succeeds();
    values("", "own");
    domains.across(&["kv", "create", "B", "k", "new"]).succeeds();
    values("new", "own");
    domains.across(&["kv", "purge", "B", "k", "--yes"]).succeeds();
    values("", "own");
    assert_eq!(domains.across(&["kv", "ls", "B", "-o", "json"]).json(), json!([]));
}

#[test]
fn object_stores_of_the_domain_are_changed_unless_a_local_one_would_be_too() {
    let domains = Domains::start();
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("f").to_string_lossy().into_owned();
    std::fs::write(&file, "content").expect("written");
    let objects = |server: &Server| run_as("a", server, &["object", "ls", "O", "--names", "-o", "json"]).json();
    run_as("a", &domains.hub, &["object", "add", "O"]).succeeds();
    domains.across(&["object", "put", "O", &file, "--name", "f"]).succeeds();
    assert_eq!(objects(&domains.hub), json!(["f"]));
    run_as("a", &domains.leaf, &["object", "add", "O"]).succeeds();
    for words in [&["object", "put", "O", &file, "--name", "g"][..], &["object", "del", "O", "f", "--yes"]] {
        let refused = domains.across(words);
        assert!(refused.status == 8 && refused.stderr.contains("another JetStream domain"), "{refused:?}");
    }
    needs_release(11, "only a message trace shows the stream of the hub");
    let refused = run_as("a", &domains.leaf, &["object", "put", "O", &file, "--name", "g"]);
    assert!(refused.status == 8 && refused.stderr.contains("another JetStream also stores"), "{refused:?}");
    assert_eq!((objects(&domains.hub), objects(&domains.leaf)), (json!(["f"]), json!([])));
}

#[test]
fn messages_for_the_domain_are_not_stored_elsewhere_without_a_word() {
    let domains = Domains::start();
    run_as("a", &domains.leaf, &["stream", "add", "LOCAL", "--subjects", "s"]).succeeds();
    let stored = domains.across(&["pub", "s", "x", "--jetstream"]);
    assert!(stored.status == 8 && stored.stderr.contains("LOCAL"), "{stored:?}");
    let url = format!("nats://a:a@{}", domains.leaf.address());
    run(&["pub", "s", "x", "--jetstream", "--js-domain", "leaf", "-s", &url]).succeeds();
}

#[test]
fn copies_to_a_linked_context_do_not_reach_their_source() {
    let (domains, home) = (Domains::start(), tempfile::tempdir().expect("a folder"));
    let on = |context: &str, words: &[&str]| run_at(home.path(), &[words, &["--context", context]].concat());
    for (name, server) in [("hub", &domains.hub), ("leaf", &domains.leaf)] {
        let url = format!("nats://a:a@{}", server.address());
        run_at(home.path(), &["context", "add", name, "-s", &url]).succeeds();
        on(name, &["kv", "add", "B"]).succeeds();
    }
    let info = |context, stream| on(context, &["stream", "info", stream, "-o", "json"]).json();
    let last = |context, stream| info(context, stream)["state"]["last_seq"].clone();
    on("hub", &["stream", "add", "S", "--subjects", "s.>"]).succeeds();
    on("hub", &["pub", "s.a", "x", "--count", "5", "--jetstream"]).succeeds();
    on("hub", &["stream", "clone", "S", "S", "--to-context", "leaf"]).succeeds();
    on("hub", &["stream", "clone", "S", "T", "--to-context", "hub", "--subjects", "t"]).succeeds();
    assert_eq!([last("hub", "S"), last("leaf", "S"), last("hub", "T")], [5, 5, 5]);
    assert_eq!(info("leaf", "S")["config"], info("hub", "S")["config"]);
    assert_eq!(on("leaf", &["stream", "get", "S", "5", "-o", "json"]).json()["subject"], "s.a");

    crate::tools::run::needs_release(11, "the tool finds the other stream by a message trace");
    let file = home.path().join("export").to_string_lossy().into_owned();
    on("hub", &["stream", "export", "S", "--file", &file]).succeeds();
    let refused = on("leaf", &["stream", "import", "S", &file, "--yes"]);
    assert!(refused.status == 8 && refused.stderr.contains("another JetStream"), "{refused:?}");
    assert_eq!([last("hub", "S"), last("leaf", "S")], [5, 5]);

    // Only the second subject is also stored behind the link.
    on("leaf", &["stream", "add", "U", "--subjects", "own,shared"]).succeeds();
    for subject in ["own", "shared"] {
        on("leaf", &["pub", subject, "x", "--jetstream"]).succeeds();
    }
    on("leaf", &["stream", "export", "U", "--file", &format!("{file}2")]).succeeds();
    on("hub", &["stream", "add", "U", "--subjects", "shared"]).succeeds();
    // The response follows the stream's interest over the link.
    domains.across(&["stream", "info", "U"]).succeeds();
    let refused = on("leaf", &["stream", "import", "U", &format!("{file}2"), "--yes"]);
    assert!(refused.status == 8 && refused.stderr.contains("\"shared\""), "{refused:?}");
    assert_eq!([last("hub", "U"), last("leaf", "U")], [0, 3]);

    on("hub", &["kv", "put", "B", "k", "v"]).succeeds();
    on("leaf", &["kv", "put", "B", "extra", "v"]).succeeds();
    on("hub", &["kv", "sync", "B", "B", "--to-context", "leaf", "--prune", "--yes"]).succeeds();
    assert_eq!([last("hub", "KV_B"), last("leaf", "KV_B")], [1, 3]);
}

#[test]
fn a_user_who_may_publish_only_on_the_subjects_of_a_stream_can_clone_it_only_while_it_is_empty() {
    let home = tempfile::tempdir().expect("a folder");
    let program = |words: &[&str]| {
        run_at(home.path(), words).succeeds();
    };
    let limited = r#"authorization { users: [{user: u, password: u, permissions: {publish: ["s.>", "$JS.API.>"]}}] }"#;
    let _servers = [("from", ""), ("to", limited)].map(|(name, rest)| {
        let config = format!("jetstream {{ store_dir: \"@DIR@/store\" }}\n{rest}");
        let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
        program(&["context", "add", name, "-s", &format!("nats://u:u@{}", server.address())]);
        server
    });
    program(&["stream", "add", "S", "--subjects", "s.>", "--context", "from"]);
    let clone = ["stream", "clone", "S", "S", "--context", "from", "--to-context", "to"];
    program(&clone);
    program(&["stream", "rm", "S", "--force", "--context", "to"]);
    program(&["pub", "s.a", "x", "--count", "3", "--jetstream", "--context", "from"]);
    run_at(home.path(), &clone).fails(8, "subscribers would receive them");
    assert_eq!(run_at(home.path(), &["stream", "info", "S", "--context", "to"]).status, 3);
}

#[test]
fn a_list_of_all_accounts_names_what_it_leaves_out() {
    let port = free_port().expect("a port");
    let start = |name: &str, leafnodes: String| {
        let config = format!(
            r#"server_name: {name}
jetstream {{ store_dir: "@DIR@/js", domain: {name} }}
accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}, S {{ users: [{{user: s, password: s}}] }} }}
system_account: S
leafnodes {{ {leafnodes} }}"#
        );
        Launch::new(Implementation::NatsServer).config(config).start().expect("the server starts")
    };
    let hub = start("hub", format!("listen: \"127.0.0.1:{port}\""));
    let _leaf = start("leaf", format!("remotes: [{{url: \"nats-leaf://s:s@127.0.0.1:{port}\", account: S}}]"));
    run_as("a", &hub, &["kv", "add", "B"]).succeeds();
    wait_until("both remarks", Duration::from_secs(20), || {
        let list = run_as("s", &hub, &["stream", "ls", "--all-accounts"]);
        Ok((list.stderr.contains("--js-domain: leaf") && list.stdout.contains("with --all")).then_some(()))
    })
    .expect("the leafnode connects");
}
