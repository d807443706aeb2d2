//! The connection flags of a run, for the commands that it suggests. Without them, a pasted command would go to the servers of
//! the selected context.

use crate::diagnosis::{Diagnosis, Scope};
use crate::shell;

const PROGRAM: &str = "nats-rs ";

/// The commands that use the connection flags, by their first words.
const CONNECTING: [&str; 35] = [
    "account",
    "apply",
    "audit gather",
    "auth account pull",
    "auth account push",
    "auth account query",
    "backup create",
    "backup restore",
    "bench",
    "consumer",
    "context info",
    "counter",
    "diff",
    "doctor",
    "events",
    "export-config",
    "kv",
    "latency",
    "meta",
    "object",
    "pub",
    "raft info",
    "raft ls",
    "raft peers",
    "reply",
    "req",
    "rtt",
    "server",
    "service",
    "stream",
    "sub",
    "top",
    "trace",
    "traffic",
    "wait",
];

/// Commands in the advice of findings that a user of the system account cannot run. The findings mostly come from such a user, whose
/// flags would lead to the wrong account.
const OF_ACCOUNT_USERS: [&str; 10] = [
    "consumer edit",
    "consumer reset",
    "consumer rm",
    "consumer unpin",
    "stream check",
    "stream edit",
    "stream get",
    "stream redrive",
    "stream rmm",
    "stream undelete",
];

/// The commands in findings that only a user of the system account can run, by their first word.
const OF_SYSTEM_USERS: [&str; 3] = ["meta", "raft", "server"];

