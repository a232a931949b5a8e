"""The stepping terminal shows the code of a reference solution only after the command code."""

import io

import pytest

from tests.framework.command_line import command
from tests.framework.offer_program import FAILS, HANGS, OFFERS, STORES, TESTS, WAITS


@pytest.fixture
def typed(tmp_path, monkeypatch):
    """Step through a solution by way of a relative path, and return all that is printed."""
    solutions = tmp_path / "tests" / "solutions"
    solutions.mkdir(parents=True)
    (tmp_path / "course.toml").write_text('title = "Offers"', encoding="utf-8")
    monkeypatch.chdir(solutions)

    def typed(source, *lines):
        (solutions / "exercise1.py").write_text(source, encoding="utf-8")
        monkeypatch.setattr("sys.stdin", io.StringIO("\n".join([*lines, "exit"])))
        run = "--lecture 1 --algorithm Talker --devices 3 --seed 1 --exercises ."
        _, output, errors = command(*run.split(), "--type", "stepping", "--no-gui")
        return output + errors

    return typed


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("source", "lines", "fact", "code"),
    [
        (OFFERS, ["goto 1", "state 0"], "Device 0 is at exercise1.py, line", "Offer(0, 1, 5)"),
        (OFFERS, ["goto 3", "why 1 best"], "from {'apples': 0} to {'apples': 5}", STORES),
        (OFFERS, ["goto 5", "why not"], "sends Offer(price=3) to device 1 (step 2)", TESTS),
        (FAILS, [], "ZeroDivisionError", "30 // (6 - offer.price)"),
        (HANGS, [], "Deadlock", WAITS),
    ],
    ids=["state", "why", "why not", "exception", "deadlock"],
)
def test_the_facts_are_printed_and_the_code_only_on_request(typed, source, lines, fact, code):
    printed = typed(source, *lines)
    assert fact in printed
    assert code not in printed
    assert code in typed(source, "code", *lines)


def test_a_hint_does_not_quote_the_hidden_code(typed):
    source = FAILS.replace("30 // (6 - offer.price)", "self._best.get(offer.price).count")
    assert "_best.get(" in typed(source, "code").partition("try:")[2]
    assert "_best.get(" not in typed(source)


def test_the_steps_to_a_failure_are_set_off_from_the_statistics(typed):
    assert "\n\n  1. " in typed(FAILS)
