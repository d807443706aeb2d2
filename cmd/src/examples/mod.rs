//! The examples that `cheat`, the help texts and the manual pages show.
//!
//! A sheet has the examples of a topic, separated by empty lines. An example is a comment and one or more command lines. The
//! help of a command shows those that call it, or call a command of its group.

use clap::Command;
use serde::Serialize;

pub(crate) const SHEETS: [Sheet; 30] = [
    Sheet::new("account", "Usage and connections of the account", include_str!("account.txt")),
    Sheet::new("apply", "Streams, consumers and buckets in a file", include_str!("apply.txt")),
    Sheet::new("audit", "Archives of monitoring data", include_str!("audit.txt")),
    Sheet::new("auth", "Operators, accounts, users and keys", include_str!("auth.txt")),
    Sheet::new("backup", "Backups of streams", include_str!("backup.txt")),
    Sheet::new("bench", "Measuring throughput", include_str!("bench.txt")),
    Sheet::new("config", "Configuration files", include_str!("config.txt")),
    Sheet::new("consumer", "Consumers of streams", include_str!("consumer.txt")),
    Sheet::new("context", "Saved connections", include_str!("context.txt")),
    Sheet::new("counter", "Distributed counters", include_str!("counter.txt")),
    Sheet::new("doctor", "Finding what is wrong", include_str!("doctor.txt")),
    Sheet::new("errors", "What errors mean", include_str!("errors.txt")),
    Sheet::new("events", "Advisories of servers", include_str!("events.txt")),
    Sheet::new("kv", "Key-value buckets", include_str!("kv.txt")),
    Sheet::new("latency", "Time between servers", include_str!("latency.txt")),
    Sheet::new("meta", "The servers of a JetStream cluster", include_str!("meta.txt")),
    Sheet::new("migrate", "Moving an account to other servers", include_str!("migrate.txt")),
    Sheet::new("object", "Object stores", include_str!("object.txt")),
    Sheet::new("publish", "Publishing messages", include_str!("publish.txt")),
    Sheet::new("raft", "Raft groups", include_str!("raft.txt")),
    Sheet::new("reply", "Sending and answering requests", include_str!("reply.txt")),
    Sheet::new("schemas", "Schemas of JetStream's JSON", include_str!("schemas.txt")),
    Sheet::new("serve", "Running a server", include_str!("serve.txt")),
    Sheet::new("server", "Servers and their health", include_str!("server.txt")),
    Sheet::new("service", "Finding and calling services", include_str!("service.txt")),
    Sheet::new("start", "First steps", include_str!("start.txt")),
    Sheet::new("store", "Stores on disk, without a server", include_str!("store.txt")),
    Sheet::new("stream", "Streams and their messages", include_str!("stream.txt")),
    Sheet::new("subscribe", "Receiving messages", include_str!("subscribe.txt")),
    Sheet::new("wait", "Waiting in scripts", include_str!("wait.txt")),
];

/// The topic in the help of the program itself.
const FIRST_STEPS: &str = "start";

/// The examples in one help text. So the first ones of a sheet are those of its group.
const SHOWN_MAX: usize = 4;

/// The examples of a topic.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Sheet {
    pub(crate) topic: &'static str,
    pub(crate) about: &'static str,
    pub(crate) examples: &'static str,
}

impl Sheet {
    const fn new(topic: &'static str, about: &'static str, examples: &'static str) -> Self {
        Self { topic, about, examples }
    }

    fn calling(&self, path: &[&str]) -> Vec<&'static str> {
        let call = format!("nats-rs {}", path.join(" "));
        let has_call = |example: &&str| {
            let mut rests = example.split(&call).skip(1);
            path.is_empty() || rests.any(|rest| rest.is_empty() || rest.starts_with(char::is_whitespace))
        };
        self.examples.trim_end().split("\n\n").filter(has_call).collect()
    }
}

/// Returns the examples of a command, given by its words. They come from the sheet of its group, or else from that with the most.
pub(crate) fn of(path: &[&str]) -> Vec<&'static str> {
    let topic = path.first().copied().unwrap_or(FIRST_STEPS);
    let sheets = SHEETS.iter().map(|sheet| (sheet.topic, sheet.calling(path))).filter(|(_, found)| !found.is_empty());
    let best = sheets.max_by_key(|(name, found)| (*name == topic, found.len(), *name != FIRST_STEPS));
    best.into_iter().flat_map(|(_, found)| found).take(SHOWN_MAX).collect()
}

/// Returns the examples of a command as the lines below a heading; empty if it has none.
pub(crate) fn indented(path: &[&str]) -> String {
    let examples = of(path).join("\n\n");
    examples.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }).collect()
}

/// Adds the examples to the help texts of the program and all its commands.
pub(crate) fn in_help(root: Command) -> Command {
    add_to_help(root, &[])
}

