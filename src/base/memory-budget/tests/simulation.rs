//! Three servers with streams, clients and links between them, in virtual time. Every wait must end, only a stream that hangs
//! may lose messages, and a wait delays only its cause.
//!
//! A connection is polled only when it was woken or its timer is due, as in the server. The model counts the bytes by itself.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Wake, Waker};
use std::time::Duration;

use clock::{Moment, Rng};
use memory_budget::{
    AccountMemory, Awaited, Fanout, Held, MemoryBudget, Pressure, Queue, Receiver, RoomWait, Sender, StreamMemory,
    Taken,
};

const MIB: u64 = 1 << 20;
const LIMIT: u64 = 128 * MIB;
const TICK_MS: u64 = 20;
const READ_BYTES: u64 = 256 << 10;
/// What the two sockets of a link hold.
const SOCKET_BYTES: u64 = 4 * MIB;
/// A connection that always has bytes reads 200 MB a second.
const READS_PER_TICK: usize = 16;
const PENDING_MAX: u64 = 256 * MIB;
const INBOX_MESSAGES_MAX: usize = 4000;

const SERVERS: usize = 3;

/// The first connection brings the second server the confirmations of a replica behind a leafnode connection.
const CARRIER: usize = 0;

#[derive(Clone, Copy, Debug)]
enum Message {
    /// `hops`: how often it is still republished.
    Publish { stream: usize, bytes: u64, hops: u32 },
    /// A replica has stored what the stream waits for.
    Confirmation { stream: usize },
}

impl Message {
    fn bytes(self) -> u64 {
        match self {
            Self::Publish { bytes, .. } => bytes,
            Self::Confirmation { .. } => 50,
        }
    }
}

#[derive(Default)]
struct Messages {
    all: VecDeque<Message>,
    bytes: u64,
}

impl Messages {
    fn push(&mut self, message: Message) {
        self.bytes += message.bytes();
        self.all.push_back(message);
    }

    fn pop(&mut self) -> Option<Message> {
        self.all.pop_front().inspect(|message| self.bytes -= message.bytes())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Durability {
    /// A sync takes so many milliseconds.
    Disk(u64),
    /// Its other replica is behind the leafnode connection.
    Carrier,
    NoQuorum,
}

struct Stream {
    server: usize,
    memory: StreamMemory,
    durability: Durability,
    republishes_to: Option<usize>,
    inbox: Messages,
    unsynced: Messages,
    /// How many of them the running sync covers, and when it ends.
    sync: Option<(usize, u64)>,
    first_message_ms: Option<u64>,
    stored: u64,
}

#[derive(Default)]
struct Flag(AtomicBool);

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Relaxed);
    }
}

struct Connection {
    server: usize,
    sender: Sender,
    account: AccountMemory,
    /// Whether its messages have a subscriber on its server too.
    fanout: Fanout,
    socket: Messages,
    /// The bytes of all messages that have been read.
    read_bytes: u64,
    /// The bytes of the first message that have been read.
    kept: u64,
    /// How many more bytes its line brings in a tick, and how many it has brought beyond `kept`.
    line: Option<(u64, u64)>,
    room: RoomWait,
    woken: Arc<Flag>,
    /// Since when it waits, when its timer is due, and for what.
    wait: Option<(u64, Moment, Option<Arc<Queue>>)>,
}

/// What one server has queued for another.
struct Link {
    from: usize,
    /// The connection that reads it.
    connection: usize,
    outbound: Messages,
    queue: Arc<Queue>,
}

struct World {
    rng: Rng,
    now_ms: u64,
    budgets: [Arc<MemoryBudget>; SERVERS],
    streams: Vec<Stream>,
    connections: Vec<Connection>,
    /// Each server has a route to each other, except that the second may be the hub of the first.
    links: Vec<Link>,
    /// What the messages on one server may take. The rest of the limit is for their copies.
    bytes_max: u64,
    waits: u64,
}

impl World {
    fn new(seed: u64) -> Self {
        Self::with_limit(seed, LIMIT)
    }

