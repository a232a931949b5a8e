"""What the picture of lecture 20 shows of a replica's data, and which operations are steps."""

from dataclasses import dataclass

import pytest

from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import format_event_row
from lectures.lecture20_eventual_consistency.contents import annotate_contents
from tests.exercise_runs import SOLUTIONS
from tests.exercises.workloads.test_lectures_13_to_21 import OTHER_STYLES, SET, play

pytestmark = pytest.mark.slow
CONFLICT = "live; request 0 add tea; wait; isolate 0; request 0 remove tea; request 1 add tea; wait"


class Holder:
    def __init__(self, **attributes):
        vars(self).update(attributes)


@dataclass(frozen=True)
class Tag:
    replica: int
    serial: int


@pytest.mark.parametrize("exercises", [SOLUTIONS, OTHER_STYLES], ids=["pairs", "triples"])
def test_a_set_shows_its_tags_and_which_are_removed(exercises):
    with play(SET, CONFLICT, exercises) as run:
        remover, adder = (replica.appearance() for replica in run.devices)
    first = ("tea", "tag 0,1")
    second = ("tea", "tag 1,1")
    assert list(remover["cells"].values()) == [{first}, {first}]
    assert list(adder["cells"].values()) == [{first, second}, set()]
    assert (remover["values"], adder["values"]) == ({"value": "{}"}, {"value": "{tea}"})


@pytest.mark.parametrize(
    ("held", "kind", "shown"),
    [
        ({"tea": {(0, 1), (1, 1)}}, "cells", {"a": {("tea", "tag 0,1"), ("tea", "tag 1,1")}}),
        ({(0, 1): "tea"}, "cells", {"a": {("tea", "0,1")}}),
        ({(0, 1)}, "cells", {"a": {"0,1"}}),
        ([("tea", Tag(0, 1))], "cells", {"a": [("tea", "0,1")]}),
        ([3, 0], "values", {"a": "[3, 0]"}),
        ({1: 4, 0: 3}, "values", {"a": "0: 3, 1: 4"}),
        ({"up": [3, 0], "down": [0, 1]}, "values", {"a[up]": "[3, 0]", "a[down]": "[0, 1]"}),
        (Holder(slots=[3, 0]), "values", {"a": "[3, 0]"}),
        ((2, 1), "values", {"a": "(2, 1)"}),
        ("jam", "values", {}),
    ],
)
def test_the_form_of_an_attribute_says_how_it_is_shown(held, kind, shown, monkeypatch):
    monkeypatch.setattr("emulators.api.lectures.peek.is_of_student", {Holder, Tag}.__contains__)
    assert annotate_contents(Holder(index=0, a=held), "jam")[kind] == shown


def test_a_data_type_may_say_itself_what_it_shows():
    with play(SET, "live") as run:
        run.devices[0].data.appearance = lambda: {"values": {"tags": 0}, "role": "empty"}
        assert run.devices[0].appearance() == {
            "values": {"value": "{}", "tags": 0},
            "role": "empty",
        }


def test_an_operation_is_told_in_the_words_of_its_lecture():
    with play(SET, "live; isolate 0; request 0 add '{tea}'; wait") as run:
        lookahead = Lookahead()
        lookahead.describe_step(run.config, run.stepper, run.stepper.position)
        told = [
            format_event_row(row) for row in lookahead.rows if row.kind in ("invoke", "respond")
        ]
        lookahead.close()
    assert told == ["Device 0 adds {tea}", "Device 0 has added {tea} and shows {{tea}}"]


def test_what_the_user_only_looks_at_is_no_step():
    with play(SET, "wait 3") as run:
        calls = [event.subject for event in run.stepper.trace.of("invoke")]
    assert {call.name for call in calls if not call.is_step} == {"read"}
    assert "read" not in {call.name for call in calls if call.is_step}
