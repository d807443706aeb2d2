//! Accounts on servers that none of their users connects to: routes, gateways, leafnodes and clustered JetStream.

use nkeys::KeyPair;
use serde_json::{Value, json};
use support::{Cluster, ReservedPort, Result, retry};

use crate::operator::client::Client;
use crate::operator::tokens::{Operator, account_keys, user};
use crate::operator::{FULL, OURS, Running, eventually, start};

/// Two clusters of two servers. `more` returns the rest of a server's configuration.
fn supercluster(more: impl Fn(usize) -> String) -> Result<(Vec<Running>, Vec<ReservedPort>)> {
    let ports = (0..8).map(|_| ReservedPort::new()).collect::<Result<Vec<_>>>()?;
    let (routes, gateways) = ports.split_at(4);
    let config = |index: usize| {
        let (own, other) = (index / 2, 1 - index / 2);
        let (route, neighbour) = (routes[index].address(), routes[index ^ 1].address());
        // Each cluster is entered through its first server.
        let (gateway, entry) = (gateways[index].address(), gateways[2 * other].address());
        format!(
            "cluster {{ name: C{own}, listen: \"{route}\", routes: [\"nats://{neighbour}\"] }}
            gateway {{ name: C{own}, listen: \"{gateway}\", gateways: [{{ name: C{other}, url: \"nats://{entry}\" }}] }}
            {}",
            more(index)
        )
    };
    Ok(((0..4).map(|index| start(OURS, &config(index))).collect::<Result<_>>()?, ports))
}

/// Waits until messages pass in both directions, then sends one request and its response.
fn converse(requester: &mut Client, service: &mut Client) -> Result<()> {
    service.run("SUB help.* 1\r\n")?;
    requester.run("SUB inbox.* 1\r\n")?;
    eventually("the way there", || Ok(requester.may_publish("help.test")? && service.run("")?.contains("MSG")))?;
    eventually("the way back", || Ok(service.may_publish("inbox.test")? && requester.run("")?.contains("MSG")))?;
    let next = |client: &mut Client, subject: &str| loop {
        let message = client.0.read_message()?;
        if message.subject == subject {
            return Result::Ok(message);
        }
    };
    requester.publish("help.me inbox.me", b"?")?;
    let request = next(service, "help.me")?;
    service.publish(&request.reply, b"!")?;
    next(requester, "inbox.me").map(drop)
}

#[test]
fn requests_cross_gateways_through_servers_without_a_user_of_the_account() -> Result<()> {
    let (operator, keys) = (Operator::new(), account_keys::<4>());
    let accounts = keys.each_ref().map(|key| operator.account(key, json!({})));
    let (servers, _ports) = supercluster(|_| operator.config("resolver: MEM", &accounts))?;
    for (key, (near, far)) in keys.iter().zip([(0, 2), (0, 3), (1, 2), (1, 3)]) {
        converse(&mut Client::of(&servers[near], key)?, &mut Client::of(&servers[far], key)?)?;
    }
    Ok(())
}

#[test]
fn a_cache_fetches_the_account_of_a_leafnode_on_another_server() -> Result<()> {
    let (operator, [a], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let (servers, _ports) = supercluster(|index| match index {
        0 | 2 => operator.config("resolver { type: cache, dir: \"@DIR@/jwt\" }", &[]),
        1 => operator.config(FULL, &[operator.account(&a, json!({}))]),
        _ => {
            let leafnodes = format!("leafnodes {{ listen: \"{}\", authorization {{ timeout: 60 }} }}", port.address());
            operator.config(&format!("{FULL}{leafnodes}"), &[operator.account(&a, json!({}))])
        }
    })?;
    let (login, folder) = (user(&a, json!({})), tempfile::tempdir().unwrap());
    let (path, seed) = (folder.path().join("leaf.creds"), login.key.seed().unwrap());
    let block = |name: &str, text: &str| format!("-----BEGIN {name}-----\n{text}\n------END {name}------\n");
    std::fs::write(&path, block("NATS USER JWT", &login.jwt) + &block("USER NKEY SEED", &seed)).unwrap();
    let remote = format!("{{ url: \"nats://{}\", credentials: {path:?} }}", port.address());
    let leaf = start(OURS, &format!("leafnodes {{ remotes: [{remote}] }}"))?;
    converse(&mut Client::of(&servers[1], &a)?, &mut Client::begin(&leaf, None, json!({}))?.accepted()?)
}

/// Sends a request to JetStream until the cluster decides it.
fn api(client: &mut support::Client, subject: &str, body: &Value) -> Result<Value> {
    retry(subject, || {
        let response = client.api(subject, body)?;
        let is_temporary = [10005, 10008].iter().any(|code| response["error"]["err_code"] == *code);
        if is_temporary { Err(response.to_string().into()) } else { Ok(response) }
    })
}

#[test]
fn users_of_a_server_without_jetstream_have_that_of_the_cluster_and_its_tiers() -> Result<()> {
    let (operator, keys) = (Operator::new(), account_keys::<8>());
    let tier = |consumers: i64| json!({"disk_storage": -1, "streams": -1, "consumer": consumers});
    let account = |key: &KeyPair, tiers: Value| operator.account(key, json!({"limits": {"tiered_limits": tiers}}));
    let accounts = keys.each_ref().map(|key| account(key, json!({"R1": tier(2), "R3": tier(1)})));
    let config = operator.config("resolver: MEM\nauthorization { timeout: 60 }", &accounts);
    let cluster = Cluster::launch(OURS, 4).without_jetstream(3).accounts(config).start()?;
    let entry = cluster.server(3);
    eventually("the routes", || Ok(entry.monitor("/varz")?.json()?["remotes"] == 3))?;
    // A login waits for a second at most, which a busy machine may exceed.
    let has_responders = |key| {
        let lines = Client::of(entry, key).and_then(|mut it| it.run("SUB r 1\r\nPUB $JS.API.INFO r 0\r\n\r\n"));
        !lines.unwrap().contains("NATS/1.0 503")
    };
    assert!(keys[1..].iter().any(has_responders));

    let login = format!(r#","jwt":"{}""#, user(&keys[0], json!({"bearer_token": true})).jwt);
    let mut client = support::Client::connect_with(entry.address(), &login)?;
    client.set_patience(std::time::Duration::from_secs(30));
    for (name, replicas) in [("ONE", 1), ("THREE", 3)] {
        let config = json!({"name": name, "num_replicas": replicas});
        assert_eq!(api(&mut client, &format!("STREAM.CREATE.{name}"), &config)?["error"], Value::Null);
    }
    for (name, replicas, code) in [("a", 1, 0), ("b", 0, 0), ("c", 1, 0), ("d", 1, 10026), ("e", 3, 10026)] {
        let request = json!({"stream_name": "THREE", "config": {"durable_name": name, "num_replicas": replicas}});
        let response = api(&mut client, &format!("CONSUMER.CREATE.THREE.{name}"), &request)?;
        assert_eq!(response["error"]["err_code"].as_u64().unwrap_or(0), code, "{response}");
    }
    let (mut admin, without_r1) = (operator.admin(entry)?, account(&keys[0], json!({"R3": tier(1)})));
    let list = format!("$JS.API.ACCOUNT.FOR.{}.STREAM.NAMES", keys[0].public_key());
    eventually("the streams for the system account", || {
        Ok(admin.request(&list, "")?.json()["streams"] == json!(["ONE", "THREE"]))
    })?;
    eventually("the consumers of both tiers", || {
        let tiers = api(&mut client, "INFO", &Value::Null)?["tiers"].take();
        Ok(tiers["R1"]["consumers"] == 2 && tiers["R3"]["consumers"] == 1)
    })?;
    eventually("the stream of a tier that was dropped", || {
        admin.publish(&format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", keys[0].public_key()), without_r1.as_bytes())?;
        let tier = api(&mut client, "INFO", &Value::Null)?["tiers"]["R1"].take();
        Ok(tier["streams"] == 1 && tier["limits"]["max_storage"] == 0)
    })?;
    retry("the rejection of its messages", || {
        let ack = client.request("ONE", &[], b"x")?.json();
        if ack["error"]["err_code"] == 10120 { Ok(()) } else { Err(ack.to_string().into()) }
    })
}

#[test]
fn an_account_of_a_cluster_may_have_more_storage_than_one_server() -> Result<()> {
    let accounts = "accounts { APP { jetstream { max_file: 1000TB } } }";
    Cluster::launch(OURS, 2).accounts(accounts).spawn().map(drop)
}
