//! `push`, `pull` and `query`: account JWTs to and from the resolvers of running servers.
//!
//! Without a login in the flags or the context, they use a temporary user of the system account.

use std::collections::BTreeSet;
use std::path::Path;
use std::{fs, io};

use account::TrustedAccount;
use client::{Connection, Context, Patience, gather};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;
use jwt::{KeyKind, KeyPair};
use serde_json::{Value, json};

use crate::accounts::{AccountArgs, Selection};
use crate::claims::{items, now, text};
use crate::listing::show_value;
use crate::revocations::issue_time;
use crate::store::{Entity, Store, decode, random, refused};
use crate::{Result, users};

/// How long the temporary user is valid, in seconds.
const TEMPORARY_USER_SECONDS: i64 = 3600;

/// Arguments of `push`.
#[derive(Debug, clap::Args)]
pub struct PushArgs {
    #[command(flatten)]
    selection: Selection,
    /// Delete this operator's accounts from the servers if they are not in the store; needs allow_delete
    #[arg(long, requires = "all", conflicts_with = "account")]
    prune: bool,
    #[command(flatten)]
    guard: Guard,
}

pub(crate) async fn push(args: &PushArgs, invocation: &mut Invocation) -> Result {
    let (store, accounts) = args.selection.open()?;
    let connection = connect(&store, invocation).await?;
    let pruned = if args.prune { accounts_to_prune(&connection, &store, &accounts).await? } else { Vec::new() };
    let pruned_names: Vec<_> = pruned.iter().map(|account| format!("{:?}", account.claims.name)).collect();
    if !pruned.is_empty() {
        let question = format!("Delete {} from the servers, and disconnect their users?", pruned_names.join(", "));
        args.guard.allows(invocation, question.as_str()).await?;
    }
    let is_dry = args.guard.is_dry();
    let mut servers = BTreeSet::new();
    let mut failures = Vec::new();
    let mut patience = Patience::UNTIL_QUIET;
    for account in accounts.iter().filter(|_| !is_dry) {
        let subject = format!("$SYS.REQ.ACCOUNT.{}.CLAIMS.UPDATE", account.key());
        let responses = request_all(&connection, &subject, &account.token, patience).await?;
        // The first request shows how many servers there are.
        patience = Patience::for_answers(patience.expected.unwrap_or(responses.len()));
        match accepted_by(&responses) {
            Ok(names) => servers.extend(names),
            Err(problem) => failures.push(refused(format!("account {:?}: {problem}", account.name()))),
        }
    }
    conclude(invocation, failures, accounts.len(), "pushed")?;
    if !pruned.is_empty() && !is_dry {
        let signer = store.signer(&store.operator, "")?;
        let keys: Vec<_> = pruned.iter().map(|account| &account.claims.subject).collect();
        let claims = json!({ "sub": signer.public_key(), "exp": now() + 600, "nats": { "accounts": keys } });
        let request = jwt::encode_token(&claims, &signer, now());
        let responses = request_all(&connection, "$SYS.REQ.CLAIMS.DELETE", &request, Patience::UNTIL_QUIET).await?;
        accepted_by(&responses).map_err(|problem| CommandError::message(CommandErrorKind::Partial, problem))?;
    }
    let names = Vec::from_iter(accounts.iter().map(Entity::name));
    let servers = Vec::from_iter(servers);
    let mut sentence = if is_dry {
        format!("pushed {}", names.join(", "))
    } else {
        format!("Pushed {} to {}", names.join(", "), servers.join(", "))
    };
    if !pruned.is_empty() {
        sentence += &format!(", and deleted {}", pruned_names.join(", "));
    }
    let deleted = Vec::from_iter(pruned.iter().map(|account| account.claims.subject.as_str()));
    let report = ChangeReport::new("push", is_dry, sentence).with("accounts", names).with("servers", servers);
    Ok(invocation.output.show(&report.with("deleted", deleted))?)
}

/// Fails if any account has failed, and names each reason.
fn conclude(invocation: &Invocation, failures: Vec<CommandError>, total: usize, done: &str) -> Result {
    if total > 1 {
        for failure in &failures {
            invocation.remark(&format!("error: {}", failure.summary()));
        }
    }
    CommandError::of_many(failures, total, &format!("no account was {done}"), &format!("accounts were not {done}"))
}

