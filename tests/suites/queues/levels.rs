//! A cluster whose format level does not allow the features yet.

use std::path::PathBuf;

use serde_json::{Value, json};
use support::{Cluster, Implementation, Launch, retry};

use crate::earlier_releases::earlier_releases;
use crate::queues::application::{Application, DEAD_LETTER, ORDER_BY, code, delivery};
use crate::queues::servers::Servers;
use crate::queues::state::copy_stream;

/// In a sample, the old server is a debug build that claims level 1.
#[test]
fn a_cluster_mixed_with_earlier_releases_refuses_both_switches_until_its_level_is_raised() {
    if test_size::is_long() {
        earlier_releases().filter(|it| it.level == 1).for_each(|it| refuse_until_raised(it.program()));
    } else if cfg!(debug_assertions) {
        refuse_until_raised(support::nats_rs());
    } else {
        support::skip("only a debug build can claim a lower level than it has");
    }
}

/// The third server runs `old`, which has level 1.
fn refuse_until_raised(old: PathBuf) {
    let new = support::nats_rs();
    let adjust = move |index, launch: Launch| match index {
        2 => launch.program(&old).environment("NATS_RS_TEST_LEVEL", "1"),
        _ => launch,
    };
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).adjust(adjust).start().unwrap();
    let app = Application::connect(vec![cluster.server(0).address()]);
    // 7e798bbd stores any metadata, and responds to what it leads.
    let lead_elsewhere = |cluster: &Cluster, stream: &str| {
        let is_led_by_new = || {
            if cluster.meta_leader()? == 2 {
                return Err(cluster.client_as(0, "sys")?.api("META.LEADER.STEPDOWN", &Value::Null)?.to_string().into());
            }
            match cluster.stream_leader(stream)? {
                2 => Err(app.try_api(&format!("STREAM.LEADER.STEPDOWN.{stream}"), &Value::Null).to_string().into()),
                _ => Ok(()),
            }
        };
        retry("leaders of the new build", is_led_by_new).unwrap();
    };
    cluster.create_stream(&json!({"name": "S", "subjects": ["S.>"], "num_replicas": 3})).unwrap();
    lead_elsewhere(&cluster, "S");
    assert_eq!(app.api("INFO", &Value::Null)["nats_rs"], json!({"features": []}));
    let switches = [json!({"metadata": {ORDER_BY: "subject"}}), json!({"metadata": {DEAD_LETTER: "term"}})];
    switches.iter().for_each(|config| assert_eq!(code(&app.try_put_consumer("S", config)), Some(10036), "{config}"));
    app.put_consumer("S", &Value::Null);
    assert_eq!(code(&app.try_put_consumer("S", &switches[1])), Some(10036));

    // A backup brings a switch past that check. It stays inactive.
    let origin = Servers::one();
    let other = Application::connect(origin.addresses());
    other.put_stream("CREATE", "R", 1, &Value::Null);
    other.put_consumer("R", &switches[0]);
    copy_stream(&origin.all()[0], cluster.server(0), "R", 3);
    for stream in ["S", "R"] {
        cluster.wait_current(stream).unwrap();
        app.fill(stream, ["a"; 4]);
        let [first, _] = [(); 2].map(|()| app.next(stream));
        app.settle(&first, "+ACK");
        assert!(app.consumer(stream)["nats_rs"].is_null());
        cluster.wait_current(stream).unwrap();
    }
    for server in cluster.servers() {
        assert_eq!(server.log().lines().find(|it| it.contains("[ERR]") && !it.contains("connect to route")), None);
    }

    cluster.stop(2).unwrap();
    cluster.server_mut(2).set_program(&new);
    cluster.server_mut(2).set_environment("NATS_RS_TEST_LEVEL", "2");
    cluster.restart(2).unwrap();
    cluster.wait_ready().unwrap();
    assert_eq!(code(&app.try_put_consumer("S", &switches[1])), Some(10036));
    let upgrade = || match cluster.client_as(0, "sys")?.api("META.UPGRADE", &json!({"level": 2}))? {
        response if response["error"].is_null() => Ok(()),
        response => Err(response.to_string().into()),
    };
    retry("level 2", upgrade).unwrap();
    let is_allowed = || match app.try_put_consumer("S", &switches[1]) {
        info if info["nats_rs"]["active"] == json!(["dead_letter"]) => Ok(()),
        response => Err(response.to_string().into()),
    };
    retry("a consumer with dead letters", is_allowed).unwrap();
    assert_eq!(app.api("INFO", &Value::Null)["nats_rs"], json!({"features": ["order_by", "dead_letter"]}));
    // The next leader puts the stored switch in force, and continues after the ack floor.
    cluster.wait_current("R").unwrap();
    app.api("STREAM.LEADER.STEPDOWN.R", &Value::Null);
    app.wait_for_consumer("R", &json!({"/nats_rs/active": ["order_by"]}));
    assert_eq!((delivery(&app.next("R")).0, app.fetch("R.C", 1).len()), (2, 0));
}
