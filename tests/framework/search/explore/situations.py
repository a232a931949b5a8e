"""Compares a search from a situation with every run that the ordinary simulator has from there.

Both begin with the same takeover. To check that too, a run that nobody takes over has to end in one
of the states that the search sees.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.run_in_steps import config_of_branch, in_steps
from emulators.search.explore.answer import ExploreAnswer
from emulators.search.explore.explorer import Explorer
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.search_options import SearchOptions
from emulators.search.explore.situation import Situation
from tests.framework.search.explore.exhaustive_runs import NONE, Seen, noting, schedules

_PROGRAM = """
import threading, time
from tests.framework.search.explore.random_programs import Player
from tests.framework.device_runs import Note

COUNT = 0

class Program(Player):
    indices = []

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.got = []
        self.event = threading.Event()
        self.lock = threading.Lock()
        {constructor}

    def run(self):
{steps}
        self.got.append("end")

    def sleep(self):
        time.sleep(0.05)

    def note(self):
        self.got.append("note")

    def count(self):
        global COUNT
        COUNT += 1
        self.got.append(COUNT)

    def read_indices(self):
        self.got.append(tuple(self.indices))

    def listen_in_call_spelling(self):
        self.keep(self.medium.wait_for_message())

    def use_kept_methods(self):
        send, receive = self.medium.send, self.medium.receive
        send(Note(self.index, self.other(), "first"))
        self.keep(receive())
        send(Note(self.index, self.other(), "second"))

    def wrap_send(self):
        send = self.medium.send

        def send_and_note(message):
            self.note()
            send(message)

        self.medium.send = send_and_note

    def timer(self):
        self.medium.set_timer(0.15, self.ring)

    def ring(self):
        self.send()
        self.event.set()

    def await_event(self):
        self.got.append(self.event.wait())

    def await_event_for_a_time(self):
        self.got.append(self.event.wait(0.2))

    def thread(self):
        self.helper = threading.Thread(target=self.help)
        self.helper.start()

    def help(self):
        with self.lock:
            self.send()

    def locked(self):
        with self.lock:
            self.got.append("locked")

    def join(self):
        self.helper.join()

    def serve(self):
        threading.current_thread()
        self.send()
        self.listen()
"""


def written(folder: Path, plans: list[str], constructor: str = "", **options: Any) -> RunConfig:
    """Write a program in which each device does the steps of its plan, such as "send, listen".

    The steps are direct calls, so that the search can inspect the devices and merge their states.
    """
    lines = []
    for index, plan in enumerate(plans):
        lines.append(f"        if self.index == {index}:")
        for step in plan.split(", "):
            statement = f"self.{step.replace(' ', '_')}()" if step else "pass"
            lines.append(f"            {statement}")
    source = _PROGRAM.format(constructor=constructor, steps="\n".join(lines))
    if "call spelling" in "".join(plans):
        source = source.replace("self.medium.wait_for_message", "self.medium().wait_for_message")
    (folder / "demo.py").write_text(source, encoding="utf-8")
    return replace(RunConfig(0, "Program", "async", len(plans), 1, folder), **options)


def branch(config: RunConfig, *actions: tuple[int, str]) -> RunConfig:
    """Return the run in which the user types each of these lines at its step."""
    config, stepper = in_steps(config)
    with closing(stepper):
        for step, line in actions:
            stepper.go_to(step)
            stepper.do(line)
        return replace(config_of_branch(config, stepper), steps=None)


def situations(config: RunConfig) -> Iterator[Situation]:
    """Yield the situation at each step of a run, from its last action on."""
    config, stepper = in_steps(config)
    with closing(stepper):
        stepper.go_to(max((action.step for action in config.actions), default=0))
        while not stepper.ended:
            yield Situation.at_step(config, stepper.position)
            if stepper.is_waiting:
                return
            stepper.step()


def options_from(situation: Situation, in_rounds: bool = False, **asked: Any) -> SearchOptions:
    """Return the options of a breadth-first search from a situation."""
    config = situation.build_search_config("sync" if in_rounds else "async")
    return SearchOptions(config, situation=situation, **{"strategy": "bfs", **asked})


def search_from(situation: Situation, **asked: Any) -> ExploreAnswer:
    """Return the answer of a breadth-first search from a situation."""
    return Explorer(options_from(situation, **asked)).search()


def run_every_schedule(
    options: SearchOptions, look: Callable[[list[Any]], object], max_runs: int = 100
) -> None:
    """Run each schedule from a situation, and show the devices to `look` whenever they all wait."""
    explorer = Explorer(options)
    [example] = explorer.random_runs(1)  # It has the faults and the bounds of the search.
    config = replace(example.config, checks=options.checks)
    program = ProgramCode()

    def run_once(choices: Any) -> None:
        def look_at_devices() -> None:
            ports = run.emulator.ports.values()
            look([port.device for port in ports if port.main_task is not None])

        class Rounds:
            def on_round(self, event: Any) -> None:
                look_at_devices()

        def take_over(schedule_takeover: Any) -> None:
            if schedule_takeover.takeover is not config.takeover:
                return
            schedule_takeover.decide_by(choices)
            if options.in_rounds:
                run.emulator.observe(Rounds())
            else:
                run.emulator.timing.on_quiescent = lambda devices: look_at_devices()

        with prepared(config, quiet=True, program=program) as run:
            run.emulator.on_takeover = take_over
            run.go()
            look_at_devices()

    list(schedules(run_once, max_runs))


def compare_with_runs(
    situation: Situation, in_rounds: bool = False, faults: Faults = NONE, **asked: Any
) -> Seen:
    """Assert that a search sees exactly what all the runs show, and return that."""
    source = (situation.config.exercises / "demo.py").read_text(encoding="utf-8")
    # The runs let every timeout expire early. A search does so only on request, without reductions.
    timeouts = "self.listen_for_a_time()" in source and not in_rounds
    options = options_from(situation, in_rounds, faults=faults, timeouts=timeouts, **asked)
    in_runs: Seen = set()
    run_every_schedule(replace(options, invariants=()), noting(in_runs))
    in_search: Seen = set()
    answer = Explorer(replace(options, invariants=(noting(in_search),))).search()
    assert answer.is_complete, (situation.description, answer)
    assert in_search == in_runs, (situation.description, in_search - in_runs, in_runs - in_search)
    return in_search


def final_state(config: RunConfig) -> Seen:
    """Return what the devices have got at the end of a run that no schedule takes over."""
    seen: Seen = set()
    with prepared(config, quiet=True) as run:
        run.go()
        ports = run.emulator.ports.values()
        noting(seen)([port.device for port in ports if port.main_task is not None])
    return seen
