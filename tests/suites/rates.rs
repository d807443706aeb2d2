//! The rates of users and accounts, and the connections of a user. nats-server has neither.
//!
//! The unit tests of `Throttle` check accuracy and fairness in virtual time; a long run measures them here.

use std::io::Write;
use std::net::TcpStream;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, thread};

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{
    Client, Cluster, Implementation, Launch, OFFERS_DEFLATE, Peer, ReservedPort, Result, Server, Stream, TestAuthority,
    nats_rs, publication, wait_until,
};

const PATIENCE: Duration = Duration::from_secs(60);
const TOO_MANY: &str = "-ERR 'maximum account active connections exceeded'";

fn launch(config: &str) -> Launch {
    let common = "http: 127.0.0.1:@HTTP_PORT@\nauthorization { timeout: 60 }";
    Launch::new(Implementation::NatsRs).config(format!("{common}\n{config}"))
}

/// A user whose password is its name.
fn user(name: &str, limits: &str) -> String {
    format!("{{ user: {name}, password: {name}, limits {{ {limits} }} }}\n")
}

fn connect_line(name: &str) -> Vec<u8> {
    format!("CONNECT {}\r\n", json!({"user": name, "pass": name, "verbose": false, "protocol": 1})).into_bytes()
}

fn mqtt_packet(first: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&[first, u8::try_from(body.len()).unwrap()], &body[..]].concat()
}

/// With a keep alive of one second.
fn mqtt_connect(name: &str) -> Vec<u8> {
    let text = [&[0, u8::try_from(name.len()).unwrap()], name.as_bytes()].concat();
    mqtt_packet(0x10, &[b"\0\x04MQTT\x04\xc2\0\x01", &text, &text, &text])
}

fn reload(server: &Server, old: &str, new: &str) -> Result<()> {
    let count = || server.log().matches("Reloaded server configuration").count();
    let (before, text) = (count(), fs::read_to_string(server.config_path()).unwrap());
    fs::write(server.config_path(), text.replace(old, new)).unwrap();
    server.signal(Signal::HUP)?;
    wait_until("the reload", PATIENCE, || Ok((count() > before).then_some(())))
}

fn connections(server: &Server, name: &str) -> Result<Vec<Value>> {
    let connz = server.monitor(&format!("/connz?auth=1&user={name}"))?.json()?;
    Ok(connz["connections"].as_array().cloned().unwrap_or_default())
}

fn wait_until_limited(server: &Server, name: &str) -> Result<()> {
    let is_limited = |connection: &Value| connection["rate_limited"] == true;
    wait_until("a wait", PATIENCE, || Ok(connections(server, name)?.iter().any(is_limited).then_some(())))
}

