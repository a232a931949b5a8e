"""What holds for every test: the same examples on every machine, and none that a slow one fails."""

import itertools
import os
import signal
import sys
from pathlib import Path

import pytest

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.model import Event
from tests.required_tools import require_tools
from tests.untouched import skip_changed

os.environ.setdefault("TEACHING_FRAMEWORK_SEEDS", "suite")  # for a bare `pytest FILE` too
skip_changed()

if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    # Started with `&` in a script: the programs that tests start would ignore Ctrl-C, too.
    signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_configure(config):
    require_tools(config)
    from hypothesis import settings

    from emulators.teaching.classroom.batch import sandbox

    # The tests also run on the website's Python, which is too old to grade a real class.
    sandbox.MIN_PYTHON_VERSION = min(sandbox.MIN_PYTHON_VERSION, sys.version_info[:2])
    settings.register_profile("suite", deadline=None, derandomize=True)
    settings.load_profile("suite")


@pytest.fixture
def counted_time(monkeypatch):
    """Let the budget of a search pass with its work: 0.2 ms whenever it looks at the clock."""
    looks = itertools.count()
    searches = ("search.default_search", "search.strategies")
    for name in ("budget", "explorer", "device.process_automaton", *searches):
        monkeypatch.setattr(
            f"emulators.search.explore.{name}.running_time", lambda: next(looks) / 5000
        )


@pytest.fixture
def by_name_only(monkeypatch):
    """Fail if a lecture or a suite takes a field of an event or an envelope by its position."""
    ours = tuple(str(Path(__file__).parents[2] / name) for name in ("lectures", "tests/lectures"))
    places = set()

    def by_position(self, position):
        caller = sys._getframe(1)
        if caller.f_code.co_filename.startswith(ours):
            places.add(f"{caller.f_code.co_filename}:{caller.f_lineno}")
        return tuple.__getitem__(self, position)

    for kind in (Event, Envelope):
        monkeypatch.setattr(kind, "__getitem__", by_position, raising=False)
    yield
    assert not places, "use the name of the field"
