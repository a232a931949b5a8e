"""A run as a notebook shows it: as a page if it was recorded, or else as a table."""

from __future__ import annotations

import html
from types import ModuleType
from weakref import WeakKeyDictionary

from emulators.course.declaration import NO_LECTURE
from emulators.page.html_page import page
from emulators.page.run_data import RunRecorder
from emulators.runs.config import RunConfig
from emulators.runs.run import Run
from emulators.simulation.simulation import Simulation

_MOST_IN_NOTEBOOK = 20_000
"""A notebook keeps what it shows."""
_recorders: WeakKeyDictionary[Simulation, RunRecorder] = WeakKeyDictionary()


def record_for_notebook(emulator: Simulation) -> None:
    """Record the run of an emulator, which is about to begin."""
    recorder = _recorders[emulator] = RunRecorder(most=_MOST_IN_NOTEBOOK)
    emulator.observe(recorder)
    recorder.watch(emulator)


def notebook_html(emulator: Simulation) -> str:
    """Return the run of an emulator as HTML for a cell. Nothing in it can reach the notebook."""
    recorder = _recorders.get(emulator)
    if recorder is None:
        return _statistics(emulator)
    name, devices = _name(emulator), len(emulator.ids)
    config = RunConfig(NO_LECTURE, name, emulator.name, devices, emulator.seed)
    data = recorder.data(Run(config, emulator, ModuleType(name)).result())
    data["about"] = f"{devices} devices, {emulator.name} network, seed {emulator.seed}"
    style = "width: 100%; height: 640px; border: 0"
    return (
        f'<iframe sandbox="allow-scripts" name="alone" title="The run, step by step" '
        f'style="{style}" srcdoc="{html.escape(page(data))}"></iframe>'
    )


def _name(emulator: Simulation) -> str:
    return type(emulator.devices[0]).__name__ if emulator.devices else "Run"


def _statistics(emulator: Simulation) -> str:
    sent, received = emulator.statistics.sent_by, emulator.statistics.received_by
    rows = "".join(
        f"<tr><td>{index}</td><td>{sent[index]}</td><td>{received[index]}</td></tr>"
        for index in emulator.ids
    )
    lines = html.escape("\n".join(emulator.statistics.lines()))
    head = "<tr><th>device</th><th>sent</th><th>received</th></tr>"
    return f"<b>{html.escape(_name(emulator))}</b><table>{head}{rows}</table><pre>{lines}</pre>"
