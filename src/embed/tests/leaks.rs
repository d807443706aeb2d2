//! A server leaves its process as it has found it. This program has one test, because that counts for the whole process.
#![cfg(test)]
#![cfg(target_os = "linux")]

mod support;

use std::alloc::{GlobalAlloc, Layout, System};
use std::fs;
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use nats_rs_embed::{Error, Server};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::json;
use support::{Cluster, PATIENCE, Port, connect, create_stream, request, stream_info, wait_until};

#[test]
fn servers_leave_nothing_behind() {
    let threads_before = thread_count();
    limit_open_files(1000);
    // The C library handles a signal of its own from the first thread on, and Tokio keeps sockets from the first runtime on.
    std::thread::spawn(|| block_on(async {})).join().unwrap();
    let before = (signals(), descriptors());
    let scenarios: [(&str, fn()); 6] = [
        ("restarts", restarts),
        ("failed starts", failed_starts),
        ("too few descriptors", too_few_descriptors),
        ("unfinished work", unfinished_work),
        ("a busy cluster", busy_cluster),
        ("memory", memory),
    ];
    for (name, scenario) in scenarios.into_iter().filter(|(name, _)| test_size::is_chosen(name)) {
        eprintln!("{name}");
        scenario();
        assert_eq!((signals(), descriptors()), before);
        // Linux lists a thread for a moment after its end.
        wait_until("the threads to end", || thread_count() == threads_before);
        assert_eq!(getrlimit(Resource::Nofile).current, Some(1000));
        assert!(!tracing::dispatcher::has_been_set());
    }
}

fn restarts() {
    let store = tempfile::tempdir().unwrap();
    for round in 1..=100 {
        let server = Server::builder().jetstream(&store).start().unwrap();
        server.wait_for_jetstream(PATIENCE).unwrap();
        block_on(async {
            let client = connect(&server).await;
            create_stream(&client, "S", 1).await;
            assert_eq!(request(&client, "S", json!(round)).await["seq"], round);
            for seq in (1..=round).filter(|_| round == 100) {
                assert_eq!(request(&client, "$JS.API.DIRECT.GET.S", json!({ "seq": seq })).await, seq);
            }
            if round % 2 == 0 { server.shutdown().unwrap() } else { drop(server) }
        });
    }
}

fn failed_starts() {
    let store = tempfile::tempdir().unwrap();
    let builder = Server::builder().jetstream(&store);
    let fail = |config: &str| builder.clone().config(format!("http: 127.0.0.1:-1\n{config}")).start().unwrap_err();
    let server = builder.clone().start().unwrap();
    block_on(async {
        let client = connect(&server).await;
        create_stream(&client, "S", 1).await;
        request(&client, "S", json!(1)).await;
    });
    assert!(matches!(fail(""), Error::StoreInUse { directory, .. } if directory == store.path()));
    drop(server);

    assert!(matches!(fail("no_such_key: 1"), Error::Config { reason, .. } if reason.contains("no_such_key")));
    assert!(matches!(fail("server_name: a\ncluster { name: C, listen: 127.0.0.1:-1 }"), Error::Config { .. }));
    assert!(matches!(builder.clone().config_file(store.path().join("none")).start(), Err(Error::Config { .. })));
    assert!(matches!(Server::builder().jetstream("").start(), Err(Error::Config { .. })));
    let file = tempfile::NamedTempFile::new().unwrap();
    assert!(matches!(Server::builder().jetstream(&file).start(), Err(Error::Store { .. })));

    let (taken, twice) = (TcpListener::bind("127.0.0.1:0").unwrap(), Port::reserve());
    let early = format!("listen: {}", taken.local_addr().unwrap());
    // Both sockets can be bound, so this fails only when the ports open, after the recovery.
    let late = format!("listen: {0}\nleafnodes {{ listen: {0} }}", twice.address);
    for error in [fail(&early), fail(&late)] {
        assert!(matches!(&error, Error::Listen { source, .. } if source.kind() == ErrorKind::AddrInUse), "{error}");
    }
    let server = builder.start().unwrap();
    assert_eq!(block_on(async { stream_info(&connect(&server).await, "S").await })["state"]["messages"], 1);
}

