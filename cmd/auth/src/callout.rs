//! `nats-rs auth callout`: the callout claims of an account, and a service that lets a program decide about logins.
//!
//! Source: NATS documentation, "Auth Callout".

use account::{CALLOUT_SUBJECT, TrustedAccount};
use client::{Connection, Message};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::translate;
use futures_util::StreamExt;
use jwt::claims::CalloutRequest;
use jwt::{Claims, CurveKeyPair, KeyKind, KeyPair};
use serde_json::{Value, json};

use crate::accounts::{AccountArgs, PUSH_HINT};
use crate::claims::{items, list, now, set, text};
use crate::listing::show_change;
use crate::resolver::connect_as;
use crate::revocations::issue_time;
use crate::store::{Entity, Store, not_found, random};
use crate::{Result, users};

/// Programs that run at a time.
const PROGRAMS_MAX: usize = 16;

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create an account with a callout, the user 'service', and the bearer user 'guest' for clients
    Add {
        /// The new account.
        #[command(flatten)]
        target: AccountArgs,
        /// Other accounts that the service may assign, or *
        #[arg(long, value_name = "ACCOUNTS", value_delimiter = ',')]
        allowed_accounts: Vec<String>,
    },
    /// Change the callout of an account, or turn it on or off
    Edit(EditArgs),
    /// Respond to callout requests; a program decides about each login
    ///
    /// The program gets the request as JSON on standard input, and the variables NATS_AUTH_USER, NATS_AUTH_PASSWORD and
    /// NATS_AUTH_TOKEN. Exit status 0 accepts the client. The program may print the permissions and limits of the user as
    /// JSON, such as {"pub": {"allow": ["orders.>"]}}.
    Serve(ServeArgs),
}

/// Arguments of `edit`.
#[derive(Debug, clap::Args)]
pub struct EditArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Users of the service, who need no callout; '' turns the callout off
    #[arg(long, value_name = "USERS", value_delimiter = ',')]
    auth_users: Vec<String>,
    /// Other accounts that the service may assign, or *
    #[arg(long, value_name = "ACCOUNTS", value_delimiter = ',')]
    allowed_accounts: Vec<String>,
    /// Public curve key to encrypt requests for; '' for no encryption
    #[arg(long, value_name = "KEY")]
    xkey: Option<String>,
}

/// Arguments of `serve`.
#[derive(Debug, clap::Args)]
pub struct ServeArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Account that accepted clients join
    assigned: String,
    /// Role or public key of the signing key for their users
    #[arg(long, value_name = "ROLE")]
    key: Option<String>,
    /// The program and its arguments
    #[arg(last = true, required = true)]
    program: Vec<String>,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, the claims are not valid, or the connection has failed.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add { target, allowed_accounts } => {
            let store = target.place.open()?;
            let allowed = account_keys(&store, allowed_accounts)?.unwrap_or_default();
            let mut account = store.create_account(&target.account)?;
            let mut service = users::create(&store, &account, "service", None)?;
            let mut guest = users::create(&store, &account, "guest", None)?;
            // Clients only use it to reach the callout. If that is turned off, they must not get any rights.
            set(&mut guest.claims, "nats/bearer_token", Some(true));
            for path in ["nats/pub/deny", "nats/sub/deny"] {
                set(&mut guest.claims, path, Some(json!([">"])));
            }
            let xkey = store.create_key(KeyKind::Curve)?;
            account.claims["nats"]["authorization"] =
                json!({ "auth_users": [service.key()], "allowed_accounts": allowed, "xkey": xkey });
            store.save_account(&mut account)?;
            [&mut service, &mut guest].into_iter().try_for_each(|user| users::save(&store, &account, user))?;
            let sentence =
                format!("Created account {:?} with the users service and guest; {PUSH_HINT}", account.name());
            show_change(invocation, "add", &account, sentence)
        }
        Command::Edit(args) => args.target.change(invocation, |store, account| {
            let key = |name: &str| {
                let is_key = jwt::is_valid_public_key(name, KeyKind::User);
                if is_key { Ok(name.to_owned()) } else { account.user(name).map(|user| user.key().to_owned()) }
            };
            let users = list(&args.auth_users).map(|names| names.into_iter().map(key).collect::<Result<Vec<_>>>());
            let users = users.transpose()?;
            let callout = &mut account.claims["nats"]["authorization"];
            if users.as_ref().is_some_and(Vec::is_empty) {
                *callout = json!({});
            }
            set(callout, "auth_users", users);
            set(callout, "allowed_accounts", account_keys(store, &args.allowed_accounts)?);
            set(callout, "xkey", args.xkey.as_deref());
            Ok(())
        }),
        Command::Serve(args) => serve(args, invocation).await,
    }
}

fn account_keys(store: &Store, names: &[String]) -> Result<Option<Vec<String>>> {
    let key = |name: &str| if name == "*" { Ok(name.to_owned()) } else { store.account_key(name) };
    list(names).map(|names| names.into_iter().map(key).collect()).transpose()
}

async fn serve(args: &ServeArgs, invocation: &mut Invocation) -> Result {
    let (service, (token, seed)) = Service::open(args)?;
    let connection = connect_as(invocation, token, seed).await?;
    let requests = connection.subscribe(CALLOUT_SUBJECT, Some("callout")).await?;
    connection.confirm_subscriptions().await?;
    invocation.remark(&format!("Responding to the callouts of account {:?}", args.target.account));
    invocation.output.expect_records();
    let mut outcomes =
        std::pin::pin!(requests.map(|request| service.respond(&connection, request)).buffer_unordered(PROGRAMS_MAX));
    let mut stop = std::pin::pin!(invocation.interrupted());
    loop {
        let (user, problem) = tokio::select! {
            outcome = outcomes.next() => outcome.ok_or(client::Error::ConnectionLost)?,
            error = connection.lost_subscription() => return Err(error.into()),
            _ = &mut stop => return Ok(()),
        };
        let record = json!({ "user": user, "accepted": problem.is_none(), "error": problem });
        invocation.output.record(&record, |_| match &problem {
            None => format!("Accepted {user:?}\n"),
            Some(problem) => format!("Rejected {user:?}: {}\n", cmd_base::output::escaped_line(problem)),
        })?;
        invocation.output.flush()?;
    }
}

