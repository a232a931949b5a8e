"""Conditions in one line: what they say, what they refuse, and that they change nothing."""

import contextlib
import re
from collections import defaultdict
from enum import Enum
from itertools import count

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.Device import WorkerDevice
from emulators.execution.runs.stepping.breakpoints import CONDITION_NAMES, parse_condition
from emulators.support.base.errors import UsageError
from tests.framework.device_runs import Note
from tests.framework.stepping_helpers import picture, stepper

State = Enum("State", ["IDLE", "WANTED"])


class Plain:
    def __init__(self, value):
        self.value = value

    def __eq__(self, other):
        raise ValueError("cannot be compared")

    __hash__ = None


class Vote(Note):
    pass


class Member(WorkerDevice):
    """Has attributes of every kind."""

    quorum = 2

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._leader = None
        self.has_token = index == 1
        self.state = State.WANTED
        self.table = {"a": [1, 2, 3]}
        self.counts = defaultdict(int)
        self.numbers = count()
        self.stream = iter([1, 2])
        self.plain = Plain(1)
        self.text = "abc"

    @property
    def votes(self):
        return len(self.table["a"])

    @property
    def careless(self):
        self.text = "changed"
        return True

    @property
    def greedy(self):
        return self.medium.receive() is None

    @property
    def broken(self):
        raise KeyError("broken")

    def run(self):
        self._leader = 2
        if self.index == 2:
            self.late = True
        self.medium.send(Vote(self.index, (self.index + 1) % 3, "yes"))
        self.medium.wait_for_next_round()
        self.medium.receive()


@pytest.fixture
def walked():
    made = stepper(Member)
    made.step()
    return made


def holds(walked, text):
    return parse_condition(text)(walked.emulator, walked.last)


HOLDS = """
device[0]._leader == 2 and device[0].leader == 2 and device[1].leader is None
round >= 1
time < 0.05 and step == 1
message.type == 'Vote' and message.destination == 1
message.text == 'yes' and message.source == 0
Vote
device 0
kind == 'send' and sender == 0 and receiver == 1
event.kind == 'send' and event.device == 0
any(d.has_token for d in devices) and not all(d.has_token for d in devices)
sum(1 for d in devices if d.has_token) == 1
len([d.index for d in devices]) == 3
device[0].state == 'WANTED'
device[0].table['a'][-1] == 3
3 in device[0].table['a'] and 4 not in device[0].table['a']
device[0].votes == 3 and device[0].quorum == 2 and device[0].number_of_devices == 3
-1 < 1 + 2 * 3 - 4 // 3 % 5 <= 6.5 / 1
device[0].leader in (1, 2) and device[0].leader in {2}
max(d.index for d in devices) == 2 and min([3, 1]) == 1 and abs(-1) == 1
failures == 0
any(d.late for d in devices) or True
"""
UNKNOWN_OR_FALSE = """
device[1].leader == 2
device[0].nothing == 1
not device[0].nothing
device[0].nothing.more > 0
device[0].table['z'] == 1
device[0].counts[3] == 0
device[0].broken
device[0].plain == 1
1 / 0 == 1
'a' * 99 == 1
any(device[0].numbers)
5 in device[0].numbers
sum(device[0].stream) > 0
[x for x in device[0].numbers]
device[0].careless
device[0].greedy
Note
round 2
len(3)
"""


def test_a_condition_holds_where_it_is_known_and_true(walked):
    for text in HOLDS.strip().splitlines():
        assert holds(walked, text), text
    for text in UNKNOWN_OR_FALSE.strip().splitlines():
        assert not holds(walked, text), text
    assert not parse_condition("Vote")(walked.emulator, None)  # before the first event
    assert parse_condition("round >= 1")(walked.emulator, None)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("", "a condition is missing"),
        ("devics[0].x", r"column 1: there is no name 'devics'.*did you mean devices\?"),
        ("round > 1 and rond < 3", r"column 15: there is no name 'rond'.*did you mean round\?"),
        ("true", "did you mean True"),
        ("device[0].x = 2", "write =="),
        ("round => 2", "column 7.*write =="),
        ("round >", "invalid syntax"),
        ("device[0].__class__", "'__class__' is not allowed"),
        ("device[0].medium.send", "cannot use the medium"),
        ("__import__('os')", "only these can be called"),
        ("leng(devices)", r"did you mean len\?"),
        ("any()", "takes arguments"),
        ("(lambda: 1)()", "only these can be called"),
        ("lambda: 1", "lambda is not allowed"),
        ("1 if True else 2", "if is not allowed"),
        ("f'{round}'", "f-string is not allowed"),
        ("2 ** 99", "calculate"),
        ("~round", "operator is not allowed"),
        ("b'x'", "neither a number nor a string"),
        ("devices[0:1]", "slice is not allowed"),
        ("[x for x in devices for y in devices]", "one name is allowed"),
        ("[round for round in devices]", "is already"),
        ("(d for d in devices)", "outside a function"),
        ("x := 1", "invalid syntax"),
        ("{1: 2}", "dictionary is not allowed"),
        ("1" + " + 1" * 2000, "longer than"),
        ("(" * 400 + ")" * 400, "condition"),
    ],
)
def test_what_is_no_condition_is_refused_in_one_line(text, problem):
    with pytest.raises(UsageError, match=problem) as refused:
        parse_condition(text)
    assert "\n" not in str(refused.value)


