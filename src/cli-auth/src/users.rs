//! `nats-rs auth user`.

use std::path::{Path, PathBuf};

use cli_base::error::{CommandError, CommandErrorKind};
use cli_base::invocation::Invocation;
use jwt::claims::User;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{Labels, Rights, Row, now, set, show_change, show_claims, show_rows, text};
use crate::store::{Entity, Store, not_found, write_private};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create a user
    Add(AddArgs),
    /// Issue a new JWT for a user; the earlier one stays valid
    Edit(EditArgs),
    /// List the users of an account
    #[command(visible_alias = "list")]
    Ls(AccountArgs),
    /// Show the claims of a user
    Info(UserArgs),
    /// Write a credentials file with the JWT and the seed of a user
    Credential(CredentialArgs),
    /// Revoke all JWTs of a user
    Revoke(UserArgs),
}

/// A user in the store.
#[derive(Debug, clap::Args)]
pub struct UserArgs {
    /// Name of the user
    name: String,
    #[command(flatten)]
    owner: AccountArgs,
}

/// Arguments of `add`.
#[derive(Debug, clap::Args)]
pub struct AddArgs {
    #[command(flatten)]
    edit: EditArgs,
    /// Role or public key of the signing key to use
    #[arg(long, value_name = "ROLE")]
    key: Option<String>,
}

/// Arguments of `edit`.
#[derive(Debug, clap::Args)]
pub struct EditArgs {
    #[command(flatten)]
    target: UserArgs,
    #[command(flatten)]
    labels: Labels,
    #[command(flatten)]
    rights: Rights,
    /// Also write a credentials file
    #[arg(long, value_name = "FILE")]
    credential: Option<PathBuf>,
}

/// Arguments of `credential`.
#[derive(Debug, clap::Args)]
pub struct CredentialArgs {
    /// File to write
    file: PathBuf,
    #[command(flatten)]
    target: UserArgs,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, or the claims are not valid.
pub fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add(AddArgs { edit: args, key }) => {
            let (store, account) = args.target.owner.open()?;
            let user = edit(args, &store, &account, create(&store, &account, &args.target.name, key.as_deref())?)?;
            show_change(invocation, "add", &user, format!("Created user {:?}", user.name()))
        }
        Command::Edit(args) => {
            let (store, account) = args.target.owner.open()?;
            let user = account.user(&args.target.name)?;
            if account.has_revoked(&user) {
                return Err(CommandError::message(CommandErrorKind::Refused, "the user is revoked; create a new one"));
            }
            let user = edit(args, &store, &account, user)?;
            show_change(
                invocation,
                "edit",
                &user,
                format!("Issued a new JWT for user {:?}; the earlier one stays valid", user.name()),
            )
        }
        Command::Ls(owner) => {
            show_rows(invocation, "Users", &owner.open().and_then(|(store, account)| rows(&store, &account))?)
        }
        Command::Info(target) => show_claims(invocation, &target.owner.open()?.1.user(&target.name)?),
        Command::Credential(CredentialArgs { file, target }) => {
            let (store, account) = target.owner.open()?;
            let user = account.user(&target.name)?;
            check_replaceable(&store, &user, file)?;
            write_credentials(&store, &user, file)?;
            show_change(invocation, "credential", &user, format!("Wrote {}", file.display()))
        }
        Command::Revoke(target) => target.owner.change(invocation, |_, account| {
            let user = account.user(&target.name)?;
            set(&mut account.claims, &format!("nats/revocations/{}", user.key()), Some(now().max(user.issued_at())));
            Ok(())
        }),
    }
}

/// A user without limits, or with those of the scope of `role`.
pub(crate) fn create(store: &Store, account: &Entity, name: &str, role: Option<&str>) -> Result<Entity> {
    let key = match role {
        Some(role) => account.signing_key(role).ok_or_else(|| not_found("such signing key", &account.path))?.clone(),
        None => json!(store.signer(account)?.public_key()),
    };
    let (mut user, issuer) = (store.create_user(account, name)?, text(key.get("key").unwrap_or(&key)));
    user.claims["iss"] = json!(issuer);
    set(&mut user.claims, "nats/issuer_account", Some(account.key()).filter(|own| *own != issuer));
    for limit in ["nats/subs", "nats/data", "nats/payload"] {
        set(&mut user.claims, limit, key.is_string().then_some(-1));
    }
    Ok(user)
}

fn edit(args: &EditArgs, store: &Store, account: &Entity, mut user: Entity) -> Result<Entity> {
    if args.rights != Rights::default() && account.signing_key(text(&user.claims["iss"])).is_some_and(Value::is_object)
    {
        return Err(CommandError::usage("a user of a scoped signing key cannot have its own permissions or limits"));
    }
    args.credential.iter().try_for_each(|file| check_replaceable(store, &user, file))?;
    args.labels.apply(&mut user.claims);
    args.rights.apply(&mut user.claims["nats"]);
    user.token = save(store, account, &user)?;
    args.credential.iter().try_for_each(|file| write_credentials(store, &user, file))?;
    Ok(user)
}

/// Signs a user with the key in its claims, and returns the JWT.
pub(crate) fn save(store: &Store, account: &Entity, user: &Entity) -> Result<String> {
    let token = jwt::encode_token(&user.claims, &store.key_pair(text(&user.claims["iss"]))?, now());
    check(store, account, &token).map_err(CommandError::usage)?;
    write_private(&user.path, &token).map(|()| token)
}

fn check(store: &Store, account: &Entity, token: &str) -> std::result::Result<(), String> {
    let claims = jwt::Claims::<User>::decode(token).map_err(|error| error.to_string())?;
    if (claims.issuer != account.key() || store.is_strict()) && account.signing_key(&claims.issuer).is_none() {
        return Err("the issuer is not a signing key of the account".to_owned());
    }
    account::check_rights(&claims.nats.rights).map_err(|error| error.to_string())
}

pub(crate) fn rows(store: &Store, account: &Entity) -> Result<Vec<Row>> {
    let problem = |user: &Entity| {
        if account.has_revoked(user) { Some("revoked".to_owned()) } else { check(store, account, &user.token).err() }
    };
    Ok(account.users()?.iter().map(|user| Row::new(user, problem(user))).collect())
}

/// Another file may have the only copy of a seed.
fn check_replaceable(store: &Store, user: &Entity, file: &Path) -> Result {
    let seed = store.key_pair(user.key())?.seed();
    if !file.exists() || (file.is_file() && std::fs::read_to_string(file).is_ok_and(|old| old.contains(&seed))) {
        return Ok(());
    }
    Err(CommandError::message(
        CommandErrorKind::Refused,
        format!("{} exists and does not belong to this user", file.display()),
    ))
}

fn write_credentials(store: &Store, user: &Entity, file: &Path) -> Result {
    let block = |title: &str, text: &str| format!("-----BEGIN {title}-----\n{text}\n------END {title}------\n\n");
    write_private(
        file,
        &(block("NATS USER JWT", &user.token) + &block("USER NKEY SEED", &store.key_pair(user.key())?.seed())),
    )
}
