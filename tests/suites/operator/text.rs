//! No text in a JWT leaves its word, on any connection. `tests/suites/links/text.rs` does the same for requests and files.

use serde_json::{Value, json};
use support::{ReservedPort, Result, Server, hostile_variants, read_strictly};

use crate::operator::client::{ACCEPTED, Client};
use crate::operator::tokens::{Operator, account_keys, user};
use crate::operator::{OURS, cluster, eventually, start};

const TRACED: &str = "NATS/1.0\r\ntraceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\r\n\r\n";

fn route_id(server: &Server) -> Result<Value> {
    Ok(server.monitor("/routez")?.json()?["routes"][0]["rid"].take())
}

/// The claims of an account that exports to its partner and imports from it.
fn tenant_claims() -> Value {
    json!({
        "name": "tenant", "tags": ["tag"], "trace": {"dest": "traces", "sampling": 100},
        "mappings": {"old.x": [{"subject": "mapped"}]},
        "exports": [{"subject": "help", "type": "service", "service_latency": {"sampling": 100, "results": "latency"}}],
        "imports": [
            {"subject": "news", "local_subject": "heard", "type": "stream"},
            {"subject": "ask", "local_subject": "asking", "type": "service", "share": true},
        ],
    })
}

#[test]
fn hostile_bytes_in_any_text_of_a_jwt_stay_in_their_word() -> Result<()> {
    let (operator, [tenant, partner], port) = (Operator::new(), account_keys(), ReservedPort::new()?);
    let signed = |mut claims: Value| {
        for import in claims["imports"].as_array_mut().expect("a list") {
            import["account"] = partner.public_key().into();
        }
        operator.account(&tenant, claims)
    };
    let partner_claims = json!({
        "exports": [{"subject": "news", "type": "stream"}, {"subject": "ask", "type": "service"}],
        "imports": [{"account": tenant.public_key(), "subject": "help", "type": "service"}],
    });
    let accounts = [signed(tenant_claims()), operator.account(&partner, partner_claims)];
    let [seed, joining] = cluster(&port).map(|cluster| operator.config(&(cluster + "resolver: MEM"), &accounts));
    let servers = [start(OURS, &seed)?, start(OURS, &joining)?];
    let mut watchers = Vec::new();
    for (server, account) in
        servers.iter().rev().flat_map(|it| [&tenant, &partner, &operator.system].map(|key| (it, key)))
    {
        let mut watcher = Client::of(server, account)?;
        watcher.0.send("SUB > 1\r\nPING\r\n")?;
        watcher.0.read_until(b"PONG\r\n")?;
        watchers.push(watcher);
        let mut probe = Client::of(&servers[0], account)?;
        probe.run("SUB reply 1\r\n")?;
        eventually("a responder", || Ok(!probe.run("PUB probe reply 0\r\n\r\n")?.contains("503")))?;
    }
    let route = route_id(&servers[0])?;

    let (mut responder, mut neighbour) = (Client::of(&servers[0], &tenant)?, Client::of(&servers[0], &partner)?);
    responder.run("SUB help 1\r\n")?;
    let update = format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", tenant.public_key());
    let publishes = format!("PUB old.x 0\r\n\r\nPUB asking r 0\r\n\r\nHPUB t {0} {0}\r\n{TRACED}\r\n", TRACED.len());
    let texts = json!({"name": "n", "tags": ["t"], "pub": {"deny": ["p"]}, "sub": {"deny": ["s"]}});
    for claims in hostile_variants(&tenant_claims()).into_iter().chain([tenant_claims()]) {
        // The server may reject the JWT, and keep the one before it.
        operator.admin(&servers[0])?.request(&update, &signed(claims))?;
        neighbour.run("PUB news 0\r\n\r\nPUB help r 0\r\n\r\n")?;
        for reply in responder.run(&publishes)?.split(' ').filter(|word| word.starts_with("_R_")) {
            responder.publish(reply, b"")?;
        }
    }
    for claims in hostile_variants(&texts) {
        let mut client = Client::begin(&servers[0], Some(&user(&tenant, claims)), json!({}))?;
        if client.line()? == ACCEPTED {
            client.run(&publishes)?;
        }
    }

    for account in [&tenant, &partner, &operator.system] {
        Client::of(&servers[0], account)?.run("PUB end 0\r\n\r\n")?;
    }
    let lines: Vec<_> = watchers.iter_mut().map(|watcher| read_strictly(&mut watcher.0).join("\n")).collect();
    for subject in ["mapped", "heard", "traces", "latency"] {
        assert!(lines[0].contains(&format!("MSG {subject} ")), "{subject} never crosses the route");
    }
    assert_eq!(route_id(&servers[0])?, route);
    Ok(())
}
