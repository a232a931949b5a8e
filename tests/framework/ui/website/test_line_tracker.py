"""The page learns which line a program has reached, so that it can name it if Python hangs."""

import os

from emulators.ui.website.line_tracker import LineTracker

PROGRAM = """\
def double(number):
    return 2 * number
"""


def load_double(tracker, path):
    code = compile(PROGRAM, os.path.realpath(path), "exec")
    tracker.add(code)
    namespace = {}
    exec(code, namespace)
    return namespace["double"]


def test_a_line_is_reported_once_per_heartbeat_and_only_while_watching():
    news = []
    tracker = LineTracker(["program.py"], news.append)
    with tracker.watching():
        double = load_double(tracker, "program.py")
        double(1)
        double(2)
        assert [seen.place.line for seen in news] == [1, 2]
        tracker.renew()
        double(3)
        tracker.renew()
    double(4)
    assert [seen.place.line for seen in news] == [1, 2, 2]
    assert {seen.place.file for seen in news} == {"program.py"}


def test_the_lines_of_other_files_are_not_reported():
    news = []
    tracker = LineTracker(["program.py"], news.append)
    with tracker.watching():
        load_double(tracker, "library.py")(1)
    assert news == []
