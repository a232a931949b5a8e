"""Snapshots of a run: immutable values that the window displays."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from emulators.runs.stepping.bookmarks import Bookmark
from emulators.visualization.description import DeviceView, EventRow, Light, Step
from emulators.visualization.landmarks import Landmark
from emulators.visualization.sentences import name_device
from emulators.visualization.story import Caption


@dataclass(frozen=True, slots=True)
class MessageInTransit:
    """A message in transit, as the lists show it. `ready`: its device could receive it now.

    `sent` and `arrives` are ticks; one that is held back arrives `NEVER`.
    """

    serial: int
    source: int
    destination: int
    text: str
    ready: bool
    names: Mapping[int, str] = field(default_factory=dict, compare=False, repr=False)
    sent: int = 0
    arrives: int = 0

    @property
    def about(self) -> str:
        """The message in a line."""
        ready = "can be received now" if self.ready else "in transit"
        source, to = (name_device(end, self.names).text for end in (self.source, self.destination))
        return f"{self.text}, from {source} to {to}, {ready}"


@dataclass(frozen=True, slots=True)
class BranchView:
    """A branch of the run, as the tree of branches shows it.

    One that `is_undone` was left by Undo.
    """

    number: int
    parent: int
    at: int
    steps: int
    title: str
    is_undone: bool = False


@dataclass(frozen=True, slots=True)
class BookmarksView:
    """The bookmarks of a run: those of its `own` branch, and of `others`.

    `here` is that of the present step, or the one that it would get.
    """

    here: Bookmark
    own: tuple[Bookmark, ...]
    others: tuple[Bookmark, ...]
    are_saved: bool


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A run at one position: the description of its `step`, and what a person can act on.

    `events` are those after the first `kept` ones: after going back, `kept` is smaller than what
    the window has, which then forgets the rest. `files` has the path of each file of a place.
    `failure_step` is where the branch is known to fail, or -1. The step may have a `caption`,
    whose question `is_answered` or not yet. `end` is the position of the branch's end, or -1.
    `captions` and `landmarks` are those of the whole branch. A story has no `bookmarks`.
    Undo would take back the `last_action`, and Redo restore the `undone_action`; both are in words.
    `refusals` says why actions on the whole run are not possible now, by their kinds.
    The clients may be `by_hand`. The run then `is_live` until it is let end, and `is_waiting` if
    only the person can make it go on.
    Play can follow the time of a run that `has_clock`; then `next_time` is that of the next step.
    """

    step: Step
    round: int
    synchronous: bool
    kept: int
    events: tuple[EventRow, ...]
    waiting: tuple[MessageInTransit, ...]
    failures: tuple[str, ...]
    branches: tuple[BranchView, ...]
    branch: int
    output: str
    seed: int
    files: Mapping[str, str]
    title: str = ""
    about: str = ""
    failure_step: int = -1
    caption: Caption | None = None
    is_answered: bool = False
    end: int = -1
    captions: tuple[Caption, ...] = ()
    landmarks: tuple[Landmark, ...] = ()
    bookmarks: BookmarksView | None = None
    last_action: str = ""
    undone_action: str = ""
    refusals: Mapping[str, str] = field(default_factory=dict)
    by_hand: bool = False
    is_live: bool = False
    is_waiting: bool = False
    has_clock: bool = False
    next_time: int | None = None

    @property
    def position(self) -> int:
        """The number of the step."""
        return self.step.number

    @property
    def fails_later(self) -> bool:
        """Whether the branch has been at a failure that comes after this step."""
        steps = next(view.steps for view in self.branches if view.number == self.branch)
        return self.position < self.failure_step <= steps

    @property
    def ended(self) -> bool:
        """Whether the run is over."""
        return self.step.is_end

    @property
    def devices(self) -> tuple[DeviceView, ...]:
        """The devices at the step."""
        return self.step.devices

    @property
    def lights(self) -> tuple[Light, ...]:
        """The verdicts of the properties at the step."""
        return self.step.lights
