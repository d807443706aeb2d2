//! Flags that set claims, and changes of their JSON.

use std::time::Duration;

use account::unix_seconds;
use clock::Clock;
use cmd_base::argument;
use serde_json::{Value, json};

/// Claims of operators, accounts and users.
#[derive(Debug, clap::Args)]
pub(crate) struct Labels {
    /// When the JWT expires: a time, a duration from now, or never
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expiry: Option<i64>,
    /// Tags to add, such as team:sales
    #[arg(long, value_name = "TAGS", value_delimiter = ',')]
    tags: Vec<String>,
    /// Tags to remove
    #[arg(long, value_name = "TAGS", value_delimiter = ',')]
    no_tags: Vec<String>,
    /// Accepted for compatibility; no command asks for settings
    #[arg(long, hide = true)]
    defaults: bool,
}

impl Labels {
    pub(crate) fn apply(&self, claims: &mut Value) {
        set(claims, "exp", self.expiry);
        for (tag, is_added) in
            self.tags.iter().map(|tag| (tag, true)).chain(self.no_tags.iter().map(|tag| (tag, false)))
        {
            let tag = tag.trim().to_lowercase();
            let tags = &mut claims["nats"]["tags"];
            remove(tags, |old| *old == tag);
            if is_added && !tag.is_empty() {
                append(tags, json!(tag));
            }
        }
    }
}

/// The subjects of a user, of the users of a signing key, or of those without permissions.
#[derive(Debug, Default, PartialEq, clap::Args)]
pub(crate) struct Permissions {
    /// Subjects that may be published to, or roles such as $ROLE.read.ORDERS; a list replaces the earlier one, and '' clears it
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
    /// Allow this number of responses to each request, and otherwise only --pub-allow; 0 turns it off
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    responses: Option<i64>,
}

impl Permissions {
    pub(crate) fn apply(&self, rights: &mut Value) {
        set(rights, "pub/allow", list(&self.pub_allow));
        set(rights, "pub/deny", list(&self.pub_deny));
        set(rights, "sub/allow", list(&self.sub_allow));
        set(rights, "sub/deny", list(&self.sub_deny));
        set(rights, "resp", self.responses.map(|max| (max != 0).then(|| json!({ "max": max }))));
    }
}

/// The rights of a user, or of all users of a signing key.
#[derive(Debug, Default, PartialEq, clap::Args)]
pub(crate) struct Rights {
    #[command(flatten)]
    permissions: Permissions,
    /// Networks that the user may connect from, such as 10.0.0.0/8
    #[arg(long, value_name = "CIDRS", value_delimiter = ',')]
    networks: Vec<String>,
    /// Times of day at which the user may be connected, such as 08:00:00-18:00:00
    #[arg(long, value_name = "RANGES", value_delimiter = ',')]
    times: Vec<String>,
    /// Time zone of --times, such as Europe/Paris; by default that of the server
    #[arg(long, value_name = "ZONE")]
    locale: Option<String>,
    /// Allowed connection types
    #[arg(long, value_name = "TYPES", value_delimiter = ',', ignore_case = true,
          value_parser = ["standard", "websocket", "leafnode", "leafnode_ws", "mqtt", "mqtt_ws", "in_process", "any"])]
    connection: Vec<String>,
    /// Maximum number of subscriptions; -1 for no limit
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    subscriptions: Option<i64>,
    /// Maximum size of a message; -1 for no limit
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    payload: Option<i64>,
    /// Stored for compatibility; servers ignore this limit
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true, hide = true)]
    data: Option<i64>,
    /// Accept the JWT without the user's seed
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    bearer: Option<bool>,
}

impl Rights {
    pub(crate) fn apply(&self, rights: &mut Value) {
        self.permissions.apply(rights);
        set(rights, "src", list(&self.networks));
        let range = |text: &str| {
            let (start, end) = text.split_once('-').unwrap_or((text, ""));
            json!({ "start": start, "end": end })
        };
        set(rights, "times", list(&self.times).map(|times| Vec::from_iter(times.into_iter().map(range))));
        set(rights, "times_location", self.locale.as_deref());
        let types: Vec<_> = self.connection.iter().map(|name| name.to_uppercase()).collect();
        let has_any = types.iter().any(|name| name == "ANY");
        set(rights, "allowed_connection_types", list(&types).map(|types| if has_any { Vec::new() } else { types }));
        set(rights, "subs", self.subscriptions);
        set(rights, "payload", self.payload);
        set(rights, "data", self.data);
        set(rights, "bearer_token", self.bearer);
    }
}

/// Sets the field at a path such as `pub/allow`, if there is a value.
pub(crate) fn set(claims: &mut Value, path: &str, value: Option<impl Into<Value>>) {
    let Some(value) = value else { return };
    *path.split('/').fold(claims, field) = value.into();
}

/// A field of an object; both are created if they are missing.
pub(crate) fn field<'a>(parent: &'a mut Value, name: &str) -> &'a mut Value {
    if !parent.is_object() {
        *parent = json!({});
    }
    &mut parent[name]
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

pub(crate) fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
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

pub(crate) fn nanos(duration: Duration) -> i64 {
    i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX)
}

pub(crate) fn expiry(text: &str) -> Result<i64, String> {
    if matches!(text, "never" | "0") { Ok(0) } else { argument::future(text).map(|time| unix_seconds(time).max(1)) }
}

/// Reads a limit on a number; -1 means none.
pub(crate) fn count() -> clap::builder::RangedI64ValueParser<i64> {
    clap::value_parser!(i64).range(-1..)
}

pub(crate) fn size(text: &str) -> Result<i64, String> {
    if text == "-1" { Ok(-1) } else { argument::size(text).map(|bytes| i64::try_from(bytes).unwrap_or(i64::MAX)) }
}
