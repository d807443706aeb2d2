//! Trials: a user does something, and what happens is compared with the oracle.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use support::{Implementation, Message, Peer, Random, Server};

use crate::oracle::is_within;
use crate::rules::{ACCOUNTS, User, all_subjects, draw_filter, draw_queue};
use crate::sharing::Sharing;
use crate::ways::{Deliverer, Sent, Way, number_of, payload};

/// What was found so far.
#[derive(Default)]
pub struct Findings {
    /// Comparisons.
    pub decisions: u64,
    /// Sentences about wrong ones.
    pub wrong: Vec<String>,
    /// Comparisons that were left out because Go's server is known to deviate there.
    pub known: u64,
}

impl Findings {
    pub(crate) fn compare(&mut self, expected: bool, got: bool, what: impl FnOnce() -> String) {
        self.decisions += 1;
        if expected != got {
            let verb = if got { "let through" } else { "refused" };
            self.wrong.push(format!("{verb}: {}", what()));
        }
    }
}

/// The connections of a round.
pub struct Trial<'a> {
    pub(crate) users: &'a [User],
    pub(crate) peers: Vec<Peer>,
    /// For each account, the user who may do everything.
    all: [Peer; 2],
    pub(crate) deliverer: Deliverer,
    sharing: Sharing,
    subjects: Vec<String>,
    seed: u64,
    next_sid: u64,
    pub(crate) is_go: bool,
}

/// A subscription that a user tries.
struct Attempt {
    sid: u64,
    filter: String,
    queue: Option<String>,
}

impl<'a> Trial<'a> {
    /// Connects all users.
    ///
    /// # Errors
    /// Any error of a connection.
    pub fn open(server: &Server, users: &'a [User], sharing: Sharing, seed: u64) -> support::Result<Self> {
        let connect = |name: &str| -> support::Result<Peer> {
            let mut peer = server.open()?;
            peer.handshake(&format!("{{\"verbose\":false,\"headers\":true,\"user\":\"{name}\",\"pass\":\"{name}\"}}"))?;
            Ok(peer)
        };
        Ok(Self {
            users,
            peers: users.iter().map(|user| connect(&user.name)).collect::<support::Result<_>>()?,
            all: [connect(ACCOUNTS[0])?, connect(ACCOUNTS[1])?],
            deliverer: Deliverer::new(connect(ACCOUNTS[0])?, connect(ACCOUNTS[0])?)?,
            sharing,
            subjects: all_subjects(),
            seed,
            next_sid: 1,
            is_go: server.implementation() == Implementation::NatsServer,
        })
    }

    /// Does one random thing with a user.
    ///
    /// # Errors
    /// Any error of a connection: the server must not close one.
    pub fn run(&mut self, user: usize, random: &mut Random, findings: &mut Findings) -> support::Result<()> {
        match random.below(20) {
            0 | 1 => self.publish(user, Way::Own, random, findings),
            2 => self.publish(user, Way::Shared, random, findings),
            3 | 4 => self.respond(user, findings),
            5 | 6 => self.share_queue(user, random, findings),
            7 => self.publish_reserved(user, findings),
            8 => self.acknowledge(user, random, findings),
            _ => self.subscribe(user, random, findings),
        }
    }

