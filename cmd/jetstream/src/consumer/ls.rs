//! `nats-rs consumer ls`.

use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::report::blocks;
use crate::official;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Accepted for compatibility
    #[arg(long, hide = true)]
    no_select: bool,
}

/// Lists the consumers.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    if args.names && !args.condition.is_given() {
        let names = jetstream.consumer_names(&args.stream).await?;
        return Ok(invocation.output.show_names(&names)?);
    }
    let mut listed = jetstream.consumers(&args.stream).await?;
    args.condition.retain(&mut listed.items)?;
    listed.items.sort_by(|a, b| a.name.cmp(&b.name));
    if args.names {
        let names: Vec<&str> = listed.items.iter().map(|info| info.name.as_str()).collect();
        return Ok(invocation.output.show_names(&names)?);
    }
    let view = |consumers: &[_]| blocks(consumers, false);
    invocation.output.show_list_as(&listed.items, view, || official::consumer_names(&listed.items))?;
    crate::stream::report::remark_unlisted(&listed, "consumer", invocation);
    Ok(())
}
