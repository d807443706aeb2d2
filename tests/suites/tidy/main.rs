//! The house rules that no compiler checks: sizes, names, the direction of dependencies, licences, forgotten files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Lines of a source file without its tests.
const FILE_LINES_MAX: usize = 800;

/// Lines of a `lib.rs`.
const LIB_LINES_MAX: usize = 150;

/// Names that say nothing about what a file owns.
const EMPTY_NAMES: [&str; 6] = ["util", "common", "helpers", "types", "misc", "v2"];

/// The directories of `src`, in order: a crate may depend on those in its own directory and in earlier ones.
const TREE: [&str; 9] = ["base", "wire", "config", "store", "messaging", "jetstream", "cluster", "server", "embed"];

/// The layers: a crate may depend on those below, and on those of its own layer only where `SIDEWAYS` lists it.
const LAYERS: &[(&str, u8)] = &[
    ("subject", 0),
    ("protocol", 0),
    ("jwt", 0),
    ("clock", 0),
    ("go-json", 0),
    ("go-json-macros", 0),
    ("human-input", 0),
    ("disk", 0),
    ("level", 0),
    ("meter", 0),
    ("platform", 0),
    ("websocket", 0),
    ("http-client", 0),
    ("store-format", 0),
    ("conf", 1),
    ("store-scan", 1),
    ("store", 1),
    ("account", 1),
    ("certificates", 1),
    ("jetstream-api", 1),
    ("raft-group", 1),
    ("memory-budget", 1),
    ("store-backup", 2),
    ("jetstream", 2),
    ("jetstream-meta", 2),
    ("options", 2),
    ("monitor-api", 2),
    ("jetstream-replica", 3),
    ("store-inspect", 3),
    ("store-lock", 3),
    ("client", 3),
    ("server-core", 3),
    ("threads", 3),
    ("jetstream-node", 4),
    ("raft-node", 4),
    ("jetstream-server", 5),
    ("server-links", 4),
    ("mqtt", 4),
    ("server", 6),
    ("tui", 4),
    ("cmd-base", 4),
    ("cmd-auth", 5),
    ("cmd-messaging", 5),
    ("cmd-store", 5),
    ("cmd-jetstream", 6),
    ("cmd-migrate", 6),
    ("cmd-server", 6),
    ("cmd-serve", 7),
    ("nats-rs-embed", 7),
    ("nats-rs", 8),
    ("tests", 9),
];

/// Edges inside a layer, each with its reason.
const SIDEWAYS: &[(&str, &str, &str)] = &[
    ("disk", "clock", "the simulated disk stamps files with a simulated clock"),
    ("disk", "platform", "the real disk gives hints to the page cache"),
    ("go-json", "clock", "it reads and writes timestamps"),
    ("go-json", "go-json-macros", "an attribute macro needs a crate of its own"),
    ("human-input", "clock", "durations and times are its types"),
    ("protocol", "go-json", "CONNECT and INFO are JSON"),
    ("store-format", "clock", "records and states contain timestamps"),
    ("store", "store-scan", "the engine opens a store with the scan that the tools use"),
];

/// Large types: the crate, the type's name and aliases, and its number of methods. A new feature gets a struct of its own.
/// Free functions of the crate that take the type first count as methods.
/// Raise a number only for a step of an existing operation that needs a name and an explanation.
const METHOD_COUNTS: &[(&str, &[&str], usize)] = &[
    ("store", &["BlockStore", "FileStore", "MemoryStore"], 228),
    ("jetstream", &["Stream"], 183),
    ("jetstream", &["Consumer"], 107),
    ("jetstream-server", &["StreamOwner"], 62),
    ("server-core", &["ClientSession"], 132),
    ("client", &["JetStream"], 116),
    ("store", &["FileBacking"], 117),
    ("server", &["Driver"], 107),
];

/// A type with more methods needs a row in [`METHOD_COUNTS`].
const METHODS_MAX: usize = 100;

/// Files of one crate that may import each other in a circle.
const CIRCLE_FILES_MAX: usize = 15;

