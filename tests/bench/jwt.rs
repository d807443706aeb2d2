//! jwt: operator mode with a full resolver.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use nkeys::KeyPair;
use serde_json::json;
use support::{Implementation, Launch, Peer, Server, base64url, sign_jwt};

use crate::error::BenchError;
use crate::measure::{Figures, Latency, Memory, Span};
use crate::memory::SETTLE_AFTER;
use crate::round::scaled;

/// How long a start or a login may take.
const PATIENCE: Duration = Duration::from_secs(120);

/// Time between two PINGs of the client whose latency is measured.
const PING_PAUSE: Duration = Duration::from_millis(1);

/// What is measured.
#[derive(Clone, Copy, Debug)]
pub enum JwtTask {
    /// Different users of one account connect and close, on two threads.
    Logins { count: u64 },
    /// The start until a login succeeds, and the memory for each stored account.
    Start {
        /// Files in the resolver's directory.
        accounts: u64,
    },
    /// One user of each stored account sends CONNECT at once. The latency is that of another client's PINGs.
    FirstUses { accounts: u64 },
}

/// Starts a server and runs the task.
///
/// # Errors
/// Any error of a socket, a file or the server; a rejected login.
pub fn run(implementation: Implementation, task: JwtTask, scale: f64) -> Result<Figures, BenchError> {
    let (operator, system) = (KeyPair::new_operator(), KeyPair::new_account());
    let claims = json!({"system_account": system.public_key()});
    let config = format!(
        "operator: {}\nresolver {{ type: full, dir: \"@DIR@/jwt\" }}\nresolver_preload {{ {}: {} }}\nauthorization {{ timeout: 60 }}",
        sign_jwt(&operator, "operator", &operator.public_key(), claims),
        system.public_key(),
        account_jwt(&operator, &system),
    );
    let mut server = Launch::new(implementation).config(config).ready_patience(PATIENCE).start()?;
    let figures = match task {
        JwtTask::Logins { count } => logins(&mut server, &operator, scaled(count, scale)),
        JwtTask::Start { accounts } => start(&mut server, &operator, scaled(accounts, scale)),
        JwtTask::FirstUses { accounts } => first_uses(&mut server, (&operator, &system), scaled(accounts, scale)),
    };
    server.kill()?;
    figures
}

fn logins(server: &mut Server, operator: &KeyPair, count: u64) -> Result<Figures, BenchError> {
    let accounts = store_accounts(server, operator, 1)?;
    server.restart()?;
    let (server, users) = (&*server, Vec::from_iter((0..count).map(|_| User::of(&accounts[0]))));
    User::of(&accounts[0]).log_in(server)?;
    let span = Span::begin(server)?;
    thread::scope(|scope| {
        let in_turn = |users: &[User]| users.iter().try_for_each(|user| user.log_in(server).map(drop));
        let halves = users.chunks(users.len().div_ceil(2));
        let threads: Vec<_> = halves.map(|users| scope.spawn(move || in_turn(users))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().unwrap_or(Err(BenchError::Abandoned)))
    })?;
    span.end(count)
}

fn start(server: &mut Server, operator: &KeyPair, count: u64) -> Result<Figures, BenchError> {
    thread::sleep(SETTLE_AFTER);
    let before_bytes = server.process().resident_bytes()?;
    let user = User::of(&store_accounts(server, operator, count)?[0]);
    let start = Instant::now();
    server.restart()?;
    user.log_in(server)?;
    let (wall_seconds, cpu_seconds) = (start.elapsed().as_secs_f64(), server.process().cpu_time()?.as_secs_f64());
    thread::sleep(SETTLE_AFTER);
    let memory = Some(Memory { before_bytes, after_bytes: server.process().resident_bytes()?, items: count });
    let rss_peak_bytes = server.process().resident_bytes_peak()?;
    Ok(Figures { messages: 1, cpu_seconds, wall_seconds, rss_peak_bytes, memory, ..Figures::default() })
}

