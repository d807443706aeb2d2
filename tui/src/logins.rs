//! The connections for advisories, previews and changes.

use client::{Connection, ContextJetStream, JetStream};

use crate::account::AccountSource;
use crate::conn::Source;
use crate::state::steering::{Instance, Target};

/// The logins of a dashboard. A monitoring port is none.
#[derive(Clone)]
pub struct Logins {
    pub(crate) system: Option<Connection>,
    pub(crate) accounts: Vec<AccountSource>,
}

impl Logins {
    /// Takes the login of `source`, and those of further accounts.
    pub fn new(source: &Source, mut accounts: Vec<AccountSource>) -> Self {
        let mut system = None;
        match source {
            Source::Http(_) => {}
            Source::System(source) => system = Some(source.connection().clone()),
            Source::Account(own) => accounts.insert(0, own.clone()),
        }
        Self { system, accounts }
    }

    /// Returns a login of the target's own account; the system account never reads messages.
    pub(crate) async fn reader(&self, target: &Target) -> Result<JetStream, String> {
        let mut failure =
            format!("this needs a user of the account {}: start top with --contexts CONTEXT", target.stream.account);
        for login in self.accounts.iter().filter(|it| it.id.as_ref().is_none_or(|id| *id == target.stream.account_id)) {
            match check(&login.jetstream, target).await {
                Ok(()) => return Ok(login.jetstream.clone()),
                Err(reason) => failure = reason,
            }
        }
        Err(failure)
    }

    /// Returns a login for a change. Only on nats-rs can the system account act for other accounts.
    pub(crate) async fn operator(&self, target: &Target) -> Result<JetStream, String> {
        let Some(system) = self.system_in(&target.domain).filter(JetStream::is_nats_rs) else {
            return self.reader(target).await;
        };
        let jetstream = system.for_account(&target.stream.account_id);
        match check(&jetstream, target).await {
            Ok(()) => Ok(jetstream),
            Err(reason) => self.reader(target).await.map_err(|_| reason),
        }
    }

    /// Returns the JetStream API of the system account in a domain, if a request can name that domain.
    pub(crate) fn system_in(&self, domain: &str) -> Option<JetStream> {
        let connection = self.system.clone()?;
        let mut addressing = ContextJetStream::default();
        if connection.server_info().domain.unwrap_or_default() != domain {
            // A domain becomes a token of the subject, like the name of a stream.
            jetstream_api::StreamName::new(domain).ok()?;
            domain.clone_into(&mut addressing.domain);
        }
        Some(JetStream::new(connection, &addressing))
    }
}

/// Checks that a login leads to the row on the screen, and not to one with the same name in another installation.
async fn check(jetstream: &JetStream, target: &Target) -> Result<(), String> {
    let name = &target.stream.name;
    let is_same = match &target.instance {
        Instance::Created(time) => jetstream.stream(name).await.map(|info| info.created == *time),
        Instance::Group(group) => crate::requests::cluster(jetstream, target).await.map(|it| it.raft_group == *group),
        Instance::Meta => Ok(false),
    };
    if is_same.map_err(|error| error.to_string())? {
        return Ok(());
    }
    Err(format!("the login leads to another stream named {name}, or it was created again"))
}
