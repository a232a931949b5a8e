"""The properties of a run, as a simulation knows them: observers that also begin and end.

The properties themselves are in `emulators.execution.properties`, which lies above this package.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.simulation.observers import Observers

if TYPE_CHECKING:

    class _FinishedRun(Protocol):
        """What `PropertyCheckers` needs of a run that is over."""

        @property
        def stopped_by(self) -> str: ...


_INCONCLUSIVE_STOPS = ("interrupted", "departed", "fault")
"""Reasons to stop that say nothing about the program: Ctrl-C, a replay that departs from its
recording, and a bug in the framework."""


class PropertyChecker[RunT: _FinishedRun](Protocol):
    """The interface of a property: an observer that is also called before and after a run."""

    name: str

    @property
    def violation(self) -> Any:
        """The first violation of the property, or None."""

    def attach_to(self, run: RunT) -> PropertyChecker[RunT]:
        """Return the object that observes `run` on behalf of this property."""

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run with this number of devices."""

    def end(self, run: RunT) -> None:
        """Check what can only be decided when the run is over."""


def declared_faulty_devices(judges: Iterable[object]) -> set[int]:
    """Return the indices of the devices that are declared faulty before the run begins.

    `judges` are the properties to check. Each may declare devices in a set named `faulty`.
    """
    indices: list[int] = []
    for candidate in judges:
        checker = getattr(candidate, "checker", candidate)  # a property may wrap another one
        faulty = getattr(checker, "faulty", None)
        if isinstance(faulty, set):
            indices.extend(faulty)
    return set(indices)


class PropertyCheckers[RunT: _FinishedRun]:
    """The properties of one run. It begins each of `judges`, and adds it to the `observers`."""

    def __init__(
        self, judges: Iterable[PropertyChecker[RunT]], observers: Observers, number_of_devices: int
    ) -> None:
        self._pending = list(judges)  # the checkers whose `end` has not been called yet
        for checker in self._pending:
            checker.begin(number_of_devices)
            observers.add(checker)

    def end(self, run: RunT) -> None:
        """Let each property check what can only be decided when the run is over.

        This happens at most once, and not for a run whose end says nothing about the program.
        """
        if run.stopped_by in _INCONCLUSIVE_STOPS:
            return
        checkers = self._pending
        self._pending = []
        for checker in checkers:
            checker.end(run)
