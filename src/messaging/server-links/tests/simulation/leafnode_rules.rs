//! Which messages cross leafnode connections.

use crate::HEALING;
use crate::network::Network;

fn leafnode(login: &str, port: u16, settings: &str) -> String {
    format!(r#"leafnodes {{ remotes: [{{ url: "nats://{login}:p@127.0.0.1:{port}", {settings} }}] }}"#)
}

#[test]
fn rules_for_messages_from_the_hub_do_not_stop_those_to_it() {
    for (permissions, settings) in [("", r#"deny_imports: "t.>""#), (r#"subscribe { deny: "t.>" }"#, "")] {
        let mut network = Network::new(1);
        network.start(&format!(
            "leafnodes {{ port: 30 }}, no_auth_user: own
            authorization {{ users: [{{ user: own }}, {{ user: leaf, password: p, permissions {{ {permissions} }} }}] }}"
        ));
        network.start(&leafnode("leaf", 30, settings));
        network.send(0, "SUB t.* 1\r\nSUB t.up q 2\r\n");
        network.send(1, "SUB *.down 1\r\n");
        network.run(HEALING);
        network.send(1, "PUB t.up 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(0), ["MSG t.up 1 0", "MSG t.up 2 0"], "{permissions}{settings}");
        network.send(0, "PUB t.down 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(1), [""; 0], "{permissions}{settings}");
    }
}
