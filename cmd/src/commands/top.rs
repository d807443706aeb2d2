//! `nats-rs top`: the dashboard, or a snapshot of a server for scripts.
//!
//! The flags are those of nats-top. Where they meet flags that all commands have, a value decides: `-s` is a host for
//! the monitoring port unless it is the URL of a NATS server, `-o` a file for one snapshot unless it is a form of output.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;
use client::TlsFiles;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::interrupt::Signal;
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{self, OutputFormat};
use tui::snapshot::{self, Snapshot};
use tui::{AccountSource, ColorChoice, ConnectionState, HttpSource, Logins, Options, Source, StartView, SystemSource};

use crate::nats_top;

/// The monitoring port that servers usually have.
const PORT: u16 = 8222;

/// The text of `--help`.
pub(super) const LONG_ABOUT: &str = "Monitor servers in the terminal, like nats-top

Logs in like any other command, with the login flags or a context. Only the system account shows a whole cluster. For a user of another account, the dashboard shows its streams and consumers.

With -m, with --http, or with -s HOST and no login flag, it reads a monitoring port instead; default: http://127.0.0.1:8222. It also does that without a login, or if the login cannot show the view, unless a server name, --context or the URL of a NATS server is given.

In the dashboard, press ? for a list of keys: 3 shows the streams, Enter opens the consumers of one; 5 shows all servers, Enter switches to one; 6 shows the Raft groups. i shows graphs of the selected row, m its messages, a the advisories. After a confirmation, P pauses a consumer, R resumes it, and L elects another leader. If standard output is not a terminal, the command prints one snapshot.";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name or ID of a server to query through the system account, instead of a monitoring port
    name: Option<String>,
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    look: LookArgs,
    /// Contexts of accounts, for their messages and advisories, which the system account cannot read
    #[arg(long, value_name = "CONTEXT,...", value_delimiter = ',')]
    contexts: Vec<String>,
    /// Forbid the keys that change something: pause, resume and step-down
    #[arg(long)]
    read_only: bool,
    /// Print one snapshot as text and exit; with -o json, yaml or jsonl in that format
    #[arg(long)]
    once: bool,
    /// Write one snapshot to a file and exit; -: to standard output [nats-top: -o FILE]
    #[arg(long, value_name = "FILE")]
    snapshot: Option<PathBuf>,
    /// Field separator of the snapshot
    #[arg(short = 'l', long, value_name = "DELIMITER")]
    delimiter: Option<String>,
    /// Exit after this many samples; the last sample is printed; rates need at least two
    #[arg(short = 'r', long = "max-refresh", value_name = "TIMES", allow_negative_numbers = true)]
    refreshes: Option<i64>,
}

/// The monitoring port.
#[derive(Debug, clap::Args)]
struct PlaceArgs {
    /// Monitoring port of the host given with -s
    #[arg(short = 'm', long = "monitor-port", value_name = "PORT")]
    port: Option<u16>,
    /// Monitoring port with TLS [nats-top: -ms]
    #[arg(long, value_name = "PORT")]
    https_port: Option<u16>,
    /// Complete URL of the monitoring port, with its base path
    #[arg(long, value_name = "URL", conflicts_with_all = ["port", "https_port"])]
    http: Option<String>,
    /// Client certificate for the monitoring port [nats-top: -cert]
    #[arg(long, value_name = "FILE", requires = "key")]
    cert: Option<PathBuf>,
    /// Key of the client certificate [nats-top: -key]
    #[arg(long, value_name = "FILE", requires = "cert")]
    key: Option<PathBuf>,
    /// Trusted authorities for the monitoring port [nats-top: -cacert]
    #[arg(long, value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Do not verify the certificate of the monitoring port
    #[arg(short = 'k', long)]
    insecure: bool,
}

