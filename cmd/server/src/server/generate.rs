//! `nats-rs server generate`: a configuration to start from.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::shell;
use serde::Serialize;

use super::passwd;

/// Work factor of the hashes.
const BCRYPT_COST: u32 = 11;
/// Name of the file that is written.
const FILE_NAME: &str = "nats-server.conf";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Directory for the configuration; created if it does not exist
    dir: PathBuf,
    /// Name of the server
    #[arg(long, default_value = "nats", value_parser = name)]
    server_name: String,
    /// Address to listen on
    #[arg(long, default_value = "127.0.0.1", value_parser = name)]
    host: String,
    /// Client port
    #[arg(long, default_value_t = 4222)]
    port: u16,
    /// Monitoring port on the loopback interface; 0: none
    #[arg(long, default_value_t = 8222)]
    http_port: u16,
    /// Account with one user; can be repeated
    #[arg(long = "account", value_name = "NAME", default_value = "APP", value_parser = name)]
    accounts: Vec<String>,
    /// Storage directory of JetStream; default: the directory 'data' beside the configuration
    #[arg(long, value_name = "DIR")]
    store_dir: Option<PathBuf>,
    /// Do not enable JetStream
    #[arg(long, conflicts_with = "store_dir")]
    no_jetstream: bool,
    /// Certificate and key of the server; clients must then use TLS
    #[arg(long, num_args = 2, value_names = ["CERT", "KEY"])]
    tls: Option<Vec<PathBuf>>,
}

/// Names stand in the configuration as they are, so they may not hold what ends or escapes a text there.
fn name(text: &str) -> Result<String, String> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | ':');
    if text.is_empty() || !text.chars().all(is_plain) {
        return Err("only letters, digits and -_.: are allowed".to_owned());
    }
    Ok(text.to_owned())
}

#[derive(Debug, Serialize)]
struct Generated {
    file: PathBuf,
    /// Where JetStream keeps its data; none without it.
    #[serde(skip_serializing_if = "Option::is_none")]
    store_dir: Option<PathBuf>,
    users: Vec<User>,
}

#[derive(Debug, Serialize)]
struct User {
    account: String,
    user: String,
    password: String,
}

impl View for Generated {
    fn view(&self) -> Vec<Block> {
        let table = Columns::of(&self.users)
            .text("Account", |user| &user.account)
            .text("User", |user| &user.user)
            .text("Password", |user| &user.password)
            .titled("Users (the file contains only hashes of their passwords)");
        let run = shell::Command::new(["serve"]).option("-c", &self.file.to_string_lossy());
        let store_dir = self.store_dir.as_ref().map_or_else(String::new, |dir| dir.display().to_string());
        let fields = Fields::default()
            .row("File", self.file.display())
            .row_if("JetStream Data", store_dir)
            .row("Start it with", run);
        vec![Block::Fields(fields), table]
    }
}

/// Writes a configuration and prints its users; an existing file is left alone.
pub(crate) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    if args.accounts.iter().any(|account| account == "SYS") {
        return Err(CommandError::usage("the account SYS is always created; choose another name"));
    }
    let mut accounts = args.accounts.clone();
    accounts.dedup();
    accounts.push("SYS".to_owned());
    let users: Vec<User> = accounts
        .into_iter()
        .map(|account| {
            let user = if account == "SYS" { "sys".to_owned() } else { account.to_lowercase() };
            User { account, user, password: passwd::generate() }
        })
        .collect();
    let store_dir = match &args.store_dir {
        _ if args.no_jetstream => None,
        // Servers take relative paths from where they are started.
        Some(dir) => Some(std::path::absolute(dir)?),
        None => Some(std::path::absolute(&args.dir)?.join("data")),
    };
    let text = configuration(args, store_dir.as_deref(), &users)?;
    let file = args.dir.join(FILE_NAME);
    write_new(&args.dir, &file, &text)?;
    Ok(invocation.output.show(&Generated { file, store_dir, users })?)
}

fn configuration(args: &Args, store_dir: Option<&Path>, users: &[User]) -> Result<String, CommandError> {
    let mut text = format!("server_name: \"{}\"\nlisten: \"{}:{}\"\n", args.server_name, args.host, args.port);
    // Writing to a String cannot fail.
    if args.http_port != 0 {
        let _ = writeln!(text, "\n# The monitoring port has no authentication: keep it on the loopback interface.");
        let _ = writeln!(text, "http: \"127.0.0.1:{}\"", args.http_port);
    }
    if let Some([certificate, key]) = args.tls.as_deref() {
        let path = |path: &Path| {
            fs::canonicalize(path).map_err(|error| {
                let message = format!("cannot use {}: {error}", path.display());
                CommandError::message(CommandErrorKind::NotFound, message)
            })
        };
        let _ = writeln!(text, "\ntls {{\n  cert_file: {:?}\n  key_file: {:?}\n}}", path(certificate)?, path(key)?);
    }
    if let Some(dir) = store_dir {
        let _ =
            writeln!(text, "\n# Streams, key-value buckets and object stores.\njetstream {{\n  store_dir: {dir:?}\n}}");
    }
    text.push_str("\naccounts {\n");
    for user in users {
        let hash = passwd::hash(&user.password, BCRYPT_COST)?;
        // The system account can't have it.
        let has_jetstream = store_dir.is_some() && user.account != "SYS";
        let jetstream = if has_jetstream { "    jetstream: enabled\n" } else { "" };
        let _ = writeln!(
            text,
            "  {}: {{\n{jetstream}    users: [\n      {{user: \"{}\", password: \"{hash}\"}}",
            user.account, user.user
        );
        text.push_str("    ]\n  }\n");
    }
    text.push_str(
        "}\n\n# Its users monitor and control the server: nats-rs server, nats-rs top.\nsystem_account: SYS\n",
    );
    Ok(text)
}

fn write_new(folder: &Path, file: &Path, text: &str) -> Result<(), CommandError> {
    fs::create_dir_all(folder)?;
    let open = LocalFile::create_new(file, Access::Secret).map_err(|error| {
        let kind = if error.kind() == std::io::ErrorKind::AlreadyExists {
            CommandErrorKind::Refused
        } else {
            CommandErrorKind::Failed
        };
        CommandError::message(kind, format!("cannot write {}: {error}", file.display()))
            .hint("existing configurations are never overwritten; choose another directory")
    })?;
    open.finish_with(text).map_err(|error| CommandError::unwritable(file, &error))
}