/// Returns all output of a command.
fn tool(server: &Server, words: &[&str]) -> String {
    let mut command = Command::new(nats_rs());
    let output = command.args(words).env_clear().env("HOME", server.folder()).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn no_protocol_exceeds_its_rate_or_loses_a_message() -> Result<()> {
    const NAMES: [&str; 6] = ["plain", "reset", "tls", "websocket", "mqtt", "leaf"];
    const COUNT: usize = 1500;
    let ports = [ReservedPort::new()?, ReservedPort::new()?, ReservedPort::new()?];
    let [websocket, mqtt, leafnodes] = ports.each_ref().map(ReservedPort::address);
    let authority = TestAuthority::new("CA")?;
    let certificate = authority.issue("server", &["localhost"])?;
    let users = NAMES.map(|name| user(name, "msgs_per_second: 1000")).concat();
    // The importer's own rate does not count what it receives.
    let config = format!(
        r#"server_name: hub, jetstream {{ store_dir: "@DIR@/js" }}
        tls {{ cert_file: "@DIR@/cert.pem", key_file: "@DIR@/key.pem", timeout: 60 }}, allow_non_tls: true
        websocket {{ listen: "{websocket}", no_tls: true, compression: true, handshake_timeout: "60s" }}
        mqtt {{ listen: "{mqtt}" }}, leafnodes {{ listen: "{leafnodes}", compression: s2_fast }}
        accounts {{
          A {{ jetstream: on, users: [{users}], exports: [{{ stream: "*" }}] }}
          B {{ users: [{}], limits {{ msgs_per_second: 1 }}, imports: [{{ stream {{ account: A, subject: "*" }} }}] }}
        }}"#,
        user("reader", "")
    );
    let hub =
        launch(&config).file("cert.pem", certificate.certificate_pem).file("key.pem", certificate.key_pem).start()?;
    let mut reader = Client::connect(hub.address(), "reader")?;
    let sids = NAMES.map(|name| reader.subscribe(name).unwrap());
    reader.flush()?;
    let remote = format!("leafnodes {{ remotes: [{{ url: \"nats://leaf:leaf@{leafnodes}\" }}] }}");
    let leaf = launch(&remote).start()?;
    let mut at_leaf = Client::connect(leaf.address(), "")?;
    wait_until("the interest", PATIENCE, || {
        let leafz = leaf.monitor("/leafz?subs=1")?.json()?;
        Ok(leafz["leafs"][0]["subscriptions_list"]
            .as_array()
            .and_then(|all| all.iter().find(|it| *it == "leaf").cloned()))
    })?;

    let payloads = || (0..COUNT).map(|number| format!("{number:020}").into_bytes());
    let messages = |name| payloads().flat_map(|payload| publication(name, "", b"", &payload)).collect::<Vec<_>>();
    let all = |name| [connect_line(name), messages(name)].concat();
    let start = Instant::now();
    let mut plain = hub.open()?;
    plain.send(all("plain"))?;
    plain.finish_sending();
    // The server's writes to this one fail while it waits.
    let mut reset = hub.open()?;
    reset.send([connect_line("reset"), b"SUB reset 1\r\n".to_vec(), messages("reset")].concat())?;
    reset.wait_until_taken()?;
    reset.reset();
    let mut socket = hub.open()?;
    socket.info()?;
    let stream = Stream::Plain(socket.stream().unwrap().socket().try_clone().unwrap());
    let Stream::Tls(mut tls) = stream.into_tls(&authority.client(None)?, "localhost")? else { panic!("it has TLS") };
    // The end of TLS arrives together with the messages, and often with the end of the handshake.
    tls.conn.writer().write_all(&all("tls")).unwrap();
    tls.conn.send_close_notify();
    tls.flush().unwrap();
    let mut framed = Peer::over(Stream::connect(websocket)?.into_websocket("/", OFFERS_DEFLATE)?, websocket);
    framed.send(all("websocket"))?;
    let mut device = Peer::open(mqtt)?;
    let packets = payloads().flat_map(|payload| mqtt_packet(0x30, &[b"\0\x04mqtt", &payload]));
    device.send([mqtt_connect("mqtt"), packets.collect()].concat())?;
    at_leaf.send(messages("leaf"))?;

    let mut counts = [0; NAMES.len()];
    while counts != [COUNT; NAMES.len()] {
        let message = reader.next_message().unwrap_or_else(|error| panic!("{error} after {counts:?}"));
        let sender = sids.iter().position(|sid| *sid == message.sid).unwrap();
        assert_eq!(message.payload, format!("{:020}", counts[sender]).as_bytes(), "{}", NAMES[sender]);
        counts[sender] += 1;
        assert!(counts[sender] as u128 <= 1002 + start.elapsed().as_millis(), "{} is too fast", NAMES[sender]);
    }
    assert!(!hub.log().contains("Closed while it waited"));
    hub.wait_for_log("Reset while it was slowed to the user's msgs_per_second")?;
    Ok(())
}

#[test]
fn a_client_that_waits_is_not_stale() -> Result<()> {
    let port = ReservedPort::new()?;
    let users = ["nats", "mqtt"].map(|name| user(name, "bytes_per_second: 30")).concat();
    let server = launch(&format!(
        r#"server_name: S, jetstream {{ store_dir: "@DIR@/js" }}, mqtt {{ listen: "{}" }}
        ping_interval: "100ms", ping_max: 1, accounts {{ A {{ jetstream: on, users: [{users}] }} }}"#,
        port.address()
    ))
    .start()?;
    // Each message waits for two seconds.
    let mut device = Peer::open(port.address())?;
    device.send([mqtt_connect("mqtt"), mqtt_packet(0x30, &[b"\0\x01a", &[0; 90]]), mqtt_packet(0xc0, &[])].concat())?;
    let mut client = server.open()?;
    client.info()?;
    client.send([connect_line("nats"), publication("a", "", b"", &[0; 90]), b"PING\r\n".to_vec()].concat())?;
    assert_eq!(client.next_line()?, "PONG");
    device.expect(b"\x20\x02\0\0\xd0\0")
}

#[test]
fn a_waiting_client_is_shown_and_follows_reloads_and_lame_duck_mode() -> Result<()> {
    let users = [user("noisy", "bytes_per_second: 10"), user("quiet", "")].concat();
    let mut server = launch(&format!(
        "lame_duck_grace_period: \"100ms\", lame_duck_duration: \"30s\"\naccounts {{ A {{ users: [{users}] }}, $SYS {{ users: [{}] }} }}", user("sys", "")
    ))
    .start()?;
    let large = publication("large", "", b"", &[0; 100_000]);
    let mut noisy = server.open()?;
    noisy.send([connect_line("noisy"), b"SUB small 1\r\n".to_vec(), large.clone()].concat())?;
    wait_until_limited(&server, "noisy")?;
    let mut quiet = Client::connect(server.address(), "quiet")?;
    let sid = quiet.subscribe("large")?;
    quiet.publish("small", "", &[], b"hello")?;
    noisy.read_until(b"hello")?;
    server.wait_for_log("the user's bytes_per_second of 10")?;
    let metrics = server.monitor("/metrics")?.text();
    assert!(metrics.contains("account=\"A\",user=\"noisy\"} 1\n"), "{metrics}");
    let http = format!("http://127.0.0.1:{}", server.http_port());
    let shown = tool(&server, &["top", "--http", &http, "--once", "-o", "json"]);
    assert!(shown.contains("waits for a rate limit") && shown.contains("\"rate_limited\": true"), "{shown}");
    let url = format!("nats://sys:sys@{}", server.address());
    let shown = tool(&server, &["doctor", "-s", &url, "--interval", "0"]);
    assert!(shown.contains("\"noisy\"") && shown.contains("the user's bytes_per_second of 10"), "{shown}");
    let shown = tool(&server, &["server", "report", "connections", "-s", &url]);
    assert!(shown.contains("Rate Wait") && shown.matches("s now").count() == 1, "{shown}");
    let (store, config) = (server.folder().join("js/jetstream"), server.config_path().to_str().unwrap());
    fs::create_dir_all(&store).unwrap();
    let shown = tool(&server, &["store", "prepare-for-go", store.to_str().unwrap(), "--dry-run", "--config", config]);
    assert!(shown.contains("nats-server rejects accounts.A.users.0.limits"), "{shown}");

    let mut second = Client::connect(server.address(), "noisy")?;
    reload(&server, "bytes_per_second: 10", "max_connections: 1")?;
    assert_eq!(quiet.next(&sid)?.payload.len(), 100_000);
    second.peer().read_until(TOO_MANY.as_bytes())?;
    let mut third = server.open()?;
    third.send(connect_line("noisy"))?;
    third.read_until(TOO_MANY.as_bytes())?;
    server.wait_for_log("the user has reached its max_connections of 1")?;
    assert!(connections(&server, "noisy")?[0]["rate_wait_ms"].as_u64() > Some(0));
    let metrics = server.monitor("/metrics")?.text();
    assert!(metrics.lines().any(|line| line.contains("user_max_connections") && line.ends_with(" 2")), "{metrics}");

    reload(&server, "A { users", "A { limits { bytes_per_second: 10 }, users")?;
    noisy.send(large)?;
    wait_until_limited(&server, "noisy")?;
    drop(quiet);
    server.signal(Signal::USR2)?;
    noisy.read_until(b"\"ldm\":true")?;
    server.wait_exit(PATIENCE)?;
    server.wait_for_log("Closed while it waited for the account's bytes_per_second of 10")
}

#[test]
fn each_server_counts_alone_and_acknowledgements_wait_like_messages() -> Result<()> {
    let users = [user("worker", "max_connections: 1, msgs_per_second: 100"), user("app", "")].concat();
    let accounts = format!(
        "accounts {{ APP {{ jetstream: on, users: [{users}] }}, SYS {{ users: [{}] }} }}\nsystem_account: SYS, no_auth_user: app",
        user("sys", "")
    );
    let cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(accounts).start()?;
    let mut app = cluster.client_as(0, "app")?;
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "storage": "memory"}))?;
    let config = json!({"durable_name": "C", "ack_policy": "explicit", "ack_wait": 600_000_000_000_u64});
    cluster.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": config}))?;
    app.send(publication("s", "", b"", b"").repeat(129))?;
    app.request("s", &[], b"")?;
    let (_elsewhere, mut worker) = (cluster.client_as(1, "worker")?, cluster.client_as(2, "worker")?);
    assert!(cluster.client_as(2, "worker").is_err());
    let start = Instant::now();
    worker.send_request("$JS.API.CONSUMER.MSG.NEXT.S.C", &[], b"130")?;
    for _ in 0..130 {
        let message = worker.next_message()?;
        worker.publish(&message.reply, "", &[], b"")?;
    }
    let info = wait_until("the acknowledgements", PATIENCE, || {
        Ok(Some(app.api("CONSUMER.INFO.S.C", &Value::Null)?).filter(|info| info["ack_floor"]["stream_seq"] == 130))
    })?;
    assert!(start.elapsed() >= Duration::from_millis(300));
    assert_eq!(info["delivered"]["consumer_seq"], 130);
    Ok(())
}

