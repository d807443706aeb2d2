//! The routes between servers, which carry interest, PINGs and the messages of clients in order.
//!
//! They are apart from the links of Raft: a route can be far behind while its server is live, and works across a partition.

use std::collections::{BTreeMap, VecDeque};

use raft_group::StreamId;

use crate::copies::Copies;
use crate::server::Input;
use crate::world::{MS, World};

/// For how long a server does not read a route that has fed a full inbox.
const PAUSE: u64 = 500 * MS;

/// One direction between two servers.
#[derive(Default)]
pub(crate) struct Route {
    /// By how much other traffic keeps it behind.
    pub(crate) delay: u64,
    /// From so many messages in an inbox on, its receiver pauses after each further one.
    pub(crate) pauses_from: Option<usize>,
    pub(crate) cut_since: Option<u64>,
    /// What the receiver knows of the sender.
    pub(crate) interest: BTreeMap<StreamId, Interest>,
    /// The numbers of the sender's last PING, and of the last one whose PONG it has read.
    pinged: u64,
    pub(crate) answered: u64,
    /// Each with the time from which it can be read.
    lines: VecDeque<(u64, Line)>,
    paused_until: u64,
}

/// What a server has announced for a stream.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Interest {
    pub(crate) is_subscribed: bool,
    /// Its queue group, and whether it is the successor.
    pub(crate) member: Option<(u64, bool)>,
}

pub(crate) enum Line {
    Interest(StreamId, Interest),
    Ping(u64),
    Pong(u64),
    Copies(Copies),
}

impl World {
    pub(crate) fn send_line(&mut self, from: usize, to: usize, line: Line) {
        if self.servers[to].process.is_none() {
            return self.routes[from][to].skip(line);
        }
        let way = self.network_delay(from, to);
        let route = &mut self.routes[from][to];
        let arrival = (self.now + way + route.delay).max(route.lines.back().map_or(0, |last| last.0));
        route.lines.push_back((arrival, line));
        self.schedule_input(to, arrival - self.now, Input::ReadRoute(from));
    }

    /// Returns the number of the PING.
    pub(crate) fn ping(&mut self, from: usize, to: usize) -> u64 {
        self.routes[from][to].pinged += 1;
        let number = self.routes[from][to].pinged;
        self.send_line(from, to, Line::Ping(number));
        number
    }

    pub(crate) fn read_route(&mut self, from: usize, to: usize) {
        let now = self.now;
        while let Some(line) = self.routes[from][to].read(now) {
            match line {
                Line::Interest(stream, interest) => _ = self.routes[from][to].interest.insert(stream, interest),
                Line::Ping(number) => self.send_line(to, from, Line::Pong(number)),
                Line::Pong(number) => {
                    self.routes[to][from].answered = number;
                    self.take_pong(to, from);
                }
                Line::Copies(copies) => {
                    let waiting = self.take_copies(to, Some(from), copies);
                    if self.routes[from][to].pauses_from.is_some_and(|full| waiting >= full) {
                        self.count("paused routes");
                        self.routes[from][to].paused_until = now + PAUSE;
                        self.schedule_input(to, PAUSE, Input::ReadRoute(from));
                    }
                }
            }
        }
    }

    /// Lets nothing be read before `until`.
    pub(crate) fn stall_route(&mut self, from: usize, to: usize, until: u64) {
        let route = &mut self.routes[from][to];
        route.paused_until = route.paused_until.max(until);
        self.schedule_input(to, until - self.now, Input::ReadRoute(from));
    }

    /// Closes the routes of a server that has ended. Its next process begins with the interest of the others.
    pub(crate) fn close_routes(&mut self, slot: usize) {
        for other in self.slots().filter(|other| *other != slot) {
            self.routes[slot][other] = Route::default();
            let back = &mut self.routes[other][slot];
            std::mem::take(&mut back.lines).into_iter().for_each(|(_, line)| back.skip(line));
            back.answered = back.pinged;
            if self.servers[other].process.is_some() {
                self.take_pong(other, slot);
            }
        }
    }

    /// Makes all routes fast. What is on its way keeps its time.
    pub(crate) fn heal_routes(&mut self) {
        for from in self.slots() {
            for to in self.slots() {
                let route = &mut self.routes[from][to];
                route.delay = 0;
                route.pauses_from = None;
                route.cut_since = None;
                self.schedule_input(to, 0, Input::ReadRoute(from));
            }
        }
    }

    /// Whether any route has something to be read.
    pub(crate) fn are_routes_busy(&self) -> bool {
        self.routes.iter().flatten().any(|route| !route.lines.is_empty())
    }
}

impl Route {
    fn read(&mut self, now: u64) -> Option<Line> {
        let is_read = self.cut_since.is_none() && now >= self.paused_until;
        self.lines.pop_front_if(|(arrival, _)| is_read && *arrival <= now).map(|(_, line)| line)
    }

    /// Takes a line for a server that does not run.
    fn skip(&mut self, line: Line) {
        match line {
            Line::Interest(stream, interest) => _ = self.interest.insert(stream, interest),
            Line::Ping(number) => self.answered = number,
            Line::Pong(_) | Line::Copies(_) => {}
        }
    }
}
