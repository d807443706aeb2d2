//! [`Deletions`]: which accounts the operator has deleted, so that no other resolver brings them back.
//!
//! Resolvers copy the JWTs that they lack from each other. To one that was down during a deletion, the others only seem to lack
//! a JWT. So each resolver keeps the operator's last decision about an account, and they exchange these as well.
//!
//! | [`Change`] | Cause | Passed on |
//! |---|---|---|
//! | `Pushed` | a push of an account without a known deletion | no |
//! | `Deleted` | a request to delete | with the signed request, which each receiver checks |
//! | `Restored` | a push after a deletion, whichever of the two this resolver learns first | yes |
//!
//! The later decision wins. The `iat` of a JWT cannot order them, because the operator may push the deleted JWT again. So a decision has the
//! time at which a resolver received it, but always a later one than the decision that it replaces there. The clocks of two servers
//! therefore matter only if each has missed the decision that the other one has.
//!
//! Only a JWT that is at least as new as the last one restores an account, so the `iat` of that one is kept too, and passed on with
//! the deletion. A resolver that has missed the last JWT, but has received the request to delete itself, only knows an earlier one.
//! If an old JWT restores the account there, the other resolvers do not copy it.
//!
//! A full resolver appends each [`Entry`] as a line of JSON to a file in its directory. nats-server reads only the files whose names
//! end in `.jwt`. A cache keeps the decisions in memory, and requests them again after a start.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use account::AccountName;
use clock::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::directory::FILE_MODE;

const FILE_NAME: &str = "deletions.jsonl";

/// With 59 bytes for each key, and 80 for the time of its last JWT, an entry is at most 143 KB larger than its request.
const ENTRY_ACCOUNTS_MAX: usize = 1024;

/// The file is rewritten when it has two lines for each account, and this many more.
const SPARE_LINES: usize = 1024;

/// What the operator has done with an account. At equal times, the later variant wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Change {
    Pushed,
    Restored,
    Deleted {
        /// The newest `iat` that is deleted. A newer JWT was issued afterwards, and may have been pushed to a nats-server.
        issued_at: i64,
        request: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Decision {
    /// Nanoseconds since 1970.
    pub(super) time: i64,
    pub(super) change: Change,
}

/// A line of the file, and a message to another resolver.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) accounts: Vec<String>,
    pub(super) decision: Decision,
    /// The `iat` of the last JWT before a deletion, for those of `accounts` whose JWT is known. Release 0.8.0 leaves it out.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) last_issued_at: BTreeMap<String, i64>,
}

#[derive(Default)]
pub(super) struct Deletions {
    /// The accounts of one request share it.
    decisions: BTreeMap<AccountName, Arc<Decision>>,
    /// See [`Entry::last_issued_at`]. It outlasts the decision, because another resolver may restore an account with an older JWT.
    last_issued_at: BTreeMap<AccountName, i64>,
    /// Where the file is; `None` if there is none to keep.
    directory: Option<PathBuf>,
    lines: usize,
}

