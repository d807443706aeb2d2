//! [`Start`]: what a server is started with, and how its configuration is read.

use std::path::{Path, PathBuf};

use options::{ConfigInputs, Loaded, LoggingOptions};

/// Reads the configuration again, flags included.
pub type Reload = Box<dyn Fn() -> Result<Loaded, String> + Send + Sync>;

/// What a server is started with.
pub struct Start {
    /// The options, flags merged in.
    pub loaded: Loaded,
    /// The configuration file, if there is one.
    pub file: Option<PathBuf>,
    /// `None` if there is nothing to read again.
    pub reload: Option<Reload>,
    /// The commit of the program; empty if it is not known.
    pub git_commit: &'static str,
    /// Whether the process has no other job, so that all its memory counts as that of the server.
    pub owns_process: bool,
    /// Applies the settings of the log when a reload changes them. An error rejects the reload.
    pub configure_log: fn(&LoggingOptions) -> Result<(), String>,
}

impl std::fmt::Debug for Start {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Start").field("file", &self.file).finish_non_exhaustive()
    }
}

/// Where a configuration comes from. It has no `Debug`, because the text may contain passwords.
#[derive(Clone, Default)]
pub enum ConfigSource {
    #[default]
    Defaults,
    Text(String),
    File(PathBuf),
}

/// Reads a configuration, lets `adjust` override settings, and checks that a server can run with the result.
///
/// # Errors
/// The mistakes, one on each line.
pub fn load_config(
    source: &ConfigSource,
    adjust: impl FnOnce(&mut Loaded) -> Result<(), String>,
) -> Result<Loaded, String> {
    let read_file = |path: &Path| std::fs::read(path);
    let environment = |name: &str| std::env::var(name).ok();
    let inputs = ConfigInputs { read_file: &read_file, environment: &environment };
    let loaded = match source {
        // Its only warning is that it is empty.
        ConfigSource::Defaults => {
            options::load_text("flags", b"", inputs).map(|empty| Loaded { warnings: Vec::new(), ..empty })
        }
        ConfigSource::Text(text) => options::load_text("config", text.as_bytes(), inputs),
        ConfigSource::File(file) => options::load_file(file, inputs),
    };
    let mut loaded = loaded.map_err(|errors| errors.to_string())?;
    adjust(&mut loaded)?;
    options::validate(&loaded.options, &loaded.origins).map_err(|errors| errors.to_string())?;
    loaded.warnings.extend(options::surprises(&loaded.options, &loaded.origins));
    let unbuilt = options::unbuilt(&loaded.options, &loaded.origins);
    if unbuilt.is_empty() {
        return Ok(loaded);
    }
    Err(unbuilt.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
}
