//! Roles in configuration files, JWTs, templates and the tools. `tests/suites/interop/roles.py` uses them with official clients.

use serde_json::{Value, json};
use support::{ReservedPort, Result};

use crate::operator::client::{Client, REJECTED, outcome};
use crate::operator::commands::Shell;
use crate::operator::role_subjects::subjects_of;
use crate::operator::tokens::{Operator, account_keys, merged, user};
use crate::operator::{OURS, Running, THEIRS, eventually, start};

/// The domain has the name of a stream, so the long form of every acknowledgement begins like the short form of that one.
const JETSTREAM: &str = "jetstream { store_dir: \"@DIR@/js\", domain: S }\nfeature_flags { js_ack_fc_v2: true }";

/// Roles, each with its stream.
const ROLES: [(&str, &str); 8] = [
    ("consume.S.C", "S"),
    ("read.S", "S"),
    ("manage.S", "S"),
    ("kv-read.B", "KV_B"),
    ("kv-write.B", "KV_B"),
    ("object-read.B", "OBJ_B"),
    ("object-write.B", "OBJ_B"),
    ("list", ""),
];

fn by_password(server: &Running, name: &str) -> Result<Client> {
    Client::begin(server, None, json!({"user": name, "pass": "p"}))?.accepted()
}

fn allowing(role: &str) -> Value {
    json!({"pub": {"allow": [format!("$ROLE.{role}")]}})
}

fn try_all_roles(mut admin: Client, login: impl Fn(&str) -> Result<Client>) -> Result<()> {
    for stream in ["S", "T"] {
        let config = json!({"name": stream, "storage": "memory"});
        admin.json(&format!("$JS.API.STREAM.CREATE.{stream}"), &config.to_string())?;
        admin.json(stream, "order")?;
        let config = json!({"stream_name": stream, "config": {"durable_name": "C", "ack_policy": "explicit"}});
        admin.json(&format!("$JS.API.CONSUMER.CREATE.{stream}.C"), &config.to_string())?;
    }
    let foreign_ack = admin.request("$JS.API.CONSUMER.MSG.NEXT.T.C", "")?.reply;
    assert!(foreign_ack.starts_with("$JS.ACK.S."), "{foreign_ack}");
    for (role, own) in ROLES {
        let mut client = login(role)?;
        assert!(client.json("$JS.API.INFO", "")?["streams"] == 2, "{role}");
        assert!(own.is_empty() || client.may_publish(&format!("$JS.API.STREAM.INFO.{own}"))?, "{role}");
        assert_eq!(client.may_publish("$KV.B.key")?, role == "kv-write.B");
        assert_eq!(client.may_publish("$O.B.M.name")?, role == "object-write.B");
        let others = ["S", "T", "KV_B", "OBJ_B"].into_iter().filter(|stream| *stream != own);
        let mut denied = Vec::from_iter(others.flat_map(|stream| subjects_of(stream, "S")));
        denied.extend([&*foreign_ack, "S", "$KV.C.key", "$O.C.M.name", "$JS.S.API.STREAM.INFO.T"].map(String::from));
        let errors = client.run(&String::from_iter(denied.iter().map(|it| format!("PUB {it} 0\r\n\r\n"))))?;
        assert_eq!(errors.matches("Permissions Violation for Publish").count(), denied.len(), "{role}: {errors}");
    }
    let mut worker = login("consume.S.C")?;
    let message = worker.request("$JS.API.CONSUMER.MSG.NEXT.S.C", "")?;
    worker.request(&message.reply, "+ACK")?;
    assert_eq!(worker.json("$JS.API.CONSUMER.INFO.S.C", "")?["ack_floor"]["stream_seq"], 1);
    assert!(!worker.may_publish("$JS.API.CONSUMER.MSG.NEXT.S.D")? && !worker.may_publish("$JS.API.DIRECT.GET.S")?);
    // The body of a request cannot name another stream either.
    let config = json!({"stream_name": "T", "config": {"name": "D"}}).to_string();
    assert_eq!(login("read.S")?.json("$JS.API.CONSUMER.CREATE.S.D", &config)?["error"]["err_code"], 10056);
    Ok(())
}

