//! [`Location`]: the JetStream that has the streams of an account.

use account::{AccountName, Mapped};

use crate::names::SESSIONS;
use crate::service::Server;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Location {
    /// `$JS.API.`, or the same in a domain.
    pub(crate) api_prefix: String,
    /// The subject of a session record, without the hash.
    pub(crate) record_prefix: String,
    /// Empty for none.
    pub(crate) domain: String,
    /// Whether the streams are in another domain, so behind a leafnode connection.
    pub(crate) is_remote: bool,
}

impl Location {
    pub(crate) fn of(server: &Server, account: &AccountName) -> Self {
        let options = server.options();
        let mapped = mapped_domain(server, account);
        let own = options.jetstream.domain.as_deref();
        let of_account = options.accounts.default_js_domains.get(account).map(String::as_str);
        let chosen = of_account
            .filter(|domain| !domain.is_empty())
            .or(options.mqtt.jetstream_domain.as_deref())
            .or(mapped.as_deref());
        let named = chosen.or(of_account);
        let domain = named.or(own).unwrap_or_default();
        Self {
            api_prefix: format!("$JS.{}API.", token(chosen.unwrap_or_default())),
            record_prefix: format!("{SESSIONS}{}", token(domain)),
            domain: domain.to_owned(),
            is_remote: !options.jetstream.is_enabled || (named.is_some() && named != own),
        }
    }
}

fn token(domain: &str) -> String {
    if domain.is_empty() { String::new() } else { format!("{domain}.") }
}

/// The domain to which the mappings of an account send the JetStream API.
///
/// On a server with JetStream, they must send the session records there too. Otherwise, sessions may be stored here already.
///
/// Observed: nats-server 2.15.1 maps the requests of sessions, and needs both mappings for that.
fn mapped_domain(server: &Server, account: &AccountName) -> Option<String> {
    const REQUEST: &str = ".API.STREAM.INFO._";
    let options = server.options();
    let view = server.published.view();
    let mappings = view.accounts.get(account)?.view.mappings();
    let map = |subject: String| match mappings.map(subject.as_bytes(), view.cluster(), 0) {
        Mapped::To(subject) => String::from_utf8(subject).ok(),
        Mapped::Unchanged | Mapped::Dropped => None,
    };
    let record = |domain: &str| format!("{SESSIONS}{}_", token(domain));
    let request = map(format!("$JS{REQUEST}"))?;
    let domain = request.strip_prefix("$JS.")?.strip_suffix(REQUEST)?;
    let maps_records = map(record(options.jetstream.domain.as_deref().unwrap_or_default())) == Some(record(domain));
    (maps_records || !options.jetstream.is_enabled).then(|| domain.to_owned())
}
