"""An expression has the value that Python would give it, or none; the program never runs."""

import sys
from collections import defaultdict
from dataclasses import dataclass
from enum import Enum

import pytest

from emulators.engine.inspection.attributes import UNKNOWN
from emulators.engine.inspection.call_spelling import CallableInt
from emulators.engine.inspection.safe_evaluation import EvaluationScope
from emulators.engine.inspection.source import parse_expression
from emulators.engine.inspection.syntax_trees import parse_file
from tests.framework.engine.inspection import awkward_values as awkward
from tests.framework.engine.inspection.awkward_values import calls


class State(Enum):
    WANTED = 1


@dataclass(order=True)
class Stamp:
    time: object


class Clock:
    def __init__(self, time):
        self.time = time

    def __lt__(self, other):
        return self.time < other.time

    def __len__(self):
        return self.time

    def later(self, step):
        """It only returns an expression."""
        return self.time + step


class Noisy:
    def _note(self, *arguments):
        calls.append("operator")
        return 1

    __eq__ = __lt__ = __add__ = __radd__ = __len__ = __hash__ = __getitem__ = _note


def variables():
    return {
        "State": State,
        "state": State.WANTED,
        "early": Clock(0),
        "late": Clock(2),
        "stamps": [Stamp(1), Stamp(2), Stamp(Noisy()), Stamp(Noisy())],
        "noisy": Noisy(),
        "table": defaultdict(list, {1: [5]}),
        "numbers": iter([1, 2]),
        "huge": range(10**12),
        "index": CallableInt(3),
        "slotted": awkward.InheritedSlot(7),
        "record": awkward.Record(7),
        "answering": awkward.Answering(7),
        "computing": awkward.WithProperties(7),
    }


def value(text, names):
    scope = EvaluationScope(
        names | {known.__name__: known for known in (len, max, sum)}, value.__code__
    )
    return scope.evaluate(parse_expression(text))


@pytest.mark.parametrize(
    "text",
    [
        *("state == State.WANTED", "table[1][-1] + 1", "2 not in table", "index() * 2"),
        *("slotted.number", "record.number", "late.later(3)", "early < late", "not early"),
        *("len(late)", "stamps[0] < stamps[1]", "max(table[1])", "noisy is None", "0 and unknown"),
    ],
)
def test_an_expression_has_the_value_that_python_gives_it(text):
    assert value(text, variables()) == eval(text, variables())


@pytest.mark.parametrize(
    "text",
    [
        *("noisy == 1", "1 + noisy", "len(noisy)", "not noisy", "noisy[0]", "1 in [noisy]"),
        *("table[noisy]", "stamps[2] < stamps[3]", "max([noisy, noisy])", "computing.computed"),
        *("computing.cached", "answering.unset", "answering.missing", "table[2]", "1 in numbers"),
        *("sum(numbers)", "sum(huge)", "[0] * 1000000000000", "table.pop(1)", "(state := 2)"),
    ],
)
def test_what_would_run_or_change_the_program_is_unknown(text):
    names = variables()
    calls.clear()
    assert value(text, names) is UNKNOWN
    assert (calls, names["table"], list(names["numbers"])) == ([], {1: [5]}, [1, 2])


def test_a_private_name_means_the_attribute_of_the_class_around_it():
    class Private:
        __number = 7

        def look(self):
            self.__number  # noqa: B018
            function = parse_file(__file__).functions_by_line[Private.look.__code__.co_firstlineno]
            return EvaluationScope.from_frame(sys._getframe()).evaluate(function.body[0].value)

    assert Private().look() == 7
