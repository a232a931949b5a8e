"""Description of a step: all that a painter shows of it, as immutable values.

A step is a message that is sent or received, an operation of a client, a person's request or
timeout, or the waiting of a live run. Step 0 is the beginning of a run, and its end is one more.
A step shows the acting device as it is when it next stops: at its next step, when it waits,
or when it enters the critical section. Only what changes between two sends belongs to the second.
Of messages that are received in a row, each shows the device as it is when it has handled that one.
player/src/description.ts has the same types.
"""

from __future__ import annotations

from msgspec import Struct

from emulators.course.declaration import Score
from emulators.visualization.block_tree import Block
from emulators.visualization.refusal import Refusal

STEPS = ("send", "receive", "undeliverable")
"""Kinds of the events of messages that are steps. Any other step has a row that `begins_step`."""
NOBODY = -1
ERROR = "error"
"""The title of a failure that is an exception."""


class Part(Struct, frozen=True):
    """A part of a sentence, in the color of its `device`. A message stands on that color."""

    text: str
    device: int = NOBODY
    is_message: bool = False


Sentence = tuple[Part, ...]


class Cell(Struct, frozen=True):
    """An entry of a log, a chain or a queue. Its `caption` stands with its `text`."""

    text: str
    caption: str = ""


class Mark(Struct, frozen=True):
    """One thing that a device or a message shows: a `kind` of `marks.KINDS`, and its name.

    `text` is a role or a value. `numbers` are the devices of dots and points; for pips, how many of
    how many; for cells, how many are final, if some can be. The first `skipped` cells are left out.
    A mark that has `changed` in this step has the `new` devices, or the places of the new `cells`.
    The cells of one that `is_set` have no order. Where cells can be final, `newly_final` of them
    have become so in this step, and `replaced` names those that have had to give way to others.
    `final` is the lecture's word for that.
    """

    kind: str
    name: str
    text: str = ""
    numbers: tuple[int, ...] = ()
    cells: tuple[Cell, ...] = ()
    bold: bool = False
    changed: bool = False
    new: tuple[int, ...] = ()
    skipped: int = 0
    is_set: bool = False
    newly_final: int = 0
    replaced: str = ""
    final: str = "final"


class StateLine(Struct, frozen=True):
    """A line in the tree of a state; its parts follow it, one `depth` further in.

    The local variables of a running function stand below a line that `is_function`.
    """

    depth: int
    name: str
    text: str
    is_function: bool = False


class Change(Struct, frozen=True):
    """The number of a line of a state that this step has changed, and its text before, if any."""

    line: int
    before: str = ""


class Place(Struct, frozen=True):
    """A line of the program; `file` names its folder only if that is not the main file's."""

    file: str
    line: int


class DeviceView(Struct, frozen=True):
    """A device at a step.

    `label` stands in its circle. `name`, `text`, `color` and `shape` are its own choice, if any;
    `legend` explains the text. `flags` are some of inside, waiting, crashed, failed, paused, ended
    and liar; `condition` says the first of them in words. `related` are the devices that it deals
    with. In a run without `marks`, `changes` says in short what is `changed` in its `state`.
    """

    index: int
    label: str
    name: str = ""
    flags: tuple[str, ...] = ()
    condition: str = ""
    marks: tuple[Mark, ...] = ()
    state: tuple[StateLine, ...] = ()
    place: Place | None = None
    changed: tuple[Change, ...] = ()
    changes: tuple[str, ...] = ()
    related: tuple[int, ...] = ()
    text: str = ""
    color: str = ""
    shape: str = ""
    legend: str = ""


class Network(Struct, frozen=True):
    """Where the devices stand in a unit square, and their channels: None if all reach all.

    `splits` are the groups of each partition that holds. The devices of a `ring` stand on a circle,
    at the true places of their addresses.
    """

    places: tuple[tuple[float, float], ...] = ()
    edges: tuple[tuple[int, int], ...] | None = None
    splits: tuple[tuple[tuple[int, ...], ...], ...] = ()
    ring: tuple[int, ...] = ()


class EventRow(Struct, frozen=True):
    """An event of the run, with its `row` among all and the `step` to which it belongs.

    `message` is the number of the message that it is about, 0 for none; `type` is its class.
    `line` is where the program's main file stands, or 0. An answer has its `operation`.
    What a person has done is `by_person`. An operation that `is_quiet` has no sentence; another
    may have the `wording` of its lecture, in which only ``{device}`` is left to fill in.
    """

    row: int
    kind: str
    time: int
    device: int | None
    step: int = 0
    text: str = ""
    line: int = 0
    message: int = 0
    source: int | None = None
    destination: int | None = None
    type: str = ""
    marks: tuple[Mark, ...] = ()
    operation: str = ""
    begins_step: bool = False
    by_person: bool = False
    is_quiet: bool = False
    wording: str = ""


