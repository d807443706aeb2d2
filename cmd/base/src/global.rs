//! The flags that every command knows.
//!
//! Flags and variables are those of the official tool where it has one. A flag wins over a variable, both win over the context.
//! A login wins or loses as a whole: see `login_choice`.

use std::time::Duration;

use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Args, Command};
use client::{Context, ContextLogin};

use crate::argument;
use crate::output::{ColorChoice, OutputFormat};
use crate::personality::Personality;

/// The value of `--password` or `--token` with which a command asks for the secret. Suggested commands have it in place of one.
pub(crate) const ASK: &str = "ask://";

const CONNECTION: &str = "Connection options";
const OUTPUT: &str = "Output options";

/// Flags of every command.
#[derive(Clone, Debug, Args)]
pub struct GlobalArgs {
    #[command(flatten)]
    pub(crate) server: ServerArgs,
    #[command(flatten)]
    pub(crate) login: LoginArgs,
    #[command(flatten)]
    pub(crate) tls: TlsArgs,
    #[command(flatten)]
    pub(crate) jetstream: JetStreamArgs,
    #[command(flatten)]
    pub(crate) output: OutputArgs,
    /// The flags that were typed; the others come from variables or are what they are by themselves.
    #[arg(skip)]
    pub(crate) typed: Vec<String>,
    /// The tool that this run behaves as.
    #[arg(skip)]
    pub personality: Personality,
    /// Whether the command deletes or disrupts something.
    #[arg(skip)]
    pub is_destructive: bool,
}

impl GlobalArgs {
    /// Remembers which flags were typed.
    pub fn record_typed(&mut self, matches: &ArgMatches) {
        let known = Self::augment_args(Command::new("global"));
        let ids = known.get_arguments().map(|argument| argument.get_id().as_str());
        let is_typed = |id: &&str| matches.value_source(id) == Some(ValueSource::CommandLine);
        self.typed = ids.filter(is_typed).map(str::to_owned).collect();
    }

    /// Replaces a password or token that was typed as `ask://` with the answer to a question.
    ///
    /// # Errors
    /// Those of `ask`.
    pub fn ask_for_secrets<E>(&mut self, ask: impl Fn(&str) -> Result<String, E>) -> Result<(), E> {
        for (id, question, value) in
            [("password", "Password: ", &mut self.login.password), ("token", "Token: ", &mut self.login.token)]
        {
            if value.as_deref() == Some(ASK) && self.typed.iter().any(|typed| typed == id) {
                *value = Some(ask(question)?);
            }
        }
        Ok(())
    }

    /// Returns a flag that is blank, so that the command would reach another server, account or domain than it names. `context`
    /// is the saved one in use.
    ///
    /// Scripts clear a variable to switch it off, so only typed flags count. They also pass blank logins to servers that need
    /// none, so those count only if the login of the context would apply instead.
    pub(crate) fn blank_target(&self, context: &Context) -> Option<&'static str> {
        let Self { server, login, jetstream, .. } = self;
        let is_given = |value: &Option<String>| value.as_ref().is_some_and(|value| !value.trim().is_empty());
        let is_typed = |flag: &str| self.typed.contains(&flag.trim_start_matches('-').replace('-', "_"));
        let mut flags = vec![("--js-domain", &jetstream.js_domain), ("--js-api-prefix", &jetstream.js_api_prefix)];
        let places = [("--server", &server.server), ("--context", &server.context)];
        if !places.iter().any(|(flag, value)| is_typed(flag) && is_given(value)) {
            flags.extend(places);
        }
        let logins = [
            ("--user", &login.user),
            ("--token", &login.token),
            ("--creds", &login.creds),
            ("--nkey", &login.nkey),
            ("--jwt", &login.jwt),
        ];
        let has_saved_login = context.login != ContextLogin::default() || !context.user_jwt.is_empty();
        if has_saved_login && !logins.iter().any(|(_, value)| is_given(value)) {
            flags.extend(logins);
        }
        let (flag, _) =
            flags.into_iter().find(|(flag, value)| is_typed(flag) && value.is_some() && !is_given(value))?;
        Some(flag)
    }

    /// Replaces everything that says how to connect by a saved context.
    pub(crate) fn use_context(&mut self, name: &str) {
        let server = &mut self.server;
        server.server = None;
        server.inbox_prefix = None;
        server.socks_proxy = None;
        server.context = Some(name.to_owned());
        server.no_context = false;
        (self.login, self.tls, self.jetstream) = Default::default();
    }

    /// The same flags with a shorter timeout.
    #[must_use]
    pub fn hurried(mut self, timeout: Duration) -> Self {
        self.server.timeout = self.server.timeout.min(timeout);
        self
    }

    /// Whether the user may be asked for more than a yes: unless `--yes` or `--no-input` forbids it.
    pub fn allows_questions(&self) -> bool {
        !self.output.yes && !self.output.no_input
    }

    /// The form of the output.
    pub fn format(&self) -> OutputFormat {
        self.output.format()
    }
}

