//! [`HubName`]: whether the name of an account means the same tenant on a leafnode and on the hub whose JetStream it extends.

/// The name that the hub has for an account of this server.
///
/// Requests and the cluster metadata name accounts, and the hub may have an account of the same name that belongs to another
/// tenant. So nothing crosses the link of the system account under a name unless it is [`Self::Same`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HubName {
    /// The account has a remote that may lead to the hub, and no login shows the name at present.
    Unknown,
    /// A login confirms the name, or no remote of the account leads to the hub, or this server is not a leafnode.
    Same,
    /// A remote of the account logs in to an account of another name.
    Other,
}

impl HubName {
    /// Returns why nothing crosses under the name, as a clause about "the account"; `None` for [`Self::Same`].
    pub const fn obstacle(self) -> Option<&'static str> {
        match self {
            Self::Unknown => Some("no remote of the account is connected to the hub to confirm its name"),
            Self::Same => None,
            Self::Other => Some("the remote of the account logs in to an account of another name on the hub"),
        }
    }
}