/// What is shown, and how.
#[derive(Debug, clap::Args)]
struct LookArgs {
    /// Maximum number of connections to query
    #[arg(short = 'n', long = "limit", alias = "conns", default_value_t = 1024, value_parser = clap::value_parser!(u32).range(1..=65_536))]
    limit: u32,
    /// Sampling interval, in seconds or as a duration
    #[arg(short = 'd', long, alias = "interval", value_name = "SECONDS", default_value = "1", value_parser = argument::interval)]
    delay: Duration,
    /// Sort order: for connections for example subs or bytes_to, for streams bytes or stored, for consumers
    /// unprocessed; press ? in the dashboard for all [nats-top: -sort]
    #[arg(long, value_name = "KEY")]
    sort: Option<String>,
    /// Reverse the order
    #[arg(long)]
    reverse: bool,
    /// Show host names [nats-top: -lookup]
    #[arg(long)]
    lookup: bool,
    /// Show exact numbers
    #[arg(short = 'b', long = "raw")]
    is_raw: bool,
    /// Show the subjects of subscriptions
    #[arg(short = 'u', long = "display-subscriptions-column", aliases = ["subscriptions", "subs"])]
    subscriptions: bool,
    /// Filter rows, as after / in the dashboard: words, !word, field=text, field>number
    #[arg(long, default_value = "")]
    filter: String,
    /// Open connections, closed ones, or all
    #[arg(long, value_enum, default_value_t)]
    state: State,
    /// First view, which is also the content of snapshots
    #[arg(long, value_enum, default_value_t)]
    view: View,
}

/// Which connections are asked for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum State {
    /// Open ones
    #[default]
    Open,
    /// Closed ones
    Closed,
    /// Both
    All,
}

/// The screens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum View {
    /// The server as a whole
    #[default]
    Overview,
    /// The table of connections
    Connections,
    /// The streams of all accounts
    Streams,
    /// The consumers of all streams
    Consumers,
    /// All servers that share the system account
    Servers,
    /// The Raft groups of those servers
    Raft,
}

/// Rewrites the flags of nats-top that this program spells differently, when `top` is called.
///
/// Called under the name `nats-top`, the program takes that tool's command lines as they are, and else the flags of `top`.
pub(crate) fn translate_arguments(arguments: Vec<OsString>) -> Vec<OsString> {
    let Some((program, rest)) = arguments.split_first() else { return arguments };
    let is_nats_top = std::path::Path::new(program).file_stem().is_some_and(|stem| stem == "nats-top");
    let top = if is_nats_top { Some(0) } else { rest.iter().position(|word| word == "top") };
    // What stands in front of `top` must be flags of the program, else `top` is a word of another command.
    let Some(top) = top.filter(|at| rest.iter().take(*at).all(|word| word.to_string_lossy().starts_with('-'))) else {
        return arguments;
    };
    let (before, after) = rest.split_at(top);
    if is_nats_top && let Some(words) = nats_top::translate(rest) {
        return std::iter::once(program.clone()).chain(words).collect();
    }
    let mut translated = vec![program.clone()];
    translated.extend_from_slice(before);
    if is_nats_top {
        translated.push("top".into());
    }
    let mut words = after.iter();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy();
        let known = ["ms", "sort", "lookup", "cert", "key", "cacert", "display-subscriptions-column"];
        let single_dash = text.strip_prefix('-').filter(|rest| !rest.starts_with('-')).unwrap_or_default();
        let (name, value) =
            single_dash.split_once('=').map_or((single_dash, None), |(name, value)| (name, Some(value)));
        if known.contains(&name) {
            let long = if name == "ms" { "https-port" } else { name };
            translated.push(value.map_or(format!("--{long}"), |value| format!("--{long}={value}")).into());
        } else if name == "o" {
            let file = value.map(OsString::from).or_else(|| words.next().cloned()).unwrap_or_default();
            let is_form = OutputFormat::from_str(&file.to_string_lossy(), true).is_ok();
            translated.push(if is_form { "-o" } else { "--snapshot" }.into());
            translated.push(file);
        } else {
            translated.push(word.clone());
        }
    }
    translated
}

