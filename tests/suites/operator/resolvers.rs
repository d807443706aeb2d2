//! Resolvers and the claims services, also between the two servers.

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use nkeys::KeyPair;
use serde_json::json;
use support::{FaultSwitches, Implementation, Launch, ReservedPort, on_both, on_ours};

use crate::operator::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::operator::tokens::{Operator, account_keys, merged, now, sign, user};
use crate::operator::{FULL, OURS, THEIRS, cluster, eventually, launch, other, start};

#[test]
fn claims_services_and_the_takeover_of_a_directory() {
    on_both(|implementation| {
        let (operator, [a, b, third]) = (Operator::new(), account_keys());
        let mut server = start(implementation, &operator.config(&FULL.replace("full,", "full, limit: 3,"), &[]))?;
        let (mut admin, jwt) = (operator.admin(&server)?, operator.account(&a, json!({})));
        let updated = admin.json("$SYS.REQ.CLAIMS.UPDATE", &jwt)?;
        assert_eq!(updated["data"], json!({"account": a.public_key(), "code": 200, "message": "jwt updated"}));
        admin.push(&operator.account(&b, json!({})))?;
        for rejected in ["x".to_owned(), operator.account(&third, json!({}))] {
            assert_eq!(admin.json("$SYS.REQ.CLAIMS.UPDATE", &rejected)?["error"]["code"], 500);
        }
        for (key, expected) in [(&a, jwt.as_str()), (&third, "")] {
            assert_eq!(
                admin.request(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.LOOKUP", key.public_key()), "")?.payload,
                expected.as_bytes()
            );
        }
        let mut deleted = Client::of(&server, &b)?;
        for (signer, key, is_allowed) in
            [(&Operator::new().key, &b, false), (&operator.key, &operator.system, false), (&operator.key, &b, true)]
        {
            let request = sign(signer, "generic", &signer.public_key(), json!({"accounts": [key.public_key()]}));
            assert_eq!(
                admin.json("$SYS.REQ.CLAIMS.DELETE", &request)?["data"]["message"] == "deleted 1 accounts",
                is_allowed
            );
        }
        assert_eq!(deleted.line()?, "-ERR 'Account Authentication Expired'");
        assert!(server.folder().join(format!("jwt/{}.jwt.deleted", b.public_key())).exists());
        assert_eq!(admin.json("$SYS.REQ.CLAIMS.LIST", "")?["data"].as_array().map(Vec::len), Some(2));
        admin.0.send("SUB pack 1\r\nPUB $SYS.REQ.CLAIMS.PACK pack 0\r\n\r\n")?;
        let pack = [(); 3].map(|()| admin.0.read_message().unwrap().payload);
        assert!(pack.contains(&format!("{}|{jwt}", a.public_key()).into_bytes()) && pack[2].is_empty());

        let directory = server.folder().join("jwt");
        for path in [directory.join(format!("{}.jwt", a.public_key())), directory] {
            assert_eq!(path.metadata().unwrap().mode() & 0o077, 0, "others may use {}", path.display());
        }

        server.server.stop()?;
        let files: Vec<_> = server.folder().join("jwt").read_dir().unwrap().map(|it| it.unwrap().path()).collect();
        let readable = || std::os::unix::fs::PermissionsExt::from_mode(0o644);
        files.iter().for_each(|path| std::fs::set_permissions(path, readable()).unwrap());
        let successor = start(
            other(implementation),
            &operator.config(&FULL.replace("@DIR@", server.folder().to_str().unwrap()), &[]),
        )?;
        let mode = server.folder().join(format!("jwt/{}.jwt", a.public_key())).metadata().unwrap().mode();
        assert!(other(implementation) != support::Implementation::NatsRs || mode & 0o077 == 0, "{mode:o}");
        Client::of(&successor, &a).map(drop)
    });
}

#[test]
fn full_resolvers_converge_on_the_newer_jwt() {
    on_both(|implementation| {
        let (operator, [a, b], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
        let (old, new) = (operator.account(&a, json!({})), operator.account(&a, json!({"revocations": {"*": now()}})));
        let [seed, joining] = cluster(&port).map(|cluster| cluster + FULL);
        let outdated = start(implementation, &operator.config(&seed, &[old, operator.account(&b, json!({}))]))?;
        let mut client = Client::of(&outdated, &a)?;
        let current = start(other(implementation), &operator.config(&joining, std::slice::from_ref(&new)))?;
        assert_eq!(client.line()?, "-ERR 'User Authentication Revoked'");
        eventually("the other account", || Ok(current.folder().join(format!("jwt/{}.jwt", b.public_key())).exists()))?;
        assert_eq!(std::fs::read_to_string(current.folder().join(format!("jwt/{}.jwt", a.public_key()))).unwrap(), new);
        Ok(())
    });
}

#[test]
fn a_cache_fetches_accounts_and_their_exporters_over_a_route() {
    on_both(|implementation| {
        let (operator, [a, b], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
        let accounts = [
            operator.account(&a, json!({"imports": [{"account": b.public_key(), "subject": "b", "type": "stream"}]})),
            operator.account(&b, json!({"exports": [{"subject": "b", "type": "stream"}]})),
        ];
        let [seed, joining] = cluster(&port);
        let full = start(other(implementation), &operator.config(&(seed + FULL), &accounts))?;
        let cache = start(
            implementation,
            &operator
                .config(&(joining + "resolver { type: cache, dir: \"@DIR@/jwt\", limit: 2, timeout: \"60s\" }"), &[]),
        )?;
        let mut admin = operator.admin(&cache)?;
        eventually("the route", || Ok(cache.monitor("/routez?subs=1")?.text().contains("CLAIMS.LOOKUP")))?;
        eventually("its other direction", || Ok(full.monitor("/routez?subs=1")?.text().contains("$SYS._INBOX")))?;
        let (mut receiver, mut sender) = (Client::of(&cache, &a)?, Client::of(&full, &b)?);
        receiver.run("SUB b 1\r\n")?;
        eventually("a message", || Ok(sender.may_publish("b")? && receiver.run("")?.contains("MSG b")))?;
        assert_eq!(std::fs::read_dir(cache.folder().join("jwt")).unwrap().count(), 2);
        admin.push(&operator.account(&b, json!({"revocations": {"*": now()}})))?;
        assert_eq!(sender.line()?, "-ERR 'User Authentication Revoked'");
        Ok(())
    });
}

#[test]
fn a_login_succeeds_although_the_first_lookup_of_its_account_is_lost() -> support::Result<()> {
    let (operator, [a]) = (Operator::new(), account_keys());
    let cache = start(OURS, &operator.config("resolver { type: cache, dir: \"@DIR@/jwt\", timeout: \"60s\" }", &[]))?;
    let (mut admin, jwt) = (operator.admin(&cache)?, operator.account(&a, json!({})));
    admin.run(&format!("SUB $SYS.REQ.ACCOUNT.{}.CLAIMS.LOOKUP 77\r\n", a.public_key()))?;
    let mut client = Client::begin(&cache, Some(&user(&a, json!({}))), json!({}))?;
    admin.0.read_message()?;
    let reply = admin.0.read_message()?.reply;
    admin.0.send(format!("PUB {reply} {}\r\n{jwt}\r\n", jwt.len()))?;
    assert_eq!(client.line()?, ACCEPTED);
    Ok(())
}

/// Serves JWTs by the last part of the path; returns its configuration line, and counts the requests for each key.
///
/// It redirects from `/moved/` to `/jwt/`.
fn account_server(pages: HashMap<String, String>) -> (String, Arc<Mutex<HashMap<String, usize>>>) {
    let (listener, requests) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(Mutex::new(HashMap::new())));
    let (address, seen) = (listener.local_addr().unwrap(), Arc::clone(&requests));
    std::thread::spawn(move || {
        for mut socket in listener.incoming().flatten() {
            let request: String =
                BufReader::new(&socket).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            if let Some((key, _)) = request.strip_prefix("GET /moved/").and_then(|rest| rest.split_once(' ')) {
                let _ = socket.write_all(format!("HTTP/1.0 302 X\r\nLocation: ../jwt/{key}\r\n\r\n").as_bytes());
                continue;
            }
            let key = request.strip_prefix("GET /jwt/").and_then(|rest| rest.split(' ').next()).unwrap_or("?");
            let body = pages.get(key).map_or("", String::as_str);
            let status = if !body.is_empty() || key.is_empty() { 200 } else { 404 };
            *seen.lock().unwrap().entry(key.to_owned()).or_default() += 1;
            let _ = socket.write_all(format!("HTTP/1.0 {status} X\r\n\r\n{body}").as_bytes());
        }
    });
    (format!("resolver: URL(\"http://{address}/jwt/\")"), requests)
}

#[test]
fn an_account_server_must_return_the_requested_account() {
    on_ours(|implementation| {
        let (operator, [a, unknown, swapped]) = (Operator::new(), account_keys());
        let pages = [(&a, &a), (&swapped, &a), (&operator.system, &operator.system)]
            .map(|(path, key)| (path.public_key(), operator.account(key, json!({}))));
        let resolver = account_server(pages.into()).0.replace("/jwt/", "/moved/");
        let server = start(implementation, &format!("operator: {:?}\n{resolver}", operator.jwt))?;
        for (key, expected) in [(&a, ACCEPTED), (&unknown, REJECTED), (&swapped, REJECTED)] {
            assert_eq!(outcome(&server, &user(key, json!({})))?, expected);
        }
        Ok(())
    });
}

#[test]
fn accounts_that_are_first_used_at_once_are_fetched_once() -> support::Result<()> {
    let count = test_size::size(100, 1000, 10_000);
    support::raise_open_files_limit()?;
    let (operator, [shared]) = (Operator::new(), account_keys());
    let keys: Vec<_> = (0..count).map(|_| KeyPair::new_account()).collect();
    let imports = json!({"imports": [{"account": shared.public_key(), "subject": "news", "type": "stream"}]});
    let exports = json!({"exports": [{"subject": "news", "type": "stream"}]});
    let pages =
        keys.iter().map(|key| (key, imports.clone())).chain([(&shared, exports), (&operator.system, json!({}))]);
    let (resolver, requests) =
        account_server(pages.map(|(key, claims)| (key.public_key(), operator.account(key, claims))).collect());
    let (faults, prepared) = FaultSwitches::install_in(Launch::new(OURS));
    // The timeout of a fetch is fixed, and a busy machine would exceed it. A long run has the machine to itself.
    if !test_size::is_long() {
        faults.set(0, "stopped", true);
    }
    let server = launch(prepared, &format!("operator: {:?}\n{resolver}", operator.jwt))?;
    // The first accounts have two users.
    let users: Vec<_> = keys[..20].iter().chain(&keys).map(|key| user(key, json!({}))).collect();
    let mut clients =
        users.iter().map(|user| Client::begin(&server, Some(user), json!({}))).collect::<support::Result<Vec<_>>>()?;
    let outcomes = clients.iter_mut().map(Client::line).collect::<support::Result<Vec<_>>>()?;
    assert!(outcomes.iter().all(|outcome| outcome == ACCEPTED), "{}", server.log());
    for client in &mut clients {
        client.run("SUB news 1\r\n")?;
    }
    Client::of(&server, &shared)?.may_publish("news")?;
    clients.iter_mut().try_for_each(|client| client.0.read_message().map(drop))?;
    let requests = requests.lock().unwrap();
    assert!(keys.iter().chain([&shared]).all(|key| requests[&key.public_key()] == 1));
    Ok(())
}

#[test]
fn a_reload_has_changed_the_preloaded_accounts_when_it_is_confirmed() {
    on_ours(|implementation| {
        let (operator, [removed, changed]) = (Operator::new(), account_keys());
        let [of_removed, old] = [&removed, &changed].map(|key| operator.account(key, json!({})));
        let server = start(implementation, &operator.config("resolver: MEM", &[of_removed.clone(), old.clone()]))?;
        let (mut admin, mut client) = (operator.admin(&server)?, Client::of(&server, &removed)?);
        Client::of(&server, &changed)?;
        let new = operator.account(&changed, json!({"revocations": {"*": now() + 3600}}));
        let text = std::fs::read_to_string(server.config_path()).unwrap().replace(&old, &new);
        let lines: Vec<_> = text.lines().filter(|line| !line.contains(&of_removed)).collect();
        std::fs::write(server.config_path(), lines.join("\n")).unwrap();
        let (id, of_changed) = (server.monitor("/varz")?.json()?["server_id"].take(), user(&changed, json!({})));
        let response = admin.json(&format!("$SYS.REQ.SERVER.{}.RELOAD", id.as_str().unwrap()), "")?;
        assert!(response["server"].is_object() && response["error"].is_null(), "{response}");
        assert_eq!(outcome(&server, &of_changed)?, REJECTED);
        assert_eq!(client.line()?, REJECTED);
        Ok(())
    });
}

#[test]
fn a_hard_deletion_leaves_no_file_and_the_account_can_return() {
    on_ours(|implementation| {
        let (operator, [a]) = (Operator::new(), account_keys());
        let resolver = FULL.replace("full,", "full, hard_delete: true,");
        let server = start(implementation, &operator.config(&resolver, &[operator.account(&a, json!({}))]))?;
        let (mut admin, mut client) = (operator.admin(&server)?, Client::of(&server, &a)?);
        let request = sign(&operator.key, "generic", &operator.key.public_key(), json!({"accounts": [a.public_key()]}));
        assert_eq!(admin.json("$SYS.REQ.CLAIMS.DELETE", &request)?["data"]["code"], 200);
        assert_eq!(client.line()?, "-ERR 'Account Authentication Expired'");
        let mut files: Vec<_> =
            server.folder().join("jwt").read_dir().unwrap().map(|it| it.unwrap().file_name()).collect();
        files.sort();
        let mut expected = vec![format!("{}.jwt", operator.system.public_key())];
        if implementation == Implementation::NatsRs {
            expected.push("deletions.jsonl".to_owned());
        }
        assert_eq!(files, Vec::from_iter(expected.iter().map(String::as_str)));
        assert_eq!(admin.json("$SYS.REQ.CLAIMS.UPDATE", &operator.account(&a, json!({})))?["data"]["code"], 200);
        assert_eq!(Client::of(&server, &a)?.run("SUB a 1\r\nPUB a 0\r\n\r\n")?, "MSG a 1 0");
        Ok(())
    });
}

#[test]
fn a_cache_fetches_a_file_again_after_its_ttl() -> support::Result<()> {
    let (operator, [fresh, stale], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let directory = tempfile::tempdir().unwrap();
    for (key, age) in [(&fresh, 0), (&stale, 7200)] {
        let mut file = std::fs::File::create(directory.path().join(format!("{}.jwt", key.public_key()))).unwrap();
        file.write_all(operator.account(key, json!({})).as_bytes()).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_secs(age)).unwrap();
    }
    let newer =
        [&fresh, &stale].map(|key| operator.account(key, json!({"default_permissions": {"pub": {"deny": ["x"]}}})));
    let [seed, joining] = cluster(&port);
    let full = start(THEIRS, &operator.config(&(seed + FULL), &newer))?;
    let resolver = format!("resolver {{ type: cache, dir: {:?}, ttl: \"1h\", timeout: \"60s\" }}", directory.path());
    let cache = start(OURS, &operator.config(&(joining + &resolver), &[]))?;
    eventually("the route", || Ok(cache.monitor("/routez?subs=1")?.text().contains("CLAIMS.LOOKUP")))?;
    eventually("its other direction", || Ok(full.monitor("/routez?subs=1")?.text().contains("$SYS._INBOX.")))?;
    assert!(Client::of(&cache, &fresh)?.may_publish("x")?);
    assert!(!Client::of(&cache, &stale)?.may_publish("x")?);
    Ok(())
}

#[test]
fn a_cache_does_not_accept_logins_to_a_loaded_account_beyond_its_ttl() -> support::Result<()> {
    let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let (revoked, kept) = (user(&a, json!({})), user(&a, json!({})));
    // Both JWTs are from the same second.
    let issued = |claims| operator.account(&a, merged(json!({"iat": 5}), &claims));
    let [seed, joining] = cluster(&port);
    let mut full = start(OURS, &operator.config(&(seed.clone() + FULL), &[issued(json!({}))]))?;
    let resolver = "resolver { type: cache, dir: \"@DIR@/jwt\", ttl: \"1s\", timeout: \"500ms\" }";
    let cache = start(OURS, &operator.config(&(joining + resolver), &[]))?;
    let mut client = None;
    eventually("a login", || Ok(client.insert(Client::begin(&cache, Some(&revoked), json!({}))?).line()? == ACCEPTED))?;
    let mut client = client.unwrap();
    full.server.stop()?;
    eventually("the end of the ttl", || Ok(outcome(&cache, &kept)? == REJECTED))?;
    assert!(client.may_publish("x")?, "connected users stay");
    let missed = issued(json!({"revocations": {revoked.key.public_key(): now()}}));
    let _full = start(OURS, &operator.config(&(seed + FULL), &[missed]))?;
    assert_eq!(client.line()?, "-ERR 'User Authentication Revoked'");
    eventually("another user", || Ok(outcome(&cache, &kept)? == ACCEPTED))?;
    assert_eq!(outcome(&cache, &revoked)?, REJECTED);
    Ok(())
}

#[test]
fn the_system_account_fills_an_empty_resolver() {
    on_ours(|implementation| {
        let (operator, [a]) = (Operator::new(), account_keys());
        let server = start(implementation, &format!("operator: {:?}\n{FULL}", operator.jwt))?;
        let forged = user(&a, json!({"issuer_account": operator.system.public_key()}));
        assert_eq!(outcome(&server, &forged)?, REJECTED);
        let (mut admin, revoked) = (operator.admin(&server)?, user(&operator.system, json!({})));
        let mut early = Client::login(&server, &revoked)?;
        admin.push(&operator.account(&operator.system, json!({"revocations": {revoked.key.public_key(): now()}})))?;
        assert_eq!(early.line()?, "-ERR 'User Authentication Revoked'");
        operator.admin(&server)?.push(&operator.account(&a, json!({})))?;
        Client::of(&server, &a).map(drop)
    });
}

#[test]
fn an_operator_can_be_named_by_its_key() {
    on_ours(|implementation| {
        let (operator, [a, foreign]) = (Operator::new(), account_keys());
        let accounts = [operator.account(&a, json!({})), Operator::new().account(&foreign, json!({}))];
        let config = operator.config("resolver: MEM", &accounts).replace(
            &format!("operator: {:?}", operator.jwt),
            &format!("trusted_keys: [{}]", operator.key.public_key()),
        );
        let server = start(implementation, &config)?;
        assert_eq!(outcome(&server, &user(&foreign, json!({})))?, REJECTED);
        assert_eq!(Client::begin(&server, None, json!({}))?.line()?, REJECTED);
        Client::of(&server, &a).map(drop)
    });
}
