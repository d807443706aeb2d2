//! TLS between servers: verification, pinned certificates, renewal by a reload.

use std::fs;

use rcgen::{KeyPair, PublicKeyData};
use sha2::{Digest, Sha256};
use support::{Certificate, TestAuthority};
use tempfile::TempDir;

use crate::links::client::{exchange, exchange_as};
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, hub, remote, spoke};
use crate::links::network::{MIXES, OURS, ROUTES_PER_PEER, and_old, eventually, in_mixes, long_mixes, run};
use crate::links::routes::await_mesh;

/// The certificate, key and trusted authority of one server.
pub struct Identity {
    directory: TempDir,
    certificate: Certificate,
}

impl Identity {
    fn new(issuer: &TestAuthority, host: &str, trusted: &TestAuthority) -> Self {
        let (directory, certificate) = (TempDir::new().unwrap(), issuer.issue("server", &[host]).unwrap());
        certificate.write_to(directory.path(), "own").unwrap();
        fs::write(directory.path().join("ca.pem"), trusted.certificate_pem()).unwrap();
        Self { directory, certificate }
    }

    pub fn of(authority: &TestAuthority) -> Self {
        Self::new(authority, "127.0.0.1", authority)
    }

    pub fn block(&self, more: &str) -> String {
        let [own, key, ca] = ["own.pem", "own-key.pem", "ca.pem"].map(|name| self.directory.path().join(name));
        format!("tls {{ cert_file: {own:?}, key_file: {key:?}, ca_file: {ca:?}, timeout: 60\n{more} }}")
    }

    /// The setting that accepts only this certificate.
    pub fn pin(&self) -> String {
        let key = KeyPair::from_pem(&self.certificate.key_pem).unwrap().subject_public_key_info();
        format!("pinned_certs: [\"{}\"]", data_encoding::HEXLOWER.encode(&Sha256::digest(key)))
    }

    fn replace_files(&self, new: &Self) {
        for name in ["own.pem", "own-key.pem", "ca.pem"] {
            fs::copy(new.directory.path().join(name), self.directory.path().join(name)).unwrap();
        }
    }
}

pub fn authority(name: &str) -> TestAuthority {
    TestAuthority::new(name).unwrap()
}

#[test]
fn servers_verify_and_pin_each_other() {
    let authority = authority("trusted");
    let (first, second) = (Identity::of(&authority), Identity::of(&authority));
    run(&and_old(long_mixes()), KINDS, |network, kind| {
        let more = if kind == Kind::Gateway { "" } else { "\ncompression: s2_fast" };
        let accepting = first.block(&format!("verify: true, {}", second.pin())) + more;
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&accepting)]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &(second.block(&first.pin()) + more))]);
        a.await_peer(kind);
        exchange_as("one", &[&a, &b]);
    });
}

#[test]
fn servers_agree_on_a_post_quantum_key() {
    let identity = Identity::of(&authority("trusted"));
    let block = identity.block("curve_preferences: [X25519MLKEM768]");
    run(MIXES, &[Kind::Route], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&block)]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &block)]);
        a.await_peer(kind);
        exchange_as("one", &[&a, &b]);
    });
}

#[test]
fn wrong_certificates_are_rejected() {
    let (trusted, other) = (authority("trusted"), authority("other"));
    let good = Identity::of(&trusted);
    let (foreign, misnamed) = (Identity::new(&other, "127.0.0.1", &trusted), Identity::new(&trusted, "x", &trusted));
    let faults = ["foreign client", "foreign server", "other host", "not pinned"];
    let cases: Vec<_> = KINDS.iter().flat_map(|kind| faults.map(|fault| (*kind, fault))).collect();
    run(test_size::size(OURS, &MIXES[1..], &MIXES[1..]), &cases, |network, (kind, fault)| {
        // Routes and gateways always verify both sides.
        let verify = if kind == Kind::Leaf { "verify: true" } else { "" };
        let (accepting, soliciting, rejecting) = match fault {
            "foreign client" => (good.block(verify), foreign.block(""), 0),
            "foreign server" => (foreign.block(verify), good.block(""), 1),
            "other host" => (misnamed.block(verify), good.block(""), 1),
            _ => (good.block(&format!("{verify}\n{}", misnamed.pin())), good.block(""), 0),
        };
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&accepting)]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &soliciting)]);
        eventually("an error about the certificate", true, || {
            [&a, &b][rejecting].server.log().lines().any(|line| !line.contains("[INF]") && line.contains("certificate"))
        });
        assert_eq!(a.connections(kind).len(), 0);
    });
}

#[test]
fn a_reload_renews_certificates_for_new_connections() {
    let (old, new) = (authority("old"), authority("new"));
    let cases: Vec<_> = KINDS.iter().flat_map(|kind| [(*kind, 0), (*kind, 1)]).collect();
    run(long_mixes(), &cases, |network, (kind, restarted)| {
        let identity = Identity::of(&old);
        let blocks = [kind.accepting(&identity.block("verify: true")), kind.soliciting("A", &identity.block(""))];
        let mut nodes = [("A", 0), ("B", 1)].map(|(name, index)| network.start(name, &[ACCOUNTS, &blocks[index]]));
        nodes.iter().for_each(|node| node.await_peer(kind));
        identity.replace_files(&Identity::of(&new));
        let reloaded = 1 - restarted;
        nodes[reloaded].reload(&[ACCOUNTS, &blocks[reloaded]]);
        exchange_as("one", &nodes.each_ref());
        nodes[restarted].kill();
        nodes[restarted].restart();
        exchange_as("one", &nodes.each_ref());
    });
}

