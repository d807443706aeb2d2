//! Who may connect: the port's own users, cookies, connection types and certificates.

use std::fs;

use rcgen::{KeyPair, PublicKeyData};
use sha2::{Digest, Sha256};
use support::{Certificate, Implementation, Result, TestAuthority, on_ours};
use tempfile::TempDir;

use crate::websocket::Running;
use crate::websocket::client::{ACCEPTED, REJECTED, Socket, flush, log_in, stream};

/// An authority, and the files of a server that it has signed.
pub struct Certificates {
    pub authority: TestAuthority,
    directory: TempDir,
}

impl Certificates {
    pub fn new() -> Result<Self> {
        let (authority, directory) = (TestAuthority::new("trusted")?, TempDir::new().expect("a directory"));
        authority.issue("server", &["localhost"])?.write_to(directory.path(), "own")?;
        fs::write(directory.path().join("ca.pem"), authority.certificate_pem()).expect("a file");
        Ok(Self { authority, directory })
    }

    pub fn block(&self, more: &str) -> String {
        let [own, key, ca] = ["own.pem", "own-key.pem", "ca.pem"].map(|name| self.directory.path().join(name));
        format!("tls {{ cert_file: {own:?}, key_file: {key:?}, ca_file: {ca:?}\n{more} }}")
    }
}

fn pin(certificate: &Certificate) -> String {
    let key = KeyPair::from_pem(&certificate.key_pem).expect("a key").subject_public_key_info();
    format!("\"{}\"", data_encoding::HEXLOWER.encode(&Sha256::digest(key)))
}

fn user(name: &str, password: &str) -> String {
    format!(r#""user":"{name}","pass":"{password}""#)
}

/// Whether the WebSocket port and the standard port accept a CONNECT.
fn accepted(server: &Running, fields: &str) -> Result<[bool; 2]> {
    let responses = [log_in(&mut stream(server, None, "")?, fields)?, log_in(&mut server.server.open()?, fields)?];
    assert!(responses.iter().all(|response| [ACCEPTED, REJECTED].contains(&response.as_str())), "{responses:?}");
    Ok(responses.map(|response| response == ACCEPTED))
}

#[test]
fn the_authorization_of_the_port_replaces_that_of_the_server() {
    let logins =
        [String::new(), user("main", "m"), user("web", "w"), user("web", "m"), r#""auth_token":"t""#.to_owned()];
    let main = "authorization { user: main, password: m, timeout: 60 }";
    // For each login: w if the WebSocket port accepts it, s if the standard port does, b if both do.
    let cases = [
        ("", main, "-b---"),
        ("authorization { timeout: 50 }", main, "-b---"),
        ("authorization { user: web, password: w }", main, "-sw--"),
        ("authorization { token: t }", main, "-s--w"),
        ("authorization { user: web, password: w }", "", "ssbss"),
    ];
    on_ours(|implementation| {
        for (block, rest, expected) in cases {
            let server = Running::start(implementation, block, rest)?;
            let letter = |[websocket, standard]: [bool; 2]| {
                ['-', 'w', 's', 'b'][usize::from(websocket) + 2 * usize::from(standard)]
            };
            let got: String = logins.iter().map(|login| accepted(&server, login).map(letter)).collect::<Result<_>>()?;
            assert_eq!(got, expected, "{block} with {rest}");
            assert_eq!(stream(&server, None, "")?.info()?["auth_required"], true);
        }
        Ok(())
    });
}

#[test]
fn users_may_be_limited_to_one_port_and_each_has_its_default() {
    let users = |web_subject: &str| {
        format!(
            r#"authorization {{ timeout: 60, users: [
                {{ user: web, password: w, allowed_connection_types: [WEBSOCKET], permissions: {{ publish: {web_subject} }} }}
                {{ user: plain, password: p, allowed_connection_types: [STANDARD] }}
                {{ user: any, password: a }}
            ] }}
            no_auth_user: plain"#
        )
    };
    on_ours(|implementation| {
        let server = Running::start(implementation, "", &users("one"))?;
        let logins = [user("web", "w"), user("plain", "p"), user("any", "a"), String::new()];
        let got: Vec<_> = logins.iter().map(|login| accepted(&server, login)).collect::<Result<_>>()?;
        assert_eq!(got, [[true, false], [false, true], [true, true], [false, true]]);

        let server = Running::start(implementation, "no_auth_user: web", &users("one"))?;
        assert_eq!(accepted(&server, "")?, [true, true]);
        assert_eq!(accepted(&server, &user("any", "a"))?, [true, true]);
        let mut peer = stream(&server, None, "")?;
        assert_eq!(log_in(&mut peer, "")?, ACCEPTED);
        peer.send("PUB one 0\r\n\r\nPUB two 0\r\n\r\n")?;
        assert_eq!(peer.next_line()?, "-ERR 'Permissions Violation for Publish to \"two\"'");
        assert!(server.reload("no_auth_user: web", &users("two"))?);
        peer.send("PUB two 0\r\n\r\nPUB one 0\r\n\r\n")?;
        assert_eq!(peer.next_line()?, "-ERR 'Permissions Violation for Publish to \"one\"'");
        Ok(())
    });
}

