"""A plugin that decides which tests are quick, and which slow ones `--rotate` leaves out.

The choice depends only on git and the tests' names, so a clean checkout of a commit repeats it.
"""

import re
import subprocess
from collections import Counter
from pathlib import Path
from zlib import crc32

import pytest

SHARES = 15
RECENT_COMMITS = 30
MAX_TESTS_FOR_CHANGES = 150
"""Without this limit, a change to every package would make the usual check as long as `all`."""
ALWAYS = re.compile(
    r"tests/contract/(?!.*::test_(recordings|page|solution)_)|test_house\.py|test_combinations\.py"
)
"""The two promises, the types and the laws. Only the promises' three long tables take turns."""


def pytest_addoption(parser):
    parser.addoption("--rotate", action="store_true", help="run only a share of the slow tests")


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
        slow_tests = [item.nodeid for item in items if item.get_closest_marker("slow")]
        left_out = choose_left_out(slow_tests, *read_history())
        items[:] = [item for item in items if item.nodeid not in left_out]


def pytest_terminal_summary(terminalreporter, config):
    if config.option.rotate:
        terminalreporter.line("Most slow tests were left out: they take turns (tests/README.md).")


def read_history():
    """Return the number of commits, and the files of each recent change, newest first."""

    def git(*arguments):
        return subprocess.check_output(["git", *arguments], cwd=Path(__file__).parent, text=True)

    changes = git("diff", "--name-only", "HEAD")
    changes += git("log", f"-{RECENT_COMMITS}", "--name-only", "--format=%x00")
    return int(git("rev-list", "--count", "HEAD")), [text.split() for text in changes.split("\0")]


def choose_left_out(tests, turn, changes):
    """Return the tests that are neither in this turn's share nor chosen for the changes."""
    left_out = set()
    case_counts = Counter()
    for test in tests:
        # The cases of a table are dealt out like cards, so that a costly table is spread evenly.
        function = test.partition("[")[0]
        share = crc32(function.encode()) + case_counts[function]
        case_counts[function] += 1
        if share % SHARES != turn % SHARES and not ALWAYS.search(test):
            left_out.add(test)

    ranks = {}  # The latest change comes first, and its tests in another order in each turn.
    for age, files in enumerate(changes):
        for pattern in set(map(build_test_pattern, files)):
            for test in filter(re.compile(pattern).search, left_out):
                ranks.setdefault(test, (age, crc32(f"{test} {turn}".encode()), test))
    return left_out - set(sorted(ranks, key=ranks.get)[:MAX_TESTS_FOR_CHANGES])


def build_test_pattern(file):
    """Return a regular expression for the names of the tests that concern a file."""
    if lecture := re.search(r"(?:lecture|lectures/|exercise|variants)0?(\d+)", file):
        return rf"(lecture|lectures/|exercise|\[)0?{lecture[1]}\b"
    if package := re.match(r"(?:emulators|tests/framework)/(api|\w+/\w+|\w+)/(?!.*test_)", file):
        return f"^tests/framework/{package[1]}/"
    if file.startswith(("docs/", "README.md")):
        return "^tests/manual/"
    return re.escape(file)
