//! `nats-rs auth`: both servers accept what it writes.

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{Implementation, Result, on_both};

use crate::operator::client::{Client, REJECTED, outcome};
use crate::operator::tokens::{User, claims_of};
use crate::operator::{OURS, Running, eventually, start};

/// A home directory, and a shell that finds the program.
pub struct Shell {
    home: tempfile::TempDir,
    /// The address of the server; at first with port 0, so that no command can connect by mistake.
    url: String,
}

impl Shell {
    pub fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(OURS.program().unwrap().canonicalize().unwrap(), home.path().join("nats-rs"))
            .unwrap();
        Self { home, url: "127.0.0.1:0".to_owned() }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    fn command(&self, line: &str) -> Command {
        let (mut command, home) = (Command::new("/bin/sh"), self.home.path());
        command
            .env_clear()
            .env("HOME", home)
            .env("PATH", format!("{}:/usr/bin:/bin", home.display()))
            .current_dir(home);
        command.env("NATS_URL", &self.url).env("NATS_TIMEOUT", "60s").args(["-f", "-c", &format!("exec {line}")]);
        command
    }

    /// Standard output, or standard error if the line fails.
    pub fn attempt(&self, line: &str) -> std::result::Result<String, String> {
        let output = self.command(line).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    pub fn auth(&self, line: &str) -> String {
        self.attempt(&format!("nats-rs auth {line}")).unwrap_or_else(|error| panic!("{line}: {error}"))
    }

    pub fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.auth(&format!("{line} -o json"))).expect(line)
    }

    pub fn fails(&self, line: &str, expected: &str) -> String {
        let error = self.attempt(&format!("nats-rs auth {line}")).expect_err(line);
        assert!(error.contains(expected), "{line}: {error}");
        error
    }

    /// Starts a server with a configuration that `operator config` has printed; later commands connect to it.
    pub fn serve(&mut self, implementation: Implementation, config: &str) -> Result<Running> {
        let server = start(implementation, &config.replace("\"./jwt\"", "\"@DIR@/jwt\""))?;
        self.url = server.address().to_string();
        Ok(server)
    }

    pub fn credentials(&self, file: &str) -> User {
        assert_eq!(self.path(file).metadata().unwrap().permissions().mode() & 0o077, 0);
        let text = std::fs::read_to_string(self.path(file)).unwrap();
        let line = |prefix| text.lines().find(|line| line.starts_with(prefix)).unwrap();
        User { jwt: line("eyJ").to_owned(), key: KeyPair::from_seed(line("SU")).unwrap() }
    }
}

struct Background(Child);

