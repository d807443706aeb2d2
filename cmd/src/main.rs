//! nats-rs: a NATS server and the toolkit of its operators in one program.
//!
//! Owns the start of the process: which tool was called, the runtime, signals and the exit status. Everything else is in
//! [`cli`] (what can be said on the command line), [`commands`] (what each command does) and [`cmd_serve`] (the server).

mod blank_values;
mod cli;
mod commands;
mod completion;
mod dialog;
mod early_flags;
mod effects;
mod examples;
mod explanation;
mod generate;
mod help;
mod mistakes;
mod names;
mod nats_top;
mod numbers;
mod on_demand;
mod repeated_flags;
mod runtime;
mod spelling;

use std::ffi::OsString;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use clap::Command;
use clap::error::ErrorKind;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::output::{self, OutputFormat};
use cmd_base::personality::Personality;
use cmd_serve::hidden_arguments;

use crate::cli::Cli;

fn main() -> ExitCode {
    // Only this crate is compiled with the flag for static linking.
    if cfg!(target_feature = "crt-static") {
        platform::resolve_host_names_without_libraries();
    }
    let arguments = hidden_arguments::arguments();
    // Before the server is looked for, since `help serve` is about its own flags.
    let arguments = if serve_arguments(&arguments).is_none() { spelling::named_flag(arguments) } else { arguments };
    match serve_arguments(&arguments) {
        Some(serve) => cmd_serve::run(&serve, &format!("\nExamples:\n{}", examples::indented(&["serve"]))),
        None => {
            let definition = cli::definition_for(&arguments);
            // The translation moves flags, so this looks at them as they were typed.
            let misplaced = mistakes::server_flags(&arguments, &definition);
            let arguments = spelling::translate(arguments, &definition);
            if completion::answer(&arguments) {
                return ExitCode::SUCCESS;
            }
            let personality = cli::personality(&arguments);
            if let Some(error) = misplaced
                && cli::parse(&arguments).is_err_and(|error| error.use_stderr())
            {
                return end_with(&error, personality);
            }
            match dialog::complete(arguments) {
                Ok(arguments) => run_tool(definition, &arguments),
                Err(error) => end_with(&error, personality),
            }
        }
    }
}

/// The server's own arguments when the server was called: by `serve` as the first argument, or under a name that ends in
/// `nats-server`. They are passed on untouched, since they follow Go's rules (`-js`, `--user x`), not ours.
fn serve_arguments(arguments: &[OsString]) -> Option<Vec<OsString>> {
    let (program, rest) = arguments.split_first()?;
    let stem = Path::new(program).file_stem()?.to_str()?;
    if stem.ends_with("nats-server") {
        return Some(rest.to_vec());
    }
    let (first, rest) = rest.split_first()?;
    (first == "serve").then(|| rest.to_vec())
}

/// What tools end with that were called in a wrong way.
const USAGE: u8 = 2;

/// What a check ends with that could not be made; 2 would tell monitoring of a failure.
const CHECK_UNKNOWN: u8 = 3;

/// Whether this is one of the checks that monitoring runs.
fn is_check(arguments: &[OsString]) -> bool {
    let mut words = arguments.iter().skip(1).filter_map(|word| word.to_str());
    words.any(|word| ["server", "srv", "sys", "system"].contains(&word)) && words.next() == Some("check")
}

/// The command that was called without the verb that it needs.
fn named_command(arguments: &[OsString]) -> Command {
    let mut root = cli::for_help();
    root.build();
    let words = arguments.iter().skip(1);
    words.fold(&root, |command, word| command.find_subcommand(word).unwrap_or(command)).clone()
}

/// The status of a command that was called in a wrong way.
fn usage_status(arguments: &[OsString]) -> u8 {
    match cli::personality(arguments) {
        _ if is_check(arguments) => CHECK_UNKNOWN,
        Personality::Official => 1,
        Personality::Own => USAGE,
    }
}

fn run_tool(definition: Command, arguments: &[OsString]) -> ExitCode {
    let personality = cli::personality(arguments);
    let cli = match cli::parse_with(definition, arguments) {
        Ok(cli) => cli,
        Err(error) if error.kind() == ErrorKind::MissingSubcommand => {
            let help = named_command(arguments).render_help();
            write!(std::io::stderr(), "{help}").ok();
            return ExitCode::from(usage_status(arguments));
        }
        Err(error) if error.kind() == ErrorKind::DisplayVersion && personality.is_official() => {
            // Scripts compare what is on standard output.
            output::tell(&error.to_string());
            writeln!(std::io::stdout(), "{}", cli::OFFICIAL_VERSION).ok();
            return ExitCode::SUCCESS;
        }
        Err(error) => {
            let error = if error.use_stderr() { mistakes::with_tips(error, arguments, &cli::command()) } else { error };
            // A closed pipe while printing help is nobody's problem.
            error.print().ok();
            return match u8::try_from(error.exit_code()).unwrap_or(USAGE) {
                USAGE => ExitCode::from(usage_status(arguments)),
                status => ExitCode::from(status),
            };
        }
    };
    let format = cli.global.format();
    match run_command(cli, arguments) {
        Ok(status) => status,
        Err(error) => {
            if let CommandErrorKind::Interrupted(signal) = error.kind() {
                signal.die();
            }
            report(&error, format, personality);
            let is_misused = error.kind() == CommandErrorKind::Usage;
            ExitCode::from(if is_misused { usage_status(arguments) } else { error.exit_status_of(personality) })
        }
    }
}