/// What the service needs of the store, which is not locked while it runs.
struct Service<'a> {
    /// The account of the service, and the key that signs responses.
    own: (Entity, KeyPair),
    /// The account of accepted clients, and the key that signs their users.
    assigned: (Entity, KeyPair),
    trusted: TrustedAccount,
    xkey: Option<CurveKeyPair>,
    program: &'a [String],
}

impl<'a> Service<'a> {
    /// Also returns the JWT and the seed of one of the `auth_users`.
    fn open(args: &'a ServeArgs) -> Result<(Self, (String, String))> {
        let (store, own) = args.target.open()?;
        let callout = &own.claims["nats"]["authorization"];
        let assigned = store.account(&args.assigned)?;
        let lists = |name: &str, key: &str| items(&callout[name]).iter().any(|item| item == key || item == "*");
        let user = own.users()?.into_iter().find(|user| lists("auth_users", user.key()));
        let user = user.ok_or_else(|| not_found("user of a callout service", &own.users_directory()))?;
        if assigned.key() != own.key() && !lists("allowed_accounts", assigned.key()) {
            return Err(CommandError::usage(format!("the callout may not assign account {:?}", args.assigned))
                .hint("add it with 'nats-rs auth callout edit --allowed-accounts'"));
        }
        let curve = |key: &str| {
            let seed = store.seed(key)?.ok_or_else(|| not_found("seed for the xkey", &own.path))?;
            CurveKeyPair::from_seed(&seed).map_err(CommandError::usage_of)
        };
        let xkey = Some(text(&callout["xkey"])).filter(|key| !key.is_empty()).map(curve).transpose()?;
        let issuer = store.key_pair(&users::issuer_of(&store, &assigned, args.key.as_deref())?)?;
        let signer = store.signer(&own, "")?;
        let trusted = store.verify(&assigned)?;
        let seed = store.key_pair(user.key())?.seed();
        let service = Self { own: (own, signer), assigned: (assigned, issuer), trusted, xkey, program: &args.program };
        Ok((service, (user.token, seed)))
    }

    /// Returns the name that the client has given, and why it was not accepted.
    async fn respond(&self, connection: &Connection, message: Message) -> (String, Option<String>) {
        let server_key = message.headers.as_ref().and_then(|headers| headers.get("Nats-Server-Xkey"));
        let sealing = self.xkey.as_ref().map(|own| (own, server_key.as_deref().unwrap_or_default()));
        let opened =
            sealing.map_or_else(|| Some(message.payload.to_vec()), |(own, server)| own.open(&message.payload, server));
        let token = String::from_utf8(opened.unwrap_or_default()).unwrap_or_default();
        let request = Claims::<CalloutRequest>::decode(&token)
            .ok()
            .filter(|request| request.subject == self.own.0.key() && request.audience == "nats-authorization-request");
        let (Some(request), Some(reply)) = (request, &message.reply) else {
            return (String::new(), Some("not a request of a server for this account".to_owned()));
        };
        let decision = self.decide(&request, &token).await;
        let (own, signer) = &self.own;
        let mut body = json!({ "type": "authorization_response" });
        // The program's output stays here, because it may contain secrets.
        set(&mut body, if decision.is_ok() { "jwt" } else { "error" }, Some(decision.as_deref().unwrap_or("rejected")));
        set(&mut body, "issuer_account", Some(own.key()).filter(|key| *key != signer.public_key()));
        let claims = json!({ "sub": request.nats.user_nkey, "aud": request.issuer, "nats": body });
        let response = jwt::encode_token(&claims, signer, now()).into_bytes();
        let response = sealing.and_then(|(own, server)| own.seal(&response, server, random())).unwrap_or(response);
        let sent = connection.publish(reply, None, None, response.into()).await.map_err(|error| error.to_string());
        (text(&request.nats.connect_opts["user"]).to_owned(), decision.and(sent).err())
    }

    /// Runs the program, and returns the JWT of the user.
    async fn decide(&self, request: &Claims<CalloutRequest>, token: &str) -> std::result::Result<String, String> {
        let options = &request.nats.connect_opts;
        let variables = [("NATS_AUTH_USER", "user"), ("NATS_AUTH_PASSWORD", "pass"), ("NATS_AUTH_TOKEN", "auth_token")]
            .map(|(variable, name)| (variable, text(&options[name])));
        let input = jwt::decode_token(token).map_err(|error| error.to_string())?["nats"].to_string();
        let output = translate::run(self.program, &variables, Some(input.as_bytes())).await?;
        let body = if output.trim_ascii().is_empty() { Some(json!({})) } else { serde_json::from_slice(&output).ok() };
        let mut body = body.filter(Value::is_object).ok_or("the output of the program is not a JSON object")?;
        body["type"] = json!("user");
        let (account, issuer) = &self.assigned;
        let mut claims = json!({ "name": text(&options["user"]), "sub": request.nats.user_nkey, "nats": body });
        users::set_issuer(&mut claims, account, &issuer.public_key());
        let token = jwt::encode_token(&claims, issuer, issue_time(&account.claims["nats"], "*"));
        users::check(&self.trusted, &token).map(|()| token)
    }
}
