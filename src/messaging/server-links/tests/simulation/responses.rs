//! Responses that cross accounts or gateways.

use std::time::Duration;

use crate::HEALING;
use crate::network::Network;

#[test]
fn the_threshold_of_a_response_counts_from_its_latest_part() {
    for kind in ["stream", "chunked"] {
        let mut network = Network::new(1);
        for (number, user) in ["feed", "shop"].into_iter().enumerate() {
            network.start(&format!(
                r#"cluster {{ name: A, port: 1{number}, routes: ["nats://127.0.0.1:10"] }}
                no_auth_user: {user}
                accounts {{
                  FEED {{ users: [{{user: feed}}], exports: [{{service: prices, response: {kind}, threshold: "2s"}}] }}
                  SHOP {{ users: [{{user: shop}}], imports: [{{service: {{account: FEED, subject: prices}}}}] }}
                }}"#
            ));
        }
        network.send(0, "SUB prices 1\r\n");
        network.run(HEALING);
        let request = |network: &mut Network| {
            network.send(1, "SUB inbox 1\r\nPUB prices inbox 0\r\n\r\n");
            network.settle();
            network.received(0)[0].split(' ').nth(3).expect("a reply subject").to_owned()
        };
        let arrives = |network: &mut Network, reply: &str, seconds| {
            network.run(Duration::from_secs(seconds));
            network.send(0, &format!("PUB {reply} 1\r\nx\r\n"));
            network.settle();
            network.received(1).len() == 1
        };
        let reply = request(&mut network);
        assert_eq!(
            [1, 1, 1, 1, 3].map(|seconds| arrives(&mut network, &reply, seconds)),
            [true, true, true, true, false]
        );

        // Parts for a requester that has gone do not keep its route.
        let reply = request(&mut network);
        network.send(1, "UNSUB 1\r\n");
        assert_eq!([1, 1, 1].map(|seconds| arrives(&mut network, &reply, seconds)), [false; 3]);
        network.send(1, "SUB inbox 1\r\n");
        assert!(!arrives(&mut network, &reply, 0));
    }
}

#[test]
fn subscribers_on_leafnodes_see_a_response_to_another_cluster_once_and_without_its_prefix() {
    let mut network = Network::new(1);
    network.start("gateway { name: A, port: 20 }");
    network.start(
        r#"gateway { name: B, port: 21, gateways: [{ name: A, url: "nats://127.0.0.1:20" }] }
        leafnodes { port: 31 }"#,
    );
    network.start(r#"leafnodes { port: 32, remotes: [{ url: "nats://127.0.0.1:31" }] }"#);
    network.start(r#"leafnodes { remotes: [{ url: "nats://127.0.0.1:32" }] }"#);
    network.send(2, "SUB > 1\r\n");
    network.send(3, "SUB > workers 1\r\n");
    network.run(HEALING);

    network.send(0, "SUB inbox 1\r\nPUB service inbox 0\r\n\r\n");
    network.settle();
    for server in [2, 3] {
        assert_eq!(network.received(server), ["MSG service 1 inbox 0"], "server {server}");
    }
    network.send(3, "PUB inbox 0\r\n\r\n");
    network.settle();
    for server in [0, 2, 3] {
        assert_eq!(network.received(server), ["MSG inbox 1 0"], "server {server}");
    }
}