    fn with_limit(seed: u64, limit: u64) -> Self {
        let mut rng = Rng::seeded(seed);
        let budgets = [(); SERVERS].map(|()| MemoryBudget::new(limit, "", None));
        let has_hub = rng.below(2) == 1;
        let (streams, connections, links) = Default::default();
        let mut world =
            Self { rng, now_ms: 0, budgets, streams, connections, links, bytes_max: limit / 3 * 2, waits: 0 };
        world.connect(1, Sender::Replication, world.budgets[1].new_account());
        for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
            let (receiver, sender) = if has_hub && (from, to) == (0, 1) {
                (Receiver::Hub("hub".into()), Sender::Leafnode)
            } else {
                (Receiver::Route("other".into()), Sender::Route)
            };
            let connection = world.connect(to, sender, world.budgets[to].new_account());
            let queue = Queue::new(&world.budgets[from], receiver, PENDING_MAX);
            world.links.push(Link { from, connection, outbound: Messages::default(), queue });
        }
        world
    }

    fn now(&self) -> Moment {
        Moment::default() + Duration::from_millis(self.now_ms)
    }

    fn add_stream(&mut self, server: usize, account: &AccountMemory, durability: Durability) -> usize {
        self.streams.push(Stream {
            server,
            memory: StreamMemory::new(&self.budgets[server], account.clone(), "A", "S"),
            durability,
            republishes_to: None,
            inbox: Messages::default(),
            unsynced: Messages::default(),
            sync: None,
            first_message_ms: None,
            stored: 0,
        });
        self.streams.len() - 1
    }

    fn connect(&mut self, server: usize, sender: Sender, account: AccountMemory) -> usize {
        let (socket, room, woken) = Default::default();
        self.connections.push(Connection {
            server,
            sender,
            account,
            fanout: Fanout::One,
            socket,
            read_bytes: 0,
            kept: 0,
            line: None,
            room,
            woken,
            wait: None,
        });
        self.connections.len() - 1
    }

    /// Adds clients that send `mib` in all as fast as they can. Returns the number of messages.
    fn flood(&mut self, server: usize, account: &AccountMemory, stream: usize, mib: u64, hops: u32) -> u64 {
        let clients = [1, 4, 40, 200][self.rng.below(4) as usize].min(mib);
        let bytes = [8_000, 50_000, 1_000_000][self.rng.below(3) as usize];
        let each = (mib * MIB / clients).div_ceil(bytes);
        for _ in 0..clients {
            let client = self.connect(server, Sender::Client, account.clone());
            (0..each).for_each(|_| self.connections[client].socket.push(Message::Publish { stream, bytes, hops }));
        }
        clients * each
    }

    /// Adds one connection that sends `mib` as fast as it can.
    fn flood_alone(&mut self, server: usize, sender: Sender, stream: usize, mib: u64) -> usize {
        let connection = self.connect(server, sender, self.budgets[server].new_account());
        let bytes = [8_000, 50_000][self.rng.below(2) as usize];
        (0..mib * MIB / bytes).for_each(|_| self.publish(connection, stream, bytes));
        connection
    }

    fn publish(&mut self, connection: usize, stream: usize, bytes: u64) {
        self.connections[connection].socket.push(Message::Publish { stream, bytes, hops: 0 });
    }

    /// The connection through which a client's messages enter the server `to`.
    fn entry(&self, client: usize, to: usize) -> usize {
        let from = self.connections[client].server;
        let link = self.links.iter().find(|it| (it.from, self.connections[it.connection].server) == (from, to));
        link.map_or(client, |link| link.connection)
    }

    fn deliver(&mut self, server: usize, message: Message, fanout: Fanout, awaited: &mut Awaited) {
        let (now, now_ms) = (self.now(), self.now_ms);
        match message {
            Message::Confirmation { stream } => {
                self.streams[stream].sync.as_mut().expect("a sync has asked for it").1 = now_ms;
            }
            Message::Publish { stream, bytes, .. } if self.streams[stream].server != server => {
                let ends = (server, self.streams[stream].server);
                let link = self.links.iter_mut().find(|it| (it.from, self.connections[it.connection].server) == ends);
                let link = link.expect("all servers are linked");
                link.outbound.push(message);
                self.budgets[server].count_deliveries(0, bytes);
                link.queue.count(0, bytes);
                awaited.note(&link.queue, bytes, fanout);
            }
            Message::Publish { stream, bytes, .. } => {
                let stream = &mut self.streams[stream];
                let first_ms = *stream.first_message_ms.get_or_insert(now_ms);
                if let Some(cause) = stream.memory.queue().refusal(now) {
                    let has_hung = stream.durability == Durability::NoQuorum && now_ms >= first_ms + 10_000;
                    assert!(has_hung, "{cause:?} at {now_ms} ms, in a stream with {:?}", stream.durability);
                } else {
                    let before = stream.inbox.bytes;
                    stream.inbox.push(message);
                    let pressure = Pressure::of_inbox(stream.inbox.all.len(), INBOX_MESSAGES_MAX);
                    stream.memory.count_inbox(before, stream.inbox.bytes, pressure);
                }
                awaited.note(stream.memory.queue(), bytes, Fanout::One);
            }
        }
    }

    /// Returns whether the connection may be read.
    fn poll(&mut self, number: usize) -> bool {
        let (now, now_ms) = (self.now(), self.now_ms);
        let connection = &mut self.connections[number];
        if let Some((since_ms, check_at, queue)) = &connection.wait {
            assert!(
                connection.sender == Sender::Client || now_ms - since_ms <= 500 + TICK_MS,
                "a link pauses for long"
            );
            if !connection.woken.0.swap(false, Relaxed) && now < *check_at {
                let is_awaited =
                    |stream: &&Stream| queue.as_ref().is_some_and(|it| Arc::ptr_eq(it, stream.memory.queue()));
                let stream = self.streams.iter().find(is_awaited);
                assert!(stream.is_none_or(|it| it.inbox.bytes + it.unsynced.bytes > 0), "it was not woken");
                return false;
            }
        }
        if connection.room.is_due() {
            assert_ne!(connection.sender, Sender::Replication);
            let waited = connection.room.poll(now, &Waker::from(Arc::clone(&connection.woken)));
            let since_ms = connection.wait.as_ref().map_or(now_ms, |wait| wait.0);
            connection.wait = waited.check_at.map(|at| (since_ms, at, waited.queue));
            self.waits += u64::from(connection.wait.is_some());
        }
        connection.wait.is_none()
    }

    fn read(&mut self, number: usize) {
        let (now, connection) = (self.now(), &mut self.connections[number]);
        let Connection { server, sender, fanout, .. } = *connection;
        let budget = Arc::clone(&self.budgets[server]);
        let read_max = if sender == Sender::Client { connection.room.read_bytes_max(&budget) as u64 } else { u64::MAX };
        let mut more = READ_BYTES.min(read_max);
        if let Some((_, arrived)) = &mut connection.line {
            more = more.min(*arrived);
            *arrived -= more;
        }
        let bytes = connection.socket.bytes.min(connection.kept + more);
        let mut awaited = Awaited::default();
        let mut left = bytes;
        while self.connections[number].socket.all.front().is_some_and(|message| message.bytes() <= left) {
            let message = self.connections[number].socket.pop().expect("it has one");
            left -= message.bytes();
            self.deliver(server, message, fanout, &mut awaited);
        }
        let Connection { room, socket, account, kept, read_bytes, .. } = &mut self.connections[number];
        *read_bytes += bytes - left;
        *kept = left;
        room.handle_read(&mut awaited, number as u64, sender);
        let announced = socket.all.front().filter(|_| left > 0 && sender == Sender::Client).map_or(0, |it| it.bytes());
        room.handle_incomplete((left as usize, announced as usize), now, &budget, || Some(account.clone()));
    }

    fn run_stream(&mut self, number: usize) {
        let now_ms = self.now_ms;
        let stream = &mut self.streams[number];
        let mut republished = Vec::new();
        if let Some((count, _)) = stream.sync.take_if(|(_, end_ms)| *end_ms <= now_ms) {
            for _ in 0..count {
                stream.stored += 1;
                if let (Some(Message::Publish { bytes, hops: hops @ 1.., .. }), Some(to)) =
                    (stream.unsynced.pop(), stream.republishes_to)
                {
                    republished.push(Message::Publish { stream: to, bytes, hops: hops - 1 });
                }
            }
        }
        let mut taken = Taken::default();
        // As a Raft group does, it takes no messages while its window is full.
        if stream.unsynced.bytes < 8 * MIB {
            stream.memory.take_inbox(&mut taken, (stream.inbox.bytes, 0), stream.inbox.bytes);
            while let Some(message) = stream.inbox.pop() {
                stream.unsynced.push(message);
            }
        }
        if stream.sync.is_none() && stream.unsynced.bytes > 0 {
            let end_ms = if let Durability::Disk(millis) = stream.durability { now_ms + millis } else { u64::MAX };
            stream.sync = Some((stream.unsynced.all.len(), end_ms));
            if stream.durability == Durability::Carrier {
                self.connections[CARRIER].socket.push(Message::Confirmation { stream: number });
            }
        }
        stream.memory.count(Held { unsynced: stream.unsynced.bytes, ..Held::default() });
        stream.memory.end_round(taken);
        let (server, mut awaited) = (stream.server, Awaited::default());
        for message in republished {
            self.deliver(server, message, Fanout::One, &mut awaited);
        }
        self.streams[number].memory.queue().add_downstream(&awaited);
    }

    fn tick(&mut self) {
        self.now_ms += TICK_MS;
        let count = self.connections.len();
        let first = self.rng.below(count as u64) as usize;
        for (rate, arrived) in self.connections.iter_mut().filter_map(|it| it.line.as_mut()) {
            *arrived = (*arrived + *rate).min(READ_BYTES / 4);
        }
        for _ in 0..READS_PER_TICK {
            let mut has_read = false;
            for number in (first..count).chain(0..first) {
                let Connection { socket, line, .. } = &self.connections[number];
                let has_bytes = socket.bytes > 0 && line.is_none_or(|(_, arrived)| arrived > 0);
                if self.poll(number) && has_bytes {
                    self.read(number);
                    // The server polls before it turns to another connection.
                    self.poll(number);
                    has_read = true;
                }
            }
            for link in &mut self.links {
                let socket = &mut self.connections[link.connection].socket;
                while socket.bytes < SOCKET_BYTES
                    && let Some(message) = link.outbound.pop()
                {
                    socket.push(message);
                    self.budgets[link.from].count_deliveries(message.bytes(), 0);
                    link.queue.count(message.bytes(), 0);
                    link.queue.record_done(message.bytes());
                }
            }
            if !has_read {
                break;
            }
        }
        for server in 0..SERVERS {
            let streams =
                self.streams.iter().filter(|it| it.server == server).map(|it| it.inbox.bytes + it.unsynced.bytes);
            let kept = self.connections.iter().filter(|it| it.server == server).map(|it| it.kept);
            let queued = self.links.iter().filter(|it| it.from == server).map(|it| it.outbound.bytes);
            let parts: [u64; 3] = [streams.sum(), kept.sum(), queued.sum()];
            assert!(
                parts.iter().sum::<u64>() <= self.bytes_max,
                "server {server} holds {parts:?} at {} ms",
                self.now_ms
            );
        }
        (0..self.streams.len()).for_each(|number| self.run_stream(number));
    }

    /// Runs until all connections have been read to their end, and these streams have stored so many messages.
    fn finish(&mut self, expected: &[(usize, u64)]) {
        while self.connections.iter().any(|it| it.socket.bytes > 0 || it.wait.is_some())
            || expected.iter().any(|(stream, count)| self.streams[*stream].stored < *count)
        {
            assert!(self.now_ms < 1_200_000, "the waiting does not end");
            self.tick();
        }
        assert!(self.waits > 0, "the load is too small to show anything");
    }

    fn some_disk(&mut self) -> Durability {
        Durability::Disk([20, 100, 400, 3000][self.rng.below(4) as usize])
    }

    fn some_server(&mut self, up_to: usize) -> usize {
        self.rng.below(up_to as u64 + 1) as usize
    }
}

