//! Resolvers and the claims services, also between the two servers.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use serde_json::json;
use support::ReservedPort;

use crate::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::tokens::{Operator, account_keys, now, sign, user};
use crate::{FULL, OURS, cluster, eventually, on_both, other, start};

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

        server.server.stop()?;
        let successor = start(
            other(implementation),
            &operator.config(&FULL.replace("@DIR@", server.folder().to_str().unwrap()), &[]),
        )?;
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
fn an_account_server_is_requested_once_for_each_account() {
    on_both(|implementation| {
        let (operator, [a, unknown, swapped]) = (Operator::new(), account_keys());
        let pages = [(&a, &a), (&swapped, &a), (&operator.system, &operator.system)]
            .map(|(path, key)| (path.public_key(), operator.account(key, json!({}))));
        let (listener, requests) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(Mutex::new(String::new())));
        let (address, seen) = (listener.local_addr().unwrap(), Arc::clone(&requests));
        std::thread::spawn(move || {
            for mut socket in listener.incoming().flatten() {
                let request: String =
                    BufReader::new(&socket).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
                let body = pages
                    .iter()
                    .find(|(key, _)| request.starts_with(&format!("GET /jwt/{key} ")))
                    .map_or("", |(_, jwt)| jwt);
                let status = if !body.is_empty() || request.starts_with("GET /jwt/ ") { 200 } else { 404 };
                seen.lock().unwrap().push_str(&request);
                let _ = socket.write_all(format!("HTTP/1.0 {status} X\r\n\r\n{body}").as_bytes());
            }
        });
        let server =
            start(implementation, &format!("operator: {:?}\nresolver: URL(\"http://{address}/jwt/\")", operator.jwt))?;
        let ann = user(&a, json!({}));
        for client in [(); 4].map(|()| Client::begin(&server, Some(&ann), json!({}))) {
            assert_eq!(client?.line()?, ACCEPTED);
        }
        assert!(implementation != OURS || requests.lock().unwrap().matches(&a.public_key()).count() == 1);
        assert_eq!(
            [outcome(&server, &user(&unknown, json!({})))?, outcome(&server, &user(&swapped, json!({})))?],
            [REJECTED; 2]
        );
        Ok(())
    });
}
