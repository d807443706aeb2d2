//! Asks at a terminal for what a command line leaves out: names, and the settings of new streams, consumers and contexts.
//!
//! Answers become arguments, so the same code reads both. Scripts are never asked.

use std::ffi::OsString;
use std::io::{self, IsTerminal};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, Command};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::{output, prompt, shell};

use crate::names::{Line, Named};
use crate::spelling::flags_end;
use crate::{cli, runtime};

/// Names that are listed at once.
const NAMES_MAX: usize = 30;

/// A setting that is asked for if a command has no flags.
struct Question {
    /// The flag that takes the answer.
    flag: &'static str,
    text: &'static str,
    /// What applies without an answer.
    default: &'static str,
}

const fn question(flag: &'static str, text: &'static str, default: &'static str) -> Question {
    Question { flag, text, default }
}

const STREAM: [Question; 6] = [
    question("subjects", "Subjects to store, separated by commas", "the name of the stream"),
    question("storage", "Storage: file or memory", "file"),
    question("retention", "Retention: limits, interest or work", "limits"),
    question("max-msgs", "Maximum number of messages", "unlimited"),
    question("max-bytes", "Maximum size, such as 10GB", "unlimited"),
    question("max-age", "Maximum message age, such as 7d", "unlimited"),
];

const CONSUMER: [Question; 6] = [
    question("filter", "Only messages of these subjects", "all"),
    question("deliver", "Start with: all, new, last, subject, a sequence, a time or an age", "all"),
    question("ack", "Acknowledgements: explicit, all or none", "explicit"),
    question("max-deliver", "Maximum number of deliveries per message", "unlimited"),
    question("order-by", "Order by key (nats-rs only): subject, or token positions", "none"),
    question("dead-letter", "Dead letters (nats-rs only): max_deliver, term or max_deliver,term", "none"),
];

/// Asks for missing arguments of the program if it runs at a terminal and questions are allowed.
///
/// # Errors
/// Names cannot be listed, or the user gives no answer.
pub(crate) fn complete(arguments: Vec<OsString>) -> Result<Vec<OsString>, CommandError> {
    if !prompt::is_answerable() || !io::stdout().is_terminal() {
        return Ok(arguments);
    }
    // Most command lines are complete, which is quickly found out.
    let is_form = arguments.iter().any(|word| ["add", "create", "new", "save"].iter().any(|verb| word == verb));
    let is_missing = |error: clap::Error| error.kind() == ErrorKind::MissingRequiredArgument;
    if !is_form && !cli::parse(&arguments).is_err_and(is_missing) {
        return Ok(arguments);
    }
    let Some(line) = Line::read(&arguments) else { return Ok(arguments) };
    let Some(global) = line.global().filter(|global| global.allows_questions()) else { return Ok(arguments) };
    if missing_name(&arguments, &line).is_none() && Form::of(&line).is_none() {
        return Ok(arguments);
    }
    runtime::run(global, false, async |invocation| {
        let arguments = choose_names(arguments, invocation).await?;
        match Line::read(&arguments).and_then(|line| Form::of(&line)) {
            Some(form) => form.fill(arguments).await,
            None => Ok(arguments),
        }
    })
}

/// Offers lists until no name is missing that could be chosen from one.
async fn choose_names(mut arguments: Vec<OsString>, invocation: &Invocation) -> Result<Vec<OsString>, CommandError> {
    while let Some(line) = Line::read(&arguments)
        && let Some(named) = missing_name(&arguments, &line)
    {
        let names = named.list(&line, invocation).await?;
        if names.is_empty() {
            return Err(CommandError::message(CommandErrorKind::NotFound, format!("there is no {}", named.noun())));
        }
        let name = choose(named.noun(), &names).await?;
        // Another user may have given it the name of a flag.
        if name.starts_with('-') && flags_end(&arguments) == arguments.len() {
            arguments.push("--".into());
        }
        arguments.push(name.into());
    }
    Ok(arguments)
}

/// What the first missing argument names, if it is something that exists.
fn missing_name(arguments: &[OsString], line: &Line) -> Option<Named> {
    let error = cli::parse(arguments).err().filter(|error| error.kind() == ErrorKind::MissingRequiredArgument)?;
    let Some(ContextValue::Strings(missing)) = error.get(ContextKind::InvalidArg) else { return None };
    let words = line.command();
    let mut root = cli::command();
    root.build();
    let command = words.iter().try_fold(&root, |command: &Command, word| command.find_subcommand(word))?;
    let is_missing = |argument: &&Arg| missing.contains(&argument.to_string());
    Named::of(&words, command.get_positionals().find(is_missing)?.get_id().as_str())
}