/// Crates with another limit, each with its reason. Lower a number when a circle shrinks.
const CIRCLE_LIMITS: &[(&str, usize, &str)] = &[
    ("account", 36, "`AccountName`, which all parts use, is defined beside `AccountConfig`, which uses all parts"),
    ("cmd-auth", 17, "the commands share the types of the crate's root, which calls them"),
    ("cmd-server", 18, "the reports use their parent modules, which call them"),
    ("jetstream-server", 11, "relayed requests schedule tasks in the queue of requests, which relays them"),
    ("mqtt", 30, "sessions use the service that they share, and the service holds their stored state"),
    ("options", 21, "`Options` has a field for each block, and the table of each block fills `Options`"),
    ("server", 10, "it has no larger circle"),
    ("server-core", 39, "connections, subscriptions and accounts refer to each other, and a delivery uses all of them"),
    ("store-scan", 10, "it has no larger circle"),
    ("tui", 19, "the pollers and the state use each other's types"),
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).expect("the package is in the workspace").to_owned()
}

/// Every Rust file below a folder.
fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    for entry in entries.flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() {
            if name != "target" && name != ".venv" && name != "node_modules" {
                sources(&path, found);
            }
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

fn all_sources() -> Vec<PathBuf> {
    let mut found = Vec::new();
    for folder in ["src", "cmd", "tui", "tests"] {
        sources(&root().join(folder), &mut found);
    }
    found.sort();
    found
}

fn relative(path: &Path) -> String {
    path.strip_prefix(root()).unwrap_or(path).to_string_lossy().into_owned()
}

fn is_test(path: &Path) -> bool {
    let name = relative(path);
    name.starts_with("tests/") || name.contains("/tests/") || name.ends_with("/tests.rs") || name.contains("/benches/")
}

#[test]
fn files_are_short_enough_to_be_read() {
    let mut long = Vec::new();
    for path in all_sources().iter().filter(|path| !is_test(path)) {
        let text = fs::read_to_string(path).expect("sources are UTF-8");
        let lines = text.lines().take_while(|line| *line != "#[cfg(test)]").count();
        let name = relative(path);
        let max = if name.ends_with("/lib.rs") { LIB_LINES_MAX } else { FILE_LINES_MAX };
        if lines > max {
            long.push(format!("{name}: {lines} lines, {max} are allowed"));
        }
    }
    assert!(long.is_empty(), "{}", long.join("\n"));
}

#[test]
fn what_only_linux_has_is_in_one_crate() {
    // On macOS, only the syncs of the standard library flush the drive's cache.
    let signs = ["\"/proc", "\"/sys/", "target_os", "sysinfo", "fadvise", "memfd", "::fsync", "::fdatasync"];
    for path in all_sources().iter().filter(|path| !is_test(path) && !relative(path).starts_with("src/base/platform/"))
    {
        let text = fs::read_to_string(path).expect("sources are UTF-8");
        let found = signs.into_iter().find(|sign| text.contains(sign));
        assert_eq!(found, None, "{} should use the crate platform", relative(path));
    }
}

/// Settings that only `options` reads: to decide another setting, to reject a feature, or to warn.
const SETTINGS_OF_OPTIONS: [&str; 14] = [
    "allows_insecure_suites",
    "extension_hint",
    "has_no_system_account",
    "is_always",
    "is_interval_set",
    "key_password",
    "keys_file",
    "no_tls",
    "pcr",
    "profile_block_rate",
    "profile_port",
    "srk_password",
    "tpm",
    "verifies_if_given",
];

/// Settings without effect, each with its key, which `docs/reference/supported.md` must list.
const SETTINGS_WITHOUT_EFFECT: [(&str, &str); 6] = [
    ("concurrent_io_max", "max_concurrent_io"),
    ("meta_compact_bytes", "meta_compact_size"),
    ("meta_compact_entries", "meta_compact"),
    ("meta_compacts_in_sync", "meta_compact_sync"),
    ("replicates_in_account", "cluster_traffic"),
    ("save_interval", "save_interval"),
];

/// The tests of `options` show that each key changes a field. Here, a part of the server other than its reports must name it.
#[test]
fn each_setting_is_used_or_listed_as_having_no_effect() {
    let (mut fields, mut used) = (BTreeSet::new(), BTreeSet::new());
    for path in all_sources().iter().filter(|path| !is_test(path)) {
        let (name, text) = (relative(path), fs::read_to_string(path).expect("sources are UTF-8"));
        if let Some(file) = name.strip_prefix("src/config/options/src/") {
            let has_settings =
                !file.contains('/') && !["error.rs", "flags.rs", "keys.rs", "unbuilt.rs"].contains(&file);
            let names = text.lines().filter_map(|line| line.strip_prefix("    pub ")?.split_once(':'));
            fields.extend(names.filter(|(it, _)| has_settings && !it.contains(' ')).map(|(it, _)| it.to_owned()));
        } else if (name.starts_with("src/") || name.starts_with("cmd/serve/src/log/"))
            && !["/report/", "src/wire/monitor-api", "cmd/client"].iter().any(|it| name.contains(it))
        {
            let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().lines();
            let code = code.filter(|line| !line.trim_start().starts_with("//"));
            used.extend(
                code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && it != '_')).map(str::to_owned),
            );
        }
    }
    let listed = fs::read_to_string(root().join("docs/reference/supported.md")).expect("it exists");
    for (field, key) in SETTINGS_WITHOUT_EFFECT {
        assert!(fields.remove(field) && listed.contains(&format!("`{key}`")), "{key} is not listed");
    }
    let unused: Vec<_> =
        fields.difference(&used).filter(|field| !SETTINGS_OF_OPTIONS.contains(&field.as_str())).collect();
    assert!(unused.is_empty(), "the server does not use {unused:?}");
}