impl Deletions {
    /// Reads the file of a full resolver, if it exists.
    pub(super) fn open(directory: &Path) -> io::Result<Self> {
        let mut deletions = Self { directory: Some(directory.to_owned()), ..Self::default() };
        let path = directory.join(FILE_NAME);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(deletions),
            read => read?,
        };
        for line in bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
            deletions.lines += 1;
            match serde_json::from_slice(line) {
                Ok(Entry { accounts, decision, last_issued_at }) => {
                    for (key, issued_at) in last_issued_at {
                        deletions.remember_jwt(&key, issued_at);
                    }
                    deletions.insert(accounts, decision);
                }
                Err(error) => tracing::warn!("Ignoring a damaged entry of {}: {error}", path.display()),
            }
        }
        Ok(deletions)
    }

    /// The newest `iat` that is deleted, if the account is.
    pub(super) fn deleted_until(&self, key: &str) -> Option<i64> {
        match self.decisions.get(key)?.change {
            Change::Deleted { issued_at, .. } => Some(issued_at),
            Change::Pushed | Change::Restored => None,
        }
    }

    /// The `iat` of the last JWT that an account had before a deletion. If that is not known, the newest one that it may have had.
    pub(super) fn last_issued_at(&self, key: &str) -> Option<i64> {
        self.last_issued_at.get(key).copied().or_else(|| self.deleted_until(key))
    }

    /// Notes the `iat` of a JWT that is being deleted. The next decision about the account makes it durable.
    pub(super) fn remember_jwt(&mut self, key: &str, issued_at: i64) {
        let last = self.last_issued_at.entry(AccountName::new(key)).or_insert(issued_at);
        *last = issued_at.max(*last);
    }

    /// Whether the account is deleted, or has been.
    pub(super) fn has_deleted(&self, key: &str) -> bool {
        self.decisions.get(key).is_some_and(|decision| decision.change != Change::Pushed)
    }

    /// Whether a decision of another resolver replaces what this one knows of an account.
    pub(super) fn is_news(&self, key: &str, decision: &Decision) -> bool {
        self.decisions.get(key).is_none_or(|own| **own < *decision)
    }

    /// Keeps a decision that this resolver has received from the operator.
    pub(super) fn decide(&mut self, accounts: Vec<String>, change: Change, now: Timestamp) -> io::Result<()> {
        let earlier = accounts.iter().filter_map(|key| self.decisions.get(key.as_str()));
        let time = earlier.map(|decision| decision.time.saturating_add(1)).fold(now.nanos(), i64::max);
        self.record(accounts, Decision { time, change })
    }

    pub(super) fn push(&mut self, key: &str, now: Timestamp) -> io::Result<()> {
        let change = if self.has_deleted(key) { Change::Restored } else { Change::Pushed };
        self.decide(vec![key.to_owned()], change, now)
    }

    /// Keeps what is new in the entry of another resolver.
    pub(super) fn merge(&mut self, entry: Entry) -> io::Result<()> {
        let Entry { accounts, decision, .. } = entry;
        let (accounts, outdated): (Vec<_>, Vec<_>) = accounts.into_iter().partition(|key| self.is_news(key, &decision));
        // This resolver has missed a deletion, but not the push after it. The sender may have missed that push.
        for key in outdated {
            if let Some(own) = self.decisions.get(key.as_str()).filter(|own| own.change == Change::Pushed) {
                let decision = Decision { time: own.time, change: Change::Restored };
                self.record(vec![key], decision)?;
            }
        }
        self.record(accounts, decision)
    }

    /// Equal on resolvers that agree. It leaves out the times, because each resolver has received a request at another one.
    pub(super) fn hash(&self) -> [u8; 32] {
        let mut hash = Sha256::new();
        for (key, decision) in &self.decisions {
            let signature = match &decision.change {
                Change::Pushed => continue,
                Change::Restored => "",
                Change::Deleted { request, .. } => request.rsplit('.').next().unwrap_or_default(),
            };
            hash.update(format!("{key} {signature}\n"));
        }
        hash.finalize().into()
    }

    /// The entries for other resolvers, as JSON.
    pub(super) fn to_messages(&self) -> Vec<String> {
        self.to_lines(|decision| decision.change != Change::Pushed)
    }

    fn to_lines(&self, is_wanted: impl Fn(&Decision) -> bool) -> Vec<String> {
        let mut decisions: Vec<_> = self.decisions.iter().filter(|(_, decision)| is_wanted(decision)).collect();
        decisions.sort_by_key(|(_, decision)| decision.time);
        let alike = decisions.chunk_by(|one, other| one.1 == other.1);
        let mut lines = Vec::new();
        for part in alike.flat_map(|accounts| accounts.chunks(ENTRY_ACCOUNTS_MAX)) {
            let accounts = part.iter().map(|(key, _)| key.to_string()).collect();
            lines.push(self.to_line(accounts, Decision::clone(part[0].1)));
        }
        lines
    }

    fn to_line(&self, accounts: Vec<String>, decision: Decision) -> String {
        let known = accounts.iter().filter_map(|key| Some((key.clone(), *self.last_issued_at.get(key.as_str())?)));
        let last_issued_at = known.collect();
        serde_json::to_string(&Entry { accounts, decision, last_issued_at })
            .expect("an entry has only texts and numbers")
    }

    fn insert(&mut self, accounts: Vec<String>, decision: Decision) {
        let decision = Arc::new(decision);
        for key in accounts {
            self.decisions.insert(AccountName::new(&key), Arc::clone(&decision));
        }
    }

    /// Makes a decision durable. It is in effect until the next start even if that fails.
    fn record(&mut self, accounts: Vec<String>, decision: Decision) -> io::Result<()> {
        if accounts.is_empty() {
            return Ok(());
        }
        let line = self.to_line(accounts.clone(), decision.clone());
        self.insert(accounts, decision);
        let Some(directory) = &self.directory else { return Ok(()) };
        let path = directory.join(FILE_NAME);
        if self.lines > 0 && self.lines < 2 * self.decisions.len() + SPARE_LINES {
            let mut file = File::options().append(true).create(true).mode(FILE_MODE).open(path)?;
            // The line break comes first, because a crash may have cut off the last line.
            file.write_all(format!("\n{line}").as_bytes())?;
            self.lines += 1;
            return file.sync_data();
        }
        let lines = self.to_lines(|_| true);
        let temporary = path.with_extension("new");
        let mut file = File::options().write(true).create(true).truncate(true).mode(FILE_MODE).open(&temporary)?;
        file.write_all(lines.join("\n").as_bytes())?;
        file.sync_data()?;
        fs::rename(temporary, path)?;
        File::open(directory)?.sync_all()?;
        self.lines = lines.len();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delete(deletions: &mut Deletions, keys: &[&str], time: i64) {
        let change = Change::Deleted { issued_at: 7, request: "a.b.signature".to_owned() };
        let accounts = keys.iter().map(|key| (*key).to_owned()).collect();
        deletions.decide(accounts, change, Timestamp::from_nanos(time)).unwrap();
    }

    fn pass_on(from: &Deletions, to: &mut Deletions) {
        for message in from.to_messages() {
            to.merge(serde_json::from_str(&message).unwrap()).unwrap();
        }
    }

    /// Each of four steps is a deletion or a push, and reaches one of two resolvers or both.
    #[test]
    fn resolvers_agree_on_the_last_decision_whichever_they_have_missed() {
        for history in 0..6_i64.pow(4) {
            let mut resolvers = [Deletions::default(), Deletions::default()];
            let mut is_deleted = false;
            for step in 0..4 {
                let digit = history / 6_i64.pow(step) % 6;
                is_deleted = digit % 2 == 0;
                for (index, resolver) in (0..).zip(&mut resolvers).filter(|(index, _)| *index != digit / 2) {
                    let time = i64::from(step) * 100 + index;
                    if is_deleted {
                        delete(resolver, &["A"], time);
                    } else {
                        resolver.push("A", Timestamp::from_nanos(time)).unwrap();
                    }
                }
            }
            let [one, other] = &mut resolvers;
            for _ in 0..2 {
                if one.hash() != other.hash() {
                    pass_on(one, other);
                    pass_on(other, one);
                }
            }
            assert_eq!(one.hash(), other.hash(), "history {history}");
            assert_eq!(resolvers.map(|it| it.deleted_until("A").is_some()), [is_deleted; 2], "history {history}");
        }
    }

    #[test]
    fn a_push_restores_one_account_of_a_request_although_the_clock_went_back() {
        let mut stale = Deletions::default();
        let mut current = Deletions::default();
        delete(&mut stale, &["A", "B"], 100);
        delete(&mut current, &["A", "B"], 100);
        current.push("A", Timestamp::from_nanos(50)).unwrap();
        pass_on(&stale, &mut current);
        pass_on(&current, &mut stale);
        for resolver in [stale, current] {
            assert_eq!(["A", "B"].map(|key| resolver.deleted_until(key)), [None, Some(7)]);
        }
    }

    #[test]
    fn the_file_outlasts_a_torn_line_and_does_not_grow_with_the_pushes() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(FILE_NAME);
        let stored =
            r#"{"accounts":["A","B"],"decision":{"time":5,"change":{"deleted":{"issued_at":7,"request":"r"}}}}"#;
        let pushed = r#"{"accounts":["C"],"decision":{"time":6,"change":"pushed"}}"#;
        fs::write(&path, format!("{stored}\n{pushed}\n{{\"accounts\":[\"A")).unwrap();
        Deletions::open(directory.path()).unwrap().push("B", Timestamp::from_nanos(9)).unwrap();
        let mut deletions = Deletions::open(directory.path()).unwrap();
        assert_eq!(["A", "B", "C"].map(|key| deletions.deleted_until(key)), [Some(7), None, None]);

        let pushes = format!("\n{pushed}").repeat(2 * SPARE_LINES);
        File::options().append(true).open(&path).unwrap().write_all(pushes.as_bytes()).unwrap();
        deletions = Deletions::open(directory.path()).unwrap();
        deletions.push("C", Timestamp::from_nanos(10)).unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap().lines().count(), 3);
        assert_eq!(Deletions::open(directory.path()).unwrap().decisions, deletions.decisions);
    }
}
