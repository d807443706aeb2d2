//! `nats-rs context previous`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::info;

/// Selects the context that was selected before and shows it.
pub(crate) fn run(invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let name = files.select_previous()?;
    let context = files.load(&name)?;
    info::show(&name, &context, &files, invocation)
}