/// Lets the user choose a name by its number, itself or a part of it.
async fn choose(noun: &str, names: &[String]) -> Result<String, CommandError> {
    let mut offered: Vec<&String> = names.iter().collect();
    loop {
        let lines = offered.iter().take(NAMES_MAX).enumerate().map(|(at, name)| format!("{:>4}  {name}\n", at + 1));
        output::tell(&lines.collect::<String>());
        if offered.len() > NAMES_MAX {
            output::tell(&format!("      and {} more\n", offered.len() - NAMES_MAX));
        }
        let answer = prompt::ask(&format!("Which {noun}? Number, name or part of it:")).await?;
        let by_number = answer.parse::<usize>().ok().and_then(|number| offered.get(number.checked_sub(1)?));
        if let Some(name) = names.iter().find(|name| **name == answer).or(by_number.copied()) {
            return Ok(name.clone());
        }
        let part = answer.to_lowercase();
        let matching: Vec<&String> = names.iter().filter(|name| name.to_lowercase().contains(&part)).collect();
        match matching.as_slice() {
            [] => output::tell(&format!("There is no {noun} {answer:?}\n")),
            [name] => return Ok((*name).clone()),
            _ => offered = matching,
        }
    }
}

/// The settings of something new.
enum Form {
    Stream { has_name: bool },
    Consumer { has_name: bool },
    Context { has_name: bool },
}

impl Form {
    /// The form that a command needs: one that creates something, and has no flags that say how.
    fn of(line: &Line) -> Option<Self> {
        let own = line.own();
        let is_typed = |id: &str| own.value_source(id) == Some(ValueSource::CommandLine);
        let typed: Vec<&str> = own.ids().map(clap::Id::as_str).filter(|id| is_typed(id)).collect();
        let has_name = typed.contains(&"name");
        // Where the server is says nothing about a stream.
        let shared = cli::shared_flags();
        let is_own_flag = |id: &&str| !["name", "stream"].contains(id) && !shared.iter().any(|flag| flag == id);
        let has_flags = typed.iter().any(is_own_flag);
        match line.command().as_slice() {
            ["stream", "add"] if !has_flags => Some(Self::Stream { has_name }),
            ["consumer", "add"] if !has_flags => Some(Self::Consumer { has_name }),
            ["context", "add"] if typed.iter().all(|id| *id == "name") => Some(Self::Context { has_name }),
            _ => None,
        }
    }

    /// Asks for everything, and adds the answers to the arguments.
    async fn fill(self, mut arguments: Vec<OsString>) -> Result<Vec<OsString>, CommandError> {
        let given = arguments.clone();
        match self {
            Self::Stream { has_name } => {
                if !has_name {
                    arguments.push(required("Name of the stream").await?.into());
                }
                settings(&STREAM, &mut arguments).await?;
            }
            Self::Consumer { has_name } => {
                if !has_name {
                    let text = "Name of the consumer [none: it disappears when unused]:";
                    let name = prompt::ask(text).await?;
                    if !name.is_empty() {
                        arguments.push(name.into());
                    }
                }
                settings(&CONSUMER, &mut arguments).await?;
            }
            Self::Context { has_name } => {
                if !has_name {
                    arguments.push(required("Name of the context").await?.into());
                }
                return login(arguments).await;
            }
        }
        let mut known = given.iter().peekable();
        let added = arguments.iter().filter(|word| known.next_if_eq(word).is_none()).map(|word| word.to_string_lossy());
        if given.len() < arguments.len() {
            output::tell(&format!("Added arguments: {}\n", shell::words(added)));
        }
        Ok(arguments)
    }
}

async fn required(text: &str) -> Result<String, CommandError> {
    loop {
        let answer = prompt::ask(&format!("{text}:")).await?;
        if !answer.is_empty() {
            return Ok(answer);
        }
    }
}

async fn settings(questions: &[Question], arguments: &mut Vec<OsString>) -> Result<(), CommandError> {
    for question in questions {
        setting(question, arguments).await?;
    }
    Ok(())
}

/// Asks for a setting until the answer can be read; returns whether there was one.
async fn setting(question: &Question, arguments: &mut Vec<OsString>) -> Result<bool, CommandError> {
    loop {
        let answer = prompt::ask(&format!("{} [{}]:", question.text, question.default)).await?;
        if answer.is_empty() || answer == question.default {
            return Ok(false);
        }
        let at = flags_end(arguments);
        arguments.insert(at, format!("--{}={answer}", question.flag).into());
        let Err(error) = cli::parse(arguments) else { return Ok(true) };
        arguments.remove(at);
        let text = error.to_string();
        output::tell(&format!("{}\n", text.lines().next().unwrap_or_default()));
    }
}

/// The server of a new context, and how to log in to it.
async fn login(mut arguments: Vec<OsString>) -> Result<Vec<OsString>, CommandError> {
    let url = std::env::var("NATS_URL").ok().filter(|url| !url.is_empty());
    let url = url.unwrap_or_else(|| client::Context::default().servers().to_owned());
    let server = prompt::ask(&format!("Server URLs, separated by commas [{url}]:")).await?;
    if !server.is_empty() {
        arguments.push(format!("--server={server}").into());
    }
    if setting(&question("user", "User", "none"), &mut arguments).await? {
        let password = prompt::ask_secret("Password:").await?;
        arguments.push(format!("--password={password}").into());
    } else {
        setting(&question("creds", "Credentials file", "none"), &mut arguments).await?;
    }
    let is_selected = prompt::ask("Use it by default? [y/N]").await?;
    if ["y", "yes"].contains(&is_selected.to_lowercase().as_str()) {
        arguments.push("--select".into());
    }
    Ok(arguments)
}