/// The servers that have applied a change, unless one has rejected it or all have skipped it.
fn accepted_by(responses: &[String]) -> std::result::Result<Vec<String>, String> {
    let mut servers = Vec::new();
    for response in responses {
        let response: Value = serde_json::from_str(response).unwrap_or_default();
        let server = text(&response["server"]["name"]).to_owned();
        if response["data"]["code"] != 200 {
            return Err(format!("server {server} responded: {}", text(&response["error"]["description"])));
        } else if !text(&response["data"]["message"]).ends_with("skipped") {
            servers.push(server);
        }
    }
    if servers.is_empty() {
        Err("no server stored it; new accounts need a full resolver".to_owned())
    } else {
        Ok(servers)
    }
}

/// The accounts of this operator that the servers have and the store does not. Those of other operators stay.
async fn accounts_to_prune(connection: &Connection, store: &Store, own: &[Entity]) -> Result<Vec<TrustedAccount>> {
    check_all_read(&store.accounts_directory(), own)?;
    let mut keys = BTreeSet::new();
    for response in request_all(connection, "$SYS.REQ.CLAIMS.LIST", "", Patience::UNTIL_QUIET).await? {
        let response: Value = serde_json::from_str(&response).unwrap_or_default();
        keys.extend(items(&response["data"]).iter().map(|key| text(key).to_owned()));
    }
    for account in own {
        keys.remove(account.key());
    }
    keys.remove(text(&store.operator.claims["nats"]["system_account"]));
    let mut accounts = Vec::new();
    for key in keys.iter().filter(|key| jwt::is_valid_public_key(key, KeyKind::Account)) {
        accounts.extend(look_up(connection, store, key).await?);
    }
    Ok(accounts)
}

/// Fails if a directory may hold an account that was not read: it is closed, a broken link, or its JWT has another name.
fn check_all_read(directory: &Path, own: &[Entity]) -> Result {
    for entry in fs::read_dir(directory).map_err(|error| CommandError::unreadable(directory, &error))? {
        let path = entry?.path();
        if path.is_file() || own.iter().any(|account| account.path.parent() == Some(&path)) {
            continue;
        }
        let is_other =
            |file: io::Result<fs::DirEntry>| file.is_ok_and(|file| file.path().extension() != Some("jwt".as_ref()));
        if !fs::read_dir(&path).is_ok_and(|mut files| files.all(is_other)) {
            return Err(refused(format!("cannot read an account in {}, so --prune could delete it", path.display())));
        }
    }
    Ok(())
}

/// Stores the newest JWTs that the operator has issued, unless the store has one that is at least as new.
pub(crate) async fn pull(selection: &Selection, invocation: &mut Invocation) -> Result {
    let store = selection.place.open()?;
    let connection = connect(&store, invocation).await?;
    let found = match &selection.account {
        Some(name) => vec![find(&connection, &store, name).await?],
        None => pack(&connection, &store).await?,
    };
    let own = store.accounts()?;
    let mut names = Vec::new();
    let mut failures = Vec::new();
    let times: std::collections::BTreeMap<_, _> =
        own.iter().map(|account| (account.key(), account.issued_at())).collect();
    for account in found.iter().filter(|account| times.get(account.key().as_str()) < Some(&account.claims.issued_at)) {
        let adopted = Entity::adopt(&store.accounts_directory(), KeyKind::Account, None, &account.token);
        match adopted.and_then(|account| account.write().map(|()| account)) {
            Ok(account) => names.push(account.name().to_owned()),
            Err(error) => failures.push(error),
        }
    }
    conclude(invocation, failures, found.len(), "pulled")?;
    let report = if names.is_empty() {
        ChangeReport::new("none", false, "The servers have no newer JWT")
    } else {
        ChangeReport::new("pull", false, format!("Pulled {}", names.join(", ")))
    };
    Ok(invocation.output.show(&report.with("accounts", names))?)
}

pub(crate) async fn query(target: &AccountArgs, invocation: &mut Invocation) -> Result {
    let store = target.place.open()?;
    let account = find(&connect(&store, invocation).await?, &store, &target.account).await?;
    show_value(invocation, &decode(&account.token, KeyKind::Account).map_err(CommandError::usage_of)?)
}