#[test]
fn file_names_say_what_a_file_owns() {
    let empty: Vec<_> = all_sources()
        .iter()
        .filter(|path| path.file_stem().is_some_and(|stem| EMPTY_NAMES.iter().any(|name| *stem == **name)))
        .map(|path| relative(path))
        .collect();
    assert!(empty.is_empty(), "{}", empty.join("\n"));
}

#[test]
fn every_source_file_belongs_to_a_module() {
    let mut forgotten = Vec::new();
    for path in all_sources() {
        let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
        let folder = path.parent().expect("a file lies in a folder");
        let name = relative(&path);
        let is_entry = ["lib", "main", "mod", "build"].contains(&stem)
            || name.contains("/benches/")
            || name.contains("/examples/")
            || is_target(&path);
        if is_entry {
            continue;
        }
        let parents =
            [folder.join("mod.rs"), folder.join("lib.rs"), folder.join("main.rs"), folder.with_extension("rs")];
        let declared = parents.iter().chain(siblings(folder).iter()).any(|parent| declares(parent, stem));
        if !declared {
            forgotten.push(name);
        }
    }
    assert!(forgotten.is_empty(), "no module declares\n{}", forgotten.join("\n"));
}

/// Whether a manifest names the file as a target.
fn is_target(path: &Path) -> bool {
    let mut folder = path.parent();
    while let Some(at) = folder {
        if let Ok(manifest) = fs::read_to_string(at.join("Cargo.toml")) {
            let name = path.strip_prefix(at).unwrap_or(path).to_string_lossy().into_owned();
            let is_cargo_test = name.starts_with("tests/") && name.matches('/').count() == 1;
            return manifest.contains(&format!("path = \"{name}\"")) || is_cargo_test;
        }
        folder = at.parent();
    }
    false
}

fn siblings(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if entry.path().extension().is_some_and(|extension| extension == "rs") {
            found.push(entry.path());
        }
    }
    found
}

fn declares(parent: &Path, module: &str) -> bool {
    let text = fs::read_to_string(parent).unwrap_or_default();
    text.lines().any(|line| {
        let line =
            line.trim().trim_start_matches("pub(crate) ").trim_start_matches("pub(super) ").trim_start_matches("pub ");
        line == format!("mod {module};") || line.contains(&format!("/{module}.rs\""))
    })
}

/// The crates of the program, each with its `src` directory.
fn crates() -> impl Iterator<Item = (&'static str, PathBuf)> {
    LAYERS
        .iter()
        .filter(|(package, _)| *package != "tests")
        .map(|(package, _)| (*package, folder_of(package).join("src")))
}

fn folder_of(package: &str) -> PathBuf {
    packages().remove(package).unwrap_or_else(|| panic!("{package} is not in the workspace")).folder
}