/// The world has one account, which has a part on each server.
#[expect(clippy::print_stdout, reason = "a failure shows its seed")]
fn for_each_seed(run: impl Fn(&mut World, &[AccountMemory; SERVERS])) {
    // With the last one, slow links keep the room of large messages for longer than the patience.
    for seed in test_size::seeds(12, 300, 3000).chain([282]) {
        println!("TEST_SEED={seed}");
        let mut world = World::new(seed);
        let account = world.budgets.each_ref().map(|budget| budget.new_account());
        run(&mut world, &account);
        let budgets = world.budgets.clone();
        drop(world);
        assert_eq!(budgets.map(|budget| budget.uses().publishes), [0; SERVERS], "all room is given back");
    }
}

#[test]
fn floods_of_three_times_the_memory_are_stored_whole() {
    for_each_seed(|world, account| {
        let streams = 1 + world.rng.below(4);
        let expected = Vec::from_iter((0..streams).map(|_| {
            let (server, disk) = (world.some_server(1), world.some_disk());
            let stream = world.add_stream(server, &account[server], disk);
            let from = world.some_server(server);
            (stream, world.flood(from, &account[from], stream, 384 / streams, 0))
        }));
        world.finish(&expected);
    });
}

#[test]
fn the_publishers_of_a_stream_wait_for_the_archive_that_it_republishes_to() {
    for_each_seed(|world, account| {
        let (server, disk) = (world.some_server(1), world.some_disk());
        let archive = world.add_stream(server, &account[server], disk);
        let recent = world.add_stream(0, &account[0], Durability::Disk(0));
        world.streams[recent].republishes_to = Some(archive);
        let count = world.flood(0, &account[0], recent, 200, 1);
        world.finish(&[(recent, count), (archive, count)]);
    });
}

