//! The program of the project that `run.py` builds. It stores and reads a message, and measures starts with JetStream.
//!
//! Its argument is an empty directory for the stores.

use std::io::Write;
use std::net::TcpStream;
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
    read_reports(&used)?;
    configure_tls();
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

/// With `arbitrary_precision`, serde_json passes some numbers as objects with a private key. None may reach a report.
fn read_reports(directory: &Path) -> Result {
    let server =
        Server::builder().config("http_port: -1\nauthorization { timeout: 1.5 }").jetstream(directory).start()?;
    for (path, expected) in [
        ("varz", r#""auth_timeout": 1.5,"#),
        ("jsz?streams=true&config=true", r#""max_msgs": -1,"#),
        ("metrics", "} 1.5\n"),
    ] {
        let mut socket = TcpStream::connect(server.monitoring_address().ok_or("no monitoring")?)?;
        write!(socket, "GET /{path} HTTP/1.0\r\n\r\n")?;
        let report = std::io::read_to_string(socket)?;
        assert!(report.contains(expected) && !report.contains("$serde_json"), "{report}");
    }
    Ok(())
}

/// The host has the default provider of rustls, and the server adds ring. docs/topics/embedding.md says what that needs.
fn configure_tls() {
    let hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(|_| {}));
    let unprepared = std::panic::catch_unwind(rustls::ClientConfig::builder);
    std::panic::set_hook(hook);
    assert!(unprepared.is_err(), "rustls chooses a provider by itself, so the page can drop its advice");
    rustls::crypto::aws_lc_rs::default_provider().install_default().expect("the server installs none");
    let _ =
        rustls::ClientConfig::builder().with_root_certificates(rustls::RootCertStore::empty()).with_no_client_auth();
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