def is_step_row(row: EventRow) -> bool:
    """Return whether an event is the one that its step is about."""
    return row.begins_step or row.kind in STEPS


class RunningTimer(Struct, frozen=True):
    """A timer or a timeout of a device, with the ticks at which it `began` and is `due`.

    A step has one for a device at most: the first to end.
    """

    device: int
    began: int
    due: int


class RequestView(Struct, frozen=True):
    """A request that a device takes. Its `words` have its `fields` in braces; `values` are the
    suggestions for them. One `of_client` can be made even after the device has ended.
    """

    device: int
    name: str
    words: str
    fields: tuple[str, ...] = ()
    values: tuple[str, ...] = ()
    of_client: bool = False


class Light(Struct, frozen=True):
    """The verdict of a property so far: `holds` is None while it is neither kept nor violated.

    `title` says what is the case in a word or two. One that is violated has the `step` of that.
    One that will neither hold nor be violated has its `outcome`, from its `step` on if it has one.
    """

    name: str
    title: str
    holds: bool | None
    text: str
    step: int = -1
    outcome: str = ""


class Focus(Struct, frozen=True):
    """What the diagram of a failure shows: some `rows` in some `lanes`.

    `guilty` rows show the failure, and the `decisive` one completes it. `folded` counts the rest.
    The decisive row is an event of a message, or the answer to an operation. `notes` are
    call-outs: each a row, and what happens there in a few words, such as ``fits no order``.
    """

    rows: tuple[int, ...]
    lanes: tuple[int, ...]
    guilty: tuple[int, ...] = ()
    decisive: int = -1
    folded: str = ""
    notes: tuple[tuple[int, str], ...] = ()


class Printed(Struct, frozen=True):
    """A line that a device has printed in a step."""

    step: int
    device: int
    text: str


class Failure(Struct, frozen=True):
    """What has gone wrong first: a `title` such as a property's name, and one sentence.

    `waits` says who waits for whom. A `heading` stands before the sentence in place of the title.
    `beyond` says what a person has done before that the algorithm is not meant to survive.
    `printed` has the last lines of output in its step, or by its devices before that.
    """

    title: str
    sentence: Sentence
    step: int
    devices: tuple[int, ...] = ()
    focus: Focus | None = None
    waits: tuple[tuple[int, int], ...] = ()
    heading: str = ""
    beyond: str = ""
    printed: tuple[Printed, ...] = ()


class Broadcast(Struct, frozen=True):
    """Messages of one class that a device has sent in a row, by the rows of their events."""

    sentence: Sentence
    rows: tuple[int, ...]


class KeyMoment(Struct, frozen=True):
    """What a lecture says of a `step` that the class has to see, such as a snapshot's total."""

    sentence: Sentence
    step: int


class Step(Struct, frozen=True):
    """A step of a run. It has the first `rows` events; `event` is the row of its message.

    `sentence` is the headline, with `detail` beside it, in the `tone` of a verdict. It stands on
    its own. `above` is an optional aside, or else `is_rule`: what the algorithm does.
    `changes_mark` and `is_inner`, which holds within a broadcast or batch, tell where to stop.
    The `failure` is there from its step on; at that step and at the end the picture `is_focused`.
    The headline of the end does not repeat it; the `verdict` is the whole sentence, for reports.
    Where nobody has looked at the devices, a sentence says what is `left_out`.
    A game has its `score` so far. Messages that are shown as one have their rows so far in `batch`.
    `time` is in ticks. A run that `is_live` waits for the person, who can make `requests`.
    `clients` are the devices that its workload names so.
    `key_moment` is the latest one up to this step. At its own step it is the `sentence` too, and
    counts as a change of a mark. `refusals` are the actions that are not possible at the step.
    """

    number: int
    rows: int
    event: int = -1
    actor: int = NOBODY
    sentence: Sentence = ()
    detail: str = ""
    above: Sentence = ()
    devices: tuple[DeviceView, ...] = ()
    network: Network = Network()
    lights: tuple[Light, ...] = ()
    is_rule: bool = False
    changes_mark: bool = False
    is_inner: bool = False
    broadcast: Broadcast | None = None
    blocks: tuple[Block, ...] = ()
    failure: Failure | None = None
    is_focused: bool = False
    tone: str = ""
    is_end: bool = False
    left_out: str = ""
    verdict: str = ""
    score: Score | None = None
    batch: tuple[int, ...] = ()
    time: int = 0
    timers: tuple[RunningTimer, ...] = ()
    requests: tuple[RequestView, ...] = ()
    is_live: bool = False
    clients: tuple[int, ...] = ()
    key_moment: KeyMoment | None = None
    refusals: tuple[Refusal, ...] = ()

    def rows_at_hand(self, together: bool) -> tuple[int, ...]:
        """Return the row of its message or those of its batch; `together`, of its broadcast."""
        return self.broadcast.rows if together and self.broadcast else self.batch or (self.event,)
