"""The commands as functions for scripts, tests and notebooks, as `api.scripts` exports them.

The docstrings here are the reference manual of these functions. A line for each option is appended
to them from the option's help text.
"""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import Any

from emulators.commands import explore as explore_command
from emulators.commands import grade as grade_command
from emulators.commands import grade_class as grade_class_command
from emulators.commands import run as run_command
from emulators.commands import stress as stress_command
from emulators.commands import sweep as sweep_command
from emulators.commands.explore_request import ExploreRequest
from emulators.commands.grade_request import ClassRequest, GradeRequest
from emulators.commands.listener import Listener
from emulators.commands.run_request import RunRequest
from emulators.commands.run_result import RunResult
from emulators.commands.script_arguments import (
    build_docstring,
    make_command_function,
    make_notebook_recording_path,
    normalize_keywords,
    reject_file_options,
    use_course_from,
    with_default_algorithm,
)
from emulators.commands.script_classes import (
    ScriptProgram,
    find_reloadable_file,
    is_importable,
    write_importing_file,
)
from emulators.commands.stress_request import StressRequest
from emulators.commands.sweep_request import SweepRequest, list_variable_options
from emulators.engine.kernel.decisions import ReplayDiverged
from emulators.engine.options.run_options import RunOptions
from emulators.engine.options.values import ensure_list
from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import keeping_users_folder


def _run(request: RunRequest) -> RunResult:
    """Run an algorithm once, and return a `RunResult`.

    The run is checked against the properties that the algorithm promises, unless `checks` names
    others. `network` takes the name or the file of a scenario, or a `Network`. `record` writes the
    run to a file, and `run(replay=file)` repeats it. This is the only command function that also
    takes objects as `observers`, `properties` and `adversary`.
    """
    listener = run_command.RunListener(scratch=make_notebook_recording_path())
    try:
        return run_command.run(request, listener)
    except ReplayDiverged as error:
        raise UsageError(f"the recording cannot be replayed: {error}") from None


def _explore(request: ExploreRequest) -> explore_command.ExploreResult:
    """Search all schedules of an algorithm for a violation, and return an `ExploreResult`.

    The search checks the properties that the algorithm promises, unless `checks` names others.
    `invariants`, `goals`, `prunes` and `stages` take functions of the list of devices. To include
    faults, specify how many: `--crashes 1` is `most_crashes=1`, and likewise for the other faults.
    `explore(replay=file, step=12)` starts from a step of a recording.
    """
    return explore_command.explore(request, Listener(scratch=make_notebook_recording_path()))


def _stress(request: StressRequest) -> stress_command.StressResult:
    """Attack an algorithm with the faults that it must survive, and return a `StressResult`.

    A failing run is shrunk. To shrink one particular run, pass `shorten=True` with its `seed`, or
    pass its recording as `replay`. `sizes=range(3, 6)` tries several numbers of devices. With
    several `jobs` or a `cluster`, call `fix_hashes` first, because the workers use fixed hashes.
    """
    return stress_command.stress(request, Listener(scratch=make_notebook_recording_path()))


run = make_command_function(RunRequest, _run)
explore = make_command_function(ExploreRequest, _explore)
stress = make_command_function(StressRequest, _stress)
grade = make_command_function(GradeRequest, grade_command.grade)
grade_class = make_command_function(ClassRequest, grade_class_command.grade_class)


def sweep(
    algorithm: Any = None, *, settings: Mapping[str, Any] | None = None, **options: Any
) -> sweep_command.SweepResult:
    """Measure many runs of one or more algorithms, and return a `SweepResult`.

    An algorithm is a class, its name, or the number of a lecture. A list or a range gives an option
    several values, as in `devices=range(2, 9)`. Constants go into `settings`, as in
    `settings={"P": [0.2, 0.5]}`. A tuple is a single value of a constant, or a single interval of
    `latency`.

    A class from a script or a notebook runs in this process as it is. With `jobs`, `cluster` or
    `settings`, it is reloaded for each run. After Ctrl-C, the result contains the rows that were
    finished.
    """
    try:
        with keeping_users_folder():
            request, is_reloadable = _build_sweep_request(algorithm, settings or {}, options)
            result = sweep_command.sweep(request, is_reloadable=is_reloadable)
    except UsageError as error:
        raise UsageError(str(error)) from None  # hide the framework's frames
    for warning in result.warnings:
        print(warning, file=sys.stderr)
    if not result.results.is_complete:
        print(sweep_command.describe_interruption(result.results), file=sys.stderr)
    sweep_command.write_files(request, result)
    return result


sweep.__doc__ = build_docstring(sweep.__doc__, SweepRequest, RunOptions)


def _build_sweep_request(
    algorithm: Any, settings: Mapping[str, Any], keywords: Mapping[str, Any]
) -> tuple[SweepRequest, bool]:
    """Return the request for a call of `sweep`, and whether other processes can load its code."""
    keywords = _drop_unset_keywords(keywords)
    is_quiet = keywords.pop("quiet", False)
    with use_course_from(keywords):
        options = normalize_keywords(SweepRequest, keywords, RunOptions)
        if is_quiet:  # as with --quiet, which leaves out the growth rates
            options.setdefault("fit", False)
        program_options, is_reloadable = _select_sweep_program(algorithm, options, bool(settings))
        vary = {name: value for name, value in program_options.items() if value is not None}
        for name in list_variable_options():
            if name in options:
                vary[name] = options.pop(name)
        return SweepRequest(vary=vary, settings=settings, **options), is_reloadable


def _drop_unset_keywords(keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Leave out the keywords that are None or False, so that they do not become columns."""
    remaining_keywords = {}
    for name, value in keywords.items():
        is_unset = value is None or (value is False and name != "fit")  # `fit` is on by default
        if not is_unset:
            remaining_keywords[name] = value
    return remaining_keywords


def _select_sweep_program(
    algorithm: Any, options: dict[str, Any], has_settings: bool
) -> tuple[dict[str, Any], bool]:
    """Return the options that select what a sweep runs, and whether other processes can load it.

    `algorithm` is a lecture's number, or one or more device classes or names of algorithms.
    """
    if algorithm is None or type(algorithm) is int:
        defaults = with_default_algorithm({"lecture": algorithm, **options})
        return {"lecture": defaults.get("lecture"), "algorithm": defaults.get("algorithm")}, True

    items = ensure_list(algorithm)
    names = [getattr(item, "__name__", item) for item in items]
    classes = [item for item in items if not isinstance(item, str)]
    if not classes:
        return {"algorithm": names}, True
    file_options, is_reloadable = _choose_file_for_sweep(classes, options, has_settings)
    return {"algorithm": names, **file_options}, is_reloadable


def _choose_file_for_sweep(
    classes: list[Any], options: dict[str, Any], has_settings: bool
) -> tuple[dict[str, Any], bool]:
    """Return options that name a file with these classes, and whether other processes can load it.

    A script's own classes run as they are, unless constants or worker processes require a copy.
    """
    reject_file_options(options)
    for cls in classes:
        if not isinstance(cls, type):
            raise UsageError(f"{cls!r} is not a device class or the name of one")
    needs_reloading = has_settings or "cluster" in options or "jobs" in options
    are_from_script = find_reloadable_file(classes) is None
    if are_from_script and not needs_reloading and all(is_importable(cls) for cls in classes):
        return {"file": write_importing_file(classes)}, False

    program = ScriptProgram(classes)
    if program.is_confined and "cluster" in options:
        raise UsageError(
            "a class uses an object that exists only in this process: leave out cluster"
        )
    return program.to_options(), not program.is_confined
