"""The command why goes to the step that has made something so, and prints the line."""

import contextlib
import re

import pytest

from emulators.api.scripts import RunConfig, UsageError, ask_why, in_steps
from emulators.ui.cli.stepping.step_commands import execute_line
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from tests.framework.offer_program import FAILS, HANGS, OFFERS, PASSES_ON, STORES, TESTS, WAITS


@pytest.fixture
def walked(tmp_path):
    """Step through a program to its end."""
    with contextlib.ExitStack() as stack:

        def walked(source=OFFERS, folder=tmp_path):
            (folder / "exercise1.py").write_text(source, encoding="utf-8")
            config = RunConfig(1, "Talker", "stepping", 3, seed=1, exercises=folder)
            walk = stack.enter_context(contextlib.closing(TerminalStepper(*in_steps(config))))
            walk.stepper.finish()
            return walk

        yield walked


@pytest.fixture
def typed(capsys):
    """Type lines; return the step after the last one, and what that has printed."""

    def typed(walk, *lines):
        for line in lines:
            capsys.readouterr()
            execute_line(walk, line)
        return walk.stepper.position, capsys.readouterr().out

    return typed


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("lines", "step", "code"),
    [
        (["why 2 best['apples']"], 6, STORES),
        (["why 1 self._best"], 3, STORES),
        (["why 1 price"], 3, STORES),
        (["why 2 best", "why"], 4, PASSES_ON),
        (["why 2 best", "why", "why"], 1, "Offer(0, 1, 5)"),
        (["why message 3"], 4, PASSES_ON),
        (["why not 2"], 5, TESTS),
        (["goto 5", "why not"], 5, TESTS),
        (["why 2 best", "back", "why"], 5, TESTS),
    ],
)
def test_why_goes_to_the_step_and_prints_the_line(walked, typed, lines, step, code):
    position, said = typed(walked(), *lines)
    assert position == step
    assert code in said


def test_a_private_attribute_and_the_key_of_an_enum_are_asked_as_the_state_shows_them(
    walked, typed
):
    source = OFFERS.replace("_best", "__best").replace('"apples"', "Fruit.APPLE")
    source += "import enum\nFruit = enum.Enum('Fruit', 'APPLE')\n"
    assert typed(walked(source), "why 1 best[APPLE]")[0] == 3


def test_a_mark_leads_to_its_own_last_change_and_not_to_that_of_its_attribute(walked, typed):
    source = OFFERS.replace("offer.price >", "offer.price !=")
    source = source.replace('self._best["apples"]}}', 'self._best["apples"] > 0}}')
    assert typed(walked(source), "why 1 best")[0] == 5
    assert typed(walked(source), "why 1 price")[0] == 3


def test_a_value_that_changes_between_two_sends_leads_to_the_step_that_shows_it(walked, typed):
    walk = walked(OFFERS.replace("Offer(0, 1, 5))", "Offer(0, 1, 5)); self.offered = 5"))
    assert typed(walk, "why 0 offered")[0] == 2
    assert "* offered = 5" in typed(walk, "state 0")[1]


def test_a_chain_ends_at_a_message_that_nothing_has_caused(walked, typed):
    with pytest.raises(UsageError, match="no message led to this"):
        typed(walked(), "why message 1", "why")


def test_an_answer_is_about_the_present_branch(walked, typed):
    position, said = typed(walked(), "goto 2", "lose 1", "goto 99", "why 1 best")
    assert STORES in said
    assert position == 3
    assert "5" not in said.partition(STORES)[2].partition("\n")[0]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("source", "line", "code"),
    [(FAILS, "why", "30 // (6 - offer.price)"), (HANGS, "why", WAITS), (HANGS, "why 2", WAITS)],
    ids=["error", "deadlock", "one device"],
)
def test_a_run_that_fails_or_hangs_shows_its_line(walked, typed, source, line, code):
    assert code in typed(walked(source), line)[1]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("line", ["why", "why 2", "why 1 best", "why message 3", "why not 2"])
def test_an_answer_about_hidden_code_has_only_events_in_order(walked, typed, tmp_path, line):
    solutions = tmp_path / "tests" / "solutions"
    solutions.mkdir(parents=True)
    (tmp_path / "course.toml").write_text('title = "Offers"', encoding="utf-8")
    _, said = typed(walked(HANGS, solutions), line)
    assert not re.search(r"(?i)line \d|_best|offer\.price", said)
    steps = [int(number) for number in re.findall(r"\(step\s+(\d+)\)", said)]
    assert steps
    assert steps == sorted(steps)


def test_a_file_that_was_edited_since_is_not_shown_as_the_program(walked, typed, tmp_path):
    walk = walked()
    (tmp_path / "exercise1.py").write_text(FAILS, encoding="utf-8")
    assert "30 //" not in typed(walk, "why 1 best")[1]


def test_a_script_asks_as_the_terminal_does(walked):
    walk = walked()
    why = ask_why(walk.config, walk.stepper, "2 best['apples']")
    assert (why.step, walk.stepper.position, why.message) == (6, 6, 3)
    assert any(STORES in line.code for line in why.lines if line.is_marked)
