//! `nats-rs context add`.

use client::secret::{self, Environment};
use client::{Context, ContextFiles};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::info;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of the context
    name: String,
    #[command(flatten)]
    pub(super) changes: Changes,
}

/// What besides the connection flags can be changed.
#[derive(Debug, clap::Args)]
pub(crate) struct Changes {
    /// Description of the context
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Also select it
    #[arg(long)]
    select: bool,
    /// Store the content of credentials files in the context
    #[arg(long)]
    embed: bool,
}

/// Creates or changes a context.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let mut context = match files.load(&args.name) {
        Err(client::Error::ContextUnknown { .. }) => {
            let mut context = Context { url: Context::default().servers().to_owned(), ..Context::default() };
            // What is in use now is what a new context is made of.
            invocation.apply_flags(&mut context);
            context
        }
        loaded => loaded?,
    };
    args.changes.save(&args.name, &mut context, &files, invocation).await
}

impl Changes {
    /// Applies the changes and the connection flags that were typed, saves, selects if asked, and shows the result.
    pub(super) async fn save(
        &self,
        name: &str,
        context: &mut Context,
        files: &ContextFiles,
        invocation: &mut Invocation,
    ) -> Result<(), CommandError> {
        invocation.apply_typed_flags(context);
        if let Some(description) = &self.description {
            context.description.clone_from(description);
        }
        if self.embed {
            let login = &mut context.login;
            for field in [&mut login.creds, &mut login.nkey, &mut context.user_jwt, &mut context.user_seed] {
                *field = secret::embed(field, &Environment)?;
            }
        }
        files.save(name, context).await.map_err(|error| {
            let is_ambiguous = matches!(error, client::Error::ContextCredentials { .. });
            if is_ambiguous {
                CommandError::usage_of(error).hint("give one of them; the context was not saved")
            } else {
                error.into()
            }
        })?;
        if self.select {
            files.select(name)?;
        }
        info::show_saved(name, context, files, invocation)
    }
}
