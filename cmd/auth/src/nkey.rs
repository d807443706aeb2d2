//! `nats-rs auth nkey`: keys of users, signatures, and files that only one key can read.
//!
//! Source: NATS documentation, "NKeys"; signatures and sealed files are those of the official tool.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use clap::{Subcommand, ValueEnum};
use clock::Rng;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile, regular_target};
use cmd_base::output::{Block, View};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use nkeys::{KeyPair, KeyPairType, XKey};
use serde::Serialize;

/// How seeds of curve keys begin; their public keys are computed in another way.
const CURVE_SEED: &str = "SX";

/// What can be done with nkeys.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a key and print its seed, which is the secret
    ///
    /// --output-file keeps an earlier seed in the private file FILE.old, then in FILE.old.2 and so on.
    Gen(GenArgs),
    /// Print the public key of a seed, for the server's configuration
    Show(ShowArgs),
    /// Sign a file
    Sign(SignArgs),
    /// Check the signature of a file
    Verify(VerifyArgs),
    /// Encrypt a file for the owner of a curve key
    #[command(visible_aliases = ["encrypt", "enc"])]
    Seal(SealArgs),
    /// Decrypt a sealed file
    #[command(visible_aliases = ["open", "decrypt", "dec"])]
    Unseal(UnsealArgs),
}

/// Kinds of keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// Clients
    User,
    /// Accounts
    Account,
    /// Servers
    Server,
    /// Clusters
    Cluster,
    /// Operators
    Operator,
    /// Encryption
    #[value(alias = "x25519")]
    Curve,
}

/// Arguments of `gen`.
#[derive(Debug, clap::Args)]
pub struct GenArgs {
    /// Kind of key
    #[arg(value_name = "TYPE")]
    kind: Kind,
    /// Print the public key, too
    #[arg(long)]
    public: bool,
    /// Read the random bytes of the key from this file
    #[arg(long, value_name = "FILE")]
    entropy: Option<PathBuf>,
    /// Write the key to this file; its old content is kept in FILE.old
    #[arg(long, value_name = "FILE")]
    output_file: Option<PathBuf>,
}

/// Arguments of `show`.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    /// File with the seed
    key: PathBuf,
}

/// Arguments of `sign`.
#[derive(Debug, clap::Args)]
pub struct SignArgs {
    /// File to sign
    file: PathBuf,
    /// File with the seed
    key: PathBuf,
}

/// Arguments of `verify`.
#[derive(Debug, clap::Args)]
pub struct VerifyArgs {
    /// File that was signed
    file: PathBuf,
    /// File with the signature
    signature: PathBuf,
    /// File with the public key or the seed
    key: PathBuf,
}

/// Arguments of `seal`.
#[derive(Debug, clap::Args)]
pub struct SealArgs {
    /// File to encrypt
    file: PathBuf,
    /// File with your curve seed
    key: PathBuf,
    /// Public curve key of the recipient
    recipient: String,
    #[command(flatten)]
    form: FormArgs,
}

/// Arguments of `unseal`.
#[derive(Debug, clap::Args)]
pub struct UnsealArgs {
    /// File to decrypt
    file: PathBuf,
    /// File with your curve seed
    key: PathBuf,
    /// Public curve key of the sender
    sender: String,
    #[command(flatten)]
    form: FormArgs,
}

/// How sealed files are written and read.
#[derive(Debug, clap::Args)]
struct FormArgs {
    /// Write the result to this file
    #[arg(long, value_name = "FILE")]
    output_file: Option<PathBuf>,
    /// The sealed file is binary instead of base64
    #[arg(long)]
    no_b64: bool,
    /// Accepted for compatibility; this is the default
    #[arg(long, hide = true)]
    b64: bool,
}

/// A new key.
#[derive(Debug, Serialize)]
struct NewKey {
    seed: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    public_key: Option<String>,
}

/// One text.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct Text(String);

