"""Checks the text of the documentation: links lead to files and headings, and the pages for users keep their rules.

    pages.py
"""

import re
import sys
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
FOR_USERS = [ROOT / "README.md", *sorted(set(ROOT.glob("docs/**/*.md")) - set(ROOT.glob("docs/internals/*.md")))]
INDEX = ROOT / "docs/README.md"
FORBIDDEN = {
    r"\b(pkill|killall)\b": "ends all servers of the machine; use a pid file",
    r"\b(?=[a-f]*\d)(?=\d*[a-f])[0-9a-f]{7,8}\b": "looks like a commit; describe the present release",
}


def anchor(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def prose(page: Path) -> str:
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


@cache
def anchors(page: Path) -> set[str]:
    return {anchor(heading) for heading in re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)}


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


def faults():
    for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]:
        for link in links(page):
            path, _, heading = link.partition("#")
            target = page.parent / path if path else page
            if not target.exists() or (heading and heading not in anchors(target)):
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
    runbooks = anchors(ROOT / "docs/guide/runbooks.md")
    for name in re.findall(r"runbook: ([\w-]+)", (ROOT / "configs/prometheus-alerts.yaml").read_text()):
        if name not in runbooks:
            yield f"an alert names the runbook {name}, which does not exist"


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
