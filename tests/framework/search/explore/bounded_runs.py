"""Checks what the verdict of a bounded search claims, against every run of a small program.

Each schedule is run once in the ordinary simulator, and written down move by move. The runs within
some bounds are then picked from that list, using nothing but the words of the verdict. A search
must see all that they show, and nothing that no run shows.
"""

from __future__ import annotations

import random
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple
from unittest import mock

from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.network import Network
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.engine.simulation.timing.untimed import UntimedScheduler, create_untimed_emulator
from emulators.execution.runs.run import RunConfig
from emulators.search.explore.answer import BOUNDED, HOLDS, ExploreAnswer
from emulators.search.explore.fault_model import Faults, fault_model_of
from emulators.search.explore.monitors.conditions import StateCondition
from emulators.search.explore.run_search import explore
from emulators.search.explore.transition import FAULT_STEP_KINDS
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import loaded
from tests.framework.search.explore.exhaustive_runs import NONE, schedules

View = tuple[tuple[int, tuple[Any, ...]], ...]
"""The index of each surviving device, with what it shows to conditions."""

_PROGRAM = """
from emulators.Device import Device, WorkerDevice
from tests.framework.search.explore.random_programs import Player
from tests.framework.device_runs import Note

class Program(Player, {base}):
    stable = ("got", "shown")
    shown = ()

    def show(self):
        self.shown = tuple(self.got)

    def send_hello(self):
        self.medium.send(Note(self.index, self.other(), "hello"))

    def work(self):
        if self.has_work:
            self.do_work()
            self.got.append("work")

    def run(self):
        self.got = getattr(self, "got", [])
{steps}
        self.got.append("end")
        self.show()
"""
"""Conditions read only `shown`, so the steps between two ``show`` are left to the reductions."""
_STEPS = (
    *("send", "send", "send", "send to itself", "listen", "listen", "listen for a time"),
    *("receive", "reply", "answer all", "wait", "draw", "send hello", "show", "show", "show"),
)


def random_plans(rng: random.Random, devices: int = 2) -> list[list[str]]:
    """Return a few steps for each device."""
    return [rng.choices(_STEPS, k=rng.randint(2, 7 - devices)) for _ in range(devices)]


def view_of(devices: Any) -> View:
    return tuple((device.index, device.shown) for device in devices)


def has_shown(index: int, count: int) -> Callable[[Any], bool]:
    """Return a condition: that a device shows at least `count` items."""
    return condition_on(lambda view: len(dict(view).get(index, ())) >= count)


def condition_on(test: Callable[[View], bool]) -> Any:
    """Return a condition for a search, which has the same `test` for views as an attribute."""

    def condition(devices: list[Any]) -> bool:
        return test(view_of(devices))

    condition.test = test
    return condition


def random_bounds(rng: random.Random, devices: int = 2) -> dict[str, Any]:
    """Return options for a search, in any combination that is allowed."""

    def random_condition() -> Any:
        return has_shown(rng.randrange(devices), rng.randint(1, 2))

    options: dict[str, Any] = {"reduced": rng.random() < 0.7, "timeouts": rng.random() < 0.3}
    if rng.random() < 0.5:
        options["stages"] = tuple(random_condition() for _ in range(rng.randint(1, 2)))
    if rng.random() < 0.25:
        options["prunes"] = (random_condition(),)
    if rng.random() < 0.35:
        options["depth"] = rng.randint(1, 6)
    if rng.random() < 0.2:
        options["states"] = rng.randint(5, 40)
    is_guided = "stages" in options or "prunes" in options
    options["strategy"] = rng.choice(["bfs", "auto" if is_guided else "dfs"])
    return options


class Moment(NamedTuple):
    """A point of a run at which all devices wait."""

    view: View
    moves: int
    faults: int = 0
    is_stuck: bool = False
    """Whether only faults can happen, although a device has not ended."""
    after_early_timeout: bool = False


