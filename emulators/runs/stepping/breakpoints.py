"""Breakpoints: conditions at which a run in steps stops, such as ``round 5`` or ``device 2``."""

from __future__ import annotations

import keyword
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from emulators.base.errors import Unresponsive, UsageError, describe
from emulators.base.usage_error import closest_match
from emulators.events.envelopes import Envelope
from emulators.events.model import Event
from emulators.inspection.attributes import variables_of
from emulators.kernel.time_units import seconds
from emulators.MessageStub import MessageStub
from emulators.runs.stepping.condition_expressions import ConditionExpression, Evaluation
from emulators.runs.stepping.condition_values import MISSING

if TYPE_CHECKING:
    from emulators.simulation.stepping_emulator import SteppingEmulator


NameResolver = Callable[["SteppingEmulator", "Event | None"], Any]
"""What a name stands for at an event of a run."""


def violated_property_names(emulator: SteppingEmulator) -> list[str]:
    """Return the names of the properties that the run has violated so far."""
    if emulator.ended:
        emulator.run_final_checks()
    return [one.name for one in emulator.properties if one.violation is not None]


def _of_envelope(name: str) -> NameResolver:
    def read(emulator: SteppingEmulator, event: Event | None) -> Any:
        envelope = event.envelope if event is not None else None
        return MISSING if envelope is None else getattr(envelope, name)

    return read


CONDITION_NAMES: dict[str, NameResolver] = {
    "device": lambda emulator, event: {device._id: device for device in emulator.devices},
    "devices": lambda emulator, event: emulator.devices,
    "event": lambda emulator, event: event,
    "failures": lambda emulator, event: len(emulator.failures),
    "kind": lambda emulator, event: event.kind if event is not None else MISSING,
    "message": lambda emulator, event: event.message if event is not None else MISSING,
    "receiver": _of_envelope("destination"),
    "round": lambda emulator, event: emulator.number_of_rounds,
    "sender": _of_envelope("sender"),
    "step": lambda emulator, event: emulator.steps,
    "time": lambda emulator, event: seconds(emulator.scheduler.now),
    "violated": lambda emulator, event: violated_property_names(emulator),
}
"""The names of conditions."""

EVENT_NAMES = frozenset({"event", "kind", "message", "receiver", "sender"})
"""Names that speak of the last message, not of a state that lasts."""
CONDITION_EXAMPLES = "as in: device[2].leader == 2, round >= 5, message.type == 'Vote'"

_PHRASES = (
    (re.compile(r"round\s+(\d+)"), "round >= {}"),
    (re.compile(r"time\s+(\d+(?:\.\d+)?)"), "time >= {}"),
    (re.compile(r"step\s+(\d+)"), "step >= {}"),
    (re.compile(r"device\s+(\d+)"), "event.device == {}"),
    (re.compile(r"failures?()"), "failures > 0"),
    (re.compile(r"violated\s+([a-z_]+)"), "{!r} in violated"),
    (re.compile(r"([A-Z]\w*)"), "message.type == {!r}"),
)
"""Short forms: ``round 5``, ``device 2`` (sends or receives), ``Vote`` (a type of message)."""
_WORDS = re.compile(r"[^\W\d_]+(?:[ _-][^\W\d_]+)*")


def parse_mark_name(text: str) -> str:
    """Return the role or mark that a condition of bare words asks for, or an empty text.

    Only the picture knows marks, so `parse_condition` does not take such a condition.
    """
    text = " ".join(text.split())
    first = text.partition(" ")[0]
    has_meaning = first in CONDITION_NAMES or keyword.iskeyword(first)
    has_meaning |= any(phrase.fullmatch(text) for phrase, _ in _PHRASES)
    return text.lower() if _WORDS.fullmatch(text) and not has_meaning else ""