/// Lets the start fail at each of its steps that needs a further descriptor.
fn too_few_descriptors() {
    let (store, cluster) = (tempfile::tempdir().unwrap(), Cluster::new());
    let before = descriptors();
    for builder in [Server::builder().config("http: 127.0.0.1:-1").jetstream(&store), cluster.builder(0)] {
        let failures = (before.len()..1000).position(|limit| {
            limit_open_files(limit as u64);
            let started = builder.clone().start();
            limit_open_files(1000);
            let stopped = started.map(|server| server.shutdown().unwrap());
            assert!(!matches!(stopped, Err(Error::Fault | Error::StoreInUse { .. })), "{stopped:?}");
            assert_eq!(descriptors(), before, "{stopped:?}");
            stopped.is_ok()
        });
        assert!(failures > Some(10), "{failures:?}");
    }
}

/// Stops with a client that does not read, connections that never speak, and a restore that waits for its data.
fn unfinished_work() {
    let (store, monitor) = (tempfile::tempdir().unwrap(), Port::reserve());
    let config = format!("http: {}\nwrite_deadline: 10m", monitor.address);
    let server = Server::builder().config(config).jetstream(&store).start().unwrap();
    let _deaf = raw_client(&server, "CONNECT {}\r\nSUB large 1\r\n");
    let _silent = [open(&server), TcpStream::connect(monitor.address).unwrap()];
    block_on(async {
        let client = connect(&server).await;
        for _ in 0..20 {
            client.publish("large", vec![0; 1_000_000].into()).await.unwrap();
        }
        request(&client, "$JS.API.STREAM.RESTORE.R", json!({ "config": { "name": "R" }, "state": {} })).await;
    });
    server.shutdown().unwrap();
}

/// Stops servers amid messages and requests, which wait in the queues of JetStream and refer to its Raft log.
fn busy_cluster() {
    let cluster = Cluster::new();
    let before = descriptors();
    let subjects = ["S", "ONE", "$JS.API.STREAM.LIST", "$JS.API.CONSUMER.MSG.NEXT.S.c", "$JS.API.CONSUMER.LIST.S"];
    let load = subjects.map(|subject| format!("PUB {subject} reply 0\r\n\r\n")).concat() + "PING\r\n";
    for _ in 0..test_size::size(2, 20, 200) {
        let servers = cluster.start();
        block_on(async {
            let client = connect(&servers[0]).await;
            create_stream(&client, "S", 3).await;
            create_stream(&client, "ONE", 1).await;
            let consumer = json!({ "stream_name": "S", "config": { "durable_name": "c" } });
            request(&client, "$JS.API.CONSUMER.CREATE.S.c", consumer).await;
        });
        std::thread::scope(|scope| {
            for server in &servers {
                let mut client = raw_client(server, "CONNECT {}\r\nSUB reply 1\r\n");
                let load = &load;
                scope.spawn(move || while exchange(&mut client, load) {});
            }
            for server in servers {
                server.shutdown().unwrap();
            }
        });
        assert_eq!(descriptors(), before);
    }
}

