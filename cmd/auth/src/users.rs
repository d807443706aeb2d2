//! `nats-rs auth user`.

use std::path::{Path, PathBuf};

use account::{DenyReason, Permissions, TrustedAccount};
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jwt::KeyKind;
use jwt::claims::User;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::{AccountArgs, PUSH_HINT};
use crate::claims::{Labels, Rights, expiry, set, text};
use crate::listing::{InfoArgs, ListArgs, REVOKED, Row, show_change, show_planned, show_value};
use crate::location::StoreArgs;
use crate::revocations::{issue_time, revoke};
use crate::store::{
    Entity, Store, decode, failure, not_found, public_key, public_key_of, read_seed, read_token, refused, write_private,
};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create a user
    #[command(aliases = ["create", "new"])]
    Add(Box<EditArgs>),
    /// Issue a new JWT for a user; the earlier one stays valid
    #[command(visible_alias = "update")]
    Edit(Box<EditArgs>),
    /// List the users of an account
    #[command(visible_alias = "list")]
    Ls {
        /// The account.
        #[command(flatten)]
        owner: AccountArgs,
        /// The form.
        #[command(flatten)]
        form: ListArgs,
    },
    /// Show the claims of a user
    #[command(aliases = ["i", "show", "view"])]
    Info {
        /// The user.
        #[command(flatten)]
        target: UserArgs,
        /// The form.
        #[command(flatten)]
        form: InfoArgs,
    },
    /// Write a credentials file with the JWT and the seed of a user
    #[command(visible_aliases = ["creds", "cred"])]
    Credential(CredentialArgs),
    /// Add the user of a credentials file to the store
    Import {
        /// The credentials file
        file: PathBuf,
        /// The operator.
        #[command(flatten)]
        place: StoreArgs,
    },
    /// Revoke all JWTs of a user
    Revoke(UserArgs),
    /// Remove a user from the store
    Rm {
        /// The user.
        #[command(flatten)]
        target: UserArgs,
        /// Also revoke its JWTs; otherwise they stay valid
        #[arg(long)]
        revoke: bool,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
}

/// A user in the store.
#[derive(Debug, clap::Args)]
pub struct UserArgs {
    /// Name of the user
    name: String,
    #[command(flatten)]
    owner: AccountArgs,
}

impl UserArgs {
    fn open(&self) -> Result<(Store, Entity, Entity)> {
        let (store, account) = self.owner.open()?;
        account.user(&self.name).map(|user| (store, account, user))
    }
}

/// Arguments of `add` and `edit`.
#[derive(Debug, clap::Args)]
pub struct EditArgs {
    #[command(flatten)]
    target: UserArgs,
    /// Role or public key of the signing key to use
    #[arg(long, value_name = "ROLE")]
    key: Option<String>,
    #[command(flatten)]
    labels: Labels,
    #[command(flatten)]
    rights: Rights,
    /// Also write a credentials file
    #[arg(long, value_name = "FILE")]
    credential: Option<PathBuf>,
    /// Replace the credentials file even if it belongs to another user
    #[arg(short, long)]
    force: bool,
}

