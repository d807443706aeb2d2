//! An account whose JWT has been checked: who signs for it, and which of its imports are allowed.

use std::collections::BTreeMap;

use clock::Timestamp;
use jwt::Claims;
use jwt::claims::{Account, Activation, ExportType, Import, Scope, SigningKey};
use subject::overlap::is_subset;
use subject::subject::is_valid_subject;

use super::account_config::{account_config, remove_unusable_mappings};
use super::{ClaimsError, TrustedAccounts, invalid, require, time_of, unix_seconds};
use crate::account::{AccountConfig, AccountName};
use crate::graph::{AccountView, is_system_service};
use crate::import_export::{ServiceImport, StreamImport};

/// An account that a trusted operator has issued. It may have expired.
#[derive(Debug)]
pub struct TrustedAccount {
    /// The JWT; empty for a placeholder.
    pub token: String,
    pub claims: Claims<Account>,
    /// A cache could not renew it in time, so it may lack revocations. Its users stay connected, but cannot log in.
    pub is_stale: bool,
    /// Why some of its mappings are left out.
    pub mapping_errors: Vec<ClaimsError>,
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
        check_service_overlap(&claims.nats.imports)?;
        let mut config = account_config(&claims)?;
        Ok(Self {
            token: token.to_owned(),
            mapping_errors: remove_unusable_mappings(&mut config),
            config,
            claims,
            is_stale: false,
            is_strict,
            activations,
        })
    }

    /// The system account until the resolver has its JWT. It accepts the users that its own key has signed, so that they can
    /// push the first JWTs.
    pub fn placeholder(key: &AccountName) -> Self {
        Self {
            token: String::new(),
            claims: Claims { subject: key.to_string(), ..Claims::default() },
            is_stale: false,
            mapping_errors: Vec::new(),
            config: AccountConfig::empty(key.clone()),
            is_strict: false,
            activations: Vec::new(),
        }
    }

    /// Whether it has no JWT, see [`Self::placeholder`].
    pub fn is_placeholder(&self) -> bool {
        self.token.is_empty()
    }

    /// The name for people: that in the JWT, or else the key.
    pub fn name_tag(&self) -> &str {
        if self.claims.name.is_empty() { self.key().as_str() } else { &self.claims.name }
    }

    /// The public key, which is the account's name in a server.
    pub fn key(&self) -> &AccountName {
        &self.config.name
    }

    /// The accounts that it imports from.
    pub fn exporters(&self) -> impl Iterator<Item = &str> {
        self.claims.nats.imports.iter().map(|import| import.account.as_str())
    }

    /// Whether its users may connect.
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.claims.is_valid_at(unix_seconds(now))
    }

    /// The account with the imports that their exporters allow at this time.
    pub fn resolve(&self, accounts: &TrustedAccounts, now: Timestamp) -> AccountConfig {
        let mut config = self.config.clone();
        let text = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        for (import, activation) in self.claims.nats.imports.iter().zip(&self.activations) {
            let exporter = accounts.get(import.account.as_str());
            let Some(exporter) = exporter.filter(|exporter| exporter.allows(import, activation.as_ref(), now)) else {
                continue;
            };
            let account = exporter.key().clone();
            let subject = remote_subject(import).to_owned();
            let to = text(&import.local_subject);
            if import.kind == Some(ExportType::Stream) {
                let prefix = text(&import.to);
                let allow_trace = import.allow_trace;
                config.stream_imports.push(StreamImport { account, subject, to, prefix, allow_trace });
            } else {
                let to = to.or_else(|| text(&import.subject));
                config.service_imports.push(ServiceImport { account, subject, to, share: import.share });
            }
        }
        config
    }

    /// Its imports that are not among those of `view`, each with its subject in the exporting account.
    pub fn unusable_imports<'a>(&'a self, view: &'a AccountView) -> impl Iterator<Item = (&'a Import, &'a str)> {
        self.claims.nats.imports.iter().map(|import| (import, remote_subject(import))).filter(|(import, subject)| {
            let is_same =
                |account: &AccountName, remote: &str| account.as_str() == import.account && remote == *subject;
            if import.kind == Some(ExportType::Stream) {
                !view.stream_imports().iter().any(|used| is_same(&used.account, &used.remote))
            } else {
                !view.service_imports().iter().any(|used| is_same(&used.account, &used.remote))
            }
        })
    }

    /// When it or one of its activations next expires or becomes valid.
    pub(super) fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        let times = self.activations.iter().flatten().flat_map(|claims| [claims.not_before, claims.expires]);
        let times = times.chain([self.claims.not_before, self.claims.expires]);
        times.filter_map(time_of).filter(|time| *time > now).min()
    }

    /// Whether importers get the same from another JWT of this account.
    pub(super) fn offers_the_same(&self, other: &Self, now: Timestamp) -> bool {
        let one = &self.claims.nats;
        let two = &other.claims.nats;
        (&one.exports, &one.signing_keys, self.is_strict, self.is_valid_at(now))
            == (&two.exports, &two.signing_keys, other.is_strict, other.is_valid_at(now))
    }

    /// Whether a key may sign users.
    pub(crate) fn has_signer(&self, key: &str) -> bool {
        (key == self.claims.subject && !self.is_strict)
            || self.claims.nats.signing_keys.iter().any(|own| own.key() == key)
    }

    /// If a key is listed twice, its last entry counts.
    pub(crate) fn scope_of(&self, key: &str) -> Option<&Scope> {
        match self.claims.nats.signing_keys.iter().rfind(|own| own.key() == key)? {
            SigningKey::Scoped(scope) => Some(scope),
            SigningKey::Plain(_) => None,
        }
    }

    /// Whether this account exports a subject, and the import has the activation that it needs. The graph checks
    /// `account_token_position`, and that only the system account has the services that need no export.
    fn allows(&self, import: &Import, activation: Option<&Claims<Activation>>, now: Timestamp) -> bool {
        let activation = activation.filter(|claims| {
            let is_issued = match claims.nats.issuer_account.as_str() {
                "" => claims.issuer == self.claims.subject,
                named => named == self.claims.subject && self.has_signer(&claims.issuer),
            };
            is_issued && claims.is_valid_at(unix_seconds(now))
        });
        let subject = remote_subject(import).as_bytes();
        let exports = self.claims.nats.exports.iter();
        let mut holding = exports
            .filter(|export| export.kind == import.kind && is_subset(subject, export.subject.as_bytes()))
            .peekable();
        self.is_valid_at(now)
            && (holding.peek().is_some() || import.kind == Some(ExportType::Service) && is_system_service(subject))
            && holding.filter(|export| export.token_req && export.account_token_position == 0).all(|export| {
                activation.is_some_and(|claims| !export.revocations.contains(&claims.subject, claims.issued_at))
            })
    }
}