/// Flags with their values, none of which is a secret.
#[derive(Clone, Debug, Default)]
pub struct ConnectionFlags(pub Vec<(&'static str, Option<String>)>);

impl ConnectionFlags {
    /// Makes the commands of the findings work for the user who has asked for them. Those that need the system account become
    /// part of the advice, unless the diagnosis was made through that account.
    pub fn add_to_findings(&self, diagnosis: &mut Diagnosis) {
        let Diagnosis { findings, scope, own_account, .. } = diagnosis;
        let is_account_user = *scope == Scope::OneAccount || !own_account.is_empty();
        for finding in findings {
            let advice = &finding.advice;
            finding.advice = if is_account_user { self.added_to(advice) } else { self.added_for_system_user(advice) };
            let words = || finding.command.split(' ').take_while(|word| *word != "--");
            let is_of_other_account =
                is_account_user && finding.about.account != *own_account && words().any(|word| word == "--account");
            let is_of_servers = words().nth(1).is_some_and(|word| OF_SYSTEM_USERS.contains(&word));
            if *scope != Scope::AllServers && (is_of_servers || is_of_other_account) {
                let command = std::mem::take(&mut finding.command);
                finding.advice =
                    format!("{} With a system account user, run: {command}", finding.advice).trim().to_owned();
            } else {
                finding.command = self.added_to(&finding.command);
            }
        }
    }

    /// Adds the flags to each command that a text suggests.
    ///
    /// A command stands in quotes within a sentence. Or it follows a colon, or nothing, and runs to the end of the text. Only the
    /// latter can have names with spaces, so the search ends there, and no name is taken for a command.
    pub fn added_to(&self, text: &str) -> String {
        self.added_except(text, &[])
    }

    /// The same, except for the commands that only a user of an account can run.
    pub fn added_for_system_user(&self, text: &str) -> String {
        self.added_except(text, &OF_ACCOUNT_USERS)
    }

    fn added_except(&self, text: &str, excepted: &[&str]) -> String {
        // "Did you mean" quotes a name, which can look like a command.
        if text.ends_with("\"?") {
            return text.to_owned();
        }
        let mut result = String::new();
        let mut rest = text;
        while let Some(start) = rest.find(PROGRAM) {
            let (before, from_command) = rest.split_at(start);
            result += before;
            let end = match result.chars().next_back() {
                Some(quote @ ('\'' | '`')) => closing_quote(from_command, quote),
                _ if result.is_empty() || result.ends_with(": ") => Some(from_command.len()),
                _ => None,
            };
            let (command, after) = from_command.split_at(end.unwrap_or(PROGRAM.len()));
            result += &self.added_to_command(command, excepted);
            rest = after;
        }
        result + rest
    }

    fn added_to_command(&self, command: &str, excepted: &[&str]) -> String {
        let words = command.strip_prefix(PROGRAM).unwrap_or(command);
        // A finding in another JetStream domain starts with that flag if it has names after `--`.
        let verbs = words.strip_prefix("--js-domain ").and_then(|rest| Some(rest.split_once(' ')?.1)).unwrap_or(words);
        let is_among = |list: &[&str]| list.iter().any(|known| format!("{verbs} ").starts_with(&format!("{known} ")));
        if !is_among(&CONNECTING) || is_among(excepted) {
            return command.to_owned();
        }
        let own: Vec<&str> = words.split(' ').take_while(|word| *word != "--").collect();
        let mut added = Vec::new();
        for (flag, value) in self.0.iter().filter(|(flag, _)| !own.contains(flag)) {
            match value {
                Some(value) => added.extend(shell::option_words(flag, value)),
                None => added.push((*flag).to_owned()),
            }
        }
        // At the end, they would be names after `--`, or the value that the reader is to give to the last flag.
        let is_end_taken = words.contains(" -- ") || own.last().is_some_and(|word| word.starts_with("--"));
        match shell::words(added) {
            added if added.is_empty() => command.to_owned(),
            added if is_end_taken => format!("{PROGRAM}{added} {words}"),
            added => format!("{command} {added}"),
        }
    }
}

/// Finds the quote that ends a command in a sentence. A quoted name within the command has quotes of its own.
fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let mut is_in_name = false;
    for (at, _) in text.match_indices(quote) {
        if !is_in_name && !text.split_at(at).0.ends_with([' ', '\\', '$']) {
            return Some(at);
        }
        is_in_name = !is_in_name;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnosis::{About, Finding, Rule, Severity};

    /// Returns the advice and the command that a reader gets of a finding about the account `A`.
    fn fitted(scope: Scope, own_account: &str, advice: &str, command: &str) -> [String; 2] {
        let finding = Finding {
            about: About { account: "A".to_owned(), ..About::default() },
            severity: Severity::Notice,
            rule: Rule::Deleted,
            summary: String::new(),
            evidence: Vec::new(),
            advice: advice.to_owned(),
            command: command.to_owned(),
        };
        let own_account = own_account.to_owned();
        let mut diagnosis = Diagnosis { findings: vec![finding], scope, own_account, ..Diagnosis::default() };
        ConnectionFlags(vec![("--context", Some("c".to_owned()))]).add_to_findings(&mut diagnosis);
        let finding = diagnosis.findings.remove(0);
        [finding.advice, finding.command]
    }

    #[test]
    fn advice_does_not_send_the_system_user_to_a_command_of_an_account() {
        let advice = |scope| fitted(scope, "", "See `nats-rs consumer pending`, then `nats-rs stream rmm`.", "");
        assert_eq!(
            advice(Scope::AllServers)[0],
            "See `nats-rs consumer pending --context c`, then `nats-rs stream rmm`."
        );
        assert!(advice(Scope::OneAccount)[0].ends_with("`nats-rs stream rmm --context c`."));
    }

    #[test]
    fn the_next_command_is_one_that_its_reader_can_run() {
        let (of_servers, of_stream) = ("nats-rs server ls", "nats-rs stream info S --account A");
        for (scope, own_account, command, is_next) in [
            (Scope::AllServers, "", of_servers, true),
            (Scope::OneServer, "", of_servers, false),
            (Scope::OneServer, "A", of_stream, true),
            (Scope::OneServer, "B", of_stream, false),
        ] {
            let expected = if is_next {
                [String::new(), format!("{command} --context c")]
            } else {
                [format!("With a system account user, run: {command}"), String::new()]
            };
            assert_eq!(fitted(scope, own_account, "", command), expected);
        }
    }
}