    /// One to three subscriptions at once; then messages come in one way.
    fn subscribe(&mut self, user: usize, random: &mut Random, findings: &mut Findings) -> support::Result<()> {
        let mut attempts = Vec::new();
        let mut queues = BTreeSet::new();
        for _ in 0..=random.below(3) {
            // Each queue group has one member, so that every delivery is certain.
            let queue = random.chance(2, 5).then(|| draw_queue(random)).filter(|queue| queues.insert(queue.clone()));
            attempts.push(Attempt { sid: self.next_sid(), filter: draw_filter(random), queue });
        }
        let accepted = self.try_subscriptions(user, &attempts, findings)?;
        let may_respond = self.users[user].responses_max.is_some();
        // Whoever gets a request may publish to its reply subject, which would disturb later trials.
        let way = Some(Way::draw(random)).filter(|way| !(may_respond && way.sends_requests())).unwrap_or(Way::Push);
        let messages = self.send(self.users[user].account, way, random)?;
        let delivered = deliveries(&self.peers[user].ping()?);
        for attempt in attempts.iter().filter(|attempt| accepted.contains(&attempt.sid)) {
            for sent in &messages {
                let Some(expected) = self.expected_delivery(user, attempt, sent) else {
                    findings.known += 1;
                    continue;
                };
                let shown = delivered.get(&(attempt.sid, sent.number));
                let what = || self.describe(user, &format!("{way:?}, {sent:?} to {}: {shown:?}", attempt.text()));
                findings.compare(expected, shown.is_some(), what);
                findings.compare(true, shown.is_none_or(|shown| *shown == sent.shown), what);
            }
        }
        self.unsubscribe(user, &attempts)
    }

    /// Subscribes and compares which subscriptions are refused; returns the accepted ones.
    fn try_subscriptions(
        &mut self,
        user: usize,
        attempts: &[Attempt],
        findings: &mut Findings,
    ) -> support::Result<BTreeSet<u64>> {
        let mut accepted = BTreeSet::new();
        for attempt in attempts {
            let peer = &mut self.peers[user];
            peer.send(attempt.command())?;
            let answer = String::from_utf8_lossy(&peer.ping()?).into_owned();
            let got = !answer.contains("-ERR 'Permissions Violation for Subscription to ");
            if got {
                accepted.insert(attempt.sid);
            }
            let expected = self.users[user].may_subscribe(&attempt.filter, attempt.queue.as_deref());
            findings.compare(expected, got, || self.describe(user, &format!("subscribing {}", attempt.text())));
        }
        Ok(accepted)
    }

    /// Two users in one queue group: each message goes to exactly one that may have it.
    fn share_queue(&mut self, user: usize, random: &mut Random, findings: &mut Findings) -> support::Result<()> {
        let account = self.users[user].account;
        let Some(other) = (0..self.users.len()).find(|other| *other != user && self.users[*other].account == account)
        else {
            return Ok(());
        };
        let (filter, queue) = (draw_filter(random), draw_queue(random));
        let mut members = Vec::new();
        for member in [user, other] {
            let attempt = Attempt { sid: self.next_sid(), filter: filter.clone(), queue: Some(queue.clone()) };
            let accepted = self.try_subscriptions(member, std::slice::from_ref(&attempt), findings)?;
            members.push((member, attempt, !accepted.is_empty()));
        }
        let messages = self.send(account, Way::Own, random)?;
        let mut received = Vec::new();
        for (member, _, _) in &members {
            received.push(deliveries(&self.peers[*member].ping()?));
        }
        for sent in messages.iter().filter(|sent| is_within(&sent.shown, &filter)) {
            let subject = &sent.shown;
            let may: Option<Vec<bool>> = members
                .iter()
                .map(
                    |(member, attempt, is_in)| {
                        if *is_in { self.expected_delivery(*member, attempt, sent) } else { Some(false) }
                    },
                )
                .collect();
            let Some(may) = may else {
                findings.known += 1;
                continue;
            };
            let got = members.iter().zip(&received);
            let got: Vec<bool> =
                got.map(|((_, attempt, _), got)| got.contains_key(&(attempt.sid, sent.number))).collect();
            let count = got.iter().filter(|got| **got).count();
            let is_right = got.iter().zip(&may).all(|(got, may)| *may || !got) && (count == 1) == may.contains(&true);
            findings.compare(true, is_right, || {
                self.describe(
                    user,
                    &format!("{subject} to {filter} in {queue}, shared with {other}: may {may:?}, got {got:?}"),
                )
            });
        }
        for (member, attempt, _) in members {
            self.unsubscribe(member, &[attempt])?;
        }
        Ok(())
    }