/// The number of the wildcard that a token of a local subject refers to, such as `$1`.
fn reference(token: &str) -> Option<usize> {
    token.strip_prefix('$')?.parse().ok()
}

/// Whether the local subject has a `*` or a reference for each `*` of the subject, and both or neither end with `>`.
fn has_same_wildcards(import: &Import) -> bool {
    let remote = import.subject.split('.');
    let local = import.local_subject.split('.');
    let stars = remote.clone().filter(|token| *token == "*").count();
    (remote.clone().next_back() == Some(">")) == (local.clone().next_back() == Some(">"))
        && local.clone().all(|token| !token.is_empty() && reference(token).is_none_or(|number| number <= stars))
        && local.filter(|token| *token == "*" || reference(token).is_some()).count() == stars
}

/// Rejects services of one exporter if the subject of one contains that of another.
fn check_service_overlap(imports: &[Import]) -> Result<(), ClaimsError> {
    let mut seen: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for import in imports.iter().filter(|import| import.kind == Some(ExportType::Service)) {
        let local = import.local_subject.split('.').map(|token| if reference(token).is_some() { "*" } else { token });
        let subject = match import.local_subject.as_str() {
            "" => remote_subject(import).to_owned(),
            _ => Vec::from_iter(local).join("."),
        };
        let others = seen.entry(&import.account).or_default();
        let is_nested = |other: &String| {
            is_subset(subject.as_bytes(), other.as_bytes()) || is_subset(other.as_bytes(), subject.as_bytes())
        };
        require(!others.iter().any(is_nested), "one imported service contains another", &subject)?;
        others.push(subject);
    }
    Ok(())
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
        && (import.local_subject.is_empty() || (import.to.is_empty() && has_same_wildcards(import)))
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