/// Arguments of `credential`.
#[derive(Debug, clap::Args)]
pub struct CredentialArgs {
    /// File to write
    file: PathBuf,
    #[command(flatten)]
    target: UserArgs,
    /// Use a new JWT that expires at this time, or after this duration
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expire: Option<i64>,
    /// Replace the file even if it belongs to another user
    #[arg(short, long)]
    force: bool,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, or the claims are not valid.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add(args) => {
            let (store, account) = args.target.owner.open()?;
            let user = edit(args, &store, &account, create(&store, &account, &args.target.name, args.key.as_deref())?)?;
            show_change(invocation, "add", &user, format!("Created user {:?}", user.name()))
        }
        Command::Edit(args) => {
            let (store, account, mut user) = args.target.open()?;
            check_not_revoked(&account, &user)?;
            if let Some(role) = &args.key {
                set_issuer(&mut user.claims, &account, public_key_of(account.signing_key(role)?));
            }
            let user = edit(args, &store, &account, user)?;
            let sentence = format!("Issued a new JWT for user {:?}; the earlier one stays valid", user.name());
            show_change(invocation, "edit", &user, sentence)
        }
        Command::Ls { owner, form } => {
            form.show(invocation, "Users", &owner.open().and_then(|(store, account)| rows(&store, &account))?)
        }
        Command::Info { target, form } if form.raw => form.show(invocation, &target.open()?.2),
        Command::Info { target, .. } => show(target, invocation),
        Command::Credential(CredentialArgs { file, target, expire, force }) => {
            let (store, account, mut user) = target.open()?;
            check_not_revoked(&account, &user)?;
            check_replaceable(&store, &user, file, *force)?;
            if expire.is_some() {
                set(&mut user.claims, "exp", *expire);
                sign(&store, &account, &mut user)?;
            }
            write_credentials(&store, &user, file)?;
            show_change(invocation, "credential", &user, format!("Wrote {}", file.display()))
        }
        Command::Import { file, place } => import(&place.open()?, file, invocation),
        Command::Revoke(target) => target.owner.change(invocation, |_, account| {
            let user = account.user(&target.name)?;
            revoke(&mut account.claims["nats"], user.key(), user.issued_at());
            Ok(())
        }),
        Command::Rm { target, revoke: revokes, guard } => {
            let (store, mut account, user) = target.open()?;
            let what = format!("user {:?} of account {:?}", user.name(), account.name());
            if !guard.allows(invocation, format!("Remove {what}?").as_str()).await? {
                return show_planned(invocation, "rm", &user, format!("removed {what}"));
            }
            let effect = if *revokes {
                revoke(&mut account.claims["nats"], user.key(), user.issued_at());
                store.save_account(&mut account)?;
                format!("revoked it; {PUSH_HINT}")
            } else {
                "did not revoke it".to_owned()
            };
            let moved = store.remove(&user.path)?;
            show_change(invocation, "rm", &user, format!("Moved {what} to {} and {effect}", moved.display()))
        }
    }
}

/// Prints the claims of a user and the subjects of its roles, which may come from its scope or its account.
fn show(target: &UserArgs, invocation: &mut Invocation) -> Result {
    let (store, account, user) = target.open()?;
    let mut shown = user.claims.clone();
    let mut warning = None;
    // The claims of a user with an invalid account are still shown.
    if let (Ok(account), Ok(claims)) = (store.verify(&account), jwt::Claims::<User>::decode(&user.token)) {
        match account::user_permissions(&account, &claims) {
            Ok(permissions) => {
                let roles = permissions.roles().unwrap_or_default();
                for role in &roles {
                    shown["roles"][role.as_str()] = json!(role.subjects());
                }
                if !roles.is_empty() && Permissions::compile(&permissions).is_ok_and(|it| it.shares_inboxes()) {
                    warning = Some(format!("user {:?} {}", user.name(), Permissions::SHARED_INBOXES));
                }
            }
            Err(reason) => warning = Some(format!("servers reject this user: {reason}")),
        }
    }
    show_value(invocation, &shown)?;
    if let Some(warning) = warning {
        invocation.remark(&format!("warning: {warning}"));
    }
    Ok(())
}

/// A user without limits, or with those of the scope of `role`.
pub(crate) fn create(store: &Store, account: &Entity, name: &str, role: Option<&str>) -> Result<Entity> {
    let issuer = issuer_of(store, account, role)?;
    let mut user = store.create_user(account, name)?;
    set_issuer(&mut user.claims, account, &issuer);
    Ok(user)
}

/// The public key of a role, or a key that signs users with their own rights.
pub(crate) fn issuer_of(store: &Store, account: &Entity, role: Option<&str>) -> Result<String> {
    match role {
        Some(role) => Ok(public_key_of(account.signing_key(role)?).to_owned()),
        None => Ok(store.signer(account, "")?.public_key()),
    }
}

fn is_scoped(account: &Entity, issuer: &str) -> bool {
    account.signing_key(issuer).is_ok_and(Value::is_object)
}

/// Names the key that will sign a user. A user with its own rights has no limits by default; one of a scope has none at all.
pub(crate) fn set_issuer(claims: &mut Value, account: &Entity, issuer: &str) {
    claims["iss"] = json!(issuer);
    claims["nats"]["issuer_account"] = json!(Some(account.key()).filter(|own| *own != issuer));
    for limit in ["subs", "data", "payload"] {
        let limit = &mut claims["nats"][limit];
        if limit.is_null() || *limit == -1 {
            *limit = json!((!is_scoped(account, issuer)).then_some(-1));
        }
    }
}

