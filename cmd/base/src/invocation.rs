//! One run of one command: its output, its connection settings, its right to ask.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use client::secret::Environment;
use client::{AccountNames, ServerSource};
use client::{
    Connection, ConnectionSettings, Context, ContextFiles, JetStream, Notice, NoticeKind, NoticeSink, TraceSink,
};

use crate::connection_flags::ConnectionFlags;
use crate::editor::edit_text;
use crate::error::{CommandError, CommandErrorKind};
use crate::global::GlobalArgs;
use crate::incomplete;
use crate::interrupt::{Signal, Signals};
use crate::local_file;
use crate::login_choice::{self, Origin};
use crate::output::{self, Block, ColorChoice, Output};
use crate::personality::Personality;
use crate::progress::Progress;
use crate::prompt;
use crate::question::Question;
use tokio::sync::OnceCell;
use tokio_util::task::TaskTracker;

/// What a command works with.
pub struct Invocation {
    /// Standard output.
    pub output: Output,
    global: GlobalArgs,
    signals: Signals,
    farewells: TaskTracker,
    /// The connection that all of this run share, if it is meant to stay open.
    kept: Option<OnceCell<Connection>>,
}

/// How long servers are told at the end what they need not keep any longer.
const FAREWELL_MAX: Duration = Duration::from_secs(15);
/// How much of that time passes without an explanation.
const FAREWELL_SILENT_MAX: Duration = Duration::from_secs(2);

impl Invocation {
    /// Prepares a run.
    pub fn new(global: GlobalArgs, signals: Signals) -> Self {
        let output = Output::stdout(global.output.format(), global.output.color).with_personality(global.personality);
        crate::audience::decide(&output, global.personality);
        Self { output, global, signals, farewells: TaskTracker::new(), kept: None }
    }

    /// A run for something that is done again and again, in another context if one is named, with a connection that stays open if
    /// that is wanted. Flags about servers and logins do not apply to other contexts.
    pub fn for_later(&self, context: Option<&str>, keeps_connection: bool) -> Self {
        let mut global = self.global.clone();
        if let Some(name) = context {
            global.use_context(name);
        }
        let mut run = Self::new(global, self.signals.clone());
        run.farewells = self.farewells.clone();
        run.kept = keeps_connection.then(OnceCell::new);
        run
    }

    /// Prints no further remarks, also not those of later connections. They would damage a dashboard's screen.
    pub fn silence(&mut self) {
        self.global.output.quiet = true;
    }

    /// Waits until servers know what was given up, such as the consumers of readers.
    pub async fn bid_farewell(&self) {
        self.farewells.close();
        if tokio::time::timeout(FAREWELL_SILENT_MAX, self.farewells.wait()).await.is_ok() {
            return;
        }
        self.remark("Waiting for the server to remove unfinished data; Ctrl-C ends the wait");
        tokio::select! {
            () = self.farewells.wait() => return,
            () = self.signals.another() => {}
            () = tokio::time::sleep(FAREWELL_MAX) => {}
        }
        self.remark("warning: an unfinished stream or the chunks of an object may remain");
    }

    /// What --server or its variable says.
    pub fn server(&self) -> Option<String> {
        self.global.server.server.clone().filter(|server| !server.is_empty())
    }

    /// Whether a context was named by flag or variable, whatever is selected.
    pub fn is_context_asked_for(&self) -> bool {
        self.global.server.context.as_ref().is_some_and(|name| !name.is_empty())
    }

    /// Whether `--server` was typed, and no flag that gives a login.
    pub fn is_host_typed_without_login(&self) -> bool {
        let logins = ["context", "user", "token", "creds", "nkey", "jwt", "tlscert"];
        self.is_typed("server") && !logins.iter().any(|flag| self.is_typed(flag))
    }

    /// Whether a password or token was typed, which suggested commands do not repeat.
    pub fn is_secret_typed(&self) -> bool {
        let is_in_url = self.is_typed("server") && self.server().is_some_and(|url| url.contains('@'));
        is_in_url || self.is_typed("password") || self.is_typed("token")
    }

    fn is_typed(&self, flag: &str) -> bool {
        self.global.typed.iter().any(|typed| typed == flag)
    }

    /// Returns a text in which each suggested command connects as this run does. Hints and remarks get that by themselves.
    pub fn suggesting(&self, text: &str) -> String {
        self.connection_flags().added_to(text)
    }

