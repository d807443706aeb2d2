//! `authorization { oidc }`: the issuers whose tokens are accepted, and their rules.

use account::{AccountName, KeySet, KeySource, OidcConfig, OidcRule, is_protected_url};
use conf::{ConfEntry, Position, Value, ValueKind};

use crate::field::{Field, FieldKind};
use crate::options::Options;
use crate::reader::Reader;
use crate::{auth, permissions, tls, user_limits};

const URL_RULE: &str = "must start with https://, or with http:// for localhost";

/// What only the `authorization` of clients has.
pub(crate) const FIELDS: &[Field<auth::AuthDraft>] = &[Field::<auth::AuthDraft>::new(
    &["oidc"],
    FieldKind::Maps,
    "Issuers whose tokens clients may log in with; not in nats-server (none).",
    |d, e, r| d.oidc = read(e, r),
)
.own()];

pub(crate) const ISSUER: &[Field<OidcConfig>] = &[
    Field::text(&["issuer"], "The iss of its tokens, exactly; required.", |c| &mut c.issuer),
    Field::texts(&["audience"], "The aud of a token must have one of these; required.", |c| &mut c.audiences),
    Field::from_text(
        &["audience_claim"],
        "The claim with the audience; client_id for Amazon Cognito (aud).",
        |c, name, e, r| {
            if name.is_empty() {
                r.bad_value(e, "name a claim, such as client_id");
            }
            c.audience_claim = Some(name);
        },
    ),
    Field::from_text(&["jwks_url"], "URL of its keys (that in its discovery document).", |c, url, e, r| {
        if !is_protected_url(&url) {
            r.contradiction(&e.value.position, format!("jwks_url {URL_RULE}"));
        }
        set_keys(c, KeySource::Url(url), e, r);
    }),
    Field::from_text(&["jwks_file"], "File with its keys, instead of a URL.", |c, path, e, r| {
        let mut is_empty = false;
        r.check_file(e, &path, |bytes| {
            is_empty = KeySet::decode(bytes).map_err(|error| error.to_string())?.is_empty();
            Ok(())
        });
        if is_empty {
            let text = format!("no client can log in with {path:?}: {}; check use, key_ops and alg", KeySet::NO_KEY);
            r.warn(Some(e.value.position.clone()), text, false);
        }
        set_keys(c, KeySource::File(path), e, r);
    }),
    Field::new(
        &["ca_file"],
        FieldKind::Text,
        "PEM file with the authorities of its URLs (those of the system).",
        |c, e, r| {
            r.text_to(e, &mut c.ca_file);
            if let Some(path) = &c.ca_file {
                r.check_file(e, path, tls::looks_like_certificate);
            }
        },
    ),
    Field::new(&["rules"], FieldKind::Maps, "The first rule that matches a token decides; required.", |c, e, r| {
        r.each_map(e, |r, map, position| {
            let mut rule = OidcRule::default();
            r.map(&mut rule, map, &[RULE]);
            if let Some(at) = c.rules.iter().position(|earlier| earlier.covers(&rule)) {
                let text = format!(
                    "OIDC rule {} is never reached, because rule {} matches all its tokens; put the narrower rule first",
                    c.rules.len() + 1,
                    at + 1
                );
                r.warn(Some(position.clone()), text, false);
            }
            c.rules.push(rule);
        });
    }),
];

pub(crate) const RULE: &[Field<OidcRule>] = &[
    Field::new(
        &["claims"],
        FieldKind::Map,
        "Claims that a token must have, each with a value or an array of alternatives (any token).",
        read_claims,
    ),
    Field::from_text(&["account"], "Account of its clients ($G).", |rule, account, _, _| {
        rule.account = AccountName::new(&account);
    }),
    Field::new(
        &["permissions"],
        FieldKind::Map,
        "Permissions of its clients, which may have templates such as {{claim(team)}} (those of the account).",
        |rule, e, r| {
            r.takes_templates = true;
            rule.permissions = permissions::read(e, r);
            r.takes_templates = false;
        },
    ),
    Field::new(
        &["limits"],
        FieldKind::Map,
        "Rates and connections of each subject on each server (none).",
        |rule, e, r| {
            rule.limits = user_limits::read(e, r);
        },
    ),
    Field::new(&["allowed_connection_types"], FieldKind::Texts, "As for a user (all).", |rule, e, r| {
        auth::read_connection_types(&mut rule.allowed_connection_types, e, r);
    }),
];

