//! What the tools say about wrong names, and the commands that they suggest.

use serde_json::json;
use support::{Implementation, Launch};

use crate::tools::run::tool::Tool;

const CONFIG: &str = r#"
server_name: north
http: "127.0.0.1:@HTTP_PORT@"
jetstream { store_dir: "@DIR@/store" }
accounts {
  SHOP { jetstream: enabled, users: [{user: shop, password: SECRET}] }
  OTHER { jetstream: enabled }
  SYS { users: [{user: admin, password: SECRET}] }
}
system_account: SYS
"#;

#[test]
fn an_error_names_the_mistake_and_its_commands_connect_in_the_same_way() {
    let server = Launch::new(Implementation::NatsRs).config(CONFIG).start().unwrap();
    let tool = Tool::of(&server);
    for user in ["shop", "admin"] {
        tool.run(&format!("context add {user} -s {} --user {user} --password SECRET", server.address()), &[])
            .succeeds();
    }
    let shop = |line: &str| tool.run(&format!("{line} --context shop"), &[]);
    let admin = |line: &str| tool.run(&format!("{line} --context admin"), &[]);
    for line in
        ["stream add ORDERS --subjects orders.>", "kv add CONFIG", "kv put CONFIG mail.host x", "object add FILES"]
    {
        shop(line).succeeds();
    }
    tool.run_with_input("object put FILES --name image.iso --context shop", &[], "x").succeeds();
    shop("consumer add ORDERS billing --filter order.new").fails(0, "the filter order.new matches no subject");

    let missing: serde_json::Value = serde_json::from_str(&shop("stream info ORDER -o json").stderr).unwrap();
    let error = &missing["error"];
    assert_eq!(
        (&error["code"], &error["err_code"], &error["exit_status"]),
        (&json!("not-found"), &json!(10059), &json!(3))
    );
    assert_eq!(error["message"], "stream not found (10059): \"ORDER\"");
    assert_eq!(error["hints"][0], "did you mean \"ORDERS\"?");
    assert_eq!(error["hints"][1], "list the streams: nats-rs stream ls --context shop");
    for (line, text) in [
        ("consumer info ORDERS biling", "\"biling\" in the stream \"ORDERS\"\nhint: did you mean \"billing\"?"),
        ("consumer next billing ORDERS", "swapped; the order is 'consumer next ORDERS billing'"),
        ("kv put key CONFIG SECRET", "swapped; the order is 'kv put CONFIG key'"),
        ("kv get config mail.host", "did you mean \"CONFIG\"?"),
        ("kv get CONFIG mail.hots", "did you mean \"mail.host\"?"),
        ("kv info FILES", "\"FILES\" is an object store: nats-rs object info FILES --context shop"),
        ("object info FILES image.is", "did you mean \"image.iso\"?"),
        ("context info shpo", "did you mean \"shop\"?"),
    ] {
        shop(line).fails(3, text);
    }
    shop("stream add PAID --subjects orders.paid").fails(1, "existing stream: ORDERS stores orders.>");

    admin("server info nort --timeout 1s").fails(3, "did you mean \"north\"?");
    admin("stream ls --account SHOPP").fails(3, "did you mean \"SHOP\"?");
    for line in ["stream info ORDERS --account OTHER", "consumer why ORDERS billing --account APP"] {
        admin(line).fails(3, "has no stream \"ORDERS\"; that is in the account SHOP");
    }
    admin("stream info ORDERS").fails(5, "--account");
    shop("stream info ORDERS --account SHOP").succeeds();
    shop("consumer why ORDERS billing --account SHOP --interval 1ms").fails(4, "does not advance");
    shop("stream info ORDERS --account OTHER").fails(6, "system account user");
    let undelete = admin("stream undelete");
    assert!(undelete.status == 5 && !undelete.stderr.contains("--account"), "{undelete:?}");

    let url = format!("nats://{}", server.address());
    let report = tool.run(&format!("doctor --expect 2 --interval 0 -s {url} --user admin --password SECRET"), &[]);
    assert!(report.stdout.contains(&format!("nats-rs server ls --server {url} --user admin\n")), "{report:?}");
    report.fails(4, "Add your password");
    let port = format!("http://127.0.0.1:{}", server.http_port());
    let report = crate::tools::run::run(&["doctor", "--interval", "0", "--expect", "2", "--http", &port]);
    assert!(report.stdout.contains(&format!("--account SHOP --server {url}\n")), "{report:?}");
    assert!(!report.stdout.contains("Next: nats-rs server"), "{report:?}");
    tool.run("-p 1 -sd data -js", &[]).fails(2, "nats-rs serve -p 1 -sd data -js");
}
