//! Generates `docs/reference/configuration-reference.md` from the tables of keys. `UPDATE_GOLDEN=1` rewrites the page.
//!
//! No table says whether a reload applies a key. So the test sets each key, and passes the result to [`ReloadPlan`].

use std::collections::BTreeMap;
use std::fs;

use super::tests::{is_inert, sample, try_load};
use crate::keys::{KeyHelp, known_keys};
use crate::reload::ReloadPlan;
use crate::unbuilt::Subsystem;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/configuration-reference.md");

/// The text before this line is written by hand.
const MARKER: &str = "<!-- The rest is generated: UPDATE_GOLDEN=1 ./tests/run -- reference_is_current -->\n";

const PARTLY: &str = "partly";
const NOT_APPLICABLE: &str = "–";

/// The answers that one trial cannot find, for a key and everything in it.
const STATED: &[(&str, &str)] = &[
    ("jetstream.max_mem", "only increases"),
    ("jetstream.max_file", "only increases"),
    // A trial would need JetStream or a signed operator JWT.
    ("store_dir", "no"),
    ("resolver", "no"),
    ("resolver_tls", "no"),
    // They exclude the required settings of their blocks, or are among them.
    ("authorization.token", "yes"),
    ("authorization.token_file", "yes"),
    ("tls.cert_file", "yes"),
    ("tls.key_file", "yes"),
    ("tls.certs", "yes"),
    ("tls.verify_cert_and_check_known_urls", NOT_APPLICABLE),
];

/// Values for keys whose [`sample`] changes nothing or is not valid alone.
const VALUES: &[(&str, &str)] = &[
    ("server_metadata", "{ a: b }"),
    ("default_js_domain", "{ \"$G\": d }"),
    ("resolver_pinned_accounts", "[ ACFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYYOU ]"),
    ("jetstream.enabled", "false"),
    ("websocket.headers", "{ a: b }"),
];

const CERTIFICATE: &[(&str, &str)] = &[("cert_file", "\"certs/server.pem\""), ("key_file", "\"certs/server-key.pem\"")];

/// The settings without which a block is invalid or ignored, by the block's last name.
const REQUIRED: &[(&str, &[(&str, &str)])] = &[
    ("tls", CERTIFICATE),
    ("certs[]", CERTIFICATE),
    ("authorization", &[("user", "u")]),
    ("users[]", &[("user", "u"), ("password", "p")]),
    ("auth_callout", &[("issuer", "ACFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVYYOU"), ("auth_users", "[u]")]),
    ("oidc[]", &[("issuer", "\"https://h\""), ("audience", "a"), ("rules", "[{}]")]),
    ("cluster", &[("port", "1")]),
    ("remotes[]", &[("url", "\"nats://h:2\"")]),
    ("*[]", &[("destination", "d"), ("weight", "50")]),
];

/// Returns a configuration with `setting` in `block`. The blocks have their required settings, except for `left_out`.
fn configuration(block: &str, left_out: &str, setting: &str) -> String {
    let (mut text, mut left_out) = (setting.to_owned(), left_out);
    for segment in block.rsplit('.').filter(|segment| !segment.is_empty()) {
        let required = REQUIRED.iter().filter(|(name, _)| *name == segment).flat_map(|(_, settings)| *settings);
        // One user excludes a list of users.
        let required = required.filter(|(name, _)| *name != left_out && (*name, left_out) != ("user", "users"));
        text.extend(required.map(|(name, value)| format!("\n{name}: {value}")));
        left_out = segment.trim_end_matches("[]");
        let (name, map) = (left_out.replace('*', "NAME"), format!("{{\n{text}\n}}"));
        text = if segment.ends_with("[]") { format!("{name}: [ {map} ]") } else { format!("{name}: {map}") };
    }
    text
}

/// Whether a reload accepts a change of the key; `None` if no valid change was found.
fn try_reload(key: &KeyHelp) -> Option<bool> {
    let (name, block) = (key.names[0], key.block.as_str());
    let value = VALUES.iter().find(|(path, _)| *path == key.path()).map_or_else(|| sample(key), |it| it.1.to_owned());
    let new = try_load(&configuration(block, name, &format!("{name}: {value}"))).ok()?.options;
    let olds = ["", name].into_iter().filter_map(|left_out| try_load(&configuration(block, left_out, "")).ok());
    let old = olds.map(|loaded| loaded.options).find(|old| *old != new)?;
    Some(ReloadPlan::between(&old, &new).is_ok())
}

fn is_inside(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.starts_with(['.', '[']))
}

