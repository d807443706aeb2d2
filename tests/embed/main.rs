//! The program of the project that `run.py` builds. It stores and reads a message, and measures starts with JetStream.
//!
//! Its argument is an empty directory for the stores.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use async_nats::jetstream::{self, stream};
use nats_rs_embed::Server;

type Result = std::result::Result<(), Box<dyn std::error::Error>>;

const STARTS: usize = 51;

/// The limit of the median in a long run.
const START_MAX: Duration = Duration::from_millis(50);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result {
    assert_eq!(std::hint::black_box(u8::MAX) + 1, 0, "this build must have no overflow checks");
    let stores = PathBuf::from(std::env::args_os().nth(1).ok_or("usage: host DIRECTORY")?);
    let used = stores.join("used");
    store_and_read(&used).await?;
    measure("a new store", |round| stores.join(round.to_string()))?;
    measure("a store with a stream", |_| used.clone())
}

async fn store_and_read(directory: &Path) -> Result {
    let server = Server::builder().jetstream(directory).start()?;
    let context = jetstream::new(async_nats::connect(server.client_url()).await?);
    context.create_stream(stream::Config { name: "ORDERS".to_owned(), ..Default::default() }).await?;
    context.publish("ORDERS", "first order".into()).await?.await?;
    server.shutdown()?;

    let server = Server::builder().jetstream(directory).start()?;
    let context = jetstream::new(async_nats::connect(server.client_url()).await?);
    assert_eq!(context.get_stream("ORDERS").await?.get_raw_message(1).await?.payload, "first order");
    println!("stored a message, and read it after a restart");
    Ok(())
}

fn measure(what: &str, directory: impl Fn(usize) -> PathBuf) -> Result {
    let mut times = Vec::new();
    for round in 0..STARTS {
        let began = Instant::now();
        let server = Server::builder().jetstream(directory(round)).start()?;
        server.wait_for_jetstream(Duration::from_secs(60))?;
        times.push(began.elapsed());
        server.shutdown()?;
    }
    times.sort();
    let median = times[STARTS / 2];
    println!("{STARTS} starts on {what}: median {median:.1?}, from {:.1?} to {:.1?}", times[0], times[STARTS - 1]);
    let is_long = matches!(std::env::var("TEST_SIZE").as_deref(), Ok("long" | "soak"));
    assert!(!is_long || median <= START_MAX, "the limit is {START_MAX:?}");
    Ok(())
}
