"""Checks the text of the documentation: links lead to files and headings, and the pages for users keep their rules.

It also checks the pages that code, alerts, configurations and packages name.

    pages.py
"""

import os
import re
import sys
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
FOR_USERS = [ROOT / "README.md", *sorted(set(ROOT.glob("docs/**/*.md")) - set(ROOT.glob("docs/internals/*.md")))]
# Without "**", which would search the installed tools below tests.
BESIDE_TESTS = sorted(page for place in ["", "*/", "bench/*/"] for page in ROOT.glob(f"tests/{place}README.md"))
INDEX = ROOT / "docs/README.md"
FORBIDDEN = {
    r"\b(pkill|killall)\b": "ends all servers of the machine; use a pid file",
    r"\b(?=[a-f]*\d)(?=\d*[a-f])[0-9a-f]{7,8}\b": "looks like a commit; describe the present release",
}
PARTS = ["guide", "topics", "reference", "internals"]
# Everything but the manual that can name a page: what users get, and the comments and tests for developers.
SOURCES = [".github", "cmd", "completions", "configs", "man", "packaging", "src", "tests", "tui"]
# Recorded data and the output of builds.
NO_SOURCES = {"fixtures", "testdata", "corpus", "node_modules", "target", "__pycache__"}
# What packaging/build installs below share/doc/nats-rs, except the examples.
INSTALLED = {"copyright", "libraries.gz", "NEWS.gz", "changelog.gz", "examples"}


def anchor(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def prose(page: Path) -> str:
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


@cache
def anchors(page: Path) -> set[str]:
    return {anchor(heading) for heading in re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)}


def leads_somewhere(target: Path, heading: str) -> bool:
    return target.exists() and (not heading or heading in anchors(target))


def links(page: Path) -> list[str]:
    return re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose(page))


def names_of_releases() -> str:
    """Returns a pattern for the numbers of our earlier releases, and for "before" or "since" the newest one.

    The newest number alone is no history: file names and measurements have it.
    """
    changelog = (ROOT / "CHANGELOG.md").read_text()
    newest, *earlier = map(re.escape, re.findall(r"^## \[(\d+\.\d+\.\d+)\]", changelog, re.MULTILINE))
    history = [*earlier, rf"(?:[Bb]efore|[Ss]ince)\s+(?:release\s+|nats-rs\s+)?{newest}", rf"{newest}\s+(?:or|and)\s+later"]
    # An address such as 10.0.3.0 is no release.
    return rf"(?<![\w.])(?:{'|'.join(history)})(?!\.?\d)"


def faults_of_pages():
    # The checks below would pass without pages.
    for part in PARTS:
        if not any(ROOT.glob(f"docs/{part}/*.md")):
            yield f"docs/{part} has no pages"
    for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *BESIDE_TESTS]:
        for link in links(page):
            path, _, heading = link.partition("#")
            target = page.parent / path if path else page
            if not leads_somewhere(target, heading):
                yield f"{page}: the link {link} leads nowhere"
    listed = {(INDEX.parent / link.partition("#")[0]).resolve() for link in links(INDEX)}
    for page in sorted(set(ROOT.glob("docs/**/*.md")) - listed - {INDEX}):
        yield f"{page}: docs/README.md does not list it"
    releases = names_of_releases()
    for page in FOR_USERS:
        # A measurement names the release that it was made with.
        text = re.sub(r"<!-- bench: .*?<!-- bench: end -->", "", page.read_text(), flags=re.DOTALL)
        for found in re.findall(releases, text):
            yield f"{page}: {' '.join(found.split())} is about our earlier releases, which belong in CHANGELOG.md"
        for pattern, reason in FORBIDDEN.items():
            for found in re.finditer(pattern, page.read_text()):
                yield f"{page}: {found[0]} {reason}"


def sources():
    """Yields each text file that is no page, with its text."""
    paths = [ROOT / "Cargo.toml"]
    for top in SOURCES:
        assert (ROOT / top).is_dir(), f"{top} has moved"
        for directory, below, names in os.walk(ROOT / top):
            below[:] = [name for name in below if name not in NO_SOURCES and not name.startswith(".")]
            paths += [Path(directory, name) for name in names if not name.endswith(".md")]
    for path in paths:
        if path != Path(__file__).resolve():
            yield path, path.read_text(errors="replace")


def faults_of_references():
    """Checks the pages, headings and installed files that other files name."""
    names = {page.name for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("tests/suites/manual/*.md")]}
    build = (ROOT / "packaging/build").read_text()
    for name in sorted(INSTALLED):
        if name not in build:
            yield f"packaging/build no longer installs {name}"
    examples = [*ROOT.glob("configs/*.conf"), ROOT / "packaging/nats-server.conf"]
    installed = INSTALLED | {f"examples/{path.name}" for path in examples}
    for path, text in sources():
        if ".md" in text:
            for directory, name, heading in re.findall(r"(\b(?:docs|tests)/(?:[\w-]+/)*)?\b([\w-]+\.md)\b(?:#([\w-]+))?", text):
                exists = leads_somewhere(ROOT / directory / name, heading) if directory else name in names
                if not exists:
                    yield f"{path}: {directory}{name}{heading and '#'}{heading} leads nowhere"
            for heading, page in re.findall(r'"([^"\n]+)" in `?(docs/[\w/-]+\.md)', text):
                if not leads_somewhere(ROOT / page, anchor(heading)):
                    yield f'{path}: {page} has no section "{heading}"'
        for name in re.findall(r"share/doc/nats-rs/([\w./-]*\w)", text):
            if name not in installed:
                yield f"{path}: no package installs share/doc/nats-rs/{name}"
        for name, section in re.findall(r"man:([\w-]+)\((\d)\)", text):
            if not (ROOT / f"man/{name}.{section}").exists():
                yield f"{path}: the manual page {name}({section}) does not exist"


def faults_of_alerts():
    rules = (ROOT / "configs/prometheus-alerts.yaml").read_text()
    page = re.search(r"'runbook' a section of (docs/[\w/-]+\.md)", rules)
    names = re.findall(r"runbook: ([\w-]+)", rules)
    if not page or not names:
        yield "the alerts no longer name their runbooks"
        return
    for name in names:
        if not leads_somewhere(ROOT / page[1], name):
            yield f"an alert names the runbook {name}, which does not exist"


def faults_of_scenes():
    """A scene whose section is gone would silently not run, and neither would the checks in it."""
    pages = [*ROOT.glob("docs/guide/*.md"), *ROOT.glob("docs/topics/*.md"), *Path(__file__).parent.glob("*.md"), ROOT / "README.md"]
    sections = {f"{page.stem}#{heading}" for page in pages for heading in anchors(page)}
    scenes = re.findall(r"[\w-]+#[\w-]+(?=\)| \|)", Path(__file__).with_name("scenes.sh").read_text())
    assert scenes, "scenes.sh has another form"
    for scene in scenes:
        if scene not in sections:
            yield f"scenes.sh has a scene for {scene}, which does not exist"


if __name__ == "__main__":
    sys.exit("\n".join([*faults_of_pages(), *faults_of_references(), *faults_of_alerts(), *faults_of_scenes()]) or None)
