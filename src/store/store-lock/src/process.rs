//! Where a process keeps its store, if it is a NATS server.

use std::fs;
use std::path::{Path, PathBuf};

use platform::{Process, is_same_file};

/// The default store directory of servers, below the directory for temporary files.
const DEFAULT_DIR: &str = "nats/jetstream";

/// Whether a process is a NATS server that keeps its store in this `jetstream` directory.
///
/// # Errors
/// It is a server, and its store cannot be determined for this reason.
pub(crate) fn is_server_of(process: &Process, jetstream: &Path) -> Result<bool, String> {
    let Some(started) = server(process) else { return Ok(false) };
    let dirs = match started.store_dirs() {
        // It has ended meanwhile, and its files may be gone with it.
        Err(_) if server(process).is_none() => return Ok(false),
        dirs => dirs?,
    };
    Ok(dirs.iter().any(|dir| is_same_file(&started.seen(dir), jetstream)))
}

/// How a process was started, if it is a NATS server.
fn server(process: &Process) -> Option<Started> {
    let arguments = process.arguments();
    let program = Path::new(arguments.first()?).file_name()?.to_string_lossy().into_owned();
    let is_own = program.contains("nats-rs") && arguments.get(1).is_some_and(|word| word == "serve");
    if !program.contains("nats-server") && !is_own {
        return None;
    }
    Some(Started {
        arguments,
        folder: process.working_directory().unwrap_or_default(),
        // It may live in a container. Where that can't be looked into, its paths are taken for ours.
        root: process.root(),
        // Without it a configuration that names a variable can't be read, and that is a doubt.
        environment: process.environment(),
    })
}

/// How a server was started.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Started {
    arguments: Vec<String>,
    /// The folder that its paths begin in.
    folder: PathBuf,
    /// The root of its file system, as this process reaches it.
    root: Option<PathBuf>,
    /// Its environment, as `NAME=value`, which its configuration may refer to.
    environment: Vec<String>,
}

impl Started {
    /// One of its paths, as this process reaches it.
    fn seen(&self, path: &Path) -> PathBuf {
        let path = self.folder.join(path);
        match &self.root {
            Some(root) => root.join(path.strip_prefix("/").unwrap_or(&path)),
            None => path,
        }
    }

    /// A variable of its environment.
    fn variable(&self, name: &str) -> Option<String> {
        let mut pairs = self.environment.iter().filter_map(|entry| entry.split_once('='));
        pairs.find(|(known, _)| *known == name).map(|(_, value)| value.to_owned())
    }

    /// The value of a flag, in any of Go's spellings.
    fn value_of(&self, names: &[&str]) -> Option<String> {
        let mut found = None;
        for (at, word) in self.arguments.iter().enumerate() {
            let Some(flag) = word.strip_prefix("--").or_else(|| word.strip_prefix('-')) else { continue };
            match flag.split_once('=') {
                Some((name, value)) if names.contains(&name) => found = Some(value.to_owned()),
                Some(_) => {}
                None if names.contains(&flag) => found = self.arguments.get(at + 1).cloned(),
                None => {}
            }
        }
        found
    }

    /// Whether a flag is given that takes no value, or is set.
    fn has_flag(&self, names: &[&str]) -> bool {
        let flags = self.arguments.iter().filter_map(|word| word.strip_prefix("--").or_else(|| word.strip_prefix('-')));
        flags.into_iter().any(|flag| names.contains(&flag.strip_suffix("=true").unwrap_or(flag)))
    }

    /// The `jetstream` directories that it may have.
    fn store_dirs(&self) -> Result<Vec<PathBuf>, String> {
        let mut named: Vec<PathBuf> = self.value_of(&["sd", "store_dir"]).map(PathBuf::from).into_iter().collect();
        let mut has_jetstream = self.has_flag(&["js", "jetstream"]);
        if let Some(config) = self.value_of(&["c", "config"]) {
            let read_file = |path: &Path| fs::read(self.seen(path));
            let inputs = conf::ConfigInputs { read_file: &read_file, environment: &|name| self.variable(name) };
            let loaded = options::load_file(&self.folder.join(&config), inputs)
                .map_err(|_| format!("its configuration {config} cannot be read"))?;
            let jetstream = loaded.options.jetstream;
            has_jetstream |= jetstream.is_enabled;
            named.extend(jetstream.store_dir.filter(|dir| !dir.is_empty()).map(PathBuf::from));
        }
        if named.is_empty() && has_jetstream {
            let temporary = self.variable("TMPDIR").filter(|dir| !dir.is_empty());
            return Ok(vec![PathBuf::from(temporary.as_deref().unwrap_or("/tmp")).join(DEFAULT_DIR)]);
        }
        Ok(named.into_iter().map(|dir| self.folder.join(dir).join("jetstream")).collect())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::PathBuf;

    use super::Started;

    fn started(line: &str) -> Started {
        let arguments = line.split(' ').map(str::to_owned).collect();
        let environment = vec!["PLACE=/from/its/environment".to_owned(), "TMPDIR=/its/tmp".to_owned()];
        Started { arguments, folder: PathBuf::from("/srv"), root: None, environment }
    }

    #[test]
    fn a_configuration_is_read_with_the_environment_of_its_server() {
        let folder = tempfile::tempdir().expect("a folder");
        let config = folder.path().join("server.conf");
        let line = format!("nats-server -c {}", config.display());
        fs::write(&config, "jetstream { store_dir: $PLACE }").expect("written");
        assert_eq!(started(&line).store_dirs(), Ok(vec![PathBuf::from("/from/its/environment/jetstream")]));
        fs::write(&config, "jetstream { store_dir: $ELSEWHERE }").expect("written");
        assert!(started(&line).store_dirs().is_err());
    }

    #[test]
    fn the_directory_of_a_server_is_found_in_its_flags() {
        for line in ["nats-server -js -sd data", "nats-server --store_dir=data", "nats-server -store_dir data -js"] {
            assert_eq!(started(line).store_dirs(), Ok(vec![PathBuf::from("/srv/data/jetstream")]), "{line}");
        }
        assert_eq!(started("nats-server -js").store_dirs(), Ok(vec![PathBuf::from("/its/tmp/nats/jetstream")]));
        assert_eq!(started("nats-server -p 4223").store_dirs(), Ok(Vec::new()), "it has no store");
        assert!(started("nats-server -c /no/such/file").store_dirs().is_err());
    }

    #[test]
    fn the_paths_of_a_container_are_its_own() {
        let started = Started { root: Some("/container".into()), ..started("nats-server -sd data") };
        assert_eq!(started.seen("/data/jetstream".as_ref()), PathBuf::from("/container/data/jetstream"));
    }
}