@dataclass
class Subject:
    """A program in a network, which can be both run in every way and searched."""

    folder: Path
    plans: Sequence[Sequence[str]]
    faults: Faults = NONE
    fifo: bool = False
    victims: tuple[int, ...] = ()
    bounds: Bounds = field(default_factory=Bounds)
    in_rounds: bool = False
    max_runs: int = 300
    source: str = field(init=False)

    def __post_init__(self) -> None:
        # The steps are spelled out, because a search cannot inspect a device that looks them up.
        lines = [
            f"        if self.index == {index}: self.{step.replace(' ', '_')}()"
            for index, plan in enumerate(self.plans)
            for step in plan
        ]
        base = "WorkerDevice" if any("work" in plan for plan in self.plans) else "Device"
        self.source = _PROGRAM.format(base=base, steps="\n".join(lines))

    @cached_property
    def runs(self) -> list[list[Moment]]:
        """One run for each schedule. Raises `TooMany`."""
        device_class = loaded(self.folder, "demo", demo=self.source).Program
        run = self._run_in_rounds if self.in_rounds else self._run
        return list(schedules(partial(run, device_class), self.max_runs))

    @property
    def views(self) -> set[View]:
        """All that some run shows."""
        return {moment.view for run in self.runs for moment in run}

    def _run(self, device_class: Any, choices: Any) -> list[Moment]:
        devices = len(self.plans)
        model = fault_model_of(None, self.faults, devices, 1).with_victims(self.victims)
        emulator = create_untimed_emulator(
            devices,
            device_class,
            scheduler=UntimedScheduler(choices),
            plan=model.schedule_options(self.bounds),
            network=replace(Network(), fifo=self.fifo),
            quiet=True,
            reports=False,
        )
        timing = emulator.timing
        moments: list[Moment] = []
        early_timeouts: list[tuple[int, int]] = []  # which decision, and which of its alternatives

        def write_down(survivors: dict[int, Any]) -> None:
            decisions = [value for value, _ in choices.taken]
            was_early = any(decisions[at : at + 1] == [choice] for at, choice in early_timeouts)
            actions = timing.enabled_actions()
            ordinary = [action for action in actions if action.kind not in FAULT_STEP_KINDS]
            timeouts = timing.enabled_timeouts()
            if len(ordinary) > len(timeouts):
                alternatives = map(actions.index, timeouts)
                early_timeouts.extend((len(decisions), choice) for choice in alternatives)
            is_stuck = not ordinary and bool(list(emulator.running_ports()))
            faults = sum(self.faults) - sum(timing.faults_left.values())
            view = view_of(survivors.values())
            moments.append(Moment(view, timing.moves, faults, is_stuck, was_early))

        timing.on_quiescent = write_down
        emulator.run()
        return moments

    def _run_in_rounds(self, device_class: Any, choices: Any) -> list[Moment]:
        devices = len(self.plans)
        moments: list[Moment] = []

        def write_down(event: Any = None) -> None:
            max_moves = devices * len(moments)  # A move is the turn of a device.
            moments.append(Moment(view_of(emulator.devices), max_moves))

        emulator = SyncEmulator(
            devices,
            device_class,
            scheduler=Scheduler(choices),
            fifo=self.fifo,
            observers=[SimpleNamespace(on_round=write_down)],
            quiet=True,
            reports=False,
        )
        emulator.run()
        write_down()
        return moments

    def search(self, **options: Any) -> tuple[set[View], ExploreAnswer]:
        """Return all that an invariant sees in a search, and the answer."""
        seen: set[View] = set()

        def look(devices: list[Any]) -> bool:
            seen.add(view_of(devices))
            return True

        (self.folder / "demo.py").write_text(self.source, encoding="utf-8")
        kind = "sync" if self.in_rounds else "async"
        config = RunConfig(0, "Program", kind, len(self.plans), 1, self.folder, fifo=self.fifo)
        options = {"strategy": "bfs", **options}
        options.update(faults=self.faults, victims=self.victims, bounds=self.bounds)
        # A function may read any attribute, which would make every step visible.
        with mock.patch.object(StateCondition, "attributes", ["shown"]):
            return seen, explore(config, invariants=(look,), **options)

    def claimed(self, answer: ExploreAnswer, options: dict[str, Any]) -> Iterator[Moment]:
        """Yield the moments of all runs that the answer of a search says it has covered."""
        bounds = _ClaimedBounds(answer, options)
        for run in self.runs:
            yield from bounds.covered_part(run)

    def check(self, **options: Any) -> None:
        """Assert that a search with these options covers what it claims, and invents nothing."""
        context = (self.plans, self.faults, self.fifo, options)
        seen, answer = self.search(**options)
        assert answer.holds or answer.stop_reason == "states", (context, answer)
        claimed = {moment.view for moment in self.claimed(answer, options)}
        assert claimed <= seen, (context, answer.because, claimed - seen)
        assert seen <= self.views, (context, seen - self.views)
        if not self.in_rounds:
            self._check_termination(options, context)

    def _check_termination(self, options: dict[str, Any], context: Any) -> None:
        _, answer = self.search(checks=("termination",), **options)
        if answer.counterexample is None:
            stuck = [moment for moment in self.claimed(answer, options) if moment.is_stuck]
            assert not stuck, (context, answer.because, stuck[0])
        else:
            assert any(moment.is_stuck for run in self.runs for moment in run), context


class _ClaimedBounds:
    """The bounds that an answer states."""

    def __init__(self, answer: ExploreAnswer, options: dict[str, Any]) -> None:
        text = "\n".join(answer.because)
        self.claims_nothing = answer.verdict not in (HOLDS, BOUNDED)
        depth = re.search(r"all schedules of (\d+) move", text)
        self.depth = int(depth[1]) if depth else None
        self.has_early_timeouts = "early timeouts" not in answer.left_out
        self.prunes = options.get("prunes", ()) if "did not continue" in text else ()
        self.stages = options.get("stages", ())
        pattern = r"more than (\d+) moves?(?:, plus (\d+) for each fault,)? to reach"
        self.stage_limits = [
            (int(moves), int(extra or 0)) for moves, extra in re.findall(pattern, text)
        ]

    def covered_part(self, run: list[Moment]) -> Iterator[Moment]:
        """Yield the moments of a run until it leaves the bounds."""
        stage = 0
        for moment in run:
            is_too_deep = self.depth is not None and moment.moves > self.depth
            is_too_early = moment.after_early_timeout and not self.has_early_timeouts
            if self.claims_nothing or is_too_deep or is_too_early:
                return
            while stage < len(self.stages) and self.stages[stage].test(moment.view):
                stage += 1
            is_pruned = any(prune.test(moment.view) for prune in self.prunes)
            if is_pruned or self._has_missed(stage, moment):
                yield moment._replace(is_stuck=False)  # The search does not ask what follows.
                return
            yield moment

    def _has_missed(self, stage: int, moment: Moment) -> bool:
        if stage >= len(self.stage_limits):
            return False
        moves, extra = self.stage_limits[stage]
        return moment.moves >= moves + extra * moment.faults
