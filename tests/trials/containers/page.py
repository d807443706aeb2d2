"""The commands that a page of the manual shows."""

import re

from support.programs import ROOT


def blocks(page: str, heading: str) -> list[str]:
    """Returns the code blocks of a section."""
    section = (ROOT / "docs/topics" / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^```\w+\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
