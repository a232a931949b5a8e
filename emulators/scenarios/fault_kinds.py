"""The table of fault kinds: their names, their wording, and how each engine spells them.

Declarations, `stress` and verdicts use the name. Events, attacks, the actions of a person and the
moves of a search are stored, so each keeps its own spelling. An engine without a spelling for a
kind cannot cause it. A scenario can cause them all.
"""

from typing import NamedTuple


class FaultKind(NamedTuple):
    """One kind of fault."""

    name: str
    singular: str
    plural: str
    """With `singular`: how such faults are counted in a report."""
    label: str
    """What an algorithm is said to survive, or not."""
    events: tuple[str, ...]
    """The event with which it begins, and the one with which it ends, if any."""
    attacks: tuple[str, ...] = ()
    """The faults of an adversary: a story, or `stress`. The first is also the story's method."""
    actions: tuple[str, ...] = ()
    """The actions by which a person causes it while stepping."""
    move: str = ""
    """The move of a search."""
    affects_message: bool = False
    """Whether it happens to single messages, and not to devices."""
    is_always_allowed: bool = False
    """Whether it is a part of any real run, so that no algorithm may assume its absence."""
    implied_by: str = ""
    """The kind that allows it, if it is not allowed by its own name."""


# fmt: off
FAULT_KINDS = {kind.name: kind for kind in (
    FaultKind("loss", "a lost message", "lost messages", "lost messages",
              ("lose",), ("lose",), ("lose", "drop"), "lose", affects_message=True),
    FaultKind("duplicate", "a duplicate", "duplicates", "duplicates",
              ("duplicate",), ("repeat",), ("repeat", "duplicate"), "duplicate", affects_message=True),
    FaultKind("delay", "a late message", "late messages", "delays",
              ("delay",), ("hold",), ("hold", "delay"), affects_message=True),
    FaultKind("partition", "a partition", "partitions", "partitions",
              ("partition", "heal"), ("cut",), ("cut", "partition", "move")),
    FaultKind("crash", "a crash", "crashes", "crashes",
              ("crash",), ("crash",), ("crash",), "crash"),
    FaultKind("restart", "a restart", "restarts", "restarts",
              ("restart",), ("restart",), ("restart",), "restart"),
    FaultKind("byzantine", "a lie", "lies", "liars",
              ("corrupt",), ("change", "shorten", "invent"), ("change",), affects_message=True),
    FaultKind("pause", "a pause", "pauses", "pauses", ("pause", "resume"), actions=("pause",)),
    FaultKind("timeout", "an early timeout", "early timeouts", "early timeouts",
              ("timeout",), ("time_out",), ("timeout",), implied_by="delay"),
    FaultKind("switch", "a thread switch", "thread switches", "thread switches",
              ("switch",), ("switch",), is_always_allowed=True),
)}
# fmt: on

MODEL_FAULTS = tuple(
    kind.name
    for kind in FAULT_KINDS.values()
    if kind.attacks and not (kind.is_always_allowed or kind.implied_by)
)
"""What an algorithm can be asked to survive: the faults that a model may allow."""
FAULT_MOVES = tuple(kind.move for kind in FAULT_KINDS.values() if kind.move)
"""The faults of a search."""
FAULT_BY_EVENT = {event: kind for kind in FAULT_KINDS.values() for event in kind.events}
FAULT_BY_ATTACK = {attack: kind for kind in FAULT_KINDS.values() for attack in kind.attacks}
FAULT_BY_ACTION = {action: kind for kind in FAULT_KINDS.values() for action in kind.actions}