fn add_to_help(mut command: Command, path: &[&str]) -> Command {
    let lines = indented(path);
    if !lines.is_empty() {
        let header = command.get_styles().get_header();
        let section = format!("{header}Examples:{header:#}\n{lines}\n");
        if let Some(rest) = command.get_after_long_help().cloned() {
            command = command.after_long_help(format!("{section}{rest}"));
        }
        let rest = command.get_after_help().cloned().unwrap_or_default();
        command = command.after_help(format!("{section}{rest}"));
    }
    command.mut_subcommands(|below| {
        let name = below.get_name().to_owned();
        add_to_help(below, &[path, &[name.as_str()]].concat())
    })
}

/// Returns the section of a manual page; empty without examples. Its lines are not filled, so that they can be pasted.
pub(crate) fn in_roff(path: &[&str]) -> String {
    let examples = of(path).join("\n\n");
    if examples.is_empty() {
        return examples;
    }
    // `man` would print typographic forms of these characters, which a shell does not understand.
    let text = examples.replace('\\', r"\e").replace('-', r"\-").replace('\'', r"\*(Aq").replace('~', r"\(ti");
    format!(".SH EXAMPLES\n.nf\n{text}\n.fi\n")
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::cli;

    /// The commands that people use most, besides the groups.
    const MOST_USED: &str = "serve, signal, health, doctor, top, events, trace, pub, sub, req, reply, rtt, apply, diff, \
        export-config, config check, context add, context select, context ls, context info, context rm, account info, \
        stream add, stream edit, stream ls, stream info, stream report, stream subjects, stream get, stream view, \
        stream cat, stream purge, stream rm, stream undelete, stream redrive, stream cluster step-down, consumer add, \
        consumer edit, consumer ls, consumer info, consumer report, consumer next, consumer sub, consumer why, \
        consumer pause, consumer rm, kv add, kv put, kv get, kv ls, kv del, kv watch, kv history, kv info, object add, \
        object put, object get, object ls, object del, server ls, server info, server report connections, \
        server report jetstream, server check connection, backup create, backup restore, store verify, meta info, \
        migrate plan, bench pub, auth user add";

    #[test]
    fn every_example_can_be_called() {
        let root = cli::definition();
        let mut parser = cli::command();
        for sheet in SHEETS {
            // Help indents them, and a terminal of 80 columns would break longer ones.
            assert_eq!(sheet.examples.lines().find(|line| line.len() > 77), None);
            let joined = sheet.examples.replace("\\\n", "");
            for line in joined.lines().filter(|line| !line.starts_with('#') && !line.is_empty()) {
                let command = &line[line.find("nats-rs ").unwrap_or_else(|| panic!("{line} calls nothing"))..];
                let words = cmd_base::translate::split_words(command).expect("quotes that match");
                let words: Vec<String> = words.into_iter().take_while(|word| word != "<" && word != ">").collect();
                if words[1] == "serve" {
                    options::parse_arguments(&words[2..]).expect(line);
                    continue;
                }
                let arguments = crate::spelling::translate(words.iter().map(OsString::from).collect(), &root);
                if let Err(error) = crate::numbers::matches(&mut parser, &arguments) {
                    panic!("{line}: {error}");
                }
            }
        }
    }

    #[test]
    fn every_group_and_the_most_used_commands_have_examples() {
        fn groups(command: &Command, path: &str, found: &mut Vec<String>) {
            if command.has_subcommands() && !command.is_hide_set() {
                found.push(path.to_owned());
                for below in command.get_subcommands() {
                    groups(below, &format!("{path} {}", below.get_name()), found);
                }
            }
        }
        let root = in_help(cli::command());
        let mut wanted: Vec<String> = MOST_USED.split(", ").map(str::to_owned).collect();
        groups(&root, "", &mut wanted);
        wanted.retain(|path| {
            let command = path.split_whitespace().try_fold(&root, |group, word| group.find_subcommand(word));
            command.expect(path).get_after_help().is_none_or(|help| !help.to_string().starts_with("Examples:"))
        });
        assert!(wanted.is_empty(), "no examples: {wanted:?}");
    }

    #[test]
    fn a_command_gets_only_its_own_examples() {
        assert!(of(&["stream", "rm"]).iter().all(|example| !example.contains("rmm")));
        assert!(of(&["serve"]).iter().all(|example| example.contains("nats-rs serve -")));
        let page = crate::generate::manual_page(&["s".into(), "add".into()]).expect("rendered").expect("a page");
        let page = String::from_utf8(page).expect("text");
        assert!(page.contains(".SH EXAMPLES\n.nf\n# Create") && page.contains(r"\-\-subjects \*(Aqorders.>"), "{page}");
    }
}
