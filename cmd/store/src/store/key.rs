//! `nats-rs store key check|rotate|decrypt`.

use std::path::PathBuf;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::Columns;
use cmd_base::quantity;
use serde::Serialize;
use store_format::cipher::ServerKey;
use store_inspect::asset::Lock;
use store_inspect::change::{plan_decrypt, plan_rotate};
use store_inspect::consumer::ConsumerReader;
use store_inspect::layout::StreamEntry;
use store_inspect::raft::GroupReader;
use store_inspect::refuse_if_clustered;
use store_inspect::stream::StreamReader;

use super::changing::{ChangeArgs, propose};
use super::place::{Place, StoreArgs, inspect_error, now, read_key};

/// Key subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show which files the given keys open
    Check(CheckArgs),
    /// Encrypt the key files with a new key; messages are not rewritten
    Rotate(RotateArgs),
    /// Rewrite a store without encryption
    Decrypt(DecryptArgs),
}

/// Arguments of `check`.
#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    #[command(flatten)]
    store: StoreArgs,
}

/// Arguments of `rotate`.
#[derive(Debug, clap::Args)]
pub struct RotateArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to change; default: all streams and Raft groups
    streams: Vec<String>,
    /// File with the new key
    #[arg(long, value_name = "FILE")]
    new_key_file: PathBuf,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `decrypt`.
#[derive(Debug, clap::Args)]
pub struct DecryptArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to decrypt; default: all
    streams: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize)]
struct Row {
    /// The stream's, consumer's, block's or group's name.
    asset: String,
    /// `none`, `opens`, `locked`.
    key: &'static str,
    /// Which of the given keys opens it, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cipher: Option<&'static str>,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Check(args) => check(&args, invocation),
        Command::Rotate(args) => {
            let new_key = ServerKey::new(&read_key(&args.new_key_file)?);
            let place = args.change.open(&args.store, invocation)?;
            let streams = selected(&place, &args.streams)?;
            let groups = if args.streams.is_empty() { place.root.groups().map_err(inspect_error)? } else { Vec::new() };
            let plan = plan_rotate(&place.root, &streams, &groups, &place.keys, now()).map_err(inspect_error)?;
            propose(&plan, &place, &args.change, Some(new_key), invocation).await
        }
        Command::Decrypt(args) => {
            let place = args.change.open(&args.store, invocation)?;
            let streams = selected(&place, &args.streams)?;
            let plan = plan_decrypt(&place.root, &streams, &place.keys, now()).map_err(inspect_error)?;
            propose(&plan, &place, &args.change, None, invocation).await
        }
    }
}

/// Returns the named streams, or all if the old key then opens nothing that a server needs.
fn selected(place: &Place, names: &[String]) -> Result<Vec<StreamEntry>, CommandError> {
    if names.is_empty() {
        refuse_if_clustered(&place.root).map_err(inspect_error)?;
    }
    place.streams(names)
}

fn row(asset: String, lock: &Lock) -> Row {
    match lock {
        Lock::Plain => Row { asset, key: "none", number: None, cipher: None },
        Lock::Locked => Row { asset, key: "locked", number: None, cipher: None },
        Lock::Open(opened) => {
            let cipher = match opened.key.cipher() {
                store_format::cipher::Cipher::ChaCha => "chacha",
                store_format::cipher::Cipher::Aes => "aes",
            };
            Row { asset, key: "opens", number: Some(opened.by as u64 + 1), cipher: Some(cipher) }
        }
    }
}

fn check(args: &CheckArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let mut rows = Vec::new();
    for entry in place.streams(&[])? {
        let reader = StreamReader::open(&place.root, &entry, &place.keys).map_err(inspect_error)?;
        let name = format!("{}/{}", entry.account, entry.name);
        rows.push(row(name.clone(), &reader.meta().lock));
        for number in reader.block_numbers().map_err(inspect_error)? {
            if reader.meta().is_encrypted() && reader.is_block_locked(number).map_err(inspect_error)? {
                rows.push(row(format!("{name} block {number}"), &Lock::Locked));
            }
        }
        for consumer in &entry.consumers {
            let reader = ConsumerReader::open(&place.root, &entry, consumer, &place.keys).map_err(inspect_error)?;
            rows.push(row(format!("{name} consumer {consumer}"), &reader.meta().lock));
        }
    }
    for (account, group) in place.root.groups().map_err(inspect_error)? {
        let reader = GroupReader::open(&place.root, &account, &group, &place.keys).map_err(inspect_error)?;
        rows.push(row(format!("group {group}"), &reader.log().meta().lock));
    }
    let log_lock = place.root.log_lock(&place.keys).map_err(inspect_error)?;
    rows.extend(log_lock.map(|lock| row("Raft log".to_owned(), &lock)));
    let locked = rows.iter().filter(|row| row.key == "locked").count() as u64;
    let names = super::place::account_names(&place.root);
    let names = names.by_key();
    let named = |asset: &str| match asset.split_once('/') {
        Some((account, rest)) => format!("{}/{rest}", names.get(account).copied().unwrap_or(account)),
        None => asset.to_owned(),
    };
    invocation.output.show_list(&rows, |rows| {
        let table = Columns::of(rows)
            .text("Asset", |row| named(&row.asset))
            .text("Key", |row| row.key)
            .number("Number", |row| row.number.map_or_else(String::new, |number| number.to_string()))
            .text("Cipher", |row| row.cipher.unwrap_or_default())
            .untitled();
        vec![table]
    })?;
    if locked == 0 {
        return Ok(());
    }
    let message = format!("{} locked", quantity::counted(locked, "asset"));
    Err(CommandError::message(CommandErrorKind::Denied, message).hint("give the right key with --key-file"))
}
