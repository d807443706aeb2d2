"""Builds a project outside the checkout that has the server as a git dependency, and runs it.

    run.py [DIRECTORY]    keeps the project and its build in DIRECTORY instead of a temporary one

The project uses the commit HEAD, not the working tree. It has a fresh lock file and its own profile, without overflow
checks. Its program is main.rs, and its tests are those of the API and that of tests/suites/fuzz with the decoders of
the server. It enables features of rustls and serde_json that Cargo then also gives to the server, and has no protoc.
CARGO_PROFILE_RELEASE_OPT_LEVEL=0 makes the build quicker.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

# The crates that a host must not get: tools, dashboard, allocator, signals and subscriber.
UNWANTED = re.compile(r"cmd-.*|client|tui|store-inspect|clap|ratatui|tikv-jemalloc.*|signal-hook.*|tracing-subscriber")

MANIFEST = """\
[package]
name = "host"
edition = "2024"

[workspace]

[features]
default = ["server-only"]
server-only = []

# An example shares the build of the tests, whose dependencies have more features.
[[example]]
name = "host"
path = "host.rs"

[[test]]
name = "decoders"
path = "main.rs"

[[test]]
name = "embedded"
path = "{root}/src/embed/tests/embedded/main.rs"

# The lowest optimisation, which is the quickest to build.
[profile.release]
opt-level = 1
overflow-checks = false

{of_page}
async-nats = {{ version = "0.53", default-features = false, features = ["jetstream", "ring"] }}
tokio = {{ version = "1", features = ["macros", "rt-multi-thread"] }}
rustls = "0.23"
serde_json = {{ version = "1", features = ["arbitrary_precision", "preserve_order"] }}

[dev-dependencies]
"""


def output(directory: Path, *command: str) -> str:
    return subprocess.run(command, cwd=directory, check=True, text=True, stdout=subprocess.PIPE).stdout.strip()


def manifest() -> str:
    """Returns the manifest, with the lines of docs/topics/embedding.md and the tests' dependencies, except tools."""
    commit = output(ROOT, "git", "rev-parse", "HEAD")
    source = f'git = "{ROOT.as_uri()}", rev = "{commit}"'
    workspace = dict(re.findall(r"^([\w-]+) = (.*)$", (ROOT / "Cargo.toml").read_text(), re.MULTILINE))
    of_page = (ROOT / "docs/topics/embedding.md").read_text().split("```toml\n")[1].split("```")[0]
    dependencies, patch = re.sub(r'git = "[^"]*"', source, of_page).split("\n\n")
    text = MANIFEST.format(root=ROOT, of_page=f"{patch}\n{dependencies}")
    of_fuzz = (ROOT / "tests/suites/fuzz/Cargo.toml").read_text().partition("[dev-dependencies]")[2]
    names = [name for name in re.findall(r"^([\w-]+)\.workspace", of_fuzz, re.M) if not UNWANTED.fullmatch(name)]
    for name in *names, "futures-util", "socket2", "tempfile", "tracing", "tracing-subscriber":
        text += re.sub(r'path = "[^"]*"', source, f"{name} = {workspace[name]}\n")
    return text


def check(project: Path) -> None:
    shutil.copytree(ROOT / "tests/suites/fuzz", project, ignore=shutil.ignore_patterns("guided"), dirs_exist_ok=True)
    shutil.copy2(ROOT / "tests/suites/embed/main.rs", project / "host.rs")
    (project / "Cargo.toml").write_text(manifest())
    (project / "Cargo.lock").unlink(missing_ok=True)

    tree = output(project, "cargo", "tree", "--package", "nats-rs-embed", "--edges", "normal", "--prefix", "none")
    crates = {line.split()[0].removeprefix("nats-rs-") for line in tree.splitlines()}
    print(f"nats-rs-embed consists of {len(crates)} crates")
    unwanted = sorted(filter(UNWANTED.fullmatch, crates))
    if unwanted:
        sys.exit(f"nats-rs-embed depends on {unwanted}")

    with tempfile.TemporaryDirectory() as stores:
        subprocess.run(["cargo", "run", "--release", "--example", "host", "--", stores], cwd=project, check=True)
    subprocess.run(["cargo", "test", "--release", "--test", "embedded"], cwd=project, check=True)
    subprocess.run(["cargo", "test", "--release", "--test", "decoders", "corpus"], cwd=project, check=True)


def main() -> None:
    os.environ["PROTOC"] = "/bin/false"
    with tempfile.TemporaryDirectory() as temporary:
        check(Path(sys.argv[1] if len(sys.argv) > 1 else temporary))


if __name__ == "__main__":
    main()
