//! `leafnodes`: servers that connect as leaves, and hubs to connect to.

use std::fmt;
use std::time::Duration;

use account::{AccountName, Passwords};
use conf::{ConfEntry, Map, Position};

use crate::auth::read_timeout;
use crate::compression::{self, Compression};
use crate::field::{Field, FieldKind};
use crate::leaf_remote::{RemoteLeafOptions, read_remotes};
use crate::limits::{WriteTimeoutPolicy, write_timeout_to};
use crate::listen::ListenOptions;
use crate::nkey;
use crate::options::Options;
use crate::passwords::PASSWORD_FILE;
use crate::reader::Reader;
use crate::tls::{self, TlsOptions, TlsUse};
use crate::user_limits;

/// A user that leafnodes connect as.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct LeafUser {
    pub user: String,
    /// Password, plain or bcrypt.
    pub password: Option<Passwords>,
    /// Account that the leafnode is bound to; `None` is the global one.
    pub account: Option<AccountName>,
    /// The leafnode must come through a trusted proxy.
    pub proxy_required: bool,
    pub limits: account::UserLimits,
}

/// Secrets never show.
impl fmt::Debug for LeafUser {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("LeafUser").field("user", &self.user).field("account", &self.account).finish_non_exhaustive()
    }
}

/// How leafnodes authenticate when it differs from clients.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct LeafAuthOptions {
    pub user: Option<String>,
    pub password: Option<Passwords>,
    /// Public nkey of the only user.
    pub nkey: Option<String>,
    /// What logs and reports show in place of that nkey.
    pub name: Option<String>,
    /// How long a leafnode may take to authenticate.
    pub timeout: Option<Duration>,
    /// Account that leafnodes are bound to; `None` is the global one.
    pub account: Option<AccountName>,
    /// Several users.
    pub users: Vec<LeafUser>,
    /// Leafnodes must come through a trusted proxy.
    pub proxy_required: bool,
}

/// Secrets never show.
impl fmt::Debug for LeafAuthOptions {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("LeafAuthOptions")
            .field("user", &self.user)
            .field("nkey", &self.nkey)
            .field("name", &self.name)
            .field("account", &self.account)
            .field("users", &self.users)
            .finish_non_exhaustive()
    }
}

/// `leafnodes`. The listener is on when it has a port.
#[derive(Clone, Debug, PartialEq)]
pub struct LeafnodesOptions {
    pub listen: ListenOptions,
    /// How they authenticate.
    pub auth: LeafAuthOptions,
    /// Hubs to connect to.
    pub remotes: Vec<RemoteLeafOptions>,
    pub reconnect_interval: Duration,
    /// How long connecting may take.
    pub dial_timeout: Duration,
    pub tls: Option<TlsOptions>,
    /// Address that leafnodes are told.
    pub advertise: Option<String>,
    /// Leafnodes are not told about other servers.
    pub no_advertise: bool,
    /// Oldest server version that may connect.
    pub min_version: Option<String>,
    pub compression: Compression,
    /// Leafnodes do not see each other's interest.
    pub isolates_interest: bool,
    /// How long a write may block; `None` means as for clients.
    pub write_deadline: Option<Duration>,
    /// What a blocked write leads to.
    pub write_timeout: WriteTimeoutPolicy,
}