/// Shows the dashboard, or prints a snapshot when that is asked for or nobody could see the dashboard.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut options = options(args, invocation)?;
    let is_dashboard = !args.once
        && args.snapshot.is_none()
        && args.delimiter.is_none()
        && invocation.output.is_table()
        && tui::terminal::is_available();
    if is_dashboard {
        invocation.silence();
    }
    let source = source(args, is_dashboard, invocation).await?;
    if is_dashboard {
        if matches!(source, Source::Account(_)) && options.view == StartView::Overview {
            options.view = StartView::Streams;
        }
        let mut accounts = Vec::new();
        for context in &args.contexts {
            accounts.push(AccountSource::new(invocation.jetstream_of(Some(context)).await?).await?);
        }
        let logins = Logins::new(&source, accounts);
        let interrupted = invocation.interrupted();
        let ending = async move {
            interrupted.await;
        };
        let is_interrupted = tui::terminal::run(source, logins, &options, ending).await.map_err(top_error)?;
        return if is_interrupted { Err(interrupt_all()) } else { Ok(()) };
    }
    let mut app = snapshot::take(&source, &options).await.map_err(top_error)?;
    let is_data = args.delimiter.is_none() && invocation.output.format() != OutputFormat::Table;
    // The states of consumers come from the findings.
    if is_data || matches!(args.look.view, View::Consumers) {
        snapshot::add_findings(&source, &mut app).await;
    }
    let text = match (&args.delimiter, invocation.output.format()) {
        (Some(delimiter), _) => snapshot::to_delimited(&app, delimiter),
        (None, OutputFormat::Table) => snapshot::to_text(&app),
        (None, OutputFormat::Json | OutputFormat::Yaml | OutputFormat::Jsonl) => {
            return Ok(invocation.output.show(&Told(Snapshot::of(&app)))?);
        }
    };
    for line in snapshot::room_waits(&app) {
        invocation.remark(&line);
    }
    match &args.snapshot {
        Some(path) if path.as_os_str() != "-" => local_file::write(path, text).map_err(|error| {
            let error = std::io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display()));
            CommandError::from(error)
        }),
        Some(_) | None => Ok(invocation.output.text(&text)?),
    }
}

/// Does what the terminal does with Ctrl-C while no program reads single keys: all of a script receive the signal.
fn interrupt_all() -> CommandError {
    // Whatever comes of it, this program ends by the signal.
    rustix::process::kill_current_process_group(rustix::process::Signal::INT).ok();
    CommandError::interrupted(Signal::Interrupt)
}

/// A snapshot for the common output, which here is never for people.
#[derive(serde::Serialize)]
#[serde(transparent)]
struct Told(Snapshot);

impl output::View for Told {
    fn view(&self) -> Vec<output::Block> {
        Vec::new()
    }
}

fn options(args: &Args, invocation: &Invocation) -> Result<Options, CommandError> {
    let look = &args.look;
    let state = match look.state {
        State::Open => ConnectionState::Open,
        State::Closed => ConnectionState::Closed,
        State::All => ConnectionState::All,
    };
    let mut options = Options {
        limit: look.limit,
        is_reversed: look.reverse,
        state,
        interval: look.delay,
        // nats-top takes anything below one as "without end".
        refreshes_max: args.refreshes.and_then(|times| u32::try_from(times).ok()).filter(|times| *times > 0),
        has_lookup: look.lookup,
        is_raw: look.is_raw,
        is_read_only: args.read_only,
        connection_flags: invocation.connection_flags(),
        has_subscriptions: look.subscriptions,
        filter: look.filter.clone(),
        view: match look.view {
            View::Overview => StartView::Overview,
            View::Connections => StartView::Connections,
            View::Streams => StartView::Streams,
            View::Consumers => StartView::Consumers,
            View::Servers => StartView::Servers,
            View::Raft => StartView::Raft,
        },
        color: match invocation.color() {
            output::ColorChoice::Auto => ColorChoice::Auto,
            output::ColorChoice::Always => ColorChoice::Always,
            output::ColorChoice::Never => ColorChoice::Never,
        },
        ..Options::default()
    };
    if let Some(text) = &look.sort {
        options.sort_by(text).map_err(|error| CommandError::usage(format!("--sort: {error}")))?;
    }
    if options.sort.needs_closed() && state != ConnectionState::Closed {
        return Err(CommandError::usage(format!("--sort {} needs --state closed", options.sort)));
    }
    Ok(options)
}