    /// The user publishes every subject, or everything that leads to one of the other account.
    fn publish(&mut self, user: usize, way: Way, random: &mut Random, findings: &mut Findings) -> support::Result<()> {
        let (account, sid) = (self.users[user].account, self.next_sid());
        let (subjects, listener) = match way {
            Way::Shared if account == 1 => (self.service_subjects(), 0),
            Way::Shared => (self.subjects.clone(), 1),
            _ => (self.subjects.clone(), account),
        };
        self.all[listener].send(format!("SUB > {sid}\r\n"))?;
        self.all[listener].expect_nothing()?;
        self.peers[user].send(messages(&subjects, random))?;
        let answer = String::from_utf8_lossy(&self.peers[user].ping()?).into_owned();
        let delivered = deliveries(&self.all[listener].ping()?);
        for (number, subject) in (1..).zip(&subjects) {
            let expected = self.users[user].may_publish(subject);
            let has_way = way == Way::Own || account == 1 || self.sharing.of_stream(subject).is_some();
            findings.compare(expected && has_way, delivered.contains_key(&(sid, number)), || {
                self.describe(user, &format!("publishing {subject}, {way:?}"))
            });
            let is_refused = answer.contains(&format!("-ERR 'Permissions Violation for Publish to \"{subject}\"'"));
            findings.compare(!expected, is_refused, || {
                self.describe(user, &format!("-ERR for publishing {subject} ('let through' means there was one)"))
            });
        }
        self.all[listener].send(format!("UNSUB {sid}\r\n"))?;
        self.all[listener].expect_nothing()
    }

    /// The user is asked something and answers more often than allowed.
    fn respond(&mut self, user: usize, findings: &mut Findings) -> support::Result<()> {
        let Some(subject) = self.subjects.iter().find(|subject| self.users[user].may_subscribe(subject, None)) else {
            return Ok(());
        };
        let (subject, sid) = (subject.clone(), self.next_sid());
        let reply = format!("answer.{sid}");
        let all = &mut self.all[self.users[user].account];
        all.send(format!("SUB {reply} {sid}\r\n"))?;
        self.peers[user].send(format!("SUB {subject} {sid}\r\n"))?;
        self.peers[user].expect_nothing()?;
        all.send(format!("PUB {subject} {reply} 0\r\n\r\n"))?;
        all.expect_nothing()?;
        self.peers[user].ping()?;
        let allowed =
            if self.users[user].may_publish(&reply) { u64::MAX } else { self.users[user].responses_max.unwrap_or(0) };
        let mut results = Vec::new();
        for number in 1..=4 {
            self.peers[user].send(format!("PUB {reply} 0\r\n\r\n"))?;
            self.peers[user].ping()?;
            let got = !all.ping()?.is_empty();
            results.push((number, number <= allowed, got));
        }
        self.peers[user].send(format!("UNSUB {sid}\r\n"))?;
        all.send(format!("UNSUB {sid}\r\n"))?;
        self.peers[user].expect_nothing()?;
        all.expect_nothing()?;
        for (number, expected, got) in results {
            findings.compare(expected, got, || self.describe(user, &format!("answer {number} to {subject}")));
        }
        Ok(())
    }

    /// Sends messages that come to an account in one way.
    fn send(&mut self, account: usize, way: Way, random: &mut Random) -> support::Result<Vec<Sent>> {
        let mut sent: Vec<Sent> = match way {
            Way::Own | Way::Shared => {
                let (sender, subjects) = match (way, account) {
                    (Way::Own, _) => (account, self.subjects.clone()),
                    (_, 0) => (1, self.service_subjects()),
                    _ => (0, self.subjects.clone()),
                };
                self.all[sender].send(messages(&subjects, random))?;
                self.all[sender].expect_nothing()?;
                let shared = self.subjects.iter().filter(|subject| self.sharing.of_service(subject).is_some());
                let known = if (way, account) == (Way::Shared, 0) { shared.cloned().collect() } else { subjects };
                (1..).zip(known).map(|(number, subject)| Sent::plain(number, Some(subject))).collect()
            }
            Way::Pull | Way::Push | Way::Republish | Way::DirectGet | Way::Acknowledge => {
                self.deliverer.deliver(way, &self.subjects, random)?
            }
        };
        if account == 1 && way != Way::Own {
            for one in &mut sent {
                let local = one.to.as_deref().and_then(|to| self.sharing.of_stream(to));
                if one.to.as_deref() == Some(&one.shown) {
                    one.shown = local.clone().unwrap_or_default();
                }
                one.to = local;
            }
        }
        Ok(sent)
    }