/// The answer that all of `answers` give, or [`PARTLY`].
fn common(answers: impl Iterator<Item = &'static str>) -> Option<&'static str> {
    answers.filter(|it| *it != NOT_APPLICABLE).reduce(|all, it| if all == it { all } else { PARTLY })
}

/// Returns the column "Reload" by path. A block has the answer of its keys, and a key that could not be tried that of its block.
fn reload_column(keys: &[KeyHelp]) -> BTreeMap<String, &'static str> {
    let mut tried = BTreeMap::new();
    for key in keys {
        let path = key.path();
        let stated = STATED.iter().find(|(outer, _)| path == *outer || is_inside(&path, outer)).map(|it| it.1);
        let is_block = keys.iter().any(|other| other.block == path || is_inside(&other.block, &path));
        let trial = || try_reload(key).map(|is_accepted| if is_accepted { "yes" } else { "no" });
        let answer = is_inert(key).then_some(NOT_APPLICABLE).or(stated);
        tried.extend(answer.or_else(|| (!is_block).then(trial)?).map(|answer| (path.clone(), answer)));
    }
    let of_block = |outer: &str| common(tried.iter().filter(|(path, _)| is_inside(path, outer)).map(|it| *it.1));
    let answer = |key: &KeyHelp| {
        let path = key.path();
        let around = || path.rmatch_indices('.').find_map(|(end, _)| of_block(&path[..end])).filter(|it| *it != PARTLY);
        tried.get(&path).copied().or_else(|| of_block(&path)).or_else(around)
    };
    keys.iter().map(|key| (key.path(), answer(key).unwrap_or("?"))).collect()
}

/// Splits a description into its text and the default in the parentheses at its end.
fn split_default(about: &str) -> (&str, &str) {
    let about = about.trim_end_matches('.');
    about.strip_suffix(')').and_then(|rest| rest.rsplit_once(" (")).unwrap_or((about, ""))
}

/// Keeps Markdown from reading text as a formula, a tag, emphasis or the end of a cell.
fn escaped(text: &str) -> String {
    ['|', '$', '<', '*'].iter().fold(text.to_owned(), |text, sign| text.replace(*sign, &format!("\\{sign}")))
}

fn row(key: &KeyHelp, reload: &str) -> String {
    let names: Vec<_> = key.names.iter().map(|name| format!("`{name}`")).collect();
    let (about, default) = split_default(key.about);
    let unbuilt = Subsystem::UNBUILT.into_iter().find(|it| it.key() == key.path());
    let note = unbuilt.map(|it| format!(". **Rejected at start** if {}", it.description())).unwrap_or_default();
    let (names, takes, default, about) = (names.join(", "), key.kind.describe(), escaped(default), escaped(about));
    format!("| {names} | {takes} | {default} | {reload} | {about}{note} |\n")
}

/// A block, and the later ones that have the same keys.
struct Section<'a> {
    keys: &'a [KeyHelp],
    others: Vec<String>,
}

fn sections(keys: &[KeyHelp], column: &BTreeMap<String, &'static str>) -> String {
    let answers = |keys: &[KeyHelp]| keys.iter().map(|key| column[&key.path()]).collect::<Vec<_>>();
    let help = |keys: &[KeyHelp]| keys.iter().map(|key| (key.names, key.about)).collect::<Vec<_>>();
    let mut sections: Vec<Section<'_>> = Vec::new();
    for block in keys.chunk_by(|a, b| a.block == b.block) {
        let (name, own) = (&block[0].block, answers(block));
        let uniform = common(own.iter().copied()).filter(|it| *it != PARTLY);
        let fits =
            |it: &&mut Section<'_>| help(it.keys) == help(block) && (uniform.is_some() || answers(it.keys) == own);
        match sections.iter_mut().find(fits) {
            Some(section) => {
                let differing = uniform.filter(|_| answers(section.keys) != own);
                let note = differing.map(|it| format!(" (reload: {it})")).unwrap_or_default();
                section.others.push(format!("`{name}`{note}"));
            }
            None => sections.push(Section { keys: block, others: Vec::new() }),
        }
    }
    let mut text = String::new();
    for Section { keys, others } in sections {
        let block = &keys[0].block;
        text += &if block.is_empty() { "\n## Top level\n\n".to_owned() } else { format!("\n## `{block}`\n\n") };
        if !others.is_empty() {
            text += &format!("The same keys are in\n{}.\n\n", others.join(",\n"));
        }
        text += "| Key and aliases | Takes | Default | Reload | Meaning |\n|---|---|---|---|---|\n";
        text.extend(keys.iter().map(|key| row(key, column[&key.path()])));
    }
    text
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the page is a file")]
fn the_configuration_reference_is_current() {
    let keys = known_keys();
    let column = reload_column(&keys);
    let page = fs::read_to_string(PAGE).expect("the page exists");
    let (head, _) = page.split_once(MARKER).expect("the page has the marker");
    let current = format!("{head}{MARKER}{}", sections(&keys, &column));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(PAGE, &current).expect("the page is writable");
    } else {
        assert!(page == current, "the configuration reference is not current. {MARKER}");
    }
    let unknown: Vec<_> = column.iter().filter(|(_, answer)| **answer == "?").map(|(path, _)| path).collect();
    assert!(unknown.is_empty(), "no reload could be tried for {unknown:?}: extend VALUES, REQUIRED or STATED");
}
