"""Snapshots of a run: immutable values that its thread creates, and that the window displays."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from emulators.execution.runs.stepping.bookmarks import BookmarksView
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.views.visualization.description import DeviceView, EventRow, Light, Place, Step
from emulators.views.visualization.sentences import name_device
from emulators.views.visualization.story import Caption

NO_STEP = -1
"""Takes the place of the number of a step that does not exist, or is not known yet."""
NO_BRANCH = 0
"""Takes the place of the parent of the root. Branches are numbered from 1."""


@dataclass(frozen=True, slots=True)
class MessageInTransit:
    """A message that has been sent but not yet received, as the window lists it."""

    serial: int
    source: int
    destination: int
    text: str
    ready: bool
    """Whether its destination could receive it now."""
    names: Mapping[int, str] = field(default_factory=dict, compare=False, repr=False)
    """The names of the devices, by their indices."""
    sent: int = 0
    """The simulated time at which it was sent, in ticks."""
    arrives: int = 0
    """The simulated time at which it arrives, in ticks, or `NEVER` if it is held back."""
    obstacle: str | None = None
    """Why it cannot be delivered next."""

    @property
    def description(self) -> str:
        """One line that says what the message is, where it goes, and whether it has arrived."""
        source = name_device(self.source, self.names).text
        destination = name_device(self.destination, self.names).text
        status = "can be received now" if self.ready else "in transit"
        return f"{self.text}, from {source} to {destination}, {status}"


@dataclass(frozen=True, slots=True)
class BranchView:
    """A branch of the run, as the tree of branches shows it. See `Branch` for its fields."""

    number: int
    parent: int
    """The number of the parent, or `NO_BRANCH`."""
    fork_step: int
    steps: int
    title: str
    is_undone: bool = False
    """Whether the user has left the branch by Undo."""


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A run at one position: the description of its step, and what the user can do there."""

    step: Step
    kept_event_count: int
    """How many of its events the window keeps. After going back, it forgets the others."""
    events: tuple[EventRow, ...]
    """The events that follow those that the window keeps."""
    waiting: tuple[MessageInTransit, ...]
    failures: tuple[str, ...]
    branches: tuple[BranchView, ...]
    branch: int
    """The number of the current branch."""
    output: str
    seed: int
    files: Mapping[str, str]
    """The path of each file that the description of the step names."""
    program: ProgramVersion | None = None
    """The files as they were when the branch loaded them, or None for a story."""
    title: str = ""
    about: str = ""
    """The subtitle: the number of devices, the kind of network, the seed and the lecture."""
    failure_step: int = NO_STEP
    """The step at which the branch is known to fail."""
    todo_place: Place | None = None
    """The line of the `todo` that the headline names."""
    caption: Caption | None = None
    is_answered: bool = False
    """Whether the caption is a question whose answer has been revealed."""
    end: int = NO_STEP
    """The position at which the branch ends, if that is known."""
    captions: tuple[Caption, ...] = ()
    """The captions of the whole branch."""
    bookmarks: BookmarksView | None = None
    """The bookmarks, or None for a story, in which they cannot be edited."""
    undo_description: str = ""
    """The edit that Undo would take back, if there is one."""
    redo_description: str = ""
    """The edit that Redo would restore, if there is one."""
    refusals: Mapping[str, str] = field(default_factory=dict)
    """For each kind of action on the whole run, why it is not possible now."""
    has_been_live: bool = False
    reason_to_go_live: str | None = None
    """Why nobody can react to what the user has repaired, unless the run goes on live."""
    is_waiting: bool = False
    """Whether the run cannot go on until the user acts."""
    has_clock: bool = False
    """Whether the run has a simulated time that Play can follow."""
    next_time: int | None = None
    """The simulated time of the next step, while Play follows the clock."""

    @property
    def position(self) -> int:
        """The number of the step."""
        return self.step.number

    @property
    def branch_steps(self) -> int:
        """The number of steps that the current branch has taken so far."""
        return next(view.steps for view in self.branches if view.number == self.branch)

    @property
    def fails_later(self) -> bool:
        """Whether the branch has already been run to a failure that comes after this step."""
        return self.position < self.failure_step <= self.branch_steps

    @property
    def ended(self) -> bool:
        """Whether the run is over."""
        return self.step.is_end

    @property
    def devices(self) -> tuple[DeviceView, ...]:
        """The devices at this step."""
        return self.step.devices

    @property
    def lights(self) -> tuple[Light, ...]:
        """The indicators that show whether each property holds at this step."""
        return self.step.lights

    def find_message(self, serial: int) -> MessageInTransit | None:
        """Return the message with this number, or None if it is not in transit."""
        for message in self.waiting:
            if message.serial == serial:
                return message
        return None
