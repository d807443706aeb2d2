//! The sample configurations in `configs`, on other ports.

use std::fs;
use std::path::Path;

use crate::links::client::exchange_as;
use crate::links::network::{Network, Node, ROUTES_PER_PEER, in_mixes};
use crate::links::routes::await_mesh;

fn start<'a>(network: &'a Network, name: &str) -> Node<'a> {
    let text =
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../configs/{name}.conf"))).unwrap();
    let is_kept = |line: &&str| !line.starts_with("listen:") && !line.starts_with("http:");
    let text = text.lines().filter(is_kept).collect::<Vec<_>>().join("\n");
    let mut parts = text.split("127.0.0.1:");
    let first = parts.next().unwrap().to_owned();
    network.start(name, &[&parts.fold(first, |text, part| format!("{text}<port.{}>{}", &part[..4], &part[4..]))])
}

#[test]
fn a_cluster_of_three_with_a_leafnode() {
    in_mixes(|network| {
        let [a, b, c] = ["cluster-1", "cluster-2", "cluster-3"].map(|name| start(network, name));
        await_mesh("", &[&a, &b, &c], ROUTES_PER_PEER);
        exchange_as("", &[&a, &b, &c, &start(network, "leafnode")]);
    });
}

#[test]
fn a_supercluster() {
    in_mixes(|network| {
        exchange_as("", &["supercluster-east", "supercluster-west"].map(|name| start(network, name)).each_ref());
    });
}