#[test]
fn floods_that_are_republished_across_two_links_reach_their_archives_also_in_opposite_directions() {
    for_each_seed(|world, account| {
        // One server can have three floods at once: from its clients, into its archive, and through its stream.
        world.bytes_max = LIMIT / 4 * 3;
        let mut expected = Vec::new();
        for home in 0..=world.some_server(2) {
            let [from, to] = [(); 2].map(|()| (home + 1 + world.some_server(1)) % SERVERS);
            let disk = world.some_disk();
            let archive = world.add_stream(to, &account[to], disk);
            let recent = world.add_stream(home, &account[home], Durability::Disk(0));
            world.streams[recent].republishes_to = Some(archive);
            let count = world.flood(from, &account[from], recent, 200, 1);
            expected.extend([(recent, count), (archive, count)]);
        }
        world.finish(&expected);
    });
}

/// Starts so many clients that each upload two messages of 1 MB at 50 KB/s, and lets ten seconds pass.
fn upload_slowly(world: &mut World, account: &AccountMemory, clients: usize) -> usize {
    let stream = world.add_stream(0, account, Durability::Disk(20));
    for _ in 0..clients {
        let client = world.connect(0, Sender::Client, account.clone());
        world.connections[client].line = Some((1000, 0));
        (0..2).for_each(|_| {
            world.connections[client].socket.push(Message::Publish { stream, bytes: 1_000_000, hops: 0 })
        });
    }
    (0..10_000 / TICK_MS).for_each(|_| world.tick());
    stream
}