/// The Rust files below a folder, without those of tests.
fn sources_without_tests(folder: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    sources(folder, &mut paths);
    paths.retain(|path| !is_test(path) && !relative(path).ends_with("_tests.rs"));
    assert!(!paths.is_empty(), "{} has no sources", folder.display());
    paths
}

struct Package {
    folder: PathBuf,
    /// Without those of its tests.
    dependencies: Vec<String>,
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

/// The packages of the program, and `tests`.
fn packages() -> BTreeMap<String, Package> {
    let mut folders: Vec<PathBuf> = ["cmd", "tui", "tests"].iter().map(|name| root().join(name)).collect();
    folders.extend(entries(&root().join("cmd")));
    for directory in entries(&root().join("src")) {
        folders.extend(entries(&directory));
        folders.push(directory);
    }
    let mut found = BTreeMap::new();
    for folder in folders {
        let Ok(manifest) = fs::read_to_string(folder.join("Cargo.toml")) else { continue };
        let mut name = String::new();
        let mut is_dependency_section = false;
        let mut names = Vec::new();
        for line in manifest.lines() {
            if line.starts_with('[') {
                is_dependency_section = line == "[dependencies]" || line.ends_with(".dependencies]");
            } else if let Some(value) = line.strip_prefix("name = ")
                && name.is_empty()
            {
                name = crate_name(value.trim_matches('"')).to_owned();
            } else if is_dependency_section && let Some((dependency, _)) = line.split_once(['.', ' ', '=']) {
                names.push(dependency.to_owned());
            }
        }
        found.insert(name, Package { folder, dependencies: names });
    }
    found
}

/// The name by which the code and the documents know a package.
fn crate_name(package: &str) -> &str {
    match package {
        "nats-rs" | "nats-rs-embed" | "tests" => package,
        _ => package.strip_prefix("nats-rs-").unwrap_or_else(|| panic!("{package} lacks the prefix nats-rs-")),
    }
}

fn layer(name: &str) -> Option<u8> {
    LAYERS.iter().find(|(package, _)| *package == name).map(|(_, layer)| *layer)
}

#[test]
fn dependencies_point_down() {
    let mut wrong = Vec::new();
    for (package, Package { dependencies, .. }) in packages() {
        let Some(own) = layer(&package) else {
            wrong.push(format!("{package} has no layer: add it to the list"));
            continue;
        };
        for dependency in dependencies {
            let is_listed = SIDEWAYS.iter().any(|(from, to, _)| *from == package && *to == dependency);
            if layer(&dependency).is_some_and(|below| below >= own) && !is_listed {
                wrong.push(format!("{package} depends on {dependency}, which is not below it"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The place of a crate's directory in [`TREE`]. The tools and the tests come after all of `src`.
fn place_in_tree(folder: &Path) -> usize {
    let Ok(below_src) = folder.strip_prefix(root().join("src")) else { return TREE.len() };
    let place = TREE.iter().position(|directory| below_src.starts_with(directory));
    place.unwrap_or_else(|| panic!("move {} into one of {TREE:?}", relative(folder)))
}

#[test]
fn a_directory_uses_only_those_before_it() {
    let packages = packages();
    let mut wrong = Vec::new();
    for package in packages.values() {
        let own_place = place_in_tree(&package.folder);
        for used in package.dependencies.iter().filter_map(|name| packages.get(name)) {
            if place_in_tree(&used.folder) > own_place {
                wrong.push(format!("{} uses {}, which comes later", relative(&package.folder), relative(&used.folder)));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The dependencies of a package, each with its features, as cargo builds them for that package alone.
fn features_in_build_of(package: &str) -> BTreeSet<String> {
    let options = ["--locked", "--edges", "no-dev", "--prefix", "none", "--format", "{p} {f}", "--package", package];
    let tree = Command::new(env!("CARGO")).arg("tree").args(options).current_dir(root()).output().expect("cargo runs");
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    String::from_utf8_lossy(&tree.stdout).lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// A dependency with other features is built again, and so is everything that uses it.
#[test]
fn an_installation_reuses_the_build_of_the_server_which_has_no_tools() {
    let (server, program) = (features_in_build_of("nats-rs-cmd-serve"), features_in_build_of("nats-rs"));
    let built_again: Vec<_> = server.difference(&program).collect();
    assert!(built_again.is_empty(), "give these the features of nats-rs in cmd/serve/Cargo.toml: {built_again:#?}");
    let tool = server.iter().find(|line| line.starts_with("nats-rs-client ") || line.starts_with("clap "));
    assert_eq!(tool, None);
}

/// Users' scripts name these paths. The Dockerfile is a copy, because BuildKit does not follow a link to another directory.
#[test]
fn files_in_configs_equal_those_in_packaging() {
    for name in ["Dockerfile", "nats-server.service"] {
        let [copy, original] =
            ["configs", "packaging"].map(|folder| fs::read(root().join(folder).join(name)).expect(name));
        assert!(copy == original, "run: cp packaging/{name} configs");
    }
}

#[test]
fn the_workspace_holds_no_copies_of_lints() {
    for (folder, _) in LAYERS.iter().filter(|(name, _)| !["nats-rs", "tests", "jetstream"].contains(name)) {
        let manifest = fs::read_to_string(folder_of(folder).join("Cargo.toml")).expect("it exists");
        assert!(manifest.contains("[lints]\nworkspace = true"), "{folder} has to take the lints of the workspace");
    }
}

/// Rustdoc takes seconds for each crate, so it only gets those with examples. An example in another crate would never run.
#[test]
fn rustdoc_tests_exactly_the_crates_with_examples() {
    let runner = fs::read_to_string(root().join("tests/run")).expect("it exists");
    let (_, rest) = runner.split_once("\nexamples() {").expect("tests/run has this function");
    let tested: Vec<&str> = rest.split_whitespace().take_while(|word| *word != "}").collect();
    for (package, folder) in crates().filter(|(_, folder)| folder.join("lib.rs").exists()) {
        let has_examples =
            sources_without_tests(&folder).iter().any(|path| has_example(&fs::read_to_string(path).expect("UTF-8")));
        let manifest = fs::read_to_string(folder_of(package).join("Cargo.toml")).expect("it exists");
        assert_eq!(!manifest.contains("doctest = false"), has_examples, "`doctest` in the manifest of {package}");
        let is_listed = tested.iter().any(|name| [Some(*name), name.strip_prefix("nats-rs-")].contains(&Some(package)));
        assert_eq!(is_listed, has_examples, "{package} in the function `examples` of tests/run");
    }
}

fn has_example(text: &str) -> bool {
    let comments = text.lines().filter_map(|line| line.trim().strip_prefix("///").or(line.trim().strip_prefix("//!")));
    let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));
    fences.step_by(2).any(|language| language != "text")
}

/// The type for which a line such as `impl<B: Backing> ReplicaStore for BlockStore<B> {` starts a block.
fn implemented_type(line: &str) -> Option<&str> {
    let rest = line.strip_prefix("impl").filter(|rest| rest.starts_with([' ', '<']))?;
    let mut depth = 0;
    let after_generics = rest.trim_start_matches(|letter| {
        depth += i32::from(letter == '<') - i32::from(letter == '>');
        depth > 0 || letter == '>' || letter == ' '
    });
    let path = after_generics.split_once(" for ").map_or(after_generics, |(_, path)| path);
    path.split(['<', ' ']).next()?.rsplit("::").next()
}

/// Counts the `fn` items in all `impl` blocks of each type, also those of traits. It relies on the indentation that rustfmt produces, and
/// does not expand macros.
fn count_methods(text: &str, counts: &mut BTreeMap<String, usize>) {
    let mut inside = None;
    let mut is_for_tests = false;
    for line in text.lines() {
        let item = line.trim_start();
        if item.starts_with("#[") || item.starts_with("//") {
            is_for_tests |= item == "#[cfg(test)]";
            continue;
        }
        if !line.starts_with(' ') && !["", "where", "{"].contains(&line) {
            inside = implemented_type(line).filter(|_| !is_for_tests);
        } else if let Some(name) = inside
            && !is_for_tests
            && line.len() - item.len() == 4
        {
            let is_qualifier =
                |word: &&str| word.starts_with("pub") || word.ends_with(')') || ["const", "async"].contains(word);
            *counts.entry(name.to_owned()).or_default() +=
                usize::from(item.split(' ').find(|word| !is_qualifier(word)) == Some("fn"));
        }
        is_for_tests = false;
    }
}

/// Counts the free functions whose first parameter refers to one of these types. They are methods in all but syntax.
fn count_disguised_methods(text: &str, types: &[&str]) -> usize {
    let starts = ["\nfn ", "\nconst fn ", "\npub fn ", "\npub const fn ", "\npub(crate) fn ", "\npub(super) fn "];
    let takes_type = |function: &str| {
        let (_, parameters) = function.split_once('(')?;
        let (_, referred) = parameters.split([',', ')', '<']).next()?.split_once(": &")?;
        Some(types.contains(&referred.split_whitespace().last()?))
    };
    starts.iter().flat_map(|start| text.split(start).skip(1)).filter(|it| takes_type(it) == Some(true)).count()
}

#[test]
fn large_types_only_lose_methods() {
    let mut wrong = Vec::new();
    for (package, folder) in crates() {
        let mut counts = BTreeMap::new();
        let read = |path| fs::read_to_string(path).expect("sources are UTF-8");
        let texts: Vec<String> = sources_without_tests(&folder).into_iter().map(read).collect();
        for text in &texts {
            count_methods(text, &mut counts);
        }
        for (_, names, listed) in METHOD_COUNTS.iter().filter(|(owner, _, _)| *owner == package) {
            let name = names[0];
            let methods: usize = names.iter().filter_map(|name| counts.remove(*name)).sum();
            let count = methods + texts.iter().map(|text| count_disguised_methods(text, names)).sum::<usize>();
            if count > *listed {
                wrong
                    .push(format!("{name} has {count} methods, {listed} are allowed: give the feature its own struct"));
            } else if count < *listed {
                wrong.push(format!("{name} has only {count} methods: lower its entry in METHOD_COUNTS from {listed}"));
            }
        }
        for (name, count) in counts.into_iter().filter(|(_, count)| *count > METHODS_MAX) {
            wrong.push(format!("{name} of {package} has {count} methods: split it, or add it to METHOD_COUNTS"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A path such as `crate::api::call::Api`, by its segments.
type ItemPath = Vec<String>;

/// The words and punctuation of a source file, without its comment lines and its tests.
fn tokens(text: &str) -> Vec<&str> {
    // Tests in a file of their own are declared above the imports, which must still count.
    let is_inline =
        |(at, start): &(usize, &str)| text[at + start.len()..].lines().next().is_some_and(|it| it.ends_with('{'));
    let code = text.match_indices("#[cfg(test)]\nmod ").find(is_inline).map_or(text, |(at, _)| &text[..at]);
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut found = Vec::new();
    for mut rest in code.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        while let Some(first) = rest.chars().next() {
            let word = rest.find(|letter| !is_word(letter)).unwrap_or(rest.len());
            let (token, after) = rest.split_at(if rest.starts_with("::") { 2 } else { word.max(first.len_utf8()) });
            found.push(token);
            rest = after.trim_start();
        }
    }
    found
}

/// Reads a path, or a tree such as `a::{b, c::d as e}`, into paths with the names that they bind. Returns the tokens after it.
fn read_tree<'a>(tokens: &'a [&'a str], mut path: ItemPath, found: &mut Vec<(String, ItemPath)>) -> &'a [&'a str] {
    let [first, rest @ ..] = tokens else { return tokens };
    if *first == "{" {
        let mut rest = rest;
        loop {
            rest = match rest {
                [] => return rest,
                ["}", after @ ..] => return after,
                [",", after @ ..] => after,
                _ => read_tree(rest, path.clone(), found),
            };
        }
    }
    if *first != "self" || path.is_empty() {
        path.push((*first).to_owned());
    }
    let (name, rest) = match rest {
        ["::", after @ ..] => return read_tree(after, path, found),
        ["as", alias, after @ ..] => ((*alias).to_owned(), after),
        _ => (path.last().cloned().unwrap_or_default(), rest),
    };
    found.push((name, path));
    rest
}

/// What a source file takes from elsewhere.
#[derive(Default)]
struct Imports {
    /// The names that its `use` items bind.
    names: BTreeMap<String, ItemPath>,
    /// All its paths, also those in expressions.
    paths: Vec<ItemPath>,
}

impl Imports {
    fn of(text: &str) -> Self {
        let (tokens, mut imports) = (tokens(text), Self::default());
        let mut rest = tokens.as_slice();
        while let [first, after @ ..] = rest {
            let mut found = Vec::new();
            if *first == "use" {
                rest = read_tree(after, Vec::new(), &mut found);
                imports.names.extend(found.iter().cloned());
            } else if let ["pub", "(", "in", scope @ ..] = rest {
                // A visibility imports nothing.
                rest = read_tree(scope, Vec::new(), &mut Vec::new());
            } else if after.first() == Some(&"::") {
                rest = read_tree(rest, Vec::new(), &mut found);
            } else {
                rest = after;
            }
            imports.paths.extend(found.into_iter().map(|(_, path)| path));
        }
        imports
    }
}

/// The module that defines what `path` names in the module `from`, through all re-exports; `None` if another crate does.
fn defining_module(modules: &BTreeMap<ItemPath, Imports>, from: &[String], path: &[String]) -> Option<ItemPath> {
    let mut module = from.to_vec();
    for (index, segment) in path.iter().enumerate() {
        let child = [&module[..], &path[index..=index]].concat();
        let imported = modules.get(&module)?.names.get(segment).filter(|target| target.first() != Some(segment));
        match (segment.as_str(), imported) {
            ("crate", _) => module.clear(),
            ("super", _) => _ = module.pop(),
            ("self", _) => {}
            _ if modules.contains_key(&child) => module = child,
            (_, Some(target)) => return defining_module(modules, &module, &[target, &path[index + 1..]].concat()),
            (_, None) => return (index > 0).then_some(module),
        }
    }
    Some(module)
}

/// The modules that `start` imports, directly or not.
fn reachable<'a>(edges: &'a BTreeMap<&ItemPath, BTreeSet<ItemPath>>, start: &ItemPath) -> BTreeSet<&'a ItemPath> {
    let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(&edges[start]));
    while let Some(module) = open.pop() {
        if found.insert(module) {
            open.extend(&edges[module]);
        }
    }
    found
}

/// It follows paths, so it does not see the call of a method that another file adds to a type.
#[test]
fn import_circles_stay_small() {
    let mut wrong = Vec::new();
    for (package, folder) in crates() {
        let listed = CIRCLE_LIMITS.iter().find(|(name, _, _)| *name == package);
        let files_max = listed.map_or(CIRCLE_FILES_MAX, |(_, files_max, _)| *files_max);
        let circle = largest_circle(&folder);
        if circle.len() > files_max {
            wrong.push(format!(
                "{package}: {} files import each other, {files_max} may: {}",
                circle.len(),
                circle.join(", ")
            ));
        } else if files_max > CIRCLE_FILES_MAX && circle.len() <= CIRCLE_FILES_MAX {
            // This also fails if the imports are no longer understood.
            wrong.push(format!("{package} needs no entry in CIRCLE_LIMITS any more"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The names of the largest set of modules that all import each other, directly or not.
fn largest_circle(folder: &Path) -> Vec<String> {
    let mut modules = BTreeMap::new();
    for path in sources_without_tests(folder) {
        let name = path.strip_prefix(folder).expect("it was found there").with_extension("");
        let segments = name.iter().map(|segment| segment.to_string_lossy().into_owned());
        let module: ItemPath = segments.filter(|segment| !["mod", "lib", "main"].contains(&segment.as_str())).collect();
        modules.insert(module, Imports::of(&fs::read_to_string(path).expect("sources are UTF-8")));
    }
    let mut edges = BTreeMap::new();
    for (module, imports) in &modules {
        // A path through `tests` is only compiled for tests.
        let paths = imports.paths.iter().filter(|path| !path.iter().any(|segment| segment == "tests"));
        edges.insert(module, paths.filter_map(|path| defining_module(&modules, module, path)).collect());
    }
    let reached: BTreeMap<_, _> = modules.keys().map(|module| (module, reachable(&edges, module))).collect();
    let circles = reached.iter().map(|(module, others)| {
        let circle = others.iter().filter(|other| reached[**other].contains(module));
        circle.map(|other| other.join("::")).collect::<Vec<_>>()
    });
    circles.max_by_key(Vec::len).unwrap_or_default()
}