impl View for NewKey {
    fn view(&self) -> Vec<Block> {
        vec![Block::lines(self.lines())]
    }
}

impl NewKey {
    fn lines(&self) -> String {
        let public_key = self.public_key.iter().map(String::as_str);
        std::iter::once(self.seed.as_str()).chain(public_key).collect::<Vec<_>>().join("\n")
    }
}

impl View for Text {
    fn view(&self) -> Vec<Block> {
        vec![Block::sentence(&self.0)]
    }
}

/// Runs one of them.
pub(super) fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Gen(args) => generate(args, invocation),
        Command::Show(args) => Ok(invocation.output.show(&Text(public_key(&read_key(&args.key)?)?))?),
        Command::Sign(args) => {
            let key = KeyPair::from_seed(&read_signing_key(&args.key)?).map_err(|error| unusable(&args.key, &error))?;
            let signature = key.sign(&read(&args.file)?).map_err(|error| unusable(&args.key, &error))?;
            Ok(invocation.output.show(&Text(BASE64URL_NOPAD.encode(&signature)))?)
        }
        Command::Verify(args) => verify(args, invocation),
        Command::Seal(args) => {
            let own = XKey::from_seed(&read_key(&args.key)?).map_err(|error| unusable(&args.key, &error))?;
            let sealed = own.seal(&read(&args.file)?, &curve_key(&args.recipient)?);
            let sealed = sealed.map_err(|error| unusable(&args.file, &error))?;
            let sealed = if args.form.no_b64 { sealed } else { (BASE64.encode(&sealed) + "\n").into_bytes() };
            write(args.form.output_file.as_deref(), &sealed, invocation)
        }
        Command::Unseal(args) => {
            let own = XKey::from_seed(&read_key(&args.key)?).map_err(|error| unusable(&args.key, &error))?;
            let mut sealed = read(&args.file)?;
            if !args.form.no_b64 {
                let text = sealed.trim_ascii();
                sealed = BASE64.decode(text).map_err(|error| unusable(&args.file, &error))?;
            }
            let plain = own.open(&sealed, &curve_key(&args.sender)?).map_err(|error| unusable(&args.file, &error))?;
            write(args.form.output_file.as_deref(), &plain, invocation)
        }
    }
}

fn generate(args: &GenArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut random = [0_u8; 32];
    match &args.entropy {
        None => Rng::secret_bytes(&mut random),
        Some(path) => {
            let filled = File::open(path).and_then(|mut file| io::Read::read_exact(&mut file, &mut random));
            filled.map_err(|error| CommandError::unreadable(path, &error))?;
        }
    }
    let pair = |kind| {
        let pair = KeyPair::new_from_raw(kind, random)?;
        Ok::<_, nkeys::error::Error>((pair.seed()?, pair.public_key()))
    };
    let made = match args.kind {
        Kind::User => pair(KeyPairType::User),
        Kind::Account => pair(KeyPairType::Account),
        Kind::Server => pair(KeyPairType::Server),
        Kind::Cluster => pair(KeyPairType::Cluster),
        Kind::Operator => pair(KeyPairType::Operator),
        Kind::Curve => {
            let pair = XKey::new_from_raw(random);
            pair.seed().map(|seed| (seed, pair.public_key()))
        }
    };
    let (seed, public_key) = made.map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    let key = NewKey { seed, public_key: args.public.then_some(public_key) };
    match &args.output_file {
        Some(path) => {
            let failed = |error| CommandError::unwritable(path, &error);
            let content = key.lines() + "\n";
            let file = LocalFile::create(path, Access::Private).map_err(failed)?;
            if let Some(kept) = keep_old_seed(path, content.as_bytes()).map_err(failed)? {
                invocation.remark(&format!("The old seed of {} is kept in {}", path.display(), kept.display()));
            }
            file.finish_with(content).map_err(failed)
        }
        None => Ok(invocation.output.show(&key)?),
    }
}