#[test]
fn slow_uploads_delay_no_quick_one_while_there_is_memory() {
    let mut world = World::new(1);
    let account = world.budgets[0].new_account();
    let slow = upload_slowly(&mut world, &account, 60);
    let stream = world.add_stream(0, &account, Durability::Disk(20));
    let client = world.connect(0, Sender::Client, account);
    (0..20).for_each(|_| world.connections[client].socket.push(Message::Publish { stream, bytes: 500_000, hops: 0 }));
    (0..10).for_each(|_| world.tick());
    assert_eq!(world.streams[stream].stored, 20);
    world.finish(&[(slow, 120)]);
}

#[test]
fn slow_uploads_of_more_than_the_memory_take_turns() {
    let mut world = World::new(1);
    let account = world.budgets[0].new_account();
    let slow = upload_slowly(&mut world, &account, 200);
    world.finish(&[(slow, 400)]);
}

#[test]
fn waits_end_in_a_cycle_of_republishing_that_never_empties() {
    for_each_seed(|world, account| {
        let cycle = [(); 2].map(|()| world.add_stream(0, &account[0], Durability::Disk(100)));
        for (from, to) in [(cycle[0], cycle[1]), (cycle[1], cycle[0])] {
            world.streams[from].republishes_to = Some(to);
        }
        world.flood(0, &account[0], cycle[0], 12, u32::MAX);
        world.flood(0, &account[0], cycle[1], 40, 3);
        world.finish(&[]);
    });
}

#[test]
fn a_stream_without_a_quorum_does_not_stop_a_busy_one() {
    for_each_seed(|world, account| {
        let stuck = world.add_stream(1, &account[1], Durability::NoQuorum);
        let busy = world.add_stream(1, &account[1], Durability::Disk(100));
        let [from, busy_from] = [(); 2].map(|()| world.some_server(1));
        world.flood(from, &account[from], stuck, 100, 0);
        let count = world.flood(busy_from, &account[busy_from], busy, 100, 0);
        world.finish(&[(busy, count)]);
        assert!(world.now_ms < 40_000, "it took {} ms", world.now_ms);
    });
}

