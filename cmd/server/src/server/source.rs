//! Where commands about servers get their figures.

use std::path::PathBuf;
use std::time::Duration;

use client::{Archive, ServerSource};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// The flag that names an archive.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct SourceArgs {
    /// Read an archive of 'audit gather' instead of querying servers
    #[arg(long, global = true, value_name = "FILE")]
    archive: Option<PathBuf>,
}

impl SourceArgs {
    /// Opens the archive, or connects to the servers in use.
    pub(crate) async fn open(&self, invocation: &Invocation) -> Result<ServerSource, CommandError> {
        self.open_patiently(Duration::ZERO, invocation).await
    }

    /// The same for requests that take so much longer than others.
    pub(crate) async fn open_patiently(
        &self,
        longer: Duration,
        invocation: &Invocation,
    ) -> Result<ServerSource, CommandError> {
        if let Some(path) = &self.archive {
            return Ok(ServerSource::Archive(Archive::open(path)?));
        }
        let mut settings = invocation.connection_settings()?;
        settings.timeout = settings.timeout.saturating_add(longer);
        Ok(ServerSource::Connection(invocation.connect_with(settings).await?))
    }
}
