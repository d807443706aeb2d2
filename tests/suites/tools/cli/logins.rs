//! `auth nkey`, `account tls` and `server account`.

use serde_json::json;

use crate::tools::run::tool::{Tool, go_server};

/// The program in a directory in which it may write files.
fn run(tool: &Tool, line: &str) -> crate::tools::run::Run {
    let mut command = tool.command(line, &[]);
    command.current_dir(tool.folder());
    crate::tools::run::finish(command)
}

#[test]
fn keys_are_created_and_used() {
    let tool = Tool::with_url("127.0.0.1:1");
    for name in ["own", "other"] {
        run(&tool, &format!("auth nkey gen curve --public --output {name}")).succeeds();
    }
    std::fs::write(tool.folder().join("plain"), "a secret").expect("written");
    let public = |name: &str| run(&tool, &format!("auth nkey show {name}")).succeeds().trim().to_owned();
    run(&tool, &format!("auth nkey seal plain own {} --output sealed", public("other"))).succeeds();
    let opened = run(&tool, &format!("auth nkey unseal sealed other {}", public("own")));
    assert_eq!(opened.succeeds(), "a secret");
    run(&tool, &format!("auth nkey unseal sealed own {}", public("own"))).fails(1, "sealed");

    let made = run(&tool, "auth nkey gen user --public -o json").ok_json();
    let (seed, key) = (made["seed"].as_str().expect("a seed"), made["public_key"].as_str().expect("a key"));
    std::fs::write(tool.folder().join("user"), format!("# a comment\n{seed}\n")).expect("written");
    assert_eq!(public("user"), key);
    std::fs::write(tool.folder().join("signature"), run(&tool, "auth nkey sign plain user").succeeds())
        .expect("written");
    run(&tool, "auth nkey verify plain signature user").succeeds();
    run(&tool, "auth nkey verify sealed signature user").fails(4, "was not signed by this key");
    run(&tool, "auth nkey sign plain own").fails(1, "a curve key does not sign");
    run(&tool, "auth nkey verify plain signature own").fails(1, "a curve key does not sign");
    run(&tool, "auth nkey show plain").fails(2, "there is no nkey");

    // The server accepts a client that has the seed.
    let server = go_server(&format!("authorization {{ users: [{{nkey: {key}}}] }}"));
    let tool_with_key = Tool::of(&server);
    let seed_file = tool.folder().join("user");
    tool_with_key.run("pub a b --nkey {}", &[seed_file.to_str().expect("a plain path")]).succeeds();
}

#[test]
fn the_certificates_of_a_server_are_shown() {
    let file = |name: &str| format!("{}/suites/tools/cli/certificates/{name}", env!("CARGO_MANIFEST_DIR"));
    let (certificate, key) = (file("server.pem"), file("server-key.pem"));
    let server = go_server(&format!("tls {{ cert_file: {certificate:?}, key_file: {key:?} }}"));
    let tool = Tool::with_url(&format!("tls://localhost:{}", server.address().port()));
    let shown = tool.run("account tls -o json --tlsca {}", &[&certificate]).ok_json();
    assert_eq!(shown[0]["names"], json!(["localhost", "127.0.0.1"]));
    let pem = std::fs::read_to_string(&certificate).expect("a certificate");
    assert_eq!(shown[0]["pem"].as_str().expect("text").trim(), pem.trim());
    tool.run("account tls --expire-warn 200y --tlsca {}", &[&certificate]).fails(4, "a certificate expires at 2120");
    Tool::of(&go_server("")).run("account tls", &[]).fails(3, "does not use TLS");
}

#[test]
fn accounts_are_shown_and_emptied() {
    for implementation in [support::Implementation::NatsServer, support::Implementation::NatsRs] {
        let folder = tempfile::tempdir().expect("a folder");
        let server = crate::tools::cli::auditing::start(implementation, folder.path());
        let tool = Tool::of(&server);
        let account = |line: &str| tool.run(&format!("{line} --user a --password a"), &[]);
        let system = |line: &str| tool.run(&format!("{line} --user sys --password sys"), &[]);
        account("stream add S --subjects s --defaults --allow-msg-ttl").succeeds();
        account("stream add T --subjects t --defaults").succeeds();
        account("consumer add T C --pull --defaults").succeeds();
        let newer = system("server report downgrade 0 -o json").ok_json();
        assert_eq!(newer, json!({"streams": [{"account": "A", "name": "S", "api_level": 1}]}));
        assert_eq!(system("server report downgrade 9 -o json").ok_json(), json!({}));
        assert_eq!(system("server account info A -o json").ok_json()["account_name"], "A");
        system("server account info NONE").fails(3, "no account");
        system("server account purge A").fails(8, "");
        system("server account purge A --dry-run").succeeds();
        assert_eq!(account("stream ls -n").succeeds(), "S\nT\n");
        system("server account purge A -f").succeeds();
        assert_eq!(account("stream ls -n").succeeds(), "");
        system("server account purge NONE -f").fails(3, "no account");
        account("server account purge A -f").fails(6, "system account user");
    }
}
