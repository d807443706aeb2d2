//! JWTs of the official library, in the stores and backups of the official tools.

use std::fs;
use std::path::Path;

use nkeys::KeyPair;
use serde_json::{Value, json};

use crate::operator::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::operator::commands::Shell;
use crate::operator::tokens::User;
use support::on_both;

const BACKUP: &str = include_str!("../../fixtures/operator/backup.json");

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn write(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, content)).unwrap();
}

/// Writes an operator, account or user where `nsc` does.
fn lay_out(item: &Value, directory: &Path, keys: &Path) {
    write(&directory.join(format!("{}.jwt", text(&item["name"]))), text(&item["token"]));
    for seed in list(&item["signingKeys"]).iter().chain([&item["key"]]).map(|key| text(&key["key"])) {
        let key = KeyPair::from_seed(seed).unwrap().public_key();
        write(&keys.join(format!("keys/{}/{}/{key}.nk", &key[..1], &key[1..3])), seed);
    }
    for account in list(&item["accounts"]) {
        lay_out(account, &directory.join("accounts").join(text(&account["name"])), keys);
    }
    list(&item["users"]).iter().for_each(|user| lay_out(user, &directory.join("users"), keys));
}

fn user(backup: &Value, name: &str) -> User {
    let mut users = list(&backup["accounts"]).iter().flat_map(|account| list(&account["users"]));
    let user = users.find(|user| user["name"] == name).unwrap();
    User { jwt: text(&user["token"]).to_owned(), key: KeyPair::from_seed(text(&user["key"]["key"])).unwrap() }
}

#[test]
fn a_store_of_nsc_is_used_where_its_settings_put_it() {
    let backup: Value = serde_json::from_str(BACKUP).unwrap();
    on_both(|implementation| {
        let mut shell = Shell::new();
        lay_out(&backup, &shell.path("elsewhere/official"), &shell.path(".nkeys"));
        let settings = json!({"store_root": shell.path("elsewhere"), "operator": "official"});
        write(&shell.path(".config/nats/nsc/nsc.json"), &settings.to_string());
        shell.auth("operator add second");
        assert!(shell.path("elsewhere/second/.nsc").exists());
        assert_eq!(shell.json("operator validate").as_array().unwrap().len(), 10);

        let server = shell.serve(implementation, &shell.auth("operator config --memory"))?;
        let [mut ann, mut bob] = ["ann", "bob"].map(|name| Client::login(&server, &user(&backup, name)).unwrap());
        bob.run("SUB news.* 1\r\n")?;
        assert!(!bob.may_publish("x")? && !ann.may_publish("news.bob")? && ann.may_publish("news.ann")?);
        assert_eq!(bob.0.read_message()?.subject, "news.ann");
        assert_eq!(
            [outcome(&server, &user(&backup, "version1"))?, outcome(&server, &user(&backup, "revoked"))?],
            [ACCEPTED, REJECTED]
        );

        shell.auth("user revoke bob SHOP");
        shell.auth("account push SHOP");
        assert_eq!(bob.line()?, "-ERR 'User Authentication Revoked'");
        assert_eq!(shell.json("account info SHOP")["nats"]["description"], "no flag sets this");
        shell.auth("operator select second");
        assert_eq!(shell.auth("account ls --names"), "SYS\n");
        Ok(())
    });
}

#[test]
fn a_backup_of_the_official_tool_is_restored_and_written_again() {
    let shell = Shell::new();
    write(&shell.path("backup"), BACKUP);
    shell.auth("operator restore official backup");
    shell.fails("operator restore official backup", "already exists");
    shell.auth("operator backup official again");
    let (original, again): (Value, Value) = (
        serde_json::from_str(BACKUP).unwrap(),
        serde_json::from_slice(&fs::read(shell.path("again")).unwrap()).unwrap(),
    );
    let (mut open, mut compared) = (vec![(&original, &again)], 0);
    while let Some((one, other)) = open.pop() {
        assert_eq!(
            (&one["token"], &one["key"], list(&one["signingKeys"])),
            (&other["token"], &other["key"], list(&other["signingKeys"]))
        );
        compared += 1;
        for name in ["accounts", "users"] {
            let find = |part: &Value| list(&other[name]).iter().find(|found| found["name"] == part["name"]).unwrap();
            open.extend(list(&one[name]).iter().map(|part| (part, find(part))));
        }
    }
    assert_eq!(compared, 9);
}
