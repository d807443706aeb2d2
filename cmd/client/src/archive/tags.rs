//! The tags of a file in an archive, and its path.

use monitor_api::ServerInfo;
use serde::{Deserialize, Serialize};

use super::artifact;
use crate::error::Error;

const SERVER: &str = "server";
const CLUSTER: &str = "cluster";
const ACCOUNT: &str = "account";
const STREAM: &str = "stream";
const KIND: &str = "artifact_type";
const PROFILE_NAME: &str = "profile_name";
const SPECIAL: &str = "special";

/// The cluster of servers that are in none.
const NO_CLUSTER: &str = "unclustered";

/// What a file is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Tags(Vec<Tag>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Tag {
    name: String,
    value: String,
}

impl Tags {
    /// An artifact of a server; `kind` is one of [`artifact`].
    pub fn of_server(server: &ServerInfo, kind: &str) -> Self {
        let cluster = if server.cluster.is_empty() { NO_CLUSTER } else { &server.cluster };
        Self::default().with(CLUSTER, cluster).with(SERVER, &server.name).with(KIND, kind)
    }

    /// A file about the archive itself.
    pub fn special(name: &str) -> Self {
        Self::default().with(SPECIAL, name)
    }

    /// The same for one account.
    #[must_use]
    pub fn account(self, name: &str) -> Self {
        self.with(ACCOUNT, name)
    }

    /// The same for one stream of the account.
    #[must_use]
    pub fn stream(self, name: &str) -> Self {
        self.with(STREAM, name)
    }

    /// The same for one of several profiles.
    #[must_use]
    pub fn profile(self, name: &str) -> Self {
        self.with(PROFILE_NAME, name)
    }

    fn with(mut self, name: &str, value: &str) -> Self {
        self.0.push(Tag { name: name.to_owned(), value: value.to_owned() });
        self
    }

    /// Whether this is an artifact of a kind.
    pub fn is(&self, kind: &str) -> bool {
        self.get(KIND) == Some(kind)
    }

    /// The account; `None` for a whole server.
    pub fn account_name(&self) -> Option<&str> {
        self.get(ACCOUNT)
    }

    /// The stream, if it is about one.
    pub fn stream_name(&self) -> Option<&str> {
        self.get(STREAM)
    }

    pub fn server_name(&self) -> Option<&str> {
        self.get(SERVER)
    }

    /// The cluster; `None` for a server in none.
    pub fn cluster_name(&self) -> Option<&str> {
        self.get(CLUSTER).filter(|name| *name != NO_CLUSTER)
    }

    /// The profile, if it is one.
    pub fn profile_name(&self) -> Option<&str> {
        self.get(PROFILE_NAME)
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|tag| tag.name == name).map(|tag| tag.value.as_str())
    }

    /// Whether there is one file only, instead of a directory with numbered ones.
    pub(super) fn is_single(&self) -> bool {
        self.get(SPECIAL).is_some() || self.is(artifact::PROFILE)
    }

    /// The path of the file, without an extension, or of the directory with the numbered ones.
    ///
    /// # Errors
    /// [`Error::Setting`] when a name cannot be part of a path.
    pub(super) fn path(&self) -> Result<String, Error> {
        for tag in &self.0 {
            let value = tag.value.as_str();
            if matches!(value, "" | "." | "..") || value.contains(['/', '\\', '\0']) {
                return Err(Error::setting("archive", format!("{value:?} cannot be part of a path")));
            }
        }
        if let Some(name) = self.get(SPECIAL) {
            return Ok(format!("capture/misc/{name}"));
        }
        let get = |name| self.get(name).unwrap_or_default();
        let cluster = get(CLUSTER);
        let server = get(SERVER);
        let kind = get(KIND);
        Ok(match (self.account_name(), self.stream_name(), self.profile_name()) {
            (Some(account), Some(stream), _) => {
                format!("capture/accounts/{account}/streams/{stream}/replicas/{cluster}__{server}/{kind}")
            }
            (Some(account), None, _) => format!("capture/accounts/{account}/servers/{cluster}__{server}/{kind}"),
            (None, _, Some(profile)) => format!("capture/profiles/{cluster}/{server}__{profile}"),
            (None, _, None) => format!("capture/clusters/{cluster}/{server}/{kind}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_follow_from_tags() {
        let alone = ServerInfo { name: "s1".to_owned(), ..ServerInfo::default() };
        let member = ServerInfo { cluster: "C1".to_owned(), ..alone.clone() };
        for (tags, path) in [
            (Tags::of_server(&member, artifact::VARIABLES), "capture/clusters/C1/s1/variables"),
            (Tags::of_server(&alone, artifact::HEALTH), "capture/clusters/unclustered/s1/health"),
            (
                Tags::of_server(&alone, artifact::ACCOUNT_INFO).account("A"),
                "capture/accounts/A/servers/unclustered__s1/account_info",
            ),
            (
                Tags::of_server(&member, artifact::STREAM).account("A").stream("S"),
                "capture/accounts/A/streams/S/replicas/C1__s1/stream_info",
            ),
            (Tags::of_server(&member, artifact::PROFILE).profile("heap"), "capture/profiles/C1/s1__heap"),
            (Tags::special("manifest"), "capture/misc/manifest"),
        ] {
            assert_eq!(tags.path().expect("plain names"), path);
        }
        for name in ["", "..", "a/b", "a\\b"] {
            assert!(Tags::of_server(&alone, artifact::ACCOUNT_INFO).account(name).path().is_err(), "{name:?}");
        }
    }
}
