//! The ports for clients: what the options say about each.
//!
//! TLS, authentication and timeouts are set up for every port in [`ClientPort::ALL`].

use account::{AuthConfig, ConnectionType};
use options::{ListenOptions, Options, SimpleAuthOptions, TlsOptions};
use server_core::Connection;

/// A port on which clients connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClientPort {
    Standard,
    Websocket,
    Mqtt,
}

impl ClientPort {
    /// All of them, in the order of their numbers.
    pub(crate) const ALL: [Self; 3] = [Self::Standard, Self::Websocket, Self::Mqtt];

    /// Those that are on.
    pub(crate) fn enabled(options: &Options) -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|port| port.listen(options).port.is_some())
    }

    /// The port that has accepted a client, and whose TLS it has.
    pub(crate) fn of(connection: &Connection) -> Self {
        if connection.is_websocket() {
            Self::Websocket
        } else if connection.connection_type == ConnectionType::Mqtt {
            Self::Mqtt
        } else {
            Self::Standard
        }
    }

    pub(crate) fn listen(self, options: &Options) -> ListenOptions {
        match self {
            Self::Standard => ListenOptions { host: options.server.host.clone(), port: Some(options.server.port) },
            Self::Websocket => options.websocket.listen.clone(),
            Self::Mqtt => options.mqtt.listen.clone(),
        }
    }

    pub(crate) fn tls(self, options: &Options) -> Option<&TlsOptions> {
        match self {
            Self::Standard => options.tls.block.as_ref(),
            Self::Websocket => options.websocket.tls.as_ref(),
            Self::Mqtt => options.mqtt.tls.as_ref(),
        }
    }

    /// Its own `authorization` and `no_auth_user`.
    pub(crate) fn auth(self, options: &Options) -> Option<(&SimpleAuthOptions, &Option<String>)> {
        match self {
            Self::Standard => None,
            Self::Websocket => Some((&options.websocket.auth, &options.websocket.no_auth_user)),
            Self::Mqtt => Some((&options.mqtt.auth, &options.mqtt.no_auth_user)),
        }
    }

    /// The connections that log in as its block says, `verify_and_map` included.
    pub(crate) const fn connection_types(self) -> &'static [ConnectionType] {
        match self {
            Self::Standard => &[ConnectionType::Standard],
            Self::Websocket => &[ConnectionType::Websocket],
            Self::Mqtt => &[ConnectionType::Mqtt, ConnectionType::MqttWs],
        }
    }

    /// Who may log in, if the port has a user, a token or a `no_auth_user`. These replace all three of the server.
    pub(crate) fn own_users(self, options: &Options) -> Option<AuthConfig> {
        let (auth, no_auth_user) = self.auth(options)?;
        let is_set =
            auth.token.is_some() || [&auth.user, no_auth_user].into_iter().flatten().any(|text| !text.is_empty());
        is_set.then(|| AuthConfig {
            single_user: auth.user.clone().map(|user| (user, auth.password.clone().unwrap_or_default())),
            token: auth.token.clone(),
            no_auth_user: no_auth_user.clone().filter(|user| !user.is_empty()),
            ..options.auth.config.clone()
        })
    }
}