#[test]
fn roles_in_a_file_reach_only_their_stream() -> Result<()> {
    let entry = |(role, _)| format!("{{ user: {role:?}, password: p, permissions {{ publish: \"$ROLE.{role}\" }} }}\n");
    let users = ROLES.map(entry).concat();
    let accounts = format!("accounts {{ A {{ jetstream: enabled, users: [{users}{{ user: admin, password: p }}] }} }}");
    let server = start(OURS, &format!("{JETSTREAM}\n{accounts}"))?;
    try_all_roles(by_password(&server, "admin")?, |role| by_password(&server, role))
}

#[test]
fn roles_in_jwts_reach_only_their_stream() -> Result<()> {
    let (operator, [a]) = (Operator::new(), account_keys());
    let account = operator.account(&a, json!({"limits": {"mem_storage": -1, "streams": -1, "consumer": -1}}));
    let server = start(OURS, &operator.config(&format!("resolver: MEMORY\n{JETSTREAM}"), &[account]))?;
    try_all_roles(Client::of(&server, &a)?, |role| Client::login(&server, &user(&a, allowing(role))))
}

#[test]
fn templates_and_defaults_have_roles_and_a_bad_role_fails_the_login() -> Result<()> {
    let (operator, [a, scoped]) = (Operator::new(), account_keys());
    let template = json!({"pub": {"allow": ["$ROLE.kv-read.{{name()}}", "{{tag(team)}}.list"]}});
    let scope = json!({"kind": "user_scope", "key": scoped.public_key(), "template": template});
    let account = operator.account(&a, json!({"signing_keys": [scope], "default_permissions": allowing("list")}));
    let config = operator.config("resolver: MEMORY", &[account]);
    let (server, theirs) = (start(OURS, &config)?, start(THEIRS, &config)?);
    let of_scope =
        |claims| user(&scoped, merged(json!({"issuer_account": a.public_key(), "subs": 0, "payload": 0}), &claims));
    let mut client = Client::of(&server, &a)?;
    assert!(client.may_publish("$JS.API.STREAM.LIST")? && !client.may_publish("a")?);
    assert!(!Client::of(&theirs, &a)?.may_publish("$JS.API.STREAM.LIST")?);
    let mut client = Client::login(&server, &of_scope(json!({"name": "ann", "tags": ["team:$ROLE"]})))?;
    assert!(client.may_publish("$JS.API.DIRECT.GET.KV_ann")? && !client.may_publish("$JS.API.DIRECT.GET.KV_bob")?);
    assert!(!client.may_publish("$JS.API.STREAM.LIST")?, "a value has made a role");
    for (user, cause) in [
        (of_scope(json!({"name": "*"})), "a bucket must be a name"),
        (of_scope(json!({"name": "ann b", "tags": ["team:a"]})), "takes one bucket"),
        (user(&a, allowing("consume.S")), "takes a stream and a consumer"),
        (user(&a, allowing("read.")), "or a name of 1 to 255 bytes"),
        (user(&a, json!({"pub": {"deny": ["$ROLE.list"]}})), "can include roles"),
        (user(&a, json!({"sub": {"allow": ["$ROLE.list q"]}})), "can include roles"),
    ] {
        assert_eq!(outcome(&server, &user)?, REJECTED, "{cause}");
        server.wait_for_log(cause)?;
    }
    Ok(())
}

#[test]
fn a_reload_changes_the_roles_of_clients_and_leafnodes() -> Result<()> {
    let port = ReservedPort::new()?;
    let account = "default_permissions { publish: \"$ROLE.kv-write.OLD\" }, users: [{ user: u, password: p }]";
    let hub =
        start(OURS, &format!("accounts {{ A {{ {account} }} }}\nleafnodes {{ listen: \"{}\" }}", port.address()))?;
    let mut client = by_password(&hub, "u")?;
    let sent_to_leafnode = || -> Result<String> {
        let mut leafnode = Client(support::Peer::open(port.address())?);
        leafnode.0.info()?;
        leafnode.0.send("CONNECT {\"name\":\"L\",\"user\":\"u\",\"pass\":\"p\"}\r\n")?;
        Ok(leafnode.0.info()?["export"]["allow"].to_string())
    };
    let sent = sent_to_leafnode()?;
    assert!(sent.contains("\"$KV.OLD.>\"") && !sent.contains("$ROLE"), "{sent}");
    let text = std::fs::read_to_string(hub.config_path()).unwrap();
    let reload = |role: &str| {
        std::fs::write(hub.config_path(), text.replace("kv-write.OLD", role)).unwrap();
        hub.signal(rustix::process::Signal::HUP)
    };
    reload("kv-wirte.NEW")?;
    hub.wait_for_log("invalid role \"$ROLE.kv-wirte.NEW\"")?;
    assert!(client.may_publish("$KV.OLD.key")? && !client.may_publish("$KV.NEW.key")?);
    reload("kv-write.NEW")?;
    // Clients get the change a moment before leafnodes.
    hub.wait_for_log("Reloaded server configuration")?;
    eventually("the new role", || client.may_publish("$KV.NEW.key"))?;
    assert!(!client.may_publish("$KV.OLD.key")? && sent_to_leafnode()?.contains("\"$KV.NEW.>\""));
    Ok(())
}

