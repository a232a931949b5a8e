"""Immutable values that describe one step of a run: everything that a painter shows of it.

A step is a message being sent or received, an operation of a client, a request or timeout by the
user, or a live run waiting. Step 0 is the beginning of a run, and its end counts as one more step.

A step shows the acting device as it is when it next stops: at its next step, when it waits, or when
it enters the critical section. As an exception, what changes between two sends belongs to the
second. If a device receives several messages in a row, each step shows it after handling that one.

The names of these classes and fields are written to stored stories and read by
web/player/src/description.ts, so they must not change.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import compress, count
from operator import is_not

from msgspec import Struct

from emulators.engine.events.wording import COPY_SUFFIX
from emulators.engine.scenarios.fault_kinds import (
    INTERVENTION_EVENTS,
    MESSAGE_FAULT_EVENTS,
    NETWORK_FAULT_EVENTS,
)
from emulators.execution.course.declaration import Score
from emulators.support.base.outcomes import BAD
from emulators.views.visualization.block_tree import Block

MESSAGE_STEP_KINDS = ("send", "receive", "undeliverable")
"""The kinds of events that are always a step. Any other step has a row that `begins_step`."""
STRUCTURAL_FAULT_KINDS = INTERVENTION_EVENTS | NETWORK_FAULT_EVENTS
"""The kinds of events that begin or end a fault of a device or of the links."""
NOBODY = -1
"""Takes the place of a device's index where there is no device."""
NO_ROW = -1
"""Takes the place of a row where there is no event."""
ERROR = "error"
"""The title of a failure that is an exception. Stories store it, so it never changes."""


class Part(Struct, frozen=True):
    """A part of a sentence, with the device that it names or whose message it is."""

    text: str
    device: int = NOBODY
    is_message: bool = False
    """A message is set off by a tinted background."""


Sentence = tuple[Part, ...]


class Cell(Struct, frozen=True):
    """An entry of a log, a chain or a queue. Its `caption` is shown next to its `text`."""

    text: str
    caption: str = ""


class Mark(Struct, frozen=True, cache_hash=True):
    """An annotation on a device or a message, such as a role, a value or a log.

    Stored stories contain the name of this class, and of the fields called `marks`.
    """

    kind: str
    """One of the kinds that the module `annotations` defines."""
    name: str
    text: str = ""
    """The role or the value."""
    numbers: tuple[int, ...] = ()
    """For dots and points, the devices. For pips, how many out of how many. For cells that can
    become final, how many are."""
    cells: tuple[Cell, ...] = ()
    bold: bool = False
    changed: bool = False
    """Whether the annotation has changed in this step."""
    new: tuple[int, ...] = ()
    """The devices, or the indices of the cells, that this step has added."""
    skipped: int = 0
    """How many cells are left out at the beginning."""
    is_set: bool = False
    """Whether the cells have no order."""
    newly_final: int = 0
    """How many cells have become final in this step."""
    replaced: str = ""
    """Names the cells that have been overwritten by others."""
    final: str = "final"
    """The lecture's word for a cell that is final."""


class StateLine(Struct, frozen=True):
    """A line in the tree of a device's state. Its children follow it, one level deeper."""

    depth: int
    name: str
    text: str
    is_function: bool = False
    """Whether this is a running function, whose children are its local variables."""


class Change(Struct, frozen=True):
    """The index of a `StateLine` that this step has changed, and its previous text, if any."""

    line: int
    before: str = ""


class Place(Struct, frozen=True):
    """A line of the program. `file` includes a folder only if that differs from the main file's."""

    file: str
    line: int


class DeviceView(Struct, frozen=True, cache_hash=True):
    """A device at one step. It may choose its own `name`, `text`, `color` and `shape`."""

    index: int
    label: str
    """The short text inside the device's circle."""
    name: str = ""
    flags: tuple[str, ...] = ()
    """Any of "inside", "waiting", "crashed", "off", "failed", "paused", "ended" and "liar"."""
    condition: str = ""
    """The first of the flags, in words."""
    marks: tuple[Mark, ...] = ()
    state: tuple[StateLine, ...] = ()
    place: Place | None = None
    changed: tuple[Change, ...] = ()
    changes: tuple[str, ...] = ()
    """A summary of `changed`, for a run that has no annotations."""
    related: tuple[int, ...] = ()
    """The devices that this one deals with."""
    text: str = ""
    color: str = ""
    shape: str = ""
    legend: str = ""
    """Explains the `text`."""

    @property
    def is_down(self) -> bool:
        """Whether the device has crashed or is switched off, so that its marks no longer count."""
        return "crashed" in self.flags or "off" in self.flags

    @property
    def attribute_lines(self) -> tuple[StateLine, ...]:
        """The lines of the `state` that come before those of the running functions."""
        for index, line in enumerate(self.state):
            if line.is_function:
                return self.state[:index]
        return self.state