/// The 99th percentile of round trips, one in each millisecond.
fn p99(client: &mut Client, span: Duration) -> Result<Duration> {
    let (mut times, start) = (Vec::new(), Instant::now());
    while start.elapsed() < span {
        let sent = Instant::now();
        client.publish("echo", "", &[], b"")?;
        client.next_message()?;
        times.push(sent.elapsed());
        thread::sleep(Duration::from_millis(1));
    }
    times.sort();
    Ok(times[times.len() * 99 / 100])
}

/// Only a long run selects this test.
#[test]
fn a_flood_of_100_connections_keeps_its_rate_and_spares_others() -> Result<()> {
    const ROUNDS: usize = 5;
    // The p99 of an idle virtual machine can double from one span to the next, so one round says little about the flood.
    let mut rounds = (0..ROUNDS).map(|_| p99_alone_and_beside_a_flood()).collect::<Result<Vec<_>>>()?;
    rounds.sort_by_key(|(alone, beside)| 1000 * beside.as_nanos() / alone.as_nanos());
    let (alone, beside) = rounds[ROUNDS / 2];
    test_size::assert_in_time("p99 beside the flood, in the median round", beside, alone * 2);
    Ok(())
}

/// It asserts that the flood keeps its rate, and that its connections share that.
fn p99_alone_and_beside_a_flood() -> Result<(Duration, Duration)> {
    const RATE: u64 = 10_000;
    const SPAN: Duration = Duration::from_secs(10);
    let users = [user("noisy", &format!("msgs_per_second: {RATE}")), user("quiet", "")].concat();
    let server = launch(&format!("accounts {{ A {{ users: [{users}] }} }}")).start()?;
    let mut quiet = Client::connect(server.address(), "quiet")?;
    quiet.subscribe("echo")?;
    let alone = p99(&mut quiet, SPAN)?;
    for _ in 0..100 {
        let mut socket = TcpStream::connect(server.address()).unwrap();
        socket.write_all(&connect_line("noisy")).unwrap();
        let messages = publication("flood", "", b"", &[0; 128]).repeat(100);
        // It ends with the server.
        thread::spawn(move || while socket.write_all(&messages).is_ok() {});
    }
    let counts = || -> Result<(Vec<u64>, Instant)> {
        let all = connections(&server, "noisy")?;
        Ok((all.iter().map(|connection| connection["in_msgs"].as_u64().unwrap()).collect(), Instant::now()))
    };
    wait_until("the burst", PATIENCE, || {
        let (counts, _) = counts()?;
        Ok((counts.len() == 100 && counts.iter().sum::<u64>() > 2 * RATE).then_some(()))
    })?;
    let (before, start) = counts()?;
    let beside = p99(&mut quiet, SPAN)?;
    let (after, end) = counts()?;
    let shares: Vec<u64> = after.iter().zip(before).map(|(after, before)| after - before).collect();
    let (total, least, most) = (shares.iter().sum::<u64>(), shares.iter().min().unwrap(), shares.iter().max().unwrap());
    let allowed = RATE * u64::try_from((end - start).as_millis()).unwrap() / 1000;
    eprintln!("{total} of {allowed} messages; from {least} to {most} for a connection");
    eprintln!("p99 alone: {alone:.1?}; beside the flood: {beside:.1?}");
    assert!(total.abs_diff(allowed) * 20 <= allowed && least * 2 >= *most);
    Ok((alone, beside))
}

