"""The properties of a run, as the simulation knows them: they begin, observe, and judge once."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar

from emulators.simulation.observers import Observers

if TYPE_CHECKING:

    class _Ended(Protocol):
        """What `PropertyCheckers` needs of a run that is over."""

        @property
        def stopped_by(self) -> str: ...


RunT = TypeVar("RunT", bound="_Ended", contravariant=True)  # noqa: PLC0105
"""The class of run that a property or an adversary is written for."""

_UNJUDGED = ("interrupted", "departed", "fault")
"""Ends of a run that say nothing about its program: Ctrl-C, a departure from its recording, a fault
of ours."""


class PropertyChecker(Protocol[RunT]):
    """Interface of a property: an observer that is also called at the start and end of a run."""

    name: str

    @property
    def violation(self) -> Any:
        """The first violation of the property, or None."""

    def attach_to(self, run: RunT) -> PropertyChecker[RunT]:
        """Return what is to be told of a run in the place of this property."""

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run with this number of devices."""

    def end(self, run: RunT) -> None:
        """Check what can only be decided when the run is over."""


def declared_faulty_devices(judges: Iterable[object]) -> set[int]:
    """Return the devices that some properties take for `faulty` before their run begins."""
    known = (getattr(getattr(judge, "checker", judge), "faulty", None) for judge in judges)
    return {index for faulty in known if isinstance(faulty, set) for index in faulty}


class PropertyCheckers(Generic[RunT]):
    """The properties of one run, which become its observers."""

    def __init__(
        self, judges: Iterable[PropertyChecker[RunT]], observers: Observers, number_of_devices: int
    ) -> None:
        self._waiting = list(judges)
        for judge in self._waiting:
            judge.begin(number_of_devices)
            observers.add(judge)

    def end(self, run: RunT) -> None:
        """Let all check, once, what can only be decided when the run is over."""
        if run.stopped_by not in _UNJUDGED:
            judges, self._waiting = self._waiting, []
            for judge in judges:
                judge.end(run)
