//! An account whose JWT has been checked: who signs for it, and which of its imports are allowed.

use clock::Timestamp;
use jwt::Claims;
use jwt::claims::{Account, Activation, ExportType, Import, Scope, SigningKey};
use subject::overlap::is_subset;
use subject::subject::is_valid_subject;

use super::account_config::account_config;
use super::{ClaimsError, TrustedAccounts, invalid, require, time_of, unix_seconds};
use crate::account::{AccountConfig, AccountName};
use crate::import_export::{ServiceImport, StreamImport};

/// An account that a trusted operator has issued. It may have expired.
#[derive(Debug)]
pub struct TrustedAccount {
    /// The JWT.
    pub token: String,
    /// Its claims.
    pub claims: Claims<Account>,
    pub(crate) config: AccountConfig,
    /// The identity key may not sign users.
    is_strict: bool,
    /// One for each import.
    activations: Vec<Option<Claims<Activation>>>,
}

impl TrustedAccount {
    pub(super) fn new(token: &str, claims: Claims<Account>, is_strict: bool) -> Result<Self, ClaimsError> {
        let activations =
            claims.nats.imports.iter().map(|import| check_import(import, &claims.subject)).collect::<Result<_, _>>()?;
        Ok(Self { token: token.to_owned(), config: account_config(&claims)?, claims, is_strict, activations })
    }

    /// The public key, which is the account's name in a server.
    #[must_use]
    pub fn key(&self) -> &AccountName {
        &self.config.name
    }

    /// The accounts that it imports from.
    pub fn exporters(&self) -> impl Iterator<Item = &str> {
        self.claims.nats.imports.iter().map(|import| import.account.as_str())
    }

    /// Whether its users may connect.
    #[must_use]
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.claims.is_valid_at(unix_seconds(now))
    }

    /// The account with the imports that their exporters allow at this time.
    #[must_use]
    pub fn resolve(&self, accounts: &TrustedAccounts, now: Timestamp) -> AccountConfig {
        let mut config = self.config.clone();
        let text = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        for (import, activation) in self.claims.nats.imports.iter().zip(&self.activations) {
            let exporter = accounts.get(import.account.as_str());
            let Some(exporter) = exporter.filter(|exporter| exporter.allows(import, activation.as_ref(), now)) else {
                continue;
            };
            let (account, subject) = (exporter.key().clone(), remote_subject(import).to_owned());
            let to = text(&import.local_subject);
            if import.kind == Some(ExportType::Stream) {
                let (prefix, allow_trace) = (text(&import.to), import.allow_trace);
                config.stream_imports.push(StreamImport { account, subject, to, prefix, allow_trace });
            } else {
                let to = to.or_else(|| text(&import.subject));
                config.service_imports.push(ServiceImport { account, subject, to, share: import.share });
            }
        }
        config
    }

    /// When one of its activations next expires or becomes valid.
    #[must_use]
    pub fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        let times = self.activations.iter().flatten().flat_map(|claims| [claims.not_before, claims.expires]);
        times.filter_map(time_of).filter(|time| *time > now).min()
    }

    /// Whether a key may sign users.
    pub(crate) fn has_signer(&self, key: &str) -> bool {
        (key == self.claims.subject && !self.is_strict)
            || self.claims.nats.signing_keys.iter().any(|own| own.key() == key)
    }

    pub(crate) fn scope_of(&self, key: &str) -> Option<&Scope> {
        self.claims.nats.signing_keys.iter().find_map(|own| match own {
            SigningKey::Scoped(scope) if scope.key == key => Some(&**scope),
            SigningKey::Scoped(_) | SigningKey::Plain(_) => None,
        })
    }

    /// Whether an import has the activation that it needs. The graph checks its subject and `account_token_position`.
    fn allows(&self, import: &Import, activation: Option<&Claims<Activation>>, now: Timestamp) -> bool {
        let subject = remote_subject(import).as_bytes();
        let activation = activation.filter(|claims| {
            claims.is_valid_at(unix_seconds(now))
                && (claims.issuer == self.claims.subject || self.has_signer(&claims.issuer))
        });
        let private =
            self.claims.nats.exports.iter().filter(|export| export.token_req && export.account_token_position == 0);
        private.filter(|export| export.kind == import.kind && is_subset(subject, export.subject.as_bytes())).all(
            |export| activation.is_some_and(|claims| !export.revocations.contains(&claims.subject, claims.issued_at)),
        )
    }
}

fn remote_subject(import: &Import) -> &str {
    if import.kind == Some(ExportType::Service) && !import.to.is_empty() { &import.to } else { &import.subject }
}

/// Checks what does not depend on the exporter, and returns the activation.
fn check_import(import: &Import, importer: &str) -> Result<Option<Claims<Activation>>, ClaimsError> {
    let subject = remote_subject(import);
    let is_consistent = match import.kind {
        Some(ExportType::Stream) => !import.share,
        Some(ExportType::Service) => !import.allow_trace,
        None => false,
    };
    let has_subjects = is_valid_subject(import.subject.as_bytes())
        && (import.to.is_empty() || import.local_subject.is_empty())
        && ![&import.to, &import.local_subject].iter().any(|text| text.contains(char::is_whitespace));
    require(is_consistent && has_subjects && !import.account.is_empty(), "invalid import", subject)?;
    if import.token.is_empty() {
        return Ok(None);
    }
    let claims = Claims::<Activation>::decode(&import.token).map_err(|_| invalid("invalid activation", subject))?;
    let is_matching = claims.subject == importer
        && (claims.issuer == import.account || claims.nats.issuer_account == import.account)
        && claims.nats.kind == import.kind
        && is_valid_subject(claims.nats.subject.as_bytes())
        && is_subset(subject.as_bytes(), claims.nats.subject.as_bytes());
    require(is_matching, "the activation is for another account, type or subject", subject)?;
    Ok(Some(claims))
}