/// Where the command line says that samples come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Asked {
    Port,
    Login,
    /// The login, if there is one and it can show the view. Otherwise the monitoring port.
    Either,
}

fn asked(args: &Args, invocation: &Invocation) -> Asked {
    let place = &args.place;
    let server = invocation.server().unwrap_or_default();
    if place.http.is_some() {
        Asked::Port
    } else if args.name.is_some() {
        Asked::Login
    } else if place.port.is_some() || place.https_port.is_some() || is_http(&server) {
        Asked::Port
    } else if server.contains("://")
        || server.contains([',', '@'])
        || (server.is_empty() && invocation.is_context_asked_for())
    {
        Asked::Login
    } else if invocation.is_host_typed_without_login() {
        // This is the command line of nats-top, which knows neither variables nor contexts.
        Asked::Port
    } else {
        Asked::Either
    }
}

fn is_http(server: &str) -> bool {
    ["http://", "https://"].iter().any(|scheme| server.starts_with(scheme))
}

async fn source(args: &Args, is_dashboard: bool, invocation: &Invocation) -> Result<Source, CommandError> {
    let asked = asked(args, invocation);
    if asked == Asked::Port {
        return port(args, invocation);
    }
    let source = if asked == Asked::Login || invocation.context()?.has_login() {
        login(args, asked, is_dashboard, invocation).await?
    } else {
        port(args, invocation)?
    };
    // The dashboard has it in its title.
    if asked == Asked::Either {
        invocation.remark(&format!("Source: {}", source.name()));
    }
    Ok(source)
}

/// Logs in, and returns the source that shows the most of what this user may see.
async fn login(args: &Args, asked: Asked, is_dashboard: bool, invocation: &Invocation) -> Result<Source, CommandError> {
    let connection = invocation.connect().await?;
    let system = SystemSource::connect(connection.clone(), args.name.as_deref()).await.map_err(top_error)?;
    let is_account_enough = is_dashboard && matches!(args.look.view, View::Overview | View::Streams | View::Consumers);
    // Where nothing can replace the system account, the first sample reports its error.
    if (asked == Asked::Login && !is_account_enough) || !system.is_refused().await {
        return Ok(Source::System(system));
    }
    if is_account_enough {
        let jetstream = client::JetStream::new(connection, &invocation.context()?.jetstream);
        if asked == Asked::Login || jetstream.account_info().await.is_ok() {
            return Ok(Source::Account(AccountSource::new(jetstream).await?));
        }
    }
    invocation.remark("This user is not in the system account, so top reads the monitoring port");
    port(args, invocation)
}

fn port(args: &Args, invocation: &Invocation) -> Result<Source, CommandError> {
    let place = &args.place;
    let server = invocation.server().unwrap_or_default();
    let address = match (&place.http, place.https_port, place.port) {
        (Some(url), ..) => url.clone(),
        (None, None, None) if is_http(&server) => server,
        (None, Some(port), _) => format!("https://{}:{port}", host_of(&server)?),
        (None, None, port) => format!("http://{}:{}", host_of(&server)?, port.unwrap_or(PORT)),
    };
    let files = TlsFiles {
        authorities: place.cacert.clone(),
        certificate: place.cert.clone(),
        key: place.key.clone(),
        is_unverified: place.insecure,
    };
    Ok(Source::Http(HttpSource::new(&address, &files, invocation.timeout()).map_err(top_error)?))
}