impl Default for LeafnodesOptions {
    fn default() -> Self {
        Self {
            listen: ListenOptions::default(),
            auth: LeafAuthOptions::default(),
            remotes: Vec::new(),
            reconnect_interval: Duration::from_secs(1),
            dial_timeout: Duration::from_secs(1),
            tls: None,
            advertise: None,
            no_advertise: false,
            min_version: None,
            compression: Compression::auto(),
            isolates_interest: false,
            write_deadline: None,
            write_timeout: WriteTimeoutPolicy::Default,
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] = &[Field::new(
    &["leafnodes", "leaf"],
    FieldKind::Map,
    "Leafnode connections, accepted and outgoing (off).",
    |o, e, r| {
        r.block(&mut o.leafnodes, e, LEAFNODES);
    },
)];

pub(crate) const LEAFNODES: &[Field<LeafnodesOptions>] = &[
    Field::new(&["listen"], FieldKind::Address, "Leafnode listener: host:port.", |o, e, r| {
        o.listen.read_listen(e, r);
    }),
    Field::new(&["host", "net"], FieldKind::Text, "Host or address for leafnodes (0.0.0.0).", |o, e, r| {
        o.listen.read_host(e, r);
    }),
    Field::port(&["port"], "Port for leafnodes.", |o| &mut o.listen.port),
    Field::new(
        &["authorization"],
        FieldKind::Map,
        "Authentication of leafnodes (same as clients).",
        read_authorization,
    ),
    Field::new(&["remotes"], FieldKind::Maps, "Hubs to connect to.", |o, e, r| o.remotes = read_remotes(e, r)),
    Field::duration(&["reconnect", "reconnect_delay", "reconnect_interval"], "Reconnect delay (1s).", |o| {
        &mut o.reconnect_interval
    }),
    Field::duration(&["dial_timeout"], "Connect timeout (1s).", |o| &mut o.dial_timeout),
    Field::new(&["tls"], FieldKind::Map, "TLS of the listener.", |o, e, r| o.tls = tls::read(e, r, TlsUse::Client)),
    Field::optional_text(&["advertise", "leafnode_advertise"], "host:port advertised to leafnodes.", |o| {
        &mut o.advertise
    }),
    Field::boolean(&["no_advertise"], "Do not advertise other servers to leafnodes (false).", |o| &mut o.no_advertise),
    Field::from_text(
        &["min_version", "minimum_version"],
        "Minimum server version of leafnodes, at least 2.8.0.",
        |o, version, e, r| {
            if !version.is_empty() {
                if let Err(reason) = check_min_version(&version) {
                    r.bad_value(e, reason);
                }
                o.min_version = Some(version);
            }
        },
    ),
    Field::new(&["compression"], FieldKind::Switch, "Compression of the listener (s2_auto).", |o, e, r| {
        if let Some(compression) = compression::read(e, r, Compression::auto()) {
            o.compression = compression;
        }
    }),
    Field::boolean(
        &["isolate_leafnode_interest", "isolate"],
        "Do not send interest or messages of one leafnode to others (false).",
        |o| &mut o.isolates_interest,
    ),
    Field::optional_duration(&["write_deadline"], "Write timeout (10s).", |o| &mut o.write_deadline),
    Field::new(&["write_timeout"], FieldKind::Text, "default, close or retry (retry).", |o, e, r| {
        write_timeout_to(e, r, &mut o.write_timeout);
    }),
];

pub(crate) const AUTH: &[Field<LeafAuthOptions>] = &[
    Field::optional_text(&["user", "username"], "User name required from clients.", |o| &mut o.user),
    Field::secret(&["password", "pass"], "Password required from clients.", |o| &mut o.password),
    Field::secret_file(&["password_file"], PASSWORD_FILE, |o| &mut o.password),
    Field::from_text(&["nkey"], "Public nkey required from leafnodes.", |o, nkey, e, r| {
        if !nkey::is_public_user(&nkey) {
            r.bad_value(e, "Not a valid public nkey for leafnode authorization");
        }
        o.nkey = Some(nkey);
    }),
    Field::user_name(|o| &mut o.name),
    Field::new(&["timeout"], FieldKind::Seconds, "Authentication timeout.", |o, e, r| {
        o.timeout = read_timeout(e, r);
    }),
    Field::from_text(&["account"], "Account of leafnodes ($G).", |o, name, _, _| {
        o.account = (!name.is_empty()).then(|| AccountName::new(&name))
    }),
    Field::new(&["users"], FieldKind::Maps, "Several users: [{user, password, account}].", |o, e, r| {
        let mut users = Vec::new();
        r.each_map(e, |r, map, position| users.push(read_user(map, position, r)));
        o.users = users;
    }),
    Field::boolean(&["proxy_required"], "Require a trusted proxy (false).", |o| &mut o.proxy_required),
];

pub(crate) const USER: &[Field<LeafUser>] = &[
    Field::new(&["user", "username"], FieldKind::Text, "The user's name.", |u, e, r| {
        u.user = r.text(e).unwrap_or_default();
    }),
    Field::secret(&["password", "pass"], "The password, plain or bcrypt.", |u| &mut u.password),
    Field::secret_file(&["password_file"], PASSWORD_FILE, |u| &mut u.password),
    Field::from_text(&["account"], "Account of the leafnode ($G).", |u, name, _, _| {
        u.account = (!name.is_empty()).then(|| AccountName::new(&name))
    }),
    Field::boolean(&["proxy_required"], "Require a trusted proxy (false).", |u| &mut u.proxy_required),
    Field::<LeafUser>::new(&["limits"], FieldKind::Map, user_limits::ABOUT, |u, e, r| {
        u.limits = user_limits::read(e, r)
    })
    .own(),
];

fn read_user(map: &Map, _position: &Position, reader: &mut Reader<'_>) -> LeafUser {
    let mut user = LeafUser::default();
    reader.map(&mut user, map, &[USER]);
    user
}

fn read_authorization(options: &mut LeafnodesOptions, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let mut auth = LeafAuthOptions::default();
    reader.block(&mut auth, entry, AUTH);
    let position = &entry.key_position;
    if auth.name.is_some() && (auth.nkey.is_none() || auth.user.is_some()) {
        reader.contradiction(position, "only an nkey user takes a name; remove it");
    }
    if !auth.users.is_empty() {
        if auth.user.is_some() {
            reader.contradiction(position, "can not have a single user/pass and a users array");
        }
        if auth.nkey.is_some() {
            reader.contradiction(position, "can not have a single nkey and a users array");
        }
        for (at, user) in auth.users.iter().enumerate() {
            let earlier = auth.users.get(..at).unwrap_or_default();
            if earlier.iter().any(|other| other.user == user.user) {
                reader.duplicate(position, "user", &user.user);
            }
        }
    }
    options.auth = auth;
}

/// Version 2.8.0 is the first one that tells its version.
fn check_min_version(version: &str) -> Result<(), String> {
    let bad = || "invalid leafnode's minimum version: write it as 2.10.0".to_owned();
    let numbers = version.split(['-', '+']).next().unwrap_or_default();
    let mut parts = [0_u64; 3];
    let given: Vec<&str> = numbers.split('.').collect();
    if given.len() != parts.len() {
        return Err(bad());
    }
    for (slot, part) in parts.iter_mut().zip(given) {
        let is_plain = part.bytes().all(|byte| byte.is_ascii_digit()) && (part == "0" || !part.starts_with('0'));
        *slot = part.parse().ok().filter(|_| is_plain).ok_or_else(bad)?;
    }
    if parts < [2, 8, 0] {
        return Err("the minimum version should be at least 2.8.0".to_owned());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::check_min_version;

    #[test]
    fn old_and_malformed_versions_are_refused() {
        for good in ["2.8.0", "2.10.3", "3.0.0-beta.1"] {
            assert!(check_min_version(good).is_ok(), "{good}");
        }
        for bad in ["2.7.9", "2.8", "x", "", "2.08.0", "2.8.0.1"] {
            assert!(check_min_version(bad).is_err(), "{bad}");
        }
    }
}
