//! `nats-rs context unselect`.

use cmd_base::change_report::ChangeReport;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Leaves no context selected; does nothing when none was.
pub(crate) fn run(invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let selected = files.selected()?;
    let sentence = match &selected {
        Some(name) => {
            files.unselect()?;
            format!("Context {name:?} is no longer selected")
        }
        None => "No context was selected".to_owned(),
    };
    Ok(invocation.output.show(&ChangeReport::new("unselect", false, sentence).with("context", selected))?)
}