fn read(entry: &ConfEntry, reader: &mut Reader<'_>) -> Vec<OidcConfig> {
    let mut issuers: Vec<OidcConfig> = Vec::new();
    reader.each_map(entry, |reader, map, position| {
        let mut config = OidcConfig::default();
        reader.map(&mut config, map, &[ISSUER]);
        check_issuer(&config, position, reader);
        if issuers.iter().any(|other| other.issuer == config.issuer) {
            reader.duplicate(position, "OIDC issuer", &config.issuer);
        }
        issuers.push(config);
    });
    // Clients would need no login at all.
    if entry.value.kind.as_array().is_some_and(|values| values.is_empty()) {
        reader.contradiction(&entry.key_position, "oidc needs at least one issuer");
    }
    issuers
}

fn check_issuer(config: &OidcConfig, position: &Position, reader: &mut Reader<'_>) {
    if config.issuer.is_empty() {
        reader.contradiction(position, "an element of oidc needs an issuer");
    } else if config.keys == KeySource::Discovery && !is_protected_url(&config.issuer) {
        reader.contradiction(position, format!("an OIDC issuer without jwks_url or jwks_file {URL_RULE}"));
    }
    if config.audiences.is_empty() || config.audiences.iter().any(String::is_empty) {
        let text = "an OIDC issuer needs an audience; without one, its tokens for all other services would be accepted";
        reader.contradiction(position, text);
    }
    if config.rules.is_empty() {
        reader.contradiction(
            position,
            "an OIDC issuer needs rules, such as [{ claims { groups: staff }, account: APP }]",
        );
    }
}

fn set_keys(config: &mut OidcConfig, keys: KeySource, entry: &ConfEntry, reader: &mut Reader<'_>) {
    if std::mem::replace(&mut config.keys, keys) != KeySource::Discovery {
        reader.contradiction(&entry.key_position, "an OIDC issuer takes jwks_url or jwks_file, not both");
    }
}

fn read_claims(rule: &mut OidcRule, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let Some(map) = entry.value.kind.as_map() else { return reader.wrong_type(entry, FieldKind::Map) };
    reader.warn_of_duplicates(map);
    let text = |value: &Value| match &value.kind {
        ValueKind::Text(text) => Some(text.clone()),
        ValueKind::Integer { source, .. } => Some(source.to_string()),
        ValueKind::Bool(flag) => Some(flag.to_string()),
        ValueKind::Float(_) | ValueKind::Time(_) | ValueKind::Array(_) | ValueKind::Map(_) => None,
    };
    for claim in map.entries() {
        let values = claim.value.kind.as_array().unwrap_or(std::slice::from_ref(&claim.value));
        match values.iter().map(text).collect::<Option<Vec<_>>>().filter(|texts| !texts.is_empty()) {
            Some(texts) => {
                if let Some(text) = texts.iter().find(|text| text.contains('*')) {
                    let text = format!("the * in {text:?} is not a pattern: the claim {:?} must have exactly this text", claim.key);
                    reader.warn(Some(claim.value.position.clone()), text, false);
                }
                rule.claims.insert(claim.key.clone(), texts);
            }
            None => reader.bad_value(
                claim,
                "a claim takes text, an integer, true or false, or an array of them; name a nested claim as \"outer.inner\"",
            ),
        }
    }
}

