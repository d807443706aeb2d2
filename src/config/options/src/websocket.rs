//! `websocket`: the WebSocket listener.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::auth::{SIMPLE_AUTH, SimpleAuthOptions};
use crate::field::{Field, FieldKind};
use crate::listen::ListenOptions;
use crate::options::Options;
use crate::tls::{self, TlsOptions, TlsUse};

/// Names of cookies that stand for credentials.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CookieOptions {
    /// `jwt_cookie`.
    pub jwt: Option<String>,
    /// `user_cookie`.
    pub user: Option<String>,
    /// `pass_cookie`.
    pub password: Option<String>,
    /// `token_cookie`.
    pub token: Option<String>,
}

/// `websocket`. On when it has a port.
#[derive(Clone, Debug, PartialEq)]
pub struct WebsocketOptions {
    pub listen: ListenOptions,
    /// Address that clients are told.
    pub advertise: Option<String>,
    /// Plain connections; needed when there is no `tls`.
    pub no_tls: bool,
    pub tls: Option<TlsOptions>,
    /// The Origin header must name the own host.
    pub same_origin: bool,
    /// The Origin header must be one of these.
    pub allowed_origins: Vec<String>,
    /// How long the upgrade may take.
    pub handshake_timeout: Duration,
    /// Frames may be compressed.
    pub compression: bool,
    /// How clients authenticate when it differs from the client listener.
    pub auth: SimpleAuthOptions,
    /// Cookies that stand for credentials.
    pub cookies: CookieOptions,
    /// The user of clients that send no credentials.
    pub no_auth_user: Option<String>,
    /// Headers of the answer to the upgrade.
    pub headers: BTreeMap<String, String>,
    /// How often clients are pinged; `None` means as on the client listener.
    pub ping_interval: Option<Duration>,
}

impl Default for WebsocketOptions {
    fn default() -> Self {
        Self {
            listen: ListenOptions::default(),
            advertise: None,
            no_tls: false,
            tls: None,
            same_origin: false,
            allowed_origins: Vec::new(),
            handshake_timeout: Duration::from_secs(2),
            compression: false,
            auth: SimpleAuthOptions::default(),
            cookies: CookieOptions::default(),
            no_auth_user: None,
            headers: BTreeMap::new(),
            ping_interval: None,
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] =
    &[Field::new(&["websocket", "ws"], FieldKind::Map, "WebSocket listener (off).", |o, e, r| {
        r.block(&mut o.websocket, e, WEBSOCKET);
    })];

pub(crate) const WEBSOCKET: &[Field<WebsocketOptions>] = &[
    Field::new(&["listen"], FieldKind::Address, "Where clients connect: host:port.", |o, e, r| {
        o.listen.read_listen(e, r);
    }),
    Field::new(&["host", "net"], FieldKind::Text, "Host or address (0.0.0.0).", |o, e, r| o.listen.read_host(e, r)),
    Field::port(&["port"], "Port.", |o| &mut o.listen.port),
    Field::optional_text(&["advertise"], "host:port advertised to clients.", |o| &mut o.advertise),
    Field::boolean(&["no_tls"], "Disable TLS; required without a tls block (false).", |o| &mut o.no_tls),
    Field::new(&["tls"], FieldKind::Map, "TLS of the listener.", |o, e, r| o.tls = tls::read(e, r, TlsUse::Client)),
    Field::boolean(&["same_origin"], "Require the origin to match the server's host (false).", |o| &mut o.same_origin),
    Field::texts(
        &["allowed_origins", "allowed_origin", "allow_origins", "allow_origin", "origins", "origin"],
        "Allowed origins (any).",
        |o| &mut o.allowed_origins,
    ),
    Field::new(&["handshake_timeout"], FieldKind::Seconds, "Timeout of the upgrade (2s).", |o, e, r| {
        if let Some(timeout) = r.seconds(e).filter(|timeout| !timeout.is_zero()) {
            o.handshake_timeout = timeout;
        }
    }),
    Field::boolean(&["compression", "compress"], "Allow compressed frames (false).", |o| &mut o.compression),
    Field::new(
        &["authorization", "authentication"],
        FieldKind::Map,
        "Authentication of WebSocket clients: {user, password, token, timeout} (same as clients).",
        |o, e, r| {
            r.block(&mut o.auth, e, SIMPLE_AUTH);
        },
    ),
    Field::optional_text(&["jwt_cookie"], "Cookie with the user JWT.", |o| &mut o.cookies.jwt),
    Field::optional_text(&["user_cookie"], "Cookie with the user name.", |o| &mut o.cookies.user),
    Field::optional_text(&["pass_cookie"], "Cookie with the password.", |o| &mut o.cookies.password),
    Field::optional_text(&["token_cookie"], "Cookie with the token.", |o| &mut o.cookies.token),
    Field::optional_text(&["no_auth_user"], "User of clients without credentials.", |o| &mut o.no_auth_user),
    Field::text_map(&["headers"], "Additional headers of the upgrade response.", |o| &mut o.headers),
    Field::optional_duration(&["ping_interval"], "Ping interval (same as clients).", |o| &mut o.ping_interval),
];
