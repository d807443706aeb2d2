//! `nats-rs serve`, also under the name `nats-server`: the server.
//!
//! Arguments follow the rules of Go's flags and are not parsed with those of the tools.

use std::ffi::OsString;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use options::{Invocation, Loaded, LoggingOptions, Options, ServeArguments, Warning};
use server::{ConfigSource, Server, Start};

use crate::failure::describe;
use crate::signals::{self, EarlySignals, Termination};
use crate::take_over::take_over;
use crate::{log, signal_request};

/// The name under which messages on standard error are printed; scripts look for it.
const PROGRAM: &str = "nats-server";

/// The server's own flags.
const USAGE: &str = "Usage: nats-server [options]

Server:
  -a, --addr, --net HOST           Listen on this address (0.0.0.0)
  -p, --port PORT                  Listen on this port; -1: a random free one (4222)
  -n, --name, --server_name NAME   Server name (default: its ID)
  -P, --pid FILE                   Write the process ID to this file
  -m, --http_port PORT             Monitoring port, HTTP
  -ms, --https_port PORT           Monitoring port, HTTPS
      --max_metrics_series COUNT   Limit of series in /metrics; 0: none (200000)
  -c, --config FILE                Configuration file
  -t                               Check the configuration and exit
      --test_reload FILE           With -t: exit with 3 if a change to this file needs a restart
  -sl, --signal COMMAND[=PID]      Signal a server: stop, quit, term, reopen, reload or ldm
      --client_advertise HOST:PORT Address advertised to clients
      --ports_file_dir DIRECTORY   Write nats-server_PID.ports to this directory
      --profile PORT               Profiling port of nats-server; has no effect

JetStream:
  -js, --jetstream                 Enable JetStream
  -sd, --store_dir DIRECTORY       Storage directory (default: a temporary one)
      --adopt                      Take over the store of a clustered nats-server; stop all of them first
      --balance_delay DURATION     Spread leaders after a server returns; 0: never (1m)
      --recovery_wait DURATION     Accept clients after this time, recovered or not (default: no limit)
      --scrub_interval DURATION    Verify the whole store once in this time; 0s: never (168h)
      --scrub_cpu PERCENT          Maximum CPU for verifying, in percent of one core (2)

Logging:
  -l, --log FILE                   Log to this file
  -T, --logtime                    Log with timestamps (true)
      --logtime_utc                Log timestamps in UTC
  -s, --syslog                     Log to syslog
  -r, --remote_syslog URL          Log to a remote syslog server
  -D, --debug                      Log debugging messages
  -V, --trace                      Log protocol messages
  -VV                              Log protocol messages, also of the system account
  -DV, -DVV                        Both: -D with -V or -VV
      --log_size_limit BYTES       Rotate the log file at this size
      --max_traced_msg_len BYTES   Maximum length of a message body in protocol logs

Authorization:
      --user USER --pass PASSWORD  User and password required from clients
      --auth TOKEN                 Token required from clients

TLS:
      --tls                        Require TLS
      --tlscert FILE --tlskey FILE Certificate and key of the server
      --tlsverify                  Require client certificates
      --tlscacert FILE             Trusted authorities of client certificates

Cluster:
      --cluster, --cluster_listen URL
                                   Accept routes on this address, as nats://HOST:PORT
      --cluster_name NAME          Cluster name (default: a generated one)
      --routes URL[,URL...]        Open routes to these servers
      --cluster_advertise HOST:PORT
                                   Address advertised to other servers
      --no_advertise               Do not advertise the servers of the cluster to clients
      --connect_retries COUNT      Further attempts to reach a server that gossip has named (0)

Common:
  -h, --help                       Print this help
  -v, --version                    Print the version

Flags override the configuration file. They take one or two dashes, and their value as -x=VALUE or -x VALUE.
";

/// The column of [`USAGE`] at which the descriptions start.
const DESCRIPTION_COLUMN: usize = 35;

