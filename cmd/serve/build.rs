//! Gives the program its commit, which the server reports in its log, in INFO and in `/varz`.
//!
//! This script belongs to a small crate that only the programs use, so that a new commit rebuilds little.

use std::path::Path;
use std::process::Command;

/// A build without a repository, as in a container, can be given its commit by this variable.
const VARIABLE: &str = "NATS_RS_GIT_COMMIT";

fn main() {
    println!("cargo::rerun-if-env-changed={VARIABLE}");
    let given = std::env::var(VARIABLE).ok().filter(|commit| !commit.is_empty());
    let commit = given.or_else(checked_out_commit).unwrap_or_default();
    println!("cargo::rustc-env={VARIABLE}={commit}");
}

fn checked_out_commit() -> Option<String> {
    // An unpacked source archive may be inside another project's repository, whose commit would be wrong.
    if !Path::new("../../.git").exists() {
        return None;
    }
    // A checkout changes HEAD, and a commit the file of its branch. The reflog also moves if that branch is packed.
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref()) {
        // A path that does not exist would make every build run this again.
        if let Some(path) = git(&["rev-parse", "--git-path", name]).filter(|path| Path::new(path).exists()) {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}
