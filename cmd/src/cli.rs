//! What can be said on the command line: the global flags, and the commands of [`crate::commands`].

use std::ffi::OsString;

use clap::builder::PossibleValue;
use clap::error::ErrorKind;
use clap::{Arg, Args, Command, CommandFactory, FromArgMatches, Parser};
use cmd_base::global::{GlobalArgs, hidden_options};
use cmd_base::personality::Personality;

use crate::effects::{self, Effects};
use crate::repeated_flags::SingleFlags;
use crate::{commands, early_flags, examples, help, mistakes, numbers, on_demand};

/// The version of nats-server whose behaviour this program follows.
const EMULATED_VERSION: &str = "2.15.1";

/// The version of the official tool whose behaviour a link named `nats` has.
pub(crate) const OFFICIAL_VERSION: &str = "0.4.0";

const AFTER_HELP: &str = "Exit status:
  0  success                    5  JetStream unavailable, no quorum
  1  the operation failed       6  timeout, no responders, server unreachable
  2  wrong usage                7  authentication failed or permission denied
  3  object or file not found   8  not confirmed, or blocked by a safety check
  4  a check found a problem    9  some operations failed, or data is missing
  130/143  ended by a signal    141  broken pipe

Data in use:
  Reading takes no job from a work queue, and sends no old message to subscribers.
  With status 0, an export, copy or list has all that existed while the command ran.
  Only a backup is a snapshot of one moment. A command that knows of missing or doubled
  data refuses to start, or does the rest, warns even with --quiet, and exits with 9.
  A failure leaves the old state, or says what is done and what is unknown. After a
  timeout, the server may still make the change.

Logins:
  A command takes its whole login from the command line, else from the variables, else
  from the context. A login in an address counts too, and wins over a typed --user.

Slow networks:
  For JetStream requests, --timeout does not count while a response is arriving, and an
  upload gets the time that it needs at 64 kbit/s. A command that reads messages waits
  20 s for a lost server or leader.

Local files:
  A file is replaced completely or not at all, so the disk needs room for both versions.
  It keeps its mode, owner and ACL, but no other extended attributes. Credentials,
  contexts and audit archives become private if every user could read them. A crash can
  damage a file that has to be overwritten: one with several hard links, a mount point,
  one of another owner, or one in a directory that you cannot write. Only a killed
  command leaves a temporary file, named .nats-rs-*.

Contexts, connection flags and NATS_* variables are those of the official nats tool.
Called through a link named nats, this program behaves as that tool.";

/// A NATS server and its command-line tools.
#[derive(Debug, Parser)]
#[command(
    name = "nats-rs",
    version = version(),
    about = "A NATS server and its command-line tools",
    after_long_help = AFTER_HELP,
    max_term_width = 120,
    infer_long_args = false,
    args_override_self = true,
    arg_required_else_help = true,
    subcommand_required = true,
    disable_help_subcommand = true
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: GlobalArgs,
    #[command(subcommand)]
    pub(crate) command: commands::Command,
    #[arg(skip)]
    pub(crate) effects: Effects,
}

/// Where the options are described that all commands share.
const SHARED_OPTIONS: &str = "Options of all commands, such as --server and --output: nats-rs --help";
/// The same for commands that connect to nothing.
const SHARED_OPTIONS_OFFLINE: &str = "Options of all commands, such as --output: nats-rs --help";

/// Returns all commands and flags.
pub(crate) fn definition() -> Command {
    mistakes::with_synonyms(on_demand::defined(Cli::command(), |_| true))
}

/// Returns what is needed to read these arguments: nouns that they do not name may lack their verbs.
pub(crate) fn definition_for(arguments: &[OsString]) -> Command {
    let root = Cli::command();
    // Any other flag before the command is looked up in all commands.
    let needs_all = !has_command_after_global_flags(arguments, &root);
    mistakes::with_synonyms(on_demand::defined(root, |noun| needs_all || is_named(noun, arguments)))
}