def find_new_views(old_views: Sequence[DeviceView], views: Sequence[DeviceView]) -> list[int]:
    """Return the indices of those `views` that are not the very objects in `old_views`."""
    if len(old_views) != len(views):
        return list(range(len(views)))
    return list(compress(count(), map(is_not, old_views, views, strict=True)))


def list_down_devices(views: Iterable[DeviceView]) -> tuple[int, ...]:
    """Return the indices of those devices that have crashed or are switched off."""
    return tuple([view.index for view in views if view.flags and view.is_down])


class Network(Struct, frozen=True):
    """The arrangement of the devices, and the channels between them."""

    places: tuple[tuple[float, float], ...] = ()
    """The x and y of each device in a unit square."""
    edges: tuple[tuple[int, int], ...] | None = None
    """The channels, or None if every device can reach every other."""
    splits: tuple[tuple[tuple[int, ...], ...], ...] = ()
    """The groups of each partition that is in force."""
    ring: tuple[int, ...] = ()
    """The devices that lie on a circle, each at the true position of its address."""


class EventRow(Struct, frozen=True):
    """An event of a run. `row` is its index among all events, and `step` the step it belongs to."""

    row: int
    kind: str
    time: int
    device: int | None
    step: int = 0
    text: str = ""
    line: int = 0
    """The current line in the program's main file, or 0 if that is unknown."""
    message: int = 0
    """The number of the message that the event is about, or 0 for none."""
    source: int | None = None
    destination: int | None = None
    type: str = ""
    """The name of the message's class."""
    marks: tuple[Mark, ...] = ()
    operation: str = ""
    """For an answer, the operation that it answers."""
    begins_step: bool = False
    by_person: bool = False
    """Whether the user has caused the event."""
    is_quiet: bool = False
    """Whether this is an operation that gets no sentence, and a bar only in a failure."""
    wording: str = ""
    """The lecture's own sentence for an operation. Only ``{device}`` is left to fill in."""
    copy_of: int = 0
    """If the message is a copy, the number of the one that was duplicated. Otherwise 0."""
    action: str = ""
    """The menu's word for what has caused the event, if that is not the word for its kind."""

    @property
    def content(self) -> str:
        """The `text`, without the `COPY_SUFFIX` that the label of a copy has."""
        return self.text.removesuffix(COPY_SUFFIX) if self.copy_of else self.text


def is_step_row(row: EventRow) -> bool:
    """Return whether an event is the one that its step is about."""
    return row.begins_step or row.kind in MESSAGE_STEP_KINDS


class RunningTimer(Struct, frozen=True):
    """A timer or a timeout of a device. `began` and `due` are times in ticks.

    A step has at most one for each device: the one that expires first.
    """

    device: int
    began: int
    due: int


class RequestView(Struct, frozen=True):
    """A request that the user can make of a device."""

    device: int
    name: str
    words: str
    """A template for the request's text, with the `fields` in braces."""
    fields: tuple[str, ...] = ()
    values: tuple[str, ...] = ()
    """The suggested value for each field."""
    of_client: bool = False
    """A client's request can be made even after the device has ended. No view reads this field,
    but it is a released key of the JSON of a story."""
    also_offered_at: int | None = None
    """Another device whose menu lists the request."""


class Refusal(Struct, frozen=True):
    """The reason why an action on a device is not possible."""

    device: int
    action: str
    """One of ``timeout``, ``pause`` and ``resume``, or ``request`` followed by a request's name."""
    reason: str
    about_values: bool = False
    """Whether only the suggested values of a request are refused, so that others may work."""


class Light(Struct, frozen=True):
    """The status of one property at a step, which is shown like a traffic light."""

    name: str
    title: str
    """The status in a word or two."""
    holds: bool | None
    """None while the property is neither known to hold nor violated."""
    text: str
    step: int = -1
    """The step of the violation, or the one from which the `outcome` applies. Otherwise -1."""
    outcome: str = ""
    """The outcome of a property that will neither hold nor be violated."""
    sentence: str = ""
    """What the property demands, if it is violated or blocked."""


class Focus(Struct, frozen=True):
    """The `rows` that the diagram of a failure highlights, and the `lanes` that it never folds."""

    rows: tuple[int, ...]
    lanes: tuple[int, ...]
    guilty: tuple[int, ...] = ()
    """The rows that make up the failure."""
    decisive: int = NO_ROW
    """The row that completes the failure: an event of a message, or the answer to an operation."""
    folded: str = ""
    """Only stories of earlier releases have this text, and no view reads it."""
    notes: tuple[tuple[int, str], ...] = ()
    """Pairs of a row and a few words on what happens there, such as ``fits no order``."""


class Printed(Struct, frozen=True):
    """A line that a device has printed in a step."""

    step: int
    device: int
    text: str


