//! From the fields of a context to the login that a server receives.

use nkeys::KeyPair;

use crate::address::UrlLogin;
use crate::context::Context;
use crate::error::{Error, LoginKind};
use crate::secret::{Lookup, Secret};

/// The login of a connection, with all its secrets. Those in files are read again for each login.
pub(crate) struct Login {
    identity: Identity,
    /// Sent besides the identity; empty without one.
    token: Secret,
}

/// The fields of `CONNECT` that say who logs in.
#[derive(Default)]
pub(crate) struct Auth {
    pub(crate) username: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) token: Option<String>,
    pub(crate) nkey: Option<String>,
    pub(crate) jwt: Option<String>,
    pub(crate) signature: Option<Vec<u8>>,
}

enum Identity {
    /// What the address of the server says, if anything.
    Address,
    User {
        name: String,
        password: Secret,
    },
    Creds(Secret),
    Nkey(Secret),
    /// The seed may be empty: the server requires no signature of bearers.
    Jwt {
        jwt: Secret,
        seed: Secret,
    },
}

impl Login {
    /// Takes the first login that the context names: user, creds, nkey, JWT. Without one, addresses bring their own.
    ///
    /// # Errors
    /// [`Error::Secret`], [`Error::File`].
    pub(crate) async fn of(context: &Context, lookup: &(dyn Lookup + Sync)) -> Result<Self, Error> {
        let login = &context.login;
        let identity = if !login.user.is_empty() {
            let password = Secret::of_literal("password", &login.password, lookup).await?;
            Identity::User { name: login.user.clone(), password }
        } else if !login.creds.is_empty() {
            Identity::Creds(Secret::of_file("creds", &login.creds, lookup).await?)
        } else if !login.nkey.is_empty() {
            Identity::Nkey(Secret::of_file("nkey", &login.nkey, lookup).await?)
        } else if !context.user_jwt.is_empty() {
            let jwt = Secret::of_literal("user_jwt", &context.user_jwt, lookup).await?;
            Identity::Jwt { jwt, seed: Secret::of_literal("user_seed", &context.user_seed, lookup).await? }
        } else {
            Identity::Address
        };
        let made = Self { identity, token: Secret::of_literal("token", &login.token, lookup).await? };
        // Secrets that cannot be used are reported before any server is dialled.
        made.auth(&[], None)?;
        Ok(made)
    }

    /// What kind of credentials a server receives whose address brings this login.
    pub(crate) fn kind(&self, of_address: Option<&UrlLogin>) -> LoginKind {
        let token = self.token.current();
        match (&self.identity, of_address) {
            (Identity::User { .. }, _) | (Identity::Address, Some((_, Some(_)))) => LoginKind::Password,
            (Identity::Nkey(_), _) => LoginKind::Nkey,
            (Identity::Creds(_) | Identity::Jwt { .. }, _) => LoginKind::Jwt,
            (Identity::Address, Some((_, None))) => LoginKind::Token,
            (Identity::Address, None) if token.is_empty() => LoginKind::None,
            (Identity::Address, None) if token.starts_with(jwt::TOKEN_PREFIX) => LoginKind::OidcToken,
            (Identity::Address, None) => LoginKind::Token,
        }
    }

    /// What a server receives that signs its greeting with `nonce`; `of_address` is the login of its address.
    ///
    /// That replaces the token, and is sent beside a JWT, with which a server can choose the callout that checks it. A user or an
    /// nkey of the context replaces it.
    ///
    /// # Errors
    /// [`Error::Secret`] if a secret has no key or JWT.
    pub(crate) fn auth(&self, nonce: &[u8], of_address: Option<UrlLogin>) -> Result<Auth, Error> {
        let signed = |field, key: KeyPair| key.sign(nonce).map_err(|_| Error::secret(field, "its key cannot sign"));
        let mut auth = Auth::default();
        let token = self.token.current();
        if !token.is_empty() {
            auth.token = Some(token);
        }
        if !matches!(self.identity, Identity::User { .. } | Identity::Nkey(_)) {
            match of_address {
                Some((user, Some(password))) => {
                    auth.username = Some(user);
                    auth.password = Some(password);
                }
                Some((token, None)) => auth.token = Some(token),
                None => {}
            }
        }
        match &self.identity {
            Identity::Address => {}
            Identity::User { name, password } => {
                auth.username = Some(name.clone());
                auth.password = Some(password.current());
            }
            Identity::Creds(creds) => {
                let content = creds.current();
                let (jwt, seed) = creds_parts(&content).ok_or_else(|| {
                    Error::secret("creds", "the file must contain a user JWT and the seed of its nkey")
                })?;
                auth.jwt = Some(jwt.to_owned());
                auth.signature = Some(signed("creds", key("creds", seed)?)?);
            }
            Identity::Nkey(nkey) => {
                let key = nkey.current().lines().find_map(|line| KeyPair::from_seed(line.trim()).ok());
                let key = key.ok_or_else(|| Error::secret("nkey", "no seed found"))?;
                auth.nkey = Some(key.public_key());
                auth.signature = Some(signed("nkey", key)?);
            }
            Identity::Jwt { jwt, seed } => {
                auth.jwt = Some(jwt.current());
                let seed = seed.current();
                if !seed.is_empty() {
                    auth.signature = Some(signed("user_seed", key("user_seed", &seed)?)?);
                }
            }
        }
        Ok(auth)
    }
}

fn key(field: &'static str, seed: &str) -> Result<KeyPair, Error> {
    KeyPair::from_seed(seed.trim()).map_err(|_| Error::secret(field, "not a valid seed"))
}

/// The JWT and the seed of a credentials file: each is the line after its heading.
fn creds_parts(content: &str) -> Option<(&str, &str)> {
    let after = |heading: &str| {
        let mut lines = content.lines().map(str::trim);
        lines.find(|line| line.starts_with("---") && line.contains("BEGIN") && line.contains(heading))?;
        lines.find(|line| !line.is_empty()).filter(|line| !line.starts_with("---"))
    };
    Some((after("JWT")?, after("SEED")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_login_of_an_address_is_sent_beside_a_jwt() {
        let context = Context { user_jwt: "a.b.c".to_owned(), ..Context::default() };
        let login = Login::of(&context, &crate::secret::Environment).await.unwrap();
        let auth = login.auth(b"", Some(("ann".to_owned(), Some("secret".to_owned())))).unwrap();
        assert_eq!([auth.jwt, auth.username, auth.password].map(Option::unwrap), ["a.b.c", "ann", "secret"]);
    }

    #[test]
    fn credentials_files_have_two_parts() {
        let seed = "SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY";
        let file = format!(
            "-----BEGIN NATS USER JWT-----\r\na.b.c\r\n------END NATS USER JWT------\r\n\r\n\
             ****** IMPORTANT ******\r\n-----BEGIN USER NKEY SEED-----\r\n{seed}\r\n------END USER NKEY SEED------\r\n"
        );
        assert_eq!(creds_parts(&file), Some(("a.b.c", seed)));
        for bad in ["", seed, "-----BEGIN NATS USER JWT-----\n------END NATS USER JWT------\n"] {
            assert_eq!(creds_parts(bad), None, "{bad}");
        }
    }
}
