//! `nats-rs auth account exports` and `imports`.

use std::path::PathBuf;

use cli_base::error::CommandError;
use cli_base::invocation::Invocation;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{append, expiry, now, remove, set};
use crate::store::{Entity, not_found, read_token};

/// The subcommands of `exports`.
#[derive(Debug, clap::Subcommand)]
pub enum ExportsCommand {
    /// Export a stream or a service
    Add {
        /// The account and the subject.
        #[command(flatten)]
        export: SubjectArgs,
        /// Require an activation from importers
        #[arg(long)]
        private: bool,
    },
    /// Remove an export
    Rm(SubjectArgs),
    /// Print an activation, which lets one account import a private export
    Activate {
        /// The account and the subject.
        #[command(flatten)]
        export: SubjectArgs,
        /// Name or public key of the importing account
        importer: String,
        /// When the activation expires: a time, a duration from now, or never
        #[arg(long, value_name = "WHEN", value_parser = expiry)]
        expiry: Option<i64>,
    },
    /// Revoke the activations of an account
    Revoke {
        /// The account and the subject.
        #[command(flatten)]
        export: SubjectArgs,
        /// Name or public key of the importing account
        importer: String,
    },
}

/// The subcommands of `imports`.
#[derive(Debug, clap::Subcommand)]
pub enum ImportsCommand {
    /// Import a stream or a service, or replace the import
    Add {
        /// The account and the subject.
        #[command(flatten)]
        import: SubjectArgs,
        /// Name or public key of the exporting account
        exporter: String,
        /// Subject in the importing account, if it differs
        #[arg(long, value_name = "SUBJECT")]
        local: Option<String>,
        /// File with the activation for a private export
        #[arg(long, value_name = "FILE")]
        activation: Option<PathBuf>,
    },
    /// Remove an import
    Rm {
        /// The account and the subject.
        #[command(flatten)]
        import: SubjectArgs,
        /// Name or public key of the exporting account
        exporter: String,
    },
}

/// An export or import of an account.
#[derive(Debug, clap::Args)]
pub struct SubjectArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Subject in the exporting account
    subject: String,
    /// The subject is for requests, and not for a stream of messages
    #[arg(long)]
    service: bool,
}

impl SubjectArgs {
    fn kind(&self) -> &'static str {
        if self.service { "service" } else { "stream" }
    }

    fn matches(&self, item: &Value) -> bool {
        item["subject"] == self.subject && item["type"] == self.kind()
    }

    /// Removes a matching item from `exports` or `imports`, and returns it.
    fn take(&self, account: &mut Entity, list: &str, is_meant: impl Fn(&Value) -> bool) -> Result<Value> {
        remove(&mut account.claims["nats"][list], |item| self.matches(item) && is_meant(item))
            .ok_or_else(|| not_found(&format!("{} {:?} among the {list}", self.kind(), self.subject), &account.path))
    }

    fn take_private(&self, account: &mut Entity) -> Result<Value> {
        let export = Some(self.take(account, "exports", |_| true)?).filter(|export| export["token_req"] == true);
        export.ok_or_else(|| CommandError::usage("the export is public, so activations have no effect"))
    }
}

pub(crate) fn run_exports(command: &ExportsCommand, invocation: &mut Invocation) -> Result {
    match command {
        ExportsCommand::Add { export, private } => export.target.change(invocation, |_, account| {
            let item = json!({ "subject": export.subject, "type": export.kind(), "token_req": private });
            append(&mut account.claims["nats"]["exports"], item);
            Ok(())
        }),
        ExportsCommand::Rm(export) => {
            export.target.change(invocation, |_, account| export.take(account, "exports", |_| true).map(drop))
        }
        ExportsCommand::Activate { export, importer, expiry } => {
            let (store, mut account) = export.target.open()?;
            export.take_private(&mut account)?;
            let body = json!({ "type": "activation", "subject": export.subject, "kind": export.kind() });
            let (mut claims, signer) =
                (json!({ "sub": store.account_key(importer)?, "nats": body }), store.signer(&account)?);
            set(&mut claims, "exp", *expiry);
            set(&mut claims, "nats/issuer_account", Some(account.key()).filter(|key| *key != signer.public_key()));
            Ok(invocation.output.bytes((jwt::encode_token(&claims, &signer, now()) + "\n").as_bytes())?)
        }
        ExportsCommand::Revoke { export, importer } => export.target.change(invocation, |store, account| {
            let mut item = export.take_private(account)?;
            set(&mut item, &format!("revocations/{}", store.account_key(importer)?), Some(now()));
            append(&mut account.claims["nats"]["exports"], item);
            Ok(())
        }),
    }
}

pub(crate) fn run_imports(command: &ImportsCommand, invocation: &mut Invocation) -> Result {
    match command {
        ImportsCommand::Add { import, exporter, local, activation } => import.target.change(invocation, |store, account| {
            let mut item = json!({ "account": store.account_key(exporter)?, "subject": import.subject, "type": import.kind() });
            set(&mut item, "local_subject", local.as_deref());
            set(&mut item, "token", activation.as_deref().map(read_token).transpose()?);
            let imports = &mut account.claims["nats"]["imports"];
            remove(imports, |old| import.matches(old) && old["account"] == item["account"]);
            append(imports, item);
            Ok(())
        }),
        ImportsCommand::Rm { import, exporter } => import.target.change(invocation, |store, account| {
            let key = store.account_key(exporter)?;
            import.take(account, "imports", |item| item["account"] == key).map(drop)
        }),
    }
}
