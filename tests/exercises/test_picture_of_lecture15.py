"""Lecture 15 as a student sees it: the score, what nodes store, and the verdicts of a web site."""

import json
from collections import deque
from dataclasses import dataclass
from types import SimpleNamespace
from typing import NamedTuple

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, prepared
from emulators.support.base.input_limits import read_toml
from emulators.ui.website import answer
from emulators.views.export import run_data
from exercises.exercise15 import LEVELS, ClientWriteRequest
from tests.exercise_runs import run
from tests.framework.ui.website.page import ask

pytestmark = pytest.mark.slow
READ = 'todo("Node.process_read_request: determine the value and return it")'
WRITE = 'todo("Node.process_write_request: store the value and confirm the write")'
OWN_COPY = (
    "return ClientReadResponse(getattr(self, 'store', (0, None))[1])",
    "self.store = (self.index, request.value); return ClientWriteResponse()",
)
ONLY_READS = ("return ClientReadResponse(None)", "pass")
SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
BRIEF = {"OPERATIONS_PER_CLIENT": 3}


@pytest.fixture
def program(tmp_path):
    """Return what makes a folder with the template, whose nodes read and write in some way."""

    def written(read, write):
        template = (PROJECT_ROOT / "exercises" / "exercise15.py").read_text(encoding="utf-8")
        source = template.replace(READ, read).replace(WRITE, write)
        (tmp_path / "exercise15.py").write_text(source, encoding="utf-8")
        return tmp_path

    return written


def story_of(folder, **settings):
    settings = {**BRIEF, **settings}
    config = RunConfig(15, "ReplicationNetwork", "async", 8, 1, exercises=folder, settings=settings)
    recorder = run_data.RunRecorder()
    with prepared(with_default_checks(config), observers=[recorder], quiet=True) as made:
        recorder.watch(made.emulator, config.declared_lecture.picture)
        return recorder.build_story(made.go())


def values_at(step):
    return [mark.text for view in step.devices[4:] for mark in view.marks]


# -- the picture


def test_the_score_falls_to_0_at_the_step_of_the_conflict(program):
    steps = story_of(program(*OWN_COPY)).steps
    conflict = steps[-1].failure.step
    assert steps[conflict - 1].score.points > 0
    assert {(step.score.points, step.score.tone) for step in steps[conflict:]} == {(0, "bad")}
    assert values_at(steps[conflict]) == ["101", "None", "None", "301"]
    assert not any(view.text for view in steps[conflict].devices[4:])


def test_a_game_that_is_not_lost_opens_with_its_final_score(program):
    story = story_of(program(*ONLY_READS))
    assert story.steps[story.start].score.points == 67


def test_late_steps_of_a_game_have_score_and_values_but_no_state(program, monkeypatch):
    monkeypatch.setattr(run_data, "MAX_DETAILED_GAME_STEPS", 5)
    *_, late, end = story_of(program(*OWN_COPY)).steps
    assert late.score == end.score
    assert values_at(late) == values_at(end) != []
    assert [any(view.state for view in step.devices) for step in (late, end)] == [False, True]
    assert "requests" not in {line.name for line in end.devices[0].state}


class Stamped(NamedTuple):
    number: int
    content: object


@dataclass(slots=True)
class Register:
    content: object


def numbered(message, number):
    message.number = number
    return message


@pytest.fixture(scope="module")
def node():
    """A node at the end of a run in which 101, 102 and 103 were written."""
    settings = {**BRIEF, "NUMBER_OF_CLIENTS": 1, "SHARE_OF_READS": 0}
    return run(15, "ReplicationNetwork", "sync", 5, solution=True, settings=settings).devices[4]


@pytest.mark.parametrize(
    ("attributes", "shown"),
    [
        ({"_val": 102}, "102"),
        ({"value": (7, 4, 102), "pending": [103]}, "102"),
        ({"store": {"x": Stamped(7, 102)}}, "102"),
        ({"copy": SimpleNamespace(register=Register(102))}, "102"),
        ({"latest": numbered(ClientWriteRequest(102), 101)}, "102"),
        ({"old": 101, "new": 102}, "101 or 102"),
        ({"log": deque([101, 102, 103])}, "one of 3"),
        ({"value": (0, 0, None), "clock": 104}, "None"),
        ({"value": "no value"}, "no value"),
        ({"seen": [*range(1000, 9000), 102]}, "?"),
    ],
)
def test_a_node_shows_the_written_value_that_it_holds(node, attributes, shown, monkeypatch):
    for name, value in {"value": None, **attributes}.items():
        monkeypatch.setattr(node, name, value, raising=False)
    assert BUILTIN_COURSE[15].picture.marks(node)["values"] == {"value": shown}


# -- on a web site


def outcome_of(*words):
    return json.loads(
        answer(json.dumps({"kind": "command", "words": list(map(str, words))}), print)
    )


def brief(folder):
    return "--exercises", folder, "--set", "OPERATIONS_PER_CLIENT=3"


@pytest.mark.parametrize(
    ("nodes", "tone", "text"),
    [
        ((READ, WRITE), "open", "Score 0 of 100. Not implemented"),
        (ONLY_READS, "open", "Score 67 of 100. Finished"),
        (OWN_COPY, "bad", "Score 0 of 100. Finished, but"),
    ],
)
def test_a_run_that_has_not_won_is_not_good(program, nodes, tone, text):
    words = "--lecture 15 --algorithm ReplicationNetwork --type async --devices 8 --seed 1 --quiet"
    verdict = outcome_of(*words.split(), *brief(program(*nodes)))["verdict"]
    assert (verdict["tone"], verdict["text"][: len(text)]) == (tone, text)


def test_a_row_of_the_game_leads_to_its_run(program):
    outcome = outcome_of("game", "--seeds", 2, *brief(program(*OWN_COPY)))
    assert outcome["verdict"]["tone"] == "bad"
    assert "Not linearizable on levels 1, 2" in outcome["verdict"]["text"]
    row = outcome["table"]["rows"][1]
    assert (row["cells"][0], row["tone"]) == ("2 delays", "bad")
    assert ask(**row["request"])["verdict"]["text"].startswith("Score 0 of 100. Finished, but")


def test_the_game_is_good_only_for_a_register_that_answers(program):
    def verdict(folder):
        return outcome_of("game", "--seeds", 1, "--set", "level=1", *brief(folder))["verdict"]

    won = verdict(SOLUTIONS)
    assert won["text"] == "Total: 100 of 100 points. Every run is linearizable"
    assert won["tone"] == "good"
    assert verdict(program(*ONLY_READS))["tone"] == verdict(program(READ, WRITE))["tone"] == "open"


def test_the_site_calls_the_levels_as_the_exercise_does():
    controls = read_toml(PROJECT_ROOT / "lectures" / "lecture15_game" / "site.toml", "controls")
    assert controls["field"][0]["names"] == list(LEVELS.values())