fn has_command_after_global_flags(arguments: &[OsString], root: &Command) -> bool {
    let mut words = arguments.iter().skip(1).map(|word| word.to_str().unwrap_or_default());
    while let Some(word) = words.next() {
        let Some(flag) = root.get_arguments().find(|flag| early_flags::is(flag, word)) else {
            return root.find_subcommand(word).is_some();
        };
        if early_flags::takes_next(flag, word) {
            words.next();
        }
    }
    false
}

/// Whether any argument is a name of the command. clap enters no other command.
fn is_named(command: &Command, arguments: &[OsString]) -> bool {
    let mut names = command.get_all_aliases().chain([command.get_name()]);
    names.any(|name| arguments.iter().any(|word| word == name))
}

/// The command line as people see it: the help of a command lists its own options and refers to the shared ones.
pub(crate) fn command() -> Command {
    with_references(definition(), |_| true)
}

/// The same with examples, and with the commands by topic. It serves only to print help.
pub(crate) fn for_help() -> Command {
    help::by_topic(examples::in_help(command()))
}

/// Prepares the help of those commands of the first level that `is_needed` chooses.
fn with_references(definition: Command, is_needed: impl Fn(&Command) -> bool) -> Command {
    help::hide_duplicates(definition.mut_subcommands(|command| {
        if is_needed(&command) { refer("", command.args(hidden_options())) } else { command }
    }))
}

/// Ends the help of a command, and of those below it, with a reference to the shared options.
fn refer(parent: &str, command: Command) -> Command {
    let path = format!("{parent} {}", command.get_name());
    let path = path.trim_start();
    // A context saves the flags of a connection.
    let takes_server = effects::connects(path) || parent == "context";
    let text = if takes_server { SHARED_OPTIONS } else { SHARED_OPTIONS_OFFLINE };
    command.mut_args(without_empty_list).after_help(text).mut_subcommands(|command| refer(path, command))
}

/// Some arguments have values that are hidden, because their help explains them: an empty list would say nothing.
fn without_empty_list(argument: Arg) -> Arg {
    let is_empty = argument.get_possible_values().iter().all(PossibleValue::is_hide_set);
    argument.hide_possible_values(is_empty)
}

/// The ids of the flags that every command knows.
pub(crate) fn shared_flags() -> Vec<String> {
    hidden_options().iter().map(|flag| flag.get_id().to_string()).collect()
}

/// Reads the arguments of the program, its name first.
pub(crate) fn parse(arguments: &[OsString]) -> Result<Cli, clap::Error> {
    parse_with(definition(), arguments)
}

/// As [`parse`], with the result of [`definition`] or [`definition_for`].
pub(crate) fn parse_with(definition: Command, arguments: &[OsString]) -> Result<Cli, clap::Error> {
    let is_typed = |command: &Command| is_named(command, arguments);
    let (mut command, single_flags) = SingleFlags::prepare(with_references(definition, is_typed), &is_typed);
    if personality(arguments).is_official() {
        command = requiring_stream(command);
    }
    let matches = numbers::matches(&mut command, arguments).map_err(|error| {
        if ![ErrorKind::DisplayHelp, ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand].contains(&error.kind()) {
            return error;
        }
        numbers::matches(&mut for_help(), arguments).err().unwrap_or(error)
    })?;
    single_flags.check(&command, &matches)?;
    let mut cli = Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))?;
    cli.effects = Effects::of(&effects::called(&command, &matches).0);
    cli.global.is_destructive = crate::blank_values::check(&command, &matches)?;
    cli.global.record_typed(&matches);
    cli.global.personality = personality(arguments);
    Ok(cli)
}

/// The official tool lists the consumers of only one stream.
fn requiring_stream(command: Command) -> Command {
    let in_verb = |verb: Command| match verb.get_name() {
        "ls" => verb.mut_arg("stream", |stream| stream.required(true)),
        _ => verb,
    };
    command.mut_subcommands(|noun| if noun.get_name() == "consumer" { noun.mut_subcommands(in_verb) } else { noun })
}

