//! `nats-rs auth account exports` and `imports`.

use std::path::PathBuf;
use std::time::Duration;

use cmd_base::argument;
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{append, expiry, items, nanos, set};
use crate::listing::{show_items, show_value};
use crate::revocations::issue_time;
use crate::store::{Entity, Store, not_found, read_token};

/// The subcommands of `exports`.
#[derive(Debug, clap::Subcommand)]
pub enum ExportsCommand {
    /// Export a stream or a service
    Add {
        /// Name of the export
        name: String,
        /// The subject and the account.
        #[command(flatten)]
        export: SubjectArgs,
        /// Its settings.
        #[command(flatten)]
        settings: ExportSettings,
    },
    /// Change an export
    Edit {
        /// The subject and the account.
        #[command(flatten)]
        export: SubjectArgs,
        /// Its settings.
        #[command(flatten)]
        settings: ExportSettings,
    },
    /// List exports
    #[command(visible_alias = "list")]
    Ls(AccountArgs),
    /// Show an export
    Info(SubjectArgs),
    /// Remove an export
    Rm {
        /// The subject and the account.
        #[command(flatten)]
        export: SubjectArgs,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
    /// Print an activation, which lets one account import a private export
    Activate {
        /// The subject and the account.
        #[command(flatten)]
        export: SubjectArgs,
        /// Name or public key of the importing account
        importer: String,
        /// Allow only this part of the exported subject
        #[arg(long, value_name = "SUBJECT")]
        only: Option<String>,
        /// When the activation expires: a time, a duration from now, or never
        #[arg(long, value_name = "WHEN", value_parser = expiry)]
        expiry: Option<i64>,
    },
}

/// The subcommands of `imports`.
#[derive(Debug, clap::Subcommand)]
pub enum ImportsCommand {
    /// Import a stream or a service
    #[command(mut_arg("source", |source| source.required(true)))]
    Add {
        /// Name of the import
        name: String,
        /// The subject and the account.
        #[command(flatten)]
        import: ImportArgs,
        /// Its settings.
        #[command(flatten)]
        settings: ImportSettings,
    },
    /// Change an import, or replace its activation
    Edit {
        /// The subject and the account.
        #[command(flatten)]
        import: ImportArgs,
        /// Its settings.
        #[command(flatten)]
        settings: ImportSettings,
    },
    /// List imports
    #[command(visible_alias = "list")]
    Ls(AccountArgs),
    /// Show an import
    Info(ImportArgs),
    /// Remove an import
    Rm {
        /// The subject and the account.
        #[command(flatten)]
        import: ImportArgs,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
}

/// An export or import of an account.
#[derive(Debug, clap::Args)]
pub struct SubjectArgs {
    /// Subject in the exporting account
    subject: String,
    #[command(flatten)]
    target: AccountArgs,
    /// The subject is for requests, and not for a stream of messages
    #[arg(long)]
    service: bool,
}

/// An import of an account.
#[derive(Debug, clap::Args)]
pub struct ImportArgs {
    #[command(flatten)]
    item: SubjectArgs,
    /// Name or public key of the exporting account
    #[arg(long, value_name = "ACCOUNT")]
    source: Option<String>,
}

/// The settings of an export.
#[derive(Debug, clap::Args)]
pub struct ExportSettings {
    /// Require an activation from importers
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    private: Option<bool>,
    /// Position of the * that must be the importer's public key, counted from 1
    #[arg(long, value_name = "POSITION")]
    token_position: Option<u32>,
    /// Responses to each request of a service
    #[arg(long, value_name = "TYPE", value_parser = ["Singleton", "Stream", "Chunked"])]
    response_type: Option<String>,
    /// Time in which a service may respond
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    response_threshold: Option<Duration>,
    /// Subject for the latency of a service; '' turns the measurement off
    #[arg(long, value_name = "SUBJECT")]
    latency: Option<String>,
    /// Percentage of the requests to measure; 0 for those with tracing headers
    #[arg(long, value_name = "PERCENT", requires = "latency", value_parser = clap::value_parser!(u8).range(0..=100))]
    sampling: Option<u8>,
    /// Let message traces continue in the service
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    traceable: Option<bool>,
    /// Mark the export for public lists
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    advertise: Option<bool>,
    /// What the export is for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// URL of its documentation
    #[arg(long, value_name = "URL")]
    url: Option<String>,
}

impl ExportSettings {
    fn apply(&self, item: &mut Value) {
        set(item, "token_req", self.private);
        set(item, "account_token_position", self.token_position);
        set(item, "response_type", self.response_type.as_deref());
        set(item, "response_threshold", self.response_threshold.map(nanos));
        let sampling = if self.sampling == Some(0) { json!("headers") } else { json!(self.sampling.unwrap_or(100)) };
        let latency =
            |results: &String| (!results.is_empty()).then(|| json!({ "results": results, "sampling": sampling }));
        set(item, "service_latency", self.latency.as_ref().map(latency));
        set(item, "allow_trace", self.traceable);
        set(item, "advertise", self.advertise);
        set(item, "description", self.description.as_deref());
        set(item, "info_url", self.url.as_deref());
    }
}

/// The settings of an import.
#[derive(Debug, clap::Args)]
pub struct ImportSettings {
    /// Subject in the importing account, if it differs
    #[arg(long, value_name = "SUBJECT")]
    local: Option<String>,
    /// File with the activation for a private export
    #[arg(long, value_name = "FILE")]
    activation: Option<PathBuf>,
    /// Let the service learn which client sends a request
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    share: Option<bool>,
    /// Let message traces of the stream continue in this account
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    traceable: Option<bool>,
}

impl ImportSettings {
    fn apply(&self, item: &mut Value) -> Result {
        set(item, "local_subject", self.local.as_deref());
        set(item, "token", self.activation.as_deref().map(read_token).transpose()?);
        set(item, "share", self.share);
        set(item, "allow_trace", self.traceable);
        Ok(())
    }
}

impl SubjectArgs {
    fn new_item(&self, name: &str) -> Value {
        json!({ "name": name, "subject": self.subject, "type": if self.service { "service" } else { "stream" } })
    }

