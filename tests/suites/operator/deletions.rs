//! Deleted accounts stay deleted, and pushed ones stay, whichever resolver was down at the time.

use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{ReservedPort, Result};

use crate::operator::client::{ACCEPTED, Client, REJECTED, outcome};
use crate::operator::tokens::{Operator, account_keys, now, sign, user};
use crate::operator::{FULL, OURS, Running, THEIRS, cluster, eventually, start};

fn request(signer: &KeyPair, accounts: &[&KeyPair], expires: i64) -> String {
    let keys: Vec<_> = accounts.iter().map(|key| key.public_key()).collect();
    sign(signer, "generic", &signer.public_key(), json!({"accounts": keys, "exp": expires}))
}

fn delete(operator: &Operator, server: &Running, accounts: &[&KeyPair]) -> Result<()> {
    let response =
        operator.admin(server)?.json("$SYS.REQ.CLAIMS.DELETE", &request(&operator.key, accounts, now() + 600))?;
    assert_eq!(response["data"]["code"], 200, "{response}");
    Ok(())
}

fn has(server: &Running, account: &KeyPair) -> bool {
    server.folder().join(format!("jwt/{}.jwt", account.public_key())).exists()
}

fn login(server: &Running, account: &KeyPair) -> Result<String> {
    outcome(server, &user(account, json!({})))
}

/// Two resolvers that have the same accounts in `resolver_preload`. A login to an account that neither has fails at once.
fn pair(operator: &Operator, port: &ReservedPort, accounts: &[String]) -> Result<[Running; 2]> {
    let resolver = FULL.replace("60s", "10ms");
    let [seed, joining] = cluster(port).map(|cluster| operator.config(&(cluster + &resolver), accounts));
    Ok([start(OURS, &seed)?, start(OURS, &joining)?])
}

