"""Walking through a run: back is exact, acting is part of the schedule, branches are kept."""

from dataclasses import replace
from enum import Enum

import pytest
from hypothesis import HealthCheck, given
from hypothesis import settings as hypothesis_settings
from hypothesis import strategies as st

from emulators.Device import Device
from emulators.engine.events.recording import encode_lines, event_to_line
from emulators.engine.events.recording_reader import Recorded
from emulators.execution.runs.recorded_values import recorded_text
from emulators.execution.runs.run import (
    RunConfig,
    config_of,
    in_steps,
    open_recording,
    prepared,
    save_recording,
)
from emulators.execution.runs.stepping.device_state import format_attributes
from emulators.support.base.errors import UsageError
from tests.exercise_runs import SOLUTIONS
from tests.framework.device_runs import Note
from tests.framework.stepping_helpers import accounts, picture, stepper

few = hypothesis_settings(max_examples=25)
either = pytest.mark.parametrize("synchronous", [True, False], ids=["sync", "async"])

# -- random walks

_OF_MESSAGE = ("pick", "drop", "duplicate", "delay")
_OF_DEVICE = ("crash", "restart")
MOVES = ("step", "step", "on", "on", "back", "go_to", "travel", "swap")
WALKS = st.lists(
    st.tuples(st.sampled_from((*MOVES, *_OF_MESSAGE, *_OF_DEVICE)), st.integers(0, 1000)),
    max_size=30,
)


def act(walked, kind, number):
    """Act on something that is there; return whether it could be done."""
    subject = 0
    if kind in _OF_MESSAGE:
        waiting = walked.waiting()
        if not waiting:
            return False
        subject = waiting[number % len(waiting)].serial
    elif kind in _OF_DEVICE:
        subject = number % len(walked.emulator.ids)
    try:
        walked.act(kind, subject)
    except UsageError:
        return False
    return True


def move(walked, kind, number):
    branches = walked.branches()
    branch = branches[number % len(branches)]
    moves = {
        "step": walked.step,
        "back": walked.back,
        "on": lambda: walked.go_to(walked.position + number % 12),
        "go_to": lambda: walked.go_to(number % (walked.branch.steps + 1)),
        "travel": lambda: walked.go_to_branch(branch, number % (branch.steps + 1)),
    }
    moves.get(kind, lambda: act(walked, kind, number))()


@pytest.mark.slow
@few
@given(st.booleans(), st.integers(0, 5), WALKS)
def test_a_place_looks_the_same_after_the_same_actions_however_one_came_there(
    synchronous, seed, walk
):
    walked = stepper(seed=seed, synchronous=synchronous)
    seen = {}
    for kind, number in walk:
        move(walked, kind, number)
        done = [action for action in walked.branch.actions if action.step <= walked.position]
        now = picture(walked)
        assert seen.setdefault((walked.position, *done), now) == now
        accounts(walked)
    walked.close()


# -- moving


@either
def test_back_from_the_end_and_forth_again(synchronous):
    walked = stepper(synchronous=synchronous)
    assert not walked.back()
    assert walked.last is None
    assert not walked.run_until(lambda event: False)
    end = picture(walked)
    steps = walked.position
    assert walked.ended
    for _ in range(3):
        assert walked.back()
    assert (walked.ended, walked.position) == (False, steps - 3)
    walked.finish()
    assert picture(walked) == end
    assert not walked.step()
    with pytest.raises(UsageError, match="the run is over; go back before you act"):
        walked.act("swap")


# -- acting and branches


@pytest.mark.parametrize(
    ("kind", "subject", "problem"),
    [
        ("pick", 99, "message 99 is not in transit"),
        ("drop", 99, "message 99 is not in transit"),
        ("duplicate", 99, "message 99 is not in transit"),
        ("delay", 99, "message 99 is not in transit"),
        ("crash", 7, "there is no device 7; the devices are 0 to 2"),
        ("restart", 7, "there is no device 7; the devices are 0 to 2"),
        ("dance", 0, "there is no action 'dance'"),
    ],
)
def test_what_cannot_be_done_is_said_in_one_line_and_changes_nothing(kind, subject, problem):
    walked = stepper()
    walked.go_to(5)
    before = picture(walked)
    with pytest.raises(UsageError, match=problem):
        walked.act(kind, subject)
    assert picture(walked) == before
    assert walked.branch.actions == []