    /// The position of the only matching item of `exports` or `imports`. Without `--service`, a stream is preferred.
    fn find(&self, account: &Entity, list: &str, exporter: Option<&str>) -> Result<usize> {
        let of_kind = |kind: &str| {
            let all = items(&account.claims["nats"][list]).iter().enumerate();
            let found = all.filter(|(_, item)| {
                item["subject"] == self.subject
                    && item["type"] == kind
                    && exporter.is_none_or(|key| item["account"] == key)
            });
            Vec::from_iter(found.map(|(at, _)| at))
        };
        let streams = Some(of_kind("stream")).filter(|streams| !self.service && !streams.is_empty());
        match streams.unwrap_or_else(|| of_kind("service"))[..] {
            [only] => Ok(only),
            [] => Err(not_found(&format!("{:?} among the {list}", self.subject), &account.path)),
            _ => Err(CommandError::usage("several accounts export this subject; choose one with --source")),
        }
    }

    fn export<'a>(&self, account: &'a mut Entity) -> Result<&'a mut Value> {
        let at = self.find(account, "exports", None)?;
        Ok(&mut account.claims["nats"]["exports"][at])
    }
}

impl ImportArgs {
    fn exporter(&self, store: &Store) -> Result<Option<String>> {
        self.source.as_deref().map(|name| store.account_key(name)).transpose()
    }

    fn find(&self, store: &Store, account: &Entity) -> Result<usize> {
        self.item.find(account, "imports", self.exporter(store)?.as_deref())
    }
}

