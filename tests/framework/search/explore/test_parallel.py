"""Several processes come to the answer of one."""

import subprocess
from typing import ClassVar

import pytest

from emulators.search.explore.answer import BOUNDED, VIOLATED
from tests.framework.command_line import command
from tests.framework.search.explore.search_helpers import CRASH, ONCE, ask

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("algorithm", "jobs", "asked"),
    [
        ("RicartAgrawala", 3, {"bounds": ONCE}),
        ("Centralised", 2, {"faults": CRASH, "checks": ("mutual_exclusion",)}),
    ],
)
def test_all_states_are_seen_once(algorithm, jobs, asked):
    serial, several = (ask(algorithm, strategy="bfs", jobs=count, **asked) for count in (1, jobs))
    for name in ("verdict", "states", "moves", "depth"):
        assert getattr(serial, name) == getattr(several, name)


@pytest.mark.parametrize("checks", [(), ("device[0].grants < 2",)], ids=["rest", "condition"])
def test_a_violation_has_the_same_length_and_is_found_again(checks):
    asked = {"strategy": "bfs", "bounds": ONCE, "checks": checks}
    serial, two, again = (ask("Maekawa", 2, jobs=jobs, **asked) for jobs in (1, 2, 2))
    assert serial.verdict == two.verdict == VIOLATED
    assert serial.counterexample.violation.property == two.counterexample.violation.property
    assert serial.counterexample.message_event_count == two.counterexample.message_event_count
    assert two.counterexample.lines == again.counterexample.lines


def test_a_limit_ends_all_processes():
    answer = ask("SuzukiKasami", strategy="bfs", jobs=2, depth=4)
    assert (answer.verdict, answer.depth) == (BOUNDED, 4)


@pytest.mark.parametrize("ended", ["interrupted", "gone"])
def test_an_interrupt_or_a_killed_process_ends_the_search_with_an_answer(ended, monkeypatch):
    class Worker(subprocess.Popen):
        made: ClassVar[list] = []

        def __init__(self, *command, **options):
            super().__init__(*command, **options)
            self.made.append(self)

    def meanwhile(states, *_):
        if states < 50:
            return
        if ended == "interrupted":
            raise KeyboardInterrupt
        Worker.made[-1].kill()

    monkeypatch.setattr(subprocess, "Popen", Worker)
    answer = ask("SuzukiKasami", strategy="bfs", jobs=2, progress=meanwhile)
    assert answer.verdict == BOUNDED
    assert (answer.interrupted, "process" in answer.because[0]) == (
        ended == "interrupted",
        ended == "gone",
    )


def test_an_interrupt_while_the_workers_start_finds_nothing_right(monkeypatch):
    def interrupted(*_, **__):
        raise KeyboardInterrupt

    monkeypatch.setattr(subprocess, "Popen", interrupted)
    search = ("--lecture", 4, "--algorithm", "TokenRing", "--strategy", "bfs", "--jobs", 2)
    assert tuple(command("explore", *search, "--quiet")) == (130, "", "Interrupted\n")
