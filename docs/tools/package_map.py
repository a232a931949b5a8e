"""Draws the map of the packages for the manual: ``python3 docs/tools/package_map.py``."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[1] / "pictures" / "package-map.svg"


class Group(NamedTuple):
    """One row of the map: a folder of `emulators`, and a few words about each of its packages."""

    name: str
    packages: dict[str, str]


GROUPS = (
    Group("api", {"api": "what users import"}),
    Group(
        "ui",
        {
            "cli": "the terminal",
            "window": "the Qt windows",
            "website": "Python in the browser",
            "checklists": "a student's tasks and verdicts",
        },
    ),
    Group("commands", {"commands": "from a request to a result"}),
    Group(
        "teaching",
        {
            "grading": "test cases, points and reports",
            "classroom": "a whole class and its gradebook",
            "handout": "the students' copy of a course",
        },
    ),
    Group(
        "search",
        {
            "explore": "the model checker",
            "stress": "the adversary",
            "experiments": "sweeps and growth rates",
        },
    ),
    Group(
        "views",
        {
            "explanation": "from a failure to its lines",
            "visualization": "each step as a picture",
            "export": "a run as a page or a file",
        },
    ),
    Group(
        "execution",
        {
            "runs": "from options to a verdict",
            "properties": "what a run must satisfy",
            "course": "declarations of lectures",
            "processes": "runs in real processes",
            "workers": "the process pool",
            "isolation": "file rules of grading",
        },
    ),
    Group(
        "engine",
        {
            "simulation": "ports, timing",
            "stand_ins": "time, threads",
            "events": "recordings",
            "scenarios": "faults as data",
            "options": "options of a run",
            "inspection": "reading code",
            "kernel": "the scheduler",
        },
    ),
    Group("support", {"base": "errors, limits and files", "bootstrap": "installing packages"}),
)

WIDTH = 1000
ROW_HEIGHT = 56
GAP = 8
LABEL_WIDTH = 130
HEIGHT = len(GROUPS) * ROW_HEIGHT + GAP

HEAD = f"""\
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" \
font-family="Helvetica, Arial, sans-serif" font-size="13" text-anchor="middle" fill="#123">
<title>The packages of Exercise Runner, in the folders of its layers</title>
<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>"""


def draw_group(group: Group, top: int) -> list[str]:
    """Return the SVG elements of one row, in which the packages share the width equally."""
    elements = [
        f'<text x="{GAP}" y="{top + 29}" text-anchor="start" font-size="15">{group.name}/</text>'
    ]
    column_width = (WIDTH - LABEL_WIDTH) // len(group.packages)
    box_width = column_width - GAP
    for column, (package, purpose) in enumerate(group.packages.items()):
        left = LABEL_WIDTH + column * column_width
        middle = left + box_width // 2
        bounds = f'x="{left}" y="{top}" width="{box_width}" height="{ROW_HEIGHT - GAP}"'
        elements += [
            f'<rect {bounds} rx="6" fill="#e3edfb" stroke="#456"/>',
            f'<text x="{middle}" y="{top + 20}" font-weight="bold">{package}</text>',
            f'<text x="{middle}" y="{top + 38}">{purpose}</text>',
        ]
    return elements


def draw_map() -> str:
    """Return the whole picture as SVG."""
    elements = [HEAD]
    for row, group in enumerate(GROUPS):
        elements += draw_group(group, top=GAP + row * ROW_HEIGHT)
    return "\n".join([*elements, "</svg>\n"])


if __name__ == "__main__":
    FILE.write_text(draw_map(), encoding="utf-8", newline="\n")
