"""Renders a run for a notebook cell: as a playable page if it was recorded, or else as a table."""

from __future__ import annotations

import html
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.properties.factories import exempt_byzantine
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.property import Property
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.default_checks import (
    DEFAULT_CHECK_TIMEOUT,
    promised_properties,
    uncheckable_property,
    with_default_checks,
)
from emulators.execution.runs.run import Run
from emulators.support.base.usage_error import UsageError
from emulators.views.export.html_page import render_page
from emulators.views.export.repeated_run import load_recorded_data
from emulators.views.export.run_data import RunRecorder

_MAX_NOTEBOOK_EVENTS = 20_000
"""This is lower than for an exported page, because a notebook saves everything that it shows."""


class _NotebookRun(NamedTuple):
    """What is kept about a recorded run until a cell shows it."""

    recorder: RunRecorder
    config: RunConfig
    default_guards: list[PropertyGuard]
    """The guards for the properties that the lecture promises, if those are checked."""


_runs: WeakKeyDictionary[Simulation, _NotebookRun] = WeakKeyDictionary()


# -- before the run


def record_for_notebook(emulator: Simulation) -> None:
    """Record a run that is about to begin, and check the properties that its lecture promises."""
    recorder = RunRecorder(most=_MAX_NOTEBOOK_EVENTS)
    config = _infer_config(emulator)
    guards = _attach_promised_properties(emulator, config) if config.uses_default_checks else []
    _runs[emulator] = _NotebookRun(recorder, config, guards)
    emulator.observe(recorder)
    picture = None if config.lecture == NO_LECTURE else config.declared_lecture.picture
    recorder.watch(emulator, picture)


def _infer_config(emulator: Simulation) -> RunConfig:
    """Return a configuration for a run that a script has set up by hand.

    If the devices' class comes from an exercise file or extends such a class, the run gets the
    default checks of that lecture, unless the script has given it properties of its own.
    """
    config = RunConfig(
        lecture=NO_LECTURE,
        algorithm=_get_algorithm_name(emulator),
        type=emulator.name,
        devices=len(emulator.ids),
        seed=emulator.seed,
    )
    device_classes = {type(device) for device in emulator.devices}
    if emulator.properties or len(device_classes) != 1:
        return config

    lectures = current_course().valid_lectures()
    lecture_by_file_name = {f"{lecture.file}.py": lecture.number for lecture in lectures}
    for cls in device_classes.pop().__mro__:
        file_name = getattr(sys.modules.get(cls.__module__), "__file__", None)
        if not file_name:  # The class is built in, or from a notebook cell.
            continue
        file = Path(file_name)
        if file.name in lecture_by_file_name:
            lecture = lecture_by_file_name[file.name]
            config = replace(config, lecture=lecture, exercises=file, stands_for=cls.__name__)
            return with_default_checks(config)
    return config


def _attach_promised_properties(emulator: Simulation, config: RunConfig) -> list[PropertyGuard]:
    """Let the properties that a lecture promises observe a run, and return their guards.

    A property cannot be checked if messages have been sent already, or if it needs to see method
    calls: the methods of an imported class are not instrumented.
    """
    classes = type(emulator.devices[0]).__mro__
    modules = [sys.modules[cls.__module__] for cls in classes if cls.__module__ in sys.modules]
    guards = []
    for checker in promised_properties(config, modules):
        exempt_byzantine([checker], emulator.liars)
        if checker.calls or emulator.sent:
            reason = "a notebook cannot observe everything that the devices do"
            hint = "run the file with exercise_runner.py"
            guard = uncheckable_property(checker.name, reason, hint)
        else:
            guard = PropertyGuard(checker, patience=DEFAULT_CHECK_TIMEOUT).attach_to(emulator)
            guard.begin(config.devices)
            emulator.observe(guard)
        guards.append(guard)
    return guards


# -- when a cell shows it


def render_notebook_html(emulator: Simulation) -> str:
    """Return the HTML that shows an emulator's run in a notebook cell.

    A recorded run is shown in a player, inside a sandboxed frame. If the run was not recorded, only
    its statistics are shown.
    """
    if emulator not in _runs:
        return _render_statistics(emulator)
    recorder, config, default_guards = _runs[emulator]
    script_properties = emulator.properties
    result = Run(config, emulator, ModuleType(config.algorithm)).result()
    for guard in default_guards:
        if not guard.is_over and result.outcome != "interrupted":
            guard.end(emulator)

    # The verdict is read from the emulator's properties. They are only replaced for that, since a
    # script must see exactly the properties that it has asked for.
    if default_guards:
        emulator.properties = default_guards
    else:
        emulator.properties = [_wrap_in_guard(checker) for checker in script_properties]
    about = f"{config.devices} devices, {emulator.name} network, seed {emulator.seed}"
    try:
        data = recorder.build_data(result, about=about)
    finally:
        emulator.properties = script_properties
    return _render_iframe(data)


def _wrap_in_guard(checker: Property | PropertyGuard) -> PropertyGuard:
    """Return a guard for a property whose run is over, unless it already is a guard."""
    if isinstance(checker, PropertyGuard):
        return checker
    return PropertyGuard.for_finished_run(checker)


def _render_statistics(emulator: Simulation) -> str:
    statistics = emulator.statistics
    sent_counts = statistics.sent_by
    received_counts = statistics.received_by
    header = "<tr><th>device</th><th>sent</th><th>received</th></tr>"
    rows = "".join(
        f"<tr><td>{index}</td><td>{sent_counts[index]}</td><td>{received_counts[index]}</td></tr>"
        for index in emulator.ids
    )
    title = html.escape(_get_algorithm_name(emulator))
    summary = html.escape("\n".join(statistics.format_lines()))
    return f"<b>{title}</b><table>{header}{rows}</table><pre>{summary}</pre>"


def render_recording(recording: Path, exercises: Path | None, checks: Sequence[str]) -> str | None:
    """Return the HTML of a player for a recorded run, or None if it cannot be repeated here."""
    try:
        data, departure = load_recorded_data(
            recording, exercises, tuple(checks), most=_MAX_NOTEBOOK_EVENTS, for_text=False
        )
    except UsageError:  # The recording or its program is gone.
        return None
    return None if departure else _render_iframe(data)


def _render_iframe(data: dict[str, Any]) -> str:
    style = "width: 100%; height: 640px; border: 0"
    page = html.escape(render_page(data))
    return (
        '<iframe sandbox="allow-scripts" title="The run, step by step" '
        f'style="{style}" srcdoc="{page}"></iframe>'
    )


def _get_algorithm_name(emulator: Simulation) -> str:
    if not emulator.devices:
        return "Run"
    return type(emulator.devices[0]).__name__
