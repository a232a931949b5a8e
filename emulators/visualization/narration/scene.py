"""Scene of a run: its devices and its network as they were last seen, kept up step by step."""

from __future__ import annotations

import contextlib
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from types import FrameType

from msgspec.structs import replace

from emulators.base.errors import Unresponsive
from emulators.course.declaration import Score
from emulators.course.layout import MAX_DETAILED_DEVICES, LectureLayout, column
from emulators.scenarios.topology import circle
from emulators.simulation.port import Port
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.block_tree import Block, build_block_tree
from emulators.visualization.description import NOBODY, DeviceView, Network
from emulators.visualization.narration.device_inspection import FLAGS, UNSEEN, Look, Looks, view_of
from emulators.visualization.narration.guarded_calls import StudentCalls, of_program
from emulators.visualization.narration.state import Stacks
from emulators.visualization.network.cards import MAX_MEDIUM_NETWORK
from emulators.visualization.partitions import combine_splits
from emulators.visualization.sentences import collect_device_names, describe_partition

MOST_INSPECTED = 64
"""Up to so many devices the state of all is shown, beyond that of the acting and selected one."""


class Scene:
    """The devices and the network of a run. Only those that have `stirred` are looked at again.

    `changes_mark` tells whether the last update has changed what the picture shows of a device.
    """

    def __init__(
        self, run: Simulation, layout: LectureLayout, looks: Looks, calls: StudentCalls
    ) -> None:
        self.stirred = set(run.ports)
        self.flags: defaultdict[int, set[str]] = defaultdict(set)
        self.selected_device = NOBODY
        self.devices: tuple[DeviceView, ...] = ()
        self.names: Mapping[int, str] = {}
        self.network = Network()
        self.blocks: tuple[Block, ...] = ()
        self.score: Score | None = None
        self.changes_mark = False
        self._run, self._layout, self._looks, self._student_calls = run, layout, looks, calls
        self._seen: dict[int, Look] = {}
        self._before: dict[int, Look] = {}
        self._kept: dict[int, Look] = {}
        self._roles: dict[int, str] = {}
        self._outlines: tuple[DeviceView, ...] = ()
        self._is_stale = False
        self._reads_states = True
        self._has_logs = self._begins_with_logs()

    def note(self, kind: str, device: int) -> None:
        """Take note of an event of a device."""
        self.stirred.add(device)
        for flag, is_set in FLAGS.get(kind, ()):
            (self.flags[device].add if is_set else self.flags[device].discard)(flag)
            self._outlines = ()

    def update(
        self,
        seen: Mapping[int, Look],
        running: int | None,
        miners: Mapping[str, int],
        goes_on: bool,
        sent_blocks: Iterable[Block] = (),
    ) -> None:
        """Look at the devices that have stirred, and mark what has changed in them.

        Some are `seen` already. One that is `running` has a step of its own to come. If a broadcast
        `goes_on`, earlier changes stay marked.
        """
        run, former = self._run, self.devices
        calm = set() if goes_on else set(self._before)
        self._before = self._before if goes_on else {}
        later = self.stirred & {running} if former else set()
        self.stirred = (self.stirred - later | seen.keys()) & run.ports.keys()
        for index in self.stirred:
            look = self._at_failure(index, seen.get(index) or self.look(index, is_acting=False))
            self._before.setdefault(index, look if self._is_stale else self._seen.get(index, look))
            self._seen[index] = look
        roles = self._layout.roles(run.devices) if self.stirred else self._roles
        renamed = run.ports if roles != self._roles or not former else ()
        self._roles = roles
        views = list(former or [DeviceView(index, str(index)) for index in run.ports])
        for index in {*self.stirred, *renamed} & run.ports.keys():
            views[index] = self._view(index)
        for index in calm - self.stirred:
            views[index] = _without_changes(views[index])
        self.devices = tuple(views)
        is_compared = bool(former) and not self._is_stale
        self.changes_mark = is_compared and has_changed(former, self.devices, self.stirred)
        self._is_stale = False
        self.names = collect_device_names(views)
        self.network, self.blocks, self.score = self.surroundings(miners, sent_blocks)
        self.stirred = later

    def forget(self) -> None:
        """Mark nothing as changed at the next update: the steps before it were not seen."""
        self._is_stale = True

    def read_states(self, is_wanted: bool) -> None:
        """Let the looks from now on have states, which take most of their time, or none."""
        if is_wanted != self._reads_states:
            self._reads_states = is_wanted
            self.stirred.update(self._run.ports)

    def outlines(self) -> tuple[DeviceView, ...]:
        """Return the devices with their names and flags only, without a look at them."""
        views = self._outlines = self._outlines or tuple(
            self._outline(view.index) for view in self.devices
        )
        return views

    def _outline(self, index: int) -> DeviceView:
        own = self._seen.get(index, UNSEEN).own
        look = UNSEEN._replace(own={"name": own.get("name", "")})
        return view_of(index, look, look, self._flags(index), self._roles.get(index, ""))

    def look(
        self, index: int, frames: Sequence[FrameType] | None = None, is_acting: bool = True
    ) -> Look:
        """Return what is seen of a device now: a running one with its `frames`."""
        if index in self._kept:
            return self._kept[index]
        port = self._run.ports[index]
        closely = (
            is_acting or index == self.selected_device or len(self._run.ports) <= MOST_INSPECTED
        )
        stacks = self._stacks(port, frames) if closely and self._reads_states else None
        if frames is None:
            coroutine = port.main_task.coroutine if port.main_task else None
            frames = of_program(coroutine.frames()) if coroutine else []
        with self._run.scheduler.on_behalf_of(port):
            look = self._looks.at(port.device, frames, stacks)
        if frames or self.flags[index] & {"ended", "crashed"}:
            return look
        return look._replace(place=self._seen.get(index, UNSEEN).place)  # the run has ended it

    def keep_looks(self) -> None:
        """Look at the devices that have not ended for the last time, before the run ends them."""
        self.read_states(True)
        with beside_run(self._run.scheduler), self._run.watchdog:
            waiting = (port.index for port in self._run.running_ports())
            self._kept = {index: self.look(index, is_acting=False) for index in waiting}

    def _stacks(self, port: Port, running: Sequence[FrameType] | None) -> Stacks:
        """Return the frames of all threads of a device; a running one has none of its own."""
        return {
            task.number: of_program(frames)
            if (frames := [*task.coroutine.frames()])
            else running or ()
            for task in self._run.scheduler.tasks
            if task.owner is port and task.coroutine is not None and task.started
        }

    def _at_failure(self, index: int, look: Look) -> Look:
        """Let a device that has failed stand at the line of its failure."""
        failures = self._run.failures if "failed" in self.flags[index] else ()
        place = next((found.place for found in failures if found.device == index), None)
        return look._replace(place=self._looks.place(place.file, place.line)) if place else look

    def _flags(self, index: int) -> set[str]:
        flags = self.flags[index] | ({"liar"} if index in self._run.liars else set())
        return flags if self._run.ports[index].ended else flags - {"failed"}  # a thread of it has

    def seen(self, index: int) -> Look:
        """Return the look at a device that was shown last."""
        return self._seen.get(index, UNSEEN)

    def _view(self, index: int) -> DeviceView:
        look = self._seen.get(index, UNSEEN)
        return self.view(index, look, self._before.get(index, look), self._flags(index))

    def view(self, index: int, look: Look, before: Look, flags: Collection[str]) -> DeviceView:
        """Return a device as it is shown, with what has changed since the look `before`."""
        role = "" if look.own.get("name") else self._roles.get(index, "")
        view = view_of(index, look, before, flags, role)
        if view.changes and any(look.marks for look in self._seen.values()):
            view = replace(view, changes=())
        texts = (view.text, view.text.rstrip("… "))
        says_nothing = view.text and any(
            mark.text in texts or view.text == "None" for mark in view.marks
        )
        return replace(view, text="") if says_nothing else view

    def _begins_with_logs(self) -> bool:
        """Return whether a few devices have cells of their own, and no lecture says more."""
        picture, devices = self._layout.picture, self._run.devices
        if picture.places or picture.marks or picture.address or len(devices) > MAX_MEDIUM_NETWORK:
            return False
        looks = (self._looks.at(device, (), None) for device in devices)
        return sum(any(mark.kind == "cells" for mark in look.marks) for look in looks) > 1

    def surroundings(
        self, miners: Mapping[str, int], sent_blocks: Iterable[Block] = ()
    ) -> tuple[Network, tuple[Block, ...], Score | None]:
        """Return the network, the tree of blocks and the score as they are now."""
        score = self._layout.score(self._run.devices)
        return self._network(), self._blocks(miners, sent_blocks), score

    def network_in_words(self) -> str:
        """Return how the network is cut by all partitions together, or that it is whole."""
        partition = combine_splits(self.network.splits, len(self.devices))
        return describe_partition(partition, self.names)

    def _network(self) -> Network:
        run, layout = self._run, self._layout
        graph, injector = run.graph, run.fault_injector
        places = layout.positions(run.devices) if graph is None else graph.layout
        places = column(run.devices) if self._has_logs and graph is None else places
        if not places and len(run.ports) > MAX_DETAILED_DEVICES and self.network.places:
            places = self.network.places
        else:
            places = tuple((round(x, 4), round(y, 4)) for x, y in places or circle(len(run.ports)))
        splits = [] if injector is None else injector.partition_sides
        network = Network(
            places,
            layout.channels(run.devices) if graph is None else graph.edges,
            tuple(tuple(map(tuple, groups)) for groups in splits),
            tuple(layout.ring_fractions(run.devices)) if graph is None else (),
        )
        return self.network if network == self.network else network

    def _blocks(self, miners: Mapping[str, int], sent_blocks: Iterable[Block]) -> tuple[Block, ...]:
        """Return the tree of all blocks, if the lecture's picture has chains."""
        devices = self._run.devices[:MAX_DETAILED_DEVICES]
        if self._layout.picture.chain is not None:
            with contextlib.suppress(Exception, Unresponsive):  # of student code
                chains = map(self._layout.chain, devices)
                return self._student_calls.call(
                    type(devices[0]),
                    "hash",
                    lambda: build_block_tree(list(chains), miners, sent_blocks),
                )
        return ()


def has_changed(
    former: Sequence[DeviceView], views: Sequence[DeviceView], indices: Iterable[int]
) -> bool:
    """Return whether a mark of some devices is different; without any marks, an attribute."""
    has_marks = any(view.marks for view in views)
    return any(_shown(views[at], has_marks) != _shown(former[at], has_marks) for at in indices)


def _without_changes(view: DeviceView) -> DeviceView:
    marks = view.marks
    if any(mark.changed for mark in marks):
        marks = tuple(
            replace(mark, changed=False, new=(), newly_final=0, replaced="") for mark in marks
        )
    elif not view.changed:
        return view
    return replace(view, marks=marks, changed=(), changes=())


def _shown(view: DeviceView, has_marks: bool) -> tuple[object, ...]:
    """Return what the network shows of a device; its attributes stand in for missing marks."""
    looks = view.flags, view.text, view.color, view.shape, _without_changes(view).marks
    if has_marks:
        return looks
    functions = (at for at, line in enumerate(view.state) if line.is_function)
    return (*looks, view.state[: next(functions, None)])
