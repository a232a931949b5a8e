"""A plugin that decides which tests are quick, and which heavy ones `--rotate` leaves out.

The choice depends only on git and heavy.txt, so a clean checkout of a commit repeats it.
"""

import re
import subprocess
from collections import Counter
from pathlib import Path
from zlib import crc32

import pytest

HEAVY = Path(__file__).with_name("heavy.txt")
SHARES = 10
RECENT_COMMITS = 30
SECONDS_FOR_CHANGES = 600
"""Without this limit, a change to every package would make the usual check as long as `all`."""
ALWAYS = re.compile(r"tests/contract/|test_house\.py|test_combinations\.py|release|original")


def pytest_addoption(parser):
    parser.addoption("--rotate", action="store_true", help="run only some of the heavy tests")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    case_counts = Counter()
    for item in items:
        sampled = item.get_closest_marker("sampled")
        if sampled and not item.get_closest_marker("slow"):
            if case_counts[item.function] % sampled.kwargs["every"] != 0:
                item.add_marker(pytest.mark.slow)
            case_counts[item.function] += 1
        elif item.get_closest_marker("content"):
            item.add_marker(pytest.mark.slow)
    if config.option.rotate:
        left_out = choose_left_out(read_heavy_tests(), *read_history())
        items[:] = [item for item in items if item.nodeid not in left_out]


def pytest_terminal_summary(terminalreporter, config):
    if config.option.rotate:
        left_out = choose_left_out(read_heavy_tests(), *read_history())
        terminalreporter.section(f"left out: {len(left_out)} heavy tests; see tests/README.md")
        for file, count in sorted(Counter(test.split("::")[0] for test in left_out).items()):
            terminalreporter.line(f"{count:5} in {file}")


def read_heavy_tests():
    totals = Counter()  # A costly fixture has a line of its own.
    for line in HEAVY.read_text("utf-8").splitlines():
        seconds, test = line.split(" ", 1)
        totals[test] += float(seconds)
    return totals


def read_history():
    """Return the number of commits, and the files of each recent change, newest first."""

    def git(*arguments):
        return subprocess.check_output(["git", *arguments], cwd=HEAVY.parent, text=True)

    changes = git("diff", "--name-only", "HEAD")
    changes += git("log", f"-{RECENT_COMMITS}", "--name-only", "--format=%x00")
    return int(git("rev-list", "--count", "HEAD")), [text.split() for text in changes.split("\0")]


def choose_left_out(seconds, turn, changes):
    """Return the heavy tests that are neither in this turn's share nor needed for the changes."""
    left_out = {test for test in seconds if not ALWAYS.search(test)}
    left_out -= {test for test in seconds if crc32(test.encode()) % SHARES == turn % SHARES}

    ranks = {}  # The latest change comes first. For the others, a test's cost counts too.
    for age, files in enumerate(filter(None, changes)):
        for pattern in set(map(build_test_pattern, files)):
            for test in filter(re.compile(pattern).search, left_out):
                ranks.setdefault(test, (age * seconds[test], seconds[test], test))
    spent = 0
    for test in sorted(ranks, key=ranks.get):
        spent += seconds[test]
        if spent <= SECONDS_FOR_CHANGES:
            left_out.remove(test)
    return left_out


def build_test_pattern(file):
    """Return a regular expression for the names of the tests that concern a file."""
    if lecture := re.search(r"(?:lecture|lectures/|exercise|variants)0?(\d+)", file):
        return rf"(lecture|lectures/|exercise|\[)0?{lecture[1]}\b"
    if package := re.match(r"(?:emulators|tests/framework)/(\w+)/(?!.*test_)", file):
        return f"^tests/framework/{package[1]}/"
    if file.startswith(("docs/", "README.md")):
        return "^tests/manual/"
    return re.escape(file)