/// Where to connect and how long to wait.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = CONNECTION)]
pub(crate) struct ServerArgs {
    /// Server URLs, separated by commas
    #[arg(short, long, global = true, env = "NATS_URL", hide_env_values = true, value_name = "URL")]
    pub(crate) server: Option<String>,
    /// Saved context, by name or as a path ending in .json
    #[arg(long, global = true, env = "NATS_CONTEXT", hide_env_values = true, value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// Do not use a context, not even the selected one
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) no_context: bool,
    /// Timeout for connecting and for each response
    #[arg(long, global = true, env = "NATS_TIMEOUT", hide_env_values = true, value_name = "DURATION",
          default_value = "5s", value_parser = argument::duration, hide_short_help = true)]
    pub(crate) timeout: Duration,
    /// Connection name, shown by the server
    #[arg(long, global = true, value_name = "NAME", hide_short_help = true)]
    pub(crate) connection_name: Option<String>,
    /// Prefix of inbox subjects [default: _INBOX]
    #[arg(long, global = true, value_name = "PREFIX", hide_short_help = true)]
    pub(crate) inbox_prefix: Option<String>,
    /// Connect through a SOCKS5 proxy: socks5://[USER:PASSWORD@]HOST[:PORT]
    #[allow(rustdoc::broken_intra_doc_links, reason = "the comment is a help text")]
    #[arg(
        long,
        global = true,
        env = "NATS_SOCKS_PROXY",
        hide_env_values = true,
        value_name = "PROXY",
        hide_short_help = true
    )]
    pub(crate) socks_proxy: Option<String>,
}

/// Who logs in.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = CONNECTION)]
pub(crate) struct LoginArgs {
    /// User name, or a token if no password is given
    #[arg(long, global = true, env = "NATS_USER", hide_env_values = true, value_name = "USER", hide_short_help = true)]
    pub(crate) user: Option<String>,
    /// Password
    #[arg(
        long,
        global = true,
        env = "NATS_PASSWORD",
        hide_env_values = true,
        value_name = "PASSWORD",
        hide_short_help = true
    )]
    pub(crate) password: Option<String>,
    /// Token
    #[arg(
        long,
        global = true,
        env = "NATS_TOKEN",
        hide_env_values = true,
        value_name = "TOKEN",
        hide_short_help = true
    )]
    pub(crate) token: Option<String>,
    /// Credentials file, or a reference (env://, op://, nsc://, data:)
    #[arg(
        long,
        global = true,
        env = "NATS_CREDS",
        hide_env_values = true,
        value_name = "LOCATION",
        hide_short_help = true
    )]
    pub(crate) creds: Option<String>,
    /// File with an nkey seed, or a reference
    #[arg(
        long,
        global = true,
        env = "NATS_NKEY",
        hide_env_values = true,
        value_name = "LOCATION",
        hide_short_help = true
    )]
    pub(crate) nkey: Option<String>,
    /// User JWT, or a reference
    #[arg(
        long,
        global = true,
        env = "NATS_JWT",
        hide_env_values = true,
        value_name = "LOCATION",
        hide_short_help = true
    )]
    pub(crate) jwt: Option<String>,
    /// Seed of the user JWT's key, or a reference
    #[arg(
        long,
        global = true,
        env = "NATS_SEED",
        hide_env_values = true,
        value_name = "LOCATION",
        hide_short_help = true
    )]
    pub(crate) seed: Option<String>,
}

/// Certificates.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = CONNECTION)]
pub(crate) struct TlsArgs {
    /// Client certificate
    #[arg(long, global = true, env = "NATS_CERT", hide_env_values = true, value_name = "FILE", hide_short_help = true)]
    pub(crate) tlscert: Option<String>,
    /// Private key of the client certificate
    #[arg(long, global = true, env = "NATS_KEY", hide_env_values = true, value_name = "FILE", hide_short_help = true)]
    pub(crate) tlskey: Option<String>,
    /// Trusted certificate authorities
    #[arg(long, global = true, env = "NATS_CA", hide_env_values = true, value_name = "FILE", hide_short_help = true)]
    pub(crate) tlsca: Option<String>,
    /// Start TLS before the server sends INFO
    #[arg(long, alias = "tls-first", global = true, hide_short_help = true)]
    pub(crate) tlsfirst: bool,
}

/// How JetStream is addressed.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = CONNECTION)]
pub(crate) struct JetStreamArgs {
    /// JetStream domain
    #[arg(long, alias = "domain", global = true, value_name = "DOMAIN", hide_short_help = true)]
    pub(crate) js_domain: Option<String>,
    /// Subject prefix of the JetStream API
    #[arg(long, global = true, value_name = "PREFIX", hide_short_help = true)]
    pub(crate) js_api_prefix: Option<String>,
    /// Subject prefix of JetStream advisories
    #[arg(long, global = true, value_name = "PREFIX", hide_short_help = true)]
    pub(crate) js_event_prefix: Option<String>,
}

/// How to print and ask.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = OUTPUT)]
pub(crate) struct OutputArgs {
    /// Output format
    #[arg(short = 'o', long = "output", global = true, value_enum, value_name = "FORMAT", default_value_t)]
    output: OutputFormat,
    /// Short for --output json
    #[arg(short = 'j', long, global = true, hide_short_help = true)]
    json: bool,
    /// When to use colors
    #[arg(long, global = true, value_enum, value_name = "WHEN", default_value_t, hide_short_help = true)]
    pub(crate) color: ColorChoice,
    /// Answer yes to all prompts
    #[arg(short = 'y', long, global = true, hide_short_help = true)]
    pub(crate) yes: bool,
    /// Never prompt; fail instead
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) no_input: bool,
    /// Do not print progress or notes to standard error
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) quiet: bool,
    /// Print requests and responses to standard error
    #[arg(long, global = true, hide_short_help = true, action = ArgAction::SetTrue)]
    pub(crate) trace: bool,
}

impl OutputArgs {
    /// The form asked for.
    pub(crate) fn format(&self) -> OutputFormat {
        if self.json && self.output == OutputFormat::Table { OutputFormat::Json } else { self.output }
    }
}

/// The flags of every command, hidden, for commands whose help refers to that of the program.
pub fn hidden_options() -> Vec<Arg> {
    let options = GlobalArgs::augment_args(Command::new(""));
    options.get_arguments().map(|option| option.clone().hide(true)).collect()
}