    /// The subjects of the second account that lead to services of the first.
    fn service_subjects(&self) -> Vec<String> {
        self.subjects.iter().filter_map(|subject| self.sharing.of_service(subject)).collect()
    }

    fn unsubscribe(&mut self, user: usize, attempts: &[Attempt]) -> support::Result<()> {
        for attempt in attempts {
            self.peers[user].send(format!("UNSUB {}\r\n", attempt.sid))?;
        }
        self.peers[user].expect_nothing()
    }

    /// Says whether a message must come to an accepted subscription. None for what Go's server is known to decide wrongly:
    /// subjects beyond the allow rules, to a filter with `>` that it took for a subject, and deny rules for what a stream
    /// delivers, which it compares with the subject that is shown.
    fn expected_delivery(&self, user: usize, attempt: &Attempt, sent: &Sent) -> Option<bool> {
        let (user, queue) = (&self.users[user], attempt.queue.as_deref());
        let Some(to) = sent.to.as_deref().filter(|to| is_within(to, &attempt.filter)) else { return Some(false) };
        let is_denied = user.is_denied(to, queue);
        let is_shown_denied = *to != sent.shown && user.is_denied(&sent.shown, queue);
        if self.is_go && *to != sent.shown && (is_denied || is_shown_denied) {
            return None;
        }
        let expected = user.may_receive_shown(to, &sent.shown, &attempt.filter, queue);
        let is_deviation = self.is_go && !expected && !is_denied && attempt.filter.contains('>');
        (!is_deviation).then_some(expected)
    }

    fn next_sid(&mut self) -> u64 {
        self.next_sid += 1;
        self.next_sid
    }

    pub(crate) fn describe(&self, user: usize, what: &str) -> String {
        format!("seed {}, {what}; {:?}", self.seed, self.users[user])
    }
}

impl Attempt {
    fn command(&self) -> String {
        match &self.queue {
            Some(queue) => format!("SUB {} {queue} {}\r\n", self.filter, self.sid),
            None => format!("SUB {} {}\r\n", self.filter, self.sid),
        }
    }

    fn text(&self) -> String {
        match &self.queue {
            Some(queue) => format!("{} in {queue}", self.filter),
            None => self.filter.clone(),
        }
    }
}

/// Builds one message for each subject, some with headers, numbered from 1.
fn messages(subjects: &[String], random: &mut Random) -> String {
    let mut batch = String::new();
    for (number, subject) in (1..).zip(subjects) {
        let body = payload(number);
        let size = body.len();
        if random.chance(1, 3) {
            write!(batch, "HPUB {subject} 12 {}\r\nNATS/1.0\r\n\r\n{body}\r\n", size + 12)
                .expect("writing to a string");
        } else {
            write!(batch, "PUB {subject} {size}\r\n{body}\r\n").expect("writing to a string");
        }
    }
    batch
}

/// Reads which messages came to which subscription, and the subjects that they showed.
fn deliveries(mut bytes: &[u8]) -> BTreeMap<(u64, u64), String> {
    let mut found = BTreeMap::new();
    while let Some((message, rest)) = Message::parse(bytes) {
        bytes = rest;
        if let (Ok(sid), Some(number)) = (message.sid.parse(), number_of(&message)) {
            found.insert((sid, number), message.subject);
        }
    }
    found
}
