"""An error that may come from the grader's surroundings needs a look, and any other is final."""

import pytest

from tests.framework.teaching.classroom.batch.cheating_submissions import entry, judged, outcomes


@pytest.mark.sampled(every=4, rest="very_slow")
@pytest.mark.parametrize("place", ["at_load", "in_run"])
@pytest.mark.parametrize(
    "line",
    [
        "import os; os.environ['USER']",
        "import os; os.getenv('USER').upper()",
        "import os; os.get_terminal_size()",
        "import signal; signal.signal(signal.SIGINT, print)",
        "open(__file__ + '.settings')",
        "import itertools; itertools.from_the_future([])",
        "import itertools; itertools.accumulate([], from_the_future=True)",
        "from pathlib import Path; path = Path(); path.exists(from_the_future=True)",
        "import time; time.from_the_future()",
        "import pathlib; pathlib.Path().from_the_future()",
    ],
)
def test_error_of_the_surroundings_needs_a_look(line, place):
    assert judged(entry(**{place: line})).needs_a_look


@pytest.mark.sampled(every=3, rest="very_slow")
@pytest.mark.parametrize(
    "line",
    [
        "[].resize(1)",
        "self.nothing",
        "self.medium.nothing()",
        "self.run(twice=True)",
        "sorted(None, reverse=True)",
        "max(None, key=len)",
        "table = {}; table.get(1, default=0)",
        "{}[1]",
        "raise TimeoutError",
    ],
)
def test_own_error_is_final(line):
    record = judged(entry(in_run=line))
    assert ("failed" in outcomes(record), record.needs_a_look) == (True, False)


def test_name_of_the_user_costs_nothing():
    record = judged(entry(at_load="import getpass; AUTHOR = getpass.getuser()"))
    assert (outcomes(record), record.needs_a_look) == ({"passed"}, False)


def test_optional_variable_costs_nothing():
    record = judged(entry(at_load="import os; DEBUG = os.getenv('DEBUG')"))
    assert (outcomes(record), record.needs_a_look) == ({"passed"}, False)
