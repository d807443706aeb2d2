//! Every event, on both servers.

use std::time::Duration;

use serde_json::Value;
use support::{Client, Result, Server};

use crate::system::client::{connect, with_id};
use crate::system::{assert_same, both};

/// What a script on one server brought about: subject and event.
type Told = Vec<(String, Value)>;

/// Runs the same script on both servers and compares what it brought about.
fn compare(script: fn(&mut Server) -> Result<Told>) -> Result<()> {
    let [mut ours, mut go] = both()?;
    let (ours, go) = (script(&mut ours)?, script(&mut go)?);
    assert_eq!(ours.len(), go.len());
    for ((subject, ours), (_, go)) in ours.iter().zip(&go) {
        assert_same(subject, Some(ours), Some(go));
    }
    Ok(())
}

fn listener(server: &Server, subject: &str) -> Result<Client> {
    let mut system = connect(server, "sys", "s")?;
    system.send(format!("SUB {subject} 2\r\n"))?;
    Ok(system)
}

/// Notes the next event on `subject`, and drops those before it.
fn take(told: &mut Told, system: &mut Client, subject: &str) -> Result<()> {
    let wanted = with_id(system, subject);
    let mut message = system.next_message()?;
    while message.subject != wanted {
        message = system.next_message()?;
    }
    let event = message.expect_json();
    assert!(event.is_object(), "{subject} has no JSON");
    told.push((subject.to_owned(), event));
    Ok(())
}

#[test]
fn clients_that_come_and_go_are_told() -> Result<()> {
    compare(|server| {
        let mut told = Told::new();
        let mut system = listener(server, "$SYS.>")?;
        let user = connect(server, "a", "a")?;
        take(&mut told, &mut system, "$SYS.SERVER.ACCOUNT.A.CONNS")?;
        take(&mut told, &mut system, "$SYS.ACCOUNT.A.SERVER.CONNS")?;
        take(&mut told, &mut system, "$SYS.ACCOUNT.A.CONNECT")?;
        drop(user);
        take(&mut told, &mut system, "$SYS.ACCOUNT.A.DISCONNECT")?;
        connect(server, "b", "b")?;
        take(&mut told, &mut system, "$SYS.ACCOUNT.B.CONNECT")?;
        connect(server, "sys", "s")?;
        take(&mut told, &mut system, "$SYS.ACCOUNT.$SYS.CONNECT")?;
        Ok(told)
    })
}

#[test]
fn failed_logins_are_told_to_operators() -> Result<()> {
    compare(|server| {
        let mut told = Told::new();
        let mut system = listener(server, "$SYS.SERVER.*.CLIENT.AUTH.ERR")?;
        // nats-server publishes the two events of a failed login in either order.
        let mut closings = listener(server, "$SYS.ACCOUNT.$G.DISCONNECT")?;
        let mut peer = server.open()?;
        peer.info()?;
        peer.send("CONNECT {\"user\":\"a\",\"pass\":\"wrong\",\"name\":\"thief\"}\r\n")?;
        take(&mut told, &mut system, "$SYS.SERVER.<ID>.CLIENT.AUTH.ERR")?;
        take(&mut told, &mut closings, "$SYS.ACCOUNT.$G.DISCONNECT")?;
        let mut silent = server.open()?;
        silent.info()?;
        drop(silent);
        take(&mut told, &mut closings, "$SYS.ACCOUNT.$G.DISCONNECT")?;
        Ok(told)
    })
}

#[test]
fn the_heartbeat_comes_soon_and_when_asked_for() -> Result<()> {
    compare(|server| {
        let mut told = Told::new();
        let mut system = listener(server, "$SYS.SERVER.*.STATSZ")?;
        let subscribed = std::time::Instant::now();
        take(&mut told, &mut system, "$SYS.SERVER.<ID>.STATSZ")?;
        test_size::assert_in_time("the first heartbeat", subscribed.elapsed(), Duration::from_secs(5));
        let asked = std::time::Instant::now();
        for _ in 0..3 {
            system.publish("$SYS.REQ.SERVER.PING.STATSZ", "", &[], b"")?;
            take(&mut told, &mut system, "$SYS.SERVER.<ID>.STATSZ")?;
        }
        test_size::assert_in_time("three heartbeats", asked.elapsed(), Duration::from_secs(5));
        Ok(told)
    })
}

#[test]
fn a_stop_is_announced() -> Result<()> {
    compare(|server| {
        let mut told = Told::new();
        let mut system = listener(server, "$SYS.SERVER.*.SHUTDOWN")?;
        server.stop()?;
        take(&mut told, &mut system, "$SYS.SERVER.<ID>.SHUTDOWN")?;
        Ok(told)
    })
}
