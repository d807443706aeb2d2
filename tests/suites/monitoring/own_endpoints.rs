//! Endpoints that only our server has, and those that it answers in its own way.

use support::{Implementation, Launch, Server};

use crate::monitoring::sides::ACCOUNTS;

fn started() -> Server {
    Launch::new(Implementation::NatsRs).config(ACCOUNTS).start().expect("started")
}

#[test]
fn probes_answer() {
    let server = started();
    for path in ["/livez", "/readyz", "/startupz"] {
        let answer = server.monitor(path).expect("answered");
        assert_eq!((answer.status, answer.text().as_str()), (200, r#"{"status":"ok"}"#), "{path}");
        assert_eq!(answer.header("content-type"), Some("application/json"), "{path}");
    }
}

#[test]
fn metrics_have_the_names_of_dashboards() {
    let server = started();
    let mut peer = server.open().expect("open");
    peer.handshake(r#"{"user":"a","pass":"pa"}"#).expect("connected");
    peer.send("SUB x 1\r\nPUB x 3\r\nabc\r\n").expect("sent");
    peer.ping().expect("dealt with");
    support::wait_until("the end of the launcher's connection", std::time::Duration::from_secs(60), || {
        Ok((server.monitor("/varz")?.json()?["connections"] == 1).then_some(()))
    })
    .expect("it ends");
    let answer = server.monitor("/metrics").expect("answered");
    assert_eq!((answer.status, answer.header("content-type")), (200, Some("text/plain; version=0.0.4; charset=utf-8")));
    let text = answer.text();
    let value = |name: &str| {
        let line = text.lines().find(|line| line.strip_prefix(name).is_some_and(|rest| rest.starts_with('{')));
        line.and_then(|line| line.rsplit(' ').next()?.parse::<f64>().ok())
    };
    for (name, expected) in [
        ("gnatsd_varz_in_msgs", 1.0),
        ("gnatsd_varz_connections", 1.0),
        ("gnatsd_connz_out_bytes", 3.0),
        ("gnatsd_healthz_status", 0.0),
        ("natsrs_build_info", 1.0),
    ] {
        assert_eq!(value(name), Some(expected), "{name} in\n{text}");
    }
    assert!(value("gnatsd_varz_mem").is_some_and(|bytes| bytes > 1e6), "{text}");
    assert!(text.contains("gnatsd_accstatz_current_connections{") && text.contains("account=\"A\""), "{text}");
}

#[test]
fn process_figures_are_plausible() {
    let server = started();
    let varz = server.monitor("/varz").expect("answered").json().expect("JSON");
    let resident = server.process().resident_bytes().expect("told");
    let told = varz["mem"].as_u64().expect("a number");
    assert!(told > resident / 2 && told < resident * 2, "{told} of {resident}");
    assert!(varz["cores"].as_u64().is_some_and(|cores| cores >= 1));
    assert_eq!((&varz["implementation"], &varz["version"]), (&"nats-rs".into(), &"2.15.1".into()));
}

#[test]
fn threads_and_variables_are_shown() {
    let server = started();
    let stacks = server.monitor("/stacksz").expect("answered");
    let names = stacks.text();
    assert!(stacks.status == 200 && names.contains("thread ") && names.contains("of CPU"), "{names}");
    let variables = server.monitor("/debug/vars").expect("answered").json().expect("JSON");
    assert!(variables["memstats"]["Sys"].as_u64().is_some_and(|bytes| bytes > 1_000_000));
    assert_eq!(variables["cmdline"].as_array().map(Vec::len), Some(1), "arguments may be secrets");
}

#[test]
fn metrics_have_the_names_of_the_helm_chart_on_request() {
    let config = "http: \"127.0.0.1:@HTTP_PORT@\"\njetstream { store_dir: \"@DIR@\" }";
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("started");
    let mut client = support::Client::connect_with(server.address(), "").expect("connected");
    client.api("STREAM.CREATE.S", &serde_json::json!({"name": "S"})).expect("a stream");
    let consumer = serde_json::json!({"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit"}});
    client.api("CONSUMER.CREATE.S.C", &consumer).expect("a consumer");
    let text = server.monitor("/metrics?prefix=nats").expect("answered").text();
    // All that the exporter's two dashboards for Helm query.
    let names = "varz_connections varz_cpu varz_mem varz_in_bytes varz_in_msgs varz_out_bytes varz_out_msgs \
                 varz_slow_consumers varz_subscriptions varz_jetstream_config_max_memory \
                 varz_jetstream_config_max_storage varz_jetstream_stats_memory varz_jetstream_stats_storage \
                 server_total_streams server_total_consumers stream_last_seq stream_total_bytes stream_total_messages \
                 consumer_num_pending consumer_num_ack_pending consumer_delivered_consumer_seq";
    for name in names.split(' ') {
        assert!(text.contains(&format!("\nnats_{name}{{server_id=")), "{name} in\n{text}");
    }
    let is_known = |line: &str| ["# ", "nats_", "natsrs_"].iter().any(|start| line.starts_with(start));
    assert!(text.lines().all(is_known) && text.contains("\nnatsrs_build_info{"), "{text}");
    for prefix in ["1a", "a-b", "a%0Ab", &"a".repeat(65)] {
        assert_eq!(server.monitor(&format!("/metrics?prefix={prefix}")).expect("answered").status, 400, "{prefix}");
    }
}

#[test]
fn the_detail_selects_the_consumers_that_have_series() {
    let config = "http: \"127.0.0.1:@HTTP_PORT@\"\njetstream { store_dir: \"@DIR@\" }";
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("started");
    let mut client = support::Client::connect_with(server.address(), "").expect("connected");
    let consumers = [("S", "worker"), ("$MQTT_msgs", "device")];
    for (stream, name) in consumers {
        client.expect_api(&format!("STREAM.CREATE.{stream}"), &serde_json::json!({"name": stream}));
        let consumer = serde_json::json!({"stream_name": stream, "config": {"durable_name": name}});
        client.expect_api(&format!("CONSUMER.CREATE.{stream}.{name}"), &consumer);
    }
    for (detail, expected) in [("", [true, true]), ("consumers", [true, false]), ("streams", [false, false])] {
        let text = server.monitor(&format!("/metrics?detail={detail}")).expect("answered").text();
        assert_eq!(
            consumers.map(|(_, name)| text.contains(&format!("consumer_name=\"{name}\""))),
            expected,
            "{detail}"
        );
        assert!(text.contains("stream_name=\"$MQTT_msgs\""), "{text}");
    }
    assert_eq!(server.monitor("/metrics?detail=some").expect("answered").status, 400);
}
