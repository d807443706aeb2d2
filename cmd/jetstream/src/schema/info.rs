//! `nats-rs schema info`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View, to_yaml};
use serde::Serialize;
use serde_json::Value;

use super::named;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the schema, with or without io.nats.jetstream.api.v1.
    schema: String,
    /// Print it as YAML, like -o yaml
    #[arg(long)]
    yaml: bool,
}

/// A schema; for people it is JSON, too.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct Document(Value);

impl View for Document {
    fn view(&self) -> Vec<Block> {
        vec![Block::lines(format!("{:#}", self.0))]
    }
}

/// Shows a schema.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let document = named(&args.schema)?.document();
    if args.yaml {
        return Ok(invocation.output.text(&to_yaml(&document))?);
    }
    Ok(invocation.output.show(&Document(document))?)
}
