"""Snapshots of a run: immutable values that the window displays.

Rows are numbered as in the trace of the present branch: row r is its r-th event, rounds included.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from string import Formatter
from typing import NamedTuple

from emulators.check.describe_violations import devices
from emulators.errors import SourceLocation
from emulators.page.run_data import SENTENCES
from emulators.trace.console_and_log_files import LIAR
from emulators.window.block_tree import Block

STEPS = ("send", "receive", "undeliverable")
"""Kinds of events that are steps of the run."""
MOST_INSPECTED = 64
"""Up to so many devices the state of all is shown, beyond that of the selected or last one."""
State = tuple[tuple[str, str], ...]
Part = tuple[str, int | None]
"""A part of a sentence; one with a device is written in the color of that device."""


class Content(str):
    """What a message says, as a part of a sentence: it stands on the color of its sender."""

    __slots__ = ()


_MORE_SENTENCES = {"round": "{text}", "pick": "{message} from {from} to {to} comes next"}


@dataclass(frozen=True, slots=True)
class EventRow:
    """One event of the run, as the views show it. `message` is the number of the message it is
    about, 0 for none; `names` are those of devices that have a name of their own.
    """

    row: int
    kind: str
    time: int
    device: int | None
    message: int = 0
    source: int | None = None
    destination: int | None = None
    type: str = ""
    text: str = ""
    names: Mapping[int, str] = field(default_factory=dict, compare=False, repr=False)

    @property
    def envelope(self) -> MessageInTransit | None:
        """The message that was sent or received, if it has a receiver."""
        if self.source is None or self.destination is None:
            return None
        return MessageInTransit(self.message, self.source, self.destination, self.text, True)

    def sentence(self, template: str = "") -> tuple[Part, ...]:
        """Return this event as a sentence in parts, each with the device that colors it."""
        named = {"device": self.device, "from": self.source, "to": self.destination}
        kind = "failure" if self.kind == "fail" and self.device is None else self.kind
        template = template or SENTENCES.get(kind) or _MORE_SENTENCES.get(kind, "{device}: {text}")
        parts: list[Part] = []
        for before, name, _, _ in Formatter().parse(template):
            parts.append((before, None))
            if name in named:
                index = named[name]
                again = (
                    self.kind in ("send", "receive") and name != "device" and index == self.device
                )
                parts.append(("itself" if again else name_of(index, self.names), index))
            elif name == "message":
                parts.append((Content(self.text), self.source))
            elif name:
                parts.append((self.text, None))
        (first, device), *rest = [part for part in parts if part[0]] or [("", None)]
        return (
            first if isinstance(first, Content) else first[:1].upper() + first[1:],
            device,
        ), *rest

    @property
    def words(self) -> str:
        """The sentence as plain text."""
        return "".join(text for text, _ in self.sentence())


def name_of(device: int | None, names: Mapping[int, str]) -> str:
    """Return the name of a device in a sentence."""
    return "nobody" if device is None else names.get(device, f"device {device}")


@dataclass(frozen=True, slots=True)
class MessageInTransit:
    """A message in transit, as the views show it. `ready`: its device could receive it now."""

    serial: int
    source: int
    destination: int
    text: str
    ready: bool
    names: Mapping[int, str] = field(default_factory=dict, compare=False, repr=False)

    @property
    def about(self) -> str:
        """The message in a line."""
        ready = "can be received now" if self.ready else "on its way"
        source, to = (name_of(end, self.names) for end in (self.source, self.destination))
        return f"{self.text}, from {source} to {to}, {ready}"


@dataclass(frozen=True, slots=True)
class DeviceView:
    """A device as the views show it: its state, texts and colors. `changed`: attributes that
    the last move changed, with their old values. `acts`: it has just sent or received, and
    `enters` the critical section before the next message.
    `legend` explains the text, `related` are the devices that this one deals with, such as its
    coterie, and `label` is what stands in its circle.
    """

    index: int
    text: str
    color: str
    shape: str
    ended: bool
    place: SourceLocation | None
    state: tuple[tuple[str, str], ...]
    changed: dict[str, str]
    marks: frozenset[str] = frozenset()
    acts: bool = False
    enters: bool = False
    legend: str = ""
    related: tuple[int, ...] = ()
    name: str = ""
    lies: bool = False

    @property
    def called(self) -> str:
        """Name of the device in a sentence, with a mark if it is byzantine."""
        name = self.name or f"device {self.index}"
        return f"{name} {LIAR}" if self.lies else name

    @property
    def label(self) -> str:
        """Number of the device, or of what it is: 2 for node 2, M for the master."""
        number = self.name.rpartition(" ")[2]
        return number if number.isdecimal() else self.name[:1].upper() or str(self.index)

    @property
    def title(self) -> str:
        """Name of the device at the beginning of a line."""
        return self.called[:1].upper() + self.called[1:]

    @property
    def condition(self) -> str:
        """How the device is, in a word or two."""
        if self.enters:
            return "enters"
        if "failed" in self.marks and self.place is not None:
            return f"failed at line {self.place.line}"
        known = (word for mark, word in _CONDITIONS.items() if mark in self.marks)
        return next(known, "finished" if self.ended else "")

    @property
    def about(self) -> str:
        """The device in some lines."""
        lines = [", ".join(filter(None, (self.title, self.condition)))]
        lines += [self.text] if self.text != str(self.index) else []
        return "\n".join(lines + ([f"at {self.place}"] if self.place is not None else []))

    @property
    def words(self) -> tuple[str, ...]:
        """What stands beside the device in the network diagram: what has just changed, too."""
        own = "" if self.text == str(self.index) else " ".join(self.text.split())
        token = "has the token" if self.has_token else ""
        liar = "byzantine" if self.lies else ""
        return tuple(filter(None, (liar, self.condition, token, own, *self.changes)))

    @property
    def has_token(self) -> bool:
        """Whether an attribute says that the device has the token."""
        known = {name.lstrip("_"): value for name, value in self.state}
        value = known.get("has_token", known.get("token", "None"))
        return value not in ("None", "False", "0", "''")

    @property
    def changes(self) -> list[str]:
        """What the message at hand has changed in the device, in short."""
        now = dict(self.state) if self.acts else {}
        known = [
            (name, old) for name, old in self.changed.items() if name in now and name != "_has_work"
        ]
        if not all(name.startswith("_") for name in now):  # then these are of no interest
            known = [(name, old) for name, old in known if not name.startswith("_")]
        return [described_change(name, old, now[name]) for name, old in known[:_MOST_CHANGES]]


_CONDITIONS = {
    "crashed": "crashed",
    "failed": "failed",
    "inside": "inside",
    "waiting": "waits to enter",
    "paused": "paused",
}
_MOST_CHANGES = 2
_MOST_WHOLE = 18
"""Letters up to which two lists are written as they are."""


_OF_DEVICES = frozenset({"waiting", "queue"})
"""Names of lists of devices."""
_LISTS = str.maketrans("", "", "[], ")


def described_change(name: str, old: str, new: str) -> str:
    """Return a change of an attribute in short: of a list only the element that is different."""
    name = name.lstrip("_")
    if name in _OF_DEVICES and (old + new).translate(_LISTS).isdecimal():
        found = ast.literal_eval(new)
        return f"{name.replace('waiting', 'kept waiting')}: {devices(found) if found else 'nobody'}"
    with contextlib.suppress(ValueError, SyntaxError):
        before, after = ast.literal_eval(old), ast.literal_eval(new)
        if isinstance(before, list) and isinstance(after, list) and len(old + new) > _MOST_WHOLE:
            longer, shorter = (after, before) if len(after) > len(before) else (before, after)
            if len(longer) == len(shorter) + 1 and longer[: len(shorter)] == shorter:
                return f"{name}: {longer[-1]!r} {'added' if longer is after else 'removed'}"
            pairs = enumerate(zip(before, after, strict=False))
            apart = [(at, one, other) for at, (one, other) in pairs if one != other]
            if len(before) == len(after) and len(apart) == 1:
                [(at, one, other)] = apart
                return f"{name}[{at}]: {one!r} → {other!r}"
    return f"{name}: {_brief(old)} → {_brief(new)}"


def _brief(value: str) -> str:
    """Return a value without the name of its enumeration."""
    return value.rpartition(".")[2] if value.replace(".", "").isidentifier() else value


@dataclass(frozen=True, slots=True)
class BranchView:
    """A branch of the run, as the tree of branches shows it."""

    number: int
    parent: int
    at: int
    steps: int
    title: str


class Light(NamedTuple):
    """The verdict of a property so far: `holds` is None while it is neither kept nor violated.

    One that is violated has a reason, and a row if known.
    """

    name: str
    holds: bool | None
    text: str
    row: int = -1

    @property
    def title(self) -> str:
        """What is the case, in a word or two."""
        return "no deadlock" if self.holds is not False and self.name == "deadlock" else self.name


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The state of a run at one position: all that the window displays.

    `events` are those after the first `kept` ones: after going back, `kept` is smaller than what
    the window has, which then forgets the rest. `edges` are the channels of a restricted network,
    `places` where its devices stand, `splits` the groups of the partitions that hold, `blocks` the
    tree of all chains, `reason` why the last message was sent, `silence` what a device does
    instead of answering the last one, and why, `rule` how the exercise describes its devices. At
    its end, `ending` is its verdict with tone and notes, and `waits` who waits for whom.
    `in_batch`: the last message was taken by ``receive_all``.
    """

    position: int
    ended: bool
    time: int
    round: int
    synchronous: bool
    kept: int
    events: tuple[EventRow, ...]
    devices: tuple[DeviceView, ...]
    waiting: tuple[MessageInTransit, ...]
    failures: tuple[str, ...]
    branches: tuple[BranchView, ...]
    branch: int
    output: str
    seed: int
    edges: tuple[tuple[int, int], ...] | None = None
    places: tuple[tuple[float, float], ...] = ()
    splits: tuple[tuple[tuple[int, ...], ...], ...] = ()
    lights: tuple[Light, ...] = ()
    ending: tuple[str, str, str] | None = None
    waits: tuple[tuple[int, int], ...] = ()
    blocks: tuple[Block, ...] = ()
    reason: str = ""
    rule: str = ""
    silence: str = ""
    in_batch: bool = False