    /// The flags that [`Invocation::suggesting`] adds.
    pub fn connection_flags(&self) -> ConnectionFlags {
        crate::connection_flags::of(&self.global, crate::audience::is_person())
    }

    /// The tool that this run behaves as.
    pub fn personality(&self) -> Personality {
        self.global.personality
    }

    /// When to use colours.
    pub fn color(&self) -> ColorChoice {
        self.global.output.color
    }

    /// Time allowed for one request.
    pub fn timeout(&self) -> Duration {
        self.global.server.timeout
    }

    /// Waits for a signal; the command promises to finish soon after it.
    pub fn interrupted(&self) -> impl Future<Output = Signal> + use<> {
        let signals = self.signals.clone();
        async move { signals.attended().await }
    }

    /// Lets the user change a text in an editor. During that time, it is in a new file in `folder` that only this user can read.
    ///
    /// # Errors
    /// `Failed` when no editor is set or it ends with an error.
    pub async fn edit_text(&self, folder: &Path, ending: &str, content: &[u8]) -> Result<Vec<u8>, CommandError> {
        self.signals.muted(edit_text(folder, ending, content)).await
    }

    /// Shows a manual page with `man`; returns whether that exists and works.
    ///
    /// # Errors
    /// The page cannot be written to a temporary file.
    pub async fn show_page(&self, name: &str, page: &[u8]) -> Result<bool, CommandError> {
        let directory = local_file::private_directory(&std::env::temp_dir())?;
        let path = directory.path().join(name);
        local_file::write(&path, page)?;
        let shown = self.signals.muted(tokio::process::Command::new("man").arg(&path).status()).await;
        Ok(shown.is_ok_and(|status| status.success()))
    }

    /// The saved contexts of this user.
    pub fn context_files(&self) -> Result<ContextFiles, CommandError> {
        Ok(ContextFiles::of_user(&Environment)?)
    }

    /// The name of the context in use: the one asked for, else the selected one, else none.
    pub fn context_name(&self) -> Result<Option<String>, CommandError> {
        let server = &self.global.server;
        match &server.context {
            _ if server.no_context => Ok(None),
            Some(name) if !name.is_empty() => Ok(Some(name.clone())),
            Some(_) | None => match self.context_files() {
                Ok(files) => Ok(files.selected()?),
                // Without a home there is no selected context either.
                Err(_) => Ok(None),
            },
        }
    }

    /// The context in use with the flags on top, paths not yet expanded.
    pub fn context(&self) -> Result<Context, CommandError> {
        let mut context = match self.context_name()? {
            None => Context::default(),
            Some(name) => self.load_context(&name)?,
        };
        if self.global.is_destructive
            && let Some(blank) = self.global.blank_target(&context)
        {
            return Err(CommandError::usage(format!("{blank} is empty, so nothing was changed"))
                .hint("give it a value; to use the default, leave the flag out"));
        }
        self.apply_flags(&mut context);
        Ok(context)
    }

    fn load_context(&self, name: &str) -> Result<Context, CommandError> {
        let files = self.context_files()?;
        let loaded = files.load_named(name);
        let is_asked_for = self.global.server.context.as_ref().is_some_and(|asked| !asked.is_empty());
        match loaded {
            Err(client::Error::ContextUnknown { .. }) if !is_asked_for => {
                files.unselect()?;
                let message = format!("the selected context {name:?} no longer exists");
                Err(CommandError::message(CommandErrorKind::NotFound, message)
                    .hint("no context is selected any more; try again"))
            }
            loaded => Ok(loaded?),
        }
    }

    /// Puts what flags and variables say over the fields of a context.
    pub fn apply_flags(&self, context: &mut Context) {
        let mut saved = context.clone();
        self.apply(context, |_| true);
        // Other servers receive the login of the context, so its address still decides about TLS.
        if context.url != saved.url {
            saved.replace_servers(&context.url);
            context.url = saved.url;
        }
        let addresses = login_choice::origin(&self.global, "server", self.global.server.server.as_deref());
        login_choice::apply(&self.global, addresses, context);
    }

    /// Lets a login in the addresses of a context win as in `--server`. It is for addresses that another argument has named.
    pub fn apply_address_login(&self, context: &mut Context) {
        if context.has_address_login() {
            login_choice::apply(&self.global, Origin::Typed, context);
        }
    }