def test_a_slip_in_a_name_is_said_before_anything_runs(walked):
    slips = dict.fromkeys(
        ("device[7].x", "device[-1].x", "device['a'].x"), "the devices are 0 to 2"
    )
    slips |= {"Vtoe": "did you mean Vote", "message.type == 'Votte'": "did you mean Vote"}
    slips |= {"device[2].leadr == 2": "did you mean leader"}
    for text, told in slips.items():
        with pytest.raises(UsageError, match=told):
            parse_condition(text).validate(walked.emulator)
    parse_condition("device[2].x == 1").validate(walked.emulator)


@pytest.mark.parametrize(
    ("text", "trouble"),
    [
        (
            "device[0].leadr == 1",
            r"nothing ever had an attribute 'leadr' \(did you mean _leader\?\)",
        ),
        ("device[0].late == 1", "nothing ever had an attribute 'late'"),
        ("device[0].broken", "broken"),
        ("device[1].leader < 3", "TypeError"),
        ("device[0].numbers and 5 in device[0].numbers", "a count cannot be iterated over"),
        ("device[0].leader == 2", "^$"),
    ],
)
def test_trouble_tells_what_kept_a_condition_from_being_worked_out(walked, text, trouble):
    predicate = parse_condition(text)
    predicate(walked.emulator, walked.last)
    found = predicate.describe_error(walked.emulator)
    assert re.search(trouble, found), found


def test_looking_changes_nothing():
    alone = stepper(Member)
    watched = stepper(Member)
    predicate = parse_condition(
        "device[0].counts[3] == 0 or any(d.has_work for d in devices) or device[0].careless "
        "or device[0].greedy or sum(device[0].stream) or message.text == 'no'"
    )
    alone.finish()
    watched.run_until(lambda event: predicate(watched.emulator, event))
    assert picture(watched) == picture(alone)
    assert watched.emulator.devices[0].counts == {}
    assert list(watched.emulator.devices[0].stream) == [1, 2]


@pytest.mark.slow
def test_what_costs_too_much_stops_the_run_and_says_so(walked):
    walked.emulator.devices[0].many = list(range(500_000))
    predicate = parse_condition("any(x < 0 for x in device[0].many)")
    assert predicate(walked.emulator, walked.last)
    assert predicate.is_broken
    assert predicate.describe_error(walked.emulator) == "it takes too long to evaluate"


KEPT = stepper(Member)


@pytest.mark.slow
@given(st.text(alphabet="device[]()._ =<>!'012andortany forinrou\"+-*%", max_size=40))
def test_whatever_is_written_is_read_or_refused(text):
    with contextlib.suppress(UsageError):
        assert parse_condition(text)(KEPT.emulator, KEPT.last) in (True, False)


def test_a_field_of_events_is_no_slip_of_a_students_attribute():
    walked = stepper(type("Counting", (Member,), {"devices": 3}))
    condition = parse_condition("device 1")
    condition.validate(walked.emulator)
    assert condition.depends_on_event


def test_a_custom_name_is_an_evaluation_error_and_does_not_raise(walked):
    names = {**CONDITION_NAMES, "custom": lambda emulator, event: 1}
    condition = parse_condition("custom == 1", names)
    assert not condition(walked.emulator, walked.last)
    assert not condition.is_broken
    assert "KeyError" in condition.describe_error(walked.emulator)


def test_a_name_that_is_not_reached_is_not_looked_up(walked):
    names = {**CONDITION_NAMES, "custom": lambda emulator, event: 1}
    condition = parse_condition("round >= 0 or custom", names)
    assert condition(walked.emulator, walked.last)
    assert condition.describe_error(walked.emulator) == ""