/// The tool that was called, by the program's name among its arguments.
pub(crate) fn personality(arguments: &[OsString]) -> Personality {
    arguments.first().map_or(Personality::Own, |program| Personality::of_program(program))
}

/// Arguments that are passed on untouched.
#[derive(Clone, Debug, Args)]
pub(crate) struct ServeArgs {
    /// Flags of nats-server: -c FILE, -p PORT, -js, -D ...; 'nats-rs serve --help' lists them
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, value_name = "NATS-SERVER-FLAGS")]
    pub(crate) arguments: Vec<OsString>,
}

fn version() -> String {
    format!("{} (compatible with nats-server {EMULATED_VERSION})", env!("CARGO_PKG_VERSION"))
}

#[cfg(test)]
mod tests {
    use cmd_base::output::OutputFormat;

    use super::*;

    #[test]
    fn the_definition_is_consistent() {
        command().debug_assert();
    }

    #[test]
    fn only_the_nouns_that_a_line_can_need_have_their_verbs() {
        let nouns = |root: Command| -> Vec<String> {
            let nouns = root.get_subcommands().filter(|noun| noun.has_subcommands());
            nouns.map(|noun| noun.get_name().to_owned()).collect()
        };
        let needed = |line: &str| nouns(definition_for(&line.split(' ').map(OsString::from).collect::<Vec<_>>()));
        assert_eq!(needed("x -s url --output=json str ls"), ["stream"]);
        assert_eq!(needed("x backup account dir"), ["account", "backup"]);
        assert_eq!(needed("x --force kv del B"), nouns(definition()));
    }

    #[test]
    fn only_the_official_tool_needs_a_stream_to_list_consumers() {
        let kind =
            |line: &str| parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>()).err().map(|it| it.kind());
        assert_eq!(kind("nats consumer ls"), Some(ErrorKind::MissingRequiredArgument));
        for line in ["nats-rs consumer ls", "nats consumer ls S", "nats consumer ls --all-accounts"] {
            assert_eq!(kind(line), None, "{line}");
        }
    }

    /// An argument with the id of a global flag would take its place.
    #[test]
    fn no_command_has_an_argument_that_hides_a_global_flag() {
        fn walk(command: &Command, globals: &[String]) {
            for argument in command.get_positionals() {
                let id = argument.get_id().to_string();
                assert!(!globals.contains(&id), "{} has an argument {id:?}", command.get_name());
            }
            command.get_subcommands().for_each(|command| walk(command, globals));
        }
        let root = command();
        let globals = root.get_arguments().filter(|argument| argument.is_global_set());
        walk(&root, &globals.map(|argument| argument.get_id().to_string()).collect::<Vec<_>>());
    }

    #[test]
    fn the_help_of_a_command_refers_to_the_options_of_all() {
        let mut root = command();
        root.build();
        assert!(root.render_long_help().to_string().contains("Connection options"));
        for (words, reference) in [
            (&["stream", "cluster", "step-down"][..], SHARED_OPTIONS),
            (&["backup", "restore"], SHARED_OPTIONS),
            (&["backup", "cat"], SHARED_OPTIONS_OFFLINE),
            (&["store", "verify"], SHARED_OPTIONS_OFFLINE),
        ] {
            let command =
                words.iter().fold(&mut root, |command, word| command.find_subcommand_mut(word).expect("there"));
            let help = command.render_long_help().to_string();
            assert!(help.trim_end().ends_with(reference) && !help.contains("--context <"), "{help}");
        }
        // They may be given to every command all the same.
        let cli = parse(&["nats-rs", "store", "ls", "dir", "--server", "x", "-o", "json"].map(OsString::from));
        assert_eq!(cli.expect("valid").global.format(), OutputFormat::Json);
    }

    #[test]
    fn global_flags_work_on_both_sides_of_the_command() {
        for words in [["nats-rs", "-o", "json", "rtt"], ["nats-rs", "rtt", "-o", "json"]] {
            let cli = parse(&words.map(OsString::from)).expect("valid");
            assert_eq!(cli.global.format(), OutputFormat::Json);
        }
    }
}