fn first_uses(
    server: &mut Server,
    (operator, system): (&KeyPair, &KeyPair),
    count: u64,
) -> Result<Figures, BenchError> {
    let users: Vec<_> = store_accounts(server, operator, count)?.iter().map(User::of).collect();
    server.restart()?;
    let mut other = User::of(system).log_in(server)?;
    let mut clients = users.iter().map(|user| user.open(server)).collect::<Result<Vec<_>, _>>()?;
    let (span, is_over) = (Span::begin(server)?, AtomicBool::new(false));
    thread::scope(|scope| {
        let pinging = scope.spawn(|| {
            let mut nanos = Vec::new();
            while nanos.is_empty() || !is_over.load(Ordering::Relaxed) {
                let start = Instant::now();
                other.send("PING\r\n")?;
                await_pong(&mut other)?;
                nanos.push(u64::try_from(start.elapsed().as_nanos()).unwrap_or(u64::MAX));
                thread::sleep(PING_PAUSE);
            }
            Ok(nanos)
        });
        let sent = clients.iter_mut().try_for_each(|(peer, connect)| peer.send(connect)).map_err(BenchError::from);
        let accepted = sent.and_then(|()| clients.iter_mut().try_for_each(|(peer, _)| await_pong(peer)));
        let figures = accepted.and_then(|()| span.end(count));
        is_over.store(true, Ordering::Relaxed);
        let nanos = pinging.join().unwrap_or(Err(BenchError::Abandoned))?;
        Ok(Figures { latency: Latency::of(nanos), ..figures? })
    })
}

fn account_jwt(operator: &KeyPair, account: &KeyPair) -> String {
    let limits = json!({"subs": -1, "data": -1, "payload": -1, "imports": -1, "exports": -1, "conn": -1, "leaf": -1});
    sign_jwt(operator, "account", &account.public_key(), json!({"name": "account", "limits": limits}))
}

/// Stops the server, and writes new accounts to its directory.
fn store_accounts(server: &mut Server, operator: &KeyPair, count: u64) -> Result<Vec<KeyPair>, BenchError> {
    server.stop()?;
    let accounts: Vec<_> = (0..count).map(|_| KeyPair::new_account()).collect();
    for account in &accounts {
        let path = server.folder().join(format!("jwt/{}.jwt", account.public_key()));
        fs::write(path, account_jwt(operator, account)).map_err(BenchError::io("writing an account"))?;
    }
    Ok(accounts)
}

struct User {
    key: KeyPair,
    jwt: String,
}

impl User {
    fn of(account: &KeyPair) -> Self {
        let (key, claims) = (KeyPair::new_user(), json!({"name": "user", "subs": -1, "data": -1, "payload": -1}));
        Self { jwt: sign_jwt(account, "user", &key.public_key(), claims), key }
    }

    /// Connects, and returns the CONNECT and PING that are still to be sent.
    fn open(&self, server: &Server) -> Result<(Peer, String), BenchError> {
        let mut peer = server.open()?;
        peer.set_patience(PATIENCE);
        let signature = self.key.sign(peer.info()?["nonce"].as_str().unwrap_or_default().as_bytes()).expect("a seed");
        let options = json!({"verbose": false, "jwt": self.jwt, "sig": base64url(signature)});
        Ok((peer, format!("CONNECT {options}\r\nPING\r\n")))
    }

    fn log_in(&self, server: &Server) -> Result<Peer, BenchError> {
        let (mut peer, connect) = self.open(server)?;
        peer.send(connect)?;
        await_pong(&mut peer).map(|()| peer)
    }
}

fn await_pong(peer: &mut Peer) -> Result<(), BenchError> {
    loop {
        match peer.read_line()?.as_str() {
            "PONG" => return Ok(()),
            "PING" => peer.send("PONG\r\n")?,
            other => return Err(BenchError::protocol("no PONG", other.as_bytes())),
        }
    }
}