async fn find(connection: &Connection, store: &Store, name: &str) -> Result<TrustedAccount> {
    let found = look_up(connection, store, &store.account_key(name)?).await?;
    found.ok_or_else(|| CommandError::message(CommandErrorKind::NotFound, format!("no server has account {name:?}")))
}

/// The newest JWT of an account that the operator has issued.
async fn look_up(connection: &Connection, store: &Store, key: &str) -> Result<Option<TrustedAccount>> {
    let subject = format!("$SYS.REQ.ACCOUNT.{key}.CLAIMS.LOOKUP");
    let trust = store.trust()?;
    let tokens = request_all(connection, &subject, "", Patience::UNTIL_QUIET).await?;
    let found = tokens.iter().filter_map(|token| trust.verify_existing(token).ok());
    Ok(found.filter(|account| account.claims.subject == key).max_by_key(|account| account.claims.issued_at))
}

/// All accounts of the operator that one full resolver has.
async fn pack(connection: &Connection, store: &Store) -> Result<Vec<TrustedAccount>> {
    const SUBJECT: &str = "$SYS.REQ.CLAIMS.PACK";
    let inbox = connection.new_inbox();
    let mut tokens = Vec::new();
    let mut responses = connection.subscribe(&inbox, None).await?;
    connection.publish(SUBJECT, Some(&inbox), None, Default::default()).await?;
    loop {
        let next = connection.unless_denied(SUBJECT, tokio::time::timeout(connection.timeout(), responses.next()));
        let response = next.await?.ok().flatten().ok_or_else(no_response)?;
        if response.status.is_some() {
            return Err(with_hint(client::Error::NoResponders { subject: SUBJECT.to_owned() }));
        } else if response.payload.is_empty() {
            let trust = store.trust()?;
            return Ok(tokens.iter().filter_map(|token: &String| trust.verify_existing(token).ok()).collect());
        }
        let lines = String::from_utf8_lossy(&response.payload);
        tokens.extend(lines.lines().filter_map(|line| Some(line.split_once('|')?.1.to_owned())));
    }
}

async fn connect(store: &Store, invocation: &Invocation) -> Result<Connection> {
    if invocation.context()?.has_credentials() {
        return invocation.connect().await;
    }
    let system = store.accounts()?.into_iter().find(|account| store.is_system(account));
    let signing = system.and_then(|system| Some((store.signer(&system, "").ok()?, system)));
    let (signer, system) = signing.ok_or_else(|| {
        CommandError::usage("the store has no seed of the system account").hint("use --creds with one of its users")
    })?;
    let key = KeyPair::from_random(KeyKind::User, random()).map_err(CommandError::usage_of)?;
    let mut claims = json!({ "name": "nats-rs", "sub": key.public_key(), "exp": now() + TEMPORARY_USER_SECONDS });
    claims["nats"] =
        json!({ "type": "user", "pub": { "allow": ["$SYS.REQ.CLAIMS.*", "$SYS.REQ.ACCOUNT.*.CLAIMS.*"] } });
    users::set_issuer(&mut claims, &system, &signer.public_key());
    let token = jwt::encode_token(&claims, &signer, issue_time(&system.claims["nats"], "*"));
    connect_as(invocation, token, key.seed()).await
}

/// Connects to the servers of the context as another user.
pub(crate) async fn connect_as(invocation: &Invocation, user_jwt: String, user_seed: String) -> Result<Connection> {
    let mut settings = invocation.connection_settings()?;
    settings.context.clear_login_fields();
    settings.context.clear_address_logins();
    settings.context = Context { user_jwt, user_seed, ..settings.context };
    invocation.connect_with(settings).await
}

async fn request_all(connection: &Connection, subject: &str, payload: &str, patience: Patience) -> Result<Vec<String>> {
    let responses = gather(connection, subject, payload.to_owned().into(), patience).await.map_err(with_hint)?;
    if responses.is_empty() {
        return Err(no_response());
    }
    Ok(responses.iter().map(|(message, _)| String::from_utf8_lossy(&message.payload).into_owned()).collect())
}

fn with_hint(error: client::Error) -> CommandError {
    CommandError::from(error).hint("this needs a user of the system account, and a server with a full resolver")
}

fn no_response() -> CommandError {
    CommandError::message(CommandErrorKind::Timeout, "no server has responded")
}
