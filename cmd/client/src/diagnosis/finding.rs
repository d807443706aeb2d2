//! [`Finding`]: a problem that a rule has found.

use serde::{Deserialize, Serialize};

use super::observation::Observation;
use super::problems::Problem;
use crate::shell;
use crate::survey::LedStream;

/// How bad a finding is; the worst is the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Something is failing now.
    Critical,
    /// Something will fail, or has failed before.
    Warning,
    /// Worth knowing.
    Notice,
}

impl Severity {
    /// A sign that also works without colours.
    pub const fn symbol(self) -> &'static str {
        match self {
            Self::Critical => "!!",
            Self::Warning => "! ",
            Self::Notice => "i ",
        }
    }

    /// The word for it in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Critical => "critical",
            Self::Warning => "warning",
            Self::Notice => "notice",
        }
    }
}

/// What a finding is about. Among findings of one severity, causes come before their effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rule {
    /// A server is offline, hangs, or is cut off from others.
    ServerOffline,
    /// The meta group has no leader, or its members name different ones.
    MetaLeader,
    /// A stream or consumer has no leader.
    NoLeader,
    /// Streams republish their messages to each other without end.
    Loop,
    /// A disk is nearly full, or will be soon.
    Disk,
    /// A server is near its limit of storage or memory.
    StorageLimit,
    /// A server responds slowly, or its disk does.
    SlowServer,
    /// A server is short of CPU.
    Cpu,
    /// A server's own health check fails or warns.
    Health,
    /// A route, gateway or leafnode connection is missing.
    Link,
    /// The clock of a server differs from the others.
    Clock,
    /// A TLS certificate expires.
    Certificate,
    /// The JWT of an operator, account, user or import expires.
    Jwt,
    /// A server cannot load the keys of an OIDC issuer.
    IssuerKeys,
    /// A replica lags, recovers or moves, or is missing.
    Replica,
    /// Replicas store different messages.
    Diverged,
    /// Disk damage has taken messages, keeps them out of reach, or has hit the files of consumers or sources.
    LostMessages,
    /// A stream on a disk is unknown to the meta group.
    Orphan,
    /// An application leaves consumers or subscriptions behind.
    Leak,
    /// An account, a stream or the connections of a server are near their limit, or MQTT subscriptions were refused.
    Limit,
    /// Servers have recently refused, dropped, cut off or repeated something.
    Symptom,
    /// A mirror or source does not receive messages.
    Upstream,
    /// A consumer does not advance.
    Consumer,
    /// A server or a stream has settings that are usually a mistake.
    SetUp,
    /// An operator has drained a server.
    Drained,
    /// A stream was deleted a short time ago, and can be undeleted.
    Deleted,
    /// Servers run different builds.
    MixedBuilds,
    /// The servers of a cluster have different settings, or the file of one is invalid.
    Configuration,
    /// The cluster can be raised to a higher format level.
    Upgrade,
    /// Something could not be read, so it was not checked.
    Unread,
}

/// One problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub severity: Severity,
    /// The rule that has found it.
    pub rule: Rule,
    #[serde(flatten)]
    pub about: About,
    /// What is wrong, in one line.
    pub summary: String,
    /// The facts that show it.
    pub evidence: Vec<String>,
    /// What to do about it.
    pub advice: String,
    /// The command to run next; empty if there is none.
    pub command: String,
}

/// What a finding is about. A field is empty if the finding is about none of its kind, or about several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct About {
    pub server: String,
    /// Its readable name.
    pub account: String,
    pub stream: String,
    pub consumer: String,
    /// The reason of a symptom, or the [`Cause`](super::Cause) of a consumer.
    pub cause: String,
}

impl Finding {
    /// Returns a finding with the rule, the cause and the usual advice of its problem.
    pub(super) fn new(severity: Severity, problem: Problem, summary: String) -> Self {
        Self {
            severity,
            rule: problem.rule,
            about: About { cause: problem.cause.to_owned(), ..About::default() },
            summary,
            evidence: Vec::new(),
            advice: problem.advice.to_owned(),
            command: String::new(),
        }
    }

    pub(super) fn on_server(mut self, server: &str) -> Self {
        server.clone_into(&mut self.about.server);
        self
    }

    pub(super) fn in_account(mut self, account: &str) -> Self {
        account.clone_into(&mut self.about.account);
        self
    }

    pub(super) fn of_stream(self, stream: &LedStream) -> Self {
        self.of_streams([(stream.account_name.as_str(), stream.info.config.name.as_str())])
    }

    /// Takes pairs of account and stream, and keeps what they have in common.
    pub(super) fn of_streams<'a>(mut self, streams: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let common = streams.into_iter().reduce(|a, b| match (a == b, a.0 == b.0) {
            (true, _) => a,
            (false, true) => (a.0, ""),
            (false, false) => ("", ""),
        });
        let (account, stream) = common.unwrap_or_default();
        stream.clone_into(&mut self.about.stream);
        self.in_account(account)
    }

    pub(super) fn of_consumer(mut self, consumer: &str) -> Self {
        consumer.clone_into(&mut self.about.consumer);
        self
    }

    pub(super) fn with_cause(mut self, cause: &str) -> Self {
        cause.clone_into(&mut self.about.cause);
        self
    }

    pub(super) fn because(mut self, facts: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(facts);
        self
    }

    /// Replaces the usual advice with one that fits the case better.
    pub(super) fn advise(self, advice: impl Into<String>) -> Self {
        Self { advice: advice.into(), ..self }
    }

    pub(super) fn run(self, command: impl Into<shell::Command>) -> Self {
        Self { command: command.into().to_string(), ..self }
    }

    /// Directs the command to a JetStream domain.
    pub(super) fn in_domain(mut self, now: &Observation, domain: &str) -> Self {
        self.command = now.directed(&self.command, domain);
        self
    }
}