class Failure(Struct, frozen=True):
    """The first thing that has gone wrong in a run, with a `title` such as a property's name."""

    title: str
    sentence: Sentence
    step: int
    devices: tuple[int, ...] = ()
    focus: Focus | None = None
    waits: tuple[tuple[int, int], ...] = ()
    """Pairs of a device and the device that it waits for."""
    beyond: str = ""
    """Says what the checks assume, if earlier actions of the user have gone beyond that."""
    printed: tuple[Printed, ...] = ()
    """The last lines of output in the failure's step, or else those of its devices before that."""
    follows_user_fault: bool = False
    """Whether the user has caused a fault before it. Then it is explained only on request."""


class Broadcast(Struct, frozen=True):
    """Consecutive equal messages from one device, with the rows of their sends."""

    sentence: Sentence
    rows: tuple[int, ...]


class KeyMoment(Struct, frozen=True):
    """What is said about a step that the class has to see, such as a snapshot's total."""

    sentence: Sentence
    step: int
    is_fault: bool = False
    """Whether it is a fault, the first effect of one, or its end."""
    beside_fault: Sentence = ()
    """The lecture's own key moment at the step of a fault, if it has one."""

    @property
    def lecture_sentence(self) -> Sentence:
        """What the lecture says at this key moment, which is empty if it says nothing."""
        return self.beside_fault if self.is_fault else self.sentence


class Step(Struct, frozen=True):
    """Everything that is shown at one step of a run."""

    number: int
    rows: int
    """How many events have happened by the end of the step."""
    event: int = NO_ROW
    """The row of the event that the step is about."""
    actor: int = NOBODY
    sentence: Sentence = ()
    """The headline, which makes sense on its own. At the end, it does not repeat the failure."""
    detail: str = ""
    """A text beside the headline."""
    above: Sentence = ()
    """An optional text above the headline."""
    devices: tuple[DeviceView, ...] = ()
    network: Network = Network()
    lights: tuple[Light, ...] = ()
    is_rule: bool = False
    """In a story of an earlier release, whether `above` quotes a docstring. Loading drops that."""
    changes_mark: bool = False
    """Whether an annotation changes in this step. A key moment counts as such a change."""
    is_inner: bool = False
    """Whether the step is in the middle of a broadcast or a batch."""
    broadcast: Broadcast | None = None
    blocks: tuple[Block, ...] = ()
    failure: Failure | None = None
    """The failure of the run, from its step on."""
    is_focused: bool = False
    """Whether the picture concentrates on the failure, as it does at its step and at the end."""
    tone: str = ""
    """The tone of the verdict, if the headline gives one."""
    is_end: bool = False
    left_out: str = ""
    """Says what is missing from a step in which the devices were not inspected."""
    verdict: str = ""
    """The whole verdict as one sentence, for reports."""
    score: Score | None = None
    """The score of a game so far."""
    batch: tuple[int, ...] = ()
    """The rows so far of the messages that are shown as one."""
    time: int = 0
    """The time in ticks."""
    timers: tuple[RunningTimer, ...] = ()
    requests: tuple[RequestView, ...] = ()
    is_live: bool = False
    """Whether the run waits for the user to make `requests`."""
    clients: tuple[int, ...] = ()
    """The devices that the workload calls clients."""
    key_moment: KeyMoment | None = None
    """The latest key moment, until a request or another action follows. It heads its own step."""
    refusals: tuple[Refusal, ...] = ()
    """The actions that are not possible at this step."""
    spare_clients: tuple[int, ...] = ()
    """The clients of a live run that have had no part in it, and that no request needs."""
    caveat: str = ""
    """At the end, why the indicator is not green even if the properties hold."""
    can_resume: bool = False
    """Whether finished devices, other than clients, come back if the run goes live."""
    held: tuple[int, ...] = ()
    """The numbers of the messages that the user or an adversary holds back."""

    @property
    def is_key_moment(self) -> bool:
        """Whether this step is a key moment itself, and does not merely recall the last one."""
        return self.key_moment is not None and self.key_moment.step == self.number

    @property
    def has_failed(self) -> bool:
        """Whether the run has gone wrong by this step. A poor score alone does not count."""
        return self.failure is not None or (self.tone == BAD and self.score is None)

    def find_current_row(self, rows: Sequence[EventRow]) -> int:
        """Return the row that the pictures highlight: the `event`, or a fault that has followed it.

        Beside a new partition or crash, the earlier message would seem to get through. A fault of
        a message counts only if the user has caused it.
        """
        if self.event == NO_ROW:
            return NO_ROW
        for row in reversed(range(self.event + 1, min(self.rows, len(rows)))):
            event = rows[row]
            if event.kind in STRUCTURAL_FAULT_KINDS or (
                event.by_person and event.kind in MESSAGE_FAULT_EVENTS
            ):
                return row
        return self.event

    def get_current_rows(self, rows: Sequence[EventRow], together: bool) -> tuple[int, ...]:
        """Return the current row, or the rows of the step's batch.

        With `together`, a message that is part of a broadcast gives the rows of that broadcast.
        """
        current_row = self.find_current_row(rows)
        if current_row != self.event:
            return (current_row,)
        if together and self.broadcast is not None:
            return self.broadcast.rows
        if self.batch:
            return self.batch
        return (self.event,)
