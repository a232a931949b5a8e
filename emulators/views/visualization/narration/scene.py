"""Keeps the picture of a run's devices and their surroundings up to date, step by step.

Inspecting a device is slow, so an event only marks it as *dirty*, and `update` takes *snapshots* of
the dirty ones. A device's *view* shows its snapshot, and highlights what differs from an earlier
one, its *baseline*.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from types import FrameType

from msgspec.structs import replace

from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.layout import LectureLayout
from emulators.support.base.source_locations import absolute_path
from emulators.views.visualization.block_tree import Block
from emulators.views.visualization.description import NOBODY, DeviceView
from emulators.views.visualization.narration.device_inspection import (
    EMPTY_SNAPSHOT,
    DeviceInspector,
    DeviceSnapshot,
)
from emulators.views.visualization.narration.device_views import (
    FLAG_CHANGES,
    build_device_view,
    clear_highlights,
    has_visible_change,
)
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.narration.stack_frames import select_program_frames
from emulators.views.visualization.narration.state_reader import FramesByTask
from emulators.views.visualization.narration.surroundings import Surroundings, SurroundingsReader
from emulators.views.visualization.partitions import combine_splits
from emulators.views.visualization.sentences import collect_device_names, describe_partition

MAX_INSPECTED_DEVICES = 64
"""In a run with more devices, only the state of the acting and the selected one is read."""


class Scene:
    """The devices of a run and their surroundings, as of the last `update`.

    `looks` takes the snapshots of the devices, and `calls` guards the calls of student code.
    """

    def __init__(
        self,
        run: Simulation,
        layout: LectureLayout,
        looks: DeviceInspector,
        calls: StudentCallGuard,
    ) -> None:
        self.devices: tuple[DeviceView, ...] = ()
        self.names: Mapping[int, str] = {}
        self.surroundings = Surroundings()
        self.changes_mark = False
        """Whether the last update has changed what the picture shows of a device."""
        self.dirty_devices = set(run.ports)
        """The devices that may have changed. Only these are inspected at the next update."""
        self.flags: defaultdict[int, set[str]] = defaultdict(set)
        self.selected_device = NOBODY

        self._run = run
        self._layout = layout
        self._inspector = looks
        self._surroundings_reader = SurroundingsReader(run, layout, looks, calls)
        self._snapshots: dict[int, DeviceSnapshot] = {}
        self._baselines: dict[int, DeviceSnapshot] = {}
        """For each device with highlights, the earlier snapshot to which they refer."""
        self._final_snapshots: dict[int, DeviceSnapshot] = {}
        self._roles: dict[int, str] = {}
        self._outlines: tuple[DeviceView, ...] = ()
        self._has_missed_steps = False
        self._reads_states = True

    def note_event(self, kind: str, device: int) -> None:
        """Mark the device of an event as dirty, and update its flags."""
        self.dirty_devices.add(device)
        for flag, is_set in FLAG_CHANGES.get(kind, ()):
            if is_set:
                self.flags[device].add(flag)
            else:
                self.flags[device].discard(flag)
            self._outlines = ()

    def note_missed_steps(self) -> None:
        """Highlight nothing at the next update, because its changes come from several steps."""
        self._has_missed_steps = True

    def set_reads_states(self, is_wanted: bool) -> None:
        """Choose whether snapshots include the devices' states, which take most of the time."""
        if is_wanted != self._reads_states:
            self._reads_states = is_wanted
            self.dirty_devices.update(self._run.ports)

    # -- updating

    def update(
        self,
        seen: Mapping[int, DeviceSnapshot],
        running: int | None,
        miners: Mapping[str, int],
        goes_on: bool,
        sent_blocks: Iterable[Block] = (),
    ) -> None:
        """Inspect the dirty devices, and highlight what has changed in them.

        `seen` has the snapshots that the caller has already taken. The device that is `running` is
        not inspected, because its changes belong to its own next step. `goes_on` says that the step
        continues a broadcast, so that earlier highlights stay. `miners` and `sent_blocks` are for
        the tree of blocks.
        """
        old_views = self.devices
        devices_to_clear: set[int] = set()
        if not goes_on:
            devices_to_clear = set(self._baselines)
            self._baselines = {}

        postponed_devices: set[int] = set()
        is_dirty = running in self.dirty_devices
        # A device that has just restarted no longer has the values that were shown last.
        if old_views and running is not None and is_dirty and not old_views[running].is_down:
            postponed_devices.add(running)
        candidates = (self.dirty_devices - postponed_devices) | seen.keys()
        updated_devices = candidates & self._run.ports.keys()
        for index in updated_devices:
            self._update_snapshot(index, seen.get(index))
        self.dirty_devices = postponed_devices

        for index in postponed_devices:  # Its flags follow the events, which belong to this step.
            if self._get_visible_flags(index) != set(old_views[index].flags):
                updated_devices.add(index)
        self.devices = self._rebuild_views(updated_devices, devices_to_clear - updated_devices)
        can_compare = bool(old_views) and not self._has_missed_steps
        self.changes_mark = can_compare and has_visible_change(
            old_views, self.devices, updated_devices
        )
        self._has_missed_steps = False
        self.names = collect_device_names(self.devices)
        self.surroundings = self.read_surroundings(miners, sent_blocks)

    def _update_snapshot(self, index: int, snapshot: DeviceSnapshot | None) -> None:
        """Store a new snapshot of a device, taking one if none is given.

        The previous snapshot becomes the baseline against which changes are highlighted, unless the
        device already has a baseline. After missed steps, the new snapshot is its own baseline.
        """
        if snapshot is None:
            snapshot = self.take_snapshot(index, is_acting=False)
        snapshot = self._move_to_failure(index, snapshot)
        baseline = snapshot if self._has_missed_steps else self._snapshots.get(index, snapshot)
        self._baselines.setdefault(index, baseline)
        self._snapshots[index] = snapshot

    def _move_to_failure(self, index: int, snapshot: DeviceSnapshot) -> DeviceSnapshot:
        if "failed" not in self.flags[index]:
            return snapshot
        failures = [failure for failure in self._run.failures if failure.device == index]
        if not failures or not failures[0].place:
            return snapshot
        location = failures[0].place
        place = self._inspector.make_place(absolute_path(location.file), location.line)
        return replace(snapshot, place=place)

    def _rebuild_views(
        self, updated_devices: set[int], devices_to_clear: set[int]
    ) -> tuple[DeviceView, ...]:
        """Return the views of all devices: new ones for some, and others without highlights."""
        old_roles = self._roles
        if updated_devices:
            self._roles = self._layout.roles(self._run.devices)

        if self.devices and self._roles == old_roles:
            views = list(self.devices)
            for index in updated_devices:
                views[index] = self._build_current_view(index)
        else:  # A new role may rename any device.
            views = [self._build_current_view(index) for index in self._run.ports]
        for index in devices_to_clear:
            views[index] = clear_highlights(views[index])
        return tuple(views)

    def read_surroundings(
        self, miners: Mapping[str, int], sent_blocks: Iterable[Block]
    ) -> Surroundings:
        """Return the surroundings as they are now, without updating the scene."""
        return self._surroundings_reader.read(self.surroundings, miners, sent_blocks)

    def describe_network(self, spare_clients: Sequence[int] = ()) -> str:
        """Say how all partitions together divide the network, or that it is whole."""
        partition = combine_splits(self.surroundings.network.splits, len(self.devices))
        return describe_partition(partition.omit_devices(spare_clients), self.names)

    # -- snapshots

    def get_last_snapshot(self, index: int) -> DeviceSnapshot:
        """Return the snapshot of a device that was shown last."""
        return self._snapshots.get(index, EMPTY_SNAPSHOT)

    def take_snapshot(
        self, index: int, frames: Sequence[FrameType] | None = None, is_acting: bool = True
    ) -> DeviceSnapshot:
        """Return a snapshot of a device as it is now. For the running device, pass its `frames`.

        In a large run, the state is read only if the device `is_acting` or is selected.
        """
        if index in self._final_snapshots:
            return self._final_snapshots[index]
        port = self._run.ports[index]
        is_small_run = len(self._run.ports) <= MAX_INSPECTED_DEVICES
        stacks = None
        if self._reads_states and (is_acting or is_small_run or index == self.selected_device):
            stacks = self._collect_stacks(port, running_frames=frames or ())
        if frames is None:
            frames = _get_main_frames(port, stacks or {})
        with self._run.scheduler.on_behalf_of(port):
            snapshot = self._inspector.take_snapshot(port.device, frames, stacks)

        if frames or self.flags[index] & {"ended", "crashed"}:
            return snapshot
        # The end of the run has stopped the device, so it stays at the line where it was last seen.
        return replace(snapshot, place=self.get_last_snapshot(index).place)

    def take_final_snapshots(self) -> None:
        """Inspect the devices that are still running, before closing the run unwinds them."""
        self.set_reads_states(is_wanted=True)
        with beside_run(self._run.scheduler), self._run.watchdog:
            self._final_snapshots = {
                port.index: self.take_snapshot(port.index, is_acting=False)
                for port in self._run.running_ports()
            }

    def _collect_stacks(self, port: Port, running_frames: Sequence[FrameType]) -> FramesByTask:
        """Return the program's frames in all threads of a device.

        The thread that is running has no suspended frames, so it gets `running_frames`.
        """
        stacks: dict[int, Sequence[FrameType]] = {}
        for task in self._run.scheduler.tasks:
            if task.owner is not port or task.coroutine is None or not task.started:
                continue
            suspended_frames = list(task.coroutine.frames())
            if suspended_frames:
                stacks[task.number] = select_program_frames(suspended_frames)
            else:
                stacks[task.number] = running_frames
        return stacks

    # -- views

    def build_view(
        self, index: int, snapshot: DeviceSnapshot, baseline: DeviceSnapshot, flags: Collection[str]
    ) -> DeviceView:
        """Return the view of a device in a snapshot, highlighting its changes since `baseline`."""
        role = "" if snapshot.style.get("name") else self._roles.get(index, "")
        view = build_device_view(index, snapshot, baseline, flags, role)
        # Changes are put into words only in a run in which no device has annotations.
        if view.changes and any(other.marks for other in self._snapshots.values()):
            view = replace(view, changes=())
        return view

    def _build_current_view(self, index: int) -> DeviceView:
        snapshot = self.get_last_snapshot(index)
        baseline = self._baselines.get(index, snapshot)
        return self.build_view(index, snapshot, baseline, self._get_visible_flags(index))

    def get_outlines(self) -> tuple[DeviceView, ...]:
        """Return views with only the devices' names and flags, for a step that inspects nothing."""
        if not self._outlines:
            self._outlines = tuple(self._get_outline(view.index) for view in self.devices)
        return self._outlines

    def _get_outline(self, index: int) -> DeviceView:
        name = self.get_last_snapshot(index).style.get("name", "")
        flags = frozenset(self._get_visible_flags(index))
        return _build_outline(index, name, flags, self._roles.get(index, ""))

    def _get_visible_flags(self, index: int) -> set[str]:
        """Return the flags that the picture shows for a device, such as "crashed"."""
        flags = set(self.flags[index])
        if index in self._run.liars:
            flags.add("liar")
        if not self._run.ports[index].ended:
            flags.discard("failed")  # Only one of its threads has failed, if any.
            flags.discard("ended")  # A live run has brought it back.
        return flags


@lru_cache(maxsize=4096)
def _build_outline(index: int, name: str, flags: frozenset[str], role: str) -> DeviceView:
    """A device that has not changed keeps its view, and so nothing is drawn again for it."""
    snapshot = replace(EMPTY_SNAPSHOT, style={"name": name})
    return build_device_view(index, snapshot, snapshot, flags, role)


def _get_main_frames(port: Port, known_stacks: FramesByTask) -> Sequence[FrameType]:
    if port.main_task is None or port.main_task.coroutine is None:
        return []
    if port.main_task.number in known_stacks:
        return known_stacks[port.main_task.number]
    return select_program_frames(port.main_task.coroutine.frames())
