//! A rule of an issuer: which tokens it is for, and what their clients get.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::RuleProblem;
use super::token::TokenClaims;
use crate::account::AccountName;
use crate::error::PermissionError;
use crate::operator::template::{SUBJECTS_MAX, expand_pattern};
use crate::permissions::{Permissions, PermissionsConfig, Role, SubjectRule};
use crate::user::ConnectionType;
use crate::user_limits::UserLimits;

/// An element of `rules`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OidcRule {
    /// A token matches if each of these claims has one of its values.
    pub claims: BTreeMap<String, Vec<String>>,
    pub account: AccountName,
    /// Templates. The `subject` of each entry is its whole text, with the queue. `None` gives the default permissions.
    pub permissions: Option<PermissionsConfig>,
    /// Empty allows every type.
    pub allowed_connection_types: Vec<ConnectionType>,
    /// For each subject.
    pub limits: UserLimits,
}

impl Default for OidcRule {
    fn default() -> Self {
        Self {
            claims: BTreeMap::new(),
            account: AccountName::new(AccountName::GLOBAL),
            permissions: None,
            allowed_connection_types: Vec::new(),
            limits: UserLimits::default(),
        }
    }
}

impl OidcRule {
    /// Returns an entry of the permissions with a valid value for each template; `None` if one is unknown or not closed.
    pub fn example_entry(entry: &str) -> Option<String> {
        expand_pattern(entry, |call| Template::parse(call).map(|_| vec!["x"]))?.pop()
    }

    /// Whether it matches every token that `other` does.
    pub fn covers(&self, other: &Self) -> bool {
        self.claims.iter().all(|(name, wanted)| {
            other.claims.get(name).is_some_and(|values| values.iter().all(|value| wanted.contains(value)))
        })
    }

    /// The permissions with `CLAIM` for each template, for `config check`.
    pub fn example_permissions(&self) -> Option<PermissionsConfig> {
        fill(self.permissions.as_ref()?, |_| Some(vec!["CLAIM"]))
    }
}

/// What a template stands for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Template {
    claim: String,
    is_encoded: bool,
}

impl Template {
    /// The subject is the name of the user.
    fn parse(call: &str) -> Option<Self> {
        let (function, argument) = call.strip_suffix(')')?.split_once('(')?;
        let function = function.to_ascii_lowercase();
        let claim = match (function.as_str(), argument.trim()) {
            ("claim" | "encoded", name) if !name.is_empty() => name,
            ("name" | "subject", "") => "sub",
            (_, _) => return None,
        };
        Some(Self { claim: claim.to_owned(), is_encoded: function == "encoded" })
    }
}

/// Writes each byte other than a letter, a digit, `-` and `_` as `=XX`. That includes `=`, so no two values have the same
/// result. Unlike `%`, it is valid in the keys of buckets.
fn encoded(value: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    value
        .bytes()
        .map(|byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("={byte:02X}") })
        .collect()
}

/// Whether a value stays within one token of a subject. With `$`, it could name a role or the subjects of an API.
fn is_safe(value: &str) -> bool {
    let is_special = |it: char| matches!(it, '.' | '*' | '>' | '$') || it.is_whitespace() || it.is_control();
    !value.is_empty() && !value.contains(is_special)
}

/// Fills in the templates. `None` if a list becomes too large, or values would make a role.
fn fill<'a>(
    templates: &PermissionsConfig,
    mut values_of: impl FnMut(Template) -> Option<Vec<&'a str>>,
) -> Option<PermissionsConfig> {
    let mut filled = templates.clone();
    let directions = filled.publish.iter_mut().chain(&mut filled.subscribe);
    for list in directions.flat_map(|it| it.allow.iter_mut().chain([&mut it.deny])) {
        let mut subjects = 0;
        for template in std::mem::take(list) {
            for text in expand_pattern(&template.subject, |call| values_of(Template::parse(call)?))? {
                subjects += Role::parse(&text).ok().flatten().map_or(1, |role| role.subjects().len());
                if subjects > SUBJECTS_MAX || Role::is_meant(&text) != Role::is_meant(&template.subject) {
                    return None;
                }
                let mut words = text.split_ascii_whitespace().map(str::to_owned);
                list.push(SubjectRule { subject: words.next()?, queue: words.next() });
            }
        }
    }
    Some(filled)
}

/// A rule as compiled.
#[derive(Debug)]
pub(super) struct Rule {
    pub(super) config: OidcRule,
    template_claims: Vec<Template>,
    /// The permissions of all its clients, if it has no templates.
    shared: Arc<Permissions>,
}

impl Rule {
    pub(super) fn compile(config: &OidcRule, defaults: Option<&PermissionsConfig>) -> Result<Self, PermissionError> {
        let mut template_claims = Vec::new();
        let example = match &config.permissions {
            None => defaults.cloned().unwrap_or_default(),
            Some(templates) => fill(templates, |claim| {
                template_claims.push(claim);
                Some(vec!["x"])
            })
            .ok_or(PermissionError::InvalidTemplate)?,
        };
        template_claims.sort();
        template_claims.dedup();
        Ok(Self { config: config.clone(), template_claims, shared: Arc::new(Permissions::compile(&example)?) })
    }

    pub(super) fn matches(&self, claims: &TokenClaims) -> bool {
        self.config.claims.iter().all(|(name, wanted)| claims.values(name).iter().any(|value| wanted.contains(value)))
    }

    /// The values for its templates, or the first claim that cannot fill one.
    ///
    /// Nothing is left out: without its entries, a list of denied subjects would deny nothing, and one of allowed subjects
    /// would allow everything.
    pub(super) fn template_values(
        &self,
        claims: &TokenClaims,
    ) -> Result<BTreeMap<&Template, Vec<String>>, (RuleProblem, &str)> {
        let mut by_claim = BTreeMap::new();
        for template in &self.template_claims {
            let name = &template.claim;
            let mut values = claims.values(name);
            if template.is_encoded {
                values = values.iter().map(|value| encoded(value)).collect();
            }
            if values.is_empty() {
                return Err((RuleProblem::ClaimMissing, name));
            }
            if !values.iter().all(|value| is_safe(value)) {
                return Err((RuleProblem::ClaimUnsafe, name));
            }
            by_claim.insert(template, values);
        }
        Ok(by_claim)
    }

    pub(super) fn permissions(&self, claims: &TokenClaims) -> Result<Arc<Permissions>, RuleProblem> {
        let Some(templates) = self.config.permissions.as_ref().filter(|_| !self.template_claims.is_empty()) else {
            return Ok(Arc::clone(&self.shared));
        };
        let values = self.template_values(claims).map_err(|(problem, _)| problem)?;
        let filled = fill(templates, |claim| Some(values.get(&claim)?.iter().map(String::as_str).collect()));
        let compiled = filled.and_then(|filled| Permissions::compile(&filled).ok());
        compiled.map(Arc::new).ok_or(RuleProblem::PermissionsInvalid)
    }
}
