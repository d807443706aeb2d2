//! Subjects that have a meaning for the server: reserved ones, and acknowledgements in both forms.

use support::Random;

use crate::oracle::{OWN_ROUTE, is_reserved};
use crate::rules::STREAMS;
use crate::trial::{Findings, Trial};

/// Subjects and replies, reserved ones and others that look like them.
const MESSAGES: [(&str, &str); 12] = [
    ("_GR_.a.b", ""),
    ("_GR_", ""),
    ("$GR.a", ""),
    ("$NRG.V.a", ""),
    ("$NRGS.a", ""),
    ("_R_.a", ""),
    ("$JS.ACK.a", ""),
    ("a", "_R_.a"),
    ("a", "$JS.ACK.P.C.1.1.1.1.0"),
    ("a", "_GR_.a.b"),
    ("a", "_INBOX.a"),
    ("a", "$JS.API.INFO"),
];

impl Trial<'_> {
    /// The user publishes what is only for servers.
    pub(crate) fn publish_reserved(&mut self, user: usize, findings: &mut Findings) -> support::Result<()> {
        for (subject, reply) in MESSAGES {
            self.peers[user].send(format!("PUB {subject} {reply} 0\r\n\r\n"))?;
            let answer = String::from_utf8_lossy(&self.peers[user].ping()?).into_owned();
            let expected = !is_reserved(subject, reply) && self.users[user].may_publish(subject);
            findings.compare(expected, !answer.contains("-ERR 'Permissions Violation for Publish"), || {
                self.describe(user, &format!("publishing {subject} with the reply subject {reply:?}"))
            });
        }
        Ok(())
    }

    /// The user acknowledges messages of streams in all forms.
    pub(crate) fn acknowledge(
        &mut self,
        user: usize,
        random: &mut Random,
        findings: &mut Findings,
    ) -> support::Result<()> {
        let stream = random.pick(&STREAMS).copied().unwrap_or_default();
        self.deliverer.make_stream(stream)?;
        for route in [None, Some(OWN_ROUTE), Some("P.C"), Some("Q.C"), Some("_.other"), Some("hub.NUmM6cRx")] {
            let rest = self.deliverer.next_unacknowledged(stream)?;
            let prefix = route.map(|route| format!("{route}.")).unwrap_or_default();
            self.peers[user].send(format!("PUB $JS.ACK.{prefix}{stream}.{rest} 0\r\n\r\n"))?;
            self.peers[user].ping()?;
            let is_in_account = self.users[user].account == 0;
            let expected = is_in_account && self.users[user].may_acknowledge(stream, &rest, route);
            let got = self.deliverer.is_acknowledged(stream, expected)?;
            // Go's server compares only the form that it gets with the rules.
            if self.is_go && got && route == Some(OWN_ROUTE) {
                findings.known += 1;
                continue;
            }
            findings.compare(expected, got, || {
                self.describe(user, &format!("acknowledging $JS.ACK.{prefix}{stream}.{rest}"))
            });
        }
        self.deliverer.delete_stream(stream)
    }
}
