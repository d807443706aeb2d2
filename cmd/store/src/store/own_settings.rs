//! The settings of a server's configuration that nats-server rejects. A store does not show them.

use std::collections::BTreeSet;
use std::path::Path;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::one_line;
use options::ConfigInputs;

/// Names those in a configuration file, or without one all that exist.
pub(super) fn warn_of_own_settings(config: Option<&Path>, invocation: &Invocation) -> Result<(), CommandError> {
    if let Some(path) = config {
        let inputs =
            ConfigInputs { read_file: &|path| std::fs::read(path), environment: &|name| std::env::var(name).ok() };
        let loaded =
            options::load_file(path, inputs).map_err(|errors| CommandError::new(CommandErrorKind::Failed, errors))?;
        for (key, position) in &loaded.own_settings {
            invocation.remark(&one_line(&format!("warning: {position}: nats-server rejects {key}; remove it")));
        }
    } else {
        let keys = options::known_keys();
        let own = keys.iter().filter(|key| key.is_own);
        // The same keys are in several blocks.
        let names: BTreeSet<String> = own
            .map(|key| {
                let path = key.path();
                if path.ends_with("password_file") || path.ends_with("token_file") {
                    return key.names[0].to_owned();
                }
                path.find("users[]").map_or(path.as_str(), |at| &path[at..]).to_owned()
            })
            .collect();
        invocation.remark(&format!(
            "nats-server rejects lists of passwords, and these settings: {}. --config FILE finds them in a configuration.",
            Vec::from_iter(names).join(", ")
        ));
    }
    invocation.remark("nats-server ignores the tags msgs_per_second, bytes_per_second and max_connections of JWTs.");
    Ok(())
}
