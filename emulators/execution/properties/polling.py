"""Detects tasks that poll without effect, so that runs and searches can tell when all is quiet.

A task is idle while it is blocked, as in `wait_for_message`. A task that polls is never blocked. It
counts as idle once it waits at the same position and with the same local variables as before,
without an event in between.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from emulators.engine.inspection.frames import local_variables, position_in_code
from emulators.engine.kernel.scheduler import Task
from emulators.execution.properties.snapshots.value_snapshot import snapshot_of
from emulators.support.base.source_locations import is_framework_file

_MAX_WAITS_PER_LOOP = 16
"""A polling loop is recognized only if it waits at most this often in one iteration."""


class PollingDetector:
    """Remembers where the tasks of one device have waited since the device last did anything."""

    def __init__(self) -> None:
        self._recent_waits: dict[Task, list[Hashable]] = {}
        self._polling: set[Task] = set()

    def reset(self) -> None:
        """Forget all waits, because the device has had an event or has changed."""
        self._recent_waits.clear()
        self._polling.clear()

    def note_wait(self, task: Task, is_blocked: bool) -> None:
        """Record that a task has run and now waits, or has ended. A repeated wait means polling.

        `is_blocked` says that the task cannot continue by itself, so its wait is no sign of
        polling.
        """
        self._polling.discard(task)
        if not task.alive:
            self._recent_waits.pop(task, None)
            return
        if is_blocked:
            return

        assert task.coroutine is not None
        frames = [
            (id(frame.f_code), position_in_code(frame), local_variables(frame))
            for frame in task.coroutine.frames()
            if not is_framework_file(frame.f_code.co_filename)
        ]
        if not frames:  # The task has not entered the program's code yet.
            return
        position = snapshot_of(frames, what="a local variable").key
        waits = self._recent_waits.setdefault(task, [])
        if position in waits:
            self._polling.add(task)
        else:
            waits.append(position)
            del waits[:-_MAX_WAITS_PER_LOOP]

    def are_all_polling(self, tasks: Iterable[Task]) -> bool:
        """Return whether all these tasks are looping without any effect."""
        return self._polling.issuperset(tasks)

    def state(self, tasks: Iterable[Task]) -> Hashable:
        """Return what is known about these tasks, as part of a device's state in a search."""
        return tuple((task in self._polling, *self._recent_waits.get(task, ())) for task in tasks)