#[test]
fn a_stream_that_is_replicated_across_a_leafnode_connection_goes_on() {
    for_each_seed(|world, account| {
        let stream = world.add_stream(1, &account[1], Durability::Carrier);
        // The connection that brings the confirmations also feeds the stream.
        (0..1000)
            .for_each(|_| world.connections[CARRIER].socket.push(Message::Publish { stream, bytes: 20_000, hops: 0 }));
        let count = world.flood(0, &account[0], stream, 200, 0);
        world.finish(&[(stream, count + 1000)]);
    });
}

#[test]
fn clients_that_never_finish_their_large_messages_delay_others_only_once() {
    let mut world = World::new(1);
    let budget = Arc::clone(&world.budgets[0]);
    let account = budget.new_account();
    let silent = Vec::from_iter((0..500).map(|_| {
        let mut room = RoomWait::default();
        room.handle_incomplete((20, 1_000_000), Moment::default(), &budget, || Some(account.clone()));
        room
    }));
    for room in silent {
        let client = world.connect(0, Sender::Client, account.clone());
        world.connections[client].room = room;
    }
    let stream = world.add_stream(0, &account, Durability::Disk(20));
    let client = world.connect(0, Sender::Client, account);
    (0..20).for_each(|_| world.connections[client].socket.push(Message::Publish { stream, bytes: 500_000, hops: 0 }));
    world.finish(&[(stream, 20)]);
    assert!(world.now_ms < 12_000 && budget.uses().publishes < LIMIT / 2, "{} ms, {:?}", world.now_ms, budget.uses());
}

#[test]
fn an_account_within_its_share_and_a_client_that_sends_little_do_not_wait() {
    for_each_seed(|world, account| {
        let noisy = world.add_stream(0, &account[0], Durability::Disk(3000));
        let count = world.flood(0, &account[0], noisy, 100, 0);
        let other = world.budgets[0].new_account();
        let quiet = world.add_stream(0, &other, Durability::Disk(400));
        let [of_other, light] = [other, account[0].clone()].map(|it| world.connect(0, Sender::Client, it));
        let small = world.add_stream(0, &account[0], Durability::Disk(400));
        for _ in 0..20 {
            world.connections[of_other].socket.push(Message::Publish { stream: quiet, bytes: 500_000, hops: 0 });
            world.connections[light].socket.push(Message::Publish { stream: small, bytes: 1000, hops: 0 });
            for _ in 0..500 / TICK_MS {
                world.tick();
                assert!(world.connections[of_other].wait.is_none() && world.connections[light].wait.is_none());
            }
        }
        world.finish(&[(noisy, count), (quiet, 20), (small, 20)]);
    });
}

#[test]
fn floods_get_about_equal_parts_wherever_they_connect() {
    for_each_seed(|world, account| {
        let disk = Durability::Disk([100, 400][world.rng.below(2) as usize]);
        let stream = world.add_stream(1, &account[1], disk);
        let servers = [0, 2, 1, 1, 1].into_iter().take(3 + world.rng.below(3) as usize);
        let clients = Vec::from_iter(servers.map(|server| world.flood_alone(server, Sender::Client, stream, 200)));
        (0..10_000 / TICK_MS).for_each(|_| world.tick());
        let parts = Vec::from_iter(clients.iter().map(|client| world.connections[world.entry(*client, 1)].read_bytes));
        assert!(clients.iter().all(|client| world.connections[*client].socket.bytes > 0), "a flood has ended");
        assert!(parts.iter().all(|part| parts.iter().all(|other| 2 * part <= 3 * other)), "{parts:?}");
    });
}

#[test]
fn a_client_within_its_part_does_not_wait_beside_a_flood_wherever_they_connect() {
    for_each_seed(|world, account| {
        let disk = Durability::Disk([20, 100, 400][world.rng.below(3) as usize]);
        let stream = world.add_stream(1, &account[1], disk);
        let [from, modest_from] = [(); 2].map(|()| world.some_server(2));
        let flood = world.flood_alone(from, Sender::Client, stream, 2000);
        let modest = world.connect(modest_from, Sender::Client, account[modest_from].clone());
        let [entry, flooded] = [modest, flood].map(|client| world.entry(client, 1));
        for _ in 0..10_000 / TICK_MS {
            world.publish(modest, stream, 2000);
            world.tick();
            assert!(world.connections[modest].wait.is_none());
            assert!(entry == flooded || world.connections[entry].wait.is_none(), "its link waits");
        }
        assert!(world.waits > 0 && world.connections[flood].socket.bytes > 0, "the load is too small");
    });
}