fn edit(args: &EditArgs, store: &Store, account: &Entity, mut user: Entity) -> Result<Entity> {
    if args.rights != Rights::default() && is_scoped(account, user.issuer()) {
        return Err(CommandError::usage("a user of a scoped signing key cannot have its own permissions or limits"));
    }
    args.credential.iter().try_for_each(|file| check_replaceable(store, &user, file, args.force))?;
    args.labels.apply(&mut user.claims);
    args.rights.apply(&mut user.claims["nats"]);
    save(store, account, &mut user)?;
    args.credential.iter().try_for_each(|file| write_credentials(store, &user, file))?;
    Ok(user)
}

/// Signs and writes a user.
pub(crate) fn save(store: &Store, account: &Entity, user: &mut Entity) -> Result {
    sign(store, account, user).and_then(|()| user.write())
}

/// Signs a user with the key in its claims, unless a server would reject it.
fn sign(store: &Store, account: &Entity, user: &mut Entity) -> Result {
    let issued_at = issue_time(&account.claims["nats"], user.key());
    user.token = jwt::encode_token(&user.claims, &store.key_pair(user.issuer())?, issued_at);
    check(&store.verify(account)?, &user.token).map_err(CommandError::usage)
}

/// Why a server would reject a user at any time and place.
pub(crate) fn check(account: &TrustedAccount, token: &str) -> std::result::Result<(), String> {
    let claims = jwt::Claims::<User>::decode(token).map_err(|error| error.to_string())?;
    account::check_rights(&claims.nats.rights).map_err(|error| error.to_string())?;
    let text = |reason| if reason == DenyReason::UserRevoked { REVOKED.to_owned() } else { format!("{reason}") };
    account::check_user(account, &claims).map_err(text)
}

/// A new JWT would undo the revocation.
fn check_not_revoked(account: &Entity, user: &Entity) -> Result {
    if account.claims["nats"]["revocations"][user.key()].as_i64() >= Some(user.issued_at()) {
        return Err(refused("the user is revoked; create a new one"));
    }
    Ok(())
}

pub(crate) fn rows(store: &Store, account: &Entity) -> Result<Vec<Row>> {
    let trusted = store.verify(account).ok();
    let problem = |user: &Entity| match &trusted {
        Some(account) => check(account, &user.token).err(),
        None => Some("its account is not valid".to_owned()),
    };
    Ok(account.users()?.iter().map(|user| Row::new(user.name(), &user.claims, problem(user))).collect())
}

fn import(store: &Store, file: &Path, invocation: &mut Invocation) -> Result {
    let token = read_token(file)?;
    let seed = read_seed(file)?;
    let claims = decode(&token, KeyKind::User).map_err(|error| failure(file, error))?;
    let key = text(claims["nats"].get("issuer_account").filter(|key| *key != "").unwrap_or(&claims["iss"]));
    let account = store.accounts()?.into_iter().find(|account| account.key() == key);
    let account = account.ok_or_else(|| not_found("account of this user", &store.accounts_directory()))?;
    let user = Entity::adopt(&account.users_directory(), KeyKind::User, None, &token)?;
    check(&store.verify(&account)?, &token).map_err(|problem| failure(file, problem))?;
    if public_key(&seed).as_deref() != Some(user.key()) {
        return Err(failure(file, "the seed does not belong to the JWT"));
    }
    store.add_seed(&seed).and_then(|_| user.write())?;
    show_change(invocation, "import", &user, format!("Imported user {:?} of account {:?}", user.name(), account.name()))
}

/// Another file may have the only copy of a seed.
fn check_replaceable(store: &Store, user: &Entity, file: &Path, force: bool) -> Result {
    let seed = store.key_pair(user.key())?.seed();
    if force || !file.exists() || (file.is_file() && read_seed(file).is_ok_and(|old| old == seed)) {
        return Ok(());
    }
    Err(refused(format!("{} exists and does not belong to this user", file.display())).hint("--force replaces it"))
}

fn write_credentials(store: &Store, user: &Entity, file: &Path) -> Result {
    let block = |title: &str, text: &str| format!("-----BEGIN {title}-----\n{text}\n------END {title}------\n\n");
    write_private(
        file,
        &(block("NATS USER JWT", &user.token) + &block("USER NKEY SEED", &store.key_pair(user.key())?.seed())),
    )
}