# -- what is seen of a device


class Shown:
    def __init__(self, **fields):
        vars(self).update(fields)


class Shy:
    def __repr__(self):
        raise ValueError("no")


class Vote(Note):
    def __str__(self):
        return f"Vote {self.source} -> {self.destination}"


ROUND = Shown()
ROUND.itself = ROUND
SHOWN = [
    *((value, repr(value)) for value in (1, "a", None, [1, 2], (1,), {"a": [1]}, {3}, 2.5)),
    (Shown(b="x", state=Enum("S", "HELD").HELD), "Shown(b='x', state=S.HELD)"),
    (Shown(inner=Shown(b=2), a=1), "Shown(a=1, inner=Shown(b=2))"),  # short fields come first
    ([Shown(n=1), (Shown(n=1),), {1: Shown(n=1)}], "[Shown(n=1), (Shown(n=1),), {1: Shown(n=1)}]"),
    ([Vote(1, 2)], "[Vote 1 -> 2]"),
    (ROUND, "Shown(itself=<Shown>)"),
    (Shown(device=Device(0, 1, None), n=1), "Shown(n=1)"),
    ([object(), len], "[<object>, <built-in function len>]"),
    ([1, Shy()], "<its __repr__ raises ValueError: no>"),
]


def test_the_text_of_a_value_in_a_recording_never_changes():
    assert [recorded_text(value) for value, _ in SHOWN] == [shown for _, shown in SHOWN]


def test_the_state_that_a_script_reads_never_changes():
    device = Shown(rate=1.0, numbers=list(range(5000)))
    assert format_attributes(device) == {"rate": "1.0", "numbers": repr(list(range(5000)))}


# -- files

ASYNC = RunConfig(1, "Gossip", "async", 4, seed=5, exercises=SOLUTIONS)


@pytest.fixture
def file(tmp_path):
    return tmp_path / "run.jsonl"


def replayed(path):
    """Replay a file as `--replay` does; every event is compared with the recorded one."""
    recorded = Recorded(path)
    config = config_of(recorded.header, SOLUTIONS)
    with prepared(config, quiet=True, replay=recorded, trace=True) as made:
        result = made.go()
    recorded.close()
    assert result.departure == ""
    return made


FILES = st.lists(
    st.tuples(st.sampled_from(("on", "swap", *_OF_MESSAGE, *_OF_DEVICE)), st.integers(0, 1000)),
    max_size=10,
)


@pytest.mark.slow
@hypothesis_settings(max_examples=10, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.sampled_from(("sync", "async", "stepping")), st.integers(0, 9), FILES, st.booleans())
def test_a_saved_run_is_exactly_the_one_that_was_walked(file, network, seed, moves, to_the_end):
    config, walked = in_steps(replace(ASYNC, type=network, seed=seed))
    for kind, number in moves:
        if kind == "on":
            walked.go_to(walked.position + 1 + number % 8)
        elif not walked.ended:
            act(walked, kind, number)
    if to_the_end:
        walked.finish()
    save_recording(config, walked, file)
    _, again = open_recording(file, SOLUTIONS)
    assert picture(again) == picture(walked)
    assert lines(replayed(file).trace) == lines(walked.trace)
    again.back()
    walked.back()
    assert picture(again) == picture(walked)


def lines(trace):
    return [encode_lines([event_to_line(event)]) for event in trace]


def test_acting_where_the_run_went_on_before_opens_a_branch():
    walked = stepper()
    walked.go_to(10)
    first = walked.branch
    far = picture(walked)
    walked.go_to(4)
    walked.act("crash", 2)
    made = walked.branch
    assert (made.parent, made.fork_step, made.title) == (first, 4, "crash device 2")
    walked.finish()
    walked.go_to_branch(first, 10)
    assert picture(walked) == far
    assert walked.branches() == [first, made]
