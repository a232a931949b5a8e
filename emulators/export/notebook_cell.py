"""A run as a notebook shows it: as a page if it was recorded, or else as a table."""

from __future__ import annotations

import contextlib
import html
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import Any
from weakref import WeakKeyDictionary

from emulators.base.usage_error import UsageError
from emulators.course.catalog import current_course
from emulators.course.declaration import NO_LECTURE
from emulators.export.html_page import page
from emulators.export.repeated_run import recorded_data
from emulators.export.run_data import RunRecorder
from emulators.properties.factories import exempt_byzantine
from emulators.properties.guard import PropertyGuard
from emulators.properties.property import Property
from emulators.runs.config import RunConfig
from emulators.runs.default_checks import (
    DEFAULT_CHECK_TIMEOUT,
    promised_properties,
    uncheckable_property,
    with_default_checks,
)
from emulators.runs.run import Run
from emulators.simulation.simulation import Simulation

_MOST_IN_NOTEBOOK = 20_000
"""A notebook keeps what it shows."""
_recorders: WeakKeyDictionary[Simulation, RunRecorder] = WeakKeyDictionary()
_configs: WeakKeyDictionary[Simulation, RunConfig] = WeakKeyDictionary()
_guards: WeakKeyDictionary[Simulation, list[PropertyGuard]] = WeakKeyDictionary()


def record_for_notebook(emulator: Simulation) -> None:
    """Record the run of an emulator, which is about to begin, and judge it by its promises."""
    recorder = _recorders[emulator] = RunRecorder(most=_MOST_IN_NOTEBOOK)
    config = _configs[emulator] = _config(emulator)
    if config.uses_default_checks:
        _guards[emulator] = _attached(emulator, config)
    emulator.observe(recorder)
    recorder.watch(
        emulator, None if config.lecture == NO_LECTURE else config.declared_lecture.picture
    )


def notebook_html(emulator: Simulation) -> str:
    """Return the run of an emulator as HTML for a cell. Nothing in it can reach the notebook."""
    recorder = _recorders.get(emulator)
    if recorder is None:
        return _statistics(emulator)
    config, own = _configs[emulator], emulator.properties
    devices, guards = config.devices, _guards.get(emulator, [])
    result = Run(config, emulator, ModuleType(config.algorithm)).result()
    for guard in guards:
        if not guard.is_over and result.ended != "interrupted":
            guard.end(emulator)
    emulator.properties = guards or [_guarded(judge) for judge in own]
    about = f"{devices} devices, {emulator.name} network, seed {emulator.seed}"
    try:
        data = recorder.data(result, about=about)
    finally:  # a script sees the properties that it has asked for, and no others
        emulator.properties = own
    return _frame(data)


def result_html(
    text: str,
    recording: Path | None = None,
    exercises: Path | None = None,
    checks: Sequence[str] = (),
) -> str:
    """Return the result of a command as HTML for a cell: its text, and the run that shows it."""
    frame = ""
    with contextlib.suppress(UsageError):  # the recording or its program is gone
        if recording is not None:
            data, _ = recorded_data(
                recording, exercises, tuple(checks), most=_MOST_IN_NOTEBOOK, for_text=False
            )
            frame = _frame(data)
    return f"<pre>{html.escape(text)}</pre>{frame}"


def _frame(data: dict[str, Any]) -> str:
    style = "width: 100%; height: 640px; border: 0"
    return (
        f'<iframe sandbox="allow-scripts" title="The run, step by step" '
        f'style="{style}" srcdoc="{html.escape(page(data))}"></iframe>'
    )


def _config(emulator: Simulation) -> RunConfig:
    """Return the configuration of a run; a class of an exercise file, or one that extends such a
    class, has the promises of its lecture.
    """
    config = RunConfig(NO_LECTURE, _name(emulator), emulator.name, len(emulator.ids), emulator.seed)
    if emulator.properties or len({type(device) for device in emulator.devices}) != 1:
        return config
    files = {f"{lecture.file}.py": lecture.number for lecture in current_course().valid_lectures()}
    for kind in type(emulator.devices[0]).__mro__:
        file = Path(getattr(sys.modules.get(kind.__module__), "__file__", None) or "")
        if file.name in files:
            found = replace(config, lecture=files[file.name], exercises=file)
            return with_default_checks(replace(found, stands_for=kind.__name__))
    return config


def _attached(emulator: Simulation, config: RunConfig) -> list[PropertyGuard]:
    """Let the promises of a run hear of its events.

    The methods of an imported class are left as they are, so nobody hears of their calls.
    """
    guards, kinds = [], type(emulator.devices[0]).__mro__
    modules = [sys.modules[kind.__module__] for kind in kinds if kind.__module__ in sys.modules]
    for judge in promised_properties(config, modules):
        exempt_byzantine([judge], emulator.liars)
        if judge.calls or emulator.sent:
            reason = "a notebook cannot observe everything that the devices do"
            guards.append(
                uncheckable_property(judge.name, reason, "run the file with exercise_runner.py")
            )
            continue
        guards.append(
            guard := PropertyGuard(judge, patience=DEFAULT_CHECK_TIMEOUT).attach_to(emulator)
        )
        guard.begin(config.devices)
        emulator.observe(guard)
    return guards


def _guarded(judge: Property | PropertyGuard) -> PropertyGuard:
    """Return a property that a script has given to an emulator as one whose run is over."""
    if isinstance(judge, PropertyGuard):
        return judge
    return PropertyGuard.for_finished_run(judge)


def _name(emulator: Simulation) -> str:
    return type(emulator.devices[0]).__name__ if emulator.devices else "Run"


def _statistics(emulator: Simulation) -> str:
    sent, received = emulator.statistics.sent_by, emulator.statistics.received_by
    rows = "".join(
        f"<tr><td>{index}</td><td>{sent[index]}</td><td>{received[index]}</td></tr>"
        for index in emulator.ids
    )
    lines = html.escape("\n".join(emulator.statistics.format_lines()))
    head = "<tr><th>device</th><th>sent</th><th>received</th></tr>"
    return f"<b>{html.escape(_name(emulator))}</b><table>{head}{rows}</table><pre>{lines}</pre>"
