"""Checks the text of the documentation: links lead to files and headings, and the pages for users keep their rules.

    pages.py
"""

import re
import sys
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FOR_USERS = [ROOT / "README.md", *sorted(ROOT.glob("docs/*.md"))]
FORBIDDEN = {
    r"\b(pkill|killall)\b": "ends all servers of the machine; use a pid file",
    r"\b(?=[a-f]*\d)(?=\d*[a-f])[0-9a-f]{7,8}\b": "looks like a commit; name the release",
}


def anchor(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def prose(page: Path) -> str:
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


@cache
def anchors(page: Path) -> set[str]:
    return {anchor(heading) for heading in re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)}


def faults():
    for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]:
        for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose(page)):
            path, _, heading = link.partition("#")
            target = page.parent / path if path else page
            if not target.exists() or (heading and heading not in anchors(target)):
                yield f"{page}: the link {link} leads nowhere"
    index = FOR_USERS[0].read_text()
    for page in FOR_USERS:
        if page.name != "README.md" and f"(docs/{page.name})" not in index:
            yield f"{page}: the README does not list it"
        for pattern, reason in FORBIDDEN.items():
            for found in re.finditer(pattern, page.read_text()):
                yield f"{page}: {found[0]} {reason}"
    runbooks = anchors(ROOT / "docs/runbooks.md")
    for name in re.findall(r"runbook: ([\w-]+)", (ROOT / "configs/prometheus-alerts.yaml").read_text()):
        if name not in runbooks:
            yield f"an alert names the runbook {name}, which does not exist"


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
