//! The key with which a leafnode signs the nonce of its hub.

use data_encoding::BASE64URL_NOPAD;
use jwt::KeyPair;
use protocol::PeerConnect;

/// A user key, with the user's JWT if it comes from a credentials file.
#[derive(Clone)]
pub struct Credentials {
    jwt: Option<String>,
    key: KeyPair,
}

/// Credentials that can't be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CredentialsError {
    /// A block is missing.
    #[error("it must contain a user JWT and a seed, each after a -----BEGIN line")]
    Incomplete,
    /// The seed is damaged.
    #[error("the seed is not valid")]
    Seed,
}

impl Credentials {
    /// A key alone.
    ///
    /// # Errors
    /// [`CredentialsError::Seed`].
    pub fn from_seed(seed: &str) -> Result<Self, CredentialsError> {
        Ok(Self { jwt: None, key: KeyPair::from_seed(seed).map_err(|_| CredentialsError::Seed)? })
    }

    /// Reads the text of a credentials file.
    pub fn from_file(text: &str) -> Result<Self, CredentialsError> {
        let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let mut block = || {
            lines
                .find(|line| line.starts_with("---") && line.contains("BEGIN"))
                .and_then(|_| lines.next())
                .ok_or(CredentialsError::Incomplete)
        };
        let jwt = Some(block()?.to_owned());
        Ok(Self { jwt, ..Self::from_seed(block()?)? })
    }

    pub(crate) fn sign(&self, nonce: &str, connect: &mut PeerConnect) {
        connect.sig = BASE64URL_NOPAD.encode(&self.key.sign(nonce.as_bytes()));
        match &self.jwt {
            Some(jwt) => connect.jwt.clone_from(jwt),
            None => connect.nkey = self.key.public_key(),
        }
    }
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Credentials").finish_non_exhaustive()
    }
}