/// Returns the flags that the help lists, each with the name of its value if it takes one.
pub fn flags() -> Vec<(&'static str, Option<&'static str>)> {
    let mut flags = Vec::new();
    for line in USAGE.lines().filter(|line| line.trim_start().starts_with('-')) {
        // Flags that reach beyond that column have their description in the next line.
        let spelling = line.get(..DESCRIPTION_COLUMN).filter(|start| start.ends_with(' ')).unwrap_or(line);
        let words: Vec<&str> = spelling.split_whitespace().map(|word| word.trim_end_matches(',')).collect();
        for (at, flag) in words.iter().enumerate().filter(|(_, word)| word.starts_with('-')) {
            flags.push((*flag, words.iter().skip(at).find(|word| !word.starts_with('-')).copied()));
        }
    }
    flags
}

/// How a `tls` block looks; its keys follow.
const TLS_EXAMPLE: &str = r#"TLS is configured in the tls block of a configuration file:

    tls {
        cert_file: "./server-cert.pem"
        key_file:  "./server-key.pem"
        ca_file:   "./ca.pem"
        verify:    true
        timeout:   2
        cipher_suites:     ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]
        curve_preferences: ["X25519", "CurveP256"]
    }

Every listener has a block of its own. The keys of the block:

"#;

/// Runs the server until it is told to stop, and returns the process's status. The help ends with the `examples`.
pub fn run(arguments: &[OsString], examples: &str) -> ExitCode {
    let arguments: Vec<String> = arguments.iter().map(|argument| argument.to_string_lossy().into_owned()).collect();
    match options::parse_arguments(&arguments) {
        Ok(invocation) => dispatch(invocation, examples),
        Err(error) => fail(&error.to_string()),
    }
}

fn dispatch(invocation: Invocation, examples: &str) -> ExitCode {
    match invocation {
        Invocation::Serve(arguments) => serve(arguments),
        Invocation::Check(arguments) => check(&arguments).map_or_else(|error| fail(&error), |_| ExitCode::SUCCESS),
        Invocation::CheckReload { old, new } => check_reload(&old, &new).unwrap_or_else(|error| fail(&error)),
        Invocation::Signal(request) => match signal_request::send(&request) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(&describe(&error, error.hint())),
        },
        Invocation::Version => {
            print(&format!("{PROGRAM}: v{}\n", server::EMULATED_VERSION));
            ExitCode::SUCCESS
        }
        Invocation::Help => {
            print(USAGE);
            print(examples);
            ExitCode::SUCCESS
        }
        Invocation::TlsHelp => {
            print(&tls_help());
            ExitCode::SUCCESS
        }
    }
}

/// The example, and one line for each key of the blocks `tls` and `ocsp_cache`.
fn tls_help() -> String {
    let mut text = TLS_EXAMPLE.to_owned();
    for key in options::known_keys().into_iter().filter(|key| {
        let path = key.path();
        path.starts_with("tls.") || path == "ocsp_cache" || path.starts_with("ocsp_cache.")
    }) {
        text.push_str(&format!("  {:<44} {}\n", key.path(), key.about));
    }
    text
}

fn serve(arguments: ServeArguments) -> ExitCode {
    let mut loaded = match load(&arguments) {
        Ok(loaded) => loaded,
        Err(error) => return fail(&error),
    };
    if arguments.adopts
        && let Err(error) = adopt(&mut loaded)
    {
        return fail(&error);
    }
    let file = arguments.config_file.as_ref().map(PathBuf::from);
    let reload: Option<server::Reload> =
        file.is_some().then(|| -> server::Reload { Box::new(move || load(&arguments)) });
    run_as_process(Start {
        loaded,
        file,
        reload,
        git_commit: env!("NATS_RS_GIT_COMMIT"),
        owns_process: true,
        configure_log,
    })
}