#[test]
fn changed_files_renew_both_ends_and_a_bad_block_holds_back_no_other() {
    let (old, new) = (authority("old"), authority("new"));
    run(OURS, KINDS, |network, kind| {
        let [first, second, third] = [(); 3].map(|()| Identity::of(&old));
        let websocket = format!("websocket {{ listen: \"<ws>\", {} }}", third.block(""));
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&first.block("verify: true")), &websocket]);
        fs::write(third.directory.path().join("own-key.pem"), "no key").unwrap();
        first.replace_files(&Identity::of(&new));
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &second.block(""))]);
        second.replace_files(&Identity::of(&new));
        a.await_log("the previous ones stay in use");
        let mut nodes = [a, b];
        nodes.iter().for_each(|node| node.await_log("Loaded changed TLS files"));
        // A restarted server has the new files, and connects only if the other has them too.
        let restarted = usize::from(kind == Kind::Route);
        third.replace_files(&first);
        nodes[restarted].kill();
        nodes[restarted].restart();
        exchange_as("one", &nodes.each_ref());
    });
}

#[test]
fn a_reload_closes_connections_whose_certificate_is_no_longer_pinned() {
    let authority = authority("trusted");
    let (first, second) = (Identity::of(&authority), Identity::of(&authority));
    run(long_mixes(), &[Kind::Route, Kind::Gateway], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&first.block(&second.pin()))]);
        let _b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &second.block(""))]);
        a.await_peer(kind);
        a.reload(&[ACCOUNTS, &kind.accepting(&first.block(&first.pin()))]);
        eventually("connections", 0, || a.connections(kind).len());
    });
}

#[test]
fn a_reload_closes_a_leafnode_connection_to_a_hub_that_is_no_longer_pinned() {
    let authority = authority("trusted");
    let (first, second) = (Identity::of(&authority), Identity::of(&authority));
    run(OURS, &[()], |network, ()| {
        let h = network.start("H", &[&hub(&first.block(""))]);
        let pinning = |hub: &Identity| spoke(&[remote("", "H", &second.block(&hub.pin()))]);
        let l = network.start("L", &[&pinning(&first)]);
        h.await_leafnodes(1);
        l.reload(&[&pinning(&second)]);
        h.await_leafnodes(0);
    });
}

#[test]
fn gossiped_addresses_are_verified_against_the_configured_host_name() {
    let authority = authority("trusted");
    let identity = Identity::new(&authority, "localhost", &authority);
    in_mixes(|network| {
        let seed = format!("localhost:{}", network.address("A.route").port());
        let block = cluster("C", &["A"], &(identity.block("") + "\nconnect_retries: 60")).replace("<A.route>", &seed);
        let [a, b] = ["A", "B"].map(|name| network.start(name, &[&block]));
        await_mesh("", &[&a, &b], ROUTES_PER_PEER);
        await_mesh("", &[&a, &b, &network.start("C", &[&block])], ROUTES_PER_PEER);
    });
}

#[test]
fn the_host_name_for_certificates_outlasts_a_reload_to_an_address() {
    let authority = authority("trusted");
    let tls = Identity::new(&authority, "localhost", &authority);
    run(OURS, &[()], |network, ()| {
        let by_address = cluster("C", &["A"], &tls.block(""));
        let by_name = by_address.replace("<A.route>", &format!("localhost:{}", network.address("A.route").port()));
        let b = network.start("B", &[&by_name]);
        b.reload(&[&by_address]);
        let a = network.start("A", &[&cluster("C", &[], &tls.block(""))]);
        await_mesh("", &[&a, &b], ROUTES_PER_PEER);
    });
}

#[test]
fn leafnodes_can_start_with_the_handshake_and_log_in_by_certificate() {
    let identity = Identity::of(&authority("trusted"));
    run(MIXES, &["", "handshake_first: true"], |network, first| {
        let tls = identity.block(&format!("verify_and_map: true\n{first}"));
        let users = "authorization { users: [{ user: \"CN=server\", account: TWO }] }";
        let h = network.start("H", &[ACCOUNTS, &hub(&format!("{tls}\n{users}"))]);
        let l = network.start("L", &[&spoke(&[remote("", "H", &identity.block(first))])]);
        exchange(&[h.client("two"), l.client("")]);
    });
}

#[test]
fn the_warning_about_insecure_names_the_kind_of_connection() {
    let identity = Identity::of(&authority("trusted"));
    let cases = [(Kind::Route, "routes"), (Kind::Gateway, "gateways"), (Kind::Leaf, "leafnodes")];
    run(OURS, &cases, |network, (kind, name)| {
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", &identity.block("insecure: true"))]);
        b.await_log(&format!("solicited {name} will not be verified"));
        assert_eq!(b.logged("will not be verified"), 1);
    });
}