    /// Puts what was typed over the fields of a context that is going to be kept: variables are for one run.
    pub fn apply_typed_flags(&self, context: &mut Context) {
        self.apply(context, |flag| self.is_typed(flag));
        login_choice::apply_to_edited(&self.global, context);
    }

    fn apply(&self, context: &mut Context, is_meant: impl Fn(&str) -> bool) {
        let GlobalArgs { server, login, tls, jetstream, output: _, typed: _, personality: _, is_destructive: _ } =
            &self.global;
        let set = |field: &mut String, flag: &str, value: &Option<String>| {
            if let Some(value) = value.as_ref().filter(|value| !value.is_empty() && is_meant(flag)) {
                field.clone_from(value);
            }
        };
        set(&mut context.url, "server", &server.server);
        set(&mut context.inbox_prefix, "inbox_prefix", &server.inbox_prefix);
        set(&mut context.socks_proxy, "socks_proxy", &server.socks_proxy);
        set(&mut context.login.password, "password", &login.password);
        set(&mut context.login.token, "token", &login.token);
        set(&mut context.login.user, "user", &login.user);
        set(&mut context.login.creds, "creds", &login.creds);
        set(&mut context.login.nkey, "nkey", &login.nkey);
        set(&mut context.user_jwt, "jwt", &login.jwt);
        set(&mut context.user_seed, "seed", &login.seed);
        set(&mut context.tls.cert, "tlscert", &tls.tlscert);
        set(&mut context.tls.key, "tlskey", &tls.tlskey);
        set(&mut context.tls.ca, "tlsca", &tls.tlsca);
        set(&mut context.jetstream.domain, "js_domain", &jetstream.js_domain);
        set(&mut context.jetstream.api_prefix, "js_api_prefix", &jetstream.js_api_prefix);
        set(&mut context.jetstream.event_prefix, "js_event_prefix", &jetstream.js_event_prefix);
        context.tls_first |= tls.tlsfirst && is_meant("tlsfirst");
    }

    /// Settings of a connection to the servers in use.
    pub fn connection_settings(&self) -> Result<ConnectionSettings, CommandError> {
        Ok(self.settings_for(self.context()?))
    }

    /// Settings of a connection to the servers of a context.
    pub fn settings_for(&self, mut context: Context) -> ConnectionSettings {
        context.expand(&Environment);
        // A user without a password is a token, unless a context has saved it.
        let login = &mut context.login;
        if !login.user.is_empty() && login.password.is_empty() && self.global.login.user.as_ref() == Some(&login.user) {
            login.token = std::mem::take(&mut login.user);
        }
        let name = self.global.server.connection_name.clone();
        let trace: Option<TraceSink> =
            self.global.output.trace.then(|| Arc::new(|line: &str| output::tell(&format!("{line}\n"))) as TraceSink);
        ConnectionSettings {
            context,
            address: None,
            name: name.unwrap_or_else(|| format!("nats-rs {}", env!("CARGO_PKG_VERSION"))),
            timeout: self.timeout(),
            echo: true,
            trace,
            farewells: self.farewells.clone(),
        }
    }

    /// Connects to the servers in use.
    pub async fn connect(&self) -> Result<Connection, CommandError> {
        self.connect_or_keep(self.connection_settings()?).await
    }

    /// Connects, or takes the connection that is kept.
    async fn connect_or_keep(&self, settings: ConnectionSettings) -> Result<Connection, CommandError> {
        match &self.kept {
            Some(kept) => Ok(kept.get_or_try_init(|| self.connect_with(settings)).await?.clone()),
            None => self.connect_with(settings).await,
        }
    }

    /// Takes the names of the accounts, for the output and for [`Invocation::account_key`]. Only the first call counts.
    pub fn learn_account_names(&self, find: impl FnOnce() -> AccountNames) {
        self.output.account_names.get_or_init(find);
    }

    /// Returns the key of the account that a flag names, if that is known, and otherwise the flag.
    ///
    /// # Errors
    /// Several accounts have the name.
    pub fn account_key(&self, account: Option<&str>) -> Result<Option<String>, CommandError> {
        let none = AccountNames::default();
        let names = self.output.account_names.get().unwrap_or(&none);
        Ok(account.map(|account| names.key_of(account)).transpose()?)
    }