#[test]
fn a_client_within_its_part_keeps_up_beside_a_flood_that_cannot_be_slowed() {
    for_each_seed(|world, account| {
        let stream = world.add_stream(1, &account[1], Durability::Disk(400));
        let gateway = world.flood_alone(1, Sender::Unpaced, stream, 1000);
        let modest = world.connect(1, Sender::Client, account[1].clone());
        for _ in 0..10_000 / TICK_MS {
            world.publish(modest, stream, 20_000);
            world.tick();
            assert!(world.connections[modest].socket.bytes <= MIB, "it is a second behind");
        }
        assert!(world.waits > 0 && world.connections[gateway].socket.bytes > 0, "the load is too small");
    });
}

#[test]
fn a_client_within_its_part_keeps_up_while_syncs_take_longer_than_a_link_waits() {
    for_each_seed(|world, account| {
        let stream = world.add_stream(1, &account[1], Durability::Disk(1500));
        let flood = world.flood_alone(0, Sender::Client, stream, 1000);
        let modest = world.connect(1, Sender::Client, account[1].clone());
        for _ in 0..30_000 / TICK_MS {
            world.publish(modest, stream, 4000);
            world.tick();
            assert!(world.connections[modest].socket.bytes <= 2 * MIB, "it is ten seconds behind");
        }
        assert!(world.waits > 0 && world.connections[flood].socket.bytes > 0, "the load is too small");
    });
}

#[test]
fn narrow_links_delay_only_those_who_send_much_to_nobody_else() {
    let mut world = World::with_limit(1, 8 * LIMIT);
    let account = world.budgets.each_ref().map(|budget| budget.new_account());
    let streams = [1, 2].map(|server| world.add_stream(server, &account[server], Durability::Disk(20)));
    let [camera, sensor] = [(); 2].map(|()| world.connect(0, Sender::Client, account[0].clone()));
    world.connections[camera].fanout = Fanout::Several;
    for server in [1, 2] {
        let link = world.entry(camera, server);
        world.connections[link].line = Some((20_000, 0));
    }
    let upload = world.flood_alone(0, Sender::Client, streams[0], 20);
    for _ in 0..10_000 / TICK_MS {
        for stream in streams {
            world.publish(camera, stream, 60_000);
            world.publish(sensor, stream, 100);
        }
        world.tick();
        assert!(world.connections[camera].wait.is_none() && world.connections[sensor].wait.is_none());
    }
    assert!(world.connections[upload].wait.is_some());
    assert!(world.links.iter().filter(|link| link.from == 0).all(|link| link.outbound.bytes > 12 * MIB));
    world.finish(&[(streams[1], 2 * 10_000 / TICK_MS)]);
}

#[test]
fn floods_that_have_other_receivers_are_stored_whole_too() {
    for_each_seed(|world, account| {
        let disk = world.some_disk();
        let stream = world.add_stream(1, &account[1], disk);
        let first = world.connections.len();
        let count = world.flood(0, &account[0], stream, 384, 0);
        world.connections[first..].iter_mut().for_each(|client| client.fanout = Fanout::Several);
        world.finish(&[(stream, count)]);
    });
}

#[test]
fn consumers_get_a_part_of_a_link_that_a_flood_with_other_receivers_keeps_long() {
    let mut world = World::with_limit(1, 8 * LIMIT);
    let stream = world.add_stream(1, &world.budgets[1].new_account(), Durability::Disk(400));
    let flood = world.flood_alone(0, Sender::Client, stream, 2000);
    world.connections[flood].fanout = Fanout::Several;
    let mut delivered = 0;
    for _ in 0..20_000 / TICK_MS {
        world.tick();
        let link = Arc::clone(&world.links[0].queue);
        if link.pressure() >= Pressure::Full && !link.holds_consumers() {
            world.deliver(0, Message::Publish { stream, bytes: MIB, hops: 0 }, Fanout::One, &mut Awaited::default());
            link.count_own(MIB);
            delivered += 1;
        }
    }
    assert!(world.connections[flood].socket.bytes > 0 && (6..100).contains(&delivered), "{delivered} MiB");
}