class BreakCondition:
    """Condition that is evaluated after each event; its errors do not stop the run.

    `describe_error` says what kept it from being worked out: None < 3, an attribute that nobody has. After
    trouble that costs too much it is `is_broken` and always holds, so that the run stops.
    """

    def __init__(self, text: str, expression: ConditionExpression) -> None:
        self.text = text
        self.depends_on_event = bool(expression.names & EVENT_NAMES)
        self.is_broken = False
        self._expression = expression
        self._trouble = ""
        self._found: set[str] = set()
        self._unknown: set[str] = set()

    def __call__(self, emulator: SteppingEmulator, event: Event | None) -> bool:
        """Evaluate the condition; return whether it is true now."""
        if self.is_broken:
            return True
        moment = Evaluation({name: self._source(name, emulator, event) for name in self._names})
        try:
            value = self._expression.evaluate(moment)
            holds = value is not MISSING and bool(value)
        except (Exception, SystemExit, Unresponsive) as error:
            self.is_broken = isinstance(error, (moment.TooMuch, Unresponsive))
            moment.error = moment.error or describe(error)
            holds = self.is_broken
        self._trouble = moment.error
        self._found |= moment.found_attributes
        self._unknown |= moment.unknown_attributes
        return holds

    @property
    def _names(self) -> set[str]:
        return self._expression.names

    def _source(self, name: str, emulator: SteppingEmulator, event: Event | None) -> Any:
        return lambda: CONDITION_NAMES[name](emulator, event)

    def validate(self, emulator: SteppingEmulator) -> None:
        """Raise `UsageError` for a device, message type or attribute that the run cannot have."""
        known = emulator.ids
        for index in self._expression.device_indices:
            if index not in known:
                raise UsageError(
                    f"the condition {self.text}: there is no device {index!r}; the devices are 0 "
                    f"to {len(known) - 1}"
                )
        messages = {one.__name__: one for one in _subclasses(MessageStub)}
        for name in self._expression.message_types - set(messages):
            hint = closest_match(name, messages)
            meant = f"did you mean {hint}?" if hint else f"choose from {', '.join(messages)}"
            raise UsageError(f"the condition {self.text}: no message is of type {name!r}; {meant}")
        words = _words_of([*messages.values(), *(type(one) for one in emulator.devices)])
        words |= {*_attributes(emulator)}
        for name in self._expression.attributes:
            hint = closest_match(name, words, _TYPO)
            if hint and not {name, f"_{name}"} & words:
                raise UsageError(
                    f"the condition {self.text}: nothing has an attribute {name!r}; "
                    f"did you mean {hint.lstrip('_')}?"
                )

    def describe_error(self, emulator: SteppingEmulator) -> str:
        """Return an error if the condition could not be evaluated, or an empty text."""
        for name in sorted(self._unknown - self._found):
            hint = closest_match(name, _attributes(emulator))
            return f"nothing ever had an attribute {name!r}" + (
                f" (did you mean {hint}?)" if hint else ""
            )
        return self._trouble


_TYPO = 0.75
"""How similar two names are of which one is a slip of the other."""


def _subclasses(kind: type) -> Iterator[type]:
    below: list[type] = kind.__subclasses__()
    for one in below:
        yield one
        yield from _subclasses(one)


def _words_of(kinds: Iterable[type]) -> set[str]:
    """Return the attributes of events and classes, and all names in the code of their methods."""
    words = {"type", "name", "value", *Event._fields, "message", "envelope", *Envelope._fields}
    for cls in {above for kind in kinds for above in kind.__mro__}:
        for name, value in vars(cls).items():
            words |= {name, *getattr(getattr(value, "__code__", None), "co_names", ())}
    return words


def _attributes(emulator: SteppingEmulator) -> list[str]:
    names: dict[str, None] = {}
    for device in emulator.devices:
        names |= dict.fromkeys(variables_of(device))
    return list(names)


def parse_condition(
    text: str, names: Mapping[str, NameResolver] = CONDITION_NAMES
) -> BreakCondition:
    """Parse a condition that was typed in one line. Raises `UsageError` for a mistake."""
    text = text.strip()
    if not text:
        raise UsageError(f"a condition is missing, {CONDITION_EXAMPLES}")
    full = text
    for phrase, meaning in _PHRASES:
        match = phrase.fullmatch(text)
        if match is not None and text not in ("True", "False", "None"):
            full = meaning.format(match[1])
    return BreakCondition(text, ConditionExpression(full, names))
