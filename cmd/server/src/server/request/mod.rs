//! `nats-rs server request`: what servers answer to a monitoring request, unchanged.

mod kinds;
mod profile;

use client::ServerAnswer;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{OrderedJson, ServerApiError, ServerInfo};
use serde::{Serialize, Serializer};
use serde_json::{Map, Value};

use self::kinds::Kind;
use super::selection::SelectionArgs;
use super::source::SourceArgs;
use super::{expect_servers, no_answer, system_error};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    selection: SelectionArgs,
    #[command(flatten)]
    source: SourceArgs,
    /// Maximum number of records per server
    #[arg(long, global = true, default_value_t = 2048)]
    limit: i64,
    /// Number of records to skip per server
    #[arg(long, global = true, default_value_t = 0)]
    offset: i64,
    #[command(subcommand)]
    kind: Kind,
}

/// An answer in the envelope in which the server sent it, or without one if there was none.
struct Answer {
    answer: ServerAnswer<OrderedJson>,
    is_bare: bool,
}

#[derive(Serialize)]
struct AnswerFields<'a> {
    server: &'a ServerInfo,
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<&'a OrderedJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a ServerApiError>,
}

impl Answer {
    /// How many records follow a full page that begins at `offset`.
    fn omitted(&self, offset: i64, limit: i64) -> Option<u64> {
        let report = self.answer.report.as_ref().ok()?;
        let page = ["connections", "subscriptions_list", "account_details"].iter().find_map(|name| report.get(name));
        let OrderedJson::Array(page) = page? else { return None };
        let total = report.get("total")?.as_f64()? as u64;
        total
            .checked_sub(offset.max(0).unsigned_abs() + page.len() as u64)
            .filter(|omitted| *omitted > 0 && page.len() as i64 >= limit)
    }

    /// Whether a list of connections has any; a refusal is worth reading, too.
    fn has_connections(&self) -> bool {
        let Ok(report) = &self.answer.report else { return true };
        serde_json::to_value(report).is_ok_and(|report| report["num_connections"].as_u64() != Some(0))
    }
}

impl Serialize for Answer {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let Self { answer, is_bare } = self;
        if let (true, Ok(report)) = (is_bare, &answer.report) {
            return report.serialize(to);
        }
        let data = answer.report.as_ref().ok();
        let error = answer.report.as_ref().err();
        AnswerFields { server: &answer.server, data, error }.serialize(to)
    }
}

/// Asks and prints; for people one line of JSON per server, as the official tool does.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    match &args.kind {
        Kind::Kick(kick) => return super::kick::run(kick, invocation).await,
        Kind::Profile(profile) => return profile::run(profile, args, invocation).await,
        Kind::Accounts(_)
        | Kind::Connections(_)
        | Kind::Gateways(_)
        | Kind::Ipqueue(_)
        | Kind::JetstreamHealth(_)
        | Kind::Jetstream(_)
        | Kind::Leafnodes(_)
        | Kind::Raft(_)
        | Kind::Routes(_)
        | Kind::Subscriptions(_)
        | Kind::Variables(_)
        | Kind::Statistics(_)
        | Kind::Id(_)
        | Kind::Expvar(_) => {}
    }
    let Some(question) = args.kind.question() else { return Ok(()) };
    let mut options = match question.options {
        Value::Object(members) => members,
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_) => Map::new(),
    };
    if question.is_paged {
        options.insert("limit".to_owned(), args.limit.into());
        options.insert("offset".to_owned(), args.offset.into());
    }
    let source = args.source.open(invocation).await?;
    for (_, value) in options.iter_mut().filter(|(name, _)| ["account", "acc", "account_name"].contains(&name.as_str()))
    {
        if let Some(account) = value.as_str() {
            *value = invocation.find_account(&source, Some(account)).await?.into();
        }
    }
    let servers = args.selection.selection();
    let answers = source.ask(question.request, &options, &servers, question.expected).await;
    let is_bare = question.request == ServerRequest::Idz;
    let answers = answers.map_err(system_error)?.into_iter().map(|answer| Answer { answer, is_bare });
    let mut answers: Vec<Answer> = answers.collect();
    if answers.is_empty() {
        return Err(no_answer());
    }
    let count = answers.len();
    if matches!(&args.kind, Kind::Connections(connections) if connections.filter_empty) {
        answers.retain(|answer| answer.has_connections());
    }
    invocation.output.show_list(&answers, lines)?;
    for answer in &answers {
        if let Some(omitted) = answer.omitted(args.offset, args.limit) {
            let omitted = cmd_base::quantity::counted(omitted, "record");
            let server = &answer.answer.server.name;
            cmd_base::document::warn(&format!(
                "the report of {server:?} omits {omitted}; raise --limit, or use --offset"
            ));
        }
    }
    let refusals = answers.iter().filter_map(|answer| answer.answer.report.as_ref().err());
    let refusals = refusals.map(|error| CommandError::message(CommandErrorKind::Failed, error.description.clone()));
    CommandError::of_many(
        refusals.collect(),
        count,
        "all servers rejected the request",
        "servers rejected the request",
    )?;
    expect_servers(question.expected, count)
}

fn lines(answers: &[Answer]) -> Vec<Block> {
    if answers.is_empty() {
        return Vec::new();
    }
    let mut text = String::new();
    for answer in answers {
        // Answers were made of JSON and hold nothing else.
        text += &serde_json::to_string(answer).unwrap_or_default();
        text.push('\n');
    }
    vec![Block::lines(text)]
}
