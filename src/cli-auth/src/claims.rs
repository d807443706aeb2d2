//! Flags that set claims, and how claims are printed.

use account::unix_seconds;
use cli_base::argument;
use cli_base::change_report::ChangeReport;
use cli_base::invocation::Invocation;
use cli_base::output::{Block, Table, View, to_yaml};
use clock::{Clock, Timestamp};
use serde::Serialize;
use serde_json::{Value, json};

use crate::Result;
use crate::store::Entity;

/// Claims of both accounts and users.
#[derive(Debug, clap::Args)]
pub(crate) struct Labels {
    /// When the JWT expires: a time, a duration from now, or never
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expiry: Option<i64>,
    /// Tags, such as team:sales
    #[arg(long, value_name = "TAGS", value_delimiter = ',')]
    tags: Vec<String>,
}

impl Labels {
    pub(crate) fn apply(&self, claims: &mut Value) {
        set(claims, "exp", self.expiry);
        let tags: Vec<_> = self.tags.iter().map(|tag| tag.to_lowercase()).collect();
        set(claims, "nats/tags", list(&tags));
    }
}

/// The rights of a user, or of all users of a signing key.
#[derive(Debug, Default, PartialEq, clap::Args)]
pub(crate) struct Rights {
    /// Subjects that may be published to; a list replaces the earlier one, and '' clears it
    #[arg(long, value_name = "SUBJECTS", value_delimiter = ',')]
    pub_allow: Vec<String>,
    /// Subjects that must not be published to
    #[arg(long, value_name = "SUBJECTS", value_delimiter = ',')]
    pub_deny: Vec<String>,
    /// Subjects that may be subscribed to
    #[arg(long, value_name = "SUBJECTS", value_delimiter = ',')]
    sub_allow: Vec<String>,
    /// Subjects that must not be subscribed to
    #[arg(long, value_name = "SUBJECTS", value_delimiter = ',')]
    sub_deny: Vec<String>,
    /// Networks that the user may connect from, such as 10.0.0.0/8
    #[arg(long, value_name = "CIDRS", value_delimiter = ',')]
    networks: Vec<String>,
    /// Maximum number of subscriptions; -1 for no limit
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    subscriptions: Option<i64>,
    /// Maximum size of a message; -1 for no limit
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    payload: Option<i64>,
    /// Accept the JWT without the user's seed
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    bearer: Option<bool>,
}

impl Rights {
    pub(crate) fn apply(&self, rights: &mut Value) {
        set(rights, "pub/allow", list(&self.pub_allow));
        set(rights, "pub/deny", list(&self.pub_deny));
        set(rights, "sub/allow", list(&self.sub_allow));
        set(rights, "sub/deny", list(&self.sub_deny));
        set(rights, "src", list(&self.networks));
        set(rights, "subs", self.subscriptions);
        set(rights, "payload", self.payload);
        set(rights, "bearer_token", self.bearer);
    }
}

/// Sets the field at a path such as `pub/allow`, if there is a value.
pub(crate) fn set(claims: &mut Value, path: &str, value: Option<impl Into<Value>>) {
    let Some(value) = value else { return };
    *path.split('/').fold(claims, |parent, name| {
        if !parent.is_object() {
            *parent = json!({});
        }
        &mut parent[name]
    }) = value.into();
}

/// The values of a flag; `None` if it was not given.
pub(crate) fn list(values: &[String]) -> Option<Vec<&str>> {
    (!values.is_empty()).then(|| values.iter().map(|value| value.trim()).filter(|value| !value.is_empty()).collect())
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn append(list: &mut Value, item: Value) {
    *list = items(list).iter().cloned().chain([item]).collect();
}

/// Removes items from a list; `None` if there are no such items.
pub(crate) fn remove(list: &mut Value, is_removed: impl Fn(&Value) -> bool) -> Option<Value> {
    list.as_array_mut()?.extract_if(.., |item| is_removed(item)).last()
}

pub(crate) fn now() -> i64 {
    unix_seconds(Clock::real().wall())
}

pub(crate) fn expiry(text: &str) -> std::result::Result<i64, String> {
    if matches!(text, "never" | "0") { Ok(0) } else { argument::future(text).map(|time| unix_seconds(time).max(1)) }
}

pub(crate) fn size(text: &str) -> std::result::Result<i64, String> {
    if text == "-1" { Ok(-1) } else { argument::size(text).map(|bytes| i64::try_from(bytes).unwrap_or(i64::MAX)) }
}

/// A line in a list of JWTs.
#[derive(Serialize)]
pub(crate) struct Row {
    pub(crate) name: String,
    key: String,
    expires: Option<String>,
    pub(crate) status: String,
}

impl Row {
    pub(crate) fn new(entity: &Entity, problem: Option<String>) -> Self {
        let expires = entity.claims["exp"].as_i64().filter(|seconds| *seconds > 0);
        let by_time = if expires.is_some_and(|expires| expires <= now()) {
            "expired"
        } else if entity.claims["nbf"].as_i64() > Some(now()) {
            "not valid yet"
        } else {
            "valid"
        };
        Self {
            name: entity.name().to_owned(),
            key: entity.key().to_owned(),
            expires: expires.map(|seconds| Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000)).to_string()),
            status: problem.unwrap_or_else(|| by_time.to_owned()),
        }
    }
}

pub(crate) fn show_rows(invocation: &mut Invocation, title: &str, rows: &[Row]) -> Result {
    Ok(invocation.output.show_list(rows, |rows| {
        let mut table = Table::titled(title).text("Name").text("Key").text("Expires").text("Status");
        for row in rows {
            table
                .push([&row.name, &row.key, row.expires.as_deref().unwrap_or("never"), &row.status].map(str::to_owned));
        }
        vec![Block::Table(table)]
    })?)
}

#[derive(Serialize)]
struct Shown<'a>(&'a Value);

impl View for Shown<'_> {
    fn view(&self) -> Vec<Block> {
        vec![Block::Text(to_yaml(self.0))]
    }
}

pub(crate) fn show_claims(invocation: &mut Invocation, entity: &Entity) -> Result {
    Ok(invocation.output.show(&Shown(&entity.claims))?)
}

pub(crate) fn show_change(
    invocation: &mut Invocation,
    action: &'static str,
    entity: &Entity,
    sentence: String,
) -> Result {
    let report = ChangeReport::new(action, false, sentence).of_ours();
    Ok(invocation.output.show(&report.with("name", entity.name()).with("key", entity.key()))?)
}
