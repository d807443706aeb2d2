//! `nats-rs schema request`.

use bytes::Bytes;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use serde_json::Value;

use super::{judge, named};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject of the request, for example $JS.API.INFO
    subject: String,
    /// Body of the request
    #[arg(default_value = "")]
    body: String,
    /// Schema of the response; default: the one that the response names
    #[arg(long)]
    schema: Option<String>,
    /// Also print the response
    #[arg(long)]
    show: bool,
}

/// Sends a request and checks the answer against the schema that its `type` names.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let answer = connection.request(&args.subject, None, Bytes::from(args.body.clone())).await?;
    let value: Value = serde_json::from_slice(&answer.payload).map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("the response is not JSON: {error}"))
    })?;
    if args.show {
        invocation.remark(&format!("{value:#}"));
    }
    let told = value.get("type").and_then(Value::as_str);
    let Some(name) = args.schema.as_deref().or(told) else {
        return Err(CommandError::message(CommandErrorKind::Failed, "the response does not name its type")
            .hint("name the expected schema with --schema"));
    };
    if let (Some(wanted), Some(told)) = (&args.schema, told)
        && named(wanted)?.id() != told
    {
        return Err(CommandError::message(CommandErrorKind::Failed, format!("the response is a {told}")));
    }
    judge(named(name)?, "the response", &value, invocation)
}