#[test]
fn config_check_shows_roles_and_rejects_bad_ones() {
    let shell = Shell::new();
    let check = |text: &str, flags: &str| {
        std::fs::write(shell.path("a.conf"), text).unwrap();
        shell.attempt(&format!("nats-rs config check a.conf {flags} 1>&2"))
    };
    let of_user = |permissions: &str| {
        let key = nkeys::KeyPair::new_user().public_key();
        format!("authorization {{ users: [\n{{ nkey: {key}, permissions {{ {permissions} }} }}] }}")
    };
    assert!(check(&of_user("publish: '$ROLE.list', subscribe: '_INBOX_ann.>'"), "--strict").is_ok());
    let shown = check(&of_user("publish: '$ROLE.list', subscribe: '_INBOX.>'"), "--strict").unwrap_err();
    assert!(
        shown.contains("to publish to:\n  $JS.API.INFO\n  $JS.API.STREAM.NAMES\n  $JS.API.STREAM.LIST\n"),
        "{shown}"
    );
    assert!(shown.contains("a.conf:2:") && shown.contains("the inboxes of other users"), "{shown}");
    for text in [
        of_user("publish: ['a', '$ROLE.list.S']"),
        of_user("publish { deny: '$ROLE.list' }"),
        of_user("subscribe: '$ROLE.list q'"),
        of_user("subscribe { deny: '$ROLE.list' }"),
        "accounts { A { default_permissions { publish: '$ROLE.list.S' } } }".into(),
        "cluster { port: -1, permissions { import: '$ROLE.list' } }".into(),
        "leafnodes { remotes: [{ url: 'nats://127.0.0.1:1', deny_exports: '$ROLE.list' }] }".into(),
    ] {
        let shown = check(&text, "").expect_err(&text);
        assert!(shown.contains("error: invalid role \"$ROLE.list"), "{shown}");
    }
}

#[test]
fn the_auth_commands_show_roles_and_reject_bad_ones() {
    let shell = Shell::new();
    shell.auth("operator add acme");
    shell.auth("account add A");
    shell.auth("user add ann A --pub-allow '$ROLE.list'");
    let subjects = json!(["$JS.API.INFO", "$JS.API.STREAM.NAMES", "$JS.API.STREAM.LIST"]);
    assert_eq!(shell.json("user info ann A")["roles"], json!({"$ROLE.list": subjects}));
    assert!(shell.auth("user info ann A 2>&1").contains("the inboxes of other users"));
    shell.auth("account keys add A readers --pub-allow '$ROLE.kv-read.{{name()}}' --sub-allow '_INBOX_{{name()}}.>'");
    shell.auth("user add bob A --key readers");
    let shown = shell.auth("user info bob A 2>&1");
    assert!(shown.contains("$JS.API.DIRECT.GET.KV_bob") && !shown.contains("warning"), "{shown}");
    shell.fails("user add 'b+b' A --key readers", "a bucket must be a name");
    shell.fails("user add cat A --pub-allow '$ROLE.raed.S'", "invalid role \"$ROLE.raed.S\"");
    shell.fails("user edit ann A --pub-deny '$ROLE.list'", "can include roles");
    shell.fails("account edit A --pub-allow '$ROLE.read'", "takes one stream");
    shell.fails("account keys edit A readers --pub-allow '$ROLE.consume.{{name()}}'", "a stream and a consumer");
}