#[test]
fn an_mqtt_device_that_reconnects_keeps_its_backlog_and_its_order() -> Result<()> {
    const BACKLOG: usize = 500;
    let port = ReservedPort::new()?;
    let users = user("meter", "msgs_per_second: 100, max_connections: 1") + &user("free", "");
    let server = launch(&format!(
        r#"server_name: s, jetstream {{ store_dir: "@DIR@/js" }}, mqtt {{ listen: "{}" }}
        accounts {{ A {{ jetstream: enabled, users: [{users}] }} }}"#,
        port.address()
    ))
    .start()?;
    let mut reader = server.open()?;
    reader.send([&connect_line("free")[..], b"SUB r 1\r\nPING\r\n"].concat())?;
    while !reader.read_line()?.starts_with("PONG") {}
    let publish_from = |first: usize| {
        let mut device = TcpStream::connect(port.address()).unwrap();
        let packet = |number: usize| mqtt_packet(0x30, &[b"\0\x01r", format!("#{number:0100}").as_bytes()]);
        let packets: Vec<u8> = (first..first + BACKLOG).flat_map(packet).collect();
        // The device would send this again. If the backlog had it too, the device would never catch up.
        let unacknowledged = mqtt_packet(0x32, &[b"\0\x01r\0\x01", b"#9999"]);
        device.write_all(&[mqtt_connect("meter"), packets, unacknowledged].concat()).unwrap();
        device
    };
    let mut devices = vec![publish_from(0)];
    for number in 0..2 * BACKLOG {
        let payload = loop {
            if let Some(payload) = reader.read_line()?.strip_prefix('#') {
                break payload.trim().parse::<usize>().unwrap();
            }
        };
        assert_eq!(payload, number);
        if number == 0 {
            devices.push(publish_from(BACKLOG));
        }
    }
    assert!(!server.log().contains("Closed while it waited"));
    Ok(())
}
