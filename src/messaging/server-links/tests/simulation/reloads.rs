//! After a reload, an installation behaves as after a fresh start with the same files.
//!
//! It has a cluster of two, a server behind a gateway, and a leafnode. Reloads change imports, mappings, permissions, users and remotes
//! at random, while the subscriptions stay.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Rng;

use crate::network::{Client, Network};

const ACCOUNTS: [&str; 3] = ["A", "B", "C"];
const SUBJECTS: [&str; 6] = ["a.x", "a.y", "b.x", "b.y", "c.x", "c.y"];
const FILTERS: [&str; 8] = ["a.x", "b.y", "c.x", "a.*", "b.*", "c.>", "*.x", "*.y"];
const LEAFNODE: usize = 3;

/// Longer than a leafnode waits after an error.
const SETTLING: Duration = Duration::from_secs(32);

/// Enough to repeat an outcome that depends on the draws of several queue groups.
const REPETITIONS_MAX: usize = 1000;

/// The random number behind each decision in a file. A reload draws some of them again.
struct Choices {
    rng: Rng,
    drawn: BTreeMap<String, usize>,
}

impl Choices {
    /// Returns one of `values` in one of `odds` cases.
    fn of(&mut self, key: String, odds: usize, values: &[&'static str]) -> Option<&'static str> {
        let drawn = *self.drawn.entry(key).or_insert_with(|| self.rng.below(1 << 20) as usize);
        values.get(drawn % (odds * values.len())).copied()
    }

    fn user(&mut self, site: &str, name: &str) -> String {
        if self.of(format!("{site} {name} gone"), 12, &[""]).is_some() {
            return String::new();
        }
        let mut rules = String::new();
        for way in ["publish", "subscribe"] {
            if let Some(filter) = self.of(format!("{site} {name} {way}"), 3, &FILTERS) {
                let verdict = self.of(format!("{site} {name} {way} allow"), 3, &["allow"]).unwrap_or("deny");
                rules += &format!("{way} {{ {verdict}: [{filter:?}] }}\n");
            }
        }
        format!("{{ user: {name}, password: p, permissions {{ {rules} }} }}\n")
    }

    fn account(&mut self, site: &str, place: usize) -> String {
        let name = ACCOUNTS[place];
        let users = self.user(site, name) + &self.user(site, &format!("leaf{name}"));
        let mut imports = String::new();
        // Messages only flow to later accounts, so there is no circle.
        for (other, exporter) in ACCOUNTS.iter().enumerate().filter(|(other, _)| *other != place) {
            let kind = if other < place { "stream" } else { "service" };
            let subjects = ["a.>", "b.>", "c.>"];
            if let Some(subject) = self.of(format!("{site} {name} {exporter}"), 2, &subjects) {
                let to = self.of(format!("{site} {name} {exporter} to"), 2, &subjects).unwrap_or(subject);
                imports += &format!("{{ {kind} {{ account: {exporter}, subject: {subject:?} }}, to: {to:?} }}\n");
            }
        }
        let mappings = [r#""a.x": "b.y""#, r#""b.*": "c.$1""#, r#""c.y": "a.x""#];
        let mapping = self.of(format!("{site} {name} mapping"), 3, &mappings).unwrap_or_default();
        let exports = r#"exports: [{ stream: ">" }, { service: ">" }]"#;
        format!("{name} {{ users: [{users}], {exports}, imports: [{imports}], mappings {{ {mapping} }} }}\n")
    }

    fn file(&mut self, server: usize) -> String {
        let site = if server == LEAFNODE { "edge" } else { "main" };
        let accounts = String::from_iter((0..ACCOUNTS.len()).map(|place| self.account(site, place)));
        let common = format!("server_name: S{server}\naccounts {{ {accounts} }}\n");
        if server == LEAFNODE {
            let remote = |name: &&str| {
                let port = self.of(format!("remote {name}"), 1, &["30", "31", "32", ""]).filter(|it| !it.is_empty())?;
                Some(format!("{{ url: \"nats://leaf{name}:p@127.0.0.1:{port}\", account: {name} }}\n"))
            };
            return format!(
                "{common}leafnodes {{ remotes: [{}] }}",
                String::from_iter(ACCOUNTS.iter().filter_map(remote))
            );
        }
        let (name, first) = if server < 2 { ("M", 0) } else { ("N", 2) };
        format!(
            r#"{common}cluster {{ name: {name}, port: 1{server}, routes: ["nats://127.0.0.1:1{first}"], pool_size: 1 }}
            gateway {{ name: {name}, port: 2{server}, gateways: [{{ name: M, url: "nats://127.0.0.1:20" }}] }}
            leafnodes {{ port: 3{server}, no_advertise: true, compression: off }}"#
        )
    }
}

struct Installation {
    network: Network,
    /// By server and user.
    clients: BTreeMap<(usize, &'static str), Client>,
    seed: u64,
}

impl Installation {
    fn start(seed: u64, choices: &mut Choices) -> Self {
        let mut network = Network::new(seed);
        (0..=LEAFNODE).for_each(|server| network.start(&choices.file(server)));
        let mut installation = Self { network, clients: BTreeMap::new(), seed };
        installation.subscribe();
        installation
    }

    /// Clients that were closed connect again, and all repeat their subscriptions. A server ignores those that it still has.
    fn subscribe(&mut self) {
        let mut rng = Rng::seeded(self.seed);
        self.clients.retain(|_, client| self.network.send_as(client, ""));
        for (server, user) in (0..=LEAFNODE).flat_map(|server| ACCOUNTS.map(|user| (server, user))) {
            let client = self.clients.entry((server, user)).or_insert_with(|| self.network.log_in(server, user));
            let [plain, queued] = [(); 2].map(|()| FILTERS[rng.below(FILTERS.len() as u64) as usize]);
            self.network.send_as(client, &format!("SUB {plain} plain\r\nSUB {queued} q{server}{user} queued\r\n"));
        }
        self.network.run_coarsely(SETTLING);
    }

    /// Returns who receives what of each publisher, and the interest that each server knows of the others.
    fn behaviour(&mut self) -> BTreeMap<String, usize> {
        let mut facts = Vec::new();
        for (from, client) in &mut self.clients {
            for subject in SUBJECTS {
                let body = format!("{subject} of {from:?}");
                self.network.send_as(client, &format!("PUB {subject} {}\r\n{body}\r\n", body.len()));
            }
        }
        self.network.settle();
        for (to, client) in &self.clients {
            let text = client.take_text();
            for (head, body) in text.lines().zip(text.lines().skip(1)).filter(|(head, _)| head.starts_with("MSG")) {
                // A queue member that matches through several imports gets it through any of them.
                facts.push(format!("{to:?} gets {body}: {}", if head.contains("queued") { "queued" } else { head }));
            }
        }
        for (number, server) in self.network.servers.iter().enumerate() {
            for (name, entry) in server.published.view().accounts.iter() {
                let known = entry.state.interest.collect_remote(|_| true);
                facts.extend(known.iter().filter(|it| !it.subject.starts_with(['$', '_'])).map(|it| {
                    format!("{number} knows {:?} in {name} from a {:?}", it.key(), it.destination.peer.kind)
                }));
            }
        }
        facts.sort();
        facts.chunk_by(String::eq).map(|same| (same[0].clone(), same.len())).collect()
    }

    /// Whether a queue member gets a message `count` times in some repetition.
    ///
    /// If hub and leafnode import the same stream, the member is behind two connections, whose mappings may differ.
    /// Each message takes one of them at random, as in nats-server.
    fn can_draw(&mut self, fact: &str, count: Option<&usize>) -> bool {
        fact.ends_with("queued") && (0..REPETITIONS_MAX).any(|_| self.behaviour().get(fact) == count)
    }
}

#[test]
fn after_a_reload_servers_behave_as_after_a_fresh_start() {
    for seed in crate::seeds() {
        let mut choices = Choices { rng: Rng::seeded(seed), drawn: BTreeMap::new() };
        let mut running = Installation::start(seed, &mut choices);
        // It fills the caches.
        let mut before = running.behaviour();
        let mut has_changed = false;
        for round in 0..3 {
            choices.drawn.retain(|_, _| choices.rng.below(4) > 0);
            let first = running.network.pick(LEAFNODE + 1);
            for server in (first..=LEAFNODE).chain(0..first) {
                running.network.reload(server, &choices.file(server));
                running.network.step();
            }
            running.subscribe();
            let reloaded = running.behaviour();
            let mut started = Installation::start(seed, &mut choices);
            let fresh = started.behaviour();
            let counts = reloaded.keys().chain(fresh.keys()).map(|fact| (fact, reloaded.get(fact), fresh.get(fact)));
            let different = Vec::from_iter(counts.filter(|(_, reloaded, fresh)| reloaded != fresh));
            let files = choices.file(0) + "\n" + &choices.file(LEAFNODE);
            for &(fact, reloaded, fresh) in &different {
                let is_chance = started.can_draw(fact, reloaded) && running.can_draw(fact, fresh);
                assert!(is_chance, "seed {seed}, round {round}: {fact}; reloaded and fresh: {different:?}\n{files}");
            }
            assert!(fresh.keys().any(|fact| fact.contains(" gets ")), "seed {seed}");
            has_changed |= std::mem::replace(&mut before, reloaded) != fresh;
        }
        assert!(has_changed, "seed {seed}");
    }
}
