"""The commands as functions for scripts, tests and notebooks."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import Any

from emulators.base.usage_error import UsageError
from emulators.commands import explore as exploring
from emulators.commands import grade as grading
from emulators.commands import grade_class as grading_a_class
from emulators.commands import run as running
from emulators.commands import stress as stressing
from emulators.commands import sweep as sweeping
from emulators.commands.grade_request import ClassRequest, GradeRequest
from emulators.commands.listener import Listener
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.commands.script_arguments import (
    by_field,
    call_of,
    documented,
    in_course,
    refuse_files,
    scratch_recording,
    with_default_algorithm,
)
from emulators.commands.script_classes import (
    ScriptProgram,
    importing_file,
    is_at_top_level,
    own_file,
)
from emulators.commands.stress_request import StressRequest
from emulators.commands.sweep_request import SweepRequest, list_variable_options
from emulators.kernel.decisions import ReplayDiverged
from emulators.options.run_options import RunOptions
from emulators.options.values import ensure_list


def _run(request: RunRequest) -> RunResult:
    """Run an algorithm once, and return a `RunResult`.

    The run is checked against the properties that the algorithm promises, unless `checks` names
    others. `network` takes the name or the file of a scenario, or a `Network`. `record` writes the
    run to a file, and `run(replay=file)` repeats it. This is the only command function that also
    takes objects as `observers`, `properties` and `adversary`.
    """
    try:
        return running.run(request, running.RunListener(scratch_recording()))
    except ReplayDiverged as departed:
        raise UsageError(f"the recording cannot be replayed: {departed}") from None


def _explore(request: exploring.ExploreRequest) -> exploring.ExploreResult:
    """Search all schedules of an algorithm for a violation, and return an `ExploreResult`.

    The search checks the properties that the algorithm promises, unless `checks` names others.
    `invariants`, `goals`, `prunes` and `stages` take functions of the list of devices. To include
    faults, specify how many: `--crashes 1` is `most_crashes=1`, and likewise for the other faults.
    `explore(replay=file, step=12)` starts from a step of a recording.
    """
    return exploring.explore(request, Listener(scratch_recording()))


def _stress(request: StressRequest) -> stressing.StressResult:
    """Attack an algorithm with the faults that it must survive, and return a `StressResult`.

    A failing run is shrunk. To shrink one particular run, pass `shorten=True` with its `seed`, or
    pass its recording as `replay`. `sizes=range(3, 6)` tries several numbers of devices. With
    several `jobs` or a `cluster`, call `fix_hashes` first, because the workers use fixed hashes.
    """
    return stressing.stress(request, Listener(scratch_recording()))


run = call_of(RunRequest, _run)
explore = call_of(exploring.ExploreRequest, _explore)
stress = call_of(StressRequest, _stress)
grade = call_of(GradeRequest, grading.grade)
grade_class = call_of(ClassRequest, grading_a_class.grade_class)


def sweep(
    algorithm: Any = None, *, settings: Mapping[str, Any] | None = None, **options: Any
) -> sweeping.SweepResult:
    """Measure many runs of one or more algorithms, and return a `SweepResult`.

    An algorithm is a class, its name, or the number of a lecture. A list or a range gives an option
    several values, as in `devices=range(2, 9)`. Constants go into `settings`, as in
    `settings={"P": [0.2, 0.5]}`. A tuple is a single value of a constant, or a single interval of
    `latency`.

    A class from a script or a notebook runs in this process as it is. With `jobs`, `cluster` or
    `settings`, it is reloaded for each run. After Ctrl-C, the result contains the rows that were
    finished.
    """
    given = {name: value for name, value in options.items() if value is not None}
    given = {name: value for name, value in given.items() if value is not False or name == "fit"}
    fit = {"fit": False} if given.pop("quiet", False) else {}
    try:
        with in_course(given):
            given = {**fit, **by_field(SweepRequest, given, RunOptions)}
            program, has_files = _program(algorithm, given, bool(settings))
            vary = {name: given.pop(name) for name in list_variable_options() if name in given}
            vary = {name: value for name, value in (program | vary).items() if value is not None}
            request = SweepRequest(vary=vary, settings=settings or {}, **given)
        result = sweeping.sweep(request, has_files=has_files)
    except UsageError as error:
        raise UsageError(str(error)) from None  # without the way through the framework
    is_cut = not result.results.is_complete
    for line in (*result.warnings, *[sweeping.describe_interruption(result.results)] * is_cut):
        print(line, file=sys.stderr)
    sweeping.write_files(request, result)
    return result


sweep.__doc__ = documented(sweep.__doc__, RunOptions, SweepRequest)


def _program(
    algorithm: Any, given: dict[str, Any], has_settings: bool
) -> tuple[dict[str, Any], bool]:
    """Return the options of a sweep that say what runs, and whether other processes can run it."""
    if algorithm is None or type(algorithm) is int:
        found = with_default_algorithm({"lecture": algorithm, **given})
        return {name: found.get(name) for name in ("lecture", "algorithm")}, True
    algorithms = ensure_list(algorithm)
    names = {"algorithm": [getattr(kind, "__name__", kind) for kind in algorithms]}
    classes = [kind for kind in algorithms if not isinstance(kind, str)]
    if not classes:
        return names, True
    refuse_files(given)
    if others := [kind for kind in classes if not isinstance(kind, type)]:
        raise UsageError(f"{others[0]!r} is not a device class or the name of one")
    needs_file = has_settings or not given.keys().isdisjoint(("cluster", "jobs"))
    if own_file(classes) is None and all(map(is_at_top_level, classes)) and not needs_file:
        return {**names, "file": importing_file(classes)}, False
    program = ScriptProgram(classes)
    if program.is_confined and "cluster" in given:
        raise UsageError(
            "a class uses an object that exists only in this process: leave out cluster"
        )
    return {**names, **program.options()}, not program.is_confined