fn run_command(mut cli: Cli, arguments: &[OsString]) -> Result<ExitCode, CommandError> {
    cli.global.ask_for_secrets(|question| {
        if !std::io::IsTerminal::is_terminal(&std::io::stderr()) {
            return Err(CommandError::usage("ask:// needs a terminal; give the password or token itself"));
        }
        tui::read_secret(question)?.ok_or_else(|| CommandError::message(CommandErrorKind::Refused, "cancelled"))
    })?;
    let needs_threads = cli.command.needs_threads();
    runtime::run(cli.global, needs_threads, async |invocation| match commands::run(cli.command, invocation).await {
        Ok(()) => Ok(()),
        Err(error) if cli.effects.changes_server() && error.leaves_outcome_open() => {
            let error = error
                .hint("the outcome is unknown: the server may have carried out the last request, or may still do so");
            Err(explanation::explained(error, arguments, invocation).await)
        }
        Err(error) => Err(explanation::explained(error, arguments, invocation).await),
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Ends the process with an error that came before the command was run.
fn end_with(error: &CommandError, personality: Personality) -> ExitCode {
    if let CommandErrorKind::Interrupted(signal) = error.kind() {
        signal.die();
    }
    report(error, OutputFormat::Table, personality);
    ExitCode::from(error.exit_status_of(personality))
}

/// Shows an error on standard error, as an object when the output is meant for programs.
fn report(error: &CommandError, format: OutputFormat, personality: Personality) {
    if error.is_silent() {
        return;
    }
    let text = match format {
        _ if personality.is_official() => error.to_official_text(),
        OutputFormat::Table => error.to_text(),
        OutputFormat::Json | OutputFormat::Yaml | OutputFormat::Jsonl => error.to_json(),
    };
    output::tell(&text);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_that_was_called_in_a_wrong_way_is_unknown() {
        let is = |line: &str| is_check(&line.split(' ').map(OsString::from).collect::<Vec<_>>());
        assert!(is("nats-rs server check strem") && is("nats-rs -s nats://a srv check stream --nonsense"));
        assert!(!is("nats-rs server ls --check") && !is("nats-rs stream check ORDERS"));
    }

    #[test]
    fn the_help_is_that_of_the_last_noun() {
        let help = |line: &str| {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            named_command(&words).render_help().to_string()
        };
        assert!(help("x -s url s").contains("Create a stream"));
        assert!(help("x server").contains("Report connections, accounts, JetStream"));
        assert!(help("x").contains("Publish messages"));
    }

    /// Every flag of a command and of those below it that may take a secret.
    fn suspicious_flags(command: &Command) -> Vec<String> {
        const SIGNS: [&str; 7] = ["pass", "token", "secret", "seed", "jwt", "cred", "key"];
        let is_harmless = |flag: &clap::Arg| {
            flag.get_value_names()
                .unwrap_or_default()
                .iter()
                .any(|name| ["FILE", "CREDENTIAL", "POSITION"].contains(&name.as_str()))
        };
        let own = command.get_arguments().filter(|flag| flag.get_action().takes_values() && !is_harmless(flag));
        let own = own.filter_map(|flag| flag.get_long()).filter(|name| SIGNS.iter().any(|sign| name.contains(sign)));
        own.map(str::to_owned).chain(command.get_subcommands().flat_map(suspicious_flags)).collect()
    }

    #[test]
    fn each_flag_with_a_secret_is_hidden() {
        for flag in suspicious_flags(&cli::definition()) {
            assert!(hidden_arguments::SECRET_FLAGS.contains(&flag.as_str()), "--{flag} takes a secret: hide it");
        }
    }

    fn serve(words: &[&str]) -> Option<Vec<OsString>> {
        serve_arguments(&words.iter().map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn the_server_gets_its_arguments_untouched() {
        assert_eq!(serve(&["/bin/nats-server", "-js", "-p", "-1"]), Some(vec!["-js".into(), "-p".into(), "-1".into()]));
        assert_eq!(serve(&["nats-rs", "serve", "--user", "a"]), Some(vec!["--user".into(), "a".into()]));
        assert_eq!(serve(&["nats-rs", "serve"]), Some(Vec::new()));
        assert_eq!(serve(&["nats-rs", "pub", "serve"]), None);
        assert_eq!(serve(&["nats-rs"]), None);
        assert_eq!(serve(&[]), None);
    }
}
