//! `nats-rs auth`: both servers accept what it writes.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use nkeys::KeyPair;

use crate::client::Client;
use crate::tokens::User;
use crate::{OURS, eventually, on_both, start};

fn auth(home: &Path, line: &str) -> Result<String, String> {
    let mut command = Command::new(OURS.program().unwrap());
    let output =
        command.env_clear().env("HOME", home).current_dir(home).arg("auth").args(line.split(' ')).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

fn credentials(file: &Path) -> User {
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
    let text = std::fs::read_to_string(file).unwrap();
    let line = |prefix| text.lines().find(|line| line.starts_with(prefix)).unwrap();
    User { jwt: line("eyJ").to_owned(), key: KeyPair::from_seed(line("SU")).unwrap() }
}

#[test]
fn from_an_empty_store_to_a_revocation() {
    on_both(|implementation| {
        let home = tempfile::tempdir().unwrap();
        let home = home.path();
        let run = |line: &str| auth(home, line).expect(line);
        run(if implementation == OURS { "operator add O" } else { "operator add O --strict" });
        run("user credential sys.creds sys SYS");
        let server = start(implementation, &run("operator config --dir @DIR@/jwt"))?;
        let online =
            |line| run(&format!("account {line} --server {} --creds sys.creds --timeout 60s", server.address()));
        run("account add A --js-disk 1MB --connections 10");
        run("account add B --expiry 30d");
        run("account keys add A staff --pub-allow news.{{name()}}");
        run("user add ann A --key staff --credential ann.creds");
        run("user add bob B --pub-deny x --credential bob.creds");
        run("account exports add A news.* --private");
        std::fs::write(home.join("activation"), run("account exports activate A news.* B")).unwrap();
        run("account imports add B news.* A --local a.$1 --activation activation");
        online("push A");
        online("push B");
        let [mut ann, mut bob] =
            ["ann.creds", "bob.creds"].map(|file| Client::login(&server, &credentials(&home.join(file))).unwrap());
        bob.run("SUB a.* 1\r\n")?;
        assert!(!bob.may_publish("x")? && !ann.may_publish("news.bob")? && ann.may_publish("news.ann")?);
        assert_eq!(bob.0.read_message()?.subject, "a.ann");

        let file = home.join(".local/share/nats/nsc/stores/O/accounts/A/A.jwt");
        let earlier = std::fs::read(&file).unwrap();
        run("account exports revoke A news.* B");
        online("push A");
        eventually("the revocation", || Ok(ann.may_publish("news.ann")? && bob.run("")?.is_empty()))?;
        run("user revoke ann A");
        online("push A");
        assert_eq!(ann.line()?, "-ERR 'User Authentication Revoked'");
        std::fs::write(&file, earlier).unwrap();
        online("pull A");
        assert!(run("operator validate").contains("revoked"));
        for (line, error) in [
            ("account add A", "already exists"),
            ("account add ../A", "invalid account name"),
            ("user edit ann A --expiry 1h", "is revoked"),
            ("user edit bob B --pub-deny a..b", "invalid subject"),
            ("user credential ann.creds bob B", "does not belong"),
        ] {
            assert!(auth(home, line).expect_err(line).contains(error), "{line}");
        }
        Ok(())
    });
}
