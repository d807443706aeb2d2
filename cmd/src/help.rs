//! The program's own help, which lists the commands by topic, and only one of those that do the same.

use clap::Command;
use cmd_base::findings::wrapped;

/// The topics with their commands.
const TOPICS: [(&str, &[&str]); 8] = [
    ("Run a server", &["serve", "signal", "health", "config"]),
    ("Find a problem", &["doctor", "top", "events", "flows", "trace", "errors", "audit"]),
    ("Send and receive messages", &["pub", "sub", "req", "reply", "service", "wait"]),
    (
        "Use JetStream",
        &["stream", "consumer", "kv", "object", "counter", "account", "apply", "diff", "export-config", "schema"],
    ),
    ("Operate servers and clusters", &["server", "meta", "raft", "auth"]),
    ("Back up, repair and move data", &["backup", "store", "migrate"]),
    ("Measure", &["bench", "rtt", "latency", "traffic"]),
    ("Set up this tool", &["context", "cheat", "completions", "man"]),
];

/// Commands of the official tool, each with the command that help and docs show instead.
const DUPLICATES: [(&[&str], &str); 9] = [
    (&["stream", "backup"], "backup create"),
    (&["stream", "restore"], "backup restore"),
    (&["account", "backup"], "backup create --all"),
    (&["account", "restore"], "backup restore --all"),
    (&["server", "cluster", "step-down"], "meta step-down"),
    (&["server", "cluster", "peer-remove"], "meta peer-remove"),
    (&["server", "cluster", "evacuate"], "meta evacuate"),
    (&["server", "cluster", "cancel-move"], "meta cancel-move"),
    (&["server", "cluster", "rescue"], "meta rescue"),
];

/// Removes the duplicates from lists of commands. They still run, and their own help names the other command.
pub(crate) fn hide_duplicates(root: Command) -> Command {
    DUPLICATES.iter().fold(root, |root, (path, shown)| hide(root, path, shown))
}

fn hide(command: Command, path: &[&str], shown: &str) -> Command {
    let Some((name, rest)) = path.split_first() else {
        return command.hide(true).about(format!("The same as 'nats-rs {shown}'"));
    };
    // `mut_subcommand` would move the command to the end of its list.
    command.mut_subcommands(|child| if child.get_name() == *name { hide(child, rest, shown) } else { child })
}

/// The heading of commands that have no topic.
const OTHERS: &str = "Other commands";

/// Returns the program with the list by topic in its help. Its commands are hidden, so it serves only to print help.
pub(crate) fn by_topic(root: Command) -> Command {
    let visible = || root.get_subcommands().filter(|command| !command.is_hide_set());
    let width = visible().map(|command| command.get_name().len()).max().unwrap_or(0);
    let has_topic = |command: &&Command| TOPICS.iter().any(|(_, names)| names.contains(&command.get_name()));
    let topics = TOPICS
        .iter()
        .map(|(topic, names)| (*topic, names.iter().filter_map(|name| root.find_subcommand(name)).collect::<Vec<_>>()));
    let header = root.get_styles().get_header();
    let literal = root.get_styles().get_literal();
    let mut list = String::new();
    for (topic, commands) in topics.chain([(OTHERS, visible().filter(|command| !has_topic(command)).collect())]) {
        if !commands.is_empty() {
            list += &format!("{header}{topic}:{header:#}\n");
            for command in commands {
                let name = command.get_name();
                let lines = wrapped(&format!("  {name:width$}  "), &summary(command));
                list += &lines.replacen(name, &format!("{literal}{name}{literal:#}"), 1);
            }
            list.push('\n');
        }
    }
    let template =
        format!("{{about-with-newline}}\n{{usage-heading}} {{usage}} <COMMAND>\n\n{list}{{all-args}}{{after-help}}");
    root.help_template(template).mut_subcommands(|command| command.hide(true))
}

fn summary(command: &Command) -> String {
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    match command.get_visible_aliases().collect::<Vec<_>>().as_slice() {
        [] => about,
        [alias] => format!("{about} [alias: {alias}]"),
        aliases => format!("{about} [aliases: {}]", aliases.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duplicate_is_hidden_and_names_a_listed_command() {
        let root = crate::cli::command();
        let find = |path: &[&str]| path.iter().try_fold(&root, |command, name| command.find_subcommand(name)).unwrap();
        for (path, shown) in DUPLICATES {
            assert!(find(path).is_hide_set(), "{path:?}");
            assert!(!find(&shown.split(' ').take(2).collect::<Vec<_>>()).is_hide_set(), "{shown}");
        }
    }

    #[test]
    fn each_command_is_listed_once_even_without_a_topic() {
        let root = crate::cli::command().subcommand(Command::new("novel").about("Has no topic"));
        let help = by_topic(root.clone()).render_help().to_string();
        for name in root.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name) {
            assert_eq!(help.lines().filter(|line| line.starts_with(&format!("  {name} "))).count(), 1, "{name}");
        }
        assert!(help.contains(OTHERS), "{help}");
    }
}