/// Checks that the accounts of the rules exist, when all of a file has been read.
pub(crate) fn check_accounts(options: &Options, reader: &mut Reader<'_>) {
    let system = options.accounts.effective_system_account();
    for (issuer, config) in options.auth.config.oidc.iter().enumerate() {
        for (at, OidcRule { account, .. }) in config.rules.iter().enumerate() {
            let is_built_in = account.as_str() == AccountName::GLOBAL || system.as_ref() == Some(account);
            if !is_built_in && options.accounts.get(account).is_none() {
                let position = reader.origins.get(&format!("authorization.oidc.{issuer}.rules.{at}.account")).cloned();
                let text = format!("the account {:?} of this OIDC rule is not in accounts", account.as_str());
                reader.problem(position, crate::error::ProblemKind::Contradiction(text), None);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{ConfigInputs, load_text, validate};

    /// The errors of an issuer with these settings.
    fn errors(settings: &str, others: &str) -> String {
        let inputs = ConfigInputs { read_file: &|_| Ok(b"{}".to_vec()), environment: &|_| None };
        let text = format!(
            "authorization {{ oidc: [{{ issuer: \"https://a\", audience: a, rules: [{{}}]\n{settings} }}] }}\n{others}"
        );
        let loaded = load_text("a.conf", text.as_bytes(), inputs);
        loaded.and_then(|it| validate(&it.options, &it.origins)).err().map(|it| it.to_string()).unwrap_or_default()
    }

    #[test]
    fn mistakes_that_would_admit_too_many_are_errors() {
        for (settings, error) in [
            ("audience: []", "needs an audience"),
            ("issuer: \"http://a\"", "must start with https://"),
            ("jwks_url: \"http://a\"", "must start with https://"),
            ("jwks_url: \"https://a\", jwks_file: a", "not both"),
            ("jwks_file: a", "not a JSON Web Key Set"),
            ("rules: []", "needs rules"),
            ("}, { issuer: \"https://a\"", "OIDC issuer \"https://a\""),
            ("rules: [{ claim { a: b } }]", "did you mean \"claims\""),
            ("rules: [{ claims { a { b: c } } }]", "outer.inner"),
            ("rules: [{ claims { a: [] } }]", "a claim takes"),
            ("rules: [{ account: B }]", "a.conf:2:11: the account \"B\""),
            ("rules: [{ permissions { publish: \"{{tag(a)}}\" } }]", "invalid template"),
            ("rules: [{ permissions { publish: \"{{claim(a)\" } }]", "invalid template"),
            ("rules: [{ permissions { publish: \"a..{{claim(a)}}\" } }]", "\"a..{{claim(a)}}\" is not a valid"),
            ("rules: [{ permissions { subscribe: \"$ROLE.read.{{claim(a)}}\" } }]", "invalid role"),
        ] {
            assert!(errors(settings, "").contains(error), "{settings}: {}", errors(settings, ""));
        }
        let operator = "trusted: OCFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYOCS";
        assert!(errors("", operator).contains("operators do not allow OIDC"));
        let valid = "rules: [{ account: B, permissions { publish: \"$ROLE.kv-read.{{ claim(a.b) }}\" } }]";
        assert_eq!(errors(valid, "accounts { B {} }"), "");
    }

    #[test]
    fn settings_that_admit_no_client_are_warnings() {
        let warnings = |settings: &str| {
            let inputs = ConfigInputs { read_file: &|_| Ok(br#"{"keys": [{}]}"#.to_vec()), environment: &|_| None };
            let text = format!("authorization {{ oidc: [{{ issuer: \"https://a\", audience: a, {settings} }}] }}");
            let loaded = load_text("a.conf", text.as_bytes(), inputs).unwrap();
            loaded.warnings.iter().map(ToString::to_string).collect::<String>()
        };
        for (settings, warning) in [
            ("jwks_file: a, rules: [{}]", "no client can log in"),
            ("rules: [{}, { claims { a: b } }]", "rule 2 is never reached"),
            ("rules: [{ claims { a: [b, c] } }, { claims { a: b, d: e } }]", "rule 2 is never reached"),
            ("rules: [{ claims { sub: \"repo:acme/*\" } }]", "is not a pattern"),
        ] {
            assert!(warnings(settings).contains(warning), "{settings}: {}", warnings(settings));
        }
        assert_eq!(
            warnings("rules: [{ claims { a: b, d: e } }, { claims { a: b } }, { claims { a: [b, c] } }, {}]"),
            ""
        );
    }
}
