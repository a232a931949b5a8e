"""Runs an exercise for a test, and collects its output and its results in one object."""

from __future__ import annotations

import contextlib
import io
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.Device import Device
from emulators.engine.events.model import Trace
from emulators.execution.properties.property import Violation
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared
from emulators.support.base.errors import Failure

SOLUTIONS = Path(__file__).resolve().parent / "solutions"


@dataclass
class Outcome:
    """The results of a run, with everything that it printed in `output`."""

    devices: list[Device]
    failures: list[Failure]
    ended: str
    todos: list[str]
    output: str
    module: ModuleType
    trace: Trace
    statistics: Any
    violations: list[Violation]


def run(
    lecture: int,
    algorithm: str,
    type: str = "sync",  # noqa: A002
    devices: int = 3,
    seed: int = 1,
    *,
    solution: bool = False,
    quiet: bool = True,
    **options: Any,
) -> Outcome:
    """Run an algorithm from the templates, or from the reference solutions if `solution` is set.

    The option `properties` lists property objects to check. All others go to `RunConfig`.
    """
    default_folder = SOLUTIONS if solution else EXERCISES
    exercises = options.pop("exercises", default_folder)
    properties = options.pop("properties", ())
    config = RunConfig(lecture, algorithm, type, devices, seed, exercises, **options)
    output = io.StringIO()
    with (
        contextlib.redirect_stdout(output),
        contextlib.redirect_stderr(output),
        prepared(config, quiet=quiet, trace=True, properties=properties) as prepared_run,
    ):
        result = prepared_run.go()
        result.emulator.print_result()
    assert prepared_run.trace is not None
    return Outcome(
        devices=result.devices,
        failures=result.failures,
        ended=result.ended,
        todos=result.todos,
        output=output.getvalue(),
        module=result.module,
        trace=prepared_run.trace,
        statistics=result.statistics,
        violations=result.violations,
    )
