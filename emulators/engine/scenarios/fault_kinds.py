"""The table of all kinds of faults: their names and contracts, and what each engine calls them.

Declarations, `stress` and verdicts use the name. Events, attacks, the user's actions and the moves
of a search are stored in files, so each of them keeps its own spelling. An engine that has no
spelling for a kind cannot cause it. A scenario can cause them all.

Code that prints, draws or marks faults takes its events from the groups at the end. It starts from
a group and names what it leaves out, so that a new kind of fault is shown without further work.
"""

from typing import NamedTuple


class FaultKind(NamedTuple):
    """One kind of fault."""

    name: str
    singular: str
    """How a report counts one such fault."""
    plural: str
    """How a report counts several."""
    label: str
    """What an algorithm is said to survive, or not to survive."""
    contract: str
    """What it means in every lecture and network, whoever causes it. The manual quotes this."""
    events: tuple[str, ...]
    """The event that begins the fault, and the one that ends it, if any."""
    attacks: tuple[str, ...] = ()
    """What the adversary of a story or of `stress` calls it. The first is also a story's method."""
    actions: tuple[str, ...] = ()
    """The actions with which the user causes it while stepping."""
    move: str = ""
    """What a search calls it."""
    affects_message: bool = False
    """Whether it happens to single messages, rather than to devices or links."""
    is_always_allowed: bool = False
    """Whether it is part of any real run, so that no algorithm may assume its absence."""
    implied_by: str = ""
    """The kind of fault that allows this one too, if it is not allowed under its own name."""
    affects_network: bool = False
    """Whether it happens to links, so that its events have neither a device nor a message."""
    counts_as: str = ""
    """The kind of fault that a verdict names in its place, if there is one."""


_ALL_KINDS = (
    FaultKind(
        name="loss",
        singular="a lost message",
        plural="lost messages",
        label="lost messages",
        contract="The message is never received.",
        events=("lose",),
        attacks=("lose",),
        actions=("lose", "drop"),
        move="lose",
        affects_message=True,
    ),
    FaultKind(
        name="duplicate",
        singular="a duplicate",
        plural="duplicates",
        label="duplicates",
        contract=(
            "The copy equals its original. "
            "A copy made by hand arrives after the original has been handled, "
            "unless you deliver it."
        ),
        events=("duplicate",),
        attacks=("repeat",),
        actions=("repeat", "duplicate"),
        move="duplicate",
        affects_message=True,
    ),
    FaultKind(
        name="delay",
        singular="a late message",
        plural="late messages",
        label="delays",
        contract="The message arrives later than it would have, and not while it is held.",
        events=("delay",),
        attacks=("hold",),
        actions=("hold", "delay"),
        affects_message=True,
    ),
    FaultKind(
        name="partition",
        singular="a partition",
        plural="partitions",
        label="partitions",
        contract="Until it heals, nothing is received across it, even if it was sent earlier.",
        events=("partition", "heal"),
        attacks=("cut",),
        actions=("cut", "partition", "move"),
        affects_network=True,
    ),
    FaultKind(
        name="crash",
        singular="a crash",
        plural="crashes",
        label="crashes",
        contract="The device does nothing until it restarts.",
        events=("crash",),
        attacks=("crash",),
        actions=("crash",),
        move="crash",
    ),
    FaultKind(
        name="restart",
        singular="a restart",
        plural="restarts",
        label="restarts",
        contract="The device runs anew, with only its stable attributes.",
        events=("restart",),
        attacks=("restart",),
        actions=("restart",),
        move="restart",
    ),
    FaultKind(
        name="byzantine",
        singular="a lie",
        plural="lies",
        label="liars",
        contract="A change affects one field, before the message is received.",
        events=("corrupt",),
        attacks=("change", "shorten", "invent"),
        actions=("change",),
        affects_message=True,
    ),
    FaultKind(
        name="pause",
        singular="a pause",
        plural="pauses",
        label="pauses",
        contract="Until it resumes, the device sends and receives nothing, and its timers wait.",
        events=("pause", "resume"),
        actions=("pause",),
        counts_as="delay",  # To the others, the messages of a paused device are just late.
    ),
    FaultKind(
        name="timeout",
        singular="an early timeout",
        plural="early timeouts",
        label="early timeouts",
        contract="The clock of one running device advances, until that device acts.",
        events=("timeout",),
        attacks=("time_out",),
        actions=("timeout",),
        implied_by="delay",
    ),
    FaultKind(
        name="switch",
        singular="a thread switch",
        plural="thread switches",
        label="thread switches",
        contract="The threads of one running device change their order.",
        events=("switch",),
        attacks=("switch",),
        is_always_allowed=True,
    ),
)
FAULT_KINDS = {kind.name: kind for kind in _ALL_KINDS}

MODEL_FAULTS = tuple(
    kind.name
    for kind in _ALL_KINDS
    if kind.attacks and not kind.is_always_allowed and not kind.implied_by
)
"""The faults that a fault model can allow, and that an algorithm can be asked to survive."""
FAULT_MOVES = tuple(kind.move for kind in _ALL_KINDS if kind.move)
"""The faults that a search can cause."""
FAULT_BY_EVENT = {event: kind for kind in _ALL_KINDS for event in kind.events}
FAULT_BY_ATTACK = {attack: kind for kind in _ALL_KINDS for attack in kind.attacks}
FAULT_BY_ACTION = {action: kind for kind in _ALL_KINDS for action in kind.actions}

MESSAGE_FAULT_EVENTS = frozenset(
    event for event, kind in FAULT_BY_EVENT.items() if kind.affects_message
)
NETWORK_FAULT_EVENTS = frozenset(
    event for event, kind in FAULT_BY_EVENT.items() if kind.affects_network
)
DEVICE_FAULT_EVENTS = frozenset(FAULT_BY_EVENT) - MESSAGE_FAULT_EVENTS - NETWORK_FAULT_EVENTS
INTERVENTION_EVENTS = frozenset(
    event for event in DEVICE_FAULT_EVENTS if not FAULT_BY_EVENT[event].is_always_allowed
)
"""What is done to a device from outside, as opposed to what any real device goes through."""
REPAIR_EVENTS = frozenset({"restart", *(event for kind in _ALL_KINDS for event in kind.events[1:])})
"""The events that end a fault."""