/// Copies a file to the first free name of `FILE.old`, `FILE.old.2` and so on, because a seed may have no other copy.
fn keep_old_seed(path: &Path, new: &[u8]) -> io::Result<Option<PathBuf>> {
    let Some(path) = regular_target(path)?.filter(|path| path.exists()) else { return Ok(None) };
    let old = fs::read(&path)?;
    if old.is_empty() || old == new {
        return Ok(None);
    }
    let mut kept = path.with_added_extension("old");
    let mut number = 1_u64;
    loop {
        match LocalFile::create_new(&kept, Access::Secret).and_then(|file| file.finish_with(&old)) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
            written => return written.map(|()| Some(kept)),
        }
        kept = path.with_added_extension(format!("old.{number}"));
    }
}

fn verify(args: &VerifyArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let key = read_signing_key(&args.key)?;
    let key = if key.starts_with('S') { KeyPair::from_seed(&key) } else { KeyPair::from_public_key(&key) };
    let key = key.map_err(|error| unusable(&args.key, &error))?;
    let signature = BASE64URL_NOPAD.decode(read(&args.signature)?.trim_ascii());
    let signature = signature.map_err(|error| unusable(&args.signature, &error))?;
    key.verify(&read(&args.file)?, &signature).map_err(|_| {
        let text = format!("{} was not signed by this key, or has changed since", args.file.display());
        CommandError::message(CommandErrorKind::Findings, text)
    })?;
    Ok(invocation.output.show(&Text("Verified OK".to_owned()))?)
}

/// The first key in a file; others lines may be comments.
fn read_key(path: &Path) -> Result<String, CommandError> {
    let text = String::from_utf8_lossy(&read(path)?).into_owned();
    let is_key = |line: &&str| nkeys::decode_seed(line).is_ok() || nkeys::from_public_key(line).is_ok();
    let key = text.lines().map(str::trim).find(is_key).map(str::to_owned);
    key.ok_or_else(|| CommandError::usage(format!("there is no nkey in {}", path.display())))
}

/// As [`read_key`], but rejects a curve key. The library's error for one advises programmers.
fn read_signing_key(path: &Path) -> Result<String, CommandError> {
    let key = read_key(path)?;
    if key.starts_with(CURVE_SEED) || key.starts_with('X') {
        return Err(unusable(path, &"a curve key does not sign"));
    }
    Ok(key)
}

fn public_key(key: &str) -> Result<String, CommandError> {
    let public_key = if !key.starts_with('S') {
        // A public key stands for itself.
        nkeys::from_public_key(key).map(|_| key.to_owned())
    } else if key.starts_with(CURVE_SEED) {
        XKey::from_seed(key).map(|pair| pair.public_key())
    } else {
        KeyPair::from_seed(key).map(|pair| pair.public_key())
    };
    public_key.map_err(CommandError::usage_of)
}

fn curve_key(text: &str) -> Result<XKey, CommandError> {
    // The text is not repeated, because it may be a seed.
    XKey::from_public_key(text).map_err(|_| CommandError::usage("the last argument is not a public curve key"))
}

fn read(path: &Path) -> Result<Vec<u8>, CommandError> {
    fs::read(path).map_err(|error| CommandError::unreadable(path, &error))
}

fn unusable(path: &Path, error: &dyn std::fmt::Display) -> CommandError {
    CommandError::message(CommandErrorKind::Failed, format!("{}: {error}", path.display()))
}

/// Writes a secret to a file that only its owner may read, or to standard output.
fn write(path: Option<&Path>, bytes: &[u8], invocation: &mut Invocation) -> Result<(), CommandError> {
    let Some(path) = path else { return Ok(invocation.output.bytes(bytes)?) };
    let written = LocalFile::create(path, Access::Private).and_then(|file| file.finish_with(bytes));
    written.map_err(|error| CommandError::unwritable(path, &error))
}