/// The host in what -s says, in brackets when it is an IPv6 address.
fn host_of(server: &str) -> Result<String, CommandError> {
    if server.is_empty() {
        return Ok("127.0.0.1".to_owned());
    }
    if server.parse::<std::net::Ipv6Addr>().is_ok() {
        return Ok(format!("[{server}]"));
    }
    let parsed: client::ServerAddress =
        server.parse().map_err(|_| CommandError::usage(format!("-s {server:?} is not a host")))?;
    let host = parsed.host();
    Ok(if host.contains(':') && !host.starts_with('[') { format!("[{host}]") } else { host.to_owned() })
}

fn top_error(error: tui::Error) -> CommandError {
    let hint = error.hint();
    let unknown = if let tui::Error::UnknownServer { name } = &error { Some(name.clone()) } else { None };
    let mut made = cmd_server::monitoring_error(error);
    if let Some(name) = unknown {
        made = made.look_up(cmd_base::lookup::Lookup::Server(name));
    }
    match hint {
        Some(hint) => made.hint(hint),
        None => made,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(words: &[&str]) -> Vec<String> {
        let words = translate_arguments(words.iter().map(OsString::from).collect());
        words.into_iter().map(|word| word.to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn flags_of_nats_top_are_translated() {
        assert_eq!(
            translated(&["nats-rs", "top", "-s", "h", "-ms", "8443", "-sort", "subs", "-lookup", "-o", "-", "-l", ","]),
            [
                "nats-rs",
                "top",
                "-s",
                "h",
                "--https-port",
                "8443",
                "--sort",
                "subs",
                "--lookup",
                "--snapshot",
                "-",
                "-l",
                ","
            ]
        );
        assert_eq!(
            translated(&["/x/nats-top", "-s=h", "-o=f"]),
            ["/x/nats-top", "top", "--view=connections", "--server=h", "--snapshot=f"]
        );
        assert_eq!(translated(&["nats-top", "-v"]), ["nats-top", "--version"]);
        assert_eq!(translated(&["nats-top", "-sort", "subs", "east"]), ["nats-top", "top", "--sort", "subs", "east"]);
        assert_eq!(translated(&["nats-rs", "top", "--once", "-o", "json"]), ["nats-rs", "top", "--once", "-o", "json"]);
    }

    #[test]
    fn other_commands_are_left_alone() {
        for words in [&["nats-rs", "pub", "top", "-o", "x"][..], &["nats-rs", "rtt"], &["nats-rs"], &[]] {
            assert_eq!(translated(words), words);
        }
    }

    #[test]
    fn the_flags_of_a_monitoring_port_win_over_a_login() {
        for (line, expected) in [
            ("", Asked::Either),
            ("--user u --password p", Asked::Either),
            ("-s h --user u --password p", Asked::Either),
            ("-s h --context c", Asked::Either),
            ("-s h", Asked::Port),
            ("-m 1 --user u --password p", Asked::Port),
            ("--http http://h --context c", Asked::Port),
            ("-s https://h", Asked::Port),
            ("-s nats://h", Asked::Login),
            ("--context c", Asked::Login),
            ("n1", Asked::Login),
        ] {
            let words: Vec<OsString> =
                ["x", "top"].into_iter().chain(line.split_whitespace()).map(Into::into).collect();
            let root = crate::cli::definition().mut_args(|flag| flag.env(None));
            let cli = crate::cli::parse_with(root, &words).expect(line);
            let crate::commands::Command::Top(args) = cli.command else { panic!("{line}") };
            let found = crate::runtime::run(cli.global, false, async |invocation| Ok(asked(&args, invocation)));
            assert_eq!(found.ok(), Some(expected), "{line}");
        }
    }

    #[test]
    fn hosts_are_taken_from_what_s_says() {
        let host = |server| host_of(server).expect("valid");
        assert_eq!(host(""), "127.0.0.1");
        assert_eq!(host("db.example.org"), "db.example.org");
        assert_eq!(host("nats://a:4222"), "a");
        assert_eq!(host("::1"), "[::1]");
    }
}