/// Accounts that import from each other, an open request between them and a delayed will all form circles of references.
fn memory() {
    let mqtt = Port::reserve();
    let accounts = "no_auth_user: a
        accounts {
            A { users: [{ user: a, password: a }], jetstream: on,
                exports: [{ service: a }], imports: [{ service: { account: B, subject: b } }] }
            B { users: [{ user: b, password: b }],
                exports: [{ service: b }], imports: [{ service: { account: A, subject: a } }] }
        }";
    let builder = Server::builder().config(format!("{accounts}\nserver_name: m\nmqtt {{ listen: {} }}", mqtt.address));
    let round = || {
        let store = tempfile::tempdir().unwrap();
        let server = builder.clone().jetstream(&store).start().unwrap();
        let _service = raw_client(&server, "CONNECT {\"user\":\"b\",\"pass\":\"b\"}\r\nSUB b 1\r\n");
        let _requester = raw_client(&server, "CONNECT {}\r\nSUB reply 1\r\nPUB b reply 0\r\n\r\n");
        let mut device = TcpStream::connect(mqtt.address).unwrap();
        // CONNECT of MQTT 5. The session expires after 255 s, and the will is delayed by as much.
        device
            .write_all(b"\x10\x1e\0\x04MQTT\x05\x04\0\0\x05\x11\0\0\0\xff\0\x01d\x05\x18\0\0\0\xff\0\x01w\0\0")
            .unwrap();
        let mut connack = [0; 4];
        device.read_exact(&mut connack).unwrap();
        assert_eq!((connack[0], connack[3]), (0x20, 0));
        server.shutdown().unwrap();
        ALLOCATED_BYTES.load(Ordering::Relaxed)
    };
    // Tables of libraries grow now and then, while a leak grows in each round.
    let bytes: Vec<_> = std::iter::repeat_with(round).take(10).collect();
    let growing = bytes.windows(2).filter(|pair| pair[1] > pair[0] + 1000).count();
    assert!(growing <= 5, "{bytes:?}");
}

fn open(server: &Server) -> TcpStream {
    TcpStream::connect(server.client_url().strip_prefix("nats://").unwrap()).unwrap()
}

/// Returns a connection on which the server has handled `text`.
fn raw_client(server: &Server, text: &str) -> BufReader<TcpStream> {
    let mut client = BufReader::new(open(server));
    assert!(exchange(&mut client, &format!("{text}PING\r\n")));
    client
}

/// Sends text that ends with a PING, and reads up to the PONG. Returns false if the connection is closed.
fn exchange(client: &mut BufReader<TcpStream>, text: &str) -> bool {
    client.get_mut().write_all(text.as_bytes()).is_ok()
        && client.lines().map_while(Result::ok).any(|line| line == "PONG")
}

/// Runs clients on a runtime that ends with them, so that their sockets are closed on return.
fn block_on<T>(clients: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(clients)
}

fn limit_open_files(count: u64) {
    setrlimit(Resource::Nofile, Rlimit { current: Some(count), ..getrlimit(Resource::Nofile) }).unwrap();
}

fn descriptors() -> Vec<PathBuf> {
    let entries = fs::read_dir("/proc/self/fd").unwrap();
    let mut targets: Vec<_> = entries.map(|entry| fs::read_link(entry.unwrap().path()).unwrap()).collect();
    targets.sort();
    targets
}

fn thread_count() -> usize {
    fs::read_dir("/proc/self/task").unwrap().count()
}

/// The masks of the signals that the process handles or ignores.
fn signals() -> Vec<String> {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    status.lines().filter(|line| line.starts_with("SigCgt") || line.starts_with("SigIgn")).map(str::to_owned).collect()
}

static ALLOCATED_BYTES: AtomicUsize = AtomicUsize::new(0);

/// This program would not compile if the library had an allocator too.
#[global_allocator]
static ALLOCATOR: Counting = Counting;

struct Counting;

// SAFETY: it passes each call on to the allocator of the system.
#[allow(unsafe_code, reason = "an allocator has no safe form")]
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATED_BYTES.fetch_add(layout.size(), Ordering::Relaxed);
        // SAFETY: the caller has the same duties.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        ALLOCATED_BYTES.fetch_sub(layout.size(), Ordering::Relaxed);
        // SAFETY: the block is from `System`, with this layout.
        unsafe { System.dealloc(block, layout) }
    }
}