impl Drop for Background {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

#[test]
fn the_ten_commands_of_the_manual() {
    let page = include_str!("../../../docs/topics/operator.md");
    let mut blocks = page.split("```sh\n").skip(1).map(|block| block.split("```").next().unwrap());
    let (setup, attempts) = (blocks.next().unwrap(), blocks.next().unwrap());
    assert_eq!(setup.lines().count(), 10);
    on_both(|implementation| {
        let (mut shell, mut servers, mut services) = (Shell::new(), Vec::new(), Vec::new());
        for line in setup.lines() {
            match line.strip_suffix(" &") {
                Some("nats-rs serve -c server.conf") => {
                    servers.push(
                        shell.serve(implementation, &std::fs::read_to_string(shell.path("server.conf")).unwrap())?,
                    );
                }
                Some(line) => services.push(Background(shell.command(line).stdout(Stdio::null()).spawn().unwrap())),
                None => drop(shell.attempt(line).expect(line)),
            }
        }
        eventually("the service", || Ok(servers[0].monitor("/connz?subs=1")?.text().contains("$SYS.REQ.USER.AUTH")))?;
        for line in attempts.lines() {
            match shell.attempt(line) {
                Ok(_) => assert!(line.ends_with("# accepted"), "{line}"),
                Err(error) => assert!(
                    line.ends_with("# rejected") && error.contains("authorization violation"),
                    "{line}: {error}"
                ),
            }
        }
        let mut carol = Client::begin(&servers[0], None, json!({"user": "carol"}))?.accepted()?;
        assert_eq!(carol.json("$SYS.REQ.USER.INFO", "")?["data"]["account"], shell.json("account info SHOP")["sub"]);
        Ok(())
    });
}

#[test]
fn the_program_of_a_callout_gets_the_request_and_sets_permissions() {
    on_both(|implementation| {
        let mut shell = Shell::new();
        shell.auth("operator add O --strict");
        shell.auth("account add A");
        shell.auth("callout add AUTH --allowed-accounts A");
        let script =
            r#"grep -q '"user_nkey":"U' && test "$NATS_AUTH_PASSWORD" = sesame && printf %s "$NATS_AUTH_TOKEN""#;
        std::fs::write(shell.path("check"), script).unwrap();
        let server = shell.serve(implementation, &shell.auth("operator config --memory --sentinel AUTH/guest"))?;
        let _service =
            Background(shell.command("nats-rs auth callout serve AUTH A -- sh check > log").spawn().unwrap());
        eventually("the service", || Ok(server.monitor("/connz?subs=1")?.text().contains("$SYS.REQ.USER.AUTH")))?;
        let begin = |pass: &str, output: &str| {
            Client::begin(&server, None, json!({"user": "u", "pass": pass, "auth_token": output}))
        };
        let mut client = begin("sesame", r#"{"pub": {"deny": ["x"]}}"#)?.accepted()?;
        assert!(client.may_publish("y")? && !client.may_publish("x")?);
        for (pass, output) in [("wrong", ""), ("sesame", "yes"), ("sesame", r#"{"pub": {"deny": "x"}}"#)] {
            assert_eq!(begin(pass, output)?.line()?, REJECTED, "{pass} {output}");
        }
        assert!(!std::fs::read_to_string(shell.path("log")).unwrap().contains("sesame"));
        Ok(())
    });
}

#[test]
fn from_an_empty_store_to_revocations_and_a_deletion() {
    on_both(|implementation| {
        let mut shell = Shell::new();
        shell.auth(if implementation == OURS { "operator add O" } else { "operator add O --strict" });
        let server = shell.serve(implementation, &shell.auth("operator config --allow-delete"))?;
        for line in [
            "account add A --js-disk 1MB --connections 10",
            "account add B --expiry 30d",
            "account keys add A staff --pub-allow 'news.{{name()}}'",
            "user add ann A --key staff --credential ann.creds",
            "user add bob B --pub-deny x --connection standard --credential bob.creds",
            "account exports add News news.* A --private",
            "account exports activate news.* A B > activation",
            "account imports add News news.* B --source A --local 'a.$1' --activation activation",
            "account mappings add B old a.new",
            "account push --all",
        ] {
            shell.auth(line);
        }
        let [mut ann, mut bob] =
            ["ann.creds", "bob.creds"].map(|file| Client::login(&server, &shell.credentials(file)).unwrap());
        assert_eq!(bob.run("SUB a.* 1\r\nPUB old 0\r\n\r\n")?, "MSG a.new 1 0");
        assert!(!bob.may_publish("x")? && !ann.may_publish("news.bob")? && ann.may_publish("news.ann")?);
        assert_eq!(bob.0.read_message()?.subject, "a.ann");

        let file = shell.path(".local/share/nats/nsc/stores/O/accounts/A/A.jwt");
        let earlier = std::fs::read(&file).unwrap();
        shell.auth("account revocations add A B --export news.*");
        shell.auth("account push A");
        eventually("the revocation", || Ok(ann.may_publish("news.ann")? && bob.run("")?.is_empty()))?;
        shell.auth("user revoke ann A");
        shell.auth("user credential sys.creds sys SYS");
        shell.auth("account push A --creds sys.creds");
        assert_eq!(ann.line()?, "-ERR 'User Authentication Revoked'");
        std::fs::write(&file, earlier).unwrap();
        assert_eq!(
            shell.json(if implementation == OURS { "account pull --all" } else { "account pull A" })["accounts"],
            json!(["A"])
        );
        assert_eq!(shell.json("account revocations ls A").as_array().unwrap().len(), 2);
        shell.fails("user edit ann A --expiry 1h", "is revoked");
        shell.fails("operator validate", "1 of");

        let key = shell.json("account query B")["sub"].take();
        shell.auth("account rm B --force");
        shell.fails("account push --all --prune", "--yes");
        assert_eq!(shell.json("account push --all --prune --dry-run")["deleted"], json!([key]));
        assert_eq!(bob.run("")?, "");
        shell.auth("account push --all --prune --force");
        assert_eq!(bob.line()?, "-ERR 'Account Authentication Expired'");
        Ok(())
    });
}

#[test]
fn keys_are_replaced_and_accounts_move() -> Result<()> {
    let (mut shell, other) = (Shell::new(), Shell::new());
    shell.auth("operator add O");
    shell.auth("account add A");
    shell.auth("user add ann A --credential ann.creds");
    shell.auth("operator keys add");
    let key = shell.json("operator keys ls")[0]["key"].as_str().unwrap().to_owned();
    shell.auth(&format!("account sign A --key {key}"));
    shell.auth("account rename A B");
    assert_eq!(shell.json("account info B")["iss"], key);
    shell.fails(&format!("operator keys rm O {key} --force"), "has signed account \"B\"");
    let old = shell.json("operator info")["sub"].take();
    shell.auth("operator reissue --force");
    assert_ne!(shell.json("operator info")["sub"], old);

    other.auth("operator add P");
    other.auth("account add C");
    other.auth("user add carl C --credential carl.creds");
    let [jwt, creds] = ["C.jwt", "carl.creds"].map(|name| other.path(name).display().to_string());
    other.auth("account info C --raw > C.jwt");
    shell.fails(&format!("account import {jwt}"), "--sign");
    shell.auth(&format!("account import {jwt} --sign"));
    shell.auth(&format!("user import {creds}"));

    shell.auth("nkey gen curve --output-file curve");
    shell.auth("operator backup O backup --key curve");
    std::fs::remove_dir_all(shell.path(".local")).unwrap();
    shell.fails("operator restore O backup", "needs --key");
    shell.auth("operator restore O backup --key curve");
    shell.auth("user credential carl.creds carl C");
    shell.auth("user credential short.creds ann B --expire 1h");
    assert!(claims_of(&shell.credentials("short.creds").jwt)["exp"].is_i64());
    shell.auth("user add bob B --expiry 2d --credential bob.creds");
    shell.auth("operator expirations --within 1d");
    shell.fails("operator expirations --within 3d", "1 of");
    shell.auth("user rm bob B --revoke --force");
    shell.auth("operator validate");
    let server = shell.serve(crate::operator::THEIRS, &shell.auth("operator config --memory"))?;
    assert_eq!(outcome(&server, &shell.credentials("bob.creds"))?, REJECTED);
    ["ann.creds", "carl.creds", "short.creds"]
        .iter()
        .try_for_each(|file| Client::login(&server, &shell.credentials(file)).map(drop))
}

#[test]
fn mistakes_change_nothing_and_seeds_are_not_repeated() {
    let shell = Shell::new();
    shell.auth("operator add O");
    shell.auth("account add A --jetstream");
    shell.auth("user add ann A --credential ann.creds");
    let (before, seed) = (shell.auth("account info A --raw"), shell.credentials("ann.creds").key.seed().unwrap());
    for (line, error) in [
        ("account add A", "already exists"),
        ("account add ../A", "invalid account name"),
        ("account edit A --js-tier 3 --js-disk 1GB", "--jetstream=false"),
        ("account rm SYS --force", "system account"),
        ("account exports add X x A --response-type Stream", "settings of a service"),
        ("account imports add X x A", "--source"),
        ("account mappings add A a.* 'b.$2'", "wildcard"),
        ("user edit ann A --pub-deny a..b", "invalid subject"),
        ("user edit ann A --times 9-17", "invalid time"),
        ("user credential ann.creds sys SYS", "does not belong"),
        ("operator config --sentinel A/ann", "not a bearer user"),
    ] {
        shell.fails(line, error);
    }
    for line in ["user info SEED A", "account import SEED", "callout edit A --auth-users ann --xkey SEED"] {
        assert!(!shell.fails(&line.replace("SEED", &seed), "error").contains(&seed), "{line}");
    }
    assert_eq!(shell.auth("account info A --raw"), before);
}