    /// As [`Invocation::account_key`], with the names that the servers know.
    pub async fn find_account(
        &self,
        source: &ServerSource,
        account: Option<&str>,
    ) -> Result<Option<String>, CommandError> {
        if let (ServerSource::Connection(connection), None) = (source, self.output.account_names.get()) {
            let names = AccountNames::of_servers(connection).await;
            self.learn_account_names(|| names);
        }
        self.account_key(account)
    }

    /// Returns the name of an account for people.
    pub fn account_name(&self, key: &str) -> String {
        let names = self.output.account_names.get().map(AccountNames::by_key).unwrap_or_default();
        names.get(key).copied().unwrap_or(key).to_owned()
    }

    /// Connects with settings of one's own.
    pub async fn connect_with(&self, settings: ConnectionSettings) -> Result<Connection, CommandError> {
        let connection = Connection::open(settings, &Environment).await?;
        connection.report_to(self.notices());
        Ok(connection)
    }

    /// Connects to the servers in use, for their JetStream.
    pub async fn jetstream(&self) -> Result<JetStream, CommandError> {
        let context = self.context()?;
        let addressing = context.jetstream.clone();
        Ok(JetStream::new(self.connect_or_keep(self.settings_for(context)).await?, &addressing))
    }

    /// Connects to the servers of another saved context, for their JetStream; without a name to those in use.
    pub async fn jetstream_of(&self, context: Option<&str>) -> Result<JetStream, CommandError> {
        let Some(name) = context else { return self.jetstream().await };
        let mut context = self.context_files()?.load_named(name)?;
        context.expand(&Environment);
        let addressing = context.jetstream.clone();
        let settings = ConnectionSettings { context, ..self.connection_settings()? };
        Ok(JetStream::new(self.connect_with(settings).await?, &addressing))
    }

    /// Prints the notices of a connection, but not the same one twice in a row.
    fn notices(&self) -> NoticeSink {
        let is_quiet = self.global.output.quiet;
        let last = Mutex::new(None);
        Arc::new(move |notice: Notice| {
            if last.lock().unwrap_or_else(PoisonError::into_inner).replace(notice.clone()).as_ref() == Some(&notice) {
                return;
            }
            let Notice { kind, text } = notice;
            match kind {
                NoticeKind::Remark | NoticeKind::Warning if is_quiet => {}
                NoticeKind::Remark => output::tell(&format!("{}\n", output::escaped_line(&text))),
                NoticeKind::Warning => output::tell(&format!("warning: {}\n", output::escaped_line(&text))),
                NoticeKind::Interruption => incomplete::warn_of_ours(&text),
                NoticeKind::Omission => incomplete::warn(&text),
            }
        })
    }

    /// Asks for a yes, which `--yes` gives.
    ///
    /// # Errors
    /// `Refused` if no question is possible, or the answer is no.
    pub async fn confirm(&self, question: impl Into<Question>) -> Result<(), CommandError> {
        let Question { text, is_official } = question.into();
        let is_asked = is_official || !self.personality().is_official();
        if self.global.output.yes || !is_asked {
            return Ok(());
        }
        prompt::confirm(&text, !self.global.output.no_input).await
    }

    /// Prints the planned changes and asks for confirmation. Prints nothing if no question is needed.
    pub async fn confirm_changes(&self, changes: &[Block], question: &str) -> Result<(), CommandError> {
        if !self.global.output.yes && self.can_ask() {
            output::report_blocks(changes, self.color());
        }
        self.confirm(question).await
    }

    /// Whether commands may ask the user something: at a terminal, unless `--no-input` forbids it.
    pub fn can_ask(&self) -> bool {
        !self.global.output.no_input && prompt::is_answerable()
    }

    /// Prints one line beside the output, on standard error. Line breaks in it are shown as escapes.
    pub fn remark(&self, text: &str) {
        self.remark_lines(&output::escaped_line(&self.suggesting(text)));
    }

    /// Prints several lines beside the output. The caller escapes line breaks in the texts of users.
    pub fn remark_lines(&self, text: &str) {
        if !self.global.output.quiet {
            output::tell(&format!("{text}\n"));
        }
    }

    /// Progress bars, if they are wanted and can be seen.
    pub fn progress(&self, is_wanted: bool) -> Progress {
        Progress::new(is_wanted && !self.global.output.quiet)
    }
}
