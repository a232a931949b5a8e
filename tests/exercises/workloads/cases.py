"""Case of a declared request: what a person types in a live run, and what must come of it."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.execution.runs.run_in_steps import config_of_branch
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.execution.runs.verdict import RunVerdict, verdict_of
from emulators.support.base.time_units import NEVER, ticks
from emulators.views.visualization.lookahead import build_current_result
from tests.exercise_runs import SOLUTIONS

SCRATCH = "a folder of the test"


class Played(NamedTuple):
    """A run in steps that a person acts on."""

    config: RunConfig
    stepper: Stepper

    @property
    def devices(self) -> list[Any]:
        return self.stepper.emulator.devices

    @property
    def verdict(self) -> RunVerdict:
        config = config_of_branch(self.config, self.stepper)
        return verdict_of(build_current_result(config, self.stepper.emulator))

    def sent(self, name: str) -> int:
        """Return how many messages of a class have been sent."""
        return sum(event.envelope.cls.__name__ == name for event in self.stepper.trace.of("send"))

    def play(self, script: str) -> None:
        """Carry out actions as they are typed, with semicolons between them.

        ``wait`` goes on until the run is idle, and ``wait 0.5`` for so many virtual seconds.
        """
        stepper = self.stepper
        for line in filter(None, map(str.strip, script.split(";"))):
            word, _, seconds = line.partition(" ")
            if word == "wait":
                until = stepper.emulator.scheduler.now + ticks(float(seconds)) if seconds else NEVER
                stepper.run_until(lambda event, until=until: event.time >= until)
            else:
                stepper.do(line)
                stepper.follow()


class Case(NamedTuple):
    """A `script` for `Played.play`, and its `effect`, which is asked before the run is ended."""

    lecture: int
    algorithm: str
    devices: int
    script: str
    effect: Callable[[Played], object]
    type: str = "async"
    settings: Mapping[str, Any] = {}
    exercises: Path = SOLUTIONS

    def __str__(self) -> str:
        return "-".join([str(self.lecture), self.algorithm, *sorted(self.requests), self.type])

    @property
    def requests(self) -> set[str]:
        """The names of the requests that it makes."""
        lines = (line.split() for line in self.script.split(";"))
        return {words[2] for words in lines if words[:1] == ["request"]}

    def config(self, scratch: Path | None = None) -> RunConfig:
        """Return its run. A setting with the value `SCRATCH` gets that folder."""
        where = self.lecture, self.algorithm, self.type, self.devices, 1, self.exercises
        given = {name: str(scratch) for name, value in self.settings.items() if value == SCRATCH}
        return with_default_checks(RunConfig(*where, settings={**self.settings, **given}))


@contextlib.contextmanager
def played(config: RunConfig, script: str) -> Iterator[Played]:
    """Context manager: return a run in which a script has been played."""
    with capture_output():
        run = Played(*in_steps(config, operations=True, source_lines=False))
        with contextlib.closing(run.stepper):
            run.play(script)
            yield run
