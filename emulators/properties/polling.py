"""Rest of a device: whether it can act without a message or a timeout. Runs and searches share it.

A task rests while it is blocked, as in `wait_for_message`. One that polls rests from the moment at
which it waits in the same place and with the same variables as before, without an event in between.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from emulators.base.source_locations import is_framework_file
from emulators.kernel.scheduler import Task
from emulators.properties.snapshots.value_snapshot import snapshot_of

_MOST_PLACES = 16
"""Waits in one turn of a loop that polls."""


class PollingDetector:
    """Notes where the tasks of one device have waited since it last did something."""

    def __init__(self) -> None:
        self._places: dict[Task, list[Hashable]] = {}
        self._polling: set[Task] = set()

    def reset(self) -> None:
        """Note that the device has had an event, or has changed."""
        self._places.clear()
        self._polling.clear()

    def note_wait(self, task: Task, is_blocked: bool) -> None:
        """Note that a task has run, and now waits or has ended."""
        self._polling.discard(task)
        if not task.alive:
            self._places.pop(task, None)
        elif not is_blocked and (place := _place_of(task)) is not None:
            places = self._places.setdefault(task, [])
            if place in places:
                self._polling.add(task)
            else:
                places[:] = [*places[1 - _MOST_PLACES :], place]

    def are_all_polling(self, tasks: Iterable[Task]) -> bool:
        """Return whether all these tasks go round without doing anything."""
        return self._polling.issuperset(tasks)

    def state(self, tasks: Iterable[Task]) -> Hashable:
        """Return what is known about some tasks, for the state of a device in a search."""
        return tuple((task in self._polling, *self._places.get(task, ())) for task in tasks)


def _place_of(task: Task) -> Hashable | None:
    """Return where a task stands in the program, with its variables; None if it has not begun."""
    assert task.coroutine is not None
    frames = [
        (id(frame.f_code), frame.f_lasti, dict(frame.f_locals))
        for frame in task.coroutine.frames()
        if not is_framework_file(frame.f_code.co_filename)
    ]
    return snapshot_of(frames, "a local variable").key if frames else None