#[test]
fn a_client_with_the_token_of_the_port_stays_after_a_reload() {
    on_ours(|implementation| {
        let block = "authorization { token: web }";
        let server = Running::start(implementation, block, "authorization { token: old, timeout: 60 }")?;
        let mut peer = stream(&server, None, "")?;
        assert_eq!(log_in(&mut peer, r#""auth_token":"web""#)?, ACCEPTED);
        assert!(server.reload(block, "authorization { token: new, timeout: 60 }")?);
        // nats-server has no lists of tokens.
        if implementation == Implementation::NatsRs {
            let listed = "authorization { token: [other, web] }";
            assert!(server.reload(listed, "authorization { token: new, timeout: 60 }")?);
        }
        assert_eq!(accepted(&server, r#""auth_token":"web""#)?, [true, false]);
        flush(&mut peer)
    });
}

#[test]
fn cookies_fill_what_connect_leaves_empty() {
    let names = "user_cookie: u, pass_cookie: p, token_cookie: t";
    let users = "authorization { timeout: 60, users: [{ user: ann, password: a }, { user: bob, password: b }] }";
    let of_users = [
        ("u=ann; p=a", "", ACCEPTED),
        ("other=1; p=\"a\"; u=ann", "", ACCEPTED),
        ("u=ann; p=b", "", REJECTED),
        ("U=ann; P=a", "", REJECTED),
        ("p=b", r#""user":"bob""#, ACCEPTED),
        ("u=ann; p=wrong", r#""pass":"a""#, ACCEPTED),
        ("u=ann; p=a", r#""user":"bob""#, REJECTED),
    ];
    let of_token =
        [("t=secret", "", ACCEPTED), ("t=wrong", "", REJECTED), ("t=secret", r#""auth_token":"wrong""#, REJECTED)];
    on_ours(|implementation| {
        let token = "authorization { timeout: 60, token: secret }";
        for (block, rest, cases) in
            [(names, users, &of_users[..]), (names, token, &of_token), ("", users, &[("u=ann; p=a; =a", "", REJECTED)])]
        {
            let server = Running::start(implementation, block, &format!("debug: true, trace: true\n{rest}"))?;
            for (cookies, fields, expected) in cases {
                let mut peer = stream(&server, None, &format!("Cookie: {cookies}\r\n"))?;
                assert_eq!(log_in(&mut peer, fields)?, *expected, "{cookies} with {fields}");
            }
            assert!(!server.is_ours() || !server.server.log().contains("secret"));
        }
        Ok(())
    });
}

#[test]
fn the_port_has_its_own_time_to_log_in() {
    on_ours(|implementation| {
        let server = Running::start(
            implementation,
            "authorization { timeout: 0.2 }",
            "authorization { token: t, timeout: 600 }",
        )?;
        let mut standard = server.server.open()?;
        assert_eq!(
            Socket::open(&server, "")?.transcript()?,
            "-ERR 'Authentication Timeout' | close 1008 Authentication Timeout"
        );
        assert_eq!(log_in(&mut standard, r#""auth_token":"t""#)?, ACCEPTED);
        Ok(())
    });
}

#[test]
fn certificates_name_users_and_are_pinned_and_renewed() {
    on_ours(|implementation| {
        let (old, new) = (Certificates::new()?, Certificates::new()?);
        let [ann, bob, eve] = ["ann", "bob", "eve"]
            .map(|name| old.authority.issue(name, &[&format!("{name}.example")]).expect("a certificate"));
        let users = "authorization { timeout: 60, users: [{ user: ann.example }, { user: bob.example }, { user: any, password: a }] }";
        let block = |pinned: &[&Certificate]| {
            let pins: Vec<_> = pinned.iter().map(|certificate| pin(certificate)).collect();
            format!(
                "same_origin: true\n{}",
                old.block(&format!("verify_and_map: true, pinned_certs: [{}]", pins.join(", ")))
            )
        };
        let server = Running::start(implementation, &block(&[&ann, &bob, &eve]), users)?;
        let open =
            |trusted: &Certificates, own, headers| stream(&server, Some(&trusted.authority.client(own)?), headers);
        let (mut stays, mut leaves) =
            (open(&old, Some(&ann), "Origin: https://localhost:8080\r\n")?, open(&old, Some(&bob), "")?);
        assert_eq!([log_in(&mut stays, "")?, log_in(&mut leaves, "")?], [ACCEPTED; 2]);
        assert_eq!(log_in(&mut open(&old, Some(&eve), "")?, &user("any", "a"))?, REJECTED);
        assert!(open(&old, None, "").is_err() && stream(&server, None, "").is_err());
        assert!(open(&old, Some(&ann), "Origin: http://localhost:8080\r\n").is_err());
        assert_eq!(log_in(&mut server.server.open()?, &user("any", "a"))?, ACCEPTED);
        let listed = &server.get("/connz?auth=1&user=ann.example")?["connections"][0];
        assert_eq!([&listed["type"], &listed["tls_version"]], ["websocket", "1.3"]);

        new.authority.issue("server", &["localhost"])?.write_to(old.directory.path(), "own")?;
        assert!(server.reload(&block(&[&ann, &bob, &eve]), users)?);
        assert!(open(&old, Some(&ann), "").is_err());
        assert_eq!(log_in(&mut open(&new, Some(&ann), "")?, "")?, ACCEPTED);
        let is_reloaded = server.reload(&block(&[&ann]), users)?;
        server.judge("a reload of pinned certificates", &is_reloaded.to_string(), "true");
        if is_reloaded {
            leaves.read_to_close()?;
            assert!(open(&new, Some(&bob), "").is_err());
        }
        flush(&mut stays)
    });
}

#[test]
fn the_pins_of_the_standard_port_do_not_apply() {
    on_ours(|implementation| {
        let certificates = Certificates::new()?;
        let other = pin(&certificates.authority.issue("other", &["other.example"])?);
        let (block, rest) =
            (certificates.block(""), certificates.block(&format!("verify: true, pinned_certs: [{other}]")));
        let server = Running::start(implementation, &block, &rest)?;
        let mut peer = stream(&server, Some(&certificates.authority.client(None)?), "")?;
        assert_eq!(log_in(&mut peer, "")?, ACCEPTED);
        assert!(server.reload(&block, &rest)?);
        flush(&mut peer)
    });
}