/// Runs a server with what belongs to the whole process: signals, the limit of open files, huge pages, the log and the panic hook.
fn run_as_process(start: Start) -> ExitCode {
    // Before any thread starts.
    let without_huge_pages = platform::disable_huge_pages();
    let early = EarlySignals::catch();
    let logging = &start.loaded.options.logging;
    let logs_here = logging.file.is_none() && !logging.syslog && logging.remote_syslog.is_none();
    if let Err(error) = configure_log(logging) {
        return fail(&error);
    }
    if let Err(error) = without_huge_pages {
        tracing::debug!("Cannot switch off transparent huge pages: {error}");
    }
    // Connections and streams need a file each.
    if let Err(error) = platform::raise_open_file_limit() {
        tracing::debug!("Cannot raise the limit of open files: {error}");
    }
    let termination = Termination::of(&start.loaded.options);
    let before_ready = move |commands| {
        signals::listen(commands, early, termination);
        threads::fault::report_faults_in_log();
    };
    let mut server = match Server::start(start, before_ready) {
        Ok(server) => server,
        Err(error) => {
            tracing::error!(target: server::FATAL, "{error}");
            log::flush();
            return if logs_here { ExitCode::FAILURE } else { fail(&error.to_string()) };
        }
    };
    let ended = server.wait();
    log::flush();
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(fault) => fail(&fault.to_string()),
    }
}

fn configure_log(options: &LoggingOptions) -> Result<(), String> {
    log::configure(options).map_err(|error| error.to_string())
}

/// Converts the store if it is that of a clustered nats-server. The server logs the plan with the other warnings.
fn adopt(loaded: &mut Loaded) -> Result<(), String> {
    if !loaded.options.has_clustered_jetstream() {
        return Ok(());
    }
    let jetstream = &loaded.options.jetstream;
    let keys: Vec<String> =
        jetstream.encryption.key.iter().chain(&jetstream.encryption.previous_key).cloned().collect();
    let lines = take_over(&jetstream.store_dir_or_default(), &keys)?;
    loaded.warnings.extend(lines.into_iter().map(|message| Warning { position: None, message, fails_check: false }));
    Ok(())
}

fn check(arguments: &ServeArguments) -> Result<Loaded, String> {
    let loaded = load(arguments)?;
    let failing: Vec<String> = loaded.warnings.iter().filter(|it| it.fails_check).map(ToString::to_string).collect();
    if !failing.is_empty() {
        return Err(failing.join("\n"));
    }
    for warning in server::check_tls(&loaded.options).map_err(|error| error.to_string())? {
        report(&format!("warning: {warning}"));
    }
    let file = arguments.config_file.as_deref().unwrap_or_default();
    report(&format!("configuration file {file} is valid ({})", loaded.digest));
    Ok(loaded)
}

/// Runbooks for nats-server 2.15.3 look for the status 3, "can be reloaded" and "config reload not supported".
fn check_reload(old: &ServeArguments, new: &ServeArguments) -> Result<ExitCode, String> {
    const NEEDS_RESTART: u8 = 3;
    if let Err(refused) = options::ReloadPlan::between(&check(old)?.options, &check(new)?.options) {
        report(&refused.to_string());
        return Ok(ExitCode::from(NEEDS_RESTART));
    }
    report(&format!("configuration file {} can be reloaded", new.config_file.as_deref().unwrap_or_default()));
    Ok(ExitCode::SUCCESS)
}

/// Reads the file, puts the flags over it, and refuses what can't be served.
fn load(arguments: &ServeArguments) -> Result<Loaded, String> {
    let source = arguments.config_file.as_ref().map_or(ConfigSource::Defaults, |file| ConfigSource::File(file.into()));
    server::load_config(&source, |loaded| {
        arguments.overrides.apply(&mut loaded.options).map_err(|conflict| conflict.to_string())?;
        apply_default_store_dir(&mut loaded.options);
        Ok(())
    })
}

/// Replaces the temporary store by the directory that the systemd unit names, whose `/tmp` does not outlast a restart.
///
/// The unit cannot pass `--store_dir`, because that would override the configuration.
fn apply_default_store_dir(options: &mut Options) {
    if options.jetstream.is_enabled
        && options.jetstream.has_temporary_store()
        && let Ok(directory) = std::env::var("NATS_RS_DEFAULT_STORE_DIR")
    {
        options.jetstream.store_dir = Some(directory);
    }
}

fn print(text: &str) {
    std::io::stdout().write_all(text.as_bytes()).ok();
}

/// Prints why the server does not run.
fn fail(text: &str) -> ExitCode {
    report(text);
    ExitCode::FAILURE
}

fn report(text: &str) {
    let text = text.lines().map(|line| format!("{PROGRAM}: {line}\n")).collect::<String>();
    std::io::stderr().write_all(text.as_bytes()).ok();
}