pub(crate) async fn run_exports(command: &ExportsCommand, invocation: &mut Invocation) -> Result {
    match command {
        ExportsCommand::Add { name, export, settings } => export.target.change(invocation, |_, account| {
            let mut item = export.new_item(name);
            settings.apply(&mut item);
            append(&mut account.claims["nats"]["exports"], item);
            Ok(())
        }),
        ExportsCommand::Edit { export, settings } => {
            export.target.change(invocation, |_, account| export.export(account).map(|item| settings.apply(item)))
        }
        ExportsCommand::Ls(target) => {
            let columns = [("Name", "name"), ("Subject", "subject"), ("Type", "type"), ("Private", "token_req")];
            show_items(invocation, "Exports", items(&target.open()?.1.claims["nats"]["exports"]), &columns)
        }
        ExportsCommand::Info(export) => show_value(invocation, export.export(&mut export.target.open()?.1)?),
        ExportsCommand::Rm { export, guard } => {
            let remove = |_: &Store, account: &mut Entity| {
                export.find(account, "exports", None).map(|at| remove_at(account, "exports", at))
            };
            export.target.remove(format!("the export of {:?}", export.subject), *guard, invocation, remove).await
        }
        ExportsCommand::Activate { export, importer, only, expiry } => {
            let (store, mut account) = export.target.open()?;
            let item = export.export(&mut account)?.clone();
            let importer = store.account_key(importer)?;
            if item["token_req"] != true {
                return Err(CommandError::usage("the export is public, so activations have no effect"));
            }
            let allowed = only.as_ref().unwrap_or(&export.subject);
            if !subject::subject::is_valid_subject(allowed)
                || !subject::overlap::is_subset(allowed.as_bytes(), export.subject.as_bytes())
            {
                return Err(CommandError::usage("--only must be a part of the exported subject"));
            }
            let body = json!({ "type": "activation", "subject": allowed, "kind": item["type"] });
            let mut claims = json!({ "name": allowed, "sub": importer, "nats": body });
            let signer = store.signer(&account, "")?;
            set(&mut claims, "exp", *expiry);
            set(&mut claims, "nats/issuer_account", Some(account.key()).filter(|key| *key != signer.public_key()));
            let token = jwt::encode_token(&claims, &signer, issue_time(&item, &importer));
            Ok(invocation.output.bytes((token + "\n").as_bytes())?)
        }
    }
}

pub(crate) async fn run_imports(command: &ImportsCommand, invocation: &mut Invocation) -> Result {
    match command {
        ImportsCommand::Add { name, import, settings } => import.item.target.change(invocation, |store, account| {
            let mut item = import.item.new_item(name);
            set(&mut item, "account", import.exporter(store)?);
            settings.apply(&mut item)?;
            let imports = &mut account.claims["nats"]["imports"];
            let is_same = |old: &Value| ["subject", "type", "account"].iter().all(|name| old[name] == item[name]);
            if items(imports).iter().any(is_same) {
                return Err(crate::store::refused("the import already exists; change it with 'edit'"));
            }
            append(imports, item);
            Ok(())
        }),
        ImportsCommand::Edit { import, settings } => import.item.target.change(invocation, |store, account| {
            let at = import.find(store, account)?;
            settings.apply(&mut account.claims["nats"]["imports"][at])
        }),
        ImportsCommand::Ls(target) => {
            let columns = [
                ("Name", "name"),
                ("Subject", "subject"),
                ("Type", "type"),
                ("Local Subject", "local_subject"),
                ("Exporter", "account"),
            ];
            show_items(invocation, "Imports", items(&target.open()?.1.claims["nats"]["imports"]), &columns)
        }
        ImportsCommand::Info(import) => {
            let (store, account) = import.item.target.open()?;
            show_value(invocation, &account.claims["nats"]["imports"][import.find(&store, &account)?])
        }
        ImportsCommand::Rm { import, guard } => {
            let remove = |store: &Store, account: &mut Entity| {
                import.find(store, account).map(|at| remove_at(account, "imports", at))
            };
            let what = format!("the import of {:?}", import.item.subject);
            import.item.target.remove(what, *guard, invocation, remove).await
        }
    }
}

fn remove_at(account: &mut Entity, list: &str, at: usize) {
    if let Some(items) = account.claims["nats"][list].as_array_mut() {
        items.remove(at);
    }
}
