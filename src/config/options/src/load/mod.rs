//! Files to options.

use std::collections::BTreeSet;
use std::path::Path;

use conf::{ConfigInputs, Map, Position};

use crate::error::{Errors, Warning};
use crate::field::Field;
use crate::options::Options;
use crate::origin::Origins;
use crate::reader::Reader;
use crate::url::ServerUrl;
use crate::{
    account_checks, accounts, auth, cluster, gateway, jetstream, leafnodes, limits, logging, monitoring, mqtt, ocsp,
    operator, process, server, slips, tls, websocket,
};

/// All keys of the top level.
pub(crate) const TABLES: &[&[Field<Options>]] = &[
    server::FIELDS,
    limits::FIELDS,
    logging::FIELDS,
    monitoring::FIELDS,
    process::FIELDS,
    auth::FIELDS,
    accounts::FIELDS,
    tls::FIELDS,
    ocsp::FIELDS,
    cluster::FIELDS,
    gateway::FIELDS,
    leafnodes::FIELDS,
    jetstream::FIELDS,
    websocket::FIELDS,
    mqtt::FIELDS,
    operator::FIELDS,
];

/// What a configuration file says.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded {
    /// The options, with defaults where the file says nothing.
    pub options: Options,
    /// Where each setting stands.
    pub origins: Origins,
    /// The path and the position of each key that nats-server rejects.
    pub own_settings: Vec<(String, Position)>,
    /// `sha256:…` over what the file says, for `-t` and `config_digest`.
    pub digest: String,
    /// The settings of the file and its includes, one per line, without secrets.
    pub redacted: String,
    /// What should be looked at.
    pub warnings: Vec<Warning>,
    /// A file contains a password or token in plain text; variables of the environment do not count.
    pub has_plain_secret: bool,
}

/// Reads a configuration file with everything it includes, and checks each setting by itself.
///
/// [`crate::validate()`] checks settings against each other; a server must call it after flags have been merged.
/// `inputs` gives files and environment; files named by the configuration (certificates, operator JWTs) are read
/// through it too, to see that they are there.
///
/// # Errors
/// All mistakes that were found, with their positions and hints; a mistake in the text of a file is the only one.
pub fn load_file(path: &Path, inputs: ConfigInputs<'_>) -> Result<Loaded, Errors> {
    let map = conf::parse_file(path, inputs).map_err(|error| Errors(vec![error.into()]))?;
    load_map(&path.to_string_lossy(), &map, inputs)
}

/// Reads a configuration from memory; `name` stands for the file in positions.
pub fn load_text(name: &str, text: &[u8], inputs: ConfigInputs<'_>) -> Result<Loaded, Errors> {
    let map = conf::parse_text(name, text, inputs).map_err(|error| Errors(vec![error.into()]))?;
    load_map(name, &map, inputs)
}

fn load_map(name: &str, map: &Map, inputs: ConfigInputs<'_>) -> Result<Loaded, Errors> {
    let mut reader = Reader::new(inputs);
    let mut options = Options::default();
    if map.is_empty() {
        reader.warn(Some(Position::start_of(name)), "config has no values or is empty", true);
    }
    reader.map(&mut options, map, TABLES);
    operator::default_system_account(&mut options);
    account_checks::check(&options, &mut reader);
    slips::warn(map, &mut reader);
    if !reader.problems.is_empty() {
        return Err(Errors(reader.problems));
    }
    let digest = digest(map, &reader.listed_passwords);
    Ok(Loaded {
        options,
        origins: reader.origins,
        own_settings: reader.own_settings,
        digest,
        redacted: crate::flatten::redacted_text(map),
        warnings: reader.warnings,
        has_plain_secret: reader.has_plain_secret,
    })
}

/// The monitoring port shows the digest, and a reader who knows the rest of a file can test guesses with it. It must equal that of
/// nats-server, which covers single passwords. But nats-server takes no lists, so their entries are left out wherever they occur.
fn digest(map: &Map, listed: &BTreeSet<String>) -> String {
    if listed.is_empty() {
        return conf::digest(map);
    }
    conf::digest_without(map, &|text| {
        let of_url = ServerUrl::parse(text).ok().and_then(|url| url.password.or(url.user));
        listed.contains(text) || of_url.is_some_and(|password| listed.contains(&password))
    })
}

#[cfg(test)]
mod reference_tests;
#[cfg(test)]
mod tests;