#[test]
fn a_resolver_that_returns_learns_of_a_deletion_and_then_of_a_push() -> Result<()> {
    let (operator, [a, b, witness], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let jwts = [&a, &b].map(|key| operator.account(key, json!({})));
    let [mut one, mut other] = pair(&operator, &port, &jwts)?;
    other.server.kill()?;
    delete(&operator, &one, &[&a, &b])?;
    one.server.kill()?;
    other.server.restart()?;
    let mut client = Client::of(&other, &a)?;
    one.server.restart()?;
    assert_eq!(client.line()?, "-ERR 'Account Authentication Expired'");
    eventually("the deletion", || Ok(!has(&other, &a) && !has(&other, &b)))?;
    assert!(!has(&one, &a) && !has(&one, &b));
    assert_eq!([login(&one, &a)?, login(&other, &a)?], [REJECTED; 2]);

    // The same JWT returns while the other resolver is down with the request.
    other.server.kill()?;
    let mut admin = operator.admin(&one)?;
    admin.push(&jwts[0])?;
    admin.push(&operator.account(&witness, json!({})))?;
    one.server.kill()?;
    one.server.restart()?;
    let mut client = Client::of(&one, &a)?;
    other.server.restart()?;
    eventually("the push", || Ok(has(&other, &a) && has(&other, &witness)))?;
    assert_eq!(client.run("")?, "");
    assert_eq!([login(&other, &a)?, login(&one, &b)?, login(&other, &b)?], [ACCEPTED, REJECTED, REJECTED]);
    Ok(())
}

#[test]
fn a_push_to_a_resolver_that_has_missed_the_deletion_restores_the_account() -> Result<()> {
    let (operator, [a, b], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let jwts = [&a, &b].map(|key| operator.account(key, json!({})));
    let [mut one, mut other] = pair(&operator, &port, &jwts)?;
    other.server.kill()?;
    delete(&operator, &one, &[&a, &b])?;
    one.server.kill()?;
    other.server.restart()?;
    operator.admin(&other)?.push(&jwts[0])?;
    let mut client = Client::of(&other, &a)?;
    one.server.restart()?;
    eventually("both decisions", || Ok(has(&one, &a) && !has(&other, &b)))?;
    assert_eq!(client.run("")?, "");
    Ok(())
}

#[test]
fn only_the_system_account_reads_the_kept_deletions() -> Result<()> {
    let (operator, [deleted, tenant], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let [seed, _] = cluster(&port);
    let jwts = [&deleted, &tenant].map(|key| operator.account(key, json!({})));
    let server = start(OURS, &operator.config(&(seed + FULL), &jwts))?;
    delete(&operator, &server, &[&deleted])?;
    let mut outsider = Client::of(&server, &tenant)?;
    let early = outsider.run("SUB in 99\r\nPUB $SYS.REQ.CLAIMS.DELETIONS in 0\r\n\r\n")?;
    let response = operator.admin(&server)?.request("$SYS.REQ.CLAIMS.DELETIONS", "")?;
    assert!(String::from_utf8_lossy(&response.payload).contains(&deleted.public_key()));
    let seen = early + &outsider.run("")?;
    assert!(seen.contains("NATS/1.0 503") && !seen.contains(&deleted.public_key()), "{seen}");
    Ok(())
}

#[test]
fn a_cache_that_returns_drops_a_deleted_account() -> Result<()> {
    let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let jwts = [operator.account(&a, json!({}))];
    let [seed, joining] = cluster(&port);
    let full = start(OURS, &operator.config(&(seed + FULL), &jwts))?;
    delete(&operator, &full, &[&a])?;
    let cache = start(OURS, &operator.config(&(joining + "resolver { type: cache, dir: \"@DIR@/jwt\" }"), &jwts))?;
    // The cache removes the file first, and publishes the change to its connections afterwards.
    eventually("the deletion", || Ok(!has(&cache, &a) && login(&cache, &a)? == REJECTED))?;
    assert_eq!((login(&cache, &a)?.as_str(), has(&cache, &a)), (REJECTED, false));
    Ok(())
}

#[test]
fn a_nats_server_neither_brings_a_deleted_account_back_nor_loses_one() -> Result<()> {
    let (operator, [deleted, reissued, new], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let [of_deleted, old, of_new] = [&deleted, &reissued, &new].map(|key| operator.account(key, json!({})));
    let [seed, joining] = cluster(&port).map(|cluster| cluster + &FULL.replace("60s", "1s"));
    let mut ours = start(OURS, &operator.config(&seed, &[of_deleted.clone(), old, of_new]))?;
    delete(&operator, &ours, &[&deleted, &reissued])?;
    ours.server.kill()?;
    ours.server.restart()?;
    let theirs =
        start(THEIRS, &operator.config(&joining, &[of_deleted.clone(), operator.account(&reissued, json!({}))]))?;
    eventually("both directions", || Ok(has(&ours, &reissued) && has(&theirs, &new)))?;
    assert_eq!([login(&ours, &deleted)?, login(&theirs, &deleted)?], [REJECTED, ACCEPTED]);
    assert!(!theirs.log().contains("[ERR] DirResolver"), "{}", theirs.log());
    drop(theirs);

    // nats-server takes over the directory, and the operator pushes the account there.
    ours.server.kill()?;
    let mut successor = start(THEIRS, &operator.config(&FULL.replace("@DIR@", ours.folder().to_str().unwrap()), &[]))?;
    assert_eq!([login(&successor, &new)?, login(&successor, &reissued)?], [ACCEPTED; 2]);
    operator.admin(&successor)?.push(&of_deleted)?;
    successor.server.stop()?;
    ours.server.restart()?;
    assert_eq!(login(&ours, &deleted)?, ACCEPTED);
    assert!(ours.log().contains("is restored"), "{}", ours.log());
    Ok(())
}

#[test]
fn a_deletion_that_is_passed_on_needs_the_operators_signature_for_that_account_and_time() -> Result<()> {
    let (operator, [a, last], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let [seed, _] = cluster(&port);
    let server =
        start(OURS, &operator.config(&(seed + FULL), &[&a, &last].map(|key| operator.account(key, json!({})))))?;
    let mut admin = operator.admin(&server)?;
    admin.0.send("SUB $SYS.REQ.CLAIMS.DELETIONS 1\r\nUNSUB 1 1\r\n")?;
    let inbox = admin.0.read_message()?.reply;
    let entry = |key: &KeyPair, seconds: i64, request: String| -> Value {
        let change = json!({"deleted": {"issued_at": i64::MAX, "request": request}});
        json!({"accounts": [key.public_key()], "decision": {"time": seconds * 1_000_000_000, "change": change}})
    };
    let entries = [
        json!("text"),
        entry(&a, now(), request(&Operator::new().key, &[&a], 0)),
        entry(&a, now(), request(&operator.key, &[&last], 0)),
        entry(&a, now(), request(&operator.key, &[&a], now() - 60)),
        entry(&operator.system, now(), request(&operator.key, &[&operator.system], 0)),
        // It has expired since it was executed.
        entry(&last, now() - 120, request(&operator.key, &[&last], now() - 60)),
    ];
    for entry in entries {
        admin.publish(&inbox, entry.to_string().as_bytes())?;
    }
    eventually("the valid deletion", || Ok(!has(&server, &last)))?;
    assert!(has(&server, &a) && has(&server, &operator.system));
    Ok(())
}
