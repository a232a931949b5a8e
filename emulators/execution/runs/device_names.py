"""Finds what the devices of a run are called, for every report and every picture of it.

A device is called what its `appearance` says, or else what its lecture's `Picture.marks` say, or
else after its class, if the devices differ in that. Finding out runs the student's code, so it is
done only for a run that is shown. `base.device_names` puts the names into text.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from emulators.Device import Device
from emulators.engine.events.event_text import EventDescriber
from emulators.engine.events.value_text import format_phrase
from emulators.engine.inspection.read_only import beside_run, only_reading
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.course.declaration import Picture
from emulators.execution.course.layout import LectureLayout
from emulators.support.base.device_names import (
    Names,
    choose_name,
    hides_index,
    label_byzantine,
    make_unique,
)
from emulators.support.base.errors import Unresponsive

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_unresponsive_runs: WeakSet[Simulation] = WeakSet()
"""The runs whose code hung while the names were being read. They are not asked again."""


def read_device_names(run: Simulation, picture: Picture) -> Names:
    """Return the current names of a run's devices, with a label after the Byzantine ones.

    This calls the student's code, but does not affect the run. A device whose `appearance` raises
    is named as if it had no such method. If the code hangs, only the Byzantine labels are returned,
    now and in later calls.
    """
    if run in _unresponsive_runs:
        return label_byzantine({}, run.liars)
    devices = run.devices
    names = {}
    with suppress_output(), beside_run(run.scheduler), run.watchdog:
        try:
            # Roles are by position, which is the index only if every device could be constructed.
            has_all_devices = len(devices) == len(run.ids)
            roles = LectureLayout(picture).roles(devices) if has_all_devices else {}
            for device in devices:
                index = device._id
                declared_name = _declared_name(device, picture)
                names[index] = choose_name(index, declared_name, roles.get(index, ""))
        except Unresponsive:
            _unresponsive_runs.add(run)
            names.clear()
    return label_byzantine(make_unique(names), run.liars)


class CurrentDescriber:
    """Keeps the names in an `EventDescriber` up to date while a run is being printed."""

    def __init__(self, run: Simulation, picture: Picture) -> None:
        self._run = run
        self._picture = picture
        self._describer = EventDescriber(declared=picture.sentences)
        self._last_read_time: int | None = None
        self._names_may_change = True

    def get(self) -> EventDescriber:
        """Return the describer. The names are read at most once for each instant of the run."""
        now = self._run.scheduler.now
        if self._names_may_change and now != self._last_read_time:
            self._last_read_time = now
            names = read_device_names(self._run, self._picture)
            self._describer.names = names
            # Names that are based on the devices' indices never change. Other names may, such as
            # an address that a device gets during the run.
            has_addresses = self._picture.address is not None
            has_custom_names = any(hides_index(index, names) for index in names)
            self._names_may_change = has_addresses or has_custom_names
        return self._describer


def _declared_name(device: Device, picture: Picture) -> str:
    with only_reading(device):
        name = _name_in_appearance(type(device).appearance, device)
    if not name and picture.marks is not None:
        name = _name_in_appearance(picture.marks, device)
    return name


def _name_in_appearance(
    get_appearance: Callable[[Any], Mapping[str, Any] | None], device: Device
) -> str:
    try:
        appearance = get_appearance(device) or {}
        name = appearance.get("name")
        return format_phrase(name) if name else ""
    except Exception, SystemExit, GeneratorExit:  # The window reports this beside the device.
        return ""
