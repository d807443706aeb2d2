//! [`Config`]: the configuration of an embedded server, and where its defaults differ from those of `nats-rs serve`.

use std::path::PathBuf;

use options::{Loaded, LoggingOptions, Port};
use server::ConfigSource;

use crate::error::Error;

#[derive(Clone, Default)]
pub(crate) struct Config {
    pub(crate) source: ConfigSource,
    pub(crate) store_dir: Option<PathBuf>,
}

impl Config {
    /// Makes the paths absolute, because the host may change its working directory while the server runs.
    pub(crate) fn resolve_paths(&mut self) -> Result<(), Error> {
        if let ConfigSource::File(file) = &mut self.source {
            resolve(file, "configuration file")?;
        }
        if let Some(directory) = &mut self.store_dir {
            resolve(directory, "storage directory")?;
        }
        Ok(())
    }

    pub(crate) fn file(&self) -> Option<PathBuf> {
        if let ConfigSource::File(file) = &self.source { Some(file.clone()) } else { None }
    }

    pub(crate) fn load(&self) -> Result<Loaded, String> {
        server::load_config(&self.source, |Loaded { options, origins, .. }| {
            if origins.first_of(&["listen", "host"]).is_none() {
                options.server.host = "127.0.0.1".to_owned();
            }
            if origins.first_of(&["listen", "port"]).is_none() {
                options.server.port = Port::Random;
            }
            if let Some(directory) = &self.store_dir {
                let not_utf8 = || format!("the path of the storage directory {} is not UTF-8", directory.display());
                options.jetstream.store_dir = Some(directory.to_str().ok_or_else(not_utf8)?.to_owned());
                options.jetstream.is_enabled = true;
            }
            Ok(())
        })
    }
}

/// Logs a warning if the configuration names an output for the log, which only the host chooses.
pub(crate) fn warn_of_log_output(options: &LoggingOptions) {
    if options.file.is_some() || options.syslog || options.remote_syslog.is_some() {
        tracing::warn!("log_file, syslog and remote_syslog have no effect: an embedded server logs through its host");
    }
}

fn resolve(path: &mut PathBuf, what: &str) -> Result<(), Error> {
    *path = std::path::absolute(&path).map_err(|error| Error::Config { reason: format!("{what}: {error}") })?;
    Ok(())
}
